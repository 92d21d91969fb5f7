//! Texts for the dialog that lists the keyboard shortcuts.

/// The heading.
pub const TITLE: &str = "Keyboard shortcuts";
/// Closes the dialog.
pub const CLOSE: &str = "Close";
/// Enables the shortcuts that are a letter, a digit or a sign.
pub const LETTERS: &str = "Enable letter, digit and ? shortcuts";
/// Each key and its action.
pub const KEYS: [(&str, &str); 16] = [
    ("Enter or r", "Start a run (workbench)"),
    ("1 to 9", "Choose the next actor (manual mode)"),
    ("Space", "Play or pause"),
    ("Left, Right", "Previous or next entry; on the dashboard, sentence"),
    ("Shift and Left, Right", "Previous or next entry of the same actor"),
    ("Home, End", "First or last entry"),
    ("v", "Next conflict or violation"),
    ("m", "Switch the view: lanes, map, code"),
    ("p", "Presentation: large type, diagram and verdict only"),
    ("n, b", "Next or previous stop of a talk; after a vote, n shows the result"),
    ("Escape", "Leave the presentation, clear the selection"),
    ("1 to 7", "Press a trigger (dashboard)"),
    (
        "k, s, c, o, r, i, v",
        "Switch idempotency key, stock protection, compensation, outbox, partition by key, inbox, version check (dashboard)",
    ),
    ("f", "Fix and repeat (dashboard)"),
    ("/", "Search"),
    ("?", "This list"),
];
