//! Reads a user's text file, or stdin for `-`, within a limit. gzip and zstd are decompressed.

use std::fs::File;
use std::io::{self, BufRead, BufReader, Cursor, Read};
use std::path::Path;

use crate::EncodingError;

const GZIP_MAGIC: &[u8] = b"\x1f\x8b";
const ZSTD_MAGIC: &[u8] = b"\x28\xb5\x2f\xfd";
/// The first bytes of a file, which are enough to tell its format.
const START_BYTES: u64 = 512;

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
    #[error(transparent)]
    Encoding(#[from] EncodingError),
}

/// Reads and decodes a file. `bytes_max` limits the decoded text.
///
/// # Errors
/// See [`TextError`].
pub fn read(path: &Path, bytes_max: usize) -> Result<String, TextError> {
    read_with(path, bytes_max, crate::decode)
}

/// Reads a `.env` that is only scanned, whatever its encoding.
///
/// # Errors
/// The file cannot be read, or is too large.
pub fn read_lossy(path: &Path, bytes_max: usize) -> Result<String, TextError> {
    read_with(path, bytes_max, |bytes| Ok(crate::decode_lossy(bytes)))
}

fn read_with(
    path: &Path,
    bytes_max: usize,
    decode: fn(&[u8]) -> Result<String, EncodingError>,
) -> Result<String, TextError> {
    // In UTF-16 with CRLF, one byte of the text may take four.
    let raw_max = bytes_max.saturating_mul(4).saturating_add(4);
    let mut bytes = Vec::new();
    open(path)?.take(raw_max as u64).read_to_end(&mut bytes)?;
    if bytes.len() == raw_max {
        return Err(TextError::TooLarge(bytes_max));
    }
    Some(decode(&bytes)?).filter(|text| text.len() <= bytes_max).ok_or(TextError::TooLarge(bytes_max))
}

/// Opens a file that may be too large to hold in memory. The reader must validate UTF-8.
///
/// # Errors
/// The file cannot be opened.
pub fn stream(path: &Path) -> Result<impl BufRead + use<>, TextError> {
    Ok(BufReader::new(crate::decode_stream(open(path)?)))
}

/// The first bytes of a source as UTF-8; fewer or none if it cannot be read.
pub fn start_of(source: impl Read + 'static) -> Vec<u8> {
    let mut start = Vec::new();
    // The source may be only the beginning of a compressed stream.
    let _ = decompressed(source)
        .and_then(|bytes| crate::decode_stream(bytes).take(START_BYTES).read_to_end(&mut start));
    start
}

fn open(path: &Path) -> io::Result<Box<dyn Read>> {
    if path == Path::new("-") { decompressed(io::stdin()) } else { decompressed(File::open(path)?) }
}

/// Decompresses gzip and zstd, and passes anything else through.
fn decompressed(mut source: impl Read + 'static) -> io::Result<Box<dyn Read>> {
    let mut start = Vec::new();
    source.by_ref().take(START_BYTES).read_to_end(&mut start)?;
    let whole = Cursor::new(start.clone()).chain(source);
    Ok(if start.starts_with(GZIP_MAGIC) {
        Box::new(flate2::read::MultiGzDecoder::new(whole))
    } else if start.starts_with(ZSTD_MAGIC) {
        Box::new(zstd::Decoder::new(whole)?)
    } else {
        Box::new(whole)
    })
}
