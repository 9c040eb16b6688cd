//! Each role signs every action, to check the table of permitted roles.

use crate::it::browser_keys::{ALICES, terms};
use crate::it::delegation::{AGENT, delegated};
use crate::it::park::{ALICE, METERS, Park, REGISTRAR, REGULATOR, TREASURER, key};
use crate::it::runs::{self, LAST_HOUR};
use std::collections::BTreeMap;
use wattle_formats::browser::Permission;
use wattle_formats::codec;
use wattle_formats::event::Action;
use wattle_formats::registration::{NodeId, Role};
use wattle_formats::rejection::Rejection;

const NODE: u8 = 91;

/// An upper bound on the encoded size of an action whose fields are all zero.
const BYTES_MAX: usize = 4_096;

/// Every `Action` variant, with all fields zero.
fn all_actions() -> Vec<Action> {
    let of_variant = |number: u32| {
        let mut bytes = number.to_le_bytes().to_vec();
        while bytes.len() < BYTES_MAX {
            if let Ok(action) = codec::decode::<Action>(&bytes) {
                return Some(action);
            }
            bytes.push(0);
        }
        None
    };
    (0..).map_while(of_variant).collect()
}

/// The codes of each action, all signed by one key.
fn codes(park: &mut Park, seed: u8, actions: &[Action]) -> Vec<Vec<u16>> {
    let events = actions.iter().cloned();
    let events = events.map(|action| park.event(seed, action)).collect();
    let outcomes = park.batch(events).outcomes.into_iter();
    outcomes
        .map(|outcome| outcome.result.unwrap().outcome)
        .collect()
}

#[test]
fn each_action_is_allowed_to_exactly_the_expected_signer_roles() {
    let mut park = delegated();
    let node = Action::AddKey {
        key: key(NODE).public(),
        role: Role::Node(NodeId(1)),
    };
    assert_eq!(park.submit(REGISTRAR, node), [0]);
    let actions = all_actions();
    let roles = [
        ("registrar", REGISTRAR),
        ("treasurer", TREASURER),
        ("regulator", REGULATOR),
        ("meter", METERS[0]),
        ("tenant", ALICE),
        ("delegate", AGENT),
        ("node", NODE),
    ];
    let mut signers: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for (role, seed) in roles {
        for (action, codes) in actions.iter().zip(codes(&mut park, seed, &actions)) {
            if codes != [Rejection::NotAllowed.code()] {
                signers.entry(action.name()).or_default().push(role);
            }
        }
    }
    let table = actions.iter().map(|action| {
        let name = action.name();
        let signers = signers.get(name);
        let signers = signers.unwrap_or_else(|| panic!("nobody may sign {name}"));
        format!("{name}: {}\n", signers.join(", "))
    });
    assert_eq!(table.collect::<String>(), SIGNERS);
}

#[test]
fn each_browser_permission_allows_only_its_own_actions() {
    let mut park = Park::with_default_tenants();
    let actions = all_actions();
    let mut seeds = 100..;
    let mut table = String::new();
    for (signer, holder, permissions) in [
        (REGISTRAR, ALICES, Permission::TENANT),
        (REGISTRAR, None, Permission::REGISTRAR),
        (TREASURER, None, Permission::TREASURER),
    ] {
        for granted in permissions.chunks(1).chain([&[][..]]) {
            let seed = seeds.next().unwrap();
            park.accept(signer, park.grant(seed, holder, terms(&park, granted)));
            for (action, codes) in actions.iter().zip(codes(&mut park, seed, &actions)) {
                if codes != [Rejection::NotAllowed.code()] {
                    table += &format!("{granted:?} {}\n", action.name());
                }
            }
        }
    }
    assert_eq!(table, BROWSERS);
}

#[test]
fn frozen_key_is_rejected_before_its_role_is_checked() {
    let mut park = runs::park();
    park.advance_to(LAST_HOUR.end());
    assert_eq!(runs::read(&mut park, 0, LAST_HOUR, 1_000), [0]);
    let contradicts = runs::refused(Rejection::ReadingContradicts);
    assert_eq!(runs::read(&mut park, 0, LAST_HOUR, 1_001), contradicts);
    for codes in codes(&mut park, METERS[0], &all_actions()) {
        assert_eq!(codes, [Rejection::KeyFrozen.code()]);
    }
}

/// Who may sign each action, in the order of the variants.
const SIGNERS: &str = "\
register_participant: registrar
register_point: registrar
register_meter: registrar
add_key: registrar
rotate_key: registrar, treasurer, regulator, meter, tenant, node
revoke_key: registrar
set_tariff: registrar
set_terms: registrar
set_factor: registrar
deposit: treasurer
withdraw: treasurer
set_credit_limit: treasurer
submit_readings: meter
place_orders: tenant, delegate
cancel_orders: tenant, delegate
set_standing_instruction: tenant
activate_rules: registrar
correct_reading: registrar
lift_freeze: registrar
place_orders_with: tenant, delegate
change_orders: tenant, delegate
cancel_all: tenant, delegate
set_affiliates: registrar
halt_market: registrar
resume_market: registrar
set_price_bounds: registrar
reset_register: registrar
replace_meter: registrar
set_ratio: registrar
end_point: registrar
assign_meter: registrar
delegate: tenant
revoke_delegate: registrar, tenant
set_schedule: tenant
transfer_certificates: tenant
cancel_certificates: tenant
withdraw_certificate: registrar
link_certificates: registrar
set_certificate_policy: registrar
set_market_mode: registrar
place_immediate: tenant, delegate
register_boundary_meter: registrar
set_month_close: registrar
record_utility_bill: treasurer
reverse_utility_bill: treasurer
move_residue: treasurer
declare_default: treasurer
clear_default: treasurer
place_bundle: tenant
cancel_bundle: tenant
register_node: registrar
set_node_standing: registrar
follow_log: registrar
record_checkpoint: node
record_evidence: node
excuse_gap: registrar
register: registrar
set_calendar: registrar
set_calendar_tariff: registrar
set_spot_terms: registrar
set_spot_prices: registrar
set_capacity: registrar
set_contract: registrar
set_trace: registrar
set_grid_terms: registrar
set_grid_lines: treasurer
declare_yearly: registrar, tenant
install_meter: registrar
amend_meter: registrar
submit_billing_reads: meter
submit_energy: meter
revise_readings: registrar
set_demand: registrar
set_billing_terms: registrar
approve_month: treasurer
withdraw_approval: treasurer
backdate: registrar
issue_note: treasurer
countersign_notes: registrar
cancel_note: registrar, treasurer
dispute: tenant
offer_supply: tenant
accept_supply: registrar, tenant
end_supply: tenant
reverse_payment: treasurer
record_party: registrar
recovery: registrar, treasurer, regulator
set_edition: registrar
grant_browser_key: registrar, treasurer
enter_readings: registrar
confirm_deposits: treasurer
set_identifiers: registrar
record: registrar, treasurer
set_lease: registrar
";

/// Everything that a browser key can sign.
const BROWSERS: &str = "\
[Orders] place_orders
[Orders] cancel_orders
[Orders] place_orders_with
[Orders] change_orders
[Orders] cancel_all
[Orders] place_immediate
[Orders] place_bundle
[Orders] cancel_bundle
[Pool] set_standing_instruction
[Pool] set_schedule
[Contracts] offer_supply
[Contracts] accept_supply
[Contracts] end_supply
[Disputes] dispute
[Devices] revoke_delegate
[Readings] correct_reading
[Readings] revise_readings
[Readings] set_demand
[Readings] enter_readings
[Tariffs] set_tariff
[Tariffs] set_calendar_tariff
[Invitations] revoke_delegate
[Invitations] grant_browser_key
[Tenancies] register_participant
[Tenancies] register_point
[Tenancies] register_meter
[Tenancies] replace_meter
[Tenancies] end_point
[Tenancies] assign_meter
[Tenancies] install_meter
[Tenancies] amend_meter
[Tenancies] set_lease
[Deposits] deposit
[Deposits] reverse_payment
[UtilityBills] record_utility_bill
[UtilityBills] reverse_utility_bill
[UtilityBills] set_grid_lines
[Approval] approve_month
[Approval] withdraw_approval
[Approval] record
";
