//! Waits until a started process can take work, and explains why if it never can.
//!
//! A service is ready when it listens and answers its `ready` path, and a worker when it asks for work. Until
//! then, the process's operations run unscheduled. Other processes are not affected.

use std::time::Duration;

use sql_check::Failure;
use tokio::time::Instant;

use super::{Pending, Phase, Testbed};
use crate::limits::waits;
use crate::step::ids::ProcessId;
use crate::transport::http::Outgoing;

/// Tracks a starting process until it is ready to take work.
#[derive(Default)]
pub(crate) struct Readiness {
    process: ProcessId,
    /// The time spent waiting for the leader's lock, which does not count against the start timeout.
    time_as_standby: Duration,
    listening_since: Option<Instant>,
    request: Option<Pending>,
    last_answer: Option<Result<u16, String>>,
}

impl Readiness {
    pub(crate) fn of(process: ProcessId) -> Self {
        Self { process, ..Self::default() }
    }

    /// Tracks the remaining startup of a standby worker whose leader was just killed.
    pub(crate) fn of_standby(testbed: &Testbed, process: ProcessId) -> Self {
        Self { time_as_standby: testbed.fleet.uptime(process), ..Self::of(process) }
    }

    /// Waits until the process is ready, and returns true. Returns false if its start waits for a lock.
    pub(crate) async fn wait(mut self, testbed: &mut Testbed) -> Result<bool, Failure> {
        let process = self.process;
        let (mut looked, mut connected) = (Instant::now(), None);
        while !self.is_ready(testbed).await {
            if let Some(status) = testbed.fleet.exit_of(process) {
                testbed.fleet.check_connections()?;
                let advice = if status.success() { "It must keep running in the foreground." } else { "" };
                let cause =
                    format!("{} ended before it was ready ({status}). {advice}", testbed.cast.title(process));
                return Err(testbed.fleet.failure_of(process, &cause));
            }
            if self.is_hopeless() || self.is_late(testbed) {
                let error = self.not_ready(testbed);
                return Err(if connected.is_some() {
                    testbed.cannot_schedule(process, error)
                } else {
                    error
                });
            }
            testbed.wait_until(waits::READY_LOOK, |_| false).await?;
            if looked.elapsed() > waits::START_LOOK {
                testbed.fleet.check_connections()?;
                testbed.notice_standbys().await?;
                if testbed.cast.is_declared(process) && testbed.router.is_connected(process) {
                    let waited = connected.get_or_insert(looked).elapsed();
                    testbed.fallback.note_wait_for_poll(&testbed.router, process, waited);
                }
                let waits = if testbed.router.is_busy(process) { testbed.waits().await? } else { Vec::new() };
                let mut waiters = waits.iter().filter_map(|(id, _)| testbed.router.line(*id));
                if waiters.any(|line| line.process == process) {
                    return Ok(false);
                }
                // Answer a service's held polls, which may block its startup. A worker that polls is ready.
                if testbed.cast.is_service(process) {
                    testbed.gate().dismiss_polls(process);
                }
                looked = Instant::now();
            }
        }
        testbed.fleet.note_ready(process);
        testbed.await_idle(process).await?;
        testbed.fleet.end_start(process);
        testbed.router.set_phase(process, Phase::Ready);
        Ok(true)
    }

    async fn is_ready(&mut self, testbed: &mut Testbed) -> bool {
        let process = self.process;
        if testbed.router.standbys.contains(process) {
            return true;
        } else if !testbed.brokers.is_subscribed(process) || self.owes_first_heartbeat(testbed) {
            return false;
        }
        if testbed.cast.is_declared(process) {
            // Use the polls of all copies, since a standby that takes over has never polled itself.
            let mut polls =
                testbed.router.rounds_of_copies(process).filter(|(_, round)| !round.is_periodic).peekable();
            return match polls.peek() {
                Some(_) => polls.any(|(round, _)| testbed.router.parked(process, round).is_some()),
                None if testbed.fleet.slot(process).has_listened => testbed.router.listens(process),
                None => testbed.router.is_connected(process),
            };
        }
        if let Some(answer) = self.request.as_ref().and_then(Pending::get) {
            self.request = None;
            self.last_answer =
                Some(answer.map(|response| response.status).map_err(|error| error.to_string()));
            return matches!(self.last_answer, Some(Ok(..400)));
        }
        if self.request.is_some() || !testbed.fleet.accepts(process).await {
            return false;
        }
        let path = testbed.cast.service(&testbed.file, process).and_then(|service| service.ready.as_deref());
        let Some(request) = path.and_then(Outgoing::get) else { return true };
        self.listening_since.get_or_insert(Instant::now());
        self.request = Some(testbed.fleet.send(process, request));
        false
    }

    fn not_ready(&self, testbed: &Testbed) -> Failure {
        let process = self.process;
        let seconds = testbed.cast.launch(&testbed.file, process).start_timeout.as_secs();
        let service = testbed.cast.service(&testbed.file, process);
        let path = service.and_then(|service| service.ready.as_deref()).unwrap_or_default();
        let title = testbed.cast.title(process);
        let cause = match &self.last_answer {
            _ if !testbed.brokers.is_subscribed(process) => {
                format!(
                    "{title} did not consume its queues and topics again within {seconds} s of its restart."
                )
            }
            _ if !testbed.cast.is_service(process) && !testbed.fleet.slot(process).has_connected => format!(
                "{title} did not connect within {seconds} s. It must take its database from DATABASE_URL or the PG \
                 variables. If it only starts slowly, raise start_seconds."
            ),
            _ if !testbed.cast.is_service(process) => {
                format!("{title} did not ask for work within {seconds} s of its start.")
            }
            Some(Ok(status)) => {
                format!("{title} is not ready: GET {path} answers {status}. Check the key ready.")
            }
            Some(Err(error)) => {
                format!("{title} is not ready: GET {path} fails ({error}). It must speak plain HTTP.")
            }
            None if self.listening_since.is_some() => {
                format!("{title} did not answer GET {path} within {seconds} s.")
            }
            None if let Some(port) = testbed.fleet.unknown_port(process) => format!(
                "{title} did not listen on PORT within {seconds} s, but on {port}. If it serves HTTP there, give it the \
                 key port = {port}. If it only starts slowly, raise start_seconds."
            ),
            None => format!(
                "{title} did not listen on its port within {seconds} s. If it only starts slowly, raise start_seconds. \
                 It must use the variable PORT (it was {}), or put {{{{port}}}} into the command. A process without \
                 HTTP is a [[worker]].",
                testbed.fleet.driver().addresses(process).port
            ),
        };
        testbed.fleet.failure_of(process, &cause)
    }

    /// Checks without waiting whether a service is ready, or a worker has connected or is past its start
    /// timeout. Fails for a service that is past its start timeout.
    pub(crate) async fn is_up(&mut self, testbed: &mut Testbed) -> Result<bool, Failure> {
        let (process, is_late) = (self.process, self.is_late(testbed));
        let is_ready = if testbed.cast.is_declared(process) {
            is_late || testbed.router.is_connected(process)
        } else {
            self.is_ready(testbed).await
        };
        if is_ready {
            testbed.fleet.end_start(process);
        }
        if is_late && !is_ready { Err(self.not_ready(testbed)) } else { Ok(is_ready) }
    }

    /// Whether the `ready` path has answered 401, 403, 404 or 405 for so long that waiting is pointless.
    fn is_hopeless(&self) -> bool {
        let is_unknown = matches!(self.last_answer, Some(Ok(401 | 403..=405)));
        is_unknown && self.listening_since.is_some_and(|since| since.elapsed() > waits::NOT_FOUND)
    }

    fn time_spent(&self, testbed: &Testbed) -> Duration {
        testbed.fleet.uptime(self.process).saturating_sub(self.time_as_standby)
    }

    fn is_late(&self, testbed: &Testbed) -> bool {
        self.time_spent(testbed) > testbed.cast.launch(&testbed.file, self.process).start_timeout
    }

    /// Whether to keep waiting for the first heartbeat, which shows which row belongs to this process. Always
    /// false before the state is saved, because row changes are not reported until then.
    fn owes_first_heartbeat(&self, testbed: &Testbed) -> bool {
        let has_time = |interval| self.time_spent(testbed) < waits::for_next_round(interval);
        testbed.router.setup_answers.is_none()
            && !testbed.router.heartbeats.stands_in_for(self.process)
            && testbed.router.heartbeat_interval(self.process).is_some_and(has_time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::step::ids::RoundId;
    use crate::world::driver::scripted::{Process, System};
    use crate::world::fixture::*;

    #[test]
    fn a_restarted_worker_is_ready_once_it_polls() {
        with_world(WITH_WORKER, job_queue(0), async |world| {
            let testbed = &mut world.testbed;
            testbed.replace(WORKER_PROCESS).await.unwrap();
            assert!(!Readiness::of(WORKER_PROCESS).is_ready(testbed).await);
            assert!(Readiness::of(WORKER_PROCESS).wait(testbed).await.unwrap());
            assert!(testbed.router.parked(WORKER_PROCESS, RoundId::FIRST).is_some());
            assert_eq!(testbed.router.phase(WORKER_PROCESS), Phase::Ready);
        });
    }

    #[test]
    fn time_as_a_standby_does_not_count_as_a_slow_start() {
        let system = System::default().route("/", async |_: Process| 200);
        let system = system.command("worker", async |process: Process| {
            while !process.try_advisory_lock().await {
                process.sleep(100).await;
            }
            process.every(50, async |process: Process| _ = process.sql("select id from job").await).await;
        });
        with_world(&format!("{WITH_WORKER}copies = 2"), system, async |world| {
            let (testbed, standby) = (&mut world.testbed, WORKER_PROCESS + 1);
            testbed.wait_patiently(Duration::from_secs(100), |_| false).await.unwrap();
            assert_eq!(testbed.replace(WORKER_PROCESS).await.unwrap(), Some(standby));
            assert!(testbed.router.parked(standby, RoundId::FIRST).is_some());
        });
    }
}
