//! Reads a user's text file, however their editor or shell encoded it.
//!
//! UTF-8 and UTF-16 are accepted, with or without a byte order mark, and line ends become LF. Any other encoding is
//! refused by name, since a wrong guess would silently change the user's data. gzip and zstd are decompressed.

mod json;
mod stream;

use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

use encoding_rs::{Encoding, UTF_8, UTF_16BE, UTF_16LE};
pub use json::plain_json;
pub use stream::{start_of, stream};

/// The first bytes that are searched for the pattern of UTF-16.
const SAMPLE_BYTES: usize = 512;

/// The reason why a file cannot be read as text. The message is meant to follow the file's name.
#[derive(Debug, thiserror::Error)]
pub enum TextError {
    /// The file cannot be opened or read.
    #[error("cannot be read: {0}")]
    Unreadable(#[from] io::Error),
    /// Its text is longer than this many bytes.
    #[error("is larger than the limit of {} KiB", .0 / 1024)]
    TooLarge(usize),
    /// It is in another encoding.
    #[error("is not UTF-8 or UTF-16: line {line} looks like {looks_like}; save it as UTF-8")]
    Encoding {
        /// The first line that cannot be decoded, from 1.
        line: usize,
        /// The likeliest encoding.
        looks_like: &'static str,
    },
}

/// Reads and decodes a file, or stdin for `-`. `bytes_max` limits the decoded text.
///
/// # Errors
/// See [`TextError`].
pub fn read(path: &Path, bytes_max: usize) -> Result<String, TextError> {
    let source = stream::decompressed(open(path)?)?;
    // In UTF-16 with CRLF, one byte of the text may take four.
    let raw_max = bytes_max.saturating_mul(4).saturating_add(4);
    let mut bytes = Vec::new();
    source.take(raw_max as u64).read_to_end(&mut bytes)?;
    if bytes.len() == raw_max {
        return Err(TextError::TooLarge(bytes_max));
    }
    Some(decode(&bytes)?).filter(|text| text.len() <= bytes_max).ok_or(TextError::TooLarge(bytes_max))
}

/// Decodes the bytes of a text file.
///
/// # Errors
/// [`TextError::Encoding`].
pub fn decode(bytes: &[u8]) -> Result<String, TextError> {
    let (encoding, mark) = detect(bytes)?;
    let body = &bytes[mark..];
    let line_after = |text: &str| text.matches('\n').count() + 1;
    let Some(text) = encoding.decode_without_bom_handling_and_without_replacement(body) else {
        let lossy = encoding.decode_without_bom_handling(body).0;
        let line = line_after(lossy.split(char::REPLACEMENT_CHARACTER).next().unwrap_or_default());
        let looks_like = match encoding {
            _ if encoding != UTF_8 => "damaged UTF-16",
            _ if body.contains(&0) => "binary data",
            _ => "Windows-1252, Latin-1 or another legacy encoding",
        };
        return Err(TextError::Encoding { line, looks_like });
    };
    match text.split_once('\0') {
        Some((before, _)) => {
            Err(TextError::Encoding { line: line_after(before), looks_like: "UTF-32 or binary data" })
        }
        // Beside LF line ends, a single CR may be data, as in a string of a dump.
        None if text.contains('\n') => Ok(text.replace("\r\n", "\n")),
        None => Ok(text.replace('\r', "\n")),
    }
}

fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    Ok(if path == Path::new("-") { Box::new(io::stdin()) } else { Box::new(File::open(path)?) })
}

/// The encoding of a text that starts with these bytes, and the length of its byte order mark.
fn detect(start: &[u8]) -> Result<(&'static Encoding, usize), TextError> {
    if start.starts_with(b"\xff\xfe\0\0") || start.starts_with(b"\0\0\xfe\xff") {
        return Err(TextError::Encoding { line: 1, looks_like: "UTF-32" });
    }
    Ok(Encoding::for_bom(start).unwrap_or_else(|| (unmarked(start), 0)))
}

/// In UTF-16, most characters of source code have a zero as their high byte.
fn unmarked(bytes: &[u8]) -> &'static Encoding {
    let sample = &bytes[..bytes.len().min(SAMPLE_BYTES)];
    let zeros = |start: usize| sample.iter().skip(start).step_by(2).filter(|byte| **byte == 0).count();
    match (zeros(0), zeros(1)) {
        (even, odd) if odd > even && odd * 4 > sample.len() => UTF_16LE,
        (even, odd) if even > odd && even * 4 > sample.len() => UTF_16BE,
        _ => UTF_8,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unicode_is_read_with_or_without_a_mark() {
        for text in ["select 'é€';\r\nselect 2", "\u{feff}select 'é€';\r\nselect 2"] {
            let little: Vec<u8> = text.encode_utf16().flat_map(u16::to_le_bytes).collect();
            let big: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();
            for bytes in [text.as_bytes(), &little, &big] {
                assert_eq!(decode(bytes).unwrap(), "select 'é€';\nselect 2");
            }
        }
    }

    #[test]
    fn cr_ends_a_line_in_a_file_without_lf() {
        assert_eq!(decode(b"a\rb\r").unwrap(), "a\nb\n");
        assert_eq!(decode(b"'a\rb'\n").unwrap(), "'a\rb'\n");
    }

    #[test]
    fn other_encodings_are_named_with_their_line() {
        let refusal = |bytes: &[u8]| decode(bytes).unwrap_err().to_string();
        assert!(refusal(b"select 1;\nselect 'caf\xe9';").contains("line 2 looks like Windows-1252"));
        assert!(refusal(b"\xff\xfe\0\0a\0\0\0").contains("UTF-32"));
        assert!(refusal(b"\xff\xfea\0b").contains("damaged UTF-16"));
        assert!(refusal(b"SQLite format 3\0\x10").contains("binary data"));
    }
}
