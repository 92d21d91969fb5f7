//! Turns a run into the types of a report, with its secrets masked.

use std::ops::Range;

use sql_check::limits::ROWS_MAX;
use sql_check::{Ending, Explanation, Step};

use super::arrivals::OtherOrders;
use super::findings::Finding;
use crate::analysis::explain::{changed_cells, crashed_service, summarize, transcript};
use crate::analysis::flow::role_of;
use crate::report::secrets::Secrets;
use crate::report::{Details, StepRole};
use crate::run::record::Record;
use crate::run::{Action, Choice};
use crate::step::ids::ActorId;
use crate::step::{ActorKind, CallError};

/// The multiplier that packs a scheduling choice into one number: `actor + ACTION_FACTOR * action`.
const ACTION_FACTOR: usize = 100;
const FAULT_CODES: Range<usize> = OUTAGE_WITHOUT_ANSWER..LOSE_RESPONSE + 1;
const OUTAGE_WITHOUT_ANSWER: usize = 91;
const OUTAGE: usize = 92;
const AUTO_COMMIT_AND_CRASH: usize = 93;
const CRASH_CALLER: usize = 94;
const CRASH_CDC: usize = 95;
const EXPIRE: usize = 96;
const LOSE_CALL: usize = 97;
const CRASH: usize = 98;
const LOSE_RESPONSE: usize = 99;
/// Above the rank of any step, because a wider `FAULT_CODES` would change released numbers.
const PAUSE: usize = 100_000;

pub(super) struct Shown {
    pub sessions: Vec<String>,
    pub steps: Vec<Step>,
    pub choices: Vec<usize>,
    pub ending: Ending,
    pub explanation: Explanation,
    pub details: Details,
}

/// Encodes a choice as the stable number used in JSON reports and by [`crate::Stepper`].
pub(crate) fn number_of(choice: &Choice) -> usize {
    let action = match choice.action {
        Action::Outage(_, CallError::Disconnected) => OUTAGE_WITHOUT_ANSWER,
        Action::Outage(_, CallError::Unavailable) => OUTAGE,
        Action::AutoCommitAndCrash => AUTO_COMMIT_AND_CRASH,
        Action::CrashCaller(_) => CRASH_CALLER,
        Action::CrashCdc(_) => CRASH_CDC,
        Action::Expire => EXPIRE,
        Action::Pause(deadline) => PAUSE + deadline,
        Action::LoseCall(_) => LOSE_CALL,
        Action::Crash => CRASH,
        Action::LoseResponse => LOSE_RESPONSE,
        _ if choice.rank >= FAULT_CODES.start => choice.rank + FAULT_CODES.len(),
        _ => choice.rank,
    };
    choice.actor().get() + ACTION_FACTOR * action
}

/// The secrets of the test, and those that the run has read or written.
pub(crate) fn secrets_of(record: &Record) -> Secrets {
    let mut secrets = record.secrets().clone();
    secrets.learn(record.steps());
    secrets
}

impl Shown {
    /// Prepares a finding for display, with secrets masked. `serial` is a fault-free run to compare with.
    pub(super) fn of(finding: &Finding, serial: Option<&Record>) -> Self {
        let (record, mut ending) = (&finding.judged.record, finding.judged.ending.clone());
        let mut secrets = secrets_of(record);
        secrets.learn(serial.map(Record::steps).unwrap_or_default());
        if let OtherOrders::OnePasses(passing) = &finding.other_orders {
            secrets.learn(passing.steps());
        }
        let expected = ending.serial.iter_mut().flat_map(|serial| &mut serial.expected);
        for table in ending.tables.iter_mut().chain(expected) {
            table.truncated |= table.rows.len() > ROWS_MAX;
            table.rows.truncate(ROWS_MAX);
            secrets.learn_rows(&table.columns, &table.rows);
        }
        let mask = |text: &mut String| secrets.mask(text);
        let mut shown = Self::so_far(record, &secrets);
        let is_broken = !ending.broken().is_empty();
        let cause = finding.cause.as_ref().or(record.round());
        shown.details.summary = is_broken.then(|| summarize(&finding.evidence(serial), cause, &mask));
        if let (Some(summary), OtherOrders::AllBreak) = (&mut shown.details.summary, &finding.other_orders) {
            let has_requests =
                record.steps().iter().any(|step| record.actors()[step.actor].kind != ActorKind::Worker);
            let work = if has_requests { "requests" } else { "jobs" };
            summary.cause =
                Some(format!("No race is needed: this happens when the {work} run one after another."));
        }
        shown.explanation.cause = cause.cloned();
        if let Some(cause) = &mut shown.explanation.cause {
            mask(&mut cause.sentence);
        }
        shown.explanation.values = record.values().to_vec();
        for value in &mut shown.explanation.values {
            mask(&mut value.found);
        }
        shown.explanation.written_tables = ending.tables.iter().map(|table| table.name.clone()).collect();
        secrets.mask_ending(&mut ending);
        Self { ending, ..shown }
    }

    /// Prepares a run's steps so far for display, without a final state or explanation.
    pub(super) fn so_far(record: &Record, secrets: &Secrets) -> Self {
        let (mut steps, step_kinds) = transcript(record.actors(), record.steps());
        for step in steps.iter_mut() {
            secrets.mask_step(step);
        }
        let mut output = record.output().to_vec();
        for output in output.iter_mut() {
            secrets.mask_output(&mut output.text);
        }
        let is_listed = |(index, kind): (ActorId, ActorKind)| {
            matches!(kind, ActorKind::Client | ActorKind::Delivery)
                || record.steps().iter().any(|step| step.actor == index)
        };
        let actors =
            record.actors().iter_enumerated().filter(|(index, actor)| is_listed((*index, actor.kind)));
        let changes = changed_cells(record.steps(), &|text| secrets.mask(text));
        let role = |step| match crashed_service(record.actors(), step) {
            Some(name) => StepRole::CrashService(name.to_owned()),
            None => role_of(step),
        };
        let step_roles = record.steps().iter().map(role).collect();
        Self {
            sessions: actors.map(|(_, actor)| actor.name.clone()).collect(),
            steps,
            choices: record.moves().iter().filter(|_| !record.is_burst()).map(number_of).collect(),
            ending: Ending::default(),
            explanation: Explanation::default(),
            details: Details { step_kinds, output, changes, step_roles, summary: None },
        }
    }
}
