//! Relays the desk's presses to the projector, and the projector's sentence and controls to the desk.
//!
//! The projector's page takes each step itself, so the two screens have no positions that could differ.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

use axum::extract::{DefaultBodyLimit, Form, State};
use axum::http::{HeaderMap, StatusCode};
use axum::routing::post;
use axum::{Json, Router};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::room::require_teacher;
use super::roster::Roster;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// A projector counts as connected while its websocket is open, and for this long after that or after a report.
const SILENCE_MAX: Duration = Duration::from_secs(4);
/// The same for a projector that was sent to another page, which a busy machine is slow to load.
const PAGE_CHANGE_MAX: Duration = Duration::from_secs(15);
/// The number of recent presses in each frame. One frame may have to deliver several.
const PRESSES_KEPT: usize = 8;
/// The maximum size of a report or a press.
const BODY_BYTES_MAX: usize = 16 * 1024;

/// The display state that one of the teacher's windows reports.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
struct Report {
    /// The window's random id.
    window: String,
    /// Whether the desk's Projector button opened the window.
    is_dedicated: bool,
    /// The number of the stop for which the page was loaded.
    stop: usize,
    sentence: String,
    tone: String,
    /// The position within the stop, such as `2 of 3`.
    position: String,
    /// The label of the next step; empty while the page cannot take one.
    next: String,
    shows_code: bool,
    controls: Vec<Control>,
}

/// A control of the projector that the desk can press.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Control {
    name: String,
    label: String,
    is_enabled: bool,
    /// `None` unless the control is a switch.
    is_on: Option<bool>,
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
struct Press {
    #[serde(skip_deserializing)]
    number: u64,
    control: String,
}

/// The part of the teacher's frames that `desk.js` and `projector.js` read.
#[derive(Debug, PartialEq, Serialize)]
pub(crate) struct RemoteFrame {
    projector: Option<Report>,
    presses: VecDeque<Press>,
}

/// The projector's last report, and the latest presses.
#[derive(Debug, Default)]
pub(crate) struct Relay {
    report: Option<Report>,
    /// When the report's window stops counting as connected, unless it is in `open_windows`.
    expires_at: Option<Instant>,
    /// The window of each [`Presence`]. The limit on feeds bounds their number.
    open_windows: Vec<String>,
    presses: VecDeque<Press>,
}

impl Relay {
    fn projector(&self, now: Instant) -> Option<&Report> {
        let report = self.report.as_ref()?;
        let is_recent = self.expires_at.is_some_and(|expires_at| now < expires_at);
        (is_recent || self.open_windows.contains(&report.window)).then_some(report)
    }

    /// Notes that a websocket of this window has closed.
    fn disconnect(&mut self, window: &str, expires_at: Instant) {
        if let Some(index) = self.open_windows.iter().position(|open| open == window) {
            self.open_windows.swap_remove(index);
        }
        if self.report.as_ref().is_some_and(|report| report.window == window) {
            self.expires_at = Some(expires_at);
        }
    }

    /// Keeps a report, unless another window is the projector. Returns whether the desk's view has changed.
    fn receive(&mut self, report: Report, now: Instant) -> bool {
        let current = self.projector(now);
        let is_accepted = current.is_none_or(|current| {
            current.window == report.window || report.is_dedicated && !current.is_dedicated
        });
        if !is_accepted {
            return false;
        }
        let has_changed = current != Some(&report);
        self.report = Some(report);
        self.expires_at = self.expires_at.max(Some(now + SILENCE_MAX));
        has_changed
    }

    /// Queues a press. Returns false if no projector is connected.
    fn press(&mut self, control: String, now: Instant) -> bool {
        if self.projector(now).is_none() {
            return false;
        }
        let number = self.presses.back().map_or(1, |last| last.number + 1);
        self.presses.push_back(Press { number, control });
        if self.presses.len() > PRESSES_KEPT {
            self.presses.pop_front();
        }
        true
    }
}

/// Keeps a window connected for as long as its websocket is open, however busy its page is.
pub(crate) struct Presence<'a> {
    room: &'a Roster,
    window: String,
    /// How often the projector had been moved when the window connected.
    moves: u64,
}

impl<'a> Presence<'a> {
    pub(crate) fn new(room: &'a Roster, window: String) -> Self {
        room.remote.relay.send_modify(|relay| relay.open_windows.push(window.clone()));
        Self { room, window, moves: room.projector_moves() }
    }
}

impl Drop for Presence<'_> {
    fn drop(&mut self) {
        let grace = if self.room.projector_moves() == self.moves { SILENCE_MAX } else { PAGE_CHANGE_MAX };
        self.room.remote.relay.send_modify(|relay| relay.disconnect(&self.window, Instant::now() + grace));
    }
}

/// The link between the desk and the projector. It is not saved with the class.
#[derive(Debug, Default)]
pub(crate) struct Remote {
    relay: watch::Sender<Relay>,
}

impl Remote {
    pub(crate) fn changes(&self) -> watch::Receiver<Relay> {
        self.relay.subscribe()
    }

    pub(crate) fn has_projector(&self) -> bool {
        self.relay.borrow().projector(Instant::now()).is_some()
    }

    pub(crate) fn frame(&self) -> RemoteFrame {
        let relay = self.relay.borrow();
        RemoteFrame { projector: relay.projector(Instant::now()).cloned(), presses: relay.presses.clone() }
    }
}

pub(super) fn routes() -> Router<AppState> {
    Router::new()
        .route("/room/press", post(press))
        .route("/room/projector", post(report))
        .layer(DefaultBodyLimit::max(BODY_BYTES_MAX))
}

async fn press(
    State(state): State<AppState>,
    headers: HeaderMap,
    Form(Press { control, .. }): Form<Press>,
) -> Result<StatusCode, ApiError> {
    require_teacher(&state, &headers)?;
    let is_queued =
        state.class.roster.remote.relay.send_if_modified(|relay| relay.press(control, Instant::now()));
    Ok(if is_queued { StatusCode::NO_CONTENT } else { StatusCode::CONFLICT })
}

async fn report(
    State(state): State<AppState>,
    headers: HeaderMap,
    Json(report): Json<Report>,
) -> Result<StatusCode, ApiError> {
    require_teacher(&state, &headers)?;
    state.class.roster.remote.relay.send_if_modified(|relay| relay.receive(report, Instant::now()));
    Ok(StatusCode::NO_CONTENT)
}
