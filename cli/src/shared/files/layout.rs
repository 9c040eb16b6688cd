//! Determines how a file is read. An interactive user is asked once for each header row and
//! purpose, and the answers are kept in the data directory. A script gets all open questions in one
//! failure.

use std::fs;
use std::path::Path;

use tr::tr;
use wattle_client::retrying;
use wattle_files::{Field, FileError, ListRow, ReadOptions};
use wattle_office::layout::{self, Attempt};
use wattle_office::upload::options::{fill, label};
use wattle_office::upload::question::Question;

use crate::shared::files::settings::Settings;
use crate::shared::files::{folder, meter_file};
use crate::shared::terminal::failure::Failure;
use crate::shared::terminal::question;

/// The purpose of a billing sheet, whose headings may name their month.
pub(crate) const BILLING_SHEET: &str = "sheet";

const FOLDER: &str = "layouts";
/// The first line of saved answers. Without it, they were confirmed when headers were taken at
/// their word, and the layout keeps that meaning.
const FORMAT: &str = "# format 2\n";

/// Starts the line that identifies the sheets among which the saved one was chosen.
const SHEETS: &str = "# sheets ";

/// Reads a file with the saved answers for its header row, then `words`, then any new answers.
/// Returns the content and all of those options. A list has `fields`.
pub(crate) fn read<T>(
    bytes: &[u8],
    words: &[String],
    purpose: &str,
    fields: &[Field],
    settings: &Settings,
    read: impl Fn(&ReadOptions) -> Result<Attempt<T>, FileError>,
) -> Result<(T, Vec<String>), Failure> {
    let can_ask = question::is_possible(settings);
    let folder = settings.data_dir().ok().map(|it| it.join(FOLDER));
    let folder = folder.filter(|it| can_ask || it.exists());
    let given = meter_file::expand(words)?;
    let chosen = meter_file::options(&Vec::from_iter(
        given.iter().filter(|word| is_sheet(word)).cloned(),
    ))?;
    let key = || match purpose {
        BILLING_SHEET => wattle_files::sheet::layout_key(bytes, &chosen),
        _ => wattle_files::layout_key(bytes),
    };
    let stem = folder.and_then(|folder| Some(folder.join(key()?)));
    let path = stem
        .as_ref()
        .map(|it| it.with_extension(format!("{purpose}.txt")));
    // Version 0.3 kept one file for all purposes, so it may name roles that this list lacks.
    let shared = stem
        .map(|it| it.with_extension("txt"))
        .filter(|it| it.exists() && purpose != BILLING_SHEET);
    let own = path.clone().filter(|it| it.exists());
    let mut saved = own
        .as_ref()
        .or(shared.as_ref())
        .map(|it| load(it, bytes))
        .transpose()?;
    if let Some(saved) = saved
        .as_mut()
        .filter(|_| own.is_none() && !fields.is_empty())
    {
        let is_own = |role: &str| {
            role == "ignore"
                || fields
                    .iter()
                    .any(|it| it.name == role || it.aliases.split('|').any(|name| name == role))
        };
        saved.retain(|option| {
            option
                .strip_prefix("column:")
                .and_then(|it| it.rsplit_once('='))
                .is_none_or(|it| is_own(it.1))
        });
    }
    let is_confirmed = own.as_ref().or(shared.as_ref()).is_some_and(|it| {
        retrying::read_to_string(it).is_ok_and(|text| !text.contains(FORMAT.trim_end()))
    });

    let mut all = [saved.clone().unwrap_or_default(), given].concat();
    let attempt = loop {
        let mut options = meter_file::options(&all)?;
        options.is_confirmed = is_confirmed;
        options.can_ask = can_ask && !is_confirmed;
        match layout::read(bytes.len(), &options, &read) {
            Ok(attempt) => break attempt,
            Err((how, open)) => {
                meter_file::show(&how);
                let answers: Option<Vec<_>> = open.iter().map(|it| ask(it, settings)).collect();
                let answers = answers.ok_or_else(|| open_questions_failure(open))?;
                // The headings, and with them the saved answers, are known once the tab is.
                if purpose == BILLING_SHEET && answers.iter().any(|word| is_sheet(word)) {
                    let words = [words, &answers].concat();
                    return self::read(bytes, &words, purpose, fields, settings, read);
                }
                all.extend(answers);
            }
        }
    };
    meter_file::show(&attempt.how);
    let mut lasting = Vec::new();
    for word in all
        .iter()
        .filter(|it| layout::is_lasting(it) && !it.starts_with("map:"))
    {
        lasting.retain(|earlier| earlier != word);
        lasting.push(word.clone());
    }
    if let Some(path) = path.filter(|_| can_ask && saved.as_ref() != Some(&lasting)) {
        // Choosing this month's sheet changes nothing about the layout.
        let layout =
            |all: &[String]| Vec::from_iter(all.iter().filter(|it| !is_sheet(it)).cloned());
        if is_confirmed || saved.as_deref().map(layout) != Some(layout(&lasting)) {
            confirm(settings)?;
        }
        save(&path, &lasting, bytes)?;
    }
    Ok((attempt.content, all))
}

/// Reads the named columns of a list.
pub(crate) fn list(
    path: &Path,
    words: &[String],
    purpose: &str,
    fields: &[Field],
    settings: &Settings,
) -> Result<Vec<ListRow>, Failure> {
    let bytes = meter_file::bytes(path, wattle_files::limits::LIST_BYTES_MAX)?;
    let table = read(&bytes, words, purpose, fields, settings, |options| {
        let table = wattle_files::records(&bytes, fields, options)?;
        Ok(Attempt::new(table.how, table.rows))
    });
    Ok(table?.0)
}

/// The saved answers, without a sheet that was chosen before the workbook's sheets changed.
fn load(path: &Path, bytes: &[u8]) -> Result<Vec<String>, Failure> {
    let mut saved = meter_file::expand(&[format!("profile={}", path.display())])?;
    let text = folder::read_text(path)?;
    let sheets = text.lines().find_map(|it| it.strip_prefix(SHEETS));
    saved.retain(|word| match (word.strip_prefix("sheet="), sheets) {
        (None, _) => true,
        (Some(_), Some(sheets)) => wattle_files::sheets_key(bytes).is_some_and(|it| it == sheets),
        // Version 0.7 did not save the sheets, so only a name can show that it is one of a series.
        (Some(name), None) => {
            !name.contains('月') && !name.starts_with(|it: char| it.is_ascii_digit())
        }
    });

    if !saved.is_empty() {
        let note = tr!(
            "using the answers saved in {0}: {1}",
            path.display(),
            saved.join(", ")
        );
        meter_file::show(&[note]);
    }
    Ok(saved)
}

fn is_sheet(word: &str) -> bool {
    word.starts_with("sheet=")
}

fn confirm(settings: &Settings) -> Result<(), Failure> {
    let asked = tr!("Is this right for every file with this header row?");
    if question::ask_to_proceed(settings, &asked) != Some(true) {
        let next = tr!("correct the file, or describe it with --as");
        return Err(Failure::usage(tr!("the file was not used"), next));
    }
    Ok(())
}

fn save(path: &Path, words: &[String], bytes: &[u8]) -> Result<(), Failure> {
    let has_sheet = words.iter().any(|it| is_sheet(it));
    let sheets = has_sheet.then(|| wattle_files::sheets_key(bytes)).flatten();
    let sheets = sheets
        .map(|it| format!("{SHEETS}{it}\n"))
        .unwrap_or_default();
    let text = format!("{FORMAT}{sheets}{}\n", words.join("\n"));

    let folder = path.parent().map_or(Ok(()), fs::create_dir_all);
    let written = folder.and_then(|()| fs::write(path, text));
    written.map_err(|error| Failure::file("write", path, &error))
}

/// The option that the user chooses or types. `None` if there is no terminal, choice or answer.
fn ask(error: &FileError, settings: &Settings) -> Option<String> {
    let Question { text, options } = Question::from(error.clone());
    if options.is_empty() || !question::is_possible(settings) {
        return None;
    }
    let choices = options.iter().zip(1..).map(|(option, number)| {
        format!(
            "  {number}. {}",
            label(option).unwrap_or_else(|| option.clone())
        )
    });
    meter_file::show(&[text].into_iter().chain(choices).collect::<Vec<_>>());
    let prompt = tr!("Enter a number, or an --as option:");
    let answer = question::answer(settings, &prompt).filter(|it| !it.is_empty())?;
    let Ok(number) = answer.parse::<usize>() else {
        return Some(
            answer
                .trim_start_matches("--as ")
                .trim_matches(['"', '\''])
                .to_owned(),
        );
    };
    let option = options.get(number.checked_sub(1)?)?;
    match fill(option, "") {
        Some(_) => fill(
            option,
            &question::answer(settings, &format!("{}:", label(option)?))?,
        ),
        None => Some(option.clone()),
    }
}

/// The first question is the failure, and the others are listed before it.
fn open_questions_failure(mut open: Vec<FileError>) -> Failure {
    let first = open.remove(0);
    let others: Vec<_> = open.iter().map(|it| tr!("also answer: {}", it)).collect();
    meter_file::show(&others);
    meter_file::failure(first)
}
