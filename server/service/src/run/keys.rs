//! Keys of Redis in a run: which are leases, how they get older, and what they leave in doubt.
//!
//! A lease is a key to which the actor's present request or job has given a time to live, or in which it has written a
//! time. It ends by the fault `expire`, or after its holder has crashed. That fault also drops a key between two reads of
//! it.

use std::collections::{BTreeSet, HashMap};

use tokio::time::Instant;

use super::Run;
use super::clock::{Deadline, DeadlineKind};
use super::leases::{Aging, Holder};
use crate::file::{Assumption, FaultKind};
use crate::limits::waits;
use crate::report::doubt::{Reason, Stall};
use crate::step::commands::{Command, Key, LEASE_MAX, Lifetime, commands, leases};
use crate::step::{ActorId, Fault, Step, StepBody, hash};
use crate::transport::redis::Server;

/// An actor that sends a command this often without effect waits for its keys.
const TRIES_OF_A_WAIT: u32 = 3;

#[derive(Default)]
pub struct KeyLeases {
    /// The keys in which a step has written a time near the present, each with that step.
    with_times: Vec<(Key, usize)>,
    /// The steps that took leases which a crash has left behind.
    abandoned: BTreeSet<usize>,
    /// Since the last change of a key: how often each command was sent, and since when.
    tries: HashMap<u64, (u32, Instant)>,
}

impl Run<'_> {
    fn is_step_of(&self, step: usize, holder: Holder) -> bool {
        let own = self.record.steps[step].actor;
        match holder {
            Holder::AtWork(actor) => own == actor && self.is_present_work(step),
            Holder::Struck(actor) => own == actor && self.keys.abandoned.contains(&step),
            Holder::AnyStruck => self.keys.abandoned.contains(&step),
            Holder::Finished => false,
        }
    }

    /// The holder's keys with a time to live, each with the step that gave it.
    fn leased_keys(&self, holder: Holder) -> Vec<(Key, usize)> {
        let leases =
            leases(&self.record.steps).into_iter().filter(|(_, taken)| self.is_step_of(*taken, holder));
        leases.map(|(key, taken)| (key.clone(), taken)).collect()
    }

    fn keys_with_times(&self, holder: Holder) -> Vec<(Key, usize)> {
        self.keys.with_times.iter().filter(|(_, step)| self.is_step_of(*step, holder)).cloned().collect()
    }

    fn is_present_work(&self, index: usize) -> bool {
        let step = &self.record.steps[index];
        if self.is_worker(step.actor) {
            return step.attempt == self.actors[step.actor].worker.jobs;
        }
        let is_next_request =
            |later: &Step| later.actor == step.actor && matches!(later.body, StepBody::Request(_));
        !self.record.steps[index..].iter().any(is_next_request)
    }

    pub(super) fn has_keys(&self, holder: Holder) -> bool {
        self.rig.fleet.redis().is_some()
            && !(self.expiring_keys(holder).is_empty() && self.keys_with_times(holder).is_empty())
    }

    fn expiring_keys(&self, holder: Holder) -> BTreeSet<Key> {
        let mut keys = BTreeSet::from_iter(self.leased_keys(holder).into_iter().map(|(key, _)| key));
        if let Holder::AtWork(actor) = holder {
            keys.extend(self.keys_read_again(actor));
        }
        keys
    }

    /// The short-lived keys that the actor has just read and is about to read again, as with EXISTS and then GET.
    fn keys_read_again(&self, actor: ActorId) -> Vec<Key> {
        let is_read = |command: &Command| !command.may_write && command.name != "WATCH";
        let is_own = |step: &&Step| step.actor == actor && !matches!(step.body, StepBody::Fault(_));
        let last =
            self.record.steps.iter().rfind(is_own).and_then(Step::command).filter(|last| is_read(last));
        let (Some(server), Some(last)) = (self.rig.fleet.redis(), last) else { return Vec::new() };
        let next_read = |(channel, _)| match self.step_of(channel)? {
            StepBody::Command(next) if is_read(&next) => Some(next.keys),
            _ => None,
        };
        let is_short_lived = |key: &Key| server.time_to_live(key).is_some_and(|time| time <= LEASE_MAX);
        let next = self.held_work(actor).into_iter().filter_map(next_read).flatten();
        next.filter(|key| last.keys.contains(key) && is_short_lived(key)).collect()
    }

    pub(super) fn abandon_keys(&mut self, actor: ActorId) {
        let holder = Holder::AtWork(actor);
        let held = [self.leased_keys(holder), self.keys_with_times(holder)].concat();
        self.keys.abandoned.extend(held.into_iter().map(|(_, taken)| taken));
    }

    /// When the first lease ends that a worker's crash has left behind.
    pub(super) fn key_deadline(&self) -> Option<Deadline> {
        let server = self.rig.fleet.redis()?;
        let deadline = |(key, taken): (Key, usize)| {
            let actor = Some(self.record.steps[taken].actor).filter(|actor| self.is_worker(*actor))?;
            let after = server.time_to_live(&key)?;
            Some(Deadline { after, actor, kind: DeadlineKind::Lease, subject: format!("the key {key}") })
        };
        self.leased_keys(Holder::AnyStruck)
            .into_iter()
            .filter_map(deadline)
            .min_by_key(|deadline| deadline.after)
    }

    /// Only what the run has written gets older, as with rows.
    pub(super) fn age_keys(&mut self, actor: ActorId, aging: Aging) {
        let Some(server) = self.rig.fleet.redis() else { return };
        let is_struck = !aging.is_shared || aging.holder != Holder::AnyStruck;
        let mut expired = if is_struck { self.expiring_keys(aging.holder) } else { BTreeSet::new() };
        let mut timed = self.keys_with_times(aging.holder);
        if aging.is_shared {
            let changes = commands(&self.record.steps).flat_map(|(_, command)| &command.changes);
            let set = changes
                .filter(|change| matches!(change.lifetime, Lifetime::Set(_)))
                .map(|change| &change.key);
            expired.extend(
                BTreeSet::from_iter(set).into_iter().filter(|key| server.shorten(key, aging.by)).cloned(),
            );
            timed.clone_from(&self.keys.with_times);
        }
        let (timed, reach) =
            (BTreeSet::from_iter(timed.into_iter().map(|(key, _)| key)), self.rig.file.reach());
        let older =
            Vec::from_iter(timed.difference(&expired).flat_map(|key| server.age_times(key, aging.by, reach)));
        let expired = Vec::from_iter(expired);
        let expiry = (!expired.is_empty()).then(|| Command::expiry(expired.clone(), server.expire(&expired)));
        for command in (!older.is_empty()).then(|| Command::aging(older)).into_iter().chain(expiry) {
            self.add_step(actor, StepBody::Command(Box::new(command)));
            self.keys.tries.clear();
        }
    }

    /// Takes in a step that has finished. Time passes if it keeps asking for the lease of a process that has crashed.
    pub(super) fn note_command(&mut self, actor: ActorId, step: usize, shape: u64) {
        let (Some(server), Some(command)) = (self.rig.fleet.redis(), self.record.steps[step].command())
        else {
            return;
        };
        for key in command.changes.iter().map(|change| &change.key) {
            match server.has_times(key, self.rig.file.reach()) {
                true => self.keys.with_times.push((key.clone(), step)),
                false => self.keys.with_times.retain(|(known, _)| known != key),
            }
        }
        if !command.changes.is_empty() {
            return self.keys.tries.clear();
        }
        let attempt = self.record.steps[step].attempt;
        let tries = self.keys.tries.entry(hash((actor, attempt, shape, &command.keys)));
        let (count, since) = *tries.and_modify(|(count, _)| *count += 1).or_insert((1, Instant::now()));
        if count < TRIES_OF_A_WAIT {
            return;
        }
        let holder = Holder::AnyStruck;
        let abandoned = [self.leased_keys(holder), self.keys_with_times(holder)].concat();
        if abandoned.iter().any(|(key, _)| command.keys.contains(key)) {
            let lives = abandoned.iter().map(|(key, _)| server.time_to_live(key));
            let by = lives.map(|life| life.unwrap_or(self.rig.file.horizon())).max().unwrap_or_default();
            self.add_step(actor, StepBody::Fault(Fault::TimePasses(Vec::new(), by)));
            self.age_keys(actor, Aging { by, holder, is_shared: false });
            self.keys.abandoned.clear();
        } else if since.elapsed() > waits::KEY_LOOP {
            self.stall(actor, Stall::EndlessCommand(self.record.steps[step].body.outline()));
        }
    }

    /// Notes why this run proves nothing, and why what it breaks may be our doing.
    pub(super) fn note_redis_doubts(&mut self) {
        let Some(server) = self.rig.fleet.redis() else { return };
        let (file, line) = (&self.rig.file, self.rig.cast.line_of(0));
        let unscheduled = self.unscheduled_in_redis(server);
        let mut reasons = unscheduled.clone();
        if let Some(key) = server.changed_key().filter(|_| file.invariants.is_empty()) {
            reasons.push(Reason::KeysNotCompared { key: key.to_string() });
        }
        if server.has_celery() && file.faults.contains(&FaultKind::Expire) {
            reasons.push(Reason::CeleryVisibilityTimeout);
        }
        self.record.excuses.extend(unscheduled.into_iter().map(|reason| reason.at(line)));
        self.record.doubts.extend(reasons.into_iter().map(|reason| reason.at(line)));
    }

    fn unscheduled_in_redis(&self, server: &Server) -> Vec<Reason> {
        let mut reasons = Vec::from_iter(server.doubts().into_iter().map(Reason::Unsupported));
        let mut polls = self.rig.background().rounds.iter().flat_map(|round| &round.replies);
        reasons.extend(
            polls.find_map(|(key, _)| server.name_of(*key)).map(|command| Reason::TimerInRedis { command }),
        );
        reasons.extend(server.has_lost_a_key().then_some(Reason::KeyExpiredEarly));
        let is_worker_crash = |step: &Step| {
            matches!(step.body, StepBody::Fault(Fault::Crash { .. })) && self.is_worker(step.actor)
        };
        let may_come_again = !self.rig.file.assume.contains(&Assumption::NoRedelivery);
        if server.has_celery() && may_come_again && self.record.steps.iter().any(is_worker_crash) {
            reasons.push(Reason::CeleryRedelivery);
        } else if let Some(key) = server.open_job().filter(|_| may_come_again && self.record.abort.is_none())
        {
            reasons.push(Reason::JobLeftInRedis { key: key.to_string() });
        }
        reasons
    }
}
