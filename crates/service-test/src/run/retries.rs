//! Detects retry loops that repeat a statement while another actor is paused, as when polling for a lock.
//!
//! After a few repeats, the search can either resume the paused actor or run the loop until it gives up. A
//! loop that exceeds our timeout might still give up later, so it makes the verdict inconclusive.

use std::collections::{BTreeMap, HashMap, HashSet};
use std::time::Duration;

use super::{Action, Choice, Halt, RunState};
use crate::file::Assumption;
use crate::limits::{CACHED_MAX, waits};
use crate::report::doubt::{Reason, Stall};
use crate::step::hash;
use crate::step::ids::{ActorId, ChannelId, ProcessId};

/// A statement counts as a retry loop once it repeats a result this many times more than in a serial run.
const LOOP_REPEATS: u32 = 3;
/// The number of steps after which a retry loop counts as endless.
const LOOP_STEPS_MAX: usize = 3_000;

/// The retry loop behaviour observed so far, cached across runs.
#[derive(Default)]
pub(super) struct KnownLoops {
    /// For each statement, by hash, how often it repeated one result at most in a run without concurrency.
    repeats_alone: HashMap<u64, u32>,
    /// Hashes of the statements whose retry loops exceeded our timeout.
    endless: HashSet<u64>,
    /// Hashes of the code paths that kept retrying in a deadlock until our timeout.
    pub(super) deadlocked: HashSet<u64>,
}

/// Counts an actor's identical query results since another actor last ran, to detect a retry loop.
#[derive(Default)]
struct Repeats {
    counts: HashMap<u64, u32>,
    is_looping: bool,
}

#[derive(Default)]
pub(super) struct Loops(BTreeMap<ActorId, Repeats>);

impl Loops {
    pub(crate) fn is_looping(&self, actor: ActorId) -> bool {
        self.0.get(&actor).is_some_and(|repeats| repeats.is_looping)
    }

    pub(super) fn reset(&mut self, actor: ActorId) {
        self.0.remove(&actor);
    }

    /// Counts the result of an operation that changed nothing, to detect a retry loop.
    pub(super) fn count(&mut self, state: &mut RunState, actor: ActorId, shape: u64, answer: u64) {
        let (is_alone, repeats) = (state.rivals(actor).is_empty(), self.0.entry(actor).or_default());
        let count = *repeats.counts.entry(hash((shape, answer))).and_modify(|count| *count += 1).or_insert(1);
        let known = &mut state.timing.loops.repeats_alone;
        if is_alone && !state.timing.is_warm && known.len() < CACHED_MAX {
            known.entry(shape).and_modify(|most| *most = count.max(*most)).or_insert(count);
        }
        let alone = known.get(&shape).copied().unwrap_or(0);
        // A new result ends a loop.
        repeats.is_looping = !is_alone && count > 1 && (repeats.is_looping || count >= alone + LOOP_REPEATS);
    }

    /// Returns the held operation that continues the actor's retry loop, or `None` if the loop has ended.
    pub(crate) fn next_repeat(&self, state: &RunState, actor: ActorId) -> Option<ChannelId> {
        let goes_on = self.is_looping(actor) && !state.record.is_aborted() && !state.has_response(actor);
        let is_repeat = |shape: u64| goes_on && state.record.shapes_of(actor).any(|earlier| earlier == shape);
        state.held_work(actor).into_iter().find(|(_, held)| is_repeat(held.shape)).map(|(channel, _)| channel)
    }
}

/// A snapshot of other actors' held operations and their processes, used to detect client timeouts.
pub(super) struct HeldWork(Vec<(ChannelId, ProcessId)>);

impl HeldWork {
    pub(crate) fn of_others(state: &RunState, is_other: impl Fn(ActorId) -> bool) -> Self {
        let held = state.actors().filter(|actor| is_other(*actor)).flat_map(|actor| state.held_work(actor));
        Self(held.filter_map(|(id, _)| Some((id, state.router().line(id)?.process))).collect())
    }

    pub(crate) fn has_timed_out(&self, state: &RunState) -> bool {
        self.0.iter().any(|(id, _)| state.router().line(*id).is_none())
    }

    /// Marks the run inconclusive if a client disconnected while the scheduler held its operation.
    pub(crate) fn excuse_timeouts(&self, state: &mut RunState) {
        for (id, process) in &self.0 {
            if state.router().line(*id).is_none() {
                let reason = Reason::HeldStepTimedOut { process: state.testbed.cast.title(*process) };
                let doubt = reason.at(state.testbed.cast.line_of(*process));
                state.record.add_excuses([doubt.clone()]);
                state.record.add_doubts([doubt]);
            }
        }
    }
}

/// Returns the move that runs an actor's retry loop, or `None` if other actors must move first.
pub(crate) fn loop_choice(
    state: &RunState,
    actor: ActorId,
    channel: ChannelId,
    can_yield: bool,
) -> Option<Choice> {
    let shape = state.router().operation(channel)?.shape;
    let never_gives_up = state.timing.loops.endless.contains(&shape)
        || state.testbed.file.assume.contains(&Assumption::NoTimeouts);
    let choice = Choice::durable(actor, Action::Repeat(channel), hash(("repeat", shape)));
    (!never_gives_up || !can_yield).then_some(choice)
}

pub(crate) fn is_endless(elapsed: Duration, steps: usize) -> bool {
    elapsed > waits::LOOP || steps > LOOP_STEPS_MAX
}

/// Records a retry loop as endless and restarts the search, or aborts the run if it was already known.
pub(crate) fn give_up_on_loop(state: &mut RunState, actor: ActorId, shape: u64) -> Result<(), Halt> {
    if !state.timing.loops.endless.insert(shape) {
        state.stall(actor, Stall::EndlessLoop);
        return Ok(());
    }
    let statement =
        state.record.steps().iter().rfind(|step| step.actor == actor).map(|step| step.body.outline());
    let reason = Reason::LoopNotEnded { statement: statement.unwrap_or_default() };
    state.timing.doubts.add(reason.at(state.line_of(actor)));
    Err(Halt::Learned)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;

    #[test]
    fn a_loop_needs_more_repeats_than_the_actor_makes_alone_and_ends_with_a_new_result() {
        with_run("", job_queue(0), async |run| {
            let mut loops = Loops::default();
            for _ in 0..5 {
                loops.count(&mut run.state, ANN, 1, 1);
            }
            loops.reset(ANN);
            play(run, &[BOB]).await;
            for _ in 0..5 + LOOP_REPEATS {
                assert!(!loops.is_looping(ANN));
                loops.count(&mut run.state, ANN, 1, 1);
            }
            assert!(loops.is_looping(ANN));
            loops.count(&mut run.state, ANN, 1, 2);
            assert!(!loops.is_looping(ANN));
        });
    }
}
