//! Recognizes a counter by its values, whatever its header says.

use tr::tr;

use super::READINGS_MIN;
use crate::answer::Answer;
use crate::error::Reason;
use crate::series::Series;

/// Ten hours, in intervals. No load or solar output rises for that long, but a new register does.
const LONG_RISE: usize = 40;
/// A counter may contradict its direction once in this many steps, by a glitch or a top-up.
const STEPS_PER_EXCEPTION: usize = 12;
/// Smaller steps may be the drift of a constant load.
const STEP_MIN_WH: i64 = 100;

/// The question to ask if interval values look like a register or like remaining credit.
pub(crate) fn counter_question(series: &Series, is_power: bool) -> Option<Reason> {
    let values = series.values.readings().iter().map(|(_, energy)| energy.0);
    let values: Vec<i64> = values.collect();
    if is_counter(&values, 1, is_power) {
        let question = tr!(
            "the values of {0} hardly ever fall except for resets, so they look like a counter",
            series.shown_title()
        );
        let words = tr!(
            "--as register for register readings, --as daily for a counter that resets daily, or \
             --as energy for interval values"
        );
        let answers = [Answer::Register, Answer::Daily, Answer::Energy];
        return Some(Reason::choice(question, words).offering(answers));
    }
    (!is_power && is_counter(&values, -1, false)).then(|| {
        let question = tr!(
            "the values of {0} hardly ever rise, so they look like a prepaid meter's credit",
            series.shown_title()
        );
        let words = tr!("--as remaining for remaining credit, or --as energy for interval values");
        Reason::choice(question, words).offering([Answer::Remaining, Answer::Energy])
    })
}

/// Whether the values move in one direction, by steps that are small beside them.
fn is_counter(values: &[i64], sign: i64, is_power: bool) -> bool {
    let mut steps = Vec::new();
    let mut resets = 0;
    let mut exceptions = 0;
    for pair in values.windows(2).filter(|pair| pair[0] != pair[1]) {
        match (pair[1] - pair[0]) * sign {
            step @ 1.. => steps.push(step),
            // A daily counter restarts from almost nothing.
            _ if sign > 0 && pair[1] <= pair[0] / 20 => resets += 1,
            // A register only dips, whereas a load drops.
            step if sign > 0 && -step > pair[0] / 20 => return false,
            _ => exceptions += 1,
        }
    }
    let (Some(first), Some(greatest)) = (values.first(), steps.iter().copied().max()) else {
        return false;
    };
    let count = steps.len();
    let level = first / greatest;
    steps.sort_unstable();
    steps.dedup();
    let is_irregular = steps.len() >= 3;
    let is_long = count >= LONG_RISE.max(resets * READINGS_MIN);
    // A load may follow the daylight for hours, so a short run must be small beside its level.
    let is_clear = match values.len() {
        _ if exceptions > 0 => {
            is_irregular && !is_power && (is_long || count >= READINGS_MIN && level > 4)
        }
        READINGS_MIN.. if is_irregular => is_long || level >= 4,
        _ if is_power || resets > 0 => false,
        _ => {
            count >= 2 && level >= 1_000 && greatest >= STEP_MIN_WH
                || count >= 6 && is_irregular && level >= 10
        }
    };
    is_clear && exceptions * STEPS_PER_EXCEPTION <= count
}
