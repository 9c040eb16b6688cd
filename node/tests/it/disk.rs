//! Simulates the disk after a power cut, from the operations that `recorder.c` recorded.
//!
//! The model is harsher than most file systems. Each unsynced sector may be lost, torn or intact,
//! files may keep their old length, and any subset of unsynced directory changes may be lost.

use std::collections::BTreeMap;
use std::fs;
use std::io::Write as _;
use std::os::unix::fs::OpenOptionsExt as _;
use std::path::Path;

const SECTOR: usize = 512;

/// What a process did to a file or folder.
pub struct Step {
    kind: Kind,
    /// Nanoseconds of the monotonic clock.
    pub at: u64,
    place: u64,
    path: String,
    data: Vec<u8>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Create,
    Write,
    Truncate,
    SyncBegins,
    SyncEnds,
    Rename,
    Remove,
    Folder,
}

/// Reads a recording. Paths are relative to the folder that was recorded.
pub fn recorded(trace: &Path, below: &Path) -> Vec<Step> {
    let bytes = fs::read(trace).unwrap();
    let below = format!("{}/", below.display());
    let relative = |path: &str| path.strip_prefix(&below).unwrap_or_default().to_owned();
    let number = |at: usize| u64::from_le_bytes(bytes[at..at + 8].try_into().unwrap());
    let length = |at: usize| u32::from_le_bytes(bytes[at..at + 4].try_into().unwrap()) as usize;
    let mut steps = Vec::new();
    let mut at = 0;
    // A process that was killed may have left half a step.
    while at + 25 <= bytes.len() && at + 25 + length(at + 17) + length(at + 21) <= bytes.len() {
        let path = at + 25;
        let data = path + length(at + 17);
        let end = data + length(at + 21);
        let kind = match bytes[at] {
            1 => Kind::Create,
            2 => Kind::Write,
            3 => Kind::Truncate,
            4 => Kind::SyncBegins,
            5 => Kind::SyncEnds,
            6 => Kind::Rename,
            7 => Kind::Remove,
            8 => Kind::Folder,
            other => panic!("a step of kind {other}"),
        };
        let mut data_bytes = bytes[data..end].to_vec();
        if kind == Kind::Rename {
            data_bytes = relative(std::str::from_utf8(&data_bytes).unwrap()).into_bytes();
        }
        steps.push(Step {
            kind,
            at: number(at + 1),
            place: number(at + 9),
            path: relative(std::str::from_utf8(&bytes[path..data]).unwrap()),
            data: data_bytes,
        });
        at = end;
    }
    steps
}

/// How much unsynced data survives a power cut.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum UnsyncedData {
    /// None of it.
    Nothing,
    /// All of it, as when only the process is killed.
    All,
    /// A random subset.
    Some,
}

/// A seeded random number generator.
pub struct Xorshift(pub u64);

impl Xorshift {
    /// A number below a bound.
    pub fn below(&mut self, bound: usize) -> usize {
        // Marsaglia's xorshift: enough to vary what is left.
        self.0 ^= self.0 << 13;
        self.0 ^= self.0 >> 7;
        self.0 ^= self.0 << 17;
        (self.0 % bound as u64) as usize
    }
}

/// The files below a directory: their durable content and their unsynced changes.
#[derive(Default)]
pub struct Disk {
    files: Vec<File>,
    /// The durable names, and the unsynced changes to them.
    durable: BTreeMap<String, usize>,
    changes: Vec<Change>,
    /// The names as the process sees them.
    names: BTreeMap<String, usize>,
    /// The number of steps so far, and the step at which each descriptor's sync began.
    steps: usize,
    begun: BTreeMap<u64, usize>,
}

#[derive(Default)]
struct File {
    durable: Vec<u8>,
    /// Unsynced edits, each with its step number.
    waiting: Vec<(usize, Edit)>,
}

enum Edit {
    Write(usize, Vec<u8>),
    Length(usize),
}

enum Change {
    Make(String, usize),
    Rename(String, String),
    Remove(String),
}

impl Disk {
    /// A disk on which the directory's current contents are durable.
    pub fn of(folder: &Path) -> Disk {
        let mut disk = Disk::default();
        disk.add(folder, "");
        disk.names = disk.durable.clone();
        disk
    }

    fn add(&mut self, folder: &Path, prefix: &str) {
        for entry in fs::read_dir(folder).unwrap() {
            let entry = entry.unwrap();
            let name = format!("{prefix}{}", entry.file_name().to_str().unwrap());
            if entry.file_type().unwrap().is_dir() {
                self.add(&entry.path(), &format!("{name}/"));
            } else {
                self.durable.insert(name, self.files.len());
                self.files.push(File {
                    durable: fs::read(entry.path()).unwrap(),
                    waiting: Vec::new(),
                });
            }
        }
    }

    /// Applies a recorded step.
    pub fn take(&mut self, step: &Step) {
        self.steps += 1;
        let edit = match step.kind {
            Kind::Create => {
                if !self.names.contains_key(&step.path) {
                    let file = self.files.len();
                    self.files.push(File::default());
                    self.change(Change::Make(step.path.clone(), file));
                    return;
                }
                if step.place == 0 {
                    return;
                }
                Edit::Length(0)
            }
            Kind::Write => Edit::Write(step.place as usize, step.data.clone()),
            Kind::Truncate => Edit::Length(step.place as usize),
            Kind::SyncBegins => {
                self.begun.insert(step.place, self.steps);
                return;
            }
            Kind::SyncEnds => return self.sync(step),
            Kind::Rename => {
                let to = String::from_utf8(step.data.clone()).unwrap();
                return self.change(Change::Rename(step.path.clone(), to));
            }
            Kind::Remove => return self.change(Change::Remove(step.path.clone())),
            Kind::Folder => return,
        };
        // Writes to a file that was removed while open have no effect.
        if let Some(file) = self.names.get(&step.path) {
            self.files[*file].waiting.push((self.steps, edit));
        }
    }

    fn change(&mut self, change: Change) {
        change.apply(&mut self.names);
        self.changes.push(change);
    }

    fn sync(&mut self, step: &Step) {
        let before = self.begun[&step.place];
        if let Some(file) = self.names.get(&step.path) {
            let file = &mut self.files[*file];
            let synced = file.waiting.iter().take_while(|(at, _)| *at < before);
            let synced = synced.count();
            for (_, edit) in file.waiting.drain(..synced) {
                edit.apply(&mut file.durable);
            }
            return;
        }
        // Syncing a directory makes its entries durable.
        let changes = std::mem::take(&mut self.changes);
        for change in changes {
            if change.folder() == step.path {
                change.apply(&mut self.durable);
            } else {
                self.changes.push(change);
            }
        }
    }

    /// Writes one possible state of the wanted files after a power cut to `to`.
    pub fn cut(
        &self,
        left: UnsyncedData,
        chance: &mut Xorshift,
        to: &Path,
        wanted: impl Fn(&str) -> bool,
    ) {
        let mut names = self.durable.clone();
        let is_there = |chance: &mut Xorshift| match left {
            UnsyncedData::Nothing => false,
            UnsyncedData::All => true,
            UnsyncedData::Some => chance.below(2) == 0,
        };
        for change in &self.changes {
            if is_there(chance) {
                change.apply(&mut names);
            }
        }
        for (name, file) in names.iter().filter(|(name, _)| wanted(name)) {
            let file = &self.files[*file];
            let mut bytes = file.durable.clone();
            for (_, edit) in &file.waiting {
                match edit {
                    edit if left == UnsyncedData::All => edit.apply(&mut bytes),
                    Edit::Write(place, data) if left == UnsyncedData::Some => {
                        tear(*place, data, &mut bytes, chance);
                    }
                    edit if is_there(chance) => edit.apply(&mut bytes),
                    _ => {}
                }
            }
            if bytes.len() > file.durable.len() && left == UnsyncedData::Some && is_there(chance) {
                bytes.truncate(file.durable.len());
            }
            let path = to.join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            let mut options = fs::OpenOptions::new();
            let file = options.write(true).create(true).truncate(true).mode(0o600);
            file.open(path).unwrap().write_all(&bytes).unwrap();
        }
    }

    /// A file as the process sees it.
    pub fn written(&self, name: &str) -> Option<Vec<u8>> {
        let file = &self.files[*self.names.get(name)?];
        let mut bytes = file.durable.clone();
        for (_, edit) in &file.waiting {
            edit.apply(&mut bytes);
        }
        Some(bytes)
    }
}

/// Applies a random subset of a write's sectors, some of them only in part.
fn tear(place: usize, data: &[u8], bytes: &mut Vec<u8>, chance: &mut Xorshift) {
    let likely = 1 + chance.below(4);
    let mut at = 0;
    while at < data.len() {
        let end = ((place + at + 1).next_multiple_of(SECTOR) - place).min(data.len());
        if chance.below(5) < likely {
            let whole = end - at;
            let length = if chance.below(20) == 0 {
                chance.below(whole)
            } else {
                whole
            };
            Edit::Write(place + at, data[at..at + length].to_vec()).apply(bytes);
        }
        at = end;
    }
}

impl Edit {
    fn apply(&self, bytes: &mut Vec<u8>) {
        match self {
            Edit::Length(length) => bytes.resize(*length, 0),
            Edit::Write(place, data) => {
                let end = place + data.len();
                if bytes.len() < end {
                    bytes.resize(end, 0);
                }
                bytes[*place..end].copy_from_slice(data);
            }
        }
    }
}

impl Change {
    fn apply(&self, names: &mut BTreeMap<String, usize>) {
        match self {
            Change::Make(name, file) => drop(names.insert(name.clone(), *file)),
            Change::Remove(name) => drop(names.remove(name)),
            Change::Rename(from, to) => {
                let below = format!("{from}/");
                let moved: Vec<String> = names
                    .keys()
                    .filter(|name| *name == from || name.starts_with(&below))
                    .cloned()
                    .collect();
                for name in moved {
                    if let Some(file) = names.remove(&name) {
                        names.insert(name.replacen(from.as_str(), to, 1), file);
                    }
                }
            }
        }
    }

    fn folder(&self) -> &str {
        let (Change::Make(name, _) | Change::Rename(_, name) | Change::Remove(name)) = self;
        name.rsplit_once('/').map_or("", |(folder, _)| folder)
    }
}
