//! Turns a file's bytes into text. A byte order mark selects UTF-8 or UTF-16, and without one the file is UTF-8.
//!
//! No other encoding is guessed, since a wrong guess would silently change the user's data.

use std::io::Read;

use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;

use crate::normalize;

/// A file has bytes that do not decode, or a NUL. The message is meant to follow the file's name.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
#[error("is not UTF-8 text in line {line}; save the file as UTF-8")]
pub struct EncodingError {
    /// The first such line, from 1.
    pub line: u64,
}

/// Decodes a file, and turns its line ends into LF. Beside LF line ends a lone CR stays: it may be data, as in a dump.
///
/// # Errors
/// The file is in another encoding, or is not text.
pub fn decode(bytes: &[u8]) -> Result<String, EncodingError> {
    let (text, _, is_malformed) = UTF_8.decode(bytes);
    let text = if text.contains('\n') { text.replace("\r\n", "\n") } else { text.replace('\r', "\n") };
    match text.find(|letter| letter == '\0' || is_malformed && letter == char::REPLACEMENT_CHARACTER) {
        Some(at) => Err(EncodingError { line: text[..at].matches('\n').count() as u64 + 1 }),
        None => Ok(text),
    }
}

/// Decodes a file that is only scanned, such as a `.env`, where refusing it would hide an address or a secret.
///
/// Bytes that do not decode become U+FFFD, and NULs and byte order marks are dropped.
pub fn decode_lossy(bytes: &[u8]) -> String {
    normalize(&UTF_8.decode(bytes).0.replace(['\u{feff}', '\0'], ""))
}

/// Converts a file that is too large for memory to UTF-8. Its line ends stay, and the reader must validate the bytes.
pub fn decode_stream(source: impl Read) -> impl Read {
    DecodeReaderBytesBuilder::new().utf8_passthru(true).strip_bom(true).build(source)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn little_endian(text: &str) -> Vec<u8> {
        text.encode_utf16().flat_map(u16::to_le_bytes).collect()
    }

    #[test]
    fn a_byte_order_mark_selects_the_encoding() {
        let plain = "select 'é€\u{fffd}';\r\nselect 2";
        let marked = format!("\u{feff}{plain}");
        let big_endian: Vec<u8> = marked.encode_utf16().flat_map(u16::to_be_bytes).collect();
        for bytes in [plain.as_bytes(), marked.as_bytes(), &little_endian(&marked), &big_endian] {
            assert_eq!(decode(bytes).unwrap(), "select 'é€\u{fffd}';\nselect 2");
            assert_eq!(decode_lossy(bytes), decode(bytes).unwrap());
            assert_eq!(std::io::read_to_string(decode_stream(bytes)).unwrap(), plain);
        }
    }

    #[test]
    fn cr_ends_a_line_only_in_a_file_without_lf() {
        assert_eq!(decode(b"a\rb\r").unwrap(), "a\nb\n");
        assert_eq!(decode(b"'a\rb'\n").unwrap(), "'a\rb'\n");
    }

    #[test]
    fn other_encodings_are_refused_with_their_line() {
        assert_eq!(decode(b"select 1;\rselect 'caf\xe9';"), Err(EncodingError { line: 2 }));
        let (utf32, cut_utf16, binary) = (b"\xff\xfe\0\0a\0\0\0", b"\xff\xfea\0b", b"SQLite format 3\0\x10");
        for bytes in [&little_endian("select 1")[..], utf32, cut_utf16, binary] {
            assert_eq!(decode(bytes), Err(EncodingError { line: 1 }), "{bytes:?}");
        }
    }

    #[test]
    fn lossy_decoding_keeps_the_ascii_of_other_encodings() {
        assert_eq!(decode_lossy(b"A=caf\xe9\rB=1"), "A=caf\u{fffd}\nB=1");
        assert_eq!(decode_lossy(&little_endian("A=1\r\nB=2")), "A=1\nB=2");
    }
}
