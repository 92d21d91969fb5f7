//! The dialog that lists the keys.

use super::still;

/// Over it.
pub const TITLE: &str = "Keys";
/// Closes it.
pub const CLOSE: &str = "Close";
/// Switches off all keys that are a letter, a digit or a sign.
pub const LETTERS: &str = still("Letter keys, with digits and ?");
/// Each key, and what it does.
pub const KEYS: [(&str, &str); 12] = [
    ("Enter or r", still("Start a run (workbench)")),
    ("1 to 9", still("Choose who moves next, in a run by hand")),
    ("Space", still("Play or pause")),
    ("Left, Right", still("One entry back, one entry on")),
    ("Shift and Left, Right", still("To the entry before, after it of the same actor")),
    ("Home, End", still("To the first, to the last entry")),
    ("v", still("To the next conflict or violation")),
    ("m", still("Lanes, map, both, code, SQL, or flow")),
    ("p", still("Presentation: large type, stage and verdict only")),
    ("n, b", still("To the next, to the previous stop of a talk; after a vote, n shows who was right")),
    ("Escape", still("Leave the presentation, drop the selection")),
    ("?", still("This list")),
];
