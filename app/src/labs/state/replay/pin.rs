//! Pins the displayed run, so that the server keeps it when it deletes older runs.

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::Replay;
use crate::client::runs;

impl Replay {
    /// Pins the run, or unpins it.
    pub fn pin(self, is_wanted: bool) {
        let Some(id) = self.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone())) else { return };
        let generation = self.generation.get_untracked();
        self.pin_problem.set(None);
        spawn_local(async move {
            let response = runs::pin(&id, is_wanted).await;
            // Another run may have been opened meanwhile.
            if self.generation.try_get_untracked() != Some(generation) {
                return;
            }
            match response {
                Ok(is_pinned) => self.is_pinned.set(is_pinned),
                Err(refusal) => self.pin_problem.set(Some(refusal.detail)),
            }
        });
    }
}
