//! Shows the journal's entries as a virtual list that renders only the visible rows.

mod filter;
mod rows;

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use web_sys::KeyboardEvent;

use self::filter::{Filter, FilterFields};
use self::rows::{Listed, ROWS_MAX, rows_shown};
use crate::labs::state::replay::Replay;
use crate::platform::browser;
use crate::platform::reactive::{self, Row, attribute, effect, piece_when, press, text};
use crate::testids;
use crate::ui::units::duration;

/// The id of the panel's title.
const TITLE: &str = "entries-title";
/// The panel with the list of entries. Arrow keys move the selection while the list has the focus.
#[component]
pub fn EntriesPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    // The first row of the page that the user turned to. Selecting or stepping resets it.
    let page = RwSignal::new(None::<usize>);
    let is_followed = follow(replay);
    let shown = throttled_count(replay, is_followed);
    let filter = Filter::new(replay);
    let list = move || {
        let shown = shown.get();
        filter.seqs(replay, shown).map_or(Listed::All(shown), Listed::Only)
    };
    let listed = Memo::new(move |_| list());
    // The row number of the selected entry, if it is listed.
    let number = move |listed: &Listed| listed.number_of(replay.selected.get()?);
    let picked = move || listed.with(number);
    // This must not read the memo `listed`: see the module comment of `reactive`.
    let range = Memo::new(move |_| {
        let list = list();
        rows_shown(list.count(), page.get(), number(&list), is_followed.get())
    });
    let rows = move || {
        let (generation, selected, lit) = (replay.generation.get(), replay.selected.get(), replay.lit.get());
        let row = |seq| Row { generation, seq, is_picked: selected == Some(seq), is_lit: lit.contains(&seq) };
        let range = range.get();
        listed.with(|listed| range.filter_map(|index| listed.seq_at(index)).map(row).collect())
    };
    effect(move || {
        replay.selected.track();
        replay.position.track();
        filter.track();
        page.set(None);
    });
    effect(move || {
        let (range, selected) = (range.get(), replay.selected.get());
        let last = range.last().and_then(|index| listed.with_untracked(|listed| listed.seq_at(index)));
        let seq = untrack(picked).and(selected).or(last);
        browser::reveal_soon(row_id(seq.unwrap_or_default()), 0);
    });
    let on_key = move |event: KeyboardEvent| {
        let is_down = match event.key().as_str() {
            "ArrowUp" => false,
            "ArrowDown" => true,
            _ => return,
        };
        event.prevent_default();
        let from = replay.selected.get_untracked().unwrap_or(replay.shown_now() as u64);
        if let Some(to) = listed.with_untracked(|listed| listed.beside(from, is_down)) {
            replay.select(to);
        }
    };
    let active = attribute(move || picked().and(replay.selected.get()).map(row_id));
    view! {
        <section class="entries panel" aria-labelledby=TITLE>
            <h2 id=TITLE>"Entries"</h2>
            {piece_when(move || replay.count.get() > 0, move || view! { <FilterFields filter replay /> })}
            <Pager range page listed shown />
            <div
                class="entry-rows"
                role="listbox"
                tabindex="0"
                aria-labelledby=TITLE
                aria-activedescendant=active
                data-testid=testids::ENTRIES
                on:keydown=on_key
            >
                {reactive::rows(Arc::new(rows), Arc::new(move |key| row(key, replay)))}
            </div>
        </section>
    }
}

/// The delay after the verdict before a long run's list grows to its full size. Each of the two takes a whole frame.
const AFTER_VERDICT: Duration = Duration::from_millis(250);

/// Returns whether the list follows a run that is in progress or has only just ended.
fn follow(replay: Replay) -> RwSignal<bool> {
    let is_running = Memo::new(move |_| !replay.is_over() && replay.position.get().is_none());
    let is_followed = RwSignal::new(is_running.get_untracked());
    effect(move || {
        if is_running.get() {
            is_followed.set(true);
        } else if is_followed.get_untracked() {
            let settle = move || {
                is_followed.try_set(is_running.get_untracked());
            };
            set_timeout(settle, AFTER_VERDICT);
        }
    });
    is_followed
}

/// The minimum time between two updates of a long list that follows its run.
const UPDATE_INTERVAL: Duration = Duration::from_millis(300);

/// Returns the number of entries to list, throttled while a long run is followed.
fn throttled_count(replay: Replay, is_followed: RwSignal<bool>) -> RwSignal<usize> {
    let known = RwSignal::new(replay.shown_now());
    let is_due = StoredValue::new(false);
    effect(move || {
        let shown = replay.shown();
        if !is_followed.get() || shown <= ROWS_MAX && !replay.is_crowd() {
            known.set(shown);
        } else if !is_due.get_value() {
            is_due.set_value(true);
            let update = move || {
                is_due.try_set_value(false);
                known.try_set(replay.shown_now());
            };
            set_timeout(update, UPDATE_INTERVAL);
        }
    });
    known
}

fn row(Row { seq, is_picked, is_lit, .. }: Row, replay: Replay) -> AnyView {
    let Some(entry) = replay.entry(seq) else {
        return ().into_any();
    };
    view! {
        <div
            class="entry-row"
            class:is-lit=is_lit
            role="option"
            id=row_id(seq)
            data-testid=format!("entry-{seq}")
            data-event=entry.event.name()
            aria-selected=if is_picked { "true" } else { "false" }
            on:click=press(move || browser::hold_in_place(TITLE, || replay.select(seq)))
        >
            <span class="seq">{seq}</span>
            <span class="sentence">{untrack(|| replay.said(&entry))}</span>
            <span class="time">{duration(entry.at_us)}</span>
        </div>
    }
    .into_any()
}

#[component]
fn Pager(
    range: Memo<std::ops::Range<usize>>,
    page: RwSignal<Option<usize>>,
    listed: Memo<Listed>,
    shown: RwSignal<usize>,
) -> impl IntoView {
    let (count, is_all) =
        (move || listed.with(Listed::count), move || listed.with(|listed| matches!(listed, Listed::All(_))));
    let window = move || {
        let range = range.get();
        window_text(range.start + 1, range.end, count(), (!is_all()).then(|| shown.get()))
    };
    let turn = move |by: isize| {
        let start = range.get_untracked().start.saturating_add_signed(by * ROWS_MAX as isize);
        page.set(Some(start));
    };
    let button = move |label: &'static str, by: isize| {
        let is_at_end = move || if by < 0 { range.get().start == 0 } else { range.get().end >= count() };
        view! {
            <button
                type="button"
                class="button"
                aria-disabled=text(move || if is_at_end() { "true" } else { "false" })
                on:click=press(move || turn(by))
            >
                {label}
            </button>
        }
    };
    piece_when(
        move || count() > ROWS_MAX || !is_all(),
        move || {
            view! {
                <div class="pager">
                    {button(crate::ui::labels::EARLIER, -1)}
                    <span data-testid=testids::ENTRIES_LISTED>{text(window)}</span>
                    {button(crate::ui::labels::LATER, 1)}
                </div>
            }
        },
    )
}

fn row_id(seq: u64) -> String {
    format!("row-{seq}")
}

/// The visible range of a long list. A filtered list was searched up to the entry `searched`.
fn window_text(first: usize, last: usize, all: usize, searched: Option<usize>) -> String {
    match (searched, all) {
        (None, _) => format!("Entries {first} to {last} of {all}"),
        (Some(seq), 0) => format!("No match up to entry {seq}"),
        (Some(seq), _) => format!("{first} to {last} of {all} up to entry {seq}"),
    }
}
