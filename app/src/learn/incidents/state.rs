//! Holds the case that a learner works on, and the fixes that they have tried.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::incidents::{Attempt, CASE_KEY, Case, CaseFile, Choice, Incident, SEED_KEY, Seed, Solution};

use super::work::{CaseShop, Work};
use crate::client::incidents;
use crate::client::transport::Failure;
use crate::learn::path::{Track, progress};
use crate::platform::browser::{self, work};
use crate::platform::reactive::effect;
use crate::platform::static_site::StaticSite;
use crate::routes::address::{self, Pairs, encode};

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
    pub work: RwSignal<Work>,
    pub solution: Memo<Option<Solution>>,
    /// Whether the check and the repair may be shown. They name all victims, which a seed's learner finds first.
    pub is_revealed: Memo<bool>,
    pub index: RwSignal<usize>,
    /// `None` for the small shop, which is the only one on a static site.
    pub seed: Option<Seed>,
    pub has_server: bool,
    query: StoredValue<Pairs>,
}

impl Investigation {
    /// Loads a case in the browser. Without an index it resumes the shop that was opened last, or else draws a case,
    /// and puts that into the address for a reload.
    pub fn start(incident: &'static Incident, index: Option<usize>, seed: Option<Seed>) -> Self {
        let has_server = StaticSite::current().is_none();
        let seed = seed.filter(|_| has_server);
        let resumed = if index.is_none() { latest_shop(incident, seed) } else { None };
        let seed = match (index, resumed) {
            (Some(_), _) => seed,
            (None, Some(shop)) => shop.seed,
            (None, None) => seed.or(has_server.then_some(Seed::FIRST)),
        };
        let work = RwSignal::new(Work::default());
        let page = Self {
            incident,
            file: RwSignal::new(None),
            latest: RwSignal::new(None),
            work,
            solution: Memo::new(move |_| work.with(|work| work.solution.clone())),
            is_revealed: Memo::new(move |_| {
                seed.is_none() || work.with(|it| it.has_given_up || it.answer.is_some())
            }),
            seed,
            has_server,
            index: RwSignal::new(index.unwrap_or(0)),
            query: StoredValue::new(address::query()),
        };
        effect(move || {
            let known = index.or(resumed.map(|shop| shop.index));
            page.index.set(known.unwrap_or_else(|| draw_case(incident)));
            untrack(|| page.resume());
            if index.is_none() {
                browser::replace_address(
                    &[browser::path(), page.query_of(page.index.get_untracked(), seed)].concat(),
                );
            }
            page.load();
        });
        page
    }

    fn shop(self) -> CaseShop {
        CaseShop { index: self.index.get_untracked(), seed: self.seed }
    }

    fn resume(self) {
        self.shop().open(self.incident);
        let work: Work = work::load(&self.shop().address(self.incident)).unwrap_or_default();
        let choice = |name: &str| self.incident.choices.iter().copied().find(|choice| choice.name == name);
        let latest = work.latest.clone();
        self.latest.set(
            latest.and_then(|(name, attempt)| Some(Deployment::Graded(choice(&name)?, Box::new(attempt)))),
        );
        self.work.set(work);
    }

    /// Changes the learner's work, and stores it.
    pub fn save(self, change: impl FnOnce(&mut Work)) {
        self.work.update(change);
        self.work.with_untracked(|done| work::save(&self.shop().address(self.incident), done));
    }

    pub fn load(self) {
        self.file.set(None);
        spawn_local(async move {
            self.file
                .try_set(Some(incidents::open(self.incident, self.index.get_untracked(), self.seed).await));
        });
    }

    pub fn case(self) -> &'static Case {
        &self.incident.cases[self.index.get_untracked()]
    }

    /// The address of the incident's next case.
    pub fn another_case(self) -> String {
        self.on_next_seed((self.index.get() + 1) % self.incident.cases.len())
    }

    /// The address of the case at this index, in the next seed's shop.
    pub fn on_next_seed(self, index: usize) -> String {
        let seed = self.has_server.then(|| self.seed.map_or(Seed::FIRST, Seed::next));
        [self.incident.address(), self.query_of(index, seed)].concat()
    }

    /// Whether the page asks "Who else was hit?".
    pub fn asks_scope(self) -> bool {
        self.seed.is_some() && self.solution.with(Option::is_some)
    }

    pub fn is_deploying(self) -> bool {
        self.latest.with(|latest| matches!(latest, Some(Deployment::Running)))
    }

    /// Whether a fix has helped; `None` until it is graded.
    pub fn grade(self, choice: &Choice) -> Option<bool> {
        self.work
            .with(|work| work.grades.iter().find(|(name, _)| name == choice.name).map(|(_, helped)| *helped))
    }

    /// Has a fix graded, unless one is being graded.
    pub fn deploy(self, choice: &'static Choice) {
        if untrack(|| self.is_deploying()) {
            return;
        }
        self.latest.set(Some(Deployment::Running));
        spawn_local(async move {
            match incidents::deploy(self.incident, self.index.get_untracked(), self.seed, choice).await {
                Ok(attempt) => self.record(choice, attempt),
                Err(failure) => self.latest.set(Some(Deployment::Failed(failure))),
            }
        });
    }

    fn record(self, choice: &'static Choice, attempt: Attempt) {
        let has_helped = attempt.solution.is_some();
        self.save(|work| {
            work.grades.retain(|(name, _)| name != choice.name);
            work.grades.push((choice.name.to_owned(), has_helped));
            work.latest = Some((choice.name.to_owned(), attempt.clone()));
            if work.solution.is_none() {
                work.tries += 1;
                work.solution.clone_from(&attempt.solution);
                if has_helped {
                    progress::finish_incident(self.incident.name, work.tries);
                }
            }
        });
        self.latest.set(Some(Deployment::Graded(choice, Box::new(attempt))));
    }

    /// The page's query, with the case at this index and this seed.
    fn query_of(self, index: usize, seed: Option<Seed>) -> String {
        let mut pairs = self.query.get_value();
        pairs.retain(|(key, _)| key != CASE_KEY && key != SEED_KEY);
        pairs.push((CASE_KEY.to_owned(), (index + 1).to_string()));
        pairs.extend(seed.map(|seed| (SEED_KEY.to_owned(), seed.to_string())));
        encode(&pairs)
    }
}

/// The shop that the learner has opened last, among those with this seed if one is given.
fn latest_shop(incident: &Incident, seed: Option<Seed>) -> Option<CaseShop> {
    CaseShop::opened(incident).into_iter().find(|shop| seed.is_none() || shop.seed == seed)
}

/// Draws the index of a case whose cause the learner's track has taught.
fn draw_case(incident: &Incident) -> usize {
    let track = Track::current();
    let taught: Vec<usize> =
        (0..incident.cases.len()).filter(|index| track.teaches(incident.cases[*index].scene)).collect();
    draw(&taught).unwrap_or(0)
}

/// Picks one item at random.
pub fn draw<T: Copy>(items: &[T]) -> Option<T> {
    let number = usize::try_from(browser::random_seed()).unwrap_or(0);
    items.get(number.checked_rem(items.len())?).copied()
}
