//! Decides whether a run is started, queued or refused.

use std::collections::HashMap;

use model::journal::wire::{RunState, RunSummary};
use model::spec::Spec;
use parking_lot::MutexGuard;
use tokio_util::sync::CancellationToken;

use super::LabRunner;
use super::slots::SlotRequest;
use crate::StartError;
use crate::journal::{FIRST_OPEN_MAX, RUNS_OPEN_MAX};
use crate::schedule::listener::{ControlReceiver, ManualControl};

/// The most bytes of JSON for the specs of all running and queued runs. Only a long recorded schedule is large. In
/// memory it takes six times as much, and twice that while its run is running.
const SPECS_BYTES_MAX: usize = 32 * 1024 * 1024;

/// A run's priority in the queue.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Priority {
    /// The run waits behind all earlier ones.
    InTurn,
    /// A teacher's run: if it would have to wait, it takes one of the reserved slots.
    First,
}

/// The handle of a running or queued run.
pub(super) struct ActiveRun {
    pub(super) cancel: CancellationToken,
    pub(super) manual: ManualControl,
    /// The slot that the run needs.
    turn: SlotRequest,
    /// The length of its spec, in bytes of JSON.
    spec_bytes: usize,
    /// Whether it is still waiting for its slot.
    waits: bool,
}

/// The handles that a run receives when it is admitted.
pub(super) struct Admitted {
    pub(super) cancel: CancellationToken,
    pub(super) listener: ControlReceiver,
}

impl LabRunner {
    /// Whether a run is running or queued.
    pub fn is_open(&self, id: &str) -> bool {
        self.lock_open().contains_key(id)
    }

    /// Adds its position in the queue to a queued run. Ids sort in the order in which runs were requested.
    pub(super) fn with_position(&self, run: RunSummary) -> RunSummary {
        if run.state != RunState::Queued {
            return run;
        }
        let open = self.lock_open();
        let queue = SlotRequest::of(&run.spec).queue;
        let before = open
            .iter()
            .filter(|(id, other)| other.waits && other.turn.queue == queue && id.as_str() < run.id.as_str());
        let position = Some(before.count() as u64 + 1);
        RunSummary { position, ..run }
    }

    /// Returns the slot that an admitted run needs.
    pub(super) fn turn_of(&self, run: &RunSummary) -> SlotRequest {
        self.lock_open().get(&run.id).map_or_else(|| SlotRequest::of(&run.spec), |open| open.turn)
    }

    /// Notes that a run has got its slot.
    pub(super) fn mark_started(&self, id: &str) {
        if let Some(open) = self.lock_open().get_mut(id) {
            open.waits = false;
        }
    }

    /// Admits a run. It is queued if no slot is left after those that are already waiting.
    pub(super) fn admit(
        &self,
        id: &str,
        spec: &Spec,
        rank: Priority,
    ) -> Result<(Admitted, RunState), StartError> {
        let spec_bytes = serde_json::to_string(spec).map_or(0, |json| json.len());
        let mut open = self.lock_open();
        if open.len() >= RUNS_OPEN_MAX + if rank == Priority::First { FIRST_OPEN_MAX } else { 0 } {
            let sentence = format!(
                "{} runs are active or queued, which is the limit; try again when one has finished.",
                open.len()
            );
            return Err(StartError::Full(sentence));
        }
        let all_bytes = spec_bytes + open.values().map(|other| other.spec_bytes).sum::<usize>();
        if all_bytes > SPECS_BYTES_MAX {
            let sentence = format!(
                "With this one the specs of all runs that go on or wait have {all_bytes} bytes, and {SPECS_BYTES_MAX} are the \
                 most that are taken; try again when one is over, or record fewer choices."
            );
            return Err(StartError::Full(sentence));
        }
        // A run that is admitted while the lab closes ends with it, too.
        let cancel = self.inner.closing.token().child_token();
        let (manual, listener) = ManualControl::new(self.inner.patience);
        let is_free = |turn: &SlotRequest| {
            let before = open.values().filter(|other| other.waits && other.turn.queue == turn.queue);
            let wanted = before.map(|other| other.turn.weight).sum::<u32>() + turn.weight;
            wanted as usize <= self.inner.turns.of(turn.queue).available_permits()
        };
        let ahead = (rank == Priority::First).then(|| SlotRequest::ahead(spec));
        let free = std::iter::once(SlotRequest::of(spec)).chain(ahead).find(is_free);
        let (turn, state) =
            free.map_or((SlotRequest::of(spec), RunState::Queued), |turn| (turn, RunState::Running));
        open.insert(
            id.to_owned(),
            ActiveRun { cancel: cancel.clone(), manual, turn, spec_bytes, waits: true },
        );
        Ok((Admitted { cancel, listener }, state))
    }

    pub(super) fn dismiss(&self, id: &str) {
        let open = self.lock_open().remove(id);
        if let Some(ActiveRun { manual, .. }) = open.filter(|open| open.manual.offer().is_some()) {
            self.inner.over.lock().keep(id, manual);
        }
    }

    pub(super) fn lock_open(&self) -> MutexGuard<'_, HashMap<String, ActiveRun>> {
        self.inner.open.lock()
    }
}

#[cfg(test)]
mod tests {
    use model::spec::schedule::{Choice, Schedule};

    use super::*;
    use crate::Config;

    #[tokio::test]
    async fn long_specs_are_refused_at_the_limit() {
        let data = tempfile::tempdir().expect("a temporary folder");
        let config = Config { data: data.path().to_owned(), ..Config::default() };
        let lab = LabRunner::open(config).await.expect("it opens");
        let short = Spec::read(&serde_json::json!({}), &lab.catalog()).expect("defaults are a spec");
        let actor = "x".repeat(SPECS_BYTES_MAX / 4);
        let choices = vec![Choice { actor, label: "read".into(), occurrence: 1 }];
        let long = Spec { schedule: Schedule::Recorded { choices }, ..short.clone() };
        for id in ["a", "b", "c"] {
            assert!(lab.admit(id, &long, Priority::InTurn).is_ok(), "{id}");
        }
        let Err(StartError::Full(refused)) = lab.admit("d", &long, Priority::InTurn) else {
            panic!("it was taken")
        };
        assert!(refused.contains("33554432"), "{refused}");
        assert!(lab.admit("e", &short, Priority::InTurn).is_ok(), "others are taken");
        lab.dismiss("a");
        assert!(lab.admit("d", &long, Priority::InTurn).is_ok(), "there is room again");
    }
}
