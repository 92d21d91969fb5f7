//! Parses a spec field by field and reports all errors at once, each with its path.
//!
//! Names may be in any letter case, numbers may be in quotes, and `faults` is another name for `hardships`.

pub(super) mod hints;
mod injected_faults;
mod outage;

use std::borrow::Cow;
use std::collections::BTreeMap;

use serde_json::{Map, Value};
use text::clip;

use super::{Engines, FieldError, FieldErrors, OPERATIONS_MAX, Pace, SEED_DEFAULT, Spec, VERSION};
use crate::spec::catalog::{Catalog, ScenarioCard, Setting, StrategyCard};
use crate::spec::dice::SEED_MAX;
use crate::spec::retry::{ATTEMPTS_MAX, BASE_MS_MAX, Policy, Retry};
use crate::spec::schedule::{CHOICES_MAX, Choice, NETWORK, STEPS, Schedule, is_step};

/// The most characters of a wrong value that an error repeats.
const ECHO_MAX: usize = 60;

const FIELDS: [&str; 11] = [
    "version",
    "lab",
    "scenario",
    "strategy",
    "workload",
    "retry",
    "hardships",
    "engine",
    "schedule",
    "pace",
    "seed",
];
const RETRY_FIELDS: [&str; 3] = ["policy", "attempts_max", "base_ms"];
const ENGINE_FIELDS: [&str; 3] = ["store", "broker", "locks"];
const SCHEDULE_FIELDS: [&str; 2] = ["kind", "choices"];

/// The most errors that are listed. A spec may have thousands.
const ERRORS_MAX: usize = 20;
/// Stands for a field with an empty name.
const NAMELESS: &str = "\"\"";

/// Reads a whole spec.
pub(super) fn spec(json: &Value, catalog: &Catalog) -> Result<Spec, FieldErrors> {
    let mut reader = Reader { catalog, errors: Vec::new(), more: 0 };
    match reader.spec(json) {
        Some(spec) if reader.errors.is_empty() => Ok(spec),
        _ => Err(reader.into_errors(field_of(json, "faults").is_some())),
    }
}

/// The scenario that a spec means when it leaves out its lab or its scenario: the first one that fits the names it gives.
///
/// `None` if no scenario fits, or if the strategy exists in several labs and nothing chooses between them.
pub(super) fn implied_scenario<'c>(
    lab: Option<&str>,
    scenario: Option<&str>,
    strategy: Option<&str>,
    catalog: &'c Catalog,
) -> Option<&'c ScenarioCard> {
    let fits = |given: Option<&str>, name: &str| given.is_none_or(|given| given.eq_ignore_ascii_case(name));
    let mut cards = catalog.scenarios.iter().filter(|card| {
        let has_strategy = || catalog.strategies_of(&card.name).any(|card| fits(strategy, &card.name));
        fits(lab, &card.lab)
            && fits(scenario, &card.name)
            && (scenario.is_some() || strategy.is_none() || has_strategy())
    });
    let first = cards.next()?;
    (strategy.is_none() || cards.all(|card| card.lab == first.lab)).then_some(first)
}

struct Reader<'c> {
    catalog: &'c Catalog,
    errors: Vec<FieldError>,
    /// The number of errors beyond [`ERRORS_MAX`].
    more: usize,
}

impl Reader<'_> {
    /// The listed errors, and the number of the others.
    fn into_errors(self, uses_faults_key: bool) -> FieldErrors {
        let mut errors = self.errors;
        // Errors use the name that the spec used.
        for error in errors.iter_mut().filter(|error| uses_faults_key && error.field.starts_with("hardships"))
        {
            error.field = error.field.replacen("hardships", "faults", 1);
            error.message = error.message.replacen("hardships", "faults", 1);
        }
        if self.more > 0 {
            let message = format!("{} more errors are not listed. Fix these first.", self.more);
            errors.push(FieldError { field: String::new(), message });
        }
        FieldErrors(errors)
    }

    fn spec(&mut self, json: &Value) -> Option<Spec> {
        let catalog = self.catalog;
        let map = &*self.object(json, "", &FIELDS)?;
        self.integer(map, "", "version", VERSION..=VERSION, VERSION);
        // Independent fields come first, so that a wrong name does not hide their errors.
        let engine = self.engines(map.get("engine"));
        let retry = self.retry(map.get("retry"));
        let schedule = self.schedule(map.get("schedule"));
        let pace = self.pace(map);
        let seed = self.integer(map, "", "seed", 0..=SEED_MAX, SEED_DEFAULT);
        let (lab, scenario) = self.lab_and_scenario(map)?;
        let strategy = if map.contains_key("strategy") {
            let strategies = catalog.strategies_of(&scenario).map(|strategy| strategy.name.as_str());
            self.name(map, "", "strategy", &strategies.collect::<Vec<_>>())
        } else {
            catalog.first_strategy(&scenario, &engine.store).map(|strategy| strategy.name.clone())
        };
        let card = catalog.scenario(&lab, &scenario)?;
        let workload = self.workload(map.get("workload"), card);
        let faults = self.faults(map.get("hardships"), card, &workload);
        let strategy = strategy?;
        let strategy_card = catalog.strategy(&scenario, &strategy)?;
        self.units(&workload, strategy_card);
        self.errors.extend(outage::errors(&engine, strategy_card, &workload, &faults));
        Some(Spec {
            version: VERSION,
            workload,
            retry,
            faults,
            engine,
            schedule,
            pace,
            seed,
            lab,
            scenario,
            strategy,
        })
    }

    fn lab_and_scenario(&mut self, map: &Map<String, Value>) -> Option<(String, String)> {
        let catalog = self.catalog;
        let given = |key: &str| map.get(key).map(|value| value.as_str().unwrap_or_default());
        if let Some(card) = implied_scenario(given("lab"), given("scenario"), given("strategy"), catalog) {
            return Some((card.lab.clone(), card.name.clone()));
        }
        let labs: Vec<&str> = catalog.labs.iter().map(|lab| lab.name.as_str()).collect();
        let lab = self.name(map, "", "lab", &labs)?;
        let scenarios = catalog.scenarios.iter().filter(|scenario| scenario.lab == lab);
        let scenarios: Vec<&str> = scenarios.map(|scenario| scenario.name.as_str()).collect();
        let scenario = self.name(map, "", "scenario", &scenarios)?;
        Some((lab, scenario))
    }

    fn workload(&mut self, value: Option<&Value>, card: &ScenarioCard) -> BTreeMap<String, u64> {
        let names: Vec<&str> = card.settings.iter().map(|setting| setting.name.as_str()).collect();
        let map = value.and_then(|value| self.object(value, "workload", &names));
        let map = &*map.unwrap_or(Cow::Owned(Map::new()));
        let read = |setting: &Setting| {
            let named = map
                .get(&setting.name)
                .and_then(Value::as_str)
                .and_then(|name| setting.value(&name.to_ascii_lowercase()));
            let value = named.unwrap_or_else(|| self.setting(map, setting));
            (setting.name.clone(), value)
        };
        let workload = card.settings.iter().map(read).collect();
        self.operations(&workload);
        workload
    }

    fn setting(&mut self, map: &Map<String, Value>, setting: &Setting) -> u64 {
        let is_number = map.get(&setting.name).is_none_or(|value| whole_number(value).is_some());
        if setting.words.is_empty() || is_number {
            return self.integer(map, "workload", &setting.name, setting.min..=setting.max, setting.default);
        }
        let field = join("workload", &setting.name);
        let names: Vec<&str> = setting.words.iter().map(|word| word.name.as_str()).collect();
        self.unknown_name(&field, &map[&setting.name], &names);
        setting.default
    }

    fn operations(&mut self, workload: &BTreeMap<String, u64>) {
        for (who, what) in [("buyers", "purchases"), ("tellers", "transfers")] {
            let (Some(actors), Some(each)) = (workload.get(who), workload.get(what)) else { continue };
            let actors = actors + workload.get("outsider").copied().unwrap_or_default();
            if actors * each > OPERATIONS_MAX {
                let message = format!(
                    "workload.{what} is {each} for each of {actors} {who}, {} operations in all. The limit is \
                     {OPERATIONS_MAX}.",
                    actors * each
                );
                self.error(&format!("workload.{what}"), message);
            }
        }
    }

    /// Limits the units of a strategy that stores one row for each.
    fn units(&mut self, workload: &BTreeMap<String, u64>, strategy: &StrategyCard) {
        let (Some(most), Some(products), Some(quantity)) =
            (strategy.units_max, workload.get("products"), workload.get("quantity"))
        else {
            return;
        };
        let units = products.saturating_mul(*quantity);
        if units > most {
            let message = format!(
                "workload.quantity is {quantity} for each of {products} products, {units} units in all. The strategy {} \
                 stores one row for each unit, and allows at most {most}.",
                strategy.name
            );
            self.error("workload.quantity", message);
        }
    }

    fn retry(&mut self, value: Option<&Value>) -> Retry {
        let standard = Retry::default();
        let Some(value) = value else { return standard };
        let Some(map) = self.object(value, "retry", &RETRY_FIELDS) else { return standard };
        let map = &*map;
        let names = Policy::ALL.map(Policy::name);
        let policy =
            if map.contains_key("policy") { self.name(map, "retry", "policy", &names) } else { None };
        Retry {
            policy: Policy::ALL
                .into_iter()
                .find(|p| Some(p.name()) == policy.as_deref())
                .unwrap_or(standard.policy),
            attempts_max: self.integer(map, "retry", "attempts_max", 1..=ATTEMPTS_MAX, standard.attempts_max),
            base_ms: self.integer(map, "retry", "base_ms", 0..=BASE_MS_MAX, standard.base_ms),
        }
    }

    fn engines(&mut self, value: Option<&Value>) -> Engines {
        let (catalog, standard) = (self.catalog, Engines::default());
        let Some(value) = value else { return standard };
        let Some(map) = self.object(value, "engine", &ENGINE_FIELDS) else { return standard };
        let map = &*map;
        let mut port = |name: &str, default: String| {
            let names: Vec<&str> = catalog.engines_of(name).map(|engine| engine.name.as_str()).collect();
            if !map.contains_key(name) {
                return default;
            }
            self.name(map, "engine", name, &names).unwrap_or(default)
        };
        Engines {
            store: port("store", standard.store),
            broker: port("broker", standard.broker),
            locks: port("locks", standard.locks),
        }
    }

    fn schedule(&mut self, value: Option<&Value>) -> Schedule {
        let Some(value) = value else {
            return Schedule::default();
        };
        let Some(map) = self.object(value, "schedule", &SCHEDULE_FIELDS) else {
            return Schedule::default();
        };
        let map = &*map;
        let kind = self.name(map, "schedule", "kind", &Schedule::KINDS);
        let lists = matches!(kind.as_deref(), Some("recorded" | "by-hand"));
        if !lists && map.contains_key("choices") {
            let message = "schedule.choices belongs to the kinds \"recorded\" and \"by-hand\" alone.";
            self.error("schedule.choices", message.into());
        }
        match kind.as_deref() {
            Some("seeded") => Schedule::Seeded,
            // Without choices, manual mode starts at the first step.
            Some("by-hand") if !map.contains_key("choices") => Schedule::Manual { choices: Vec::new() },
            Some("by-hand") => Schedule::Manual { choices: self.choices(map.get("choices")) },
            Some("recorded") => Schedule::Recorded { choices: self.choices(map.get("choices")) },
            _ => Schedule::Live,
        }
    }

    fn choices(&mut self, value: Option<&Value>) -> Vec<Choice> {
        let Some(list) = value.and_then(Value::as_array) else {
            let shown = value.map_or_else(|| "missing".to_owned(), echo);
            let message = format!(
                "schedule.choices is {shown}; it must be a list of choices such as \"buyer-1/read#1\"."
            );
            self.error("schedule.choices", message);
            return Vec::new();
        };
        if list.len() > CHOICES_MAX {
            let message =
                format!("schedule.choices holds {} choices; the limit is {CHOICES_MAX}.", list.len());
            self.error("schedule.choices", message);
            return Vec::new();
        }
        let mut choices = Vec::with_capacity(list.len());
        for (place, value) in list.iter().enumerate() {
            let field = format!("schedule.choices[{place}]");
            match value.as_str().map(|text| lowercase_choice(text).parse::<Choice>()) {
                Some(Ok(choice)) => {
                    if choice.actor == NETWORK || self.is_step(&field, &choice.label) {
                        choices.push(choice);
                    }
                }
                _ => {
                    let message = format!(
                        "{field} is {}; a choice is written actor/step#occurrence, such as \"buyer-1/read#1\".",
                        echo(value)
                    );
                    self.error(&field, message);
                }
            }
        }
        choices
    }

    fn pace(&mut self, map: &Map<String, Value>) -> Pace {
        if !map.contains_key("pace") {
            return Pace::default();
        }
        let name = self.name(map, "", "pace", &Pace::ALL.map(Pace::name));
        Pace::ALL.into_iter().find(|pace| Some(pace.name()) == name.as_deref()).unwrap_or_default()
    }

    /// An object with its keys in their standard spelling. Unknown keys are reported and left out.
    fn object<'a>(
        &mut self,
        value: &'a Value,
        path: &str,
        known: &[&str],
    ) -> Option<Cow<'a, Map<String, Value>>> {
        let Some(map) = value.as_object() else {
            let subject = if path.is_empty() { "The spec" } else { path };
            self.error(path, format!("{subject} is {}; it must be an object.", echo(value)));
            return None;
        };
        if map.keys().all(|key| known.contains(&key.as_str())) {
            return Some(Cow::Borrowed(map));
        }
        let mut standard = Map::new();
        for (key, value) in map {
            let is_alias = path.is_empty() && key.eq_ignore_ascii_case("faults");
            let Some(name) = find(if is_alias { "hardships" } else { key }, known) else {
                self.unknown_field(key, path, known);
                continue;
            };
            if standard.insert(name.to_owned(), value.clone()).is_some() {
                let field = join(path, name);
                self.error(&field, format!("{field} is given twice, under two spellings; give it once."));
            }
        }
        Some(Cow::Owned(standard))
    }

    fn unknown_field(&mut self, key: &str, path: &str, known: &[&str]) {
        // Searching for hints costs time, and a spec may have thousands of unknown fields.
        if self.errors.len() >= ERRORS_MAX {
            self.more += 1;
            return;
        }
        let field = join(path, &if key.is_empty() { NAMELESS.to_owned() } else { clip(key) });
        let aliases: &[&str] = if path.is_empty() { &["faults"] } else { &[] };
        let hint = hints::place_of_field(key, path, self.catalog)
            .or_else(|| hints::did_you_mean(key, &[known, aliases].concat()))
            .unwrap_or_else(|| format!("The fields here are {}.", known.join(", ")));
        self.error(&field, format!("{field} is not a known field. {hint}"));
    }

    /// One of a list of names; the first is the default.
    fn name(&mut self, map: &Map<String, Value>, path: &str, key: &str, known: &[&str]) -> Option<String> {
        let field = join(path, key);
        match map.get(key) {
            None => known.first().map(|&name| name.to_owned()),
            Some(Value::String(name)) if let Some(name) = find(name, known) => Some(name.to_owned()),
            Some(value) => {
                self.unknown_name(&field, value, known);
                None
            }
        }
    }

    /// Reports a value that is not one of `known`. All names are listed only if there is no better hint.
    fn unknown_name(&mut self, field: &str, value: &Value, known: &[&str]) {
        let (catalog, given) = (self.catalog, value.as_str().unwrap_or_default());
        let elsewhere: Vec<&str> = match field {
            "scenario" => catalog.scenarios.iter().map(|card| card.name.as_str()).collect(),
            "strategy" => catalog.strategies.iter().map(|card| card.name.as_str()).collect(),
            _ => Vec::new(),
        };
        let hint = hints::place_of_name(field, given, catalog)
            .or_else(|| hints::did_you_mean(given, known))
            .or_else(|| hints::did_you_mean(given, &elsewhere));
        let message = match hint {
            Some(hint) => format!("{field} is {}, which is not known here. {hint}", echo(value)),
            None => format!("{field} is {}; it must be one of {}.", echo(value), known.join(", ")),
        };
        self.error(field, message);
    }

    fn integer(
        &mut self,
        map: &Map<String, Value>,
        path: &str,
        key: &str,
        range: std::ops::RangeInclusive<u64>,
        default: u64,
    ) -> u64 {
        let Some(value) = map.get(key) else { return default };
        if let Some(number) = whole_number(value).filter(|number| range.contains(number)) {
            return number;
        }
        let field = join(path, key);
        let (low, high) = (range.start(), range.end());
        let allowed =
            if low == high { low.to_string() } else { format!("a whole number from {low} to {high}") };
        let message = format!("{field} is {}; it must be {allowed}.", echo(value));
        self.error(&field, message);
        default
    }

    /// Whether a step has this name. Reports an error if not.
    fn is_step(&mut self, field: &str, label: &str) -> bool {
        let is_step = is_step(label);
        if !is_step {
            let hint = hints::did_you_mean(label, &STEPS);
            let hint = hint.unwrap_or_else(|| format!("The steps are {}.", STEPS.join(", ")));
            self.error(field, format!("{field} names the unknown step {:?}. {hint}", clip(label)));
        }
        is_step
    }

    fn error(&mut self, field: &str, message: String) {
        if self.errors.len() >= ERRORS_MAX {
            self.more += 1;
            return;
        }
        self.errors.push(FieldError { field: field.to_owned(), message });
    }
}

/// The known name that equals `given` in any letter case.
fn find<'k>(given: &str, known: &[&'k str]) -> Option<&'k str> {
    known.iter().copied().find(|name| name.eq_ignore_ascii_case(given))
}

/// A field of an object, in any letter case.
fn field_of<'a>(object: &'a Value, name: &str) -> Option<&'a Value> {
    object.as_object()?.iter().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

/// Actors and steps have lower-case names. A choice of the network names messages, which are kept as written.
fn lowercase_choice(text: &str) -> String {
    match text.split_once('/') {
        Some((NETWORK, _)) => text.to_owned(),
        _ => text.to_ascii_lowercase(),
    }
}

fn join(path: &str, key: &str) -> String {
    if path.is_empty() { key.to_owned() } else { format!("{path}.{key}") }
}

/// A wrong value as an error shows it.
pub(crate) fn echo(value: &Value) -> String {
    clip(&value.to_string())
}

/// A whole number, which may be written as `2`, `2.0` or `"2"`.
fn whole_number(value: &Value) -> Option<u64> {
    let float =
        || value.as_f64().filter(|float| float.fract() == 0.0 && (0.0..=SEED_MAX as f64).contains(float));
    value
        .as_u64()
        .or_else(|| float().map(|float| float as u64))
        .or_else(|| value.as_str()?.trim().parse().ok())
}
