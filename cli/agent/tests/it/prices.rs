use super::*;

#[test]
fn expected_price_is_the_mean_of_days_of_the_same_type() {
    let days = days();
    // `JULY` is a Wednesday. Energy costs 1, 2, 3 and so on, the further back the day lies.
    let back = |before: DeliveryInterval| (JULY.0 - before.0) / DeliveryInterval::PER_DAY;
    let known = |most: u64| {
        move |before: DeliveryInterval| (back(before) <= most).then(|| Price(back(before) as i64))
    };
    let price = |interval, most| expected_price(interval, &days, known(most));
    // Tuesday and Monday, then Friday and Thursday.
    assert_eq!(price(JULY, 2), Some(Price(1)));
    assert_eq!(price(JULY, 6), Some(Price((1 + 2 + 5 + 6) / 4)));
    // A Sunday is estimated only from Sundays, and there is none in the last two days.
    let sunday = JULY.plus(4 * DeliveryInterval::PER_DAY);
    let known_until_july = |most| {
        let known = known(most);
        expected_price(sunday, &days, |before| {
            (before < JULY).then(|| known(before))?
        })
    };
    assert_eq!(known_until_july(2), None);
    assert_eq!(known_until_july(10), Some(Price((3 + 10) / 2)));
    let greatest = expected_price(JULY, &days, |_| Some(Price(i64::MAX)));
    assert_eq!(greatest, Some(Price(i64::MAX)));
}

#[test]
fn decisions_use_expected_prices_and_bills_use_actual_ones() {
    let week = 7 * DeliveryInterval::PER_DAY;
    let load = series(JULY, vec![5_000; 2 * week as usize]);
    let is_night = |interval: DeliveryInterval| (interval.0 - JULY.0) % 96 < 48;
    let prices = |is_cheap: &dyn Fn(DeliveryInterval) -> bool| {
        let rate = |interval| {
            let buy = Price(if is_cheap(interval) { 300_000 } else { 900_000 });
            let sell = Price::ZERO;
            Some(Rate { buy, sell })
        };
        Prices::by(JULY, JULY.plus(2 * week), rate).unwrap()
    };
    let truth = prices(&is_night);
    let wrong = prices(&|interval| !is_night(interval));
    let site = site();
    let days = days();
    let stretch = JULY.plus(week)..JULY.plus(2 * week);
    let mut test = Backtest::new(&site, &load, &truth, &days, stretch);
    let cost = |test: &Backtest<'_>, strategy| {
        let months = test.run(strategy).unwrap();
        months.iter().map(|month| month.cost().0).sum::<i64>()
    };
    let ways = [Strategy::Clock, Strategy::Agent, Strategy::Foresight];
    let nothing = cost(&test, Strategy::Nothing);
    let known = ways.map(|way| cost(&test, way));
    assert!(known.iter().all(|cost| *cost < nothing), "{known:?}");
    test.expected = Some(&wrong);
    let [clock, agent, foresight] = ways.map(|way| cost(&test, way));
    // With wrong expectations, both charge when energy is expensive.
    assert!(clock > nothing && agent > nothing, "{clock} {agent}");
    assert_eq!(foresight, known[2]);
}
