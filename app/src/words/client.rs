//! Error messages for failed requests to the server.

/// The notice while a request waits for PostgreSQL.
#[cfg(feature = "hydrate")]
pub(crate) const POSTGRES_STARTING: &str =
    "Starting PostgreSQL. This takes a few seconds, and only happens once.";

/// The title of a network error.
pub const NO_ANSWER: &str = "The server did not answer";

/// A network error with its cause.
pub fn no_answer(why: &str) -> String {
    let why = if why.is_empty() { String::new() } else { format!(" ({why})") };
    format!("The server did not answer{why}. Is it still running?")
}

/// An error response without a body.
pub fn status(status: u16) -> String {
    format!("status {status}")
}

/// The error of the dashboard and the playground when there is no response.
pub const UNREACHABLE: &str = "The server does not answer.";

/// The error for a response that this page cannot parse.
pub const OTHER_VERSION: &str = "The server runs another version than this page. Reload the page.";

/// The error of the dashboard and the playground for a response without a problem document.
pub fn unexpected_status(status: u16) -> String {
    format!("The server answered with status {status}.")
}
