//! Holds the texts about the recordings of questions and labs.

pub(crate) const RETRY: &str = "Try again";

pub(crate) fn recording(store: &str) -> String {
    format!("Recording this run on {store}\u{2026}")
}

pub(crate) fn failed(reason: &str) -> String {
    format!("This run could not be recorded. {reason}")
}

/// The caption of the picture that a lab opens on.
pub(crate) fn example(strategy: &str) -> String {
    format!("An example with \u{201c}{strategy}\u{201d}, not a run of your settings")
}
