//! Simulated meters that repeat their first day, so that a park can run indefinitely.

use serde::{Deserialize, Serialize};
use wattle_formats::event::{Action, Reading};
use wattle_market::interval::DeliveryInterval;
use wattle_market::point::BuildingId;
use wattle_market::units::WattHours;

use crate::harness::drive::{Submitter, Tally, in_parallel};
use crate::harness::keyring::{Keyring, Signer};
use crate::harness::park::Park;
use crate::harness::profile::ParkProfile;
use crate::harness::script::meter_id;

/// Each meter's energy in each interval of a day. The registers are in the ledger.
#[derive(Serialize, Deserialize)]
pub(crate) struct RepeatingMeters(Vec<Vec<WattHours>>);

impl RepeatingMeters {
    pub(crate) fn new(profile: &ParkProfile) -> Self {
        let days = profile.meters.iter().map(|meter| {
            let day = (0..DeliveryInterval::PER_DAY).map(|it| profile.first_interval.plus(it));
            day.map(|at| meter.energy.get(&at).copied().unwrap_or_default())
                .collect()
        });
        Self(days.collect())
    }

    /// Adds the import and the export register of a main meter. The wires lose 1% of the import.
    pub(crate) fn with_main_meter(mut self, profile: &ParkProfile) -> Self {
        let net = |quarter: usize| -> i64 {
            let meters = profile.meters.iter().zip(&self.0);
            meters
                .map(|(meter, day)| -meter.meter.net_wh(day[quarter]))
                .sum()
        };
        let day = Vec::from_iter((0..DeliveryInterval::PER_DAY as usize).map(net));

        self.0.push(
            day.iter()
                .map(|it| WattHours(it.max(&0) * 101 / 100))
                .collect(),
        );
        self.0
            .push(day.iter().map(|it| WattHours(-it.min(&0))).collect());
        self
    }

    /// One meter's energy in each interval of a day.
    pub(crate) fn day(&self, meter: usize) -> &[WattHours] {
        &self.0[meter]
    }

    /// Advances park time to the start of `until`, with every meter read up to there.
    ///
    /// It steps by the hour, so that every reading arrives before its initial settlement.
    pub(crate) fn advance(
        &self,
        park: &Park,
        keyring: &Keyring,
        until: DeliveryInterval,
    ) -> anyhow::Result<()> {
        let mut meters = self.connect(park, keyring)?;
        loop {
            let now = DeliveryInterval::containing(park.now());
            let sent = in_parallel(&mut meters, |meter| meter.report(park, now));
            sent.into_iter().collect::<anyhow::Result<()>>()?;
            if now >= until {
                return Ok(());
            }
            park.advance_to(now.plus(DeliveryInterval::PER_HOUR).min(until).start())?;
        }
    }

    /// Fetches each meter's latest reading from the ledger.
    fn connect<'a>(
        &'a self,
        park: &'a Park,
        keyring: &'a Keyring,
    ) -> anyhow::Result<Vec<Meter<'a>>> {
        let client = park.client_as(
            keyring.key(&Signer::Regulator),
            &park.urls_from(BuildingId(1)),
        )?;
        let now = DeliveryInterval::containing(park.now());
        let meter = |(index, day): (usize, &'a Vec<WattHours>)| {
            Ok(Meter {
                signer: Signer::Meter(index),
                day,
                latest: client.registers(meter_id(index), now, now)?.latest,
                submitter: Submitter::new(park, keyring, BuildingId(1))?,
            })
        };
        self.0.iter().enumerate().map(meter).collect()
    }
}

/// One meter with its connection.
struct Meter<'a> {
    signer: Signer,
    day: &'a [WattHours],
    latest: Reading,
    submitter: Submitter<'a>,
}

impl Meter<'_> {
    /// Sends the readings of the intervals before `now`, at most a day in each event.
    fn report(&mut self, park: &Park, now: DeliveryInterval) -> anyhow::Result<()> {
        let first = park.genesis().body().first_interval;
        let mut readings = Vec::new();
        while self.latest.interval.next() < now {
            self.latest.interval = self.latest.interval.next();
            let elapsed = usize::try_from(self.latest.interval.0 - first.0)?;
            self.latest.register.0 += self.day[elapsed % self.day.len()].0;
            readings.push(self.latest);
        }
        for part in readings.chunks(self.day.len()) {
            let action = Action::SubmitReadings(part.to_vec());
            self.submitter
                .submit(self.signer.clone(), action, &Tally::default())?;
        }
        Ok(())
    }
}
