//! Enters a park as its office does: a sheet's bytes, and the utility bill's proposed form.

use std::collections::BTreeSet;
use std::fmt::Write as _;

use wattle_defaults::hours::{BandPrices, Hours, SeasonHours};
use wattle_defaults::park::TARIFF;
use wattle_files::ReadOptions;
use wattle_files::sheet::layout_key;
use wattle_formats::event::Action;
use wattle_market::settlement::ParkTerms;
use wattle_office::Fields;
use wattle_office::entry::{CheckedForm, InputKind};
use wattle_office::plan::Plan;
use wattle_office::plan::prices::{Prices, name_bands};

use super::super::billing_sheet::workbook::workbook;
use super::super::office::{Office, at, price};
use super::arithmetic::{FEED_IN, SUCCESSOR, Stay};
use super::shapes::Shape;
use super::truth::{
    Bands, Basic, CAFE, COLD_STORE, DINER, EXPORT, IMPORT, MAIN, MILL, NEVER, OWN_PRICES, SHOP,
    SOLAR, Truth,
};

const BANDS: Bands<&str> = ["sharp", "peak", "flat", "valley", "deep-valley"];
const CHINESE_BANDS: Bands<&str> = ["尖", "峰", "平", "谷", "深谷"];
/// How much too low the misread register is, in hundredths of a kWh.
const MISREADING: i64 = 70;
const FEE_COLUMN: &str = "电损费";

pub(super) struct Clerk<'a> {
    truth: &'a Truth,
    shape: Shape,
    /// The sheets of the months so far.
    tabs: Vec<String>,
    /// The layouts for which the page remembers the fee's column.
    fee_layouts: BTreeSet<String>,
    pub(super) office: Office,
}

fn hundredths(value: i64) -> String {
    format!("{:.2}", value as f64 / 100.0)
}

fn number(meter: usize) -> String {
    format!("K{meter}")
}

impl<'a> Clerk<'a> {
    /// Founds the park as `wattle setup` does.
    pub(super) fn new(truth: &'a Truth, shape: Shape) -> Clerk<'a> {
        let first = at(&truth.story.first.to_string());
        let mut clerk = Clerk {
            truth,
            shape,
            tabs: Vec::new(),
            fee_layouts: BTreeSet::new(),
            office: Office::moved_in(truth.province, first),
        };

        let feed_in = price(&FEED_IN.to_string());
        let terms = ParkTerms {
            feed_in,
            export: price("0.20"),
            wheeling: price("0.05"),
        };
        clerk.office.submit(Action::SetTerms { from: first, terms });
        if truth.story.has_own_prices {
            clerk.set_own_prices();
        }
        clerk
    }

    fn set_own_prices(&mut self) {
        let season = |month: i8| format!("{month}: {}", self.hours(month)).parse().unwrap();
        let hours = Hours::of(&Vec::from_iter((1..=12).map(season))).unwrap();
        let has_hours = |band: u8| (1..=12).any(|month| hours.day(month).contains(&band));
        let prices = std::array::from_fn(|band| {
            has_hours(band as u8).then(|| price(&OWN_PRICES[band].to_string()))
        });
        let prices = hours.yearly_tariff(&BandPrices::from(prices)).unwrap();

        let first = at(&self.truth.story.first.to_string());
        let mut plan: Plan = self
            .office
            .at_counter(|park, _| name_bands(TARIFF, &prices, &hours.named_days(), first, park));
        plan.actions
            .push(Prices::CalendarTariff(TARIFF, prices).action(first));
        for action in plan.actions {
            self.office.submit(action);
        }
    }

    /// A calendar month's hours, as the utility prints them.
    fn hours(&self, month: i8) -> String {
        let day = SeasonHours::of_day(self.truth.workday(month).to_vec()).unwrap();
        day.text(|band| CHINESE_BANDS[usize::from(band)].to_owned())
    }

    /// Moves on to a day's morning, unless that has passed.
    pub(super) fn wait_until(&mut self, day: i32) {
        let morning = format!("{}T09:00", self.truth.story.date(day));
        if self.office.at_counter(|park, _| park.now) < at(&morning) {
            self.office.advance(&morning);
        }
    }

    /// What a meter shows at the start of a day. Its replacement starts at zero.
    fn registers(&self, meter: usize, day: i32) -> Bands<i64> {
        let story = &self.truth.story;
        match story.replacement {
            Some(since) if meter == COLD_STORE && since < day => {
                self.truth.advances(meter, since..day)
            }
            _ => {
                let advances = self.truth.advances(meter, story.opening()..day);
                advances.map(|advance| advance + 10_000)
            }
        }
    }

    /// The cells of a total register and of its bands.
    fn cells(&self, meter: usize, registers: Bands<i64>) -> String {
        let has_bands = self.truth.meters[meter].has_bands;
        let bands = registers.map(|register| {
            if has_bands {
                hundredths(register)
            } else {
                String::new()
            }
        });
        format!("{},{}", hundredths(registers.iter().sum()), bands.join(","))
    }

    fn row(&self, stay: &Stay, month: usize) -> String {
        let story = &self.truth.story;
        let meter = stay.meter;
        let own = &self.truth.meters[meter];
        let period = self.truth.period(stay, month);
        let is_unread = |month| story.misses_shop && meter == SHOP && month == 2;
        if period.is_empty() || is_unread(month) {
            return String::new();
        }

        let mut previous = self.cells(meter, self.registers(meter, period.start));
        if month > 0 && is_unread(month - 1) {
            previous = ",".repeat(5);
        }
        let mut current = self.registers(meter, period.end);
        if story.has_misreading && meter == COLD_STORE && month == 0 {
            current[2] -= MISREADING;
        }

        let optional =
            |is_stated: bool, value: String| if is_stated { value } else { String::new() };
        format!(
            "{},{},{},{},{},{},{},{previous},{}\n",
            stay.name,
            number(meter),
            optional(meter == CAFE, number(MILL)),
            own.ratio,
            optional(meter < IMPORT, own.kva.to_string()),
            optional(meter == SHOP, story.shop_prices[month].to_string()),
            story.date(period.end),
            self.cells(meter, current),
        )
    }

    fn sheet(&self, month: usize) -> String {
        let truth = self.truth;
        let title = truth.story.date(truth.story.start(month));
        let mut sheet = format!("{}年{}月电费表\n", title.year(), title.month());
        sheet += "租户,表号,上级表,倍率,容量(kVA),单价,抄表日期";
        for when in ["上月", "本月"] {
            let bands = CHINESE_BANDS.map(|band| format!("{when}{band}读数"));
            write!(sheet, ",{when}读数,{}", bands.join(",")).unwrap();
        }
        sheet.push('\n');

        let mut others = Vec::from_iter(truth.habits.has_main_meter.then_some(MAIN));
        others.extend([EXPORT, SOLAR].iter().filter(|_| truth.story.has_roof));
        let others = others.into_iter().map(|meter| Stay {
            name: truth.meters[meter].name,
            meter,
            days: -NEVER..NEVER,
        });
        for stay in truth.stays().into_iter().chain(others) {
            sheet += &self.row(&stay, month);
        }

        if truth.story.has_roof {
            let day = truth.story.date(truth.story.round(month));
            writeln!(sheet, "园区总表反向,K10,,200,,,{day},5,,,,,,5,,,,,").unwrap();
        }
        sheet
    }

    /// Adds the fee's column, and what stands around the table.
    fn complete(&self, sheet: &str, month: usize) -> String {
        let habits = &self.truth.habits;
        let fee = habits.fee(month);
        let has_column = fee.is_some() || habits.fee_months > 0 && habits.keeps_fee_column;

        let mut lines = Vec::from_iter(sheet.lines().map(str::to_owned));
        if has_column {
            write!(lines[1], ",{FEE_COLUMN}").unwrap();
        }
        let is_mill = |line: &&mut String| line.split(',').nth(1) == Some(&number(MILL));
        if let Some((line, fee)) = lines.iter_mut().find(is_mill).zip(fee) {
            write!(line, ",{fee}").unwrap();
        }

        if habits.has_footer {
            let bill = self.truth.utility_bill(month);
            lines.insert(1, "单位：度、元".to_owned());
            lines.push("合计".to_owned());
            lines.push(format!("供电局总电量,{}", bill.imported));
            lines.push(format!("供电局电费,,,,,,,{}", bill.total));
        }
        lines.join("\n") + "\n"
    }

    /// A month's file, with the answers that it needs. The clerk names the fee's column only once,
    /// so the page must recognize the layout whichever tab has it.
    fn file(&mut self, sheet: String, month: usize) -> (Vec<u8>, Vec<String>) {
        let habits = &self.truth.habits;
        self.tabs.push(sheet.clone());
        let (file, tab) = if habits.has_tabs {
            let tab = (month > 0).then(|| format!("sheet=tab {month}"));
            (workbook(&self.tabs, None), tab)
        } else {
            (sheet.into_bytes(), None)
        };

        let mut options = ReadOptions::default();
        tab.iter().for_each(|word| options.add(word).unwrap());
        let layout = layout_key(&file, &options).unwrap();
        if month == 0 && habits.fee_months > 0 {
            self.fee_layouts.insert(layout.clone());
        }
        let is_known = self.fee_layouts.contains(&layout);
        let role = is_known.then(|| format!("column:{FEE_COLUMN}=fee"));
        (file, tab.into_iter().chain(role).collect())
    }

    /// A sheet cannot register a tenant's own plant.
    fn list_roof(&mut self) {
        let mut list = "participant,building,connection,generation,metering,meter,profile,asset,\
            ratio,mode,windows,register (kWh),sharp (kWh),peak (kWh),flat (kWh),valley (kWh),\
            deep valley (kWh)\n"
            .to_owned();
        for (meter, kind, windows) in [
            (IMPORT, "import,day-shift", "tariff"),
            (EXPORT, "export,daylight", ""),
            (SOLAR, "generation,daylight", ""),
        ] {
            let own = &self.truth.meters[meter];
            let opening = self.cells(meter, self.registers(meter, self.truth.story.opening()));
            writeln!(
                list,
                "{},2,{}kW,30kW,connection,{kind},{},{},periodic,{windows},{opening}",
                own.name,
                own.kva,
                number(meter),
                own.ratio
            )
            .unwrap();
        }
        let query = format!("from={}", self.truth.story.first);
        self.office.import_list(&list, &query);
    }

    /// Uploads a month's sheet, and returns whatever it raised.
    pub(super) fn upload_sheet(&mut self, month: usize) -> Vec<String> {
        let story = &self.truth.story;
        if month == 0 && story.has_roof {
            self.list_roof();
        }

        let move_in = story.vacancy.as_ref().map(|it| it.end);
        let move_in = move_in.filter(|day| month == 1 && *day < NEVER);
        let answer = move_in.map(|day| format!("row:{SUCCESSOR}=successor,{}", story.date(day)));
        let mut answers = Vec::from_iter(answer.as_deref());

        let mut sheet = self.sheet(month);
        let shape = self.shape;
        let answer = shape.apply(&mut sheet, month, self.truth, &self.office);
        let (file, options) = self.file(self.complete(&sheet, month), month);
        answers.extend(options.iter().map(String::as_str));
        if month == 0 {
            // Only a sheet of February 28 needs this answer.
            answers.push(if story.reading_day == 28 {
                "reading-day=28"
            } else {
                "reading-day=1"
            });
        }
        if let Some(answer) = &answer {
            let asked = self.office.clone().import_sheet(&file, &answers).raised;
            let is_asked = |text: &String| text.ends_with("Who is billed for this row?");
            assert!(asked.iter().any(is_asked), "{shape:?}: {asked:?}");
            answers.push(answer);
        }

        let uploaded = self.office.import_sheet(&file, &answers);
        if month == 0 {
            let asks_for_main = |note: &String| note.contains("Add the main meter's row");
            let is_asked = uploaded.notes.iter().any(asks_for_main);
            assert_eq!(is_asked, !self.truth.measures_losses(), "{uploaded:?}");
        }
        uploaded.raised
    }

    fn meter_id(&self, meter: usize) -> u32 {
        self.office.at_counter(|park, _| {
            let mut meters = park.registry.billing.iter().flat_map(|it| &it.meters);
            let own = meters.find(|it| it.setup(park.now).asset == Some(number(meter)));
            own.unwrap().meter.0
        })
    }

    /// Enters a meter's true reading of a day, in place of any recorded one.
    pub(super) fn read(&mut self, meter: usize, day: i32) {
        let cells = self.cells(meter, self.registers(meter, day));
        self.office.replace_readings(&format!(
            "资产编号,抄表时间,总示数(kWh),尖(kWh),峰(kWh),平(kWh),谷(kWh),深谷(kWh)\n{},{} 00:00,{cells}\n",
            number(meter),
            self.truth.story.date(day)
        ));
    }

    pub(super) fn move_out(&mut self, day: i32) {
        self.read(DINER, day);

        let meter = self.meter_id(DINER);
        let point = self.office.at_counter(|park, _| {
            let own = park.registry.meters.iter().find(|it| it.id.0 == meter);
            own.unwrap().point.0
        });
        let from = self.truth.story.date(day);
        self.office
            .enter(&format!("form=move-out&point={point}&from={from}"));
    }

    pub(super) fn replace_meter(&mut self, day: i32) {
        let last = self.registers(COLD_STORE, day);
        let mut query = format!(
            "form=replacement&meter={}&at={}T00:00&ratio={}&last={}&start=0",
            self.meter_id(COLD_STORE),
            self.truth.story.date(day),
            self.truth.meters[COLD_STORE].ratio,
            hundredths(last.iter().sum())
        );
        for (band, register) in last.into_iter().enumerate() {
            write!(query, "&last{band}={}&start{band}=0", hundredths(register)).unwrap();
        }
        self.office.enter(&query);
    }

    /// Opens the form, changes what the paper and the office's choices say, and submits it.
    pub(super) fn submit_utility_bill(&self, month: usize) -> CheckedForm {
        let story = &self.truth.story;
        let name = story.month(month);
        let desk = self.office.desk();
        let form = desk.utility_bill_page(&name, &Fields::default()).form;

        let mut fields = Fields::default().with("step", "review");
        for input in &form.inputs {
            fields = fields.with(&input.name, &input.value);
        }
        fields = self.copy_paper(month, fields);

        let choices = story.choices[month];
        let has_basic = story.terms[month].basic != Basic::None;
        for input in form.inputs.iter().filter(|it| it.kind == InputKind::Check) {
            let is_ticked = match &*input.name {
                "bill_at" => choices.prices,
                "remainder" => choices.remainder,
                "pass_capacity" => choices.basic && has_basic,
                "losses" => choices.losses,
                "pass_power_factor" => choices.power_factor,
                "no_export" => true,
                _ => choices.common_area,
            };
            fields = fields.with(&input.name, if is_ticked { "on" } else { "" });
        }
        fields = fields.with("surcharge", stated(choices.surcharge));

        let mut checked = desk.utility_bill_page(&name, &fields);
        checked.delegate(&|action| self.office.permits(action));
        checked
    }

    fn copy_paper(&self, month: usize, mut fields: Fields) -> Fields {
        let story = &self.truth.story;
        let terms = story.terms[month];
        let bill = self.truth.utility_bill(month);

        let calendar_month = story.date(story.start(month)).month();
        let proposed = fields.parse::<SeasonHours>("hours");
        let is_known = self.truth.province.founding_tariff().is_some() || story.has_own_prices;
        assert!(
            month > 0 || is_known == proposed.is_some(),
            "the form proposes {:?}",
            fields.get("hours")
        );
        if proposed.is_none_or(|it| it.bands() != self.truth.workday(calendar_month)) {
            fields = fields.with("hours", self.hours(calendar_month));
        }

        for band in (0..5).filter(|band| bill.kwh[*band] > 0.0) {
            // Every second bill prints the network's part of each price on a line of its own.
            let price = match month % 2 {
                0 => terms.prices[band].to_string(),
                _ => format!("{:.4} + 0.1263", terms.prices[band] - 0.1263),
            };
            fields = fields
                .with(&format!("{}_kwh", BANDS[band]), stated(bill.kwh[band]))
                .with(&format!("{}_price", BANDS[band]), price);
        }

        let size = |basic| stated(bill.basic.0 * f64::from(terms.basic == basic));
        let needs_reason = bill.levy > 0.0 && !story.choices[month].remainder;
        fields
            .with("reference", format!("U{month}"))
            .with("purchases", stated(bill.total))
            .with("imported", stated(bill.imported))
            .with("added_losses", stated(bill.added_losses))
            .with("capacity", size(Basic::Capacity))
            .with("demand", size(Basic::Demand))
            .with("basic_price", stated(bill.basic.1))
            .with("power_factor", stated(bill.power_factor))
            .with("remainder_reason", if needs_reason { "levies" } else { "" })
    }
}

/// A value with two decimals. A paper leaves out a zero.
fn stated(value: f64) -> String {
    if value == 0.0 {
        String::new()
    } else {
        format!("{value:.2}")
    }
}
