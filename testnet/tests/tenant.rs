//! A tenant's everyday commands against a real node. Park time starts on 28 February 2027 at 23:00.

use std::fs;

use serde_json::{Value, json};
use wattle_testnet::park::wait_for;

use crate::founding::{FoundingFixture, at_month_end, starting_at};
use crate::patience::PATIENCE;

/// 1 March 2027, 11:00 in Shanghai: day 20,878 since 1970, at 03:00 UTC.
const ELEVEN: u64 = 20_878 * 96 + 12;

/// Registers the tenant `mill` with point 2. Point 1 belongs to someone else.
fn register(park: &FoundingFixture, url: &str) {
    let key = park.done("mill", "key new --no-passphrase").0;
    for line in [
        &format!("login {url}"),
        "registrar start --fee 10",
        "registrar participant shop",
        "registrar participant mill",
        &format!("registrar key add {key} --tenant mill"),
        "registrar point --participant shop --building 1 --connection 1MW",
        "registrar point --participant mill --building 1 --connection 1MW --generation 1MW",
        "treasurer deposit --participant mill --amount 1000 --reference a",
    ] {
        park.done("desk", line);
    }
    park.done("mill", &format!("login {url}"));
}

/// A park with the tenant `mill`, the address of its node, and a function that sets its clock.
pub(crate) fn started() -> (FoundingFixture, String, impl Fn(&str)) {
    let (mut park, advance, _) = starting_at("2027-02-28T23:30", "2027-02-28T23:00");
    let address = park.start();
    register(&park, &format!("http://{address}"));
    (park, address, advance)
}

#[track_caller]
pub(crate) fn ask(park: &FoundingFixture, line: &str) -> Value {
    serde_json::from_str(&park.done("mill", &format!("{line} --json")).0).unwrap()
}

pub(crate) fn code(park: &FoundingFixture, line: &str) -> i32 {
    park.run("mill", line).status.code().unwrap()
}

/// Returns the open orders, and cancels them.
fn take_orders(park: &FoundingFixture) -> Vec<Value> {
    let open = ask(park, "orders");
    let open = open["orders"].as_array().unwrap();
    let ids: Vec<_> = open
        .iter()
        .map(|it| it["order"].as_str().unwrap())
        .collect();
    ask(park, &format!("cancel {}", ids.join(" ")));
    let fields = ["point", "interval", "side", "quantity", "limit"];
    open.iter()
        .map(|it| json!(fields.map(|field| &it[field])))
        .collect()
}

#[test]
fn tenant_trades_without_naming_the_node_or_the_point() {
    let (mut park, advance) = at_month_end();
    park.copy(&["node-1.crt"]);
    let url = format!("https://{}", park.start());
    register(&park, &url);

    // 20,000 Wh = 8 × 1,667 + 4 × 1,666.
    ask(
        &park,
        "sell 20kWh --price 0.55 --at 2027-03-01T11:00-14:00 --fill-or-kill",
    );
    let sold = |n| {
        json!([
            2,
            ELEVEN + n,
            "sell",
            if n < 8 { 1667 } else { 1666 },
            550_000
        ])
    };
    assert_eq!(take_orders(&park), (0..12).map(sold).collect::<Vec<_>>());
    for line in [
        "buy 5度 --price 30分 --at 明天11:00-11:30 --per-interval",
        "buy 10kWh --price 0.3 --at 明天11:00 --intervals 2",
    ] {
        ask(&park, line);
        let bought = [ELEVEN, ELEVEN + 1].map(|at| json!([2, at, "buy", 5000, 300_000]));
        assert_eq!(take_orders(&park), bought);
    }
    ask(
        &park,
        "buy 5kWh --per-interval --price 0.3 --at 明天23:45 --intervals 2",
    );
    let overnight = [ELEVEN + 51, ELEVEN + 52].map(|at| json!([2, at, "buy", 5000, 300_000]));
    assert_eq!(take_orders(&park), overnight);
    assert_eq!(code(&park, "buy 3Wh --price 0.3 --at 明天11:00-12:00"), 2);
    let buy = "buy 1kWh --price 0.1 --dry-run";
    assert_eq!(ask(&park, buy)["orders"][0]["interval"], ELEVEN - 46);
    assert_eq!(ask(&park, "status")["open_orders"], 0);

    park.done("agent", "key new --no-passphrase");
    let limits = "--order-energy 1kWh --day-energy 1kWh --day-money 1 --until 2027-03-02T00:00";
    ask(
        &park,
        &format!("delegate add --key-file agent/key.pem {limits}"),
    );
    ask(&park, "buy 1kWh --price 0.1 --key agent/key.pem");

    // A second point makes the choice ambiguous until the first one is closed.
    park.done(
        "desk",
        "registrar point --participant shop --building 2 --connection 1MW",
    );
    take_orders(&park);
    park.done(
        "desk",
        "registrar point --participant mill --building 2 --connection 1MW",
    );
    let ambiguous = park.run("mill", buy);
    assert_eq!(ambiguous.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&ambiguous.stderr).contains("--point 2, --point 4"));
    park.done(
        "desk",
        "registrar point-end --point 2 --from 2027-02-28T23:45",
    );
    advance("2027-02-28T23:30");
    assert_eq!(ask(&park, buy)["orders"][0]["point"], 4);
}

#[test]
fn tenant_login_is_saved_only_on_success_and_can_be_overridden() {
    let (mut park, _) = at_month_end();
    let (mut other, _) = at_month_end();
    park.copy(&["node-1.crt"]);
    let url = format!("https://{}", park.start());
    let foreign = format!("http://{}", other.start());
    assert_eq!(code(&park, "status"), 2);
    ask(&park, &format!("login {url} --ca desk/authority.crt"));
    assert_eq!(code(&park, &format!("login {foreign}")), 1);
    assert_eq!(code(&park, &format!("status --url {foreign}")), 1);
    // The saved CA path also works from another working directory.
    other.done(park.path("mill").to_str().unwrap(), "status");
    fs::remove_file(park.path("desk/authority.crt")).unwrap();
    assert_eq!(code(&park, "status"), 0);
    fs::remove_file(park.path("mill/login-ca.crt")).unwrap();
    assert_eq!(code(&park, "status"), 2);

    fs::write(park.path("mill/login.toml"), "[").unwrap();
    assert_eq!((code(&park, "status"), code(&park, "outbox list")), (2, 0));
    ask(&park, &format!("login {url}"));
    assert_eq!(code(&park, "status"), 0);
}

#[test]
fn tenant_sees_the_effective_weekly_schedule() {
    let (mut park, _) = at_month_end();
    let url = format!("http://{}", park.start());
    register(&park, &url);
    let file = "entries = ['wed 12:00-24:00 leave', 'mon-fri,sun 08:00-18:00 enroll bid=0.6']";
    fs::write(park.path("week.toml"), file).unwrap();
    ask(&park, "pool set --enroll --ask-limit 0.45");
    ask(&park, "pool schedule --file week.toml");
    let entry = |days: u8, from: u8, until: u8, bid: Option<u32>| {
        json!({"weekdays": days, "from_quarter": from, "until_quarter": until,
            "enrolled": bid.is_some(), "ask_limit": 0, "bid_limit": bid})
    };
    let week = [
        entry(0b101_1011, 32, 72, Some(600_000)),
        entry(0b100, 32, 48, Some(600_000)),
        entry(0b100, 48, 96, None),
    ];
    let expected = json!([{"point": 2, "enrolled": true, "ask_limit": 450_000,
        "bid_limit": null, "schedule": week}]);
    assert_eq!(ask(&park, "pool show")["points"], expected);
    let text = park.done("mill", "pool show --lang en").0;
    assert!(text.contains("Mon-Tue,Thu-Fri,Sun 08:00-18:00"), "{text}");
    assert_eq!(code(&park, "pool show --point 1"), 2);
    assert_ne!(code(&park, "pool show --participant shop"), 0);
    ask(&park, "pool schedule --clear");
    assert_eq!(ask(&park, "pool show")["points"][0]["schedule"], json!([]));
}

#[test]
fn tenant_sees_the_display_name_and_verification_keeps_the_signed_name() {
    const NAME: &str = "临港园区";
    let (mut park, advance) = at_month_end();
    let init = format!("park init --node node/node.json --no-passphrase --name {NAME}");
    assert!(park.done("new", &init).0.contains("wattle/park/"));
    // The file that `park init` writes also names a park that was created without one.
    fs::copy(
        park.path("new/display-name"),
        park.path("node/display-name"),
    )
    .unwrap();
    let url = format!("http://{}", park.start());
    register(&park, &url);
    advance("2027-03-01T02:00");
    let is_approved = || park.run("desk", "billing approve --yes").status.success();
    wait_for("approval", PATIENCE, || Ok(is_approved().then_some(()))).unwrap();
    advance("2027-03-08T00:01");
    let is_billed = || Ok((code(&park, "bill") == 0).then_some(()));
    wait_for("the bill", PATIENCE, is_billed).unwrap();
    for line in ["status", "bill", "statement --format html", "park list"] {
        assert!(park.done("mill", line).0.contains(NAME), "{line}");
    }
    let request = ureq::get(&url).config().proxy(None).build();
    let page = request.call().unwrap().body_mut().read_to_string().unwrap();
    assert!(page.contains(NAME));
    assert_eq!(ask(&park, "bill")["park"], "park");
    let days = ask(&park, "usage --month 2027-02")["days"].take();
    assert_eq!(days.as_array().unwrap().len(), 1);
    ask(&park, "statement explain --interval 2027-02-28T23:30");

    let key = park.done("regulator", "key new --no-passphrase").0;
    park.done("desk", &format!("registrar key add {key} --role regulator"));
    park.done("regulator", &format!("login {url}"));
    park.done("regulator", "export --out own-export");
    assert_ne!(code(&park, "export --out refused"), 0);
    park.done("desk", "export --out export");
    let verdict = ask(
        &park,
        "verify export --policy desk/policy --report report.html",
    );
    assert!(verdict.to_string().contains("wattle/park/"), "{verdict}");
    assert!(
        !fs::read_to_string(park.path("report.html"))
            .unwrap()
            .contains(NAME)
    );
    assert_eq!(code(&park, "verify export --policy new/policy"), 5);
}
