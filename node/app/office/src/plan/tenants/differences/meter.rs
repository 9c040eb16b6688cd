//! Compares a row with its meter.

use tr::tr;
use wattle_client::api::InstalledMeter;
use wattle_files::ratio_text;
use wattle_formats::metering::{BillingRead, MeteringChange};
use wattle_formats::registration::{MeterId, Point, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_words::shown;

use super::{ABSENT, Finder, changed, compare_stated};
use crate::directory;
use crate::plan::correction::{Input, SetupChange, Tenancy};
use crate::plan::history::History;
use crate::plan::tenancy::{LATEST, held_since};
use crate::plan::tenants::columns::{Line, Windows, heading, keyword};
use crate::plan::tenants::registrations::{Row, tariff_windows};

impl Finder<'_> {
    pub(super) fn meter(&mut self, row: &Row, tenancy: Option<&Tenancy>) {
        let (line, Some(id)) = (&self.lines[row.index], row.meter) else {
            return;
        };
        let since = tenancy
            .and_then(|record| record.meters.iter().find(|it| it.0 == id))
            .map(|it| it.1);
        let Some(meter) = self.park.installed(id).filter(|_| !row.is_new_meter) else {
            // A closed month's copy lacks a late meter's bands, and a successor has its own start.
            let is_needed = |at: &DeliveryInterval| {
                !row.is_new_meter || *at < self.start.unclosed && line.bands.is_some()
            };
            if let Some((at, register)) = since.filter(is_needed).zip(line.register) {
                self.add_register(line, id, at, None, register).overwrites = false;
            }
            return;
        };

        let moves = tenancy.zip(row.point.as_ref()).filter(|_| since.is_none());
        if let Some((tenancy, point)) = moves {
            self.handover(line, meter, point, tenancy.point.from);
        }

        let count = self.plan.differences.len();
        let since = since.unwrap_or_else(|| held_since(id, LATEST, self.park));
        // A correction after a close gives a tenant a meter later than they really had it.
        let moved_in = tenancy.map(|it| line.from.unwrap_or_else(|| self.moved_in(&it.point)));
        let began = moved_in.map_or(since, |it| it.max(self.billed_from).min(since));
        if began == since || self.recorded(id, since).map(|it| it.register) != line.register {
            self.register(line, meter, began);
        }

        // A former tenant's row does not describe the meter as it is today.
        if tenancy
            .and_then(|it| it.until)
            .is_none_or(|end| meter.points.iter().all(|it| it.0 < end))
        {
            self.ratio(line, meter);
            if moves.is_some()
                && self.plan.differences[count..]
                    .iter()
                    .any(|it| it.overwrites && !it.is_outdated)
            {
                self.plan.warnings.push(tr!(
                    "meter {} changes its tenant and also its opening register or ratio. If those \
                     belong to the meter, move them with its asset number",
                    id
                ));
            }
            self.setup(line, row, meter);
        }
    }

    fn cell(&self, line: &Line, column: &str, meter: MeterId, values: (&str, &str)) -> String {
        changed(line.line, heading(column), &tr!("meter {}", meter), values)
    }

    fn start_of(&self, id: MeterId) -> (DeliveryInterval, WattHours) {
        directory::installation(id, self.park).unwrap_or_default()
    }

    /// A meter in the wrong tenant's row has been wrong since it was assigned.
    fn handover(
        &mut self,
        line: &Line,
        meter: &InstalledMeter,
        point: &Point,
        moved_in: DeliveryInterval,
    ) {
        let id = meter.meter;
        let park = self.park;
        let starts = [held_since(id, LATEST, park), moved_in, self.billed_from].into_iter();
        let from = starts
            .chain(line.from)
            .chain(self.start.changes_from)
            .fold(moved_in, Ord::max);
        let owner = directory::owner(id, LATEST, park);
        let text = self.cell(line, "participant", id, (&owner, &line.participant));
        self.add(text, from, Input::Handover(id, point.id))
            .is_outdated = meter.points.iter().any(|it| it.1 == point.id);
    }

    fn add_register(
        &mut self,
        line: &Line,
        meter: MeterId,
        at: DeliveryInterval,
        old: Option<WattHours>,
        register: WattHours,
    ) -> &mut crate::plan::replacement::Difference {
        let old = old.map_or(ABSENT.to_owned(), shown::energy);
        let text = self.cell(line, "register", meter, (&old, &shown::energy(register)));
        let read = BillingRead {
            interval: at.minus(1),
            register,
            bands: line.bands,
        };
        self.add(
            text,
            read.interval.max(self.billed_from),
            Input::reading(meter, read),
        )
    }

    fn recorded(&mut self, meter: MeterId, start: DeliveryInterval) -> Option<BillingRead> {
        let at = start.minus(1);
        History {
            known: self.sources.registers(meter, (at, at))?,
        }
        .recorded(at)
    }

    /// The register with which the row's tenant begins.
    fn register(&mut self, line: &Line, meter: &InstalledMeter, since: DeliveryInterval) {
        let id = meter.meter;
        let (installed, original) = self.start_of(meter.meter);
        // The meter of a forgotten tenant was registered later than it began.
        let is_late = since < self.start.unclosed && line.from.is_some();
        let since = if is_late { since } else { since.max(installed) };
        let Some(register) = line.register.filter(|_| self.billed_from <= since) else {
            return;
        };
        let old = self.recorded(id, since);
        let is_original = since <= installed && register == original;
        let is_same = old.map_or(is_original, |it| {
            it.register == register && it.bands.zip(line.bands).is_none_or(|(old, new)| old == new)
        });
        if is_same || since >= self.park.now && since > installed {
            return;
        }
        let is_outdated = is_original && old.is_some_and(|it| it.register != register);
        let old = old
            .map(|it| it.register)
            .or((since <= installed).then_some(original));
        let difference = self.add_register(line, id, since, old, register);
        (difference.overwrites, difference.is_outdated) = (old.is_some(), is_outdated);
    }

    fn ratio(&mut self, line: &Line, meter: &InstalledMeter) {
        let (id, Some(ratio)) = (meter.meter, line.ratio) else {
            return;
        };
        let scale = |ratio: Ratio| ratio.primary(WattHours(1_000_000));
        let current = scale(meter.ratio(LATEST));

        let (installed, _) = self.start_of(id);
        let run = meter
            .ratios
            .iter()
            .rev()
            .take_while(|it| scale(it.1) == current);
        let since = run.last().map_or(installed, |it| it.0);
        let from = self.changes_from(since);
        let old = meter.ratio(from.max(installed));

        let owner = directory::tenant(id, LATEST, self.park);
        let history = || {
            let account = owner.and_then(|it| self.sources.account(it));
            let corrections = account.into_iter().flat_map(|it| it.invoices.corrections);
            let replaced = corrections.filter_map(|correction| match correction.change {
                MeteringChange::Meter { meter, before, .. } if meter == id => Some(before),
                _ => None,
            });
            meter
                .ratios
                .iter()
                .map(|it| it.1)
                .chain(replaced)
                .map(scale)
                .collect()
        };

        if let Some(is_outdated) = compare_stated(&scale(ratio), &scale(old), &current, history) {
            if !is_outdated {
                self.keeps_closed(since);
            }
            let text = self.cell(line, "ratio", id, (&ratio_text(old), &ratio_text(ratio)));
            self.add(text, from, Input::Ratio { meter: id, ratio })
                .is_outdated = is_outdated;
        }
    }

    fn setup(&mut self, line: &Line, row: &Row, meter: &InstalledMeter) {
        let id = meter.meter;
        let old = meter.setup(LATEST);

        let run = meter
            .setups
            .iter()
            .rev()
            .take_while(|it| it.1.parent == old.parent);
        let since = run.last().map_or(self.start_of(id).0, |it| it.0);
        let from = self.changes_from(since);
        if (line.parent.is_some() || line.clears_parent) && row.parent != old.parent {
            let [before, after] =
                [old.parent, row.parent].map(|it| or_absent(it.map(|id| tr!("meter {}", id))));
            let text = self.cell(line, "parent", id, (&before, &after));
            let is_outdated =
                row.parent.is_some() && meter.setups.iter().any(|it| it.1.parent == row.parent);
            self.keeps_closed(since);
            self.add(text, from, Input::Parent(id, row.parent))
                .is_outdated = is_outdated;
        }

        let tariff = row
            .point
            .as_ref()
            .map_or(wattle_defaults::park::TARIFF, |it| it.tariff);
        let windows = match &line.windows {
            Some(Windows::Listed(windows)) => Some(windows.clone()),
            // Hours that a meter has already follow the tariff by themselves.
            Some(Windows::OfTariff) if old.windows.is_empty() => {
                tariff_windows(tariff, from, self.park.registry)
            }
            _ => None,
        };
        let change = SetupChange {
            asset: line.asset.clone().filter(|asset| {
                line.meter_id != Some(id.0)
                    && Some(asset) != old.asset.as_ref()
                    && !meter.setups.is_empty()
            }),
            periodic: line.is_periodic.filter(|it| *it != old.periodic),
            profile: line
                .profile
                .clone()
                .filter(|it| Some(it) != old.profile.as_ref()),
            windows: windows.filter(|it| meter.setups.iter().all(|setup| setup.1.windows != *it)),
            rated_w: line.rated.filter(|it| *it != meter.rated_w),
        };

        self.add_setup_change(line, meter, change);
    }

    /// Adds one difference for all of the cells that change a meter's setup.
    fn add_setup_change(&mut self, line: &Line, meter: &InstalledMeter, change: SetupChange) {
        let id = meter.meter;
        let old = meter.setup(LATEST);

        let mode = |it: bool| keyword(if it { "periodic" } else { "interval" }).to_owned();
        let kw = |it: u32| format!("{} kW", shown::kwh(it.into()));
        let profile = |it: &wattle_formats::metering::LoadProfile| keyword(&it.name).to_owned();
        let cells = [
            ("asset", or_absent(old.asset.clone()), change.asset.clone()),
            ("mode", mode(old.periodic), change.periodic.map(mode)),
            (
                "profile",
                or_absent(old.profile.as_ref().map(profile)),
                change.profile.as_ref().map(profile),
            ),
            (
                "windows",
                old.windows.len().to_string(),
                change.windows.as_ref().map(|it| it.len().to_string()),
            ),
            ("rated", kw(meter.rated_w), change.rated_w.map(kw)),
        ];
        let texts = cells
            .into_iter()
            .filter_map(|(name, old, new)| Some(self.cell(line, name, id, (&old, &new?))));
        if let Some(text) = texts.reduce(|all, next| all + &tr!("; ") + &next) {
            let is_outdated = meter.setups.iter().any(|(_, it)| {
                change.asset.is_some() && it.asset == change.asset
                    || change.periodic == Some(it.periodic)
                    || change.profile.is_some() && it.profile == change.profile
            });
            let from = self.changes_from(self.start_of(id).0);
            self.add(text, from, Input::Setup(id, change)).is_outdated = is_outdated;
        }
    }
}

fn or_absent(text: Option<String>) -> String {
    text.unwrap_or_else(|| ABSENT.to_owned())
}
