//! The words and laws that the server and the browser share.
//!
//! Nothing here knows a clock, a database, a socket or a task: a spec goes in, entries come by, a picture and a
//! verdict come out. The same code folds and judges on both sides of the wire.
//!
//! - [`spec`]: what a run is asked to do, checked against the [`catalog`].
//! - [`event`]: what a run writes down; [`canon`]: when two journals are the same.
//! - [`lesson`]: what a reader foretells of a run; [`challenge`]: what one may try to break or to keep whole.
//! - [`schedule`]: the names of choices, and how a journal gives its schedule back; [`hand`]: the user's own choices.
//! - [`matrix`]: a crash at every point of a run; [`explore`]: every order of its steps; [`sweep`]: under contention;
//!   [`what_if`]: once more, with trouble at one entry; `without`: what that has changed.
//! - [`dice`]: every draw by name, from one seed.
//! - [`checks`] and [`verdict`]: what is judged, from the journal alone; [`price`]: what it cost.
//! - [`story`]: what was promised, why it held or broke, what to try next; [`step`]: a step in plain words.
//! - [`fold`]: the picture; [`flow`]: what became of one order; [`tables`]: what the tables hold, and [`counters`] how some
//!   are made; [`wire`]: what travels to the browser.

pub mod canon;
pub mod catalog;
pub mod challenge;
pub mod checks;
pub mod counters;
pub mod dice;
pub mod event;
pub mod explore;
pub mod flow;
pub mod fold;
pub mod hand;
mod handed;
pub mod knobs;
pub mod lesson;
pub mod matrix;
pub mod names;
pub mod price;
pub mod proof;
pub mod query;
pub mod retry;
pub mod schedule;
pub mod spec;
pub mod step;
pub mod story;
pub mod sweep;
pub mod tables;
pub mod verdict;
pub mod what_if;
pub mod wire;
pub mod without;

/// A map ordered by key, under the name that earlier releases gave it.
pub mod sorted {
    /// A map ordered by key.
    pub type Sorted<K, V> = std::collections::BTreeMap<K, V>;

    /// Serializes the map as an object.
    ///
    /// # Errors
    /// When the serializer fails.
    pub fn as_object<S: serde::Serializer>(
        map: &Sorted<String, u64>,
        serializer: S,
    ) -> Result<S::Ok, S::Error> {
        serializer.collect_map(map)
    }
}
