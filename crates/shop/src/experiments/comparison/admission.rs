//! Admits one comparison at a time on a server, because two would slow each other. The teacher's ends a guest's.

use lab_runner::runs::Priority;
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use crate::state::error::ShopError;

#[derive(Default)]
pub(crate) struct Admission {
    newest: Mutex<Option<Admitted>>,
    /// Locked for as long as a comparison has tables and connections.
    engines: tokio::sync::Mutex<()>,
}

struct Admitted {
    rank: Priority,
    ended: CancellationToken,
}

impl Admission {
    /// Admits a comparison, which keeps its place until `ended` is cancelled: by itself, or for the teacher.
    pub(super) fn admit(&self, rank: Priority, ended: CancellationToken) -> Result<(), ShopError> {
        let mut newest = self.newest.lock();
        if let Some(running) = newest.as_ref()
            && !running.ended.is_cancelled()
        {
            if rank != Priority::First || running.rank == Priority::First {
                return Err(ShopError::Busy(
                    "A comparison is already running on this server; try again in half a minute.".into(),
                ));
            }
            running.ended.cancel();
        }
        *newest = Some(Admitted { rank, ended });
        Ok(())
    }

    /// Waits until earlier comparisons have dropped their tables.
    pub(crate) async fn engines(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.engines.lock().await
    }
}
