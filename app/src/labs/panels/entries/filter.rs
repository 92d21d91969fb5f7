//! Filters the entry list by actor and by kind of entry.

use leptos::prelude::*;
use model::journal::event::{Entry, Event};

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{Each, Live, effect, piece, text};
use crate::testids;

/// The label of the actor filter, and its default option.
const ACTOR: [&str; 2] = ["Actor", "All"];
/// The label of the event filter, and its default option.
const KIND: [&str; 2] = ["Event", "All"];

/// The actor and the kind of event to list. An empty name matches all.
#[derive(Debug, Clone, Copy)]
pub struct Filter {
    actor: RwSignal<String>,
    kind: RwSignal<String>,
}

impl Filter {
    /// Creates a filter that matches all, and that is reset for each new run.
    pub fn new(replay: Replay) -> Self {
        let filter = Self { actor: RwSignal::default(), kind: RwSignal::default() };
        effect(move || {
            replay.generation.track();
            filter.actor.set(String::new());
            filter.kind.set(String::new());
        });
        filter
    }

    /// Subscribes the caller to every change.
    pub fn track(&self) {
        self.actor.track();
        self.kind.track();
    }

    /// Returns the seqs of the matches among the first `shown` entries, or `None` if no filter is set (tracked).
    pub fn seqs(&self, replay: Replay, shown: usize) -> Option<Vec<u64>> {
        let (actor, kind) = (self.actor.get(), self.kind.get());
        if actor.is_empty() && kind.is_empty() {
            return None;
        }
        let fits = |entry: &&Entry| {
            (actor.is_empty() || entry.actor.as_deref() == Some(&actor))
                && (kind.is_empty() || entry.event.name() == kind)
        };
        Some(replay.with_entries(|all| all.iter().take(shown).filter(fits).map(|entry| entry.seq).collect()))
    }
}

/// The filter's two selects, which offer the run's actors and events, and a field that jumps to an entry's number.
#[component]
pub fn FilterFields(
    /// The filter.
    filter: Filter,
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let actors = Memo::new(move |_| {
        replay.count.track();
        replay.with_entries(|entries| match entries.first().map(|entry| &entry.event) {
            Some(Event::Header(header)) => header.actors.clone(),
            _ => Vec::new(),
        })
    });
    let kinds = Memo::new(move |_| replay.kinds());
    let go = move |event| {
        if let Ok(seq) = event_target_value(&event).parse::<u64>() {
            let last = replay.run.with_untracked(|run| run.as_ref().map_or(0, |run| run.entries));
            filter.actor.set(String::new());
            filter.kind.set(String::new());
            replay.select(seq.min(last.max(replay.count.get_untracked() as u64)).max(1));
        }
    };
    view! {
        <div class="entry-filter">
            {field(ACTOR, testids::FILTER_ACTOR, actors, filter.actor)}
            {field(KIND, testids::FILTER_KIND, kinds, filter.kind)}
            <label>
                "Go to entry"
                <input type="number" inputmode="numeric" min="1" data-testid=testids::GO_TO_ENTRY on:change=go />
            </label>
        </div>
    }
}

/// Renders a labelled select of names. Its first option selects no name.
pub fn field(
    [label, all]: [&'static str; 2],
    testid: &'static str,
    names: Memo<Vec<String>>,
    chosen: RwSignal<String>,
) -> AnyView {
    let options = piece(move || {
        let option = |name: String| {
            let is_chosen = chosen.with_untracked(|chosen| *chosen == name);
            view! { <option selected=is_chosen>{name}</option> }
        };
        names.get().into_iter().map(option).each()
    });
    let value: Live<String> = text(move || chosen.get());
    view! {
        <label>
            {label}
            <select data-testid=testid prop:value=value on:change=move |event| chosen.set(event_target_value(&event))>
                <option value="">{all}</option>
                {options}
            </select>
        </label>
    }
    .into_any()
}
