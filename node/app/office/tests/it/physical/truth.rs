//! True curves of loads, roofs and batteries, and what meters in each layout count of them.
//! Nothing here uses Wattle.

use std::fmt;
use std::ops::Range;

use super::super::bills::Random;

/// November and December.
pub(super) const MONTHS: usize = 2;
pub(super) const DAY: usize = 96;
pub(super) const ENDS: [usize; MONTHS + 1] = [0, 30 * DAY, 61 * DAY];
/// Midnight before the 25th of each month.
pub(super) const READING_DAYS: [usize; MONTHS + 1] = [0, 24 * DAY, 54 * DAY];

/// Sharp peak, peak, flat and valley, in CNY/kWh.
pub(super) const PRICES: [f64; 4] = [1.12, 0.99, 0.61, 0.34];
pub(super) const UNIFORM_PRICE: f64 = 0.80;
pub(super) const DEMAND_PRICE: f64 = 40.0;
const FEED_IN: f64 = 0.4155;
const EXPORT: f64 = 0.30;

/// How a site is wired and metered.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Layout {
    Load,
    /// A load meter with another tenant's sub-meter behind it.
    Parent,
    SubMeter,
    /// Separate meters for the load and the roof.
    LoadAndRoof,
    /// A two-way meter, and a meter for the roof behind it.
    TwoWay,
    TwoWayWithoutRoofMeter,
    TwoWayWithBattery,
    /// A two-way meter with the tenant's roof and another tenant's sub-meter behind it.
    TwoWayParent,
    /// A two-way meter with an investor's plant behind it.
    Host,
    Investor,
    LandlordsRoof,
}

use Layout::*;

impl Layout {
    pub(super) const ALL: [Layout; 11] = [
        Load,
        Parent,
        SubMeter,
        LoadAndRoof,
        TwoWay,
        TwoWayWithoutRoofMeter,
        TwoWayWithBattery,
        TwoWayParent,
        Host,
        Investor,
        LandlordsRoof,
    ];

    /// The site behind this one, which follows it in the park.
    pub(super) fn child(self) -> Option<Layout> {
        match self {
            Parent | TwoWayParent => Some(SubMeter),
            Host => Some(Investor),
            _ => None,
        }
    }

    pub(super) fn is_two_way(self) -> bool {
        (TwoWay..=Host).contains(&self)
    }

    pub(super) fn has_roof(self) -> bool {
        !matches!(self, Load | Parent | SubMeter | Host)
    }
}

pub(super) struct Meter {
    /// The tenant list's word for it.
    pub(super) kind: &'static str,
    /// Watt-hours in each interval.
    pub(super) curve: Vec<i64>,
    pub(super) is_hand_read: bool,
    /// Whether the sheet has its time-of-use and maximum-demand registers.
    pub(super) has_registers: bool,
    pub(super) profile: &'static str,
}

pub(super) struct Site {
    pub(super) layout: Layout,
    /// What the site itself takes from the park's network, without the site behind it.
    own: Vec<i64>,
    /// The one that counts purchases comes first, and an export meter second.
    pub(super) meters: Vec<Meter>,
}

pub(super) struct Park {
    pub(super) has_bands: bool,
    pub(super) has_reading_day: bool,
    pub(super) sites: Vec<Site>,
    pub(super) main: [Meter; 2],
}

/// One site's month, as far as its meters determine it.
#[derive(Debug)]
pub(super) struct Truth {
    pub(super) net_kwh: f64,
    pub(super) bought_kwh: Option<f64>,
    pub(super) supplied_kwh: Option<f64>,
    /// Purchases less sales at the grid's prices.
    pub(super) amount: Option<f64>,
    pub(super) demand_charge: Option<Range<f64>>,
    pub(super) is_demand_measured: bool,
    pub(super) has_battery: bool,
}

/// The band of an interval. The sharp hours end with November.
pub(super) fn band(at: usize) -> usize {
    match at % DAY / 4 {
        0..7 => 3,
        18..22 if at < ENDS[1] => 0,
        16..23 => 1,
        _ => 2,
    }
}

fn curve(mut watts: impl FnMut(usize) -> f64) -> Vec<i64> {
    (0..ENDS[MONTHS])
        .map(|at| (watts(at) / 4.0) as i64)
        .collect()
}

fn load(random: &mut Random, kw: f64) -> Vec<i64> {
    let start = random.between(0, 14) as usize;
    let night = random.between(10, 60) / 100.0;
    curve(|at| {
        let is_working =
            (start..start + 9).contains(&(at % DAY / 4)) && !(at / DAY).is_multiple_of(7);
        kw * random.between(850, 1_000) * if is_working { 1.0 } else { night }
    })
}

fn roof(random: &mut Random, kw: f64) -> Vec<i64> {
    let clouds = Vec::from_iter((0..ENDS[MONTHS] / DAY).map(|_| random.between(150, 850)));
    curve(|at| {
        let angle = ((at % DAY) as f64 - 27.5) / 40.0 * std::f64::consts::PI;
        kw * clouds[at / DAY] * angle.sin() * f64::from((28..68).contains(&(at % DAY)))
    })
}

fn sum(curves: &[(i64, &[i64])]) -> Vec<i64> {
    let at = |at: usize| {
        curves
            .iter()
            .filter_map(|it| Some(it.0 * it.1.get(at)?))
            .sum()
    };
    (0..ENDS[MONTHS]).map(at).collect()
}

/// The import and export that a two-way meter counts.
fn directions(flow: &[i64]) -> [Vec<i64>; 2] {
    [1, -1].map(|sign| flow.iter().map(|it| (sign * it).max(0)).collect())
}

impl Meter {
    fn new(kind: &'static str, curve: Vec<i64>, is_hand_read: bool, random: &mut Random) -> Meter {
        let is_purchase = ["load", "import"].contains(&kind);
        let profile = match kind {
            "generation" | "export" | "main-export" => "daylight",
            _ => ["flat", "day-shift", "night-shift"][random.between(0, 2) as usize],
        };
        Meter {
            kind,
            curve,
            is_hand_read,
            has_registers: is_purchase && is_hand_read && random.between(0, 3) > 0.0,
            profile,
        }
    }

    /// The intervals that a month's bill covers.
    pub(super) fn period(&self, park: &Park, month: usize) -> Range<usize> {
        if self.is_hand_read && park.has_reading_day {
            READING_DAYS[month]..READING_DAYS[month + 1]
        } else {
            ENDS[month]..ENDS[month + 1]
        }
    }

    fn billed(&self, park: &Park, month: usize) -> &[i64] {
        &self.curve[self.period(park, month)]
    }

    pub(super) fn kwh(&self, park: &Park, month: usize) -> f64 {
        self.billed(park, month).iter().sum::<i64>() as f64 / 1e3
    }

    pub(super) fn peak_kw(&self, park: &Park, month: usize) -> f64 {
        *self.billed(park, month).iter().max().unwrap() as f64 / 250.0
    }

    /// `None` if the meter does not show at which prices it counted.
    fn cost(&self, park: &Park, month: usize) -> Option<f64> {
        let is_timed = !park.has_bands || !self.is_hand_read || self.has_registers;
        is_timed.then(|| park.cost(&self.curve, self.period(park, month), month))
    }
}

impl Site {
    fn random(layout: Layout, behind: &[i64], is_hand_read: bool, random: &mut Random) -> Site {
        let kw = random.between(40, 150);
        let load = match layout {
            Investor | LandlordsRoof => Vec::new(),
            SubMeter if random.between(0, 1) > 0.0 => curve(|_| kw * 100.0),
            SubMeter => load(random, kw / 5.0),
            _ => load(random, kw),
        };
        let roof = roof(random, 200.0 * f64::from(layout.has_roof()));
        let battery = |hours: Range<usize>, watts: f64| {
            curve(|at| {
                watts * f64::from(layout == TwoWayWithBattery && hours.contains(&(at % DAY / 4)))
            })
        };
        let charge = battery(1..5, 30_000.0);
        let discharge = battery(18..22, 26_000.0);
        let own = sum(&[(1, &load), (1, &charge), (-1, &roof), (-1, &discharge)]);
        let [import, export] = directions(&sum(&[(1, &own), (1, behind)]));
        let mut curves = match layout {
            Investor | LandlordsRoof => Vec::new(),
            _ if layout.is_two_way() => vec![("import", import), ("export", export)],
            _ => vec![("load", sum(&[(1, &load), (1, behind)]))],
        };
        if layout.has_roof() && layout != TwoWayWithoutRoofMeter {
            curves.push(("generation", roof));
        }
        if layout == TwoWayWithBattery {
            curves.extend([("charge", charge), ("discharge", discharge)]);
        }
        let meters = curves
            .into_iter()
            .enumerate()
            .map(|(index, (kind, curve))| {
                // Import and export are two registers of one device.
                let is_other = index > 0 && kind != "export" && random.between(0, 2) == 0.0;
                Meter::new(kind, curve, is_hand_read != is_other, random)
            });
        Site {
            layout,
            own,
            meters: meters.collect(),
        }
    }
}

impl Park {
    /// Three consecutive seeds share out the layouts, and the next three read them the other way.
    pub(super) fn random(seed: u64) -> Park {
        let mut random = Random(seed);
        let mut sites = Vec::new();
        let layouts = [
            [Host, TwoWayWithBattery, Load],
            [Parent, TwoWay, LandlordsRoof],
            [TwoWayParent, TwoWayWithoutRoofMeter, LoadAndRoof],
        ];
        for (place, layout) in (0..).zip(layouts[seed as usize % 3]) {
            let is_hand_read = (seed / 3 + place).is_multiple_of(2);
            // A parent with interval data has a sub-meter without, and then any combination.
            let is_child_hand_read = match seed {
                0..6 => is_hand_read == (layout == Host),
                _ => random.between(0, 1) > 0.0,
            };
            let child = layout
                .child()
                .map(|it| Site::random(it, &[], is_child_hand_read, &mut random));
            let behind = child.as_ref().map_or(&[][..], |it| &it.own);
            sites.push(Site::random(layout, behind, is_hand_read, &mut random));
            sites.extend(child);
        }
        let all = Vec::from_iter(sites.iter().map(|it| (1, &it.own[..])));
        let [import, export] = directions(&sum(&all));
        let main = [("main-import", import), ("main-export", export)];
        Park {
            main: main.map(|(kind, curve)| Meter::new(kind, curve, true, &mut random)),
            has_bands: seed % 4 != 3,
            has_reading_day: (seed % 5).is_multiple_of(2),
            sites,
        }
    }

    pub(super) fn name(&self, site: usize) -> String {
        match self.sites[site].layout {
            LandlordsRoof => "park-operator".to_owned(),
            layout => format!("{layout:?}"),
        }
    }

    /// December has no sharp price, so what is left of November's sharp hours costs the peak price.
    fn cost(&self, curve: &[i64], period: Range<usize>, month: usize) -> f64 {
        let price = |at| {
            if self.has_bands {
                PRICES[band(at).max(month)]
            } else {
                UNIFORM_PRICE
            }
        };
        period
            .map(|at| curve[at].max(0) as f64 / 1e3 * price(at))
            .sum()
    }

    /// What the utility charges for a calendar month, and the energy in each direction.
    pub(super) fn utility_bill(&self, month: usize) -> (f64, [f64; 2]) {
        let period = ENDS[month]..ENDS[month + 1];
        let [import, export] = [0, 1].map(|it| &self.main[it].curve[period.clone()]);
        let demand = *import.iter().max().unwrap() as f64 / 250.0 * DEMAND_PRICE;
        let energy = [import, export].map(|it| it.iter().sum::<i64>() as f64 / 1e3);
        (
            self.cost(&self.main[0].curve, period, month) + demand,
            energy,
        )
    }

    /// The share of November's consumption that the roofs supplied. `None` if the park has a
    /// battery or a roof without a meter, or bills other days than November's.
    pub(super) fn green_share(&self) -> Option<f64> {
        let mut layouts = self.sites.iter().map(|it| it.layout);
        if self.has_reading_day
            || layouts.any(|it| matches!(it, TwoWayWithBattery | TwoWayWithoutRoofMeter))
        {
            return None;
        }
        let meters = self.sites.iter().flat_map(|it| &it.meters);
        let roofs = meters.filter(|it| it.kind == "generation");
        let generated = sum(&Vec::from_iter(roofs.map(|it| (1, &it.curve[..]))));
        let used = sum(&[
            (1, &generated),
            (1, &self.main[0].curve),
            (-1, &self.main[1].curve),
        ]);
        let green = (0..ENDS[1]).map(|at| used[at].min(generated[at]));
        Some(green.sum::<i64>() as f64 / used[..ENDS[1]].iter().sum::<i64>() as f64)
    }

    /// What November's last sharp hours cost on December's bill, beyond the peak price.
    pub(super) fn sharp_premium(&self, index: usize, month: usize) -> f64 {
        let meter = &self.sites[index].meters[0];
        let is_repriced = self.has_bands && month > 0 && meter.has_registers;
        let sharp = meter
            .period(self, month)
            .filter(|at| is_repriced && band(*at) == 0);
        sharp.map(|at| meter.curve[at]).sum::<i64>() as f64 / 1e3 * (PRICES[0] - PRICES[1])
    }

    pub(super) fn truth(&self, index: usize, month: usize) -> Truth {
        let site = &self.sites[index];
        let child = site
            .layout
            .child()
            .map(|_| &self.sites[index + 1].meters[0]);
        let own = &site.meters[..if site.layout.is_two_way() {
            2
        } else {
            site.meters.len()
        }];
        let sign = |meter: &Meter| {
            if ["load", "import"].contains(&meter.kind) {
                1.0
            } else {
                -1.0
            }
        };
        let signed = Vec::from_iter(
            own.iter()
                .map(|it| (sign(it), it))
                .chain(child.map(|it| (-sign(it), it))),
        );
        let net_kwh: f64 = signed
            .iter()
            .map(|(sign, it)| sign * it.kwh(self, month))
            .sum();
        let is_measured = signed.iter().all(|it| !it.1.is_hand_read);
        let first = &own[0];
        let period = ENDS[month]..ENDS[month + 1];
        let curve = &site.own[period.clone()];
        let (bought_kwh, cost) = match site.layout {
            _ if is_measured => (
                Some(curve.iter().map(|it| *it.max(&0)).sum::<i64>() as f64 / 1e3),
                Some(self.cost(&site.own, period, month)),
            ),
            LoadAndRoof | TwoWayParent => (None, None),
            Investor | LandlordsRoof => (Some(0.0), Some(0.0)),
            // Estimates of a parent's two meters can exceed each other in some intervals.
            Parent | Host => (
                Some(net_kwh),
                (!self.has_bands).then_some(net_kwh * UNIFORM_PRICE),
            ),
            _ => (Some(first.kwh(self, month)), first.cost(self, month)),
        };
        let price = match site.layout {
            TwoWayWithoutRoofMeter => Some(EXPORT),
            TwoWayWithBattery => None,
            _ => Some(FEED_IN),
        };
        let revenue = bought_kwh
            .zip(price)
            .map(|(bought, price)| (bought - net_kwh) * price);
        let peak_kw = *curve.iter().max().unwrap().max(&0) as f64 / 250.0;
        let has_register = first.has_registers && child.is_none() && site.layout != LoadAndRoof;
        let demand_kw = match child {
            _ if is_measured => Some(peak_kw..peak_kw),
            _ if has_register => Some(first.peak_kw(self, month)..first.peak_kw(self, month)),
            // The sub-meter's load at the parent's peak lies between its extremes.
            Some(child) if site.layout == Parent && !first.is_hand_read => {
                let lowest = *child.curve.iter().min().unwrap() as f64 / 250.0;
                let share = if self.has_reading_day { 0.8 } else { 1.0 };
                let peak = first.peak_kw(self, month);
                let highest = child.peak_kw(self, month);
                Some(peak - highest..peak - lowest * share)
            }
            _ => None,
        };
        let supplied = |plant: &Meter| plant.kwh(self, month) - own[1].kwh(self, month);
        Truth {
            net_kwh,
            bought_kwh,
            supplied_kwh: child.filter(|_| site.layout == Host).map(supplied),
            amount: cost.zip(revenue).map(|(cost, revenue)| cost - revenue),
            demand_charge: demand_kw.map(|it| it.start * DEMAND_PRICE..it.end * DEMAND_PRICE),
            is_demand_measured: is_measured || has_register,
            has_battery: site.layout == TwoWayWithBattery,
        }
    }
}

impl fmt::Display for Park {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            f,
            "bands: {}, reading day: {}",
            self.has_bands, self.has_reading_day
        )?;
        self.sites.iter().try_for_each(|site| {
            let meters = site
                .meters
                .iter()
                .map(|it| (it.kind, it.is_hand_read, it.has_registers));
            writeln!(f, "{:?}: {:?}", site.layout, Vec::from_iter(meters))
        })
    }
}
