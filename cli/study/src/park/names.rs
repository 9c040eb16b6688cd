//! Series that are named only by a period or a direction, and would otherwise pass for tenants.

use tr::tr;
use wattle_files::{Answer, FileError, MeterFile, Placement, ReadOptions, Series};
use wattle_formats::registration::MeterKind::{Export, Import, Load};

use super::input::question;
use super::meters::kind_of;

const PERIODS: &str = "去年|上年|前年|往年|今年|本年|当年|上月|本月|上期|本期|历史|同期|同比|环比|\
    lastyear|thisyear|previousyear|prioryear|lastmonth|vorjahr";
/// Words that may follow a period.
const PERIOD_ENDINGS: [&str; 4] = ["同期", "同月", "度", "年"];
/// A bare number outside these years is more likely a room.
const YEARS: std::ops::RangeInclusive<u16> = 2015..=2040;
const OUTGOING: &str = "out|outgoing|outbound|outflow|output|return|reverse|backward|sent|sold|\
    流出|输出|送出";
const INCOMING: &str = "in|incoming|inbound|inflow|input|forward|bought|流入|输入";

/// Applies the user's answers, and asks about the first such series that has none.
pub(super) fn resolve(file: &mut MeterFile, options: &ReadOptions) -> Result<(), FileError> {
    resolve_directions(file, options)?;

    let loads = file
        .series
        .iter()
        .filter(|it| matches!(kind_of(it), Load | Import));
    let mut open = loads.clone().filter(|it| options.placement(it).is_none());
    let period = open.find_map(|it| Some((it, own_name(it, file).filter(|name| is_period(name))?)));
    let Some((series, name)) = period.filter(|_| loads.count() > 1) else {
        return Ok(());
    };
    let what = tr!(
        "{} names a period: is it a comparison to leave out, or a tenant?",
        name
    );
    let answers = [
        Answer::Skip(series.title()),
        Answer::setting("tenant", &series.title()),
    ];
    Err(question(what, &answers))
}

/// One answer concerns all meters with that word. Either word can mean the export, because a file
/// may take the grid's point of view.
fn resolve_directions(file: &mut MeterFile, options: &ReadOptions) -> Result<(), FileError> {
    let answer = |name: &str| {
        options
            .placements
            .iter()
            .rfind(|it| it.0 == name)
            .map(|it| it.1)
    };
    let mut named = Vec::new();
    for (place, series) in file.series.iter().enumerate() {
        let name = own_name(series, file).filter(|_| kind_of(series) == Load);
        let name = name.filter(|it| is_direction(it, OUTGOING) || is_direction(it, INCOMING));
        named.extend(name.map(|it| (place, it.to_owned())));
    }

    let has_export = named
        .iter()
        .any(|it| answer(&it.1) == Some(Placement::Export));
    let is_reversed = named
        .iter()
        .any(|it| is_direction(&it.1, OUTGOING) && answer(&it.1) == Some(Placement::Import));
    for (place, name) in named {
        let series = &mut file.series[place];
        let is_usual = is_direction(&name, INCOMING) && (has_export || !is_reversed);
        match answer(&name) {
            Some(Placement::Export) => series.kind = Some(Export),
            Some(Placement::Import) => {}
            None if is_usual && has_export => {}
            _ if is_usual || options.placement(series).is_some() => continue,
            _ => {
                let what = tr!(
                    "{} names a direction: does the site export or import this energy?",
                    name
                );
                let answers = [
                    Answer::setting("export", &name),
                    Answer::setting("import", &name),
                    Answer::Skip(series.title()),
                ];
                return Err(question(what, &answers));
            }
        }
        // Both directions belong to one site, and the user's answer still refers to the word.
        series.participant.take_if(|it| *it == name);
        series.aliases.push(name);
    }
    Ok(())
}

/// The label of a series, or the name that is left of its header.
fn own_name<'a>(series: &'a Series, file: &MeterFile) -> Option<&'a str> {
    let header = series
        .participant
        .as_deref()
        .filter(|_| !file.has_participant_column);
    series.label.as_deref().or(header)
}

fn is_period(name: &str) -> bool {
    let is_known = |word: &str| {
        PERIODS.split('|').any(|it| it == word) || word.parse().is_ok_and(|it| YEARS.contains(&it))
    };
    let name = compact(name);
    let mut rest = name.as_str();
    for ending in PERIOD_ENDINGS {
        if !is_known(rest) {
            rest = rest.strip_suffix(ending).unwrap_or(rest);
        }
    }
    is_known(rest)
}

fn is_direction(name: &str, words: &str) -> bool {
    let name = compact(name).replace("energy", "");
    words.split('|').any(|it| it == name)
}

fn compact(name: &str) -> String {
    name.to_lowercase()
        .replace(|sign: char| !sign.is_alphanumeric(), "")
}
