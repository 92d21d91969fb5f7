//! Lists a run's durable effects: committed writes, calls and publishes.

use std::collections::HashMap;

use fake_brokers::BrokerStep;
use text::one_line;

use super::relevance::{Relevance, changed_columns};
use super::sql::Sql;
use crate::step::ids::{StepId, TransactionId};
use crate::step::rows::RowChange;
use crate::step::{Fault, Http, Statement, StepBody, Steps, TransactionEnd};

/// The longest call path or publish destination that a sentence quotes.
const PATH_CHARACTERS_MAX: usize = 40;

pub(super) struct Effect<'a> {
    pub step: StepId,
    /// The step that made the effect visible: a write's commit, or the call or publish itself.
    pub commit: StepId,
    /// The operation without its values, used to recognise repeats and to match effects across runs.
    pub shape: String,
    pub body: EffectBody<'a>,
}

#[derive(Clone, Copy)]
pub(super) enum EffectBody<'a> {
    Write { sql: &'a str, changes: &'a [RowChange] },
    Call(&'a Http),
    Publish(&'a BrokerStep),
}

/// Maps each committed transaction to the step that committed it.
pub(super) fn commits(steps: &Steps) -> HashMap<TransactionId, StepId> {
    let statements = steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.statement()?)));
    statements
        .filter(|(_, statement)| statement.end == Some(TransactionEnd::Committed))
        .map(|(index, statement)| (statement.transaction, index))
        .collect()
}

pub(super) fn of(steps: &Steps) -> Vec<Effect<'_>> {
    let commits = commits(steps);
    let mut effects = Vec::new();
    for (index, step) in steps.iter_enumerated() {
        match &step.body {
            StepBody::Call(call) | StepBody::Fault(Fault::LostCall(call)) => {
                let shape = shape_of_call(call);
                effects.push(Effect { step: index, commit: index, shape, body: EffectBody::Call(call) });
            }
            StepBody::Broker(publish) if step.body.is_outgoing() => {
                let shape = shape_of_publish(publish);
                effects.push(Effect {
                    step: index,
                    commit: index,
                    shape,
                    body: EffectBody::Publish(publish),
                });
            }
            StepBody::Statement(statement) if !statement.changes.is_empty() => {
                let Some(&commit) = commits.get(&statement.transaction) else { continue };
                let body = EffectBody::Write { sql: &statement.sql, changes: &statement.changes };
                effects.push(Effect { step: index, commit, shape: shape_of(statement), body });
            }
            _ => {}
        }
    }
    effects
}

/// A call's method and path, without the segments that contain a digit, which are probably ids.
pub(crate) fn shape_of_call(call: &Http) -> String {
    let parts = path(call).split('/').filter(|part| !part.contains(|letter: char| letter.is_ascii_digit()));
    format!("{} {}", call.method, parts.collect::<Vec<_>>().join("/"))
}

pub(crate) fn shape_of_publish(publish: &BrokerStep) -> String {
    format!("publish {}", publish.subject.replace(|letter: char| letter.is_ascii_digit(), ""))
}

/// A statement's text without values, after its database index, so that databases are told apart.
pub(crate) fn shape_of(statement: &Statement) -> String {
    format!("{} {}", statement.database, Sql::new(&statement.source).shape())
}

/// Counts the writes, calls and publishes, grouped by their text without values.
pub(super) fn counts<'a>(effects: &'a [Effect<'_>]) -> HashMap<&'a str, usize> {
    let mut counts = HashMap::new();
    for effect in effects {
        *counts.entry(effect.shape.as_str()).or_default() += 1;
    }
    counts
}

fn path(call: &Http) -> &str {
    call.target.split('?').next().unwrap_or_default()
}

pub(super) fn verb(change: &RowChange) -> &'static str {
    match (&change.old, &change.new) {
        (None, Some(_)) => "insert",
        (Some(_), Some(_)) => "update",
        (Some(_), None) => "delete",
        (None, None) => "write",
    }
}

impl EffectBody<'_> {
    /// Names the effect for a sentence, such as "insert into `payment`" or "call `POST /charges`".
    pub(crate) fn noun(self, relevance: &Relevance) -> String {
        match self {
            EffectBody::Call(call) if path(call).chars().count() > PATH_CHARACTERS_MAX => "call".to_owned(),
            EffectBody::Call(call) => format!("call `{} {}`", call.method, path(call)),
            EffectBody::Publish(publish) if publish.subject.chars().count() > PATH_CHARACTERS_MAX => {
                "publish".to_owned()
            }
            EffectBody::Publish(publish) => format!("publish to `{}`", one_line(&publish.subject)),
            EffectBody::Write { changes, .. } => {
                let Some(change) = changes.iter().rev().max_by_key(|change| relevance.of_change(change))
                else {
                    return "write".to_owned();
                };
                let preposition = match verb(change) {
                    "insert" => "into",
                    "update" => "of",
                    "delete" => "from",
                    _ => "to",
                };
                format!("{} {preposition} `{}`", verb(change), change.table.name)
            }
        }
    }
}

impl Effect<'_> {
    pub(crate) fn noun(&self, relevance: &Relevance) -> String {
        self.body.noun(relevance)
    }

    pub(super) fn weight(&self, relevance: &Relevance) -> u32 {
        match self.body {
            EffectBody::Call(_) | EffectBody::Publish(_) => relevance.of_calls(),
            EffectBody::Write { changes, .. } => relevance.of_changes(changes),
        }
    }

    /// Whether the effect changed anything. An update that only moved timestamps does not count.
    pub(crate) fn makes_a_difference(&self) -> bool {
        match self.body {
            EffectBody::Call(_) | EffectBody::Publish(_) => true,
            EffectBody::Write { changes, .. } => {
                changes.iter().any(|change| verb(change) != "update" || !changed_columns(change).is_empty())
            }
        }
    }

    /// Whether two effects have the same content, including their values.
    pub(crate) fn is_identical(&self, other: &Self) -> bool {
        match (self.body, other.body) {
            (EffectBody::Call(one), EffectBody::Call(other)) => one == other,
            (EffectBody::Publish(one), EffectBody::Publish(other)) => one.body == other.body,
            (EffectBody::Write { sql: one, .. }, EffectBody::Write { sql: other, .. }) => one == other,
            _ => false,
        }
    }

    pub(super) fn is_call(&self) -> bool {
        matches!(self.body, EffectBody::Call(_) | EffectBody::Publish(_))
    }
}
