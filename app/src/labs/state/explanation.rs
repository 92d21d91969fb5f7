//! Splits the server-rendered explanation of a run into its parts.

use leptos::prelude::*;

use super::replay::Replay;
use crate::labs::story::Reasons;

/// The attribute that holds the entry number of a reference in the explanation.
pub const SEQ: &str = "data-seq";
/// Separates the parts of the explanation: first sentence, full text, suggested runs, invariants that held by chance,
/// the reasons of its story, and each violated invariant's name and cause.
pub const BREAK: &str = "<!--all-->";

/// One part of the explanation (tracked).
pub fn part(replay: Replay, index: usize) -> Option<String> {
    replay.explanation.with(|explanation| explanation.as_ref()?.split(BREAK).nth(index).map(str::to_owned))
}

/// The cause, the fix and the caveats of the run's story, once the explanation has arrived (tracked).
pub fn reasons(replay: Replay) -> Option<Reasons> {
    serde_json::from_str(&part(replay, 4)?).ok()
}

/// The entries that the first sentence cites (tracked).
pub fn cited_in_headline(replay: Replay) -> Vec<u64> {
    let first = part(replay, 0).unwrap_or_default();
    first.split(SEQ).skip(1).filter_map(|rest| rest.split('"').nth(1)?.parse().ok()).collect()
}
