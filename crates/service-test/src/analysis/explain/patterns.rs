//! Names the mistakes that need another fix than their kind of anomaly: a row count that was ignored, an idempotency key
//! that changes, a publish that was not awaited, and mistakes with locks and retries.

use sql_check::{Cause, CauseKind};

use super::MissedWrite;
use super::brokers::is_of_poller;
use super::damage::Damage;
use super::effects::{self, Effect, EffectBody};
use super::history::History;
use super::marks::Marks;
use super::races::early_release;
use super::relevance::{cell, changed_columns, is_same_row, is_time};
use super::{Candidate, CauseTest, faults};
use crate::step::ids::{ColumnId, StepId};
use crate::step::rows::RowChange;
use crate::step::{Fault, Http, Reply, Statement, Step, StepBody};

/// The most calls or writes that are examined in a search for a known mistake, such as a changing key.
const CALLS_MAX: usize = 200;
/// The longest idempotency key that a sentence quotes. A truncated secret could not be masked.
const KEY_CHARACTERS_MAX: usize = 40;

/// A specific mistake, which the summary names instead of the cause's general kind of anomaly.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Pattern {
    Reordered,
    EarlyWebhook,
    EarlyMessage,
    /// A message came before another of the same queue or partition, which a retry could block.
    EarlyInQueue,
    EndlessRedelivery,
    LockUpgrade,
    RefusedLock,
    FatalConflict,
    IgnoredRowCount,
    ChangingKey,
    Damage(Damage),
    UnflushedPublish,
    /// Work was marked as done before its publish, which may have been buffered or not yet attempted.
    LatePublish,
    EarlyRelease,
    KeptLock,
    RetriesRanOut,
    FailedCall,
    FailedPublish,
    /// The publisher did not ask for the result of its publish.
    UnconfirmedPublish,
    StoredFailure,
    RecordedEarly,
    NoReconnect,
    EndlessClaim,
    CallBeforeCommit,
    LockOrder,
    BlockedQueue,
    PoisonMessage,
    OutOfSequence,
    NoCompensation,
    LaggingView,
    /// A consumer did not recognize the copy of a message that its sender had published again.
    SecondPublish,
}

impl Pattern {
    pub(super) fn name(self) -> &'static str {
        match self {
            Self::Reordered | Self::OutOfSequence => "reordering",
            Self::EarlyWebhook | Self::EarlyMessage | Self::EarlyInQueue => Self::Reordered.name(),
            Self::EndlessRedelivery => "poison message, or an early one",
            Self::LockUpgrade => CauseKind::Deadlock.name(),
            Self::RefusedLock => "lock not available",
            Self::FatalConflict => "conflict not handled",
            Self::IgnoredRowCount => "ignored row count",
            Self::Damage(damage) => damage.name(),
            Self::ChangingKey => "changing idempotency key",
            Self::UnflushedPublish => "publish not flushed",
            Self::LatePublish => "marked as done before the publish",
            Self::EarlyRelease => "lock released before the work was done",
            Self::KeptLock => "lock never released",
            Self::RetriesRanOut => "retries ran out",
            Self::FailedCall => "failed call not repeated",
            Self::FailedPublish => "failed publish not repeated",
            Self::UnconfirmedPublish => "publish not confirmed",
            Self::StoredFailure => "failure stored as the result",
            Self::RecordedEarly => "recorded before the work",
            Self::NoReconnect => "stuck until a restart",
            Self::EndlessClaim => "claim never released",
            Self::CallBeforeCommit => "call before the commit",
            Self::LockOrder => CauseKind::Deadlock.name(),
            Self::SecondPublish => CauseKind::HandledTwice.name(),
            Self::NoCompensation => "missing compensation",
            Self::LaggingView => "read before the view was updated",
            Self::BlockedQueue | Self::PoisonMessage => "poison message",
        }
    }
}

/// Narrows a general anomaly, such as a lost update, to a specific mistake, such as an early lock release.
pub(crate) fn refine(history: &History, candidate: &Candidate) -> Option<(Pattern, Cause)> {
    let cause = &candidate.cause;
    let kind = cause.kind?;
    let (pattern, sentence, steps) = match kind {
        CauseKind::AcknowledgedBeforeWork => {
            endless_claim(history, cause).or_else(|| lost_publish(history, cause))?
        }
        CauseKind::CrashBetweenCommits | CauseKind::EventLost => endless_claim(history, cause)?,
        CauseKind::CheckThenAct
        | CauseKind::HandledTwice
        | CauseKind::RepeatedWork
        | CauseKind::LeaseLost => {
            let is_marked = |call: &Call| cause.marked().contains(&call.step);
            let key = key_change(history, is_marked).map(|(first, again)| explain_key(history, first, again));
            work_after_no_row(history, cause).or_else(|| early_release(history, candidate)).or(key)?
        }
        CauseKind::LostUpdate
        | CauseKind::DuplicateInsert
        | CauseKind::UniqueViolation
        | CauseKind::WriteSkew => early_release(history, candidate)?,
        _ => return None,
    };
    Some((pattern, Cause::with_steps(sentence, [cause.marked(), steps].concat()).with_kind(kind)))
}

/// A recognised mistake, the sentence that explains it, and the steps that show it.
pub(super) type Explanation = (Pattern, String, Vec<StepId>);

/// Finds a row that a poller claimed before it crashed, and that nothing released or took over.
fn endless_claim(history: &History, cause: &Cause) -> Option<Explanation> {
    let (&claim, &crash) = cause.marked().first().zip(cause.marked().last())?;
    if !is_of_poller(history, crash) {
        return None;
    }
    let (serial, shape) = (history.evidence.serial_steps, effects::shape_of(history.statement(claim)?));
    let usual = history.serial_effects.iter().find(|effect| effect.shape == shape)?;
    let (job, taken) = (&serial[usual.step], serial[usual.step].statement()?.changes.first()?);
    let releases = |later: &RowChange| {
        let overwrites = || {
            changed_columns(later).iter().any(|column| {
                changed_columns(taken).contains(column)
                    && !later
                        .new
                        .as_ref()
                        .is_some_and(|row| is_time(&later.table, *column, cell(row, *column)))
            })
        };
        is_same_row(taken, later) && (later.new.is_none() || taken.old.is_some() && overwrites())
    };
    let rest = serial[usual.commit + 1..]
        .iter()
        .filter(|step| (step.actor, step.attempt) == (job.actor, job.attempt));
    rest.filter_map(Step::statement).flat_map(|later| &later.changes).find(|later| releases(later))?;
    let own = history.changes(claim).first()?;
    let mut later = history
        .effects
        .iter()
        .filter(|effect| effect.step > crash)
        .flat_map(|effect| history.changes(effect.step));
    let sentence = format!(
        "{} crashed after it had claimed a row of `{}`, and nothing took that claim over.",
        history.name(crash),
        own.table.name
    );
    (!later.any(|later| is_same_row(own, later))).then_some((Pattern::EndlessClaim, sentence, Vec::new()))
}

/// Finds a called service that read stale data because its caller had not committed yet.
pub(crate) fn call_before_commit(history: &History) -> Option<(Pattern, Candidate)> {
    history.effects.iter().take(CALLS_MAX).filter(|_| history.evidence.serial_differences.is_none()).find_map(
        |write| {
            let mut open = history.after(write.step).iter().copied().take_while(|step| *step < write.commit);
            let call = open.find(|step| matches!(history.steps[*step].body, StepBody::ServiceCall(_)))?;
            let (own, change) = (history.statement(write.step)?, history.changes(write.step).first()?);
            let is_stale = |read: &Statement| match &change.old {
                Some(old) => changed_columns(change)
                    .iter()
                    .any(|column| read.rows.iter().any(|row| row.contains(&old[*column]))),
                None => read.row_count == Some(0),
            };
            let read = open.find(|step| {
                let other = history
                    .statement(*step)
                    .filter(|read| read.database == own.database && read.transaction != own.transaction);
                other.is_some_and(is_stale) && history.sql(*step).names(&change.table.name)
            })?;
            let (name, work) = (history.name(call), write.noun(&history.relevance));
            let sentence = format!(
                "{name} called a service before its {work} was committed, so that service read the old state."
            );
            let cause = Cause::with_steps(sentence, vec![write.step, call, read, write.commit]);
            Some((Pattern::CallBeforeCommit, Candidate { cause, test: CauseTest::None }))
        },
    )
}

/// Explains a publish that a crash prevented after its work had been marked as done.
fn lost_publish(history: &History, cause: &Cause) -> Option<Explanation> {
    let marked = cause.marked();
    let (&crash, before) = marked.split_last()?;
    let (mark, missing) = (*before.first()?, faults::missing_effect(history, crash)?);
    let EffectBody::Publish(_) = missing.body else { return None };
    let serial = history.evidence.serial_steps;
    let is_mark = |step: &Step| match (&step.body, &history.steps[mark].body) {
        (StepBody::Statement(one), StepBody::Statement(other)) => one.source == other.source,
        (StepBody::Broker(one), StepBody::Broker(other)) => {
            one.act == other.act && one.act != fake_brokers::Act::AutoCommit
        }
        (StepBody::Response(_), StepBody::Response(_)) => true,
        _ => false,
    };
    // If the serial run published before marking the work as done, the code does not await the publish.
    let publish = &serial[missing.step];
    let is_same_task = |step: &&Step| {
        (step.actor, step.line, step.attempt) == (publish.actor, publish.line, publish.attempt)
    };
    let came_first = !serial[..missing.step].iter().filter(is_same_task).any(is_mark)
        && serial[missing.step..].iter().filter(is_same_task).any(is_mark);
    if !came_first {
        let marks_a_row = history.statement(mark).is_some();
        return marks_a_row.then(|| (Pattern::LatePublish, cause.sentence.clone(), Vec::new()));
    }
    let (name, lost) = (history.name(crash), missing.noun(&history.relevance));
    let sentence =
        format!("{name} marked its work as done before its {lost} had reached the broker, and then crashed.");
    Some((Pattern::UnflushedPublish, sentence, Vec::new()))
}

/// A conditional write that changed nothing, and the same statement of another request or job, which won.
pub(super) struct Refusal<'a> {
    step: StepId,
    pub winner: StepId,
    pub change: &'a RowChange,
}

/// Recognises a write that changed no row because a rival won: a failed compare-and-set, or an insert of a
/// deduplication row that already exists.
pub(crate) fn refusal_at<'a>(history: &History<'a>, step: StepId) -> Option<Refusal<'a>> {
    let statement = history.statement(step).filter(|own| own.row_count == Some(0) && own.error.is_none())?;
    let sql = history.sql(step);
    sql.verb()?;
    let is_rival = |effect: &&Effect| {
        effect.commit <= statement.resumed_after.unwrap_or(step)
            && history.task(effect.step) != history.task(step)
            && effect.shape == super::effects::shape_of(statement)
    };
    history.effects.iter().rev().filter(is_rival).find_map(|winner| {
        let refutes = |change: &&RowChange| {
            let table = &change.table;
            match (&change.old, &change.new) {
                (None, Some(row)) => {
                    let is_marker =
                        |column| table.key.contains(&column) || is_time(table, column, cell(row, column));
                    table.columns.keys().all(is_marker)
                        && history
                            .statement(winner.step)
                            .is_some_and(|won| won.parameters == statement.parameters)
                }
                (Some(_), None) => true,
                _ => changed_columns(change)
                    .into_iter()
                    .any(|column| sql.filters_by(&table.columns[column].name)),
            }
        };
        let change = history.changes(winner.step).iter().find(refutes)?;
        Some(Refusal { step, winner: winner.step, change })
    })
}

/// Finds an actor that ignored a conditional write's row count of 0, and repeated the winner's work.
fn work_after_no_row(history: &History, cause: &Cause) -> Option<Explanation> {
    let counts = effects::counts(&history.effects);
    let serial_counts = effects::counts(&history.serial_effects);
    let is_extra = |effect: &&Effect| {
        let is_known = history.evidence.serial_differences.is_some();
        cause.marked().contains(&effect.step)
            && (!is_known || counts.get(&*effect.shape) > serial_counts.get(&*effect.shape))
    };
    history.effects.iter().rev().filter(is_extra).find_map(|work| {
        let earlier = history.task(work.step).iter().rev().filter(|step| **step < work.step);
        let refusal = earlier.filter_map(|step| refusal_at(history, *step)).find(|refusal| {
            let is_winners = |other: &Effect| {
                other.shape == work.shape && history.after(refusal.winner).contains(&other.step)
            };
            history.effects.iter().any(is_winners) && !is_retried(history, refusal.step)
        })?;
        let (name, verb) = (history.name(work.step), history.sql(refusal.step).verb()?);
        let sentence = format!(
            "{name}'s {verb} changed no row of `{}`, but {name} went on with its {}.",
            refusal.change.table.name,
            work.noun(&history.relevance)
        );
        Some((Pattern::IgnoredRowCount, sentence, vec![refusal.winner, refusal.step]))
    })
}

fn is_retried(history: &History, step: StepId) -> bool {
    history.after(step).iter().any(|later| history.sql(*later).shape() == history.sql(step).shape())
}

/// Finds an update that an optimistic lock refused, but whose request or job ended as if it had succeeded.
pub(crate) fn dropped_update(history: &History) -> Option<(Pattern, Candidate)> {
    let gives_up = |step: &StepId| match &history.steps[*step].body {
        StepBody::Response(reply) => !matches!(reply, Reply::Answered { status: ..300, .. }),
        StepBody::Broker(sent) => matches!(sent.act, fake_brokers::Act::Requeue | fake_brokers::Act::Reject),
        StepBody::Fault(_) => true,
        _ => false,
    };
    history.steps.keys().filter_map(|step| refusal_at(history, step)).find_map(
        |Refusal { step, winner, change }| {
            let row = history.relevance.rows.iter().find(|row| is_same_row(&row.change, change))?;
            let is_wrong = |column: &ColumnId| {
                let name = &change.table.columns[*column].name;
                history.sql(step).names(name) && !history.sql(step).filters_by(name)
            };
            let is_dropped = row.wrong_columns().iter().any(is_wrong)
                && !history.relevance.is_beside_the_finding(change)
                && history.commit(step).is_some()
                && !is_retried(history, step)
                && !history.after(step).iter().any(gives_up);
            let is_own_read = |MissedWrite { read, write }: &&MissedWrite| {
                *write == winner && *read < step && history.task(step).contains(read)
            };
            let read = history.evidence.missed.iter().find(is_own_read).filter(|_| is_dropped)?.read;
            let (name, other, commit) = (history.name(step), history.name(winner), history.commit(winner)?);
            let sentence = format!(
                "{name}'s update changed no row after {other}'s, and {name} neither retried nor failed."
            );
            let cause = Cause::with_steps(sentence, vec![read, winner, commit, step])
                .with_kind(CauseKind::LostUpdate);
            Some((
                Pattern::IgnoredRowCount,
                Candidate { cause, test: CauseTest::Delay { step: read, until: commit } },
            ))
        },
    )
}

#[derive(Clone, Copy)]
struct Call<'a> {
    step: StepId,
    http: &'a Http,
    key: &'a str,
}

/// Finds two calls that satisfy `is_wanted` and differ only in their idempotency keys.
fn key_change<'a>(history: &History<'a>, is_wanted: impl Fn(&Call) -> bool) -> Option<(Call<'a>, Call<'a>)> {
    let call = |effect: &Effect<'a>| match effect.body {
        EffectBody::Call(http) => {
            Some(Call { step: effect.step, http, key: http.idempotency_key.as_deref()? })
        }
        _ => None,
    };
    let calls: Vec<_> = history.effects.iter().filter_map(call).filter(is_wanted).take(CALLS_MAX).collect();
    let rest = |call: &Call<'a>| (&call.http.method, &call.http.target, call.http.body.replace(call.key, ""));
    let is_repeat = |first: &Call<'a>, again: &Call<'a>| {
        first.key != again.key
            && history.steps[first.step].line == history.steps[again.step].line
            && (rest(first) == rest(again)
                || first.http.target == again.http.target && first.http.body == again.http.body)
    };
    calls.iter().enumerate().find_map(|(index, first)| {
        Some((*first, *calls[index + 1..].iter().find(|again| is_repeat(first, again))?))
    })
}

fn explain_key(history: &History, first: Call, again: Call) -> Explanation {
    let fits = |key: &&str| key.chars().count() <= KEY_CHARACTERS_MAX && !key.contains(['`', '\n']);
    let keys = if [first.key, again.key].iter().all(fits) {
        format!(": `{}`, then `{}`", first.key, again.key)
    } else {
        String::new()
    };
    let sentence =
        format!("{} repeated a call with another idempotency key{keys}.", history.name(again.step));
    (Pattern::ChangingKey, sentence, vec![first.step, again.step])
}

/// Finds a call that was repeated with a new idempotency key, if the broken invariant is about such keys.
pub(crate) fn changing_key(history: &History) -> Option<(Pattern, Candidate)> {
    let has_serial_run = history.evidence.serial_differences.is_some();
    let (counts, serial_counts) =
        (effects::counts(&history.effects), effects::counts(&history.serial_effects));
    let is_extra = |call: &Call| {
        let shape =
            history.effects.iter().find(|effect| effect.step == call.step).map_or("", |effect| &effect.shape);
        !has_serial_run || counts.get(shape) > serial_counts.get(shape)
    };
    let (first, again) = key_change(history, is_extra).filter(|_| history.relevance.is_about_keys())?;
    let (pattern, sentence, mut steps) = explain_key(history, first, again);
    let is_fault = |step: &Step| matches!(&step.body, StepBody::Fault(fault) if Fault::is_injected(fault));
    let fault = history.steps.position(is_fault);
    steps.extend(fault);
    let test = if fault.is_some() && has_serial_run { CauseTest::WithoutFault } else { CauseTest::None };
    Some((
        pattern,
        Candidate { cause: Cause::with_steps(sentence, steps).with_kind(CauseKind::RepeatedWork), test },
    ))
}
