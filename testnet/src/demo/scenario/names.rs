//! A scenario's park, and the names of its tenants, points, meters and orders.

use wattle_defaults::park::genesis_body;
use wattle_formats::rejection::Rejection;
use wattle_ordered::Map;

use wattle_formats::event::{Action, OrderId};
use wattle_formats::genesis::{Genesis, GenesisBody};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{CarbonFactor, MeterId, MeterKind, ParticipantId, TariffId};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::{BuildingId, PointId};
use wattle_market::settlement::ParkTerms;
use wattle_market::tariff::Tariff;
use wattle_market::units::Price;

use super::StatementError;
use super::tokens::{Tokens, Unreadable, Verdict};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::record::NODE;
use crate::harness::solo::SoloPark;

/// 2026-07-01 00:00 in Shanghai.
const FIRST: DeliveryInterval = DeliveryInterval(1_980_928);
/// The park's one tariff.
pub(super) const TARIFF: TariffId = TariffId(1);
/// How long before its first interval a park begins.
const BEFORE_MS: u64 = 2 * 3_600_000;

/// The park's genesis settings.
#[derive(Debug, Clone, Copy)]
struct Settings {
    first: DeliveryInterval,
    terms: ParkTerms,
    retail: Price,
}

/// A tenant, a meter or an order, with the key that signs for it.
#[derive(Clone)]
pub(super) struct Keyed<Id> {
    pub(super) id: Id,
    pub(super) key: SigningKey,
}

/// The state of a running scenario.
pub(super) struct Interpreter {
    settings: Settings,
    pub(super) keyring: Keyring,
    park: Option<SoloPark>,
    /// The current interval, which statements use by default.
    pub(super) interval: DeliveryInterval,
    pub(super) tenants: Map<String, Keyed<ParticipantId>>,
    /// Points with the names of their tenants.
    pub(super) points: Map<String, (PointId, String)>,
    pub(super) meters: Map<(String, MeterKind), Keyed<MeterId>>,
    /// The number of meters ever registered.
    pub(super) meters_made: u32,
    pub(super) delegates: Map<String, SigningKey>,
    pub(super) orders: Map<String, Keyed<OrderId>>,
    /// Outcomes and figures that were compared.
    pub(super) checks: usize,
}

impl Default for Interpreter {
    fn default() -> Self {
        Self {
            settings: Settings {
                first: FIRST,
                terms: ParkTerms {
                    feed_in: Price(400_000),
                    export: Price(300_000),
                    wheeling: Price(50_000),
                },
                retail: Price(800_000),
            },
            keyring: Keyring::from_seed([7; 32]),
            park: None,
            interval: FIRST,
            tenants: Map::new(),
            points: Map::new(),
            meters: Map::new(),
            meters_made: 0,
            delegates: Map::new(),
            orders: Map::new(),
            checks: 0,
        }
    }
}

impl Interpreter {
    /// `park [first T] [feed-in P] [export P] [wheeling P] [retail P]`, which must come first.
    pub(super) fn settings(&mut self, tokens: &mut Tokens) -> Result<(), StatementError> {
        if self.park.is_some() {
            return Err(
                "the park has already started; put its prices before other statements"
                    .to_owned()
                    .into(),
            );
        }
        while !tokens.is_empty() {
            let terms = &mut self.settings.terms;
            match tokens.word("a setting")?.as_str() {
                "first" => self.settings.first = tokens.interval(FIRST)?,
                "feed-in" => terms.feed_in = tokens.price("feed-in")?,
                "export" => terms.export = tokens.price("export")?,
                "wheeling" => terms.wheeling = tokens.price("wheeling")?,
                "retail" => self.settings.retail = tokens.price("retail")?,
                other => return Err(format!("unknown park setting {other:?}").into()),
            }
        }
        self.interval = self.settings.first;
        self.park()?;
        Ok(())
    }

    /// The park, created on first use.
    pub(super) fn park(&mut self) -> Result<&mut SoloPark, StatementError> {
        if self.park.is_none() {
            let park = self.found().map_err(StatementError::Unreadable)?;
            self.park = Some(park);
        }
        Ok(self.park.as_mut().expect("it was just founded"))
    }

    pub(super) fn into_park(mut self) -> Result<SoloPark, StatementError> {
        self.park()?;
        Ok(self.park.expect("it was just founded"))
    }

    fn found(&self) -> Result<SoloPark, Unreadable> {
        let Settings {
            first,
            terms,
            retail,
        } = self.settings;
        let registrar = self.keyring.key(&Signer::Registrar);
        let nodes = vec![self.keyring.node_record(NODE, BuildingId(1))];
        let body = GenesisBody {
            terms,
            tariffs: vec![(TARIFF, Tariff::uniform(retail))],
            factor: CarbonFactor {
                name: "of a scenario".to_owned(),
                year: 2022,
                milligrams_per_kwh: 420_000,
                source: "a scenario".to_owned(),
            },
            ..genesis_body("scenario", first, self.keyring.offices(), nodes)
        };
        let genesis =
            Genesis::sign(&body, &[], None, &registrar).map_err(|error| error.to_string())?;
        let now = first.start().minus_millis(BEFORE_MS);
        Ok(SoloPark::found(self.keyring.clone(), &genesis, now))
    }

    pub(super) fn tenant(&self, name: &str) -> Result<Keyed<ParticipantId>, Unreadable> {
        let known = self.tenants.get(name).cloned();
        known.ok_or_else(|| format!("unknown tenant {name:?}"))
    }

    /// A point and its tenant.
    pub(super) fn point(&self, name: &str) -> Result<(PointId, Keyed<ParticipantId>), Unreadable> {
        let known = self.points.get(name);
        let (point, owner) = known.ok_or_else(|| format!("unknown point {name:?}"))?;
        Ok((*point, self.tenant(owner)?))
    }

    pub(super) fn meter(&self, point: &str, kind: MeterKind) -> Result<Keyed<MeterId>, Unreadable> {
        let known = self.meters.get(&(point.to_owned(), kind)).cloned();
        known.ok_or_else(|| format!("the point {point:?} has no such meter"))
    }

    pub(super) fn order(&self, name: &str) -> Result<Keyed<OrderId>, Unreadable> {
        let known = self.orders.get(name).cloned();
        known.ok_or_else(|| format!("unknown order {name:?}"))
    }

    pub(super) fn registrar(&self) -> SigningKey {
        self.keyring.key(&Signer::Registrar)
    }

    pub(super) fn treasurer(&self) -> SigningKey {
        self.keyring.key(&Signer::Treasurer)
    }

    /// Reads the name of a point and a kind of meter.
    pub(super) fn next_meter(&self, tokens: &mut Tokens) -> Result<Keyed<MeterId>, Unreadable> {
        self.meter(&tokens.word("the point")?, tokens.kind()?)
    }

    /// Submits the registrar's action and compares the outcome with the statement's verdict.
    pub(super) fn as_registrar(
        &mut self,
        action: Action,
        tokens: &mut Tokens,
    ) -> Result<(), StatementError> {
        self.act(&self.registrar(), action, tokens.verdict()?)?;
        Ok(())
    }

    /// Reads an optional `at T`, which defaults to the current interval.
    pub(super) fn at(&self, tokens: &mut Tokens) -> Result<DeliveryInterval, Unreadable> {
        if tokens.take("at") {
            tokens.interval(self.interval)
        } else {
            Ok(self.interval)
        }
    }

    /// Signs and commits an action, and compares its outcome.
    pub(super) fn act(
        &mut self,
        key: &SigningKey,
        action: Action,
        verdict: Verdict,
    ) -> Result<OrderId, StatementError> {
        self.checks += 1;
        let name = |code| Rejection::from_code(code).map_or("unknown", |known| known.name());
        let expected = match verdict {
            Verdict::Accepted => "accepted".to_owned(),
            Verdict::Rejected(rejection) => format!("rejected {}", rejection.name()),
        };
        let submitted = self.park()?.submit(key, action);
        let (order, found) = match submitted {
            Err(rejection) => (None, format!("rejected {}", rejection.name())),
            Ok((order, codes)) => match codes.iter().find(|code| **code != 0) {
                Some(code) => (None, format!("rejected {}", name(*code))),
                None => (Some(order), "accepted".to_owned()),
            },
        };
        super::compare(expected, found)?;
        // A rejected order gets an ID that matches nothing, so later statements can still name it.
        Ok(order.unwrap_or(OrderId {
            key: key.public(),
            sequence: 0,
            item: 0,
        }))
    }
}
