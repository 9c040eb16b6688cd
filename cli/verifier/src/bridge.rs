//! The WebAssembly interface between the page's script and the verifier. Text and files are passed
//! as bytes: the script allocates a buffer with `room` and writes into it.
//!
//! `no_mangle` is unsafe because symbol names can collide. That and the imports are the only unsafe
//! code here: no raw pointer is dereferenced on this side.
#![allow(unsafe_code)]

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io::{self, Read, Seek, SeekFrom};

use wattle_archive::Archive;
use wattle_formats::books::ResaleLimit;
use wattle_formats::export::{CHECKPOINT_BYTES_MAX, Progress, Source};
use wattle_formats::hex;
use wattle_verdict::earlier::EarlierCopy;
use wattle_verify::previous::{RecordFile, VerifiedHistory, park_of};
use wattle_words::language::{Language, install};

use crate::inspection::trust::unusable_earlier;
use crate::{Inspection, enable_translation};

#[link(wasm_import_module = "page")]
unsafe extern "C" {
    /// Writes a file into the [`room`] buffer. Returns its length, -1 if it is missing, or -2 if it
    /// exceeds `bytes_max`.
    safe fn read(path: *const u8, path_len: usize, bytes_max: usize) -> i32;
    /// Writes all file paths into the buffer, one per line, and returns the text's length.
    safe fn list() -> i32;
    /// Writes up to `len` bytes of the export's ZIP file, or of the earlier one, into the buffer,
    /// starting at `offset`.
    safe fn slice(is_earlier: bool, offset: u64, len: usize);
    /// Tells the page that there is no verdict. The output buffer holds the reason.
    safe fn reject(len: usize);
    /// Has the page store a record. The output buffer holds its key, a space, and its value.
    safe fn remember(len: usize);
    /// Reports progress, in thousandths.
    safe fn progress(thousandths: u32);
}

thread_local! {
    /// The input buffer, which the script writes.
    static GIVEN: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    /// The output buffer, which the script reads.
    static ANSWER: RefCell<Vec<u8>> = const { RefCell::new(Vec::new()) };
    static INSPECTION: RefCell<Option<Inspection>> = const { RefCell::new(None) };
    static SHOWN: Cell<u32> = const { Cell::new(u32::MAX) };
}

/// Allocates the buffer for the script's next input.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn room(len: usize) -> *mut u8 {
    GIVEN.with_borrow_mut(|given| {
        given.clear();
        given.resize(len, 0);
        given.as_mut_ptr()
    })
}

fn take_input() -> Vec<u8> {
    GIVEN.take()
}

fn answer(text: String) -> usize {
    ANSWER.with_borrow_mut(|answer| {
        *answer = text.into_bytes();
        answer.len()
    })
}

/// The address of the output buffer.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn answer_at() -> *const u8 {
    ANSWER.with_borrow(|answer| answer.as_ptr())
}

/// The files that were dropped onto the page.
struct DroppedFiles;

impl Source for DroppedFiles {
    fn read(&self, path: &str, bytes_max: usize) -> io::Result<Option<Vec<u8>>> {
        match read(path.as_ptr(), path.len(), bytes_max) {
            0.. => Ok(Some(take_input())),
            -1 => Ok(None),
            _ => {
                let reason = format!("longer than the {bytes_max} bytes that it may have");
                Err(io::Error::new(io::ErrorKind::InvalidData, reason))
            }
        }
    }

    fn list(&self) -> io::Result<Vec<String>> {
        list();
        let text = String::from_utf8_lossy(&take_input()).into_owned();
        Ok(text.lines().map(str::to_owned).collect())
    }
}

/// A chosen file, which stays on disk.
struct Zip {
    is_earlier: bool,
    size: u64,
    position: u64,
}

impl Zip {
    fn new(is_earlier: bool, size: u64) -> Zip {
        Zip {
            is_earlier,
            size,
            position: 0,
        }
    }
}

impl Read for Zip {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        slice(self.is_earlier, self.position.min(self.size), buffer.len());
        let count = take_input().as_slice().read(buffer)?;
        self.position += count as u64;
        Ok(count)
    }
}

impl Seek for Zip {
    fn seek(&mut self, to: SeekFrom) -> io::Result<u64> {
        self.position = match to {
            SeekFrom::Start(position) => position,
            SeekFrom::End(step) => self.size.saturating_add_signed(step),
            SeekFrom::Current(step) => self.position.saturating_add_signed(step),
        };
        Ok(self.position)
    }
}

fn show(done: Progress) {
    let thousandths = done.done.saturating_mul(1_000) / done.of.max(1);
    let thousandths = u32::try_from(thousandths).unwrap_or(1_000);
    if SHOWN.replace(thousandths) != thousandths {
        progress(thousandths);
    }
}

#[derive(serde::Deserialize)]
struct Settings {
    language: String,
    messages: BTreeMap<String, String>,
    now: String,
    names: [String; 2],
    /// The size of the ZIP file, unless a directory was chosen.
    zip: Option<u64>,
    earlier: Option<EarlierFile>,
    #[serde(default)]
    limit: ResaleLimit,
    /// The records of earlier verifications in hexadecimal, by `PARK-ID/SIZE-ROOT`.
    records: BTreeMap<String, String>,
    /// Whether the browser has room for another.
    can_save: bool,
}

impl Settings {
    fn history(&self, park: &str) -> VerifiedHistory {
        let files = self.records.iter().filter_map(|(key, value)| {
            Some(RecordFile {
                name: key.strip_prefix(park)?.strip_prefix('/')?.to_owned(),
                bytes: hex::decode(value).unwrap_or_default(),
            })
        });
        // The fingerprints of a large ledger's seals would not fit in the browser's storage.
        VerifiedHistory::new(park.to_owned(), files, None)
    }
}

/// The third file: an export as a ZIP file, or only its `checkpoint`.
#[derive(serde::Deserialize)]
struct EarlierFile {
    name: String,
    size: u64,
}

impl EarlierFile {
    fn open(&self) -> Result<EarlierCopy, String> {
        slice(true, 0, CHECKPOINT_BYTES_MAX);
        let start = take_input();
        if !start.starts_with(b"PK") {
            let other = |_| tr::tr!("it is neither an export nor a checkpoint");
            return EarlierCopy::of_checkpoint(&start).map_err(other);
        }

        let archive = Archive::new(Zip::new(true, self.size)).map_err(|error| error.to_string())?;
        EarlierCopy::of_export(Box::new(archive))
    }
}

/// Verifies the files and returns the verdict page. The input is one line of [`Settings`] as JSON,
/// followed by the policy.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn verify() -> usize {
    enable_translation();
    let bytes = take_input();
    let mut parts = bytes.splitn(2, |byte| *byte == b'\n');
    let settings = serde_json::from_slice(parts.next().unwrap_or_default());
    let mut settings: Settings = settings.expect("the page sends its settings");
    let language = match settings.language.as_str() {
        "zh-CN" => Language::Chinese,
        _ => Language::English,
    };
    install(language, std::mem::take(&mut settings.messages));
    let policy = parts.next().unwrap_or_default();
    let source: Box<dyn Source> = match settings.zip.map(|size| Archive::new(Zip::new(false, size)))
    {
        None => Box::new(DroppedFiles),
        Some(Ok(archive)) => Box::new(archive),
        Some(Err(error)) => {
            reject(answer(error.to_string()));
            return 0;
        }
    };
    let earlier = match settings.earlier.as_ref().map(EarlierFile::open).transpose() {
        Ok(earlier) => earlier,
        Err(reason) => {
            let text = unusable_earlier(&reason);
            return answer(maud::html! { p.verdict { (text) } }.into_string());
        }
    };

    let park = park_of(&*source).map_or_else(String::new, |park| park.to_string());
    let history = settings.history(&park);
    let store = |record: &RecordFile| {
        let value = hex::encode(&record.bytes);
        remember(answer(format!("{park}/{} {value}", record.name)));
        settings.can_save
    };
    let now = &settings.now;
    let inspection = Inspection::after(source, policy, earlier.as_ref(), history, now, &mut show)
        .saved_by(store)
        .named(settings.names)
        .earlier_named(settings.earlier.map(|file| file.name))
        .under(settings.limit);
    let page = inspection.page("");
    INSPECTION.set(Some(inspection));
    answer(page)
}

/// Renders the page whose address, such as `entry/17`, is in the input buffer.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn page() -> usize {
    let address = String::from_utf8_lossy(&take_input()).into_owned();
    INSPECTION.with_borrow(|inspection| {
        let page = inspection.as_ref().map(|it| it.page(&address));
        answer(page.unwrap_or_default())
    })
}

/// The report of the given address as a standalone page.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn report() -> usize {
    let address = String::from_utf8_lossy(&take_input()).into_owned();
    INSPECTION.with_borrow(|inspection| {
        let page = inspection.as_ref().map(|it| it.printable(&address));
        answer(page.unwrap_or_default())
    })
}

/// The text of the next policy. It is empty unless the input is the ID of the restore that awaits
/// consent, if there is one.
#[unsafe(no_mangle)]
pub(crate) extern "C" fn next_policy() -> usize {
    let typed = String::from_utf8_lossy(&take_input()).into_owned();
    INSPECTION.with_borrow(|inspection| {
        let policy = inspection
            .as_ref()
            .and_then(|inspection| inspection.next_policy(&typed));
        answer(policy.unwrap_or_default())
    })
}
