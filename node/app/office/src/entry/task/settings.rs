//! The forms of the Settings page: the payee, a tariff's hours, the holidays and the park's prices.

use tr::tr;
use wattle_client::api::MonthState;
use wattle_defaults::hours::{BandPrices, Hours, SeasonHours};
use wattle_defaults::published::{calendar_of, holidays};
use wattle_formats::event::Action;
use wattle_formats::registration::TariffId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, LocalQuarter};
use wattle_market::settlement::ParkTerms;
use wattle_market::units::Price;
use wattle_reports::bands;
use wattle_words::{amount, moment, shown};

use super::{FormOrChooser, Task, reason, reason_input};
use crate::entry::checked::Submission;
use crate::entry::{Form, Input, InputKind, input_text, tariff, text};
use crate::plan::Plan;
use crate::plan::prices::{Prices, name_bands};
use crate::plan::tenants::move_in_start;
use crate::{directory, values};

/// The inputs of the bands' prices, in the order of their registers.
const BANDS: [&str; 5] = ["sharp", "peak", "flat", "valley", "deep-valley"];

/// No province has more seasons.
const SEASONS: [&str; 5] = ["season1", "season2", "season3", "season4", "season5"];

pub(super) fn payee(task: Task<'_>) -> Option<FormOrChooser> {
    let landlord = task.park.landlord()?;
    let name = task.park.name(landlord)?.to_owned();
    let old = directory::recorded_details(landlord, task.records).unwrap_or_default();

    let form = Form {
        title: tr!("Payee and bank account"),
        subject: tr!("Every bill names them."),
        ..Form::default()
    };
    // These inputs are named after the columns of the tenant list.
    let input = |name, label, value| Input::new(name, InputKind::Text, label).value(Some(value));
    let inputs = [
        input("legal name", tr!("Legal name"), old.legal_name),
        input("bank", tr!("Bank"), old.bank),
        input("bank account", tr!("Account number"), old.bank_account),
        input("tax id", tr!("Tax ID"), old.tax_id).optional(),
        input("address", tr!("Address and phone"), old.address).optional(),
    ];

    Some(task.finish(form, inputs, |form, task| {
        let filled = || form.inputs.iter().filter(|it| !it.value.is_empty());
        let cells = filled().map(|it| (it.name.as_str(), Some(it.value.clone())));
        let cells = cells.chain([("participant", Some(name))]).collect();

        let mut plan = task.plan_row(cells, task.park.next_open(), form)?;
        plan.preview = Vec::from_iter(filled().map(|it| (it.label.clone(), it.value.clone())));
        Ok(Submission {
            is_edit: true,
            ..task.backdate_if_past(plan, form)?
        })
    }))
}

pub(super) fn hours(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let tariffs = tariff::of_park(park.now, park).into_keys();
    let tariffs = Vec::from_iter(tariffs.map(|id| (id.to_string(), tr!("Tariff {}", id))));
    let only = tariffs.first().map(|it| it.0.clone());
    let tariff = if tariffs.len() > 1 {
        Input::new("tariff", InputKind::Choice(tariffs), tr!("Tariff"))
    } else {
        Input::hidden("tariff", only.unwrap_or_default())
    };

    let form = Form {
        title: tr!("Hours and prices"),
        subject: tr!("Type them as the utility prints them, in CNY/kWh."),
        note: Some(tr!(
            "A season without months has all the others, and hours without a band are flat."
        )),
        ..Form::default()
    };
    let example = tr!("For example, 7-9: valley 0:00-8:00, peak 10:00-12:00 14:00-19:00");
    let seasons = (1..).zip(SEASONS).map(|(number, name): (u8, _)| {
        let input = Input::new(name, InputKind::Text, tr!("Hours of season {}", number));
        match number {
            1 => input.hint(Some(example.clone())),
            _ => input.optional(),
        }
    });
    let prices = (0..)
        .zip(BANDS)
        .map(|(band, name)| Input::new(name, InputKind::Number, bands::name(band)).optional());
    let inputs = [tariff, task.month_input().0].into_iter();
    let inputs = inputs.chain(seasons).chain(prices).chain([reason_input()]);

    task.finish(form, Vec::from_iter(inputs), |form, task| {
        let id = form.required("tariff", |it| it.parse().map_err(|_| String::new()))?;
        let from = task.month_start(form)?;
        let mut seasons: Vec<SeasonHours> = Vec::new();
        for name in SEASONS {
            seasons.extend(form.optional(name, str::parse)?);
        }
        let hours = Hours::of(&seasons)?;

        let month = LocalQuarter::of(from, park.offset()).month;
        let prices = hours.tariff(&band_prices(form)?, month)?;
        // The names come first, so that the prices never apply without them.
        let mut plan = name_bands(TariffId(id), &prices, &hours.named_days(), from, park);
        let typed = form.inputs.iter().filter(|it| !it.value.is_empty());
        for input in typed.filter(|it| SEASONS.contains(&it.name.as_str())) {
            plan.show(input.label.clone(), &input.value);
        }
        plan.actions
            .push(Prices::CalendarTariff(TariffId(id), prices).action(from));
        task.backdate_if_past(plan, form)
    })
}

fn band_prices(form: &Form) -> Result<BandPrices, String> {
    let mut pairs = Vec::new();
    for name in BANDS {
        let price = form.optional(name, amount::printed_price)?;
        pairs.extend(price.map(|it| format!("{name}={}", input_text(it.0, 6))));
    }
    if pairs.is_empty() {
        return Err(tr!("Enter the price of each band."));
    }
    pairs.join(",").parse()
}

pub(super) fn holidays(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let this_year = LocalQuarter::of(park.now, park.offset()).year;
    let years = (this_year..=this_year + 1).map(|it| (it.to_string(), it.to_string()));

    let form = Form {
        title: tr!("Holidays"),
        note: Some(tr!(
            "They replace the year's calendar, and matter only if a tariff has holiday prices."
        )),
        ..Form::default()
    };
    let example = tr!("For example, 01-01..01-03, 05-01");
    let inputs = [
        Input::new("year", InputKind::Choice(years.collect()), tr!("Year")),
        Input::new("holidays", InputKind::Text, tr!("Holidays")).hint(Some(example)),
        Input::new("worked", InputKind::Text, tr!("Worked weekend days")).optional(),
        reason_input(),
    ];

    task.finish(form, inputs, |form, _| {
        let year: u16 = form.required("year", |it| it.parse().map_err(|_| String::new()))?;
        let holidays = form.required("holidays", ranges)?;
        let worked = form.optional("worked", ranges)?.unwrap_or_default();
        let province = crate::province::of_holidays(park.registry, park.now);
        let calendar = holidays::of_province(calendar_of(year, &holidays, &worked)?, province)?;
        let priced = calendar.holidays.iter();
        let priced = Vec::from_iter(priced.map(|it| format!("{:02}-{:02}", it.month, it.day)));
        let action = Action::SetCalendar(calendar);

        let has_begun = i64::from(year) <= this_year && park.allows_backdating();
        let mut plan = Plan::of([if has_begun {
            action.backdate(&reason(form)?)
        } else {
            action
        }]);
        plan.show(tr!("Year"), year.to_string());
        plan.show(tr!("Holidays"), holidays.join(", "));
        plan.show(tr!("Worked weekend days"), worked.join(", "));
        if province.is_some() {
            plan.show(tr!("The province's holidays"), priced.join(", "));
        }
        Ok(plan.into())
    })
}

fn ranges(typed: &str) -> Result<Vec<String>, String> {
    let typed = amount::plain(typed).replace(['~', '至'], "..");
    let parts = typed.split([',', ';', '、', ' ']);
    parts.filter(|it| !it.is_empty()).map(text).collect()
}

pub(super) fn park_prices(task: Task<'_>) -> FormOrChooser {
    let park = task.park;
    let schedule = park.registry.price_schedule(park.genesis);
    let (month, first) = task.month_input();
    let shown_terms = schedule.uncapped_terms(first);

    let form = Form {
        title: tr!("Demand, feed-in and wheeling prices"),
        ..Form::default()
    };
    let price = |name, label, price: Price, hint| {
        let input = Input::new(name, InputKind::Number, label).hint(Some(hint));
        input.value(Some(shown::price(price)))
    };
    let demand = park.month_terms(first).map(|lease| {
        let hint = tr!("Tenants pay it on their highest power of the month. 0 means no charge.");
        let label = tr!("Demand price, CNY/kW");
        price("demand", label, Price(lease.prices.demand), hint)
    });
    let others = [
        price(
            "feed-in",
            tr!("Feed-in price, CNY/kWh"),
            shown_terms.feed_in,
            tr!("What the utility pays for solar energy."),
        ),
        price(
            "wheeling",
            tr!("Wheeling charge, CNY/kWh"),
            shown_terms.wheeling,
            tr!("What the landlord keeps of each kWh that tenants trade."),
        ),
        reason_input(),
    ];
    let inputs = Vec::from_iter([month].into_iter().chain(demand).chain(others));

    task.finish(form, inputs, |form, task| {
        let from = task.month_start(form)?;
        let mut plan = Plan::default();

        let old = schedule.uncapped_terms(from);
        let feed_in = form.required("feed-in", amount::printed_price)?;
        let terms = ParkTerms {
            feed_in,
            export: old.export.min(feed_in),
            wheeling: form.required("wheeling", amount::printed_price)?,
        };
        if terms != old {
            plan.actions.push(Prices::Terms(terms).action(from));
        }

        let demand = form.optional("demand", values::demand)?;
        if let Some((demand, mut terms)) = demand.zip(park.month_terms(from))
            && demand.0 != terms.prices.demand
        {
            terms.prices.demand = demand.0;
            plan.actions.push(Prices::Monthly(terms).action(from));
        }
        task.backdate_if_past(plan, form)
    })
}

impl Task<'_> {
    /// The choice of an open month or the next, and the start of the one that is preselected. That
    /// is next month, unless the park is still moving in.
    fn month_input(&self) -> (Input, DeliveryInterval) {
        let offset = self.park.offset();
        let status = self.records.billing().unwrap_or_default();
        let next = tariff::upcoming(self.park).0;
        let first = move_in_start(self.park.genesis, &status).unwrap_or(next);

        let open = status.months.iter();
        let open = open.filter(|it| it.state != MonthState::Locked);
        let months = open
            .map(|it| it.month)
            .chain([LocalMonth::of(next, offset)]);
        let choices = months.map(|it| (it.to_string(), it.to_string())).collect();

        let input = Input::new("month", InputKind::Choice(choices), tr!("From the month"));
        (input.value(Some(LocalMonth::of(first, offset))), first)
    }

    /// The first billed interval of the chosen month.
    fn month_start(&self, form: &Form) -> Result<DeliveryInterval, String> {
        let month = form.required("month", moment::month)?;
        let period = moment::of_month(month, self.park.offset());
        let (first, _) = period.ok_or_else(|| tr!("invalid month {}", month))?;
        Ok(self.park.billed_from().unwrap_or(first).max(first))
    }
}
