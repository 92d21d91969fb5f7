//! The actors of a run and their steps.

pub mod commands;
pub mod edits;
pub mod queues;
pub mod rows;
pub mod times;

use std::hash::{Hash, Hasher};
use std::rc::Rc;
use std::time::Duration;

use script::StepError;
use script::external::Role;
use script::text::{clip_to, one_line};
use xxhash_rust::xxh3::Xxh3Default;

use crate::step::commands::Command;
use crate::step::rows::{Row, RowChange};

const TITLE_CHARACTERS_MAX: usize = 120;

/// The names of the actors that the file does not declare.
pub const AFTER: &str = "after";
pub const BACKGROUND: &str = "background";

/// An index into the actors of a run. The sessions of the file come first, in its order.
pub type ActorId = usize;

/// A lane of the transcript.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Actor {
    pub name: String,
    pub kind: ActorKind,
    /// The process that does its work.
    pub process: usize,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ActorKind {
    /// A copy of a `[[session]]`.
    Client,
    /// A delivery of a `[[message]]`.
    Delivery,
    /// A copy of a `[[worker]]`, or the pollers and listeners in a process of the service.
    Worker,
    /// The requests of `[[after]]`.
    After,
}

/// Steps are listed in the order in which they started.
#[derive(Debug, Clone)]
pub struct Step {
    pub actor: ActorId,
    /// The line of the request or the worker in the test file.
    pub line: usize,
    /// How often the request has been sent, or how many jobs the worker has begun.
    pub attempt: u32,
    /// The process that goes on after it. Calls take an actor's work into other services.
    pub process: usize,
    pub body: StepBody,
}

#[derive(Debug, Clone)]
pub enum StepBody {
    /// We sent a request.
    Request(Http),
    Statement(Box<Statement>),
    /// A command of Redis.
    Command(Box<Command>),
    /// A publish, a delivery, an ack or an offset commit.
    Broker(Box<broker::Step>),
    /// The process called `{{outside}}`, and the call took effect.
    Call(Http),
    /// The process calls another service of the test.
    ServiceCall(Http),
    /// It gets the answer to that call.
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
pub struct Http {
    /// The service that it goes to, if the test has several.
    pub service: Option<String>,
    pub method: String,
    /// The path and the query.
    pub target: String,
    /// Shortened, and on one line.
    pub body: String,
    /// Only of a call.
    pub idempotency_key: Option<String>,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    /// The body is shortened, and on one line.
    Answered { status: u16, body: String },
    /// The connection closed, for this reason.
    Missing(String),
    /// The process ended by itself, with this status.
    Exited(String),
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Fault {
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
    /// Change data capture restarts, and has not saved how far it had come.
    CdcCrash,
    /// The actor's lease ends while the actor lives. The changes made its rows older.
    Expire(Vec<RowChange>),
    /// No injected fault: nothing else could happen, so this much time passed. The changes made rows older.
    TimePasses(Vec<RowChange>, Duration),
}

/// The operation that an outage has struck, and how it failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outage {
    /// A call to `{{outside}}` or to another service, and the number of its tries.
    Call(Http, CallError, u32),
    Publish(broker::Step, broker::PublishError),
}

/// How a call fails in an outage. Code that handles one of these may still miss the other.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum CallError {
    /// The answer is 503, as from a load balancer.
    Unavailable,
    /// The connection closes without an answer.
    Disconnected,
}

/// A statement, a commit or a rollback. BEGIN and settings are no steps.
#[derive(Debug, Clone)]
pub struct Statement {
    /// As the process sent it, with `$1` and comments.
    pub source: Rc<str>,
    /// As PostgreSQL would print them, except that booleans read `true` and `false`. A long one is cut and ends with `…`.
    pub parameters: Vec<Option<String>>,
    /// For people: with its parameters filled in, and after the BEGIN that preceded it.
    pub sql: String,
    pub role: Role,
    /// The process did not spell it out: the commit of a write outside a transaction, or a rollback by a disconnect.
    pub is_implicit: bool,
    /// An index into the file's databases.
    pub database: usize,
    /// The same for all steps of one connection.
    pub connection: usize,
    /// The same for all steps of one transaction, and unique in the run. A read outside a transaction has its own.
    pub transaction: usize,
    /// The transaction is REPEATABLE READ or SERIALIZABLE.
    pub has_snapshot: bool,
    /// Present if the transaction ended with this step.
    pub end: Option<TransactionEnd>,
    /// Present if it waited for a lock.
    pub waits_for: Option<Vec<ActorId>>,
    /// If it waited: the index of the step after which it finished.
    pub resumed_after: Option<usize>,
    pub is_finished: bool,
    pub columns: Vec<String>,
    /// The first rows of its result.
    pub rows: Vec<Row>,
    pub row_count: Option<u64>,
    pub error: Option<StepError>,
    /// What it wrote, with its triggers and cascades. Others see that only if the transaction commits.
    pub changes: Vec<RowChange>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TransactionEnd {
    Committed,
    RolledBack,
}

impl Statement {
    /// The server's message if it refuses the statement whatever the rows are: a name, the syntax or a type is wrong.
    pub fn coding_error(&self) -> Option<&str> {
        const CODES: [&str; 10] =
            ["3F000", "42501", "42601", "42702", "42703", "42803", "42804", "42883", "42P01", "42P10"];
        self.error.as_ref().filter(|error| CODES.contains(&error.code.as_str())).map(|error| &*error.message)
    }
}

impl Fault {
    pub fn is_injected(&self) -> bool {
        !matches!(self, Self::TimePasses(..))
    }
}

impl Outage {
    /// The step that the operation would have been.
    pub fn attempt(&self) -> StepBody {
        match self {
            Self::Call(call, ..) if call.service.is_some() => StepBody::ServiceCall(call.clone()),
            Self::Call(call, ..) => StepBody::Call(call.clone()),
            Self::Publish(publish, _) => publish.clone().into(),
        }
    }
}

impl From<broker::Step> for StepBody {
    fn from(step: broker::Step) -> Self {
        Self::Broker(Box::new(step))
    }
}

impl From<Fault> for StepBody {
    fn from(fault: Fault) -> Self {
        Self::Fault(fault)
    }
}

impl StepBody {
    pub fn statement(&self) -> Option<&Statement> {
        if let Self::Statement(statement) = self { Some(statement) } else { None }
    }

    /// Whether it reaches beyond the database: a call or a publish.
    pub fn is_outgoing(&self) -> bool {
        match self {
            Self::Call(_) | Self::Fault(Fault::LostCall(_)) => true,
            Self::Broker(step) => step.act == broker::Act::Publish,
            _ => false,
        }
    }

    /// A step without its values, which may be secrets. It is for a message or a log.
    pub fn outline(&self) -> String {
        match self {
            Self::Statement(statement) => outline_of(&statement.source),
            Self::Request(http) | Self::Call(http) | Self::ServiceCall(http) => {
                format!("{} {}", http.method, http.target.split('?').next().unwrap_or_default())
            }
            Self::Command(command) => command.name.clone(),
            other => other.title(),
        }
    }

    /// One short line, with its values.
    pub fn title(&self) -> String {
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
    pub fn broker(&self) -> Option<&broker::Step> {
        match &self.body {
            StepBody::Broker(step) => Some(step),
            _ => None,
        }
    }

    pub fn statement(&self) -> Option<&Statement> {
        self.body.statement()
    }

    pub fn outage(&self) -> Option<&Outage> {
        match &self.body {
            StepBody::Fault(Fault::Outage(outage)) => Some(outage),
            _ => None,
        }
    }
}

/// SQL on one short line, without the texts in its quotes.
pub fn outline_of(sql: &str) -> String {
    let outside_quotes = Vec::from_iter(sql.split('\'').step_by(2));
    clip_to(&one_line(&outside_quotes.join("'…'")), TITLE_CHARACTERS_MAX)
}

/// The same in every release and on every machine, since saved runs name their steps by such hashes.
pub fn hash(value: impl Hash) -> u64 {
    let mut hasher = Xxh3Default::new();
    value.hash(&mut hasher);
    hasher.finish()
}
