//! What happens to a park's meters and tenants, and what the devices then display. Nothing here
//! uses Wattle.

use std::ops::Range;

use super::super::bills::Random;
use super::truth::{self, DAY, ENDS, Layout, MONTHS, Park, READING_DAYS};

/// The events of one park.
const EVENTS: usize = 6;
/// The band that holds a used device's earlier count.
const FLAT: usize = 2;

/// A meter's site, and its place there. The main meters follow the last site.
pub(super) type Place = (usize, usize);

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Change {
    /// The office lists the site, which is billed from another time. Its gateway's meters have
    /// counted this much before, although nobody may know that.
    Added {
        from: usize,
        start_wh: i64,
        is_known: bool,
    },
    /// Another device takes the meter's place, and counts nothing in that interval.
    Replaced { start_wh: i64, ratio: i64 },
    /// The device's count falls to zero.
    Reset,
    /// The meter's readings stop, and resume at this time.
    Silent { until: usize },
    /// A successor takes over the site.
    MovedOut,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Event {
    /// The interval at whose start it happens.
    pub(super) at: usize,
    pub(super) place: Place,
    pub(super) change: Change,
}

/// A park's events, in order of time.
#[derive(Debug, Default)]
pub(super) struct Life(pub(super) Vec<Event>);

/// What a meter's device displays at one time.
#[derive(Debug, Clone, Copy)]
pub(super) struct Display {
    pub(super) bands_wh: [i64; 4],
    pub(super) ratio: i64,
}

impl Display {
    pub(super) fn total_wh(self) -> i64 {
        self.bands_wh.iter().sum()
    }
}

/// A time near the start of billing, a reading day or a month's end. November's end is the
/// likeliest, because both of its sides are billed.
fn awkward_time(random: &mut Random) -> usize {
    let moments = [
        0,
        READING_DAYS[1],
        ENDS[1],
        ENDS[1],
        READING_DAYS[2],
        ENDS[2],
    ];
    let distances = [0, 0, 1, 2, 40, DAY, 3 * DAY + 7];
    let moment = *random.one_of(&moments);
    let distance = *random.one_of(&distances);
    if moment == 0 || random.between(0, 1) > 0.0 && moment < ENDS[MONTHS] {
        moment + distance
    } else {
        moment - distance.max(1)
    }
}

impl Life {
    /// Draws events, and takes the energy that no device counts out of the park's curves.
    pub(super) fn random(park: &mut Park, seed: u64) -> Life {
        let mut random = Random(!seed);
        let mut life = Life::default();
        life.add_site(park, seed, &mut random);

        for number in 0..EVENTS {
            let kind = (seed as usize + number) % 5;
            // The form for a hand-read meter's new count is that of a replacement.
            let (site, index) = *random.one_of(&places(park, kind != 0));
            let at = awkward_time(&mut random);
            let changes = match kind {
                0 => vec![(at, Change::Reset)],
                1 => vec![(at, replacement(&mut random))],
                2 => vec![(at / DAY * DAY, Change::MovedOut)],
                3 => {
                    let until = at + random.between(1, 3 * DAY as u64) as usize;
                    vec![(at, Change::Silent { until })]
                }
                // A meter dies, and the electrician comes after the month's end.
                _ => {
                    let until = ENDS[1] + *random.one_of(&[0, 1, 40, 2 * DAY]);
                    let died = ENDS[1] - random.between(1, 2 * DAY as u64) as usize;
                    let replaced = (until, replacement(&mut random));
                    vec![(died, Change::Silent { until }), replaced]
                }
            };

            for (at, change) in changes {
                let place = (site, index);
                let event = Event { at, place, change };
                if life.allows(event, park) {
                    life.0.push(event);
                }
            }
        }

        life.0.sort_by_key(|event| event.at);
        for event in &life.0 {
            if let Change::Replaced { .. } = event.change {
                park.sites[event.place.0].meters[event.place.1].curve[event.at] = 0;
            }
        }
        life
    }

    /// Lets a site without neighbors behind it move in later. It is listed before or after that,
    /// and its gateway can come days later.
    fn add_site(&mut self, park: &mut Park, seed: u64, random: &mut Random) {
        use Layout::{Load, LoadAndRoof, TwoWay};
        let mut sites = park.sites.iter();
        let site = sites.position(|site| matches!(site.layout, Load | TwoWay | LoadAndRoof));
        let site = site.expect("every park has one");

        let from = awkward_time(random).min(READING_DAYS[MONTHS] - DAY);
        let delay = *random.one_of(&[0, 2, 40]);
        let has_gateway = !park.sites[site].meters[0].is_hand_read;
        let at = match seed % 3 {
            1 => from.saturating_sub(DAY),
            2 if has_gateway => from + delay + 3 * DAY,
            _ => from + delay,
        };
        // November's approval waits for a tenant who has moved in by then.
        let at = if from < ENDS[1] {
            at.min(ENDS[1] + DAY - 1)
        } else {
            at
        };

        // An unknown opening leaves everything up to the adoption unbilled, at the whole site.
        let is_known = !has_gateway || seed % 3 == 1 || seed % 4 < 2;
        for meter in &mut park.sites[site].meters {
            meter.curve[..if is_known { from } else { at + 1 }].fill(0);
        }
        let start_wh = random.between(1, 9_000_000) as i64;
        self.0.push(Event {
            at,
            place: (site, 0),
            change: Change::Added {
                from,
                start_wh,
                is_known,
            },
        });
    }

    /// Whether an event is possible beside the others, and leaves December's last readings intact.
    fn allows(&self, new: Event, park: &Park) -> bool {
        let site = new.place.0;
        let mut own = self.0.iter().filter(|event| event.place.0 == site);
        let conflicts = |old: &Event| match (old.change, new.change) {
            (Change::Added { from, .. }, _) => new.at <= old.at.max(from) + 1,
            (Change::MovedOut, Change::MovedOut) => true,
            (Change::Silent { .. } | Change::MovedOut, _) => false,
            (_, Change::Silent { .. } | Change::MovedOut) => false,
            _ => old.place == new.place && old.at.abs_diff(new.at) < 2,
        };
        let is_possible = match new.change {
            Change::Silent { until } => until < ENDS[MONTHS],
            // A contract binds the host and the investor.
            Change::MovedOut => {
                use Layout::{Host, Investor, LandlordsRoof};
                let is_bound = matches!(park.sites[site].layout, Host | Investor | LandlordsRoof);
                new.at > 0 && !is_bound && !loses_deduction(new, park)
            }
            _ => true,
        };
        is_possible && !own.any(conflicts)
    }

    /// When a site is listed, when its billing begins, and its gateway's opening registers.
    pub(super) fn addition(&self, site: usize) -> Option<(usize, usize, i64)> {
        self.0.iter().find_map(|event| match event.change {
            Change::Added { from, start_wh, .. } if event.place.0 == site => {
                Some((event.at, from, start_wh))
            }
            _ => None,
        })
    }

    /// The first billed interval of a site.
    pub(super) fn start(&self, site: usize) -> usize {
        self.addition(site).map_or(0, |(_, from, _)| from)
    }

    /// The times at which nobody gets a meter's reading.
    pub(super) fn silences(&self, place: Place) -> Vec<Range<usize>> {
        let own = self.0.iter().filter(|event| event.place == place);
        let silence = |event: &Event| match event.change {
            Change::Silent { until } => Some(event.at + 1..until + 1),
            _ => None,
        };
        // A late gateway has no readings of the days before it.
        let late = self
            .addition(place.0)
            .filter(|(at, from, _)| *at >= from + DAY);
        let before = late.map(|(at, from, _)| from + 1..at + 1);
        own.filter_map(silence).chain(before).collect()
    }

    /// A meter's display at the start of each interval, before any event at that time.
    pub(super) fn displays(&self, place: Place, meter: &truth::Meter) -> Vec<Display> {
        let addition = self.addition(place.0).filter(|_| !meter.is_hand_read);
        let mut earlier_wh = addition.map_or(0, |(_, _, start_wh)| start_wh);
        let mut ratio = 1;
        let mut counted_wh = [0; 4];

        let mut displays = Vec::new();
        for at in 0..=meter.curve.len() {
            let mut bands_wh = counted_wh.map(|energy| energy / ratio);
            bands_wh[FLAT] += earlier_wh;
            displays.push(Display { bands_wh, ratio });

            let now = |event: &&Event| (event.at, event.place) == (at, place);
            for event in self.0.iter().filter(now) {
                (earlier_wh, ratio) = match event.change {
                    Change::Replaced { start_wh, ratio } => (start_wh, ratio),
                    Change::Reset => (0, ratio),
                    _ => continue,
                };
                counted_wh = [0; 4];
            }
            counted_wh[truth::band(at)] += meter.curve.get(at).unwrap_or(&0);
        }
        displays
    }
}

/// Whether a hand-read parent changes hands between the reading day and the month's end. The rules
/// then lose its sub-meter's deduction for those days (docs/reference/rules/billing.md).
fn loses_deduction(moved: Event, park: &Park) -> bool {
    let site = &park.sites[moved.place.0];
    let is_parent = site.layout.child().is_some() && site.meters[0].is_hand_read;
    let is_late = (1..=MONTHS).any(|month| (READING_DAYS[month]..ENDS[month]).contains(&moved.at));
    park.has_reading_day && is_parent && is_late
}

/// The places of a park's interval meters, and optionally of its hand-read ones.
fn places(park: &Park, with_hand_read: bool) -> Vec<Place> {
    let mut places = Vec::new();
    for (site, own) in park.sites.iter().enumerate() {
        let meters = own.meters.iter().enumerate();
        let chosen = meters.filter(|(_, meter)| with_hand_read || !meter.is_hand_read);
        places.extend(chosen.map(|(index, _)| (site, index)));
    }
    places
}

fn replacement(random: &mut Random) -> Change {
    Change::Replaced {
        start_wh: *random.one_of(&[0, 0, 12_345_678]),
        ratio: *random.one_of(&[1, 1, 40]),
    }
}
