//! The commands for browser keys, their deposits and identifiers, in a park without rule sets. Key
//! files take the place of the browsers.

use serde_json::{Value, json};
use wattle_client::{Client, keyfile};
use wattle_defaults::browser;
use wattle_formats::browser::{BrowserGrant, BrowserTerms, browser_key_message};
use wattle_formats::event::{Action, EventBody, SignedEvent};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::ParticipantId;
use wattle_testnet::keyring::Signer;

use crate::patience::PATIENCE;
use crate::small_park::SmallPark;

const CLERK: [u8; 32] = [80; 32];
const PHONE: [u8; 32] = [81; 32];

struct Office(SmallPark, Client);

impl Office {
    /// An office browser with the default terms, which has invited a phone for participant 3.
    fn started() -> Office {
        let small = SmallPark::legacy(1, 42);
        let [registrar, treasurer] =
            [Signer::Registrar, Signer::Treasurer].map(|it| small.keyring.seed(&it));
        for (name, seed) in [
            ("registrar", registrar),
            ("treasurer", treasurer),
            ("clerk", CLERK),
            ("phone", PHONE),
        ] {
            keyfile::write(&small.folder.path().join(name), &seed, None).unwrap();
        }
        let client = Client::new(&[small.park.nodes()[0].url().to_owned()]).unwrap();
        let prices = small.registry().price_range();
        let now = small.park.now();
        let office = Office(small, client);
        let terms = browser::registrar(prices, now);
        office.grant(registrar, CLERK, None, terms.clone());
        office.grant(treasurer, CLERK, None, browser::treasurer(prices, now));
        office.grant(
            CLERK,
            PHONE,
            Some(ParticipantId(3)),
            terms.ceiling.unwrap().terms(now),
        );
        office
    }

    fn grant(
        &self,
        signer: [u8; 32],
        seed: [u8; 32],
        participant: Option<ParticipantId>,
        terms: BrowserTerms,
    ) {
        let [signer, new] = [signer, seed].map(|seed| SigningKey::from_seed(&seed));
        let park = self.0.registry().park;
        let key = new.public();
        let proof = new.sign(&browser_key_message(&park, &key, participant));
        let body = EventBody {
            version: 0,
            author: signer.public(),
            sequence: self.1.key(&signer.public()).unwrap().next_sequence,
            issued_at: self.0.park.now(),
            action: Action::GrantBrowserKey(Box::new(BrowserGrant {
                key,
                participant,
                label: "device".into(),
                terms,
                proof,
            })),
        };
        self.1
            .submit(&SignedEvent::sign(&park, &body, &signer), PATIENCE)
            .unwrap();
        assert!(self.1.key(&key).is_ok());
    }

    #[track_caller]
    fn json(&self, key: &str, line: &str) -> Value {
        let output = self.0.run(key, &format!("--json {line}"));
        assert!(output.status.success(), "{line}: {output:?}");
        serde_json::from_slice(&output.stdout).unwrap()
    }

    fn exit(&self, key: &str, line: &str) -> i32 {
        self.0.run(key, line).status.code().unwrap()
    }
}

#[test]
fn the_treasurer_confirms_or_reverses_browser_deposits() {
    let office = Office::started();
    let deposits = |key| office.json(key, "treasurer deposits list")["deposits"].clone();
    office.json("registrar", "registrar participant mill");
    for amount in [60, 900, 40] {
        office.json(
            "clerk",
            &format!(
                "treasurer deposit --participant mill --amount {amount} --reference B{amount}"
            ),
        );
    }
    assert_eq!(deposits("phone"), json!([]));
    let payout = "treasurer withdraw --participant mill --amount 100 --reference R";
    for (key, code) in [("clerk", 100), ("treasurer", 707)] {
        let output = office.0.run(key, &format!("--json {payout}"));
        assert_eq!(
            serde_json::from_slice::<Value>(&output.stdout).unwrap()["items"][0]["code"],
            code
        );
    }
    // Without a terminal, the item is only listed.
    let waiting = deposits("treasurer");
    let item = office.json("treasurer", "sign")[0]["item"].take();
    let unknown = format!("sign {item} --entry 1");
    assert_eq!(office.exit("treasurer", &unknown), 2);
    assert_eq!(deposits("treasurer"), waiting);
    let reverse = format!(
        "treasurer deposits reverse {}",
        deposits("treasurer")[1]["entry"]
    );
    assert_eq!([0; 2].map(|_| office.exit("treasurer", &reverse)), [0, 2]);
    let first = &waiting[0]["entry"];
    office.json("treasurer", &format!("sign {item} --entry {first}"));
    assert_eq!(deposits("treasurer"), json!([waiting[2]]));
    office.json("treasurer", &format!("sign {item}"));
    assert_eq!(deposits("treasurer"), json!([]));
    office.json("treasurer", payout);
    assert_eq!(
        office.json("treasurer", "balance --participant mill")["balance"],
        0
    );
}

#[test]
fn keys_invited_by_a_revoked_office_browser_can_be_revoked_later() {
    let office = Office::started();
    office.json("phone", "pool set --enroll");
    let clerk = SigningKey::from_seed(&CLERK).public().to_string();
    for (flag, left) in [("", 1), ("--with-invited", 0)] {
        office.json(
            "registrar",
            &format!("browser-key revoke {} {flag}", &clerk[..8]),
        );
        assert_eq!(
            office.json("registrar", "browser-key list")["keys"]
                .as_array()
                .unwrap()
                .len(),
            left
        );
        assert_eq!(office.exit("phone", "balance") == 0, left == 1);
    }
}

#[test]
fn meter_identifier_can_be_set_ended_and_corrected() {
    let office = Office::started();
    let from = office.0.registry().meters[0].from.0;
    for change in [
        "set --asset A7",
        &format!("end --from #{}", from + 9),
        "set --asset A1",
    ] {
        office.json(
            "registrar",
            &format!("registrar identifier {change} --meter 1 --reason survey"),
        );
    }
    let expected = json!([
        {"meter": 1, "kind": "meter", "identifier": "A1", "from": from, "until": from + 9}
    ]);
    assert_eq!(
        office.json("registrar", "registrar identifier list")["identifiers"],
        expected
    );
}
