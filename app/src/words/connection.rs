//! Texts for the connection status.

/// Shown until the server responds.
pub const CONNECTING: &str = "Connecting";
/// Shown while the entries of a finished run load.
pub const RECEIVING: &str = "Receiving";
/// Shown while a run is in progress.
pub const LIVE: &str = "Running";
/// Shown while the run is queued.
pub const WAITS: &str = "Queued";
/// Shown in manual mode while the run waits for the user.
pub const YOUR_MOVE: &str = "Choose the next step";
/// Shown while a live run is paused.
pub const PAUSED_BRIEFLY: &str = "Paused";
/// Shown while a scheduled run is paused.
pub const PAUSED: &str = "Paused: every actor waits before its next step, and the clock is stopped";

/// The banner while the page reconnects.
pub fn lost(last_seq: u64) -> String {
    format!("Connection lost. Reconnecting from entry {}. No entries are lost.", last_seq + 1)
}

/// The banner after the last attempt to reconnect.
pub const GIVEN_UP: &str = "Connection lost. Reload the page to try again; no entries are lost.";
/// The banner if the page cannot parse the server's messages.
pub const OTHER_VERSION: &str = "This page and the server have different versions. Reload the page; if that does not help, restart the server.";
/// The banner if the run was deleted while it loaded.
pub const FORGOTTEN: &str = "The run was deleted from the server. Only the entries shown here remain.";
/// The status of an interrupted run.
pub fn cut(reason: &str) -> String {
    // The reason is an entry too, so it is missing if entries could not be written.
    let unkept = "its entries could not be saved; the server\u{2019}s disk may be full";
    let reason = if reason.is_empty() { unkept } else { reason.trim_end_matches('.') };
    format!("Interrupted: {reason}. All earlier entries are shown.")
}
/// The status of an interrupted run that is only partly loaded.
pub const CUT_LATER: &str = "Interrupted: the last entries give the reason.";
/// The status of a fully loaded run.
pub const OVER: &str = "All entries are loaded.";

/// Shown if only the start of a run is loaded.
pub fn part(held: usize, all: u64) -> String {
    format!("The first {held} of {all} entries are loaded. The verdict covers all of them.")
}
/// Loads the next entries.
pub const MORE: &str = "Load more";

/// The status of a run that has a verdict.
pub fn judged(verdict: &str) -> String {
    format!("{verdict}.")
}
/// Shown instead of [`YOUR_MOVE`] on a screen that follows the presenter.
pub const PRESENTER_MOVES: &str = "Waiting for the presenter";
