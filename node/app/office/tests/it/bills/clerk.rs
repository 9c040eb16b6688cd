//! Enters a random park as its office would: from a tenant list, reading sheets and forms.

use wattle_defaults::park::{MONTH_TERMS, TARIFF, UTC_OFFSET_MINUTES};
use wattle_formats::billing::UtilityBill;
use wattle_formats::edition::{EDITIONS, INCLUSIVE_LEASES};
use wattle_formats::event::Action;
use wattle_formats::record::Record;
use wattle_formats::registration::MeterId;
use wattle_market::capacity::CapacityPrices;
use wattle_market::grid_bill::GridTerms;
use wattle_market::point::PointId;
use wattle_market::resale::BillingTerms;
use wattle_market::tariff::{Band, BandPrice, BandRange, Tariff};
use wattle_market::units::WattHours;
use wattle_office::Records;
use wattle_office::entry::task;
use wattle_office::plan::DoubtCode;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::Plan;
use wattle_office::plan::prices::Prices;
use wattle_office::plan::reading::{self, ReadingRequest};
use wattle_office::plan::utility_bill::{self, UtilityBillRequest};
use wattle_office::review::review;
use wattle_office::upload::{Kind, Parsed};

use super::super::office::{
    Office, accepted, at, month, price, submitted, uniform, uploaded, yuan,
};
use super::model::Term::*;
use super::model::{self, MONTHS, Park, Tenant};
use super::twin::{EntryMistake, Mistake};

pub(super) const NAMES: [&str; MONTHS + 1] = ["2026-11", "2026-12", "2027-01", "2027-02"];
const MOVE_OUT: &str = "2026-12-16";
const COLUMNS: &str = "participant,building,connection,generation,meter,asset,register (kWh),ratio,\
    mode,profile,parent,fixed price,average uplift,demand price,fee,loss uplift,until,\
    windows,\
    sharp (kWh),peak (kWh),flat (kWh),valley (kWh)";

pub(super) struct Clerk<'a> {
    pub(super) park: &'a Park,
    pub(super) office: Office,
    /// What the files get wrong, until they are corrected.
    pub(super) mistakes: Vec<Mistake>,
}

/// Shanghai's hours, with or without the sharp hours of winter.
pub(crate) fn time_of_use(has_sharp_hours: bool) -> Prices {
    use Band::{Flat, Peak, SuperPeak, Valley};
    let evening = if has_sharp_hours { SuperPeak } else { Peak };
    let starts = [
        (0, Valley),
        (6, Flat),
        (8, Peak),
        (11, Flat),
        (18, evening),
        (21, Flat),
        (22, Valley),
        (24, Valley),
    ];
    let mut tariff = Tariff::uniform(price("1"));
    let season = &mut tariff.seasons[0];
    let range = |pair: &[(u8, Band)]| BandRange {
        from_quarter: 4 * pair[0].0,
        until_quarter: 4 * pair[1].0,
        band: pair[0].1,
    };
    season.ranges = starts.windows(2).map(range).collect();
    let prices = [SuperPeak, Peak, Flat, Valley]
        .into_iter()
        .zip(model::BAND_PRICES);
    let prices = prices.skip(usize::from(!has_sharp_hours));
    season.prices = prices
        .map(|(band, it)| BandPrice {
            band,
            price: price(&it.to_string()),
        })
        .collect();
    season.prices.sort_by_key(|it| it.band);
    Prices::Tariff(TARIFF, tariff)
}

fn first_of(index: usize) -> String {
    format!("{}-01", NAMES[index])
}

fn percent(share: f64) -> String {
    format!("{:.0}%", share * 100.0)
}

pub(super) fn ratio(tenant: &Tenant) -> f64 {
    if tenant.has(Ratio) { 40.0 } else { 1.0 }
}

impl<'a> Clerk<'a> {
    /// Founds the park and enters its tenants.
    pub(super) fn set_up_park(park: &'a Park, mistakes: &[Mistake]) -> Clerk<'a> {
        let edition = if park.has(Upgrade) {
            INCLUSIVE_LEASES - 1
        } else {
            EDITIONS.newest()
        };
        let mut clerk = Clerk {
            park,
            mistakes: mistakes.to_vec(),
            office: Office::empty(at(&first_of(0)), edition),
        };
        clerk
            .terms()
            .into_iter()
            .for_each(|it| _ = clerk.office.submit(it));
        if park.has(MoveIn) {
            clerk.office.advance("2026-12-02");
        }
        clerk.import(&clerk.list(), 0);
        if !park.has(Upgrade) {
            clerk.add_roof(0);
            clerk.add_common_area(0);
        }
        clerk
    }

    fn terms(&self) -> Vec<Action> {
        let park = self.park;
        let from = at(&first_of(0));
        let tariff = if park.has(TimeOfUse) {
            time_of_use(false)
        } else {
            uniform(&model::UNIFORM_PRICE.to_string())
        };
        let mut monthly = MONTH_TERMS;
        monthly.prices.demand = (model::DEMAND_PRICE * 1e6) as i64;
        let capacity = CapacityPrices {
            connected_w: (model::CONNECTED_KW * 1e3) as u32,
            capacity: (model::CAPACITY_PRICE * 1e6) as i64,
            ..CapacityPrices::default()
        };
        let resale_cap_bp = park.has(Cap).then_some((model::CAP * 1e4) as u32);
        let grid = GridTerms {
            steps: Vec::new(),
            resale_cap_bp,
        };
        let loss = BillingTerms {
            loss_bp: (model::PARK_LOSS * 1e4) as u32,
            ..BillingTerms::default()
        };
        let all = [
            (true, tariff.action(from)),
            (park.has(ParkDemand), Prices::Monthly(monthly).action(from)),
            (
                park.has(Capacity),
                Action::SetCapacity {
                    from,
                    prices: Some(capacity),
                },
            ),
            (
                park.has(PowerFactor) || park.has(Cap),
                Action::SetGridTerms {
                    from,
                    terms: Some(grid),
                },
            ),
            (
                park.has(ParkLoss),
                Action::SetBillingTerms { from, terms: loss },
            ),
            (park.has(ReadingDay), Record::of_reading_day(25)),
        ];
        all.into_iter()
            .filter_map(|(applies, action)| applies.then_some(action))
            .collect()
    }

    pub(super) fn has(&self, index: usize, kind: EntryMistake) -> bool {
        self.mistakes.contains(&Mistake {
            tenant: index,
            kind,
        })
    }

    fn listed(&self) -> impl Iterator<Item = (usize, &'a Tenant)> {
        self.park
            .tenants
            .iter()
            .enumerate()
            .filter(|it| !self.has(it.0, EntryMistake::Forgotten))
    }

    pub(super) fn list(&self) -> String {
        let mut rows = Vec::from_iter(self.listed().map(|it| self.row(it)));
        rows.push("park-operator,,5MW,,main-import,MAIN,0,1,periodic,flat".to_owned());
        if self.park.has(Roof) {
            rows.push("park-operator,,5MW,,main-export,OUT,0,1,periodic,daylight".to_owned());
        }
        format!("{COLUMNS}\n{}\n", rows.join("\n"))
    }

    fn row(&self, (index, it): (usize, &Tenant)) -> String {
        let cell = |term, text: String| {
            if it.has(term) {
                text
            } else {
                "none".to_owned()
            }
        };
        let slip = |kind, size: f64| f64::from(self.has(index, kind)) * size;
        let swapped = self
            .mistakes
            .iter()
            .filter(|it| it.kind == EntryMistake::Swapped);
        let meter = swapped.fold(index, |meter, it| match it.tenant.checked_sub(meter) {
            Some(0) => meter - 1,
            Some(1) => meter + 1,
            _ => meter,
        });
        let ratio = ratio(&self.park.tenants[meter]);
        let opening = slip(EntryMistake::OpeningRegister, 7.0);
        let has_wrong_price = self.has(index, EntryMistake::Price);
        let cells = [
            format!(
                "t{index},{},{}kW,,load,T{meter},{opening},{},periodic",
                index + 1,
                it.rating_kw + slip(EntryMistake::Rating, 100.0),
                ratio + slip(EntryMistake::Ratio, 1.0)
            ),
            ["flat", "day-shift", "night-shift"][index % 3].to_owned(),
            cell(SubMeter, format!("T{}", index.saturating_sub(1))),
            if has_wrong_price {
                "1.3".to_owned()
            } else {
                cell(FixedPrice, it.fixed_price.to_string())
            },
            if has_wrong_price {
                String::new()
            } else {
                cell(AveragePrice, percent(it.uplift))
            },
            cell(OwnDemand, it.demand_price.to_string()),
            if self.has(index, EntryMistake::Fee) {
                "999".to_owned()
            } else {
                cell(Fee, it.fee.to_string())
            },
            cell(OwnLoss, percent(it.loss)),
            if self.has(index, EntryMistake::MoveOut) {
                "2026-11-16"
            } else {
                "none"
            }
            .to_owned(),
            if self.park.has(TimeOfUse) {
                format!("tariff,0,0,0,{opening}")
            } else {
                String::new()
            },
        ];
        cells.join(",")
    }

    /// A tenant's current point.
    fn point(&self, index: usize) -> PointId {
        self.office.at_counter(|park, _| {
            let all = park.registry.points.iter().map(|it| &it.point);
            all.filter(|it| park.name(it.participant) == Some(&format!("t{index}")))
                .map(|it| it.id)
                .max()
                .unwrap()
        })
    }

    fn import(&mut self, list: &str, first_month: usize) {
        let file = format!("\n{list}");
        let list = Parsed::of(Kind::Tenants, file.as_bytes(), UTC_OFFSET_MINUTES, None);
        assert!(list.stop.is_none(), "{:?}", list.stop);
        let reviewed = self.office.at_counter(|park, records| {
            let fields = task::list_fields(&list.rows, park).with("from", first_of(first_month));
            accepted(task::check(&fields, park, records).unwrap())
        });
        self.office.sign(&reviewed);
    }

    fn add_roof(&mut self, first_month: usize) {
        if self.park.has(Roof) {
            let row = "park-operator,9,400kW,400kW,generation,PV,0,1,periodic,daylight";
            self.import(&format!("{COLUMNS}\n{row}\n"), first_month);
        }
    }

    fn add_common_area(&mut self, first_month: usize) {
        if self.park.has(SharedEnergy) {
            let row = "park-operator,8,100kW,,load,COMMON,0,1,periodic,flat,";
            let list = format!("{COLUMNS}\n{row},{}\n", model::COMMON_PRICE);
            self.import(&list, first_month);
            let point = self.office.at_counter(|park, _| {
                let points = park.registry.points.iter();
                points.map(|it| it.point.id.0).max().unwrap()
            });
            let month = NAMES[first_month];
            self.form(&format!(
                "form=sharing&month={month}&common{point}=on&losses=on"
            ));
        }
    }

    fn form(&mut self, query: &str) {
        let fields = submitted(query).with("reason", "agreed");
        let reviewed = self
            .office
            .at_counter(|park, records| accepted(task::check(&fields, park, records).unwrap()));
        self.office.sign(&reviewed);
    }

    fn sign(&mut self, plan: impl FnOnce(wattle_office::Park<'_>, &mut dyn Records) -> Plan) {
        let reviewed = self
            .office
            .at_counter(|park, records| review(plan(park, records), park, records));
        let reviewed = reviewed.unwrap();
        // A reading rightly raises this doubt after the list has had a wrong move-out.
        let is_misled = self
            .mistakes
            .iter()
            .any(|it| it.kind == EntryMistake::MoveOut);
        let mut doubts = reviewed
            .doubts()
            .iter()
            .filter(|it| it.kind == DoubtKind::Mistake);
        let stops = doubts.find(|it| !is_misled || it.code != DoubtCode::MoveOutUnread);
        assert_eq!(stops, None, "a correct input stops a script");
        self.office.sign(&reviewed);
    }

    /// Enters everything about a month, two days after its end or after the last close.
    pub(super) fn enter_month(&mut self, index: usize) {
        if index == 1 {
            self.change_terms();
        }
        // From the second month on, the reading day's sheet is imported before the month ends.
        let month_end = format!("{}-02", NAMES[index + 1]);
        let is_early = index > 0 && self.park.has(ReadingDay);
        if is_early {
            self.office.advance(&format!("{}-26", NAMES[index]));
        } else if index > 0 || !self.park.has(MoveIn) {
            self.office.advance(&month_end);
        }
        if index == 1 && self.park.tenants.iter().any(|it| it.has(MoveOut)) {
            let sheet = self.sheet(MOVE_OUT, 3, false);
            self.sign(|park, records| uploaded(&sheet, park, records));
        }
        let day = self.reading_day(index);
        let has_typos = index == 0 && self.mistakes.is_empty();
        let sheet = self.sheet(&day, 2 * index + 2, has_typos);
        self.sign(|park, records| uploaded(&sheet, park, records));
        if has_typos {
            self.correct_totals(&day);
        }
        let sheet = self.sheet(&day, 2 * index + 2, false);
        let again = self
            .office
            .at_counter(|park, records| uploaded(&sheet, park, records));
        assert_eq!(again.actions, [], "a repeated import plans nothing");
        if is_early {
            self.office.advance(&month_end);
        }
        for (own, tenant) in Vec::from_iter(self.listed().filter(|it| it.1.occupancy(index) > 0.0))
        {
            let watts = ((tenant.demand_kw[index]
                + 100.0 * f64::from(self.has(own, EntryMistake::Demand)))
                * 1e3) as u32;
            self.office.submit(Action::SetDemand {
                point: self.point(own),
                month: month(NAMES[index]),
                watts,
                reason: "register".to_owned(),
            });
        }
        self.enter_utility_bill(index);
        if self.park.shares(index) {
            assert_eq!(self.office.share(), [""; 0], "month {index}");
        }
    }

    pub(super) fn reading_day(&self, index: usize) -> String {
        // The version before the upgrade moved its readings to the month's end.
        if self.park.has(ReadingDay) && (index > 0 || !self.park.has(Upgrade)) {
            format!("{}-25", NAMES[index])
        } else {
            first_of(index + 1)
        }
    }

    /// December's changes, which are entered while November is locked.
    fn change_terms(&mut self) {
        let park = self.park;
        if park.has(Upgrade) {
            self.sign(|_, _| Plan::of([Action::SetEdition(EDITIONS.newest())]));
            self.add_roof(1);
            self.add_common_area(1);
        }
        if park.has(NewHours) {
            self.sign(|_, _| {
                Plan::of([time_of_use(true)
                    .action(at(&first_of(1)))
                    .backdate("winter")])
            });
        }
        for (index, tenant) in park.tenants.iter().enumerate() {
            let point = self.point(index).0;
            let lease = format!("form=lease&point={point}&month={}", NAMES[1]);
            if tenant.has(BackToTariff) {
                self.form(&format!("{lease}&tariff=1"));
            } else if park.has(Upgrade) && park.has(Capacity) && tenant.has_own_price(1) {
                // The upgrade steps say this for a price that is meant to include capacity.
                self.form(&format!("{lease}&demand=0"));
            }
            if tenant.has(MoveOut) {
                self.form(&format!("form=move-out&point={point}&from={MOVE_OUT}"));
            }
        }
    }

    /// All registers after some half months. The main meter and the roof are read monthly.
    pub(super) fn sheet(&self, day: &str, parts: usize, has_typos: bool) -> String {
        let park = self.park;
        let months = 0..parts / 2;
        let has_bands = park.has(TimeOfUse);
        let mut rows = vec!["资产编号,抄表时间,总示数(kWh)".to_owned()];
        rows[0] += if has_bands {
            ",尖(kWh),峰(kWh),平(kWh),谷(kWh)"
        } else {
            ""
        };
        for (index, tenant) in self.listed() {
            let mut bands = park.metered(index, parts).map(|it| it / ratio(tenant));
            bands[3] += 9.0 * f64::from(self.has(index, EntryMistake::Reading));
            let typo = if has_typos && tenant.has(CorrectedTotal) {
                2.5
            } else {
                0.0
            };
            let mut row = format!("T{index},{day} 00:00,{}", bands.iter().sum::<f64>() + typo);
            row.extend(
                bands
                    .iter()
                    .filter(|_| has_bands)
                    .map(|it| format!(",{it}")),
            );
            rows.push(row);
        }
        let totals = [
            (
                "MAIN",
                months.clone().map(|it| park.imported(it)).sum::<f64>(),
            ),
            ("COMMON", months.clone().map(|it| park.common(it)).sum()),
            ("PV", months.map(|it| park.generated(it)).sum()),
            ("OUT", 0.0),
        ];
        let is_listed = |it: &(&str, f64)| it.1 > 0.0 || it.0 == "OUT" && park.has(Roof);
        for (asset, total) in totals
            .into_iter()
            .filter(|it| is_listed(it) && parts.is_multiple_of(2))
        {
            rows.push(format!(
                "{asset},{day} 00:00,{total}{}",
                if has_bands { ",,,," } else { "" }
            ));
        }
        rows.join("\n") + "\n"
    }

    fn correct_totals(&mut self, day: &str) {
        let site = self.park;
        for (index, tenant) in site
            .tenants
            .iter()
            .enumerate()
            .filter(|it| it.1.has(CorrectedTotal))
        {
            let total = site.metered(index, 2).iter().sum::<f64>() / ratio(tenant);
            let register = Some(WattHours((total * 1e3).round() as i64));
            let mut request = ReadingRequest::new(MeterId(index as u32 + 1), at(day), register);
            (request.is_correction, request.reason) = (true, Some("typo".to_owned()));
            self.sign(|park, records| reading::enter(&request, park, records).unwrap());
        }
    }

    fn enter_utility_bill(&mut self, index: usize) {
        let request = self.utility_bill(index);
        self.sign(|park, records| {
            utility_bill::record(&request, &records.billing().unwrap(), park, records)
        });
    }

    pub(super) fn utility_bill(&self, index: usize) -> UtilityBillRequest {
        let mut paper = self.park.utility_bill(index);
        if self.has(0, EntryMistake::UtilityBill) {
            (paper.amount, paper.energy_charge) =
                (paper.amount - 900.0, paper.energy_charge - 700.0);
            paper.power_factor -= 200.0 * f64::from(self.park.has(PowerFactor));
        }
        let money = |amount: f64| yuan(&(amount + 0.0).to_string());
        let bill = UtilityBill {
            imported: WattHours((paper.kwh * 1e3) as i64),
            exported: WattHours::ZERO,
            amount: money(paper.amount),
            reference: NAMES[index].to_owned(),
        };
        let mut request = UtilityBillRequest::new(month(NAMES[index]), bill);
        request.items[0] = Some(money(paper.power_factor));
        request.energy_charge = Some(money(paper.energy_charge));
        request
    }
}
