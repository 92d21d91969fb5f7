//! Shows the connection status, and a banner when the connection is lost.

use leptos::prelude::*;
use model::journal::manual::{Mover, Offer};
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::journal::wire::RunState;
use model::spec::catalog::Catalog;

use super::explanation::Headline;
use super::verdict::{self, headline};
use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::{Connection, Replay};
use crate::labs::summary;
use crate::platform::browser;
use crate::platform::reactive::{Live, effect, piece, piece_when, press, text};
use crate::routes::following;
use crate::testids;

/// The banner if the page cannot parse the server's messages.
const OTHER_VERSION: &str = "This page and the server have different versions. Reload the page; if that does not help, restart the server.";
/// Stands above a run's result once the form has other settings.
const EARLIER_RUN: &str = "This is the result of the earlier settings. Press Run to try the new ones.";

/// The connection's state.
#[component]
pub fn ConnectionState(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
    /// Whether the run belongs to earlier settings than the form's, on a page that has a form.
    #[prop(optional_no_strip)]
    is_earlier: Option<Live<bool>>,
) -> impl IntoView {
    let earlier = piece_when(
        move || is_earlier.as_ref().is_some_and(|is_earlier| is_earlier()),
        || view! { <p class="earlier-run" data-testid=testids::EARLIER_RUN>{EARLIER_RUN}</p> },
    );
    let state = text(move || match replay.connection.get() {
        Connection::Idle => "idle",
        Connection::Connecting => "connecting",
        Connection::Live => "live",
        Connection::Lost | Connection::GivenUp | Connection::OtherVersion | Connection::Forgotten => "lost",
        Connection::Over => "over",
    });
    let is_following = following::is_follower();
    let status = text(move || match replay.connection.get() {
        Connection::Idle => String::new(),
        Connection::Connecting => "Connecting".to_owned(),
        Connection::Live if replay.is_over() => "Receiving".to_owned(),
        Connection::Live => progress_text(replay, is_following).to_owned(),
        Connection::Lost => {
            // Update with each entry, because the text says where the feed will resume.
            replay.count.track();
            lost(replay.last_seq())
        }
        Connection::GivenUp => {
            "Connection lost. Reload the page to try again; no entries are lost.".to_owned()
        }
        Connection::OtherVersion => OTHER_VERSION.to_owned(),
        Connection::Forgotten => {
            "The run was deleted from the server. Only the entries shown here remain.".to_owned()
        }
        Connection::Over if replay.state.get() == Some(RunState::Interrupted) => match replay.part() {
            Some(_) => "Interrupted: the last entries give the reason.".to_owned(),
            None => cut(&replay.cut()),
        },
        // Repeat the verdict, because its own panel is out of view on a phone.
        Connection::Over => replay.verdict.with(|verdict| match verdict {
            Some(verdict) => judged_text(&headline(
                replay,
                verdict,
                catalog.with_value(|catalog| summary::verdict(verdict, catalog)),
            )),
            None => "All entries are loaded.".to_owned(),
        }),
    });
    let judged = move || judged(replay);
    let ruling = text(move || match judged() {
        Some(verdict) if verdict.is_broken() => "broken",
        Some(verdict) if verdict.holds() => "holds",
        Some(_) => "undecided",
        None => "",
    });
    // A headline that can be read at a glance, or from the back of a room.
    let went_wrong = text(move || {
        judged()
            .filter(Verdict::is_broken)
            .map(|verdict| {
                headline(replay, &verdict, catalog.with_value(|catalog| summary::breaches(&verdict, catalog)))
            })
            .unwrap_or_default()
    });
    let part = piece(move || {
        let (held, all) = replay.part()?;
        let more = replay.has_room().then(|| {
            view! {
                <button type="button" class="button" data-testid=testids::MORE_ENTRIES on:click=press(move || replay.want_more())>
                    "Load more"
                </button>
            }
        });
        Some(view! {
            <div class="connection-row">
                <p class="connection" data-testid=testids::PART>{part_text(held, all)}</p>
                {more}
            </div>
        })
    });
    view! {
        <div class="connection-row" id=browser::OUTCOME tabindex="-1" data-ruling=ruling>
            <div class="connection-words">
                {earlier}
                <p class="went-wrong">{went_wrong}</p>
                <Headline replay />
                <p class="connection" role="status" data-testid=testids::CONNECTION data-state=state>
                    {status}
                </p>
                <p class="meanwhile">{text(move || strategy_idea(replay, catalog).unwrap_or_default())}</p>
            </div>
            <ShowNext replay catalog />
        </div>
        {part}
    }
}

/// Returns the strategy's idea while a scheduled run advances by itself, so that the user knows what to look for
/// (tracked).
fn strategy_idea(replay: Replay, catalog: CatalogHandle) -> Option<String> {
    replay.run.with(|run| {
        let spec = &run.as_ref().filter(|_| !replay.is_over())?.spec;
        let is_watched = spec.is_scheduled() && !spec.schedule.is_manual();
        let idea = |catalog: &Catalog| Some(catalog.strategy(&spec.scenario, &spec.strategy)?.idea.clone());
        catalog.with_value(idea).filter(|_| is_watched)
    })
}

/// Returns the verdict, once all entries have arrived (tracked).
fn judged(replay: Replay) -> Option<Verdict> {
    replay.verdict.get().filter(|_| replay.connection.get() == Connection::Over)
}

/// A button that shows the evidence for a broken invariant, because the verdict's panel is usually out of view below
/// the diagram. Each press moves to the next broken invariant.
#[component]
fn ShowNext(replay: Replay, catalog: CatalogHandle) -> impl IntoView {
    let next = RwSignal::new(0);
    effect(move || {
        replay.generation.track();
        next.set(0);
    });
    piece(move || {
        let is_broken = |judgement: &Judgement| judgement.ruling == Ruling::Broken;
        let mut broken: Vec<Judgement> = judged(replay)?.judgements.into_iter().filter(is_broken).collect();
        let (index, all) = (next.get(), broken.len());
        let judgement = (index < all).then(|| broken.swap_remove(index))?;
        let what =
            catalog.with_value(|catalog| Some(catalog.invariant(&judgement.invariant)?.breach.clone()));
        let words = show_me(what.filter(|_| all > 1), index > 0);
        let show = press(move || {
            replay.show_me(judgement.evidence.clone());
            browser::scroll_to_diagram();
            next.set((index + 1) % all);
        });
        Some(view! {
            <button type="button" class="button" data-testid=testids::SHOW_FIRST on:click=show>{words}</button>
        })
    })
}

/// Returns the status text of a run in progress.
fn progress_text(replay: Replay, is_following: bool) -> &'static str {
    if replay.state.get() == Some(RunState::Queued) && replay.count.get() == 0 {
        return "Queued";
    }
    let is_stopped = |offer: &Offer| offer.paused || offer.mover == Mover::Manual && !offer.may_choose;
    let is_paused = replay.offer.with(|offer| offer.as_ref().is_some_and(is_stopped));
    match is_paused {
        // The fault buttons of a live run need the space beside it.
        true if replay.is_live() => "Paused",
        true => "Paused: every actor waits before its next step, and the clock is stopped",
        false if replay.offer.with(|offer| offer.as_ref().is_some_and(|offer| offer.may_choose)) => {
            if is_following {
                "Waiting for the presenter"
            } else {
                "Choose the next step"
            }
        }
        false => "Running",
    }
}

/// The banner while the page reconnects.
fn lost(last_seq: u64) -> String {
    format!("Connection lost. Reconnecting from entry {}. No entries are lost.", last_seq + 1)
}

/// The status of an interrupted run.
fn cut(reason: &str) -> String {
    // The reason is an entry too, so it is missing if entries could not be written.
    let unkept = "its entries could not be saved; the server\u{2019}s disk may be full";
    let reason = if reason.is_empty() { unkept } else { reason.trim_end_matches('.') };
    format!("Interrupted: {reason}. All earlier entries are shown.")
}

/// Shown if only the start of a run is loaded.
fn part_text(held: usize, all: u64) -> String {
    format!("The first {held} of {all} entries are loaded. The verdict covers all of them.")
}

/// The status of a run that has a verdict.
fn judged_text(verdict: &str) -> String {
    format!("{verdict}.")
}

/// The label of [`SHOW_ME`] if there are several violations; it names the one that it shows.
fn show_me(what: Option<String>, is_next: bool) -> String {
    let show = if is_next { "Show next" } else { verdict::SHOW_ME };
    what.map_or_else(|| verdict::SHOW_ME.to_owned(), |what| format!("{show}: {what}"))
}
