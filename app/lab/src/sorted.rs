//! A map of a handful of things, in the order of their keys.
//!
//! The standard library's tree is compiled anew for each pair of types, and is large. So the page's program has a sorted list in
//! its place, which does the same for few keys; what may grow with a run is no case for this.

/// The map.
#[cfg(not(feature = "page"))]
pub type Sorted<K, V> = std::collections::BTreeMap<K, V>;

/// The map.
#[cfg(feature = "page")]
pub type Sorted<K, V> = litemap::LiteMap<K, V>;

/// Writes one as an object, an empty one too: the list would make an array of that.
///
/// # Errors
/// When the serializer has any.
pub fn as_object<S: serde::Serializer>(map: &Sorted<String, u64>, serializer: S) -> Result<S::Ok, S::Error> {
    serializer.collect_map(map.iter())
}
