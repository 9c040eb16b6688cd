//! Replaying a node's own log reproduces its state, and rejects bytes that it did not sign.

use crate::it::park::{FIRST, Park, REGISTRAR, TREASURER};
use crate::it::runs;
use std::collections::BTreeMap;
use std::convert::Infallible;
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::log::Checkpoint;
use wattle_formats::log::tiles::{BoundError, TileBuilder, TileFile, TileKind, TilePath};
use wattle_formats::registration::{ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::Money;
use wattle_state::ledger::{LeavesError, Ledger, OwnError, OwnHead};

type OwnCheckError = OwnError<Infallible>;

/// A log's files, and its head signed by a key.
struct Log {
    head: Checkpoint,
    open: Vec<TileFile>,
    full: BTreeMap<TilePath, Vec<u8>>,
}

fn key() -> SigningKey {
    SigningKey::from_seed(&[41; 32])
}

impl Log {
    fn of(origin: &str, leaves: &[Vec<u8>]) -> Log {
        let mut builder = TileBuilder::new();
        for leaf in leaves {
            builder.push(leaf);
        }
        let full = builder.take_full().into_iter();
        Log {
            head: Checkpoint::new(origin, builder.size(), builder.root()).unwrap(),
            full: full.map(|file| (file.path, file.bytes)).collect(),
            open: builder.partials(),
        }
    }

    fn replay(&self) -> Result<Ledger, OwnCheckError> {
        let mut note = self.head.to_note();
        note.add(self.head.sign(&key())).unwrap();
        let head: OwnHead = OwnHead::check::<Infallible>(&note, &key()).unwrap();
        head.replay(&self.open, |path| Ok(self.full.get(path).cloned()))
    }
}

/// A park that traded and settled some intervals, with corrections; it ends with a seal.
fn active_park() -> Park {
    let mut park = Park::with_default_tenants();
    for participant in [1, 2] {
        let deposit = Action::Deposit {
            participant: ParticipantId(participant),
            amount: Money(1_000_000_000_000),
            reference: "transfer".to_owned(),
        };
        assert_eq!(park.submit(TREASURER, deposit), [0]);
    }
    for round in 1..=12 {
        let interval = DeliveryInterval(FIRST.0 + u64::try_from(8 * (round - 1)).unwrap());
        runs::trade(&mut park, interval, 100);
        park.advance_to(interval.gate_closure());
        park.read_all(
            interval,
            [5_000, 0, 1_000, 9_000].map(|energy| energy * round),
        );
        park.advance_to(interval.settlement_due());
    }
    park
}

fn origin(park: &Park) -> String {
    park.ledger.genesis().origin()
}

#[test]
fn replaying_the_local_log_reproduces_the_ledger() {
    let mut park = active_park();
    assert!(park.leaves.len() > 300, "full bundles and an open one");
    let log = Log::of(&origin(&park), &park.leaves);
    let mut again = log.replay().unwrap();
    assert_eq!(
        (again.size(), again.root()),
        (park.ledger.size(), park.ledger.root())
    );
    let bytes = park.ledger.snapshot().to_bytes();
    assert!(
        again.snapshot().to_bytes() == bytes,
        "every row is the same"
    );
}

/// Keys that were refused are refused again.
#[test]
fn replay_reproduces_the_rejection_of_weak_keys() {
    let mut park = Park::with_default_tenants();
    let role = Role::Tenant(ParticipantId(1));
    let mut weak = [0; 32];
    weak[0] = 1;
    let mut add = |key| park.event(REGISTRAR, Action::AddKey { key, role });
    let good = |seed| SigningKey::from_seed(&[seed; 32]).public();
    let events = vec![add(good(77)), add(PublicKey(weak)), add(good(78))];
    let applied = park.batch(events);
    let codes = applied.outcomes.into_iter();
    let codes: Vec<_> = codes.map(|one| one.result.unwrap().outcome).collect();
    let refused = Rejection::KeyRefused.code();
    assert_eq!(codes, [[0], [refused], [0]]);
    park.advance_to(FIRST.gate_closure());
    let mut again = Log::of(&origin(&park), &park.leaves).replay().unwrap();
    assert!(again.snapshot().to_bytes() == park.ledger.snapshot().to_bytes());
    // After the replay, the ledger validates keys as usual.
    let weak = PublicKey(weak);
    let event = park.event(REGISTRAR, Action::AddKey { key: weak, role });
    let applied = again.apply(1, &park.propose(vec![event]));
    let outcome = applied.outcomes[0].result.clone().unwrap().outcome;
    assert_eq!(outcome, [refused]);
}

#[test]
fn local_replay_rejects_a_checkpoint_signed_by_another_key() {
    let park = active_park();
    let log = Log::of(&origin(&park), &park.leaves);
    let mut note = log.head.to_note();
    note.add(log.head.sign(&SigningKey::from_seed(&[42; 32])))
        .unwrap();
    let head: Result<OwnHead, OwnCheckError> = OwnHead::check(&note, &key());
    assert!(matches!(head, Err(OwnError::NotOwn(_))), "{head:?}");
}

#[test]
fn files_that_do_not_match_the_checkpoint_are_not_replayed() {
    let park = active_park();
    let mut log = Log::of(&origin(&park), &park.leaves);
    let open = log.open[0].bytes.pop().unwrap();
    assert!(matches!(log.replay(), Err(OwnError::Open { .. })));
    log.open[0].bytes.push(open);
    log.replay().unwrap();
    let state = park.ledger.clone().snapshot().to_bytes();
    for path in log.full.keys().copied().collect::<Vec<_>>() {
        let good = log.full[&path].clone();
        let mut refused = 0;
        for at in (0..good.len()).step_by(good.len() / 97) {
            log.full.get_mut(&path).unwrap()[at] ^= 1;
            match log.replay() {
                // Level-0 hash tiles are not read, because their leaves are.
                Ok(mut again) => {
                    assert_eq!(again.root(), park.ledger.root());
                    assert!(again.snapshot().to_bytes() == state, "{path}");
                }
                Err(OwnError::File(BoundError::Damaged { path: named })) => {
                    assert_eq!(named, path);
                    refused += 1;
                }
                Err(error) => panic!("{path} is not named: {error}"),
            }
            log.full.insert(path, good.clone());
        }
        assert_eq!(refused > 0, path.kind() != TileKind::Hashes(0), "{path}");
    }
}

/// A signed checkpoint is not enough: replay must also reproduce the leaves.
#[test]
fn log_that_replay_does_not_reproduce_is_rejected() {
    let park = active_park();
    let origin = origin(&park);
    let mut longer = park.leaves.clone();
    let last = longer.pop().unwrap();
    longer.extend([last.clone(), last.clone()]);
    let error = Log::of(&origin, &longer).replay().unwrap_err();
    let differs = matches!(error, OwnError::Leaves(LeavesError::Differs { .. }));
    assert!(differs, "{error}");

    let mut unsealed = park.leaves.clone();
    unsealed.pop();
    let error = Log::of(&origin, &unsealed).replay().unwrap_err();
    assert!(matches!(error, OwnError::NoSeal { .. }), "{error}");

    let mut other_root = park.leaves.clone();
    let Some(Ok(Entry::Seal { mut state_root })) =
        other_root.pop().map(|leaf| Entry::decode(&leaf))
    else {
        panic!("a settlement seals");
    };
    state_root.0[0] ^= 1;
    other_root.push(Entry::Seal { state_root }.encode());
    let error = Log::of(&origin, &other_root).replay().unwrap_err();
    let differs = matches!(error, OwnError::Leaves(LeavesError::Differs { .. }));
    assert!(differs, "{error}");

    let error = Log::of("wattle/other", &park.leaves).replay().unwrap_err();
    assert!(matches!(error, OwnError::Genesis { .. }), "{error}");
}
