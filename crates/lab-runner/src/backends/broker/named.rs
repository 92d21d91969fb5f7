//! Matches faults that target one message, such as the second event of order-7, on any broker.

use std::sync::atomic::{AtomicBool, Ordering};

use model::journal::event::Message;
use model::spec::{EVENT, FaultKind, InjectedFault, Spec};

/// The faults of a spec that name a message.
#[derive(Debug, Default)]
pub struct MessageFaults {
    asked: Vec<(InjectedFault, AtomicBool)>,
}

impl MessageFaults {
    /// Collects the faults of this spec that name a message.
    pub fn of(spec: &Spec) -> Self {
        let asked = spec.faults.iter().filter(|fault| fault.at.step == EVENT);
        Self { asked: asked.map(|fault| (fault.clone(), AtomicBool::new(false))).collect() }
    }

    /// Returns the fault of this kind that targets this message.
    pub fn asked(&self, kind: FaultKind, message: &Message) -> Option<&InjectedFault> {
        self.find(kind, message).map(|(fault, _)| fault)
    }

    /// Fires such a fault for this message. Returns false if there is none, or it has fired before.
    pub fn strikes(&self, kind: FaultKind, message: &Message) -> bool {
        self.find(kind, message).is_some_and(|(_, has_fired)| !has_fired.swap(true, Ordering::Relaxed))
    }

    /// Whether such a fault targets this message and has not fired yet.
    pub(crate) fn will_strike(&self, kind: FaultKind, message: &Message) -> bool {
        self.find(kind, message).is_some_and(|(_, has_fired)| !has_fired.load(Ordering::Relaxed))
    }

    fn find(&self, kind: FaultKind, message: &Message) -> Option<&(InjectedFault, AtomicBool)> {
        let matches =
            |(fault, _): &&(InjectedFault, AtomicBool)| fault.kind == kind && fault.at.names(message);
        self.asked.iter().find(matches)
    }
}
