//! Parks that resell the utility's prices. A spreadsheet of their load curves gives the utility
//! bill and what each tenant may be charged.

use std::ops::Range;

use wattle_defaults::park::{MONTH_TERMS, TARIFF};
use wattle_formats::books::{Overcharge, OverchargeAnswer, OverchargeObstacle, ResaleLimit};
use wattle_formats::edition::EDITIONS;
use wattle_formats::event::Action;
use wattle_formats::metering::{IntervalEnergy, MeterValues};
use wattle_formats::record::DemandLine;
use wattle_formats::registration::MeterId;
use wattle_market::point::PointId;
use wattle_market::tariff::{Band, BandPrice, BandRange, Tariff};
use wattle_market::units::{Money, WattHours};
use wattle_office::plan::demand_line;
use wattle_office::plan::prices::Prices;
use wattle_office::{Records as _, values};

use super::super::curves::PeakHours;
use super::super::office::{Office, at, month, price, uploaded, yuan};
use super::model::Random;
use super::{TOLERANCE, seeds};

/// The intervals of November.
const INTERVALS: usize = 30 * 96;
const PEAK_PRICE: f64 = 1.00;
const VALLEY_PRICE: f64 = 0.40;
const DEMAND_PRICE: f64 = 40.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Metering {
    Interval,
    /// Read by hand, with time-of-use and demand registers.
    Bands,
    /// Read by hand, with a demand register and a load profile.
    Total,
}

#[derive(Clone)]
struct Tenant {
    /// The kWh of each interval.
    load: Vec<f64>,
    metering: Metering,
    profile: &'static str,
    /// The list's cells for a fixed price, an average uplift and a fee.
    lease: String,
}

fn is_peak(interval: usize) -> bool {
    (32..80).contains(&(interval % 96))
}

fn energy(load: &[f64], is_wanted: impl Fn(usize) -> bool) -> f64 {
    let wanted = load.iter().enumerate().filter(|it| is_wanted(it.0));
    wanted.map(|it| it.1).sum()
}

fn peak_kw(load: &[f64]) -> f64 {
    4.0 * load.iter().copied().fold(0.0, f64::max)
}

/// What the utility would charge for a load.
fn cost(load: &[f64]) -> f64 {
    energy(load, is_peak) * PEAK_PRICE
        + energy(load, |it| !is_peak(it)) * VALLEY_PRICE
        + peak_kw(load) * DEMAND_PRICE
}

fn main_meter(tenants: &[Tenant], losses: f64) -> Vec<f64> {
    let sum = |at: usize| tenants.iter().map(|it| it.load[at]).sum::<f64>();
    Vec::from_iter((0..INTERVALS).map(|at| sum(at) * (1.0 + losses)))
}

/// The utility's energy and demand prices, each times a factor.
fn tariff([factor, demand_factor]: [f64; 2]) -> [Prices; 2] {
    let prices = [PEAK_PRICE, VALLEY_PRICE].map(|it| it * factor);
    two_band_prices(prices, DEMAND_PRICE * demand_factor)
}

/// A peak price from 08:00 to 20:00, a valley price, and a demand price.
pub(crate) fn two_band_prices(prices: [f64; 2], demand: f64) -> [Prices; 2] {
    two_band_prices_in(PeakHours::DAY, prices, demand)
}

pub(crate) fn two_band_prices_in(
    hours: PeakHours,
    [peak, valley]: [f64; 2],
    demand: f64,
) -> [Prices; 2] {
    let mut tariff = Tariff::uniform(price("1"));
    let range = |(quarters, is_peak): (Range<usize>, bool)| BandRange {
        from_quarter: quarters.start as u8,
        until_quarter: quarters.end as u8,
        band: if is_peak { Band::Peak } else { Band::Valley },
    };
    let of = |(band, it): (Band, f64)| BandPrice {
        band,
        price: price(&format!("{it:.4}")),
    };
    let season = &mut tariff.seasons[0];
    season.ranges = hours.parts().map(range).collect();
    season.prices = [(Band::Peak, peak), (Band::Valley, valley)]
        .map(of)
        .to_vec();
    season.prices.sort_by_key(|it| it.band);
    let mut monthly = MONTH_TERMS;
    monthly.prices.demand = (demand * 1e6) as i64;
    [Prices::Tariff(TARIFF, tariff), Prices::Monthly(monthly)]
}

/// The park after November, with its readings but without its utility bill.
fn metered(tenants: &[Tenant], factor: f64) -> Office {
    metered_at(tenants, [factor; 2])
}

fn metered_at(tenants: &[Tenant], factors: [f64; 2]) -> Office {
    let first = at("2026-11-01");
    let mut office = Office::empty(first, EDITIONS.newest());
    for prices in tariff(factors) {
        office.submit(prices.action(first));
    }
    let mut list = "participant,building,connection,meter,asset,register (kWh),mode,profile,\
                    fixed price,average uplift,fee,windows,peak (kWh),valley (kWh)\n"
        .to_owned();
    let mut sheet = "资产编号,抄表时间,总示数(kWh),峰(kWh),谷(kWh)\n".to_owned();
    for (index, it) in tenants.iter().enumerate() {
        let [peak, valley] = [true, false].map(|own| energy(&it.load, |at| is_peak(at) == own));
        let read = format!("T{index},2026-12-01 00:00,{:.3}", peak + valley);
        let (mode, windows) = match it.metering {
            Metering::Interval => ("interval,".to_owned(), ""),
            Metering::Bands => {
                sheet += &format!("{read},{peak:.3},{valley:.3}\n");
                (format!("periodic,{}", it.profile), "tariff,0,0")
            }
            Metering::Total => {
                sheet += &format!("{read},,\n");
                (format!("periodic,{}", it.profile), "")
            }
        };
        list += &format!(
            "t{index},1,900kW,load,T{index},0,{mode},{},{windows}\n",
            it.lease
        );
    }
    office.import_list(&list, "from=2026-11-01");
    office.advance("2026-12-02");
    for (id, it) in (1..).zip(tenants) {
        if it.metering != Metering::Interval {
            let point = PointId(id);
            let watts = (peak_kw(&it.load) * 1e3) as u32;
            let month = month("2026-11");
            let reason = "register".to_owned();
            office.submit(Action::SetDemand {
                point,
                month,
                watts,
                reason,
            });
            continue;
        }
        let value = |(offset, kwh): (u64, &f64)| IntervalEnergy {
            interval: first.plus(offset),
            energy: WattHours((kwh * 1e3).round() as i64),
        };
        for day in Vec::from_iter((0..).zip(&it.load).map(value)).chunks(96) {
            let meter = MeterId(id);
            let values = MeterValues::Energy(day.to_vec());
            office.submit(Action::EnterReadings { meter, values });
        }
    }
    if sheet.lines().count() > 1 {
        let plan = office.at_counter(|park, records| uploaded(&sheet, park, records));
        plan.actions
            .into_iter()
            .for_each(|it| _ = office.submit(it));
    }
    office
}

fn with_utility_bill(mut office: Office, import: &[f64]) -> Office {
    let bill = format!(
        "imported={:.3}&amount={:.2}",
        energy(import, |_| true),
        cost(import)
    );
    office.enter_utility_bill("2026-11", &bill);
    office
}

/// Records the bill's demand line and band totals without its other lines.
fn enter_demand_line(office: &mut Office, import: &[f64]) {
    let watts = (peak_kw(import) * 1e3) as u32;
    let price = price(&DEMAND_PRICE.to_string());
    let mut line = DemandLine::new(month("2026-11"), watts, price);
    let total = |own| WattHours((energy(import, |at| is_peak(at) == own) * 1e3) as i64);
    line.bands = values::all_bands(&[(1, total(true)), (3, total(false))]);
    let hours = ["peak=08:00-20:00", "valley=00:00-24:00"];
    line.windows = hours.map(|it| values::window(it).unwrap()).to_vec();
    let plan = office.at_counter(|park, records| {
        demand_line::plan(&line, &records.billing().unwrap(), park, records).unwrap()
    });
    assert_eq!(plan.doubts, []);
    plan.actions
        .into_iter()
        .for_each(|it| _ = office.submit(it));
}

fn overcharge(office: &mut Office) -> Overcharge {
    office.oldest_draft().1.overcharge.unwrap()
}

fn excesses(month: &Overcharge) -> Vec<Money> {
    Vec::from_iter(month.tenants.iter().map(|it| it.excess.unwrap()))
}

/// The shop, the workshop and the rest of the park in docs/reference/overcharge.md.
fn example() -> [Tenant; 3] {
    // A load has one level in the first so many intervals of each band.
    let load = |kwh: f64, [peak, valley]: [usize; 2]| {
        let is_on = |at: usize| {
            let earlier = (0..at).filter(|it| is_peak(*it) == is_peak(at)).count();
            earlier < if is_peak(at) { peak } else { valley }
        };
        Vec::from_iter((0..INTERVALS).map(|at| kwh * f64::from(is_on(at))))
    };
    let shop = load(7.5, [200, 200]);
    let workshop = load(10.0, [400, 100]);
    let rest = load(62.5, [800, 800]).into_iter().enumerate();
    let rest = rest.map(|(at, it)| it - shop[at] - workshop[at]).collect();
    [(shop, "1.20,,480"), (workshop, ",,"), (rest, "0.80,,")].map(|(load, lease)| Tenant {
        load,
        metering: Metering::Interval,
        profile: "",
        lease: lease.to_owned(),
    })
}

#[test]
fn overcharge_amounts_match_the_documented_examples() {
    let tenants = example();
    let import = main_meter(&tenants, 0.0);
    assert_eq!(
        (energy(&import, |_| true), cost(&import)),
        (100_000.0, 80_000.0)
    );
    let mut office = metered(&tenants, 1.0);
    let unknown = overcharge(&mut office);
    assert_eq!(
        (unknown.answer, unknown.excess),
        (OverchargeAnswer::CannotTell, None)
    );
    assert_eq!(unknown.obstacles, [OverchargeObstacle::UtilityBill]);

    let mut month = overcharge(&mut with_utility_bill(office, &import));
    assert_eq!(excesses(&month), ["1440", "0", "0"].map(yuan));
    assert_eq!(
        (month.tenants[1].allowed, month.excused),
        (Some(yuan("6600")), yuan("1600"))
    );
    month.apply(ResaleLimit::new(1_000, false));
    assert_eq!(excesses(&month), ["1440", "1600", "0"].map(yuan));
    month.apply(ResaleLimit::new(0, true));
    assert_eq!(excesses(&month), ["1680", "0", "0"].map(yuan));

    // Without the bill's demand, the workshop's 50 CNY/kW could be the utility's price.
    let mut dearer = with_utility_bill(metered(&tenants, 1.25), &import);
    let partial = overcharge(&mut dearer);
    assert_eq!(excesses(&partial), ["1440", "632.86", "0"].map(yuan));
    assert!(partial.possible_excess >= Some(yuan("2340")));
    enter_demand_line(&mut dearer, &import);
    assert_eq!(
        excesses(&overcharge(&mut dearer)),
        ["1440", "900", "0"].map(yuan)
    );
}

/// Three to six tenants with a base load, a shift and noise, and the park's losses.
fn random(seed: u64) -> (Vec<Tenant>, f64) {
    let random = &mut Random(seed);
    let count = random.between(3, 6) as usize;
    let mut tenant = || {
        let shifts = [
            ("flat", 0, 96),
            ("day-shift", 32, 40),
            ("night-shift", 88, 32),
        ];
        let (profile, start, length) = shifts[random.between(0, 2) as usize];
        let start = start + random.between(0, 8) as usize;
        let days = random.between(5, 7) as usize;
        let size = random.between(1, 30);
        let base = random.between(5, 40) / 100.0;
        let load = (0..INTERVALS).map(|at| {
            let is_working = (at + 96 - start) % 96 < length && at / 96 % 7 < days;
            let level = if is_working { 1.0 } else { base };
            (size * level * random.between(700, 1_300)).round() / 1e3
        });
        Tenant {
            load: load.collect(),
            metering: Metering::Interval,
            profile,
            lease: ",,".to_owned(),
        }
    };
    (
        Vec::from_iter((0..count).map(|_| tenant())),
        random.between(0, 4) / 100.0,
    )
}

#[test]
fn overcharge_found_for_random_resellers_equals_the_injected_overcharge() {
    for seed in seeds(super::USUAL_SEEDS) {
        let (mut tenants, losses) = random(seed);
        let import = main_meter(&tenants, losses);
        let own = tenants[0].load.clone();
        let kwh = energy(&own, |_| true);
        let average = cost(&import) / energy(&import, |_| true);
        // The first tenant pays a fixed price, a fee, or the utility's prices like all others.
        let fixed = (130.0 * average).round() / 100.0;
        let fee = cost(&own).max(kwh * average).round();
        let planted = match seed % 3 {
            0 => {
                tenants[0].lease = format!("{fixed},,");
                kwh * (fixed - 1.1 * average)
            }
            1 => {
                tenants[0].lease = format!(",,{fee}");
                cost(&own) + fee - 1.1 * cost(&own).max(kwh * average)
            }
            _ => 0.0,
        };
        let mut office = with_utility_bill(metered(&tenants, 1.0), &import);
        // A cheaper demand charge would make the excess of a fee larger.
        if seed % 3 == 1 {
            enter_demand_line(&mut office, &import);
        }
        let month = overcharge(&mut office);
        let found = excesses(&month);
        assert_eq!(month.obstacles, [], "seed {seed}");
        assert!(
            found[1..].iter().all(|it| *it == Money::ZERO),
            "seed {seed}: {month:?}"
        );
        // Wattle spreads the losses evenly, but these follow the load.
        let slack = TOLERANCE + f64::from(seed % 3 == 1) * losses * cost(&own) / 2.0;
        let found = found[0].0 as f64 / 1e9;
        assert!(
            (found - planted).abs() <= slack,
            "seed {seed}: {found}, not {planted}"
        );
    }
}

#[test]
fn doubled_demand_price_counts_as_overcharge_beyond_the_utilitys_price() {
    for seed in seeds(0..3) {
        let (mut tenants, losses) = random(seed);
        tenants
            .iter_mut()
            .for_each(|it| it.metering = Metering::Bands);
        let import = main_meter(&tenants, losses);
        let average = cost(&import) / energy(&import, |_| true);
        let planted = tenants.iter().map(|tenant| {
            let allowed = 1.1 * cost(&tenant.load).max(energy(&tenant.load, |_| true) * average);
            let excess = cost(&tenant.load) + peak_kw(&tenant.load) * DEMAND_PRICE - allowed;
            excess * f64::from(excess > allowed / 100.0)
        });
        let planted: f64 = planted.sum();
        // Where all loads are even, a doubled demand price stays within the limit.
        assert!(planted > 0.0 || seed >= 3, "seed {seed} plants nothing");
        let mut office = with_utility_bill(metered_at(&tenants, [1.0, 2.0]), &import);
        let is_cleared = overcharge(&mut office).answer == OverchargeAnswer::NoneFound;
        assert!(!is_cleared || planted == 0.0, "seed {seed}");
        enter_demand_line(&mut office, &import);
        let month = overcharge(&mut office);
        let found = month.excess.unwrap().0 as f64 / 1e9;
        assert_eq!(month.obstacles, [], "seed {seed}");
        assert!(
            (found - planted).abs() <= 0.02 * planted,
            "seed {seed}: {found}, not {planted}"
        );
    }
}

/// These parks are read on the 1st. The campaign has those with a reading day.
#[test]
fn other_honest_resellers_show_an_overcharge_below_ten_percent_of_the_utility_bill() {
    let kinds = [
        ("time-of-use registers", Metering::Bands, false),
        ("totals and profiles", Metering::Total, false),
        ("mixed leases and meters", Metering::Bands, true),
    ];
    // By kind, without and with the demand line: months, accused, unclear, and the worst share.
    let mut rates = [[(0, 0, 0, 0.0_f64); 2]; 3];
    for seed in seeds(super::USUAL_SEEDS) {
        let (mut tenants, losses) = random(seed);
        let kind = (seed % 3) as usize;
        let (_, metering, is_mixed) = kinds[kind];
        for (index, tenant) in tenants.iter_mut().enumerate() {
            let all = [Metering::Interval, Metering::Total, Metering::Bands];
            tenant.metering = if is_mixed { all[index % 3] } else { metering };
            if is_mixed && index % 2 == 1 {
                tenant.lease = format!(",{}%,", 2 * index);
            }
        }
        let import = main_meter(&tenants, losses);
        let mut office = with_utility_bill(metered(&tenants, 1.0), &import);
        for (has_line, (all, accused, unclear, worst)) in
            [false, true].into_iter().zip(&mut rates[kind])
        {
            if has_line {
                enter_demand_line(&mut office, &import);
            }
            let month = overcharge(&mut office);
            let lacks_line = !has_line && month.obstacles == [OverchargeObstacle::DemandLine];
            let excess = month.excess.or(lacks_line.then_some(Money::ZERO));
            let share = excess.unwrap().0 as f64 / 1e9 / cost(&import);
            assert!(share < 0.10, "seed {seed}: {month:?}");
            *all += 1;
            *accused += u32::from(share > 0.0);
            *unclear += u32::from(month.excess.is_none());
            *worst = worst.max(share);
        }
    }
    for ((name, ..), rates) in kinds.into_iter().zip(rates) {
        for (line, (all, accused, unclear, worst)) in ["without", "with"].into_iter().zip(rates) {
            println!(
                "{name}, {line} the demand line: {accused} of {all} months, at worst {:.1}% of the \
                 bill; cannot tell: {unclear}",
                100.0 * worst
            );
        }
    }
}

#[test]
fn replacing_the_utilitys_demand_charge_after_close_makes_the_overcharge_unknown() {
    let tenants = example().map(|tenant| Tenant {
        lease: ",,".to_owned(),
        ..tenant
    });
    let import = main_meter(&tenants, 0.0);
    let mut office = with_utility_bill(metered_at(&tenants, [1.0, 1.3]), &import);
    let line = |kw: u32, text| DemandLine::new(month("2026-11"), 1_000 * kw, price(text)).action();
    office.submit(line(250, "10"));
    assert_eq!(overcharge(&mut office).answer, OverchargeAnswer::Excess);
    office.close("2026-11");
    office.submit(line(140, "52"));
    let month = office.desk().reconciled("2026-11").overcharge.unwrap();
    assert_eq!(month.answer, OverchargeAnswer::CannotTell);
    assert_eq!(month.obstacles, [OverchargeObstacle::ReplacedUtilityBill]);
}
