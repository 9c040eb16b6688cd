//! Random parks, and what their leases say that each tenant owes.
//!
//! This file uses no Wattle code. It is the spreadsheet of a landlord who has read the leases.

use std::collections::BTreeSet;

pub(super) const MONTHS: usize = 3;
/// November, December and January.
pub(super) const DAYS: [f64; MONTHS] = [30.0, 31.0, 31.0];
/// The sharp, peak, flat and valley prices.
pub(super) const BAND_PRICES: [f64; 4] = [1.35, 1.0312, 0.6541, 0.3398];
pub(super) const UNIFORM_PRICE: f64 = 0.80;
pub(super) const DEMAND_PRICE: f64 = 40.0;
pub(super) const CAPACITY_PRICE: f64 = 25.6;
pub(super) const CONNECTED_KW: f64 = 4_000.0;
pub(super) const PARK_LOSS: f64 = 0.03;
pub(super) const CAP: f64 = 0.10;
/// The landlord bills its common area at this all-in price.
pub(super) const COMMON_PRICE: f64 = 0.75;
/// A tenant who moves out is billed for this many days of December.
pub(super) const LAST_DAYS: f64 = 15.0;

#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Term {
    TimeOfUse,
    /// December's tariff adds sharp hours.
    NewHours,
    ParkDemand,
    Capacity,
    PowerFactor,
    Cap,
    ParkLoss,
    Roof,
    ReadingDay,
    /// The tenants are entered after their first month.
    MoveIn,
    /// Edition 7 is recorded after the first month is approved.
    Upgrade,
    /// The tenants share the losses and a common area, from the first month under edition 8.
    SharedEnergy,
    FixedPrice,
    AveragePrice,
    OwnDemand,
    Fee,
    OwnLoss,
    Ratio,
    /// The meter is behind that of the tenant before.
    SubMeter,
    Parent,
    MoveOut,
    /// In December, the tenant returns from a fixed or average price to the tariff.
    BackToTariff,
    /// November's closing total is typed too high, and corrected without its bands.
    CorrectedTotal,
}

use Term::*;

pub(super) const PARK_TERMS: [Term; 11] = [
    TimeOfUse,
    NewHours,
    ParkDemand,
    Capacity,
    PowerFactor,
    Cap,
    ParkLoss,
    Roof,
    ReadingDay,
    MoveIn,
    Upgrade,
];
pub(super) const TENANT_TERMS: [Term; 11] = [
    FixedPrice,
    AveragePrice,
    OwnDemand,
    Fee,
    OwnLoss,
    Ratio,
    SubMeter,
    Parent,
    MoveOut,
    BackToTariff,
    CorrectedTotal,
];
/// The pairs that Wattle refuses.
pub(super) const REFUSED: [(Term, Term); 2] = [(Capacity, OwnDemand), (FixedPrice, AveragePrice)];

#[derive(Debug)]
pub(super) struct Park {
    pub(super) terms: BTreeSet<Term>,
    pub(super) tenants: Vec<Tenant>,
    /// The utility's price of energy in each month.
    utility_prices: [f64; MONTHS],
    /// The utility's adjustment in each month, which may be a credit.
    power_factor: [f64; MONTHS],
}

#[derive(Debug)]
pub(super) struct Tenant {
    pub(super) terms: BTreeSet<Term>,
    pub(super) fixed_price: f64,
    pub(super) uplift: f64,
    pub(super) demand_price: f64,
    pub(super) fee: f64,
    pub(super) loss: f64,
    pub(super) rating_kw: f64,
    pub(super) demand_kw: [f64; MONTHS],
    /// The tenant's own kWh by band, in the first and second part of each month.
    used: [[[f64; 4]; 2]; MONTHS],
}

pub(super) struct UtilityBill {
    pub(super) kwh: f64,
    pub(super) energy_charge: f64,
    pub(super) power_factor: f64,
    pub(super) amount: f64,
}

/// What one tenant owes for a month, in CNY.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Bill {
    kwh: f64,
    energy: f64,
    losses: f64,
    demand: f64,
    power_factor: f64,
    fee: f64,
    pub(super) refund: f64,
}

/// SplitMix64.
pub(crate) struct Random(pub(crate) u64);

impl Random {
    pub(crate) fn between(&mut self, low: u64, high: u64) -> f64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mut mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        (low + (mixed ^ (mixed >> 31)) % (high - low + 1)) as f64
    }

    pub(crate) fn one_of<'a, T>(&mut self, choices: &'a [T]) -> &'a T {
        &choices[self.between(0, choices.len() as u64 - 1) as usize]
    }

    fn some_of(&mut self, terms: &[Term]) -> BTreeSet<Term> {
        terms
            .iter()
            .copied()
            .filter(|_| self.between(0, 1) > 0.0)
            .collect()
    }
}

impl Tenant {
    fn random(random: &mut Random, park: &BTreeSet<Term>, is_first: bool) -> Tenant {
        let mut terms = random.some_of(&TENANT_TERMS);
        if terms.contains(&FixedPrice) && terms.contains(&AveragePrice) {
            terms.remove(if random.between(0, 1) > 0.0 {
                &FixedPrice
            } else {
                &AveragePrice
            });
        }
        let has_own_price = terms.contains(&FixedPrice) || terms.contains(&AveragePrice);
        terms.retain(|term| match term {
            Parent => false,
            SubMeter => !is_first,
            OwnDemand => !park.contains(&Capacity),
            BackToTariff => has_own_price,
            _ => true,
        });
        let mut used = [[[0.0; 4]; 2]; MONTHS];
        for (index, part) in used.iter_mut().flatten().enumerate() {
            let has_sharp_hours = park.contains(&NewHours) && index >= 2;
            // December's first part ends when tenants move out.
            if !(terms.contains(&MoveOut) && index > 2) {
                *part = [(10, 20), (40, 60), (50, 80), (30, 50)]
                    .map(|it| 40.0 * random.between(it.0, it.1));
                part[0] *= f64::from(has_sharp_hours);
            }
        }
        Tenant {
            terms,
            fixed_price: random.between(85, 125) / 100.0,
            uplift: random.between(0, 8) / 100.0,
            demand_price: random.between(25, 45),
            fee: random.between(50, 300),
            loss: random.between(1, 6) / 100.0,
            rating_kw: 100.0 * random.between(4, 6),
            demand_kw: [(); MONTHS].map(|()| random.between(40, 90)),
            used,
        }
    }

    pub(super) fn has(&self, term: Term) -> bool {
        self.terms.contains(&term)
    }

    /// The part of a month for which the tenant pays monthly charges.
    pub(super) fn occupancy(&self, month: usize) -> f64 {
        match (self.has(MoveOut), month) {
            (true, 1) => LAST_DAYS / DAYS[1],
            (true, 2) => 0.0,
            _ => 1.0,
        }
    }

    /// Whether a fixed or average price applies.
    pub(super) fn has_own_price(&self, month: usize) -> bool {
        (self.has(FixedPrice) || self.has(AveragePrice)) && !(self.has(BackToTariff) && month > 0)
    }

    fn used(&self, month: usize) -> [f64; 4] {
        let [first, second] = self.used[month];
        [0, 1, 2, 3].map(|band| first[band] + second[band])
    }
}

impl Park {
    pub(super) fn random(seed: u64) -> Park {
        let random = &mut Random(seed);
        let mut terms = random.some_of(&PARK_TERMS);
        if terms.contains(&NewHours) {
            terms.insert(TimeOfUse);
        }
        let count = random.between(3, 6) as usize;
        let mut tenants =
            Vec::from_iter((0..count).map(|it| Tenant::random(random, &terms, it == 0)));
        for index in 1..count {
            // The ledger allows only so many meters above one another.
            if index > 2 && tenants[index - 2..index].iter().all(|it| it.has(SubMeter)) {
                tenants[index].terms.remove(&SubMeter);
            }
            if tenants[index].has(SubMeter) {
                tenants[index - 1].terms.insert(Parent);
            }
        }
        // Somebody has to stay.
        if tenants.iter().all(|it| it.has(MoveOut)) {
            return Park::random(random.0);
        }
        let passes_on = f64::from(terms.contains(&PowerFactor));
        Park {
            utility_prices: [(); MONTHS].map(|()| random.between(66, 76) / 100.0),
            power_factor: [(); MONTHS].map(|()| passes_on * (random.between(0, 2_000) - 500.0)),
            terms,
            tenants,
        }
    }

    /// The same park, which shares energy for two seeds in three.
    pub(super) fn with_sharing(seed: u64) -> Park {
        let mut park = Park::random(seed);
        park.terms.extend((seed % 3 != 1).then_some(SharedEnergy));
        park
    }

    pub(super) fn has(&self, term: Term) -> bool {
        self.terms.contains(&term)
    }

    /// The pairs of terms that meet on one bill.
    pub(super) fn pairs(&self) -> BTreeSet<(Term, Term)> {
        let mut pairs = BTreeSet::new();
        for tenant in &self.tenants {
            let all = || self.terms.union(&tenant.terms).copied();
            pairs.extend(all().flat_map(|a| all().filter(move |b| a < *b).map(move |b| (a, b))));
        }
        pairs
    }

    /// The kWh by band that passed a tenant's meter in the first `parts` half months.
    pub(super) fn metered(&self, index: usize, parts: usize) -> [f64; 4] {
        let tenant = &self.tenants[index];
        let below = if tenant.has(Parent) {
            self.metered(index + 1, parts)
        } else {
            [0.0; 4]
        };
        let own = tenant.used.iter().flatten().take(parts);
        own.fold(below, |sum, part| {
            [0, 1, 2, 3].map(|band| sum[band] + part[band])
        })
    }

    fn consumed(&self, month: usize) -> f64 {
        self.tenants.iter().flat_map(|it| it.used(month)).sum()
    }

    /// The common area uses 4% as much as the tenants.
    pub(super) fn common(&self, month: usize) -> f64 {
        f64::from(self.shares(month)) * (0.04 * self.consumed(month)).round()
    }

    pub(super) fn shares(&self, month: usize) -> bool {
        self.has(SharedEnergy) && self.is_upgraded(month)
    }

    /// The common area and the losses, as a share of the tenants' use in whole basis points.
    fn sharing_rate(&self, month: usize) -> f64 {
        let shared = self.imported(month) + self.generated(month) - self.consumed(month);
        (1e4 * shared / self.consumed(month)).floor() / 1e4
    }

    /// The landlord's roof covers a tenth of the tenants' use. Before edition 7, it is not built.
    pub(super) fn generated(&self, month: usize) -> f64 {
        f64::from(self.has(Roof) && self.is_upgraded(month)) * (self.consumed(month) / 10.0).round()
    }

    /// The main meter's kWh, with losses of 2%.
    pub(super) fn imported(&self, month: usize) -> f64 {
        (1.02 * self.consumed(month)).round() + self.common(month) - self.generated(month)
    }

    /// The utility bills calendar months, which differ from the periods between reading days.
    pub(super) fn utility_bill(&self, month: usize) -> UtilityBill {
        let is_shifted = self.has(ReadingDay) && self.is_upgraded(month);
        let kwh = (self.imported(month) * if is_shifted { 0.96 } else { 1.0 }).round();
        let energy_charge = (kwh * self.utility_prices[month]).round();
        let power_factor = self.power_factor[month];
        let amount = (1.15 * energy_charge).round() + power_factor;
        UtilityBill {
            kwh,
            energy_charge,
            power_factor,
            amount,
        }
    }

    fn is_upgraded(&self, month: usize) -> bool {
        month > 0 || !self.has(Upgrade)
    }

    /// The cap applies only to imported energy, whose share depends on when the roof generated.
    pub(super) fn knows_refunds(&self, month: usize) -> bool {
        self.generated(month) == 0.0
    }

    pub(super) fn bills(&self, month: usize) -> Vec<Bill> {
        let mut bills = Vec::from_iter(self.tenants.iter().map(|it| self.bill(it, month)));
        // The cap counts the landlord's own bill like any other.
        bills.push(Bill {
            kwh: self.common(month),
            energy: self.common(month) * COMMON_PRICE,
            ..Bill::default()
        });
        let utility = self.utility_bill(month);
        let allowed_price = (1.0 + CAP) * utility.amount / utility.kwh;
        let above = |bill: &Bill| bill.total() - bill.fee - bill.kwh * allowed_price;
        let excess = bills.iter().map(above).sum::<f64>();
        let weights = bills.iter().map(|it| above(it).max(0.0)).sum::<f64>();
        if self.has(Cap) && excess > 0.0 && self.knows_refunds(month) {
            for bill in &mut bills {
                bill.refund = excess * above(bill).max(0.0) / weights;
            }
        }
        bills.pop();
        bills
    }

    /// What a tenant pays above the utility's price plus 10%. It is known only for an all-in price,
    /// which no weighting excuses, and not at the edge of the tolerance of 1%.
    pub(super) fn excess(&self, index: usize, month: usize) -> Option<f64> {
        let bill = self.bills(month)[index];
        let utility = self.utility_bill(month);
        let allowed = 1.1 * bill.kwh * utility.amount / utility.kwh;
        let excess = bill.total() - allowed;
        let tolerance = allowed / 100.0;
        let is_all_in = self.tenants[index].has_own_price(month) && bill.demand == 0.0;
        (is_all_in && self.knows_refunds(month) && (excess - tolerance).abs() > 1.0)
            .then_some(if excess > tolerance { excess } else { 0.0 })
    }

    fn bill(&self, tenant: &Tenant, month: usize) -> Bill {
        let used = tenant.used(month);
        let occupancy = tenant.occupancy(month);
        let kwh = used.iter().sum::<f64>();
        let utility = self.utility_bill(month);
        let has_own_price = tenant.has_own_price(month);
        // Before edition 7, no price includes the capacity charge or the power factor adjustment.
        let includes_demand = has_own_price
            && !tenant.has(OwnDemand)
            && (self.is_upgraded(month) || !self.has(Capacity));
        let energy = if has_own_price && tenant.has(FixedPrice) {
            kwh * tenant.fixed_price
        } else if has_own_price {
            let charges = if includes_demand {
                utility.amount
            } else {
                utility.energy_charge
            };
            kwh * charges / utility.kwh * (1.0 + tenant.uplift)
        } else if self.has(TimeOfUse) {
            used.iter()
                .zip(BAND_PRICES)
                .map(|(kwh, price)| kwh * price)
                .sum()
        } else {
            kwh * UNIFORM_PRICE
        };
        let loss = match () {
            () if tenant.has(OwnLoss) => tenant.loss,
            () if self.shares(month) && !has_own_price => self.sharing_rate(month),
            () if self.has(ParkLoss) && !has_own_price => PARK_LOSS,
            () => 0.0,
        };
        let demand = match () {
            () if includes_demand => 0.0,
            () if self.has(Capacity) => tenant.rating_kw * CAPACITY_PRICE,
            () if tenant.has(OwnDemand) => tenant.demand_kw[month] * tenant.demand_price,
            () => tenant.demand_kw[month] * DEMAND_PRICE * f64::from(self.has(ParkDemand)),
        };
        let shares_items = !(includes_demand && self.is_upgraded(month));
        Bill {
            kwh,
            energy,
            losses: energy * loss,
            demand: demand * occupancy,
            power_factor: f64::from(shares_items) * utility.power_factor * kwh
                / (self.consumed(month) + self.common(month)),
            fee: f64::from(tenant.has(Fee)) * tenant.fee * occupancy,
            refund: 0.0,
        }
    }
}

impl Bill {
    pub(super) fn total(&self) -> f64 {
        self.energy + self.losses + self.demand + self.power_factor + self.fee - self.refund
    }
}

impl std::fmt::Display for Park {
    fn fmt(&self, out: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        writeln!(out, "park: {:?}", self.terms)?;
        for (index, it) in self.tenants.iter().enumerate() {
            writeln!(out, "tenant t{index}, {} kW: {:?}", it.rating_kw, it.terms)?;
            let terms = [
                (FixedPrice, it.fixed_price),
                (AveragePrice, it.uplift),
                (OwnDemand, it.demand_price),
                (Fee, it.fee),
                (OwnLoss, it.loss),
            ];
            let stated = Vec::from_iter(terms.into_iter().filter(|(term, _)| it.has(*term)));
            writeln!(out, "  lease {stated:?}, demand {:?} kW", it.demand_kw)?;
            writeln!(
                out,
                "  kWh by month and band {:?}",
                [0, 1, 2].map(|month| it.used(month))
            )?;
        }
        for month in 0..MONTHS {
            let UtilityBill {
                kwh,
                energy_charge,
                power_factor,
                amount,
            } = self.utility_bill(month);
            writeln!(
                out,
                "utility: {amount} for {kwh} kWh (energy {energy_charge}, power factor {power_factor})"
            )?;
        }
        Ok(())
    }
}
