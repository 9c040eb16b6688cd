//! Each case of a gateway's offer, billed against the true curve across a month's end.
//!
//! A mill draws 40 kW from 1 November, behind transformers of ratio 40. Its first device starts at
//! 1,000 kWh. Whatever happens to it, November and December have 58,560 kWh at 0.80.

use wattle_client::api::GatewayMeter;
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::SigningKey;
use wattle_formats::metering::Amendment;
use wattle_formats::registration::{MeterId, MeterKind, Ratio};
use wattle_market::interval::DeliveryInterval;
use wattle_market::units::WattHours;
use wattle_office::Records as _;
use wattle_office::plan::DoubtKind;
use wattle_office::plan::adoption::{self, Answers, LastRegister, Opening, OpeningSource, Subject};
use wattle_office::plan::meter_change::ratio_start;
use wattle_office::plan::{DoubtCode, Refusal};
use wattle_office::review::Reviewed;

use super::office::{Office, at, month, uniform};

const MILL: MeterId = MeterId(1);
const ROOF: MeterId = MeterId(2);
const FIRST_KEY: u8 = 30;
const SECOND_KEY: u8 = 31;
const TRUE_KWH: i64 = 61 * 24 * 40;

/// A device that showed `start_wh` at some time.
#[derive(Clone, Copy)]
struct Device {
    since: DeliveryInterval,
    start_wh: i64,
    ratio: i64,
}

impl Device {
    fn first() -> Device {
        Device::new("2026-11-01", 1_000_000, 40)
    }

    fn new(since: &str, start_wh: i64, ratio: i64) -> Device {
        Device {
            since: at(since),
            start_wh,
            ratio,
        }
    }

    fn shows(self, time: DeliveryInterval) -> WattHours {
        WattHours(self.start_wh + (time.0 - self.since.0) as i64 * 10_000 / self.ratio)
    }

    fn offer(self, key: u8, time: &str) -> GatewayMeter {
        let key = SigningKey::from_seed(&[key; 32]).public();
        let register = self.shows(at(time));
        GatewayMeter::new(MILL, MeterKind::Load, key, register, at(time).start())
    }

    /// Reports each interval between two times.
    fn report(self, office: &mut Office, key: u8, from: &str, until: &str) {
        office.advance(until);
        let readings = (at(from).0..at(until).0)
            .map(DeliveryInterval)
            .map(|interval| Reading {
                interval,
                register: self.shows(interval.next()),
            });
        for part in Vec::from_iter(readings).chunks(384) {
            office.submit_with(key, Action::SubmitReadings(part.to_vec()));
        }
    }
}

fn listed(rows: &str) -> Office {
    let mut office = Office::empty(at("2026-11-01"), 10);
    office.submit(uniform("0.80").action(at("2026-11-01")));
    let header = "participant,building,connection,generation,meter,mode,register (kWh),ratio";
    office.import_list(&format!("{header}\n{rows}"), "from=2026-11-01T00:00");
    office.advance("2026-11-01T00:00");
    office
}

/// The park whose first gateway has reported until noon on 30 November.
fn running() -> Office {
    let mut office = listed("mill,1,200kW,,load,interval,1000,40\n");
    adopt(
        &mut office,
        &[Device::first().offer(FIRST_KEY, "2026-11-01")],
        &Answers::default(),
    );
    Device::first().report(&mut office, FIRST_KEY, "2026-11-01", "2026-11-30T12:00");
    office
}

fn review(
    office: &Office,
    offers: &[GatewayMeter],
    answers: &Answers,
) -> Result<Reviewed, Refusal> {
    let plan = office.at_counter(|park, records| adoption::plan(offers, answers, park, records));
    let desk = office.desk();
    wattle_office::review::review(plan?, desk.park(), &desk.records())
}

/// Signs an adoption, checks that its repetition does nothing, and returns its doubts' texts.
fn adopt(office: &mut Office, offers: &[GatewayMeter], answers: &Answers) -> String {
    let reviewed = review(office, offers, answers).unwrap();
    assert_eq!(reviewed.obstacle(), None);
    office.sign(&reviewed);

    let again = review(office, offers, answers).unwrap();
    assert_eq!((again.actions(), again.doubts()), (&[][..], &[][..]));
    String::from_iter(reviewed.doubts().iter().map(|doubt| doubt.text.clone()))
}

fn asked(office: &Office, offers: &[GatewayMeter], answers: &Answers) -> Vec<Subject> {
    let all =
        office.at_counter(|park, records| adoption::questions(offers, answers, park, records));
    all.into_iter().map(|question| question.subject).collect()
}

fn active_keys(office: &Office) -> usize {
    let keys = office.at_counter(|_, records| records.meter_keys());
    keys.iter().filter(|key| !key.is_revoked).count()
}

fn is_revoked(office: &Office, seed: u8) -> bool {
    let key = SigningKey::from_seed(&[seed; 32]).public();
    office
        .state()
        .registry
        .keys()
        .get(&key)
        .unwrap()
        .revoked
        .is_some()
}

/// What both months bill, once a device has reported until the year's end.
fn billed_kwh(mut office: Office, device: Device, key: u8, from: &str) -> i64 {
    device.report(&mut office, key, from, "2027-01-01");
    office.advance("2027-01-02");
    let desk = office.desk();
    let fen = |month| desk.billed(desk.id("mill"), month).replace([',', '.'], "");
    let fen = ["2026-11", "2026-12"].map(|month| fen(month).parse::<i64>().unwrap());
    (fen[0] + fen[1] + 40) / 80
}

fn ratio(numerator: u32) -> Ratio {
    Ratio {
        numerator,
        denominator: 1,
    }
}

fn with_last(last: LastRegister) -> Answers {
    let mut answers = Answers::default();
    answers.last.insert(MILL, last);
    answers
}

/// The same, for a device that has the ratio of the first one.
fn with_ratio(last: LastRegister) -> Answers {
    let mut answers = with_last(last);
    answers.ratios.insert(MILL, ratio(40));
    answers
}

#[test]
fn new_machine_continues_the_register_and_ends_the_earlier_gateway_only() {
    let mut office = running();
    office.advance("2026-12-02");
    let offers = [Device::first().offer(SECOND_KEY, "2026-12-02")];
    assert_eq!(asked(&office, &offers, &Answers::default()), []);

    assert_eq!(adopt(&mut office, &offers, &Answers::default()), "");
    assert!(is_revoked(&office, FIRST_KEY));
    // The other one is the key with which the meter was listed.
    assert_eq!(active_keys(&office), 2);

    let old_file = [Device::first().offer(FIRST_KEY, "2026-11-01")];
    let refusal = review(&office, &old_file, &Answers::default()).unwrap_err();
    assert!(refusal.remedy.unwrap().contains("--new-key"));
    assert_eq!(
        billed_kwh(office, Device::first(), SECOND_KEY, "2026-12-02"),
        TRUE_KWH
    );
}

#[test]
fn gateway_that_has_just_reported_is_cut_off_only_on_request() {
    let mut office = running();
    office.advance("2026-11-30T12:30");
    let offers = [Device::first().offer(SECOND_KEY, "2026-11-30T12:30")];
    let mut answers = Answers::default();
    assert_eq!(asked(&office, &offers, &answers), [Subject::Takeover]);
    let refusal = review(&office, &offers, &answers).unwrap_err();
    assert!(refusal.remedy.unwrap().contains("--take-over 1"));

    answers.takeovers.insert(MILL);
    adopt(&mut office, &offers, &answers);
    assert!(is_revoked(&office, FIRST_KEY));
}

#[test]
fn replaced_device_bills_both_counts_at_their_own_ratios() {
    // The old device falls silent, and is replaced a day later. The gateway follows on the 3rd.
    let last = Device::first().shows(at("2026-12-01T12:00"));
    let new = Device::new("2026-12-01T12:00", 350, 80);
    for is_marked in [true, false] {
        let mut office = running();
        office.advance("2026-12-03");
        let mut offers = [new.offer(SECOND_KEY, "2026-12-03")];
        offers[0].is_replaced = is_marked;
        let proposed = Subject::Ratio(Some(ratio(40)));
        assert_eq!(
            asked(&office, &offers, &Answers::default()),
            [Subject::Last, Subject::Start, proposed]
        );
        assert!(review(&office, &offers, &Answers::default()).is_err());

        let mut answers = with_last(LastRegister::Stated(last));
        answers.ratios.insert(MILL, ratio(80));
        let mut unstated = office.clone();
        let said = adopt(&mut unstated, &offers, &answers);
        assert!(said.contains("1,468.00 kWh, which is not billed"), "{said}");
        assert_eq!(
            billed_kwh(unstated, new, SECOND_KEY, "2026-12-03"),
            TRUE_KWH - 36 * 40
        );

        answers.start.insert(MILL, WattHours(350));
        adopt(&mut office, &offers, &answers);
        assert!(is_revoked(&office, FIRST_KEY));
        assert_eq!(billed_kwh(office, new, SECOND_KEY, "2026-12-03"), TRUE_KWH);
    }
}

#[test]
fn device_without_a_serial_number_gets_its_stated_ratio_whatever_it_shows() {
    let last = Device::first().shows(at("2026-11-30T13:00"));
    // The second device happens to show just what the old one would have reached.
    for (start_wh, key) in [
        (370, FIRST_KEY),
        (last.0, FIRST_KEY),
        (last.0 + 1, SECOND_KEY),
    ] {
        let new = Device::new("2026-11-30T13:00", start_wh + 1, 80);
        let mut office = running();
        office.advance("2026-11-30T15:00");
        let offers = [new.offer(key, "2026-11-30T15:00")];
        let mut answers = with_last(LastRegister::Stated(last));
        answers.ratios.insert(MILL, ratio(80));
        let said = adopt(&mut office.clone(), &offers, &answers);
        assert!(said.contains("kWh, which is not billed"), "{said}");

        answers.start.insert(MILL, WattHours(new.start_wh));
        adopt(&mut office, &offers, &answers);
        assert_eq!(billed_kwh(office, new, key, "2026-11-30T15:00"), TRUE_KWH);
    }
}

#[test]
fn corrected_ratio_starts_with_the_present_device_and_is_questioned_before_it() {
    let mut office = running();
    office.advance("2026-12-02");
    let interval = at("2026-12-01T12:00");
    let last = Device::first().shows(interval);
    office.submit(Action::ResetRegister {
        meter: MILL,
        interval,
        last,
        start: WattHours::ZERO,
    });

    let desk = office.desk();
    let start = ratio_start(MILL, &desk.records().billing().unwrap(), desk.park());
    assert_eq!(start, interval);
    for (from, is_questioned) in [(start, false), (at("2026-11-01"), true)] {
        let reviewed = desk.action(Action::AmendMeter(Box::new(Amendment {
            meter: MILL,
            from,
            ratio: ratio(60),
            rated_w: 200_000,
            setup: Default::default(),
            reason: "nameplate".to_owned(),
        })));
        let mut codes = reviewed.doubts().iter().map(|doubt| doubt.code);
        assert_eq!(
            codes.any(|code| code == DoubtCode::RatioJump),
            is_questioned
        );
    }
}

#[test]
fn counter_that_fell_back_is_reset_even_after_an_inexact_reset() {
    let last = Device::first().shows(at("2026-11-30T13:00"));
    let fallen = Device::new("2026-11-30T13:00", 1_500_000, 40);
    for (is_inexact, stated, lost_kwh) in [
        (false, LastRegister::Stated(last), 0),
        (true, LastRegister::Stated(last), 0),
        (false, LastRegister::Unknown, 40),
    ] {
        let mut office = running();
        office.advance("2026-12-02");
        if is_inexact {
            office.submit(Action::ResetRegister {
                meter: MILL,
                interval: at("2026-11-30T12:45"),
                last,
                start: WattHours::ZERO,
            });
        }

        let offers = [fallen.offer(FIRST_KEY, "2026-11-30T13:00")];
        assert_eq!(
            asked(&office, &offers, &Answers::default()),
            [
                Subject::Last,
                Subject::Start,
                Subject::Ratio(Some(ratio(40)))
            ]
        );
        let mut answers = with_last(stated);
        assert!(review(&office, &offers, &answers).is_err());
        answers.ratios.insert(MILL, ratio(40));
        let said = adopt(&mut office, &offers, &answers);
        assert_eq!(said.contains("that is 40.00 kWh"), lost_kwh > 0, "{said}");
        let billed = billed_kwh(office, fallen, FIRST_KEY, "2026-11-30T13:00");
        assert_eq!(billed, TRUE_KWH - lost_kwh);
    }
}

#[test]
fn stated_register_is_billed_or_refused_and_never_ignored() {
    let last = Device::first().shows(at("2026-11-30T13:00"));
    let fallen = Device::new("2026-11-30T13:00", 0, 40);
    let mut office = running();
    office.advance("2026-12-02");
    let offers = [fallen.offer(FIRST_KEY, "2026-11-30T15:00")];

    let mistyped = with_last(LastRegister::Stated(WattHours(last.0 * 10)));
    let refusal = review(&office, &offers, &mistyped).unwrap_err();
    assert!(refusal.what.contains("cannot have counted"), "{refusal:?}");

    let mut answers = with_ratio(LastRegister::Stated(last));
    answers.start.insert(MILL, WattHours::ZERO);
    adopt(&mut office, &offers, &answers);

    // No reading has followed yet, so another register takes the place of that one.
    let mut corrected = office.clone();
    let higher = LastRegister::Stated(WattHours(last.0 + 1_000));
    answers.last.insert(MILL, higher);
    adopt(&mut corrected, &offers, &answers);
    let billed = billed_kwh(corrected, fallen, FIRST_KEY, "2026-11-30T15:00");
    assert_eq!(billed, TRUE_KWH + 40);
    let billed = billed_kwh(office, fallen, FIRST_KEY, "2026-11-30T15:00");
    assert_eq!(billed, TRUE_KWH);
}

#[test]
fn loss_within_one_interval_is_estimated_by_the_minute() {
    let mut office = running();
    office.advance("2026-11-30T12:15");
    let mut offer = Device::new("2026-11-30T12:00", 0, 40).offer(FIRST_KEY, "2026-11-30T12:00");
    offer.read_ms = offer.read_ms.plus_millis(6 * 60_000);

    let said = adopt(&mut office, &[offer], &with_ratio(LastRegister::Unknown));
    assert!(said.contains("that is 4.00 kWh"), "{said}");
}

#[test]
fn offer_that_is_older_than_the_latest_reading_changes_no_register() {
    let office = running();
    let answers = with_last(LastRegister::Unknown);
    let known = [Device::first().offer(FIRST_KEY, "2026-11-01")];
    let unasked = review(&office, &known, &Answers::default());
    assert_eq!(unasked.unwrap().actions(), []);
    let refusal = review(&office, &known, &answers).unwrap_err();
    assert!(refusal.what.contains("continues its"), "{refusal:?}");

    let mut other = [Device::new("2026-11-20", 0, 40).offer(SECOND_KEY, "2026-11-29")];
    other[0].is_replaced = true;
    let refusal = review(&office, &other, &answers).unwrap_err();
    assert!(refusal.what.contains("has been read since"), "{refusal:?}");
}

#[test]
fn large_meter_without_a_ratio_is_asked_and_amended_from_its_start() {
    let mut office = listed("mill,1,200kW,,load,interval,,\n");
    office.advance("2026-12-02");
    let mut offers = [Device::first().offer(FIRST_KEY, "2026-12-02")];
    offers[0].ratio = Some(40);
    let mut answers = Answers::default();
    let expected = [Subject::Opening, Subject::Ratio(Some(ratio(40)))];
    assert_eq!(asked(&office, &offers, &answers), expected);

    answers
        .openings
        .insert(MILL, Opening::Stated(WattHours(1_000_000)));
    answers.ratios.insert(MILL, ratio(40));
    assert_eq!(adopt(&mut office, &offers, &answers), "");
    assert_eq!(
        billed_kwh(office, Device::first(), FIRST_KEY, "2026-12-02"),
        TRUE_KWH
    );
}

/// A mill that was listed without a register, and the offer of its device on 2 December.
fn unopened() -> (Office, [GatewayMeter; 1]) {
    let mut office = listed("mill,1,200kW,,load,interval,,40\n");
    office.advance("2026-12-02");
    (office, [Device::first().offer(FIRST_KEY, "2026-12-02")])
}

fn opened_with(opening: Opening) -> Answers {
    let mut answers = Answers::default();
    answers.openings.insert(MILL, opening);
    answers
}

#[test]
fn register_of_another_day_bills_only_the_energy_since_the_start() {
    // The sheet of 14 October is 18 days of 24 kWh behind the start, and the next is 13 ahead.
    for (day, register_wh) in [("2026-10-14", 568_000), ("2026-11-14", 1_312_000)] {
        let (mut office, offers) = unopened();
        let answers = opened_with(Opening::Dated(WattHours(register_wh), at(day)));
        let actions = format!(
            "{:?}",
            review(&office, &offers, &answers).unwrap().actions()
        );
        assert!(actions.contains(&format!("estimated from the register of {day}")));
        assert_eq!(adopt(&mut office, &offers, &answers), "");
        let billed = billed_kwh(office, Device::first(), FIRST_KEY, "2026-12-02");
        assert_eq!(billed, TRUE_KWH, "{day}");
    }

    let (office, offers) = unopened();
    for (day, register_wh) in [("2026-12-01", 1_720_000), ("2026-10-14", 9_000_000)] {
        let answers = opened_with(Opening::Dated(WattHours(register_wh), at(day)));
        let refusal = review(&office, &offers, &answers).unwrap_err();
        assert!(refusal.what.contains("cannot be estimated"), "{refusal:?}");
    }
}

#[test]
fn stored_register_is_proposed_and_another_one_is_doubted() {
    let (office, mut offers) = unopened();
    let stored = WattHours(1_000_000);
    offers[0].stored = vec![
        (at("2026-11-01").start(), stored),
        (at("2026-12-01").start(), WattHours(1_720_000)),
    ];
    let questions = office.at_counter(|park, records| {
        adoption::questions(&offers, &Answers::default(), park, records)
    });
    assert_eq!(questions[0].source, Some(OpeningSource::Stored(stored)));

    for (register_wh, doubts) in [(1_000_000, 0), (999_400, 0), (568_000, 1)] {
        let answers = opened_with(Opening::Stated(WattHours(register_wh)));
        let reviewed = review(&office, &offers, &answers).unwrap();
        assert_eq!(reviewed.doubts().len(), doubts, "{register_wh}");
    }
}

#[test]
fn meter_that_starts_with_a_month_is_adopted_whatever_the_state_of_the_month_before() {
    let device = Device::new("2026-12-01", 1_000_000, 40);
    for (is_approved, day) in [
        (false, "2026-12-04"),
        (true, "2026-12-04"),
        (true, "2026-12-08"),
    ] {
        let mut office = listed("shop,1,20kW,,load,interval,0,1\n");
        office.advance("2026-12-01");
        let list = "participant,building,connection,meter,mode\nmill,1,200kW,load,interval";
        office.import_list(list, "from=2026-12-01T00:00");
        office.advance("2026-12-02");
        if is_approved {
            office.approve(month("2026-11"));
        }

        office.advance(day);
        let mut offer = device.offer(FIRST_KEY, day);
        offer.meter = MeterId(2);
        let mut answers = Answers::default();
        let opening = Opening::Stated(WattHours(1_000_000));
        answers.openings.insert(offer.meter, opening);
        answers.ratios.insert(offer.meter, ratio(40));
        assert_eq!(adopt(&mut office, &[offer], &answers), "", "{day}");

        device.report(&mut office, FIRST_KEY, day, "2027-01-01");
        office.advance("2027-01-02");
        let desk = office.desk();
        // 31 days of 40 kW at 0.80.
        assert_eq!(
            desk.billed(desk.id("mill"), "2026-12"),
            "23,808.00",
            "{day}"
        );
    }
}

/// A mill with a roof on 25 November, and the offers of its load and of its inverter.
fn with_roof() -> (Office, [GatewayMeter; 2], Answers) {
    let rows = "mill,1,200kW,50kW,load,interval,1000,40\nmill,1,200kW,50kW,generation,interval,,\n";
    let mut office = listed(rows);
    office.advance("2026-11-25");
    let load = Device::first().offer(FIRST_KEY, "2026-11-25");
    let key = SigningKey::from_seed(&[SECOND_KEY; 32]).public();
    let register = WattHours(612_345_000);
    let roof = GatewayMeter::new(ROOF, MeterKind::Generation, key, register, load.read_ms);

    let mut answers = Answers::default();
    answers.openings.insert(ROOF, Opening::Unknown);
    (office, [load, roof], answers)
}

#[test]
fn unknown_opening_starts_all_meters_of_its_point_together() {
    let (mut office, offers, answers) = with_roof();
    let alone = review(&office, &offers[1..], &answers).unwrap();
    assert!(
        alone.doubts()[0].kind == DoubtKind::Mistake,
        "{:?}",
        alone.doubts()
    );

    let said = adopt(&mut office, &offers, &answers);
    assert!(
        said.contains("23,040.00 kWh so far are not billed"),
        "{said}"
    );
    let billed = billed_kwh(office, Device::first(), FIRST_KEY, "2026-11-25");
    assert_eq!(billed, TRUE_KWH - 24 * 24 * 40);
}

#[test]
fn plants_own_meter_and_a_device_under_two_ids_stop_a_script() {
    let (office, [load, roof], mut answers) = with_roof();
    answers
        .openings
        .insert(ROOF, Opening::Stated(WattHours(700_000)));
    answers.ratios.insert(ROOF, Ratio::ONE);
    let codes = |kind, register| {
        let plain = GatewayMeter::new(ROOF, kind, roof.key, register, roof.read_ms);
        let reviewed = review(&office, &[load.clone(), plain], &answers).unwrap();
        let stops = reviewed
            .doubts()
            .iter()
            .filter(|doubt| doubt.kind == DoubtKind::Mistake);
        Vec::from_iter(stops.map(|doubt| doubt.code))
    };

    let own = WattHours(900_000);
    assert_eq!(codes(MeterKind::Generation, own), []);
    assert_eq!(codes(MeterKind::Export, own), [DoubtCode::OtherDevice]);
    assert!(codes(MeterKind::Generation, load.register).contains(&DoubtCode::SecondMeter));
}

/// An adoption that raises a doubt, or a similar one that does not.
pub(crate) fn doubtful(code: DoubtCode, is_wrong: bool) -> Result<Reviewed, Refusal> {
    let time = if is_wrong {
        "2026-11-30T12:30"
    } else {
        "2026-11-30T14:00"
    };
    let first = Device::first();
    let mut answers = match code {
        DoubtCode::MeterRestart if is_wrong => with_ratio(LastRegister::Unknown),
        _ => Answers::default(),
    };
    answers.takeovers.insert(MILL);

    let (mut office, offer) = match code {
        DoubtCode::PartialOpening => {
            let (office, offers, mut answers) = with_roof();
            if !is_wrong {
                answers
                    .openings
                    .insert(ROOF, Opening::Stated(WattHours(612_000_000)));
            }
            return review(&office, &offers[1..], &answers);
        }
        DoubtCode::RatioMissing => {
            let connection = if is_wrong { "200kW" } else { "60kW" };
            let office = listed(&format!("mill,1,{connection},,load,interval,1000,\n"));
            (office, first.offer(FIRST_KEY, time))
        }
        DoubtCode::MeterRestart if is_wrong => {
            (running(), Device::new(time, 5, 40).offer(FIRST_KEY, time))
        }
        _ => (running(), first.offer(SECOND_KEY, time)),
    };
    office.advance(time);
    review(&office, &[offer], &answers)
}
