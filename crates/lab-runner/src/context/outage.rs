//! Handles an actor's lost database connection and reconnects with backoff.

use std::sync::Arc;

use model::journal::event::{CutOff, Event, OutageTarget, Reconnected};
use model::spec::FaultKind;

use super::{Halt, Operation, Tools};
use crate::Error;
use crate::backends::outages;
use crate::backends::store::BackendError;
use crate::journal::recorder::Draft;
use crate::schedule::message::LockEffect;

/// The first reconnection backoff, in microseconds of run time. It doubles with each attempt.
const BACKOFF_MIN_US: u64 = 20_000;
/// The longest reconnection backoff.
const BACKOFF_MAX_US: u64 = 320_000;
/// The most attempts during an outage: enough for the longest one that a spec or the user may ask for.
const ATTEMPTS_MAX: u32 = 1_000;
/// The most failed attempts while no outage is injected. After that, the server itself counts as gone.
const FAILURES_MAX: u32 = 3;

impl Tools {
    /// Whether this run can inject the loss of a database connection.
    pub(crate) fn may_be_cut_off(&self) -> bool {
        self.outages.cable().is_some()
    }

    /// In a live run, begins the outages that the spec places before this step. Otherwise the scheduler does.
    pub(super) async fn begin_outages_before_step(&mut self, step: &str, now_us: u64) -> Result<(), Halt> {
        if self.turn.is_scheduled() {
            return Ok(());
        }
        let targets: Vec<OutageTarget> =
            outages::targets_before_step(&self.spec, self.number, &self.actor, step).collect();
        let outages = Arc::clone(&self.outages);
        for port in targets {
            if let Some(draft) = outages.strike(port, now_us).await.map_err(Halt::from_backend)? {
                self.turn.note(Draft { at_us: now_us, ..draft }).await?;
                outages.cut_as_told().await.map_err(Halt::from_backend)?;
            }
        }
        Ok(())
    }

    /// Whether the spec loses the database's response to this step.
    pub(super) fn loses_answer_at(&self, step: Option<&str>) -> bool {
        self.may_be_cut_off() && step.is_some_and(|step| self.has_fault_at(step, FaultKind::LostAnswer))
    }

    /// Discards the response, and breaks the connection.
    pub(super) async fn lose_answer(&mut self, draft: Draft) -> Result<Halt, Halt> {
        self.drop_session().break_off().await;
        if let Some(cable) = self.outages.cable().cloned() {
            cable.let_go(self.number).await.map_err(Halt::from_backend)?;
        }
        self.record_cut_off(draft, "the spec takes the answer away".into()).await
    }

    /// Records that the connection broke before the response. In a run that injects no such fault, it only returns the
    /// error.
    pub(super) async fn cut_off(&mut self, draft: Draft, reason: String) -> Result<Halt, Halt> {
        if !self.may_be_cut_off() {
            return Ok(Halt::Lost(reason));
        }
        drop(self.drop_session());
        self.record_cut_off(draft, reason).await
    }

    async fn record_cut_off(&mut self, mut draft: Draft, reason: String) -> Result<Halt, Halt> {
        draft.event = Event::CutOff(CutOff { port: OutageTarget::Database });
        draft.raw.insert("reason".into(), reason);
        self.submit_entry(draft, LockEffect::Nothing, None).await?;
        Ok(Halt::Lost("the connection was cut before the answer came".into()))
    }

    fn drop_session(&mut self) -> Box<dyn crate::backends::store::Session> {
        self.database.listener = None;
        self.rows.forget_reads();
        self.database.disconnect()
    }

    /// Reconnects, with backoff. The process keeps running, and keeps its memory.
    pub(crate) async fn reconnect(&mut self) -> Result<(), Error> {
        self.operation = Operation::default();
        let (mut wait_us, mut failures) = (BACKOFF_MIN_US, 0);
        for _ in 0..ATTEMPTS_MAX {
            match self.connect().await {
                Ok(true) => return Ok(()),
                Ok(false) => {
                    failures += u32::from(self.outages.down(OutageTarget::Database).is_none());
                    if failures >= FAILURES_MAX {
                        return Err(Error::new(
                            "the database refuses connections, though no outage was injected",
                        ));
                    }
                    self.turn.sleep(wait_us * self.turn.stretch()).await?;
                    wait_us = (wait_us * 2).min(BACKOFF_MAX_US);
                }
                Err(Halt::Crashed) => {
                    self.begin_life();
                    self.turn.note(self.draft(Event::Restarted)).await?;
                    if self.database.is_connected() {
                        return Ok(());
                    }
                    // Otherwise an actor that is killed every millisecond would use up its attempts within a second.
                    self.turn.sleep(wait_us * self.turn.stretch()).await?;
                    wait_us = (wait_us * 2).min(BACKOFF_MAX_US);
                }
                Err(halt) => return Err(halt.into_error()),
            }
        }
        Err(Error::new(format!("the database refused {ATTEMPTS_MAX} attempts to connect")))
    }

    async fn connect(&mut self) -> Result<bool, Halt> {
        let mut draft = self.start_database_step("connect", None).await?;
        let port = OutageTarget::Database;
        let connected = self.open_session().await.map_err(Halt::from)?;
        draft.event = if connected {
            Event::Reconnected(Reconnected { port })
        } else {
            Event::Unreachable { port: port.name().into() }
        };
        self.submit_entry(draft, LockEffect::Nothing, None).await?;
        Ok(connected)
    }

    /// Opens a connection. Returns false if an outage refuses it.
    pub(super) async fn open_session(&mut self) -> Result<bool, Error> {
        match self.database.connect(self.number, &self.actor).await {
            Ok(()) => Ok(true),
            Err(BackendError::Lost(_)) if self.may_be_cut_off() => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}
