//! Lists the lessons in teaching order, each in a file named after its address.
//!
//! Each part has a run and several answers, of which the run confirms one. Runs use the embedded engines
//! unless the part is about another engine. A test checks the facts behind each explanation against the
//! journal.
//!
//! Stored progress, votes and talks name a part by its position, so a new part goes last. The page's order is in
//! `app/src/pages/lesson/plan/list.rs`.

mod ack_timeout;
mod another_service;
mod dead_letters;
mod in_line;
mod kafka;
mod leases;
mod levels;
mod lost_update;
mod once_more;
mod out_of_order;
mod relay;
mod two_rows;
mod two_systems;
mod undo;
mod versions;
mod wait_your_turn;
mod whole_way;

use lab::lesson::{Fact, Lesson, LessonAnswer, LessonPart};
use lab::spec::{Pace, Spec};

use crate::content::{catalog, scenarios};
use crate::strategies;

/// The registry, in teaching order.
const ALL: [&LessonDef; 17] = [
    &lost_update::LESSON,
    &wait_your_turn::LESSON,
    &versions::LESSON,
    &two_rows::LESSON,
    &levels::LESSON,
    &leases::LESSON,
    &undo::LESSON,
    &out_of_order::LESSON,
    &in_line::LESSON,
    &dead_letters::LESSON,
    &kafka::LESSON,
    &once_more::LESSON,
    &another_service::LESSON,
    &ack_timeout::LESSON,
    &two_systems::LESSON,
    &relay::LESSON,
    &whole_way::LESSON,
];

/// A lesson's definition.
struct LessonDef {
    name: &'static str,
    title: &'static str,
    aim: &'static str,
    parts: &'static [PartDef],
    /// The challenge that follows the lesson.
    challenge: &'static str,
}

/// One part of a lesson.
struct PartDef {
    text: &'static [&'static str],
    scenario: &'static str,
    strategy: &'static str,
    /// Changes to the scenario's smallest spec, in the format of a counterexample. `store=postgres` selects
    /// PostgreSQL.
    given: &'static [&'static str],
    question: &'static str,
    answers: &'static [(&'static str, FactDef)],
    /// The index of the correct answer, which the explanation assumes.
    right: usize,
    after: &'static [&'static str],
    /// The facts that the explanation relies on.
    shows: &'static [FactDef],
}

/// A fact that can be checked against a journal.
#[derive(Clone, Copy)]
enum FactDef {
    AllHold,
    Breaks(&'static str),
    /// An event, its actor (any if empty) and its count.
    Times(&'static str, &'static str, u64),
    /// A reader, a table and the state that was read (empty for no row).
    Found(&'static str, &'static str, &'static str),
}

/// A lesson's claims about one run, for tests.
pub struct Claims {
    /// The index of the correct answer.
    pub right: usize,
    /// Other facts that the run must show.
    pub shows: Vec<Fact>,
}

/// Builds all lessons.
pub fn all() -> Vec<Lesson> {
    ALL.iter().map(|plan| plan.lesson()).collect()
}

/// Returns the claims for each part of a lesson, in order.
pub fn claims(name: &str) -> Vec<Claims> {
    let plan = ALL.iter().find(|plan| plan.name == name);
    let claims = |scene: &PartDef| Claims {
        right: scene.right,
        shows: scene.shows.iter().map(|fact| fact.fact()).collect(),
    };
    plan.map(|plan| plan.parts.iter().map(claims).collect()).unwrap_or_default()
}

/// Returns the runs with which a lesson opens, one for each side of its switch; none if it opens with the shop.
pub fn opening_runs(name: &str) -> Vec<Spec> {
    let runs = match name {
        "two-rows" => two_rows::opening_runs(),
        "levels" => levels::opening_runs(),
        _ => return Vec::new(),
    };
    runs.into_iter().flatten().map(|spec| Spec { pace: Pace::Instant, ..spec }).collect()
}

/// A scenario's smallest spec, with a strategy and the changes of [`PartDef::given`].
fn spec(scenario: &str, strategy: &str, given: &[&str]) -> Option<Spec> {
    let scenario = scenarios::ALL.iter().find(|known| known.name == scenario)?;
    let spec = Spec { strategy: strategy.into(), pace: Pace::Brisk, ..catalog::smallest_spec(scenario) };
    Some(strategies::with(&spec, given))
}

impl LessonDef {
    fn lesson(&self) -> Lesson {
        let parts: Vec<LessonPart> = self.parts.iter().filter_map(PartDef::part).collect();
        Lesson {
            name: self.name.into(),
            title: self.title.into(),
            aim: self.aim.into(),
            lab: parts.first().map(|part| part.spec.lab.clone()).unwrap_or_default(),
            parts,
            challenge: self.challenge.into(),
        }
    }
}

impl PartDef {
    fn part(&self) -> Option<LessonPart> {
        let answer = |&(text, fact): &(&str, FactDef)| LessonAnswer { text: text.into(), fact: fact.fact() };
        Some(LessonPart {
            text: paragraphs(self.text),
            question: self.question.into(),
            answers: self.answers.iter().map(answer).collect(),
            spec: spec(self.scenario, self.strategy, self.given)?,
            after: paragraphs(self.after),
        })
    }
}

impl FactDef {
    fn fact(self) -> Fact {
        match self {
            Self::AllHold => Fact::AllHold,
            Self::Breaks(invariant) => Fact::Breaks(invariant.into()),
            Self::Times(event, actor, times) => {
                Fact::Times { event: event.into(), actor: actor.into(), times }
            }
            Self::Found(actor, table, state) => {
                Fact::Found { actor: actor.into(), table: table.into(), state: state.into() }
            }
        }
    }
}

fn paragraphs(texts: &[&str]) -> Vec<String> {
    texts.iter().map(|&text| text.to_owned()).collect()
}
