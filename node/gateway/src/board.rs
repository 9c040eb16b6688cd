//! The gateway's current problems, for the building's operator. Each change is logged once.

use crate::meter::lock;
use serde::Serialize;
use std::collections::BTreeMap;
use std::fmt;
use std::sync::Mutex;
use wattle_client::api::HELD_NOTICE;
use wattle_formats::registration::MeterId;
use wattle_market::interval::Timestamp;

/// What a problem concerns.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Subject {
    /// A device does not respond, or its response is invalid.
    Device(String),
    /// A device's own clock is wrong.
    Clock(String),
    /// A meter's readings cannot be used.
    Register(MeterId),
    /// The park rejects a meter's readings.
    Refused(MeterId),
    /// The park is unreachable or unavailable.
    Park,
    /// The gateway's clock does not agree with the park's.
    GatewayClock,
    /// A meter has no register for the latest boundary.
    Gap(MeterId),
    /// A meter's registered opening register differs from the measured one.
    Opening(MeterId),
    /// A generation meter cannot be separated from a battery.
    Hybrid(MeterId),
    /// A device's power contradicts its energy counter.
    Power(String),
    /// A battery's release is not confirmed.
    Release(String),
    /// A battery did not accept its latest setpoint.
    Battery(String),
    /// A battery's site has lost the grid.
    Outage {
        /// The battery's name.
        battery: String,
        /// The addresses of its device and its grid meter.
        devices: Vec<String>,
    },
}

impl fmt::Display for Subject {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Subject::Device(at) => write!(formatter, "device {at}"),
            Subject::Clock(at) => write!(formatter, "clock of {at}"),
            Subject::Register(meter) | Subject::Gap(meter) | Subject::Hybrid(meter) => {
                write!(formatter, "meter {meter}")
            }
            Subject::Refused(meter) => write!(formatter, "submission for meter {meter}"),
            Subject::Park => formatter.write_str("park"),
            Subject::GatewayClock => formatter.write_str("gateway clock"),
            Subject::Opening(meter) => write!(formatter, "opening register of meter {meter}"),
            Subject::Power(at) => write!(formatter, "power of {at}"),
            Subject::Release(name)
            | Subject::Battery(name)
            | Subject::Outage { battery: name, .. } => write!(formatter, "battery {name}"),
        }
    }
}

/// A current problem.
#[derive(Debug, Clone, PartialEq, Eq, Serialize)]
pub struct ActiveProblem {
    /// What it concerns.
    pub subject: Subject,
    /// When it began, in park time.
    pub since_ms: Timestamp,
    /// The symptom and the remedy.
    pub text: String,
}

/// All current problems.
#[derive(Debug, Default)]
pub(crate) struct ProblemBoard {
    troubles: Mutex<BTreeMap<Subject, ActiveProblem>>,
}

impl ProblemBoard {
    /// The board of a gateway that has not reached the park yet. That is normal, and not logged.
    pub(crate) fn connecting(since_ms: Timestamp) -> ProblemBoard {
        let problem = ActiveProblem {
            subject: Subject::Park,
            since_ms,
            text: "no node has responded yet".to_owned(),
        };
        ProblemBoard {
            troubles: Mutex::new([(Subject::Park, problem)].into()),
        }
    }

    /// Raises or clears a subject's problem.
    pub(crate) fn set(&self, subject: Subject, now: Timestamp, problem: Option<impl fmt::Display>) {
        let mut troubles = lock(&self.troubles);
        let Some(error) = problem else {
            if troubles.remove(&subject).is_some() {
                tracing::info!(%subject, "recovered");
            }
            return;
        };
        let text = error.to_string();
        let known = troubles.get(&subject);
        if known.is_some_and(|known| known.text == text) {
            return;
        }
        tracing::warn!(%subject, "{text}");
        let since_ms = known.map_or(now, |known| known.since_ms);
        let problem = ActiveProblem {
            subject: subject.clone(),
            since_ms,
            text,
        };
        troubles.insert(subject, problem);
    }

    /// All current problems.
    pub(crate) fn all(&self) -> Vec<ActiveProblem> {
        lock(&self.troubles).values().cloned().collect()
    }

    /// The messages of the problems that affect a meter or its device. An outage comes first, and
    /// replaces the problems that it can cause.
    pub(crate) fn about(&self, meter: MeterId, device: &str) -> Vec<String> {
        let is_about = |subject: &Subject| match subject {
            Subject::Device(at) | Subject::Clock(at) | Subject::Power(at) => at == device,
            Subject::Register(of)
            | Subject::Refused(of)
            | Subject::Gap(of)
            | Subject::Opening(of)
            | Subject::Hybrid(of) => *of == meter,
            Subject::Outage { devices, .. } => devices.iter().any(|at| at == device),
            Subject::GatewayClock => true,
            Subject::Park | Subject::Release(_) | Subject::Battery(_) => false,
        };
        let troubles = lock(&self.troubles);
        let own = troubles.values().filter(|one| is_about(&one.subject));
        let (outages, mut others): (Vec<_>, Vec<_>) =
            own.partition(|one| matches!(one.subject, Subject::Outage { .. }));

        others.retain(|one| outages.is_empty() || one.text.contains(HELD_NOTICE));
        let listed = outages.into_iter().take(1).chain(others);
        listed.map(|one| one.text.clone()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn outage_replaces_the_faults_of_its_own_devices_unless_readings_are_held() {
        let board = ProblemBoard::default();
        let raise = |subject, text| board.set(subject, Timestamp(1), Some(text));
        let outage = Subject::Outage {
            battery: "hall".to_owned(),
            devices: vec!["inverter".to_owned()],
        };
        raise(outage, "outage");
        raise(Subject::Device("inverter".to_owned()), "silent");
        raise(Subject::Gap(MeterId(1)), "gap");
        raise(Subject::Register(MeterId(2)), HELD_NOTICE);
        raise(Subject::Gap(MeterId(3)), "gap");

        assert_eq!(board.about(MeterId(1), "inverter"), ["outage"]);
        assert_eq!(board.about(MeterId(2), "inverter"), ["outage", HELD_NOTICE]);
        assert_eq!(board.about(MeterId(3), "other"), ["gap"]);
    }
}
