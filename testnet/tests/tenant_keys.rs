//! A new invitation renews a tenant's key, whatever has happened to the old one.

use std::fs;
use std::io::Write as _;
use std::os::unix::fs::PermissionsExt as _;
use std::process::Stdio;

use serde_json::Value;
use wattle_testnet::park::wait_for;

use crate::founding::FoundingFixture;
use crate::patience::PATIENCE;
use crate::tenant::started;

/// Accepts an invitation on the computer `laptop`, in a terminal with some input. The office
/// confirms a key that lasts some days. Returns what the terminal showed.
fn join(park: &FoundingFixture, options: &str, input: &str, days: u32) -> String {
    let invitation = park.done("desk", "invite mill --json").0;
    let invitation: Value = serde_json::from_str(&invitation).unwrap();
    let link = invitation["url"].as_str().unwrap();
    let line = format!("stty cols 200; exec wattle --data-dir laptop login '{link}' {options}");
    let screen = park.path("screen");
    let mut terminal = park
        .beside("script")
        .args(["--quiet", "--return", "--command", &line, "/dev/null"])
        .stdin(Stdio::piped())
        .stdout(fs::File::create(&screen).unwrap())
        .spawn()
        .expect("script is installed (apt install bsdutils)");
    let mut keyboard = terminal.stdin.take().unwrap();
    keyboard.write_all(input.as_bytes()).unwrap();

    let shown = || fs::read_to_string(&screen).unwrap();
    let code = wait_for("a code", PATIENCE, || {
        let has_ended = terminal.try_wait().unwrap().is_some();
        let text = shown();
        let code = text
            .split_once("by phone: ")
            .and_then(|(_, rest)| rest.get(..7));
        let code = code.map(|code| code.replace(' ', ""));
        Ok((has_ended || code.is_some()).then_some(code))
    });
    if let Some(code) = code.unwrap() {
        park.done("desk", &format!("invite mill --code {code} --days {days}"));
    }
    assert!(terminal.wait().unwrap().success(), "{}", shown());
    shown()
}

fn status(park: &FoundingFixture, options: &str) -> Value {
    serde_json::from_str(&park.done("laptop", &format!("status --json {options}")).0).unwrap()
}

fn refusal(park: &FoundingFixture, line: &str) -> String {
    let output = park.run("laptop", line);
    assert!(!output.status.success(), "{line}");
    String::from_utf8(output.stderr).unwrap()
}

fn old_keys(park: &FoundingFixture) -> usize {
    let names = fs::read_dir(park.path("laptop")).unwrap().flatten();
    let is_old = |name: &fs::DirEntry| name.file_name().to_string_lossy().contains(".old-");
    names.filter(is_old).count()
}

#[test]
fn key_is_renewed_after_its_expiry_and_from_35_days_before() {
    let (park, _, advance) = started();
    let renew = |days| join(&park, "--no-passphrase", "", days);
    let is_warned = || park.done("laptop", "status").0.contains("Your key expires");

    renew(1);
    let first = status(&park, "")["key"].clone();
    advance("2027-03-02T01:00");
    assert!(refusal(&park, "status").contains("wattle login LINK"));

    renew(36);
    let second = status(&park, "")["key"].clone();
    assert_ne!(first, second);
    assert!(!is_warned());
    assert!(renew(365).contains("keeps it"));

    advance("2027-03-03T02:00");
    assert!(is_warned());
    renew(365);
    assert_ne!(status(&park, "")["key"], second);
    assert!(!is_warned());
    park.done("laptop", "buy 1kWh --price 0.3");
    assert_eq!(old_keys(&park), 2);
}

#[test]
fn forgotten_passphrase_and_second_computer_lead_to_an_invitation() {
    let (park, _, _advance) = started();
    for name in ["forgotten", "remembered"] {
        fs::write(park.path(name), format!("the {name} sentence")).unwrap();
        fs::set_permissions(park.path(name), fs::Permissions::from_mode(0o600)).unwrap();
    }

    join(&park, "--passphrase-file forgotten", "", 365);
    let options = "--passphrase-file remembered";
    assert!(refusal(&park, &format!("status {options}")).contains("wattle login LINK"));
    assert!(join(&park, options, "y\n", 365).contains("revoke"));
    assert_eq!(status(&park, options)["participant"]["name"], "mill");
    assert_eq!(old_keys(&park), 1);

    park.done("robot", "key new --no-passphrase");
    let limits = "--order-energy 1kWh --day-energy 1kWh --day-money 1 --until 2027-03-02T00:00";
    let delegation = format!("delegate add --key-file robot/key.pem {limits}");
    for line in ["key rotate", &delegation] {
        let said = refusal(&park, &format!("{line} {options}"));
        assert!(said.contains("wattle login LINK"), "{said}");
    }
    let said = refusal(&park, &format!("invite {options}"));
    assert!(said.contains("ask the park office"), "{said}");
}
