//! `wattle reading watch`: imports files as they appear in a directory.

use std::ffi::{OsStr, OsString};
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime};
use std::{fs, io, thread};

use tr::tr;
use wattle_client::retrying;
use wattle_ordered::Map;
use wattle_words::text::printable;

use super::args::{ImportArgs, WatchArgs};
use super::import;
use super::profile::Profile;
use crate::shared::client::park::Park;
use crate::shared::files::settings::Settings;
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::output::Output;

/// The polling interval. A file that is unchanged between two scans counts as complete.
const POLL_INTERVAL: Duration = Duration::from_secs(2);

/// How long to wait after an outage before retrying the same file.
const OUTAGE: Duration = Duration::from_secs(30);

/// Files whose readings are all recorded go here.
const DONE: &str = "imported";

/// Files that need attention go here, each with a text file that gives the reason.
const NEEDS_ATTENTION_DIR: &str = "left";

/// Names the file being parsed, so that one that crashed the process is not tried again.
const PARSING: &str = ".parsing";

/// The length and modification time of each file in one scan.
type Scan = Map<PathBuf, (u64, Option<SystemTime>)>;

/// The result of importing a file.
enum FileOutcome {
    /// All of it is recorded.
    Done,
    /// It needs attention, for this reason.
    Left(String),
    /// The park is unreachable or has no quorum.
    Outage(Failure),
}

pub(super) fn run(args: &WatchArgs, settings: &Settings) -> Result<(), Failure> {
    // Nobody is there to answer when a file arrives.
    let mut unattended = settings.clone();
    unattended.no_input = true;
    let folder = &args.folder;
    let settings = &unattended;
    let mut each = ImportArgs {
        map: args.map.clone(),
        words: args.words.clone(),
        profile: args.profile.clone(),
        yes: args.yes,
        ..ImportArgs::default()
    };
    let profile = Profile::load(&each)?;
    let profile_path = args
        .profile
        .as_ref()
        .and_then(|path| path.canonicalize().ok());
    let mut crashed = retrying::read(folder.join(PARSING)).ok();
    // Files that could not be moved are skipped until they change.
    let mut stuck = Scan::new();
    for name in [DONE, NEEDS_ATTENTION_DIR] {
        let path = folder.join(name);
        fs::create_dir_all(&path).map_err(|error| Failure::file("make", &path, &error))?;
    }
    let mut before = scan(folder)?;
    loop {
        thread::sleep(POLL_INTERVAL);
        let now = scan(folder)?;
        let mut unmoved = None;
        for (file, seen) in now
            .iter()
            .filter(|(file, seen)| before.get(*file) == Some(seen))
        {
            if stuck.get(file) == Some(seen) || file.canonicalize().ok() == profile_path {
                continue;
            }
            each.file.clone_from(file);
            let end = match crashed.take_if(|name| name == name_of(file)) {
                Some(_) => {
                    let _ = retrying::remove_file(folder.join(PARSING));
                    FileOutcome::Left(tr!(
                        "the previous run stopped while reading this file; check it with wattle \
                         reading import --dry-run"
                    ))
                }
                None => import(&each, &profile, settings),
            };
            let moved = match end {
                FileOutcome::Done => move_to(file, DONE, None),
                FileOutcome::Left(why) => move_to(file, NEEDS_ATTENTION_DIR, Some(&why)),
                FileOutcome::Outage(failure) if args.once => return Err(failure),
                FileOutcome::Outage(failure) => {
                    // Log the outage, so that the delay is explained.
                    failure.print();
                    thread::sleep(OUTAGE);
                    break;
                }
            };
            if let Err(failure) = moved {
                inform!("{failure}");
                stuck.insert(file.clone(), *seen);
                unmoved = Some(failure);
            }
        }
        if args.once {
            return unmoved.map_or(Ok(()), Err);
        }
        before = now;
    }
}

/// Scans a directory. Hidden files are skipped, because they are usually still being written.
fn scan(folder: &Path) -> Result<Scan, Failure> {
    let failed = |error: io::Error| Failure::file("read", folder, &error);
    let mut found = Scan::new();
    for entry in fs::read_dir(folder).map_err(failed)? {
        let path = entry.map_err(failed)?.path();
        let is_hidden = path
            .file_name()
            .is_none_or(|name| name.as_encoded_bytes().starts_with(b"."));
        // Skip a file that was removed during the scan.
        let Some(metadata) = fs::metadata(&path).ok().filter(fs::Metadata::is_file) else {
            continue;
        };
        if !is_hidden {
            found.insert(path, (metadata.len(), metadata.modified().ok()));
        }
    }
    Ok(found)
}

/// Imports one file as `wattle reading import` does.
fn import(args: &ImportArgs, profile: &Profile, settings: &Settings) -> FileOutcome {
    let file = &args.file;
    let mut told = Vec::new();
    let mut output = Output::new(false, &mut told);
    let imported = Park::open(settings).and_then(|park| {
        // The marker is only a safeguard, so failing to write it does not stop the import.
        let marker = file.with_file_name(PARSING);
        let _ = fs::write(&marker, name_of(file));
        let read = import::read(args, profile, &park);
        let _ = retrying::remove_file(&marker);
        import::send(read?, args, &park, &mut output)
    });
    let finished = output.finish();
    println!("{}", printable(&file.display().to_string()));
    print!("{}", String::from_utf8_lossy(&told));
    match imported.and(finished) {
        Ok(()) => FileOutcome::Done,
        Err(failure) if failure.is_outage() => FileOutcome::Outage(failure),
        Err(failure) => {
            let why = format!("{}{failure}", String::from_utf8_lossy(&told));
            inform!("{failure}");
            FileOutcome::Left(why)
        }
    }
}

fn name_of(file: &Path) -> &[u8] {
    file.file_name().unwrap_or_default().as_encoded_bytes()
}

/// Moves a file into the `imported` or `left` subdirectory, numbering it if its name is taken.
fn move_to(file: &Path, folder: &str, why: Option<&str>) -> Result<(), Failure> {
    let name = file.file_name().unwrap_or(OsStr::new("file"));
    let folder = file.with_file_name(folder);
    let is_free = |path: &PathBuf| !path.exists();
    let numbered = (2..).map(|number| {
        let mut numbered = OsString::from(format!("{number}-"));
        numbered.push(name);
        folder.join(numbered)
    });
    let mut free = std::iter::once(folder.join(name)).chain(numbered);
    let target = free.find(is_free).expect("there is always another number");
    retrying::rename(file, &target).map_err(|error| Failure::file("move", file, &error))?;
    if let Some(why) = why {
        let note = target.with_added_extension("txt");
        fs::write(&note, why).map_err(|error| Failure::file("write", &note, &error))?;
    }
    Ok(())
}
