//! Counts the runs and the time of a test against the user's limits.

use std::cell::Cell;
use std::rc::Rc;
use std::time::Duration;

use sql_check::Progress;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::Options;
use crate::limits::{SETUP_TIMEOUT, waits};
use crate::report::doubt::span;

pub(super) struct Budget {
    max_runs: u64,
    max_time: Duration,
    started: Instant,
    /// When the first search run started. Earlier time is setup, and is exempt from the time limit.
    first_run: watch::Sender<Option<Instant>>,
    /// The time spent waiting for background work to repair violations. Exempt from the time limit.
    grace: Rc<Cell<Duration>>,
    run_time: Duration,
    runs: u64,
    bursts: u64,
}

impl Budget {
    pub(super) fn new(options: &Options, started: Instant, grace: Rc<Cell<Duration>>) -> Self {
        let Options { max_runs, max_time, .. } = *options;
        let first_run = watch::Sender::new(None);
        Self { max_runs, max_time, started, first_run, grace, run_time: Duration::ZERO, runs: 0, bursts: 0 }
    }

    /// Starts counting towards the time limit. Later calls have no effect.
    pub(crate) fn start_clock(&self) {
        self.first_run.send_modify(|began| _ = began.get_or_insert_with(Instant::now));
    }

    pub(crate) fn is_clock_running(&self) -> bool {
        self.first_run.borrow().is_some()
    }

    /// The time charged against the limit, which excludes setup and grace periods.
    pub(crate) fn time_used(&self) -> Duration {
        self.first_run
            .borrow()
            .map(|began| began.elapsed())
            .unwrap_or_default()
            .saturating_sub(self.grace.get())
    }

    /// The time since the setup began.
    pub(super) fn elapsed(&self) -> Duration {
        self.started.elapsed()
    }

    /// Completes when the search must end even in the middle of a run.
    pub(crate) fn cutoff(&self) -> impl Future<Output = ()> + use<> {
        let (mut first_run, max_time) = (self.first_run.subscribe(), self.max_time);
        let grace = Rc::clone(&self.grace);
        async move {
            drop(tokio::time::timeout(SETUP_TIMEOUT, first_run.wait_for(Option::is_some)).await);
            let began = Instant::now();
            let left = || {
                waits::longest_search(max_time).saturating_add(grace.get()).saturating_sub(began.elapsed())
            };
            while !left().is_zero() {
                tokio::time::sleep(left().min(waits::TIMER)).await;
            }
        }
    }

    pub(crate) fn count_run(&mut self) {
        self.runs += 1;
    }

    pub(crate) fn count_burst(&mut self) {
        self.bursts += 1;
    }

    pub(crate) fn add_run_time(&mut self, time: Duration) {
        self.run_time += time;
    }

    /// Overwrites the run counts, to exclude runs that the report does not cover.
    pub(crate) fn recount(&mut self, runs: u64, bursts: u64) {
        (self.runs, self.bursts) = (runs, bursts);
    }

    pub(super) fn runs(&self) -> u64 {
        self.runs
    }

    pub(super) fn bursts(&self) -> u64 {
        self.bursts
    }

    pub(super) fn progress(&self, pending: usize) -> Progress {
        Progress { runs: self.runs, pending: pending as u64, stress_runs: self.bursts }
    }

    pub(crate) fn is_out_of_runs(&self) -> bool {
        self.runs >= self.max_runs
    }

    pub(crate) fn is_out_of_time(&self) -> bool {
        self.runs > 0 && self.time_used() >= self.max_time
    }

    /// The milliseconds of the setup, of the search's runs, and of the whole test.
    pub(super) fn milliseconds(&self) -> [u64; 3] {
        let total = self.started.elapsed();
        let setup = self.first_run.borrow().map_or(total, |first| first - self.started);
        [setup, self.run_time, total].map(|time| time.as_millis() as u64)
    }

    pub(crate) fn advice_on_runs(&self) -> String {
        format!("the limit of {} runs was reached; raise it with --max-runs", self.max_runs)
    }

    /// Returns the "time limit reached" message, with an estimate for the `pending` runs.
    pub(crate) fn advice_on_time(&self, pending: usize) -> String {
        let needed = self.time_for(pending).filter(|needed| needed.as_secs() > 0);
        let more = needed.map(|needed| format!(". The search may need {} or more", span(needed)));
        let (limit, more) = (self.max_time, more.unwrap_or_default());
        format!("the limit of {limit:?} was reached; raise --max-time{more}")
    }

    fn time_for(&self, runs: usize) -> Option<Duration> {
        self.run_time.checked_div(u32::try_from(self.runs).ok()?)?.checked_mul(u32::try_from(runs).ok()?)
    }
}
