//! Encodes consecutive entries of one run as compressed JSON Lines.
//!
//! JSON lets other programs read a journal, and compression pays because entries are repetitive. An entry is serialised
//! once, and that text is stored, sent to every feed, and read back.

use std::sync::Arc;

use model::journal::event::Entry;
use sqlx::Row;
use sqlx::sqlite::SqliteRow;
use zstd::bulk::{Compressor, Decompressor};

use crate::Error;

/// zstd's level. The writer shares the machine with the run, and entries are so repetitive that the fastest level
/// suffices.
const LEVEL: i32 = 1;
/// The approximate size of an entry with its SQL, in bytes of JSON.
const LINE_BYTES: usize = 512;
/// No chunk decompresses to more than this, in bytes; a larger one is not ours.
const BODY_MAX: usize = 256 * 1024 * 1024;

/// Consecutive entries of one run; never empty.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Chunk {
    /// The first entry's sequence number.
    pub first_seq: u64,
    /// The last entry's sequence number.
    pub last_seq: u64,
    lines: String,
}

impl Chunk {
    /// Serialises entries. Returns `None` if there are none.
    pub(super) fn of(entries: &[Entry]) -> Result<Option<Self>, Error> {
        let (Some(first), Some(last)) = (entries.first(), entries.last()) else { return Ok(None) };
        let mut lines = Vec::with_capacity(entries.len() * LINE_BYTES);
        for entry in entries {
            serde_json::to_writer(&mut lines, entry).map_err(|error| Error::new(error.to_string()))?;
            lines.push(b'\n');
        }
        let lines = String::from_utf8(lines).map_err(unreadable)?;
        Ok(Some(Self { first_seq: first.seq, last_seq: last.seq, lines }))
    }

    /// Appends the chunk that follows this one.
    pub(super) fn join(&mut self, next: &Self) {
        self.last_seq = next.last_seq;
        self.lines.push_str(&next.lines);
    }

    /// Reads a chunk from a row with the columns `first_seq`, `last_seq` and `body`.
    pub(super) fn read(row: &SqliteRow) -> Result<Self, Error> {
        let seq = |column| row.try_get::<i64, _>(column).map(i64::unsigned_abs);
        Self::unpack(seq("first_seq")?, seq("last_seq")?, row.try_get("body")?)
    }

    /// Decodes a body, and checks that it holds as many entries as the range says.
    pub(super) fn unpack(first_seq: u64, last_seq: u64, body: Vec<u8>) -> Result<Self, Error> {
        // The first journals were not compressed.
        let lines = if body.first() == Some(&b'{') { body } else { decompress(&body)? };
        let lines = String::from_utf8(lines).map_err(unreadable)?;
        let (held, expected) = (lines.lines().count() as u64, last_seq.saturating_sub(first_seq) + 1);
        if held != expected {
            return Err(unreadable(format!("it holds {held} entries where there should be {expected}")));
        }
        Ok(Self { first_seq, last_seq, lines })
    }

    /// Parses the entries after a sequence number.
    pub(crate) fn entries_after(&self, seq: u64) -> Result<Vec<Entry>, Error> {
        self.lines_after(seq).map(|line| serde_json::from_str(line).map_err(unreadable)).collect()
    }

    /// Returns the lines of the entries after a sequence number.
    pub(crate) fn lines_after(&self, seq: u64) -> impl Iterator<Item = &str> {
        let skipped = (seq + 1).saturating_sub(self.first_seq);
        self.lines.lines().skip(usize::try_from(skipped).unwrap_or(usize::MAX))
    }
}

/// Compresses chunks, with one set of buffers for all of them.
pub(super) struct Packer(Compressor<'static>);

impl Packer {
    /// Creates a compressor.
    pub(super) fn new() -> Result<Self, Error> {
        Compressor::new(LEVEL).map(Self).map_err(|error| Error::new(error.to_string()))
    }

    /// Returns a chunk's compressed body.
    pub(crate) fn pack(&mut self, chunk: &Chunk) -> Result<Vec<u8>, Error> {
        self.0.compress(chunk.lines.as_bytes()).map_err(|error| Error::new(error.to_string()))
    }
}

/// Entries of a feed, as the JSON lines that the journal stores.
#[derive(Debug, Clone)]
pub struct Lines {
    pub(super) chunk: Arc<Chunk>,
    /// Only the chunk's entries after this sequence number belong to these lines.
    pub(super) after: u64,
    /// Whether later entries were already stored when these were returned.
    pub(super) has_more: bool,
}

impl Lines {
    /// Returns each entry as a line of JSON.
    pub fn iter(&self) -> impl Iterator<Item = &str> {
        self.chunk.lines_after(self.after)
    }

    /// Returns the last entry's sequence number.
    pub fn last_seq(&self) -> u64 {
        self.chunk.last_seq
    }

    /// Whether later entries were already stored when these were returned.
    pub fn has_more(&self) -> bool {
        self.has_more
    }

    /// Parses the entries.
    ///
    /// # Errors
    /// When a line is not an entry.
    pub fn entries(&self) -> Result<Vec<Entry>, Error> {
        self.chunk.entries_after(self.after)
    }
}

fn decompress(body: &[u8]) -> Result<Vec<u8>, Error> {
    let capacity = Decompressor::upper_bound(body).unwrap_or(BODY_MAX).min(BODY_MAX);
    zstd::bulk::decompress(body, capacity).map_err(unreadable)
}

fn unreadable(why: impl std::fmt::Display) -> Error {
    Error::new(format!("a chunk of the journal cannot be read: {why}"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::recorder::Draft;
    use model::journal::event::Event;

    fn entry(seq: u64) -> Entry {
        let draft = Draft::of_run(seq, Event::Committed);
        Entry {
            seq,
            at_us: draft.at_us,
            wall_us: 0,
            actor: Some("buyer-1".into()),
            step: None,
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event: draft.event,
            sql: Vec::new(),
            raw: draft.raw,
        }
    }

    fn chunk(seqs: std::ops::RangeInclusive<u64>) -> Chunk {
        Chunk::of(&seqs.map(entry).collect::<Vec<_>>()).expect("is written").expect("is not empty")
    }

    fn pack(chunk: &Chunk) -> Vec<u8> {
        Packer::new().and_then(|mut packer| packer.pack(chunk)).expect("packs")
    }

    #[test]
    fn chunk_round_trips() {
        let mut whole = chunk(3..=400);
        whole.join(&chunk(401..=500));
        let body = pack(&whole);
        // Entries are repetitive, so they stay well below the journal's budget of 40 bytes each.
        assert!(body.len() < 498 * 40, "{} bytes", body.len());
        let unpacked = Chunk::unpack(3, 500, body).expect("unpacks");
        assert_eq!(unpacked, whole);
        assert_eq!(unpacked.entries_after(0).expect("reads"), (3..=500).map(entry).collect::<Vec<_>>());
    }

    #[test]
    fn lines_after_skips_earlier_entries() {
        let chunk = chunk(3..=9);
        for (after, left) in [(0, 7), (2, 7), (3, 6), (8, 1), (9, 0), (99, 0)] {
            assert_eq!(chunk.lines_after(after).count(), left, "after {after}");
        }
    }

    #[test]
    fn damaged_body_is_refused() {
        let body = pack(&chunk(1..=2));
        let cut = body[..body.len() / 2].to_vec();
        for (first, last, body) in [(1, 2, cut), (1, 3, body), (1, 2, b"garbage".to_vec())] {
            let error = Chunk::unpack(first, last, body).expect_err("it is refused");
            assert!(error.to_string().contains("cannot be read"), "{error}");
        }
    }
}
