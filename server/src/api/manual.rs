//! Manual mode over HTTP: lists the moves that a run allows now, and makes one.

use axum::Json;
use axum::extract::{FromRequest, Request, State};
use axum::http::{HeaderMap, Method};
use axum::routing::{get, post};
use lab_runner::LabRunner;
use model::journal::manual::{IDLE_S_MAX, MANUAL_OUTAGE_S_MAX, ManualMove, Offer, PAUSED_S_MAX};
use model::spec::{FieldError, FieldErrors};

use super::runs::{check_owner, find};
use super::{RunId, examples};
use crate::api::calls::{Call, Content, Limit, SuccessResponse};
use crate::http::json_body;
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::strict_json;

/// The maximum size of a move's body, which is well above what its longest fields need.
const BYTES_MAX: usize = 4 * 1024;

/// `GET /runs/{id}/hand`.
pub(crate) const OFFER: Call = Call {
    id: "getOffer",
    method: Method::GET,
    path: "/api/v1/runs/{id}/hand",
    summary: "List the manual actions that a run allows now",
    text: "Returns the latest offer: which actors can step and what each would do, which are blocked and by \
           whom, and which are asleep. The feed sends each new offer in an `offer` frame. A run in manual \
           mode waits for an action. Other scheduled runs can be paused, stepped and resumed. A live run \
           can be paused and resumed, and its offer lists the possible and the active outages.",
    query: &[],
    body: None,
    answers: &[SuccessResponse { status: 200, text: "The offer.", headers: &[], content: Some(OFFER_BODY) }],
    refusals: &["no-such-run", "no-hand"],
    limits: &[],
    handler: || get(show),
};

/// `POST /runs/{id}/hand`.
pub(crate) const MOVE: Call = Call {
    id: "moveByHand",
    method: Method::POST,
    path: "/api/v1/runs/{id}/hand",
    summary: "Control a run manually",
    text: "Applies one action and returns the next offer once the engine has settled. `choose` lets an \
           `actor` take its next step, in manual mode only. `tray` changes the in-flight message `card` \
           (`act`: hold, release, put, double, drop, lose-ack or redrive; `before` is the position for \
           put). `step` takes the schedule's next step. `pause`, `resume` and `pace` control the speed. A \
           paused live run stops each actor before its next step, and a live run cannot go slower than its \
           initial pace. Live runs also accept faults and load changes. `inject` starts an outage of a \
           `port` (`database` or `broker`) for this run only, with the `manner` `cut` or `stall`, and \
           `lift` ends it. The outage is recorded in the journal but not in the spec, so the spec does not \
           reproduce it. SQLite runs inside the server and cannot be cut. `crash` kills an `actor` before \
           its next step and restarts it. `load` makes all `actors` of one kind work for this `percent` of \
           the time and rest between operations or messages. While the run is in progress, repeating a \
           request with the same `move_id` has no further effect and returns the same response. The journal \
           of a manual run records its steps: `interleave replay` replays them, and the page offers them as \
           a recorded schedule.",
    query: &[],
    body: Some(Content {
        media: "application/json",
        schema: Some("HandMove"),
        example: Some(examples::MOVE),
    }),
    answers: &[SuccessResponse {
        status: 200,
        text: "The action was applied.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: Some("Offer"), example: None }),
    }],
    refusals: &[
        "no-such-run",
        "bad-move",
        "no-hand",
        "offer-passed",
        "move-refused",
        "move-id-taken",
        "not-yours",
        "not-json",
        "too-large",
        "broken-body",
    ],
    limits: &[
        Limit {
            name: "seconds without an action in manual mode",
            max: IDLE_S_MAX,
            text: "Then the run is interrupted; its steps stay in the journal.",
        },
        Limit {
            name: "seconds in total for a manual run",
            max: LabRunner::MANUAL_S_MAX,
            text: "Then it is interrupted.",
        },
        Limit {
            name: "seconds of pause for a run that is not in manual mode",
            max: PAUSED_S_MAX,
            text: "Then it resumes automatically.",
        },
        Limit {
            name: "seconds for an injected outage, excluding pauses",
            max: MANUAL_OUTAGE_S_MAX,
            text: "Then the outage ends, because other runs may be waiting for this run's slot.",
        },
        Limit {
            name: "actors in all manual runs together",
            max: LabRunner::MANUAL_ACTORS_MAX as u64,
            text: "A run that would exceed this is queued. Manual runs do not use the slots of other runs.",
        },
        Limit {
            name: "bytes in the body",
            max: BYTES_MAX as u64,
            text: "A larger body is rejected with too-large.",
        },
    ],
    handler: || post(make_move),
};

const OFFER_BODY: Content =
    Content { media: "application/json", schema: Some("Offer"), example: Some(examples::OFFER) };

async fn show(State(state): State<AppState>, RunId(id): RunId) -> Result<Json<Offer>, ApiError> {
    let run = find(&state, id).await?;
    Ok(Json(state.lab.offer(&run.id).await?))
}

async fn make_move(
    State(state): State<AppState>,
    RunId(id): RunId,
    headers: HeaderMap,
    MoveBody(requested): MoveBody,
) -> Result<Json<Offer>, ApiError> {
    let run = find(&state, id).await?;
    check_owner(&state, &run.id, &headers)?;
    Ok(Json(state.lab.move_manually(&run.id, requested).await?))
}

/// A validated move from a request body.
struct MoveBody(ManualMove);

impl FromRequest<AppState> for MoveBody {
    type Rejection = ApiError;

    async fn from_request(request: Request, _: &AppState) -> Result<Self, ApiError> {
        let bytes = json_body::body(request, BYTES_MAX).await?;
        let text = std::str::from_utf8(&bytes).map_err(|error| {
            let message = format!("The request body is not valid UTF-8: {error}.");
            ApiError::BadMove(FieldErrors(vec![FieldError { field: String::new(), message }]))
        })?;
        strict_json::manual_move(text).map(Self).map_err(ApiError::BadMove)
    }
}
