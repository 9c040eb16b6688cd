//! Enters a physical park through a tenant list, reading sheets and forms, and counts questions.

mod events;

use std::collections::BTreeMap;
use std::fmt::Write as _;

use wattle_defaults::park::{MONTH_TERMS, TARIFF, UTC_OFFSET_MINUTES};
use wattle_formats::edition::REGISTER_RULES;
use wattle_formats::event::Action;
use wattle_formats::record::Record;
use wattle_formats::registration::ParticipantId;
use wattle_formats::supply::SupplyOffer;
use wattle_market::settlement::supply::{Sharing, SupplyPrice};
use wattle_office::Fields;
use wattle_office::entry::task;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::prices::Prices;
use wattle_office::review::{Reviewed, review};
use wattle_office::upload::{Kind, Parsed, readings};
use wattle_words::moment::plain_text;

use super::super::office::{Office, accepted, at, price, submitted, uniform, uploaded};
use super::life::{Display, Life, Place};
use super::truth::{self, DAY, ENDS, Layout, Meter, Park};

const NAMES: [&str; 3] = ["2026-11", "2026-12", "2027-01"];
const COLUMNS: &str = "participant,building,connection,generation,metering,meter,asset,parent,\
    register (kWh),mode,profile,windows,sharp (kWh),peak (kWh),flat (kWh),valley (kWh)";

pub(super) struct Clerk<'a> {
    pub(super) park: &'a Park,
    pub(super) life: &'a Life,
    pub(super) office: Office,
    displays: BTreeMap<Place, Vec<Display>>,
    /// The time up to which each listed meter's curve is uploaded.
    uploaded: BTreeMap<Place, usize>,
    pub(super) keeps_registers: bool,
    pub(super) questions: Vec<String>,
}

fn tariff(park: &Park) -> Prices {
    if !park.has_bands {
        return uniform(&truth::UNIFORM_PRICE.to_string());
    }
    let day = |first: usize| {
        let price = |hour: usize| truth::PRICES[truth::band(first + 4 * hour)];
        let hours = (0..24).filter(|hour| *hour == 0 || price(*hour) != price(hour - 1));
        Vec::from_iter(hours.map(|hour| format!("\"{hour}:00\"=\"{}\"", price(hour)))).join(",")
    };
    let december = day(30 * DAY);
    let november = day(0);
    let file =
        format!("[[days]]\nprices={{{december}}}\n[[days]]\nmonths=[11]\nprices={{{november}}}");
    Prices::CalendarTariff(TARIFF, wattle_defaults::days::parse(&file).unwrap())
}

fn time(interval: usize) -> String {
    plain_text(at("2026-11-01").plus(interval as u64), UTC_OFFSET_MINUTES)
}

fn asset((site, index): Place) -> String {
    format!("M{site}{index}")
}

fn kwh(watt_hours: i64) -> f64 {
    watt_hours as f64 / 1e3
}

impl<'a> Clerk<'a> {
    pub(super) fn set_up_park(park: &'a Park, life: &'a Life, edition: u32) -> Clerk<'a> {
        let from = at("2026-11-01");
        let mut monthly = MONTH_TERMS;
        let mut clerk = Clerk {
            park,
            life,
            office: Office::empty(from, edition),
            displays: BTreeMap::new(),
            uploaded: BTreeMap::new(),
            keeps_registers: edition >= REGISTER_RULES,
            questions: Vec::new(),
        };
        monthly.prices.demand = (truth::DEMAND_PRICE * 1e6) as i64;
        clerk.office.submit(tariff(park).action(from));
        clerk.office.submit(Prices::Monthly(monthly).action(from));
        if park.has_reading_day {
            clerk.office.submit(Record::of_reading_day(25));
        }
        for (place, meter) in clerk.meters() {
            clerk.displays.insert(place, life.displays(place, meter));
        }
        clerk.import_list(0, |site| life.addition(site).is_none());
        let mut sites = park.sites.iter();
        if let Some(host) = sites.position(|it| it.layout == Layout::Host) {
            clerk.agree_contract(host);
        }
        clerk
    }

    /// Lists some sites, whose billing begins at one time.
    fn import_list(&mut self, from: usize, is_listed: impl Fn(usize) -> bool) {
        let file = self.list(&is_listed);
        let list = Parsed::of(Kind::Tenants, file.as_bytes(), UTC_OFFSET_MINUTES, None);
        assert!(list.stop.is_none(), "{:?}", list.stop);
        let reviewed = self.office.at_counter(|park, records| {
            let fields = task::list_fields(&list.rows, park).with("from", time(from));
            accepted(task::check(&fields, park, records).unwrap())
        });
        self.sign(&reviewed);

        let listed = self.meters().filter(|(place, _)| is_listed(place.0));
        self.uploaded.extend(listed.map(|(place, _)| (place, from)));
    }

    /// Every meter with its place.
    pub(super) fn meters(&self) -> impl Iterator<Item = (Place, &'a Meter)> + use<'a> {
        let sites = self
            .park
            .sites
            .iter()
            .map(|it| &it.meters[..])
            .chain([&self.park.main[..]]);
        sites.enumerate().flat_map(|(site, meters)| {
            meters
                .iter()
                .enumerate()
                .map(move |(index, it)| ((site, index), it))
        })
    }

    fn list(&self, is_listed: impl Fn(usize) -> bool) -> String {
        let park = self.park;
        let mut points = Vec::new();
        for (index, site) in park.sites.iter().enumerate() {
            let is_child = matches!(site.layout, Layout::SubMeter | Layout::Investor);
            let point = format!(
                "{},{},500kW,{},{}",
                park.name(index),
                index + 1,
                if site.layout.has_roof() { "200kW" } else { "" },
                if site.layout.is_two_way() {
                    "connection"
                } else {
                    ""
                },
            );
            let parent = if is_child {
                format!("M{}0", index - 1)
            } else {
                String::new()
            };
            points.extend(vec![(point, parent); site.meters.len()]);
        }
        points.extend(vec![("park-operator,,3MW,,".to_owned(), String::new()); 2]);
        let mut file = format!("\n{COLUMNS}\n");
        let rows = points.into_iter().zip(self.meters());
        for ((point, parent), (place, meter)) in rows.filter(|(_, (place, _))| is_listed(place.0)) {
            let asset = asset(place);
            let Meter { kind, profile, .. } = meter;
            let mode = if meter.is_hand_read {
                format!("periodic,{profile}")
            } else {
                ",".to_owned()
            };
            let bands = if meter.has_registers && park.has_bands {
                "tariff,0,0,0,0"
            } else {
                ",,,,"
            };
            writeln!(file, "{point},{kind},{asset},{parent},0,{mode},{bands}").unwrap();
        }
        file
    }

    pub(super) fn participant(&self, site: usize) -> ParticipantId {
        let name = self.park.name(site);
        self.office.at_counter(|park, _| {
            park.registry
                .participants
                .iter()
                .find(|it| it.name == name)
                .unwrap()
                .id
        })
    }

    /// The investor follows its host.
    fn agree_contract(&mut self, host: usize) {
        let offer = SupplyOffer {
            plant: self.point((host + 1, 0)),
            buyers: vec![(self.point((host, 0)), 1)],
            from: at("2026-11-01"),
            until: at("2028-01-01"),
            notice_days: 30,
            sharing: Sharing::Static,
            price: SupplyPrice::Fixed(price("0.50")),
            wheeling: None,
        };
        let buyer = self.participant(host);
        let seller = self.participant(host + 1);
        let contract = self.office.submit_as(seller, Action::OfferSupply(offer));
        self.office
            .submit_as(buyer, Action::AcceptSupply { contract });
    }

    fn sign(&mut self, reviewed: &Reviewed) {
        self.questions
            .extend(reviewed.doubts().iter().map(|it| it.text.clone()));
        self.office.sign(reviewed);
    }

    /// Uploads a file of readings, unless it has only its header.
    fn upload(&mut self, file: &str) {
        if file.lines().count() == 1 {
            return;
        }
        let asked = self.office.at_counter(|park, records| {
            let text = format!("\n{file}");
            let mut parsed = Parsed::of(Kind::Readings, text.as_bytes(), UTC_OFFSET_MINUTES, None);
            let rows = readings::preview(&mut parsed, &Fields::default(), park, records);
            // Every meter here is new, which the clerk confirms at its first reading.
            let is_new = |row: &readings::Row| {
                matches!(&row.doubts[..], [only] if only.code == DoubtCode::OpeningAtZero)
            };
            let asked = rows.iter().filter(|it| it.needs_decision() && !is_new(it));
            Vec::from_iter(asked.map(|it| format!("{it:?}")))
        });
        let reviewed = self.office.at_counter(|park, records| {
            review(uploaded(file, park, records), park, records).unwrap()
        });
        self.questions.extend(asked);
        self.sign(&reviewed);
    }

    /// Uploads the registers that the interval meters have reported up to a time.
    fn upload_curves(&mut self, until: usize) {
        let mut file = "asset,time,register (kWh)\n".to_owned();
        for (place, _) in self.meters().filter(|(_, meter)| !meter.is_hand_read) {
            let Some(uploaded) = self.uploaded.get_mut(&place) else {
                continue;
            };
            let silences = self.life.silences(place);
            let asset = asset(place);
            let displays = self.displays[&place][..=until].iter().enumerate();
            for (at, display) in displays.skip(*uploaded + 1) {
                if !silences.iter().any(|silence| silence.contains(&at)) {
                    let total = kwh(display.total_wh());
                    writeln!(file, "{asset},{},{total:.3}", time(at)).unwrap();
                }
            }
            *uploaded = until.max(*uploaded);
        }
        self.upload(&file);
    }

    /// Uploads a month's round of the hand-read meters.
    fn upload_sheet(&mut self, month: usize) {
        let park = self.park;
        let mut file =
            "资产编号,抄表时间,总示数(kWh),尖(kWh),峰(kWh),平(kWh),谷(kWh),最大需量(kW)\n"
                .to_owned();
        for (place, meter) in self.meters().filter(|(_, meter)| meter.is_hand_read) {
            let end = meter.period(park, month).end;
            let is_read = self.uploaded.get(&place).is_some_and(|from| *from < end);
            let silences = self.life.silences(place);
            // December's round is complete, so that every estimate meets a reading.
            if !is_read || month == 0 && silences.iter().any(|silence| silence.contains(&end)) {
                continue;
            }

            let display = self.displays[&place][end];
            let cell = |is_shown: bool, value: f64| {
                if is_shown {
                    value.to_string()
                } else {
                    String::new()
                }
            };
            let has_bands = meter.has_registers && park.has_bands;
            let bands = display.bands_wh.map(|band| cell(has_bands, kwh(band)));
            let peak_kw = meter.peak_kw(park, month) / display.ratio as f64;
            let demand = cell(meter.has_registers, (peak_kw * 1e3).round() / 1e3);
            // The versions of the older rules moved each reading to the month's end.
            let time = time(if self.keeps_registers {
                end
            } else {
                ENDS[month + 1]
            });
            let total = kwh(display.total_wh());
            let bands = bands.join(",");
            writeln!(file, "{},{time},{total},{bands},{demand}", asset(place)).unwrap();
        }
        self.upload(&file);
    }

    /// Enters a month's sheet, curves and utility bill on the day after its end.
    pub(super) fn enter_month(&mut self, month: usize) {
        let park = self.park;
        self.office.advance(&format!("{}-02", NAMES[month + 1]));
        self.upload_curves(ENDS[month + 1]);
        self.upload_sheet(month);

        let (purchases, [imported, exported]) = park.utility_bill(month);
        let name = NAMES[month];
        let exports = exported * 0.4155;
        let fields = submitted(&format!(
            "form=utility-bill&month={name}&reference={name}&imported={imported}\
             &exported={exported}&purchases={purchases:.2}&exports={exports:.2}"
        ));
        let reviewed = self
            .office
            .at_counter(|park, records| accepted(task::check(&fields, park, records).unwrap()));
        self.sign(&reviewed);
    }
}
