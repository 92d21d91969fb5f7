//! Matches faults that target one message, such as the second event of order-7, on any broker.

use std::sync::atomic::{AtomicBool, Ordering};

use lab::event::Message;
use lab::spec::{EVENT, Hardship, HardshipKind, Spec};

/// The faults of a spec that name a message.
#[derive(Debug, Default)]
pub struct Named {
    asked: Vec<(Hardship, AtomicBool)>,
}

impl Named {
    /// Those of this spec.
    pub fn of(spec: &Spec) -> Self {
        let asked = spec.hardships.iter().filter(|hardship| hardship.at.step == EVENT);
        Self { asked: asked.map(|hardship| (hardship.clone(), AtomicBool::new(false))).collect() }
    }

    /// The fault of a kind that is asked for this message.
    pub fn asked(&self, kind: HardshipKind, message: &Message) -> Option<&Hardship> {
        self.find(kind, message).map(|(hardship, _)| hardship)
    }

    /// Whether such a fault strikes this message now: each strikes once.
    pub fn strikes(&self, kind: HardshipKind, message: &Message) -> bool {
        self.find(kind, message).is_some_and(|(_, struck)| !struck.swap(true, Ordering::Relaxed))
    }

    /// Whether such a fault is still to strike this message.
    pub fn will_strike(&self, kind: HardshipKind, message: &Message) -> bool {
        self.find(kind, message).is_some_and(|(_, struck)| !struck.load(Ordering::Relaxed))
    }

    fn find(&self, kind: HardshipKind, message: &Message) -> Option<&(Hardship, AtomicBool)> {
        let is_it =
            |(hardship, _): &&(Hardship, AtomicBool)| hardship.kind == kind && hardship.at.names(message);
        self.asked.iter().find(is_it)
    }
}
