//! Explains a counterexample in which a request arrives again after it was handled.
//!
//! The repeat is established as the cause by an experiment: the same starting state holds without it.

use check_report::exercise::is_crash;
use sql_check::{Cause, Report};

use super::file::{Block, StartingState};

/// A state without the repeats of one request, and the cause if that state holds.
pub(super) struct Experiment {
    pub state: StartingState,
    pub cause: Cause,
}

/// Proposes the experiment, if a request's copies ran one after the other. Copies that overlap may have raced.
pub(super) fn experiment(state: &StartingState, report: &Report) -> Option<Experiment> {
    let steps = &report.counterexample;
    if steps.last().is_some_and(is_crash) {
        return None;
    }
    let index = state.requests.iter().position(|request| request.copies > 1)?;
    let copies: Vec<String> = state.requests[index].sessions().collect();
    let own = steps.iter().filter(|step| step.line > 0 && copies.contains(&step.session));
    let mut turns: Vec<&str> = own.map(|step| step.session.as_str()).collect();
    turns.dedup();
    if turns.len() != copies.len() {
        return None;
    }
    let (last, others) = turns.split_last()?;
    // Copies can also be equal requests that all count, such as two purchases, so the sentence names no delivery.
    let sentence = format!(
        "{} and {last} each handled an equal request, one after the other. With only one of them, no invariant breaks here.",
        others.join(", ")
    );
    let mut state = state.clone();
    state.requests[index].copies = 1;
    if state.requests.len() + state.others.len() == 1 {
        // A script needs two sessions.
        state.others.push(Block { title: "idle".into(), sql: "select 1".into(), ..Block::default() });
    }
    // The experiment does not tell the repeat's statements apart, so none is marked.
    Some(Experiment { state, cause: Cause::new(sentence, Vec::new()) })
}
