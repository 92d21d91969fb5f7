//! A flood: one process gets all the messages that it can take, as from the real broker, and its handlers take turns.
//!
//! It is the net under the search, which gives each message to a process of its own where it can. It shows what handlers
//! and requests share in one process, such as a connection or a variable.

use super::{Action, Choice, Halt, Run};
use crate::step::ActorId;

impl Run<'_> {
    /// Runs to the end. The run's variation must flood its consumers.
    pub async fn flood(&mut self) -> Result<(), Halt> {
        let processes = Vec::from_iter(self.record.actors.iter().map(|actor| actor.process));
        let mut last = None;
        self.follow(|choices, _| {
            let index = next_in_turn(choices, last, &processes)?;
            last = Some(choices[index].actor());
            Some(index)
        })
        .await
    }

    /// Pushes further messages before the process has seen the first.
    pub(super) fn fill_prefetch(&mut self, actor: ActorId) -> Vec<broker::Step> {
        let push_next = || {
            let mut waiting = self.deliveries(actor).into_iter().filter(|delivery| !delivery.is_deferred);
            waiting.find_map(|delivery| self.rig.brokers.change(|broker| broker.deliver(&[delivery])).pop())
        };
        std::iter::from_fn(push_next).collect()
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
