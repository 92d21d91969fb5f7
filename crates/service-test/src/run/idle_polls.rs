//! Lets the pollers find no work many times in a row, to see whether they then do something else.
//!
//! Runs hold an idle poll back. That also stops a count of empty polls, and a task that runs on every nth tick.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use super::{Halt, Runner};
use crate::limits::{TRIES_MAX, waits};
use crate::report::doubt::{Doubt, Reason};
use crate::step::ids::{ProcessId, RoundId};
use crate::world::Testbed;
use crate::world::router::Surprise;

/// Where a process asks for work.
#[derive(Clone, Copy)]
enum Source {
    Round(RoundId),
    /// A receive from SQS, or `basic.get` on RabbitMQ.
    Queue,
    /// A blocking pop in Redis that has a timeout.
    Pop,
}

/// One polling loop of one process, and how often it has been told that there is no work.
struct Watched {
    process: ProcessId,
    source: Source,
    polls: u32,
    began: Instant,
    last_poll: Instant,
    /// The time between two polls. For a queue or a pop, it is known after the second one.
    interval: Option<Duration>,
    /// The longest time between two polls, which grows if the worker backs off.
    longest_interval: Duration,
}

impl Watched {
    fn new(process: ProcessId, source: Source, interval: Option<Duration>) -> Self {
        let (began, longest_interval) = (Instant::now(), interval.unwrap_or_default());
        Self { process, source, polls: 0, began, last_poll: began, interval, longest_interval }
    }

    fn awaits_answer(&self, testbed: &Testbed) -> bool {
        match self.source {
            Source::Round(round) => testbed.router().is_poll_held(self.process, round),
            // A consumer that never sleeps would keep a core busy while slower pollers are watched.
            Source::Queue if self.is_done(testbed.file.settle) => false,
            Source::Queue => testbed.brokers.ask(|broker| broker.has_parked_poll(self.process.get())),
            Source::Pop => testbed
                .fleet
                .redis()
                .is_some_and(|server| server.has_overdue_pop(self.process, waits::IDLE_POP)),
        }
    }

    fn answer(&self, testbed: &mut Testbed) {
        match self.source {
            Source::Round(_) => testbed.gate().dismiss_polls(self.process),
            Source::Queue => testbed.brokers.change(|broker| broker.dismiss_polls(self.process.get())),
            Source::Pop => testbed.time_out_pops(waits::IDLE_POP),
        }
    }

    fn note_poll(&mut self) {
        if self.polls > 0 {
            let interval = self.last_poll.elapsed();
            self.interval.get_or_insert(interval);
            self.longest_interval = self.longest_interval.max(interval);
        }
        self.polls += 1;
        self.last_poll = Instant::now();
    }

    /// Whether the worker has had [`TRIES_MAX`] empty polls, and the time for a task that goes by its own clock.
    fn is_done(&self, settle: Option<Duration>) -> bool {
        let (polls, least) = (self.completed_polls(), settle.unwrap_or(waits::SETTLE));
        // Counting polls instead of time keeps a busy machine from shortening the watch.
        let counted = self.interval.unwrap_or_default().max(waits::SHORTEST_POLL) * polls;
        polls >= TRIES_MAX && (counted >= least || self.began.elapsed() >= waits::for_idle_polls(least))
    }

    /// Omits the latest poll, because only the next one shows that nothing else followed it.
    fn completed_polls(&self) -> u32 {
        self.polls.saturating_sub(1)
    }

    /// Whether the worker has stopped polling, or polls too rarely to wait for the rest of its polls.
    fn is_overdue(&self, testbed: &Testbed) -> bool {
        let settle = testbed.file.settle;
        let is_silent = self.last_poll.elapsed() > waits::between_idle_polls(settle);
        is_silent && !self.is_done(settle) && !self.awaits_answer(testbed)
    }

    fn has_backed_off(&self) -> bool {
        self.interval.is_some_and(|interval| self.longest_interval > 2 * interval + waits::JUST_MISSED)
    }
}

/// The fewest empty polls in a row for which any worker was watched.
pub(crate) struct IdleBound {
    worker: String,
    polls: u32,
}

impl IdleBound {
    pub(crate) fn text(&self) -> String {
        format!("The test watched {} for {} empty polls in a row.", self.worker, self.polls)
    }
}

impl Runner<'_> {
    /// Answers each poll with "no work" at least [`TRIES_MAX`] times. Halts or reports a doubt if a process sends
    /// something else, or stops polling.
    pub(crate) async fn watch_idle_polls(&mut self) -> Result<Option<Doubt>, Halt> {
        if self.timing.doubts.iter().any(|doubt| matches!(doubt.reason, Reason::SlowTimer { .. })) {
            // The test can no longer hold, so a long watch would only delay the verdict.
            return Ok(None);
        }
        let are_polling =
            |testbed: &Testbed| !testbed.cast.processes().any(|process| owes_a_poll(testbed, process));
        self.world.testbed.wait_until(waits::NEXT_POP, are_polling).await?;
        let (mut all, settle) = (polls_to_watch(&self.world.testbed), self.world.file.settle);
        if all.is_empty() {
            return Ok(None);
        }
        let testbed = &mut self.world.testbed;
        let is_disturbed = |testbed: &Testbed| testbed.router().surprise.is_some();
        while !all.iter().all(|watched| watched.is_done(settle)) {
            let since = Instant::now();
            let has_news = |testbed: &Testbed| {
                is_disturbed(testbed) || all.iter().any(|watched| watched.awaits_answer(testbed))
            };
            testbed.wait_until(waits::DISMISS_PAUSE, has_news).await?;
            testbed.exempt_from_time_limits(since.elapsed());
            if all.iter().any(|watched| watched.is_overdue(testbed)) {
                // On a busy machine, the worker may only be waiting for CPU time.
                testbed.await_all_idle().await?;
            }
            if is_disturbed(testbed) || stopped_poller(testbed, &all).is_some() {
                break;
            }
            let waiting: Vec<_> = all.iter_mut().filter(|watched| watched.awaits_answer(testbed)).collect();
            for watched in waiting {
                watched.note_poll();
                watched.answer(testbed);
            }
            // A round that is not watched may occupy the loop or the connection of one that is.
            for watched in &all {
                testbed.gate().dismiss_polls(watched.process);
            }
        }
        let stopped = stopped_poller(testbed, &all);
        if all.iter().any(|watched| !watched.is_done(settle) || watched.has_backed_off()) {
            self.world.prefer_restart();
        }
        self.note_watch(&all);
        match self.await_surprise(Instant::now()).await {
            Err(Halt::Surprised(surprise)) => return self.explain_surprise(&all, surprise).await.map(Some),
            result => result?,
        }
        Ok(stopped.or_else(|| stopped_poller(&self.world.testbed, &all)))
    }

    /// Records for the report how many polls were watched, and how long the slowest poller took for them.
    fn note_watch(&mut self, all: &[Watched]) {
        let testbed = &self.world.testbed;
        self.timing.idle_bound = lowest_bound(testbed, all);
        let done = all.iter().filter(|watched| watched.is_done(testbed.file.settle));
        if let Some(slowest) = done.min_by_key(|watched| watched.polls) {
            let worker = testbed.cast.title(testbed.cast.first_twin(slowest.process));
            self.timing.delays.add_polls(worker, slowest.began.elapsed(), slowest.polls);
        }
    }

    /// Reports a step that keeps a consumer from its next poll, because no run can have it. Halts for any other
    /// step, so that the search learns to schedule it.
    async fn explain_surprise(&mut self, all: &[Watched], surprise: Surprise) -> Result<Doubt, Halt> {
        let testbed = &mut self.world.testbed;
        let is_consumer = |watched: &&Watched| {
            watched.process == surprise.process && !matches!(watched.source, Source::Round(_))
        };
        if let Some(consumer) = all.iter().find(is_consumer) {
            let limit = waits::for_next_round(consumer.longest_interval);
            if !testbed.wait_until(limit, |testbed| !owes_a_poll(testbed, consumer.process)).await? {
                let (worker, line) =
                    (testbed.cast.title(consumer.process), testbed.cast.line_of(consumer.process));
                self.world.abandon_run().await?;
                return Ok(Reason::StepAfterEmptyPoll { worker, statement: surprise.text }.at(line));
            }
        }
        if surprise.metric.is_some() && holds_up_a_poll(testbed, all, surprise.process).await? {
            // A count in the polling loop may decide whether the worker gives up.
            testbed.background_mut().metrics.refute(surprise.key);
        }
        if !self.timing.surprises.contains_key(&surprise.key) {
            testbed.fallback.allow_one_surprise();
        }
        Err(Halt::Surprised(surprise))
    }
}

/// Whether a poll of `process` stays away while its unexpected step is held, so that both are in one loop.
async fn holds_up_a_poll(
    testbed: &mut Testbed,
    all: &[Watched],
    process: ProcessId,
) -> Result<bool, Failure> {
    let is_own_round =
        |watched: &&Watched| watched.process == process && matches!(watched.source, Source::Round(_));
    let own: Vec<_> = all.iter().filter(is_own_round).collect();
    let longest = own.iter().map(|watched| watched.longest_interval).max().unwrap_or_default();
    let have_come = |testbed: &Testbed| own.iter().all(|watched| watched.awaits_answer(testbed));
    if !testbed.wait_until(waits::for_next_round(longest), have_come).await? {
        testbed.await_all_idle().await?;
    }
    Ok(!have_come(testbed))
}

/// Whether a consumer has yet to send its next poll of a queue, or its next blocking pop.
fn owes_a_poll(testbed: &Testbed, process: ProcessId) -> bool {
    testbed.fleet.owes_a_pop(process) || testbed.brokers.ask(|broker| broker.owes_a_queue_poll(process.get()))
}

/// The polls of the user's own code. A job library's are left alone, because it counts in rows or keys.
fn polls_to_watch(testbed: &Testbed) -> Vec<Watched> {
    let mut all = Vec::new();
    for process in testbed.cast.processes().filter(|process| !testbed.router().standbys.contains(*process)) {
        for (id, round) in testbed.background().rounds_of(process) {
            if !round.is_heartbeat && !round.is_tick && !testbed.is_of_a_job_library(id) {
                all.push(Watched::new(process, Source::Round(id), Some(round.interval)));
            }
        }
        if testbed.brokers.ask(|broker| broker.has_parked_poll(process.get())) {
            all.push(Watched::new(process, Source::Queue, None));
        }
        if testbed
            .fleet
            .redis()
            .is_some_and(|server| server.has_timed_pop(process) && !server.has_job_library())
        {
            all.push(Watched::new(process, Source::Pop, None));
        }
    }
    all
}

fn ended_poller<'w>(testbed: &Testbed, all: &'w [Watched]) -> Option<&'w Watched> {
    let (process, _) = testbed.fleet.first_exit()?;
    all.iter().find(|watched| watched.process == process)
}

fn stopped_poller(testbed: &Testbed, all: &[Watched]) -> Option<Doubt> {
    let ended = ended_poller(testbed, all);
    let stopped = ended.or_else(|| all.iter().find(|watched| watched.is_overdue(testbed)))?;
    let poll = match stopped.source {
        Source::Round(round) => Some(testbed.background().rounds[round].text.clone()),
        Source::Queue | Source::Pop => None,
    };
    let worker = testbed.cast.title(stopped.process);
    let waited = ended.is_none().then(|| waits::between_idle_polls(testbed.file.settle));
    let reason = Reason::PollsStopped { worker, poll, waited };
    Some(testbed.fleet.doubt_about(stopped.process, reason))
}

/// The bound for the polls that look for work. A slower task in the same loop does not count as one.
fn lowest_bound(testbed: &Testbed, all: &[Watched]) -> Option<IdleBound> {
    let is_poll = |watched: &&Watched| match watched.source {
        Source::Round(id) => {
            let round = &testbed.background().rounds[id];
            !round.is_periodic && round.follows.is_empty()
        }
        Source::Queue | Source::Pop => true,
    };
    let watched = all.iter().filter(is_poll).min_by_key(|watched| watched.polls)?;
    Some(IdleBound { worker: testbed.cast.title(watched.process), polls: watched.completed_polls() })
}
