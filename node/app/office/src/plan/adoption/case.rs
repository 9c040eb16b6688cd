//! Compares an offered meter with the ledger, and finds out what has happened to it.

use tr::tr;
use wattle_client::api::{GatewayMeter, RegisterSegment};
use wattle_formats::browser::is_unowned_key;
use wattle_formats::event::Reading;
use wattle_formats::keys::PublicKey;
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_words::shown;

use super::opening::{MissingOpening, missing_opening};
use super::{Answers, LastRegister, kind_of};
use crate::plan::history::{DOUBTFUL_FACTOR, History, total};
use crate::plan::{Doubt, DoubtCode};
use crate::{MeterKey, Park, Records, directory};

/// What an offer means for its meter.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Case {
    /// The key is the meter's, and the register continues its readings or precedes them.
    Unchanged,
    /// The meter gets its first gateway.
    First,
    /// Another gateway continues the register.
    NewGateway,
    /// A new key has another device.
    Replaced,
    /// The meter's own key has a register that does not continue, or the office says so.
    Reset,
    /// A new key has another device, but the meter has been read since.
    Outdated,
    /// The key was the meter's.
    Revoked,
}

/// An offered meter that the office has listed.
pub(super) struct Offer {
    pub(super) meter: GatewayMeter,
    /// What it is listed as.
    pub(super) kind: MeterKind,
    pub(super) case: Case,
    /// The offered register, in the interval during which it was read.
    pub(super) read: Reading,
    /// It is missing only if the ledger's readings are not available.
    pub(super) history: Option<History>,
    pub(super) missing_opening: Option<MissingOpening>,
    /// The keys of the gateways that this one succeeds.
    pub(super) earlier_keys: Vec<PublicKey>,
}

impl Offer {
    pub(super) fn all(
        meters: &[GatewayMeter],
        answers: &Answers,
        park: Park<'_>,
        records: &dyn Records,
    ) -> Vec<Offer> {
        let keys = records.meter_keys();
        let offer = |meter: &GatewayMeter| {
            let read = Reading {
                interval: DeliveryInterval::containing(meter.read_ms).min(park.now),
                register: meter.register,
            };
            let mut offer = Offer {
                meter: meter.clone(),
                kind: kind_of(meter.meter, park)?,
                case: Case::Unchanged,
                read,
                history: History::load(meter.meter, read.interval, records),
                missing_opening: missing_opening(meter, park, records),
                earlier_keys: Vec::new(),
            };

            let own = Vec::from_iter(keys.iter().filter(|key| key.meter == meter.meter));
            offer.earlier_keys = offer.earlier_keys(&own, answers);
            offer.case = offer.classify(&own, answers, park);
            Some(offer)
        };
        meters.iter().filter_map(offer).collect()
    }

    pub(super) fn id(&self) -> MeterId {
        self.meter.meter
    }

    pub(super) fn label(&self, park: Park<'_>) -> String {
        directory::label(self.id(), park.now, park)
    }

    /// The meter's latest reading in the ledger.
    pub(super) fn latest(&self) -> Option<Reading> {
        Some(self.history.as_ref()?.known.latest)
    }

    pub(super) fn ratio(&self, park: Park<'_>) -> Ratio {
        park.ratio(self.id(), DeliveryInterval(u64::MAX))
    }

    /// The active keys that were registered before the offered one. The key with which the meter
    /// was listed is the office's own, unless the office lacks it and it has reported intervals.
    fn earlier_keys(&self, own: &[&MeterKey], answers: &Answers) -> Vec<PublicKey> {
        let registers = self
            .history
            .iter()
            .flat_map(|own| own.known.registers.windows(2));
        let has_reported = { registers }.any(|pair| pair[0].interval.next() == pair[1].interval);
        let was_installed = has_reported && answers.without_office_key.contains(&self.id());

        let earlier = own.iter().take_while(|own| own.key != self.meter.key);
        let active = earlier
            .skip(usize::from(!was_installed))
            .filter(|own| !own.is_revoked);
        let keys = active.map(|own| own.key);
        keys.filter(|key| !is_unowned_key(key, self.id(), None))
            .collect()
    }

    fn classify(&self, own: &[&MeterKey], answers: &Answers, park: Park<'_>) -> Case {
        let is_older = self
            .latest()
            .is_some_and(|last| self.read.interval <= last.interval);
        // A blank opening register is no evidence of another device.
        let is_opening =
            self.missing_opening.is_some() || answers.openings.contains_key(&self.id());
        // A new device can happen to show a little more than the old one.
        let is_break = !is_opening && self.has_new_last_register(answers);
        let continues = is_opening && !self.meter.is_replaced || !is_break && self.continues(park);
        // The office may have recorded this replacement with another command.
        let is_recorded = continues && self.recorded_restart().is_some();
        let has_gateway = !self.earlier_keys.is_empty();

        match own.iter().find(|own| own.key == self.meter.key) {
            Some(known) if known.is_revoked => Case::Revoked,
            Some(_) if continues || is_older && !is_break => Case::Unchanged,
            Some(_) => Case::Reset,
            None if continues && (!self.meter.is_replaced || is_recorded) && has_gateway => {
                Case::NewGateway
            }
            None if is_older && has_gateway => Case::Outdated,
            None if has_gateway => Case::Replaced,
            // Without an answer, the likelier causes are a wrong ID and a wrongly listed register.
            None if is_older || is_opening || !answers.last.contains_key(&self.id()) => Case::First,
            None if continues && !self.meter.is_replaced => Case::First,
            None => Case::Replaced,
        }
    }

    /// Whether the office states a last register that the ledger does not have. A restart at the
    /// same time that readings have confirmed is not replaced.
    fn has_new_last_register(&self, answers: &Answers) -> bool {
        let Some(LastRegister::Stated(last)) = answers.last.get(&self.id()) else {
            return false;
        };
        self.latest_restart().is_none_or(|part| {
            let is_open = part.from < self.read.interval || self.recorded_restart().is_some();
            part.last != *last && is_open
        })
    }

    /// The latest reset or replacement in the ledger.
    pub(super) fn latest_restart(&self) -> Option<&RegisterSegment> {
        let mut segments = self.history.as_ref()?.known.segments.iter().skip(1);
        segments.rfind(|part| part.last != part.start)
    }

    /// The reading that precedes the offered register.
    pub(super) fn previous(&self) -> Option<Reading> {
        let latest = self.latest().filter(|it| it.interval < self.read.interval);
        latest.or_else(|| Some(total(&self.history.as_ref()?.before(self.read.interval)?)))
    }

    /// Whether the register could follow from the latest one, at the meter's rating.
    pub(super) fn continues(&self, park: Park<'_>) -> bool {
        let Some(history) = &self.history else {
            return true;
        };
        let last = history.known.latest;

        // A listed meter that starts later has its opening register in the future.
        let ratio = history.ratio(last.interval);
        let difference = ratio.primary(self.read.register) - ratio.primary(last.register);
        let usage = history.usage(last, self.read);
        self.is_within_rating(
            usage.map_or(difference.abs(), |usage| usage.energy_wh),
            park,
        )
    }

    /// Whether the meter can have counted this much between its latest reading and the offer.
    pub(super) fn is_within_rating(&self, energy_wh: i128, park: Park<'_>) -> bool {
        let last = self.previous().filter(|_| self.case == Case::Reset);
        let last = last.or(self.latest()).unwrap_or(self.read);
        let hours = i128::from(self.read.interval.0.abs_diff(last.interval.0) / 4 + 2);
        let installed = park.installed(self.id());
        energy_wh >= 0 && installed.is_none_or(|own| energy_wh <= i128::from(own.rated_w) * hours)
    }

    /// The interval of a reset or replacement that no reading has followed yet.
    pub(super) fn recorded_restart(&self) -> Option<DeliveryInterval> {
        Some(self.latest_restart()?.from)
            .filter(|from| Some(*from) > self.latest().map(|it| it.interval))
    }

    /// Whether the ledger has a reading from the last hour.
    pub(super) fn has_just_reported(&self, park: Park<'_>) -> bool {
        let latest = self.latest();
        latest.is_some_and(|last| last.interval.next().plus(DeliveryInterval::PER_HOUR) > park.now)
    }

    pub(super) fn comparison(&self, park: Park<'_>) -> String {
        let last = self.latest().unwrap_or(self.read);
        tr!(
            "the device shows {0}, and the ledger has {1} at {2}",
            shown::energy(self.read.register),
            shown::energy(last.register),
            park.time(last.interval.next())
        )
    }

    /// Doubts a register that does not continue the readings, or does so with an unusual rise.
    pub(super) fn use_doubt(&self, park: Park<'_>) -> Option<Doubt> {
        let history = self.history.as_ref()?;
        let last = history.known.latest;
        let doubt = if self.continues(park) {
            let usage = history.usage(last, self.read)?;
            usage.daily_use_doubt(history.previous(last.interval)?, DOUBTFUL_FACTOR)?
        } else {
            let text = tr!(
                "{0}: {1}. Its readings would be rejected. Check the ID and the listed register. \
                 If the device was replaced, add --last {2}=ENERGY.",
                self.label(park),
                self.comparison(park),
                self.id()
            );
            Doubt::mistake(DoubtCode::OtherDevice, text)
        };
        Some(doubt.of_meter(self.id()))
    }
}
