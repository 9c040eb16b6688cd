//! Meters that another program publishes over MQTT, and whether their last values are still valid.

mod connection;

use std::collections::{BTreeMap, VecDeque};
use std::time::{Duration, Instant};

use rumqttc::Publish;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::timeout;
use wattle_market::units::WattHours;

use crate::address::ParsedAddress;
use crate::error::DeviceError;
use crate::record::{self, Record};
use crate::snapshot::{Arrival, Direction, Register, Snapshot};
use crate::topics::{Topics, ValueAt};
use connection::Broker;
use tr::tr;

/// How long the first read waits for a message.
const FIRST_MESSAGE: Duration = Duration::from_secs(60);
const RECONNECT_DELAY: Duration = Duration::from_secs(5);
/// Timestamped reports that may wait to be read, as when a gateway sends its backlog.
const BACKLOG_MAX: usize = 1_024;
const ZONE_S: i64 = 8 * 3_600;
const POWER_AGE_MAX: Duration = Duration::from_secs(300);

/// A subscription to one meter, which reconnects until it is dropped.
pub(crate) struct Listener {
    at: String,
    topics: Topics,
    first_wait: Option<Duration>,
    state: watch::Receiver<State>,
    /// When the last timestamped report that was read arrived, and its position in its message.
    consumed: Option<(Instant, usize)>,
    task: JoinHandle<()>,
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// What the current connection has received.
#[derive(Debug, Clone, Default)]
struct State {
    totals: BTreeMap<Direction, (i64, Arrival)>,
    power: Option<(i64, Instant)>,
    ratio: Option<i64>,
    /// The paths in the latest message, if it lacked the totals' fields.
    other_fields: Option<String>,
    /// The publisher's status, unknown until it arrives.
    is_online: Option<bool>,
    error: Option<DeviceError>,
    /// The serial number in the first record.
    serial: Option<String>,
    /// Another serial number on the same topic, if the address selects none.
    neighbor: Option<String>,
    /// The state after each timestamped record, so that a burst loses none.
    reports: VecDeque<((Instant, usize), Snapshot)>,
}

/// The topics and meter that a subscription selects.
struct Source {
    topics: Topics,
    base: String,
    serial: Option<String>,
    zone_s: i64,
}

impl Source {
    fn new(place: &ParsedAddress, topics: Topics) -> Source {
        Source {
            topics,
            base: place.topic.clone().unwrap_or_default(),
            serial: place.options.serial.clone(),
            zone_s: place.options.zone_s.unwrap_or(ZONE_S),
        }
    }
}

impl Listener {
    /// Starts connecting in the background.
    pub(crate) fn new(place: &ParsedAddress, topics: Topics) -> Result<Listener, DeviceError> {
        let broker = Broker::new(place)?;
        let (sender, state) = watch::channel(State::default());
        Ok(Listener {
            at: place.at.clone(),
            topics: topics.clone(),
            first_wait: Some(place.options.timeout.unwrap_or(FIRST_MESSAGE)),
            state,
            consumed: None,
            task: tokio::spawn(listen(broker, Source::new(place, topics), sender)),
        })
    }

    pub(crate) async fn changed(&mut self) {
        let is_waiting = self.state.borrow().report_after(self.consumed).is_some();
        if !is_waiting && self.state.changed().await.is_err() {
            self.pass_on_panic().await;
        }
    }

    /// Waits for the end of the subscription's task, and makes its panic that of the reader.
    async fn pass_on_panic(&mut self) {
        match (&mut self.task).await {
            Err(error) if error.is_panic() => std::panic::resume_unwind(error.into_panic()),
            // The runtime is shutting down.
            _ => std::future::pending().await,
        }
    }

    /// The oldest timestamped report that was not read yet, or else the values that are valid now.
    pub(crate) async fn read(&mut self) -> Result<Snapshot, DeviceError> {
        if self.task.is_finished() {
            self.pass_on_panic().await;
        }
        if let Some(limit) = self.first_wait.take() {
            let is_known = |state: &State| {
                state.error.is_some()
                    || state.neighbor.is_some()
                    || state.is_online == Some(false)
                    || state.snapshot(&self.topics).is_some()
            };
            drop(timeout(limit, self.state.wait_for(is_known)).await);
        }
        let state = self.state.borrow_and_update();
        if let (Some(first), Some(other)) = (&state.serial, &state.neighbor) {
            let reason = tr!(
                "meters {first} and {other} share this topic; add ?serial=NUMBER to select one",
                first = format!("{first:?}"),
                other = format!("{other:?}")
            );
            return Err(DeviceError::address(&self.at, reason));
        }
        if let Some((arrival, report)) = state.report_after(self.consumed) {
            self.consumed = Some(*arrival);
            return Ok(report.clone());
        }
        let unheard = || match (
            self.at.clone(),
            state
                .other_fields
                .clone()
                .zip(self.topics.total.values().next()),
        ) {
            (at, Some((fields, total))) => DeviceError::MissingField {
                at,
                expected: total.path.clone(),
                fields,
            },
            (at, None) => DeviceError::Unheard { at },
        };
        state
            .snapshot(&self.topics)
            .ok_or_else(|| state.error.clone().unwrap_or_else(unheard))
    }
}

/// The snapshot that a subscription to the topic `meter` yields after these topics and payloads.
///
/// # Errors
/// If there is no such profile.
#[cfg(any(test, feature = "simulated"))]
pub fn published(
    profile: &str,
    messages: &[(&str, String)],
) -> Result<Option<Snapshot>, DeviceError> {
    let place = crate::DeviceAddress::new("mqtt://localhost/meter").place()?;
    let source = Source::new(&place, Topics::named(&place, Some(profile))?);
    let mut state = State::default();
    for (topic, payload) in messages {
        state.receive(
            &source,
            &Publish::new(*topic, rumqttc::QoS::AtMostOnce, payload.clone()),
        );
    }
    Ok(state.snapshot(&source.topics))
}

async fn listen(broker: Broker, source: Source, sender: watch::Sender<State>) {
    let Source { topics, base, .. } = &source;
    let values = topics.total.values().chain(&topics.power);
    let mut filters: Vec<String> = values.map(|value| value.topic(base)).collect();
    filters.sort();
    filters.dedup();
    if let Some(online) = &topics.online {
        filters.insert(0, online.topic.clone());
    }
    loop {
        let receive = |message: &Publish| {
            sender.send_modify(|state| state.receive(&source, message));
        };
        let Err(error) = broker.subscribe(&filters, receive).await;
        sender.send_replace(State {
            error: Some(error),
            ..State::default()
        });
        tokio::time::sleep(RECONNECT_DELAY).await;
    }
}

impl State {
    fn report_after(
        &self,
        consumed: Option<(Instant, usize)>,
    ) -> Option<&((Instant, usize), Snapshot)> {
        self.reports
            .iter()
            .find(|(arrival, _)| Some(*arrival) > consumed)
    }

    fn receive(&mut self, source: &Source, message: &Publish) {
        let topics = &source.topics;
        self.error = None;
        if let Some(online) = &topics.online
            && message.topic == online.topic
        {
            let is_online = message.payload == online.says.as_bytes();
            // Values from before a publisher's outage do not become valid when it returns.
            if !is_online || !message.retain && self.is_online != Some(true) {
                self.totals
                    .retain(|_, (_, arrival)| is_online && !arrival.is_retained);
                self.power = None;
            }
            self.is_online = Some(is_online);
            return;
        }
        if message.retain && !topics.on_change {
            return;
        }
        let now = Instant::now();
        let json = record::parse(&message.payload);
        let records = record::records(&json, topics, source.zone_s);
        let has_total = |reading: &Record<'_>| {
            !reading.is_valid
                || topics
                    .total
                    .values()
                    .any(|at| record::find(reading.values, &at.path).is_some())
        };
        self.other_fields = (json.is_object() && !records.iter().any(has_total))
            .then(|| record::paths(records.first().map_or(&json, |it| it.values)).join(", "));
        for (index, record) in records.iter().enumerate() {
            if source.serial.is_some() && record.serial != source.serial {
                continue;
            }
            let serial = record.serial.as_ref();
            if let Some(serial) =
                serial.filter(|it| self.serial.get_or_insert_with(|| (*it).clone()) != *it)
            {
                self.neighbor = Some(serial.clone());
                continue;
            }
            self.take(source, message, record, now);
            if let Some(report) = self.snapshot(topics).filter(|_| record.time_ms.is_some()) {
                self.reports.push_back(((now, index), report));
                self.reports
                    .drain(..self.reports.len().saturating_sub(BACKLOG_MAX));
            }
        }
    }

    fn take(&mut self, source: &Source, message: &Publish, record: &Record<'_>, now: Instant) {
        let Source { topics, base, .. } = source;
        let concerns =
            |at: &ValueAt| message.topic == at.topic(base) && !at.is_omitted(record.values);
        let value = |at: &ValueAt| at.value(record.values).filter(|_| record.is_valid);
        for (direction, at) in topics.total.iter().filter(|(_, at)| concerns(at)) {
            // Anything but a number, such as `unavailable`, invalidates the previous value.
            let previous = self.totals.remove(direction);
            if let Some(total) = value(at).filter(|total| *total >= 0) {
                let since = previous.and_then(|(_, arrival)| arrival.available_since);
                let arrival = Arrival {
                    at: now,
                    is_retained: message.retain,
                    available_since: topics.on_change.then_some(since.unwrap_or(now)),
                    measured_ms: record.time_ms,
                };
                self.totals.insert(*direction, (total, arrival));
            }
        }
        let ratio = topics
            .ratio
            .iter()
            .filter_map(value)
            .reduce(i64::saturating_mul);
        self.ratio = ratio.or(self.ratio);
        if let Some(at) = topics.power.as_ref().filter(|at| concerns(at)) {
            self.power = value(at).map(|watts| (watts, now));
        }
    }

    fn snapshot(&self, topics: &Topics) -> Option<Snapshot> {
        let power = self
            .power
            .filter(|(watts, at)| at.elapsed() <= POWER_AGE_MAX || *watts == 0 && topics.on_change);
        let mut snapshot = Snapshot {
            power_w: power.map(|(watts, _)| watts),
            ratio: self.ratio,
            ..Snapshot::default()
        };
        snapshot.identity.serial = self.serial.clone().unwrap_or_default();
        for (direction, (total, arrival)) in &self.totals {
            // Without a status, only a live message shows that the publisher is running.
            if !self.is_online.unwrap_or(!arrival.is_retained) {
                continue;
            }
            let mut register = Register::new(*direction, WattHours(*total));
            register.arrival = Some(*arrival);
            snapshot.registers.push(register);
            if !topics.on_change {
                let age = u64::try_from(arrival.at.elapsed().as_millis()).unwrap_or(u64::MAX);
                snapshot.age_ms = snapshot.age_ms.max(age);
            }
        }
        (!snapshot.registers.is_empty()).then_some(snapshot)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::DeviceAddress;

    /// The snapshot after messages of the form topic, payload, retained.
    fn after(messages: &[(&str, &str, bool)]) -> Option<Snapshot> {
        let place = DeviceAddress::new("mqtt://broker/pv?counts=generation")
            .place()
            .unwrap();
        let topics = Topics::named(&place, Some("evcc")).unwrap();
        let mut state = State::default();
        let source = Source::new(&place, topics.clone());
        for (topic, payload, retain) in messages {
            let mut message = Publish::new(*topic, rumqttc::QoS::AtMostOnce, *payload);
            message.retain = *retain;
            state.receive(&source, &message);
        }
        state.snapshot(&topics)
    }

    #[tokio::test]
    async fn panic_in_the_subscription_ends_the_task_that_reads_it() {
        for is_waiting in [true, false] {
            let (sender, state) = watch::channel(State::default());
            let place = DeviceAddress::new("mqtt://broker/pv").place().unwrap();
            let mut listener = Listener {
                at: String::new(),
                topics: Topics::named(&place, Some("evcc")).unwrap(),
                first_wait: None,
                state,
                consumed: None,
                task: tokio::spawn(async move { panic!("a bug beside {:?}", sender.is_closed()) }),
            };

            let reader = tokio::spawn(async move {
                if is_waiting {
                    listener.changed().await;
                } else {
                    drop(listener.read().await);
                }
            });
            assert!(reader.await.unwrap_err().is_panic());
        }
    }

    #[test]
    fn mqtt_value_is_valid_only_while_its_publisher_is_known_to_be_online() {
        let retained = ("pv/energy", "5", true);
        let live = ("pv/energy", "6", false);
        let online = ("evcc/status", "online", true);
        let offline = ("evcc/status", "offline", true);
        let returns = ("evcc/status", "online", false);
        let total = |messages: &[_]| after(messages).map(|shown| shown.registers[0].energy.0);
        assert_eq!(total(&[retained]), None);
        assert_eq!(total(&[retained, online]), Some(5_000));
        assert_eq!(total(&[retained, live]), Some(6_000));
        assert_eq!(total(&[offline, retained]), None);
        assert_eq!(total(&[offline, retained, returns]), None);
        assert_eq!(total(&[live, offline, returns]), None);
        for payload in ["", "unavailable", "unknown", "NaN", "-1"] {
            assert_eq!(total(&[online, live, ("pv/energy", payload, false)]), None);
        }
    }

    #[test]
    fn batched_mqtt_message_yields_every_report_of_the_selected_meter() {
        let receive = |options: &str| {
            let place = DeviceAddress::new(&format!("mqtt://broker/gw{options}"))
                .place()
                .unwrap();
            let source = Source::new(&place, Topics::named(&place, Some("acrel-points")).unwrap());
            let record = |serial, second: i64| {
                let points =
                    serde_json::json!([{"id": 28, "val": second}, {"id": 0, "val": serial}]);
                serde_json::json!({"tp": 1_800_000_000 + second, "point": points})
            };
            let payload =
                serde_json::json!({"data": [record("A", 9), record("B", 7), record("A", 5)]});
            let mut state = State::default();
            state.receive(
                &source,
                &Publish::new("gw", rumqttc::QoS::AtMostOnce, payload.to_string()),
            );
            state
        };
        let selected = receive("?serial=A");
        let totals: Vec<_> = selected
            .reports
            .iter()
            .map(|it| it.1.registers[0].energy.0)
            .collect();
        assert_eq!((totals, selected.neighbor), (vec![5_000, 9_000], None));
        assert_eq!(receive("").neighbor.as_deref(), Some("B"));
    }

    #[test]
    fn solar_generation_is_reported_as_negative_power() {
        let shown = after(&[("pv/energy", "5", false), ("pv/power", "4200", false)]);
        assert_eq!(shown.unwrap().power_w, Some(-4_200));
    }
}
