//! Queries for the registry and for payment references.

use crate::park::{Park, participant, submit, wait_for};
use wattle_client::ClientError;
use wattle_client::api::{PriceBounds, Status};
use wattle_formats::event::Action;
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{ParticipantId, Role, RuleSet, TariffId};
use wattle_market::tariff::Tariff;
use wattle_market::units::{Money, Price};

#[test]
fn payments_are_found_by_reference_before_and_after_a_restart() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    let mut treasurer = park.author(&client, &park.treasurer);
    let id = ParticipantId(1);
    let amount = Money(5_000_000_000);
    submit(&client, &mut registrar, participant(1));
    let reference = || "ICBC 工行/0002?".to_owned();
    for action in [
        Action::Deposit {
            participant: id,
            amount,
            reference: reference(),
        },
        Action::Withdraw {
            participant: id,
            amount,
            reference: reference(),
        },
    ] {
        submit(&client, &mut treasurer, action);
    }
    let check = |client: wattle_client::Client| {
        let office = client.with_credentials(park.credentials(&park.treasurer));
        let moved = office.references(&reference()).unwrap().moved;
        let told: Vec<_> = moved
            .iter()
            .map(|one| (one.participant, one.amount))
            .collect();
        assert_eq!(told, [(id, amount), (id, Money(-amount.0))]);
        assert_eq!(office.references("ICBC").unwrap().moved, []);
        let now = office.status().unwrap().next_gate;
        let statement = office.statement(id, now.minus(96), now).unwrap();
        let shown: Vec<_> = statement
            .funds
            .into_iter()
            .map(|one| one.reference)
            .collect();
        assert_eq!(shown, [Some(reference()), Some(reference())]);
    };
    check(node.client());
    let anyone = node.client().references(&reference()).unwrap_err();
    assert!(matches!(anyone, ClientError::Problem(problem) if problem.status == 401));
    let size = node.status().tree_size;
    assert!(node.terminate().success());
    let node = park.start(1);
    let is_whole = |status: Status| status.leader.is_some() && status.tree_size >= size;
    wait_for("the log", || is_whole(node.status()).then_some(()));
    check(node.client());
}

#[test]
fn registry_lists_rules_bounds_keys_and_future_tariffs() {
    let park = Park::stepped(crate::park::FIRST);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    let gate = node.status().next_gate;
    let before = client.registry().unwrap();
    assert_eq!(before.rules, Some(Vec::new()));
    assert!(!before.bounds.unwrap().is_set());
    let key = SigningKey::from_seed(&[7; 32]).public();
    let role = Role::Tenant(ParticipantId(1));
    let prices = Tariff::uniform(Price(900_000));
    let floor = Price::ZERO;
    let cap = Price(1_200_000);
    let later = gate.plus(8);
    for action in [
        participant(1),
        Action::AddKey { key, role },
        Action::RevokeKey { key },
        Action::ActivateRules {
            rules: RuleSet::FinalRuns,
            from: gate,
        },
        Action::SetTariff {
            tariff: TariffId(1),
            from: later,
            prices: prices.clone(),
        },
        Action::SetPriceBounds {
            from: later,
            floor,
            cap,
        },
    ] {
        submit(&client, &mut registrar, action);
    }
    let registry = client.registry().unwrap();
    assert_eq!(registry.rules, Some(vec![RuleSet::FinalRuns]));
    assert!(!registry.bounds.unwrap().is_set());
    assert_eq!(registry.bounds_later, Some(PriceBounds { floor, cap }));
    let tariff = registry.tariffs.iter().find(|tariff| tariff.from == later);
    assert_eq!(tariff.unwrap().prices, Some(prices));
    let keys = client.keys().unwrap().keys;
    let known = keys.iter().find(|known| known.key == key).unwrap();
    assert_eq!((known.role, known.frozen), (role, false));
    assert!(known.revoked > Some(known.added));
    let office = keys.iter().find(|known| known.role == Role::Treasurer);
    assert_eq!(office.unwrap().revoked, None);
}
