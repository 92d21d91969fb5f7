//! Collects the server's replies to a unit, and holds them until the service may have them.

use script::StepError;

use super::transport::Outbox;
use super::unit::{Kind, Unit};
use crate::limits::{BACKLOG_BYTES_MAX, CACHED_MAX, ROWS_KEPT};
use crate::wire::{self, Column, Fields, Frame, values};

/// What a unit did.
#[derive(Debug, Default)]
pub struct Outcome {
    pub columns: Vec<String>,
    /// The first rows.
    pub rows: Vec<Vec<Option<String>>>,
    pub row_count: Option<u64>,
    pub error: Option<StepError>,
    /// It prepared a statement, and did not execute it.
    pub only_prepared: bool,
    /// It made changed rows visible.
    pub commits_write: bool,
}

#[derive(Default)]
pub struct Replies {
    held: Vec<Frame>,
    held_bytes: usize,
    pub notifications: Vec<Frame>,
    /// The server waits for the data of a COPY.
    pub is_copying: bool,
    /// Replies that end a frame of the extended protocol, or else ReadyForQuery frames, that are still to come.
    missing: usize,
    columns: Vec<Column>,
    outcome: Outcome,
    /// From the last ReadyForQuery.
    status: Option<u8>,
}

impl Replies {
    pub fn expect(&mut self, unit: &Unit) {
        self.missing = unit.frames.len() + usize::from(unit.begins);
        self.columns =
            unit.prepared.as_ref().map(|prepared| prepared.borrow().columns.clone()).unwrap_or_default();
    }

    /// Tells whether the frame is the last one for the running unit.
    pub fn receive(&mut self, frame: Frame, unit: Option<&mut Unit>, to_service: &Outbox) -> bool {
        let tag = frame.tag();
        let Some(unit) = unit.filter(|_| tag != b'A') else {
            match tag {
                b'A' if self.notifications.len() < CACHED_MAX => self.notifications.push(frame),
                _ => to_service.send(frame),
            }
            return false;
        };
        self.read(&frame, unit);
        let is_own = match unit.kind {
            Kind::Own => tag != b'S',
            Kind::Commit | Kind::Rollback => tag == b'C',
            _ => unit.begins && self.missing > 1,
        };
        // The server commits before it reports the statement as complete.
        if unit.kind == Kind::Commit
            && tag == b'E'
            && let Some(last) = self.held.iter().rposition(|held| held.tag() == b'C')
        {
            self.held.remove(last);
        }
        if !is_own && tag != b'Z' {
            self.held_bytes += frame.bytes().len();
            self.held.push(frame);
        }
        self.is_copying = tag == b'G' || self.is_copying && tag != b'E';
        if tag == b'G' || self.held_bytes > BACKLOG_BYTES_MAX {
            self.flush(to_service);
        }
        self.missing = match (unit.kind, tag) {
            (Kind::Extended, b'E') => 0,
            (Kind::Extended, b'1' | b'2' | b'3' | b'T' | b'n' | b'C' | b'I' | b's') | (_, b'Z') => {
                self.missing.saturating_sub(1)
            }
            _ => self.missing,
        };
        self.missing == 0
    }

    fn read(&mut self, frame: &Frame, unit: &Unit) {
        let (mut fields, outcome) = (frame.fields(), &mut self.outcome);
        match frame.tag() {
            b'T' => {
                (self.columns, outcome.rows) = (wire::columns(frame), Vec::new());
                unit.prepared
                    .iter()
                    .for_each(|prepared| prepared.borrow_mut().columns.clone_from(&self.columns));
            }
            b't' if let Some(prepared) = &unit.prepared => {
                prepared.borrow_mut().parameter_types = fields.list(Fields::u32).unwrap_or_default();
            }
            b'D' if unit.is_step && outcome.rows.len() < ROWS_KEPT => {
                let (cells, formats) =
                    (fields.list(Fields::value).unwrap_or_default(), unit.result_formats());
                let show = |(index, cell): (usize, Option<&[u8]>)| {
                    let column = self.columns.get(index);
                    let is_binary = wire::is_binary(&formats, index)
                        || unit.kind == Kind::Query && column.is_some_and(|column| column.is_binary);
                    Some(values::text(cell?, column.map_or(0, |column| column.type_oid), is_binary))
                };
                let name = |index: usize| {
                    self.columns.get(index).map_or("?column?".into(), |column| column.name.clone())
                };
                outcome.columns = (0..cells.len()).map(name).collect();
                outcome.rows.push(cells.into_iter().enumerate().map(show).collect());
            }
            b'C' => {
                let count = fields.string().and_then(|tag| tag.rsplit(' ').next()?.parse().ok());
                outcome.row_count = count.or(outcome.row_count);
            }
            b'E' => {
                outcome.error =
                    Some(StepError { code: frame.error_field(b'C'), message: frame.error_field(b'M') })
            }
            b'Z' => self.status = fields.bytes(1).map(|status| status[0]),
            _ => {}
        }
    }

    /// The outcome of the unit that is done, and the transaction status if the server has sent one.
    pub fn take_outcome(&mut self) -> (Outcome, Option<u8>) {
        (std::mem::take(&mut self.outcome), self.status.take())
    }

    pub fn flush(&mut self, to_service: &Outbox) {
        self.held.drain(..).for_each(|frame| to_service.send(frame));
        self.held_bytes = 0;
    }

    /// Sends the held replies, and the ReadyForQuery that ends them.
    pub fn end(&mut self, status: Option<u8>, to_service: &Outbox) {
        self.held.extend(status.map(|status| Frame::new(b'Z', &[status])));
        self.flush(to_service);
    }
}
