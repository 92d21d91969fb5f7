//! Holds what the room keeps of an attempt at an exercise: enough for the projector, and of limited size.

use check_report::exercise::Grade;
use serde::{Deserialize, Serialize};
use sql_check::{Cause, Report, Step, StepError, Table, Verdict};
use text::clip_to;

/// The most characters of an attempt's SQL, and of any other text of it.
const SQL_CHARS_MAX: usize = 4_000;
const TEXT_CHARS_MAX: usize = 400;
/// The most steps of a counterexample.
const STEPS_MAX: usize = 40;
/// The most tables of a counterexample, the rows and columns of each, and the characters of a value.
const TABLES_MAX: usize = 4;
const ROWS_MAX: usize = 8;
const COLUMNS_MAX: usize = 6;
const VALUE_CHARS_MAX: usize = 30;

/// An attempt at an exercise. It does not name its guest.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Attempt {
    /// Its number in the room, from 1.
    pub number: u64,
    /// The path of the exercise's page.
    pub page: String,
    pub sql: String,
    pub graded: Graded,
}

impl Attempt {
    pub(super) fn new(number: u64, page: String, sql: &str, graded: Graded) -> Self {
        Self { number, page, sql: clip_to(sql.trim(), SQL_CHARS_MAX), graded }
    }
}

/// How an attempt counts.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Mark {
    Right,
    Wrong,
    /// The check could not tell, so it is no failure.
    Undecided,
}

/// The result of an attempt.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Graded {
    pub mark: Mark,
    /// The result in a sentence, or what a counterexample does not say, which may be nothing. Code stands between backticks.
    pub summary: String,
    #[serde(default)]
    pub counterexample: Option<Counterexample>,
}

/// The start of a run that breaks an invariant, and its ending.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Counterexample {
    /// The name of the first broken invariant. Attempts that earlier releases stored have it only in their summary.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub invariant: Option<String>,
    /// What that invariant found.
    pub wrong_value: Option<String>,
    pub sessions: Vec<String>,
    pub steps: Vec<Step>,
    /// The number of its further steps.
    pub steps_left_out: usize,
    pub cause: Option<Cause>,
    /// The tables that the run wrote, at its start and at its end.
    pub initial_tables: Vec<Table>,
    pub final_tables: Vec<Table>,
}

impl Graded {
    /// The result of an attempt that was checked.
    pub(crate) fn checked(grade: &Grade) -> Self {
        let report = &grade.report;
        let (mark, summary) = match report.verdict {
            _ if grade.solved => {
                let bound = grade.preemptions_covered.map(|most| format!(" with up to {most} preemptions"));
                (
                    Mark::Right,
                    format!("The invariants hold in every interleaving{}.", bound.unwrap_or_default()),
                )
            }
            Verdict::Broken => (
                Mark::Wrong,
                report.violation().and_then(|violation| violation.also_broken).unwrap_or_default(),
            ),
            Verdict::Holds | Verdict::Undecided => {
                let reason =
                    report.incomplete_reason.as_deref().unwrap_or("the check could not confirm this fix");
                (Mark::Undecided, format!("No result, because {reason}."))
            }
        };
        let counterexample = (mark == Mark::Wrong).then(|| Counterexample::of(report));
        Self { mark, summary: clip_to(&summary, TEXT_CHARS_MAX), counterexample }
    }

    /// The result of SQL that could not be checked, with the cause.
    pub(crate) fn refused(message: impl AsRef<str>) -> Self {
        Self { mark: Mark::Wrong, summary: clip_to(message.as_ref(), TEXT_CHARS_MAX), counterexample: None }
    }
}

impl Counterexample {
    fn of(report: &Report) -> Self {
        let explanation = report.explanation.clone().unwrap_or_default();
        let written = |tables: &[Table]| {
            explanation.written(tables).into_iter().take(TABLES_MAX).map(small_table).collect()
        };
        let violation = report.violation();
        let mut cause = explanation.cause.clone();
        if let Some(cause) = &mut cause {
            cause.sentence = clip_to(&cause.sentence, TEXT_CHARS_MAX);
        }
        Self {
            invariant: violation.as_ref().map(|violation| violation.name.clone()),
            wrong_value: violation.and_then(|violation| violation.values),
            sessions: report.sessions.clone(),
            steps: report.counterexample.iter().take(STEPS_MAX).map(small_step).collect(),
            steps_left_out: report.counterexample.len().saturating_sub(STEPS_MAX),
            cause,
            initial_tables: written(&explanation.initial_tables),
            final_tables: report.ending.as_ref().map(|ending| written(&ending.tables)).unwrap_or_default(),
        }
    }
}

fn small_step(step: &Step) -> Step {
    let error = step.error.as_ref().map(|error| StepError {
        code: error.code.clone(),
        message: clip_to(&error.message, TEXT_CHARS_MAX),
    });
    Step {
        sql: clip_to(&step.sql, TEXT_CHARS_MAX),
        columns: small_columns(&step.columns),
        rows: small_rows(&step.rows, 1),
        error,
        ..step.clone()
    }
}

fn small_table(table: &Table) -> Table {
    Table {
        name: table.name.clone(),
        columns: small_columns(&table.columns),
        rows: small_rows(&table.rows, ROWS_MAX),
        truncated: table.truncated || table.rows.len() > ROWS_MAX,
    }
}

fn small_columns(columns: &[String]) -> Vec<String> {
    columns.iter().take(COLUMNS_MAX).map(|name| clip_to(name, VALUE_CHARS_MAX)).collect()
}

fn small_rows(rows: &[Vec<Option<String>>], rows_max: usize) -> Vec<Vec<Option<String>>> {
    let cell = |cell: &Option<String>| cell.as_ref().map(|text| clip_to(text, VALUE_CHARS_MAX));
    rows.iter().take(rows_max).map(|row| row.iter().take(COLUMNS_MAX).map(cell).collect()).collect()
}
