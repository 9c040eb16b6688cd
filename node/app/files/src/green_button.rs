//! Green Button files: the Atom feeds of NAESB's ESPI, in which utilities hand out readings.
//!
//! A reading has a start in Unix seconds and a duration. A `ReadingType` gives the unit and its
//! power of ten. Entries refer to each other by links, and the reader follows those from a
//! `MeterReading` to its type.

use quick_xml::Reader;
use quick_xml::events::Event;
use tr::tr;
use wattle_formats::registration::MeterKind;

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::limits::WATT_HOURS_MAX;
use crate::number::Decimal;
use crate::options::{ReadOptions, Stamps, Unit, ValueKind};
use crate::raw::{Part, Point, Quantity, RawFile};
use crate::series::Series;

/// The limit on XML nesting. Real feeds are about ten levels deep.
const DEPTH_MAX: usize = 64;

/// What a `ReadingType` says.
#[derive(Debug, Clone, Default)]
struct Type {
    link: String,
    uom: Option<i64>,
    power_of_ten: i32,
    /// `flowDirection`: 1 is delivered to the customer, and 19 is received from the customer.
    flow: Option<i64>,
    /// 1 and 3 are registers, 4 energies of intervals.
    accumulation: Option<i64>,
}

/// An `IntervalBlock` of unconverted readings, with the link of its entry.
#[derive(Debug, Default)]
struct Block {
    link: String,
    /// Start, duration, value and line.
    readings: Vec<(i64, i64, i64, u32)>,
}

/// What the entries of a feed say.
#[derive(Debug, Default)]
struct Feed {
    types: Vec<Type>,
    blocks: Vec<Block>,
    /// Each `MeterReading` with the type that it points to.
    meters: Vec<(String, Vec<String>)>,
}

/// Whether a text is a Green Button file.
pub(crate) fn is_feed(text: &str) -> bool {
    let start = text
        .get(..4_096)
        .or(text.get(..text.len().min(1_000)))
        .unwrap_or(text);
    start.contains("espi") || text.contains("IntervalReading>")
}

/// Reads a feed.
pub(crate) fn read(text: &str, options: &ReadOptions) -> Result<RawFile, FileError> {
    let feed = feed(text)?;
    let mut raw = RawFile::new(Some(Stamps::Start));
    for block in &feed.blocks {
        let Some(first) = block.readings.first() else {
            continue;
        };
        let kind_of = feed.type_of(&block.link);
        let unit = unit(kind_of, options).map_err(|reason| reason.at(first.3))?;
        let is_register = match options.values {
            Some(values) => values == ValueKind::Register,
            None => matches!(kind_of.accumulation, Some(1 | 3)),
        };
        raw.unit.get_or_insert(unit);
        let quantity = match (is_register, unit.is_power()) {
            (true, _) => Quantity::Register,
            (false, true) => Quantity::Power,
            (false, false) => Quantity::Energy,
        };
        let series = Series {
            meter: feed.name_of(&block.link),
            kind: options.kind.or(match kind_of.flow {
                Some(19) => Some(MeterKind::Export),
                _ => Some(MeterKind::Load),
            }),
            ..Series::default()
        };
        let place = raw
            .place(series, quantity, Part::Whole)
            .map_err(|reason| reason.at(first.3))?;
        for (start, duration, value, line) in &block.readings {
            let number = Decimal::from_integer(*value);
            let thousandths = number.shifted(unit.exponent() + kind_of.power_of_ten);
            let thousandths = thousandths.filter(|value| {
                is_register || value.unsigned_abs() <= WATT_HOURS_MAX.unsigned_abs() * 4_000
            });
            let thousandths = thousandths.ok_or_else(|| {
                let value = value.to_string();
                let column = "value".to_owned();
                Reason::Enormous { column, value }.at(*line)
            })?;
            // A register is read at the end of its period, so it belongs to the period's last
            // interval.
            let moment = if is_register {
                start + duration - 900
            } else {
                *start
            };
            if moment % 60 != 0 || !(946_684_800..4_133_980_800).contains(&moment) {
                let reason = Reason::Value {
                    column: "start".to_owned(),
                    value: start.to_string(),
                    problem: tr!("is not a full minute in the years 2000 to 2100"),
                };
                return Err(reason.at(*line));
            }
            let minute = moment / 60;
            raw.note(minute, 0);
            let point = Point {
                minute: u32::try_from(minute).unwrap_or(0),
                line: *line,
                value: thousandths,
            };
            raw.add(place, point)?;
        }
    }
    Ok(raw)
}

fn unit(kind: &Type, options: &ReadOptions) -> Result<Unit, Reason> {
    match (options.unit, kind.uom) {
        (Some(unit), _) => Ok(unit),
        (None, Some(72)) => Ok(Unit::WattHours),
        (None, Some(38)) => Ok(Unit::Watts),
        (None, Some(uom)) => Err(Reason::GreenButton(tr!(
            "unit code {uom} is unsupported, expected Wh (72) or W (38)",
            uom
        ))),
        (None, None) => Err(Reason::Choice {
            question: tr!("no ReadingType names the unit"),
            words: tr!("--as Wh or --as kWh"),
        }
        .offering([Unit::WattHours, Unit::KilowattHours].map(Answer::Unit))),
    }
}

/// The part of a link that names a `MeterReading`, such as `MeterReading/01`.
fn meter_part(link: &str) -> Option<&str> {
    let start = link.find("MeterReading/")? + "MeterReading/".len();
    let end = link[start..]
        .find('/')
        .map_or(link.len(), |end| start + end);
    Some(&link[start..end])
}

impl Feed {
    /// The type of a block's readings. A feed with one type needs no links.
    fn type_of(&self, link: &str) -> &Type {
        static NONE: Type = Type {
            link: String::new(),
            uom: None,
            power_of_ten: 0,
            flow: None,
            accumulation: None,
        };
        let own = self.meters.iter().find(|(meter, _)| {
            let meter = meter_part(meter);
            let block = meter_part(link);
            meter.is_some() && meter == block
        });
        let linked = own.and_then(|(_, related)| {
            self.types
                .iter()
                .find(|kind| !kind.link.is_empty() && related.contains(&kind.link))
        });
        linked.or(self.types.first()).unwrap_or(&NONE)
    }

    /// A meter's name, where there are several.
    fn name_of(&self, link: &str) -> Option<String> {
        let first = self
            .blocks
            .first()
            .and_then(|block| meter_part(&block.link));
        let own = meter_part(link);
        let is_only = self
            .blocks
            .iter()
            .all(|block| meter_part(&block.link) == first);
        own.filter(|_| !is_only).map(str::to_owned)
    }
}

/// Parses the XML. Namespace prefixes differ between utilities, so only local names are compared.
fn feed(text: &str) -> Result<Feed, FileError> {
    let mut reader = Reader::from_str(text);
    let mut feed = Feed::default();
    let mut lines = (0, 1);
    let mut entry = Entry::default();
    let mut path: Vec<String> = Vec::new();
    let mut content = String::new();
    loop {
        let event = reader.read_event().map_err(|error| {
            let line = line_at(text, reader.error_position(), &mut lines);
            Reason::GreenButton(error.to_string()).at(line)
        })?;
        let position = reader.buffer_position();
        match event {
            Event::Start(element) => {
                let name = element.local_name().as_ref().to_owned();
                content.clear();
                entry.open(&name, line_at(text, position, &mut lines));
                entry.link(&name, &element);
                if path.len() == DEPTH_MAX {
                    let line = line_at(text, position, &mut lines);
                    let deep = tr!("elements are nested too deeply");
                    return Err(Reason::GreenButton(deep).at(line));
                }
                path.push(name);
            }
            Event::Empty(element) => {
                let name = element.local_name().as_ref().to_owned();
                entry.link(&name, &element);
            }
            Event::Text(part) => content.push_str(&part.xml10_content()),
            Event::CData(part) => content.push_str(&part.xml10_content()),
            Event::End(_) => {
                let name = path.pop().unwrap_or_default();
                let parent = path.last().map_or("", |name| name);
                let line = line_at(text, position, &mut lines);
                entry.close(&name, parent, content.trim(), line)?;
                if name == "entry" || path.is_empty() {
                    std::mem::take(&mut entry).into_feed(&mut feed);
                }
                content.clear();
            }
            Event::Eof => break,
            _ => {}
        }
    }
    match (
        path.is_empty(),
        feed.blocks.iter().all(|block| block.readings.is_empty()),
    ) {
        (false, _) => Err(Reason::GreenButton(tr!("the file is truncated")).into()),
        (true, true) => Err(Reason::Empty.into()),
        (true, false) => Ok(feed),
    }
}

/// The line number of a byte position. `lines` caches the previous position and its line.
fn line_at(text: &str, position: u64, lines: &mut (usize, u32)) -> u32 {
    let position = usize::try_from(position).unwrap_or(0).min(text.len());
    if position > lines.0 {
        let between = &text.as_bytes()[lines.0..position];
        let ends = between.iter().filter(|byte| **byte == b'\n').count();
        *lines = (position, lines.1 + u32::try_from(ends).unwrap_or(0));
    }
    lines.1
}

/// What one Atom entry holds.
#[derive(Debug, Default)]
struct Entry {
    own: String,
    related: Vec<String>,
    kind: Option<Type>,
    blocks: Vec<Block>,
    is_meter: bool,
    reading: [Option<i64>; 3],
    line: u32,
}

impl Entry {
    fn open(&mut self, name: &str, line: u32) {
        match name {
            "ReadingType" => self.kind = Some(Type::default()),
            "IntervalBlock" => self.blocks.push(Block::default()),
            "MeterReading" => self.is_meter = true,
            "IntervalReading" => {
                self.reading = [None; 3];
                self.line = line;
            }
            _ => {}
        }
    }

    fn link(&mut self, name: &str, element: &quick_xml::events::BytesStart<'_>) {
        if name != "link" {
            return;
        }
        let attribute = |name: &str| {
            let found = element
                .attributes()
                .flatten()
                .find(|own| own.key.as_ref() == name);
            found.map_or(String::new(), |own| own.value.to_string())
        };
        match &attribute("rel")[..] {
            "self" => self.own = attribute("href"),
            "related" => self.related.push(attribute("href")),
            _ => {}
        }
    }

    fn close(&mut self, name: &str, parent: &str, text: &str, line: u32) -> Result<(), FileError> {
        let number = || {
            text.parse::<i64>().map_err(|_| {
                let reason = Reason::Value {
                    column: name.to_owned(),
                    value: truncate_value(text),
                    problem: tr!("is not an integer"),
                };
                reason.at(line)
            })
        };
        let slot = match (parent, name) {
            ("timePeriod", "start") => 0,
            ("timePeriod", "duration") => 1,
            ("IntervalReading", "value") => 2,
            (_, "IntervalReading") => {
                let [Some(start), duration, Some(value)] = self.reading else {
                    let missing = tr!("a reading has no start time or value");
                    return Err(Reason::GreenButton(missing).at(line));
                };
                let reading = (start, duration.unwrap_or(900), value, self.line);
                match self.blocks.last_mut() {
                    Some(block) => block.readings.push(reading),
                    None => self.blocks.push(Block {
                        readings: vec![reading],
                        ..Block::default()
                    }),
                }
                return Ok(());
            }
            ("ReadingType", _) => {
                if let Some(kind) = &mut self.kind {
                    match name {
                        "uom" => kind.uom = Some(number()?),
                        "powerOfTenMultiplier" => {
                            let power = i32::try_from(number()?).unwrap_or(0);
                            kind.power_of_ten = power.clamp(-12, 12);
                        }
                        "flowDirection" => kind.flow = Some(number()?),
                        "accumulationBehaviour" => kind.accumulation = Some(number()?),
                        _ => {}
                    }
                }
                return Ok(());
            }
            _ => return Ok(()),
        };
        self.reading[slot] = Some(number()?);
        Ok(())
    }

    fn into_feed(self, feed: &mut Feed) {
        if let Some(kind) = self.kind {
            let link = self.own.clone();
            feed.types.push(Type { link, ..kind });
        }
        if self.is_meter {
            feed.meters.push((self.own.clone(), self.related));
        }
        let link = self.own;
        feed.blocks
            .extend(self.blocks.into_iter().map(|block| Block {
                link: link.clone(),
                ..block
            }));
    }
}
