//! The pages of a node, as far as they need no browser; `testnet/browser` opens them in one.

use crate::market::{meter, meter_key, point};
use crate::park::{FIRST, Node, Park, participant, submit, wait_for};
use crate::wording;
use std::collections::BTreeMap;
use ureq::http::Response;
use wattle_formats::event::{Action, Reading};
use wattle_formats::keys::SigningKey;
use wattle_formats::registration::{MeterKind, ParticipantId, Role};
use wattle_market::units::WattHours;

struct Answer {
    status: u16,
    headers: BTreeMap<String, String>,
    text: String,
}

fn answer(mut response: Response<ureq::Body>) -> Answer {
    let headers = response.headers().iter();
    let headers = headers.map(|(name, value)| {
        let value = String::from_utf8_lossy(value.as_bytes()).into_owned();
        (name.to_string(), value)
    });
    Answer {
        status: response.status().as_u16(),
        headers: headers.collect(),
        text: response.body_mut().read_to_string().unwrap(),
    }
}

/// Requests a page as a browser with this cookie, without following redirects.
fn get_page(node: &Node, path: &str, cookie: &str) -> Answer {
    let request = ureq::get(format!("{}{path}", node.url()))
        .header("cookie", cookie)
        .header("accept", "text/html");
    let request = request.config().http_status_as_error(false);
    answer(request.max_redirects(0).build().call().unwrap())
}

/// A page as the owner of a key sees it after signing in.
pub fn private_page(park: &Park, node: &Node, key: &SigningKey, path: &str) -> String {
    let signed = node.client().with_credentials(park.credentials(key));
    let ticket = signed.session().unwrap().ticket;
    let opened = get_page(node, &format!("/open?ticket={ticket}"), "");
    let session = opened.headers["set-cookie"].split(';').next().unwrap();
    get_page(node, path, session).text
}

fn tenant(number: u8) -> SigningKey {
    SigningKey::from_seed(&[100 + number; 32])
}

#[test]
fn visitor_sees_public_pages_and_login_adds_only_the_tenants_own_pages() {
    let park = Park::new(1);
    let node = park.start(1);
    let client = park.client(&[&node]);
    let mut registrar = park.author(&client, &park.registrar);
    for number in [1, 2] {
        submit(&client, &mut registrar, participant(number));
        let key = tenant(u8::try_from(number).unwrap()).public();
        let role = Role::Tenant(ParticipantId(number));
        submit(&client, &mut registrar, Action::AddKey { key, role });
    }

    let everybody = get_page(&node, "/", "");
    assert_eq!(everybody.status, 200);
    let policy = &everybody.headers["content-security-policy"];
    assert!(policy.starts_with("default-src 'none'") && !policy.contains("unsafe"));
    let style = everybody.text.split("/pages/style.css").nth(1).unwrap();
    let version = style.split('"').next().unwrap();
    let style = get_page(&node, &format!("/pages/style.css{version}"), "");
    assert!(style.headers["cache-control"].contains("immutable"));

    for path in ["/mine", "/participants/1", "/participants/1/devices"] {
        let refused = get_page(&node, path, "");
        assert_eq!(refused.status, 401, "{path}");
        assert!(refused.text.contains("wattle login http"), "{path}");
    }
    let missing = get_page(&node, "/nothing", "");
    assert!(missing.status == 404 && missing.text.starts_with("<!DOCTYPE html>"));
    let chinese = get_page(&node, "/nothing?lang=zh", "");
    let heading = chinese
        .text
        .split_once("<h1>")
        .unwrap()
        .1
        .split('<')
        .next()
        .unwrap();
    assert!(chinese.status == 404 && !heading.is_ascii(), "{heading}");
    wording::check(heading);

    let signed = node.client().with_credentials(park.credentials(&tenant(1)));
    let ticket = signed.session().unwrap().ticket;
    let open = format!("/open?ticket={ticket}");
    let opened = get_page(&node, &format!("{open}&to=//elsewhere"), "");
    assert_eq!(
        (opened.status, &opened.headers["location"][..]),
        (303, "/mine")
    );
    let cookie = &opened.headers["set-cookie"];
    assert!(cookie.contains("HttpOnly; SameSite=Lax"), "{cookie}");
    let session = cookie.split(';').next().unwrap();
    assert_eq!(
        get_page(&node, &open, "").status,
        403,
        "a ticket is good once"
    );

    assert_eq!(
        get_page(&node, "/mine", session).headers["location"],
        "/participants/1"
    );
    let own = get_page(&node, "/participants/1", session);
    assert!(own.status == 200 && own.headers["cache-control"] == "no-store");
    assert_eq!(get_page(&node, "/participants/2", session).status, 403);
    // The cookie also authorizes API reads, but nothing else.
    assert_eq!(
        get_page(&node, "/v1/balance?participant=1", session).status,
        200
    );
    assert_eq!(
        get_page(&node, "/v1/balance?participant=2", session).status,
        403
    );
    let another = ureq::post(format!("{}/v1/sessions", node.url())).header("cookie", session);
    let another = another.config().http_status_as_error(false).build();
    assert_eq!(answer(another.send_empty().unwrap()).status, 401);
    let close = ureq::post(format!("{}/close", node.url())).header("cookie", session);
    let close = close.config().max_redirects(0).http_status_as_error(false);
    assert_eq!(answer(close.build().send_empty().unwrap()).status, 303);
    assert_eq!(get_page(&node, "/participants/1", session).status, 401);
}

#[test]
fn a_late_reading_does_not_change_a_published_total() {
    let park = Park::stepped(FIRST);
    let node = park.start(1);
    let client = node.client();
    let mut registrar = park.author(&client, &park.registrar);
    for id in (1..=4).map(ParticipantId) {
        for action in [
            participant(id.0),
            Action::RegisterPoint(point(id, FIRST)),
            Action::RegisterMeter(meter(id.0, id, MeterKind::Load, FIRST)),
        ] {
            submit(&client, &mut registrar, action);
        }
    }
    let report = |id| {
        let reading = Reading {
            interval: FIRST,
            register: WattHours(1_000),
        };
        let mut meter = park.author(&client, &meter_key(id));
        submit(&client, &mut meter, Action::SubmitReadings(vec![reading]));
    };
    let page_at = |minute: u64| {
        park.advance_to(FIRST.start().plus_millis(minute * 60_000));
        let is_new = |page: &String| page.contains(&format!("16:{minute}"));
        wait_for("the page", || {
            Some(get_page(&node, "/", "").text).filter(is_new)
        })
    };
    page_at(16);
    (1..=3).for_each(report);
    assert!(
        !page_at(17).contains("12.0 kW"),
        "meter 4 is not overdue yet"
    );
    assert!(page_at(31).contains("at least 12.0 kW"));
    report(4);
    let page = page_at(32);
    assert!(page.contains("at least 12.0 kW") && !page.contains("16.0 kW"));
    park.advance_to(FIRST.settlement_due());
    let is_settled = |page: &String| page.contains("kg/kWh");
    let page = wait_for("settlement", || {
        Some(get_page(&node, "/", "").text).filter(is_settled)
    });
    assert!(page.contains("12.0 kW") && !page.contains("16.0"), "{page}");
}
