//! Decides when a session has sent everything that it will send before its next step.
//!
//! A request may send several statements at once, or go on after its response, and nothing announces either. So the first
//! time that a session is in a state, the run waits to see whether more comes, and later runs expect the same.

use std::collections::{HashMap, HashSet};
use std::time::Duration;

use script::Failure;
use tokio::time::Instant;

use super::{Abort, Operation, Run, hash};
use crate::file::error_at;
use crate::hub::Hub;
use crate::limits::CACHED_MAX;
use crate::report::StepKind;

/// The wait in a new state: at the end of a new path, in a request that may work in parallel, and otherwise.
const AFTER_RESPONSE: Duration = Duration::from_millis(150);
const IN_PARALLEL: Duration = Duration::from_millis(25);
const IN_SEQUENCE: Duration = Duration::from_millis(2);
/// The least wait for something that has come in the same state before.
const EXPECTED: Duration = Duration::from_millis(400);
/// How long a process gets to end after it has dropped a request.
const EXIT_PAUSE: Duration = Duration::from_millis(500);

/// What the runs so far have shown about the service's requests.
#[derive(Default)]
pub struct Habits {
    /// For each state: none if nothing more came in it, or else how long that took.
    states: HashMap<u64, Option<Duration>>,
    /// Requests, as a program and an index, that have sent more while something of theirs was held.
    parallel: HashSet<(usize, usize)>,
    /// Hashes of the requests with the steps and the status that they have ended with.
    paths: HashSet<u64>,
    /// By shape: how often a request that ran alone had the same result.
    repeats: HashMap<u64, u32>,
    longest_silence: Duration,
    /// The first runs are over, in which a request may be slow and may do anything.
    pub is_warm: bool,
    /// How often the habits were forgotten because runs diverged. Each time makes the waits longer.
    pub doublings: u32,
}

impl Habits {
    pub fn forget(&mut self) {
        self.states.retain(|_, delay| delay.is_some());
        self.paths.clear();
        self.doublings += 2;
    }

    /// `count` is the present number, if the request runs alone.
    pub(super) fn repeats_alone(&mut self, shape: u64, count: Option<u32>) -> u32 {
        if let Some(count) = count.filter(|_| !self.is_warm && self.repeats.len() < CACHED_MAX) {
            self.repeats.entry(shape).and_modify(|most| *most = count.max(*most)).or_insert(count);
        }
        self.repeats.get(&shape).copied().unwrap_or(0)
    }

    fn note(&mut self, state: u64, request: (usize, usize), delay: Option<Duration>) {
        self.parallel.extend(delay.map(|_| request));
        if self.states.len() < CACHED_MAX || self.states.contains_key(&state) {
            let known = self.states.entry(state).or_default();
            *known = delay.max(*known);
        }
    }
}

/// The state in which a session was last taken to be quiet, its arrivals until then, and the time.
#[derive(Default)]
pub(super) struct Quiet(Option<(u64, u64, Instant)>);

impl Quiet {
    pub fn forget(&mut self) {
        self.0 = None;
    }
}

impl Run<'_, '_> {
    /// The longest that a request may be silent. Once the service is warm, it is a part of the file's limit.
    pub(super) fn stall_limit(&self) -> Duration {
        let limit = self.harness.file.timeout;
        if self.habits.is_warm {
            (5 * self.habits.longest_silence).clamp(limit * 3 / 10, limit)
        } else {
            limit
        }
    }

    fn request_key(&self, session: usize) -> (usize, usize) {
        (self.harness.file.sessions[session].program, self.request_of(session).0)
    }

    /// Waits until the session, which has just been released, has sent what it will.
    pub(super) async fn await_quiet(&mut self, session: usize) -> Result<(), Failure> {
        let (request, arrivals_before) = (
            self.request_key(session),
            self.sessions[session].quiet.0.take().map(|(_, arrivals, _)| arrivals),
        );
        while !self.notice_exit() && self.record.abort.is_none() {
            let (held, since) = (self.held(session), Instant::now());
            if held.is_empty() && self.is_in_flight(session) && !self.is_blocked(session) {
                self.await_first(session).await?;
                continue;
            }
            let arrivals = self.harness.hub.mailboxes[session].arrivals;
            let state =
                hash((self.sessions[session].history, Vec::from_iter(held.iter().map(|(_, shape)| shape))));
            let wait = match self.habits.states.get(&state) {
                Some(None) => Duration::ZERO,
                Some(Some(delay)) => EXPECTED.max(3 * *delay),
                None => self.first_wait(session, &held, arrivals_before == Some(arrivals)),
            };
            let has_more = !wait.is_zero() && self.await_arrival(session, wait).await?;
            self.habits.note(state, request, has_more.then(|| since.elapsed()));
            if !has_more {
                self.sessions[session].quiet = Quiet(Some((state, arrivals, since)));
                break;
            }
        }
        Ok(())
    }

    /// How long to wait in a state that no run has been in. `is_unchanged` says that nothing has come since the release.
    fn first_wait(&mut self, session: usize, held: &[(Operation, u64)], is_unchanged: bool) -> Duration {
        let request = self.request_key(session);
        let is_parallel = self.habits.parallel.contains(&request);
        let is_at_end = held.first().is_none_or(|(operation, _)| *operation == Operation::Respond);
        let path = hash((request, &self.sessions[session].path, held.first().map(|(_, status)| status)));
        let is_new = is_at_end && self.habits.paths.len() < CACHED_MAX && self.habits.paths.insert(path);
        self.record.has_new_path |= is_new;
        let wait = match is_at_end {
            true if is_new || is_parallel => AFTER_RESPONSE,
            _ if is_unchanged => (2 * self.habits.longest_silence).clamp(IN_PARALLEL, AFTER_RESPONSE),
            _ if is_parallel || !self.habits.is_warm => IN_PARALLEL,
            _ => IN_SEQUENCE,
        };
        wait * (1 << self.habits.doublings)
    }

    /// Tells whether the session sends more within `wait`. The wait starts again while its process opens a connection or
    /// sends statements that are no steps.
    async fn await_arrival(&mut self, session: usize, wait: Duration) -> Result<bool, Failure> {
        let (process, arrivals, started) = (
            self.harness.file.process_of(session),
            self.harness.hub.mailboxes[session].arrivals,
            Instant::now(),
        );
        let has_more = |hub: &Hub| hub.mailboxes[session].arrivals > arrivals;
        let mut deadline = started + wait;
        while !self
            .harness
            .pump_until(deadline, |hub| has_more(hub) || hub.slots[process].exit().is_some())
            .await?
        {
            let (hub, now) = (&self.harness.hub, Instant::now());
            let is_busy = hub.slots[process].connecting > 0
                || hub
                    .links
                    .values()
                    .any(|link| link.process == process && link.is_running() && !link.is_scheduled);
            deadline = if is_busy { now + wait } else { hub.slots[process].last_traffic + wait };
            if deadline <= now || now > started + wait + EXPECTED {
                break;
            }
        }
        Ok(has_more(&self.harness.hub))
    }

    /// Waits for the next thing from a request that has nothing held, so that something must come.
    async fn await_first(&mut self, session: usize) -> Result<(), Failure> {
        let (process, arrivals) =
            (self.harness.file.process_of(session), self.harness.hub.mailboxes[session].arrivals);
        let (started, limit) = (Instant::now(), self.stall_limit());
        let has_come =
            |hub: &Hub| hub.mailboxes[session].arrivals > arrivals || hub.slots[process].exit().is_some();
        if self.harness.pump_until(started + limit, has_come).await? {
            self.habits.longest_silence = self.habits.longest_silence.max(started.elapsed());
            return Ok(());
        }
        if self.harness.hub.has_parked(process) {
            self.harness.hub.slots[process].frees_background = true;
            self.harness.hub.advance_all();
            if self.harness.pump_until(Instant::now() + limit, has_come).await? {
                let request = self.request_of(session).1;
                let cause = format!(
                    "{} waits for background work, or sends the same statement as a poller, and background work is not \
                     interleaved; stop it for the test and trigger it with [[after]], or give it its own pool",
                    request.title()
                );
                self.record.doubts.push(error_at(request.line, cause));
                self.record.is_slow = true;
                return Ok(());
            }
        }
        let others = Vec::from_iter(
            (0..self.sessions.len()).filter(|other| *other != session && self.is_under_way(*other)),
        );
        let likely = match &others[..] {
            [] => {
                "It hangs, or waits for something that the test does not provide; if it is only slow, raise timeout_ms"
            }
            _ if others.iter().any(|other| self.harness.file.process_of(*other) == process) => {
                "It probably waits for a paused request in the same process: for a mutex, a pool of one connection or a \
                 single worker. That protects nothing once there is a second process; remove the key processes to test that"
            }
            _ => {
                "It probably waits for a paused request through something that the test cannot see, such as a lock in Redis \
                  or in a file; if it only pauses, raise timeout_ms"
            }
        };
        self.stall(session, &format!("was silent for {limit:.1?}. {likely}"));
        Ok(())
    }

    /// Learns from whatever has come after a session was taken to be quiet. This run's choices were then made too early.
    pub(super) fn notice_late_arrivals(&mut self) {
        for session in 0..self.sessions.len() {
            let (now, request) = (self.harness.hub.mailboxes[session].arrivals, self.request_key(session));
            if let Some((state, arrivals, since)) =
                self.sessions[session].quiet.0.as_mut().filter(|(_, arrivals, _)| *arrivals < now)
            {
                self.habits.note(*state, request, Some(since.elapsed()));
                (*arrivals, self.record.had_late_arrival) = (now, true);
            }
        }
    }

    /// Gives the session's process a moment to end, after it has dropped a request.
    pub(super) async fn await_exit(&mut self, session: usize) -> Result<(), Failure> {
        let process = self.harness.file.process_of(session);
        self.harness
            .pump_until(Instant::now() + EXIT_PAUSE, |hub| hub.slots[process].exit().is_some())
            .await?;
        self.notice_exit();
        Ok(())
    }

    /// Ends the run if a process has ended by itself, and tells whether one has.
    pub(super) fn notice_exit(&mut self) -> bool {
        let exited = self
            .harness
            .hub
            .slots
            .iter()
            .enumerate()
            .find_map(|(process, slot)| Some((slot.running.unwrap_or(process), slot.exit()?)));
        if let Some((session, status)) = exited.filter(|_| self.record.abort.is_none()) {
            self.add_step(session, StepKind::Response, format!("the process ended ({status})"));
            self.record.abort = Some(Abort::Exit(format!(
                "the process of {} ended ({status})",
                self.harness.file.sessions[session].name
            )));
        }
        exited.is_some()
    }
}
