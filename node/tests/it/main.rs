//! Real `wattled` processes over real HTTP.

// In tests, a failed unwrap is a test failure, and nothing here is a public API.
#![allow(clippy::unwrap_used, missing_docs, unreachable_pub)]

mod access;
mod access_matrix;
mod clones;
mod closed_port;
mod cluster;
mod described;
mod disk;
mod durability;
mod efficiency;
mod evidence;
mod final_run;
mod generated;
mod host_faults;
mod invitations;
mod joint;
mod market;
mod membership;
mod memory;
mod month_close;
mod overload;
mod page;
mod pages;
mod park;
mod park_page;
mod patience;
mod power_cut;
mod price_index;
mod price_schedule;
mod privacy;
mod program;
mod public_tls;
mod reach;
mod registered;
mod repair;
mod requests;
mod restart;
mod sealing;
mod snapshots;
mod stages;
mod stale;
mod start;
mod tls;
mod trust;
mod watching;
mod webhook_services;
mod webhooks;
mod witness;
mod wording;
