//! Compresses the site's files at build time, so that the server need not do it for each request.
//!
//! Browsers accept brotli only over HTTPS and from their own machine. A class on plain HTTP gets gzip.

use std::io::Write;

use anyhow::Result;
use brotli::CompressorWriter;
use flate2::Compression;
use flate2::write::GzEncoder;

/// The largest window that every browser accepts, as a power of two.
const BROTLI_WINDOW_BITS: u32 = 22;
const BUFFER_BYTES: usize = 64 * 1024;

/// The formats that compress well; pictures and fonts are compressed already.
const EXTENSIONS: [&str; 4] = [".js", ".wasm", ".css", ".svg"];

/// The compression level.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Level {
    /// For `./dev` and the tests: a tenth of the time, for files that are somewhat larger.
    Fast,
    /// For releases: the site is compressed once and downloaded many times.
    Best,
}

impl Level {
    /// Brotli's quality setting, from 0 to 11.
    fn quality(self) -> u32 {
        match self {
            Level::Fast => 5,
            Level::Best => 11,
        }
    }
}

/// Whether a file of this name gains from compression.
pub(crate) fn is_compressible(path: &str) -> bool {
    EXTENSIONS.iter().any(|extension| path.ends_with(extension))
}

/// Compresses `content` with brotli.
pub(crate) fn brotli(content: &[u8], level: Level) -> Result<Vec<u8>> {
    let mut out = CompressorWriter::new(Vec::new(), BUFFER_BYTES, level.quality(), BROTLI_WINDOW_BITS);
    out.write_all(content)?;
    Ok(out.into_inner())
}

/// Compresses `content` with gzip.
pub(crate) fn gzip(content: &[u8], level: Level) -> Result<Vec<u8>> {
    let compression = match level {
        Level::Fast => Compression::default(),
        Level::Best => Compression::best(),
    };
    let mut out = GzEncoder::new(Vec::new(), compression);
    out.write_all(content)?;
    Ok(out.finish()?)
}

#[cfg(test)]
mod tests {
    use std::io::Read;

    use super::*;

    #[test]
    fn compressed_content_round_trips() {
        let content = b"a page is mostly the same words again and again ".repeat(1000);
        for level in [Level::Fast, Level::Best] {
            let compressed = brotli(&content, level).unwrap();
            assert!(compressed.len() * 10 < content.len());
            let mut back = Vec::new();
            brotli::Decompressor::new(compressed.as_slice(), BUFFER_BYTES).read_to_end(&mut back).unwrap();
            assert_eq!(back, content);
            let mut back = Vec::new();
            flate2::read::GzDecoder::new(gzip(&content, level).unwrap().as_slice())
                .read_to_end(&mut back)
                .unwrap();
            assert_eq!(back, content);
        }
    }

    #[test]
    fn pictures_are_not_compressed() {
        assert!(is_compressible("pkg/interleave.0123.wasm"));
        assert!(!is_compressible("preview.png"));
    }
}
