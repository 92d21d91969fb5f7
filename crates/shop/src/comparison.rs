//! Runs a shop's comparisons of the stock's protections, and keeps their results.

mod admission;
mod tally;
mod workload;

use std::collections::VecDeque;
use std::sync::Arc;
use std::time::Duration;

use model::shop::comparison::{Comparison, KEPT};
use model::shop::{Engines, WRITERS};
use parking_lot::Mutex;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use self::workload::ScratchShop;
use super::parts::SERVICE_CONNECTIONS;
use super::{Registry, ShopError};
use lab_runner::runs::Priority;

pub(crate) use self::admission::Admission;
pub(crate) use self::workload::Workload;

/// How long the clients order for each row of a full comparison. Their last orders take up to as long again.
pub const COMPARISON_ROW_TIME: Duration = Duration::from_millis(1_500);
/// A comparison is given up after this. An order would wait for a database that is down without end.
const COMPARISON_MAX: Duration = Duration::from_secs(90);

/// One shop's newest comparisons, oldest first.
#[derive(Default)]
pub(crate) struct Comparisons(Mutex<VecDeque<RunningComparison>>);

/// The handle of a comparison that was started.
#[derive(Clone)]
pub struct RunningComparison(Arc<Mutex<Comparison>>);

impl RunningComparison {
    /// The comparison, as far as it has come.
    pub fn report(&self) -> Comparison {
        self.0.lock().clone()
    }
}

/// The settings that a comparison takes from its shop and its caller.
pub(crate) struct Plan {
    pub registry: Arc<Registry>,
    pub engines: Engines,
    pub owner_stopped: CancellationToken,
    pub rank: Priority,
    pub row_time: Duration,
}

impl Comparisons {
    pub(crate) fn get(&self, id: u64) -> Option<Comparison> {
        self.0.lock().iter().map(RunningComparison::report).find(|kept| kept.id == id)
    }

    /// Starts a comparison in the background, and keeps it.
    pub(crate) fn start(&self, plan: Plan) -> Result<Comparison, ShopError> {
        let mut kept = self.0.lock();
        let running = plan.start(kept.back().map_or(0, |newest| newest.report().id) + 1)?;
        if kept.len() >= KEPT {
            kept.pop_front();
        }
        kept.push_back(running.clone());
        Ok(running.report())
    }
}

impl Plan {
    /// Starts the comparison in the background, unless another one runs on the server.
    pub(crate) fn start(self, id: u64) -> Result<RunningComparison, ShopError> {
        let ended = self.owner_stopped.child_token();
        self.registry.comparing.admit(self.rank, ended.clone())?;
        let comparison = Comparison {
            id,
            store: self.engines.store.clone(),
            connections: SERVICE_CONNECTIONS,
            writers: WRITERS.into(),
            ..Comparison::default()
        };
        let shared = Arc::new(Mutex::new(comparison));
        let running = RunningComparison(shared.clone());
        tokio::spawn(async move {
            let outcome = self.run(&shared, &ended).await;
            shared.lock().finish(outcome.err().map(|error| error.to_string()));
        });
        Ok(running)
    }

    /// Measures all rows. However that ends, the scratch tables are dropped and the place is free afterwards.
    async fn run(&self, comparison: &Mutex<Comparison>, ended: &CancellationToken) -> Result<(), ShopError> {
        let _place = ended.drop_guard_ref();
        let engines = ended.run_until_cancelled(self.registry.comparing.engines()).await;
        let _engines = engines.ok_or_else(|| self.why_cancelled())?;
        let mut parts = ScratchShop::open(&self.registry, &self.engines).await?;
        let measuring = timeout(COMPARISON_MAX, parts.measure(self.row_time, comparison));
        let outcome = match ended.run_until_cancelled(measuring).await {
            Some(Ok(outcome)) => outcome,
            Some(Err(_)) => Err(ShopError::Unavailable(format!(
                "The comparison did not end within {} s. An engine may be down, or the machine too busy.",
                COMPARISON_MAX.as_secs()
            ))),
            None => Err(self.why_cancelled()),
        };
        parts.close().await;
        outcome
    }

    fn why_cancelled(&self) -> ShopError {
        if self.owner_stopped.is_cancelled() {
            return ShopError::Stopped;
        }
        ShopError::Busy("The teacher's comparison has ended this one; try again in half a minute.".into())
    }
}
