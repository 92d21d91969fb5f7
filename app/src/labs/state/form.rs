//! Holds the form's state: the draft, its validation errors and the server's response.

use leptos::prelude::*;
use model::spec::catalog::Setting;
use model::spec::{FieldError, FieldErrors, InjectedFault, RAFT, Spec};

use crate::labs::state::CatalogHandle;
use crate::labs::state::draft::{Draft, key_of};

/// The state that all fields of a form share. Copies refer to the same form.
#[derive(Debug, Clone, Copy)]
pub struct Form {
    /// The catalog.
    pub catalog: CatalogHandle,
    /// The values as typed.
    pub draft: RwSignal<Draft>,
    /// The parsed spec, or its errors.
    pub spec: Memo<Result<Spec, FieldErrors>>,
    /// The errors from the URL or from the server's response. Each is removed when its field changes.
    pub told: RwSignal<Vec<FieldError>>,
}

impl Form {
    /// Creates a form from a draft and the errors that were found in the URL.
    pub fn new(catalog: CatalogHandle, draft: Draft, told: Vec<FieldError>) -> Self {
        let draft = RwSignal::new(draft);
        let spec = Memo::new(move |_| draft.with(|draft| catalog.with_value(|catalog| draft.spec(catalog))));
        Self { catalog, draft, spec, told: RwSignal::new(told) }
    }

    /// The lab (tracked).
    pub fn lab(&self) -> String {
        self.draft.with(|draft| draft.lab().to_owned())
    }

    /// Returns a field's text (tracked).
    pub fn value(&self, key: &str) -> String {
        self.draft.with(|draft| self.catalog.with_value(|catalog| draft.get(key, catalog)))
    }

    /// Sets a field.
    pub fn set(&self, key: &str, value: &str) {
        self.told.update(|told| told.retain(|fault| key_of(fault) != key));
        self.draft.update(|draft| draft.set(key, value));
        if key == "strategy" {
            self.fit_settings_to_strategy();
        }
    }

    /// Changes a parameter that does not suit the chosen strategy to a value that does.
    fn fit_settings_to_strategy(&self) {
        let Ok(spec) = self.spec.get_untracked() else { return };
        let way_out = self.catalog.with_value(|catalog| {
            catalog.way_out(&spec).map(|(setting, value)| (setting.name.clone(), setting.written(value)))
        });
        if let Some((setting, value)) = way_out {
            self.draft.update(|draft| draft.set(&setting, &value));
        }
    }

    /// Returns all errors of the form (tracked).
    pub fn faults(&self) -> Vec<FieldError> {
        let mut faults = self.told.get();
        if let Err(FieldErrors(more)) = self.spec.get() {
            faults.extend(more);
        }
        faults
    }

    /// Whether the chosen strategy retries after a conflict (tracked).
    pub fn retries(&self) -> bool {
        let (scenario, strategy) = (self.value("scenario"), self.value("strategy"));
        self.catalog
            .with_value(|catalog| catalog.strategy(&scenario, &strategy).is_some_and(|card| card.retries))
    }

    /// Whether the chosen strategy uses a lock service (tracked).
    pub fn takes_leases(&self) -> bool {
        let (scenario, strategy) = (self.value("scenario"), self.value("strategy"));
        self.catalog
            .with_value(|catalog| catalog.strategy(&scenario, &strategy).is_some_and(|card| card.leases))
    }

    /// Whether messages go through a broker in the chosen scenario (tracked).
    pub fn sends_messages(&self) -> bool {
        let scenario = self.value("scenario");
        self.catalog
            .with_value(|catalog| catalog.scenarios.iter().any(|card| card.name == scenario && card.messages))
    }

    /// Whether this kind of fault can be injected in the chosen scenario (tracked).
    pub fn may_meet(&self, fault: &str) -> bool {
        if fault == "cut-node" && !(self.takes_leases() && self.value("engine.locks") == RAFT) {
            return false;
        }
        !self.strikes_at(fault).is_empty()
    }

    /// An example of a step at which this kind of fault can be injected; empty if there is none (tracked).
    pub fn strikes_at(&self, fault: &str) -> String {
        let scenario = self.value("scenario");
        self.catalog.with_value(|catalog| {
            let card = catalog.scenarios.iter().find(|card| card.name == scenario);
            card.and_then(|card| card.strikes.get(fault)).cloned().unwrap_or_default()
        })
    }

    /// The scenario's parameters that affect the chosen strategy (tracked).
    pub fn settings(&self) -> Vec<Setting> {
        let (scenario, strategy) = (self.value("scenario"), self.value("strategy"));
        self.catalog.with_value(|catalog| {
            let unused = catalog.strategy(&scenario, &strategy).map_or(&[][..], |card| &card.unused);
            let card = catalog.scenarios.iter().find(|card| card.name == scenario);
            let mut settings = card.map(|card| card.settings.clone()).unwrap_or_default();
            settings.retain(|setting| !unused.contains(&setting.name));
            settings
        })
    }

    /// Whether the form has a field with this key (tracked). Errors of other fields are shown above the form.
    pub fn shows(&self, key: &str) -> bool {
        match key {
            "scenario" | "strategy" | "schedule" | "pace" | "seed" | "engine.store" => true,
            "engine.broker" => self.sends_messages(),
            "engine.locks" => self.takes_leases(),
            "choices" => self.draft.with(Draft::lists_choices),
            kind if InjectedFault::KINDS.contains(&kind) && self.may_meet(kind) => true,
            "retry.policy" | "retry.attempts_max" | "retry.base_ms" => self.retries(),
            setting => self.settings().iter().any(|other| other.name == setting),
        }
    }

    /// Returns the errors of one field (tracked).
    pub fn faults_of(&self, key: &str) -> Vec<FieldError> {
        self.faults().into_iter().filter(|fault| key_of(fault) == key).collect()
    }
}
