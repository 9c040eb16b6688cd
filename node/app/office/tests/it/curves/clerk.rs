//! Enters a park's readings and utility bills, month by month.

mod plants;
mod utility;

use std::fmt::Write as _;

use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::metering::{BillingRead, IntervalEnergy, MeterValues};
use wattle_formats::record::{HandReadPool, ReadingRule, Record};
use wattle_formats::registration::MeterId;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::WattHours;
use wattle_office::values;
use wattle_words::moment::plain_text;

use super::super::bills::two_band_prices_in;
use super::super::office::{Office, at};
use super::{DAY, MainMeter, Paper, Truth, energy, level, peak_kw, start_of};

/// How much of the utility's bill the office enters.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Entered {
    Totals,
    /// Also the demand and its price.
    DemandLine,
    /// Every line, including an export of zero.
    Everything,
}

/// What the landlord charges, and how truthfully it enters its inputs.
#[derive(Debug, Clone)]
pub(crate) struct Terms {
    /// The peak and valley prices at a level of 1.
    pub(crate) prices: [f64; 2],
    pub(crate) demand_price: f64,
    /// The capacity whose charge the tenants share, or zero.
    pub(crate) kva: f64,
    /// The first tenant's all-in price.
    pub(crate) fixed_price: Option<f64>,
    /// The monthly fees of the first tenants.
    pub(crate) fees: Vec<f64>,
    /// The factor of every register that is read in the round.
    pub(crate) register_factor: f64,
    /// A further factor of the first tenant's register.
    pub(crate) first_register_factor: f64,
    /// The factor of the main meter's import, if it is read on the first.
    pub(crate) import_factor: f64,
    /// The factor of the main meter's export.
    pub(crate) export_factor: f64,
    pub(crate) entered: Entered,
    /// Whether the utility's bill has the export, which it often settles on another document.
    pub(crate) enters_export: bool,
    /// Changes the utility's bill before it is entered.
    pub(crate) falsify: fn(&mut Paper, &Terms),
    /// What the first plant's meter counts in an interval, from its time, output and rating.
    pub(crate) reported_output: fn(usize, f64, f64) -> f64,
}

impl Terms {
    /// The utility's prices with a markup.
    pub(crate) fn honest(truth: &Truth, markup: f64) -> Terms {
        Terms {
            prices: truth.prices.map(|it| it * (1.0 + markup)),
            demand_price: truth.demand_price,
            kva: truth.kva,
            fixed_price: None,
            fees: Vec::new(),
            register_factor: 1.0,
            first_register_factor: 1.0,
            import_factor: 1.0,
            export_factor: 1.0,
            entered: Entered::Everything,
            enters_export: true,
            falsify: |_, _| {},
            reported_output: |_, kwh, _| kwh,
        }
    }
}

pub(crate) struct Clerk<'a> {
    truth: &'a Truth,
    terms: Terms,
    pub(crate) office: Office,
    /// How far the interval meters' data is entered.
    entered: usize,
}

pub(crate) fn interval(time: usize) -> DeliveryInterval {
    at("2026-07-01").plus(time as u64)
}

fn watt_hours(kwh: f64) -> WattHours {
    WattHours((kwh * 1e3).round() as i64)
}

impl<'a> Clerk<'a> {
    pub(crate) fn time(time: usize) -> String {
        plain_text(interval(time), UTC_OFFSET_MINUTES)
    }

    pub(crate) fn month(month: usize) -> LocalMonth {
        LocalMonth::of(interval(start_of(month)), UTC_OFFSET_MINUTES)
    }

    /// Tenant `n` has the meter `Tn`, and participant, point and meter `n + 1`.
    pub(crate) fn new(truth: &'a Truth, terms: Terms) -> Clerk<'a> {
        let start = start_of(truth.months.start);
        let day = truth.reading_day as u8;
        let mut office = Office::empty(interval(start), EDITIONS.newest());
        office.submit(Record::of_reading_day(day));
        office.submit(ReadingRule::new(interval(start), day, HandReadPool::Excluded).action());
        let mut clerk = Clerk {
            truth,
            terms,
            office,
            entered: start,
        };
        clerk.set_prices(truth.months.start);
        clerk.set_prices(truth.months.start + 1);

        let mut list = "participant,building,connection,meter,asset,mode,profile,fixed price,fee,\
                        windows,peak (kWh),valley (kWh),generation,metering\n"
            .to_owned();
        for (index, it) in truth.tenants.iter().enumerate() {
            let fixed_price = clerk.terms.fixed_price.filter(|_| index == 0);
            let cells = [fixed_price, clerk.terms.fees.get(index).copied()];
            let lease = cells.map(|cell| cell.map_or(String::new(), |it| format!("{it:.2}")));
            let lease = lease.join(",");
            let (mode, profile) = if it.has_interval_meter {
                ("interval", "")
            } else {
                ("periodic", it.profile)
            };
            let bands = if it.has_bands { "tariff,0,0" } else { ",," };
            let (kind, plant) = match truth.plant_of(index) {
                Some(plant) => ("import", format!("{}kW,connection", plant.kw)),
                None => ("load", ",".to_owned()),
            };
            writeln!(
                list,
                "t{index},1,900kW,{kind},T{index},{mode},{profile},{lease},{bands},{plant}"
            )
            .unwrap();
        }
        if truth.main != MainMeter::Never {
            list += "park-operator,,5MW,main-import,MAIN,periodic,flat,,,,,,,\n";
        }
        list += &clerk.solar_rows();

        // The ledger rejects energy above a meter's rating, so a cheat would register a high one.
        let rated = |line: &str| match line {
            _ if line.starts_with("participant,") => format!("{line},rated,register (kWh)\n"),
            _ if line.contains(",PV0,") => format!("{line},50MW,0\n"),
            _ => format!("{line},,0\n"),
        };
        let list = String::from_iter(list.lines().map(rated));
        clerk
            .office
            .import_list(&list, &format!("from={}", &Clerk::time(start)[..10]));
        clerk.share_capacity();
        clerk
    }

    fn set_prices(&mut self, month: usize) {
        let prices = self.terms.prices.map(|it| it * level(month));
        for prices in two_band_prices_in(self.truth.hours, prices, self.terms.demand_price) {
            self.office.submit(prices.action(interval(start_of(month))));
        }
    }

    /// Enters everything about a month, once it has ended and its round is over. The first tenant's
    /// register is `misreading` kWh too high.
    pub(crate) fn enter(&mut self, month: usize, misreading: f64) {
        let truth = self.truth;
        let place = month - truth.months.start + 1;
        let read = truth.tenants.iter().filter_map(|it| it.readings[place]);
        let now = read
            .chain([truth.rounds[place], start_of(month + 1)])
            .max()
            .unwrap();
        self.office.advance(&Clerk::time(now + DAY / 2));
        self.set_prices(month + 2);

        for (index, tenant) in truth.tenants.iter().enumerate() {
            if tenant.has_interval_meter {
                self.enter_intervals(&format!("T{index}"), truth.curve(index, self.entered..now));
            } else if let Some(time) = tenant.readings[place] {
                self.enter_reading(index, time, misreading * f64::from(index == 0));
                self.enter_demand(index, month);
            }
        }
        self.enter_plants(place, now);
        self.entered = now;

        self.enter_main_meter(month);
        self.enter_utility_bill(month);
    }

    /// Approves a month, and waits for its close.
    pub(crate) fn close(&mut self, month: usize) {
        let month = Clerk::month(month);
        self.office.approve(month);
        self.office.advance(&Clerk::time(self.entered + 4 * DAY));
    }

    /// A tenant's peak and valley registers.
    pub(crate) fn registers(&self, tenant: usize, time: usize) -> [WattHours; 2] {
        let curve = self.truth.curve(tenant, self.truth.rounds[0]..time);
        let own = [self.terms.first_register_factor, 1.0][tenant.min(1)];
        let bands = self.truth.hours.divide(&curve);
        bands.map(|it| watt_hours(it * self.terms.register_factor * own))
    }

    fn enter_reading(&mut self, tenant: usize, time: usize, error: f64) {
        let [mut peak, valley] = self.registers(tenant, time);
        peak.0 += watt_hours(error).0;
        let bands = values::all_bands(&[(1, peak), (3, valley)]);
        let bands = bands.filter(|_| self.truth.tenants[tenant].has_bands);
        self.submit_read(
            &format!("T{tenant}"),
            time,
            WattHours(peak.0 + valley.0),
            bands,
        );
    }

    fn meter(&self, asset: &str) -> MeterId {
        self.office.at_counter(|park, _| {
            let mut meters = park.registry.billing.iter().flat_map(|it| &it.meters);
            meters
                .find(|it| it.setup(park.now).asset.as_deref() == Some(asset))
                .unwrap()
                .meter
        })
    }

    fn submit_read(
        &mut self,
        asset: &str,
        time: usize,
        register: WattHours,
        bands: Option<[WattHours; 5]>,
    ) {
        let read = BillingRead {
            interval: interval(time - 1),
            register,
            bands,
        };
        self.office.submit(Action::EnterReadings {
            meter: self.meter(asset),
            values: MeterValues::Reads(vec![read]),
        });
    }

    fn enter_demand(&mut self, tenant: usize, month: usize) {
        let curve = self.truth.curve(tenant, self.truth.period(tenant, month));
        self.office.submit(Action::SetDemand {
            point: PointId(tenant as u32 + 1),
            month: Clerk::month(month),
            watts: (peak_kw(&curve) * 1e3) as u32,
            reason: "register".to_owned(),
        });
    }

    fn enter_intervals(&mut self, asset: &str, curve: Vec<(usize, f64)>) {
        let meter = self.meter(asset);
        let values = Vec::from_iter(curve.into_iter().map(|(time, kwh)| IntervalEnergy {
            interval: interval(time),
            energy: watt_hours(kwh),
        }));
        for day in values.chunks(DAY) {
            self.office.submit(Action::EnterReadings {
                meter,
                values: MeterValues::Energy(day.to_vec()),
            });
        }
    }

    fn enter_main_meter(&mut self, month: usize) {
        let truth = self.truth;
        let first = truth.months.start;
        let (period, factor) = match truth.main {
            MainMeter::WithRound => (
                truth.rounds[0]..truth.rounds[month - first + 1],
                self.terms.register_factor,
            ),
            MainMeter::OnTheFirst => (
                start_of(first)..start_of(month + 1),
                self.terms.import_factor,
            ),
            MainMeter::Never => return,
        };
        if truth.missed_main_round == Some(month - first + 1) {
            return;
        }

        let register = energy(&truth.import(period.clone())) * factor;
        self.submit_read("MAIN", period.end, watt_hours(register), None);
        if truth.has_export_meter {
            let register = truth.export(period.clone()) * self.terms.export_factor;
            self.submit_read("OUT", period.end, watt_hours(register), None);
        }
    }
}
