//! Fetches the committed rows after the step of a counterexample that the user has picked, and after the one before it.

use std::collections::BTreeMap;
use std::sync::Arc;

use check_report::Table;
use leptos::prelude::*;
use leptos::task::spawn_local;

use super::shown::Shown;
use super::state::Playground;
use crate::client::scripts;
use crate::pictures::step_view::Rows;
use crate::platform::reactive::effect;

/// By number of steps: the committed rows. They are empty if the server could not tell.
#[derive(Clone, Copy)]
pub struct Snapshots(RwSignal<BTreeMap<usize, Vec<Table>>>);

impl Snapshots {
    /// Follows the page's cursor, with one request at a time.
    pub fn follow(page: Playground, report: Arc<Shown>) -> Self {
        let known = RwSignal::new(BTreeMap::new());
        let is_fetching = RwSignal::new(false);
        effect(move || {
            let choices = &report.interleaving.choices;
            let Some(cursor) = page.cursor.get().filter(|cursor| *cursor < choices.len()) else { return };
            let is_missing = |steps: &usize| known.with_untracked(|known| !known.contains_key(steps));
            if is_fetching.get() {
                return;
            }
            let Some(steps) = [cursor, cursor.saturating_sub(1)].into_iter().find(is_missing) else { return };
            let Some(submitted) = page.submitted.get_untracked() else { return };
            let (database, choices) = (report.database.clone(), choices[..steps].to_vec());
            is_fetching.set(true);
            spawn_local(async move {
                let played = scripts::play(&submitted.text, &database, &choices).await;
                // The result may have left the page meanwhile.
                known.try_update(|known| {
                    known.insert(steps, played.map(|played| played.rows).unwrap_or_default())
                });
                is_fetching.try_set(false);
            });
        });
        Self(known)
    }

    /// The rows after this many steps, once they have arrived (tracked).
    pub fn rows(self, steps: usize) -> Option<Rows> {
        self.0.with(|known| {
            let before = steps.checked_sub(1).and_then(|before| known.get(&before));
            let tables = known.get(&steps).filter(|tables| !tables.is_empty())?;
            Some(Rows::after_step(steps, tables, before.map(Vec::as_slice)))
        })
    }
}
