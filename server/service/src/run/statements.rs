//! Sends a session's statement to the server, watches for lock waits, and passes the replies on one session at a time.

use std::time::Duration;

use script::Failure;
use script::external::has_cycle;
use tokio::time::Instant;

use super::{Run, hash};
use crate::file::error_at;
use crate::hub::{BACKGROUND, Hub};
use crate::link::{Link, Outcome, Owner};
use crate::report::{StepKind, Transcript};

/// How long a statement gets before the lock watch is asked about it.
const FIRST_PAUSE: Duration = Duration::from_millis(1);
/// Looks without a pause, for a statement that is likely to wait or to have been woken.
const QUICK_LOOKS: u8 = 3;
/// The pause between two looks doubles up to this.
const PAUSE_MAX: Duration = Duration::from_millis(10);
/// How long a driver may take from preparing a statement to executing it.
const JOIN_TIMEOUT: Duration = Duration::from_secs(1);
/// A session spins when it has the same result this many times more than it has alone.
const SPIN_REPEATS: u32 = 4;

/// A statement that was sent.
pub(super) struct Flight {
    pub session: usize,
    link: usize,
    /// Its index in the transcript.
    step: usize,
    shape: u64,
}

impl Flight {
    /// Notes that its process was killed while it waited.
    pub fn abandon(self, transcript: &mut Transcript) {
        let last = transcript.steps.len() - 1;
        let step = &mut transcript.steps[self.step];
        (step.resumed_after, step.finished) = (Some(last), true);
    }
}

fn is_running(hub: &Hub, link: usize) -> bool {
    hub.links.get(&link).is_some_and(Link::is_running)
}

impl Run<'_, '_> {
    pub(super) async fn start_statement(&mut self, session: usize, link: usize) {
        // A waiter looks for a deadlock once, a millisecond into its wait. After that, the victim is the one that closes the cycle.
        let links = &self.harness.hub.links;
        if self
            .flights
            .iter()
            .any(|flight| links.get(&flight.link).is_some_and(|waiter| waiter.may_block(&links[&link])))
        {
            tokio::time::sleep(2 * FIRST_PAUSE).await;
        }
        let step = self.add_step(session, StepKind::Statement, String::new());
        self.flights.push(Flight { session, link, step, shape: self.harness.hub.links[&link].shape() });
        self.send_statement(self.flights.len() - 1);
    }

    fn send_statement(&mut self, flight: usize) {
        let Flight { session, link: id, step, .. } = self.flights[flight];
        let (link, step) = (&self.harness.hub.links[&id], &mut self.record.transcript.steps[step]);
        ((step.sql, step.implicit), step.finished) = (link.text(), false);
        if link.hides_transaction() {
            let cause = "the service sends a whole transaction as one query string or procedure, inside which no other session \
                         was let run; check that SQL with `interleave check`";
            self.record.doubts.push(error_at(step.line, cause));
        }
        self.sessions[session].is_last_step_undone = link.is_undone_by_crash();
        self.harness.hub.send(id);
    }

    /// Passes on the replies to every statement that has ended, until the others all wait for a lock. `cause` is the index
    /// of the step that was just taken.
    pub(super) async fn collect(&mut self, cause: usize) -> Result<(), Failure> {
        while !self.flights.is_empty() && self.record.abort.is_none() {
            self.await_database().await?;
            let ended = self
                .flights
                .iter()
                .enumerate()
                .filter(|(_, flight)| !is_running(&self.harness.hub, flight.link));
            let Some((index, _)) =
                ended.min_by_key(|(_, flight)| (flight.step != cause, flight.session, flight.step))
            else {
                break;
            };
            let Flight { session, link, .. } = self.flights[index];
            self.notice_late_arrivals();
            self.resume(session);
            let outcome = self.harness.hub.finish(link);
            if outcome.only_prepared && self.await_execution(session, link).await? {
                self.sessions[session].quiet.forget();
                self.send_statement(index);
                continue;
            }
            let flight = self.flights.remove(index);
            self.note_outcome(&flight, outcome, cause);
            self.await_quiet(session).await?;
        }
        Ok(())
    }

    /// Waits until every statement has ended or waits for a lock, and the server has resolved any deadlock.
    async fn await_database(&mut self) -> Result<(), Failure> {
        let (started, mut earlier) = (Instant::now(), None);
        let is_new = |flight: &Flight| {
            self.record.transcript.steps[flight.step].waits_for.is_none()
                && is_running(&self.harness.hub, flight.link)
        };
        // A timer takes a millisecond or two, so a statement that is likely to wait is looked at without one.
        let mut pause = if self.flights.iter().any(|flight| is_new(flight) && !self.may_wait(flight)) {
            FIRST_PAUSE
        } else {
            Duration::ZERO
        };
        let mut quick_looks = if pause.is_zero() { QUICK_LOOKS } else { 0 };
        loop {
            let running = Vec::from_iter(
                self.flights
                    .iter()
                    .map(|flight| flight.link)
                    .filter(|link| is_running(&self.harness.hub, *link)),
            );
            let has_one_ended = |hub: &Hub| running.iter().any(|link| !is_running(hub, *link));
            if running.is_empty() {
                return Ok(());
            } else if self.has_one_ended(pause, has_one_ended).await? {
                (earlier, pause) = (None, Duration::ZERO);
                continue;
            }
            let mut waits = self.harness.waits().await?;
            waits.retain(|(link, _)| running.contains(link));
            let is_deadlock = has_cycle(&waits);
            self.record.had_contention |= is_deadlock || waits.len() > 1;
            if waits.len() == running.len() && !is_deadlock {
                // A look is not atomic: one waiter may have moved and released another meanwhile.
                if waits.len() == 1 || earlier.as_ref() == Some(&waits) {
                    self.note_waits(&waits);
                    return Ok(());
                }
                (earlier, pause) = (Some(waits), Duration::ZERO);
            } else if started.elapsed() > self.harness.file.timeout {
                let slow = self
                    .flights
                    .iter()
                    .rfind(|flight| running.contains(&flight.link))
                    .map_or(0, |flight| flight.session);
                self.stall(
                    slow,
                    &format!(
                        "sent a statement that did not end within {:.1?}; raise timeout_ms",
                        self.harness.file.timeout
                    ),
                );
                return Ok(());
            } else {
                quick_looks = quick_looks.saturating_sub(1);
                (earlier, pause) = (
                    None,
                    if quick_looks > 0 { Duration::ZERO } else { (pause * 2).clamp(FIRST_PAUSE, PAUSE_MAX) },
                );
            }
        }
    }

    /// Whether another connection's transaction has locked something that the statement may lock.
    fn may_wait(&self, flight: &Flight) -> bool {
        let links = &self.harness.hub.links;
        links
            .get(&flight.link)
            .is_some_and(|own| links.iter().any(|(id, other)| *id != flight.link && other.may_block(own)))
    }

    async fn has_one_ended(
        &mut self,
        pause: Duration,
        has_ended: impl Fn(&Hub) -> bool,
    ) -> Result<bool, Failure> {
        if pause.is_zero() {
            self.harness.hub.drain();
            return Ok(has_ended(&self.harness.hub));
        }
        self.harness.pump_until(Instant::now() + pause, has_ended).await
    }

    fn note_waits(&mut self, waits: &[(usize, Vec<usize>)]) {
        let name = |link: &usize| match self.harness.hub.links.get(link) {
            Some(Link { owner: Some(Owner::Session(session)), .. }) => {
                self.harness.file.sessions[*session].name.clone()
            }
            // A session's advisory lock outlives its transactions.
            link => link
                .and_then(|link| self.harness.hub.slots[link.process].running)
                .map_or(BACKGROUND.into(), |session| self.harness.file.sessions[session].name.clone()),
        };
        for flight in &self.flights {
            if let Some((_, blockers)) = waits.iter().find(|(link, _)| *link == flight.link) {
                let mut names = Vec::from_iter(blockers.iter().map(name));
                names.sort();
                names.dedup();
                self.record.transcript.steps[flight.step].waits_for.get_or_insert(names);
            }
        }
    }

    /// Waits for the Bind that follows a Parse, and tells whether it came. The driver may ask about types in between.
    async fn await_execution(&mut self, session: usize, link: usize) -> Result<bool, Failure> {
        let has_step = |hub: &Hub| hub.links.get(&link).is_none_or(Link::is_held);
        let has_response =
            |hub: &Hub| hub.mailboxes[session].ticket.is_some_and(|ticket| hub.response(ticket).is_some());
        let had_response = has_response(&self.harness.hub);
        self.harness
            .pump_until(Instant::now() + JOIN_TIMEOUT, |hub| {
                has_step(hub) || has_response(hub) && !had_response
            })
            .await?;
        Ok(self.harness.hub.links.get(&link).is_some_and(|link| link.is_held() && link.is_joined()))
    }

    fn note_outcome(&mut self, flight: &Flight, outcome: Outcome, cause: usize) {
        let (session, step) = (flight.session, &mut self.record.transcript.steps[flight.step]);
        let code = outcome.error.as_ref().map(|error| error.code.clone());
        self.record.had_contention |= code.as_deref() == Some("40P01");
        let result = hash((flight.shape, &outcome.rows, outcome.row_count, &code));
        let has_written = outcome.rows.is_empty() && outcome.row_count > Some(0) || outcome.commits_write;
        step.resumed_after = step.waits_for.as_ref().map(|_| cause.max(flight.step));
        (step.columns, step.rows, step.row_count, step.error, step.finished) =
            (outcome.columns, outcome.rows, outcome.row_count, outcome.error, true);
        self.note_step(session, hash((flight.shape, code.is_some())), outcome.commits_write);
        self.harness.hub.background.note_session_step(flight.shape);

        let is_alone = !(0..self.sessions.len()).any(|other| other != session && self.is_under_way(other));
        let state = &mut self.sessions[session];
        if outcome.commits_write {
            state.results.clear();
        } else if !has_written {
            let count = *state.results.entry(result).and_modify(|count| *count += 1).or_insert(1);
            state.is_spinning |= count
                >= self.habits.repeats_alone(flight.shape, is_alone.then_some(count)) + SPIN_REPEATS
                && !is_alone;
            self.record.had_spinning |= state.is_spinning;
        }
    }

    /// If no session can move although one is under way, waits for a timeout of the server or the service to change that.
    pub(super) async fn await_a_move(&mut self, cause: usize) -> Result<(), Failure> {
        let deadline = Instant::now() + self.stall_limit();
        while self.record.abort.is_none() && self.movable().is_empty() {
            let Some(session) = (0..self.sessions.len()).find(|session| self.is_under_way(*session)) else {
                break;
            };
            if !self.harness.pump(deadline).await? {
                self.stall(session, "waits for a lock that nothing will release, such as one that the service has kept after a request");
            }
            self.collect(cause).await?;
        }
        Ok(())
    }
}
