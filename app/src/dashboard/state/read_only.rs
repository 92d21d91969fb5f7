//! Defines the signal that the parts of the state show to views.

use std::panic::Location;

use leptos::prelude::*;

use crate::dashboard::stage::change;

/// A signal that any view can read, and only the `state` module can write.
pub struct ReadOnly<T>(RwSignal<T>);

impl<T> Clone for ReadOnly<T> {
    fn clone(&self) -> Self {
        *self
    }
}

impl<T> Copy for ReadOnly<T> {}

impl<T: Send + Sync + 'static> ReadOnly<T> {
    pub(super) fn new(value: T) -> Self {
        Self(RwSignal::new(value))
    }

    pub(super) fn set(self, value: T) {
        self.0.set(value);
    }

    /// Sets the value only if it differs, so that nothing is redrawn needlessly.
    pub(super) fn change(self, value: T)
    where
        T: PartialEq,
    {
        change(self.0, value);
    }

    pub(super) fn update(self, edit: impl FnOnce(&mut T)) {
        self.0.update(edit);
    }

    pub(super) fn update_untracked(self, edit: impl FnOnce(&mut T)) {
        self.0.update_untracked(edit);
    }

    pub(super) fn notify(self) {
        self.0.notify();
    }
}

impl<T: Default + Send + Sync + 'static> Default for ReadOnly<T> {
    fn default() -> Self {
        Self(RwSignal::default())
    }
}

// From these three traits, leptos derives `get`, `with` and their untracked forms.

impl<T> DefinedAt for ReadOnly<T> {
    fn defined_at(&self) -> Option<&'static Location<'static>> {
        self.0.defined_at()
    }
}

impl<T: Send + Sync + 'static> Track for ReadOnly<T> {
    fn track(&self) {
        self.0.track();
    }
}

impl<T: Send + Sync + 'static> ReadUntracked for ReadOnly<T> {
    type Value = <RwSignal<T> as ReadUntracked>::Value;

    fn try_read_untracked(&self) -> Option<Self::Value> {
        self.0.try_read_untracked()
    }
}
