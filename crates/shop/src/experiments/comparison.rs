//! Runs a shop's comparisons, each row in a scratch shop of its own, and keeps their results.

mod admission;
mod scratch_shop;
mod workload;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use lab_runner::runs::Priority;
use model::shop::comparison::{Comparison, KEPT, Plan};
use model::shop::{Engines, WRITERS};
use parking_lot::Mutex;
use tokio::time::{Instant, timeout_at};
use tokio_util::sync::CancellationToken;

use self::scratch_shop::ScratchShop;
use crate::instance::resources::{SERVICE_CONNECTIONS, Site};
use crate::state::error::ShopError;

pub(crate) use self::admission::Admission;

/// The time limit of a comparison. Without one, its orders would wait forever for a database that is down.
const COMPARISON_MAX: Duration = Duration::from_secs(240);

/// One shop's newest comparisons, oldest first.
#[derive(Default)]
pub(crate) struct Comparisons(Mutex<VecDeque<RunningComparison>>);

/// The handle of a comparison that was started.
#[derive(Clone)]
pub struct RunningComparison {
    comparison: Arc<Mutex<Comparison>>,
    /// A child of the token with which the teacher's comparison ends this one.
    cancelled: CancellationToken,
}

impl RunningComparison {
    /// The comparison, as far as it has come.
    pub fn report(&self) -> Comparison {
        self.comparison.lock().clone()
    }

    pub(crate) fn cancel(&self) {
        self.cancelled.cancel();
    }
}

/// How a comparison ends when nothing fails.
enum Ending {
    AllRowsMeasured,
    Cancelled,
}

/// The settings that a comparison takes from its server, its shop and its caller.
pub(crate) struct Job {
    pub site: Site,
    pub admission: Arc<Admission>,
    pub engines: Engines,
    pub owner_stopped: CancellationToken,
    pub rank: Priority,
    pub plan: Plan,
}

impl Comparisons {
    pub(crate) fn get(&self, id: u64) -> Option<RunningComparison> {
        self.0.lock().iter().find(|kept| kept.comparison.lock().id == id).cloned()
    }

    pub(crate) fn running(&self) -> Option<RunningComparison> {
        self.0.lock().back().filter(|newest| !newest.comparison.lock().finished).cloned()
    }

    /// Starts a comparison in the background, and keeps it.
    pub(crate) fn start(&self, job: Job) -> Result<Comparison, ShopError> {
        let mut kept = self.0.lock();
        let last_id = kept.back().map_or(0, |newest| newest.report().id);
        let running = job.start(last_id + 1)?;
        if kept.len() >= KEPT {
            kept.pop_front();
        }
        kept.push_back(running.clone());
        Ok(running.report())
    }
}

impl Job {
    /// Starts the comparison in the background, unless another one runs on the server.
    pub(crate) fn start(self, id: u64) -> Result<RunningComparison, ShopError> {
        let ended = self.owner_stopped.child_token();
        self.admission.admit(self.rank, ended.clone())?;
        let comparison = Comparison {
            id,
            plan: self.plan.clone(),
            store: self.engines.store.clone(),
            connections: SERVICE_CONNECTIONS,
            writers: WRITERS.into(),
            ..Comparison::default()
        };
        let running = RunningComparison {
            comparison: Arc::new(Mutex::new(comparison)),
            cancelled: ended.child_token(),
        };
        let RunningComparison { comparison, cancelled } = running.clone();
        tokio::spawn(async move {
            let place = ended.drop_guard_ref();
            let error = match self.run(&comparison, &cancelled).await {
                Ok(Ending::AllRowsMeasured) => None,
                Ok(Ending::Cancelled) => Some(self.why_cut_short(&ended)),
                Err(error) => Some(error.to_string()),
            };
            // The place is freed first, so that a caller who sees the end can start the next comparison at once.
            drop(place);
            comparison.lock().finish(error);
        });
        Ok(running)
    }

    /// Measures all rows, unless it is cancelled first. However that ends, no scratch shop is left.
    async fn run(
        &self,
        comparison: &Mutex<Comparison>,
        cancelled: &CancellationToken,
    ) -> Result<Ending, ShopError> {
        let Some(_engines) = cancelled.run_until_cancelled(self.admission.engines()).await else {
            return Ok(Ending::Cancelled);
        };
        let deadline = Instant::now() + COMPARISON_MAX;
        for (index, (value, products)) in self.plan.rows().into_iter().enumerate() {
            let shop = ScratchShop::open(&self.site, &self.engines, self.plan.of_row(&value)).await?;
            let show = |row| {
                let rows = &mut comparison.lock().rows;
                rows.truncate(index);
                rows.push(row);
            };
            let measuring = timeout_at(deadline, shop.measure(value, products, show));
            let measured = cancelled.run_until_cancelled(measuring).await;
            shop.close().await;
            let Some(measured) = measured else { return Ok(Ending::Cancelled) };
            let Ok(measured) = measured else {
                return Err(ShopError::Unavailable(format!(
                    "The comparison did not end within {} s. An engine may be down, or the values too slow.",
                    COMPARISON_MAX.as_secs()
                )));
            };
            let was_punctual = measured?;
            comparison.lock().overloaded |= !was_punctual;
        }
        Ok(Ending::AllRowsMeasured)
    }

    fn why_cut_short(&self, ended: &CancellationToken) -> String {
        if self.owner_stopped.is_cancelled() {
            ShopError::Stopped.to_string()
        } else if ended.is_cancelled() {
            "The teacher's comparison has ended this one; try again in half a minute.".into()
        } else {
            "The comparison was cancelled.".into()
        }
    }
}
