//! Runs each lab's classic failure and each challenge once, for their pages; these runs are not stored or listed.

use std::collections::HashMap;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use app::dashboard::ideas::IdeaRun;
use lab_runner::LabRunner;
use model::journal::event::Entry;
use model::spec::catalog::Catalog;
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use model::teaching::challenge::Challenge;
use tokio::time::timeout;

use super::incidents::IncidentRuns;
use super::lesson_comparison::LessonComparison;
use super::lesson_scenes::LessonScenes;
use super::recordings::Recorder;
use super::shared_runs::{IfAbandoned, SharedRuns};

/// The time limit of a challenge's rehearsal, with its wait for the others.
const REHEARSAL_MAX: Duration = Duration::from_secs(20);

/// The real runs that pages show.
#[derive(Debug, Default)]
pub struct Samples {
    /// The runs that questions and labs open on.
    pub(super) recorder: Recorder,
    /// By the id of the idea's question.
    pub(super) ideas: SharedRuns<IdeaRun>,
    /// By scenario.
    journals: Mutex<HashMap<String, Vec<Entry>>>,
    pub(super) incidents: IncidentRuns,
    pub(super) lesson_scenes: LessonScenes,
    pub(super) lesson_comparison: LessonComparison,
    /// By challenge.
    rehearsals: SharedRuns<Vec<Entry>>,
    /// Held during a rehearsal, so that only one runs at a time.
    rehearsal_turn: Arc<tokio::sync::Mutex<()>>,
}

impl Samples {
    /// Runs each lab's first classic failure in turn. One that fails to start gets no picture.
    pub async fn make(&self, lab: &LabRunner) {
        for example in examples(&lab.catalog()) {
            let scenario = example.scenario.clone();
            match lab.run_headless(example, |_| ()).await {
                Ok(entries) => {
                    self.journals.lock().unwrap_or_else(PoisonError::into_inner).insert(scenario, entries);
                }
                Err(error) => tracing::warn!(scenario, %error, "a lab has no picture"),
            }
        }
    }

    /// Returns the journal of a scenario's sample run, once it has finished.
    pub fn of(&self, scenario: &str) -> Option<Vec<Entry>> {
        self.journals.lock().unwrap_or_else(PoisonError::into_inner).get(scenario).cloned()
    }

    /// Returns the journal of a whole run of a challenge, or no entries if it cannot be made now.
    pub(crate) async fn rehearsal(&self, lab: &LabRunner, challenge: &Challenge) -> Vec<Entry> {
        let lab = lab.clone();
        let turn = Arc::clone(&self.rehearsal_turn);
        let spec = Spec { schedule: Schedule::Recorded { choices: Vec::new() }, ..challenge.game_spec() };
        let rehearse = async move {
            let _turn = turn.lock().await;
            let entries = lab.run_headless(spec, |_| ()).await.map_err(|error| error.to_string());
            entries.inspect_err(|error| tracing::warn!(%error, "a challenge has no rehearsal"))
        };
        let work = async { timeout(REHEARSAL_MAX, rehearse).await.map_err(|elapsed| elapsed.to_string())? };
        // A rehearsal that nobody waits for would only delay those of other challenges.
        let rehearsal = self.rehearsals.join_or_start(challenge.name.clone(), IfAbandoned::Cancel, work);
        rehearsal.await.unwrap_or_default()
    }
}

/// The specs behind the labs' pictures, at instant pace.
fn examples(catalog: &Catalog) -> Vec<Spec> {
    let first = |lab: &str| catalog.scenarios.iter().find(|card| card.lab == lab);
    let cards = catalog.labs.iter().filter_map(|lab| first(&lab.name));
    cards.map(|card| Spec { pace: Pace::Instant, ..card.example.clone() }).collect()
}
