//! Records one park of the district, with a signed checkpoint for each visit.

mod office;

use std::cell::RefCell;
use std::fs;
use std::ops::Range;
use std::path::PathBuf;

use wattle_formats::derived::Fact;
use wattle_formats::entry::Entry;
use wattle_formats::event::Action;
use wattle_formats::log::TileBuilder;
use wattle_formats::registration::RuleSet;
use wattle_market::interval::DeliveryInterval;
use wattle_state::ledger::Ledger;

use super::Settings;
use super::plan::{Calendar, Case, DAY};
use crate::harness::crowd::crowd;
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::profile::{MeterKind, ParkProfile};
use crate::harness::record::{Recorder, signed_checkpoint, write, write_tiles};
use crate::harness::replay::ParkPrices;
use crate::harness::script::{ItemsPerEvent, Script};
use crate::lab::random::Random;
use office::Office;

const DISTRICTS: [&str; 4] = ["North", "East", "South", "West"];
/// Hourly orders, and a signed reading from each meter every 15 minutes, as gateways send them.
const LISTS: ItemsPerEvent = ItemsPerEvent {
    orders: 4,
    readings: 1,
};

/// The energy that a park's meters were given, in watt-hours.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(super) struct Energy {
    pub(super) generated: i64,
    /// It includes what the batteries lost or kept.
    pub(super) consumed: i64,
}

pub(super) struct Park {
    pub(super) id: String,
    pub(super) case: Case,
    pub(super) july: Energy,
    number: u16,
    last_day: u64,
    directory: PathBuf,
}

impl Park {
    pub(super) fn record(
        number: u16,
        settings: &Settings,
        calendar: &Calendar,
    ) -> anyhow::Result<Self> {
        let planted = Case::PLANTED
            .get(usize::from(number) - 1)
            .filter(|_| !settings.no_faults);
        let case = planted.copied().unwrap_or(Case::Ordinary);
        let profile = profile(number, settings.tenants, calendar);
        let id = format!("p{number:03}");
        let last_day = match case {
            Case::Stall => calendar.july_days + 2,
            Case::Unreachable => 0,
            _ => calendar.days(),
        };
        let park = Self {
            directory: settings.out.join("parks").join(&id),
            july: energy(&profile, calendar.first()..calendar.august(1)),
            id,
            case,
            number,
            last_day,
        };
        for copy in park.copies() {
            park.record_copy(copy, &profile, calendar)?;
        }
        park.show(calendar.days())?;
        Ok(park)
    }

    fn copies(&self) -> &'static [&'static str] {
        match self.case {
            Case::Fork | Case::Lagging => &["a", "b"],
            _ => &["a"],
        }
    }

    pub(super) fn roster_entry(&self, source: &str, base: &str) -> String {
        let Self { id, number, .. } = self;
        let district = DISTRICTS[usize::from(*number) % DISTRICTS.len()];
        let places: Vec<String> = self
            .copies()
            .iter()
            .map(|copy| format!("{base}/{id}/{copy}"))
            .collect();
        format!(
            "[[park]]\nid = \"{id}\"\nname = \"Test Park {number}\"\ndistrict = \"{district}\"\n\
             policy = \"parks/{id}/policy\"\n{source} = {places:?}\n\n"
        )
    }

    /// Makes each copy of the log end where it did at a visit.
    pub(super) fn show(&self, visit: u64) -> anyhow::Result<()> {
        for copy in self.copies().iter().filter(|_| self.last_day > 0) {
            let lag = if (self.case, *copy) == (Case::Lagging, "b") {
                2
            } else {
                0
            };
            let day = visit.saturating_sub(lag).clamp(1, self.last_day);
            fs::copy(
                self.head(copy, day),
                self.directory.join(copy).join("checkpoint"),
            )?;
        }
        Ok(())
    }

    fn head(&self, copy: &str, day: u64) -> PathBuf {
        self.directory.join(format!("heads/{copy}-{day}"))
    }

    fn record_copy(
        &self,
        copy: &str,
        profile: &ParkProfile,
        calendar: &Calendar,
    ) -> anyhow::Result<()> {
        let keyring = Keyring::of_sample(&(&self.id, self.case, profile));
        let prices = ParkPrices::bundled();
        let script = Script::new(profile, &prices, &keyring).with_lists(LISTS);
        let export = self.directory.join(copy);
        let tiles = RefCell::new(TileBuilder::new());
        let mut sink = |ledger: &Ledger, leaves: Vec<Vec<u8>>| -> anyhow::Result<()> {
            let forges = self.case == Case::Forgery
                && ledger.state().clock().time > calendar.august(9).start();
            let mut tiles = tiles.borrow_mut();
            for leaf in leaves {
                tiles.push(&if forges { forged(&leaf)? } else { leaf });
            }
            Ok(write_tiles(&export, tiles.take_full())?)
        };
        let mut recorder = Recorder::new(&script, &keyring, &mut sink)?;
        let genesis = recorder.ledger().genesis().clone();
        write(
            &self.directory.join("policy"),
            genesis.policy().to_string().as_bytes(),
        )?;

        if self.case == Case::DoubleClaim {
            let rules = RuleSet::Certificates;
            let from = calendar.first();
            recorder.sign(&Signer::Registrar, Action::ActivateRules { rules, from })?;
        }
        let mut office = Office::new(self, profile, calendar, copy == "b");
        let days = script.timeline().flat_map(|(_, steps)| steps);
        let mut steps = script.setup().into_iter().chain(days).peekable();
        for day in 1..=self.last_day {
            let visit = calendar.visit(day);
            while let Some(step) = steps.next_if(|step| step.at < visit) {
                recorder.advance_to(step.at)?;
                for (signer, action) in office.actions(step, recorder.ledger()) {
                    recorder.sign(&signer, action)?;
                }
            }
            recorder.advance_to(visit)?;
            let tiles = tiles.borrow();
            write_tiles(&export, tiles.partials())?;
            write(
                &self.head(copy, day),
                signed_checkpoint(&keyring, &genesis, &tiles, visit).as_bytes(),
            )?;
        }
        Ok(())
    }
}

/// Credits ten times the deposit that the treasurer signed.
fn forged(leaf: &[u8]) -> anyhow::Result<Vec<u8>> {
    let mut entry = Entry::decode(leaf)?;
    if let Entry::Derived {
        fact: Fact::FundsMoved { amount, .. },
        ..
    } = &mut entry
    {
        amount.0 *= 10;
    }
    Ok(entry.encode())
}

/// The bundled park with its own scale and noise, so that no two parks have the same curves.
fn profile(number: u16, tenants: u16, calendar: &Calendar) -> ParkProfile {
    let mut profile = ParkProfile {
        first_interval: calendar.first(),
        intervals: calendar.days() * DAY,
        ..crowd(&calendar.source, tenants.into(), 31 + calendar.days())
    };
    let mut random = Random::new(number.into());
    for meter in &mut profile.meters {
        if matches!(meter.meter, MeterKind::Load | MeterKind::Pv) {
            let per_mille = 500 + random.below(400);
            let scaled = meter.energy.iter().map(|(&interval, &(mut energy))| {
                energy.0 = energy.0 * i64::from(per_mille + random.below(100)) / 1_000;
                (interval, energy)
            });
            meter.energy = scaled.collect();
        }
    }
    profile
}

fn energy(profile: &ParkProfile, period: Range<DeliveryInterval>) -> Energy {
    let sum = |kind| -> i64 {
        let meters = profile.meters.iter().filter(|meter| meter.meter == kind);
        meters
            .flat_map(|meter| meter.energy.range(period.clone()))
            .map(|(_, energy)| energy.0)
            .sum()
    };
    Energy {
        generated: sum(MeterKind::Pv),
        consumed: sum(MeterKind::Load) + sum(MeterKind::Charge) - sum(MeterKind::Discharge),
    }
}
