use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use serde_json::Value;
use wattle_formats::hash::Hash;
use wattle_formats::registration::ParticipantId;
use wattle_market::interval::{DeliveryInterval, LocalMonth, Timestamp};
use wattle_market::units::Money;
use wattle_reports::alerts::{Alert, Correction, Event};

use super::Webhook;
use super::config::{Format, parse};
use super::message::{Cause, Message, Origin, check, dingtalk_signature, standard_signature};
use super::record::Record;
use super::sender::Retry;

const VALID: &str = "[[webhook]]\nname = 'a'\nurl = 'http://127.0.0.1/?key=TOKEN'\n\
                     tenants = 'all'\nformat = 'wecom'\n";

fn webhook(format: &str) -> Arc<Webhook> {
    parse(&VALID.replace("'wecom'", format), Path::new("."))
        .unwrap()
        .remove(0)
}

fn bill(number: u32) -> Alert {
    Alert {
        id: format!("bill/{number}"),
        participant: Some(ParticipantId(number)),
        tenant: Some(format!("临港精密机械有限公司#{number:04}")),
        entry: Some(100),
        event: Event::Bill {
            month: LocalMonth(2027 * 12),
            total: Money(12_345 * Money::YUAN.0),
        },
        utc_offset_minutes: 480,
    }
}

fn content(webhook: &Webhook, alerts: &mut Vec<&Alert>) -> String {
    let origin = Origin {
        park: Hash::ZERO,
        name: "园区".into(),
        url: Some("https://park.test".into()),
    };
    let body: Value = serde_json::from_str(&Message::fill(webhook, &origin, alerts).0).unwrap();
    body["text"]["content"].as_str().unwrap().to_owned()
}

/// Runs on simulated time. DingTalk rejects every message that names tenant 500.
#[test]
fn thousand_bill_alerts_respect_webhook_size_and_rate_limits_despite_a_rejection() {
    let bills: Vec<Alert> = (0..1_000).map(bill).collect();
    for (format, bytes, rejected) in [
        ("'wecom'", 2_048, None),
        ("'dingtalk'", 20_000, Some("#0500")),
    ] {
        let webhook = webhook(format);
        let mut retry = Retry::new();
        let mut due = Vec::from_iter(&bills);
        let mut times = vec![Duration::ZERO];
        let mut received = String::new();
        while !retry.select(&due).is_empty() {
            let mut batch = retry.select(&due);
            let text = content(&webhook, &mut batch);
            assert!(text.len() <= bytes);
            let failure = rejected
                .filter(|it| text.contains(it))
                .map(|_| Cause::Content);
            if failure.is_none() {
                received += &text;
                due.retain(|alert| !batch.contains(alert));
            }
            times.push(times[times.len() - 1] + retry.after(webhook.format, &batch, failure));
        }
        assert!((21..80).contains(&times.len()), "{}", times.len());
        assert!(
            times
                .windows(21)
                .all(|it| it[20] - it[0] > Duration::from_secs(60))
        );
        let names = received
            .match_indices('#')
            .map(|(at, _)| &received[at..at + 5]);
        let expected = (0..1_000).map(|number| format!("#{number:04}"));
        assert!(
            expected
                .filter(|name| Some(name.as_str()) != rejected)
                .eq(names)
        );
    }
}

#[test]
fn webhook_text_cannot_inject_mentions_or_lines_or_exceed_the_size_limit() {
    let reason = "<a href=x>\n".to_owned() + &"长".repeat(1_000);
    let event = Event::Correction(Correction::Terms {
        from: DeliveryInterval(0),
        reason,
    });
    let alert = Alert {
        tenant: Some("<@all>\nx".into()),
        event,
        ..bill(1)
    };
    let text = content(&webhook("'wecom'"), &mut vec![&alert]);
    assert!(text.len() <= 2_048 && !text.contains(['<', '@']));
    assert_eq!(
        text.lines().nth(5),
        Some("https://park.test/participants/1/bills")
    );
}

#[test]
fn signatures_match_the_standard_webhooks_vector_and_openssl() {
    let json = webhook("'json'\nsecret = 'whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw'");
    let key = json.secret.as_ref().unwrap();
    let id = "msg_p5jXN8AQM9LWM0D4loKWxJek";
    assert_eq!(
        standard_signature(key, id, 1_614_265_330, r#"{"test": 2432232314}"#),
        "v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE="
    );
    // printf '1800000000000\nSECabc' | openssl sha256 -hmac SECabc -binary | base64
    assert_eq!(
        dingtalk_signature(b"SECabc", 1_800_000_000_000),
        "s70k7/iqeFJrhlEAPSnI9WrGLqC5YHz9Hg5m2rQkeQk="
    );
}

#[test]
fn webhook_counts_as_delivered_only_on_an_explicit_success_response() {
    let wait = |seconds| Some(Cause::RateLimit(Duration::from_secs(seconds)));
    for (format, status, body, expected) in [
        (Format::Json, 204, "", None),
        (Format::Json, 429, "", wait(7)),
        (Format::Json, 413, "", Some(Cause::Content)),
        (
            Format::WeCom,
            200,
            "<html>captive portal",
            Some(Cause::Other),
        ),
        (Format::WeCom, 200, "{}", Some(Cause::Other)),
        (Format::WeCom, 502, r#"{"errcode":0}"#, Some(Cause::Other)),
        (Format::WeCom, 200, r#"{"errcode":45009}"#, wait(60)),
        (Format::DingTalk, 200, r#"{"errcode":"0"}"#, None),
        (Format::DingTalk, 200, r#"{"errcode":410100}"#, wait(600)),
        (
            Format::DingTalk,
            200,
            r#"{"errcode":430102}"#,
            Some(Cause::Content),
        ),
    ] {
        let response = ureq::http::Response::builder()
            .status(status)
            .header("retry-after", 7);
        let response = response.body(ureq::Body::builder().data(body)).unwrap();
        assert_eq!(
            check(format, response).err().map(|it| it.cause),
            expected,
            "{status} {body}"
        );
    }
}

#[test]
fn retries_back_off_to_ten_minutes_until_one_succeeds() {
    let mut retry = Retry::new();
    let delays = [Some(Cause::Other); 11]
        .into_iter()
        .chain([None])
        .map(|failure| {
            retry.after(Format::Json, &[&bill(1)], failure);
            retry.backoff.as_secs()
        });
    assert_eq!(
        Vec::from_iter(delays),
        [1, 2, 4, 8, 16, 32, 64, 128, 256, 512, 600, 0]
    );
}

#[test]
fn flapping_alert_is_resent_daily_and_a_persistent_alert_monthly() {
    let hour = |hours: u64| Timestamp(hours * 3_600_000);
    let [first, again, other] = [
        "meter-offline/1@5",
        "meter-offline/1@9",
        "meter-offline/11@5",
    ]
    .map(|id| Alert {
        id: id.into(),
        entry: None,
        ..bill(1)
    });
    let record = Record::delivered(&[&first], hour(0));
    let due = |hours| [&first, &again, &other].map(|alert| record.is_due(alert, hour(hours)));
    assert_eq!(due(23), [false, false, true]);
    assert_eq!(due(24), [false, true, true]);
    assert_eq!(due(720), [true; 3]);
}

#[test]
fn invalid_webhook_settings_are_rejected_without_quoting_credentials() {
    for (old, new, named) in [
        ("TOKEN'", "TOKEN", "line 3"),
        ("'wecom'", "'TOKEN'", "dingtalk"),
        ("'wecom'", "'json'\nsecret = 'TOKEN'", "Base64"),
        ("'wecom'", "'wecom'\nkinds = 'TOKEN'", "line 6"),
        ("tenants = 'all'", "", "tenants"),
        ("'all'", "'canteen'", "tenants"),
        ("'all'", "[]", "tenants"),
        ("'a'", "'../TOKEN'", "name"),
        ("http:", "ftp:", "url"),
        ("'all'", "'all'\nproxy = 'socks5://a:TOKEN@b:1'", "proxy"),
        ("127.0.0.1", "hooks.invalid", "allow_http"),
        ("[[", &(VALID.replace("'a'", "'b'") + "[["), "url"),
    ] {
        let error = parse(&VALID.replace(old, new), Path::new(".")).unwrap_err();
        assert!(
            error.contains(named) && !error.contains("TOKEN"),
            "{new}: {error}"
        );
    }
}
