//! Shows the status of a run's feed, and a banner when the connection is lost.

use leptos::prelude::*;
use model::journal::manual::{Mover, Offer};
use model::journal::wire::RunState;

use crate::labs::state::CatalogHandle;
use crate::labs::state::replay::{Connection, Replay};
use crate::labs::story;
use crate::platform::reactive::{flag, piece, press, text};
use crate::routes::following;
use crate::testids;

/// The banner if the page cannot parse the server's messages.
const OTHER_VERSION: &str = "This page and the server have different versions. Reload the page; if that does not help, restart the server.";

/// The status in one line. Screen readers announce it, so at the end it repeats the verdict for them.
#[component]
pub fn ConnectionStatus(
    /// The run.
    replay: Replay,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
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
        Connection::Over => replay.verdict.with(|verdict| match verdict {
            Some(verdict) => format!("{}.", story::headline(verdict, &catalog.read_value())),
            None => "All entries are loaded.".to_owned(),
        }),
    });
    let repeats_verdict = flag(move || {
        let has_arrived = matches!(replay.connection.get(), Connection::Idle | Connection::Over);
        has_arrived && replay.state.get() == Some(RunState::Finished) && replay.verdict.with(Option::is_some)
    });
    view! {
        <p class="connection" class:visually-hidden=repeats_verdict role="status" data-testid=testids::CONNECTION data-state=state>
            {status}
        </p>
    }
}

/// Says that only the start of a long run is loaded, and offers to load more.
#[component]
pub fn LoadedPart(
    /// The run.
    replay: Replay,
) -> impl IntoView {
    piece(move || {
        let (held, all) = replay.part()?;
        let more = replay.has_room().then(|| {
            view! {
                <button type="button" class="link-button" data-testid=testids::MORE_ENTRIES on:click=press(move || replay.want_more())>
                    "Load more"
                </button>
            }
        });
        Some(view! {
            <p class="loaded-part quiet"><span data-testid=testids::PART>{part_text(held, all)}</span>" "{more}</p>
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
        true if replay.is_live() => "Paused: every actor waits before its next step",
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
