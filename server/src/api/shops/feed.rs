//! `GET /systems/{id}/feed`: streams a shop's samples, notices, traces and flow over a websocket.

use std::sync::Arc;

use axum::extract::State;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{WebSocketUpgrade, close_code};
use axum::http::HeaderMap;
use axum::response::Response;
use model::shop::Frame;
use model::shop::load::{PAGE_HIDDEN, PAGE_VISIBLE};
use shop::Watcher;
use tokio_util::sync::CancellationToken;

use super::{FLAG, Found};
use crate::api::feed::socket::{DeliveryOptions, Disconnect, FeedSocket};
use crate::api::feed::{CLIENT_MESSAGE_BYTES_MAX, permit};
use crate::api::query::Pairs;
use crate::class::shop::connect_console;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// Opens the feed.
pub(super) async fn open(
    State(state): State<AppState>,
    Found(shop): Found,
    shown: HeaderMap,
    mut query: Pairs,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Response, ApiError> {
    let wants_traces = query.name("traces", FLAG) == "1";
    let wants_flow = query.name("flow", FLAG) == "1";
    query.end()?;
    let upgrade = upgrade.map_err(|rejection| ApiError::NotAWebsocket(rejection.body_text()))?;
    let permit = permit(&state, &shown)?;
    // The console asks for traces, and a scene's page does not.
    if wants_traces {
        connect_console(&state, &shown, &shop).await;
    }
    let (stop, metrics) = (state.stop.clone(), Arc::clone(&state.metrics));
    // The default read buffer is 128 KiB for each watcher, who sends only pongs and single words.
    let upgrade =
        upgrade.max_message_size(CLIENT_MESSAGE_BYTES_MAX).read_buffer_size(CLIENT_MESSAGE_BYTES_MAX);
    Ok(upgrade.on_upgrade(async move |socket| {
        let _permit = permit;
        let mut socket =
            FeedSocket::new(socket, metrics, DeliveryOptions { is_binary: false, is_asked: false });
        let watcher = if wants_flow {
            shop.watch_flow(wants_traces)
        } else if wants_traces {
            shop.watch_with_traces()
        } else {
            shop.watch()
        };
        let sent = match send_frames(&mut socket, watcher, stop).await {
            Err(Disconnect::Closed) => socket.hang_up().await,
            sent => sent.inspect_err(|_| shop.note_lost_watcher()),
        };
        if let Err(cut) = sent {
            tracing::debug!("a system's feed was cut: {cut:?}");
        }
    }))
}

/// Nothing is queued here: a client that falls behind gets a new snapshot from its watcher.
async fn send_frames(
    socket: &mut FeedSocket,
    mut watcher: Watcher,
    stop: CancellationToken,
) -> Result<(), Disconnect> {
    let code = loop {
        tokio::select! {
            // The watcher first, so that a shop's own last frame is not followed by a second one.
            biased;
            frame = watcher.next() => match frame {
                Some(frame) => socket.send(frame.as_ref().to_owned()).await?,
                None if stop.is_cancelled() => break close_code::AWAY,
                None => break close_code::NORMAL,
            },
            () = stop.cancelled() => {
                socket.send_json(&Frame::Stopped { reason: "The server has stopped.".into() }).await?;
                break close_code::AWAY;
            }
            heard = socket.listen_for_text() => match heard?.as_deref() {
                Some(PAGE_VISIBLE) => watcher.set_page_visible(true),
                Some(PAGE_HIDDEN) => watcher.set_page_visible(false),
                _ => {}
            },
        }
    };
    socket.close(code).await
}
