//! Dry-runs a worker's poll in a transaction that is rolled back, to see whether it would find work.

use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::{BufMut, BytesMut};
use sql_check::Failure;
use sql_check::external::Connector;

use super::Proxy;
use super::clock::{shift_binary, shift_text};
use super::wire::{Bind, ClientMessage, Frame, ServerMessage, is_binary};
use crate::limits::CACHED_MAX;
use crate::step::hash;
use crate::step::ids::DatabaseId;
use crate::step::rows::RowChange;
use crate::transport::queue::Duplex;

/// Timeouts that keep our own statements from blocking on the locks of a paused transaction.
const TIMEOUTS: &str = "set local lock_timeout = '1ms'; set local statement_timeout = '5s'";
const ROLLBACK: &str = "rollback; select pg_catalog.pg_advisory_unlock_all()";
const REPLY_TIMEOUT: Duration = Duration::from_secs(30);
const LOCK_TIMEOUT: &str = "55P03";
const NULL_LENGTH: i32 = -1;

/// A process's statement with its parameters and session settings, captured for dry runs.
pub(crate) struct SqlProbe {
    pub database: DatabaseId,
    pub source: Rc<str>,
    pub(super) parameter_types: Vec<u32>,
    pub(super) bind: Option<Frame>,
    /// The SET statements that the client had run on the original connection.
    pub(super) settings: Vec<String>,
    pub login: Rc<[(String, String)]>,
    pub(super) sent: Instant,
}

impl SqlProbe {
    #[cfg(test)]
    pub(crate) fn of_text(source: Rc<str>) -> Self {
        let (parameter_types, settings) = Default::default();
        Self {
            database: DatabaseId::FIRST,
            source,
            parameter_types,
            bind: None,
            settings,
            login: Rc::default(),
            sent: Instant::now(),
        }
    }

    /// Whether the SQL or a parameter contains a timestamp close to now, presumably from the client's clock.
    pub(super) fn has_clock(&self) -> bool {
        let has_time = |bind: Bind<'_>| {
            (0..bind.parameters.len()).any(|index| shifted_parameter(&bind, index, Duration::ZERO).is_some())
        };
        shift_text(&self.source, Duration::ZERO).is_some()
            || self.bind.as_ref().and_then(Bind::read).is_some_and(has_time)
    }

    pub(crate) fn has_other_values(&self, other: &Self) -> bool {
        let values = |probe: &'_ Self| {
            let bind = probe.bind.as_ref().and_then(Bind::read);
            hash((&probe.source, bind.map(|bind| bind.parameters)))
        };
        values(self) != values(other) && !self.has_clock()
    }

    /// The frames that replay the statement with up-to-date timestamps. The reply has one ReadyForQuery.
    fn frames(&self) -> Vec<Frame> {
        let age = self.sent.elapsed();
        let sql = shift_text(&self.source, age).unwrap_or_else(|| self.source.to_string());
        let Some(bind) = self.bind.as_ref().and_then(Bind::read) else { return vec![Frame::query(&sql)] };
        let mut parse = BytesMut::from(format!("\0{sql}\0").as_bytes());
        parse.put_u16(self.parameter_types.len() as u16);
        for type_oid in &self.parameter_types {
            parse.put_u32(*type_oid);
        }

        let mut values = BytesMut::from(&b"\0\0"[..]);
        values.put_u16(bind.formats.len() as u16);
        for format in &bind.formats {
            values.put_u16(*format);
        }
        values.put_u16(bind.parameters.len() as u16);
        for (index, value) in bind.parameters.iter().enumerate() {
            let shifted = shifted_parameter(&bind, index, age);
            let value = shifted.as_deref().or(*value);
            values.put_i32(value.map_or(NULL_LENGTH, |value| value.len() as i32));
            values.put_slice(value.unwrap_or_default());
        }
        // Zero result format codes request all columns as text.
        values.put_u16(0);
        vec![
            ClientMessage::Parse.frame(&parse),
            ClientMessage::Bind.frame(&values),
            ClientMessage::Execute.frame(&[0; 5]),
            ClientMessage::Sync.frame(&[]),
        ]
    }
}

fn shifted_parameter(bind: &Bind<'_>, index: usize, by: Duration) -> Option<Vec<u8>> {
    let value = bind.parameters[index]?;
    if is_binary(&bind.formats, index) {
        return shift_binary(value, by);
    }
    shift_text(str::from_utf8(value).ok()?, by).map(String::into_bytes)
}

/// The result of a poll's dry run, as hashes to compare with its result when there is no work.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Trial {
    /// A hash of each statement's returned and changed row counts, and of its error code.
    pub counts: u64,
    /// A hash of the returned rows' contents, combined with `counts`.
    pub rows: u64,
}

/// Why the server refused a statement of ours.
pub(crate) struct Refusal {
    pub message: String,
    pub is_lock_timeout: bool,
}

/// Our own connection for dry runs and row edits, with the role and login parameters of a process.
pub(crate) struct TrialConnection {
    socket: Duplex,
    buffer: BytesMut,
    proxy: Rc<Proxy>,
}

impl TrialConnection {
    pub(crate) async fn open(
        connector: &Connector,
        login: &[(String, String)],
        proxy: Rc<Proxy>,
    ) -> Result<Self, Failure> {
        let socket = Duplex::new(connector.open(login).await?.socket);
        Ok(Self { socket, buffer: BytesMut::new(), proxy })
    }

    /// Dry-runs the polling queries `probes` after the SQL in `prelude`, and hashes their results.
    pub(crate) async fn try_out(
        &mut self,
        prelude: &[String],
        probes: &[Rc<SqlProbe>],
    ) -> Result<Trial, Failure> {
        let settings = probes.first().map_or(&[][..], |probe| &probe.settings);
        // Apply the client's settings inside the transaction, so that the rollback undoes them too.
        let before = [settings, &[TIMEOUTS.to_owned()], prelude].concat().join(";\n");
        let mut frames = vec![Frame::query(&format!("begin; {before}"))];
        frames.extend(probes.iter().flat_map(|probe| probe.frames()));
        frames.push(Frame::query(ROLLBACK));
        let replies = self.exchange(&frames, probes.len() + 2).await?;
        let mut trial = Trial::default();
        for frame in replies[1..=probes.len()].iter().flatten() {
            match frame.reply() {
                ServerMessage::DataRow => trial.rows = hash((trial.rows, frame.bytes())),
                ServerMessage::CommandComplete => trial.counts = hash((trial.counts, frame.bytes())),
                ServerMessage::ErrorResponse => trial.counts = hash((trial.counts, frame.code())),
                ServerMessage::NoticeResponse => {
                    trial.counts = hash((trial.counts, self.changes(frame).len()))
                }
                _ => {}
            }
        }
        trial.rows = hash((trial.rows, trial.counts));
        // Count the prelude's rolled-back writes for the reset: dead tuples affect where new rows go.
        for frame in replies[0].iter() {
            self.changes(frame);
        }
        Ok(trial)
    }

    /// Commits `statements` in one transaction, and returns the changed rows. Rolls back instead, and returns
    /// no rows, if more than `changes_max` changed.
    pub(crate) async fn commit(
        &mut self,
        statements: &[String],
        changes_max: usize,
    ) -> Result<Result<Vec<RowChange>, Refusal>, Failure> {
        let sql = format!("begin; {TIMEOUTS};\n{}", statements.join(";\n"));
        let mut replies = self.exchange(&[Frame::query(&sql)], 1).await?.concat();
        let mut changes: Vec<_> = replies.iter().flat_map(|frame| self.changes(frame)).collect();
        if changes.len() > changes_max {
            return self.exchange(&[Frame::query("rollback")], 1).await.map(|_| Ok(Vec::new()));
        }
        let end = self.exchange(&[Frame::query("commit")], 1).await?.concat();
        changes.extend(end.iter().flat_map(|frame| self.changes(frame)));
        replies.extend(end);
        let error = replies.iter().find(|frame| frame.reply() == ServerMessage::ErrorResponse);
        Ok(error.map_or(Ok(changes), |error| {
            Err(Refusal { message: error.message(), is_lock_timeout: error.code() == LOCK_TIMEOUT })
        }))
    }

    fn changes(&self, frame: &Frame) -> Vec<RowChange> {
        self.proxy.read_changes(frame).unwrap_or_default()
    }

    /// Sends `frames`, and returns the replies in `count` groups, one per ReadyForQuery.
    async fn exchange(&mut self, frames: &[Frame], count: usize) -> Result<Vec<Vec<Frame>>, Failure> {
        let exchange = async {
            self.socket.write(&frames.iter().map(Frame::bytes).collect::<Vec<_>>().concat()).await.ok()?;
            let (mut all, mut replies) = (Vec::new(), Vec::new());
            while all.len() < count {
                match Frame::take(&mut self.buffer).ok()? {
                    Some(frame) if frame.reply() == ServerMessage::ReadyForQuery => {
                        all.push(std::mem::take(&mut replies));
                    }
                    Some(frame) if replies.len() < CACHED_MAX => replies.push(frame),
                    Some(_) => {}
                    None => self.socket.read(&mut self.buffer).await.then_some(())?,
                }
            }
            Some(all)
        };
        let replies = tokio::time::timeout(REPLY_TIMEOUT, exchange).await.ok().flatten();
        replies.ok_or_else(|| {
            Failure::Engine("The connection to PostgreSQL was lost during the trial of a poll.".into())
        })
    }
}
