//! Holds the form's raw text under the URL's query keys, before it is a valid spec.
//!
//! A spec cannot hold an invalid value, so the form edits a draft. The draft is parsed by the same code as on the server,
//! so the fields show the server's error messages.

use model::spec::catalog::Catalog;
use model::spec::query;
use model::spec::retry::Retry;
use model::spec::schedule::Schedule;
use model::spec::{Engines, FieldError, FieldErrors, InjectedFault, Pace, SEED_DEFAULT, Spec};

use crate::learn::path::PATH_KEY;
pub use crate::platform::browser::PRESENTED;
use crate::routes::address::{DETAIL_KEY, PICKED_KEY, PICTURE_KEY, PRESENT_KEY, SECTION_KEY, SHOWN_KEY};

/// Keys in the query that belong to the page, not to the spec.
pub const PAGE_KEYS: [&str; 12] = [
    RUN_KEY,
    START_KEY,
    PRESENT_KEY,
    SHOWN_KEY,
    PICKED_KEY,
    PICTURE_KEY,
    "lab",
    "strategies",
    "runs",
    CHALLENGE_KEY,
    SECTION_KEY,
    DETAIL_KEY,
];

/// The key of the id of the run that a workbench shows.
pub const RUN_KEY: &str = "run";
/// Sent by a form that is submitted before hydration; the run then starts as soon as the page is hydrated.
pub const START_KEY: &str = "start";
/// Names a challenge in a lab's address. The server redirects to that challenge's page.
pub const CHALLENGE_KEY: &str = "challenge";
/// The key of the symptom that led to a workbench. Like the page keys, it is not part of the spec.
pub(crate) const SYMPTOM_KEY: &str = "symptom";
/// Names the subject whose strip a page shows. It is not part of a spec either.
pub(crate) const SUBJECT_KEY: &str = "subject";

/// The most rounds in which invalid values are removed from a query before all of it is discarded. Removing one value
/// can make another invalid.
const REPAIRS_MAX: usize = 4;

/// The form's values as text, which may be invalid.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Draft {
    lab: String,
    pairs: Vec<(String, String)>,
}

impl Draft {
    /// Returns the lab's name.
    pub fn lab(&self) -> &str {
        &self.lab
    }

    /// The draft of a valid spec.
    pub fn of(spec: &Spec, catalog: &Catalog) -> Self {
        Self { lab: spec.lab.clone(), pairs: query::pairs(spec, catalog) }
    }

    /// The settings of a messaging lab whose address has none: the faults, or else the interleaving, that break its first
    /// strategy. The first run then shows what the lab is about.
    pub fn opening(lab: &str, catalog: &Catalog) -> Vec<(String, String)> {
        let scenario = catalog.scenarios.iter().find(|card| card.lab == lab && card.messages);
        let Some(example) = scenario.map(|card| &card.example) else { return Vec::new() };
        let has_faults = !example.faults.is_empty();
        let is_included = |(key, _): &(String, String)| match has_faults {
            true => InjectedFault::KINDS.contains(&key.as_str()),
            false => matches!(key.as_str(), "schedule" | "choices"),
        };
        // After a crash the other actors wait, for seconds at the slowest speed. Virtual time skips the wait.
        let seeded = has_faults.then(|| ("schedule".to_owned(), "seeded".to_owned()));
        query::pairs(example, catalog).into_iter().filter(is_included).chain(seeded).collect()
    }

    /// Reads a query. An invalid value falls back to its default and is reported.
    pub fn read(lab: &str, pairs: Vec<(String, String)>, catalog: &Catalog) -> (Self, Vec<FieldError>) {
        let pairs = pairs.into_iter().filter(|(key, _)| {
            !PAGE_KEYS.contains(&key.as_str())
                && ![SYMPTOM_KEY, SUBJECT_KEY, PATH_KEY].contains(&key.as_str())
        });
        let mut draft = Self {
            lab: lab.to_owned(),
            pairs: query::normalize(lab, pairs.map(normalize_pair).collect(), catalog),
        };
        let mut errors: Vec<FieldError> = Vec::new();
        for _ in 0..REPAIRS_MAX {
            let Err(FieldErrors(faults)) = draft.spec(catalog) else {
                return (draft, errors);
            };
            draft.pairs.retain(|(key, _)| !faults.iter().any(|fault| concerns(fault, key)));
            errors.extend(faults);
        }
        (Self { lab: lab.to_owned(), pairs: Vec::new() }, errors)
    }

    /// Parses the draft into a spec, or returns all of its errors.
    ///
    /// # Errors
    /// As [`Spec::read`].
    pub fn spec(&self, catalog: &Catalog) -> Result<Spec, FieldErrors> {
        query::read(&self.lab, &self.pairs, &PAGE_KEYS, catalog)
    }

    /// Returns a field's text: the typed value, or else the default.
    pub fn get(&self, key: &str, catalog: &Catalog) -> String {
        let typed = self.pairs.iter().find(|(name, _)| name == key).map(|(_, value)| value.clone());
        typed.unwrap_or_else(|| self.default(key, catalog))
    }

    /// Sets a field. Changing the scenario or the schedule removes the values that belonged to the old one.
    pub fn set(&mut self, key: &str, value: &str) {
        let (name, value) = normalize_pair((key.to_owned(), value.to_owned()));
        self.pairs.retain(|(key, _)| *key != name);
        match name.as_str() {
            // A recorded interleaving names the actors of its own scenario.
            "scenario" => self.pairs.retain(|(key, value)| {
                key.contains('.')
                    || matches!(key.as_str(), "pace" | "seed")
                    || key == "schedule" && value != "recorded"
            }),
            "schedule" if value != "recorded" => self.pairs.retain(|(key, _)| key != "choices"),
            _ => {}
        }
        self.pairs.push((name, value));
    }

    /// Returns the query for the URL: normalized if the spec is valid, and as typed if not.
    pub fn query(&self, catalog: &Catalog) -> Vec<(String, String)> {
        self.spec(catalog).map_or_else(|_| self.pairs.clone(), |spec| query::pairs(&spec, catalog))
    }

    /// Whether the draft carries choices, so that a recorded schedule can be offered.
    pub fn is_recorded(&self) -> bool {
        self.pairs.iter().any(|(key, value)| key == "schedule" && value == "recorded")
    }

    /// Whether it lists steps: a recorded interleaving, or the steps before manual mode starts.
    pub fn lists_choices(&self) -> bool {
        let listed = self.pairs.iter().any(|(key, value)| key == "choices" && !value.is_empty());
        self.is_recorded() || listed
    }

    fn default(&self, key: &str, catalog: &Catalog) -> String {
        let (retry, engines) = (Retry::default(), Engines::default());
        let scenario = || catalog.scenarios.iter().find(|card| card.lab == self.lab);
        match key {
            "scenario" => scenario().map(|card| card.name.clone()).unwrap_or_default(),
            "strategy" => {
                let (scenario, store) = (self.get("scenario", catalog), self.get("engine.store", catalog));
                catalog.first_strategy(&scenario, &store).map(|card| card.name.clone()).unwrap_or_default()
            }
            "retry.policy" => retry.policy.name().into(),
            "retry.attempts_max" => retry.attempts_max.to_string(),
            "retry.base_ms" => retry.base_ms.to_string(),
            "engine.store" => engines.store,
            "engine.broker" => engines.broker,
            "engine.locks" => engines.locks,
            "schedule" => Schedule::default().kind().into(),
            "pace" => Pace::default().name().into(),
            "seed" => SEED_DEFAULT.to_string(),
            // A kind of fault has no default, unless a parameter has the same name.
            setting => {
                let card = catalog.scenario(&self.lab, &self.get("scenario", catalog));
                let setting = card.and_then(|card| card.settings.iter().find(|other| other.name == setting));
                setting.map(|setting| setting.written(setting.default)).unwrap_or_default()
            }
        }
    }
}

/// Returns the query key of the field that an error names.
pub(crate) fn key_of(fault: &FieldError) -> &str {
    match fault.field.as_str() {
        "schedule.kind" => "schedule",
        field if field.starts_with("schedule.choices") => "choices",
        field if field.starts_with("hardships") => "crash",
        field => field.strip_prefix("workload.").unwrap_or(field),
    }
}

/// Trims a value. A list may be typed with one item per line, but a query separates items with commas.
fn normalize_pair((key, value): (String, String)) -> (String, String) {
    let value = match key.as_str() {
        list if list == "choices" || InjectedFault::KINDS.contains(&list) => {
            let choices = value.split([',', '\n', '\r']).map(str::trim).filter(|choice| !choice.is_empty());
            choices.collect::<Vec<_>>().join(",")
        }
        _ => value.trim().to_owned(),
    };
    (key, value)
}

fn concerns(fault: &FieldError, key: &str) -> bool {
    // Invalid choices also remove the kind of schedule, because a recorded schedule without choices is invalid too.
    key_of(fault) == key || key_of(fault) == "choices" && key == "schedule"
}

#[cfg(test)]
mod tests;
