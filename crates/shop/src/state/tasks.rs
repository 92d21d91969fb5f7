//! Runs the tasks of one shop, which stop together.

use tokio::task::JoinHandle;
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;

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
