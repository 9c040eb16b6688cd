//! Answers the planners' questions by asking a node.

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::path::PathBuf;

use tr::tr;
use wattle_client::api::{
    BillingStatus, ClosedMonth, DraftMonth, MeterRegisters, RECOVERY_PENDING, Registry,
};
use wattle_client::api::{ChangeReport, Declarations};
use wattle_client::{Client, ClientError};
use wattle_formats::bill::Note;
use wattle_formats::browser::UnconfirmedDeposit;
use wattle_formats::event::{Action, Reading};
use wattle_formats::hash::Hash;
use wattle_formats::keys::{PublicKey, SigningKey};
use wattle_formats::metering::MeteringChange;
use wattle_formats::registration::{MeterId, ParticipantId, Role};
use wattle_formats::rejection::Rejection;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::Money;
use wattle_office::plan::Refusal;
use wattle_office::plan::correction::{self, Archive, Correction, CorrectionPlan, Pricing};
use wattle_office::records::{Drafting, ParkBooks, trial};
use wattle_office::review::{Impact, Trial};
use wattle_office::{MeterKey, Period, Records};
use wattle_reports::account::Customer;
use wattle_state::ledger::{Ledger, SignatureCheck};

use crate::shared::client::accounts;
use crate::shared::client::hand_readings::join;
use crate::shared::client::park::{Park, REGISTRAR_KEY, TREASURER_KEY, parts};
use crate::shared::exports::replay;
use crate::shared::files::folder;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::progress::Progress;

/// The size limit of the files in [`corrections_directory`].
pub(crate) const CORRECTION_FILE_BYTES_MAX: u64 = 64 << 20;

/// Holds the inputs of corrections until the park's edition lets the ledger record them.
pub(crate) fn corrections_directory(park: &Park<'_>) -> Result<PathBuf, Failure> {
    Ok(park.settings.data_dir()?.join("corrections"))
}

/// Runs a planner with the data that a key may read.
pub(crate) fn with_records<T>(
    park: &Park<'_>,
    registry: &Registry,
    key: &SigningKey,
    plan: impl FnOnce(&mut dyn Records) -> T,
) -> Result<T, Failure> {
    NodeRecords::of_keys(park, registry, Some(key), BTreeMap::new()).run(plan)
}

/// `None` if the key may not read it, or if the node does not have it. The ledger then explains
/// what is wrong with the action.
pub(crate) fn if_available<T>(result: Result<T, ClientError>) -> Result<Option<T>, ClientError> {
    match result {
        Err(ClientError::Problem(problem)) if matches!(problem.status, 401 | 403 | 404) => Ok(None),
        other => other.map(Some),
    }
}

/// A meter's values in a period of any length.
pub(crate) fn registers(
    client: &Client,
    meter: MeterId,
    period: Period,
) -> Result<MeterRegisters, ClientError> {
    parts(period, |from, to| client.registers(meter, from, to), join)
}

/// The records of a node, as far as some keys may read them.
pub(crate) struct NodeRecords<'a> {
    park: &'a Park<'a>,
    registry: &'a Registry,
    /// Without a key, nothing private can be read.
    signer: Option<(Client, SigningKey)>,
    meter_keys: BTreeMap<MeterId, SigningKey>,
    /// The least impact for which a plan is tried on the park's state.
    tried_from: Option<Impact>,
    /// The answers about the latest meter, because several checks ask the same question.
    registers: RefCell<BTreeMap<(MeterId, Period), Option<MeterRegisters>>>,
    failure: RefCell<Option<Failure>>,
}

impl<'a> NodeRecords<'a> {
    /// Reads with `key`, except for the meters that have their own.
    pub(crate) fn of_keys(
        park: &'a Park<'a>,
        registry: &'a Registry,
        key: Option<&SigningKey>,
        meter_keys: BTreeMap<MeterId, SigningKey>,
    ) -> Self {
        let reader = |key: &SigningKey| (park.private_client(key.clone()), key.clone());
        NodeRecords {
            park,
            registry,
            signer: key.map(reader),
            meter_keys,
            tried_from: None,
            registers: RefCell::default(),
            failure: RefCell::new(None),
        }
    }

    /// Also tries the office's plans of at least this impact on a copy of the park's state.
    pub(crate) fn with_trial_from(self, tried_from: Option<Impact>) -> Self {
        NodeRecords { tried_from, ..self }
    }

    /// Runs a planner. A failed request fails the whole plan, so that no check is skipped
    /// unnoticed.
    pub(crate) fn run<T>(mut self, plan: impl FnOnce(&mut dyn Records) -> T) -> Result<T, Failure> {
        let planned = plan(&mut self);
        self.failure.into_inner().map_or(Ok(planned), Err)
    }

    fn attempt<T>(&self, work: impl FnOnce() -> Result<Option<T>, Failure>) -> Option<T> {
        if self.failure.borrow().is_some() {
            return None;
        }
        work().unwrap_or_else(|failure| self.failure.replace(Some(failure)).and(None))
    }

    fn client(&self) -> Option<&Client> {
        self.signer.as_ref().map(|(client, _)| client)
    }

    fn fetch<T>(&self, request: impl FnOnce(&Client) -> Result<T, ClientError>) -> Option<T> {
        let client = self.client()?;
        self.attempt(|| Ok(if_available(request(client))?))
    }

    /// A meter's values in a period. Those of a hand-read meter are shared by the whole command.
    fn values(
        &self,
        client: &Client,
        meter: MeterId,
        period: Period,
    ) -> Result<MeterRegisters, ClientError> {
        let park = self.park.office(self.registry);
        let setups = park.installed(meter).map_or(&[][..], |it| &it.setups);
        let is_hand_read = setups.last().is_some_and(|(_, it)| it.periodic);
        // A meter's first register ends the interval before its first.
        let recorded = (
            park.genesis.body().first_interval.minus(1),
            park.now.plus(DeliveryInterval::PER_DAY),
        );
        if !is_hand_read || !(period.0.max(recorded.0)..=recorded.1).contains(&period.1) {
            return registers(client, meter, period);
        }

        let fetch = |(from, to)| client.registers(meter, from, to);
        let mut known = self.park.known();
        known.hand_readings.get(meter, period, recorded, fetch)
    }

    /// The park's state, if the signer or an office key at hand may read it.
    pub(crate) fn ledger(&self) -> Result<Option<Ledger>, Failure> {
        let download = |client: &Client| match client.state(None) {
            Err(ClientError::Problem(it)) if it.name == RECOVERY_PENDING => Ok(None),
            other => if_available(other).map(Option::flatten),
        };
        let check = SignatureCheck::AlreadyVerified;
        let state = self.download(download)?;
        Ok(state.and_then(|bytes| Ledger::restore_of(&self.park.genesis, &bytes, check).ok()))
    }

    /// The books that go with it.
    pub(crate) fn park_books(&self) -> Result<Option<ParkBooks>, Failure> {
        let bytes = self.download(|client| if_available(client.books()))?;
        let books = bytes.map(|bytes| ParkBooks::decode(&bytes)).transpose();
        books.map_err(|error| {
            Failure::new(
                Exit::Failure,
                tr!("cannot read the node's books: {}", error),
                tr!("use the same version of Wattle as the node"),
            )
        })
    }

    fn download(
        &self,
        request: impl Fn(&Client) -> Result<Option<Vec<u8>>, ClientError>,
    ) -> Result<Option<Vec<u8>>, Failure> {
        let mut bytes = self.client().map(&request).transpose()?.flatten();
        for name in [REGISTRAR_KEY, TREASURER_KEY] {
            let path = self.park.settings.data_dir()?.join(name);
            if bytes.is_none()
                && let Ok(Some(key)) = self.park.key_unasked(&path)
            {
                bytes = request(&self.park.private_client(key))?;
            }
        }
        Ok(bytes)
    }

    /// A step as it will be signed. A meter's own key signs the meter's own action.
    fn as_signed(&self, role: Role, action: &Action) -> (Role, Action) {
        let is_entered = |meter| {
            let own = self.meter_keys.get(&meter).map(SigningKey::public);
            let signer = own.or(self.signer.as_ref().map(|(_, key)| key.public()));
            signer.is_some_and(|key| self.park.enters_readings(&key))
        };
        match action.as_submitted() {
            Some((meter, own)) if !is_entered(meter) => (Role::Meter(meter), own),
            _ => (role, action.clone()),
        }
    }
}

impl Archive for NodeRecords<'_> {
    fn posted_notes(&self) -> Option<Vec<(Option<u64>, Note)>> {
        let all = self.fetch(|client| client.corrections(None))?.notes;
        Some(all.into_iter().map(|it| (it.event, it.note)).collect())
    }

    fn inputs(&self, evidence: Hash) -> Option<Vec<u8>> {
        let client = self.client()?;
        self.attempt(|| {
            let path = corrections_directory(self.park)?.join(format!("{evidence}.json"));
            match client.correction_inputs(evidence)? {
                None if path.exists() => {
                    folder::read_at_most(&path, CORRECTION_FILE_BYTES_MAX).map(Some)
                }
                recorded => Ok(recorded),
            }
        })
    }

    fn recalculate(&self, pricing: &mut Pricing) -> Option<Result<Ledger, Refusal>> {
        let client = self.client()?;
        self.attempt(|| replay::online(client, &self.park.genesis, pricing).map(|it| Some(Ok(it))))
    }

    fn books(&self) -> Option<ParkBooks> {
        self.attempt(|| self.park_books())
    }

    fn directory(&self) -> String {
        corrections_directory(self.park)
            .unwrap_or_default()
            .display()
            .to_string()
    }
}

impl Records for NodeRecords<'_> {
    fn registers(&self, meter: MeterId, period: Period) -> Option<MeterRegisters> {
        let values = |client: &Client| {
            self.attempt(|| Ok(if_available(self.values(client, meter, period))?))
        };
        let own = self.signer.as_ref().map(|(_, key)| key);
        let key = self.meter_keys.get(&meter).or(own)?;
        let fetch = || self.park.read_as(key.clone(), values);

        let mut known = self.registers.borrow_mut();
        known.retain(|(other, _), _| *other == meter);
        known.entry((meter, period)).or_insert_with(fetch).clone()
    }

    fn latest(&self, meter: MeterId) -> Option<Reading> {
        let now = self.park.office(self.registry).now;
        Some(self.registers(meter, (now, now))?.latest)
    }

    fn demand(&self, month: LocalMonth, point: PointId) -> Option<u32> {
        let owner = self
            .registry
            .points
            .iter()
            .find(|row| row.point.id == point)?
            .point
            .participant;
        let mut all = self.fetch(|client| client.invoices(owner))?.corrections;
        all.retain(|it| {
            it.point == Some(point) && LocalMonth::of(it.first, self.park.offset()) == month
        });
        all.sort_by_key(|it| it.event);
        all.iter()
            .rev()
            .find_map(|correction| match correction.change {
                MeteringChange::Demand { watts } => Some(watts),
                _ => None,
            })
    }

    fn closed_months(&self) -> Vec<ClosedMonth> {
        self.fetch(Client::months)
            .map(|it| it.months)
            .unwrap_or_default()
    }

    fn draft(&self, month: LocalMonth) -> Option<DraftMonth> {
        let draft = self.fetch(|client| client.draft(None))??;
        draft.months.into_iter().find(|it| it.status.month == month)
    }

    fn customer(&self, id: ParticipantId) -> Option<Customer> {
        self.fetch(|client| accounts::customer(client, id, self.park.office(self.registry)))
    }

    fn keys(&self) -> Vec<(PublicKey, Role)> {
        let all = self.fetch(Client::keys).into_iter().flat_map(|it| it.keys);
        all.map(|it| (it.key, it.role)).collect()
    }

    fn meter_keys(&self) -> Vec<MeterKey> {
        let all = self
            .fetch(Client::keys)
            .into_iter()
            .flat_map(|all| all.keys);
        MeterKey::among(all.map(|own| (own.added, own.key, own.role, own.revoked.is_some())))
    }

    fn billing(&self) -> Option<BillingStatus> {
        self.fetch(|client| client.billing(None))
    }

    fn credit_limit(&self, id: ParticipantId) -> Option<Money> {
        Some(self.fetch(|client| client.balance(id))?.credit_limit)
    }

    fn unconfirmed_deposits(&self) -> Vec<UnconfirmedDeposit> {
        let all = self.fetch(Client::unconfirmed_deposits);
        all.map(|it| it.deposits).unwrap_or_default()
    }

    fn unconfirmed_notes(&self) -> Vec<UnconfirmedDeposit> {
        let all = self.fetch(Client::unconfirmed_notes);
        all.map(|it| it.deposits).unwrap_or_default()
    }

    fn payee_statement(&self, payee: ParticipantId) -> Option<ChangeReport> {
        self.fetch(|client| client.changes(Some(payee)))
    }

    fn declarations(&self, year: u16) -> Option<Declarations> {
        self.fetch(|client| client.declarations(year))
    }

    fn own_tariffs(&self) -> Option<Vec<wattle_client::api::RegisteredTariff>> {
        self.fetch(Client::own_tariffs)
    }

    fn correction(
        &self,
        new: &Correction,
        reason: &str,
    ) -> Option<Result<CorrectionPlan, Refusal>> {
        correction::calculate((new, reason), self.park.office(self.registry), self, self)
    }

    fn trial(&self, steps: &[(Role, &Action)], impact: Impact) -> Option<Trial> {
        self.tried_from.filter(|least| impact >= *least)?;
        let Some(ledger) = self.attempt(|| self.ledger().map(Some))? else {
            let text = tr!(
                "the change was not tried on the ledger, because that needs an office key and a current node"
            );
            inform!("{}", tr!("note: {}", text));
            return None;
        };
        let signed: Vec<_> = steps
            .iter()
            .map(|(role, it)| self.as_signed(*role, it))
            .collect();
        let steps: Vec<_> = signed.iter().map(|(role, it)| (*role, it)).collect();

        let progress = Progress::when_slow(tr!("Calculating the bills…"), 100);
        let report = |percent: u8| progress.reach(percent.into());
        let needs_books = impact > Impact::Routine && ParkBooks::are_needed(self.registry);
        let books = needs_books.then(|| self.books()).flatten();
        let drafting = Drafting {
            books: books.as_ref(),
            progress: Some(&report),
            unchanged: None,
        };
        Some(trial(
            &ledger,
            self.park.office(self.registry),
            self.park.status.park_time_ms,
            &steps,
            impact,
            drafting,
        ))
    }

    /// Only whole plans are tried, because each trial fetches the park's state.
    fn rehearse(&mut self, _: Role, _: &Action) -> Result<(), Rejection> {
        Ok(())
    }
}
