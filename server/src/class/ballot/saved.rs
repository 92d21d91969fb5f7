//! Converts the questions and their votes to and from what the class's file holds.

use std::sync::atomic::Ordering;

use lab_runner::LabRunner;
use serde::{Deserialize, Serialize};

use super::{Ballot, QUESTIONS_MAX, Question, VOTES_MAX};
use crate::class::vote::answer_texts;

#[derive(Default, Serialize, Deserialize)]
pub(crate) struct SavedBallot {
    asked: u64,
    questions: Vec<SavedQuestion>,
}

#[derive(Serialize, Deserialize)]
struct SavedQuestion {
    number: u64,
    link: String,
    /// The texts that the votes count in. If a lesson has since got others, its votes would mean something else.
    answers: Vec<String>,
    votes: Vec<SavedVote>,
    runs: Vec<String>,
    shown_result: Option<String>,
}

#[derive(Serialize, Deserialize)]
struct SavedVote {
    voter: String,
    answer: usize,
}

impl SavedBallot {
    pub(crate) fn current_link(&self) -> Option<&str> {
        self.questions.last().map(|question| question.link.as_str())
    }
}

impl SavedQuestion {
    fn of(question: &Question) -> Self {
        let vote = |(voter, answer): (&String, &usize)| SavedVote { voter: voter.clone(), answer: *answer };
        Self {
            number: question.number,
            link: question.link.clone(),
            answers: answer_texts(question),
            votes: question.votes.iter().map(vote).collect(),
            runs: question.runs.clone(),
            shown_result: question.shown_result.clone(),
        }
    }

    fn restored(self, lab: &LabRunner) -> Option<Question> {
        let Self { number, link, answers, votes, runs, shown_result } = self;
        let question = Question::at(&link, lab).ok().filter(|question| answer_texts(question) == answers)?;
        let votes = votes.into_iter().take(VOTES_MAX).map(|vote| (vote.voter, vote.answer)).collect();
        Some(Question { number, votes, runs, shown_result, ..question })
    }
}

impl Ballot {
    pub(crate) fn saved(&self) -> SavedBallot {
        let questions = self.questions.lock().iter().map(SavedQuestion::of).collect();
        SavedBallot { asked: self.asked.load(Ordering::Relaxed), questions }
    }

    pub(crate) fn restore(&self, SavedBallot { asked, questions }: SavedBallot, lab: &LabRunner) {
        self.asked.store(asked, Ordering::Relaxed);
        let questions = questions.into_iter().take(QUESTIONS_MAX);
        *self.questions.lock() = questions.filter_map(|question| question.restored(lab)).collect();
    }
}
