//! The `wattle registrar` commands for rule sets, corrections, changes to meters and points,
//! affiliates and the market.

pub(crate) mod args;

use tr::tr;
use wattle_client::api::Registry;
use wattle_defaults::park::OPERATOR;
use wattle_formats::billing::MonthCloseTerms;
use wattle_formats::certificate::{CertificatePolicy, ExternalLink, LocalMonth, Withdrawal};
use wattle_formats::event::Action;
use wattle_formats::registration::{
    AffiliateGroupId, BoundaryMeter, MarketMode, MeterId, MeterKind, RuleSet,
};
use wattle_market::interval::DeliveryInterval;
use wattle_market::invoice::MonthPrices;
use wattle_market::point::PointId;
use wattle_office::plan::prices::Prices;

use super::capacity::{self, CapacityCommand, GridCommand};
use crate::shared::arguments::participant;
use crate::shared::arguments::rule_sets::RulesArg;
use crate::shared::arguments::time_argument::Moment;
use crate::shared::changes::review::ReviewArgs;
use crate::shared::client::park::{self, Park};
use crate::shared::files::folder;
use crate::shared::terminal::failure::Failure;
use args::{
    AffiliatesCommand, BoundaryAddArgs, BoundaryCommand, BoundaryKindArg, MarketCommand, ModeArg,
    MonthCloseCommand, MonthCloseSetArgs, ReadingCommand, RegistrarCertificateCommand,
    RegistrarRulesCommand, RulesCommand,
};

/// The action that the registrar is to sign.
pub(super) fn action(
    command: &RegistrarRulesCommand,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Action, Failure> {
    let named = |moment: Moment| moment.interval(park.clock());
    Ok(match command {
        RegistrarRulesCommand::Rules(RulesCommand::Activate {
            rules: RulesArg::MonthClose,
            from,
        }) => activate_month_close(park.next_open(*from)?, park, registry),
        RegistrarRulesCommand::Rules(RulesCommand::Activate { rules, from }) => {
            Action::ActivateRules {
                rules: (*rules).into(),
                from: match (rules, from) {
                    (RulesArg::JointAuction, None) => park.next_joint_day(),
                    (RulesArg::Leases, None) => {
                        let billing = crate::shared::changes::billing_rules::rules(registry)?.from;
                        let next = park.status.next_open();
                        if billing >= next {
                            billing
                        } else {
                            next.minus(1).last_of_month(park.offset()).next()
                        }
                    }
                    _ => park.next_open(*from)?,
                },
            }
        }
        RegistrarRulesCommand::Reading(ReadingCommand::Excuse(args)) => Action::ExcuseGap {
            meter: MeterId(args.meter),
            from: named(args.from)?,
            until: registry
                .billing
                .iter()
                .map(|billing| billing.from)
                .fold(named(args.until)?, Ord::min),
            reason: args.reason.clone(),
        },
        RegistrarRulesCommand::MeterReset(args) => Action::ResetRegister {
            meter: MeterId(args.meter),
            interval: named(args.interval)?,
            last: args.last,
            start: args.start,
        },
        RegistrarRulesCommand::MeterReplace(_) | RegistrarRulesCommand::MeterRatio(_) => {
            unreachable!("these commands sign their own actions")
        }
        RegistrarRulesCommand::MeterAssign(args) => Action::AssignMeter {
            meter: MeterId(args.meter),
            point: PointId(args.point),
            from: park.next_open(args.from)?,
        },
        RegistrarRulesCommand::PointEnd(args) => Action::EndPoint {
            point: PointId(args.point),
            from: park.next_open(args.from)?,
        },
        RegistrarRulesCommand::Boundary(BoundaryCommand::Add(args)) => {
            Action::RegisterBoundaryMeter(boundary(args, park, registry)?)
        }
        RegistrarRulesCommand::MonthClose(MonthCloseCommand::Set(args)) => {
            month_terms(args, park, registry)?
        }
        RegistrarRulesCommand::Capacity(command) => capacity::capacity(command, park, registry)?,
        RegistrarRulesCommand::Grid(command) => capacity::grid(command, park)?,
        RegistrarRulesCommand::Green(command) => capacity::green(command, park)?,
        RegistrarRulesCommand::Affiliates(command) => affiliates(command, registry)?,
        RegistrarRulesCommand::Market(command) => market(command, park)?,
        RegistrarRulesCommand::Certificate(command) => certificate(command, park, registry)?,
        RegistrarRulesCommand::Follow { policy } => Action::FollowLog {
            policy: folder::read_text(policy)?,
        },
    })
}

/// The options of a command that can be backdated.
pub(super) fn review_args(command: &RegistrarRulesCommand) -> Option<&ReviewArgs> {
    use RegistrarRulesCommand::{Boundary, Capacity, Grid, MeterAssign, MonthClose, PointEnd};
    Some(match command {
        MeterAssign(args) => &args.review,
        PointEnd(args) => &args.review,
        Boundary(BoundaryCommand::Add(args)) => &args.review,
        MonthClose(MonthCloseCommand::Set(args)) => &args.review,
        Capacity(CapacityCommand::Set(args)) => &args.review,
        Capacity(CapacityCommand::Contract(args)) => &args.review,
        Grid(GridCommand::Set(args)) => &args.review,
        Capacity(CapacityCommand::End(args)) | Grid(GridCommand::End(args)) => &args.review,
        _ => return None,
    })
}

/// Why an action that earlier rules accepted has nothing left to do under the billing rules.
pub(super) fn redundancy_reason(
    action: &Action,
    park: &Park<'_>,
    registry: &Registry,
) -> Option<String> {
    let start = registry.billing.as_ref()?.from;
    match *action {
        Action::ExcuseGap { from, .. } if from >= start => Some(tr!(
            "the billing rules do not penalize gaps, so nothing needs excusing from {} on",
            park.interval_text(start)
        )),
        Action::ActivateRules {
            rules: RuleSet::FinalRuns | RuleSet::Fairness,
            ..
        } if registry.fair_from >= Some(park.status.next_gate) => {
            Some(tr!("these rules are already activated"))
        }
        Action::ActivateRules {
            rules: RuleSet::Leases,
            ..
        } if registry.leases().is_some() => Some(tr!("these rules are already activated")),
        _ => None,
    }
}

/// Setup scripts may activate month close after `registrar start` has done so. The ledger would
/// reject that, so the terms that already apply are confirmed instead.
fn activate_month_close(from: DeliveryInterval, park: &Park<'_>, registry: &Registry) -> Action {
    let is_active = registry
        .month_close_from
        .is_some_and(|first| first < park.status.next_gate);
    let by_start = registry.participants.iter().any(|one| one.id == OPERATOR);
    match registry.month_terms.iter().rfind(|row| row.from <= from) {
        Some(row) if (is_active || registry.billing.is_some()) && by_start => {
            inform!(
                "{}",
                tr!("month close is already active; its terms are unchanged")
            );
            Prices::Monthly(row.terms).action(from)
        }
        _ => Action::ActivateRules {
            rules: RulesArg::MonthClose.into(),
            from,
        },
    }
}

fn month_terms(
    args: &MonthCloseSetArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Action, Failure> {
    let from = park.next_open(args.from)?;
    let old = registry
        .month_terms
        .iter()
        .rfind(|row| row.from <= from)
        .map(|row| row.terms);
    let owner = args
        .residue_owner
        .as_ref()
        .map(|name| participant::find(registry, name))
        .transpose()?;
    let terms = || {
        Some(MonthCloseTerms {
            prices: MonthPrices {
                demand: args
                    .demand
                    .map(|price| price.0)
                    .or_else(|| Some(old?.prices.demand))?,
                fee: args.fee.or_else(|| Some(old?.prices.fee))?,
                vat_basis_points: args.vat.or_else(|| Some(old?.prices.vat_basis_points))?,
            },
            residue_owner: owner.or_else(|| Some(old?.residue_owner))?,
        })
    };
    let terms = terms().ok_or_else(|| {
        Failure::usage(
            tr!("there are no earlier terms to keep"),
            tr!("specify --demand, --fee, --vat and --residue-owner"),
        )
    })?;
    Ok(Prices::Monthly(terms).action(from))
}

fn boundary(
    args: &BoundaryAddArgs,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<BoundaryMeter, Failure> {
    let at_points = registry.meters.iter().map(|known| known.id.0);
    let used = at_points.chain(registry.boundary.iter().map(|known| known.id.0));
    Ok(BoundaryMeter {
        id: MeterId(park::free_id(args.id, used)),
        kind: match args.kind {
            BoundaryKindArg::Import => MeterKind::Import,
            BoundaryKindArg::Export => MeterKind::Export,
        },
        key: args.meter_key,
        from: park.next_open(args.from)?,
        register: args.register,
        rated_w: args.rated,
    })
}

fn affiliates(command: &AffiliatesCommand, registry: &Registry) -> Result<Action, Failure> {
    let AffiliatesCommand::Set { group, members, .. } = command;
    let members = members
        .iter()
        .map(|member| participant::find(registry, member));
    // The ledger requires ascending order.
    let mut members = members.collect::<Result<Vec<_>, Failure>>()?;
    members.sort_unstable();
    Ok(Action::SetAffiliates {
        group: AffiliateGroupId(*group),
        members,
    })
}

fn certificate(
    command: &RegistrarCertificateCommand,
    park: &Park<'_>,
    registry: &Registry,
) -> Result<Action, Failure> {
    Ok(match command {
        RegistrarCertificateCommand::Policy {
            storage_yield,
            energytag,
            from,
            ..
        } => {
            let yield_bp = storage_yield.filter(|_| *energytag);
            Action::SetCertificatePolicy {
                from: park.next_open(*from)?,
                policy: match yield_bp {
                    Some(yield_bp) => CertificatePolicy::EnergyTag { yield_bp },
                    None => CertificatePolicy::Cn,
                },
            }
        }
        RegistrarCertificateCommand::Withdraw {
            certificate,
            holder,
            quantity,
            reason,
        } => Action::WithdrawCertificate(Withdrawal {
            certificate: *certificate,
            holder: participant::find(registry, holder)?,
            quantity: *quantity,
            reason: reason.clone(),
        }),
        RegistrarCertificateCommand::Link {
            point,
            month,
            units,
            number,
            last_number,
            self_use,
            ..
        } => {
            let (first, _) = month.intervals(park.offset())?;
            Action::LinkCertificates(ExternalLink {
                point: PointId(*point),
                month: LocalMonth::of(first, park.offset()),
                units: *units,
                tradable: !self_use,
                number: super::identifiers::certificate_number(
                    number,
                    last_number.as_deref(),
                    *units,
                )?,
            })
        }
    })
}

fn market(command: &MarketCommand, park: &Park<'_>) -> Result<Action, Failure> {
    Ok(match command {
        MarketCommand::Halt { from, until } => {
            let until: Option<DeliveryInterval> = until
                .map(|until| until.interval(park.clock()))
                .transpose()?;
            Action::HaltMarket {
                from: park.next_open(*from)?,
                until,
            }
        }
        MarketCommand::Resume { from } => Action::ResumeMarket {
            from: park.next_open(*from)?,
        },
        MarketCommand::Bounds { from, floor, cap } => Action::SetPriceBounds {
            from: park.next_open(*from)?,
            floor: *floor,
            cap: *cap,
        },
        MarketCommand::Mode { mode, from } => Action::SetMarketMode {
            from: park.next_open(*from)?,
            mode: match mode {
                ModeArg::CallAuction => MarketMode::CallAuction,
                ModeArg::Continuous => MarketMode::Continuous,
            },
        },
    })
}
