//! What an alert is really about.
//!
//! `Alert` and `Event` are released and cannot grow. A newer topic therefore travels as the nearest
//! released event, with a prefix in its ID. Only this module reads those prefixes.

use wattle_client::api::{Fault, FaultCode};
use wattle_formats::registration::NodeId;

use super::{Alert, Correction, Event, OfflineMeter};

pub(super) const UNSIGNED: &str = "unsigned/";
pub(super) const CHANGED: &str = "browser-changes/";
pub(super) const PUBLICATION: &str = "public-totals/";
pub(super) const OFF_GRID: &str = "off-grid/";
pub(super) const SWITCH_OFF: &str = "switch-off/";
pub(super) const FAULT: &str = "fault/";

#[derive(Debug)]
pub(super) enum Topic<'a> {
    /// The event means what it says.
    Plain(&'a Event),
    /// Actions that follow from a month's inputs are not signed.
    Unsigned { month: &'a str },
    /// Browsers have changed a month's bills.
    Changed { month: &'a str },
    /// Visitors see the park's totals.
    Publication,
    /// A meter's site has lost the grid.
    OffGrid(&'a OfflineMeter),
    /// The next step or the result of a switch-off test.
    SwitchOff { point: &'a str, text: &'a str },
    /// A fault of the machines. Its only details are the addresses of a clone.
    Fault(Fault),
}

impl Alert {
    pub(super) fn topic(&self) -> Topic<'_> {
        let (subject, occurrence) = self.id.split_once('@').unwrap_or((&self.id, ""));
        let (prefix, rest) = subject.split_at(subject.find('/').map_or(0, |end| end + 1));

        match (prefix, &self.event, rest.split_once('/')) {
            (UNSIGNED, ..) => Topic::Unsigned { month: rest },
            (CHANGED, ..) => Topic::Changed { month: rest },
            (PUBLICATION, ..) => Topic::Publication,
            (OFF_GRID, Event::MeterOffline(meter), _) => Topic::OffGrid(meter),
            (SWITCH_OFF, Event::Correction(Correction::Terms { reason, .. }), _) => {
                Topic::SwitchOff {
                    point: rest,
                    text: reason,
                }
            }
            (FAULT, _, Some((code, node))) => {
                let node = node.parse().ok().filter(|id| *id > 0).map(NodeId);
                let mut fault = Fault::new(FaultCode::named(code), node);
                let addresses = occurrence.split_once('/');
                fault.subject = addresses.map(|(_, addresses)| addresses.to_owned());
                Topic::Fault(fault)
            }
            _ => Topic::Plain(&self.event),
        }
    }
}
