//! Loops that repeat a statement while another actor is paused, as when they poll for a lock.
//!
//! After a few repeats there are two moves: the paused actor goes on, or the loop runs until it gives up. A loop that
//! outlasts our wait may still give up later, so it leaves a doubt.

use std::collections::HashMap;

use tokio::time::Instant;

use super::{Action, Choice, Halt, Run};
use crate::file::Assumption;
use crate::limits::CACHED_MAX;
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::{ActorId, hash};
use crate::transport::{ChannelId, Operation};

/// An actor loops when it has the same result this many times more than it has alone.
const LOOP_REPEATS: u32 = 3;
/// How many steps a loop may take.
const LOOP_STEPS_MAX: usize = 3_000;

/// How often an actor has had each result since another actor moved.
#[derive(Default)]
pub struct Repeats {
    counts: HashMap<u64, u32>,
    pub is_looping: bool,
}

impl Run<'_> {
    pub(super) fn count_repeat(
        &mut self,
        actor: ActorId,
        operation: Operation,
        answer: u64,
        step: usize,
        has_effect: bool,
    ) {
        let is_alone = !(0..self.actors.len()).any(|other| other != actor && self.is_under_way(other));
        let has_written =
            self.record.steps[step].statement().is_some_and(|statement| !statement.changes.is_empty());
        let repeats = &mut self.actors[actor].repeats;
        if has_effect {
            *repeats = Repeats::default();
        }
        if has_effect || has_written {
            return;
        }
        let count = *repeats
            .counts
            .entry(hash((operation.shape, answer)))
            .and_modify(|count| *count += 1)
            .or_insert(1);
        let known = &mut self.timing.repeats_alone;
        if is_alone && !self.timing.is_warm && known.len() < CACHED_MAX {
            known.entry(operation.shape).and_modify(|most| *most = count.max(*most)).or_insert(count);
        }
        let alone = known.get(&operation.shape).copied().unwrap_or(0);
        // A new result ends a loop.
        repeats.is_looping = !is_alone && count > 1 && (repeats.is_looping || count >= alone + LOOP_REPEATS);
    }

    /// The move of an actor that loops. None if it should wait for the others.
    pub(super) fn loop_choice(
        &self,
        actor: ActorId,
        channel: ChannelId,
        has_other_moves: bool,
    ) -> Option<Choice> {
        let shape = self.rig.router().operation(channel)?.shape;
        let never_gives_up = self.timing.endless_loops.contains(&shape)
            || self.rig.file.assume.contains(&Assumption::NoTimeouts);
        if never_gives_up && has_other_moves {
            return None;
        }
        let mut choice = Choice::step(actor, Action::Repeat(channel), hash(("repeat", shape)));
        choice.offered.is_durable = true;
        Some(choice)
    }

    pub(super) async fn repeat_until_it_changes(
        &mut self,
        actor: ActorId,
        channel: ChannelId,
    ) -> Result<(), Halt> {
        let (began, first_step) = (Instant::now(), self.record.steps.len());
        let shape = self.rig.router().operation(channel).map_or(0, |operation| operation.shape);
        while self.actors[actor].repeats.is_looping
            && self.record.abort.is_none()
            && !self.has_response(actor)
        {
            // What follows the loop is a move of its own.
            let is_repeat = |operation: &Operation| {
                self.record.shapes_of(actor).any(|earlier| earlier == operation.shape)
            };
            let Some((next, _)) =
                self.held_work(actor).into_iter().find(|(_, operation)| is_repeat(operation))
            else {
                break;
            };
            if began.elapsed() > waits::LOOP || self.record.steps.len() - first_step > LOOP_STEPS_MAX {
                return self.give_up_on_loop(actor, shape);
            }
            let cause = self.record.steps.len();
            self.start(actor, next).await;
            self.collect(cause).await?;
        }
        self.actors[actor].repeats = Repeats::default();
        Ok(())
    }

    fn give_up_on_loop(&mut self, actor: ActorId, shape: u64) -> Result<(), Halt> {
        if !self.timing.endless_loops.insert(shape) {
            self.stall(actor, Stall::EndlessLoop);
            return Ok(());
        }
        let statement =
            self.record.steps.iter().rfind(|step| step.actor == actor).map(|step| step.body.outline());
        let reason = Reason::LoopNotEnded { statement: statement.unwrap_or_default() };
        self.timing.doubts.add(reason.at(self.line_of(actor)));
        Err(Halt::Learned)
    }
}
