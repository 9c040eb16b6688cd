//! The lab commands and their arguments.

pub(crate) mod bench;
pub(crate) mod chaos;
pub(crate) mod doctor;
pub(crate) mod load;
pub(crate) mod nightly;

use clap::Args as ClapArgs;

use crate::harness::command::nodes;

/// What is measured.
#[derive(Debug, ClapArgs)]
pub(crate) struct LoadArgs {
    /// Number of node processes
    #[arg(long, value_name = "N", default_value_t = 3, value_parser = nodes)]
    pub(crate) nodes: u64,

    /// Number of closed-loop clients, each with its own key
    #[arg(long, value_name = "N", default_value_t = 32,
        value_parser = clap::value_parser!(u16).range(1..=500))]
    pub(crate) clients: u16,

    /// Test duration in seconds
    #[arg(long, value_name = "N", default_value_t = 10,
        value_parser = clap::value_parser!(u64).range(1..=3_600))]
    pub(crate) seconds: u64,

    /// Send one event per second per client, and fail if a node's memory or open files grow after
    /// the first quarter of the run
    #[arg(long)]
    pub(crate) soak: bool,

    /// Readings in each event. With more than one, the clients place no orders
    #[arg(long, value_name = "N", default_value_t = 1, conflicts_with = "soak",
        value_parser = clap::value_parser!(u64).range(1..=100))]
    pub(crate) items: u64,

    /// Ask for no receipts, as gateways do
    #[arg(long)]
    pub(crate) no_receipts: bool,

    /// Then measure etcd with the same members, clients, write size and duration
    /// (apt install etcd-server)
    #[arg(long)]
    pub(crate) etcd: bool,

    /// Print the results as JSON
    #[arg(long)]
    pub(crate) json: bool,
}

/// How many days.
#[derive(Debug, ClapArgs)]
pub(crate) struct NightlyArgs {
    /// Number of days to simulate, one per seed
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub(crate) days: u64,

    /// The first seed
    #[arg(long, value_name = "S", default_value_t = 0)]
    pub(crate) seed: u64,
}

/// How many forgeries.
#[derive(Debug, ClapArgs)]
pub(crate) struct DoctorArgs {
    /// Number of mutations to try, one per seed
    #[arg(long, value_name = "N", default_value_t = 10_000)]
    pub(crate) mutations: u64,

    /// The first seed
    #[arg(long, value_name = "N", default_value_t = 0)]
    pub(crate) seed: u64,
}
