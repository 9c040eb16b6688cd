//! Releases an interval's certificates when it becomes final.

use crate::certificates::storage::PointMeterData;
use crate::{Facts, State};
use wattle_formats::certificate::{CertificateFact, CertificateId};
use wattle_formats::derived::Fact;
use wattle_market::interval::DeliveryInterval;
use wattle_market::points::Points;
use wattle_market::settlement::{PointInput, PointSettlement};
use wattle_market::units::WattHours;

/// The inputs and results of an interval's last settlement.
#[derive(Debug, Clone)]
pub(crate) struct LastRun {
    pub(crate) inputs: Points<PointInput>,
    pub(crate) lines: Points<PointSettlement>,
}

impl State {
    /// Releases certificates after an interval's last settlement. `run` is `None` if it was held or
    /// had no points. Storage lots and monthly roll-ups rely on calls being in interval order.
    pub(crate) fn finish_certificates(
        &mut self,
        interval: DeliveryInterval,
        run: Option<&LastRun>,
        facts: &mut Facts,
    ) {
        if let Some(LastRun { inputs, lines }) = run {
            let start = facts.len();
            let mut uses = Vec::new();
            for ((point, line), input) in lines.iter().zip(inputs.values()) {
                let meter_data = PointMeterData {
                    interval,
                    point: *point,
                    holder: self.point(*point).participant,
                    energy: &input.energy,
                    line,
                };
                self.run_storage(&meter_data, facts);
                self.release(&meter_data, facts);
                uses.push((*point, claimable(&meter_data)));
            }

            let rules = self.rules_at(interval);
            let holdings = &mut self.certificates.holdings;
            if !rules.is_billing() {
                for (point, used) in uses {
                    holdings.open_use(interval, point, WattHours(used));
                }
            } else if facts[start..].iter().any(|(_, fact)| creates_holding(fact)) {
                // Settlement bounds a point's energy below 2^32 Wh.
                let uses = uses.into_iter().filter(|(_, used)| *used > 0);
                holdings
                    .claimable
                    .insert_all(uses.map(|(point, used)| ((interval, point), used as u32)));
            }
        }

        self.roll_up_months(interval, facts);

        let next = interval.next();
        self.certificates.storage.forget_before(next);
        let course = self.certificates.holdings.course.get_mut(&());
        let course = course.expect("certificates become final only after their activation");
        course.next = next;
    }

    fn release(&mut self, meter_data: &PointMeterData<'_>, facts: &mut Facts) {
        let PointMeterData {
            interval,
            point,
            holder,
            ..
        } = *meter_data;
        let bundle = self.certificates.get(interval, point).copied();
        let bundle = bundle.unwrap_or_default();
        if bundle.held.0 > 0 {
            let certificate = CertificateId::direct(interval, point);
            let rules = self.rules_at(interval);
            let holdings = &mut self.certificates.holdings;
            match u32::try_from(bundle.held.0) {
                Ok(held) if rules.is_billing() => {
                    holdings.unmoved.insert((interval, point), (holder, held))
                }
                _ => holdings.release(certificate, holder, bundle.held),
            }
            let released = CertificateFact::Released {
                certificate,
                quantity: bundle.held,
            };
            facts.push((Some(holder), Fact::Certificate(released)));
        }
        self.certificates.months.count(point, &bundle);
    }
}

/// Metered use that no certificate covers. Battery charge and discharge are not grid use.
fn claimable(meter_data: &PointMeterData<'_>) -> i64 {
    let line = meter_data.line;
    let own = (meter_data.residual_load() - meter_data.energy.discharge.0).max(0);
    if line.actual {
        own.min(line.need.0) - line.cancelled.0
    } else {
        0
    }
}

fn creates_holding(fact: &Fact) -> bool {
    match fact {
        Fact::Certificate(CertificateFact::Released { .. }) => true,
        Fact::Certificate(CertificateFact::StorageDischarged { held, .. }) => held.0 > 0,
        _ => false,
    }
}
