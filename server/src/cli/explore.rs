//! `interleave explore`: runs a spec in every interleaving and prints the outcomes.

use model::search::explore::{ExploredInterleaving, Reduced};
use model::spec::Spec;

use super::arguments::ExploreArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::{matrix, run, say, say_to_programs, warn};

/// Explores the spec's strategy, or every strategy of its scenario.
pub(super) async fn explore(arguments: ExploreArguments) -> Result<Exit, Failure> {
    let text = run::read(&arguments.spec)?;
    let headless = Headless::open(&arguments.engines).await?;
    let catalog = headless.lab.catalog();
    let spec = run::spec(&arguments.spec, &text, &catalog)?;
    let tried = try_all(&headless, &matrix::specs(&spec, &catalog, arguments.strategies), &arguments).await;
    headless.close().await;
    let explored = tried?;
    if arguments.json {
        let json = serde_json::to_string_pretty(&explored);
        say_to_programs(&(json.map_err(|error| Failure::machine(error.to_string()))? + "\n"));
    } else {
        explored.iter().for_each(|(strategy, explored)| say(&table(strategy, explored)));
    }
    let mut all = explored.iter().map(|(_, explored)| explored);
    if !all.clone().all(|explored| explored.orders.iter().all(ExploredInterleaving::is_fine)) {
        return Ok(Exit::Not);
    }
    // An interleaving that was not tried may break an invariant.
    Ok(if all.all(|explored| explored.is_all) { Exit::Fine } else { Exit::Undecided })
}

async fn try_all(
    headless: &Headless,
    specs: &[Spec],
    arguments: &ExploreArguments,
) -> Result<Vec<(String, Reduced)>, Failure> {
    let mut all = Vec::new();
    for spec in specs {
        let explored = headless
            .explore(spec, usize::try_from(arguments.orders).unwrap_or(usize::MAX), arguments.reduce)
            .await?;
        warn(&format!("{}: {} runs.", spec.strategy, explored.runs));
        all.push((spec.strategy.clone(), explored));
    }
    Ok(all)
}

fn table(strategy: &str, explored: &Reduced) -> String {
    let (fine, count) = (explored.count(ExploredInterleaving::is_fine), explored.total());
    let rest = if explored.is_all { "" } else { "; there are more, which were not tried (raise --orders)" };
    let orders = if count == 1 { "interleaving" } else { "interleavings" };
    let mut text = format!("{strategy}: holds in {fine} of {count} {orders}{rest}\n");
    for (order, count) in explored.orders.iter().zip(&explored.counts) {
        let equivalent = if *count > 1 { format!(" (and {} equivalent)", count - 1) } else { String::new() };
        let turns = order.turns("; ") + &equivalent;
        text += &format!(
            "  {turns}: {}\n",
            matrix::outcome(&order.broken, &order.undecided, order.needs_a_person)
        );
    }
    text + "\n"
}
