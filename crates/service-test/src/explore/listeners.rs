//! Detects Kafka rebalance listeners that change only in-memory state, such as a cache or a buffer.
//!
//! The search reassigns partitions without a rebalance, because one takes seconds. Before `holds`, each kind
//! of job that followed a takeover is replayed with real rebalances. If a step or value differs, the search
//! restarts with a real rebalance for every assignment.

use std::collections::{BTreeMap, BTreeSet};

use fake_brokers::Act;
use tracing::info;

use super::evaluator::RunEvaluator;
use super::schedule::Schedule;
use crate::limits::waits;
use crate::run::record::Record;
use crate::run::{Halt, Reading, Runner};
use crate::step::ids::{ActorId, LineNumber, StepId};
use crate::step::{Step, StepBody, hash};

/// The runs to replay with real Kafka rebalances, to see whether a rebalance listener changes the result.
#[derive(Default)]
pub(super) struct Trials(Vec<Trial>);

struct Trial {
    schedule: Schedule,
    consumers: Vec<ActorId>,
    cases: BTreeSet<Case>,
}

/// A situation that a rebalance listener could affect. `line` identifies the consumer in the test file.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
enum Case {
    /// A consumer lost its partitions but kept running.
    Loss { line: LineNumber },
    /// A job that ran after a partition takeover, identified by the hashes of its steps.
    Job { line: LineNumber, had_worked_before: bool, steps: BTreeSet<u64> },
}

impl Trials {
    pub(super) fn add(&mut self, record: &Record) {
        if record.silent_takeovers().is_empty() || record.is_aborted() {
            return;
        }
        let cases = cases_of(record);
        if cases.iter().any(|case| self.0.iter().all(|trial| !trial.cases.contains(case))) {
            let consumers = record.silent_takeovers().keys().copied().collect();
            self.0.push(Trial { schedule: Schedule::of(record), consumers, cases });
        }
    }

    /// Replays the saved runs with real Kafka rebalances, and restarts the search if a result changes.
    pub(super) async fn run(&mut self, evaluator: &mut RunEvaluator<'_>) -> Result<(), Halt> {
        while let Some(trial) = self.take_next() {
            info!(cases = trial.cases.len(), "a run is repeated with real rebalances");
            let first = evaluator.play(&trial.schedule).await?;
            evaluator.runner.world.testbed.wait_until(waits::CLOCK_TICK, |_| false).await?;
            let second = evaluator.play(&trial.schedule).await?;
            evaluator.warm_up().await?;
            let (rebalanced, _) =
                trial.schedule.play_with_rebalances(&mut evaluator.runner, Reading::Invariants).await?;
            if differs([&first.record, &second.record], &rebalanced) {
                activate_listeners(&mut evaluator.runner, trial.consumers)?;
            }
        }
        Ok(())
    }

    /// Removes and returns the run that covers the most rebalance situations not yet tested.
    fn take_next(&mut self) -> Option<Trial> {
        self.0.sort_by_key(|trial| trial.cases.len());
        let next = self.0.pop().filter(|trial| !trial.cases.is_empty())?;
        for other in &mut self.0 {
            other.cases.retain(|case| !next.cases.contains(case));
        }
        Some(next)
    }
}

fn steps_with(record: &Record, act: Act) -> impl Iterator<Item = &Step> {
    record.steps().iter().filter(move |step| step.broker().is_some_and(|own| own.act == act))
}

pub(crate) fn assigned_consumers(record: &Record) -> BTreeSet<ActorId> {
    steps_with(record, Act::Assign).map(|step| step.actor).collect()
}

fn cases_of(record: &Record) -> BTreeSet<Case> {
    let mut cases: BTreeSet<_> =
        steps_with(record, Act::Lose).map(|step| Case::Loss { line: step.line }).collect();
    for (&consumer, &first) in record.silent_takeovers() {
        let process = record.actors()[consumer].process;
        let had_worked_before = record.steps().iter().take(first.get()).any(|step| step.process == process);
        let mut jobs: BTreeMap<_, BTreeSet<u64>> = BTreeMap::new();
        for (index, step) in record.steps().iter_enumerated().skip(first.get()) {
            if step.actor == consumer {
                jobs.entry((step.line, step.attempt)).or_default().insert(kind_of_step(record, index));
            }
        }
        cases.extend(jobs.into_iter().map(|((line, _), steps)| Case::Job { line, had_worked_before, steps }));
    }
    cases
}

/// A hash that is the same for each message that takes the same path through a handler.
pub(super) fn kind_of_step(record: &Record, index: StepId) -> u64 {
    let shape = record.moves().get(record.move_of_step()[index]).map(|choice| choice.offered.shape);
    match &record.steps()[index].body {
        StepBody::Broker(step) => hash(step.act),
        StepBody::Statement(statement) => hash((shape, statement.row_count.map(|rows| rows > 0))),
        _ => hash(shape),
    }
}

/// The text that the processes sent in each step.
fn texts_of(record: &Record) -> Vec<String> {
    let text = |step: &Step| match &step.body {
        StepBody::Statement(statement) => format!("{:?} {}", statement.row_count, statement.sql),
        StepBody::Command(command) => command.text.clone(),
        StepBody::Broker(step) => {
            String::from_utf8_lossy(step.body.as_deref().unwrap_or_default()).into_owned()
        }
        StepBody::Call(call) | StepBody::ServiceCall(call) => {
            format!("{} {:?} {}", call.target, call.idempotency_key, call.body)
        }
        _ => String::new(),
    };
    record.steps().iter().map(text).collect()
}

/// Whether `text` differs from two control runs in a word on which they agree, ignoring random values.
fn has_other_value(controls: [&str; 2], text: &str) -> bool {
    const SEPARATORS: [char; 7] = [' ', '\n', ',', '\'', '"', '(', ')'];
    let [first, second] = controls.map(|control| control.split(SEPARATORS));
    let mut words = first.zip(second).zip(text.split(SEPARATORS));
    controls[0] == controls[1] && controls[0] != text
        || words.any(|((first, second), word)| first == second && first != word)
}

/// Whether a run with real rebalances differs from two runs of the same schedule without them.
fn differs(controls: [&Record; 2], rebalanced: &Record) -> bool {
    let is_alike = |control: &Record| {
        Schedule::of(control).entries == Schedule::of(rebalanced).entries
            && control.steps().len() == rebalanced.steps().len()
            && control.breaks_an_invariant() == rebalanced.breaks_an_invariant()
    };
    if rebalanced.is_aborted() || !controls.into_iter().all(is_alike) {
        return true;
    }
    let [first, second] = controls.map(texts_of);
    let mut texts = first.iter().zip(&second).zip(texts_of(rebalanced));
    texts.any(|((first, second), text)| has_other_value([first, second], &text))
}

/// Enables real rebalances for these consumers' groups, and restarts the search if that is a change.
pub(crate) fn activate_listeners(
    runner: &mut Runner<'_>,
    consumers: impl IntoIterator<Item = ActorId>,
) -> Result<(), Halt> {
    let world = &mut *runner.world;
    let mut is_new = false;
    for consumer in consumers {
        let process = world.cast.actors[consumer].process;
        is_new |= world.testbed.brokers.change(|broker| broker.activate_listeners(process.get()));
    }
    if !is_new {
        return Ok(());
    }
    info!("a rebalance changes what a consumer does");
    runner.timing.forget();
    Err(Halt::Learned)
}

#[cfg(test)]
mod tests {
    use super::has_other_value;

    #[test]
    fn only_a_value_on_which_the_controls_agree_counts() {
        let controls = ["values ('12:00:01', 'm1-7')", "values ('12:00:02', 'm1-7')"];
        assert!(!has_other_value(controls, "values ('12:01:09', 'm1-7')"));
        assert!(has_other_value(controls, "values ('12:01:09', 'm1-9')"));
        assert!(has_other_value(["SADD seen a", "SADD seen a"], "SADD seen a b"));
    }
}
