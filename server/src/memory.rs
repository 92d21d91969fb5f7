//! Sets the allocator and returns free memory to the shop.
//!
//! mimalloc returns memory only while it allocates. An idle server allocates nothing, and would keep the memory of its
//! largest run.

use std::cell::Cell;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use tokio::runtime::Handle;

/// An entry is a dozen small strings, allocated by one thread and freed by another. With the shop's allocator, that
/// takes nearly half of a busy run's CPU time.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

/// The interval at which each thread returns free memory. It is long enough not to slow a busy run.
const ROUND_EVERY: Duration = Duration::from_secs(5);

/// The number of rounds that have started.
static ROUND: AtomicU64 = AtomicU64::new(0);

thread_local! {
    /// The last round in which this thread took part.
    static DONE: Cell<u64> = const { Cell::new(0) };
}

/// Starts collection rounds for ever. Each thread has its own heap, so the workers are woken and collect when they park
/// again.
pub(crate) async fn rounds() -> ! {
    let runtime = Handle::current();
    loop {
        tokio::time::sleep(ROUND_EVERY).await;
        ROUND.fetch_add(1, Ordering::Relaxed);
        let woken = (0..runtime.metrics().num_workers()).map(|_| runtime.spawn(async {}));
        futures::future::join_all(woken).await;
        give_back();
    }
}

/// Returns the free memory of this thread's heap to the shop, once per round.
#[expect(unsafe_code, reason = "mimalloc offers this in C alone")]
pub(crate) fn give_back() {
    let round = ROUND.load(Ordering::Relaxed);
    if DONE.replace(round) != round {
        // SAFETY: it takes no pointer, touches only free memory, and may be called from any thread.
        unsafe { libmimalloc_sys::mi_collect(true) };
    }
}
