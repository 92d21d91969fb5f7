//! Declares and handles the calls that open a scene on a shop, and report its play.

use axum::Json;
use axum::extract::{Request, State};
use axum::http::{HeaderMap, Method, StatusCode};
use axum::routing::{get, post};
use model::shop::{ScenePlay, SceneRequest};

use super::calls::{json, ok};
use super::{Found, Owned, body, take_over};
use crate::api::calls::{Call, SuccessResponse};
use crate::class::shop::scene_opened;
use crate::http::problem::ApiError;
use crate::state::AppState;

const PATH: &str = "/api/v1/systems/{id}/scene";
const REQUEST: &str = r#"{ "scene": "second-delivery", "side": 1, "play": true }"#;
const PLAY: &str = r#"{
  "number": 1, "scene": "second-delivery", "side": 1, "state": "playing",
  "results": [], "traces": [], "code": null, "error": null
}"#;

/// `POST /systems/{id}/scene`.
pub(in crate::api) const OPEN_SCENE: Call = Call {
    id: "openSystemScene",
    method: Method::POST,
    path: PATH,
    summary: "Open or play one side of a scene",
    text: "The system is reset, and gets the side's settings without background traffic. With `play`, the side's triggers \
           follow. The latest request replaces any earlier play.",
    query: &[],
    body: Some(json("SystemSceneRequest", Some(REQUEST))),
    answers: &[SuccessResponse {
        status: 202,
        text: "The new play. The feed reports its progress as `scene`.",
        headers: &[],
        content: Some(json("SystemScenePlay", None)),
    }],
    refusals: &[
        "no-such-system",
        "not-yours",
        "bad-body",
        "not-json",
        "too-large",
        "broken-body",
        "not-possible",
    ],
    limits: &[],
    handler: || post(open),
};

/// `GET /systems/{id}/scene`.
pub(in crate::api) const SCENE: Call = Call {
    id: "getSystemScene",
    method: Method::GET,
    path: PATH,
    summary: "The latest play of a scene: its results, steps and code",
    text: "Poll while `state` is playing. A play fails if an engine is down, if it takes over a minute, or if a switch, a \
           trigger or an order interrupts it.",
    query: &[],
    body: None,
    answers: &[ok("The play so far, or null if no scene was opened.", json("SystemScenePlay", Some(PLAY)))],
    refusals: &["no-such-system"],
    limits: &[],
    handler: || get(show),
};

async fn open(
    State(state): State<AppState>,
    Owned(shop): Owned,
    shown: HeaderMap,
    request: Request,
) -> Result<(StatusCode, Json<ScenePlay>), ApiError> {
    let request: SceneRequest = body::read(request, &body::SCENE).await?;
    let play = shop.open_scene(&request)?;
    if request.play {
        take_over(&state, &shown, shop.id());
    } else {
        scene_opened(&state, &shown, &shop, &play.scene);
    }
    Ok((StatusCode::ACCEPTED, Json(play)))
}

async fn show(Found(shop): Found) -> Json<Option<ScenePlay>> {
    Json(shop.scene())
}
