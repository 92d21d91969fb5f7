//! Gives each script a thread of its own.
//!
//! SQLite blocks the thread that calls it, and a scratch database must be dropped even if the caller stops waiting.

use std::time::Duration;

use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::{Failure, Options};

/// Room for the futures of an unoptimised build and for SQLite's recursive parser.
const STACK_BYTES: usize = 8 * 1024 * 1024;

/// Runs `work` on a new thread. Its options are cancelled when the caller's are, when the time limit passes, and when
/// this future is dropped.
pub async fn run<T: Send + 'static>(
    options: &Options,
    work: impl AsyncFnOnce(Options) -> Result<T, Failure> + Send + 'static,
) -> Result<T, Failure> {
    let (cancel, time_limit) = (options.cancel.child_token(), options.time_limit);
    let options = Options { cancel: cancel.clone(), ..options.clone() };
    let (sender, receiver) = oneshot::channel();
    spawn(async move || drop(sender.send(work(options).await)))?;
    result(receiver, time_limit, cancel).await
}

/// Starts a thread with a runtime of its own.
pub(crate) fn spawn(work: impl AsyncFnOnce() + Send + 'static) -> Result<(), Failure> {
    let thread = std::thread::Builder::new().name("script".into()).stack_size(STACK_BYTES);
    let started =
        thread.spawn(move || match tokio::runtime::Builder::new_current_thread().enable_all().build() {
            Ok(runtime) => runtime.block_on(work()),
            Err(error) => tracing::error!("a script's thread has no runtime: {error}"),
        });
    started
        .map(drop)
        .map_err(|error| Failure::Engine(format!("The script's thread cannot be started: {error}.")))
}

/// Waits for a thread's result. It cancels the work when the time limit passes, and when this future is dropped.
pub(crate) async fn result<T>(
    mut receiver: oneshot::Receiver<Result<T, Failure>>,
    time_limit: Option<Duration>,
    cancel: CancellationToken,
) -> Result<T, Failure> {
    let _cancel_on_drop = cancel.clone().drop_guard();
    let mut result = None;
    if let Some(limit) = time_limit {
        result = tokio::time::timeout(limit, &mut receiver).await.ok();
        cancel.cancel();
    }
    let result = match result {
        Some(result) => result,
        None => receiver.await,
    };
    result.unwrap_or_else(|_| Err(Failure::Engine("The script's thread ended without a result.".into())))
}
