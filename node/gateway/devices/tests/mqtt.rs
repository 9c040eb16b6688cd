//! MQTT meters, tested against a minimal broker.

use std::time::Duration;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::broadcast;
use wattle_devices::{Device, DeviceAddress, DeviceError, Direction, Profiles};

/// The topic, the payload and the retain flag.
type Message = (String, String, bool);

/// A broker that sends every client the same messages, whatever it asks for.
struct Broker {
    at: String,
    sending: broadcast::Sender<Message>,
}

impl Broker {
    async fn start(kept: &'static [(&'static str, &'static str)]) -> Broker {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let at = format!("mqtt://{}", listener.local_addr().unwrap());
        let (sending, _) = broadcast::channel(16);
        let new = sending.clone();
        tokio::spawn(async move {
            while let Ok((client, _)) = listener.accept().await {
                tokio::spawn(serve(client, kept, new.subscribe()));
            }
        });
        Broker { at, sending }
    }

    fn send(&self, topic: &str, text: &str) {
        let message = (topic.to_owned(), text.to_owned(), false);
        // Sending fails if no client has subscribed yet.
        let _ = self.sending.send(message);
    }
}

async fn serve(
    mut client: TcpStream,
    kept: &'static [(&'static str, &'static str)],
    mut new: broadcast::Receiver<Message>,
) -> Option<()> {
    loop {
        tokio::select! {
            kind = client.read_u8() => {
                let length = client.read_u8().await.ok()?;
                let mut body = vec![0; usize::from(length)];
                client.read_exact(&mut body).await.ok()?;
                match kind.ok()? >> 4 {
                    // CONNECT, SUBSCRIBE, PINGREQ.
                    1 => client.write_all(&[0x20, 2, 0, 0]).await.ok()?,
                    8 => {
                        client.write_all(&[0x90, 3, body[0], body[1], 0]).await.ok()?;
                        for (topic, text) in kept {
                            client.write_all(&publish(topic, text, true)).await.ok()?;
                        }
                    }
                    12 => client.write_all(&[0xD0, 0]).await.ok()?,
                    _ => return None,
                }
            }
            message = new.recv() => {
                let (topic, text, is_kept) = message.ok()?;
                client.write_all(&publish(&topic, &text, is_kept)).await.ok()?;
            }
        }
    }
}

fn publish(topic: &str, text: &str, is_kept: bool) -> Vec<u8> {
    let length = u8::try_from(2 + topic.len() + text.len()).unwrap();
    assert!(
        length < 128,
        "longer messages have two bytes for their length"
    );
    let head = [
        0x30 | u8::from(is_kept),
        length,
        0,
        u8::try_from(topic.len()).unwrap(),
    ];
    [&head[..], topic.as_bytes(), text.as_bytes()].concat()
}

fn address(at: &str, profile: &str) -> DeviceAddress {
    DeviceAddress::new(at).with_profile(profile)
}

#[tokio::test]
async fn retained_on_change_value_is_read_immediately() {
    let kept = &[
        ("evcc/status", "online"),
        ("evcc/site/pv/1/energy", "1234.5"),
        ("evcc/site/pv/1/power", "4200"),
    ];
    let broker = Broker::start(kept).await;
    let at = format!("{}/evcc/site/pv/1?counts=generation", broker.at);
    let mut device = Device::open(&address(&at, "evcc")).await.unwrap();
    let snapshot = device.read().await.unwrap();
    let total = snapshot.register(Direction::Generation).unwrap();
    assert_eq!((total.energy.0, snapshot.age_ms), (1_234_500, 0));

    // Its last value means nothing once evcc has ended.
    broker.send("evcc/status", "offline");
    let error = loop {
        match device.read().await {
            Ok(_) => tokio::time::sleep(Duration::from_millis(5)).await,
            Err(error) => break error,
        }
    };
    assert!(matches!(error, DeviceError::Unheard { .. }), "{error}");
}

#[tokio::test]
async fn periodically_published_value_has_an_age() {
    let old = r#"{"ENERGY":{"Total":1.0}}"#;
    let broker = Broker::start(Box::leak(Box::new([("tele/hall/SENSOR", old)]))).await;
    let at = format!("{}/tele/hall/SENSOR?timeout_ms=300", broker.at);
    // A retained message's age is unknown.
    let error = Device::open(&address(&at, "tasmota")).await.unwrap_err();
    assert!(matches!(error, DeviceError::Unheard { .. }), "{error}");

    let at = format!("{}/tele/hall/SENSOR", broker.at);
    let opening = tokio::spawn(async move { Device::open(&address(&at, "tasmota")).await });
    let mut device = loop {
        broker.send("tele/hall/SENSOR", r#"{"ENERGY":{"Total":2.5,"Power":7}}"#);
        tokio::time::sleep(Duration::from_millis(10)).await;
        if opening.is_finished() {
            break opening.await.unwrap().unwrap();
        }
    };
    tokio::time::sleep(Duration::from_millis(30)).await;
    let snapshot = device.read().await.unwrap();
    assert_eq!(
        snapshot.register(Direction::Import).unwrap().energy.0,
        2_500
    );
    assert_eq!(snapshot.power_w, Some(7));
    assert!((20..60_000).contains(&snapshot.age_ms), "{snapshot:?}");
}

#[tokio::test]
async fn mqtt_address_requires_a_profile() {
    let device = DeviceAddress::new("mqtt://127.0.0.1:1/a");
    let profiles = Profiles::embedded().unwrap();
    let error = profiles.check(&device).unwrap_err().to_string();
    assert!(error.contains("home-assistant"), "{error}");
    assert_eq!(profiles.check(&device.with_profile("tasmota")), Ok(()));
    let error = Device::open(&address("mqtt://127.0.0.1:1/a", "tasmota")).await;
    assert!(
        matches!(error, Err(DeviceError::Unreachable { .. })),
        "{error:?}"
    );
}

#[tokio::test]
async fn missing_field_error_lists_the_fields_that_the_message_has() {
    let broker = Broker::start(&[]).await;
    let address =
        DeviceAddress::new(&format!("{}/gw?timeout_ms=50", broker.at)).with_profile("acrel-flat");
    let profiles = Profiles::embedded().unwrap();
    let mut device = Device::prepare(&address, &profiles, wattle_devices::Pace::Configured)
        .await
        .unwrap();
    for _ in 0..1_000 {
        broker.send("gw", r#"{"kwh":9,"phase":{"a":1}}"#);
        if let Err(DeviceError::MissingField { fields, .. }) = device.read().await {
            return assert_eq!(fields, "kwh, phase.a");
        }
        tokio::time::sleep(Duration::from_millis(50)).await;
    }
    panic!("the fields were never listed");
}
