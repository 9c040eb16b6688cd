//! The tables in which an office may keep the true park.

use std::fmt;

use jiff::civil::{Date, date};

use super::{Meter, Period, Random};
use crate::workbooks::workbook;

const ENERGY: &str = "用电量|本月用电量|耗电量|用量|本期电量|Consumption|Usage|Verbrauch";
const REGISTER: &str = "读数|示数|表底|电表读数|表码|止码|累计电量|正向有功总示数|Meter reading|Register|\
    Zählerstand";
const EITHER: &str = "总电量|电量|电能|总用电量|有功电量|正向有功总|正向有功总电量|正向有功电量|数值|\
    Total energy|Energy|Reading|Value";
const NUMERALS: &str = "一|二|三|四|五|六|七|八|九|十|十一|十二";
const BANDS: [[&str; 4]; 3] = [
    ["尖", "峰", "平", "谷"],
    ["费率1", "费率2", "费率3", "费率4"],
    ["尖峰", "高峰", "平段", "低谷"],
];

/// How a table dates its values.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Dating {
    Month(&'static str),
    StoredMonth,
    YearAndMonth,
    /// 1月 or, in numerals, 一月, under the date on which the table was printed.
    MonthAlone {
        has_numerals: bool,
    },
    /// The date on which the period starts, or a register's own.
    Date,
    MonthAndDay,
    ReadingDate,
    End,
    StartAndEnd,
}

/// A table, with the park as far as the table has it.
pub(super) struct Form {
    rows: Vec<Vec<String>>,
    is_workbook: bool,
    is_register: bool,
    dating: Dating,
    pub(super) meters: Vec<Meter>,
    /// The options that are true of it.
    pub(super) truths: Vec<String>,
    /// One for each thing that its words leave open.
    pub(super) questions_max: usize,
    pub(super) has_clear_word: bool,
    pub(super) has_types: bool,
    pub(super) has_margin: bool,
}

impl Form {
    pub(super) fn new(meters: Vec<Meter>, is_study: bool, random: &mut Random) -> Form {
        let first = meters[0].periods[0];
        let is_daily = first.start.tomorrow().unwrap() == first.end;
        let is_register = random.one_in(2);
        let is_workbook = random.one_in(2);
        let month = Dating::Month(random.pick("%Y-%m|%Y年%-m月|%Y%m|%Y/%m|%Y.%m"));
        let month = match random.below(4) {
            0 => Dating::YearAndMonth,
            1 if meters[0].periods.len() < 12 => Dating::MonthAlone {
                has_numerals: random.one_in(2),
            },
            _ => month,
        };
        let dating = match random.below(6) {
            0..3 if is_daily => Dating::MonthAndDay,
            _ if is_daily => Dating::Date,
            0 if is_workbook => Dating::StoredMonth,
            0 | 1 => month,
            2 => Dating::Date,
            3 => Dating::ReadingDate,
            4 => Dating::End,
            _ if is_register => Dating::ReadingDate,
            _ => Dating::StartAndEnd,
        };

        let quantity = if is_register { "register" } else { "energy" };
        let year = format!("year={}", first.start.year());
        let has_months = matches!(
            dating,
            Dating::Month(_)
                | Dating::StoredMonth
                | Dating::YearAndMonth
                | Dating::MonthAlone { .. }
        );
        let mut form = Form {
            rows: Vec::new(),
            is_workbook,
            is_register,
            dating,
            meters,
            truths: vec![quantity.to_owned(), "month-end".to_owned(), year],
            questions_max: 1
                + usize::from(dating == Dating::MonthAndDay)
                + usize::from(has_months && is_register),
            has_clear_word: false,
            has_types: false,
            has_margin: is_workbook && random.one_in(2),
        };

        let can_be_across = matches!(dating, Dating::MonthAndDay | Dating::Month("%Y年%-m月"));
        let shape = random.below(4);
        match shape {
            0 => form.write_meters_across(),
            1 | 2 if can_be_across => form.write_periods_across(),
            _ => form.write_rows(is_study, random),
        }
        if has_months && !(can_be_across && matches!(shape, 1 | 2)) {
            form.make_annual(random);
        }
        if form.has_margin {
            form.add_margin(random);
        }
        if matches!(dating, Dating::MonthAlone { .. }) {
            let end = form.meters[0].periods.last().unwrap().end;
            form.rows
                .insert(0, vec![end.strftime("制表日期：%Y年%-m月4日").to_string()]);
        }
        form
    }

    pub(super) fn bytes(&self) -> Vec<u8> {
        if !self.is_workbook {
            return self.to_string().into_bytes();
        }
        let rows = Vec::from_iter(
            self.rows
                .iter()
                .map(|it| Vec::from_iter(it.iter().map(String::as_str))),
        );
        workbook(&[("Sheet1", &Vec::from_iter(rows.iter().map(Vec::as_slice)))])
    }

    /// One row for each meter and period, with any further columns.
    fn write_rows(&mut self, is_study: bool, random: &mut Random) {
        let own = if self.is_register { REGISTER } else { ENERGY };
        self.has_clear_word = random.one_in(2);
        let words = if self.has_clear_word { own } else { EITHER };
        let bands = random.one_in(2).then(|| BANDS[random.below(3) as usize]);
        let has_demand = is_study && random.one_in(2);
        self.has_types = random.one_in(3);

        // A trade says nothing about a meter, and only a study has to ask.
        let trade = (!self.has_types && random.one_in(2)).then(|| random.pick("光伏|燃气|太阳能"));
        self.truths
            .extend(trade.map(|it| format!("kind:{it}=load")));
        self.questions_max += usize::from(is_study && trade.is_some());

        let mut header = self.date_headers();
        header.push(random.pick("企业名称|户名|租户").to_owned());
        header.extend(trade.map(|_| "所属行业".to_owned()));
        header.extend(
            self.has_types
                .then(|| random.pick("表类型|类别|电表类型|用途").to_owned()),
        );
        header.push(format!("{}(kWh)", random.pick(words)));
        let suffix = if self.is_register { "示数" } else { "电量" };
        header.extend(
            bands
                .iter()
                .flatten()
                .map(|it| format!("{it}{suffix}(kWh)")),
        );
        header
            .extend(has_demand.then(|| format!("{}(kW)", random.pick("最大需量|需量|Max demand"))));
        self.rows.push(header);

        let water = Meter {
            name: "食堂",
            is_plant: false,
            ..self.meters[0].clone()
        };
        let mut listed = Vec::from_iter(self.meters.iter().map(|meter| {
            let kinds = if meter.is_plant {
                "光伏发电表|光伏|发电表"
            } else {
                "电表|用电"
            };
            (meter.clone(), random.pick(kinds))
        }));
        listed.extend(
            self.has_types
                .then(|| (water, random.pick("水表|燃气表|水"))),
        );
        for (meter, kind) in listed {
            for value in self.values(&meter) {
                let mut row = self.date_cells(value);
                row.push(meter.name.to_owned());
                let is_first = meter.name == self.meters[0].name;
                row.extend(trade.map(|it| if is_first { it } else { "电力" }.to_owned()));
                row.extend(self.has_types.then(|| kind.to_owned()));
                row.push(value.kwh.to_string());
                row.extend(bands.and(value.bands).iter().flatten().map(i64::to_string));
                row.extend(
                    value
                        .demand_kw
                        .filter(|_| has_demand)
                        .map(|it| it.to_string()),
                );
                self.rows.push(row);
            }
        }
        self.keep(bands.is_some(), has_demand);
    }

    /// One column for each meter, beside one for gas.
    fn write_meters_across(&mut self) {
        let mut header = self.date_headers();
        header.extend(self.meters.iter().map(|it| format!("{}(kWh)", it.name)));
        header.push("天然气(kWh)".to_owned());
        self.rows.push(header);

        let columns = Vec::from_iter(self.meters.iter().map(|it| self.values(it)));
        for (place, value) in columns[0].iter().enumerate() {
            let mut row = self.date_cells(*value);
            row.extend(columns.iter().map(|it| it[place].kwh.to_string()));
            row.push("77".to_owned());
            self.rows.push(row);
        }
        self.keep(false, false);
    }

    /// One row for each meter, and one column for each period.
    fn write_periods_across(&mut self) {
        let mut header = vec!["企业名称".to_owned()];
        let first = self.values(&self.meters[0]);
        header.extend(
            first
                .iter()
                .map(|it| format!("{}(kWh)", self.date_cells(*it)[0])),
        );
        self.rows.push(header);

        for meter in &self.meters {
            let mut row = vec![meter.name.to_owned()];
            row.extend(self.values(meter).iter().map(|it| it.kwh.to_string()));
            self.rows.push(row);
        }
        self.keep(false, false);
    }

    /// An annual table may list the newest month first, and end with the year's total.
    fn make_annual(&mut self, random: &mut Random) {
        if random.one_in(2) {
            self.rows[1..].reverse();
        }
        if random.one_in(2) {
            let mut total = vec![String::new(); self.rows[0].len()];
            "全年".clone_into(&mut total[0]);
            "987654".clone_into(total.last_mut().unwrap());
            self.rows.push(total);
        }
    }

    /// Adds a remark, or a label and its result, to some row or below the last.
    fn add_margin(&mut self, random: &mut Random) {
        let width = self.rows[0].len();
        let place = random.below(self.rows.len() as u64 + 1) as usize;
        let gap = usize::from(place == 0 || random.one_in(2));
        self.rows.resize(self.rows.len().max(place + 1), Vec::new());

        let row = &mut self.rows[place];
        row.resize(width + gap, String::new());
        row.extend(
            random
                .pick("已核对|单价,0.85|水费,120|1234.5")
                .split(',')
                .map(str::to_owned),
        );
    }

    /// What the table has for a meter: its periods, or the registers at their ends.
    fn values(&self, meter: &Meter) -> Vec<Period> {
        if !self.is_register {
            return meter.periods.clone();
        }
        let first = meter.periods[0];
        let mut register = Period {
            start: first.start.yesterday().unwrap().first_of_month(),
            end: first.start,
            kwh: meter.opening_kwh,
            bands: Some([0, 0, meter.opening_kwh, 0]),
            ..first
        };
        let mut all = vec![register];
        for period in &meter.periods {
            let bands = register.bands.zip(period.bands);
            register = Period {
                kwh: register.kwh + period.kwh,
                bands: bands.map(|(sums, more)| [0, 1, 2, 3].map(|at| sums[at] + more[at])),
                ..*period
            };
            all.push(register);
        }
        all
    }

    fn date_headers(&self) -> Vec<String> {
        let headers = match self.dating {
            Dating::Month(_) | Dating::StoredMonth | Dating::MonthAlone { .. } => "月份",
            Dating::YearAndMonth => "年份,月份",
            Dating::Date | Dating::MonthAndDay => "日期",
            Dating::ReadingDate => "抄表日期",
            Dating::End => "用电结束时间",
            Dating::StartAndEnd => "用电开始时间,用电结束时间",
        };
        headers.split(',').map(str::to_owned).collect()
    }

    fn date_cells(&self, value: Period) -> Vec<String> {
        let own = if self.is_register {
            value.end
        } else {
            value.start
        };
        let serial = |day: Date| day.since(date(1899, 12, 30)).unwrap().get_days();
        match self.dating {
            Dating::Month(format) => vec![value.start.strftime(format).to_string()],
            Dating::StoredMonth => vec![format!("@{}", serial(value.start))],
            Dating::YearAndMonth => vec![
                value.start.year().to_string(),
                value.start.month().to_string(),
            ],
            Dating::MonthAlone {
                has_numerals: false,
            } => vec![format!("{}月", value.start.month())],
            Dating::MonthAlone { has_numerals: true } => {
                let numeral = NUMERALS.split('|').nth(value.start.month() as usize - 1);
                vec![format!("{}月", numeral.unwrap())]
            }
            Dating::Date => vec![own.to_string()],
            Dating::MonthAndDay => vec![own.strftime("%-m月%-d日").to_string()],
            Dating::ReadingDate | Dating::End => vec![value.end.to_string()],
            Dating::StartAndEnd => vec![value.start.to_string(), value.end.to_string()],
        }
    }

    /// Removes from the truth what the table does not have.
    fn keep(&mut self, has_bands: bool, has_demand: bool) {
        for period in self.meters.iter_mut().flat_map(|it| &mut it.periods) {
            period.bands = period.bands.filter(|_| has_bands);
            period.demand_kw = period.demand_kw.filter(|_| has_demand);
        }
    }
}

impl fmt::Display for Form {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut rows = self.rows.iter();
        rows.try_for_each(|row| writeln!(formatter, "{}", row.join(",")))
    }
}
