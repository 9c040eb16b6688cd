//! Why a study cannot be made.

use std::error::Error;

use tr::tr;
use wattle_formats::export::EntriesError;
use wattle_market::calendar::CalendarError;
use wattle_market::settlement::SettlementError;
use wattle_state::ledger::LeavesError;

/// Why a study cannot be made.
#[derive(Debug, thiserror::Error)]
pub enum StudyError {
    /// A name is not among the choices that follow it.
    #[error("{}", tr!("the file has no participant {}", format!("{:?}", .0)))]
    UnknownParticipant(String, Vec<String>),
    /// The equipment's owner has all of these metering points.
    #[error("{}", tr!("{} has several metering points", .0))]
    SeveralPoints(String, Vec<String>),
    /// The readings cannot be settled.
    #[error(transparent)]
    Settlement(#[from] SettlementError),
    /// The battery cannot be run.
    #[error(transparent)]
    Battery(Box<dyn Error + Send + Sync>),
    /// The tariff's holidays are invalid.
    #[error(transparent)]
    Calendar(#[from] CalendarError),
    /// An export cannot be read.
    #[error(transparent)]
    Entries(#[from] EntriesError),
    /// An export cannot be replayed.
    #[error(transparent)]
    Replay(#[from] LeavesError),
    /// An export has too few readings.
    #[error("{}", tr!("the export has no whole day with its readings"))]
    NoWholeDay,
}
