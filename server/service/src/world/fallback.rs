//! Ends a search that cannot schedule a worker, and prepares the world for sampling.
//!
//! The search is judged by its *idle time*: that in which every process sleeps. A busy machine or a slow start adds little
//! to it, so neither ends a search.

use std::time::Duration;

use script::Failure;
use tokio::time::Instant;
use tracing::info;

use super::processes::{Attempt, ProcessState};
use super::router::{Mode, Router, Surprise};
use super::{Phase, World};
use crate::analysis::access::words;
use crate::limits::waits::{self, sampling};
use crate::report::doubt::{Doubt, Reason};
use crate::step::queues::reaper_of;
use crate::transport::{Event, Origin};

/// Time in which a process is awake counts this many times less. It must count, since a process may never sleep.
const AWAKE_DIVISOR: u32 = 5;

/// The search waits for about this many settle times to learn a timer.
const SETTLES: u32 = 3;

/// Measures idle time by looking at the processes now and then.
pub struct IdleClock {
    now: Duration,
    looked: Instant,
}

impl Default for IdleClock {
    fn default() -> Self {
        Self { now: Duration::ZERO, looked: Instant::now() }
    }
}

impl IdleClock {
    pub fn now(&self) -> Duration {
        self.now
    }

    pub fn advance(&mut self, world: &mut World) {
        let elapsed = self.looked.elapsed();
        if world.is_setting_up() {
            // A build or a migration may take minutes, and has a time limit of its own.
            self.looked = Instant::now();
        } else if elapsed >= sampling::LOOK {
            // A longer gap was spent on work of our own.
            let elapsed = elapsed.min(2 * sampling::LOOK);
            self.now += if world.is_asleep() { elapsed } else { elapsed / AWAKE_DIVISOR };
            self.looked = Instant::now();
        }
    }
}

/// How long the search may go without completing a run.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub enum Patience {
    #[default]
    Unlimited,
    /// Sampling is still to come.
    Short,
    /// Sampling has found nothing, and the test ends at this time.
    Until(Instant),
}

/// What is known about whether the search can schedule the workers.
#[derive(Default)]
pub struct Fallback {
    pub patience: Patience,
    /// The search was ended although it might have come to a verdict.
    pub was_cut_short: bool,
    /// The error with which the test would have ended.
    pub error: Option<Failure>,
    /// The state is saved before the workers start, so that they find the jobs that the setup has queued.
    pub(super) saves_before_start: bool,
    /// Something has come that no request or job was expected to send.
    has_met_timer: bool,
    /// Present while the idle processes are studied.
    pub(super) study_began: Option<Instant>,
    /// Since the search last completed a run: its idle time, and the first sign of trouble.
    clock: IdleClock,
    trouble: Option<Doubt>,
}

/// Whether a process that was started can take requests.
#[derive(Default)]
pub struct Readiness(Attempt);

impl Fallback {
    pub fn new(is_allowed: bool) -> Self {
        Self { patience: if is_allowed { Patience::Short } else { Patience::Unlimited }, ..Self::default() }
    }

    /// Says that a run has come to its end. After a sign of trouble, that is no progress until one is judged.
    pub fn note_run(&mut self) {
        if self.trouble.is_none() {
            self.note_progress();
        }
    }

    /// Says that the search has judged a run.
    pub fn note_progress(&mut self) {
        self.clock = IdleClock::default();
        self.trouble = None;
    }
}

impl World {
    /// Sampling needs background work and an invariant. It delivers no messages of a broker, and cannot tell which
    /// session has made a call.
    pub fn can_be_sampled(&self) -> bool {
        let asks_for_caller = |sql: &str| {
            ["calls", "session"].iter().all(|name| words(sql).any(|word| word.eq_ignore_ascii_case(name)))
        };
        self.has_timers()
            && !self.file.invariants.is_empty()
            && self.file.messages.is_empty()
            && !self.cast.processes().any(|process| self.consumes(process))
            && !self.file.invariants.iter().any(|invariant| asks_for_caller(&invariant.sql.text))
    }

    fn has_timers(&self) -> bool {
        self.fallback.has_met_timer
            || !self.file.workers.is_empty()
            || !self.router.background.rounds.is_empty()
    }

    fn is_setting_up(&self) -> bool {
        self.router.phase(self.cast.setup_process()) != Phase::Stopped
    }

    fn is_asleep(&mut self) -> bool {
        self.cast.processes().all(|process| {
            self.router.phase(process) == Phase::Stopped
                || self.processes.activity(process).is_none_or(|activity| activity.is_asleep)
        })
    }

    /// The next event, unless the deadline comes first. Fails if the search has had its time.
    pub(super) async fn next_event(&mut self, deadline: Instant) -> Result<Option<(Origin, Event)>, Failure> {
        loop {
            let is_watched = self.fallback.patience != Patience::Unlimited && self.has_timers();
            if is_watched {
                self.check_patience()?;
            }
            let until = if is_watched { deadline.min(Instant::now() + sampling::LOOK) } else { deadline };
            match tokio::time::timeout_at(until, self.links.events.recv()).await {
                Ok(event) => return Ok(event),
                Err(_) if until == deadline => return Ok(None),
                Err(_) => {}
            }
        }
    }

    fn check_patience(&mut self) -> Result<(), Failure> {
        let mut clock = std::mem::take(&mut self.fallback.clock);
        let before = clock.now();
        clock.advance(self);
        let idle = clock.now();
        self.fallback.clock = clock;
        if idle == before {
            return Ok(());
        }
        self.note_long_study();
        // With settle_ms the user has said that the timers are slow.
        let idle = idle.saturating_sub(SETTLES * self.file.settle.unwrap_or_default());
        let (trouble, line) = (self.fallback.trouble.clone(), self.line_of(self.cast.setup_process() - 1));
        let is_over = match self.fallback.patience {
            Patience::Until(end) if idle > sampling::ATTEMPT && Instant::now() > end => true,
            Patience::Short if trouble.is_some() => idle > sampling::ATTEMPT,
            _ => idle > sampling::LONG_ATTEMPT,
        };
        let hopeless = self.timer_in_redis();
        if !is_over && hopeless.is_none() || !self.can_be_sampled() {
            return Ok(());
        }
        info!(?idle, ?trouble, "the search is given up");
        self.fallback.was_cut_short = hopeless.is_none();
        self.fallback.patience = Patience::Unlimited;
        Err(self.give_up(hopeless.or(trouble).unwrap_or_else(|| Reason::SearchTooSlow.at(line))))
    }

    /// After such a timer, the search has no verdict.
    fn timer_in_redis(&self) -> Option<Doubt> {
        let server = self.redis()?;
        self.router.background.rounds.iter().find_map(|round| {
            let command = round.replies.iter().find_map(|(key, _)| server.name_of(*key))?;
            Some(Reason::TimerInRedis { command }.at(self.line_of(*round.senders.keys().next()?)))
        })
    }

    fn note_trouble(&mut self, process: usize, statement: Option<String>) {
        let doubt = self.not_scheduled(process, statement);
        self.fallback.trouble.get_or_insert(doubt);
    }

    fn not_scheduled(&self, process: usize, statement: Option<String>) -> Doubt {
        Reason::NotScheduled { process: self.cast.title(process), statement }.at(self.line_of(process))
    }

    /// A timer beside a known poll may be the first of many.
    pub fn note_surprise(&mut self, surprise: &Surprise) {
        let is_worker = self.cast.is_declared(surprise.process)
            || self.rounds_of_copies(surprise.process).next().is_some();
        self.fallback.has_met_timer |= surprise.owner.is_none();
        if surprise.owner.is_none() && is_worker {
            self.note_trouble(surprise.process, Some(surprise.text.trim().to_owned()));
        }
    }

    /// The libraries that we know have slow polls, and are worth the wait.
    fn note_long_study(&mut self) {
        let has_library = || self.database.tables().all().iter().any(|table| reaper_of(table).is_some());
        let is_long = self.fallback.study_began.is_some_and(|began| began.elapsed() > sampling::STUDY);
        if is_long && self.fallback.trouble.is_none() && !has_library() {
            self.note_trouble(self.cast.setup_process() - 1, None);
        }
    }

    /// Takes in that a worker, which has been connected for this long, has not sent the poll that it had sent before.
    pub(super) fn note_late_poll(&mut self, process: usize, waited: Duration) {
        let interval = self.rounds_of_copies(process).map(|(_, round)| round.interval).max();
        let is_late =
            interval.is_some_and(|interval| waited > waits::for_next_round(interval) + sampling::LATE_POLL);
        if is_late && self.cast.is_declared(process) {
            self.note_trouble(process, None);
        }
    }

    /// Turns an error that only the scheduler has with a process into a reason to sample.
    pub fn cannot_schedule(&mut self, process: usize, error: Failure) -> Failure {
        if self.fallback.patience == Patience::Unlimited || !self.can_be_sampled() {
            return error;
        }
        self.fallback.error = Some(error);
        self.give_up(self.not_scheduled(process, None))
    }

    /// Ends the processes, and forgets what the search has learned of them.
    async fn forget_search(&mut self, patience: Patience) -> Result<(), Failure> {
        self.fallback = Fallback { patience, ..Fallback::default() };
        self.dead_end = None;
        self.kill_processes().await?;
        self.router = Router::new(self.cast.clone());
        for slot in &mut self.slots {
            *slot = ProcessState { has_connected: slot.has_connected, ..ProcessState::new() };
        }
        self.hidden_queues.clear();
        self.doubts = Default::default();
        self.restarts_for_each_run = false;
        self.renewal = Default::default();
        self.clear_output();
        Ok(())
    }

    /// Repeats the setup. If `starts_first`, the processes start before the state is saved, and may create their tables.
    pub async fn set_up_for_sampling(&mut self, starts_first: bool) -> Result<(), Failure> {
        self.forget_search(Patience::Unlimited).await?;
        self.fallback.saves_before_start = !starts_first;
        self.set_up_again().await?;
        self.kill_processes().await
    }

    pub async fn set_up_for_search(&mut self, end: Instant) -> Result<(), Failure> {
        self.forget_search(Patience::Until(end)).await?;
        self.warnings.extend(self.database.renew().await?);
        self.written.clear();
        self.set_up().await
    }

    /// Restores the saved state with no process running. From then on, every step is held for the sampler.
    pub async fn reset_for_sample(&mut self) -> Result<(), Failure> {
        self.kill_processes().await?;
        self.router = Router::new(self.cast.clone());
        self.database.keep_id_blocks(false);
        self.restore().await?;
        self.publish_messages();
        self.clear_output();
        self.calls().borrow_mut().clear();
        self.router.set_mode(Mode::Watching);
        Ok(())
    }

    /// Starts a process, and holds its steps from the first one on.
    pub fn spawn_watched(&mut self, process: usize) -> Result<(), Failure> {
        self.spawn(process)?;
        self.router.set_phase(process, Phase::Ready);
        Ok(())
    }

    /// Whether a service takes requests, or a worker has connected or has had its time for that. It does not wait.
    pub async fn is_up(&mut self, process: usize, readiness: &mut Readiness) -> Result<bool, Failure> {
        let is_late =
            self.slots[process].started.elapsed() > self.cast.launch(&self.file, process).start_timeout;
        if self.cast.is_declared(process) {
            return Ok(is_late || self.router.lines().any(|(_, line)| line.process == process));
        }
        match self.is_ready(process, &mut readiness.0).await {
            false if is_late => Err(self.not_ready(process, std::mem::take(&mut readiness.0))),
            is_ready => Ok(is_ready),
        }
    }
}
