//! `GET /room` and its websocket: who is in the room, and what the teacher asks of them.

use std::sync::Arc;
use std::time::Duration;

use axum::Json;
use axum::extract::State;
use axum::extract::ws::rejection::WebSocketUpgradeRejection;
use axum::extract::ws::{WebSocketUpgrade, close_code};
use axum::http::{HeaderMap, Method};
use axum::response::Response;
use axum::routing::get;
use schemars::JsonSchema;
use serde::Serialize;
use tokio::time::sleep;

use super::calls::{Call, Content, Limit, SuccessResponse};
use super::feed::socket::{DeliveryOptions, Disconnect, FeedSocket};
use super::feed::{CLIENT_MESSAGE_BYTES_MAX, permit};
use crate::class::activity::Activity;
use crate::class::follow::leads;
use crate::class::remote::{Presence, RemoteFrame};
use crate::class::room::origin;
use crate::class::roster::{GUESTS_MAX, GuestStatus, guest_id};
use crate::http::problem::ApiError;
use crate::http::share::Role;
use crate::state::AppState;

/// The shortest time between two frames. Changes within it are sent together.
const FRAME_INTERVAL: Duration = Duration::from_millis(50);
/// How often a feed looks for changes that only time makes, such as a guest who is now offline.
const RECHECK_INTERVAL: Duration = Duration::from_secs(1);

/// `GET /room`.
pub(super) const ROOM: Call = Call {
    id: "getRoom",
    method: Method::GET,
    path: "/api/v1/room",
    summary: "List the guests and their progress",
    text: "For the teacher of a shared server. A server that is not shared has no guests.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The guests, in the order of joining.",
        headers: &[],
        content: Some(Content {
            media: "application/json",
            schema: Some("Room"),
            example: Some(
                r#"{ "guests": [{ "name": "Guest 1", "online": true, "solved": ["lost-update"], "progress": "solved" }] }"#,
            ),
        }),
    }],
    refusals: &["not-told-here"],
    limits: &[Limit {
        name: "listed guests",
        max: GUESTS_MAX as u64,
        text: "A further guest replaces one who has left without any work, or else takes part unlisted.",
    }],
    handler: || get(show),
};

/// `GET /room/feed`.
pub(super) const FEED: Call = Call {
    id: "getRoomFeed",
    method: Method::GET,
    path: "/api/v1/room/feed",
    summary: "Follow the room over a websocket",
    text: "Sends a frame at once and after each change. Every frame is complete, and only the teacher's list the guests. \
           A guest is online while connected.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 101,
        text: "Each text message is one frame.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("RoomFrame"), example: None }),
    }],
    refusals: &["not-a-websocket", "feeds-taken"],
    limits: &[],
    handler: || get(open),
};

/// The room, as the teacher sees it.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
#[schemars(rename = "Room")]
pub(super) struct RoomStatus {
    /// The guests, in the order of joining.
    guests: Vec<GuestStatus>,
}

/// A message of the room's websocket.
#[derive(Debug, PartialEq, Serialize, JsonSchema)]
pub(super) struct RoomFrame {
    /// Rises with each change that concerns the client, such as a vote or a new question.
    revision: u64,
    activity: Activity,
    /// Whether the client is a guest's browser. The teacher, a following screen and a program are not.
    is_guest: bool,
    /// For the teacher: the guests.
    #[serde(skip_serializing_if = "Option::is_none")]
    room: Option<RoomStatus>,
    /// For the teacher: the address at which guests join.
    #[serde(skip_serializing_if = "Option::is_none")]
    join_address: Option<String>,
    /// For the teacher: the join code.
    #[serde(skip_serializing_if = "Option::is_none")]
    join_code: Option<String>,
    /// For the teacher: rises when Next or Back on `/room` moves the talk. `/talk/shown` then leads to its page.
    #[serde(skip_serializing_if = "Option::is_none")]
    projector_moves: Option<u64>,
    /// For the teacher's own pages, and no part of the API.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schemars(skip)]
    remote: Option<RemoteFrame>,
}

async fn show(State(state): State<AppState>, headers: HeaderMap) -> Result<Json<RoomStatus>, ApiError> {
    if !leads(&state, &headers) {
        return Err(ApiError::NotToldHere);
    }
    Ok(Json(RoomStatus { guests: state.class.roster.guests() }))
}

async fn open(
    State(state): State<AppState>,
    headers: HeaderMap,
    upgrade: Result<WebSocketUpgrade, WebSocketUpgradeRejection>,
) -> Result<Response, ApiError> {
    let upgrade = upgrade.map_err(|rejection| ApiError::NotAWebsocket(rejection.body_text()))?;
    let permit = permit(&state, &headers)?;
    let upgrade =
        upgrade.max_message_size(CLIENT_MESSAGE_BYTES_MAX).read_buffer_size(CLIENT_MESSAGE_BYTES_MAX);
    Ok(upgrade.on_upgrade(async move |socket| {
        let _permit = permit;
        let options = DeliveryOptions { is_binary: false, is_asked: false };
        let mut socket = FeedSocket::new(socket, Arc::clone(&state.metrics), options);
        let sent = match send_frames(&mut socket, &state, &headers).await {
            Err(Disconnect::Closed) => socket.hang_up().await,
            sent => sent,
        };
        if let Err(cut) = sent {
            tracing::debug!("the room's feed was cut: {cut:?}");
        }
    }))
}

/// Nothing is queued: a slow client gets only the newest state.
async fn send_frames(
    socket: &mut FeedSocket,
    state: &AppState,
    headers: &HeaderMap,
) -> Result<(), Disconnect> {
    let guest = guest_id(headers).filter(|_| !leads(state, headers));
    let _presence = guest.and_then(|id| state.class.roster.connect(id));
    let teachers = state.share.as_ref().filter(|_| state.is_teacher(headers));
    let join_address = teachers.map(|share| origin(state, share, headers));
    let mut changes = state.class.roster.changes();
    let mut remote_changes = state.class.roster.remote.changes();
    let mut last = None;
    let mut window = None;
    loop {
        // A new class has another code.
        if state.share.as_ref().is_some_and(|share| share.guest(headers) == Role::Stranger) {
            return socket.close(close_code::POLICY).await;
        }
        let all_changes = *changes.borrow_and_update();
        let frame = RoomFrame {
            revision: if guest.is_some() { state.class.roster.announcements() } else { all_changes },
            activity: state.class.roster.activity(),
            is_guest: guest.is_some(),
            room: teachers.map(|_| RoomStatus { guests: state.class.roster.guests() }),
            join_address: join_address.clone(),
            join_code: teachers.map(|share| share.code().to_owned()),
            projector_moves: teachers.map(|_| state.class.roster.projector_moves()),
            remote: teachers.map(|_| state.class.roster.remote.frame()),
        };
        if last.as_ref() != Some(&frame) {
            state.class.until_stored().await;
            socket.send_json(&frame).await?;
            last = Some(frame);
            sleep(FRAME_INTERVAL).await;
        }
        tokio::select! {
            () = state.stop.cancelled() => return socket.close(close_code::AWAY).await,
            heard = socket.listen_for_text() => {
                // A window that can be the projector sends its id, and an empty text when it no longer can.
                if let Some(id) = heard?.filter(|_| teachers.is_some()) {
                    drop(window.take());
                    window = (!id.is_empty()).then(|| Presence::new(&state.class.roster, id.to_string()));
                }
            }
            // The state holds the sender, so this cannot fail.
            _ = changes.changed() => {}
            _ = remote_changes.changed(), if teachers.is_some() => {}
            () = sleep(RECHECK_INTERVAL) => {}
        }
    }
}
