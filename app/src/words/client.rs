//! Error messages for failed requests to the server.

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

/// The error for a request during server-side rendering.
pub const NO_BROWSER: &str = "no browser";

/// The same error, naming the request.
pub fn no_browser(for_what: &str) -> String {
    format!("no browser for {for_what}")
}
