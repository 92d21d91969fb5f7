//! Converts a spec to and from a URL query, so that the address describes the run on screen.
//!
//! Keys are flat and defaults are left out: `scenario=stock&strategy=optimistic&buyers=16&seed=7`. Retry fields have the
//! prefix `retry.` and engines the prefix `engine.`. A recorded schedule is `schedule=recorded&choices=a/b#1,...`. Faults
//! are listed by kind, `crash=a/b#1,...`, or together, `faults=crash:a/b#1,pause:c/d#1`.

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, utf8_percent_encode};
use serde_json::{Map, Value, json};
use text::clip;

use crate::spec::catalog::{Catalog, ScenarioCard};
use crate::spec::parse::hints::did_you_mean;
use crate::spec::parse::implied_scenario;
use crate::spec::retry::Retry;
use crate::spec::schedule::Schedule;
use crate::spec::{Engines, FaultKind, FieldError, FieldErrors, InjectedFault, Pace, SEED_DEFAULT, Spec};

/// The bytes that are percent-encoded. Slashes, commas and colons are allowed in a query, and keep choices readable.
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC
    .remove(b'-')
    .remove(b'_')
    .remove(b'.')
    .remove(b'~')
    .remove(b'/')
    .remove(b',')
    .remove(b':');

/// A spec as key and value pairs, not yet percent-encoded. Defaults are left out, and so is the lab, which is in the
/// path.
pub fn pairs(spec: &Spec, catalog: &Catalog) -> Vec<(String, String)> {
    let mut pairs =
        vec![("scenario".to_owned(), spec.scenario.clone()), ("strategy".into(), spec.strategy.clone())];
    let mut push = |key: String, value: String, default: String| {
        if value != default {
            pairs.push((key, value));
        }
    };
    for setting in catalog.scenario(&spec.lab, &spec.scenario).map_or(&[][..], |card| &card.settings) {
        push(
            setting.name.clone(),
            setting.written(spec.setting(&setting.name)),
            setting.written(setting.default),
        );
    }
    let retry = Retry::default();
    push("retry.policy".into(), spec.retry.policy.name().into(), retry.policy.name().into());
    push("retry.attempts_max".into(), spec.retry.attempts_max.to_string(), retry.attempts_max.to_string());
    push("retry.base_ms".into(), spec.retry.base_ms.to_string(), retry.base_ms.to_string());
    for kind in InjectedFault::KINDS {
        push(kind.into(), places(spec, kind).join(","), String::new());
    }
    let engines = Engines::default();
    push("engine.store".into(), spec.engine.store.clone(), engines.store);
    push("engine.broker".into(), spec.engine.broker.clone(), engines.broker);
    push("engine.locks".into(), spec.engine.locks.clone(), engines.locks);
    push("schedule".into(), spec.schedule.kind().into(), Schedule::default().kind().into());
    let choices: Vec<String> = spec.schedule.choices().iter().map(ToString::to_string).collect();
    // A recorded schedule needs its list of choices even when that is empty.
    let none = if matches!(spec.schedule, Schedule::Recorded { .. }) { "none" } else { "" };
    push("choices".into(), choices.join(","), none.into());
    push("pace".into(), spec.pace.name().into(), Pace::default().name().into());
    push("seed".into(), spec.seed.to_string(), SEED_DEFAULT.to_string());
    pairs
}

/// Pairs as a query string, percent-encoded.
pub fn encode(pairs: &[(String, String)]) -> String {
    let mut out = String::new();
    for (key, value) in pairs {
        out.push(if out.is_empty() { '?' } else { '&' });
        out.extend(utf8_percent_encode(key, ESCAPED));
        out.push('=');
        out.extend(utf8_percent_encode(value, ESCAPED));
    }
    out
}

/// The address of the workbench that would run a spec. Opening it starts nothing.
pub fn workbench_address(spec: &Spec, catalog: &Catalog) -> String {
    format!("/labs/{}{}", spec.lab, encode(&pairs(spec, catalog)))
}

/// The address that compares these strategies on the workload of a spec. All of them must get the same schedule, so a
/// live schedule becomes a seeded one, and a manual one replays its choices. If the spec partitions a node of the lock
/// service, the strategies that use leases are compared instead.
pub fn compare_address(spec: &Spec, strategies: &[&str], catalog: &Catalog) -> String {
    let mut spec = spec.clone();
    spec.schedule = match spec.schedule {
        Schedule::Manual { choices } if !choices.is_empty() => Schedule::Recorded { choices },
        Schedule::Manual { .. } | Schedule::Live => Schedule::Seeded,
        scheduled => scheduled,
    };
    let mut strategies = strategies.to_vec();
    if spec.faults.iter().any(|fault| fault.kind == FaultKind::CutNode) {
        let with_leases = catalog.strategies_of(&spec.scenario).filter(|card| card.leases);
        strategies = with_leases.map(|card| card.name.as_str()).collect();
    }
    let mut all = vec![("lab".to_owned(), spec.lab.clone())];
    all.extend(pairs(&spec, catalog));
    all.retain(|(key, _)| key != "strategy" && key != "pace");
    all.push(("strategies".to_owned(), strategies.join(",")));
    format!("/compare{}", encode(&all))
}

/// Reads a spec back from pairs (already percent-decoded). Keys in `ignored` belong to the page, not to the spec.
///
/// # Errors
/// As [`Spec::read`]. An unknown key is reported as a field of `workload`.
pub fn read(
    lab: &str,
    pairs: &[(String, String)],
    ignored: &[&str],
    catalog: &Catalog,
) -> Result<Spec, FieldErrors> {
    let mut root = Map::new();
    root.insert("lab".into(), lab.into());
    let pairs = pairs.iter().filter(|(key, _)| !ignored.contains(&key.as_str())).cloned();
    let pairs = normalize(lab, pairs.collect(), catalog);
    for (key, value) in &pairs {
        place(&mut root, key, value);
    }
    let kinds: Vec<String> =
        root.get("hardships").and_then(Value::as_array).into_iter().flatten().map(kind_of).collect();
    let scenario = pairs.iter().find(|(key, _)| key == "scenario").map(|(_, name)| name.clone());
    let is_match =
        |card: &&ScenarioCard| card.lab == lab && scenario.as_ref().is_none_or(|name| card.name == *name);
    let card = catalog.scenarios.iter().find(is_match);
    let reword = |error: FieldError| reword_by_kind(reword_for_address(error, card), &kinds);
    Spec::read(&Value::Object(root), catalog)
        .map_err(|FieldErrors(errors)| FieldErrors(errors.into_iter().map(reword).collect()))
}

/// Rewrites pairs in the spelling that [`pairs`] uses: lower case, faults by kind, and the scenario that the strategy implies.
pub fn normalize(lab: &str, pairs: Vec<(String, String)>, catalog: &Catalog) -> Vec<(String, String)> {
    let mut normal: Vec<(String, String)> = Vec::new();
    for (mut key, mut value) in pairs {
        key.make_ascii_lowercase();
        if key != "choices" {
            value.make_ascii_lowercase();
        }
        if key != "faults" && key != "hardships" {
            normal.push((key, value));
            continue;
        }
        for fault in value.split(',').map(str::trim).filter(|fault| !fault.is_empty()) {
            let Some((kind, at)) =
                fault.split_once(':').filter(|(kind, _)| InjectedFault::KINDS.contains(kind))
            else {
                // It stays under its key, where `read` reports it.
                normal.push(("faults".to_owned(), fault.to_owned()));
                break;
            };
            match normal.iter_mut().find(|(key, list)| key == kind && list.parse::<u64>().is_err()) {
                Some((_, list)) => list.extend([",", at]),
                None => normal.push((kind.to_owned(), at.to_owned())),
            }
        }
    }
    let given = |name: &str| normal.iter().rfind(|(key, _)| key == name).map(|(_, value)| value.as_str());
    let implied = implied_scenario(Some(lab), None, given("strategy"), catalog);
    let default = catalog.scenarios.iter().find(|card| card.lab == lab).map(|card| &card.name);
    if let Some(card) = implied.filter(|card| given("scenario").is_none() && Some(&card.name) != default) {
        normal.insert(0, ("scenario".to_owned(), card.name.clone()));
    }
    normal
}

/// The keys that every address of a workbench may have.
const KEYS: [&str; 13] = [
    "scenario",
    "strategy",
    "schedule",
    "choices",
    "pace",
    "seed",
    "engine.store",
    "engine.broker",
    "engine.locks",
    "retry.policy",
    "retry.attempts_max",
    "retry.base_ms",
    "faults",
];

/// Rewords the error for an unknown workload field: in an address, settings stand beside all other keys.
fn reword_for_address(error: FieldError, card: Option<&ScenarioCard>) -> FieldError {
    let unknown = format!("{} is not a known field. ", error.field);
    let Some((key, hint)) = error.field.strip_prefix("workload.").zip(error.message.strip_prefix(&unknown))
    else {
        return error;
    };
    let kinds = card.into_iter().flat_map(|card| &card.faults);
    let settings = card.into_iter().flat_map(|card| &card.settings).map(|setting| &setting.name);
    let known: Vec<&str> = KEYS.into_iter().chain(kinds.chain(settings).map(String::as_str)).collect();
    let message = if key == "faults" {
        "faults must be a list of kind:place, such as crash:buyer-1/write#1.".to_owned()
    } else {
        let other_scenario = hint.starts_with("It is a setting of").then(|| hint.to_owned());
        let hint = other_scenario.or_else(|| did_you_mean(key, &known));
        let hint = hint.unwrap_or_else(|| format!("The keys are {}.", known.join(", ")));
        format!("{} is not a known key here. {hint}", clip(key))
    };
    FieldError { field: error.field, message }
}

fn kind_of(fault: &Value) -> String {
    fault.get("kind").and_then(Value::as_str).unwrap_or_default().to_owned()
}

/// Rewords an error about `hardships[n]` to name the address's key for that kind of fault.
fn reword_by_kind(error: FieldError, kinds: &[String]) -> FieldError {
    let Some((number, _)) = error.field.strip_prefix("hardships[").and_then(|rest| rest.split_once(']'))
    else {
        return error;
    };
    let Some(kind) = number.parse::<usize>().ok().and_then(|number| kinds.get(number)) else { return error };
    let unknown = format!("{}.kind is {kind:?}", error.field.trim_end_matches(".kind"));
    let message = match error.message.strip_prefix(&unknown) {
        Some(rest) => {
            format!(
                "{kind} does not exist in this scenario{}",
                rest.trim_start_matches(", which is not known here")
            )
        }
        None => error.message.replace(&error.field, kind),
    };
    FieldError { field: kind.clone(), message }
}

/// The places of the faults of this kind, in the spec's order.
pub fn places(spec: &Spec, kind: &str) -> Vec<String> {
    let of_kind = spec.faults.iter().filter(|fault| fault.name() == kind);
    of_kind.map(InjectedFault::place).collect()
}

fn place(root: &mut Map<String, Value>, key: &str, value: &str) {
    match key.split_once('.') {
        Some((group @ ("retry" | "engine"), field)) => nest(root, group, field, scalar(field, value)),
        _ => match key {
            "scenario" | "strategy" | "pace" => {
                root.insert(key.into(), value.into());
            }
            "seed" | "version" => {
                root.insert(key.into(), number(value));
            }
            "schedule" => nest(root, "schedule", "kind", value.into()),
            // A setting may have the name of a kind of fault. Its value is a number.
            kind if InjectedFault::KINDS.contains(&kind) && value.parse::<u64>().is_err() => {
                let places = value.split(',').filter(|place| !place.is_empty());
                let faults = places.map(|at| json!({ "kind": kind, "at": at }));
                if let Some(list) = root.entry("hardships").or_insert_with(|| json!([])).as_array_mut() {
                    list.extend(faults);
                }
            }
            "choices" => {
                let choices: Vec<&str> = value.split(',').filter(|choice| !choice.is_empty()).collect();
                nest(root, "schedule", "choices", json!(choices));
            }
            setting => nest(root, "workload", setting, number(value)),
        },
    }
}

fn nest(root: &mut Map<String, Value>, group: &str, field: &str, value: Value) {
    let group = root.entry(group.to_owned()).or_insert_with(|| json!({}));
    if let Some(map) = group.as_object_mut() {
        map.insert(field.to_owned(), value);
    }
}

fn scalar(field: &str, value: &str) -> Value {
    if matches!(field, "attempts_max" | "base_ms") { number(value) } else { value.into() }
}

/// A number if the text is one, else the text, so that the error can show it.
fn number(text: &str) -> Value {
    text.parse::<u64>().map_or_else(|_| text.into(), Value::from)
}
