//! Kills relays every second in a live run under load, and checks that no event is lost and duplicates are caught.

use std::time::{Duration, Instant};

use model::checks;
use model::journal::event::{Entry, Event};
use model::journal::verdict::Ruling;
use model::spec::catalog::{Catalog, GuaranteeValue, Setting, StrategyCard};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use model::teaching::proof::Proof;

use super::super::exit::Failure;
use super::super::headless::Headless;
use super::super::{progress, say};

/// The setting for the lifetime of a relay.
const RELAY_LIFETIME_MS: &str = model::spec::settings::RELAY_KILLED_MS;
/// The setting for the number of relays.
const RELAYS: &str = "relays";
/// The load: services that place orders and change them, and a relay that publishes row by row.
const LOAD: [(&str, u64); 5] =
    [("services", 4), ("orders", 200), ("changes", 4), ("relay_batch", 1), (RELAY_LIFETIME_MS, 1_000)];

/// Runs a strategy repeatedly while its relay is killed every second, and checks its guarantees. Does nothing for a
/// strategy without a relay.
pub(super) async fn kill(
    headless: &Headless,
    catalog: &Catalog,
    card: &StrategyCard,
    proved: &mut [Proof],
    duration: Duration,
) -> Result<(), Failure> {
    let has_relay = |scenario: &str| {
        let scenario = catalog.scenarios.iter().find(|card| card.name == scenario);
        let has_setting = scenario.is_some_and(|scenario| {
            scenario.settings.iter().any(|setting| setting.name == RELAY_LIFETIME_MS)
        });
        has_setting && !card.unused.iter().any(|setting| setting == RELAY_LIFETIME_MS)
    };
    let is_selected = |proof: &&mut Proof| {
        has_relay(&proof.scenario) && proof.value == GuaranteeValue::Holds && proof.settings.is_empty()
    };
    let mut selected: Vec<&mut Proof> = proved.iter_mut().filter(is_selected).collect();
    while let Some(first) = selected.first() {
        let engine = first.engine.clone();
        let Some(spec) = under_load(catalog, card, &engine) else { return Ok(()) };
        let (mut on_engine, others): (Vec<_>, Vec<_>) =
            selected.into_iter().partition(|proof| proof.engine == engine);
        let killed = kill_on(headless, &spec, &mut on_engine, duration);
        say(&progress::show(&headless.lab, &spec.strategy, None, killed).await?);
        selected = others;
    }
    Ok(())
}

/// Runs the spec repeatedly for `duration`, and returns the lines to print.
async fn kill_on(
    headless: &Headless,
    spec: &Spec,
    proofs: &mut [&mut Proof],
    duration: Duration,
) -> Result<String, Failure> {
    let (began, mut seed, mut kills) = (Instant::now(), 0, 0);
    let mut report = String::new();
    while began.elapsed() < duration {
        let entries = headless.run(Spec { seed, ..spec.clone() }, |_| ()).await?;
        headless.check_not_interrupted("The proof was interrupted.")?;
        let verdict = checks::judge(&entries);
        if verdict.is_broken() || verdict.holds() {
            kills += entries.iter().filter(|entry| is_kill(entry)).count() as u64;
        }
        // A run that was cut off proves nothing.
        let is_broken = |proof: &Proof| {
            verdict.on(&proof.invariant).is_some_and(|judged| judged.ruling == Ruling::Broken)
        };
        for proof in proofs.iter_mut().filter(|proof| proof.proved && is_broken(proof)) {
            (proof.proved, proof.contradicted_by) = (false, Some(seed));
            let Proof { strategy, invariant, engine, .. } = &**proof;
            report += &format!("  CONTRADICTED  {strategy}/{invariant}/{engine} by kills\n");
        }
        seed += 1;
    }
    proofs.iter_mut().for_each(|proof| proof.kills = (kills > 0).then_some(kills));
    report += &format!(
        "  {}/{}  {kills} kills of its relay in {seed} live runs\n",
        spec.strategy, spec.engine.store
    );
    Ok(report)
}

fn is_kill(entry: &Entry) -> bool {
    matches!(entry.event, Event::Crashed)
}

/// A live spec of the strategy under load, without other faults.
fn under_load(catalog: &Catalog, card: &StrategyCard, engine: &str) -> Option<Spec> {
    let trial =
        card.guarantees.iter().filter(|cell| cell.engine == engine).find_map(|cell| cell.trial.as_ref())?;
    let settings = &catalog.scenario(&trial.lab, &trial.scenario)?.settings;
    let load = |name: &str| LOAD.iter().find(|(setting, _)| *setting == name).map(|(_, value)| *value);
    // Keep the trial's number of competing relays.
    let relays =
        |setting: &Setting| trial.workload.get(&setting.name).copied().filter(|_| setting.name == RELAYS);
    let value = |setting: &Setting| {
        load(&setting.name).or_else(|| relays(setting)).unwrap_or(setting.default).min(setting.max)
    };
    let workload = settings.iter().map(|setting| (setting.name.clone(), value(setting))).collect();
    Some(Spec {
        workload,
        faults: Vec::new(),
        schedule: Schedule::Live,
        pace: Pace::Instant,
        ..trial.clone()
    })
}
