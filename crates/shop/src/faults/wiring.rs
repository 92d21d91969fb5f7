//! Holds the handles from which the parts of a shop are built, and runs the parts' tasks.

use std::sync::Arc;

use model::shop::Engines;
use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

use crate::faults::breakpoints::Breakpoints;
use crate::faults::network::ShopNetwork;
use crate::observe::observer::Journal;
use crate::observe::results::Results;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::inspector::Inspector;
use crate::state::limits::Limits;
use crate::state::products::Products;
use crate::state::progress::Progress;
use crate::state::race::Races;
use crate::state::switches::Switches;

/// The handles that several parts share. Only constructors take this; each part keeps the handles that it needs.
#[derive(Clone)]
pub(crate) struct Wiring {
    pub limits: Limits,
    pub engines: Engines,
    pub switches: Arc<Switches>,
    pub feed: Arc<Feed>,
    pub journal: Arc<Journal>,
    pub results: Arc<Results>,
    pub progress: Arc<Progress>,
    pub health: Arc<Health>,
    pub breakpoints: Arc<Breakpoints>,
    pub races: Arc<Races>,
    pub network: Arc<ShopNetwork>,
    pub inspector: Arc<Inspector>,
    pub products: Arc<Products>,
    pub tasks: Tasks,
}

/// The tasks of one shop, which stop together.
#[derive(Clone, Default)]
pub(crate) struct Tasks {
    tracker: TaskTracker,
    stop: CancellationToken,
}

impl Tasks {
    /// Runs a task until it ends or the shop stops; it yields `None` in the second case.
    pub(crate) fn spawn<T: Send + 'static>(
        &self,
        task: impl Future<Output = T> + Send + 'static,
    ) -> JoinHandle<Option<T>> {
        self.tracker.spawn(self.stop.clone().run_until_cancelled_owned(task))
    }

    /// Stops all tasks. The first caller waits for their end, and gets true.
    pub(crate) async fn stop(&self) -> bool {
        self.stop.cancel();
        let is_first = self.tracker.close();
        if is_first {
            self.tracker.wait().await;
        }
        is_first
    }

    pub(crate) fn are_stopped(&self) -> bool {
        self.stop.is_cancelled()
    }
}
