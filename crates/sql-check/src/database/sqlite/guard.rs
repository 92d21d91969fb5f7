//! Runs SQLite's statements on a thread that can be left behind.
//!
//! SQLite looks for an interrupt only between function calls, and one call of `trim` or `replace` can take minutes.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::time::Duration;

/// Threads that were left behind and still compute. With this many, untrusted scripts are refused.
pub(crate) const ABANDONED_MAX: usize = 4;
/// How often the caller looks at the limits. A statement gets this long to notice them by itself.
const PAUSE: Duration = Duration::from_millis(100);
/// Room for SQLite's recursive parser.
const STACK_BYTES: usize = 8 * 1024 * 1024;

static ABANDONED: AtomicUsize = AtomicUsize::new(0);

pub(super) fn abandoned() -> usize {
    ABANDONED.load(Ordering::SeqCst)
}

type Work = Box<dyn FnOnce() + Send>;

pub(super) struct Guard {
    work: mpsc::SyncSender<Work>,
    state: Arc<State>,
}

/// It is dropped when both the thread and its guard are gone.
#[derive(Default)]
struct State {
    is_abandoned: AtomicBool,
}

impl Drop for State {
    fn drop(&mut self) {
        if *self.is_abandoned.get_mut() {
            ABANDONED.fetch_sub(1, Ordering::SeqCst);
        }
    }
}

impl Guard {
    pub(super) fn start() -> std::io::Result<Self> {
        let ((work, queue), state) = (mpsc::sync_channel::<Work>(1), Arc::<State>::default());
        let shared = Arc::clone(&state);
        std::thread::Builder::new().name("sqlite".into()).stack_size(STACK_BYTES).spawn(move || {
            queue.into_iter().for_each(|work| work());
            drop(shared);
        })?;
        Ok(Self { work, state })
    }

    /// Blocks until the work is done. Returns none if `is_over` first, and from then on.
    pub(super) fn run<T: Send + 'static>(
        &self,
        work: impl FnOnce() -> T + Send + 'static,
        is_over: impl Fn() -> bool,
    ) -> Option<T> {
        if self.state.is_abandoned.load(Ordering::SeqCst) {
            return None;
        }
        let (sender, receiver) = mpsc::sync_channel(1);
        self.work.send(Box::new(move || drop(sender.send(work())))).ok()?;
        let mut was_over = false;
        loop {
            match receiver.recv_timeout(PAUSE) {
                Ok(result) => return Some(result),
                Err(RecvTimeoutError::Timeout) if !was_over => was_over = is_over(),
                Err(_) => break,
            }
        }
        self.state.is_abandoned.store(true, Ordering::SeqCst);
        ABANDONED.fetch_add(1, Ordering::SeqCst);
        None
    }
}
