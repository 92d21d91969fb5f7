//! Runs in a fixed order of their own, each of which checks an assumption of the search. They only make ordinary moves.

use super::sampling::taken_rows;
use super::workers::rounds_of;
use super::{Action, Choice, Halt, Run, Scene};
use crate::limits::waits::AUTO_COMMIT;
use crate::report::doubt::Reason;
use crate::step::{ActorId, Step, StepBody};
use crate::transport::brokers::commit_key;
use crate::world::Rig;

impl Run<'_> {
    /// Lets every worker poll although its trial finds nothing, and doubts the trials if one then works.
    pub async fn check_trials(&mut self) -> Result<(), Halt> {
        for actor in self.scene.rig.cast.workers() {
            for round in rounds_of(&self.scene, actor) {
                let known = self.scene.round(round);
                if known.is_periodic || !known.heartbeats.is_empty() {
                    continue;
                }
                let first = self.scene.record.steps().len();
                self.workers.begin_forced_poll(actor);
                self.take(Choice::step(actor, Action::Poll(round), 0)).await?;
                self.complete().await?;
                let was_failing = self.workers.end_forced_poll(actor);
                let has_worked = |step: &Step| match &step.body {
                    StepBody::Statement(statement) => !statement.changes.is_empty(),
                    body => body.is_outgoing(),
                };
                if self.scene.record.steps()[first..].iter().any(has_worked) && !was_failing {
                    let poll = self.scene.round(round).text.clone();
                    self.scene.doubt(actor, Reason::PollFoundMore { poll });
                } else {
                    let Scene { rig, record, .. } = &mut self.scene;
                    let mut polls = record.steps()[first..].iter().filter_map(Step::statement);
                    if polls.any(|poll| taken_rows(rig, poll).is_some()) {
                        record.note_ignored_row();
                    }
                    self.scene.record.truncate(first);
                }
            }
        }
        Ok(())
    }

    /// Makes a serial run in which the first handler of each consumer is paused until a timer has had its time. If one
    /// commits the paused record, that comes as a surprise or as news.
    pub async fn watch_for_auto_commits(&mut self) -> Result<(), Halt> {
        let (mut plan, mut watched) = (search::Plan::serial(), Vec::new());
        loop {
            let (choices, offer) = self.offer().await?;
            let Some(choice) = plan.choose(&offer).map(|index| choices[index]) else { return Ok(()) };
            let process = self.scene.process_of(choice.actor());
            let is_open = |rig: &Rig| rig.brokers.ask(|broker| broker.has_uncommitted_record(process));
            let is_work =
                |channel| self.scene.router().operation(channel).is_some_and(|held| held.key != commit_key());
            let kind = self.scene.rig.cast.first_twin(process);
            let is_paused = matches!(choice.action, Action::Release(channel) if is_work(channel));
            if is_paused && is_open(self.scene.rig) && !watched.contains(&kind) {
                watched.push(kind);
                let has_fired = |rig: &Rig| !is_open(rig) || rig.router().surprise.is_some();
                self.scene.rig.wait_until(AUTO_COMMIT, has_fired).await?;
                self.waiter.check_for_surprise(&mut self.scene)?;
            }
            self.take(choice).await?;
        }
    }

    /// Runs to the end as a *flood*: one process gets all the messages that it can take, as from the real broker, and its
    /// handlers take turns. The search gives each message a process of its own where it can, and so misses what handlers
    /// share, such as a connection or a variable. The run's variation must flood its consumers.
    pub async fn flood(&mut self) -> Result<(), Halt> {
        let processes = Vec::from_iter(self.scene.record.actors().iter().map(|actor| actor.process));
        let mut last = None;
        self.follow(|choices, _| {
            let index = next_in_turn(choices, last, &processes)?;
            last = Some(choices[index].actor());
            Some(index)
        })
        .await
    }
}

/// Work begins wherever it can in the process of the last move, and then the step that has waited longest goes on.
fn next_in_turn(choices: &[Choice], last: Option<ActorId>, processes: &[usize]) -> Option<usize> {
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
