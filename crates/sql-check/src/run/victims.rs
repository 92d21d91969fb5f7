//! Makes another session the victim of a deadlock on PostgreSQL.
//!
//! A waiter looks for a deadlock once, `deadlock_timeout` into its wait, and aborts itself if it finds one. So timing decides
//! who the victim is, and in production it can be any session of the cycle. To get a given one, the run is repeated with a
//! longer timeout: the earlier waiters have their looks before that session waits, and the cycle closes before its own.

use std::time::Duration;

use super::{Mode, Run};
use crate::Failure;
use crate::database::{Connection, Scratch};
use crate::limits::SESSIONS_MAX;
use crate::session::Next;
use crate::syntax::statement::Kind;

/// The time that a waiter gets for its look, after its timeout.
const LOOK: Duration = Duration::from_millis(2);
const USUAL_TIMEOUT: Duration = Duration::from_millis(1);
/// The timeouts of the attempts. A busy machine may need more than the first to reach the step that closes the cycle.
const TIMEOUTS: [Duration; 3] =
    [Duration::from_millis(40), Duration::from_millis(250), Duration::from_millis(1_500)];

/// The session that a choice moves. A choice is `session`, or `session + 8 * (victim + 1)` if its step closes a deadlock.
pub(crate) fn session_of(choice: usize) -> usize {
    choice % SESSIONS_MAX
}

fn victim_of(choice: usize) -> Option<usize> {
    (choice / SESSIONS_MAX).checked_sub(1)
}

/// The deadlock that the last step closed.
#[derive(Default)]
pub(super) struct Deadlock {
    victim: Option<usize>,
    cycle: Vec<usize>,
}

impl Run<'_, '_> {
    /// The choices that would have taken the last step with another victim.
    pub(crate) fn other_victims(&self) -> Vec<usize> {
        let Deadlock { victim, cycle } = &self.deadlock;
        let Some(last) = self.choices.last().filter(|last| cycle.contains(last)) else { return Vec::new() };
        cycle
            .iter()
            .filter(|other| Some(**other) != *victim)
            .map(|other| last + SESSIONS_MAX * (other + 1))
            .collect()
    }

    /// Takes one step of a session that can move, and waits until every statement has ended or waits for a lock.
    pub(crate) async fn step(&mut self, choice: usize) -> Result<(), Failure> {
        let Some(victim) = victim_of(choice) else {
            return self.timed_step(choice, self.harness.detects_deadlocks_at_once).await;
        };
        let can_wait = victim == session_of(choice) || self.waits.iter().any(|(waiter, _)| *waiter == victim);
        if !can_wait
            || self.mode != Mode::Scheduled
            || !matches!(self.harness.scheduler.scratch, Scratch::Postgres(_))
        {
            return Err(Failure::Choice(format!(
                "Step {} cannot be taken: there is no session {choice}.",
                self.choices.len() + 1
            )));
        }
        let choices = [&self.choices[..], &[choice]].concat();
        for timeout in TIMEOUTS {
            self.abandon().await?;
            self.harness.next_deadlock_timeout = self.harness.detects_deadlocks_at_once.then_some(timeout);
            self.restart().await?;
            if self.replay(&choices).await? {
                return Ok(());
            }
        }
        self.harness.missed_victim = true;
        Ok(())
    }

    /// Tells whether each deadlock had its chosen victim.
    async fn replay(&mut self, choices: &[usize]) -> Result<bool, Failure> {
        let mut pauses = vec![self.harness.detects_deadlocks_at_once; choices.len()];
        for (closing, victim) in
            choices.iter().enumerate().filter_map(|(index, choice)| Some((index, victim_of(*choice)?)))
        {
            let waiting = choices[..=closing]
                .iter()
                .rposition(|choice| session_of(*choice) == victim)
                .unwrap_or(closing);
            pauses[waiting..=closing].fill(false);
            pauses[waiting] = true;
        }
        let mut has_matched = true;
        for (choice, pauses) in choices.iter().zip(pauses) {
            if !self.movable().contains(&session_of(*choice)) {
                return Ok(false);
            }
            self.timed_step(*choice, pauses).await?;
            has_matched &= victim_of(*choice).is_none_or(|victim| self.deadlock.victim == Some(victim));
        }
        Ok(has_matched)
    }

    /// With `pauses`, the sessions that wait have had their looks before the step starts, so none of them can be its victim.
    async fn timed_step(&mut self, choice: usize, pauses: bool) -> Result<(), Failure> {
        let session = session_of(choice);
        let may_wait = matches!(self.sessions[session].next, Next::Statement(statement) if !matches!(statement.kind, Kind::Begin | Kind::Commit | Kind::Rollback));
        if pauses && may_wait && !self.waits.is_empty() {
            let timeout = match (self.harness.deadlock_timeout, &mut self.harness.scheduler.scratch) {
                (Some(timeout), _) => timeout + timeout / 4,
                (None, Scratch::Postgres(scratch)) if !self.harness.detects_deadlocks_at_once => {
                    let timeout = scratch.deadlock_timeout().await?;
                    (timeout + timeout / 4).min(self.harness.options.statement_timeout)
                }
                _ => USUAL_TIMEOUT,
            };
            let pause = tokio::time::sleep_until((self.waits_changed + timeout + LOOK).into());
            self.harness.options.cancel.run_until_cancelled(pause).await;
        }
        self.deadlock = Deadlock::default();
        self.choices.push(choice);
        let waiters = self.waiters();
        self.take_step(session).await?;
        // On a busy machine an earlier waiter may have its look late, and so find the deadlock first.
        let Deadlock { victim, cycle } = &self.deadlock;
        let was_look_late = choice == session && cycle.contains(&session) && *victim != Some(session);
        self.was_overtaken = was_look_late || self.is_any_overtaken(&waiters);
        Ok(())
    }

    /// Notes the cycle if this session's statement was the victim of a deadlock.
    pub(super) fn note_deadlock(&mut self, session: usize, code: &str) {
        let scheduler = &self.harness.scheduler;
        if let ("40P01", Scratch::Postgres(scratch), Some(Connection::Postgres(connection))) =
            (code, &scheduler.scratch, scheduler.connection(session))
            && self.deadlock.victim.is_none()
        {
            let mut cycle =
                Vec::from_iter(connection.deadlocked.iter().filter_map(|pid| scratch.session_of(*pid)));
            cycle.sort_unstable();
            self.deadlock = Deadlock { victim: Some(session), cycle };
        }
    }

    /// Ends the statements in flight. Each waits for an idle session, directly or not, and the reset releases its locks.
    async fn abandon(&mut self) -> Result<(), Failure> {
        loop {
            self.harness.scheduler.reset_all().await?;
            if self.harness.scheduler.running().next().is_none() {
                self.harness.scheduler.answers.clear();
                return Ok(());
            }
            self.await_answer().await?;
        }
    }
}
