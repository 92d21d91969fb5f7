//! Summarises specs and runs in words.

use model::journal::verdict::{Ruling, Verdict};
use model::journal::wire::RunState;
use model::spec::Spec;
use model::spec::catalog::{Catalog, Setting};
use model::spec::query;
use model::spec::schedule::Schedule;

use super::controls;
use crate::ui::labels::{BROKER, DATABASE, LOCK_SERVICE, ORDER, PACE, RETRIES, SCENARIO, SEED, STRATEGY};
use crate::ui::units::count;

/// The number of parameters that describe the size of a run.
const SIZE_SETTINGS: usize = 4;

/// The lines of [`spec`] that give the size of the run.
pub(crate) fn size(spec: &Spec, catalog: &Catalog) -> Vec<(String, String)> {
    let settings = catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings);
    let counts = |setting: &&Setting| spec.setting(&setting.name) > 0 && !setting.unit.is_empty();
    let size: Vec<&str> =
        settings.iter().filter(counts).take(SIZE_SETTINGS).map(|setting| setting.label.as_str()).collect();
    let mut lines = self::spec(spec, catalog);
    lines.retain(|(label, _)| size.contains(&label.as_str()));
    lines
}

/// The lines of [`spec`] that are needed to predict the run: the database, the size and all non-default settings.
pub fn facts(spec: &Spec, catalog: &Catalog) -> Vec<(String, String)> {
    let settings = catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings);
    let mut plain = Spec { faults: Vec::new(), ..spec.clone() };
    for setting in settings {
        plain.workload.insert(setting.name.clone(), setting.default);
    }
    let (plain, size) = (self::spec(&plain, catalog), size(spec, catalog));
    // A scenario's only parameter is always listed.
    let is_all = |label: &str| matches!(settings, [only] if only.label == label);
    let mut facts = self::spec(spec, catalog);
    facts
        .retain(|line| line.0 == DATABASE || is_all(&line.0) || size.contains(line) || !plain.contains(line));
    facts
}

/// A spec as labels and values, the most important first.
pub fn spec(spec: &Spec, catalog: &Catalog) -> Vec<(String, String)> {
    let card = catalog.scenario(&spec.lab, &spec.scenario);
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy);
    let engine = catalog.engines_of("store").find(|engine| engine.name == spec.engine.store);
    let mut lines = vec![
        (SCENARIO.to_owned(), card.map_or_else(|| spec.scenario.clone(), |card| card.title.clone())),
        (STRATEGY.to_owned(), strategy.map_or_else(|| spec.strategy.clone(), |card| card.title.clone())),
        (DATABASE.to_owned(), engine.map_or_else(|| spec.engine.store.clone(), |card| card.title.clone())),
    ];
    if card.is_some_and(|card| card.messages) {
        let broker = catalog.engines_of("broker").find(|card| card.name == spec.engine.broker);
        let title = broker.map_or_else(|| spec.engine.broker.clone(), |card| card.title.clone());
        lines.push((BROKER.to_owned(), title));
    }
    if strategy.is_some_and(|card| card.leases) {
        let service = catalog.engines_of("locks").find(|card| card.name == spec.engine.locks);
        let title = service.map_or_else(|| spec.engine.locks.clone(), |card| card.title.clone());
        lines.push((LOCK_SERVICE.to_owned(), title));
    }
    let changes_something =
        |setting: &&Setting| strategy.is_none_or(|strategy| !strategy.unused.contains(&setting.name));
    for setting in card.map_or(&[][..], |card| &card.settings).iter().filter(changes_something) {
        let value = spec.setting(&setting.name);
        let is_switch = setting.words.is_empty() && setting.max == 1;
        let words = if is_switch {
            Some(yes_or_no(value))
        } else {
            setting.word(value).map(|word| word.title.clone())
        };
        lines.push((setting.label.clone(), words.unwrap_or_else(|| amount(value, &setting.unit))));
    }
    if strategy.is_some_and(|card| card.retries) {
        let attempts = count(spec.retry.attempts_max, "attempt", "attempts");
        let policy = spec.retry.policy.name();
        lines.push((
            RETRIES.to_owned(),
            format!("{policy}, at most {attempts}, base {} ms", spec.retry.base_ms),
        ));
    }
    let kinds = [
        ("crash", "Crashes before"),
        ("pause", "Pauses before"),
        ("lost-answer", "Response lost at"),
        ("late-answer", "Response delayed at"),
        ("lost-confirm", "Confirm lost at"),
        ("failed-send", "Send fails at"),
        ("poison", "Poison published at"),
        ("late-message", "Delayed message"),
        ("double-message", "Duplicated message"),
        ("lost-message", "Dropped delivery"),
        ("lost-ack", "Dropped ack"),
        ("cut-database", "Database disconnected before"),
        ("cut-broker", "Broker disconnected before"),
        ("cut-node", "Raft node isolated before"),
    ];
    for (kind, title) in kinds {
        let places = query::places(spec, kind);
        if !places.is_empty() {
            lines.push((title.to_owned(), places.join(", ")));
        }
    }
    lines.push((ORDER.to_owned(), order(&spec.schedule)));
    lines.push((PACE.to_owned(), spec.pace.name().to_owned()));
    lines.push((SEED.to_owned(), spec.seed.to_string()));
    lines
}

fn yes_or_no(value: u64) -> String {
    if value > 0 { controls::YES } else { controls::NO }.to_owned()
}

/// A parameter's value with its unit, which the catalog gives in the plural.
fn amount(value: u64, unit: &str) -> String {
    let unit = if value == 1 && unit.len() > 2 { unit.strip_suffix('s').unwrap_or(unit) } else { unit };
    format!("{value} {unit}").trim().to_owned()
}

fn order(schedule: &Schedule) -> String {
    match schedule {
        Schedule::Live => "live".to_owned(),
        Schedule::Seeded => "chosen by the seed".to_owned(),
        Schedule::Manual { choices } if choices.is_empty() => "manual".to_owned(),
        Schedule::Manual { choices } => {
            format!("manual, after {}", count(choices.len() as u64, "recorded step", "recorded steps"))
        }
        Schedule::Recorded { choices } => {
            format!("recorded, {}", count(choices.len() as u64, "step", "steps"))
        }
    }
}

/// A verdict in a few words.
pub fn verdict(verdict: &Verdict, catalog: &Catalog) -> String {
    let titled =
        |name: &str| catalog.invariant(name).map_or_else(|| name.to_owned(), |card| card.title.clone());
    let ruled = |ruling| verdict.judgements.iter().filter(move |judgement| judgement.ruling == ruling);
    let broken: Vec<String> = ruled(Ruling::Broken).map(|judgement| titled(&judgement.invariant)).collect();
    match (broken.len(), ruled(Ruling::Undecided).count()) {
        (0, 0) => "Every invariant holds".to_owned(),
        (0, open) => count(open as u64, "invariant is undecided", "invariants are undecided"),
        (1, _) => format!("Broken invariant: \u{201c}{}\u{201d}", broken.concat()),
        _ => format!("Broken invariants: \u{201c}{}\u{201d}", broken.join("\u{201d}, \u{201c}")),
    }
}

/// A word or two for each violated invariant: `Lost update, oversold`.
pub fn breaches(verdict: &Verdict, catalog: &Catalog) -> String {
    let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
    let words = broken.filter_map(|judgement| Some(catalog.invariant(&judgement.invariant)?.breach.as_str()));
    crate::ui::labels::capital(words.collect::<Vec<_>>().join(", "))
}

/// A run's state.
pub fn state(state: RunState) -> &'static str {
    match state {
        RunState::Queued => "queued",
        RunState::Running => "running",
        RunState::Finished => "finished",
        RunState::Interrupted => "interrupted",
    }
}
