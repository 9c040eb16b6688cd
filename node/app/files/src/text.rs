//! Text from bytes, whatever encoding they were saved in.

use std::borrow::Cow;

use encoding_rs::{Encoding, GB18030, UTF_8, UTF_16BE, UTF_16LE, WINDOWS_1252};
use tr::tr;
use wattle_formats::saved_text::{ByteOrder, unmarked_utf16};

use crate::answer::Answer;
use crate::error::{FileError, Reason, truncate_value};
use crate::options::ReadOptions;

/// A file's text.
pub(crate) struct Text<'a> {
    pub(crate) text: Cow<'a, str>,
    /// The encoding's name for people.
    pub(crate) encoding: &'static str,
}

/// Common words in Chinese tables and company names. Finding one confirms GB18030, because the same
/// bytes form no words in Korean or Cyrillic encodings.
const CHINESE: [&str; 26] = [
    "公司", "厂", "车间", "楼", "园区", "仓库", "时间", "日期", "电量", "用电", "发电", "光伏",
    "电表", "用户", "租户", "集团", "科技", "制造", "食堂", "办公", "中心", "商店", "上海", "北京",
    "充电", "负荷",
];

pub(crate) fn decode<'a>(bytes: &'a [u8], options: &ReadOptions) -> Result<Text<'a>, FileError> {
    if let Some((encoding, mark)) = Encoding::for_bom(bytes) {
        return decode_all(encoding, &bytes[mark..]);
    }
    if let Some(name) = &options.encoding {
        let encoding = Encoding::for_label(name.as_bytes()).unwrap_or(UTF_8);
        return decode_all(encoding, bytes);
    }
    if let Some(order) = unmarked_utf16(bytes) {
        let encoding = if order == ByteOrder::Big {
            UTF_16BE
        } else {
            UTF_16LE
        };
        return decode_all(encoding, bytes);
    }
    if let Some(encoding) = declared(bytes) {
        return decode_all(encoding, bytes);
    }
    match std::str::from_utf8(bytes) {
        Ok(text) => Ok(Text {
            text: Cow::Borrowed(text),
            encoding: "UTF-8",
        }),
        Err(error) => legacy(bytes, error.valid_up_to()),
    }
}

/// Decodes everything in one encoding, or says where that is not possible.
fn decode_all<'a>(encoding: &'static Encoding, bytes: &'a [u8]) -> Result<Text<'a>, FileError> {
    let name = encoding.name();
    if let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(bytes) {
        return Ok(Text {
            text,
            encoding: name,
        });
    }
    let (text, _) = encoding.decode_without_bom_handling(bytes);
    let bad = text.find('\u{fffd}').unwrap_or(0);
    let line = 1 + lines_in(text[..bad].as_bytes());
    let message = tr!(
        "invalid {0} text; specify the encoding with --as encoding=NAME",
        name
    );
    Err(at(line, message).offering([Answer::setting("encoding", "NAME")]))
}

/// The encoding that an XML file declares in its first line.
fn declared(bytes: &[u8]) -> Option<&'static Encoding> {
    let start = &bytes[..bytes.len().min(200)];
    let start = String::from_utf8_lossy(start);
    let declaration = start.strip_prefix("<?xml")?.split("?>").next()?;
    let value = declaration.split("encoding").nth(1)?;
    let name = value.split(['"', '\'']).nth(1)?;
    Encoding::for_label(name.as_bytes())
}

/// Decodes text that is not UTF-8 as GB18030 or Windows-1252. If it is unclear which, the error
/// asks the user.
fn legacy(bytes: &[u8], first_bad: usize) -> Result<Text<'_>, FileError> {
    let line = 1 + lines_in(&bytes[..first_bad]);
    let chinese = GB18030.decode_without_bom_handling_and_without_replacement(bytes);
    if let Some(text) = &chinese
        && CHINESE.iter().any(|word| text.contains(word))
    {
        let text = text.clone();
        let encoding = GB18030.name();
        return Ok(Text { text, encoding });
    }
    let start = bytes[..first_bad]
        .iter()
        .rposition(|byte| is_line_end(*byte));
    let start = start.map_or(0, |end| end + 1);
    let end = bytes[first_bad..]
        .iter()
        .position(|byte| is_line_end(*byte));
    let end = end.map_or(bytes.len(), |end| first_bad + end);
    if has_utf8_letters(bytes) {
        let message = tr!(
            "{} is not UTF-8, but other lines are; retype the line and save the file as UTF-8",
            format!(
                "{:?}",
                truncate_value(&String::from_utf8_lossy(&bytes[start..end]))
            )
        );
        return Err(at(line, message));
    }
    if is_western(bytes) {
        return decode_all(WINDOWS_1252, bytes);
    }
    let mut readings = Vec::new();
    let mut answers = Vec::new();
    for encoding in [GB18030, WINDOWS_1252] {
        let (text, _) = encoding.decode_without_bom_handling(&bytes[start..end]);
        let answer = Answer::setting("encoding", &encoding.name().to_lowercase());
        readings.push(format!("{:?} ({answer})", truncate_value(&text)));
        answers.push(answer);
    }
    let message = tr!(
        "the text is not UTF-8 and could be {}; specify the encoding, or save the file as UTF-8",
        readings.join(&tr!(" or "))
    );
    Err(at(line, message).offering(answers))
}

/// Whether all non-ASCII bytes are isolated Western letters, as in German or French. In Chinese,
/// Korean, Japanese and Cyrillic text, they come in runs.
fn is_western(bytes: &[u8]) -> bool {
    let mut runs = bytes
        .split(|byte| byte.is_ascii())
        .filter(|run| !run.is_empty());
    runs.all(|run| run.len() == 1 && is_western_letter(run[0]))
}

/// Letters of Western Europe, and ², ³, °, µ and € beside numbers.
fn is_western_letter(byte: u8) -> bool {
    byte >= 0xC0 && !matches!(byte, 0xD7 | 0xF7) || matches!(byte, 0x80 | 0xB0 | 0xB2 | 0xB3 | 0xB5)
}

/// Whether most non-ASCII characters are valid UTF-8. Any encoding produces a few by accident.
fn has_utf8_letters(bytes: &[u8]) -> bool {
    let mut letters = 0;
    let mut others = 0;
    for chunk in bytes.utf8_chunks() {
        letters += chunk
            .valid()
            .chars()
            .filter(|letter| !letter.is_ascii())
            .count();
        others += usize::from(!chunk.invalid().is_empty());
    }
    letters > others * 3
}

fn is_line_end(byte: u8) -> bool {
    matches!(byte, b'\n' | b'\r')
}

/// How many lines end in these bytes.
fn lines_in(bytes: &[u8]) -> u64 {
    let line_feeds = bytes.iter().filter(|byte| **byte == b'\n').count();
    let returns = bytes.iter().filter(|byte| **byte == b'\r').count();
    // Lines end in LF, CR or CRLF, and the maximum counts a CRLF only once.
    line_feeds.max(returns) as u64
}

fn at(line: u64, message: String) -> FileError {
    Reason::Encoding(message).at(line)
}
