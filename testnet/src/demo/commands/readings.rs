//! `wattle-testnet readings`: the bundled park's year as a meter file.

use std::io::{self, BufWriter, Write};

use wattle_words::shown;

use crate::harness::command::Failure;
use crate::harness::datasets;
use crate::harness::profile::park_time;

/// Prints one row per interval and one column per meter.
pub(crate) fn run() -> Result<(), Failure> {
    let profile = datasets::bundled_year();
    eprintln!("{}", profile.source);
    let mut output = BufWriter::new(io::stdout().lock());
    write!(output, "interval_start")?;
    for meter in &profile.meters {
        write!(output, ",{} {} (kWh)", meter.participant, meter.meter)?;
    }
    for interval in profile.settled_intervals() {
        write!(output, "\n{}", park_time(interval))?;
        for meter in &profile.meters {
            let energy = meter.energy.get(&interval);
            let cell = energy.map(|energy| shown::fixed(energy.0, 3));
            write!(output, ",{}", cell.unwrap_or_default())?;
        }
    }
    writeln!(output)?;
    Ok(output.flush()?)
}
