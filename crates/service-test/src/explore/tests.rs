//! Tests complete searches against scripted systems, in virtual time.

mod brokers;
mod idle_polls;
mod load;
mod locks;
mod loops;
mod patience;
mod pollers;
mod redis;
mod rest;
mod systems;
mod time;
mod tries;
mod untested;
mod workers;

use std::path::Path;
use std::sync::Arc;

use sql_check::Verdict;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::Explorer;
use crate::Options;
use crate::file::TestFile;
use crate::file::cast::Cast;
use crate::report::doubt::Reason;
use crate::world::driver::Links;
use crate::world::driver::scripted::System;
use crate::world::fixture::in_virtual_time;
use crate::world::{World, start_brokers};

/// A builder for a test file and the scripted system that it tests.
#[derive(Default)]
struct Case {
    keys: String,
    tables: String,
    system: System,
    /// Whether the search may fall back to sampling.
    may_sample: bool,
    has_redis: bool,
}

#[derive(Debug)]
struct Outcome {
    verdict: Verdict,
    reasons: Vec<Reason>,
    notes: String,
    runs: u64,
    waited_ms: Option<u64>,
    caveats: Vec<String>,
    /// The virtual time of the whole test.
    seconds: u64,
    /// A step of the counterexample waited for a lock.
    has_lock_wait: bool,
    headline: String,
    /// The highest attempt of a step of the counterexample.
    attempts: u32,
    counterexample: Vec<String>,
}

impl Case {
    fn new(sql: &str, invariant: &str, system: System) -> Self {
        let tables =
            format!("[setup]\nsql = {sql:?}\n[[invariant]]\nname = 'the rule'\nsql = {invariant:?}\n");
        Self { tables, system, ..Self::default() }
    }

    fn key(mut self, line: &str) -> Self {
        self.keys += &format!("{line}\n");
        self
    }

    fn fault(self, name: &str) -> Self {
        self.key(&format!("faults = [{name:?}]"))
    }

    /// Adds clients that each send one request to `/`.
    fn clients(mut self, copies: usize) -> Self {
        self.tables += &format!(
            "[service]\ncommand = 'service'\n[[session]]\ncopies = {copies}\n[[session.request]]\npath = '/'\n"
        );
        self
    }

    fn workers(mut self, copies: usize) -> Self {
        self.tables += &format!("[[worker]]\nname = 'payer'\ncommand = 'worker'\ncopies = {copies}\n");
        self
    }

    /// Gives the last added worker a `reaper`: SQL that releases abandoned jobs.
    fn reaper(mut self, sql: &str) -> Self {
        self.tables += &format!("reaper = {sql:?}\n");
        self
    }

    fn under_load(self, seed: u64) -> Self {
        Self { system: self.system.under_load(seed), ..self }
    }

    fn with_redis(self) -> Self {
        Self { has_redis: true, ..self }
    }

    fn run(mut self) -> Outcome {
        let file =
            TestFile::parse(&(self.keys + &self.tables), Path::new("."), |_| Err(String::new())).unwrap().0;
        let test = async {
            let (cast, options) = (Cast::of(&file), Options::new(String::new(), CancellationToken::new()));
            let options = Options { may_sample: self.may_sample, ..options };
            let links = Links::new(&cast, start_brokers(&file));
            if self.has_redis {
                self.system.start_redis().await;
            }
            let driver = self.system.driver(&cast, &links);
            let mut world = World::new(Arc::clone(&file), &options, links, driver);
            let set_up = world.set_up().await;
            assert!(set_up.is_ok() || world.testbed.obstacle().is_some(), "{set_up:?}");
            let started = Instant::now();
            let mut explorer = Explorer::new(&mut world, &options, started);
            let result = explorer.run(&mut |_| ()).await;
            explorer.excuse_by_obstacle(result).unwrap();
            let ((verdict, doubts), tested) = (explorer.decide().into_verdict(), explorer.report());
            let report = tested.report;
            let reasons = doubts.iter().map(|doubt| doubt.reason.clone()).collect();
            let counterexample =
                report.counterexample.iter().map(|step| format!("{}: {}", step.session, step.sql)).collect();
            let has_lock_wait = report.counterexample.iter().any(|step| step.waits_for.is_some());
            // With --nocapture, these lines show whether a change to the scheduler has changed any search.
            println!("{verdict:?} after {} runs and {:?}", report.runs, started.elapsed());
            world.close().await;
            Outcome {
                verdict,
                has_lock_wait,
                reasons,
                notes: report.notes.join("\n"),
                runs: report.runs,
                waited_ms: tested.waited_ms,
                caveats: tested.caveats,
                seconds: tested.total_ms / 1_000,
                attempts: report.counterexample.iter().map(|step| step.attempt).max().unwrap_or(0),
                headline: tested.details.summary.map(|summary| summary.headline).unwrap_or_default(),
                counterexample,
            }
        };
        in_virtual_time(test)
    }

    #[track_caller]
    fn assert(self, verdict: Verdict) -> Outcome {
        let outcome = self.run();
        assert_eq!(outcome.verdict, verdict, "{outcome:#?}");
        outcome
    }

    /// Asserts that the verdict is undecided, and returns the first reason.
    #[track_caller]
    fn undecided(self) -> Reason {
        self.assert(Verdict::Undecided).reasons.remove(0)
    }
}
