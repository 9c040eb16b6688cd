//! Integration tests of the library and the program.

#![allow(clippy::unwrap_used, reason = "a test may stop where it stands")]

#[path = "../../node/tests/it/closed_port.rs"]
mod closed_port;
#[path = "../../node/tests/it/patience.rs"]
mod patience;
#[path = "../../node/tests/it/wording.rs"]
mod wording;

mod accounting;
mod agent;
mod agent_year;
mod bad_input;
mod bench;
mod browser_keys;
mod certificates;
mod ci_stages;
mod data_sets;
mod demo;
mod docs;
mod exports;
mod file_readings;
mod founding;
mod gateway;
mod hand_readings;
mod import;
mod manual;
mod market_features;
mod membership;
mod nightly;
mod one_key_twice;
mod operator;
mod packaging;
mod price_basis;
mod receipts;
mod reconcile;
mod record;
mod released;
mod replay;
mod replay_command;
mod scenarios;
mod session;
mod small_park;
mod strategy;
mod study;
mod surveillance;
mod tenant;
mod tenant_keys;
mod tenant_retries;
mod tidy;
mod tour;
mod verifier;
mod views;
