//! Tries a poll out on a connection of ours, in a transaction that is rolled back, to see whether it would find work.

use std::rc::Rc;
use std::time::{Duration, Instant};

use bytes::{BufMut, BytesMut};
use script::Failure;
use script::external::Connector;

use super::Proxy;
use super::clock::{shift_binary, shift_text};
use super::wire::{Bind, ClientMessage, Frame, ServerMessage, is_binary};
use crate::limits::CACHED_MAX;
use crate::step::hash;
use crate::step::rows::RowChange;
use crate::transport::queue::Duplex;

/// A trial never waits for a paused actor.
const TIMEOUTS: &str = "set local lock_timeout = '1ms'; set local statement_timeout = '5s'";
const ROLLBACK: &str = "rollback; select pg_catalog.pg_advisory_unlock_all()";
const REPLY_TIMEOUT: Duration = Duration::from_secs(30);
const LOCK_TIMEOUT: &str = "55P03";
const NULL_LENGTH: i32 = -1;

/// A statement as a process sent it.
pub struct SqlProbe {
    pub database: usize,
    pub source: Rc<str>,
    pub(super) parameter_types: Vec<u32>,
    pub(super) bind: Option<Frame>,
    /// The SET statements of its connection.
    pub(super) settings: Vec<String>,
    pub login: Rc<[(String, String)]>,
    pub(super) sent: Instant,
}

impl SqlProbe {
    #[cfg(test)]
    pub fn of_text(source: Rc<str>) -> Self {
        let (parameter_types, settings) = Default::default();
        Self {
            database: 0,
            source,
            parameter_types,
            bind: None,
            settings,
            login: Rc::default(),
            sent: Instant::now(),
        }
    }

    /// Whether the process has put its clock into it.
    pub(super) fn has_clock(&self) -> bool {
        let has_time = |bind: Bind<'_>| {
            (0..bind.parameters.len()).any(|index| shifted_parameter(&bind, index, Duration::ZERO).is_some())
        };
        shift_text(&self.source, Duration::ZERO).is_some()
            || self.bind.as_ref().and_then(Bind::read).is_some_and(has_time)
    }

    pub fn has_other_values(&self, other: &Self) -> bool {
        let values = |probe: &'_ Self| {
            let bind = probe.bind.as_ref().and_then(Bind::read);
            hash((&probe.source, bind.map(|bind| bind.parameters)))
        };
        values(self) != values(other) && !self.has_clock()
    }

    /// The frames that run it as if it were sent now. The server answers them with one ReadyForQuery.
    fn frames(&self) -> Vec<Frame> {
        let age = self.sent.elapsed();
        let sql = shift_text(&self.source, age).unwrap_or_else(|| self.source.to_string());
        let Some(bind) = self.bind.as_ref().and_then(Bind::read) else { return vec![Frame::query(&sql)] };
        let mut parse = BytesMut::from(format!("\0{sql}\0").as_bytes());
        parse.put_u16(self.parameter_types.len() as u16);
        self.parameter_types.iter().for_each(|type_oid| parse.put_u32(*type_oid));

        let mut values = BytesMut::from(&b"\0\0"[..]);
        values.put_u16(bind.formats.len() as u16);
        bind.formats.iter().for_each(|format| values.put_u16(*format));
        values.put_u16(bind.parameters.len() as u16);
        for (index, value) in bind.parameters.iter().enumerate() {
            let shifted = shifted_parameter(&bind, index, age);
            let value = shifted.as_deref().or(*value);
            values.put_i32(value.map_or(NULL_LENGTH, |value| value.len() as i32));
            values.put_slice(value.unwrap_or_default());
        }
        // All columns as text.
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

/// What statements found.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Trial {
    /// A hash of how many rows each returned and changed, and of its error.
    pub counts: u64,
    /// A hash of the rows too.
    pub rows: u64,
}

/// Why the server refused a statement of ours.
pub struct Refusal {
    pub message: String,
    pub is_lock_timeout: bool,
}

/// A connection with the role and the settings of a process.
pub struct TrialConnection {
    socket: Duplex,
    buffer: BytesMut,
    proxy: Rc<Proxy>,
}

impl TrialConnection {
    pub async fn open(
        connector: &Connector,
        login: &[(String, String)],
        proxy: Rc<Proxy>,
    ) -> Result<Self, Failure> {
        let socket = Duplex::new(connector.open(login).await?.socket);
        Ok(Self { socket, buffer: BytesMut::new(), proxy })
    }

    /// Runs the statements of `prelude` and then the probes, and rolls all of it back.
    pub async fn try_out(&mut self, prelude: &[String], probes: &[Rc<SqlProbe>]) -> Result<Trial, Failure> {
        let settings = probes.first().map_or(&[][..], |probe| &probe.settings);
        // The settings are undone with the rest.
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
        // Dead rows change where later rows are stored, which the reset must know.
        replies[0].iter().for_each(|frame| drop(self.changes(frame)));
        Ok(trial)
    }

    /// Runs statements of ours in one transaction, and returns what they changed. If that is more than `changes_max`
    /// rows, they are rolled back.
    pub async fn commit(
        &mut self,
        statements: &[String],
        changes_max: usize,
    ) -> Result<Result<Vec<RowChange>, Refusal>, Failure> {
        let sql = format!("begin; {TIMEOUTS};\n{}", statements.join(";\n"));
        let mut replies = self.exchange(&[Frame::query(&sql)], 1).await?.concat();
        let mut changes = Vec::from_iter(replies.iter().flat_map(|frame| self.changes(frame)));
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

    /// Returns the replies before each of `count` ReadyForQuery frames.
    async fn exchange(&mut self, frames: &[Frame], count: usize) -> Result<Vec<Vec<Frame>>, Failure> {
        let exchange = async {
            self.socket.write(&Vec::from_iter(frames.iter().map(Frame::bytes)).concat()).await.ok()?;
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
