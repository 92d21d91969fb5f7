//! Converts steps to the public report format, in which every kind of step has its text in `sql`.

use std::collections::HashMap;

use fake_brokers::{Act, BrokerStep};
use text::{clip_to, one_line};
use typed_index_collections::TiSlice;

use crate::report::StepKind;
use crate::step::ids::{ActorId, StepId};
use crate::step::{
    Actor, ActorKind, BACKGROUND, CallError, Fault, Http, Outage, Reply, Step, StepBody, Steps,
};
use crate::transport::http::shown_body;

/// The most characters of a notification's payload that are shown. PostgreSQL allows under 8,000 bytes.
const PAYLOAD_CHARACTERS_MAX: usize = 8_000;

/// Converts each step to its report form and its kind. Secrets are not masked yet.
pub(crate) fn transcript(
    actors: &TiSlice<ActorId, Actor>,
    steps: &Steps,
) -> (Vec<sql_check::Step>, Vec<StepKind>) {
    let name = |actor: &ActorId| actors.get(*actor).map(|actor| actor.name.clone()).unwrap_or_default();
    let (mut deliveries, mut attempts) = (HashMap::new(), HashMap::new());
    let convert = |step: &Step| {
        // A worker's step has the number of its job, which is a further attempt only if its message has come before.
        let is_job = actors.get(step.actor).is_some_and(|actor| actor.kind == ActorKind::Worker);
        let attempt =
            attempts.entry((step.actor, step.attempt)).or_insert(if is_job { 1 } else { step.attempt });
        if let Some(received) = step.broker().filter(|own| own.is_delivery()) {
            let key = (step.line, received.subject.clone(), received.messages.clone());
            *attempt = *deliveries.entry(key).and_modify(|count| *count += 1).or_insert(1);
        }
        let mut shown = sql_check::Step {
            session: name(&step.actor),
            sql: text_of_step(actors, steps, step),
            line: step.line.0,
            attempt: *attempt,
            finished: true,
            ..sql_check::Step::default()
        };
        if let Some(statement) = step.statement() {
            shown.implicit = statement.is_implicit;
            shown.waits_for = statement.waits_for.as_ref().map(|holders| holders.iter().map(name).collect());
            shown.resumed_after = statement.resumed_after.map(StepId::get);
            shown.finished = statement.is_finished;
            shown.columns.clone_from(&statement.columns.raw);
            shown.rows = statement.rows.iter().map(|row| row.raw.clone()).collect();
            shown.row_count = statement.row_count;
            shown.error.clone_from(&statement.error);
        }
        if let Some(reply) = reply_to(&step.body) {
            shown.columns = vec!["reply".into()];
            shown.rows = vec![vec![Some(reply.clone())]];
        }
        (shown, kind(&step.body))
    };
    steps.iter().map(convert).unzip()
}

/// The reply to a command of Redis, or the error with which a stub answered a call.
pub(crate) fn reply_to(body: &StepBody) -> Option<&String> {
    match body {
        StepBody::Command(command) => command.reply.as_ref(),
        StepBody::Call(call) => call.error_answer.as_ref(),
        _ => None,
    }
}

pub(super) fn kind(body: &StepBody) -> StepKind {
    match body {
        StepBody::Request(_) => StepKind::Request,
        StepBody::Statement(_) | StepBody::Command(_) | StepBody::Notification { .. } => StepKind::Statement,
        StepBody::Call(_) | StepBody::ServiceCall(_) | StepBody::ServiceAnswer(..) => StepKind::Call,
        StepBody::Broker(step) => match step.act {
            Act::Publish => StepKind::Call,
            Act::Lose | Act::Republish => StepKind::Fault,
            _ => StepKind::Statement,
        },
        StepBody::Response(_) => StepKind::Response,
        StepBody::Fault(_) => StepKind::Fault,
    }
}

/// The name of the service that a crash step killed, unless it is the only service or the step's own actor.
pub(crate) fn crashed_service<'a>(actors: &'a TiSlice<ActorId, Actor>, step: &Step) -> Option<&'a str> {
    let own = actors.position(|actor| actor.kind == ActorKind::Worker && actor.process == step.process)?;
    let is_crash = matches!(step.body, StepBody::Fault(Fault::Crash { .. }));
    let is_named = !actors[own].name.starts_with(BACKGROUND);
    (is_crash && is_named && own != step.actor).then_some(&actors[own].name)
}

pub(crate) fn text_of_step(actors: &TiSlice<ActorId, Actor>, steps: &Steps, step: &Step) -> String {
    match (crashed_service(actors, step), step.broker()) {
        (Some(name), _) => format!("crash: {name} is killed and restarted"),
        (_, Some(own)) if lacks_its_key(steps, own) => {
            text(&BrokerStep { title: format!("{}, without a key", own.title), ..own.clone() }.into())
        }
        _ => text(&step.body),
    }
}

/// Whether a received Kafka record has no key, while another of its topic has one.
fn lacks_its_key(steps: &Steps, received: &BrokerStep) -> bool {
    let mut others = steps.iter().filter_map(Step::broker);
    received.topic.is_some()
        && received.key.is_none()
        && others.any(|other| other.topic == received.topic && other.key.is_some())
}

pub(super) fn text(body: &StepBody) -> String {
    match body {
        StepBody::Request(request) => http(request),
        StepBody::Statement(statement) => statement.sql.clone(),
        StepBody::Command(command) => command.text.clone(),
        StepBody::Broker(step) => match &step.body {
            Some(body) => format!("{}: {}", one_line(&step.title), shown_body(body)),
            None => one_line(&step.title),
        },
        StepBody::Call(call) | StepBody::ServiceCall(call) => format!("calls {}", http(call)),
        StepBody::ServiceAnswer(call, Reply::Missing(_)) => format!("{} does not answer", callee(call)),
        StepBody::ServiceAnswer(call, answer) => format!("{} answers {}", callee(call), reply(answer)),
        StepBody::Response(response) => reply(response),
        StepBody::Notification { channel, payload } if payload.is_empty() => {
            format!("is notified on {channel}")
        }
        StepBody::Notification { channel, payload } => {
            format!("is notified on {channel}: {}", clip_to(&one_line(payload), PAYLOAD_CHARACTERS_MAX))
        }
        StepBody::Fault(injected) => fault(injected),
    }
}

fn http(Http { service, method, target, body, .. }: &Http) -> String {
    let service = service.as_ref().map(|name| format!("{name}: ")).unwrap_or_default();
    format!("{service}{method} {target} {body}").trim_end().to_owned()
}

fn callee(call: &Http) -> &str {
    call.service.as_deref().unwrap_or("the service")
}

fn reply(reply: &Reply) -> String {
    match reply {
        Reply::Answered { status, body } => format!("{status} {body}").trim_end().to_owned(),
        Reply::Missing(reason) if reason.is_empty() => "no response".to_owned(),
        Reply::Missing(reason) => format!("no response: {reason}"),
        Reply::Exited(status) => format!("the process ended ({status})"),
    }
}

fn fault(fault: &Fault) -> String {
    const CRASH: &str = "crash: the process is killed and restarted";
    match fault {
        Fault::Crash { was_answered: true } => format!("{CRASH}; its response was already sent"),
        Fault::Crash { was_answered: false } => format!("{CRASH} before it has finished"),
        Fault::LostResponse(answer @ Reply::Answered { .. }) => {
            format!("the response is lost: {}", reply(answer))
        }
        Fault::LostResponse(_) => "the response is lost".to_owned(),
        Fault::LostCall(call) => format!("the call arrives, and its answer is lost: {}", http(call)),
        Fault::LostAnswer(call) => {
            format!("the answer of {} is lost on its way back", callee(call))
        }
        Fault::Outage(outage) => match &**outage {
            Outage::Call(call, error, tries) => {
                let answer = if *error == CallError::Unavailable { "503" } else { "no answer" };
                let times = if *tries > 1 { format!(", {tries} times,") } else { String::new() };
                format!("outage: {answer}{times} for {}", http(call))
            }
            Outage::Publish(publish, error) => {
                format!("outage: the publish to {} fails; {error}", one_line(&publish.subject))
            }
        },
        Fault::CdcCrash => "crash: change data capture restarts, and repeats what it sent last".to_owned(),
        Fault::Expire(_) => "expire: it is paused while time passes".to_owned(),
        Fault::TimePasses(_, time) => format!("time passes: {}", crate::report::doubt::span(*time)),
    }
}
