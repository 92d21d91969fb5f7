//! Collects journal entries into one websocket frame.

/// The maximum size of a frame, in bytes, unless a single entry is larger. Many clients reject messages over a
/// megabyte.
pub(super) const FRAME_BYTES_MAX: usize = 256 * 1024;
/// The size of the first growing frame, and how much each later one grows. At the start a browser is slow: it runs its
/// code for the first time, unoptimised, while an unpaced run uses all cores.
const GROWTH_BYTES: usize = 8 * 1024;
/// The JSON before and after the entries of a frame.
const HEAD: &str = r#"{"kind":"entries","entries":["#;
const TAIL: &str = "]}";

/// A frame that is being filled with lines of the journal.
#[derive(Debug, Default)]
pub(super) struct Batch {
    text: String,
    /// The part of [`FRAME_BYTES_MAX`] that may not be used yet.
    withheld: usize,
}

impl Batch {
    /// Returns a batch whose frames start small and grow.
    pub(super) fn growing() -> Self {
        Self { text: String::new(), withheld: FRAME_BYTES_MAX - GROWTH_BYTES }
    }

    /// Appends an entry, which is a line of JSON.
    pub(super) fn push(&mut self, entry: &str) {
        self.text.push_str(if self.text.is_empty() { HEAD } else { "," });
        self.text.push_str(entry);
    }

    /// Whether the frame has no entries.
    pub(super) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Whether this entry still fits into the frame.
    pub(super) fn has_room_for(&self, entry: &str) -> bool {
        self.is_empty() || self.text.len() + 1 + entry.len() + TAIL.len() + self.withheld <= FRAME_BYTES_MAX
    }

    /// Returns the finished frame and starts the next one.
    pub(super) fn take(&mut self) -> String {
        let mut text = std::mem::take(&mut self.text);
        self.withheld = self.withheld.saturating_sub(GROWTH_BYTES);
        text.push_str(TAIL);
        text
    }
}

#[cfg(test)]
mod tests {
    use model::journal::event::{Entry, Event};
    use model::journal::wire::Frame;

    use super::*;

    fn entry(seq: u64) -> Entry {
        let text = "a \"quoted\" word".into();
        Entry {
            seq,
            at_us: 0,
            wall_us: 0,
            actor: None,
            step: None,
            line: None,
            began_us: None,
            operation: None,
            attempt: None,
            causes: Vec::new(),
            event: Event::Note { text },
            sql: Vec::new(),
            raw: Default::default(),
        }
    }

    fn push(batch: &mut Batch, entry: &Entry) {
        batch.push(&serde_json::to_string(entry).unwrap());
    }

    #[test]
    fn batch_parses_as_a_frame() {
        let mut batch = Batch::default();
        let entries: Vec<Entry> = (1..=3).map(entry).collect();
        entries.iter().for_each(|entry| push(&mut batch, entry));
        assert_eq!(serde_json::from_str::<Frame>(&batch.take()).unwrap(), Frame::Entries { entries });
        assert!(batch.is_empty());
    }

    #[test]
    fn growing_frames_stop_at_the_limit() {
        let (mut batch, written) = (Batch::growing(), "x".repeat(100));
        for turn in 1..40 {
            while batch.has_room_for(&written) {
                batch.push(&written);
            }
            let room = (turn * GROWTH_BYTES).min(FRAME_BYTES_MAX);
            assert!((room - written.len()..=room).contains(&batch.take().len()), "{turn}");
        }
    }

    #[test]
    fn only_a_single_entry_may_exceed_the_limit() {
        let mut batch = Batch::default();
        let written = serde_json::to_string(&entry(1)).unwrap();
        while batch.has_room_for(&written) {
            batch.push(&written);
        }
        let length = batch.take().len();
        assert!((FRAME_BYTES_MAX - written.len()..=FRAME_BYTES_MAX).contains(&length), "{length}");
        assert!(batch.has_room_for(&"x".repeat(FRAME_BYTES_MAX)), "a long one goes alone");
    }
}
