//! Joins a study's files into one set of meters.
//!
//! A meter that the files name is joined by its name. Files that name none are joined if their
//! values allow it, and each remaining group is a meter that is named after its files.

use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

use tr::tr;
use wattle_files::{Answer, FileError, FlagKind, MeterFile, ReadOptions, Series};
use wattle_formats::registration::MeterKind;

use super::input::question;
use super::meters::kind_of;

/// A date in a file's name has up to three numbers.
const DATE_NUMBERS_MAX: usize = 3;

/// What was read from one file.
pub struct Source {
    has_assumptions: bool,
    path: PathBuf,
    /// Identifies its header row.
    layout: Option<String>,
    named: MeterFile,
    unnamed: MeterFile,
    /// The participants whom the file or the user names as such.
    pub(super) participants: Vec<String>,
}

impl Source {
    /// `name` is the user's name for the meter that the file does not name.
    pub(super) fn new(
        path: &Path,
        layout: Option<String>,
        mut file: MeterFile,
        name: Option<&str>,
    ) -> Source {
        let has_assumptions = file.flags.iter().any(|flag| flag.kind == FlagKind::Assumed);
        for series in file.series.iter_mut().filter(|it| it.is_unnamed()) {
            series.participant = name.map(str::to_owned);
        }
        let unnamed = file.split_off(Series::is_unnamed);
        let tenants = file.series.iter().filter(|it| !it.is_named_plant);
        let participants = tenants.filter_map(|it| it.participant.clone());
        let participants =
            participants.filter(|it| file.has_participant_column || Some(&it[..]) == name);
        Source {
            has_assumptions,
            path: path.to_owned(),
            participants: participants.collect(),
            layout,
            named: file,
            unnamed,
        }
    }

    /// Whether the reader assumed what it could have asked.
    pub fn has_assumptions(&self) -> bool {
        self.has_assumptions
    }

    /// The number of its values.
    pub fn readings(&self) -> usize {
        let all = self.named.series.iter().chain(&self.unnamed.series);
        all.map(|it| it.values.readings().len()).sum()
    }

    fn stem(&self) -> String {
        self.path
            .file_stem()
            .unwrap_or_default()
            .display()
            .to_string()
    }

    /// Whether its unnamed series include consumption, and whether they include generation.
    fn measures(&self) -> [bool; 2] {
        let has = |kinds: &[Option<MeterKind>]| {
            let mut all = self.unnamed.series.iter();
            all.any(|it| kinds.contains(&it.kind))
        };
        [
            has(&[None, Some(MeterKind::Load), Some(MeterKind::Import)]),
            has(&[Some(MeterKind::Generation)]),
        ]
    }
}

/// The meters of all files. Without `can_ask`, files with the same header row whose periods fit
/// together are taken for one meter, and a line of the description says so.
pub(super) fn join(
    sources: &[&Source],
    options: &ReadOptions,
    can_ask: bool,
) -> Result<MeterFile, FileError> {
    let mut all = MeterFile::default();
    for source in sources {
        all.join(&source.named, options)?;
    }
    let mut groups = groups(sources, options.is_one_meter);
    for group in groups
        .iter()
        .filter(|it| it.len() > 1 && options.is_one_meter.is_none())
    {
        all.how.push(confirm(group, can_ask)?);
    }
    if is_one_site(&groups, options) {
        let stems = Vec::from_iter(groups.iter().map(|it| it[0].stem()));
        all.how
            .push(tr!("{}: the meters of one site", stems.join(&tr!(", "))));
        groups = vec![groups.concat()];
    }
    let is_alone = groups.len() == 1 && groups[0].len() == sources.len();
    let mut names = Vec::from_iter(all.series.iter().map(|it| it.point().0.to_owned()));
    for group in &groups {
        let mut joined = MeterFile::default();
        for source in group {
            joined.join(&source.unnamed, options)?;
        }
        let name = name(group, &names);
        for series in &mut joined.series {
            series.participant = (!is_alone).then(|| name.clone());
            let stems = group.iter().map(|it| it.stem());
            series.aliases.extend(stems.filter(|_| sources.len() > 1));
        }
        names.push(name);
        all.join(&joined, options)?;
    }
    all.split_off(|it| options.skips(it));
    Ok(all)
}

/// Whether the files have different flows of one site. An export without a consumption is only half
/// of a connection, and would be sold to the other half.
fn is_one_site(groups: &[Vec<&Source>], options: &ReadOptions) -> bool {
    let kinds = |group: &Vec<&Source>| {
        let all = group.iter().flat_map(|it| &it.unnamed.series);
        BTreeSet::from_iter(all.map(kind_of))
    };
    let kinds = Vec::from_iter(groups.iter().map(kinds));
    let is_half = |kinds: &BTreeSet<MeterKind>| {
        kinds.contains(&MeterKind::Export)
            && !kinds.contains(&MeterKind::Load)
            && !kinds.contains(&MeterKind::Import)
    };
    let mut all = groups.iter().flatten();
    let is_placed = all.any(|source| options.placements.iter().any(|it| it.0 == source.stem()));
    groups.len() > 1
        && !is_placed
        && options.is_one_meter.unwrap_or(kinds.iter().any(is_half))
        && BTreeSet::from_iter(kinds.iter().flatten()).len() == kinds.iter().flatten().count()
}

/// The files of each unnamed meter, in the order in which they were given.
fn groups<'a>(sources: &[&'a Source], is_one_meter: Option<bool>) -> Vec<Vec<&'a Source>> {
    let unnamed = sources.iter().filter(|it| !it.unnamed.series.is_empty());
    let unnamed = Vec::from_iter(unnamed.copied());
    let divide = |alike: Vec<&'a Source>| {
        let separate = || Vec::from_iter(alike.iter().map(|it| vec![*it]));
        match is_one_meter {
            Some(false) => return separate(),
            _ if fit_together(&alike) => return vec![alike],
            _ => {}
        }
        // The files of several meters are told apart by their names, without the dates.
        let mut attempts = (1..=DATE_NUMBERS_MAX).rev().flat_map(|count| {
            [true, false]
                .map(|from_end| group_by(&alike, |it| without_numbers(it, count, from_end)))
        });
        let by_name = attempts
            .find(|groups| groups.len() < alike.len() && groups.iter().all(|it| fit_together(it)));
        match (by_name, is_one_meter) {
            (Some(groups), _) => groups,
            (None, Some(true)) => vec![alike],
            (None, _) => separate(),
        }
    };
    let by_kind = group_by(&unnamed, Source::measures);
    by_kind.into_iter().flat_map(divide).collect()
}

fn group_by<'a, K: Ord>(
    sources: &[&'a Source],
    key: impl Fn(&Source) -> K,
) -> Vec<Vec<&'a Source>> {
    let mut groups = BTreeMap::<K, Vec<_>>::new();
    for source in sources {
        groups.entry(key(source)).or_default().push(*source);
    }
    groups.into_values().collect()
}

/// Whether files could come from one meter. Where they overlap, most of their values agree, or the
/// overlap is a single value, which one export may have cut short.
fn fit_together(sources: &[&Source]) -> bool {
    sources.iter().enumerate().all(|(place, source)| {
        sources[..place].iter().all(|earlier| {
            let overlap = earlier.unnamed.overlap(&source.unnamed);
            let is_long = |it: &Source| it.readings() > 2 * it.unnamed.series.len();
            let ends =
                usize::from(is_long(source) && is_long(earlier)) * source.unnamed.series.len();
            overlap.differing <= overlap.equal.max(ends)
        })
    })
}

/// A file's path without its extension, and without the first or last numbers of its name.
fn without_numbers(source: &Source, count: usize, from_end: bool) -> (PathBuf, String) {
    let stem = Vec::from_iter(source.stem().chars());
    let mut runs = Vec::from_iter(stem.chunk_by(|a, b| a.is_ascii_digit() == b.is_ascii_digit()));
    for _ in 0..count {
        let is_number = |run: &&[char]| run[0].is_ascii_digit();
        let place = if from_end {
            runs.iter().rposition(is_number)
        } else {
            runs.iter().position(is_number)
        };
        place.map(|it| runs.remove(it));
    }
    let folder = source.path.parent().unwrap_or(Path::new(""));
    (folder.to_owned(), String::from_iter(runs.concat()))
}

/// Asks whether some files are one meter, or returns the warning that a script gets instead.
fn confirm(group: &[&Source], can_ask: bool) -> Result<String, FileError> {
    let first = group[0].path.display();
    let others = group.len() - 1;
    if can_ask || group.iter().any(|it| it.layout != group[0].layout) {
        let what = tr!(
            "{0} and {1} more file(s) name no meter, and their periods fit together: are they one \
             meter?",
            first,
            others
        );
        return Err(question(what, &[Answer::OneMeter, Answer::SeparateMeters]));
    }
    Ok(tr!(
        "warning: {0} and {1} more file(s) name no meter and are joined by period; use --as \
         separate-meters if each is another meter",
        first,
        others
    ))
}

/// What the names of a meter's files start with, or else a name that is not `taken`.
fn name(group: &[&Source], taken: &[String]) -> String {
    let earliest = group
        .iter()
        .min_by_key(|it| (it.unnamed.period().start, &it.path));
    let earliest = earliest.expect("a group has a file");
    if let [only] = group
        && !taken.contains(&only.stem())
    {
        return only.stem();
    }
    let mut common = earliest.stem();
    while group.iter().any(|it| !it.stem().starts_with(&common)) {
        common.pop();
    }
    let separators = ['-', '_', '.', ' ', '('];
    let common = common.trim_end_matches(|it: char| it.is_ascii_digit());
    let folder = earliest.path.parent().and_then(Path::file_name);
    let candidates = [
        common.trim_end_matches(separators).to_owned(),
        folder.unwrap_or_default().display().to_string(),
        earliest.stem(),
    ];
    let free = candidates
        .into_iter()
        .find(|it| !it.is_empty() && !taken.contains(it));
    free.unwrap_or_else(|| earliest.path.display().to_string())
}
