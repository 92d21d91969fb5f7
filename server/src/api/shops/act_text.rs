//! Writes the API's text about actions from the triggers' descriptions, at compile time.

use model::shop::{Action, Trigger};

/// A longer text does not compile.
const BYTES_MAX: usize = 1_024;

pub(super) const ACT_TEXT: &Text = &{
    let mut text = Text { bytes: [0; BYTES_MAX], length: 0 };
    let mut index = 0;
    while index < Action::KINDS.len() {
        text.add(if index == 0 { "`kind` is one of " } else { ", " }).add(Action::KINDS[index]);
        index += 1;
    }
    text.add(". A trigger places the orders that it needs. Some depend on a setting");
    let (mut triggers, mut separator) = (Trigger::ALL, ": ");
    while let [trigger, rest @ ..] = triggers {
        let mut needs = trigger.description().needs;
        while let [need, others @ ..] = needs {
            text.add(separator).add(trigger.name()).add(" on ").add(need.setting);
            (separator, needs) = (", ", others);
        }
        triggers = rest;
    }
    text.add(
        ". Without it, not-possible has `setting` and `value`. With hold, deliver and release you deliver an order's \
         events yourself; deliver returns when its event has been handled.",
    );
    text
};

/// A string that a constant can build.
pub(super) struct Text {
    bytes: [u8; BYTES_MAX],
    length: usize,
}

impl Text {
    const fn add(&mut self, part: &str) -> &mut Self {
        let (_, free) = self.bytes.split_at_mut(self.length);
        free.split_at_mut(part.len()).0.copy_from_slice(part.as_bytes());
        self.length += part.len();
        self
    }

    pub(super) const fn as_str(&self) -> &str {
        match str::from_utf8(self.bytes.split_at(self.length).0) {
            Ok(text) => text,
            Err(_) => panic!("only whole strings are added"),
        }
    }
}
