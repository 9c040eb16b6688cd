//! What is true in a park, under one name: the front for programs outside this repository.
//!
//! Everything here stands in one of four packages, each of which can be read alone:
//!
//! | package | has |
//! |---|---|
//! | `wattle-formats` | what stands in the log, and the log itself |
//! | `wattle-state` | the state machine: what follows from the log |
//! | `wattle-verify` | the verification of an exported log |
//! | `wattle-analysis` | what people ask of a verified log |
//!
//! Paths here stay as they are when something moves between these packages.
//!
//! # What this crate does not do
//!
//! It has no code of its own, and no package of this repository depends on it.
//!
//! ```
//! use wattle_ledger::keys::SigningKey;
//!
//! let key = SigningKey::from_seed(&[7; 32]);
//! let signature = key.sign(b"12 kWh");
//! assert!(key.public().verify(b"12 kWh", &signature).is_ok());
//! assert!(key.public().verify(b"13 kWh", &signature).is_err());
//! ```

pub use wattle_formats::{
    batch, bill, billing, browser, certificate, codec, derived, entry, event, evidence, hash, hex,
    identifier, keys, limits, log, metering, nodes, receipt, registration, rejection, supply, view,
};
pub use wattle_state::{journal, ledger, snapshot};

/// Leaf 0: what a park is founded with.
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

    /// Registers that start anew.
    pub mod registers {
        pub use wattle_formats::registration::{RATIO_MAX, Ratio};
        pub use wattle_state::readings::registers::*;
    }

    /// The final run.
    pub mod runs {
        pub use wattle_formats::derived::Standing;
        pub use wattle_state::runs::*;
    }

    /// Who and what is registered.
    pub mod registry {
        pub use wattle_formats::limits::REGISTER_MAX;
        pub use wattle_state::registry::*;
    }
}

/// Verification of an export, and what people ask of a verified one.
pub mod verify {
    pub use wattle_analysis::{explain, green_trace, green_use, surveillance, what_if};
    pub use wattle_formats::export::Progress;
    pub use wattle_verify::*;

    /// Where an export's bytes come from.
    pub mod source {
        pub use wattle_formats::export::Source;
    }

    /// The entries of an export, and what became of its intervals.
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
