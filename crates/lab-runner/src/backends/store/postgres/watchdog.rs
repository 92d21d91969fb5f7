//! Detects a PostgreSQL server that keeps its connections open but no longer answers.
//!
//! Statements have no timeout, because they may wait for a lock for as long as the user takes. A frozen server or a
//! network that drops packets would therefore block a run until its time limit.

use std::time::Duration;

use crate::backends::store::BackendError;

/// The pause between two probes.
const PROBE_EVERY: Duration = Duration::from_secs(3);
/// A server that leaves a probe unanswered for this long is considered frozen.
const SILENCE_MAX: Duration = Duration::from_secs(12);

/// Repeats a probe, and returns when one does not finish in time. A probe that fails has finished: a run may outlast
/// a server that refuses connections while it restarts.
pub(super) async fn until_silent<F: Future<Output = ()>>(at: &str, probe: impl Fn() -> F) -> BackendError {
    loop {
        tokio::time::sleep(PROBE_EVERY).await;
        if tokio::time::timeout(SILENCE_MAX, probe()).await.is_err() {
            return BackendError::Lost(format!(
                "PostgreSQL at {at} has not answered for {} s; check the server and the network",
                SILENCE_MAX.as_secs()
            ));
        }
    }
}
