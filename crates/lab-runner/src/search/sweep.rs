//! Runs a sweep as consecutive live runs, so that none disturbs another's measurement.

use model::search::sweep::{self, SweepPoint, VALUES};
use model::spec::{FieldError, FieldErrors, Spec};

use crate::runs::LabRunner;
use crate::search::matrix::MatrixError;

/// A run that is shorter than this is repeated, up to `RUNS_MAX` times, because one stall of the machine would halve
/// its rate.
const STEADY_US: u64 = 150_000;
const RUNS_MAX: usize = 3;

impl LabRunner {
    /// Runs a spec under rising contention, and returns the requests completed per second. The runs are not stored.
    /// Dropping the future cancels them.
    ///
    /// # Errors
    /// When the scenario has no setting for the number of concurrent workers, and as [`LabRunner::start`].
    pub async fn sweep(&self, spec: &Spec) -> Result<Vec<SweepPoint>, MatrixError> {
        let catalog = self.catalog();
        let card = catalog.scenario(&spec.lab, &spec.scenario);
        let at = |value| card.and_then(|card| sweep::at(spec, card, value));
        let mut points = Vec::new();
        for value in VALUES {
            let Some(spec) = at(value) else { return Err(unfit(&spec.scenario)) };
            let mut runs = Vec::new();
            while runs.len() < RUNS_MAX {
                let verdict = model::checks::judge(&self.run_headless(spec.clone(), |_| ()).await?);
                runs.push(SweepPoint::of(value, &verdict));
                if runs.len() == 1 && verdict.metrics.elapsed_us > STEADY_US {
                    break;
                }
            }
            points.extend(SweepPoint::middle(runs));
        }
        Ok(points)
    }
}

fn unfit(scenario: &str) -> MatrixError {
    let message = format!(
        "scenario is {scenario:?}, which has no setting for the number of concurrent workers; use stock or order-status."
    );
    MatrixError::Unfit(FieldErrors(vec![FieldError { field: "scenario".into(), message }]))
}
