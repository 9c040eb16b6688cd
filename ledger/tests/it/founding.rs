//! Parks that begin with rule sets in force.

use crate::it::park::{FIRST, METERS, Park, REGISTRAR, genesis_body, key};
use crate::it::runs::{LAST_HOUR, catch_up, due, facts, read, refused};
use wattle_formats::codec::{self, CodecError};
use wattle_formats::derived::{Fact, Standing};
use wattle_formats::event::Action;
use wattle_formats::genesis::{GENESIS_DOMAIN, Genesis, GenesisBody, GenesisError};
use wattle_formats::log::policy::Policy;
use wattle_formats::registration::RuleSet::{self, *};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_verify::directory::Directory;
use wattle_verify::verify;

const ALL: [RuleSet; 4] = [FinalRuns, PriceIndex, Certificates, Fairness];

fn signed(rules: &[RuleSet]) -> Result<Genesis, GenesisError> {
    Genesis::sign(&genesis_body(1), rules, None, &key(REGISTRAR))
}

/// Parses arbitrary bytes as a genesis, signed by the registrar.
fn parse(body: &[u8]) -> Result<Genesis, GenesisError> {
    let message = [GENESIS_DOMAIN, &[0; 32], body].concat();
    let signature = key(REGISTRAR).sign(&message);
    Genesis::parse(&[body, &signature.0].concat())
}

fn encoded(version: u8, rules: &[u32]) -> Vec<u8> {
    let body = GenesisBody {
        version,
        ..genesis_body(1)
    };
    let mut bytes = codec::encode(&body);
    codec::encode_onto(&rules.to_vec(), &mut bytes);
    bytes
}

#[test]
fn late_reading_is_settled_in_a_park_with_final_settlement_in_its_genesis() {
    let mut park = Park::founded_with(LAST_HOUR, &ALL).with_people();
    assert!(park.ledger.activated().eq(ALL));
    assert_eq!(
        park.ledger.state().standing(LAST_HOUR),
        Standing::Provisional
    );
    catch_up(&mut park, LAST_HOUR.plus(4).settlement_due());
    for meter in 0..METERS.len() {
        assert_eq!(read(&mut park, meter, LAST_HOUR, 1_000), [0]);
    }
    catch_up(&mut park, due());
    let facts = facts(&park);
    let adjusted = |fact: &Fact| match fact {
        Fact::PointAdjusted { interval, .. } => *interval == LAST_HOUR,
        _ => false,
    };
    assert!(facts.iter().any(adjusted));
    assert!(
        facts
            .iter()
            .any(|fact| matches!(fact, Fact::DayPriced { .. }))
    );

    let directory = tempfile::tempdir().unwrap();
    let policy = Policy::parse(&park.export(directory.path())).unwrap();
    let report = verify(&Directory::new(directory.path()), &policy, &mut |_| {});
    assert!(report.is_ok(), "{:#?}", report.claims);
}

#[test]
fn genesis_rules_can_be_postponed_until_the_first_gate_closure() {
    let mut park = Park::founded_with(FIRST, &[FinalRuns]);
    let later = |rules| Action::ActivateRules {
        rules,
        from: FIRST.plus(8),
    };
    assert_eq!(park.submit(REGISTRAR, later(FinalRuns)), [0]);
    assert_eq!(park.ledger.state().standing(FIRST), Standing::Only);

    let mut park = Park::founded_with(FIRST, &[FinalRuns]);
    park.advance_to(FIRST.gate_closure());
    let active = refused(Rejection::RulesActive);
    assert_eq!(park.submit(REGISTRAR, later(FinalRuns)), active);
}

#[test]
fn genesis_rejects_unordered_rule_sets_and_missing_prerequisites() {
    for (rules, reason) in [
        (&[Fairness][..], "include both"),
        (
            &[FinalRuns, MonthClose],
            "set the terms after initialization",
        ),
        (&[JointAuction], "activate them after"),
        (&[PriceIndex, FinalRuns], "in order"),
        (&[FinalRuns, FinalRuns], "in order"),
    ] {
        let error = signed(rules).unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
    let body = GenesisBody {
        first_interval: DeliveryInterval(0),
        ..genesis_body(1)
    };
    assert!(Genesis::sign(&body, &[], None, &key(REGISTRAR)).is_ok());
    let error = Genesis::sign(&body, &[FinalRuns], None, &key(REGISTRAR)).unwrap_err();
    assert!(matches!(error, GenesisError::BadRules(_)), "{error}");
}

#[test]
fn genesis_without_rule_sets_keeps_the_format_of_the_first_release() {
    let genesis = signed(&[]).unwrap();
    assert_eq!(
        genesis,
        Genesis::sign(&genesis_body(1), &[], None, &key(REGISTRAR)).unwrap()
    );
    assert_eq!((genesis.body().version, genesis.rules()), (0, &[][..]));
    // Re-signing a parsed body takes the rule sets only from the argument.
    let with_rules = signed(&ALL).unwrap();
    assert_eq!(
        (with_rules.body().version, with_rules.rules()),
        (1, &ALL[..])
    );
    assert_eq!(
        Genesis::sign(with_rules.body(), &[], None, &key(REGISTRAR)).unwrap(),
        genesis
    );
}

#[test]
fn genesis_from_a_newer_program_is_reported_as_newer() {
    assert_eq!(parse(&encoded(1, &[0, 1, 2, 5])), signed(&ALL));
    let newer = parse(&encoded(1, &[0, 8])).unwrap_err();
    assert!(
        matches!(newer, GenesisError::Newer(CodecError::Newer { .. })),
        "{newer:?}"
    );
    assert!(newer.to_string().contains("upgrade"), "{newer}");
    assert_eq!(
        parse(&encoded(3, &[])),
        Err(GenesisError::UnknownVersion(3))
    );
    // Rule sets belong to version 1 alone.
    assert!(matches!(
        parse(&encoded(0, &[0])),
        Err(GenesisError::Malformed(_))
    ));
}
