//! Says how a run differs from a real system, and what its journal cannot show.

use leptos::prelude::*;
use model::spec::names::SHIPMENTS;
use model::view::fold::FoldedRun;

use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::Replay;
use crate::platform::reactive::text;
use crate::testids;

const VIRTUAL_TIME: &str = "Scheduled run: one actor runs at a time, and time is virtual.";
const REAL_TIME: &str = "Live run: real concurrency on real connections, without a scheduler.";
const SAMPLED_WAITS: &str = "Lock waits are sampled, so short ones have no entry.";
const SHARED_QUEUE: &str = "The consumers share partition 0 as one queue: the next message goes to the first \
    consumer that asks. In a Kafka consumer group, a partition has one consumer.";
const ONE_DATABASE: &str = "The tables of both services are in one database, but no transaction spans them.";
const ONE_LOCK: &str = "They share SQLite's write lock.";

/// The notes, as one paragraph.
#[component]
pub fn Notes(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let time = move || if replay.is_live() { REAL_TIME } else { VIRTUAL_TIME };
    let remarks = move || replay.with_folded(|folded| remarks(folded, replay, catalog).join(" "));
    view! {
        <p class="run-notes quiet">
            <span data-testid=testids::KIND_OF_TIME>{text(time)}</span>
            " "
            {text(move || remarks().unwrap_or_default())}
        </p>
    }
}

fn remarks(folded: &FoldedRun, replay: Replay, catalog: CatalogHandle) -> Vec<&'static str> {
    let mut remarks = Vec::new();
    let may_wait = folded.has_waits || folded.lanes.iter().any(|lane| lane.has_locks);
    if may_wait && replay.is_live() {
        remarks.push(SAMPLED_WAITS);
    }
    if folded.lane("partition 0").is_some() && replay.shares_queue(catalog) {
        remarks.push(SHARED_QUEUE);
    }
    if folded.lane(SHIPMENTS).is_some() {
        remarks.push(ONE_DATABASE);
        if folded.has_one_lock {
            remarks.push(ONE_LOCK);
        }
    }
    remarks
}
