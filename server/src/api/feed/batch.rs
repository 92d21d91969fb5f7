//! Collects journal entries into one websocket frame.

/// No frame is longer, in bytes, unless it holds a single entry that is: many clients refuse messages of more than a megabyte.
pub(super) const FRAME_BYTES_MAX: usize = 256 * 1024;
/// For a client that draws, the first frame has this much room, and each one after it as much more. A page does everything for
/// the first time then, its code is not optimised yet, and an unpaced run has the machine's cores.
const GROWTH_BYTES: usize = 8 * 1024;
/// What stands around the entries in a frame.
const HEAD: &str = r#"{"kind":"entries","entries":["#;
const TAIL: &str = "]}";

/// The frame that is being filled with entries as they stand in the journal.
#[derive(Debug, Default)]
pub(super) struct Batch {
    text: String,
    /// How much of [`FRAME_BYTES_MAX`] may not be used yet.
    withheld: usize,
}

impl Batch {
    /// Frames that begin small and grow.
    pub(super) fn growing() -> Self {
        Self { text: String::new(), withheld: FRAME_BYTES_MAX - GROWTH_BYTES }
    }

    /// Puts an entry in, which is a line of JSON.
    pub(super) fn push(&mut self, entry: &str) {
        self.text.push_str(if self.text.is_empty() { HEAD } else { "," });
        self.text.push_str(entry);
    }

    /// Whether nothing is in it.
    pub(super) fn is_empty(&self) -> bool {
        self.text.is_empty()
    }

    /// Whether there is room for this entry beside those that are in it.
    pub(super) fn takes(&self, entry: &str) -> bool {
        self.is_empty() || self.text.len() + 1 + entry.len() + TAIL.len() + self.withheld <= FRAME_BYTES_MAX
    }

    /// The finished frame; the next one begins.
    pub(super) fn take(&mut self) -> String {
        let mut text = std::mem::take(&mut self.text);
        self.withheld = self.withheld.saturating_sub(GROWTH_BYTES);
        text.push_str(TAIL);
        text
    }
}

#[cfg(test)]
mod tests {
    use lab::event::{Entry, Event};
    use lab::wire::Frame;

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
    fn a_batch_reads_back_as_a_frame() {
        let mut batch = Batch::default();
        let entries: Vec<Entry> = (1..=3).map(entry).collect();
        entries.iter().for_each(|entry| push(&mut batch, entry));
        assert_eq!(serde_json::from_str::<Frame>(&batch.take()).unwrap(), Frame::Entries { entries });
        assert!(batch.is_empty());
    }

    #[test]
    fn growing_batches_begin_small_and_stop_at_the_bound() {
        let (mut batch, written) = (Batch::growing(), "x".repeat(100));
        for turn in 1..40 {
            while batch.takes(&written) {
                batch.push(&written);
            }
            let room = (turn * GROWTH_BYTES).min(FRAME_BYTES_MAX);
            assert!((room - written.len()..=room).contains(&batch.take().len()), "{turn}");
        }
    }

    #[test]
    fn no_batch_is_longer_than_its_bound_unless_an_entry_is() {
        let mut batch = Batch::default();
        let written = serde_json::to_string(&entry(1)).unwrap();
        while batch.takes(&written) {
            batch.push(&written);
        }
        let length = batch.take().len();
        assert!((FRAME_BYTES_MAX - written.len()..=FRAME_BYTES_MAX).contains(&length), "{length}");
        assert!(batch.takes(&"x".repeat(FRAME_BYTES_MAX)), "a long one goes alone");
    }
}
