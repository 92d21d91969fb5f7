//! Gives screen readers a log of the run and rate-limited announcements of the current entry.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;

use super::caption::{caption_text, described_entry};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Row, effect, rows, text};
use crate::testids;

/// The accessible name of the log for screen readers.
const LOG: &str = "The run, entry by entry";

/// The number of recent entries in the log.
const LOG_MAX: usize = 12;
/// The minimum time between two announcements, also while the user steps.
const PAUSE: Duration = Duration::from_millis(400);
/// The minimum time while a run advances. It is shorter than a step at the slowest speed, so that each step is
/// announced.
const MOVING_PAUSE: Duration = Duration::from_millis(1_500);
/// The minimum time after more entries were skipped than one step has: about the time to speak a sentence.
const FAST_PAUSE: Duration = Duration::from_secs(5);
const STEP_ENTRIES_MAX: u64 = 4;

/// Calls `act` after a pause, unless a call is already pending.
fn throttled(is_due: StoredValue<bool>, pause: Duration, act: impl FnOnce() + 'static) {
    if is_due.try_update_value(|is_due| std::mem::replace(is_due, true)) == Some(false) {
        let act = move || {
            if is_due.try_set_value(false).is_none() {
                act();
            }
        };
        set_timeout(act, pause);
    }
}

/// A log of the latest entries. It is not announced, because speech is slower than a run.
#[component]
pub(super) fn SpokenLog(replay: Replay) -> impl IntoView {
    let (spoken, is_due) = (RwSignal::new(replay.shown_now()), StoredValue::new(false));
    effect(move || {
        replay.shown();
        throttled(is_due, PAUSE, move || spoken.set(replay.shown_now()));
    });
    let latest = move || {
        let (shown, generation) = (spoken.get(), replay.generation.get());
        let first = shown.saturating_sub(LOG_MAX) as u64 + 1;
        (first..=shown as u64).map(|seq| Row { generation, seq, ..Row::default() }).collect()
    };
    let words = move |seq| replay.entry(seq).map(|entry| format!("{seq}. {}", replay.said(&entry)));
    view! {
        <div class="visually-hidden" role="log" aria-live="off" aria-label=LOG data-testid=testids::STEP_LOG>
            {rows(Arc::new(latest), Arc::new(move |row| view! { <p>{words(row.seq)}</p> }.into_any()))}
        </div>
    }
}

/// Announces the caption: the current step, the selected entry or the highlighted evidence.
#[component]
pub(super) fn Spoken(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let (said, is_due) = (RwSignal::new(String::new()), StoredValue::new(false));
    // The entry that was announced last, and the number of entries skipped to reach it.
    let last = StoredValue::new((0, 0));
    effect(move || {
        replay.run.track();
        described_entry(replay);
        let is_asked = replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose));
        let pause = match replay.playing.get() || replay.is_followed() && !is_asked {
            false => PAUSE,
            true if last.get_value().1 > STEP_ENTRIES_MAX && replay.lit.with(Vec::is_empty) => FAST_PAUSE,
            true => MOVING_PAUSE,
        };
        throttled(is_due, pause, move || {
            let seq = untrack(|| described_entry(replay));
            let now = seq.unwrap_or_default();
            last.update_value(|last| *last = (now, now.saturating_sub(last.0)));
            said.set(untrack(|| caption_text(replay, catalog, seq)));
        });
    });
    view! { <p class="visually-hidden" aria-live="polite" aria-atomic="true" data-testid=testids::SPOKEN>{text(move || said.get())}</p> }
}
