//! Plays a trigger's scene again after a reload has cut it short.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::shop::TraceFrame;

use crate::client::shops;
use crate::dashboard::state::{Phase, Playlist, Results, ShopConnection, storage};
use crate::platform::reactive::effect;

/// A shop, the number of its trigger, and the orders that were drawn.
type Interrupted = (String, u64, Vec<u64>);

/// Resumes the scene that the page before this one was playing, and leaves this page's for the next.
pub fn resume_and_remember(connection: ShopConnection, results: Results, playlist: Playlist) {
    let due = RwSignal::new(None::<Interrupted>);
    effect(move || {
        let stored = storage::borrow_from_tab(storage::INTERRUPTED, move || {
            serde_json::to_string(&playing(connection, results, playlist)).ok()
        });
        due.set(stored.and_then(|json| serde_json::from_str(&json).ok()));
    });
    effect(move || {
        let Some((id, action, mut orders)) = due.get().filter(|_| connection.phase.get() == Phase::Live)
        else {
            return;
        };
        let latest = results.recent.with(|results| results.last().cloned());
        // The feed itself brings back an outage, a sale and held events.
        match latest.filter(|result| {
            result.action == action && !result.ongoing && connection.id.get().as_ref() == Some(&id)
        }) {
            Some(result) if !result.settled => return,
            Some(result) => spawn_local(async move {
                orders.extend(&result.orders);
                orders.sort_unstable();
                orders.dedup();
                let mut frames = Vec::new();
                for order in orders {
                    frames.extend(shops::trace(&id, order).await.map(TraceFrame::new));
                }
                playlist.resume(&result, frames);
            }),
            None => {}
        }
        due.update_untracked(|due| *due = None);
    });
}

fn playing(connection: ShopConnection, results: Results, playlist: Playlist) -> Option<Interrupted> {
    let (action, orders) = playlist
        .player
        .with_scene(|scene| (scene.action, scene.traces.iter().map(|trace| trace.order_id).collect()));
    let is_open = !results.has_settled_after(action?.saturating_sub(1));
    (is_open || playlist.is_unfinished()).then_some((connection.id.get()?, action?, orders))
}
