//! Stores the questions of a vote and each participant's answer.

mod saved;

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use app::labs::predict::Guess;
use lab_runner::LabRunner;
use model::journal::wire::View;
use model::spec::Spec;
use parking_lot::Mutex;
use tokio::sync::OnceCell;

pub(super) use self::saved::SavedBallot;
use super::links::{LessonQuestion, vote_at};
use super::vote::picture_of;

/// The maximum number of voters for one question.
pub(crate) const VOTES_MAX: usize = 2_000;
/// The maximum number of stored questions.
const QUESTIONS_MAX: usize = 50;
/// The maximum number of runs for one question; the first with a result answers it.
const RUNS_MAX: usize = 8;

/// A vote on the outcome of one run.
#[derive(Debug, Clone)]
pub(crate) struct Question {
    /// The question's number, from 1. Each vote names it.
    pub number: u64,
    /// The address of the lab or of the lesson's part that it is about.
    link: String,
    /// The spec of the run that is voted on.
    pub spec: Spec,
    /// The view in which to show the run.
    pub picture: View,
    /// The HTML of the run's beginning, if it has any. It is drawn on first use and shared by all copies of the question.
    pub(super) preview: Arc<OnceCell<Option<String>>>,
    /// The HTML of the pictures that play the rest of a lesson's run. They too are drawn once.
    pub(super) frames: Arc<OnceCell<Vec<String>>>,
    /// The question and its answers, if they are a lesson's. Otherwise the answers are those of [`Guess::ALL`].
    pub(super) lesson: Option<Arc<LessonQuestion>>,
    /// The index of the lesson's answer that the run's journal confirms. It is read once.
    pub(super) confirmed: Arc<OnceCell<Option<usize>>>,
    /// The index of each voter's answer, by voter id.
    votes: BTreeMap<String, usize>,
    /// The runs of this spec, in start order. The first one closes the vote.
    pub runs: Vec<String>,
    /// The result that participants were last shown.
    shown_result: Option<String>,
}

impl Question {
    /// The question at a lab's or a lesson's address, not yet numbered.
    ///
    /// # Errors
    /// A message, if this server cannot play its run.
    pub(super) fn at(link: &str, lab: &LabRunner) -> Result<Self, String> {
        let (spec, lesson) = vote_at(link, &lab.catalog(), &lab.lessons())?;
        Ok(Self {
            number: 0,
            link: link.to_owned(),
            spec,
            picture: picture_of(link),
            preview: Arc::default(),
            frames: Arc::default(),
            lesson: lesson.map(Arc::new),
            confirmed: Arc::default(),
            votes: BTreeMap::new(),
            runs: Vec::new(),
            shown_result: None,
        })
    }

    /// Whether both ask the same about the same run.
    pub(super) fn is_same_as(&self, other: &Self) -> bool {
        is_same(&self.spec, &other.spec) && self.lesson == other.lesson
    }

    /// The index of a voter's answer.
    pub(super) fn choice(&self, voter: &str) -> Option<usize> {
        self.votes.get(voter).copied()
    }

    /// The number of votes for the answer with this index.
    pub(super) fn count_choice(&self, choice: usize) -> usize {
        self.votes.values().filter(|vote| **vote == choice).count()
    }

    /// The total number of votes.
    pub(crate) fn votes(&self) -> usize {
        self.votes.len()
    }

    /// Whether another run can be recorded for this question.
    pub(crate) fn takes_runs(&self) -> bool {
        self.runs.len() < RUNS_MAX
    }

    /// Whether the teacher has shown the room a result of this question.
    pub(super) fn is_revealed(&self) -> bool {
        self.shown_result.is_some()
    }

    /// Whether the run is played on the voting page. A lab's run, or one that shows its code, opens its own page.
    pub(super) fn plays_in_place(&self) -> bool {
        self.lesson.is_some() && self.picture == View::Lanes
    }

    /// Whether the question still accepts votes.
    pub(crate) fn is_open(&self) -> bool {
        self.runs.is_empty()
    }
}

/// The reason why a vote was rejected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum VoteRejection {
    /// The question is not the current one.
    Passed,
    /// The run has begun.
    Begun,
    /// The question already has [`VOTES_MAX`] voters.
    Full,
}

/// The questions so far. The last one is the current question.
#[derive(Debug, Default)]
pub(crate) struct Ballot {
    questions: Mutex<VecDeque<Question>>,
    /// Counts evicted questions too, so that a stale page cannot vote on another question.
    asked: AtomicU64,
}

impl Ballot {
    /// Makes this the current question. An open question keeps its votes, and an answered one its result unless `anew`
    /// is set. An open question that has reached [`VOTES_MAX`] starts again.
    pub(super) fn ask(&self, new: Question, anew: bool) {
        let mut questions = self.questions.lock();
        let known = questions.iter().position(|known| known.is_same_as(&new));
        let known = known.and_then(|index| questions.remove(index));
        let question =
            match known.filter(|known| if known.is_open() { known.votes() < VOTES_MAX } else { !anew }) {
                Some(known) => Question { link: new.link, picture: new.picture, ..known },
                None => Question { number: self.asked.fetch_add(1, Ordering::Relaxed) + 1, ..new },
            };
        questions.push_back(question);
        if questions.len() > QUESTIONS_MAX {
            questions.pop_front();
        }
    }

    /// A copy of the current question.
    pub(crate) fn question(&self) -> Option<Question> {
        self.questions.lock().back().cloned()
    }

    /// Returns the latest earlier question whose vote was closed by a run.
    pub(crate) fn before(&self) -> Option<Question> {
        self.questions.lock().iter().rev().skip(1).find(|question| !question.is_open()).cloned()
    }

    /// Records the index of an answer. A voter's later vote replaces the earlier one.
    ///
    /// # Errors
    /// If the vote is rejected.
    pub(super) fn choose(&self, number: u64, voter: &str, choice: usize) -> Result<(), VoteRejection> {
        let mut questions = self.questions.lock();
        let question = questions.back_mut().filter(|question| question.number == number);
        let question = question.ok_or(VoteRejection::Passed)?;
        if !question.is_open() {
            return Err(VoteRejection::Begun);
        }
        if question.votes.len() >= VOTES_MAX && !question.votes.contains_key(voter) {
            return Err(VoteRejection::Full);
        }
        question.votes.insert(voter.to_owned(), choice);
        Ok(())
    }

    /// Records a run that the leader started, if it matches a question.
    pub(crate) fn started(&self, spec: &Spec, run: &str) {
        let mut questions = self.questions.lock();
        let asked = questions.iter_mut().rev().find(|question| is_same(&question.spec, spec));
        if let Some(question) = asked.filter(|question| question.takes_runs()) {
            question.runs.push(run.to_owned());
        }
    }

    /// Marks this result as shown. Returns true if it is new and the current question has votes.
    pub(crate) fn tell(&self, answer: &str) -> bool {
        let mut questions = self.questions.lock();
        let asked = questions.back_mut().filter(|question| question.votes() > 0);
        asked.is_some_and(|question| {
            question.shown_result.replace(answer.to_owned()).as_deref() != Some(answer)
        })
    }

    /// Deletes all questions.
    pub(crate) fn clear(&self) {
        self.questions.lock().clear();
    }
}

/// The index of an answer to a yes-or-no question.
pub(super) fn choice_of(guess: Guess) -> usize {
    Guess::ALL.iter().position(|(each, ..)| *each == guess).unwrap_or_default()
}

/// Whether two specs describe the same run, ignoring the pace.
fn is_same(one: &Spec, other: &Spec) -> bool {
    *one == Spec { pace: one.pace, ..other.clone() }
}
