//! PostgreSQL's simple query protocol, on the codec of `postgres-protocol`.
//!
//! sqlx hides three things that scripts need: notices, the columns of an empty result, and the transaction status.

use std::cell::RefCell;
use std::io;
use std::ops::ControlFlow;
use std::rc::Rc;

use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::{DataRowBody, ErrorFields, Message, NotificationResponseBody};
use postgres_protocol::message::frontend;
use sqlx_core::bytes::BytesMut;
use sqlx_core::net::{BufferedSocket, Socket};

use super::REPORT_WRITES;
use super::roles::Roles;
use crate::Failure;
use crate::database::{Answer, Cause, Keep, SqlError, patiently};
use crate::limits::TABLES_BYTES_MAX;
use crate::value::Value;

/// What a connection may record before it is read.
const EVENTS_MAX: usize = 100_000;
const NOTIFICATION_LAG: std::time::Duration = std::time::Duration::from_millis(2);

/// Something that the server sent.
#[derive(Debug)]
pub(crate) enum Event {
    Rows(Answer),
    /// A statement without rows has ended.
    Done,
    /// With its severity.
    Error(String, SqlError),
    /// The server closed the connection after an error.
    Closed,
    /// As libpq words it.
    Notice(String),
    Notification {
        pid: i32,
        channel: String,
        payload: String,
    },
}

/// Events in the order of their arrival. They can be read while the query is still running.
pub(crate) type Events = Rc<RefCell<Vec<Event>>>;

pub(crate) struct Connection {
    socket: BufferedSocket<Box<dyn Socket>>,
    pub pid: i32,
    /// If set, all results, errors and notices go here too, and values keep the server's own text.
    pub events: Option<Events>,
    /// `I`, `T` or `E` as the server last said; none during a query.
    pub(super) status: Option<u8>,
    has_listened: bool,
    /// The backends in the cycle, if the last query string that failed was the victim of a deadlock.
    pub deadlocked: Vec<i32>,
    /// The server can be made to send its statistics at once.
    pub(super) reports_writes: bool,
    pub(super) roles: Roles,
}

impl Connection {
    pub(super) fn new(socket: Box<dyn Socket>) -> Self {
        Self {
            socket: BufferedSocket::new(socket),
            pid: 0,
            events: None,
            status: Some(b'I'),
            has_listened: false,
            deadlocked: Vec::new(),
            reports_writes: false,
            roles: Roles::default(),
        }
    }

    pub(super) fn into_socket(self) -> Box<dyn Socket> {
        self.socket.into_inner()
    }

    pub(crate) fn in_transaction(&self) -> bool {
        matches!(self.status, Some(b'T' | b'E'))
    }

    pub(super) fn is_idle(&self) -> bool {
        self.status == Some(b'I')
    }

    pub(super) async fn send(
        &mut self,
        write: impl FnOnce(&mut BytesMut) -> io::Result<()>,
    ) -> io::Result<()> {
        let mut buffer = BytesMut::new();
        write(&mut buffer)?;
        self.socket.write_buffer_mut().put_slice(&buffer);
        self.socket.flush().await
    }

    pub(super) async fn receive(&mut self) -> io::Result<Message> {
        let read = self.socket.try_read(|buffer| {
            let Some(&[_, a, b, c, d]) = buffer.first_chunk() else { return Ok(ControlFlow::Continue(5)) };
            let length = u32::from_be_bytes([a, b, c, d]) as usize;
            if length > TABLES_BYTES_MAX {
                return Err(io::Error::from(io::ErrorKind::FileTooLarge).into());
            }
            Ok(Message::parse(buffer)?.map_or(ControlFlow::Continue(length + 1), ControlFlow::Break))
        });
        read.await.map_err(|error| match error {
            sqlx::Error::Io(error) => error,
            other => io::Error::other(other),
        })
    }

    /// Runs one of our own queries, which must succeed.
    pub(super) async fn query(&mut self, sql: &str) -> Result<Vec<Vec<String>>, Failure> {
        patiently(self.execute(sql, Keep::Table)).await?.strings()
    }

    /// Runs two of our own queries in one round trip, and returns the rows of the first. Both must succeed.
    pub(super) async fn query_pair(&mut self, sql: [&str; 2]) -> Result<Vec<Vec<String>>, Failure> {
        let exchange = async {
            let (mut first, mut second) = (Answer::default(), Answer::default());
            self.send_queries(&sql).await?;
            self.read_answer(Keep::Table, &mut first).await?;
            self.status = None;
            self.read_answer(Keep::Nothing, &mut second).await?;
            Ok::<_, io::Error>((first, second))
        };
        let (first, second) = patiently(async { exchange.await.map_err(lost) }).await?;
        let rows = first.strings()?;
        second.strings().map(|_| rows)
    }

    pub(crate) async fn report_writes(&mut self) -> Result<(), Failure> {
        if self.reports_writes {
            self.query(REPORT_WRITES).await?;
        }
        Ok(())
    }

    pub(crate) async fn execute(&mut self, sql: &str, keep: Keep) -> Result<Answer, Failure> {
        let mut answer = Answer::default();
        match self.exchange(sql, keep, &mut answer).await {
            Ok(()) => {
                if answer.error.is_none() {
                    self.roles.record(sql);
                }
                Ok(answer)
            }
            Err(error) if error.kind() == io::ErrorKind::FileTooLarge => {
                let limit = format!("the result is larger than the limit of {} MiB", TABLES_BYTES_MAX >> 20);
                Ok(Answer::failed(SqlError::limit(limit)))
            }
            // A spec may terminate its own backend on purpose.
            Err(_) if self.events.is_some() && answer.error.is_some() => {
                self.record(Event::Closed, 0).map_err(|error| Failure::Engine(error.to_string()))?;
                Ok(answer)
            }
            Err(error) => Err(answer.error.map_or_else(|| lost(error), lost)),
        }
    }

    async fn exchange(&mut self, sql: &str, keep: Keep, answer: &mut Answer) -> io::Result<()> {
        self.send_queries(&[sql]).await?;
        self.read_answer(keep, answer).await
    }

    async fn send_queries(&mut self, queries: &[&str]) -> io::Result<()> {
        self.status.take().ok_or_else(|| io::Error::other("an earlier query was cut off"))?;
        self.send(|buffer| queries.iter().try_for_each(|sql| frontend::query(sql, buffer))).await
    }

    async fn read_answer(&mut self, keep: Keep, answer: &mut Answer) -> io::Result<()> {
        let (mut types, mut has_rows, mut recorded) = (Vec::new(), false, 0);
        loop {
            let event = match self.receive().await? {
                Message::RowDescription(body) => {
                    let fields = body.fields().map(|field| Ok((field.name().to_owned(), field.type_oid())));
                    (*answer, has_rows) = (Answer::default(), true);
                    (answer.columns, types) = fields.unzip()?;
                    if self.events.is_some() {
                        types.fill(0);
                    }
                    continue;
                }
                Message::DataRow(body) => match answer.push(row(&body, &types)?, keep) {
                    Ok(()) => continue,
                    Err(error) => {
                        *answer = Answer::failed(error);
                        return Ok(());
                    }
                },
                Message::CommandComplete(body) => {
                    self.has_listened |= body.tag()? == "LISTEN";
                    let count = body.tag()?.rsplit(' ').next().and_then(|count| count.parse().ok());
                    if !has_rows {
                        *answer = Answer::default();
                    }
                    answer.row_count = count.unwrap_or(answer.rows.len() as u64);
                    recorded += answer.bytes;
                    let is_recorded = std::mem::take(&mut has_rows) && self.events.is_some();
                    if is_recorded { Event::Rows(std::mem::take(answer)) } else { Event::Done }
                }
                Message::ErrorResponse(body) => {
                    let (severity, error) = error_of(body.fields());
                    self.deadlocked =
                        if error.code == "40P01" { deadlocked(body.fields()) } else { Vec::new() };
                    *answer = Answer::failed(error.clone());
                    Event::Error(severity, error)
                }
                Message::NoticeResponse(body) if self.events.is_some() => {
                    let text = notice(body.fields());
                    recorded += text.len();
                    Event::Notice(text)
                }
                Message::NotificationResponse(body) => notification(&body)?,
                Message::CopyInResponse(_) => {
                    self.send(|buffer| frontend::copy_fail("a script has no input", buffer)).await?;
                    continue;
                }
                Message::ReadyForQuery(body) => {
                    self.status = Some(body.status());
                    return self.await_notifications().await;
                }
                _ => continue,
            };
            self.record(event, recorded)?;
        }
    }

    /// A notification from the commit that released this query may come just after its end.
    async fn await_notifications(&mut self) -> io::Result<()> {
        while self.has_listened && self.events.is_some() {
            let Ok(message) = tokio::time::timeout(NOTIFICATION_LAG, self.receive()).await else { break };
            if let Message::NotificationResponse(body) = message? {
                self.record(notification(&body)?, 0)?;
            }
        }
        Ok(())
    }

    fn record(&self, event: Event, bytes: usize) -> io::Result<()> {
        let Some(events) = &self.events else { return Ok(()) };
        events.borrow_mut().push(event);
        if bytes > TABLES_BYTES_MAX || events.borrow().len() > EVENTS_MAX {
            return Err(io::ErrorKind::FileTooLarge.into());
        }
        Ok(())
    }
}

fn lost(cause: impl std::fmt::Display) -> Failure {
    Failure::Engine(format!("The connection to PostgreSQL was lost: {cause}."))
}

fn notification(body: &NotificationResponseBody) -> io::Result<Event> {
    Ok(Event::Notification {
        pid: body.process_id(),
        channel: body.channel()?.into(),
        payload: body.message()?.into(),
    })
}

fn row(body: &DataRowBody, types: &[u32]) -> io::Result<Vec<Value>> {
    let ranges: Vec<_> = body.ranges().collect()?;
    let text = |range| String::from_utf8_lossy(body.buffer().get(range).unwrap_or_default()).into_owned();
    Ok(ranges
        .into_iter()
        .zip(types)
        .map(|(range, oid)| range.map_or(Value::Null, |range| value(text(range), *oid)))
        .collect())
}

/// Types without an arm become untyped literals, which PostgreSQL converts as the context needs.
fn value(text: String, oid: u32) -> Value {
    let name = match oid {
        16 => return Value::Bool(text == "t"),
        21 | 23 | 26 => return Value::Number(text),
        20 => "int8",
        // Written bare, a whole numeric would divide as an integer.
        1700 if text.contains('.') => return Value::number(text),
        1700 => "numeric",
        17 => "bytea",
        700 => "float4",
        701 => "float8",
        1082 => "date",
        1083 => "time",
        1114 => "timestamp",
        1184 => "timestamptz",
        1186 => "interval",
        2950 => "uuid",
        114 => "json",
        3802 => "jsonb",
        1007 => "int4[]",
        1009 => "text[]",
        1016 => "int8[]",
        _ => return Value::Text(text),
    };
    Value::Typed(text, name)
}

fn fields(fields: ErrorFields<'_>) -> impl Fn(u8) -> Option<String> + use<> {
    let fields =
        fields.map(|field| Ok((field.type_(), String::from_utf8_lossy(field.value_bytes()).into_owned())));
    let fields: Vec<(u8, String)> = fields.collect().unwrap_or_default();
    move |tag| fields.iter().find(|(known, _)| *known == tag).map(|(_, text)| text.clone())
}

/// The severity and the error.
pub(super) fn error_of(body: ErrorFields<'_>) -> (String, SqlError) {
    let field = fields(body);
    let code = field(b'C').unwrap_or_default();
    let cause = match code.as_str() {
        "40001" | "40P01" => Cause::Conflict,
        "42601" => Cause::Script,
        // Row-level security reports a rejected row as a missing privilege.
        "42501" if field(b'R').is_some_and(|routine| routine == "ExecWithCheckOptions") => Cause::Data,
        "3F000" | "0A000" | "25001" | "25P01" | "26000" | "34000" | "3B001" => Cause::Name,
        _ if code.starts_with("42") => Cause::Name,
        _ if code.starts_with("53") || code.starts_with("54") => Cause::Script,
        _ => Cause::Data,
    };
    let offset = field(b'P').and_then(|position| position.parse::<usize>().ok()?.checked_sub(1));
    (
        field(b'S').unwrap_or_default(),
        SqlError { state: code.clone(), code, message: field(b'M').unwrap_or_default(), cause, offset },
    )
}

/// Each line of the detail starts with a waiting process, in every language.
fn deadlocked(body: ErrorFields<'_>) -> Vec<i32> {
    let first_number = |line: &str| {
        line.split(|letter: char| !letter.is_ascii_digit()).find_map(|digits| digits.parse().ok())
    };
    fields(body)(b'D').unwrap_or_default().lines().filter_map(first_number).collect()
}

fn notice(body: ErrorFields<'_>) -> String {
    let field = fields(body);
    let severity = field(b'S').unwrap_or_default();
    let parts = [(severity.as_str(), b'M'), ("DETAIL", b'D'), ("HINT", b'H'), ("QUERY", b'q')];
    parts.iter().filter_map(|(label, tag)| Some(format!("{label}:  {}\n", field(*tag)?))).collect()
}
