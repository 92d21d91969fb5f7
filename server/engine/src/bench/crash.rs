//! Injects process crashes and pauses before an actor's steps.
//!
//! A crashed process restarts from stored state. If its machine disappears, a database that does not notice keeps its
//! locks meanwhile. A paused process continues without knowing that it was paused.

use lab::event::Event;
use lab::names::RELAY;
use lab::spec::{Hardship, HardshipKind};

use super::restarts::Life;
use super::{Operation, Tools};
use crate::Error;
use crate::backends::broker::LEASE_US;
use crate::journal::recorder::Draft;
use crate::schedule::live::Crashes;
use crate::schedule::message::Held;

/// The setting for crashes that the seed decides, in per cent of the steps.
const KNOB: &str = lab::knobs::CRASHES;
/// The seed lets an actor crash at most this often, so that every run ends.
const CRASHES_MAX: u64 = 3;
/// The setting for relays that are killed again and again.
const KILL_KNOB: &str = lab::knobs::RELAY_KILLED_MS;
/// The most crashes of an actor that is killed repeatedly, so that every run ends.
const KILLS_MAX: u64 = 1_000;
/// In a live run it takes at least so many steps in each life. To connect, or to wait so that a reader can follow, may take
/// longer than it has to live, and it would never come to any work.
const LIVE_STEPS_MIN: u64 = 8;
/// The setting for process pauses that the seed decides, in per cent of the steps.
const PAUSE_KNOB: &str = lab::knobs::PAUSES;
/// The most random process pauses of one actor, so that every run ends.
const PAUSES_MAX: u64 = 3;
/// A process pause lasts this many leases: long enough for another actor to be granted the lease.
const PAUSE_LEASES: u64 = 2;

/// The crashes and pauses of an actor's process.
pub(super) struct Process {
    /// Crashes that were requested manually.
    pub doomed: Crashes,
    /// The time since the last crash.
    pub life: Life,
    /// Whether all other actors were idle at the last poll.
    is_last: bool,
    crashes: u64,
    /// How many pauses the seed has caused.
    pauses: u64,
    /// The delay of the restart after the next crash, in microseconds of run time.
    gone_us: u64,
}

impl Process {
    pub fn new(doomed: Crashes) -> Self {
        Self { doomed, life: Life::default(), is_last: false, crashes: 0, pauses: 0, gone_us: 0 }
    }

    /// Notes that the process waited for work, and whether all other actors were idle.
    pub fn has_polled(&mut self, is_last: bool) {
        self.life.has_come_to_work = true;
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
    pub(super) fn dies_before(&self, step: &str) -> bool {
        let asked = self.is_asked_at(step, HardshipKind::Crash);
        let drawn = || self.draws(KNOB, &["crash", &self.actor, step]);
        asked
            || self.process.crashes < CRASHES_MAX && drawn()
            || self.is_killed()
            || self.process.doomed.strikes(self.number)
    }

    /// Whether the process has lived as long as the spec lets a relay live.
    fn is_killed(&self) -> bool {
        let lives_us = self.spec.knob(KILL_KNOB) * 1_000 * self.turn.stretch();
        let has_lived = || {
            self.now_us.saturating_sub(self.process.life.since_us) >= lives_us
                && (self.spec.is_scheduled() || self.process.life.steps >= LIVE_STEPS_MIN)
        };
        self.has_short_lives() && !self.process.is_spared() && has_lived()
    }

    /// Whether it is a relay that the spec has killed again and again.
    fn has_short_lives(&self) -> bool {
        self.actor.starts_with(RELAY) && self.spec.knob(KILL_KNOB) > 0
    }

    /// Whether the spec says that a fault of this kind strikes at this step of the actor.
    pub(super) fn is_asked_at(&self, step: &str, kind: HardshipKind) -> bool {
        self.asked_at(step, kind).is_some()
    }

    /// The fault of a kind that the spec asks for at this step of the actor.
    fn asked_at(&self, step: &str, kind: HardshipKind) -> Option<&Hardship> {
        if self.spec.hardships.is_empty() {
            return None;
        }
        let place = format!("{}/{step}", self.actor);
        self.spec.hardships.iter().find(|hardship| hardship.kind == kind && hardship.at.to_string() == place)
    }

    /// Whether the seed draws the named event, whose probability in per cent is this setting.
    pub(super) fn draws(&self, knob: &str, name: &[&str]) -> bool {
        let percent = self.spec.knob(knob);
        percent > 0 && self.dice.below(name, 100) < percent
    }

    /// Pauses the process before this step, if the spec or the seed says so. The actor and its connection do nothing,
    /// and keep their locks.
    pub(super) async fn stand_still_before(&mut self, step: &str) -> Result<(), Error> {
        let asked = self.asked_at(step, HardshipKind::Pause);
        let asked_ms = asked.map(|hardship| hardship.for_ms);
        let drawn = self.process.pauses < PAUSES_MAX && self.draws(PAUSE_KNOB, &["pause", &self.actor, step]);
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

    /// Is gone before this step, if the spec says for how long: where the database does not notice that at once, nothing
    /// changes for it until then.
    pub(super) async fn vanish_before(&mut self, step: &str) -> Result<(), Error> {
        let asked = self.asked_at(step, HardshipKind::Crash).and_then(|crash| crash.for_ms);
        let Some(for_ms) = asked else { return Ok(()) };
        let for_us = for_ms * 1_000 * self.turn.stretch();
        if self.database.ground.notices_deaths() {
            self.process.gone_us = for_us;
            return Ok(());
        }
        // It names no step, because the actor has not reached one.
        self.turn.note(self.draft(Event::Vanished)).await?;
        // Nor does a lock service hear anything.
        self.be_silent(for_us).await.map(drop)
    }

    /// Does nothing for so long, and answers with the run time at which that began.
    ///
    /// A lock service has a clock of its own. Its client is stopped, until the service has taken away what it held, only by a
    /// silence that lasts a lease; in a scheduled run, when that much of the run time is over.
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
        // In a live run the wait for the service is a part of the silence.
        let passed_us = self.turn.live_us().map_or(passed_us, |now_us| now_us.saturating_sub(began_us));
        self.turn.be_silent(for_us.saturating_sub(passed_us)).await?;
        client.go_on();
        Ok(began_us)
    }

    /// The lock service's lease or the default ack timeout. A pause does not grow with the spec's ack timeout, so that a
    /// longer one can be tried against the same fault.
    fn longest_lease_us(&self) -> u64 {
        let silence_us = LEASE_US * self.turn.stretch();
        match self.lease_us() {
            0 => silence_us,
            lease_us if self.messages.has_consumers => lease_us.max(silence_us),
            lease_us => lease_us,
        }
    }

    /// Dies: the connection breaks off, and when the engine has noticed, a new process takes the actor's place.
    pub(super) async fn crash(&mut self, mut draft: Draft) -> Result<(), Error> {
        self.process.crashes += 1;
        self.database.disconnect().break_off().await;
        // A lock service notices a death as it notices a process pause.
        if let Some(mut client) = self.leases.client.take()
            && self.turn.is_directed()
        {
            client.stand_still().await?;
        }
        // In an outage the new process finds that out when it is there.
        self.open_session().await?;
        self.rows.forget_reads();
        self.database.listener = None;
        self.memory.clear();
        self.messages.restart();
        draft.event = Event::Crashed;
        self.hand_in(draft, Held::Nothing, None).await.map(drop)
    }

    /// A new process is there.
    pub(super) fn begin_life(&mut self) {
        self.process.life.since_us = self.turn.live_us().unwrap_or(self.now_us);
        self.process.life.steps = 0;
    }

    /// Is back after a crash.
    pub(crate) async fn restart(&mut self) -> Result<(), Error> {
        self.operation = Operation::default();
        let gone_us = std::mem::take(&mut self.process.gone_us);
        if gone_us > 0 {
            self.now_us = self.turn.sleep(gone_us).await? + gone_us;
        }
        self.begin_life();
        self.turn.note(self.draft(Event::Restarted)).await?;
        if let Some(reason) = self.process.life.end().filter(|_| self.has_short_lives()) {
            self.turn.note(self.draft(Event::CrashLooped { reason })).await?;
        }
        if self.database.is_connected() { Ok(()) } else { self.reconnect().await }
    }
}
