//! One life of an actor's process, from its start to its crash, and whether it only repeats those before it.

use lab::event::{Event, Text};

/// So many lives in a row that send the same event first are a crash loop.
pub(super) const CRASH_LOOP_LIVES: u64 = 10;

/// The process that is there now.
#[derive(Debug, Default)]
pub(super) struct Life {
    /// When it began, in microseconds of run time.
    pub since_us: u64,
    /// How many steps it has come to since.
    pub steps: u64,
    /// The first event that it has published.
    first: Option<Text>,
    /// The same of the last process before it that published anything.
    first_before: Text,
    /// How many in a row began with that event.
    alike: u64,
}

impl Life {
    /// Takes note of what a step did.
    pub fn see(&mut self, event: &Event) {
        if let (None, Event::Published { message, .. }) = (&self.first, event) {
            self.first = Some(message.id.clone());
        }
    }

    /// Ends it. Answers with the event that is sent again and again if this is the life that makes a crash loop of it.
    pub fn end(&mut self) -> Option<Text> {
        let first = self.first.take().filter(|_| !self.has_looped())?;
        self.alike = if first == self.first_before { self.alike + 1 } else { 1 };
        self.first_before = first.clone();
        self.has_looped().then_some(first)
    }

    /// Whether there has been a crash loop.
    pub fn has_looped(&self) -> bool {
        self.alike >= CRASH_LOOP_LIVES
    }
}
