//! A battery that is commanded during each interval, against the backtest of the same week.

use std::f64::consts::PI;

use wattle_agent::controller::{Controller, History};
use wattle_agent::plan;
use wattle_agent::setpoint::Setpoint;
use wattle_agent::site::{ServedMeter, SiteOptions, Supply, UsableRange};
use wattle_agent::steering::Steering;

use super::*;

const LEARNED: usize = 28 * 96;
const WEEK: usize = 7 * 96;
const FIRST: DeliveryInterval = DeliveryInterval(JULY.0 - LEARNED as u64);
const DEMAND_CNY_PER_KW: f64 = 40.0;

/// A factory with a roof of 500 kW and a battery of 500 kWh. Its curves have a value each minute.
struct Factory {
    load_w: Vec<f64>,
    sun_w: Vec<f64>,
    site: Site,
    prices: Prices,
}

/// The energy and the highest import of a week, at the main meter.
#[derive(Default)]
struct Bill {
    energy_cny: f64,
    peak_wh: f64,
}

fn cny_per_kwh(interval: usize) -> f64 {
    match interval % 96 / 4 {
        8..11 | 18..21 => 1.16,
        6..22 => 0.68,
        _ => 0.32,
    }
}

impl Bill {
    fn add(&mut self, interval: usize, import_wh: f64) {
        let price = if import_wh > 0.0 {
            cny_per_kwh(interval)
        } else {
            0.3
        };
        self.energy_cny += price * import_wh / 1e3;
        self.peak_wh = self.peak_wh.max(import_wh);
    }

    /// A week bears its share of the month's demand charge.
    fn total(&self) -> f64 {
        self.energy_cny + DEMAND_CNY_PER_KW * self.peak_wh / 250.0 * 7.0 / 31.0
    }
}

/// Noise with a standard deviation of one, which keeps a share of its value each minute.
fn noise(mut seed: u64, memory: f64) -> impl Iterator<Item = f64> {
    let mut value = 0.0;
    std::iter::repeat_with(move || {
        seed = seed.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
        let uniform = (seed >> 40) as f64 / f64::from(1 << 24) - 0.5;
        value = memory * value + (12.0 * (1.0 - memory * memory)).sqrt() * uniform;
        value
    })
}

/// The readings of the first intervals of a curve.
fn readings(watts: &[f64], intervals: usize) -> Series {
    let energy = |minutes: &[f64]| (minutes.iter().sum::<f64>() / 60.0) as i64;
    series(FIRST, watts.chunks(15).take(intervals).map(energy))
}

impl Factory {
    fn new(seed: u64, is_cloudy: bool) -> Factory {
        let minutes = 0..15 * (LEARNED + WEEK);
        let load = |(minute, noise): (usize, f64)| {
            let is_open = (minute / 1_440 + 2) % 7 < 6 && (8..20).contains(&(minute / 60 % 24));
            (1.0 + 0.06 * noise) * if is_open { 550e3 } else { 250e3 }
        };
        let sun = |(minute, noise): (usize, f64)| {
            let clear = 400e3
                * (PI * ((minute % 1_440) as f64 / 720.0 - 0.5))
                    .sin()
                    .max(0.0);
            let has_clouds = if minute < 15 * LEARNED {
                minute / 1_440 % 3 == 1
            } else {
                is_cloudy
            };
            clear
                * if has_clouds {
                    (0.4 + 0.25 * noise).clamp(0.05, 1.0)
                } else {
                    1.0
                }
        };

        let mut options = SiteOptions::new(WattHours(500_000), 250_000, 9_000);
        options.usable = UsableRange::GATEWAY_DEFAULT;
        options.demand_charge = Some(Money((DEMAND_CNY_PER_KW * 1e9) as i64));
        options.connection_watts = Some(1_000_000);
        let rate = |at: DeliveryInterval| {
            let buy = Price((cny_per_kwh((at.0 - FIRST.0) as usize) * 1e6) as i64);
            Some(Rate {
                buy,
                sell: Price(300_000),
            })
        };

        Factory {
            load_w: minutes.clone().zip(noise(seed, 0.97)).map(load).collect(),
            sun_w: minutes.zip(noise(!seed, 0.97)).map(sun).collect(),
            site: options
                .site(&Supply::new(ServedMeter::Point, WattHours(0)))
                .unwrap(),
            prices: Prices::by(FIRST, JULY.plus(2 * WEEK as u64), rate).unwrap(),
        }
    }

    fn net_w(&self, minute: usize) -> f64 {
        self.load_w[minute] - self.sun_w[minute]
    }

    fn backtest(&self, strategy: Strategy) -> Bill {
        let [load, sun] = [&self.load_w, &self.sun_w].map(|it| readings(it, LEARNED + WEEK));
        let days = days();
        let mut test = Backtest::new(
            &self.site,
            &load,
            &self.prices,
            &days,
            JULY..JULY.plus(WEEK as u64),
        );
        test.sun = Some(&sun);

        let mut bill = Bill::default();
        test.run_observed(strategy, &mut |done| {
            let net = load.get(done.interval).unwrap().0 - sun.get(done.interval).unwrap().0;
            bill.add(
                (done.interval.0 - FIRST.0) as usize,
                (net + done.taken.0) as f64,
            );
        })
        .unwrap();
        bill
    }

    /// Plans each interval and commands the battery every few minutes. A command knows the load of
    /// the minute before it, and the charge in whole percent.
    fn operate(&self, period: usize) -> Bill {
        let [load, sun] = [&self.load_w, &self.sun_w].map(|it| readings(it, LEARNED + WEEK));
        let history = History {
            load: &load,
            sun: Some(&sun),
            weather: None,
            prices: &self.prices,
            days: &days(),
        };
        let mut controller = Controller::new(&self.site, history);
        let mut steering = Steering::default();
        let mut bill = Bill::default();

        let one_way = 0.9_f64.sqrt();
        let shown = |held: f64| WattHours((held / 5e3).round() as i64 * 5_000);
        let mut held = 225e3;
        let mut battery_w = 0.0;
        for interval in LEARNED..LEARNED + WEEK {
            let now = FIRST.plus(interval as u64);
            let outlook = controller.outlook(now).unwrap();
            let situation = outlook.situation(shown(held), WattHours(bill.peak_wh as i64));
            let setpoint = plan::setpoints(&self.site, &situation).unwrap()[0];

            let mut import_wh = 0.0;
            for minute in 15 * interval..15 * (interval + 1) {
                if minute % period == 0 {
                    let grid_w = self.net_w(minute - 1) + battery_w;
                    steering.measure(
                        FIRST.start().plus_millis(60_000 * minute as u64),
                        grid_w as i64,
                        battery_w as i64,
                    );
                    battery_w = steering.power(&self.site, &setpoint, shown(held)) as f64;
                }
                let taken = (battery_w / 60.0).clamp(-held * one_way, (450e3 - held) / one_way);
                held += if taken > 0.0 {
                    taken * one_way
                } else {
                    taken / one_way
                };
                import_wh += self.net_w(minute) / 60.0 + taken;
            }
            bill.add(interval, import_wh);
        }
        bill
    }
}

#[test]
fn operation_delivers_nine_tenths_of_the_backtest() {
    for (weather, is_cloudy) in [("cloudy", true), ("sunny", false)] {
        let factory = Factory::new(1, is_cloudy);
        let without = factory.backtest(Strategy::Nothing).total();
        let promised = without - factory.backtest(Strategy::Agent).total();
        assert!(promised > 0.05 * without, "{promised} of {without}");

        for period in [1, 5] {
            let share = (without - factory.operate(period).total()) / promised;
            println!("{weather}, a command every {period} min: {share:.2} of {promised:.0} CNY");
            assert!(share >= 0.9);
        }
    }
}

#[test]
fn command_reaches_the_charge_in_the_time_that_is_left() {
    // 4.5 kWh are missing, which takes 5 kWh. The battery has 40 kW.
    let setpoint = Setpoint {
        fill_up_to: WattHours(100_000),
        ..Setpoint::IDLE
    };
    for (minute, expected_w) in [(0, 20_000), (5, 30_000), (10, 40_000)] {
        let mut steering = Steering::default();
        steering.measure(JULY.start().plus_millis(minute * 60_000), 10_000, 0);
        assert_eq!(
            steering.power(&site(), &setpoint, WattHours(95_500)),
            expected_w
        );
    }
}

#[test]
fn command_makes_up_for_an_import_above_the_limit() {
    // Five minutes at 120 kW leave 90 kW for the other ten, under a limit of 100 kW.
    let setpoint = Setpoint {
        import_most: Some(WattHours(25_000)),
        ..Setpoint::IDLE
    };
    let mut steering = Steering::default();
    for minute in [0, 5] {
        steering.measure(JULY.start().plus_millis(minute * 60_000), 120_000, 0);
    }

    let watts = steering.power(&site(), &setpoint, WattHours(50_000));
    assert!((watts + 30_000).abs() < 10, "{watts}");
}
