//! Tests of the reader on realistic files.

#![allow(clippy::unwrap_used, reason = "a test may stop where it stands")]

mod assumptions;
mod banks;
mod cell_forms;
mod clock_changes;
mod columns;
mod encodings;
mod findings;
mod green_button;
mod meaning;
mod options;
mod other_tables;
mod portals;
mod refusals;
mod steps;
mod tables;
mod true_park;
mod utilities;
mod workbooks;
