//! The replacement of a meter.

use tr::tr;
use wattle_client::api::BillingStatus;
use wattle_files::ratio_text;
use wattle_formats::event::Action;
use wattle_formats::keys::PublicKey;
use wattle_formats::metering::{BANDS, BillingRead};
use wattle_formats::registration::{MeterId, Ratio};
use wattle_market::interval::{DeliveryInterval, IntervalRange};
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::correction::{Correction, Input, Restart};
use super::history::History;
use super::{Doubt, DoubtCode, Plan, Refusal, adoption, shared_energy};

use crate::{Park, Records, directory};

/// What one of the two meters displayed: its total, and any time-of-use registers.
pub type Registers = (WattHours, Option<[WattHours; BANDS]>);

/// A new device in a meter's place.
#[derive(Debug, Clone, Copy)]
pub struct MeterChange {
    /// The meter, whose ID stays.
    pub meter: MeterId,
    /// The interval in which the device was changed.
    pub interval: DeliveryInterval,
    /// The old device's final registers.
    pub last: Registers,
    /// The new device's initial registers.
    pub start: Registers,
    /// The new device's key.
    pub key: PublicKey,
    /// The new ratio, which can be omitted only if the old one is 1.
    pub ratio: Option<Ratio>,
}

impl MeterChange {
    /// A change that does not state its ratio.
    pub fn new(
        (meter, interval): (MeterId, DeliveryInterval),
        (last, start): (Registers, Registers),
        key: PublicKey,
    ) -> MeterChange {
        MeterChange {
            meter,
            interval,
            last,
            start,
            key,
            ratio: None,
        }
    }

    /// The correction that this is, if the replacement is recorded already. With a new key, an open
    /// month simply takes it again.
    pub fn correction(&self, park: Park<'_>, records: &dyn Records) -> Option<Correction> {
        let MeterChange {
            meter, interval, ..
        } = *self;
        let segments = records
            .registers(meter, (interval.minus(1), interval))?
            .segments;
        segments.iter().skip(1).find(|it| it.from == interval)?;
        let is_closed = || records.closed_months().iter().any(|it| interval <= it.last);
        if !records.keys().iter().any(|it| it.0 == self.key) && !is_closed() {
            return None;
        }
        let installed = park.installed(meter)?;
        let billing = park.registry.billing.as_ref()?;
        let [mut last, mut start] = self.reads(park);
        if !self.has_bands(park) {
            (last.bands, start.bands) = (None, None);
        }
        let restart = Input::Restart(Restart { meter, last, start });
        let registers =
            Correction::new(last.interval.max(billing.from), None, restart).with_closed_month(park);
        match self.ratio.filter(|it| *it != installed.ratio(interval)) {
            Some(ratio) => {
                let ratio = Correction::new(interval, None, Input::Ratio { meter, ratio });
                Correction::of_several(vec![registers, ratio])
            }
            None => Some(registers),
        }
    }

    fn has_bands(&self, park: Park<'_>) -> bool {
        let setup = park.setup(self.meter, self.interval);
        setup.periodic && !setup.windows.is_empty()
    }

    /// The old meter's final reading, and the new meter's opening reading 15 minutes later.
    fn reads(&self, park: Park<'_>) -> [BillingRead; 2] {
        // A new meter that shows zero shows it in every band.
        let is_unused = self.start.0 == WattHours::ZERO && self.interval < park.now;
        let start = (
            self.start.0,
            self.start.1.or(is_unused.then(Default::default)),
        );
        [(self.interval.minus(1), self.last), (self.interval, start)].map(
            |(interval, (register, bands))| BillingRead {
                interval,
                register,
                bands,
            },
        )
    }

    /// The old device's ratio. The ledger explains an unknown meter.
    pub fn old_ratio(&self, records: &dyn Records) -> Ratio {
        let at = self.interval.minus(1);
        History::load(self.meter, at, records).map_or(Ratio::ONE, |it| it.ratio(self.interval))
    }
}

/// From when a corrected ratio applies, unless somebody says otherwise: the start of the meter's
/// present device, as far as those months are unlocked. An earlier device had its own ratio.
pub fn ratio_start(meter: MeterId, status: &BillingStatus, park: Park<'_>) -> DeliveryInterval {
    let unlocked = shared_energy::first_unlocked(status, park);
    let first = IntervalRange::of_month(unlocked, park.offset()).first;
    let changes = park.installed(meter).into_iter().flat_map(|it| &it.ratios);
    let billed_from = park.billed_from();
    let starts = changes.map(|(from, _)| *from).chain(billed_from);
    starts
        .chain(adoption::start_of(meter, park))
        .fold(first, Ord::max)
}

/// The reason that is recorded for a repeated replacement if the user gives none.
pub fn repeat_reason() -> String {
    tr!("the replacement was entered again")
}

/// Plans the old device's reading, the replacement, and the new device's reading 15 minutes later.
pub fn replace(
    change: &MeterChange,
    park: Park<'_>,
    records: &dyn Records,
) -> Result<Plan, Refusal> {
    let MeterChange {
        meter,
        interval,
        last,
        start,
        key,
        ..
    } = *change;
    let old = change.old_ratio(records);
    let ratio = change
        .ratio
        .or((old.numerator == old.denominator).then_some(Ratio::ONE));
    let ratio = ratio.ok_or_else(|| {
        Refusal::new(
            tr!(
                "the old meter's ratio is {}, and the new one's is not given",
                ratio_text(old)
            ),
            tr!("add --ratio, even if it has not changed"),
        )
    })?;

    let mut plan = Plan::default();
    plan.show(tr!("Meter"), directory::label(meter, interval, park));
    for (label, (total, _), ratio) in [
        (tr!("Old meter"), last, old),
        (tr!("New meter"), start, ratio),
    ] {
        plan.show(
            label,
            format!("{} × {}", shown::energy(total), ratio_text(ratio)),
        );
    }

    plan.actions.push(Action::ReplaceMeter {
        meter,
        interval,
        last: last.0,
        start: start.0,
        ratio,
        key,
    });
    if !change.has_bands(park) {
        if last.1.or(start.1).is_some() {
            plan.notes.push(tr!(
                "This meter is not billed by time-of-use registers, so they are not recorded."
            ));
        }
        return Ok(plan);
    }

    if interval >= park.now && start.1.is_some() {
        return Err(Refusal::new(
            tr!("the new meter's registers can be recorded only after this interval"),
            tr!("repeat the command after {}", park.time(interval.next())),
        ));
    }
    for (place, read) in [0, usize::MAX].into_iter().zip(change.reads(park)) {
        if read.bands.is_some() {
            let action = super::reading::opening(read).entered_for(meter);
            plan.actions.insert(place.min(plan.actions.len()), action);
        }
    }

    if plan.actions.len() < 3 {
        let text = tr!(
            "Without both meters' time-of-use registers (--last-band and --start-band), the split \
             between prices is estimated."
        );
        plan.doubts
            .push(Doubt::mistake(DoubtCode::BandsMissing, text));
    }
    Ok(plan)
}
