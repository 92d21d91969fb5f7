//! Executes runs that are not stored, and returns their entries to the caller.

use std::sync::Arc;

use model::journal::event::{Entry, Event};
use model::spec::Spec;
use uuid::Uuid;

use super::{Admitted, CHUNK_MAX, GATHER, LabRunner};
use crate::journal::recorder;
use crate::schedule::listener::ManualControl;
use crate::{DISK_FULL, StartError};

/// A run's interruption is among this many last entries.
const FINAL_ENTRIES: usize = 3;

impl LabRunner {
    /// Returns the number of headless runs that have ended. Progress bars poll this.
    pub fn headless_runs(&self) -> u64 {
        self.inner.headless_runs.load(std::sync::atomic::Ordering::Relaxed)
    }

    /// Runs a spec without storing it. `each` sees every entry as it is written. Dropping the future cancels the run.
    ///
    /// # Errors
    /// As [`LabRunner::start`].
    pub async fn run_headless(
        &self,
        spec: Spec,
        each: impl FnMut(&Entry) + Send,
    ) -> Result<Vec<Entry>, StartError> {
        // There is no user, so a manual run ends at its first offer.
        self.run_headless_with_moves(spec, each, |manual| async { drop(manual) }).await
    }

    /// Like [`LabRunner::run_headless`], with `moves` acting as the user.
    ///
    /// # Errors
    /// As [`LabRunner::start`].
    pub(crate) async fn run_headless_with_moves<M: Future<Output = ()> + Send>(
        &self,
        spec: Spec,
        mut each: impl FnMut(&Entry) + Send,
        moves: impl FnOnce(ManualControl) -> M + Send,
    ) -> Result<Vec<Entry>, StartError> {
        self.check(&spec).await?;
        let (sender, mut receiver) = recorder::queue();
        let reserved = self.inner.provisioner.reserve(&spec).await?;
        let id = Uuid::now_v7().to_string();
        let (manual, listener) = ManualControl::new(self.inner.patience);
        // Closing the lab waits for this run too.
        let cancel = self.inner.closing.token().child_token();
        let _cancel_on_drop = cancel.clone().drop_guard();
        let admitted = Admitted { cancel, listener };
        let run = self.ready(&id, Arc::new(spec), reserved, sender, admitted).await?;
        let lab = self.clone();
        let running = self.inner.tasks.spawn(run.execute(move || lab.why_cancelled()));
        let gather = async {
            let (mut entries, mut taken) = (Vec::new(), 0);
            while receiver.take(&mut entries, CHUNK_MAX).await > 0 {
                entries[taken..].iter().for_each(&mut each);
                let is_drained = entries.len() - taken < CHUNK_MAX;
                taken = entries.len();
                if is_drained {
                    tokio::time::sleep(GATHER).await;
                }
            }
            entries
        };
        let (entries, ()) = tokio::join!(gather, moves(manual));
        running.await.map_err(|error| StartError::Broken(error.to_string()))??;
        self.inner.headless_runs.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        // A run that found the disk full says nothing about its strategy.
        let no_room = entries.iter().rev().take(FINAL_ENTRIES).find_map(|entry| match &entry.event {
            Event::Interrupted { reason } if reason.contains(DISK_FULL) => Some(reason.clone()),
            _ => None,
        });
        no_room.map_or(Ok(entries), |reason| Err(StartError::unreachable(reason)))
    }
}
