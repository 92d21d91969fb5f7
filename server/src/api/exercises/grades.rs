//! Remembers recent grades, so that equal answers are graded once.

use std::collections::VecDeque;
use std::sync::Arc;

use check_report::exercise::Grade;
use parking_lot::{Mutex, MutexGuard};
use sql_check::Verdict;

use crate::exercises::{Exercise, Handler};

/// The grades that are remembered.
pub(super) const GRADES_MAX: usize = 256;
/// A grade whose JSON is larger is not remembered.
const GRADE_BYTES_MAX: usize = 64 * 1024;

/// What makes two attempts equal.
#[derive(Clone)]
pub(super) struct Answer {
    /// The exercise and the handler, without its layout.
    pub canonical: Arc<str>,
    /// The handler as it is written. A counterexample cites its lines.
    text: String,
}

impl Answer {
    pub(super) fn new(exercise: &Exercise, handler: &Handler) -> Self {
        let canonical = format!("{}\n{}", exercise.about.name, handler.canonical());
        Self { canonical: canonical.into(), text: handler.text().to_owned() }
    }
}

/// The oldest first.
#[derive(Default)]
pub(in crate::api) struct Grades(Mutex<VecDeque<(Answer, Grade)>>);

impl Grades {
    pub(super) fn get(&self, answer: &Answer) -> Option<Grade> {
        let is_equal = |(known, grade): &&(Answer, Grade)| {
            known.canonical == answer.canonical && (grade.solved || known.text == answer.text)
        };
        self.all().iter().find(is_equal).map(|(_, grade)| grade.clone())
    }

    /// A search that was cut short may have been interrupted, so it runs again.
    pub(super) fn remember(&self, answer: Answer, grade: &Grade) {
        let is_final = grade.report.verdict != Verdict::Undecided || grade.report.unfinished.is_none();
        if !is_final || !serde_json::to_vec(grade).is_ok_and(|json| json.len() <= GRADE_BYTES_MAX) {
            return;
        }
        let mut all = self.all();
        if all.len() == GRADES_MAX {
            all.pop_front();
        }
        all.push_back((answer, grade.clone()));
    }

    fn all(&self) -> MutexGuard<'_, VecDeque<(Answer, Grade)>> {
        self.0.lock()
    }
}
