//! `interleave catalog`: prints what a spec can name.

use model::spec::catalog::{Catalog, ScenarioCard, Setting};

use super::arguments::CatalogArguments;
use super::exit::{Exit, Failure};
use super::headless::Headless;
use super::{say, say_to_programs};

/// Lists the catalog.
pub(super) async fn catalog(arguments: CatalogArguments) -> Result<Exit, Failure> {
    let headless = Headless::open(&arguments.engines).await?;
    let catalog = headless.lab.catalog();
    headless.close().await;
    if arguments.json {
        let json = serde_json::to_string_pretty(&*catalog);
        say_to_programs(&(json.map_err(|error| Failure::machine(error.to_string()))? + "\n"));
    } else {
        say(&list(&catalog));
    }
    Ok(Exit::Fine)
}

fn list(catalog: &Catalog) -> String {
    let mut text = format!("catalog {}\n", catalog.version);
    for lab in &catalog.labs {
        text += &format!("\nlab {}: {}\n", lab.name, lab.title);
        for card in catalog.scenarios.iter().filter(|card| card.lab == lab.name) {
            text += &scenario(catalog, card);
        }
    }
    text += "\ninvariants\n";
    for invariant in &catalog.invariants {
        text += &format!("  {}: {}\n", invariant.name, invariant.rule);
    }
    text += "\nengines\n";
    for engine in &catalog.engines {
        let state = if engine.available { "available" } else { engine.remedy.as_str() };
        text += &format!("  {} {}: {} ({state})\n", engine.port, engine.name, engine.title);
    }
    text
}

fn scenario(catalog: &Catalog, card: &ScenarioCard) -> String {
    let mut text = format!("  scenario {}: {}\n", card.name, card.title);
    for setting in &card.settings {
        text += &format!("    setting {}: {}. {}\n", setting.name, values(setting), setting.help);
    }
    for (kind, at) in card.strikes.iter() {
        text += &format!("    fault {kind}: for example at {at}\n");
    }
    for strategy in catalog.strategies_of(&card.name) {
        text += &format!("    strategy {}: {}\n", strategy.name, strategy.idea);
    }
    text + &format!("    invariants: {}\n", card.invariants.join(", "))
}

/// The allowed values of a setting, and its default.
fn values(setting: &Setting) -> String {
    if let Some(default) = setting.word(setting.default) {
        let names: Vec<&str> = setting.words.iter().map(|word| word.name.as_str()).collect();
        return format!("{}, default {}", names.join(" | "), default.name);
    }
    let unit = if setting.unit.is_empty() { String::new() } else { format!(" {}", setting.unit) };
    format!("{} to {}{unit}, default {}", setting.min, setting.max, setting.default)
}
