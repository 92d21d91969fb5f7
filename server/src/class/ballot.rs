//! Stores the questions of a vote and each participant's answer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use app::parts::predict::Guess;
use lab::spec::Spec;
use lab::wire::View;

/// So many browsers may vote on one question: more than any room has.
pub const VOTES_MAX: usize = 2_000;
/// So many questions are remembered with their votes.
const QUESTIONS_MAX: usize = 50;
/// So many runs of a question are remembered; the first that comes to its end answers it.
const RUNS_MAX: usize = 8;

/// A question to the room: what will happen in this run?
#[derive(Debug, Clone)]
pub struct Question {
    /// Its number, from 1: whoever votes means this one.
    pub number: u64,
    /// The run.
    pub spec: Spec,
    /// The picture in which it is to be seen.
    pub picture: View,
    /// By voter.
    votes: BTreeMap<String, Guess>,
    /// The runs that may answer it, as they were started; since the first of them nobody votes any more.
    pub runs: Vec<String>,
    /// The answer that the room was shown.
    told: Option<String>,
}

impl Question {
    /// What somebody said.
    pub fn vote(&self, voter: &str) -> Option<Guess> {
        self.votes.get(voter).copied()
    }

    /// How many said so.
    pub fn count(&self, guess: Guess) -> usize {
        self.votes.values().filter(|vote| **vote == guess).count()
    }

    /// How many said anything.
    pub fn votes(&self) -> usize {
        self.votes.len()
    }

    /// Whether one more run could answer it.
    pub fn takes_runs(&self) -> bool {
        self.runs.len() < RUNS_MAX
    }

    /// Whether votes count.
    pub fn is_open(&self) -> bool {
        self.runs.is_empty()
    }
}

/// Why a vote does not count.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Refused {
    /// Another question is asked by now, or none.
    Passed,
    /// The run has begun.
    Begun,
    /// [`VOTES_MAX`] have voted.
    Full,
}

/// The questions so far; the last one is asked now.
#[derive(Debug, Default)]
pub struct Ballot {
    questions: Mutex<VecDeque<Question>>,
    /// How many were asked, forgotten ones too: a page that is still open must not vote on another question.
    asked: AtomicU64,
}

impl Ballot {
    /// Asks the room about a run. A question that is open keeps its votes, and one that was answered its answer, unless it is
    /// asked `anew`. One that somebody has filled with votes begins again.
    pub fn ask(&self, spec: Spec, picture: View, anew: bool) {
        let mut questions = self.questions();
        let known = questions.iter().position(|question| is_same(&question.spec, &spec));
        let known = known.and_then(|place| questions.remove(place)).filter(|known| known.is_open() || !anew);
        let known = known.filter(|known| !known.is_open() || known.votes() < VOTES_MAX);
        let known = known.map(|known| Question { picture, ..known });
        let question = known.unwrap_or_else(|| Question {
            number: self.asked.fetch_add(1, Ordering::Relaxed) + 1,
            spec,
            picture,
            votes: BTreeMap::new(),
            runs: Vec::new(),
            told: None,
        });
        questions.push_back(question);
        if questions.len() > QUESTIONS_MAX {
            questions.pop_front();
        }
    }

    /// What is asked now, as it stands.
    pub fn question(&self) -> Option<Question> {
        self.questions().back().cloned()
    }

    /// The latest question before it that was answered by a run.
    pub fn before(&self) -> Option<Question> {
        self.questions().iter().rev().skip(1).find(|question| !question.is_open()).cloned()
    }

    /// Takes a vote; a voter's later one replaces the earlier.
    ///
    /// # Errors
    /// When it does not count.
    pub fn vote(&self, number: u64, voter: &str, guess: Guess) -> Result<(), Refused> {
        let mut questions = self.questions();
        let question = questions.back_mut().filter(|question| question.number == number);
        let question = question.ok_or(Refused::Passed)?;
        if !question.is_open() {
            return Err(Refused::Begun);
        }
        if question.votes.len() >= VOTES_MAX && !question.votes.contains_key(voter) {
            return Err(Refused::Full);
        }
        question.votes.insert(voter.to_owned(), guess);
        Ok(())
    }

    /// Whoever leads has started a run: it may answer what the room was asked.
    pub fn started(&self, spec: &Spec, run: &str) {
        let mut questions = self.questions();
        let asked = questions.iter_mut().rev().find(|question| is_same(&question.spec, spec));
        if let Some(question) = asked.filter(|question| question.takes_runs()) {
            question.runs.push(run.to_owned());
        }
    }

    /// Whether anybody voted on what is asked now, and the room has not been shown this answer yet. From now on it has.
    pub fn tell(&self, answer: &str) -> bool {
        let mut questions = self.questions();
        let asked = questions.back_mut().filter(|question| question.votes() > 0);
        asked.is_some_and(|question| question.told.replace(answer.to_owned()).as_deref() != Some(answer))
    }

    /// Forgets all questions.
    pub fn clear(&self) {
        self.questions().clear();
    }

    fn questions(&self) -> MutexGuard<'_, VecDeque<Question>> {
        self.questions.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Whether two specs ask for the same run; how fast it is shown does not count.
fn is_same(one: &Spec, other: &Spec) -> bool {
    *one == Spec { pace: one.pace, ..other.clone() }
}
