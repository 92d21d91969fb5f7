//! Special runs with fixed schedules, each of which validates an assumption of the search.

use typed_index_collections::{TiSlice, TiVec};

use super::deliveries::await_commit_timer;
use super::sampling::taken_rows;
use super::workers::rounds_of;
use super::{Action, Choice, Halt, Run, RunState, ending};
use crate::limits::JOBS_MAX;
use crate::limits::waits::AUTO_COMMIT;
use crate::report::doubt::{Doubt, Reason, Stall};
use crate::step::ids::{ActorId, ProcessId};
use crate::step::{Step, StepBody};
use crate::transport::brokers::commit_key;
use crate::world::Testbed;

impl Run<'_> {
    /// Forces each worker to poll, and marks the run inconclusive if one finds work that dry runs missed.
    pub(crate) async fn check_trials(&mut self) -> Result<(), Halt> {
        if self.state.record.endless().is_some() || self.workers.stranded_worker(&self.state).is_some() {
            return Ok(());
        }
        for actor in self.state.testbed.cast.workers() {
            for round in rounds_of(&self.state, actor) {
                let known = self.state.round(round);
                if known.is_periodic || !known.heartbeats.is_empty() {
                    continue;
                }
                let first = self.state.record.steps().next_key();
                self.workers.begin_forced_poll(actor);
                self.take(Choice::step(actor, Action::Poll(round), 0)).await?;
                self.complete().await?;
                let was_failing = self.workers.end_forced_poll(actor);
                let has_worked = |step: &Step| match &step.body {
                    StepBody::Statement(statement) => !statement.changes.is_empty(),
                    body => body.is_outgoing(),
                };
                if self.state.record.steps()[first..].iter().any(has_worked) && !was_failing {
                    let poll = self.state.round(round).text.clone();
                    self.state.doubt(actor, Reason::PollFoundMore { poll });
                } else {
                    let RunState { testbed, record, .. } = &mut self.state;
                    let mut polls = record.steps()[first..].iter().filter_map(Step::statement);
                    if polls.any(|poll| taken_rows(testbed, poll).is_some()) {
                        record.note_ignored_row();
                    }
                    self.state.record.truncate(first);
                }
            }
        }
        Ok(())
    }

    /// Lets only `worker` move, to see whether its repeated job ever ends, and then restarts the search. The
    /// search would find that out too, but with one more run for each repeat.
    pub(super) async fn probe_repeats(&mut self, worker: ActorId) -> Result<(), Halt> {
        let (is_baseline, first) = (!self.state.timing.is_warm, self.state.record.moves().next_key());
        let class = self.state.class_of(worker);
        while !self.workers.learn_endless_jobs(&mut self.state) {
            let (choices, _) = self.offer().await?;
            let is_alone = choices.iter().all(|choice| self.state.class_of(choice.actor()) == class);
            if is_baseline && is_alone && self.state.testbed.is_about_to_give_up() {
                // The polls are too slow to reach the limit on jobs, and the loop would get no trace.
                self.state.testbed.fallback.has_endless_jobs = true;
                self.state.stall(worker, Stall::EndlessRetries);
                return Ok(());
            }
            let own = choices.into_iter().find(|choice| choice.actor() == worker && !choice.is_fault());
            self.take(own.ok_or(Halt::Learned)?).await?;
        }
        // Later runs have only a few repeats, so this one must show whether many of them do harm.
        Box::pin(self.complete()).await?;
        let is_own = |choice: &Choice| {
            self.state.class_of(choice.actor()) == class && choice.action != Action::PassTime
        };
        let was_alone = self.state.record.moves()[first..].iter().all(is_own);
        if is_baseline && was_alone && self.state.record.endless().is_some() {
            // A restart would only make this run again.
            return Ok(());
        }
        if let Some(doubt) = self.judge_repeats(worker, JOBS_MAX).await? {
            self.state.timing.endless_jobs.doubts.add(doubt);
        }
        Err(Halt::Learned)
    }

    /// Returns a doubt if an invariant is false after this completed run, in which `worker` repeated a job.
    pub(super) async fn judge_repeats(&mut self, worker: ActorId, times: u32) -> Result<Option<Doubt>, Halt> {
        if self.state.record.is_aborted() || self.workers.stranded_worker(&self.state).is_some() {
            return Ok(None);
        }
        let state = &mut self.state;
        ending::judge(state, &self.leases, &self.clock).await?;
        let Some(broken) = state.record.invariants().iter().find(|result| !result.holds()) else {
            return Ok(None);
        };
        let title = state.testbed.cast.title(state.process_of(worker));
        let reason = Reason::BrokenByRepeats { worker: title, invariant: broken.name.clone(), times };
        Ok(Some(reason.at(state.line_of(worker))))
    }

    /// Detects Kafka auto-commit: runs serially, pausing each consumer's first handler for a full commit
    /// interval to see whether the unfinished record's offset is committed.
    pub(crate) async fn watch_for_auto_commits(&mut self) -> Result<(), Halt> {
        let (mut plan, mut watched) = (schedule_search::Plan::serial(), Vec::new());
        loop {
            let (choices, offer) = self.offer().await?;
            let Some(choice) = plan.choose(&offer).map(|index| choices[index]) else { return Ok(()) };
            let process = self.state.process_of(choice.actor());
            let is_open = |testbed: &Testbed| {
                testbed.brokers.ask(|broker| broker.has_uncommitted_record(process.get()))
            };
            let is_work =
                |channel| self.state.router().operation(channel).is_some_and(|held| held.key != commit_key());
            let kind = self.state.testbed.cast.first_twin(process);
            let is_paused = matches!(choice.action, Action::Release(channel) if is_work(channel));
            if is_paused && is_open(self.state.testbed) && !watched.contains(&kind) {
                watched.push(kind);
                let has_fired = |testbed: &Testbed| !is_open(testbed) || testbed.router().surprise.is_some();
                self.state.testbed.wait_until(AUTO_COMMIT, has_fired).await?;
                self.waiter.check_for_surprise(&mut self.state)?;
            }
            let is_silent = self.state.testbed.brokers.ask(|broker| broker.group_without_commits().is_some());
            if choice.action == Action::AutoCommit && is_silent {
                // The consumer's first job may have left its timer nothing to commit.
                await_commit_timer(&mut self.state, choice.actor()).await?;
                self.waiter.check_for_surprise(&mut self.state)?;
            }
            self.take(choice).await?;
        }
    }

    /// Completes the run as a *flood*: one process gets all the messages it can take, and its handlers
    /// alternate. This exposes state shared between handlers, which the search misses because it spreads
    /// messages over processes. Requires `Variation::floods_consumers`.
    pub(crate) async fn flood(&mut self) -> Result<(), Halt> {
        let processes: TiVec<_, _> = self.state.record.actors().iter().map(|actor| actor.process).collect();
        let mut last = None;
        self.follow(|choices, _| {
            let index = next_in_turn(choices, last, &processes)?;
            last = Some(choices[index].actor());
            Some(index)
        })
        .await
    }
}

/// Picks a move that maximizes overlap in one process: start new work first, else resume the oldest step.
fn next_in_turn(
    choices: &[Choice],
    last: Option<ActorId>,
    processes: &TiSlice<ActorId, ProcessId>,
) -> Option<usize> {
    let steps = || (0..choices.len()).filter(|index| !choices[*index].is_fault());
    let is_near =
        |index: &usize| last.is_none_or(|last| processes[last] == processes[choices[*index].actor()]);
    let near = || steps().filter(is_near);
    let is_release = |index: &usize| matches!(choices[*index].action, Action::Release(_));
    let forced = steps().find(|index| choices[*index].offered.is_forced);
    let batch = steps().find(|index| matches!(choices[*index].action, Action::DeliverBatch(..)));
    let start = near().find(|index| matches!(choices[*index].action, Action::Deliver(_) | Action::Send));
    let other = near().filter(is_release).find(|index| Some(choices[*index].actor()) != last);
    // An actor's steps are offered with the newest first.
    let oldest = near().rfind(is_release);
    forced.or(batch).or(start).or(other).or(oldest).or(steps().next())
}
