//! The current tenant list, which imports again without any change, and an example of one.

use std::collections::BTreeMap;

use tr::tr;
use wattle_client::api::RegisteredPoint;
use wattle_files::ratio_text;
use wattle_formats::registration::{MeterId, MeterKind, Metering, Participant};
use wattle_market::interval::DeliveryInterval;
use wattle_reports::account::Customer;
use wattle_reports::labels::building_name;
use wattle_reports::sheet::{Cell, Sheet};
use wattle_words::language::{Language, current_language};
use wattle_words::shown;

use super::columns::{heading, keyword};
use crate::plan::history::History;
use crate::plan::lease::{LeasePricing, pricing_of};
use crate::plan::tenancy::{self, LATEST, held_since};
use crate::{Park, Records, directory, values};

/// Each column with its unit. The last two are left out unless a row needs them.
const LAYOUT: [(&str, &str); 30] = [
    ("participant", ""),
    ("building", ""),
    ("from", ""),
    ("until", ""),
    ("connection", "kW"),
    ("generation", "kW"),
    ("metering", ""),
    ("meter", ""),
    ("asset", ""),
    ("rated", "kW"),
    ("register", "kWh"),
    ("ratio", ""),
    ("parent", ""),
    ("mode", ""),
    ("profile", ""),
    ("tariff", ""),
    ("fixed price", "CNY/kWh"),
    ("average uplift", ""),
    ("demand price", "CNY/kW"),
    ("fee", "CNY"),
    ("loss uplift", ""),
    ("opening balance", "CNY"),
    ("legal name", ""),
    ("tax id", ""),
    ("address", ""),
    ("bank", ""),
    ("bank account", ""),
    ("payment days", ""),
    ("feed-in price", "CNY/kWh"),
    ("wattle point", ""),
];

/// The cells of one row, by column.
#[derive(Clone, Default)]
struct Row(BTreeMap<&'static str, Cell>);

impl Row {
    fn text(&mut self, column: &'static str, text: impl Into<Option<String>>) {
        self.0
            .extend(text.into().map(|it| (column, Cell::Text(it))));
    }

    /// A number without its trailing zeros.
    fn number(&mut self, column: &'static str, value: impl Into<Option<i64>>, mut decimals: u32) {
        if let Some(mut value) = value.into() {
            while decimals > 0 && value % 10 == 0 {
                (value, decimals) = (value / 10, decimals - 1);
            }
            self.0.insert(column, Cell::Number(value.into(), decimals));
        }
    }
}

/// One row for each meter of each tenant who is billed in an open month or later.
pub fn current(park: Park<'_>, records: &dyn Records, customers: &[Customer]) -> Sheet {
    let open = records.first_unclosed().unwrap_or(park.now);

    let mut rows = Vec::new();
    for meter in &park.registry.boundary {
        let mut row = Row::default();
        row.text(
            "participant",
            wattle_defaults::park::OPERATOR_NAME.to_owned(),
        );
        describe_meter(
            &mut row,
            (meter.id, held_since(meter.id, LATEST, park)),
            (open, LATEST),
            park,
            records,
        );
        rows.push(row);
    }

    for participant in &park.registry.participants {
        let all = park
            .registry
            .points
            .iter()
            .filter(|it| it.point.participant == participant.id);
        let points = Vec::from_iter(
            all.clone()
                .filter(|it| it.until.is_none_or(|end| end > open.max(it.point.from))),
        );
        let first = rows.len();
        for point in &points {
            let is_ambiguous = points
                .iter()
                .filter(|it| it.point.building == point.point.building)
                .count()
                > 1;
            rows.extend(point_rows(point, open, is_ambiguous, park, records));
        }

        if all.count() == 0 {
            rows.push(Row::default());
        }
        for row in &mut rows[first..] {
            row.text("participant", participant.name.clone());
        }
        if let Some(row) = rows.get_mut(first) {
            describe_account(row, participant, customers);
        }
    }

    let (usual, optional) = LAYOUT.split_at(LAYOUT.len() - 2);
    let needed = optional
        .iter()
        .filter(|it| rows.iter().any(|row| row.0.contains_key(it.0)));
    let columns = Vec::from_iter(usual.iter().chain(needed).copied());
    sheet(&columns, rows)
}

/// The list of a small park with a main meter and the landlord's roof, for the user to overwrite.
pub fn example() -> Sheet {
    /// Its owner, building, rating in kW, kind and ratio.
    type Meter<'a> = (&'a String, Option<i64>, i64, &'a str, i64);

    let is_chinese = current_language() == Language::Chinese;
    let landlord = wattle_defaults::park::OPERATOR_NAMES[usize::from(is_chinese)].to_owned();
    let meters = [
        (&landlord, None, 800, keyword("main-import"), 200),
        (&landlord, None, 800, keyword("main-export"), 200),
        (
            &landlord,
            Some(1),
            300,
            kind_cell(MeterKind::Generation),
            80,
        ),
        (
            &tr!("Example factory"),
            Some(1),
            400,
            kind_cell(MeterKind::Load),
            120,
        ),
        (
            &tr!("Example shop"),
            Some(2),
            50,
            kind_cell(MeterKind::Load),
            1,
        ),
    ];

    let row = |(index, (name, building, kilowatts, kind, ratio)): (u8, Meter<'_>)| {
        let mut row = Row::default();
        row.text("participant", name.clone());
        row.number("building", building, 0);
        row.number("connection", kilowatts, 0);
        let is_plant = kind == kind_cell(MeterKind::Generation);
        row.number("generation", is_plant.then_some(kilowatts), 0);
        row.text("meter", kind.to_owned());
        row.text("asset", format!("M-{index}"));
        row.number("register", 0, 0);
        row.number("ratio", ratio, 0);
        row
    };
    let rows = Vec::from_iter((1..).zip(meters).map(row));

    let is_used = |column: &(&str, &str)| {
        ["opening balance", "legal name"].contains(&column.0)
            || rows.iter().any(|row| row.0.contains_key(column.0))
    };
    let columns = Vec::from_iter(LAYOUT.into_iter().filter(is_used));
    sheet(&columns, rows)
}

fn sheet(columns: &[(&str, &str)], rows: Vec<Row>) -> Sheet {
    let header = |(name, unit): &(&str, &str)| {
        if unit.is_empty() {
            heading(name).to_owned()
        } else {
            format!(">{} ({unit})", heading(name))
        }
    };
    let cells = |mut row: Row| {
        let cell = |it: &(&str, &str)| row.0.remove(it.0).unwrap_or(Cell::Text(String::new()));
        columns.iter().map(cell).collect()
    };

    Sheet {
        title: tr!("Tenant list"),
        header: columns.iter().map(header).collect(),
        rows: rows.into_iter().map(cells).collect(),
    }
}

fn point_rows(
    registered: &RegisteredPoint,
    open: DeliveryInterval,
    is_ambiguous: bool,
    park: Park<'_>,
    records: &dyn Records,
) -> Vec<Row> {
    let point = &registered.point;
    let mut row = Row::default();
    let time = |at| {
        park.time(at)
            .trim_end_matches("00:00")
            .trim_end_matches([' ', 'T'])
            .to_owned()
    };
    let percent = |it: u32| shown::percent(i128::from(it));

    row.text("building", building_name(point.building));
    row.text("from", time(point.from));
    row.text("until", registered.until.map(time));
    row.number("wattle point", is_ambiguous.then_some(point.id.0.into()), 0);
    row.number(
        "generation",
        Some(park.registry.plant_rating(point).into()).filter(|it| *it > 0),
        3,
    );
    let feed_in = park.registry.own_feed_in(point.id, LATEST);
    row.number("feed-in price", feed_in.map(|it| it.0), 6);
    row.text(
        "metering",
        (point.metering == Metering::ConnectionMeter).then(|| keyword("connection").to_owned()),
    );

    let lease = park.registry.lease(point, LATEST);
    let versions = park.lease_versions().iter();
    let latest = versions
        .filter(|it| it.0 == point.id)
        .fold(park.now.max(point.from), |a, b| a.max(b.1));
    let pricing = pricing_of(&lease, park.registry, latest);
    match pricing {
        LeasePricing::Tariff(id) => row.number("tariff", i64::from(id.0), 0),
        LeasePricing::Fixed(price) => row.number("fixed price", price.0, 6),
        LeasePricing::Average(uplift) => row.text("average uplift", percent(uplift)),
    }

    // A fixed or average price includes demand and losses without saying so.
    let has_tariff = matches!(pricing, LeasePricing::Tariff(_));
    row.number("connection", i64::from(lease.connection_w), 3);
    row.number(
        "demand price",
        lease.demand_price.filter(|it| has_tariff || *it > 0),
        6,
    );
    row.number("fee", lease.fee.map(|it| it.0), 9);
    row.text(
        "loss uplift",
        lease
            .loss_bp
            .filter(|it| has_tariff || *it > 0)
            .map(percent)
            .or((!has_tariff && lease.loss_bp.is_none()).then(|| tr::tr!("shared"))),
    );

    let last = registered.until.map_or(LATEST, |it| it.minus(1));
    let with_meter = |meter: (MeterId, DeliveryInterval)| {
        let mut row = row.clone();
        describe_meter(&mut row, meter, (open, last), park, records);
        // The register of a meter that came later belongs to another date than the row's.
        row.0
            .retain(|column, _| *column != "register" || meter.1 == point.from);
        row
    };
    let mut rows = Vec::from_iter(
        tenancy::recorded(registered, park)
            .meters
            .into_iter()
            .map(with_meter),
    );
    for later in rows.iter_mut().skip(1) {
        later.0.remove("fee");
    }
    if rows.is_empty() { vec![row] } else { rows }
}

/// The opening register of a closed month is left out, because notes may have corrected it.
fn describe_meter(
    row: &mut Row,
    (id, since): (MeterId, DeliveryInterval),
    (open, last): crate::Period,
    park: Park<'_>,
    records: &dyn Records,
) {
    let Some((_, kind, point)) = directory::devices(park).find(|it| it.0 == id) else {
        return;
    };
    let kind = match (kind, point) {
        (MeterKind::Import, None) => keyword("main-import"),
        (MeterKind::Export, None) => keyword("main-export"),
        _ => kind_cell(kind),
    };

    let name = |id: MeterId| {
        park.setup(id, LATEST)
            .asset
            .unwrap_or_else(|| format!("#{id}"))
    };
    row.text("meter", kind.to_owned());
    row.text("asset", name(id));
    let main = park.registry.boundary.iter().find(|it| it.id == id);
    row.number("rated", main.map(|it| it.rated_w.into()), 3);

    let Some(meter) = park.installed(id) else {
        return;
    };
    let setup = meter.setup(last);
    let at = since.minus(1);
    let known = records.registers(id, (at, at)).filter(|_| open <= since);
    row.number(
        "register",
        known
            .and_then(|known| History { known }.recorded(at))
            .map(|it| it.register.0),
        3,
    );

    row.number("rated", i64::from(meter.rated_w), 3);
    row.text("ratio", ratio_text(meter.ratio(last)));
    row.text("parent", setup.parent.map(name));
    row.text(
        "mode",
        keyword(if setup.periodic {
            "periodic"
        } else {
            "interval"
        })
        .to_owned(),
    );
    let preset = setup
        .profile
        .filter(|it| values::profile(&it.name).as_ref() == Ok(it));
    row.text("profile", preset.map(|it| keyword(&it.name).to_owned()));
}

/// The importer's own term for a kind, which is why it is not in the catalog.
fn kind_cell(kind: MeterKind) -> &'static str {
    let terms = match kind {
        MeterKind::Load => ["load", "用电"],
        MeterKind::Generation => ["generation", "发电"],
        MeterKind::Charge => ["charge", "充电"],
        MeterKind::Discharge => ["discharge", "放电"],
        MeterKind::Import => ["import", "下网"],
        MeterKind::Export => ["export", "上网"],
    };
    terms[usize::from(current_language() == Language::Chinese)]
}

fn describe_account(row: &mut Row, participant: &Participant, customers: &[Customer]) {
    let Some(customer) = customers.iter().find(|it| it.id == participant.id) else {
        return;
    };
    let opening = customer
        .payments()
        .filter(|it| it.is_opening())
        .map(|it| it.amount.0);
    row.number("opening balance", opening.reduce(i64::saturating_add), 9);
    let details = customer
        .invoices
        .account
        .as_ref()
        .and_then(|it| it.details.last());
    let party = details.map(|it| it.1.clone()).unwrap_or_default();
    row.text("legal name", party.legal_name);
    row.text("tax id", party.tax_id);
    row.text("address", party.address);
    row.text("bank", party.bank);
    row.text("bank account", party.bank_account);
    row.number("payment days", party.payment_days.map(i64::from), 0);
}
