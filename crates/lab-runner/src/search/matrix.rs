//! Runs the crash matrix: one run without faults lists the steps, then one run crashes before each.

use futures::stream;
use futures::{StreamExt, TryStreamExt};
use model::journal::event::Entry;
use model::search::matrix::{self, CrashResult};
use model::spec::{FieldError, FieldErrors, INJECTED_FAULTS_MAX, Pace, Selector, Spec};
use tokio_util::sync::CancellationToken;

use crate::StartError;
use crate::runs::LabRunner;

/// The most runs of one matrix in progress at once.
const AT_ONCE: usize = 4;

/// The reason why a matrix or an exploration failed.
#[derive(Debug, thiserror::Error)]
pub enum MatrixError {
    /// The spec is not suitable for it.
    #[error("{0}")]
    Unfit(FieldErrors),
    /// One of its runs was not started.
    #[error(transparent)]
    Start(#[from] StartError),
}

impl MatrixError {
    fn unfit(field: &str, message: String) -> Self {
        Self::Unfit(FieldErrors(vec![FieldError { field: field.into(), message }]))
    }
}

impl LabRunner {
    /// Crashes once before every step of a spec's run, or of one actor in it, and returns each result. The runs are
    /// not stored. Dropping the future cancels them.
    ///
    /// # Errors
    /// When the scenario has no crashes, when that actor has no step or there are more than `points_max`, and as
    /// [`LabRunner::start`].
    pub async fn matrix(
        &self,
        spec: &Spec,
        actor: Option<&str>,
        points_max: usize,
    ) -> Result<Vec<CrashResult>, MatrixError> {
        let baseline = self.baseline_spec(spec)?;
        let crash_points = self.crash_points(&baseline, actor, points_max).await?;
        let crashes = crash_points.into_iter().map(|at| self.crash(matrix::with_crash(&baseline, &at), at));
        Ok(stream::iter(crashes).buffered(AT_ONCE).try_collect().await?)
    }

    /// Returns the crash points of a run without crashes. The run is cancelled as soon as it has too many, because it
    /// could take minutes.
    async fn crash_points(
        &self,
        baseline: &Spec,
        actor: Option<&str>,
        points_max: usize,
    ) -> Result<Vec<Selector>, MatrixError> {
        let is_too_long = CancellationToken::new();
        let mut places = matrix::CrashPointCollector::of(actor);
        let see = |entry: &Entry| {
            places.see(entry);
            if places.found().len() > points_max {
                is_too_long.cancel();
            }
        };
        tokio::select! {
            biased;
            () = is_too_long.cancelled() => return Err(too_many(points_max)),
            ended = self.run_headless(baseline.clone(), see) => drop(ended?),
        }
        match places.found() {
            [] => Err(none_of(actor)),
            found if found.len() > points_max => Err(too_many(points_max)),
            found => Ok(found.to_vec()),
        }
    }

    async fn crash(&self, spec: Spec, at: Selector) -> Result<CrashResult, StartError> {
        let entries: Vec<Entry> = self.run_headless(spec.clone(), |_| ()).await?;
        Ok(CrashResult::of(&at, spec, &model::checks::judge(&entries)))
    }

    fn baseline_spec(&self, spec: &Spec) -> Result<Spec, MatrixError> {
        let calm = Spec { pace: Pace::Instant, ..matrix::without_crashes(spec) };
        let catalog = self.catalog();
        let card = catalog.scenario(&calm.lab, &calm.scenario);
        if !card.is_some_and(|card| card.may_crash()) {
            let message = format!(
                "scenario is {:?}, which has no crashes, so it has no matrix; {} have one.",
                calm.scenario,
                with_crashes(&catalog)
            );
            return Err(MatrixError::unfit("scenario", message));
        }
        if calm.faults.len() >= INJECTED_FAULTS_MAX {
            let message = format!(
                "hardships has {INJECTED_FAULTS_MAX} faults, which is the limit, so no crash can be added; remove one."
            );
            return Err(MatrixError::unfit("hardships", message));
        }
        Ok(calm)
    }
}

fn with_crashes(catalog: &model::spec::catalog::Catalog) -> String {
    let crash = |card: &&model::spec::catalog::ScenarioCard| card.may_crash();
    let names: Vec<&str> = catalog.scenarios.iter().filter(crash).map(|card| card.name.as_str()).collect();
    names.join(", ")
}

fn none_of(actor: Option<&str>) -> MatrixError {
    let who = actor.map_or_else(|| "any actor".to_owned(), |actor| format!("\"{actor}\""));
    MatrixError::unfit("actor", format!("There is no step of {who} in this run, so no crash point."))
}

fn too_many(points_max: usize) -> MatrixError {
    let message = format!(
        "The run has too many steps: a matrix crashes before each of at most {points_max}; make the workload smaller."
    );
    MatrixError::unfit("workload", message)
}
