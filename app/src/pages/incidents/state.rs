//! Holds the case that a learner works on, and the fixes that they have tried.

use lab::shop::incidents::{Attempt, CASE_KEY, Case, CaseFile, Choice, Incident, Solution};
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::solved_key;
use crate::client::incidents;
use crate::client::transport::Failure;
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::effect;
use crate::state::address::{self, Pairs};
use crate::state::draft::encode;

/// The state of the fix that was deployed last.
#[derive(Clone)]
pub enum Deployment {
    Running,
    Graded(&'static Choice, Box<Attempt>),
    /// The run failed, which says nothing about the fix.
    Failed(Failure),
}

/// A learner's work on one case.
#[derive(Clone, Copy)]
pub struct Investigation {
    pub incident: &'static Incident,
    /// The ticket and the rows; `None` while they load.
    pub file: RwSignal<Option<Result<CaseFile, Failure>>>,
    pub latest: RwSignal<Option<Deployment>>,
    /// The solution stays while the learner tries the other fixes.
    pub solution: RwSignal<Option<Solution>>,
    index: RwSignal<usize>,
    /// Each fix that was graded, by its name, and whether it helped.
    grades: RwSignal<Vec<(&'static str, bool)>>,
    query: StoredValue<Pairs>,
}

impl Investigation {
    /// Loads a case in the browser. Without an index it draws one, and puts that into the address for a reload.
    pub fn start(incident: &'static Incident, index: Option<usize>) -> Self {
        let page = Self {
            incident,
            file: RwSignal::new(None),
            latest: RwSignal::new(None),
            solution: RwSignal::new(None),
            index: RwSignal::new(index.unwrap_or(0)),
            grades: RwSignal::new(Vec::new()),
            query: StoredValue::new(address::query()),
        };
        effect(move || {
            if index.is_none() {
                let drawn = usize::try_from(browser::random_seed()).unwrap_or(0) % incident.cases.len();
                page.index.set(drawn);
                browser::replace_address(&[browser::path(), page.query_of(drawn)].concat());
            }
            page.load();
        });
        page
    }

    pub fn load(self) {
        self.file.set(None);
        spawn_local(async move {
            self.file.try_set(Some(incidents::open(self.incident, self.index.get_untracked()).await));
        });
    }

    pub fn case(self) -> &'static Case {
        &self.incident.cases[self.index.get_untracked()]
    }

    /// The address of the incident's next case.
    pub fn another_case(self) -> String {
        [self.incident.address(), self.query_of((self.index.get() + 1) % self.incident.cases.len())].concat()
    }

    pub fn is_deploying(self) -> bool {
        self.latest.with(|latest| matches!(latest, Some(Deployment::Running)))
    }

    /// Whether a fix has helped; `None` until it is graded.
    pub fn grade(self, choice: &Choice) -> Option<bool> {
        self.grades
            .with(|grades| grades.iter().find(|(name, _)| *name == choice.name).map(|(_, helped)| *helped))
    }

    /// Has a fix graded, unless one is being graded.
    pub fn deploy(self, choice: &'static Choice) {
        if untrack(|| self.is_deploying()) {
            return;
        }
        self.latest.set(Some(Deployment::Running));
        spawn_local(async move {
            match incidents::deploy(self.incident, self.index.get_untracked(), choice).await {
                Ok(attempt) => self.record(choice, attempt),
                Err(failure) => self.latest.set(Some(Deployment::Failed(failure))),
            }
        });
    }

    fn record(self, choice: &'static Choice, attempt: Attempt) {
        let has_helped = attempt.solution.is_some();
        self.grades.update(|grades| {
            grades.retain(|(name, _)| *name != choice.name);
            grades.push((choice.name, has_helped));
        });
        if has_helped {
            browser::remember(StoredList::Solved, &solved_key(self.incident.name));
            self.solution.set(attempt.solution.clone());
        }
        self.latest.set(Some(Deployment::Graded(choice, Box::new(attempt))));
    }

    /// The page's query, with the case at this index.
    fn query_of(self, index: usize) -> String {
        let mut pairs = self.query.get_value();
        pairs.retain(|(key, _)| key != CASE_KEY);
        pairs.push((CASE_KEY.to_owned(), (index + 1).to_string()));
        encode(&pairs)
    }
}
