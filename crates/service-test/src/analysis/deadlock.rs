//! Finds actors that wait for each other, where at least one waits for a key of Redis. No I/O.
//!
//! Redis has no waiting locks, so a client repeats its command. An actor *waits for a key* if its latest steps are commands
//! that name the key and change nothing, and another actor has written the key last.

use crate::step::commands::{Key, Lifetime, commands};
use crate::step::ids::{ActorId, StepId};
use crate::step::{Step, Steps};

/// After this many failed attempts in a row to take a Redis lock, an actor counts as waiting for it.
pub(crate) const TRIES_OF_A_WAIT: usize = 3;

/// An edge of the wait-for graph: `actor` waits for a lock that `holder` has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Wait {
    pub actor: ActorId,
    /// The step in which the actor began to wait.
    pub step: StepId,
    pub holder: ActorId,
    /// The Redis key used as the lock, and the step that acquired it. None for a PostgreSQL lock.
    pub key: Option<(Key, StepId)>,
}

impl Wait {
    pub(crate) fn taken(&self) -> Option<StepId> {
        self.key.as_ref().map(|(_, taken)| *taken)
    }

    /// Names the awaited lock for use in a sentence.
    pub(crate) fn lock(&self) -> String {
        self.key.as_ref().map_or("a lock in PostgreSQL".into(), |(key, _)| format!("the lock `{key}`"))
    }
}

fn wait_of(steps: &Steps, actor: ActorId) -> Option<Wait> {
    let own = || steps.iter_enumerated().rev().filter(|(_, step)| step.actor == actor);
    let (last, step) = own().next()?;
    if let Some(statement) = step.statement() {
        let is_waiting = !statement.is_finished || statement.resumed_after >= Some(steps.next_key());
        let holder = *statement.waits_for.as_ref().filter(|_| is_waiting)?.first()?;
        return Some(Wait { actor, step: last, holder, key: None });
    }
    step.command().filter(|command| command.changes.is_empty())?.keys.iter().find_map(|key| {
        let (taken, taking) = commands(steps).rfind(|(_, command)| command.has_changed(key))?;
        let is_held =
            taking.changes.iter().any(|change| change.key == *key && change.lifetime != Lifetime::Ended);
        let is_try = |(_, step): &(StepId, &Step)| {
            step.command().is_some_and(|command| command.changes.is_empty() && command.keys.contains(key))
        };
        let tries: Vec<_> = own().take_while(is_try).collect();
        let wants_it = tries.iter().any(|(_, step)| step.command().is_some_and(|command| command.may_write));
        let holder = steps[taken].actor;
        let first = tries.iter().map(|(index, _)| *index).rfind(|index| *index > taken)?;
        (is_held && wants_it && holder != actor && tries.len() >= TRIES_OF_A_WAIT).then(|| Wait {
            actor,
            step: first,
            holder,
            key: Some((key.clone(), taken)),
        })
    })
}

/// The deadlock cycle through a Redis key that the actor is in after these steps, starting with its wait.
pub(crate) fn cycle(steps: &Steps, actor: ActorId) -> Option<Vec<Wait>> {
    let mut waits = vec![wait_of(steps, actor)?];
    loop {
        let holder = waits.last()?.holder;
        if holder == actor {
            return waits.iter().any(|wait| wait.key.is_some()).then_some(waits);
        } else if waits.iter().any(|wait| wait.actor == holder) {
            return None;
        }
        waits.push(wait_of(steps, holder)?);
    }
}

/// The first deadlock cycle of a run, even if it was resolved later.
pub(crate) fn first_cycle(steps: &Steps) -> Option<Vec<Wait>> {
    /// The most steps that are checked for a deadlock, since each costs a pass over the earlier ones.
    const STEPS_EXAMINED_MAX: usize = 2_000;
    commands(steps).next()?;
    let mut examined = steps.iter_enumerated().take(STEPS_EXAMINED_MAX);
    let mut waits = examined.find_map(|(index, step)| cycle(&steps[..=index], step.actor))?;
    let first = (0..waits.len()).min_by_key(|index| waits[*index].actor)?;
    waits.rotate_left(first);
    Some(waits)
}
