//! The words that tell a register from a period's energy.

use super::{Measure, is_listed, plain, split_unit};
use crate::raw::Quantity;

/// Headers that are taken for registers, but that bills use for a month's energy.
const BILL_TOTALS: &str = "总电量|totalenergy";
const DIRECTION_TOTALS: &str = "正向有功总|反向有功总";
const ENERGY: &str = "用电量|用量|耗电|发电量|网电量|购电量|售电量|充电量|放电量|月电量|日电量|本期电量|实用|\
    consumption|usage|yield|generation|production|verbrauch|erzeugung|ertrag";

/// The quantity that a header names beyond doubt. Others, such as 电量 and 总用电量, only propose one.
pub(crate) fn stated_quantity(header: &str) -> Option<Quantity> {
    let measure = Measure::of(header).0;
    let name = compact(header);
    if measure.quantity == Some(Quantity::Register) {
        let is_open = is_listed(BILL_TOTALS, &name) || is_listed(DIRECTION_TOTALS, &name);
        return (!is_open).then_some(Quantity::Register);
    }

    let is_total = measure.is_total || name.contains("total") || name.contains("gesamt");
    let is_energy = ENERGY.split('|').any(|it| name.contains(it));
    (is_energy && !is_total).then_some(Quantity::Energy)
}

/// Whether a header is what a bill calls its energy.
pub(crate) fn is_bill_total(header: &str) -> bool {
    is_listed(BILL_TOTALS, &compact(header))
}

fn compact(header: &str) -> String {
    plain(&split_unit(header).0).replace(' ', "")
}
