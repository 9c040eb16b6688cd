//! The log: lines on stderr, as text for people or as JSON for programs.

use std::io::{IsTerminal as _, stderr};
use tracing_subscriber::EnvFilter;

/// How a line is written.
#[derive(Debug, Clone, Copy, PartialEq, Eq, clap::ValueEnum)]
pub(super) enum LogFormat {
    /// For people.
    Text,
    /// One JSON object a line: timestamp, level, target, message, and what the message is about.
    Json,
}

/// Sends the log of this process to stderr.
pub(super) fn start(format: LogFormat) {
    let filter = EnvFilter::try_from_env("WATTLE_LOG")
        .unwrap_or_else(|_| EnvFilter::new("info,libp2p=warn,sled=warn,yamux=warn"));
    let subscriber = tracing_subscriber::fmt()
        .with_env_filter(filter)
        .with_writer(stderr);
    // It fails only where a test in this process has set one already.
    let _ = match format {
        LogFormat::Text => subscriber.with_ansi(stderr().is_terminal()).try_init(),
        LogFormat::Json => {
            let subscriber = subscriber.json().flatten_event(true);
            subscriber.with_current_span(false).try_init()
        }
    };
}

/// Reports the fatal error.
pub(super) fn report_fatal(format: LogFormat, error: &anyhow::Error) {
    match format {
        LogFormat::Text => eprintln!("wattled: {error:#}"),
        LogFormat::Json => tracing::error!(error = format!("{error:#}"), "node exiting"),
    }
}
