//! Texts for the list of entries.

/// Over the list.
pub const TITLE: &str = "Entries";

/// The field that narrows it to one actor, and what leaves it whole.
pub const ACTOR: [&str; 2] = ["Actor", "All"];
/// The same for one kind of event.
pub const KIND: [&str; 2] = ["Event", "All"];
/// The field that picks an entry by its number.
pub const GO_TO: &str = "Go to entry";

/// Which of a long list are there; the last of them is `last`. One that is narrowed was searched up to an entry.
pub fn window(first: usize, last: usize, all: usize, searched: Option<usize>) -> String {
    match (searched, all) {
        (None, _) => format!("Entries {first} to {last} of {all}"),
        (Some(seq), 0) => format!("No match up to entry {seq}"),
        (Some(seq), _) => format!("{first} to {last} of {all} up to entry {seq}"),
    }
}
