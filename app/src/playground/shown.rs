//! One interleaving on screen, from a search or from manual mode.

use check_report::exercise::CRASH;
use check_report::{Cause, CauseKind, Explanation, Interleaving, Played, Report, Table, Verdict, Violation};

use crate::pictures::step_view::{Line, Rows, Trace};

pub struct Shown {
    pub database: String,
    pub sessions: Vec<String>,
    /// None while a session of manual mode can still move.
    pub verdict: Option<Verdict>,
    /// The counterexample, or else the example of an error. It is empty if a search found neither.
    pub interleaving: Interleaving,
    pub explanation: Explanation,
    /// The search that it comes from.
    pub search: Option<Report>,
    /// Before the ending: the committed rows.
    pub tables: Vec<Table>,
    /// The committed rows one step earlier, if they are known.
    pub earlier_tables: Option<Vec<Table>>,
    /// Before the ending: each session's next line.
    pub next_lines: Vec<Option<usize>>,
}

impl Shown {
    pub fn cause(&self) -> Option<&Cause> {
        self.explanation.cause.as_ref()
    }

    /// Whether the last step is a simulated crash, which has left work half done.
    pub fn ends_in_crash(&self) -> bool {
        self.cause().is_some_and(|cause| cause.kind == Some(CauseKind::CrashBetweenCommits))
    }

    /// The result of manual mode. If `previous` is one step shorter, the rows show what the last step changed.
    pub fn following(played: Played, previous: Option<&Self>) -> Self {
        let earlier = played.interleaving.choices.split_last().map(|(_, earlier)| earlier);
        let previous = previous.filter(|previous| Some(&previous.interleaving.choices[..]) == earlier);
        Self { earlier_tables: previous.map(|previous| previous.tables.clone()), ..played.into() }
    }

    /// The lines of the first `count` steps. A step whose session has no column names that session.
    pub fn trace(&self, count: usize) -> Trace {
        let steps = &self.interleaving.steps[..count];
        let columns: Vec<String> =
            self.sessions.iter().filter(|name| self.needs_column(name)).cloned().collect();
        let mut trace = Trace::of(&columns, steps, self.cause());
        for line in trace.lines.iter_mut().filter(|line| line.lane.is_none()) {
            line.tag = line.step.map(|index| in_session(&steps[index].session));
        }
        if self.ends_in_crash() && count == self.interleaving.steps.len() {
            trace.lines.retain(|line| line.step != Some(count - 1));
            trace.lines.push(Line::crash(count));
        }
        trace
    }

    /// The session that stands for a crash always reads once. It takes a second step only if it finds half-done work.
    fn needs_column(&self, session: &str) -> bool {
        let steps = self.interleaving.steps.iter().filter(|step| step.session == session).count();
        steps > usize::from(session == CRASH)
    }

    /// What the interleaving has broken, once it has ended.
    pub fn violation(&self) -> Option<Violation> {
        Violation::of(self.interleaving.ending.as_ref()?, Some(&self.explanation))
    }

    /// The rows after the last step, if they are known.
    pub fn rows(&self) -> Option<Rows> {
        if let Some(ending) = &self.interleaving.ending {
            return Some(Rows::of_ending("sql-ending", ending, &self.explanation));
        }
        let steps = self.interleaving.steps.len();
        (!self.tables.is_empty())
            .then(|| Rows::after_step(steps, &self.tables, self.earlier_tables.as_deref()))
    }
}

impl From<Played> for Shown {
    fn from(played: Played) -> Self {
        Self {
            database: played.database.name().to_owned(),
            sessions: played.sessions,
            verdict: played.verdict,
            interleaving: played.interleaving,
            explanation: played.explanation.unwrap_or_default(),
            search: None,
            tables: played.rows,
            earlier_tables: None,
            next_lines: played.next_lines,
        }
    }
}

impl From<Report> for Shown {
    fn from(report: Report) -> Self {
        let mut explanation = report.explanation.clone().unwrap_or_default();
        let (steps, choices) = match report.error_example.as_ref().filter(|_| report.ending.is_none()) {
            Some(example) => {
                explanation.cause.clone_from(&example.cause);
                (example.steps.clone(), example.choices.clone())
            }
            None => (report.counterexample.clone(), report.choices.clone()),
        };
        Self {
            database: report.database.name().to_owned(),
            sessions: report.sessions.clone(),
            verdict: Some(report.verdict),
            interleaving: Interleaving { choices, steps, next: Vec::new(), ending: report.ending.clone() },
            explanation,
            search: Some(report),
            tables: Vec::new(),
            earlier_tables: None,
            next_lines: Vec::new(),
        }
    }
}

/// The tag of a step whose session has no column.
fn in_session(name: &str) -> String {
    format!("session {name}")
}
