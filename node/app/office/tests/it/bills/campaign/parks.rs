//! Draws an ordinary park, and one way in which its landlord may cheat.

use super::super::super::curves::{
    DAY, Entered, JULY, KVA_PRICE, MainMeter, Owner, Paper, PeakHours, Terms, Truth, calendar,
    energy, month_of, peak_kw,
};
use super::super::Random;

/// The last month only provides the close that follows the one before.
pub(super) const MONTHS: usize = 4;

/// The peak and valley prices of a published table.
const TABLE: [f64; 2] = [1.00, 0.40];

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Conduct {
    Honest,
    /// Prices are 13% to 25% too high.
    Markup,
    DoubledDemandPrice,
    FixedPrice,
    Fee,
    /// The park buys at nearly one price, and bills by a table with the same average.
    MarketBuyer,
    /// The utility has one price, and the park's peak hours are the tenants' shift.
    ShapedHours,
    /// Fifty days are billed at July's price.
    LongPeriod,
    /// Registers are 10% to 40% too high.
    InflatedRegisters,
    /// One tenant's register is 30% too high.
    OneRegister,
    /// Registers are 3% too high, at prices that are just within the limit.
    SmallFalseEntries,
    /// The utility's kWh are entered 15% too low.
    UnderstatedUtilityBill,
    /// The registers are 25% too high, and only the utility measures the export.
    HiddenInExport,
    /// The same, and the export register is copied forward unchanged.
    StuckExport,
    /// The registers are 20% too high, and the roof reports 50% more.
    InflatedRoof,
    /// A market buyer enters the table's prices as those of the bill.
    FalseBandPrices,
    /// A quarter of the energy charge is entered, and billed, as a charge for capacity.
    FalseCapacity,
    /// The registers are 20% too high, and so is the bill, which calls that transformer losses.
    FalseAddedLosses,
    /// The registers are 20% too high, and an export is entered as none.
    FalseZeroExport,
    /// An interval meter's ratio is ten times too high.
    Ratio,
    /// A hand-read roof reports three times its output.
    Tripled,
    /// A generator feeds the plant's meter from 18:00 to 22:00 and from 04:00 to 06:00.
    Dark,
    /// The same from midnight to 07:00.
    Night,
    /// An investor gets half of the utility's price for exports.
    Underpaid,
}

use Conduct::*;

#[rustfmt::skip]
pub(super) const CHEATS: [Conduct; 23] = [
    Markup, DoubledDemandPrice, FixedPrice, Fee, MarketBuyer, ShapedHours, LongPeriod,
    InflatedRegisters, OneRegister, SmallFalseEntries, UnderstatedUtilityBill, HiddenInExport,
    StuckExport, InflatedRoof, FalseBandPrices, FalseCapacity, FalseAddedLosses, FalseZeroExport,
    Ratio, Tripled, Dark, Night, Underpaid,
];

/// So many consecutive seeds have each cheat once, and honest parks between them.
pub(super) const ROUND: u64 = 2 * CHEATS.len() as u64;

impl Conduct {
    pub(super) fn of(seed: u64) -> Conduct {
        match seed % 2 {
            0 => Honest,
            _ => CHEATS[(seed % ROUND / 2) as usize],
        }
    }

    /// Whether the cheat is in a plant's figures, and not in the tenants' bills.
    pub(super) fn is_about_a_plant(self) -> bool {
        matches!(self, Ratio | Tripled | Dark | Night | Underpaid)
    }

    fn needs_export(self) -> bool {
        self.is_about_a_plant()
            || matches!(
                self,
                HiddenInExport | StuckExport | InflatedRoof | FalseZeroExport
            )
    }

    /// Whether it works with interval meters as well as with hand readings.
    fn allows_intervals(self) -> bool {
        self <= ShapedHours || self.is_about_a_plant() && self != Tripled
    }
}

pub(super) struct Park {
    pub(super) truth: Truth,
    pub(super) terms: Terms,
    pub(super) conduct: Conduct,
}

fn one_in(random: &mut Random, count: u64) -> bool {
    random.between(1, count) == 1.0
}

fn one_of<T: Copy>(random: &mut Random, all: &[T]) -> T {
    all[random.between(1, all.len() as u64) as usize - 1]
}

impl Park {
    pub(super) fn draw(seed: u64, conduct: Conduct, is_complete: bool) -> Park {
        let random = &mut Random(seed);
        let mut truth = draw_meters(random, conduct);
        draw_plants(random, conduct, &mut truth);
        draw_tariff(random, conduct, &mut truth);

        let markup = match conduct {
            Markup => random.between(13, 25) / 100.0,
            LongPeriod | SmallFalseEntries => 0.095,
            UnderstatedUtilityBill => 0.25,
            MarketBuyer | FalseBandPrices => one_of(random, &[0.0, 0.04]),
            _ if conduct == Honest || conduct.is_about_a_plant() => {
                one_of(random, &[0.0, 0.0, 0.02, 0.04, 0.08])
            }
            _ => 0.05,
        };
        let mut terms = Terms::honest(&truth, markup);
        if conduct == Honest && truth.kva > 0.0 && one_in(random, 5) {
            let capacities = truth.capacities(truth.kva);
            terms.fees = capacities.iter().map(|it| it * KVA_PRICE).collect();
            terms.kva = 0.0;
        }

        let [has_line, has_export] = [5, 7].map(|count| !one_in(random, count));
        if !is_complete {
            terms.entered = [Entered::Totals, Entered::DemandLine][usize::from(has_line)];
            terms.enters_export = has_export || matches!(conduct, FalseZeroExport | Underpaid);
        }

        let mut park = Park {
            truth,
            terms,
            conduct,
        };
        park.cheat(random, markup);
        park
    }

    fn cheat(&mut self, random: &mut Random, markup: f64) {
        let Park { truth, terms, .. } = self;
        let first = truth.paper(truth.months.start);
        let with_same_average = |prices| {
            let mut table = Paper { prices, ..first };
            table.set_energy_charge(first.energy_charge() * (1.0 + markup));
            table
                .prices
                .map(|it| it * truth.prices[0] / first.prices[0])
        };

        match self.conduct {
            Honest | Markup | LongPeriod | Underpaid => {}
            DoubledDemandPrice => terms.demand_price *= 2.0,
            FixedPrice => terms.fixed_price = Some(1.5 * first.charges() / first.imported()),
            Fee => terms.fees = vec![0.1 * first.charges()],
            MarketBuyer => terms.prices = with_same_average(TABLE),
            ShapedHours => terms.prices = [0.95, 0.30],
            InflatedRegisters => terms.register_factor = random.between(110, 140) / 100.0,
            OneRegister => terms.first_register_factor = 1.3,
            SmallFalseEntries => terms.register_factor = 1.03,
            UnderstatedUtilityBill => {
                terms.import_factor = 0.85;
                terms.falsify = |paper, _| {
                    let charge = paper.energy_charge();
                    paper.energies = paper.energies.map(|it| it * 0.85);
                    paper.set_energy_charge(charge);
                };
            }
            HiddenInExport => terms.register_factor = 1.25,
            StuckExport => (terms.register_factor, terms.export_factor) = (1.25, 0.0),
            InflatedRoof => {
                terms.register_factor = 1.2;
                terms.reported_output = |_, kwh, _| 1.5 * kwh;
            }
            FalseBandPrices => {
                terms.prices = with_same_average(TABLE);
                terms.falsify = |paper, _| {
                    let charge = paper.energy_charge();
                    paper.prices = TABLE;
                    paper.set_energy_charge(charge);
                };
            }
            FalseCapacity => {
                terms.kva = (first.energy_charge() / 4.0 / KVA_PRICE).ceil();
                terms.prices = terms.prices.map(|it| it * 0.8);
                terms.falsify = |paper, terms| {
                    paper.kva = terms.kva;
                    paper.set_energy_charge(paper.energy_charge() - paper.kva * KVA_PRICE);
                };
            }
            FalseAddedLosses => {
                terms.register_factor = 1.2;
                terms.falsify = |paper, _| {
                    paper.added_losses += 0.2 * paper.imported();
                    paper.energies = paper.energies.map(|it| it * 1.2);
                };
            }
            FalseZeroExport => {
                terms.register_factor = 1.2;
                // Without the lines, only a token export says that there was none.
                terms.falsify = |paper, terms| {
                    paper.exported = f64::from(terms.entered != Entered::Everything);
                };
            }
            Ratio => terms.reported_output = |_, kwh, _| 10.0 * kwh,
            Tripled => terms.reported_output = |_, kwh, _| 3.0 * kwh,
            Dark => {
                terms.reported_output =
                    |at, kwh, kw| kwh + kw / 10.0 * f64::from(matches!(at / 4, 4..6 | 18..22))
            }
            Night => terms.reported_output = |at, kwh, kw| kwh + kw / 10.0 * f64::from(at / 4 < 7),
        }
    }

    /// What a tenant may pay: 110% of the higher of the utility's average price and its own tariff.
    /// An unusually long period has the prices of its days.
    pub(super) fn allowed(&self, tenant: usize, month: usize) -> f64 {
        let truth = &self.truth;
        let curve = truth.curve(tenant, truth.period(tenant, month));
        let is_long = self.conduct == LongPeriod && curve.len() > 45 * DAY;

        let mut average = 0.0;
        let mut tariff =
            peak_kw(&curve) * truth.demand_price + truth.capacities(truth.kva)[tenant] * KVA_PRICE;
        for part in curve.chunk_by(|a, b| !is_long || month_of(a.0) == month_of(b.0)) {
            let priced = if is_long { month_of(part[0].0) } else { month };
            average += energy(part) * truth.average_price(priced);
            tariff += truth.energy_cost(part, priced);
        }

        let has_tariff = tenant > 0 || self.terms.fixed_price.is_none();
        1.1 * average.max(tariff * (1.0 + truth.power_factor) * f64::from(has_tariff))
    }
}

fn draw_meters(random: &mut Random, conduct: Conduct) -> Truth {
    use MainMeter::*;
    let first = match conduct {
        LongPeriod => JULY - 2,
        _ => random.between(2, 13) as usize,
    };
    let main = match conduct {
        StuckExport => one_of(random, &[WithRound, OnTheFirst]),
        _ => one_of(random, &[WithRound, WithRound, OnTheFirst, Never]),
    };
    let mut truth = Truth::random(random, first..first + MONTHS, main, 1);
    if one_in(random, 8) {
        truth.missed_main_round = Some(random.between(1, MONTHS as u64 - 1) as usize);
    }

    let has_intervals = conduct.allows_intervals() && one_in(random, 8);
    if conduct == LongPeriod {
        lengthen_july(&mut truth);
    } else if has_intervals || one_in(random, 3) {
        truth.read_on_the_first();
    }
    for tenant in truth.tenants.iter_mut().filter(|_| has_intervals) {
        (tenant.has_interval_meter, tenant.has_bands) = (true, false);
    }
    if one_in(random, 4) {
        truth.work_by_day();
    }
    truth
}

/// June is read ten days early, and July ten days late.
fn lengthen_july(truth: &mut Truth) {
    let closing_day = |month| {
        calendar(month + usize::from(truth.reading_day < 15)).start + (truth.reading_day - 1) * DAY
    };
    let rounds = [
        closing_day(JULY - 1) - 10 * DAY + DAY / 4,
        closing_day(JULY) + 10 * DAY,
    ];

    for (place, round) in (JULY - truth.months.start..).zip(rounds) {
        truth.rounds[place] = round;
        truth
            .tenants
            .iter_mut()
            .for_each(|it| it.readings[place] = Some(round));
    }
}

/// Two parks in three have one or two plants, of which every fourth is too small to export.
fn draw_plants(random: &mut Random, conduct: Conduct, truth: &mut Truth) {
    if !conduct.needs_export() && one_in(random, 3) {
        return;
    }

    let mut owners = [Owner::Landlord, Owner::Investor, Owner::Tenant];
    owners.rotate_left(match conduct {
        Underpaid => 1,
        HiddenInExport | InflatedRoof => 0,
        _ => random.between(0, 2) as usize,
    });
    let has_intervals = truth.tenants[0].has_interval_meter;
    let mut owners = owners.map(|it| (it, has_intervals || one_in(random, 3)));
    match conduct {
        Ratio | Dark | Night => owners[0].1 = true,
        Tripled => owners[0].1 = false,
        _ => {}
    }

    let size = match conduct.needs_export() {
        true => random.between(25, 70) / 10.0,
        false if one_in(random, 4) => 0.1,
        false => random.between(3, 70) / 10.0,
    };
    let count = random.between(1, 2) as usize;
    truth.add_plants(random, &owners[..count], size);

    let has_meter = truth.main != MainMeter::Never && one_in(random, 2);
    truth.has_export_meter = match conduct {
        StuckExport => true,
        HiddenInExport | FalseZeroExport => false,
        _ => has_meter,
    };
    if one_in(random, 8) && truth.plants[0].owner != Owner::Tenant && !conduct.needs_export() {
        truth.plants[0].missed_round = Some(random.between(1, MONTHS as u64 - 1) as usize);
    }
}

fn draw_tariff(random: &mut Random, conduct: Conduct, truth: &mut Truth) {
    if conduct != ShapedHours && one_in(random, 3) {
        truth.hours = PeakHours::AROUND_MIDDAY;
    }

    // On twelve real bills of a market buyer, the highest price is 1.06 to 1.19 times the lowest.
    if matches!(conduct, MarketBuyer | FalseBandPrices) || one_in(random, 4) {
        truth.prices = [0.62 * random.between(106, 119) / 100.0, 0.62];
    }
    if conduct == ShapedHours {
        truth.prices = [0.66; 2];
    }

    let basic = match conduct {
        DoubledDemandPrice => 0,
        ShapedHours | FalseCapacity => 99,
        _ => random.between(0, 99) as u32,
    };
    if basic >= 45 {
        truth.demand_price = 0.0;
    }
    if (45..65).contains(&basic) {
        let peaks: f64 = truth.peaks().iter().sum();
        truth.kva = (peaks * random.between(110, 150) / 100.0).ceil();
    }

    if one_in(random, 7) {
        truth.added_losses = random.between(10, 35) / 1_000.0;
    }
    truth.power_factor = (random.between(0, 175) - 75.0) / 10_000.0;
}
