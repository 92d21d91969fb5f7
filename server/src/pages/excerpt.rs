//! Cuts the catalog down to what one page needs.
//!
//! Guarantees, their specs and sources are nine tenths of it, and a browser would parse them before the page is
//! interactive.

use model::spec::Spec;
use model::spec::catalog::{Catalog, Guarantee, GuaranteeValue, ScenarioCard, StrategyCard};
use model::teaching::challenge::Means;

/// The teaching material that a page needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Course<'a> {
    /// No lessons and no challenges.
    Nothing,
    /// The challenges.
    Challenges,
    /// The challenges, and the lessons without their parts.
    Path,
    /// The names and titles of all lessons, and this lesson in full with the challenge that follows it.
    Lesson(&'a str),
}

/// Returns the catalog with the guarantees and sources of at most one lab. It is copied card by card, because a full
/// copy takes megabytes.
pub(super) fn excerpt(all: &Catalog, lab: Option<&str>, course: Course<'_>) -> Catalog {
    let is_shown = |card: &StrategyCard| {
        all.scenarios.iter().any(|of| Some(of.lab.as_str()) == lab && card.scenarios.contains(&of.name))
    };
    let scenario = |card: &ScenarioCard| ScenarioCard {
        example: available_example(all, card).unwrap_or_else(|| card.example.clone()),
        ..card.clone()
    };
    let mut catalog = Catalog {
        version: all.version.clone(),
        labs: all.labs.clone(),
        scenarios: all.scenarios.iter().map(scenario).collect(),
        strategies: all.strategies.iter().map(|card| trimmed(card.clone(), is_shown(card))).collect(),
        invariants: all.invariants.clone(),
        engines: all.engines.clone(),
        challenges: all.challenges.clone(),
        lessons: all.lessons.clone(),
    };
    keep_course(&mut catalog, course);
    catalog
}

/// Gives an excerpt the lessons with their questions about a challenge's scenario, if the challenge offers strategies.
pub(super) fn add_challenge_lessons(excerpt: &mut Catalog, all: &Catalog, challenge: &str) {
    let Some(challenge) = all.challenge(challenge).filter(|it| it.means == Means::Strategy) else { return };
    excerpt.lessons.clone_from(&all.lessons);
    for lesson in &mut excerpt.lessons {
        lesson.parts.retain(|part| part.spec.scenario == challenge.spec.scenario);
    }
}

/// Gives an excerpt the guarantees of each invariant whose failure on PostgreSQL SQLite hides, without their runs.
pub(super) fn add_hidden_failures(excerpt: &mut Catalog, all: &Catalog) {
    for (short, card) in excerpt.strategies.iter_mut().zip(&all.strategies) {
        let hidden: Vec<&Guarantee> =
            card.guarantees.iter().filter(|guarantee| card.is_hidden_by_sqlite(guarantee)).collect();
        let related = card.guarantees.iter().filter(|guarantee| {
            hidden.iter().any(|failure| {
                failure.scenario == guarantee.scenario && failure.invariant == guarantee.invariant
            })
        });
        short.guarantees.extend(related.map(|guarantee| Guarantee {
            witness: None,
            trial: None,
            ..guarantee.clone()
        }));
    }
}

/// Returns a replacement for a classic failure whose database is unavailable: a counterexample on an available
/// database, with the same workload if possible.
pub(super) fn available_example(catalog: &Catalog, card: &ScenarioCard) -> Option<Spec> {
    let is_available =
        |store: &str| catalog.engines_of("store").any(|card| card.available && card.name == store);
    if is_available(&card.example.engine.store) {
        return None;
    }
    let cells = catalog.strategies_of(&card.name).flat_map(|strategy| &strategy.guarantees);
    let cells = cells.filter(|cell| cell.scenario == card.name && is_available(&cell.engine));
    let broken = cells.filter_map(|cell| cell.witness.as_ref());
    let witness = broken.min_by_key(|spec| spec.workload != card.example.workload)?;
    Some(Spec { pace: card.example.pace, ..witness.clone() })
}

fn trimmed(mut card: StrategyCard, is_shown: bool) -> StrategyCard {
    if is_shown {
        // Only tests use trials.
        card.guarantees.iter_mut().for_each(|guarantee| guarantee.trial = None);
    } else {
        card.guarantees.retain(|guarantee| guarantee.value == GuaranteeValue::NotOnThisEngine);
        card.guarantees.shrink_to_fit();
        card.source = String::new();
    }
    card
}

/// Removes the lessons and challenges that the page does not need.
fn keep_course(catalog: &mut Catalog, course: Course<'_>) {
    match course {
        Course::Nothing => {
            catalog.lessons.clear();
            catalog.challenges.clear();
        }
        Course::Challenges => catalog.lessons.clear(),
        Course::Path => catalog.lessons.iter_mut().for_each(|lesson| lesson.parts.clear()),
        Course::Lesson(name) => {
            let mut next_challenge = String::new();
            for lesson in &mut catalog.lessons {
                if lesson.name == name {
                    next_challenge.clone_from(&lesson.challenge);
                } else {
                    lesson.parts.clear();
                }
            }
            catalog.challenges.retain(|challenge| challenge.name == next_challenge);
        }
    }
}
