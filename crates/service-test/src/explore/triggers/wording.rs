//! Builds the user-facing titles of triggers, with code in backticks.

use std::collections::BTreeSet;

use fake_brokers::Act;
use text::clip_to;

use crate::step::{Http, Step, StepBody, Steps};

const STATEMENT_CHARACTERS_MAX: usize = 48;
const TABLES_CHARACTERS_MAX: usize = 60;

pub(super) const BURST: &str = "all work runs at once, one step each in turn";
pub(crate) const LAST_MESSAGE_FIRST: &str =
    "consumers get the last message first, where the broker allows that";
pub(crate) const LAST_REQUEST_FIRST: &str = "the last session sends first";

/// The title for a redelivery caused by a crash just before the step `ack`.
pub(super) fn redelivery(actor_name: &str, ack: &Step) -> String {
    format!("{actor_name} gets message {} twice, because it crashes before it {}", ack.attempt, action(ack))
}

pub(crate) fn repeated_job(actor_name: &str) -> String {
    format!("{actor_name} crashes before the last commit of its job, so the job may run again")
}

pub(crate) fn repeated_request(request: &Step) -> String {
    format!("`{}` is sent again, because its response is lost", request.body.outline())
}

pub(crate) fn repeated_change(actor_name: &str) -> String {
    format!("change data capture crashes, and publishes a commit of {actor_name} twice")
}

pub(crate) fn lost_answer(call: &Http) -> String {
    format!(
        "the answer to `{}` is lost, so the caller may retry",
        StepBody::ServiceCall(call.clone()).outline()
    )
}

pub(crate) fn overtaken(actor_name: &str) -> String {
    format!("one {actor_name} stalls before it writes, and another goes on with later work")
}

pub(super) fn replaced(actor_name: &str) -> String {
    format!("one {actor_name} stalls before it writes, and another takes its work over")
}

pub(crate) fn expiry(actor_name: &str, next: &Step) -> String {
    format!("{actor_name} stalls in job {} before it {}, and is taken for dead", next.attempt, action(next))
}

/// The title for a crash between the last of the `earlier` steps and `next`.
pub(super) fn crash(actor_name: &str, earlier: &Steps, next: &Step) -> String {
    let tables = tables_of_commit(earlier).into_iter().collect::<Vec<_>>().join(", ");
    let done = match earlier.last() {
        Some(previous) if tables.is_empty() => action(previous),
        _ => format!("commits to `{}`", clip_to(&tables, TABLES_CHARACTERS_MAX)),
    };
    format!("{actor_name} dies after it {done}, before it {}", action(next))
}

pub(crate) fn crash_after_auto_commit(actor_name: &str, next: &Step) -> String {
    format!("{actor_name} dies after its timer commits the offset, before it {}", action(next))
}

/// The tables that the transaction of the last step has written.
pub(crate) fn tables_of_commit(steps: &Steps) -> BTreeSet<&str> {
    let transaction = steps.last().and_then(Step::statement).map(|statement| statement.transaction);
    let statements = steps.iter().filter_map(Step::statement);
    let own = statements.filter(|statement| Some(statement.transaction) == transaction);
    own.flat_map(|statement| &statement.changes).map(|change| change.table.name.as_str()).collect()
}

/// Describes a step as a verb phrase, such as "commits the offset".
fn action(step: &Step) -> String {
    match &step.body {
        StepBody::Broker(sent) => match sent.act {
            Act::Publish => format!("publishes to `{}`", sent.subject),
            Act::Receive | Act::ReceiveWithAutoAck => "gets a message".into(),
            Act::Commit | Act::AutoCommit => "commits the offset".into(),
            Act::Ack => "acknowledges".into(),
            _ => "gives the message back".into(),
        },
        StepBody::Statement(statement) => match statement.changes.first() {
            Some(change) => format!("writes to `{}`", change.table.name),
            None => format!("sends `{}`", clip_to(&step.body.outline(), STATEMENT_CHARACTERS_MAX)),
        },
        StepBody::ServiceAnswer(..) => "gets the answer to its call".into(),
        StepBody::Call(_) | StepBody::ServiceCall(_) => format!("calls `{}`", step.body.outline()),
        StepBody::Response(_) => "responds".into(),
        body => format!("sends `{}`", body.outline()),
    }
}
