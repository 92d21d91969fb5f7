//! Cuts the catalog down to what one page needs.
//!
//! Guarantees, their specs and sources are nine tenths of it, and a browser would parse them before the page is
//! interactive.

use lab::catalog::{Catalog, PromiseValue, ScenarioCard, StrategyCard};
use lab::spec::Spec;

/// What a page has for learners.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Course<'a> {
    /// Nothing.
    Nothing,
    /// The challenges.
    Challenges,
    /// The lessons by name and title, and the one with this name whole, with the challenge that comes after it.
    Lesson(&'a str),
}

/// The catalog with the promises and sources of one lab at most. It is copied card by card: all of it takes megabytes.
pub(super) fn excerpt(all: &Catalog, lab: Option<&str>, course: Course<'_>) -> Catalog {
    let is_shown = |card: &StrategyCard| {
        all.scenarios.iter().any(|of| Some(of.lab.as_str()) == lab && card.scenarios.contains(&of.name))
    };
    let scenario = |card: &ScenarioCard| ScenarioCard {
        classic: classic_here(all, card).unwrap_or_else(|| card.classic.clone()),
        ..card.clone()
    };
    let mut catalog = Catalog {
        version: all.version.clone(),
        labs: all.labs.clone(),
        scenarios: all.scenarios.iter().map(scenario).collect(),
        strategies: all.strategies.iter().map(|card| lightened(card.clone(), is_shown(card))).collect(),
        invariants: all.invariants.clone(),
        engines: all.engines.clone(),
        challenges: all.challenges.clone(),
        lessons: all.lessons.clone(),
    };
    keep_course(&mut catalog, course);
    catalog
}

/// A scenario whose classic failure needs a database that this server has not got opens with one that it can show: a run that
/// is known to break something on a database that is here, if possible set as the classic one is.
fn classic_here(catalog: &Catalog, card: &ScenarioCard) -> Option<Spec> {
    let is_here = |store: &str| catalog.engines_of("store").any(|card| card.available && card.name == store);
    if is_here(&card.classic.engine.store) {
        return None;
    }
    let cells = catalog.strategies_of(&card.name).flat_map(|strategy| &strategy.promises);
    let cells = cells.filter(|cell| cell.scenario == card.name && is_here(&cell.engine));
    let broken = cells.filter_map(|cell| cell.witness.as_ref());
    let witness = broken.min_by_key(|spec| spec.workload != card.classic.workload)?;
    Some(Spec { pace: card.classic.pace, ..witness.clone() })
}

fn lightened(mut card: StrategyCard, is_shown: bool) -> StrategyCard {
    if is_shown {
        // Trials are for tests: no page plays them.
        card.promises.iter_mut().for_each(|promise| promise.trial = None);
    } else {
        card.promises.retain(|promise| promise.value == PromiseValue::NotOnThisEngine);
        card.promises.shrink_to_fit();
        card.source = String::new();
    }
    card
}

/// Leaves in the catalog what a page has for learners.
fn keep_course(catalog: &mut Catalog, course: Course<'_>) {
    let Course::Lesson(name) = course else {
        catalog.lessons.clear();
        if course == Course::Nothing {
            catalog.challenges.clear();
        }
        return;
    };
    let mut after = String::new();
    for lesson in &mut catalog.lessons {
        if lesson.name == name {
            after.clone_from(&lesson.challenge);
        } else {
            lesson.parts.clear();
        }
    }
    catalog.challenges.retain(|challenge| challenge.name == after);
}
