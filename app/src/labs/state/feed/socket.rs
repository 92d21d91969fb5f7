//! Reads a run's WebSocket feed into the replay and reconnects when the connection is lost.

use std::pin::Pin;

use futures::{Sink, StreamExt};
use gloo_net::websocket::futures::WebSocket;
use gloo_net::websocket::{self, Message};
use leptos::prelude::*;
use model::journal::wire::{CloseReason, Frame, PROTOCOL, RunState};

use crate::client::transport::open_websocket;
use crate::labs::state::replay::{Connection, Replay};
use crate::platform::browser;

/// The wait before the first attempt to reconnect, in milliseconds; it doubles each time.
const BACKOFF_MS: u32 = 250;
/// The longest wait.
const BACKOFF_MS_MAX: u32 = 5_000;
/// The most attempts in a row that bring no data, about a quarter of an hour. Then the page gives up and says so.
const ATTEMPTS_MAX: u32 = 180;

/// The message that requests the next frame of entries. The server ignores its text.
const NEXT: &str = "next";

/// The way in which one connection ended.
enum End {
    /// The run has no more entries that this page can read, or another run took its place on the screen.
    Over,
    /// The connection broke. A greeting alone does not count as data: a server that can send nothing else would be
    /// retried at once, for ever.
    Lost { got_data: bool },
}

/// Follows a run's feed to its end.
pub(super) async fn follow(replay: Replay, id: String) {
    let mut attempts = 0;
    while attempts < ATTEMPTS_MAX {
        match read_connection(replay, &id).await {
            End::Over => return,
            End::Lost { got_data } => attempts = if got_data { 0 } else { attempts + 1 },
        }
        if !is_shown(replay, &id) {
            return;
        }
        replay.connection.set(Connection::Lost);
        browser::sleep(BACKOFF_MS.saturating_mul(1 << attempts.min(8)).min(BACKOFF_MS_MAX)).await;
    }
    replay.connection.set(Connection::GivenUp);
}

async fn read_connection(replay: Replay, id: &str) -> End {
    let path = format!("/api/v1/runs/{id}/feed?offers=all&turns=asked&after={}", replay.last_seq());
    let Some(mut socket) = open_websocket(&path) else {
        return End::Lost { got_data: false };
    };
    let mut got_data = false;
    while let Some(Ok(message)) = socket.next().await {
        if !is_shown(replay, id) {
            return End::Over;
        }
        let Message::Text(text) = message else { continue };
        // A websocket delivers only whole messages, so requesting this one again would not help.
        let Ok(frame) = serde_json::from_str::<Frame>(&text) else {
            return other_version(replay);
        };
        got_data |= matches!(frame, Frame::Entries { .. } | Frame::Offer { .. });
        match frame {
            Frame::Hello { protocol, .. } if protocol != PROTOCOL => return other_version(replay),
            Frame::Hello { state, .. } => on_hello(replay, state),
            Frame::Entries { entries } => {
                if !replay.take_soon(entries) {
                    return End::Lost { got_data };
                }
                if replay.has_enough() {
                    return on_bye(replay, got_data, "");
                }
                // Frames are requested one at a time: a browser that receives entries without a pause never paints.
                leave_time_to_draw(replay).await;
                ask_for_next(&mut socket);
            }
            Frame::Offer { offer } => replay.take_offer(offer),
            Frame::Bye { code: CloseReason::Forgotten, .. } => {
                replay.take_waiting();
                replay.connection.set(Connection::Forgotten);
                if !is_over(replay) {
                    replay.state.set(Some(RunState::Interrupted));
                }
                return End::Over;
            }
            Frame::Bye { reason, .. } => return on_bye(replay, got_data, &reason),
        }
    }
    End::Lost { got_data }
}

/// The connection may have closed while the page was painting. Earlier frames can still be read, and say how it ended.
fn ask_for_next(socket: &mut WebSocket) {
    if matches!(socket.state(), websocket::State::Open) {
        // A browser refuses to send only while it connects.
        let _ = Pin::new(socket).start_send(Message::Text(NEXT.into()));
    }
}

/// Waits until the folded entries are painted. On a machine that is busy with the run, parsing, folding and painting
/// each take an animation frame.
async fn leave_time_to_draw(replay: Replay) {
    let folded = replay.count.get_untracked();
    browser::drawn().await;
    if replay.count.try_get_untracked().is_some_and(|count| count != folded) && !is_over(replay) {
        browser::drawn().await;
        browser::drawn().await;
    }
}

fn on_hello(replay: Replay, state: RunState) {
    replay.take_waiting();
    replay.connection.set(Connection::Live);
    // The page may have come with the verdict already, and a finished run never runs again.
    if !is_over(replay) {
        replay.state.set(Some(state));
    }
}

fn other_version(replay: Replay) -> End {
    replay.take_waiting();
    replay.connection.set(Connection::OtherVersion);
    End::Over
}

fn on_bye(replay: Replay, got_data: bool, reason: &str) -> End {
    replay.take_waiting();
    if is_over(replay) {
        replay.connection.set(Connection::Over);
        return End::Over;
    }
    leptos::logging::log!("the feed ended before the run: {reason}");
    End::Lost { got_data }
}

fn is_over(replay: Replay) -> bool {
    matches!(replay.state.get_untracked(), Some(RunState::Finished | RunState::Interrupted))
}

/// Whether this run is still the one on the screen.
fn is_shown(replay: Replay, id: &str) -> bool {
    replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.id == id))
}
