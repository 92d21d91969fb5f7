//! Runs each lab's classic failure, the tour and each challenge once, for their pages; these runs are not stored or listed.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use lab_runner::LabRunner;
use model::journal::event::Entry;
use model::shop::TourRecording;
use model::spec::catalog::Catalog;
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use model::teaching::challenge::Challenge;
use tokio::sync::OnceCell;

use super::incidents::IncidentRuns;
use super::lesson_comparison::LessonComparison;
use super::lesson_scenes::LessonScenes;

/// How long the home page waits for the tour's recording. It is then served without it.
const TOUR_WAIT_MAX: Duration = Duration::from_secs(20);
/// The time limit of a challenge's rehearsal, with its wait for the others.
const REHEARSAL_MAX: Duration = Duration::from_secs(20);

/// The real runs that the home page shows.
#[derive(Debug, Default)]
pub struct Samples {
    /// The runs that questions and labs open on.
    pub(super) recorder: super::recordings::Recorder,
    pub(super) ideas: super::recordings::Recorder<app::dashboard::ideas::IdeaRun>,
    /// By scenario.
    journals: Mutex<HashMap<String, Vec<Entry>>>,
    tour: OnceCell<TourRecording>,
    pub(super) incidents: IncidentRuns,
    pub(super) lesson_scenes: LessonScenes,
    pub(super) lesson_comparison: LessonComparison,
    /// By challenge. The lock is held during a run, so that a class which opens one challenge causes one run.
    rehearsals: tokio::sync::Mutex<HashMap<String, Vec<Entry>>>,
}

impl Samples {
    /// Runs each lab's first classic failure in turn. One that fails to start gets no diagram.
    pub async fn make(&self, lab: &LabRunner) {
        for example in examples(&lab.catalog()) {
            let scenario = example.scenario.clone();
            match lab.run_headless(example, |_| ()).await {
                Ok(entries) => {
                    self.journals.lock().unwrap_or_else(PoisonError::into_inner).insert(scenario, entries);
                }
                Err(error) => tracing::warn!(scenario, %error, "the home page has no picture"),
            }
        }
    }

    /// Returns the journal of a scenario's sample run, once it has finished.
    pub fn of(&self, scenario: &str) -> Option<Vec<Entry>> {
        self.journals.lock().unwrap_or_else(PoisonError::into_inner).get(scenario).cloned()
    }

    /// Returns the journal of a whole run of a challenge, or no entries if it cannot be made now.
    pub(crate) async fn rehearsal(&self, lab: &LabRunner, challenge: &Challenge) -> Vec<Entry> {
        let rehearse = async {
            let mut rehearsals = self.rehearsals.lock().await;
            if !rehearsals.contains_key(&challenge.name) {
                let spec =
                    Spec { schedule: Schedule::Recorded { choices: Vec::new() }, ..challenge.game_spec() };
                let entries = lab.run_headless(spec, |_| ()).await;
                let entries =
                    entries.inspect_err(|error| tracing::warn!(%error, "a challenge has no rehearsal"));
                rehearsals.insert(challenge.name.clone(), entries.ok()?);
            }
            rehearsals.get(&challenge.name).cloned()
        };
        tokio::time::timeout(REHEARSAL_MAX, rehearse).await.ok().flatten().unwrap_or_default()
    }

    /// Returns the traces of the tour. The first visitor has them recorded, so a server without one does not pay for it.
    pub(crate) async fn tour(self: &Arc<Self>, lab: &LabRunner) -> TourRecording {
        let (samples, lab) = (self.clone(), lab.clone());
        // In a task, so that a visitor who leaves does not leave the recording's shops running.
        let recording = tokio::spawn(async move {
            let record = || async {
                shop::record_tour(lab).await.unwrap_or_else(|error| {
                    tracing::warn!(%error, "the home page has no tour");
                    TourRecording::default()
                })
            };
            samples.tour.get_or_init(record).await.clone()
        });
        tokio::time::timeout(TOUR_WAIT_MAX, recording).await.ok().and_then(Result::ok).unwrap_or_default()
    }
}

/// The specs behind the home page's buttons, at instant pace.
fn examples(catalog: &Catalog) -> Vec<Spec> {
    let first = |lab: &str| catalog.scenarios.iter().find(|card| card.lab == lab);
    let cards = catalog.labs.iter().filter_map(|lab| first(&lab.name));
    cards.map(|card| Spec { pace: Pace::Instant, ..card.example.clone() }).collect()
}
