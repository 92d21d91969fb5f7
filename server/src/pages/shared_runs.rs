//! Runs something once for all learners.
//!
//! When a class opens a page, sixty requests ask for the same run. The first request starts it, and the others wait for
//! its result. A success is kept until the server stops. A failure reaches everyone who waited for it and is then
//! forgotten, so the next request starts a new run.

use std::collections::HashMap;
use std::panic::AssertUnwindSafe;
use std::sync::Arc;

use futures::future::{self, BoxFuture, FutureExt, Shared, WeakShared};
use parking_lot::Mutex;

/// A run that any number of requests can wait for. Its error is a sentence for the learner.
pub(super) type SharedRun<T> = Shared<BoxFuture<'static, Result<T, String>>>;

/// What happens to a run when the last request that waited for it has gone.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum IfAbandoned {
    /// The run goes on in the background, so that its result is ready for the next request.
    Finish,
    /// The run's future is dropped, and the next request starts a new run.
    Cancel,
}

/// At most one run for each key.
///
/// Nothing is evicted, so the keys must come from a fixed list, such as the catalog. Look up a name from a request
/// before you use it as a key.
#[derive(Debug)]
pub(super) struct SharedRuns<T> {
    by_key: Arc<Mutex<HashMap<String, RunState<T>>>>,
}

#[derive(Debug)]
enum RunState<T> {
    /// The reference is weak, so that the map does not keep an abandoned run alive.
    Started(WeakShared<BoxFuture<'static, Result<T, String>>>),
    Succeeded(SharedRun<T>),
}

// `derive` would require `T: Default`.
impl<T> Default for SharedRuns<T> {
    fn default() -> Self {
        Self { by_key: Arc::default() }
    }
}

impl<T: Clone + Send + Sync + 'static> SharedRuns<T> {
    /// Returns the key's run if it is in progress or has succeeded. Otherwise `work` becomes its run.
    pub(super) fn join_or_start(
        &self,
        key: String,
        if_abandoned: IfAbandoned,
        work: impl Future<Output = Result<T, String>> + Send + 'static,
    ) -> SharedRun<T> {
        let mut by_key = self.by_key.lock();
        if let Some(run) = by_key.get(&key).and_then(RunState::join) {
            return run;
        }
        let run = self.noting_result(key.clone(), work.boxed()).shared();
        let started = run.downgrade().expect("a run that was never polled has not ended");
        by_key.insert(key, RunState::Started(started));
        if if_abandoned == IfAbandoned::Finish {
            // This task is a waiter that never leaves.
            tokio::spawn(run.clone());
        }
        run
    }

    /// Whether a request for this key would get a result without waiting.
    pub(super) fn has_succeeded(&self, key: &str) -> bool {
        matches!(self.by_key.lock().get(key), Some(RunState::Succeeded(_)))
    }

    /// Wraps `work`, so that it keeps its success or forgets its failure before any waiter sees the result.
    fn noting_result(
        &self,
        key: String,
        work: BoxFuture<'static, Result<T, String>>,
    ) -> BoxFuture<'static, Result<T, String>> {
        let by_key = Arc::clone(&self.by_key);
        Box::pin(async move {
            // `Shared` would pass a panic on to every waiter.
            let result = match AssertUnwindSafe(work).catch_unwind().await {
                Ok(result) => result,
                Err(_panic) => Err("The run crashed. The server's log says why.".to_owned()),
            };
            if result.is_ok() {
                let finished = future::ready(result.clone()).boxed().shared();
                by_key.lock().insert(key, RunState::Succeeded(finished));
            } else {
                by_key.lock().remove(&key);
            }
            result
        })
    }
}

impl<T> RunState<T> {
    /// Returns `None` if the run was cancelled.
    fn join(&self) -> Option<SharedRun<T>> {
        match self {
            Self::Started(run) => run.upgrade(),
            Self::Succeeded(run) => Some(run.clone()),
        }
    }
}

#[cfg(test)]
mod tests {
    use futures::future::join_all;
    use tokio::sync::oneshot;

    use super::IfAbandoned::{Cancel, Finish};
    use super::*;

    const KEY: &str = "lost-update";

    /// Asks for the run at [`KEY`], and offers work that returns `number`.
    fn ask(runs: &SharedRuns<u8>, number: u8) -> SharedRun<u8> {
        runs.join_or_start(KEY.to_owned(), Finish, future::ok(number))
    }

    /// Starts a run at [`KEY`] that ends when the test sends its result.
    fn start_held(
        runs: &SharedRuns<u8>,
        if_abandoned: IfAbandoned,
    ) -> (SharedRun<u8>, oneshot::Sender<Result<u8, String>>) {
        let (end, ended) = oneshot::channel();
        let work = async { ended.await.expect("the test sends a result") };
        (runs.join_or_start(KEY.to_owned(), if_abandoned, work), end)
    }

    #[tokio::test]
    async fn sixty_learners_share_the_first_run() {
        let runs = SharedRuns::default();
        let results = join_all((0..60).map(|learner| ask(&runs, learner))).await;
        assert_eq!(results, vec![Ok(0); 60]);
    }

    #[tokio::test]
    async fn a_success_is_kept_after_its_waiters_have_gone() {
        for if_abandoned in [Finish, Cancel] {
            let runs = SharedRuns::default();
            let (run, end) = start_held(&runs, if_abandoned);
            assert!(!runs.has_succeeded(KEY));
            end.send(Ok(1)).unwrap();
            assert_eq!(run.await, Ok(1));
            assert!(runs.has_succeeded(KEY));
            assert_eq!(ask(&runs, 2).await, Ok(1));
        }
    }

    #[tokio::test]
    async fn another_key_has_its_own_run_and_does_not_wait() {
        let runs = SharedRuns::default();
        let _held = start_held(&runs, Cancel);
        let other = runs.join_or_start("outbox".to_owned(), Finish, future::ok(2));
        assert_eq!(other.await, Ok(2));
    }

    #[tokio::test]
    async fn a_failure_reaches_all_waiters_and_the_next_request_starts_again() {
        let runs = SharedRuns::default();
        let (first, end) = start_held(&runs, Finish);
        let second = ask(&runs, 2);
        let failure = Err("The disk is full.".to_owned());
        end.send(failure.clone()).unwrap();
        assert_eq!(first.await, failure);
        assert!(!runs.has_succeeded(KEY));
        // The second waiter still holds the failed run, and the new request must not join that.
        assert_eq!(ask(&runs, 3).await, Ok(3));
        assert_eq!(second.await, failure);
    }

    #[tokio::test]
    async fn a_panic_counts_as_a_failure() {
        let runs = SharedRuns::default();
        // Unlike `panic!`, this prints nothing in a passing test.
        let work = async { std::panic::resume_unwind(Box::new("a bug")) };
        let result = runs.join_or_start(KEY.to_owned(), Finish, work).await;
        assert_eq!(result, Err("The run crashed. The server's log says why.".to_owned()));
        assert_eq!(ask(&runs, 2).await, Ok(2));
    }

    #[tokio::test]
    async fn an_abandoned_run_finishes_in_the_background() {
        let runs = SharedRuns::default();
        let (report_end, ended) = oneshot::channel();
        let work = async {
            report_end.send(()).unwrap();
            Ok(1)
        };
        drop(runs.join_or_start(KEY.to_owned(), Finish, work));
        assert_eq!(ended.await, Ok(()));
        assert_eq!(ask(&runs, 2).await, Ok(1));
    }

    #[tokio::test]
    async fn a_run_is_cancelled_only_when_its_last_waiter_has_gone() {
        let runs = SharedRuns::default();
        let (first, end) = start_held(&runs, Cancel);
        let second = ask(&runs, 2);
        drop(first);
        assert!(!end.is_closed());
        drop(second);
        assert!(end.is_closed());
        assert_eq!(ask(&runs, 3).await, Ok(3));
    }
}
