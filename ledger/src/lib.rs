//! Reads and verifies a park's ledger. This is the library for programs outside this repository.
//!
//! It re-exports five packages, under paths that stay the same when code moves between them:
//!
//! | package | contents |
//! |---|---|
//! | `wattle-market` | units, intervals and the market's rules, as [`market`] |
//! | `wattle-formats` | the log, its entries, and the [`books`] that sum them |
//! | `wattle-state` | the state machine, which derives trades and bills from the log |
//! | `wattle-verify` | the verification of an export |
//! | `wattle-analysis` | carbon, green energy and surveillance reports on a verified export |
//!
//! Start from `examples/print_bills.rs`, which verifies an export and prints its bills.
//!
//! ```
//! use wattle_ledger::keys::SigningKey;
//!
//! let key = SigningKey::from_seed(&[7; 32]);
//! let signature = key.sign(b"12 kWh");
//! assert!(key.public().verify(b"12 kWh", &signature).is_ok());
//! assert!(key.public().verify(b"13 kWh", &signature).is_err());
//! ```
//!
//! # What this crate does not do
//!
//! It contacts no node, which is `wattle-client`'s job. It has no code of its own, and no package
//! of this repository depends on it.

pub use wattle_formats::{
    admission, batch, bill, billing, books, browser, certificate, codec, derived, edition, entry,
    event, evidence, export, hash, hex, holders, identifier, keys, lease, limits, log, metering,
    nodes, receipt, record, recovery, registration, rejection, spot, supply, trace, view, yearly,
};
pub use wattle_market as market;
pub use wattle_state::{journal, ledger, snapshot};

/// The first entry, which fixes a park's founding keys and rules.
pub mod genesis {
    pub use wattle_formats::genesis::{GENESIS_DOMAIN, Genesis, GenesisBody, GenesisError};
    pub use wattle_formats::nodes::NodeRecord;
}

/// Changes of the voters.
pub mod membership {
    pub use wattle_formats::change::{CHANGE_DOMAIN, CHANGE_MARK, ChangeBatch, change_hash};
    pub use wattle_formats::genesis::policy;
    pub use wattle_formats::nodes::{MemberChange, Membership, NodeStanding, seal_quorum};
}

/// The state of a park.
pub mod state {
    pub use wattle_state::registry::{boundary, members, tenancy};
    pub use wattle_state::rows::{by_interval, groups, table, trie};
    pub use wattle_state::trading::{
        affiliates, bounds, delegation, halt, modes, price_index as index, schedule,
    };
    pub use wattle_state::*;

    /// Certificates of origin.
    pub mod certificates {
        pub use wattle_formats::certificate::PointCertificates as Bundle;
        pub use wattle_state::certificates::*;
    }

    /// Meter resets, replacements and transformer ratios.
    pub mod registers {
        pub use wattle_formats::registration::{RATIO_MAX, Ratio};
        pub use wattle_state::readings::registers::*;
    }

    /// Final settlement.
    pub mod runs {
        pub use wattle_formats::derived::Standing;
        pub use wattle_state::runs::*;
    }

    /// Participants, metering points, meters and tariffs.
    pub mod registry {
        pub use wattle_formats::limits::REGISTER_MAX;
        pub use wattle_state::registry::*;
    }
}

/// Verification of an export, and reports on a verified one.
pub mod verify {
    pub use wattle_analysis::{
        deliveries, explain, green_trace, green_use, named, opening, over_issued, surveillance,
        what_if,
    };
    pub use wattle_formats::export::Progress;
    pub use wattle_verify::*;

    /// Where an export's bytes come from.
    pub mod source {
        pub use wattle_formats::export::Source;
    }

    /// An export's entries and settled intervals.
    pub mod entries {
        pub use wattle_analysis::intervals::*;
        pub use wattle_formats::export::{Entries, EntriesError, IndexedEntry, genesis};
    }

    /// Where a verification begins.
    pub mod start {
        pub use wattle_formats::export::{START_FILE, is_cut};
        pub use wattle_verify::start::*;
    }
}
