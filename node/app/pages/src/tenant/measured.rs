//! What a tenant with hand-read meters sees in place of curves, peaks and trends.

use maud::{Html, html};
use tr::tr;
use wattle_formats::event::Reading;
use wattle_reports::invoice::Bill;
use wattle_reports::overview::BilledMonth;
use wattle_reports::usage::month_name;
use wattle_words::text::one_line;
use wattle_words::{moment, shown};

use super::{Links, bills, charts, content};
use crate::frame::Content;
use crate::ui::heading;

/// The readings and bills of a tenant whose meters are all read by hand.
#[derive(Debug, Default)]
pub struct HandReadings {
    /// Each meter's description and last reading.
    pub meters: Vec<(String, Reading)>,
    /// The bills and drafts, oldest first.
    pub months: Vec<BilledMonth>,
    /// The issued bill whose readings are listed.
    pub bill: Option<Bill>,
    /// The park's time zone.
    pub utc_offset_minutes: i16,
}

impl HandReadings {
    /// Renders the Energy page.
    pub fn page(&self, tenant: &str, _: Links) -> Content {
        let body = html! {
            (heading(&tr!("Energy"), tenant, html! {}))
            (self.last_reading())
            (self.billed_readings())
        };
        content(tr!("Energy"), &body)
    }

    fn last_reading(&self) -> Html {
        let time =
            |it: &Reading| moment::minute_text(it.interval.next().start(), self.utc_offset_minutes);
        html! {
            section id="last-reading" {
                h2 { (tr!("Last meter reading")) }
                @for (meter, reading) in &self.meters {
                    p.amount { span { (shown::kwh(reading.register.0.into())) } " " small { "kWh" } }
                    p { (time(reading)) br; span.soft { bdi { (one_line(meter)) } } }
                }
                p.soft { (tr!(
                    "This is the meter's display, without its ratio. The meter is read by hand, so \
                     your use since then is not known yet."
                )) }
            }
        }
    }

    fn billed_readings(&self) -> Html {
        html! { @if let Some(bill) = &self.bill {
            @if let Some(footprint) = bill.footprint() {
                h2 { (month_name(bill.month())) }
                div.stats { (charts::footprint(&footprint)) }
            }
            (bills::readings(bill))
        } }
    }
}
