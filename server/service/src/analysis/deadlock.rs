//! Finds actors that wait for each other, where at least one waits for a key of Redis. No I/O.
//!
//! Redis has no waiting locks, so a client repeats its command. An actor *waits for a key* if its latest steps are commands
//! that name the key and change nothing, and another actor has written the key last.

use crate::step::commands::{Key, Lifetime, commands};
use crate::step::{ActorId, Step};

/// An actor that sends a command this often without effect waits for its keys.
pub const TRIES_OF_A_WAIT: usize = 3;

/// One edge of a cycle.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Wait {
    pub actor: ActorId,
    /// The step in which the actor began to wait.
    pub step: usize,
    pub holder: ActorId,
    /// The key, and the step that took it. None for a lock of PostgreSQL.
    pub key: Option<(Key, usize)>,
}

impl Wait {
    pub fn taken(&self) -> Option<usize> {
        self.key.as_ref().map(|(_, taken)| *taken)
    }

    /// The lock, as a sentence names it.
    pub fn lock(&self) -> String {
        self.key.as_ref().map_or("a lock in PostgreSQL".into(), |(key, _)| format!("the lock `{key}`"))
    }
}

fn wait_of(steps: &[Step], actor: ActorId) -> Option<Wait> {
    let own = || steps.iter().enumerate().rev().filter(|(_, step)| step.actor == actor);
    let (last, step) = own().next()?;
    if let Some(statement) = step.statement() {
        let is_waiting = !statement.is_finished || statement.resumed_after >= Some(steps.len());
        let holder = *statement.waits_for.as_ref().filter(|_| is_waiting)?.first()?;
        return Some(Wait { actor, step: last, holder, key: None });
    }
    step.command().filter(|command| command.changes.is_empty())?.keys.iter().find_map(|key| {
        let (taken, taking) = commands(steps).rfind(|(_, command)| command.has_changed(key))?;
        let is_held =
            taking.changes.iter().any(|change| change.key == *key && change.lifetime != Lifetime::Ended);
        let is_try = |(_, step): &(usize, &Step)| {
            step.command().is_some_and(|command| command.changes.is_empty() && command.keys.contains(key))
        };
        let tries = Vec::from_iter(own().take_while(is_try));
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

/// The cycle in which the actor waits after these steps, beginning with its own wait.
pub fn cycle(steps: &[Step], actor: ActorId) -> Option<Vec<Wait>> {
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

/// The first cycle that a run had, whether or not it ended.
pub fn first_cycle(steps: &[Step]) -> Option<Vec<Wait>> {
    /// A loop that began later than this is not examined, since each step costs a pass over the earlier ones.
    const STEPS_EXAMINED_MAX: usize = 2_000;
    commands(steps).next()?;
    let mut examined = steps.iter().enumerate().take(STEPS_EXAMINED_MAX);
    let mut waits = examined.find_map(|(index, step)| cycle(&steps[..=index], step.actor))?;
    let first = (0..waits.len()).min_by_key(|index| waits[*index].actor)?;
    waits.rotate_left(first);
    Some(waits)
}
