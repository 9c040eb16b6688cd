//! Enters a park's readings and utility bills, month by month.

mod plants;

use std::fmt::Write as _;

use wattle_defaults::park::UTC_OFFSET_MINUTES;
use wattle_formats::billing::UtilityBill;
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::metering::{BillingRead, IntervalEnergy, MeterValues};
use wattle_formats::record::{DemandLine, HandReadPool, ReadingRule, Record};
use wattle_formats::registration::MeterId;
use wattle_market::grid_bill::GridLines;
use wattle_market::interval::{DeliveryInterval, LocalMonth};
use wattle_market::point::PointId;
use wattle_market::units::{Money, Price, WattHours};
use wattle_office::values;
use wattle_words::moment::plain_text;

use super::super::bills::two_band_prices;
use super::super::office::{Office, at};
use super::{DAY, FEED_IN, MainMeter, Truth, calendar, energy, is_peak, level, peak_kw, start_of};

/// What the landlord charges, and how truthfully it enters its inputs.
#[derive(Debug, Clone)]
pub(crate) struct Terms {
    /// The peak and valley prices at a level of 1.
    pub(crate) prices: [f64; 2],
    pub(crate) demand_price: f64,
    /// The first tenant's cells for a fixed price and a fee.
    pub(crate) first_lease: String,
    /// The factor of every register that is read in the round.
    pub(crate) register_factor: f64,
    /// The factor of the utility's kWh.
    pub(crate) utility_factor: f64,
    pub(crate) enters_demand_line: bool,
    /// Whether the utility's bill has the export, which it often settles on another document.
    pub(crate) enters_export: bool,
    /// What the first plant's meter counts in an interval, from its time, output and rating.
    pub(crate) reported_output: fn(usize, f64, f64) -> f64,
}

impl Terms {
    /// The utility's prices with a markup.
    pub(crate) fn honest(truth: &Truth, markup: f64) -> Terms {
        Terms {
            prices: truth.prices.map(|it| it * (1.0 + markup)),
            demand_price: truth.demand_price,
            first_lease: ",".to_owned(),
            register_factor: 1.0,
            utility_factor: 1.0,
            enters_demand_line: true,
            enters_export: true,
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
            let lease = if index == 0 {
                &clerk.terms.first_lease
            } else {
                ","
            };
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
            _ if line.starts_with("participant,") => format!("{line},rated\n"),
            _ if line.contains(",PV0,") => format!("{line},50MW\n"),
            _ => format!("{line},\n"),
        };
        let list = String::from_iter(list.lines().map(rated));
        clerk
            .office
            .import_list(&list, &format!("from={}", &Clerk::time(start)[..10]));
        clerk
    }

    fn set_prices(&mut self, month: usize) {
        let prices = self.terms.prices.map(|it| it * level(month));
        for prices in two_band_prices(prices, self.terms.demand_price) {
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
        self.office.submit(Action::ApproveMonth { month });
        self.office.advance(&Clerk::time(self.entered + 4 * DAY));
    }

    /// A tenant's peak and valley registers.
    pub(crate) fn registers(&self, tenant: usize, time: usize) -> [WattHours; 2] {
        let curve = self.truth.curve(tenant, self.truth.rounds[0]..time);
        [true, false].map(|peak| {
            let band = curve.iter().filter(|it| is_peak(it.0) == peak);
            watt_hours(band.map(|it| it.1).sum::<f64>() * self.terms.register_factor)
        })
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
            MainMeter::OnTheFirst => (start_of(first)..start_of(month + 1), 1.0),
            MainMeter::Never => return,
        };

        let register = energy(&truth.import(period.clone())) * factor * self.utility_share();
        self.submit_read("MAIN", period.end, watt_hours(register), None);
        if truth.has_export_meter {
            self.submit_read("OUT", period.end, watt_hours(truth.export(period)), None);
        }
    }

    /// A landlord who understates the utility's kWh does the same to a main meter of equal period.
    fn utility_share(&self) -> f64 {
        if self.truth.main == MainMeter::OnTheFirst {
            self.terms.utility_factor
        } else {
            1.0
        }
    }

    fn enter_utility_bill(&mut self, month: usize) {
        let import = self.truth.import(calendar(month));
        let factor = self.terms.utility_factor;
        let exported = self.truth.export(calendar(month)) * f64::from(self.terms.enters_export);
        let fen = |yuan: f64| Money((yuan * 100.0).round() as i64 * Money::FEN.0);
        let exports = fen(exported * FEED_IN);
        let bill = UtilityBill {
            imported: watt_hours(energy(&import) * factor),
            exported: watt_hours(exported),
            amount: Money(fen(self.truth.utility_charges(month)).0 - exports.0),
            reference: format!("U{month}"),
        };
        let month = Clerk::month(month);
        if exports.0 > 0 {
            let lines = GridLines {
                exports,
                ..GridLines::default()
            };
            let source = bill.reference.clone();
            self.office.submit(Action::SetGridLines {
                month,
                lines,
                source,
            });
        }
        self.office
            .submit(Action::RecordUtilityBill { month, bill });
        if !self.terms.enters_demand_line || self.truth.demand_price == 0.0 {
            return;
        }

        let price = Price((self.truth.demand_price * 1e6) as i64);
        let mut line = DemandLine::new(month, (peak_kw(&import) * 1e3) as u32, price);
        let total = |peak| {
            let band = import.iter().filter(|it| is_peak(it.0) == peak);
            watt_hours(band.map(|it| it.1).sum::<f64>() * factor)
        };
        line.bands = values::all_bands(&[(1, total(true)), (3, total(false))]);
        let hours = ["peak=08:00-20:00", "valley=00:00-24:00"];
        line.windows = hours.map(|it| values::window(it).unwrap()).to_vec();
        self.office.submit(line.action());
    }
}
