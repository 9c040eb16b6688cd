//! The sentences about the limit of the connection, and whether an investment keeps to it.

use tr::tr;

use super::figures::kilo;
use crate::appraisal::Appraisal;
use crate::park::LANDLORD;

/// The limit that the figures assume, and the [`warnings`].
pub(super) fn sentences(appraisal: &Appraisal) -> Vec<String> {
    let assumed = assumed_limit(appraisal).into_iter();
    assumed.chain(warnings(appraisal)).collect()
}

pub(super) fn assumed_limit(appraisal: &Appraisal) -> Option<String> {
    let investment = &appraisal.investment;
    let limit_w = investment.connection.limit_w();
    if investment.connection.stated_w.is_some() {
        return Some(tr!("The connection limit is {} kW.", kilo(limit_w)));
    }
    investment.battery.filter(|_| limit_w > 0).map(|_| {
        tr!(
            "The battery charges within {} kW, today's peak at its meter. If the connection \
             carries more, state that with --connection.",
            kilo(limit_w)
        )
    })
}

pub(super) fn warnings(appraisal: &Appraisal) -> Vec<String> {
    let investment = &appraisal.investment;
    let connection = investment.connection;
    let mut sentences = Vec::new();
    let limit_w = connection.limit_w();
    let peaks = investment.peaks.unwrap_or_default();
    if connection.stated_w.is_some() {
        sentences.extend((investment.annual_curtailed > 0).then(|| {
            tr!(
                "It curtails {} kWh of solar energy a year.",
                kilo(investment.annual_curtailed)
            )
        }));
        sentences.extend(exceeds(peaks.import_w, limit_w).then(|| {
            tr!(
                "The load itself exceeds it, and the import still reaches {} kW.",
                kilo(peaks.import_w)
            )
        }));
    } else {
        let proven_w = limit_w.max(connection.today.export_w);
        let is_beyond = investment.solar.is_some() && exceeds(peaks.export_w, proven_w);
        sentences.extend(is_beyond.then(|| {
            tr!(
                "Exports reach {0} kW, but the connection has carried only {1} kW so far. These \
                 figures assume that it can take them; --connection curtails them to a limit.",
                kilo(peaks.export_w),
                kilo(proven_w)
            )
        }));
    }
    // A tenant's agent cannot see the main meter.
    let [before, after] = [appraisal.main_peaks_before, appraisal.main_peaks].map(|it| it.import_w);
    sentences.extend((investment.owner != LANDLORD && exceeds(after, before)).then(|| {
        tr!(
            "The tenant's battery raises the whole park's peak from {0} to {1} kW; check that the \
             main connection carries that.",
            kilo(before),
            kilo(after)
        )
    }));
    sentences
}

/// By more than the rounding of the figures that are shown.
fn exceeds(watts: i64, limit_w: i64) -> bool {
    watts > limit_w + 1_000
}
