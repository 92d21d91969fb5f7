//! Shows the outbox's rows and the status of each.

use leptos::prelude::*;
use model::view::fold::{FoldedRun, Outbox, OutboxRow, OutboxRowStatus};

use crate::labs::state::replay::Replay;
use crate::platform::reactive::{piece, piece_when, text};
use crate::testids;
use crate::ui::icon::{Icon, Sign};
use crate::ui::units::{count, duration};

/// The most rows that are shown. Beyond that, sent rows are left out first, and then the newest.
const ROWS_MAX: usize = 24;

/// The outbox's panel. Renders nothing for a run without an outbox.
#[component]
pub fn OutboxPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let is_used = |folded: &FoldedRun| folded.outbox.ever() > 0;
    let has_rows = move || replay.with_folded_at(replay.shown(), is_used).unwrap_or_default();
    piece_when(has_rows, move || {
        let summary = text(move || replay.with_folded_at(replay.moment(), summary_line).unwrap_or_default());
        let rows = piece(move || replay.with_folded_at(replay.moment(), |folded| rows(&folded.outbox)));
        view! {
            <section class="outbox panel" aria-labelledby="outbox-title" data-testid=testids::OUTBOX>
                <h2 id="outbox-title">{text(move || replay.titled("Outbox"))}</h2>
                <p class="outbox-summary" data-testid=testids::OUTBOX_SUMMARY>{summary}</p>
                {rows}
            </section>
        }
    })
}

/// Returns the outbox's depth, age and progress in one line.
fn summary_line(folded: &FoldedRun) -> String {
    let outbox = &folded.outbox;
    let all = outbox.ever();
    let oldest_us = outbox.oldest_since_us().map(|since_us| folded.end_us.saturating_sub(since_us));
    summary_text(outbox.depth(), oldest_us, all) + &slot(outbox.kept_bytes)
}

fn rows(outbox: &Outbox) -> AnyView {
    let all = outbox.rows();
    let is_sent = |row: &&OutboxRow| row.published_us.is_some();
    let over = all.len().saturating_sub(ROWS_MAX);
    let hidden_sent = all.iter().filter(|row| is_sent(row)).count().min(over);
    let mut to_drop = hidden_sent;
    let kept = all.iter().copied().filter(|row| {
        let drops = to_drop > 0 && is_sent(row);
        to_drop -= usize::from(drops);
        !drops
    });
    let shown: Vec<_> = kept.take(ROWS_MAX).map(|row| line(row, outbox)).collect();
    let later = all.len() - hidden_sent - shown.len();
    let before = (hidden_sent > 0).then(|| view! { <p class="quiet">{before_text(hidden_sent)}</p> });
    let after = (later > 0).then(|| view! { <p class="quiet">{after_text(later)}</p> });
    view! {
        {before}
        <ol class="outbox-rows">{shown}</ol>
        {after}
    }
    .into_any()
}

fn line(row: &OutboxRow, outbox: &Outbox) -> AnyView {
    let standing = &outbox.standing(row);
    let locker = outbox.locked_by(row).filter(|_| *standing == OutboxRowStatus::Unmarked);
    let (icon, class) = match standing {
        OutboxRowStatus::Waits => (Icon::Pause, "is-waiting"),
        OutboxRowStatus::Claimed(_) | OutboxRowStatus::Locked(_) => (Icon::Play, "is-waiting"),
        OutboxRowStatus::Parked => (Icon::Cross, "is-parked"),
        OutboxRowStatus::Held(_) => (Icon::Stop, "is-held"),
        OutboxRowStatus::Unmarked => (Icon::Forward, "is-unmarked"),
        OutboxRowStatus::Sent => (Icon::Tick, "is-sent"),
    };
    view! {
        <li class=class>
            <span class="outbox-place">{row.place}</span>
            <span class="outbox-event">{row.id.to_string()}</span>
            <span class="outbox-state">
                <Sign icon />
                {standing_text(standing) + &locker.map(|by| and_locked(by)).unwrap_or_default()}
            </span>
        </li>
    }
    .into_any()
}

/// The number of unsent rows and the age of the oldest.
fn summary_text(depth: usize, oldest_us: Option<u64>, all: usize) -> String {
    match oldest_us {
        None => format!("All rows are published: {all} of {all}."),
        Some(oldest_us) => format!(
            "{} to be sent, the oldest for {}. Published: {} of {all}.",
            count(depth as u64, "row waits", "rows wait"),
            duration(oldest_us),
            all.saturating_sub(depth)
        ),
    }
}

/// The disk space that the relay's replication slot retains, if it has one.
fn slot(kept_bytes: Option<u64>) -> String {
    kept_bytes.map_or_else(String::new, |kept| {
        format!(" The relay's replication slot retains {kept} bytes of WAL. If the relay stops reading, the WAL grows until the disk is full.")
    })
}

/// The number of hidden rows before the list.
fn before_text(rows: usize) -> String {
    format!("{} before these.", count(rows as u64, "sent row", "sent rows"))
}

/// The number of hidden rows after the list.
fn after_text(rows: usize) -> String {
    format!("{} after these.", count(rows as u64, "row", "rows"))
}

/// A row's status.
fn standing_text(standing: &OutboxRowStatus) -> String {
    match standing {
        OutboxRowStatus::Waits => "waits".to_owned(),
        OutboxRowStatus::Claimed(by) => format!("claimed by {by}"),
        OutboxRowStatus::Locked(by) => format!("locked by {by}"),
        OutboxRowStatus::Parked => "parked: cannot be read".to_owned(),
        OutboxRowStatus::Held(front) => format!("held behind {front}"),
        OutboxRowStatus::Unmarked => "sent, not marked".to_owned(),
        OutboxRowStatus::Sent => "sent".to_owned(),
    }
}

/// Follows the status of a sent row that other relays skip.
fn and_locked(by: &str) -> String {
    format!("; locked by {by}")
}
