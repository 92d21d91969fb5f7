//! Tracks a process from start to crash, to detect crash loops.

use lab::event::{Event, Text};

/// So many lives in a row without progress are a crash loop.
const CRASH_LOOP_LIVES: u64 = 10;

/// The process that is there now.
#[derive(Debug, Default)]
pub(super) struct Life {
    /// When it began, in microseconds of run time.
    pub since_us: u64,
    /// How many steps it has come to since.
    pub steps: u64,
    /// Whether it has tried to publish, or has waited for more to do.
    pub has_come_to_work: bool,
    /// How many in a row before it have not.
    too_short: u64,
    /// The first event that it has published.
    first: Option<Text>,
    /// The same of the last process before it that published anything.
    first_before: Text,
    /// How many in a row began with that event.
    alike: u64,
}

impl Life {
    /// Takes note of what came of an attempt to publish.
    pub fn see(&mut self, event: &Event) {
        self.has_come_to_work = true;
        if let (None, Event::Published { message, .. }) = (&self.first, event) {
            self.first = Some(message.id.clone());
        }
    }

    /// Ends it. If this is the life that makes a crash loop, the answer says in a sentence what repeats.
    pub fn end(&mut self) -> Option<String> {
        if self.has_looped() {
            return None;
        }
        self.too_short = if std::mem::take(&mut self.has_come_to_work) { 0 } else { self.too_short + 1 };
        let what = match self.first.take() {
            Some(first) => {
                self.alike = if first == self.first_before { self.alike + 1 } else { 1 };
                self.first_before = first;
                format!("began with {}", self.first_before)
            }
            None => "died before it came to send anything".to_owned(),
        };
        self.has_looped().then(|| format!("In {CRASH_LOOP_LIVES} lives in a row it {what}."))
    }

    /// Whether there has been a crash loop.
    pub fn has_looped(&self) -> bool {
        self.alike.max(self.too_short) >= CRASH_LOOP_LIVES
    }
}
