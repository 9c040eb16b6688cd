//! `wattle log compare`: compares two exports or checkpoints of one log, and finds where they
//! diverge.

use std::io;
use std::path::{Path, PathBuf};

use serde::Serialize;
use tr::tr;
use wattle_formats::evidence::Evidence;
use wattle_formats::export::{self, Source as _};
use wattle_formats::genesis::Genesis;
use wattle_formats::hash::Hash;
use wattle_formats::log::difference::first_difference;
use wattle_formats::log::note::MAX_NOTE_BYTES;
use wattle_formats::log::proof::{prove_prefix, root};
use wattle_formats::log::{Checkpoint, Note, Policy, TileHashes, TilePath};
use wattle_region::archive::Files;
use wattle_verify::recovery::{self, Discarded};
use wattle_verify::{content, verify};
use wattle_words::shown;
use wattle_words::terminal::{line, paragraph};

use super::args::CompareArgs;
use crate::shared::client::trust::{GENESIS_FILE, read_genesis};
use crate::shared::exports::evidence::{print_verdict, proves_nothing};
use crate::shared::exports::verified::{progress, read_policy};
use crate::shared::files::folder;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::{Exit, Failure};
use crate::shared::terminal::output::Output;

/// Bytes of a hash tile.
const TILE_BYTES_MAX: usize = 256 * 32;

/// An export's hashes.
type Hashes<'a> = TileHashes<Box<dyn FnMut(&TilePath) -> io::Result<Vec<u8>> + 'a>>;

/// One of the two inputs: a checkpoint, and its export if there is one.
struct Side {
    path: PathBuf,
    note: Note,
    checkpoint: Checkpoint,
    export: Option<Files>,
}

/// What the comparison shows.
#[derive(Debug, Serialize)]
struct ComparisonReport<'a> {
    sizes: [u64; 2],
    /// Whether a policy was used to check who signed them.
    signatures_verified: bool,
    /// Whether the larger log extends the smaller, or `None` if the files cannot show that.
    agree: Option<bool>,
    /// The first entry that differs, where both are exports.
    first_difference: Option<u64>,
    evidence: Option<&'a Path>,
    /// The restore that explains the difference.
    discarded: Option<Discarded>,
}

pub(crate) fn run(
    args: &CompareArgs,
    settings: &Settings,
    output: &mut Output<'_>,
) -> Result<(), Failure> {
    let policy = args.policy.as_deref().map(read_policy).transpose()?;
    let one = Side::read(&args.one)?;
    let other = Side::read(&args.other)?;
    for path in [&args.one, &args.other]
        .into_iter()
        .filter(|path| crate::shared::exports::verified::is_export(path))
    {
        crate::shared::exports::verified::open_any(path, args.policy.iter().chain(&args.genesis))?;
    }
    let (small, large) = if one.checkpoint.size() <= other.checkpoint.size() {
        (one, other)
    } else {
        (other, one)
    };
    for side in [&small, &large] {
        side.check(small.checkpoint.origin())?;
    }
    let discarded = find_discarding_restore(&small, &large)?;
    let agree = match discarded {
        Some(_) => Some(false),
        None => agree(&small, &large)?,
    };
    let is_signed = match &policy {
        Some(policy) => check_signers([&small, &large], policy, agree, discarded.is_some())?,
        None => false,
    };
    let first_difference = match agree {
        Some(false) => difference(&small, &large)?,
        _ => None,
    };
    let evidence = args
        .evidence
        .as_deref()
        .filter(|_| agree == Some(false) && discarded.is_none());
    let report = ComparisonReport {
        sizes: [small.checkpoint.size(), large.checkpoint.size()],
        agree,
        signatures_verified: is_signed,
        first_difference,
        evidence,
        discarded,
    };
    output.print(&report, |writer| {
        report.write(writer)?;
        match policy {
            Some(_) if is_signed || discarded.is_some() => Ok(()),
            Some(_) => paragraph(
                writer,
                &tr!(
                    "NOT VERIFIED: the voting nodes have changed, and your policy does not name \
                     those that signed the longer ledger."
                ),
            ),
            None => line(
                writer,
                &tr!("NOT VERIFIED: signatures are not checked without --policy."),
            ),
        }
    })?;
    if let Some(discarded) = discarded {
        let next =
            tr!("keep both copies, and check the restore: wattle verify EXPORT --policy FILE");
        return Err(crate::shared::exports::verified::discarded_entries_failure(
            discarded.restore.size,
            discarded.seen,
        )
        .with_next(next));
    }
    match agree {
        Some(true) => Ok(()),
        Some(false) => {
            let genesis = genesis(args, settings, [&small, &large])?;
            let evidence = evidence_of(&genesis, policy.as_ref(), &small, &large)?;
            if let Some(out) = &args.evidence {
                folder::write_new(out, evidence.bytes(), false)?;
            }
            if !output.is_json() {
                print_verdict(&evidence, policy.as_ref(), output)?;
            }
            Err(contradiction(args))
        }
        None => Err(Failure::new(
            Exit::Failure,
            tr!("these files cannot show whether the longer ledger extends the shorter one"),
            tr!(
                "use the export with {} entries instead of its checkpoint",
                large.checkpoint.size()
            ),
        )),
    }
}

/// Fails unless the policy accepts the sides or can follow their voters. Returns whether its keys
/// vouch for both, which they also do by signing the larger of two copies that agree.
fn check_signers(
    [small, large]: [&Side; 2],
    policy: &Policy,
    agree: Option<bool>,
    is_restored: bool,
) -> Result<bool, Failure> {
    let follows = |export: &Files| {
        let report = verify(export, policy, &mut progress("verified"));
        report.succession().is_ok()
    };
    let is_prefix = agree == Some(true);
    match (small.check_policy(policy), large.check_policy(policy)) {
        (Ok(()), _) | (_, Ok(())) if is_restored => Ok(false),
        (Err(_), Ok(())) if is_prefix && policy.evaluate(&small.note).bad.is_empty() => Ok(true),
        (_, Err(_)) if is_prefix && large.export.as_ref().is_some_and(follows) => Ok(false),
        (small, large) => small.and(large).map(|()| true),
    }
}

/// The restore on one side that discarded entries of the other, unless they differ before it.
fn find_discarding_restore(small: &Side, large: &Side) -> Result<Option<Discarded>, Failure> {
    let by =
        |restored: &Side, other: &Side| recovery::discards(restored.export.as_ref()?, &other.note);
    let Some(found) = by(small, large).or_else(|| by(large, small)) else {
        return Ok(None);
    };
    let is_explained = agree(small, large)? != Some(true)
        && difference(small, large)?.is_none_or(|entry| entry >= found.restore.size);
    Ok(is_explained.then_some(found))
}

fn contradiction(args: &CompareArgs) -> Failure {
    let next = match &args.evidence {
        Some(out) => tr!(
            "send {} to the park's operator or the regulator",
            out.display()
        ),
        None => tr!("rerun with --evidence FILE to save the proof"),
    };
    Failure::new(
        Exit::Verification,
        tr!("the two copies of the ledger conflict"),
        next,
    )
}

impl ComparisonReport<'_> {
    fn write(&self, writer: &mut dyn io::Write) -> io::Result<()> {
        let [small, large] = self.sizes;
        match (self.agree, self.first_difference) {
            (Some(true), _) if small == large => line(
                writer,
                &tr!(
                    "identical: both have {small} entries and the same root hash",
                    small
                ),
            ),
            (Some(true), _) => {
                let more = large - small;
                line(
                    writer,
                    &tr!(
                        "consistent: the ledger of {large} entries extends that of {small} by \
                         {more}",
                        large,
                        small,
                        more
                    ),
                )
            }
            (Some(false), Some(entry)) => line(
                writer,
                &tr!("the ledgers first differ at entry {entry}", entry),
            ),
            (Some(false), None) | (None, _) => Ok(()),
        }
    }
}

impl Side {
    fn read(path: &Path) -> Result<Side, Failure> {
        let (bytes, export) = if crate::shared::exports::verified::is_export(path) {
            let directory = crate::shared::exports::verified::open_any(path, [])?;
            let file = path.join("checkpoint");
            let bytes = directory.read("checkpoint", MAX_NOTE_BYTES);
            let bytes = bytes.map_err(|error| Failure::file("read", &file, &error))?;
            let bytes = bytes.ok_or_else(|| {
                Failure::new(
                    Exit::Failure,
                    tr!(
                        "{} is not an export: the checkpoint file is missing",
                        path.display()
                    ),
                    tr!("specify the directory that contains `checkpoint` and `tile/`"),
                )
            })?;
            (bytes, Some(directory))
        } else {
            (folder::read_note(path)?, None)
        };
        let wrong = |error: &dyn std::error::Error| named(path, error);
        let note = Note::parse(&bytes).map_err(|error| wrong(&error))?;
        let checkpoint = Checkpoint::parse(note.text()).map_err(|error| wrong(&error))?;
        Ok(Side {
            path: path.to_owned(),
            note,
            checkpoint,
            export,
        })
    }

    /// Checks that it is of this log, and that an export's hashes lead to its checkpoint.
    fn check(&self, origin: &str) -> Result<(), Failure> {
        if self.checkpoint.origin() != origin {
            return Err(Failure::new(
                Exit::Failure,
                tr!("these are different ledgers and cannot be compared"),
                tr!("use two exports or checkpoints from the same park"),
            ));
        }
        let Some(mut hashes) = self.hashes() else {
            return Ok(());
        };
        let found =
            root(&mut hashes, self.checkpoint.size()).map_err(|error| named(&self.path, &error))?;
        if found == *self.checkpoint.root() {
            return self.check_entries();
        }
        Err(Failure::new(
            Exit::Verification,
            tr!(
                "the hashes in {} do not match its checkpoint",
                self.path.display()
            ),
            tr!("download the export again, because a damaged copy is not evidence"),
        ))
    }

    /// Checks the entries against the hashes, because entries can be altered while the hash tiles
    /// and the checkpoint stay intact.
    fn check_entries(&self) -> Result<(), Failure> {
        let Some(directory) = &self.export else {
            return Ok(());
        };
        let mut hashed = progress("hashed");
        let changed = match content::check(directory, &self.checkpoint, &mut hashed) {
            Ok(()) => return Ok(()),
            Err(changed) => changed,
        };
        let path = self.path.display();
        let what = match changed.entry {
            Some(entry) => tr!(
                "{0} was altered: entry {1} differs from what was signed",
                path,
                entry
            ),
            None => tr!("{0} was altered or damaged: {1}", path, changed.reason),
        };
        let next = tr!(
            "keep it unchanged, and get details with: wattle verify {} --policy FILE",
            shown::argument(path)
        );
        Err(Failure::new(Exit::Verification, what, next))
    }

    /// Requires a valid log signature under the policy, and no invalid signature from any of its
    /// keys.
    fn check_policy(&self, policy: &Policy) -> Result<(), Failure> {
        let verdict = policy.evaluate(&self.note);
        if verdict.bad.is_empty() && !verdict.log_signatures.is_empty() {
            return Ok(());
        }
        Err(Failure::new(
            Exit::Verification,
            tr!(
                "{} does not have the signatures that the policy requires",
                self.path.display()
            ),
            tr!(
                "keep it unchanged, and get details with: wattle verify {} --policy FILE",
                shown::argument(self.path.display())
            ),
        ))
    }

    fn hashes(&self) -> Option<Hashes<'_>> {
        let directory = self.export.as_ref()?;
        let read = move |path: &TilePath| {
            let full = path.full().map(|full| full.to_string());
            let names = std::iter::once(path.to_string()).chain(full);
            for name in names {
                if let Some(bytes) = directory.read(&name, TILE_BYTES_MAX)? {
                    return Ok(bytes);
                }
            }
            Err(io::Error::new(
                io::ErrorKind::NotFound,
                "the file is missing",
            ))
        };
        Some(TileHashes::new(self.checkpoint.size(), Box::new(read)))
    }
}

/// Whether the smaller log is a prefix of the larger, or `None` if the files cannot show that.
fn agree(small: &Side, large: &Side) -> Result<Option<bool>, Failure> {
    if small.checkpoint.size() == large.checkpoint.size() {
        return Ok(Some(small.checkpoint.root() == large.checkpoint.root()));
    }
    let Some(mut hashes) = large.hashes() else {
        return Ok(None);
    };
    let prefix =
        root(&mut hashes, small.checkpoint.size()).map_err(|error| named(&large.path, &error))?;
    Ok(Some(prefix == *small.checkpoint.root()))
}

fn difference(small: &Side, large: &Side) -> Result<Option<u64>, Failure> {
    let (Some(mut first), Some(mut second)) = (small.hashes(), large.hashes()) else {
        return Ok(None);
    };
    first_difference(&mut first, &mut second, small.checkpoint.size())
        .map_err(|error| Failure::of(Exit::Failure, &error, tr!("download the export again")))
}

fn evidence_of(
    genesis: &Genesis,
    policy: Option<&Policy>,
    small: &Side,
    large: &Side,
) -> Result<Evidence, Failure> {
    let older = small.checkpoint.size();
    let newer = large.checkpoint.size();
    let path: Vec<Hash> = match large.hashes() {
        Some(mut hashes) if older < newer => {
            prove_prefix(&mut hashes, older, newer).map_err(|error| named(&large.path, &error))?
        }
        _ => Vec::new(),
    };
    let own = genesis.policy();
    let notes = [small.note.clone(), large.note.clone()];
    Evidence::two_heads_by(policy.unwrap_or(&own), genesis, notes, path)
        .map_err(|error| proves_nothing(&error))
}

/// The genesis that identifies the signers, from `--genesis`, an export or the data directory.
fn genesis(args: &CompareArgs, settings: &Settings, sides: [&Side; 2]) -> Result<Genesis, Failure> {
    if let Some(path) = &args.genesis {
        return read_genesis(path);
    }
    if let Some(directory) = sides.iter().find_map(|side| side.export.as_ref()) {
        return export::genesis(directory)
            .map_err(|error| Failure::of(Exit::Failure, &error, tr!("specify --genesis FILE")));
    }
    read_genesis(&settings.data_dir()?.join(GENESIS_FILE)).map_err(|failure| {
        failure.with_next(tr!("specify the park's genesis file with --genesis FILE"))
    })
}

fn named(path: &Path, error: &dyn std::error::Error) -> Failure {
    let what = tr!("{} cannot be read", path.display());
    let next = tr!("get a new copy from the original source");
    Failure::of(Exit::Failure, error, next).with_context(what)
}
