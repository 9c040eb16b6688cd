//! Meter fault notices from gateways. They are kept only in memory: a gateway repeats them hourly,
//! and they expire after two hours.

use crate::panics::lock;
use std::sync::Mutex;
use wattle_client::api::MeterNotice;
use wattle_formats::registration::MeterId;
use wattle_market::interval::Timestamp;
use wattle_ordered::Map;

/// How long a notice counts, in park time.
const NOTICE_TTL_MS: u64 = 2 * 3_600_000;

/// The latest notice of each meter, and when it was last repeated.
#[derive(Debug, Default)]
pub struct Notices(Mutex<Map<MeterId, (MeterNotice, Timestamp)>>);

impl Notices {
    /// Stores a meter's notice. An empty text clears it.
    pub fn put(&self, meter: MeterId, now: Timestamp, text: String) {
        let mut notices = lock(&self.0);
        if text.is_empty() {
            if notices.remove(&meter).is_some() {
                tracing::info!(%meter, "gateway cleared a meter fault");
            }
            return;
        }
        let known = notices.get(&meter).map(|(notice, _)| notice);
        let mut notice = MeterNotice::new(meter, now, text);
        // An outage does not begin with an earlier fault of the meter.
        if let Some(known) = known.filter(|it| it.is_off_grid() == notice.is_off_grid()) {
            notice.since_ms = known.since_ms;
        }

        let text = notice.text.as_str();
        let is_new = known.is_none_or(|known| known.text != text);
        if is_new && notice.is_off_grid() {
            tracing::warn!(%meter, text, "gateway reported an outage of the grid");
        } else if is_new {
            tracing::warn!(%meter, text, "gateway reported a meter fault");
        }
        notices.insert(meter, (notice, now));
    }

    /// Current notices by meter. They are public, so readings appear only in the node's log.
    pub fn all(&self, now: Timestamp) -> Vec<MeterNotice> {
        let mut notices = lock(&self.0);
        notices.retain(|_, (_, at)| now.0.saturating_sub(at.0) < NOTICE_TTL_MS);
        let public = |it: &MeterNotice| MeterNotice::new(it.meter, it.since_ms, redact(&it.text));
        notices.values().map(|(notice, _)| public(notice)).collect()
    }
}

/// Hides amounts of energy. The node does this, so that it need not rely on the gateway.
fn redact(text: &str) -> String {
    let parts = text
        .split_inclusive(" kWh")
        .map(|part| match part.strip_suffix(" kWh") {
            Some(before) => before.trim_end_matches(|c| c != ' ').to_owned() + "… kWh",
            None => part.to_owned(),
        });
    parts.collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn public_notices_contain_no_readings() {
        use wattle_market::units::WattHours;
        let notices = Notices::default();
        let text = format!("{} fell to {}, unit 2", WattHours(7_222_000), WattHours(5));
        notices.put(MeterId(3), Timestamp(1), text);
        assert_eq!(
            notices.all(Timestamp(1))[0].text,
            "… kWh fell to … kWh, unit 2"
        );
    }

    #[test]
    fn meter_notice_lasts_until_it_is_cleared_or_expires() {
        let notices = Notices::default();
        let put = |at, text: &str| notices.put(MeterId(3), Timestamp(at), text.to_owned());
        put(1, "silent");
        put(2, "still silent");
        let all = notices.all(Timestamp(NOTICE_TTL_MS));
        let expected = MeterNotice::new(MeterId(3), Timestamp(1), "still silent".to_owned());
        assert_eq!(all, [expected]);
        assert_eq!(notices.all(Timestamp(NOTICE_TTL_MS + 2)), []);
        put(3, "silent");
        put(4, "");
        assert_eq!(notices.all(Timestamp(5)), []);
    }
}
