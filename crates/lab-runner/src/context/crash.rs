//! Injects process crashes and pauses before an actor's steps.
//!
//! A crashed process restarts from stored state. If its machine disappears, a database that does not notice keeps its
//! locks meanwhile. A paused process continues without knowing that it was paused.

use model::journal::event::Event;
use model::spec::names::RELAY;
use model::spec::{FaultKind, InjectedFault};

use super::restarts::Life;
use super::{Operation, Tools};
use crate::Error;
use crate::backends::broker::LEASE_US;
use crate::journal::recorder::Draft;
use crate::schedule::live::Crashes;
use crate::schedule::message::LockEffect;

/// The setting for the percentage of steps before which the seed crashes an actor.
const CRASH_SETTING: &str = model::spec::settings::CRASHES;
/// The seed lets an actor crash at most this often, so that every run ends.
const CRASHES_MAX: u64 = 3;
/// The setting for how long a relay lives, if it is killed repeatedly.
const KILL_SETTING: &str = model::spec::settings::RELAY_KILLED_MS;
/// The most crashes of an actor that is killed repeatedly, so that every run ends.
const KILLS_MAX: u64 = 1_000;
/// The fewest steps between two kills in a live run. Connecting, or waiting so that a viewer can follow, may take
/// longer than the relay lives, and it would never do any work.
const LIVE_STEPS_MIN: u64 = 8;
/// The setting for the percentage of steps before which the seed pauses an actor.
const PAUSE_SETTING: &str = model::spec::settings::PAUSES;
/// The most random process pauses of one actor, so that every run ends.
const PAUSES_MAX: u64 = 3;
/// A process pause lasts this many leases: long enough for another actor to be granted the lease.
const PAUSE_LEASES: u64 = 2;

/// The crashes and pauses of an actor's process.
pub(super) struct Process {
    /// Crashes that were requested manually.
    pub requested_crashes: Crashes,
    /// The time since the last crash.
    pub life: Life,
    /// Whether all other actors were idle at the last poll.
    is_last: bool,
    crashes: u64,
    /// The number of pauses that the seed has caused.
    pauses: u64,
    /// The delay of the restart after the next crash, in microseconds of run time.
    restart_delay_us: u64,
}

impl Process {
    pub(super) fn new(doomed: Crashes) -> Self {
        Self {
            requested_crashes: doomed,
            life: Life::default(),
            is_last: false,
            crashes: 0,
            pauses: 0,
            restart_delay_us: 0,
        }
    }

    /// Notes that the process waited for work, and whether all other actors were idle.
    pub(crate) fn has_polled(&mut self, is_last: bool) {
        self.life.has_worked = true;
        self.is_last = is_last;
    }

    /// Whether repeated kills have stopped. The last active actor must get to its final poll, or the run would not
    /// end; and after a crash loop, more kills would only flood the consumer with duplicates.
    fn is_spared(&self) -> bool {
        self.is_last || self.life.has_looped() || self.crashes >= KILLS_MAX
    }
}

impl Tools {
    /// Whether the spec, the seed or the user crashes the actor before this step.
    pub(super) fn crashes_before(&self, step: &str) -> bool {
        let asked = self.has_fault_at(step, FaultKind::Crash);
        let drawn = || self.draws(CRASH_SETTING, &["crash", &self.actor, step]);
        asked
            || self.process.crashes < CRASHES_MAX && drawn()
            || self.is_killed()
            || self.process.requested_crashes.strikes(self.number)
    }

    /// Whether the process has lived as long as the spec lets a relay live.
    fn is_killed(&self) -> bool {
        let lives_us = self.spec.setting(KILL_SETTING) * 1_000 * self.turn.stretch();
        let has_lived = || {
            self.now_us.saturating_sub(self.process.life.since_us) >= lives_us
                && (self.spec.is_scheduled() || self.process.life.steps >= LIVE_STEPS_MIN)
        };
        self.is_killed_repeatedly() && !self.process.is_spared() && has_lived()
    }

    /// Whether the actor is a relay that the spec kills repeatedly.
    fn is_killed_repeatedly(&self) -> bool {
        self.actor.starts_with(RELAY) && self.spec.setting(KILL_SETTING) > 0
    }

    /// Whether the spec injects a fault of this kind at this step of the actor.
    pub(super) fn has_fault_at(&self, step: &str, kind: FaultKind) -> bool {
        self.fault_at(step, kind).is_some()
    }

    /// Returns the fault of this kind that the spec injects at this step of the actor.
    fn fault_at(&self, step: &str, kind: FaultKind) -> Option<&InjectedFault> {
        if self.spec.faults.is_empty() {
            return None;
        }
        let place = format!("{}/{step}", self.actor);
        self.spec.faults.iter().find(|fault| fault.kind == kind && fault.at.to_string() == place)
    }

    /// Whether the seed draws the named event, whose percentage is the value of this setting.
    pub(super) fn draws(&self, setting: &str, name: &[&str]) -> bool {
        let percent = self.spec.setting(setting);
        percent > 0 && self.dice.below(name, 100) < percent
    }

    /// Pauses the process before this step, if the spec or the seed says so. The actor and its connection do nothing,
    /// and keep their locks.
    pub(super) async fn pause_before(&mut self, step: &str) -> Result<(), Error> {
        let asked = self.fault_at(step, FaultKind::Pause);
        let asked_ms = asked.map(|fault| fault.for_ms);
        let drawn =
            self.process.pauses < PAUSES_MAX && self.draws(PAUSE_SETTING, &["pause", &self.actor, step]);
        if asked_ms.is_none() && !drawn {
            return Ok(());
        }
        self.process.pauses += u64::from(drawn);
        let for_us = match asked_ms.flatten() {
            Some(for_ms) => for_ms * 1_000 * self.turn.stretch(),
            None => PAUSE_LEASES * self.longest_lease_us(),
        };
        if self.turn.live_us().is_some() {
            self.turn.note(self.draft(Event::PauseBegan { for_us })).await?;
        }
        let began_us = self.be_silent(for_us).await?;
        // A lock service may take longer to notice than the process pause was to last.
        let late_us =
            self.turn.live_us().filter(|_| self.leases.client.is_some() && for_us >= self.lease_us());
        let for_us = late_us.map_or(for_us, |now_us| for_us.max(now_us.saturating_sub(began_us)));
        let mut draft = self.draft(Event::Paused { for_us });
        draft.began_us = Some(began_us);
        self.turn.note(draft).await.map(drop)
    }

    /// Makes the actor's machine disappear before this step, if the spec gives the crash a duration. A database that
    /// does not notice that at once keeps the actor's session until then.
    pub(super) async fn vanish_before(&mut self, step: &str) -> Result<(), Error> {
        let asked = self.fault_at(step, FaultKind::Crash).and_then(|crash| crash.for_ms);
        let Some(for_ms) = asked else { return Ok(()) };
        let for_us = for_ms * 1_000 * self.turn.stretch();
        if self.database.run_database.notices_deaths() {
            self.process.restart_delay_us = for_us;
            return Ok(());
        }
        // It names no step, because the actor has not reached one.
        self.turn.note(self.draft(Event::Vanished)).await?;
        // The lock service gets no heartbeats either.
        self.be_silent(for_us).await.map(drop)
    }

    /// Pauses the process for this long, and returns the run time at which the pause began.
    ///
    /// A lock service has its own clock. Only a pause of at least one lease stops its client, until the service has
    /// revoked the client's locks. In a scheduled run, that happens after one lease of run time.
    async fn be_silent(&mut self, for_us: u64) -> Result<u64, Error> {
        let lease_us = self.lease_us();
        let Some(client) = self.leases.client.as_mut().filter(|_| for_us >= lease_us) else {
            return self.turn.be_silent(for_us).await;
        };
        let (began_us, passed_us) = match self.turn.live_us() {
            None => (self.turn.be_silent(lease_us).await?, lease_us),
            Some(now_us) => (now_us, 0),
        };
        client.stand_still().await?;
        // In a live run, the wait for the lock service counts towards the pause.
        let passed_us = self.turn.live_us().map_or(passed_us, |now_us| now_us.saturating_sub(began_us));
        self.turn.be_silent(for_us.saturating_sub(passed_us)).await?;
        client.go_on();
        Ok(began_us)
    }

    /// Returns the lock service's lease or the default ack timeout. A pause does not grow with the spec's ack timeout,
    /// so that a longer one can be tried against the same fault.
    fn longest_lease_us(&self) -> u64 {
        let ack_timeout_us = LEASE_US * self.turn.stretch();
        match self.lease_us() {
            0 => ack_timeout_us,
            lease_us if self.messages.has_consumers => lease_us.max(ack_timeout_us),
            lease_us => lease_us,
        }
    }

    /// Crashes the process: its connection breaks, and once the database has noticed, a new process replaces it.
    pub(super) async fn crash(&mut self, mut draft: Draft) -> Result<(), Error> {
        self.process.crashes += 1;
        self.database.disconnect().break_off().await;
        // A lock service notices a crash as it notices a process pause.
        if let Some(mut client) = self.leases.client.take()
            && self.turn.is_scheduled()
        {
            client.stand_still().await?;
        }
        // During an outage this fails, and the new process reconnects after its restart.
        self.open_session().await?;
        self.rows.forget_reads();
        self.database.listener = None;
        self.memory.clear();
        self.messages.restart();
        draft.event = Event::Crashed;
        self.submit_entry(draft, LockEffect::Nothing, None).await.map(drop)
    }

    /// Notes the start of a new process.
    pub(super) fn begin_life(&mut self) {
        self.process.life.since_us = self.turn.live_us().unwrap_or(self.now_us);
        self.process.life.steps = 0;
    }

    /// Restarts the actor after a crash.
    pub(crate) async fn restart(&mut self) -> Result<(), Error> {
        self.operation = Operation::default();
        let restart_delay_us = std::mem::take(&mut self.process.restart_delay_us);
        if restart_delay_us > 0 {
            self.now_us = self.turn.sleep(restart_delay_us).await? + restart_delay_us;
        }
        self.begin_life();
        self.turn.note(self.draft(Event::Restarted)).await?;
        if let Some(reason) = self.process.life.end().filter(|_| self.is_killed_repeatedly()) {
            self.turn.note(self.draft(Event::CrashLooped { reason })).await?;
        }
        if self.database.is_connected() { Ok(()) } else { self.reconnect().await }
    }
}
