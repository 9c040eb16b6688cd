//! Each doubt has a case that raises it, and a near miss that does not.

use strum::VariantArray as _;
use wattle_formats::edition::INCLUSIVE_LEASES;
use wattle_formats::event::Action;
use wattle_formats::metering::{Amendment, BandWindow, MeterSetup};
use wattle_formats::registration::MeterKind;
use wattle_market::grid_bill::GridTerms;
use wattle_office::entry::CheckedForm;

use wattle_market::point::PointId;
use wattle_market::tariff::{Band, BandPrice, BandRange, Tariff, TariffId};
use wattle_market::units::WattHours;
use wattle_office::plan::correction::{Correction, Input};
use wattle_office::plan::prices::Prices;
use wattle_office::plan::reading::{self, ReadingRequest};
use wattle_office::plan::{Doubt, DoubtCode, DoubtKind, Plan, adoption, demand};
use wattle_office::review::Reviewed;
use wattle_office::values::ratio;

use super::billing_sheet::missing_facts;
use super::mistakes::check;
use super::office::{MILL_METER, Office, SHOP_METER, accepted, at, month, price};

const UTILITY_BILL: &str = "imported=33000&amount=25000";

/// The shop's reading on a date. Its bands are the peak and the flat register, in kWh.
fn shop_reading(office: &Office, date: &str, (total, bands): (i64, Option<[i64; 2]>)) -> Reviewed {
    let kwh = |it: i64| Some(WattHours(it * 1_000));
    let desk = office.desk();
    let mut request = ReadingRequest::new(SHOP_METER, at(date), kwh(total));
    if let Some([peak, flat]) = bands {
        (request.bands[1], request.bands[2]) = (kwh(peak), kwh(flat));
    }
    desk.review(reading::enter(&request, desk.park(), &desk.records()).unwrap())
}

/// The shop's next reading, after one of 4,500 kWh with 1,500 in the peak band.
fn after_bands(value: (i64, Option<[i64; 2]>)) -> Reviewed {
    shop_reading(&with_bands(), "2026-12-01", value)
}

/// A table by kind of day that no utility has published.
fn own_table() -> Prices {
    let mut prices = wattle_defaults::published::tariffs()[0].prices.clone();
    prices.days.truncate(1);
    prices.days[0].truncate(1);
    (prices.days[0][0].until_quarter, prices.days[0][0].price) = (96, price("0.80"));
    prices.months = Default::default();
    Prices::CalendarTariff(TariffId(1), prices)
}

fn with_bands() -> Office {
    let mut office = Office::before_readings();
    let from = at("2026-11-01");
    let desk = office.desk();
    let mut meters = desk
        .park()
        .registry
        .billing
        .iter()
        .flat_map(|it| &it.meters);
    let meter = meters.find(|it| it.meter == SHOP_METER).unwrap();
    let mut setup = meter.setup(from);
    setup.windows = vec![BandWindow {
        band: 1,
        months: 0xfff,
        days: 0xf,
        from_quarter: 32,
        until_quarter: 64,
    }];
    let ratio = meter.ratio(from);
    let rated_w = meter.rated_w;
    let reason = "bands".to_owned();
    let amendment = Amendment {
        meter: SHOP_METER,
        from,
        ratio,
        rated_w,
        setup,
        reason,
    };
    office.submit(Action::AmendMeter(Box::new(amendment)));
    office.sign(&shop_reading(
        &office,
        "2026-11-15",
        (4_500, Some([1_500, 3_000])),
    ));
    office
}

fn mill_ratio(text: &str) -> Correction {
    let input = Input::Ratio {
        meter: MILL_METER,
        ratio: ratio(text).unwrap(),
    };
    Correction::new(at("2026-10-01"), None, input)
}

fn note(kind: &str, amount: &str) -> String {
    format!("form=note&participant=1&month=2026-10&kind={kind}&amount={amount}&reason=agreed")
}

/// The review of the wrong value or of its near miss. `None` if `mistakes.rs` or
/// [`fact_case`] has the doubt.
fn case(code: DoubtCode, is_wrong: bool) -> Option<Reviewed> {
    use DoubtCode::*;
    let pick = |wrong: &'static str, right: &'static str| if is_wrong { wrong } else { right };
    let number = |wrong: i64, right: i64| if is_wrong { wrong } else { right };
    let mut office = Office::new();
    let paid = |office: &mut Office, second: &str| {
        office.sign(
            &office
                .desk()
                .payment("participant=1&amount=5000&date=2026-11-10&reference=R-1"),
        );
        office.desk().payment(&format!("participant=1&{second}"))
    };
    Some(match code {
        UseJump | OldPayment | PaymentAboveDebt | ImplausiblePrice | UpliftAboveLimit
        | BidTooHigh | OfferTooLow | RatioJump | PoolLimitTooHigh => return None,
        UnstatedPrices => super::price_basis::contract_in(pick("shaanxi", "shanghai")),
        MisplacedEnergy => super::utility_bill::bands::with_deep_valley(is_wrong),
        RatioMissing | RowPayer | ColumnRole | RepeatedReference | AverageNotPriced
        | OpeningAtZero | ReadingDay | HandoverUnread => return None,
        MeterRestart | GatewayActive | PartialOpening => {
            super::adoption::doubtful(code, is_wrong).unwrap()
        }
        UnmeasuredLosses => super::billing_sheet::surroundings::sharing_losses(pick("20", "28")),
        AssumedCapacity => super::utility_bill::capacity_for_ratings(pick("", "100kW")),
        FeedInPrice => super::hand_read::approval_with_exports(pick("2000", "3200")),
        UnitsAboveExport => super::solar::link_for_sale(number(9, 3) as u32),
        RatingAboveConnection => super::solar::rate(number(200_000_000, 200_000) as u32).1,
        OfferAboveSurplus => super::solar::offer(pick("2026-11-03 01:00", "2026-11-03 12:00")),
        UnconfirmedOrder => {
            super::solar::offer_after_failure(pick("2026-11-03 12:00", "2026-11-03 12:15"))
        }
        OwnFeedInOverridden => super::solar::set_export_price(pick("0.30", "0.20")),
        ImplausibleFactor => {
            let mut factor = wattle_defaults::park::carbon_factor();
            factor.milligrams_per_kwh = number(4_419_000, 441_900) as u32;
            let desk = office.desk();
            desk.review(wattle_office::plan::factor::restate(2026, &factor, desk.park()).unwrap())
        }
        SecondMeter => {
            let desk = office.desk();
            let mut meter = desk.park().registry.meters[0].clone();
            meter.id.0 = 9;
            let setup = MeterSetup {
                asset: (!is_wrong).then(|| "MILL-2".to_owned()),
                ..MeterSetup::default()
            };
            let mut plan = Plan::default();
            plan.doubts
                .extend(adoption::second_meter(&meter, &setup, desk.park()));
            desk.review(plan)
        }
        OtherDevice => {
            let register = number(6_099, 6_200);
            let plan = super::first_day::adopt(&office, SHOP_METER, MeterKind::Load, register);
            office.desk().review(plan.unwrap())
        }
        StatedEnergy => {
            let office = Office::before_readings();
            let stated = number(2_000, 3_000);
            let sheet =
                format!("抄表日期,表号,本月读数,用电量(kWh)\n2026-12-01,SHOP,6100,{stated}");
            let mut plan = Plan::default();
            plan.doubts = super::stated_energy::preview(&office, &sheet, "").doubts;
            office.desk().review(plan)
        }
        UseDrop => shop_reading(
            &Office::before_readings(),
            "2026-12-01",
            (number(4_000, 4_200), None),
        ),
        BandMismatch => after_bands((6_100, Some([2_000, number(1_400, 4_100)]))),
        BandsMissing => after_bands((6_100, (!is_wrong).then_some([2_000, 4_100]))),
        BandDecrease => after_bands((6_100, Some([number(1_400, 1_500), number(4_700, 4_600)]))),
        DemandNotEntered => {
            let office = Office::before_readings();
            let desk = office.desk();
            let total = Some(WattHours(6_100_000));
            let mut request = ReadingRequest::new(SHOP_METER, at("2026-12-01"), total);
            request.demand_w = Some(if is_wrong { 900_000 } else { 9_000 });
            desk.review(reading::enter(&request, desk.park(), &desk.records()).unwrap())
        }
        SimilarPayment => {
            let date = pick("2026-11-24", "2026-11-25");
            paid(
                &mut office,
                &format!("amount=5000&date={date}&reference=R-2"),
            )
        }
        UtilityEnergy => {
            let query = pick("imported=43000&amount=33000", "imported=33100&amount=25000");
            office.desk().utility_bill("2026-11", query)
        }
        UtilityPrice => office.desk().utility_bill(
            "2026-11",
            &format!("imported=33000&amount={}", number(2_500, 7_000)),
        ),
        UtilityAmount => office.desk().utility_bill(
            "2026-11",
            &format!("imported=33000&amount={}", number(52_000, 36_000)),
        ),
        PriceOrder => {
            let tariff = |day: &str| {
                let mut tariff = Tariff::uniform(price("0.50"));
                let season = &mut tariff.seasons[0];
                let band = Band::Peak;
                let price = price(day);
                season.ranges[0].until_quarter = 32;
                season.ranges.push(BandRange {
                    from_quarter: 32,
                    until_quarter: 96,
                    band,
                });
                season.prices.push(BandPrice { band, price });
                season.prices.sort_by_key(|it| it.band);
                Prices::Tariff(TariffId(2), tariff)
            };
            office.submit(tariff("1.00").action(at("2027-01-01")));
            office
                .desk()
                .action(tariff(pick("0.45", "0.55")).action(at("2027-02-01")))
        }
        RepeatedNote => {
            office.enter(&note("late-fee", "100"));
            office.desk().task(&note("late-fee", pick("100", "101")))
        }
        WriteOffAboveDebt => office
            .desk()
            .task(&note("write-off", pick("24800.01", "24800"))),
        NoteNotDeducted => {
            office.enter(&note(pick("credit", "late-fee"), "100"));
            office.desk().correction(&mill_ratio("8")).1
        }
        PendingCorrection => {
            let (inputs, first) = office.desk().correction(&mill_ratio("8"));
            inputs.into_iter().for_each(|it| _ = office.submit(it));
            if is_wrong {
                first
                    .actions()
                    .iter()
                    .for_each(|it| _ = office.submit(it.clone()));
            } else {
                office.sign(&first);
            }
            office.desk().correction(&mill_ratio("9")).1
        }
        DraftWarnings => {
            if is_wrong {
                office = Office::before_readings();
            }
            office.enter_utility_bill("2026-11", UTILITY_BILL);
            office.desk().approval("2026-11")
        }
        FailedChecks => {
            office.enter_utility_bill("2026-11", pick("imported=33000&amount=52000", UTILITY_BILL));
            office.desk().approval("2026-11")
        }
        UnsignedChange => {
            let mut form = office.desk().form(&format!(
                "form=lease&point=2&month={}&fixed-price=1.10",
                pick("2026-11", "2026-12")
            ));
            form.delegate(&|_| false);
            office.sign(&accepted(form));
            office.desk().approval("2026-11")
        }
        OldPrices => {
            let from = at(pick("2026-11-01", "2026-12-01"));
            office.submit(own_table().action(at("2026-11-01")).backdate("table"));
            office.submit(own_table().action(from).backdate("table"));
            office.close("2026-11");
            office.advance("2027-01-02");
            office.desk().approval("2026-12")
        }
        BandWithoutHours => {
            let mut request =
                ReadingRequest::new(SHOP_METER, at("2026-12-01"), Some(WattHours(6_100_000)));
            request.bands[1..3]
                .copy_from_slice(&[Some(WattHours(1_500_000)), Some(WattHours(3_000_000))]);
            let band = if is_wrong { 0 } else { 2 };
            request.bands[band].get_or_insert_default().0 += 1_600_000;
            let office = with_bands();
            let desk = office.desk();
            desk.review(reading::enter(&request, desk.park(), &desk.records()).unwrap())
        }
        UpgradeChangesBills => {
            let mut office = Office::before_october(INCLUSIVE_LEASES - 1);
            let terms = Some(GridTerms {
                steps: Vec::new(),
                resale_cap_bp: None,
            });
            office.submit(Action::SetGridTerms {
                from: at("2026-10-01"),
                terms,
            });
            office.enter("form=lease&point=2&month=2026-10&fixed-price=1.10");
            office.advance("2026-11-02");
            office.sign(&office.desk().sheet("2026-11-01", [341, 4_100, 3_100]));
            let query = format!(
                "imported=34100&amount=26000&power_factor={}",
                number(500, 0)
            );
            office.enter_utility_bill("2026-10", &query);
            office.desk().action(Action::SetEdition(INCLUSIVE_LEASES))
        }
        MoveOutUnread => {
            let mut office = Office::before_readings();
            office.enter(&format!(
                "form=move-out&point=2&from={}",
                pick("2026-11-20", "2026-11-30")
            ));
            shop_reading(&office, "2026-12-01", (6_100, None))
        }
        ValuesDiffer => {
            let list = format!(
                "participant,building,meter,asset,ratio,address\nmill,1,load,MILL,{},Hall 1\n",
                number(12, 10)
            );
            accepted(office.desk().list(&list, ""))
        }
        DemandBelowMean => {
            let desk = office.desk();
            let watts = number(4_500, 45_000) as u32;
            desk.review(demand::plan(
                PointId(1),
                month("2026-11"),
                watts,
                "register",
                desk.park(),
            ))
        }
        PayoutAfterChange => {
            office.use_browser();
            office.enter(&format!(
                "form=ratio&meter=2&ratio={}&from=2026-11-01&reason=nameplate",
                number(1, 9)
            ));
            super::browser_changes::refund(&mut office)
        }
        DemandPaidTwice => {
            office.enter("form=lease&point=2&month=2027-01&demand=40");
            let demand = pick("", "0");
            office.desk().task(&format!(
                "form=lease&point=2&month=2027-02&fixed-price=1.10&demand={demand}"
            ))
        }
        EarlierBankAccount => {
            office.enter("form=details&participant=1&bank account=1002");
            office.desk().task(&format!(
                "form=details&participant=1&bank account={}",
                pick("1001", "1003")
            ))
        }
    })
}

/// A form's doubts, or else the missing facts for which it is refused.
fn form_doubts(checked: CheckedForm) -> Vec<Doubt> {
    match checked.form.review {
        Some(Ok(review)) => review.doubts,
        _ => checked.form.missing,
    }
}

/// The doubts about an input that lacks a fact, or that states it.
fn fact_case(code: DoubtCode, is_missing: bool) -> Vec<Doubt> {
    use DoubtCode::*;
    let pick =
        |missing: &'static str, stated: &'static str| if is_missing { missing } else { stated };
    let mut office = Office::new();

    match code {
        RatioMissing => super::adoption::doubtful(code, is_missing)
            .map_or_else(|refusal| refusal.missing, |it| it.doubts().to_vec()),
        ReadingDay => super::billing_sheet::reading_day::february_doubts(is_missing),
        HandoverUnread => super::hand_read::issuing::handover_doubts(is_missing),
        RowPayer => missing_facts("水费", pick("", "面馆")),
        ColumnRole => missing_facts(pick("电力管理费", "水费"), "面馆"),
        RepeatedReference => {
            let first = "participant=1&amount=5000&date=2026-11-10&reference=R-1";
            office.sign(&office.desk().payment(first));
            let again = pick("", "&again=on");
            let second = format!("participant=1&amount=700&date=2026-11-11&reference=R-1{again}");
            form_doubts(office.desk().payment_form(&second))
        }
        AverageNotPriced => {
            office.enter("form=lease&point=2&month=2026-11&average-uplift=4&reason=lease");
            if !is_missing {
                office.enter_utility_bill("2026-11", UTILITY_BILL);
            }
            let desk = office.desk();
            desk.doubts(desk.plan_approval("2026-11").0)
        }
        OpeningAtZero => {
            let list = format!(
                "participant,building,connection,meter,register,mode,profile\n\
                 cafe,3,50kW,load,{},periodic,flat\n",
                pick("", "0")
            );
            form_doubts(office.desk().list(&list, ""))
        }
        _ => unreachable!("{code:?} is about a mistake"),
    }
}

#[test]
fn input_is_refused_until_its_missing_fact_is_stated() {
    use DoubtCode::*;
    for code in [
        RatioMissing,
        RowPayer,
        ColumnRole,
        RepeatedReference,
        AverageNotPriced,
        OpeningAtZero,
        ReadingDay,
        HandoverUnread,
    ] {
        let kind = |is_missing| {
            let doubts = fact_case(code, is_missing);
            doubts.iter().find(|it| it.code == code).map(|it| it.kind)
        };
        assert_eq!(
            [kind(true), kind(false)],
            [Some(DoubtKind::Missing), None],
            "{code:?}"
        );
    }
}

#[test]
fn every_review_warning_is_raised_by_a_mistake_but_not_by_similar_valid_input() {
    for &code in DoubtCode::VARIANTS {
        check(code, [true, false], |is_wrong| {
            Vec::from_iter(case(code, is_wrong))
        });
    }
}

#[test]
fn one_price_for_all_hours_is_not_taken_for_swapped_prices() {
    let mut office = Office::new();
    let table = wattle_defaults::published::tariffs()[0].prices.clone();
    let published = Prices::CalendarTariff(TariffId(1), table);
    office.submit(published.action(at("2027-01-01")));
    let uniform = Prices::Tariff(TariffId(1), Tariff::uniform(price("0.80")));
    assert_eq!(
        office
            .desk()
            .action(uniform.action(at("2027-02-01")))
            .doubts(),
        []
    );
}

#[test]
fn ordinary_month_raises_no_review_warning() {
    let mut office = Office::before_readings();
    let steps: [fn(&Office) -> Reviewed; 4] = [
        |it| it.desk().sheet("2026-12-01", [671, 7_100, 6_100]),
        |park| {
            park.desk()
                .payment("participant=1&amount=24800&date=2026-11-20&reference=R-1")
        },
        |it| it.desk().utility_bill("2026-11", UTILITY_BILL),
        |it| it.desk().approval("2026-11"),
    ];
    for step in steps {
        let reviewed = step(&office);
        assert_eq!(reviewed.doubts(), []);
        office.sign(&reviewed);
    }
}

#[test]
fn load_curve_is_compared_with_the_month_before_without_applying_the_ratio_again() {
    let mut office = Office::before_october(wattle_formats::edition::EDITIONS.newest());
    let list = "participant,building,connection,meter,asset,register,ratio\nkiln,3,500kW,load,KILN,0kWh,150\n";
    office.import_list(list, "from=2026-10-01T00:00");
    office.advance("2026-11-09");
    let curve = |first: &str, days: u64| {
        let time = |it| office.desk().park().time(super::office::at(first).plus(it));
        let start = time(0).parse::<jiff::civil::DateTime>().unwrap();
        let rows = (0..days as i64 * 96).map(|quarter| {
            format!(
                "KILN,{},25\n",
                start + jiff::SignedDuration::from_mins(15 * quarter)
            )
        });
        format!(
            "as:1=primary&as:2=start\nasset,time,energy (kWh)\n{}",
            String::from_iter(rows)
        )
    };

    for (file, previous) in [
        (curve("2026-10-01", 31), None),
        (curve("2026-11-01", 7), Some(74_400_000)),
    ] {
        let mut parsed = wattle_office::upload::Parsed::of(
            wattle_office::upload::Kind::Readings,
            file.as_bytes(),
            480,
            None,
        );
        let desk = office.desk();
        let fields = wattle_office::upload::split(file.as_bytes()).0;
        let rows = wattle_office::upload::readings::preview(
            &mut parsed,
            &fields,
            desk.park(),
            &mut desk.records(),
        );
        assert_eq!(rows[0].previous.map(|it| it.energy_wh), previous);
        assert_eq!(rows[0].doubts, []);
        let reviewed = desk.review(wattle_office::upload::readings::plan_of(&rows));
        office.sign(&reviewed);
    }
}
