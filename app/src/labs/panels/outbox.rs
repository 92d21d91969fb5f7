//! Shows the outbox's rows and the status of each.

use leptos::prelude::*;
use model::view::fold::{FoldedRun, Outbox, OutboxRow, OutboxRowStatus};

use super::icon::{Icon, Sign};
use crate::platform::reactive::{piece, piece_when, text};
use crate::state::replay::Replay;
use crate::testids;
use crate::words::outbox as words;

/// The most rows that are shown. Beyond that, sent rows are left out first, and then the newest.
const ROWS_MAX: usize = 24;

/// The outbox's panel. Renders nothing for a run without an outbox.
#[component]
pub fn OutboxPanel(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    let is_used = |stage: &FoldedRun| stage.outbox.ever() > 0;
    let has_rows = move || replay.with_stage(is_used).unwrap_or_default();
    piece_when(has_rows, move || {
        let summary = text(move || replay.with_stage_at(replay.moment(), summary_line).unwrap_or_default());
        let rows = piece(move || replay.with_stage_at(replay.moment(), |stage| rows(&stage.outbox)));
        view! {
            <section class="outbox panel" aria-labelledby="outbox-title" data-testid=testids::OUTBOX>
                <h2 id="outbox-title">{text(move || replay.titled(words::TITLE))}</h2>
                <p class="outbox-summary" data-testid=testids::OUTBOX_SUMMARY>{summary}</p>
                {rows}
            </section>
        }
    })
}

/// Returns the outbox's depth, age and progress in one line.
fn summary_line(stage: &FoldedRun) -> String {
    let outbox = &stage.outbox;
    let all = outbox.ever();
    let oldest_us = outbox.oldest_since_us().map(|since_us| stage.end_us.saturating_sub(since_us));
    words::summary(outbox.depth(), oldest_us, all) + &words::slot(outbox.kept_bytes)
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
    let before = (hidden_sent > 0).then(|| view! { <p class="quiet">{words::before(hidden_sent)}</p> });
    let after = (later > 0).then(|| view! { <p class="quiet">{words::after(later)}</p> });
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
                {words::standing(standing) + &locker.map(|by| words::and_locked(by)).unwrap_or_default()}
            </span>
        </li>
    }
    .into_any()
}
