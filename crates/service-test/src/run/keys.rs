//! Tracks which Redis keys of a run are leases, and ages them. Changes only keys that the run has used.
//!
//! A lease is a key that the current request or job gave a TTL or a timestamp. A lease ends through the
//! `expire` fault or after its holder crashes. `expire` can also drop a key between two reads.

use std::collections::{BTreeSet, HashMap};

use tokio::time::Instant;

use super::RunState;
use super::clock::{Deadline, DeadlineKind};
use super::leases::{Aging, Holder};
use crate::analysis::deadlock::TRIES_OF_A_WAIT;
use crate::limits::waits;
use crate::report::doubt::Stall;
use crate::step::commands::{Command, Key, LEASE_MAX, Lifetime, commands, leases};
use crate::step::ids::{ActorId, StepId};
use crate::step::{Fault, Step, StepBody, hash};

#[derive(Default)]
pub(super) struct KeyLeases {
    /// The keys that contain a timestamp close to now, each with the step that wrote it.
    with_times: Vec<(Key, StepId)>,
    /// The steps that acquired leases whose holder has since crashed.
    abandoned: BTreeSet<StepId>,
    /// Each command's repeat count and first send time since a key last changed, to detect spin loops.
    tries: HashMap<u64, (usize, Instant)>,
}

impl KeyLeases {
    fn is_step_of(&self, state: &RunState, step: StepId, holder: Holder) -> bool {
        let own = state.record.steps()[step].actor;
        match holder {
            Holder::AtWork(actor) => own == actor && is_present_work(state, step),
            Holder::Struck(actor) => own == actor && self.abandoned.contains(&step),
            Holder::AnyStruck => self.abandoned.contains(&step),
            Holder::Finished => false,
        }
    }

    /// The holder's keys that have a TTL, each with the step that set the TTL.
    fn leased(&self, state: &RunState, holder: Holder) -> Vec<(Key, StepId)> {
        let all = leases(state.record.steps()).into_iter();
        let leases = all.filter(|(_, taken)| self.is_step_of(state, *taken, holder));
        leases.map(|(key, taken)| (key.clone(), taken)).collect()
    }

    fn timed(&self, state: &RunState, holder: Holder) -> Vec<(Key, StepId)> {
        self.with_times.iter().filter(|(_, step)| self.is_step_of(state, *step, holder)).cloned().collect()
    }

    pub(crate) fn has_any(&self, state: &RunState, holder: Holder) -> bool {
        state.testbed.fleet.redis().is_some()
            && !(self.expiring(state, holder).is_empty() && self.timed(state, holder).is_empty())
    }

    fn expiring(&self, state: &RunState, holder: Holder) -> BTreeSet<Key> {
        let mut keys: BTreeSet<_> = self.leased(state, holder).into_iter().map(|(key, _)| key).collect();
        if let Holder::AtWork(actor) = holder {
            keys.extend(keys_read_again(state, actor));
        }
        keys
    }

    /// Marks the keys with a deadline that an actor holds as left behind.
    pub(crate) fn abandon(&mut self, state: &RunState, actor: ActorId) {
        let holder = Holder::AtWork(actor);
        let held = [self.leased(state, holder), self.timed(state, holder)].concat();
        self.abandoned.extend(held.into_iter().map(|(_, taken)| taken));
    }

    /// The earliest expiry among the Redis leases of crashed workers.
    pub(super) fn deadline(&self, state: &RunState) -> Option<Deadline> {
        let server = state.testbed.fleet.redis()?;
        let deadline = |(key, taken): (Key, StepId)| {
            let actor = Some(state.record.steps()[taken].actor).filter(|actor| state.is_worker(*actor))?;
            let after = server.time_to_live(&key)?;
            Some(Deadline { after, actor, kind: DeadlineKind::Lease, subject: format!("the key {key}") })
        };
        let abandoned = self.leased(state, Holder::AnyStruck);
        abandoned.into_iter().filter_map(deadline).min_by_key(|deadline| deadline.after)
    }

    /// Simulates elapsed time in the run's Redis keys: shortens TTLs and backdates timestamps.
    pub(super) fn age(&mut self, state: &mut RunState, actor: ActorId, aging: Aging) {
        let Some(server) = state.testbed.fleet.redis() else { return };
        let is_struck = !aging.is_shared || aging.holder != Holder::AnyStruck;
        let mut expired = if is_struck { self.expiring(state, aging.holder) } else { BTreeSet::new() };
        let mut timed = self.timed(state, aging.holder);
        if aging.is_shared {
            let changes = commands(state.record.steps()).flat_map(|(_, command)| &command.changes);
            let set = changes.filter(|change| matches!(change.lifetime, Lifetime::Set(_)));
            let keys: BTreeSet<_> = set.map(|change| &change.key).collect();
            expired.extend(keys.into_iter().filter(|key| server.shorten(key, aging.by)).cloned());
            timed.clone_from(&self.with_times);
        }
        let (timed, reach) =
            (timed.into_iter().map(|(key, _)| key).collect::<BTreeSet<_>>(), state.testbed.file.reach());
        let older: Vec<_> =
            timed.difference(&expired).flat_map(|key| server.age_times(key, aging.by, reach)).collect();
        let expired: Vec<_> = expired.into_iter().collect();
        let expiry = (!expired.is_empty()).then(|| Command::expiry(expired.clone(), server.expire(&expired)));
        for command in (!older.is_empty()).then(|| Command::aging(older)).into_iter().chain(expiry) {
            state.add_step(actor, StepBody::Command(Box::new(command)));
            self.tries.clear();
        }
    }

    /// Resets spin-loop detection, for callers that enforce their own timeout.
    pub(crate) fn forget_tries(&mut self) {
        self.tries.clear();
    }

    /// Records a completed Redis command. If it spins on a crashed process's lease, expires that lease.
    pub(crate) fn note_command(&mut self, state: &mut RunState, actor: ActorId, step: StepId, shape: u64) {
        let Some(command) = state.record.steps()[step].command() else { return };
        let Some(server) = state.testbed.fleet.redis() else { return };
        for key in command.changes.iter().map(|change| &change.key) {
            if server.has_times(key, state.testbed.file.reach()) {
                self.with_times.push((key.clone(), step))
            } else {
                self.with_times.retain(|(known, _)| known != key)
            }
        }
        if !command.changes.is_empty() {
            return self.tries.clear();
        }
        let attempt = state.record.steps()[step].attempt;
        let tries = self.tries.entry(hash((actor, attempt, shape, &command.keys)));
        let (count, since) = *tries.and_modify(|(count, _)| *count += 1).or_insert((1, Instant::now()));
        if count < TRIES_OF_A_WAIT {
            return;
        }
        let holder = Holder::AnyStruck;
        let abandoned = [self.leased(state, holder), self.timed(state, holder)].concat();
        if abandoned.iter().any(|(key, _)| command.keys.contains(key)) {
            let lives = abandoned.iter().map(|(key, _)| server.time_to_live(key));
            let by = lives.map(|life| life.unwrap_or(state.testbed.file.horizon())).max().unwrap_or_default();
            state.add_step(actor, Fault::TimePasses(Vec::new(), by));
            self.age(state, actor, Aging { by, holder, is_shared: false });
            self.abandoned.clear();
        } else if since.elapsed() > waits::KEY_LOOP {
            state.stall(actor, Stall::EndlessCommand(state.record.steps()[step].body.outline()));
        }
    }
}

fn is_present_work(state: &RunState, index: StepId) -> bool {
    let step = &state.record.steps()[index];
    if state.is_worker(step.actor) {
        return step.attempt == state.lane(step.actor).jobs;
    }
    let is_next_request =
        |later: &Step| later.actor == step.actor && matches!(later.body, StepBody::Request(_));
    !state.record.steps()[index..].iter().any(is_next_request)
}

/// The short-lived keys that the actor has just read and is about to read again, as with EXISTS and then GET.
fn keys_read_again(state: &RunState, actor: ActorId) -> Vec<Key> {
    let is_read = |command: &Command| !command.may_write && command.name != "WATCH";
    let is_own = |step: &&Step| step.actor == actor && !matches!(step.body, StepBody::Fault(_));
    let last = state.record.steps().iter().rfind(is_own).and_then(Step::command).filter(|last| is_read(last));
    let (Some(server), Some(last)) = (state.testbed.fleet.redis(), last) else { return Vec::new() };
    let next_read = |(channel, _)| match state.router().step(channel)? {
        StepBody::Command(next) if is_read(&next) => Some(next.keys),
        _ => None,
    };
    let is_short_lived = |key: &Key| server.time_to_live(key).is_some_and(|time| time <= LEASE_MAX);
    let next = state.held_work(actor).into_iter().filter_map(next_read).flatten();
    next.filter(|key| last.keys.contains(key) && is_short_lived(key)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::run::fixture::*;
    use crate::step::commands::KeyChange;

    #[test]
    fn a_key_with_a_time_to_live_is_a_lease_of_its_request_until_a_crash_leaves_it() {
        with_run("", job_queue(0), async |run| {
            let key = Key { database: 0, name: "lock".into() };
            let set = KeyChange { key: key.clone(), lifetime: Lifetime::Set(LEASE_MAX) };
            let step = run.state.add_step(ANN, StepBody::Command(Box::new(Command::aging(vec![set]))));
            assert!(run.keys.leased(&run.state, Holder::AtWork(BOB)).is_empty());
            assert!(run.keys.leased(&run.state, Holder::AnyStruck).is_empty());
            run.keys.abandon(&run.state, ANN);
            play(run, &[ANN]).await;
            assert!(run.keys.leased(&run.state, Holder::AtWork(ANN)).is_empty());
            assert_eq!(run.keys.leased(&run.state, Holder::Struck(ANN)), [(key, step)]);
        });
    }
}
