//! Builds the spec of a new run that starts with the steps of the displayed run.

use leptos::prelude::*;
use model::journal::choices;
use model::journal::event::{Entry, Event};
use model::journal::manual::OutageMove;
use model::journal::wire::RunState;
use model::search::matrix::with_crash;
use model::search::what_if::with_live_crashes;
use model::spec::schedule::{CHOICES_IN_ADDRESS_MAX, Choice, Schedule};
use model::spec::{Selector, Spec};

use super::Replay;
use crate::labs::panels::replay_bar;

/// The error if there is nothing to repeat.
const NO_RUN: &str = "There is no run to repeat. Press Run first.";

/// The change with which a manual run is restarted.
#[derive(Debug, Clone)]
pub enum Restart {
    /// Without its last step.
    WithoutLastMove {
        /// Whether a crash at that step is removed too.
        or_crash: bool,
    },
    /// With a crash before an actor's next step, such as `consumer-1/ack#1`.
    WithCrash(String),
    /// Without the crash that is set for an actor's next step.
    WithoutCrash(String),
}

impl Replay {
    /// The manual run that continues from the selected or shown entry. From the end, it replays all steps but the last.
    ///
    /// # Errors
    /// A sentence for the user, if there are too many steps for a URL.
    pub fn taken_over(&self) -> Result<Spec, &'static str> {
        let shown = untrack(|| self.moment());
        let mut choices =
            self.with_entries(|entries| choices::of_journal(&entries[..shown.min(entries.len())]));
        // After the last step nothing is left to choose, so the user gets that step.
        let all = self.with_entries(choices::of_journal).len();
        if choices.len() == all && self.state.get_untracked() == Some(RunState::Finished) {
            choices.truncate(all.saturating_sub(self.with_entries(unused_choices)));
            remove_last_step(&mut choices);
        }
        self.manual_spec(choices)
    }

    /// Returns the spec that repeats this manual run up to now, with one change.
    ///
    /// # Errors
    /// As [`Replay::taken_over`].
    pub fn played_anew(&self, restart: &Restart) -> Result<Spec, &'static str> {
        let mut choices = self.with_entries(choices::of_journal);
        let removed_crash = match restart {
            Restart::WithCrash(step_name) => return self.manual_spec_with_crash(step_name, choices),
            Restart::WithoutCrash(step_name) => Some(step_name.clone()),
            Restart::WithoutLastMove { or_crash } => {
                remove_last_step(&mut choices).filter(|_| *or_crash).map(|choice| choice.to_string())
            }
        };
        let mut spec = self.manual_spec(choices)?;
        spec.faults.retain(|crash| crash.name() != "crash" || Some(crash.at.to_string()) != removed_crash);
        Ok(spec)
    }

    fn manual_spec_with_crash(
        &self,
        step_name: &str,
        mut choices: Vec<Choice>,
    ) -> Result<Spec, &'static str> {
        let Ok(choice) = step_name.parse::<Choice>() else { return Err(NO_RUN) };
        choices.push(choice.clone());
        let Choice { actor, label, occurrence } = choice;
        let at = Selector { actor, step: label, nth: occurrence };
        self.manual_spec(choices).map(|spec| with_crash(&spec, &at))
    }

    fn manual_spec(&self, choices: Vec<Choice>) -> Result<Spec, &'static str> {
        if choices.len() > CHOICES_IN_ADDRESS_MAX {
            return Err(replay_bar::TOO_MANY_MOVES);
        }
        let spec = self.run.with_untracked(|run| run.as_ref().map(|run| run.spec.clone()));
        let spec = spec.ok_or(NO_RUN)?;
        let spec = self.with_entries(|entries| with_live_crashes(&spec, entries, &choices));
        Ok(Spec { schedule: Schedule::Manual { choices }, ..spec })
    }
}

/// Removes the last step. Ending an outage does not count, because the end of the list would end it again.
fn remove_last_step(choices: &mut Vec<Choice>) -> Option<Choice> {
    std::iter::from_fn(|| choices.pop())
        .find(|choice| !matches!(OutageMove::of(choice), Some(OutageMove::Lift(_))))
}

/// The number of recorded choices that were not reached before the run ended; they follow the last step.
fn unused_choices(entries: &[Entry]) -> usize {
    let behind = entries.iter().rev().take_while(|entry| entry.step.is_none());
    behind.filter(|entry| matches!(entry.event, Event::Departed { .. })).count()
}
