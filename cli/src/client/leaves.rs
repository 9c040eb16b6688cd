//! The leaves of a whole export or of one participant's view, verified first unless the person
//! says that they need not be.

use std::path::PathBuf;

use clap::Args as ClapArgs;
use wattle_formats::entry::Entry;
use wattle_formats::export::{Entries, EntriesError, IndexedEntry};
use wattle_formats::genesis::Genesis;
use wattle_formats::view::Header;
use wattle_region::archive::Files;
use wattle_verdict::reports::not_verified;
use wattle_verify::view::{ViewEntries, verify_view};

use crate::client::failure::Failure;
use crate::client::verified::{self, progress, read_policy, verdict};

/// An export or a view that is read offline.
#[derive(Debug, Clone, ClapArgs)]
pub(crate) struct LeavesArgs {
    /// Directory or ZIP file from `wattle log export` or `wattle log view`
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

/// A folder whose leaves can be read.
pub(crate) struct Leaves {
    pub(crate) directory: Files,
    /// Whose view it is; none for a whole export.
    pub(crate) view: Option<Header>,
    /// The genesis it begins with.
    pub(crate) genesis: Genesis,
    /// Whether everything holds that such a folder can show.
    pub(crate) is_verified: bool,
    /// Leaves of the log.
    pub(crate) size: u64,
}

impl Leaves {
    /// Verifies it, or says loudly that it is not.
    pub(crate) fn open(args: &LeavesArgs) -> Result<Leaves, Failure> {
        let directory = verified::open(&args.folder, args.policy.iter().chain(&args.resume))?;
        let view = ViewEntries::open(&directory)?;
        let view = view.map(|entries| entries.header());
        let is_verified = match &args.policy {
            Some(policy) => {
                let policy = read_policy(policy)?;
                if view.is_some() {
                    let view = verify_view(&directory, &policy, &mut progress("verified"));
                    if !view.holds() {
                        return Err(verdict(&view.report));
                    }
                } else {
                    verified::whole(&directory, &policy, args.resume.as_deref())?;
                }
                true
            }
            None => {
                eprintln!("{}", not_verified());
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
    pub(crate) fn entries(&self) -> Result<All<'_>, Failure> {
        Ok(all(&self.directory)?)
    }
}

/// Leaves in order, as they are read.
pub(crate) type All<'a> = Box<dyn Iterator<Item = Result<IndexedEntry, EntriesError>> + 'a>;

/// All leaves of an export or a view, in order.
pub(crate) fn all(directory: &Files) -> Result<All<'_>, EntriesError> {
    Ok(match ViewEntries::open(directory)? {
        Some(entries) => Box::new(entries),
        None => Box::new(Entries::open(directory)?),
    })
}

fn begin(directory: &Files) -> Result<(Genesis, u64), EntriesError> {
    let size = match ViewEntries::open(directory)? {
        Some(entries) => entries.checkpoint().size(),
        None => Entries::open(directory)?.checkpoint().size(),
    };
    let first = all(directory)?.next().transpose()?.map(|first| first.entry);
    let Some(Entry::Genesis(signed)) = first else {
        return Err(EntriesError::NoGenesis);
    };
    let genesis = Genesis::parse(&signed).map_err(EntriesError::Genesis)?;
    Ok((genesis, size))
}
