//! Handles an actor's lost database connection and reconnects with backoff.

use std::sync::Arc;

use lab::event::{CutOff, Event, Port, Reconnected};
use lab::spec::HardshipKind;

use super::{Halt, Operation, Tools};
use crate::Error;
use crate::backends::outages;
use crate::backends::store::PortError;
use crate::journal::recorder::Draft;
use crate::schedule::message::Held;

/// How long an actor waits before it tries to connect again for the first time, in microseconds of run time; each
/// further time it waits twice as long.
const AGAIN_MIN_US: u64 = 20_000;
/// It never waits longer than this.
const AGAIN_MAX_US: u64 = 320_000;
/// The most attempts during an outage: enough for the longest one that a spec or the user may ask for.
const TRIES_MAX: u32 = 1_000;
/// It tries so often when nothing is down, so far as the lab knows: then the server itself is gone.
const FAILURES_MAX: u32 = 3;

impl Tools {
    /// Whether a lost connection to the database is something that this run is about.
    pub(crate) fn may_be_cut_off(&self) -> bool {
        self.outages.cable().is_some()
    }

    /// In a live run, begins the outages that the spec places before this step. Otherwise the scheduler does.
    pub(super) async fn strike_before(&mut self, step: &str, now_us: u64) -> Result<(), Halt> {
        if self.turn.is_directed() {
            return Ok(());
        }
        let struck: Vec<Port> = outages::struck_before(&self.spec, self.number, &self.actor, step).collect();
        let outages = Arc::clone(&self.outages);
        for port in struck {
            if let Some(draft) = outages.strike(port, now_us).await.map_err(Halt::of)? {
                self.turn.note(Draft { at_us: now_us, ..draft }).await?;
                outages.cut_as_told().await.map_err(Halt::of)?;
            }
        }
        Ok(())
    }

    /// Whether the spec says that the answer to this step of the database is lost.
    pub(super) fn loses_answer_at(&self, step: Option<&str>) -> bool {
        self.may_be_cut_off() && step.is_some_and(|step| self.is_asked_at(step, HardshipKind::LostAnswer))
    }

    /// The answer is thrown away, and the connection is gone.
    pub(super) async fn lose_answer(&mut self, draft: Draft) -> Result<Halt, Halt> {
        self.drop_session().break_off().await;
        if let Some(cable) = self.outages.cable().cloned() {
            cable.let_go(self.number).await.map_err(Halt::of)?;
        }
        self.tell_cut_off(draft, "the spec takes the answer away".into()).await
    }

    /// Writes down that the connection broke before the answer. Where nothing can be cut that is no finding.
    pub(super) async fn cut_off(&mut self, draft: Draft, reason: String) -> Result<Halt, Halt> {
        if !self.may_be_cut_off() {
            return Ok(Halt::Lost(reason));
        }
        drop(self.drop_session());
        self.tell_cut_off(draft, reason).await
    }

    async fn tell_cut_off(&mut self, mut draft: Draft, reason: String) -> Result<Halt, Halt> {
        draft.event = Event::CutOff(CutOff { port: Port::Database });
        draft.raw.insert("reason".into(), reason);
        self.hand_in(draft, Held::Nothing, None).await?;
        Ok(Halt::Lost("the connection was cut before the answer came".into()))
    }

    fn drop_session(&mut self) -> Box<dyn crate::backends::store::Session> {
        self.database.listener = None;
        self.rows.forget_reads();
        self.database.disconnect()
    }

    /// Gets a new connection, in as many tries as it takes. The process lives on, and has in mind what it had.
    pub(crate) async fn reconnect(&mut self) -> Result<(), Error> {
        self.operation = Operation::default();
        let (mut wait_us, mut failures) = (AGAIN_MIN_US, 0);
        for _ in 0..TRIES_MAX {
            match self.connect().await {
                Ok(true) => return Ok(()),
                Ok(false) => {
                    failures += u32::from(self.outages.down(Port::Database).is_none());
                    if failures >= FAILURES_MAX {
                        return Err(Error::new(
                            "the database refuses connections, though no outage was injected",
                        ));
                    }
                    self.turn.sleep(wait_us * self.turn.stretch()).await?;
                    wait_us = (wait_us * 2).min(AGAIN_MAX_US);
                }
                Err(Halt::Crashed) => {
                    self.begin_life();
                    self.turn.note(self.draft(Event::Restarted)).await?;
                    if self.database.is_connected() {
                        return Ok(());
                    }
                    // Otherwise an actor that is killed every millisecond would use up its attempts within a second.
                    self.turn.sleep(wait_us * self.turn.stretch()).await?;
                    wait_us = (wait_us * 2).min(AGAIN_MAX_US);
                }
                Err(halt) => return Err(halt.into_error()),
            }
        }
        Err(Error::new(format!("the database refused {TRIES_MAX} attempts to connect")))
    }

    async fn connect(&mut self) -> Result<bool, Halt> {
        let mut draft = self.come_to_database("connect", None).await?;
        let port = Port::Database;
        let connected = self.open_session().await.map_err(Halt::from)?;
        draft.event = if connected {
            Event::Reconnected(Reconnected { port })
        } else {
            Event::Unreachable { port: port.name().into() }
        };
        self.hand_in(draft, Held::Nothing, None).await?;
        Ok(connected)
    }

    /// Opens a connection; false when it is turned away in an outage.
    pub(super) async fn open_session(&mut self) -> Result<bool, Error> {
        match self.database.connect(self.number, &self.actor).await {
            Ok(()) => Ok(true),
            Err(PortError::Lost(_)) if self.may_be_cut_off() => Ok(false),
            Err(error) => Err(error.into()),
        }
    }
}
