//! Arranges the steps of a run as lines.
//!
//! - A commit that directly follows its statement shares that statement's line.
//! - A step that waited for a lock has a second line where it resumes.
//! - On request, repeated attempts and sessions that have no part in the cause are folded.

use check_report::exercise::{CRASH, is_crash};
use check_report::text::{clip_to, visible};
use check_report::{Cause, Step, is_folded};

use crate::pictures::step_view;
use crate::ui::units::count;

const COMMITTED: &str = "committed";

/// Rows of a result that are shown.
const ROWS_SHOWN: usize = 3;
const VALUE_CHARACTERS_MAX: usize = 120;
const STATEMENT_CHARACTERS_MAX: usize = 1_000;
/// A run with at most this many steps shows those of all sessions.
const SHORT_RUN_STEPS_MAX: usize = 14;
/// A fold of fewer lines would save nothing.
const FOLD_LINES_MIN: usize = 3;

/// The lines of a run.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Trace {
    /// The names of the sessions.
    pub lanes: Vec<String>,
    /// In the order in which they happened.
    pub lines: Vec<Line>,
    /// Whether the latest step is highlighted.
    pub marks_latest: bool,
}

/// The start of a step, the end of one that had to wait, or several folded steps.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Line {
    /// An index into the lanes; none if it concerns all of them.
    pub lane: Option<usize>,
    /// The index of its step in the run.
    pub step: Option<usize>,
    /// The number that is shown.
    pub number: String,
    /// How it is drawn.
    pub kind: Kind,
    /// How it ended.
    pub state: State,
    /// The step in words.
    pub sentence: Option<String>,
    /// Its statements, in fragments that each have a CSS class.
    pub code: Vec<Vec<(&'static str, String)>>,
    /// A remark, such as the attempt or the place in the source.
    pub tag: Option<String>,
    /// Its rows, its error or its wait.
    pub results: Vec<String>,
    /// The rows that it changed.
    pub changes: Vec<String>,
    /// The cause speaks of it.
    pub is_cause: bool,
    /// It happened during the last step.
    pub is_latest: bool,
    /// The run can be understood without it.
    pub is_incidental: bool,
    /// The other lanes that wait for a lock meanwhile.
    pub waiting: Vec<usize>,
}

/// What a line stands for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Kind {
    /// A statement, or any step that has no look of its own.
    #[default]
    Plain,
    /// A request to a service.
    Request,
    /// A service's call to another.
    Call,
    /// A service's response.
    Response,
    /// A crash, or another injected fault. If its session takes no further step, it ends the lane.
    Fault,
    /// Steps that are left out.
    Folded,
}

/// How a step ended.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum State {
    /// Without an error.
    #[default]
    Done,
    /// It is blocked.
    Waits,
    /// With an error.
    Failed,
}

impl Line {
    /// The simulated crash that ends a run of this many steps.
    pub fn crash(steps: usize) -> Self {
        Self {
            number: steps.to_string(),
            kind: Kind::Fault,
            sentence: Some("The service crashes. Only what is committed remains.".to_owned()),
            is_latest: true,
            ..Self::default()
        }
    }

    /// Replaces its statements with one text.
    pub fn set_text(&mut self, text: String) {
        self.code = vec![vec![("", text)]];
    }
}

impl Trace {
    /// The lines of these steps.
    pub fn of(sessions: &[String], steps: &[Step], cause: Option<&Cause>) -> Self {
        let run = Run { sessions, steps, causes: cause.map_or(&[], |cause| &cause.steps) };
        let mut lines = Vec::new();
        for during in 0..steps.len() {
            if !is_folded(steps, during) {
                lines.push(run.start(during));
            }
            let resumed = (0..=during).filter(|index| steps[*index].resumed_after == Some(during));
            lines.extend(resumed.map(|index| run.resumption(index, during)));
        }
        Self { lanes: sessions.to_vec(), lines, marks_latest: false }
    }

    /// As [`Self::of`], for an exercise. Its simulated crash has no lane, and is drawn only if it ends the run.
    pub fn of_exercise(sessions: &[String], steps: &[Step], cause: Option<&Cause>) -> Self {
        let lanes: Vec<String> = sessions.iter().filter(|name| *name != CRASH).cloned().collect();
        let mut trace = Self::of(&lanes, steps, cause);
        trace.lines.retain(|line| !line.step.is_some_and(|index| is_crash(&steps[index])));
        if steps.last().is_some_and(|last| is_crash(last) && !last.implicit) {
            trace.lines.push(Line::crash(steps.len()));
        }
        trace
    }

    /// Highlights the latest step.
    #[must_use]
    pub fn marking_latest(self) -> Self {
        Self { marks_latest: true, ..self }
    }

    /// Folds each stretch of incidental lines into one, which opens on request.
    #[must_use]
    pub fn folded(self) -> Self {
        let mut lines = Vec::new();
        for stretch in self.lines.chunk_by(|one, next| one.is_incidental == next.is_incidental) {
            if stretch[0].is_incidental && stretch.len() >= FOLD_LINES_MIN {
                lines.push(self.fold(stretch));
            } else {
                lines.extend_from_slice(stretch);
            }
        }
        Self { lines, ..self }
    }

    fn fold(&self, stretch: &[Line]) -> Line {
        let summary = |line: &Line| {
            let session = line.lane.and_then(|lane| self.lanes.get(lane)).or(line.tag.as_ref())?;
            let text = line.code.iter().flatten().map(|(_, text)| text.as_str()).collect::<String>();
            Some(vec![("", super::step_summary(line.step? + 1, session, &text, &line.results.join("; ")))])
        };
        Line {
            lane: stretch[0].lane.filter(|lane| stretch.iter().all(|line| line.lane == Some(*lane))),
            kind: Kind::Folded,
            sentence: Some(step_view::folded(stretch.len())),
            code: stretch.iter().filter_map(summary).collect(),
            ..Line::default()
        }
    }

    /// Whether a fault has ended this lane before the line at `index`.
    pub(super) fn has_ended_before(&self, lane: usize, index: usize) -> bool {
        let last = self.lines.iter().rposition(|line| line.lane == Some(lane));
        last.is_some_and(|last| last < index && self.lines[last].kind == Kind::Fault)
    }
}

struct Run<'a> {
    sessions: &'a [String],
    steps: &'a [Step],
    /// The indexes of the steps that the cause speaks of.
    causes: &'a [usize],
}

impl Run<'_> {
    fn start(&self, index: usize) -> Line {
        let step = &self.steps[index];
        let has_commit = is_folded(self.steps, index + 1);
        let last = index + usize::from(has_commit);
        let previous = self.steps[..index].iter().rfind(|earlier| earlier.session == step.session);
        let tag = if step.attempt <= 1 || previous.is_some_and(|previous| previous.attempt == step.attempt) {
            step.implicit.then(|| "implicit".to_owned())
        } else {
            Some(attempt_text(step.attempt))
        };
        let (state, mut results) = outcome(step, false);
        if has_commit {
            match results.last_mut().filter(|_| step.rows.is_empty()) {
                Some(count) => *count = format!("{count}, {}", COMMITTED),
                None => results.push(COMMITTED.to_owned()),
            }
        }
        let is_cause = self.causes.contains(&index) || self.causes.contains(&last);
        Line {
            lane: self.lane(step),
            step: Some(index),
            number: step_numbers(index + 1, last + 1),
            state,
            code: vec![vec![("", clip_to(&step.sql, STATEMENT_CHARACTERS_MAX))]],
            tag,
            results,
            is_cause,
            is_latest: last + 1 == self.steps.len(),
            is_incidental: !is_cause && self.is_incidental(step),
            waiting: self.waiting(step, index, index),
            ..Line::default()
        }
    }

    fn resumption(&self, index: usize, during: usize) -> Line {
        let step = &self.steps[index];
        let (state, results) = outcome(step, true);
        Line {
            lane: self.lane(step),
            step: Some(index),
            state,
            tag: Some(resumes(index + 1)),
            results,
            is_latest: during + 1 == self.steps.len(),
            is_incidental: !self.causes.contains(&index) && self.is_incidental(step),
            waiting: self.waiting(step, during, during + 1),
            ..Line::default()
        }
    }

    fn lane(&self, step: &Step) -> Option<usize> {
        self.sessions.iter().position(|name| *name == step.session)
    }

    /// The lanes beside that of `own` with a step that had begun by `during` and did not resume before `until`.
    fn waiting(&self, own: &Step, during: usize, until: usize) -> Vec<usize> {
        let is_blocked = |step: &&Step| {
            let is_over = step.resumed_after.map_or(step.finished, |after| after < until);
            step.waits_for.is_some() && !is_over && step.session != own.session
        };
        self.steps[..=during].iter().filter(is_blocked).filter_map(|step| self.lane(step)).collect()
    }

    /// Whether a step belongs to an attempt between the first and the last, or to a bystander of a long run.
    fn is_incidental(&self, step: &Step) -> bool {
        let is_retried =
            self.steps.iter().any(|other| other.session == step.session && other.attempt > step.attempt);
        let mut causes = self.causes.iter().filter_map(|index| self.steps.get(*index));
        let is_bystander = !self.causes.is_empty() && causes.all(|cause| cause.session != step.session);
        let is_long = self.steps.len() > SHORT_RUN_STEPS_MAX;
        (is_retried && step.attempt > 1) || (is_long && is_bystander && step.error.is_none())
    }
}

/// How a step ended, and the lines of its result. A step that waited has its result only once it has resumed.
pub(crate) fn outcome(step: &Step, has_resumed: bool) -> (State, Vec<String>) {
    if let Some(blockers) = step.waits_for.as_ref().filter(|_| !has_resumed) {
        return (State::Waits, vec![super::waits(blockers)]);
    }
    if let Some(error) = &step.error {
        return (State::Failed, vec![error_text(&error.code, &error.message)]);
    }
    let row = |row: &Vec<Option<String>>| {
        let pair =
            |(column, cell): (&String, &Option<String>)| [column.clone(), value(cell.as_deref())].join(" = ");
        step.columns.iter().zip(row).map(pair).collect::<Vec<_>>().join(", ")
    };
    let mut lines: Vec<String> = step.rows.iter().take(ROWS_SHOWN).map(row).collect();
    let has_more = step.row_count.is_some_and(|count| count > lines.len() as u64);
    if lines.is_empty() || has_more {
        lines.extend(step.row_count.map(rows));
    }
    (State::Done, lines)
}

/// A value of a result, shortened.
pub(super) fn value(cell: Option<&str>) -> String {
    clip_to(&cell.map_or("NULL".to_owned(), visible), VALUE_CHARACTERS_MAX)
}

/// The number of a step, or the numbers of a statement and its commit.
fn step_numbers(first: usize, last: usize) -> String {
    if first == last { first.to_string() } else { format!("{first}\u{2013}{last}") }
}

/// A blocked statement that has finished.
fn resumes(number: usize) -> String {
    format!("step {number} resumes")
}

/// A later attempt of a session.
fn attempt_text(attempt: u32) -> String {
    format!("attempt {attempt}")
}

/// A database's error.
fn error_text(code: &str, message: &str) -> String {
    format!("ERROR {code}: {message}")
}

/// A number of rows.
fn rows(rows: u64) -> String {
    count(rows, "row", "rows")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn step(session: &str, attempt: u32) -> Step {
        Step { session: session.into(), sql: "x".into(), line: 1, attempt, finished: true, ..Step::default() }
    }

    fn kinds(trace: &Trace) -> Vec<Kind> {
        trace.lines.iter().map(|line| line.kind).collect()
    }

    #[test]
    fn attempts_between_the_first_and_the_last_are_folded() {
        let steps = [1, 2, 2, 3, 3, 4].map(|attempt| step("ann", attempt));
        let trace = Trace::of(&["ann".into()], &steps, None).folded();
        assert_eq!(kinds(&trace), [Kind::Plain, Kind::Folded, Kind::Plain]);
        assert_eq!(trace.lines[1].code.len(), 4);
    }

    #[test]
    fn bystanders_are_folded_only_in_a_long_run() {
        let folded = |others: usize| {
            let steps = [vec![step("ann", 1)], vec![step("bob", 1); others]].concat();
            let cause = Cause::new(String::new(), vec![0]);
            Trace::of(&["ann".into(), "bob".into()], &steps, Some(&cause)).folded()
        };
        assert_eq!(kinds(&folded(SHORT_RUN_STEPS_MAX)), [Kind::Plain, Kind::Folded]);
        assert_eq!(kinds(&folded(3)), [Kind::Plain; 4]);
    }

    #[test]
    fn simulated_crash_is_a_mark_only_where_it_ends_the_run() {
        let sessions = ["ann".to_owned(), CRASH.to_owned()];
        let crash = Step { line: 0, ..step(CRASH, 1) };
        let ended = Trace::of_exercise(&sessions, &[step("ann", 1), crash.clone()], None);
        assert_eq!(ended.lanes, ["ann"]);
        assert_eq!(kinds(&ended), [Kind::Plain, Kind::Fault]);
        assert_eq!(kinds(&Trace::of_exercise(&sessions, &[crash, step("ann", 1)], None)), [Kind::Plain]);
    }

    #[test]
    fn blocked_step_has_a_line_where_it_resumes() {
        let blocked = Step { waits_for: Some(vec!["ann".into()]), resumed_after: Some(1), ..step("bob", 1) };
        let trace = Trace::of(&["ann".into(), "bob".into()], &[blocked, step("ann", 1)], None);
        let states: Vec<State> = trace.lines.iter().map(|line| line.state).collect();
        assert_eq!(states, [State::Waits, State::Done, State::Done]);
        assert_eq!(trace.lines[1].waiting, [1]);
    }
}
