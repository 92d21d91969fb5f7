//! The actors of a run and their steps.

mod actors;
pub(crate) mod commands;
pub(crate) mod edits;
pub(crate) mod ids;
mod methods;
pub(crate) mod queues;
pub(crate) mod rows;
pub(crate) mod times;
pub(crate) mod tokens;

use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::time::Duration;

use fake_brokers::BrokerStep;
use sql_check::StepError;
use sql_check::external::Role;
use text::{clip_to, one_line};
use typed_index_collections::{TiSlice, TiVec};
use xxhash_rust::xxh3::Xxh3Default;

pub(crate) use crate::step::actors::{AFTER, Actor, ActorKind, BACKGROUND};
use crate::step::commands::Command;
use crate::step::ids::{
    ActorId, ChannelId, ColumnId, DatabaseId, LineNumber, ProcessId, StepId, TransactionId,
};
pub(crate) use crate::step::methods::only_reads;
use crate::step::rows::{Row, RowChange};

const TITLE_CHARACTERS_MAX: usize = 120;

/// The steps of a run, in the order of their start.
pub(crate) type Steps = TiSlice<StepId, Step>;

/// One action of an actor, such as a request or a statement.
#[derive(Debug, Clone)]
pub(crate) struct Step {
    pub actor: ActorId,
    /// The line of the request or the worker in the test file.
    pub line: LineNumber,
    /// How often the request has been sent, or how many jobs the worker has begun.
    pub attempt: u32,
    /// The process that continues after this step. A call moves an actor's work into another service.
    pub process: ProcessId,
    pub body: StepBody,
}

#[derive(Debug, Clone)]
pub(crate) enum StepBody {
    /// The tester sent an HTTP request to the service.
    Request(Http),
    Statement(Box<Statement>),
    /// The process sent a Redis command.
    Command(Box<Command>),
    /// A publish, a delivery, an ack or an offset commit.
    Broker(Box<BrokerStep>),
    /// The process called `{{outside}}`, and the call took effect.
    Call(Http),
    /// The process calls another service of the test.
    ServiceCall(Http),
    /// The process receives the response to its call to another service.
    ServiceAnswer(Http, Reply),
    /// The process answered, or failed to.
    Response(Reply),
    /// A listener got a notification of PostgreSQL, or a message of Redis.
    Notification {
        channel: String,
        payload: String,
    },
    Fault(Fault),
}

#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Http {
    /// The name of the target service, if the test has several.
    pub service: Option<String>,
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// The request body, truncated and joined into one line.
    pub body: String,
    /// The idempotency key of an outgoing call. None for the tester's own requests.
    pub idempotency_key: Option<String>,
    /// The status and body with which a `[[stub]]` answers an outgoing call, if that status is an error.
    pub error_answer: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reply {
    /// An HTTP response arrived. Its body is truncated and joined into one line.
    Answered { status: u16, body: String },
    /// The connection closed without a response. The string gives the reason.
    Missing(String),
    /// The process ended by itself, with this status.
    Exited(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Fault {
    /// The process is killed and started again. Its open transactions end without a step of their own.
    Crash {
        was_answered: bool,
    },
    LostResponse(Reply),
    /// The call took effect, and its answer never arrived.
    LostCall(Http),
    /// Another service has done what a call asked for, and its answer never arrived.
    LostAnswer(Http),
    /// A call or a publish fails, and has no effect.
    Outage(Box<Outage>),
    /// Change data capture restarts without having saved its position, so it publishes rows again.
    CdcCrash,
    /// The actor's lease expires while it still works. The row changes backdate the lease's timestamps.
    Expire(Vec<RowChange>),
    /// Simulated time advanced because no actor could move. The row changes backdate stored timestamps.
    TimePasses(Vec<RowChange>, Duration),
}

/// The operation that an outage has struck, and how it failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Outage {
    /// A call to `{{outside}}` or to another service, and the number of its tries.
    Call(Http, CallError, u32),
    Publish(BrokerStep, fake_brokers::PublishError),
}

/// How a call fails in an outage. Code that handles one of these may still miss the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(crate) enum CallError {
    /// The answer is 503, as from a load balancer.
    Unavailable,
    /// The connection closes without an answer.
    Disconnected,
}

/// An SQL statement, a commit or a rollback, with its result. BEGIN and settings do not count as steps.
#[derive(Debug, Clone)]
pub(crate) struct Statement {
    /// The SQL text as the process sent it, with placeholders such as `$1` and with comments.
    pub source: Rc<str>,
    /// The bind parameters in PostgreSQL's text format, except that booleans read `true` and `false`. A long
    /// value is truncated and ends with `…`.
    pub parameters: Vec<Option<String>>,
    /// The SQL text for display: parameters are filled in, and a preceding BEGIN is prepended.
    pub sql: String,
    pub role: Role,
    /// True for a step that the process did not send: an autocommit, or the rollback after a disconnect.
    pub is_implicit: bool,
    pub database: DatabaseId,
    /// Identifies the database connection that sent the statement.
    pub connection: ChannelId,

    pub transaction: TransactionId,
    /// The transaction is REPEATABLE READ or SERIALIZABLE.
    pub has_snapshot: bool,
    /// The outcome of the transaction, if it ended with this step.
    pub end: Option<TransactionEnd>,
    /// The actors that blocked the statement, if it waited for a lock.
    pub waits_for: Option<Vec<ActorId>>,
    /// The step after which the statement finished, if it waited for a lock.
    pub resumed_after: Option<StepId>,
    pub is_finished: bool,
    pub columns: TiVec<ColumnId, String>,
    /// The first rows that the statement returned.
    pub rows: Vec<Row>,
    pub row_count: Option<u64>,
    pub error: Option<StepError>,
    /// The rows written by the statement and its triggers and cascades, whether or not they were committed.
    pub changes: Vec<RowChange>,
}

/// PostgreSQL's error code after `NOWAIT` or a `lock_timeout`.
pub(crate) const LOCK_NOT_AVAILABLE: &str = "55P03";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum TransactionEnd {
    Committed,
    RolledBack,
}

impl Http {
    pub(crate) fn path(&self) -> &str {
        self.target.split('?').next().unwrap_or_default()
    }
}

impl Statement {
    /// PostgreSQL's error message if the SQL itself is wrong, as with a bad name, syntax or type.
    pub(crate) fn coding_error(&self) -> Option<&str> {
        const CODES: [&str; 10] =
            ["3F000", "42501", "42601", "42702", "42703", "42803", "42804", "42883", "42P01", "42P10"];
        self.error.as_ref().filter(|error| CODES.contains(&error.code.as_str())).map(|error| &*error.message)
    }
}

impl Fault {
    pub(crate) fn is_injected(&self) -> bool {
        !matches!(self, Self::TimePasses(..))
    }
}

impl Outage {
    /// The step that the failed call or publish would have been without the outage.
    pub(crate) fn attempt(&self) -> StepBody {
        match self {
            Self::Call(call, ..) if call.service.is_some() => StepBody::ServiceCall(call.clone()),
            Self::Call(call, ..) => StepBody::Call(call.clone()),
            Self::Publish(publish, _) => publish.clone().into(),
        }
    }
}

impl From<BrokerStep> for StepBody {
    fn from(step: BrokerStep) -> Self {
        Self::Broker(Box::new(step))
    }
}

impl From<Fault> for StepBody {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

impl StepBody {
    pub(crate) fn statement(&self) -> Option<&Statement> {
        if let Self::Statement(statement) = self { Some(statement) } else { None }
    }

    /// The step's call to `{{outside}}`, if that call has taken effect.
    pub(crate) fn outside_call(&self) -> Option<&Http> {
        match self {
            Self::Call(call) | Self::Fault(Fault::LostCall(call)) => Some(call),
            _ => None,
        }
    }

    /// Whether the step asks `{{outside}}` or another service to change something at this path.
    pub(crate) fn calls(&self, path: &str) -> bool {
        let call = if let Self::ServiceCall(call) = self { Some(call) } else { self.outside_call() };
        call.is_some_and(|call| call.path() == path && !only_reads(&call.method))
    }

    /// Whether the step is the fault that the search has injected into its run.
    pub(crate) fn is_injected_fault(&self) -> bool {
        match self {
            Self::Fault(fault) => fault.is_injected(),
            Self::Broker(step) => step.act == fake_brokers::Act::Republish,
            _ => false,
        }
    }

    /// Whether the step has an effect outside the database: a call to `{{outside}}` or a publish.
    pub(crate) fn is_outgoing(&self) -> bool {
        match self {
            Self::Broker(step) => step.act == fake_brokers::Act::Publish,
            _ => self.outside_call().is_some(),
        }
    }

    /// Describes the step for a message or a log, leaving out values, which may be secrets.
    pub(crate) fn outline(&self) -> String {
        match self {
            Self::Statement(statement) => outline_of(&statement.source),
            Self::Request(http) | Self::Call(http) | Self::ServiceCall(http) => {
                format!("{} {}", http.method, http.path())
            }
            Self::Command(command) => command.name.clone(),
            other => other.title(),
        }
    }

    /// Describes the step in one short line that includes its values.
    pub(crate) fn title(&self) -> String {
        let text = match self {
            Self::Statement(statement) => one_line(&statement.sql),
            Self::Command(command) => command.text.clone(),
            Self::Broker(step) => one_line(&step.title),
            Self::Request(http) => format!("{} {}", http.method, http.target),
            Self::Call(http) | Self::ServiceCall(http) => format!("calls {} {}", http.method, http.target),
            Self::ServiceAnswer(call, _) => format!("the answer to {}", call.method),
            Self::Notification { channel, .. } => format!("a notification on {channel}"),
            Self::Response(_) => "a response".into(),
            Self::Fault(_) => "a fault".into(),
        };
        clip_to(&text, TITLE_CHARACTERS_MAX)
    }
}

impl Step {
    pub(crate) fn broker(&self) -> Option<&BrokerStep> {
        match &self.body {
            StepBody::Broker(step) => Some(step),
            _ => None,
        }
    }

    pub(crate) fn statement(&self) -> Option<&Statement> {
        self.body.statement()
    }

    pub(crate) fn outage(&self) -> Option<&Outage> {
        match &self.body {
            StepBody::Fault(Fault::Outage(outage)) => Some(outage),
            _ => None,
        }
    }
}

/// Shortens SQL to one line, and replaces its string literals with an ellipsis.
pub(crate) fn outline_of(sql: &str) -> String {
    let outside_quotes: Vec<_> = sql.split('\'').step_by(2).collect();
    clip_to(&one_line(&outside_quotes.join("'…'")), TITLE_CHARACTERS_MAX)
}

/// Hashes a value identically in every release and on every machine: saved runs identify steps by hash.
pub(crate) fn hash(value: impl Hash) -> u64 {
    let mut hasher = Xxh3Default::new();
    value.hash(&mut hasher);
    hasher.finish()
}
