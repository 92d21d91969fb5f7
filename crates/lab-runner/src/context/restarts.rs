//! Tracks a process from start to crash, to detect crash loops.

use model::journal::event::{Event, Text};

/// This many processes in a row without progress are a crash loop.
const CRASH_LOOP_LIVES: u64 = 10;

/// The actor's current process, from its start to its crash.
#[derive(Debug, Default)]
pub(super) struct Life {
    /// The run time at which it started, in microseconds.
    pub since_us: u64,
    /// The number of steps that it has reached.
    pub steps: u64,
    /// Whether it has tried to publish, or has waited for more work.
    pub has_worked: bool,
    /// The number of processes in a row that crashed before they did any work.
    crashed_early: u64,
    /// The first event that it has published.
    first: Option<Text>,
    /// The first event of the last earlier process that published anything.
    previous_first: Text,
    /// The number of processes in a row that began with that event.
    same_first: u64,
}

impl Life {
    /// Notes the result of an attempt to publish.
    pub(crate) fn observe(&mut self, event: &Event) {
        self.has_worked = true;
        if let (None, Event::Published { message, .. }) = (&self.first, event) {
            self.first = Some(message.id.clone());
        }
    }

    /// Notes a crash. If it completes a crash loop, returns a sentence that says what repeats.
    pub(super) fn end(&mut self) -> Option<String> {
        if self.has_looped() {
            return None;
        }
        self.crashed_early = if std::mem::take(&mut self.has_worked) { 0 } else { self.crashed_early + 1 };
        let what = match self.first.take() {
            Some(first) => {
                self.same_first = if first == self.previous_first { self.same_first + 1 } else { 1 };
                self.previous_first = first;
                format!("began with {}", self.previous_first)
            }
            None => "died before it came to send anything".to_owned(),
        };
        self.has_looped().then(|| format!("In {CRASH_LOOP_LIVES} lives in a row it {what}."))
    }

    /// Whether there has been a crash loop.
    pub(crate) fn has_looped(&self) -> bool {
        self.same_first.max(self.crashed_early) >= CRASH_LOOP_LIVES
    }
}
