//! `interleave prove`: tests each cell of the guarantee tables at length and writes the results to a file.
//!
//! A cell that `breaks` is shown by its counterexample; one that `holds` or is `refused` is tested by its trial with
//! many seeds. One run judges all cells of a strategy that share a trial. If a strategy's smallest run has few enough
//! interleavings, all of them are tried. Runs with messages also go through NATS if it is configured, and relays can be
//! killed in live runs.

mod kills;

use std::collections::BTreeSet;
use std::fs::File;
use std::path::Path;
use std::time::Duration;

use futures::{StreamExt, stream};
use model::journal::event::{Entry, Event};
use model::journal::verdict::{Ruling, Verdict};
use model::search::explore;
use model::spec::catalog::{Catalog, Guarantee, GuaranteeValue, StrategyCard};
use model::spec::{Pace, Spec};
use model::teaching::proof::{self, Proof, Proofs};

use super::arguments::ProveArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::output::{self, Kind};
use super::{progress, say, warn};
use crate::support::limited_read;

/// The maximum number of interleavings that are tried for one strategy.
const INTERLEAVINGS_MAX: usize = 500;
/// The maximum size of the result file, in bytes: about thirty times that of a full one.
const PROOFS_BYTES_MAX: u64 = 16 * 1024 * 1024;
/// The name of the external broker.
const NATS: &str = "nats";
/// The number of concurrent runs. A run spends most of its time waiting for its engine.
const CONCURRENT_RUNS: usize = 6;

/// Tests the cells that the arguments select, or all cells.
pub(super) async fn prove(arguments: ProveArguments) -> Result<Exit, Failure> {
    output::claim("--out", &arguments.out, Kind::Proofs)?;
    let stored = read(&arguments.out)?;
    let headless = Headless::open(&arguments.engines).await?;
    let catalog = headless.lab.catalog();
    let proved = prove_all(&headless, &catalog, &arguments).await;
    headless.close().await;
    let cells = proved?;
    if cells.is_empty() {
        let named = arguments.cells.join(", ");
        return Err(Failure::usage(format!(
            "No guarantee on an available engine matches {named:?}. Write STRATEGY/INVARIANT/ENGINE; parts \
             may be left out, as in outbox-polling or //postgres."
        )));
    }
    let contradicted = cells.iter().filter(|cell| !cell.proved).count();
    say(&format!("{} cells, {contradicted} contradicted\n", cells.len()));
    let proofs = Proofs {
        catalog: catalog.version.clone(),
        program: env!("CARGO_PKG_VERSION").into(),
        cells: merged(&catalog, cells, stored.brought_up_to(&catalog.scenarios).cells),
    };
    write(&arguments.out, &proofs)?;
    Ok(if contradicted == 0 { Exit::Fine } else { Exit::Not })
}

async fn prove_all(
    headless: &Headless,
    catalog: &Catalog,
    arguments: &ProveArguments,
) -> Result<Vec<Proof>, Failure> {
    let mut cells = Vec::new();
    for card in &catalog.strategies {
        let mut trials: Vec<(&Spec, Vec<&Guarantee>)> = Vec::new();
        let mut proved = Vec::new();
        let is_available = |cell: &&Guarantee| {
            let engine = catalog.engines_of("store").find(|engine| engine.name == cell.engine);
            let name = format!("{}/{}/{}", card.name, cell.invariant, cell.engine);
            engine.is_some_and(|engine| engine.available) && is_selected_by(&name, &arguments.cells)
        };
        for cell in card.guarantees.iter().filter(is_available) {
            match (&cell.witness, &cell.trial) {
                (Some(witness), _) if cell.value == GuaranteeValue::Breaks => {
                    proved.extend(judge_on_each_broker(headless, catalog, card, &[cell], witness, 1).await?);
                }
                (_, Some(trial)) => match trials.iter_mut().find(|(other, _)| *other == trial) {
                    Some((_, trial_cells)) => trial_cells.push(cell),
                    None => trials.push((trial, vec![cell])),
                },
                // The strategy does not run on this engine, so there is nothing to test.
                _ => {}
            }
        }
        for (trial, trial_cells) in trials {
            proved.extend(
                judge_on_each_broker(headless, catalog, card, &trial_cells, trial, arguments.seeds).await?,
            );
        }
        try_interleavings(headless, catalog, card, &mut proved).await?;
        if arguments.kills > 0 {
            let duration = Duration::from_secs(arguments.kills);
            kills::kill(headless, catalog, card, &mut proved, duration).await?;
        }
        cells.extend(proved);
    }
    Ok(cells)
}

/// Tests cells through the embedded broker, and through NATS if it is available and the scenario has messages.
async fn judge_on_each_broker(
    headless: &Headless,
    catalog: &Catalog,
    card: &StrategyCard,
    cells: &[&Guarantee],
    spec: &Spec,
    seeds: u64,
) -> Result<Vec<Proof>, Failure> {
    let mut proved = judge(headless, &card.name, cells, spec, seeds).await?;
    let has_messages = catalog.scenario(&spec.lab, &spec.scenario).is_some_and(|scenario| scenario.messages);
    let is_available = catalog.engines_of("broker").any(|engine| engine.name == NATS && engine.available);
    if has_messages && is_available && card.runs_on_broker(NATS) {
        let mut spec = spec.clone();
        spec.engine.broker = NATS.into();
        let through_nats = judge(headless, &card.name, cells, &spec, seeds).await?;
        for (proof, other) in proved.iter_mut().zip(through_nats) {
            proof.through_nats = Some(other.seeds);
            proof.contradicted_by = proof.contradicted_by.or(other.contradicted_by);
            proof.proved &= other.proved;
        }
    }
    Ok(proved)
}

/// Runs a spec with this many seeds, and judges the cells in each run.
async fn judge(
    headless: &Headless,
    strategy: &str,
    cells: &[&Guarantee],
    spec: &Spec,
    seeds: u64,
) -> Result<Vec<Proof>, Failure> {
    let mut proved: Vec<Proof> = cells.iter().map(|cell| unproved(strategy, cell)).collect();
    let runs = (0..seeds).map(|number| {
        let seed = if seeds == 1 { spec.seed } else { number };
        let spec = Spec { seed, pace: Pace::Instant, ..spec.clone() };
        async move { (seed, headless.run(spec, |_| ()).await) }
    });
    let mut runs = stream::iter(runs).buffered(CONCURRENT_RUNS);
    let judge_all = async {
        while let Some((seed, entries)) = runs.next().await {
            let entries = entries?;
            headless.check_not_interrupted("The proof was interrupted.")?;
            let verdict = model::checks::judge(&entries);
            for (proof, cell) in proved.iter_mut().zip(cells) {
                proof.seeds += 1;
                proof.engine_version = engine(&entries);
                if !matches_guarantee(cell, &verdict) && proof.proved {
                    (proof.proved, proof.contradicted_by) = (false, Some(seed));
                }
            }
        }
        Ok::<(), Failure>(())
    };
    progress::show(&headless.lab, strategy, Some(seeds), judge_all).await?;
    for cell in &proved {
        let word = if cell.proved { "proved" } else { "CONTRADICTED" };
        let Proof { invariant, engine, value, settings, .. } = cell;
        let settings: String =
            settings.iter().map(|(setting, value)| format!("  {setting}={value}")).collect();
        let through = if spec.engine.broker == NATS { " through NATS" } else { "" };
        say(&format!(
            "  {word:<12}  {strategy}/{invariant}/{engine}{settings}  {value:?}  {} runs{through}\n",
            cell.seeds
        ));
    }
    Ok(proved)
}

/// Tries every interleaving of a strategy's smallest run on each engine, and checks its guarantees in each.
async fn try_interleavings(
    headless: &Headless,
    catalog: &Catalog,
    card: &StrategyCard,
    proved: &mut [Proof],
) -> Result<(), Failure> {
    let engines: BTreeSet<String> = proved.iter().map(|proof| proof.engine.clone()).collect();
    for (scenario, engine) in
        catalog.scenarios.iter().flat_map(|scenario| engines.iter().map(move |engine| (scenario, engine)))
    {
        let is_selected = |proof: &&mut Proof| {
            (&proof.scenario, &proof.engine) == (&scenario.name, engine)
                && proof.value == GuaranteeValue::Holds
                && proof.settings.is_empty()
        };
        let mut selected: Vec<&mut Proof> = proved.iter_mut().filter(is_selected).collect();
        let Some(spec) = explore::smallest(scenario, card, engine).filter(|_| !selected.is_empty()) else {
            continue;
        };
        let explored = headless.explore(&spec, INTERLEAVINGS_MAX, true).await?;
        let count = explored.total();
        say(&format!(
            "  {}/{engine}  {count} interleavings{}\n",
            card.name,
            if explored.is_all { "" } else { ", not all" }
        ));
        for proof in &mut selected {
            proof.orders = explored.is_all.then_some(count);
            if !explored.orders.iter().all(|order| order.keeps(&proof.invariant)) {
                proof.proved = false;
                say(&format!(
                    "  CONTRADICTED  {}/{}/{engine} by an interleaving\n",
                    card.name, proof.invariant
                ));
            }
        }
    }
    Ok(())
}

fn matches_guarantee(cell: &Guarantee, verdict: &Verdict) -> bool {
    let wanted = if cell.value == GuaranteeValue::Breaks { Ruling::Broken } else { Ruling::Holds };
    verdict.on(&cell.invariant).is_some_and(|judgement| judgement.ruling == wanted)
}

fn engine(entries: &[Entry]) -> String {
    match entries.first().map(|entry| &entry.event) {
        Some(Event::Header(header)) => header.engines.get("store").cloned().unwrap_or_default(),
        _ => String::new(),
    }
}

/// Whether a pattern selects this cell. A pattern has up to three parts, and an empty part matches everything.
fn is_selected_by(name: &str, patterns: &[String]) -> bool {
    let fits = |pattern: &String| {
        let parts = name.split('/').zip(pattern.split('/').chain(std::iter::repeat("")));
        parts.into_iter().all(|(part, wanted)| wanted.is_empty() || part == wanted)
    };
    patterns.is_empty() || patterns.iter().any(fits)
}

/// The result of a cell before its first run.
fn unproved(strategy: &str, cell: &Guarantee) -> Proof {
    let Guarantee { scenario, invariant, settings, engine, value, premises, witness, .. } = cell.clone();
    Proof {
        scenario,
        strategy: strategy.to_owned(),
        invariant,
        settings,
        engine,
        value,
        premises,
        proved: true,
        contradicted_by: None,
        seeds: 0,
        orders: None,
        through_nats: None,
        kills: None,
        engine_version: String::new(),
        date: proof::day(now_ms()),
        witness,
    }
}

/// The cells in catalog order. New results replace old ones, and cells that left the catalog are dropped.
fn merged(catalog: &Catalog, new: Vec<Proof>, old: Vec<Proof>) -> Vec<Proof> {
    let all = [new, old].concat();
    let proof_of =
        |strategy: &str, cell: &Guarantee| all.iter().find(|proof| proof.is_about(strategy, cell)).cloned();
    let cells =
        catalog.strategies.iter().flat_map(|card| card.guarantees.iter().map(move |cell| (card, cell)));
    cells.filter_map(|(card, cell)| proof_of(&card.name, cell)).collect()
}

/// The results in the file, or none if it does not exist or is empty.
fn read(path: &Path) -> Result<Proofs, Failure> {
    let text = match File::open(path).and_then(|file| limited_read::text(file, PROOFS_BYTES_MAX)) {
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Proofs::default()),
        Ok(text) if text.trim().is_empty() => return Ok(Proofs::default()),
        text => text.map_err(|error| error.to_string()),
    };
    text.and_then(|text| serde_json::from_str(&text).map_err(|error| error.to_string())).map_err(|error| {
        Failure::usage(format!(
            "{} is not a file of proof results ({error}). Name another with --out, or remove it.",
            path.display()
        ))
    })
}

/// Serialises the results with one cell on each line, so that diffs are readable.
fn text(proofs: &Proofs) -> Result<String, serde_json::Error> {
    let cells: Result<Vec<String>, _> = proofs.cells.iter().map(serde_json::to_string).collect();
    let head = |field: &str, value: &str| -> Result<String, serde_json::Error> {
        Ok(format!("\"{field}\": {}", serde_json::to_string(value)?))
    };
    let (catalog, program) = (head("catalog", &proofs.catalog)?, head("program", &proofs.program)?);
    Ok(format!("{{\n{catalog},\n{program},\n\"cells\": [\n{}\n]\n}}\n", cells?.join(",\n")))
}

fn write(path: &Path, proofs: &Proofs) -> Result<(), Failure> {
    let text = text(proofs)
        .map_err(|error| Failure::machine(format!("The results cannot be written as JSON: {error}.")))?;
    std::fs::write(path, text).map_err(|error| Kind::Proofs.unwritten(path, &error))?;
    warn(&format!("The results are in {}.", path.display()));
    Ok(())
}

fn now_ms() -> u64 {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH).unwrap_or_default();
    u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests {
    use super::is_selected_by;

    #[test]
    fn empty_pattern_parts_match_everything() {
        let named = |pattern: &str| is_selected_by("inbox/no-double-charge/sqlite", &[pattern.to_owned()]);
        for pattern in ["inbox", "inbox/no-double-charge", "//sqlite", "/no-double-charge", "inbox//sqlite"] {
            assert!(named(pattern), "{pattern}");
        }
        for pattern in ["outbox", "inbox//postgres", "/no-missing-charge", "in"] {
            assert!(!named(pattern), "{pattern}");
        }
        assert!(is_selected_by("anything/at/all", &[]));
    }
}
