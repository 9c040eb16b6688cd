//! The text of a table, in the encoding that the user states or that its bytes suggest.

use encoding_rs::Encoding;
use tr::tr;
use wattle_formats::saved_text::SavedText;
use wattle_words::language::{Language, current_language};

use crate::answer::Answer;
use crate::error::{FileError, Reason};
use crate::options::ReadOptions;
use crate::table::line_ends;

pub(crate) fn decode<'a>(
    bytes: &'a [u8],
    options: &ReadOptions,
) -> Result<SavedText<'a>, FileError> {
    let label = options.encoding.as_ref().map(String::as_bytes);
    let saved = match label.and_then(Encoding::for_label) {
        Some(encoding) => SavedText::new(bytes, encoding),
        None => SavedText::guessed(bytes, current_language() == Language::Chinese),
    };

    // UTF-16 is valid in most other encodings, but has zeros there.
    let invalid = if saved.is_malformed { '\u{fffd}' } else { '\0' };
    let Some(place) = saved.text.find(invalid) else {
        return Ok(saved);
    };
    let message = tr!(
        "invalid {0} text; save the file as UTF-8, or specify its encoding, such as gb18030 or \
         utf-16le, with --as encoding=NAME",
        saved.encoding.name()
    );
    let error = Reason::Encoding(message).at(1 + line_ends(&saved.text[..place]));
    Err(error.offering([Answer::setting("encoding", "NAME")]))
}
