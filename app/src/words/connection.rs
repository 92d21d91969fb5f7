//! Texts for the connection status.

/// Before the first answer.
pub const CONNECTING: &str = "Connecting";
/// While entries come of a run that is over.
pub const RECEIVING: &str = "Receiving";
/// While entries come of a run that goes on.
pub const LIVE: &str = "Running";
/// While it has not begun.
pub const WAITS: &str = "Waiting for its turn";
/// While it waits for a hand to choose.
pub const YOUR_MOVE: &str = "Your move";
/// While a live run stands still.
pub const PAUSED_BRIEFLY: &str = "Paused";
/// While a scheduled one does.
pub const PAUSED: &str = "Paused: everybody waits before the next step, and the run\u{2019}s clock stands";

/// The banner of a lost connection.
pub fn lost(last_seq: u64) -> String {
    format!("Connection lost. Trying again from entry {}. Nothing is missed.", last_seq + 1)
}

/// When nobody tries any more.
pub const GIVEN_UP: &str = "Connection lost. Reload the page to try again; nothing is missed.";
/// When the server says what the page cannot read.
pub const OTHER_VERSION: &str = "This page and its server are of different versions. Reload the page; if that does not help, start the server again.";
/// When the run was deleted before all of it was here.
pub const FORGOTTEN: &str = "The run was forgotten meanwhile. Its entries up to here are all that is left.";
/// When a run that was cut off is here.
pub fn cut(reason: &str) -> String {
    // Why is an entry like the others.
    let unkept = "its entries could not be kept; the server\u{2019}s disk may be full";
    let reason = if reason.is_empty() { unkept } else { reason.trim_end_matches('.') };
    format!("Cut off: {reason}. All entries up to there are here.")
}
/// The same where only its beginning is here.
pub const CUT_LATER: &str = "Cut off: its last entries say why.";
/// When a run is here.
pub const OVER: &str = "All entries are here.";

/// When a run is longer than what the page holds of it.
pub fn part(held: usize, all: u64) -> String {
    format!("The first {held} of {all} entries are here. The verdict is about all of them.")
}
/// Asks for the next entries.
pub const MORE: &str = "Load more";

/// When a run is here with its verdict: that is what the reader waits for.
pub fn judged(verdict: &str) -> String {
    format!("{verdict}.")
}
