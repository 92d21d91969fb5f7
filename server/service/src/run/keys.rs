//! Keys of Redis in a run: which are leases, when they expire, and what they leave in doubt.
//!
//! A lease is a key to which the actor's present request or job has given a time to live. It expires by the fault `expire`,
//! or after its holder has crashed, once someone waits for it. That fault also drops a key between two reads of it.

use std::collections::{BTreeSet, HashMap};
use std::time::Duration;

use tokio::time::Instant;

use super::Run;
use super::leases::Aging;
use crate::file::{Assumption, FaultKind, error_at};
use crate::step::commands::{Command, Key, LEASE_MAX, leases};
use crate::step::{ActorId, Fault, Step, StepBody, hash};
use crate::transport::redis::Server;

/// An actor that sends a command this often without effect waits for its keys.
const TRIES_OF_A_WAIT: u32 = 3;
/// Longer than a loop may run beside a paused actor.
const WAIT_TIMEOUT: Duration = Duration::from_secs(15);

#[derive(Default)]
pub struct KeyLeases {
    /// The steps that took leases which a crash has left behind.
    abandoned: BTreeSet<usize>,
    /// Since the last change of a key: how often each command was sent, and since when.
    tries: HashMap<u64, (u32, Instant)>,
}

impl Run<'_> {
    /// The leases that an aging ends, each with the step that took it.
    fn leased_keys(&self, aging: Aging) -> Vec<(Key, usize)> {
        let steps = &self.record.steps;
        let is_in = |taken: usize| match aging {
            Aging::HeldBy(actor) => steps[taken].actor == actor && self.is_present_work(taken),
            Aging::LeftBy(actor) => steps[taken].actor == actor && self.keys.abandoned.contains(&taken),
            Aging::Abandoned => self.keys.abandoned.contains(&taken),
            Aging::Delayed => false,
        };
        let leases = leases(steps).into_iter().filter(|(_, taken)| is_in(*taken));
        leases.map(|(key, taken)| (key.clone(), taken)).collect()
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

    pub(super) fn has_keys(&self, aging: Aging) -> bool {
        self.world.redis().is_some() && !self.expiring_keys(aging).is_empty()
    }

    fn expiring_keys(&self, aging: Aging) -> Vec<Key> {
        let mut keys = BTreeSet::from_iter(self.leased_keys(aging).into_iter().map(|(key, _)| key));
        if let Aging::HeldBy(actor) = aging {
            keys.extend(self.keys_read_again(actor));
        }
        Vec::from_iter(keys)
    }

    /// The short-lived keys that the actor has just read and is about to read again, as with EXISTS and then GET.
    fn keys_read_again(&self, actor: ActorId) -> Vec<Key> {
        let is_read = |command: &Command| !command.may_write && command.name != "WATCH";
        let is_own = |step: &&Step| step.actor == actor && !matches!(step.body, StepBody::Fault(_));
        let last =
            self.record.steps.iter().rfind(is_own).and_then(Step::command).filter(|last| is_read(last));
        let (Some(server), Some(last)) = (self.world.redis(), last) else { return Vec::new() };
        let next_read = |(channel, _)| match self.step_of(channel)? {
            StepBody::Command(next) if is_read(&next) => Some(next.keys),
            _ => None,
        };
        let is_short_lived = |key: &Key| server.time_to_live(key).is_some_and(|time| time <= LEASE_MAX);
        let next = self.held_work(actor).into_iter().filter_map(next_read).flatten();
        next.filter(|key| last.keys.contains(key) && is_short_lived(key)).collect()
    }

    pub(super) fn abandon_keys(&mut self, actor: ActorId) {
        let held = self.leased_keys(Aging::HeldBy(actor));
        self.keys.abandoned.extend(held.into_iter().map(|(_, taken)| taken));
    }

    /// A worker whose crash has left a lease behind.
    pub(super) fn worker_with_abandoned_keys(&self) -> Option<ActorId> {
        let holders =
            self.leased_keys(Aging::Abandoned).into_iter().map(|(_, taken)| self.record.steps[taken].actor);
        holders.into_iter().find(|actor| self.is_worker(*actor))
    }

    pub(super) fn expire_keys(&mut self, actor: ActorId, aging: Aging) {
        let keys = self.expiring_keys(aging);
        let Some(server) = self.world.redis().filter(|_| !keys.is_empty()) else { return };
        let changes = server.expire(&keys);
        self.add_step(actor, StepBody::Command(Box::new(Command::expiry(keys, changes))));
        self.keys.tries.clear();
    }

    /// Takes in a step that has finished. Time passes if it keeps asking for the lease of a process that has crashed.
    pub(super) fn note_try(&mut self, actor: ActorId, step: usize, shape: u64) {
        let Some(command) = self.record.steps[step].command() else { return };
        if !command.changes.is_empty() {
            return self.keys.tries.clear();
        }
        let attempt = self.record.steps[step].attempt;
        let tries = self.keys.tries.entry(hash((actor, attempt, shape, &command.keys)));
        let (count, since) = *tries.and_modify(|(count, _)| *count += 1).or_insert((1, Instant::now()));
        if count < TRIES_OF_A_WAIT {
            return;
        }
        if self.leased_keys(Aging::Abandoned).iter().any(|(key, _)| command.keys.contains(key)) {
            self.add_step(actor, StepBody::Fault(Fault::TimePasses(Vec::new())));
            self.expire_keys(actor, Aging::Abandoned);
        } else if since.elapsed() > WAIT_TIMEOUT {
            let cause = format!(
                "still repeated `{}` after {WAIT_TIMEOUT:.0?}. It may wait for a lock that has no time to live, or that \
                 was never released",
                self.record.steps[step].body.outline()
            );
            self.stall(actor, &cause);
        }
    }

    /// Notes why this run proves nothing, and why what it breaks may be our doing.
    pub(super) fn note_redis_doubts(&mut self) {
        let Some(server) = self.world.redis() else { return };
        let (file, line) = (&self.world.file, self.world.line_of(0));
        let unscheduled = self.unscheduled_in_redis(server);
        let mut doubts = unscheduled.clone();
        if let Some(key) = server.changed_key().filter(|_| file.invariants.is_empty()) {
            doubts.push(format!(
                "keys of Redis, such as {key}, are not compared with those of a serial order; read them with an [[after]] \
                 request, and write an invariant"
            ));
        }
        if server.has_celery() && file.faults.contains(&FaultKind::Expire) {
            doubts.push(
                "the fault expire does not end Celery's visibility timeout, so no task came twice".into(),
            );
        }
        let excuse = unscheduled.into_iter().next().map(|cause| error_at(line, cause));
        self.record.unfinished_work = self.record.unfinished_work.take().or(excuse);
        self.record.doubts.extend(doubts.into_iter().map(|cause| error_at(line, cause)));
    }

    fn unscheduled_in_redis(&self, server: &Server) -> Vec<String> {
        let mut causes = server.doubts();
        let polls = self.world.router.background.rounds.iter().flat_map(|round| &round.replies);
        causes.extend(polls.filter_map(|(key, _)| server.name_of(*key)).take(1).map(|name| {
            format!(
                "`{name}` is sent to Redis on a timer, which is not scheduled; wait for work with a blocking pop, or \
                 switch the timer off"
            )
        }));
        if server.has_lost_a_key() {
            causes.push(
                "a key of Redis expired before its clock could be stopped; give it longer to live".into(),
            );
        }
        let is_worker_crash = |step: &Step| {
            matches!(step.body, StepBody::Fault(Fault::Crash { .. })) && self.is_worker(step.actor)
        };
        let may_come_again = !self.world.file.assume.contains(&Assumption::NoRedelivery);
        if server.has_celery() && may_come_again && self.record.steps.iter().any(is_worker_crash) {
            causes.push("Celery's delivery of a task after a worker's crash is not scheduled".into());
        } else if let Some(key) = server.open_job().filter(|_| may_come_again && self.record.abort.is_none())
        {
            causes.push(format!(
                "a job was left in the key {key} of Redis, and nothing that the test saw took it up. Delays, backoffs and \
                 your own sweepers are not scheduled; if nothing takes it up, add assume = [\"no-redelivery\"]"
            ));
        }
        causes
    }
}
