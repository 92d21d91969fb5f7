//! Renders the teacher's page that invites the audience to Buy: the address, the join code and their QR code.
//! Also starts a flash sale from the teacher's desk.

use app::dashboard::class_sale;
use axum::Router;
use axum::extract::{RawQuery, State};
use axum::http::{HeaderMap, StatusCode, header};
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{get, post};
use leptos::prelude::*;

use super::activity::Activity;
use super::room::{ROOM, join_instructions, join_qr_code, not_shared, origin, require_teacher};
use super::shop::sale_began;
use super::talk;
use crate::class::plain::{Alert, Layout, LinkButton};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The page's address.
pub(super) const INVITATION: &str = "/room/buy";
/// The phone's view of the teacher's shop, where each press is an order.
pub(super) const BUY: &str = "/dashboard?buy";
/// The QR code that the dashboard shows during a flash sale.
const QR_CODE: &str = "/class/qr.svg";
/// The QR code that fills the projector.
const JOIN_QR_CODE: &str = "/class/join.svg";
/// Starts the countdown of a flash sale.
const SALE: &str = "/room/sale";

pub(super) fn routes() -> Router<AppState> {
    Router::new()
        .route(INVITATION, get(invite))
        .route(QR_CODE, get(|state, headers| qr_code(state, headers, BUY)))
        .route(JOIN_QR_CODE, get(|state, headers| qr_code(state, headers, "/")))
        .route(SALE, post(start_sale))
}

/// The desk's Start countdown button, while the guests wait for a sale.
pub(super) fn countdown_button(state: &AppState) -> Option<AnyView> {
    let form = view! {
        <form method="post" action=SALE class="desk-run">
            <button id="countdown" class="button" data-testid="room-countdown">"Start countdown"</button>
        </form>
    };
    state.class.roster.activity().awaits_sale.then(|| form.into_any())
}

async fn start_sale(
    State(state): State<AppState>,
    layout: Layout,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    require_teacher(&state, &headers)?;
    let guests = state.class.roster.guests().iter().filter(|guest| guest.online).count();
    // A projector that connects late must not reset this sale.
    state.class.roster.await_console(None);
    let text = match state.owners.teachers(&state.shops) {
        Some(shop) => match shop.trigger(class_sale(guests as u64)).await {
            Ok(_) => {
                sale_began(&state, &headers, &shop);
                return Ok(Redirect::to(ROOM).into_response());
            }
            Err(error) => error.to_string(),
        },
        None => "Your shop is not running yet. It starts when the projector shows this stop's dashboard."
            .to_owned(),
    };
    let body =
        view! { <Alert text /><div class="actions"><LinkButton href=ROOM label="Back to the desk" /></div> };
    Ok((StatusCode::CONFLICT, layout.page("The sale did not start", body)).into_response())
}

/// The image contains the join code, which every client that reaches it already has.
async fn qr_code(
    State(state): State<AppState>,
    headers: HeaderMap,
    to: &'static str,
) -> Result<impl IntoResponse, ApiError> {
    let share = state.share.as_ref().ok_or_else(|| not_shared(QR_CODE))?;
    let image = join_qr_code(&origin(&state, share, &headers), share, to);
    Ok(([(header::CONTENT_TYPE, "image/svg+xml"), (header::CACHE_CONTROL, "no-store")], image))
}

async fn invite(
    State(state): State<AppState>,
    layout: Layout,
    RawQuery(query): RawQuery,
    headers: HeaderMap,
) -> Result<Response, ApiError> {
    if query.as_deref() == Some(talk::FROM_DESK)
        && state.is_teacher(&headers)
        && state.class.roster.remote.has_projector()
    {
        state.class.roster.move_projector(INVITATION.to_owned());
        return Ok(Redirect::to(ROOM).into_response());
    }
    // A talk links here, and talks are also rehearsed on servers that are not shared.
    let invitation = if state.share.is_none() {
        view! {
            <p>
                "This server is not shared. With " <code>"interleave serve --share"</code>
                ", this page shows a QR code that opens Buy on every phone."
            </p>
        }
        .into_any()
    } else {
        let instructions = join_instructions(&state, require_teacher(&state, &headers)?, &headers, BUY);
        state.class.roster.set_activity(Activity::buy());
        let status = match state.owners.teachers(&state.shops) {
            Some(_) => "Each press of Buy is a real order on your shop.",
            None => "You have no running shop yet. Open the dashboard to start one.",
        };
        view! { {instructions} <p role="status">{status}</p> }.into_any()
    };
    let body = view! {
        {invitation}
        <div class="actions">
            <LinkButton href="/dashboard" label="Open the dashboard" primary=true />
            <LinkButton href="/dashboard?sale=1" label="Start a flash sale" />
        </div>
        {talk::navigation(&state, &layout)}
    };
    Ok(layout.page("Buy on your phone", body).into_response())
}
