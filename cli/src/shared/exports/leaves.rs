//! The leaves of a full export or a participant's view, verified first unless `--trust` was given.

use std::path::{Path, PathBuf};

use clap::Args as ClapArgs;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, EntriesError};
use wattle_formats::genesis::Genesis;
use wattle_formats::log::policy::Policy;
use wattle_formats::view::Header;
use wattle_region::archive::Files;
use wattle_verdict::reports::not_verified;
use wattle_verify::view::{AnyEntries, ViewEntries, any_entries, verify_view_after};

use crate::shared::exports::policy::{export_policy, outdated_policy};
use crate::shared::exports::verified::{self, Records, progress, read_policy, verdict};
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;

/// An export or a view that is read offline.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct LeavesArgs {
    /// Directory or ZIP file from `wattle export` or `wattle log view`
    #[arg(value_name = "EXPORT")]
    pub(crate) folder: PathBuf,

    /// Trust policy (C2SP tlog-policy) pinned when the park was initialized
    #[arg(long, value_name = "FILE", required_unless_present = "trust")]
    pub(crate) policy: Option<PathBuf>,

    /// Skip verification; falsified data will not be detected
    #[arg(long, conflicts_with = "policy")]
    pub(crate) trust: bool,

    /// Your own verification state file; the next run resumes from it and only hashes earlier
    /// entries
    #[arg(long, value_name = "FILE", conflicts_with = "trust")]
    pub(crate) resume: Option<PathBuf>,
}

/// An opened export or view.
pub(crate) struct Leaves {
    pub(crate) directory: Files,
    /// The view's header, or `None` for a full export.
    pub(crate) view: Option<Header>,
    /// The genesis it begins with.
    pub(crate) genesis: Genesis,
    /// Whether it passed verification.
    pub(crate) is_verified: bool,
    /// The number of leaves in the log.
    pub(crate) size: u64,
}

impl Leaves {
    /// Opens and verifies an export or view, or warns that it is unverified.
    pub(crate) fn open(args: &LeavesArgs, reader: Option<&Settings>) -> Result<Leaves, Failure> {
        let directory = verified::open(&args.folder, args.policy.iter().chain(&args.resume))?;
        let policy = args.policy.as_deref().map(read_policy).transpose()?;
        Leaves::checked(directory, policy, args.resume.as_deref(), reader, None)
    }

    /// Verifies an export or view against a policy file, or else against the user's own park.
    pub(crate) fn verified(
        path: &Path,
        policy: Option<&PathBuf>,
        settings: &Settings,
    ) -> Result<Leaves, Failure> {
        let directory = verified::open(path, policy)?;
        let (policy, policy_source) = match policy {
            Some(path) => (Some(read_policy(path)?), None),
            None => (Some(export_policy(&directory, settings)?), Some(settings)),
        };
        Leaves::checked(directory, policy, None, Some(settings), policy_source)
    }

    /// `policy_source` has the data directory that the policy came from, if no flag named it.
    fn checked(
        directory: Files,
        policy: Option<Policy>,
        resume: Option<&Path>,
        reader: Option<&Settings>,
        policy_source: Option<&Settings>,
    ) -> Result<Leaves, Failure> {
        let view = ViewEntries::open(&directory)?;
        let view = view.map(|entries| entries.header());
        let is_verified = match policy {
            Some(policy) => {
                if view.is_some() {
                    let records = reader.map(|settings| Records::of(&directory, settings));
                    let history = records.as_ref().map(Records::read).transpose()?;
                    let history = history.unwrap_or_default();
                    let view =
                        verify_view_after(&history, &directory, &policy, &mut progress("verified"));
                    if view.needs_other_policy() {
                        return Err(outdated_policy(policy_source));
                    }
                    if !view.holds() {
                        return Err(verdict(&view.report));
                    }
                    if let Some(records) = records {
                        records.save_or_warn(&view.report);
                    }
                } else {
                    verified::verify_full_export(&directory, &policy, resume, reader)?;
                }
                true
            }
            None => {
                inform!("{}", not_verified());
                false
            }
        };
        let (genesis, size) = begin(&directory)?;
        Ok(Leaves {
            directory,
            view,
            genesis,
            is_verified,
            size,
        })
    }

    /// All leaves, in order.
    pub(crate) fn entries(&self) -> Result<AnyEntries<'_>, Failure> {
        Ok(any_entries(&self.directory)?)
    }
}

fn begin(directory: &Files) -> Result<(Genesis, u64), EntriesError> {
    let size = match ViewEntries::open(directory)? {
        Some(entries) => entries.checkpoint().size(),
        None => Entries::open(directory)?.checkpoint().size(),
    };
    let first = any_entries(directory)?
        .next()
        .transpose()?
        .map(|first| first.entry);
    let Some(Entry::Genesis(signed)) = first else {
        return Err(EntriesError::NoGenesis);
    };
    let genesis = Genesis::parse(&signed).map_err(EntriesError::Genesis)?;
    Ok((genesis, size))
}
