//! `interleave matrix`: injects a crash at every point of a run and prints the outcomes.

use model::search::matrix::CrashResult;
use model::spec::Spec;
use model::spec::catalog::{Catalog, GuaranteeValue};

use super::arguments::MatrixArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::{run, say, say_to_programs, warn};

/// A strategy's name, and the outcome of a crash at each point.
type Column = (String, Vec<CrashResult>);

/// Tries every crash point of the spec, or of every strategy of its scenario.
pub(super) async fn matrix(arguments: MatrixArguments) -> Result<Exit, Failure> {
    let text = run::read(&arguments.spec)?;
    let headless = Headless::open(&arguments.engines).await?;
    let catalog = headless.lab.catalog();
    let spec = run::spec(&arguments.spec, &text, &catalog)?;
    let tried = try_all(&headless, &specs(&spec, &catalog, arguments.strategies), &arguments).await;
    headless.close().await;
    let columns = tried?;
    if arguments.json {
        let json = serde_json::to_string_pretty(&columns);
        say_to_programs(&(json.map_err(|error| Failure::machine(error.to_string()))? + "\n"));
    } else {
        columns.iter().for_each(|(strategy, points)| say(&table(strategy, points)));
    }
    let is_fine = columns.iter().all(|(_, points)| points.iter().all(CrashResult::is_fine));
    Ok(if is_fine { Exit::Fine } else { Exit::Not })
}

/// The spec itself or, with `all`, a copy for each strategy that its engine supports.
pub(super) fn specs(spec: &Spec, catalog: &Catalog, all: bool) -> Vec<Spec> {
    if !all {
        return vec![spec.clone()];
    }
    let strategies = catalog.strategies_of(&spec.scenario);
    let specs = strategies.map(|card| (card, Spec { strategy: card.name.clone(), ..spec.clone() }));
    let supported = specs.filter(|(card, spec)| {
        !card
            .guarantees
            .iter()
            .any(|cell| cell.value == GuaranteeValue::NotOnThisEngine && cell.is_about(spec))
    });
    supported.map(|(_, spec)| spec).collect()
}

async fn try_all(
    headless: &Headless,
    specs: &[Spec],
    arguments: &MatrixArguments,
) -> Result<Vec<Column>, Failure> {
    let mut columns = Vec::new();
    for spec in specs {
        let points = headless.matrix(spec, arguments.actor.as_deref()).await?;
        warn(&format!("{}: {} runs.", spec.strategy, points.len()));
        columns.push((spec.strategy.clone(), points));
    }
    Ok(columns)
}

fn table(strategy: &str, points: &[CrashResult]) -> String {
    let width = points.iter().map(|point| point.at.len()).max().unwrap_or_default();
    let mut text = format!("{strategy}: outcome of a crash before each step\n");
    for point in points {
        text += &format!(
            "  {:<width$}  {}\n",
            point.at,
            outcome(&point.broken, &point.undecided, point.needs_a_person)
        );
    }
    text + "\n"
}

/// The outcome of a run, on one line.
pub(super) fn outcome(broken: &[(String, String)], undecided: &[String], needs_a_person: bool) -> String {
    let broken = broken.iter().map(|(invariant, found)| format!("{invariant} BROKEN: {found}"));
    let undecided = undecided.iter().map(|invariant| format!("{invariant} undecided"));
    let parts: Vec<String> =
        broken.chain(undecided).chain(needs_a_person.then(|| "needs manual repair".to_owned())).collect();
    if parts.is_empty() { "holds".to_owned() } else { parts.join("; ") }
}
