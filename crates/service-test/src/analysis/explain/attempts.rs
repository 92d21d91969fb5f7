//! Compares the attempt that a fault interrupted with a complete one: what it did, what it left out, and what the
//! retry did.

use std::collections::HashSet;

use super::Evidence;
use super::brokers::{is_of_poller, message_of};
use super::effects::{self, EffectBody};
use super::history::{History, Task};
use super::relevance::{cell, is_time};
use super::sql::Sql;
use crate::step::commands::{Command, Lifetime, commands};
use crate::step::ids::{ColumnId, DatabaseId, LineNumber, StepId};
use crate::step::queues::is_library_table;
use crate::step::rows::{Row, RowChange, TableInfo};
use crate::step::{ActorKind, Fault, Step, StepBody, Steps};

/// The most operations of one run that are examined.
const OPERATIONS_MAX: usize = 500;
/// The shortest value that ties a job's update to its event. A shorter one may match by chance.
const VALUE_BYTES_MIN: usize = 4;
/// The Redis commands that pass a message on, whether or not the test has its consumer.
const REDIS_PUBLISHES: [&str; 4] = ["LPUSH", "RPUSH", "XADD", "PUBLISH"];

/// How the words begin that name a queue's table.
const QUEUE_WORDS: [&str; 9] =
    ["outbox", "event", "message", "job", "task", "queue", "cursor", "position", "checkpoint"];
/// How the words begin with which a column or its value tracks a relay's progress.
const MARK_WORDS: [&str; 8] =
    ["sent", "sending", "publish", "relay", "notif", "processed", "attempt", "offset"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Write,
    Publish,
    Call,
}

/// An operation that no rollback undoes. Unlike an `Effect`, it may be an enqueue in Redis or a service call.
#[derive(Clone)]
pub(super) struct Operation<'a> {
    pub kind: Kind,
    pub step: StepId,
    /// The step that made the operation visible.
    pub commit: StepId,
    pub noun: String,
    pub changes: &'a [RowChange],
    /// The operation without its values.
    pub shape: String,
    /// The values that the operation sent or stored, as text.
    content: String,
}

/// Lists the operations of `steps`, which are those of the run or of its serial run.
pub(super) fn operations<'a>(history: &History<'a>, steps: &'a Steps) -> Vec<Operation<'a>> {
    let commits = effects::commits(steps);
    let operation = |(step, own): (StepId, &'a Step)| {
        let noun = |body: EffectBody| body.noun(&history.relevance);
        let send = |kind, noun, shape, content| {
            Some(Operation { kind, step, commit: step, noun, changes: &[], shape, content })
        };
        match &own.body {
            StepBody::Statement(write) if !write.changes.is_empty() => Some(Operation {
                kind: Kind::Write,
                step,
                commit: *commits.get(&write.transaction)?,
                noun: noun(EffectBody::Write { sql: &write.sql, changes: &write.changes }),
                changes: &write.changes,
                shape: effects::shape_of(write),
                content: stored_values(&write.changes[0]),
            }),
            StepBody::Broker(publish) if own.body.is_outgoing() => {
                let body = String::from_utf8_lossy(publish.body.as_deref().unwrap_or_default()).into_owned();
                send(
                    Kind::Publish,
                    noun(EffectBody::Publish(publish)),
                    effects::shape_of_publish(publish),
                    body,
                )
            }
            StepBody::Command(command) if enqueues(steps, own.line, command) => {
                let name = &command.name;
                send(Kind::Publish, format!("`{name}` to Redis"), name.clone(), command.text.clone())
            }
            StepBody::Call(call) | StepBody::ServiceCall(call) | StepBody::Fault(Fault::LostCall(call))
                if call.method != "GET" =>
            {
                let content = format!("{} {}", call.target, call.body);
                send(Kind::Call, noun(EffectBody::Call(call)), effects::shape_of_call(call), content)
            }
            _ => None,
        }
    };
    steps.iter_enumerated().filter_map(operation).take(OPERATIONS_MAX).collect()
}

/// The new values of a row, apart from times.
fn stored_values(change: &RowChange) -> String {
    let value = |column: ColumnId| {
        cell(change.new.as_ref()?, column).filter(|value| !is_time(&change.table, column, Some(*value)))
    };
    change.changed_columns().filter_map(value).collect::<Vec<_>>().join(" ")
}

/// Whether a Redis command queues a message. A script or a MULTI does if another worker changes its key too.
fn enqueues(steps: &Steps, line: LineNumber, command: &Command) -> bool {
    let is_compound = ["EVAL", "EVALSHA", "FCALL", "MULTI", "EXEC"].contains(&command.name.as_str());
    let is_worker = |line: LineNumber| {
        !steps.iter().any(|step| step.line == line && matches!(step.body, StepBody::Request(_)))
    };
    let mut lasting = command.changes.iter().filter(|change| change.lifetime == Lifetime::Unlimited);
    REDIS_PUBLISHES.contains(&command.name.as_str())
        || is_compound
            && lasting.any(|change| {
                commands(steps).any(|(index, other)| {
                    other.has_changed(&change.key)
                        && steps[index].line != line
                        && is_worker(steps[index].line)
                })
            })
}

/// The work that a step belongs to.
#[derive(PartialEq, Eq)]
struct Scope<'a> {
    task: Task,
    /// The called service in which the step ran.
    callee: Option<&'a str>,
}

fn scope(steps: &Steps, step: StepId) -> Scope<'_> {
    let Step { actor, line, attempt, .. } = steps[step];
    let own = || steps[..step].iter().filter(|earlier| (earlier.actor, earlier.line) == (actor, line));
    // Work after a response belongs to the latest request, although the count of attempts has begun anew.
    let request = own().rfind(|earlier| matches!(earlier.body, StepBody::Request(_)));
    let attempt = request.map_or(attempt, |request| request.attempt);
    // The step of a call has the process of the callee, so the step before it tells the caller.
    let is_call = matches!(steps[step].body, StepBody::ServiceCall(_)) || steps[step].outage().is_some();
    let process = own().next_back().filter(|_| is_call).unwrap_or(&steps[step]).process;
    let callee = own().find(|earlier| earlier.process == process).and_then(|entry| match &entry.body {
        StepBody::ServiceCall(call) => call.service.as_deref(),
        _ => None,
    });
    Scope { task: Task { actor, line, attempt }, callee }
}

/// Whether the changes add a row of the application. A relay only claims and marks rows that exist.
pub(crate) fn adds_a_row(changes: &[RowChange]) -> bool {
    changes.iter().any(|change| change.old.is_none() && !is_library_table(&change.table))
}

/// Whether a poller's change only tracks its progress, so that it may follow the publish. Any other change, such as
/// an order's expiry, can still fail, and an earlier event about it would then be false. Only names tell the two apart.
pub(crate) fn is_mark(change: &RowChange) -> bool {
    let has_word = |text: &str, starts: &[&str]| {
        let text = text.to_lowercase();
        let mut words = text.split(|letter: char| !letter.is_alphabetic());
        words.any(|word| starts.iter().any(|start| word.starts_with(start)))
    };
    let is_marked = |row: &Row| {
        let texts =
            |column: ColumnId| [change.table.columns[column].name.as_str(), cell(row, column).unwrap_or("")];
        change.changed_columns().flat_map(texts).any(|text| has_word(text, &MARK_WORDS))
    };
    is_library_table(&change.table)
        || change.old.is_some()
            && (has_word(&change.table.name, &QUEUE_WORDS) || change.new.as_ref().is_some_and(is_marked))
}

/// The operations of the attempt that `step` belongs to, without a poller's claims and marks.
fn work_of<'a>(history: &History<'a>, steps: &'a Steps, step: StepId, is_poller: bool) -> Vec<Operation<'a>> {
    let (mut work, own) = (operations(history, steps), scope(steps, step));
    work.retain(|one| scope(steps, one.step) == own);
    // An update is more than a mark if the job also sends its new value.
    let sent = work.iter().filter(|one| one.kind != Kind::Write).flat_map(|one| tokens(&one.content));
    let sent: HashSet<String> =
        sent.filter(|value| value.len() >= VALUE_BYTES_MIN).map(str::to_owned).collect();
    let is_sent = |one: &Operation| tokens(&one.content).any(|value| sent.contains(value));
    // So is a job's only write before its publish, unless its names say otherwise.
    let is_announced =
        matches!(&work[..], [write, send] if send.kind != Kind::Write && !write.changes.iter().all(is_mark));
    if is_poller && !is_announced {
        work.retain(|one| one.kind != Kind::Write || adds_a_row(one.changes) || is_sent(one));
    }
    work
}

/// An attempt of a request or job that had an effect before a fault struck it.
pub(super) struct Attempt<'a> {
    pub fault: StepId,
    /// The operations that took effect before the fault.
    pub done: Vec<Operation<'a>>,
    /// The operations of a complete attempt, with the steps of the serial run.
    pub whole: Vec<Operation<'a>>,
    /// The part of `whole` that the attempt left out.
    pub omitted: Vec<Operation<'a>>,
    /// The operations of the retry, if that repeated any of `done`.
    pub retry: Vec<Operation<'a>>,
}

impl<'a> Attempt<'a> {
    /// The attempt that the run's fault has struck.
    pub(super) fn interrupted(history: &History<'a>) -> Option<Self> {
        let (steps, serial) = (history.steps, history.evidence.serial_steps);
        let fault = steps.position(|step| {
            use Fault::{Crash, LostCall, LostResponse, Outage};
            matches!(step.body, StepBody::Fault(Crash { .. } | Outage(_) | LostCall(_) | LostResponse(_)))
        })?;
        let (struck, is_poller) = (&steps[fault], is_of_poller(history, fault));
        let (done, mut afterwards): (Vec<_>, Vec<_>) =
            work_of(history, steps, fault, is_poller).into_iter().partition(|one| one.commit <= fault);
        let is_alike = |steps: &Steps, one: &Operation| {
            steps[one.step].line == struck.line && done.iter().any(|own| own.shape == one.shape)
        };
        let usual = operations(history, serial).into_iter().find(|one| is_alike(serial, one))?;
        let whole = work_of(history, serial, usual.step, is_poller);

        let message = |step: StepId| message_of(history, step);
        let is_same_work = |step: StepId| match history.kind(fault) {
            ActorKind::Worker => is_poller || message(step) == message(fault),
            _ => history.actor(step) == struck.actor,
        };
        let again = (operations(history, steps).into_iter())
            .find(|one| one.step > fault && is_alike(steps, one) && is_same_work(one.step));
        let mut retry = again.map(|one| work_of(history, steps, one.step, is_poller)).unwrap_or_default();
        retry.retain(|one| one.step > fault);
        afterwards.retain(|one| retry.iter().all(|again| again.step != one.step));

        let mut omitted = whole.clone();
        for own in done.iter().chain(&afterwards) {
            if let Some(index) = omitted.iter().position(|one| one.shape == own.shape) {
                omitted.remove(index);
            }
        }
        Some(Self { fault, done, whole, omitted, retry })
    }

    /// The retry's operation of the same shape as `first`, preferably with the same content.
    pub(crate) fn repeat_of(&self, first: &Operation) -> Option<&Operation<'a>> {
        let alike = self.retry.iter().filter(|again| again.shape == first.shape);
        alike.min_by_key(|again| again.content != first.content)
    }

    /// Whether the retry did the omitted work under another id than the one in `first`, so that `first` stays
    /// without its other half.
    pub(crate) fn is_orphan(&self, first: &Operation) -> bool {
        let Some(again) = self.repeat_of(first) else { return false };
        let rest = self.retry.iter().filter(|one| one.commit > again.commit && one.shape != again.shape);
        let used: HashSet<&str> = rest.flat_map(|one| tokens(&one.content)).collect();
        tokens(&first.content).zip(tokens(&again.content)).any(|(old, new)| old != new && used.contains(new))
    }

    pub(super) fn has(&self, kind: Kind) -> bool {
        self.whole.iter().any(|one| one.kind == kind)
    }

    /// The serial run's steps in which a complete attempt commits first and last.
    fn commits(&self) -> Option<(StepId, StepId)> {
        let commits = || self.whole.iter().filter(|one| one.kind == Kind::Write).map(|one| one.commit);
        commits().min().zip(commits().max())
    }

    pub(crate) fn has_one_commit(&self) -> bool {
        self.commits().is_some_and(|(first, last)| first == last)
    }

    /// Whether all writes could share a transaction: they use one database, and no call separates them.
    pub(crate) fn fits_one_transaction(&self) -> bool {
        let Some((first, last)) = self.commits() else { return false };
        let databases: HashSet<DatabaseId> =
            self.whole.iter().flat_map(|one| one.changes).map(|change| change.table.database).collect();
        databases.len() == 1
            && !self.whole.iter().any(|one| one.kind == Kind::Call && (first..last).contains(&one.step))
    }
}

/// Splits a text into values. A UUID and a timestamp each stay whole.
fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let words = text.split(|letter: char| !letter.is_alphanumeric() && !"-:.".contains(letter));
    words.map(|word| word.trim_matches(':')).filter(|word| !word.is_empty())
}

/// The steps that other workers than the one of `step` take, in the run and in its serial run.
fn downstream<'a>(history: &History<'a>, step: StepId) -> impl Iterator<Item = &'a Step> + use<'a> {
    let (actors, line) = (history.evidence.actors, history.steps[step].line);
    history.steps.iter().chain(history.evidence.serial_steps).filter(move |other| {
        other.line != line && actors.get(other.actor).is_some_and(|actor| actor.kind == ActorKind::Worker)
    })
}

impl Operation<'_> {
    /// Whether this inserts into an outbox: a table of that name, or one that a sending worker queries.
    /// `owner` is a step of the request or job that the operation belongs to.
    pub(crate) fn fills_outbox(&self, history: &History, owner: StepId) -> bool {
        let senders = downstream(history, owner).filter(|step| step.body.is_outgoing());
        let relays: HashSet<LineNumber> = senders.map(|step| step.line).collect();
        let is_outbox = |table: &TableInfo| {
            let of_relays = downstream(history, owner).filter(|step| relays.contains(&step.line));
            table.name.split(['.', '_']).any(|word| word.eq_ignore_ascii_case("outbox"))
                || of_relays.filter_map(Step::statement).any(|poll| Sql::new(&poll.source).names(&table.name))
        };
        self.changes.first().is_some_and(|change| change.old.is_none() && is_outbox(&change.table))
    }

    /// Whether a broken invariant reads this operation, or what the receivers of its event do.
    pub(crate) fn is_checked(&self, history: &History, owner: StepId) -> bool {
        let invariants: Vec<_> = history.evidence.invariants.iter().map(|sql| Sql::new(sql)).collect();
        let reads = |table: &str| invariants.iter().any(|sql| sql.names(table));
        let reads_rows = |changes: &[RowChange]| {
            if invariants.is_empty() {
                history.relevance.of_changes(changes) > 0
            } else {
                changes.iter().any(|change| reads(&change.table.name))
            }
        };
        let reads_step = |step: &Step| match &step.body {
            StepBody::Statement(statement) => reads_rows(&statement.changes),
            StepBody::Call(_) => reads("calls"),
            _ => false,
        };
        let reads_event = || reads("published") || downstream(history, owner).any(reads_step);
        let is_of_callee =
            |step: &&StepId| scope(history.steps, **step).callee != scope(history.steps, owner).callee;
        let of_callees = history.task(owner).iter().filter(is_of_callee);
        match self.kind {
            Kind::Write => reads_rows(self.changes) || self.fills_outbox(history, owner) && reads_event(),
            Kind::Publish => reads_event(),
            Kind::Call => reads("calls") || of_callees.map(|step| &history.steps[*step]).any(reads_step),
        }
    }
}

pub(crate) struct EndOfAttempt {
    /// The step that completes the attempt's work.
    pub end: StepId,
    pub response: Option<StepId>,
}

/// Finds the end of the attempt that contains `step`.
pub(crate) fn end_of_attempt(evidence: &Evidence, step: StepId) -> Option<EndOfAttempt> {
    evidence.steps.get(step)?;
    let history = History::new(evidence);
    let work = work_of(&history, history.steps, step, is_of_poller(&history, step));
    let end = work.iter().map(|one| one.commit).max()?;
    let is_response = |step: &StepId| matches!(history.steps[*step].body, StepBody::Response(_));
    Some(EndOfAttempt { end, response: history.task(end).iter().copied().find(is_response) })
}

/// Whether the run `control` repeats every operation that the retry repeated in the run of `evidence`.
pub(crate) fn repeats_the_same<'a>(evidence: &Evidence<'a>, control: &'a Steps) -> bool {
    let history = History::new(evidence);
    let (own, control) = (operations(&history, history.steps), operations(&history, control));
    let serial = operations(&history, evidence.serial_steps);
    let count =
        |all: &[Operation], first: &Operation| all.iter().filter(|one| one.shape == first.shape).count();
    Attempt::interrupted(&history).is_some_and(|attempt| {
        attempt
            .done
            .iter()
            .all(|first| count(&control, first) >= count(&own, first).min(count(&serial, first) + 1))
    })
}
