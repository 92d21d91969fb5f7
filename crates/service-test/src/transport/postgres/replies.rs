//! Collects PostgreSQL's replies to a unit of work, and buffers them until the scheduler releases them.

use bytes::Bytes;
use sql_check::StepError;

use super::Proxy;
use super::unit::{Kind, Unit};
use super::wire::{self, Column, Fields, Frame, ServerMessage, values};
use crate::limits::{BACKLOG_BYTES_MAX, ROWS_KEPT};
use crate::step::hash;
use crate::step::rows::{Row, RowChange};
use crate::transport::Recording;
use crate::transport::queue::SendQueue;

/// The most row frames recorded per result, for replaying an idle poll's reply later.
const RECORDED_FRAMES_MAX: usize = 1_000;

/// The result of one unit of work, parsed from the server's replies.
#[derive(Debug, Default)]
pub(super) struct Outcome {
    pub columns: Vec<String>,
    /// The first rows of the result, up to `ROWS_KEPT`.
    pub rows: Vec<Row>,
    pub row_count: Option<u64>,
    pub error: Option<StepError>,
    pub changes: Vec<RowChange>,
    /// A hash of all rows and of the command's tag.
    pub answer: u64,
    pub recording: Recording,
    /// The transaction status from ReadyForQuery. `None` if the server has not sent one.
    pub status: Option<Status>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub(super) enum Status {
    Idle = b'I',
    InTransaction = b'T',
    Failed = b'E',
}

#[derive(Default)]
pub(super) struct Replies {
    held: Vec<Bytes>,
    held_bytes: usize,
    /// The place in `held` of the last CommandComplete.
    last_completion: Option<usize>,
    /// The server waits for the data of a COPY.
    pub is_copying: bool,
    /// The number of final replies still expected: one per extended-protocol message, or per ReadyForQuery.
    missing: usize,
    /// The number of Describe messages in the running unit that the server has answered.
    descriptions: usize,
    columns: Vec<Column>,
    outcome: Outcome,
}

impl Replies {
    /// Prepares for the server's replies to a unit that is about to be sent.
    pub(super) fn expect(&mut self, unit: &Unit) {
        self.missing = if unit.kind == Kind::Own { 1 } else { unit.frames.len() + usize::from(unit.begins) };
        self.descriptions = 0;
        self.columns =
            unit.prepared.as_ref().map(|prepared| prepared.borrow().columns.clone()).unwrap_or_default();
    }

    /// Parses and buffers a frame from the server. Returns whether the reply to `unit` is now complete.
    pub(super) fn receive(
        &mut self,
        frame: Frame,
        unit: &Unit,
        proxy: &Proxy,
        to_client: &SendQueue,
    ) -> bool {
        let message = frame.reply();
        if let Some(changes) = proxy.read_changes(&frame) {
            self.outcome.changes.extend(changes);
            return false;
        }
        let answers_proxy = match unit.kind {
            Kind::Own => message != ServerMessage::ParameterStatus,
            Kind::Commit | Kind::Rollback => message == ServerMessage::CommandComplete,
            _ => unit.begins && self.missing > 1,
        };
        if !answers_proxy || message == ServerMessage::ReadyForQuery {
            self.read(&frame, unit);
        }
        if !answers_proxy && message != ServerMessage::ReadyForQuery {
            self.hold(frame, unit);
        }
        self.is_copying |= message == ServerMessage::CopyInResponse;
        self.is_copying &= message != ServerMessage::ErrorResponse;
        if message == ServerMessage::CopyInResponse || self.held_bytes > BACKLOG_BYTES_MAX {
            self.flush(to_client);
        }
        if unit.kind == Kind::Extended && message == ServerMessage::ErrorResponse {
            self.missing = 0;
        } else if unit.kind == Kind::Extended && message.ends_message()
            || message == ServerMessage::ReadyForQuery
        {
            self.missing = self.missing.saturating_sub(1);
        }
        self.missing == 0
    }

    fn hold(&mut self, frame: Frame, unit: &Unit) {
        let is_placeholder = match frame.reply() {
            ServerMessage::EmptyQueryResponse => true,
            ServerMessage::CloseComplete => self.missing == 1,
            _ => false,
        };
        if let Some(substitute) = unit.substitute.as_ref().filter(|_| is_placeholder) {
            // Replay RowDescription only for a simple query. In the extended protocol it answers Describe.
            let is_description =
                |bytes: &Bytes| bytes.first() == Some(&(ServerMessage::RowDescription as u8));
            let frames =
                substitute.0.iter().filter(|bytes| unit.kind == Kind::Query || !is_description(bytes));
            self.held.extend(frames.cloned());
            return;
        }
        match frame.reply() {
            ServerMessage::CommandComplete => self.last_completion = Some(self.held.len()),
            // Our added COMMIT failed. Withdraw CommandComplete, which a real autocommit would not have sent.
            ServerMessage::ErrorResponse if unit.kind == Kind::Commit => {
                self.last_completion.take().map(|index| self.held.remove(index));
            }
            _ => {}
        }
        self.held_bytes += frame.bytes().len();
        self.held.push(frame.into());
    }

    fn read(&mut self, frame: &Frame, unit: &Unit) {
        let mut fields = frame.fields();
        let described = unit.described.get(self.descriptions).and_then(Option::as_ref);
        match frame.reply() {
            ServerMessage::NoData => self.descriptions += 1,
            ServerMessage::RowDescription => {
                self.descriptions += 1;
                self.columns = wire::columns(frame);
                self.outcome.rows.clear();
                if let Some(prepared) = described {
                    prepared.borrow_mut().columns.clone_from(&self.columns);
                    prepared.borrow_mut().description = Some(frame.clone());
                }
                if unit.kind == Kind::Query {
                    self.outcome.recording.0.push(frame.clone().into());
                }
            }
            ServerMessage::ParameterDescription if let Some(prepared) = described => {
                prepared.borrow_mut().parameter_types = fields.list(Fields::u32).unwrap_or_default();
            }
            ServerMessage::DataRow if unit.is_step => {
                self.record(frame);
                if self.outcome.rows.len() < ROWS_KEPT {
                    self.read_row(fields, unit);
                }
            }
            ServerMessage::CommandComplete => {
                let prepared = unit.prepared.as_ref().filter(|_| unit.kind == Kind::Extended && unit.is_step);
                if let Some(description) = prepared.and_then(|prepared| prepared.borrow().description.clone())
                {
                    self.outcome.recording.0.insert(0, description.into());
                }
                self.record(frame);
                let count = fields.string().and_then(|tag| tag.rsplit(' ').next()?.parse().ok());
                self.outcome.row_count = count.or(self.outcome.row_count);
            }
            ServerMessage::PortalSuspended => self.record(frame),
            ServerMessage::ErrorResponse => {
                self.outcome.answer = hash(frame.code());
                self.outcome.error = Some(StepError { code: frame.code(), message: frame.message() });
            }
            ServerMessage::ReadyForQuery => {
                let all = [Status::Idle, Status::InTransaction, Status::Failed];
                self.outcome.status = all.into_iter().find(|status| fields.0 == [*status as u8]);
            }
            _ => {}
        }
    }

    fn record(&mut self, frame: &Frame) {
        self.outcome.answer = hash((self.outcome.answer, frame.bytes()));
        let is_optional = frame.reply() == ServerMessage::DataRow;
        if !is_optional || self.outcome.recording.0.len() < RECORDED_FRAMES_MAX {
            self.outcome.recording.0.push(frame.clone().into());
        }
    }

    fn read_row(&mut self, mut fields: Fields<'_>, unit: &Unit) {
        let cells = fields.list(Fields::value).unwrap_or_default();
        let formats = unit.result_formats();
        if self.outcome.rows.is_empty() {
            let name = |index: usize| {
                self.columns.get(index).map_or("?column?".into(), |column| column.name.clone())
            };
            self.outcome.columns = (0..cells.len()).map(name).collect();
        }
        let show = |(index, cell): (usize, Option<&[u8]>)| {
            let column = self.columns.get(index);
            let is_binary_cursor = unit.kind == Kind::Query && column.is_some_and(|column| column.is_binary);
            let is_binary = is_binary_cursor || wire::is_binary(&formats, index);
            Some(values::text(cell?, column.map_or(0, |column| column.type_oid), is_binary))
        };
        self.outcome.rows.push(cells.into_iter().enumerate().map(show).collect());
    }

    /// Takes the parsed result of the completed unit of work, and resets it for the next.
    pub(crate) fn take_outcome(&mut self) -> Outcome {
        std::mem::take(&mut self.outcome)
    }

    pub(super) fn flush(&mut self, to_client: &SendQueue) {
        for bytes in self.held.drain(..) {
            to_client.send(bytes);
        }
        self.held_bytes = 0;
        self.last_completion = None;
    }

    /// Sends the held replies, and the ReadyForQuery that ends them.
    pub(super) fn end(&mut self, status: Option<Status>, to_client: &SendQueue) {
        self.held.extend(status.map(|status| ServerMessage::ReadyForQuery.frame(&[status as u8]).into()));
        self.flush(to_client);
    }
}
