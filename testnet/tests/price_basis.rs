//! Each source of prices on each command and page that shows an amount.

use serde_json::Value;
use wattle_testnet::park::wait_for;

use crate::founding::{FoundingFixture, starting_with};
use crate::patience::PATIENCE;
use crate::session::Session;

const ORDER: &str = "buy 10kWh --at 14:00-15:00 --dry-run --key desk/tenant-1.pem";
const OFFLINE_DRAFT: &str = "billing draft --export desk/export --policy desk/policy";

/// A running park on the tenth of its first month, whose tenant has a reading and a plant.
struct Park {
    fixture: FoundingFixture,
    url: String,
    month: &'static str,
    advance: Box<dyn Fn(&str)>,
}

impl Park {
    fn start(province: &str, month: &'static str) -> Park {
        let options = format!("--province {province} --first-interval {month}-10T08:00 --yes");
        let (mut fixture, advance, _) = starting_with(&options, &format!("{month}-10T07:00"));
        let url = format!("http://{}", fixture.start());
        let park = Park {
            fixture,
            url,
            month,
            advance: Box::new(advance),
        };

        park.said("registrar start");
        for name in ["mill", "shop"] {
            park.said(&format!("registrar participant {name}"));
            park.said(&format!(
                "registrar point --participant {name} --building 1 --generation 50kW \
                 --connection 1MW"
            ));
        }
        let key = |options: &str| park.done(&format!("key new --no-passphrase {options}")).0;
        park.said(&format!(
            "registrar key add {} --tenant mill",
            key("--key desk/tenant-1.pem")
        ));
        park.said(&format!(
            "metering install --point 1 --kind load --rated 1MW --register 0Wh --meter-key {}",
            key("--meter 1")
        ));
        park.said("treasurer deposit --participant mill --amount 1000 --reference R1 --yes");

        (park.advance)(&format!("{month}-10T11:01"));
        park.said(&format!(
            "metering read --automatic --meter 1 --register 100kWh --at {month}-10T11:00"
        ));
        let lines = [
            "bill --draft --key desk/tenant-1.pem",
            "export --out desk/export --key desk/regulator.pem",
            &format!("{OFFLINE_DRAFT} --participant mill"),
        ];
        let is_drafted = || Ok(lines.iter().all(|line| park.succeeds(line)).then_some(()));
        wait_for("the drafts", PATIENCE, is_drafted).unwrap();
        park
    }

    fn succeeds(&self, line: &str) -> bool {
        let line = format!("{line} --url {}", self.url);
        self.fixture.run("desk", &line).status.success()
    }

    #[track_caller]
    fn done(&self, line: &str) -> (String, String) {
        self.fixture
            .done("desk", &format!("{line} --url {}", self.url))
    }

    /// Both outputs of a command, on one line.
    #[track_caller]
    fn said(&self, line: &str) -> String {
        let (told, noted) = self.done(line);
        Vec::from_iter(format!("{told} {noted}").split_whitespace()).join(" ")
    }

    /// Some pages as the holder of a key sees them, by their paths.
    fn pages(&self, key: &str, paths: &[String]) -> Vec<(String, String)> {
        let link = self.done(&format!("open --print --key desk/{key}.pem")).0;
        let session = Session::open(link.trim());
        let page = |path: &String| (path.clone(), session.page(path));
        paths.iter().map(page).collect()
    }

    /// What each surface says, by its name.
    fn surfaces(&self) -> Vec<(String, String)> {
        let tenant = "--key desk/tenant-1.pem";
        let commands = [
            format!("{ORDER} --price 0.50"),
            format!("contract offer --buyer shop --price 0.55 --dry-run {tenant}"),
            format!("status {tenant}"),
            format!("bill --draft {tenant}"),
            format!("billing draft {tenant}"),
            "billing draft --key desk/treasurer.pem".to_owned(),
            "billing draft --key desk/treasurer.pem --participant mill".to_owned(),
            OFFLINE_DRAFT.to_owned(),
            "doctor".to_owned(),
        ];
        let mut all = Vec::from_iter(commands.map(|line| (line.clone(), self.said(&line))));

        let month = self.month;
        let paths: [&str; 5] = [
            "",
            "/energy",
            "/trade",
            &format!("/bills/{month}"),
            &format!(
                "/order?point=1&side=buy&day={month}-10&from=56&until=60&quantity=10&limit=0.5"
            ),
        ];
        all.extend(self.pages(
            "tenant-1",
            &paths.map(|path| format!("/participants/1{path}")),
        ));
        all.extend(self.pages("treasurer", &[format!("/office/draft?month={month}")]));
        all
    }

    /// What `doctor` says, on one line. It fails once the meter has been silent for days.
    fn diagnosis(&self) -> String {
        let output = self
            .fixture
            .run("desk", &format!("doctor --url {}", self.url));
        Vec::from_iter(String::from_utf8_lossy(&output.stdout).split_whitespace()).join(" ")
    }

    /// Runs the last command for prices that `doctor` prints, which is for the earliest month.
    fn follow_doctor(&self) {
        let said = self.diagnosis();
        let start = said.rfind("registrar tariff set").unwrap();
        let remedy = &said[start..start + said[start..].find("TEXT").unwrap()];
        let remedy = remedy
            .replace("HOURS", "valley0:00-8:00,peak16:00-22:00")
            .replace("PRICES", "peak=1.1,flat=0.7,valley=0.4");
        self.said(&format!("{remedy} bill --yes"));
    }

    /// Checks that every surface has the sentence, or else that none doubts the prices.
    #[track_caller]
    fn assert_says(&self, basis: &str, sentence: Option<&str>) {
        for (surface, text) in self.surfaces() {
            match sentence {
                Some(sentence) => assert!(text.contains(sentence), "{surface}: {text}"),
                None => assert!(
                    !text.contains("and amounts are provisional"),
                    "{surface}: {text}"
                ),
            }
        }

        self.assert_basis(basis);
    }

    /// Checks the JSON, and whether a script can order at the pool's price.
    #[track_caller]
    fn assert_basis(&self, basis: &str) {
        let status = self.done("status --json --key desk/tenant-1.pem").0;
        let status: Value = serde_json::from_str(&status).unwrap();
        assert_eq!(status["prices"]["basis"], basis);

        let order = ORDER.replace("--dry-run", "--price pool");
        assert_eq!(self.succeeds(&order), basis != "unstated");
        assert_eq!(
            self.succeeds(&format!("{order} --yes")),
            basis != "unstated"
        );
        assert!(self.succeeds(&order.replace("pool", "0.5")));
    }
}

#[test]
fn this_months_prices_are_not_mentioned() {
    Park::start("shanghai", "2026-10").assert_says("current", None);
}

#[test]
fn earlier_prices_are_named_everywhere_and_stop_nothing() {
    let sentence = "The prices of 2027-02 are not entered yet, so those of 2026-10 apply, and \
        amounts are provisional.";
    Park::start("jiangsu", "2027-02").assert_says("earlier", Some(sentence));
}

#[test]
fn assumed_prices_are_named_everywhere_and_stop_an_order_at_the_pools_price() {
    let sentence = "Nobody has stated the prices of 2027-02, so assumed ones apply, and amounts \
        are provisional.";
    Park::start("anhui", "2027-02").assert_says("unstated", Some(sentence));
}

#[test]
fn another_provinces_prices_are_named_everywhere_until_the_doctors_remedy_is_followed() {
    let park = Park::start("shaanxi", "2027-02");
    let sentence = "Nobody has stated the hours and prices of 2027-02";
    park.assert_says("unstated", Some(sentence));

    park.follow_doctor();
    park.assert_basis("current");
    assert!(!park.said("doctor").contains("tariff 1"));
}

#[test]
fn doctor_also_states_the_prices_of_an_ended_month_that_is_not_approved() {
    let park = Park::start("shaanxi", "2027-02");
    (park.advance)("2027-03-01T09:00");
    let sentence = "Nobody has stated the hours and prices of 2027-02";
    let is_named = || Ok(park.diagnosis().contains(sentence).then_some(()));
    wait_for("the ended month", PATIENCE, is_named).unwrap();

    park.follow_doctor();
    assert!(!park.diagnosis().contains("Nobody has stated"));
}
