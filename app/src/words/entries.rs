//! Texts for the list of entries.

/// The heading.
pub const TITLE: &str = "Entries";

/// The label of the actor filter, and its default option.
pub const ACTOR: [&str; 2] = ["Actor", "All"];
/// The label of the event filter, and its default option.
pub const KIND: [&str; 2] = ["Event", "All"];
/// The field that selects an entry by its number.
pub const GO_TO: &str = "Go to entry";

/// The visible range of a long list. A filtered list was searched up to the entry `searched`.
pub fn window(first: usize, last: usize, all: usize, searched: Option<usize>) -> String {
    match (searched, all) {
        (None, _) => format!("Entries {first} to {last} of {all}"),
        (Some(seq), 0) => format!("No match up to entry {seq}"),
        (Some(seq), _) => format!("{first} to {last} of {all} up to entry {seq}"),
    }
}
