//! Keeps the released names and types that newer ones have replaced.
//!
//! Each has a hidden re-export at its old path. No other code of ours uses them.

pub mod names;
#[deprecated(note = "use `lab::shop`")]
pub mod system;
pub(crate) mod tour;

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
