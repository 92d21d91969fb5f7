//! Says how a run differs from a real system.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};
use model::spec::names::SHIPMENTS;

use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::text;
use crate::testids;

const VIRTUAL_TIME: &str = "Scheduled run: one actor runs at a time, and time is virtual.";
const REAL_TIME: &str = "Live run: real concurrency on real connections, without a scheduler.";
const SHARED_QUEUE: &str = "The consumers share partition 0 as one queue: the next message goes to the first \
    consumer that asks. In a Kafka consumer group, a partition has one consumer.";
const ONE_DATABASE: &str = "The tables of both services are in one database, but no transaction spans them.";
const ONE_LOCK: &str = "They share SQLite's write lock.";

/// The first entries of a run tell which tables it uses, and whether it has a broker.
const SEARCHED_ENTRIES_MAX: usize = 1_000;

/// The notes, as one paragraph.
#[component]
pub fn Notes(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let time = move || if replay.is_live() { REAL_TIME } else { VIRTUAL_TIME };
    view! {
        <p class="run-notes quiet">
            <span data-testid=testids::KIND_OF_TIME>{text(time)}</span>
            " "
            {text(move || remarks(replay, catalog).join(" "))}
        </p>
    }
}

/// The notes that apply to the run's setup (tracked).
fn remarks(replay: Replay, catalog: CatalogHandle) -> Vec<&'static str> {
    let mut remarks = Vec::new();
    replay.count.track();
    let has_entry = |is_meant: fn(&Entry) -> bool| {
        replay.with_entries(|entries| entries.iter().take(SEARCHED_ENTRIES_MAX).any(is_meant))
    };
    let publishes = |entry: &Entry| matches!(entry.event, Event::Published { .. });
    if replay.shares_queue(catalog) && has_entry(publishes) {
        remarks.push(SHARED_QUEUE);
    }
    let ships = |entry: &Entry| matches!(&entry.event, Event::Stored { row, .. } if row.table == SHIPMENTS);
    if has_entry(ships) {
        remarks.push(ONE_DATABASE);
        if replay.run.with(|run| run.as_ref().is_some_and(|run| run.spec.engine.store == "sqlite")) {
            remarks.push(ONE_LOCK);
        }
    }
    remarks
}
