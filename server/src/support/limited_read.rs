//! Reads text up to a size limit, because a path can name an endless stream.

use std::io::{self, ErrorKind, Read};

/// Reads a text of at most `bytes_max` bytes.
///
/// # Errors
/// If it is longer, is not UTF-8, or cannot be read.
pub(crate) fn text(source: impl Read, bytes_max: u64) -> io::Result<String> {
    let mut bytes = Vec::new();
    source.take(bytes_max + 1).read_to_end(&mut bytes)?;
    if bytes.len() as u64 > bytes_max {
        return Err(io::Error::new(ErrorKind::InvalidData, format!("it is larger than {bytes_max} bytes")));
    }
    String::from_utf8(bytes).map_err(|error| io::Error::new(ErrorKind::InvalidData, error))
}
