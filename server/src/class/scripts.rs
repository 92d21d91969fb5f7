//! Chooses the scripts that a class or a talk adds to every page.

use app::frame::ClassScripts;
use axum::extract::{Request, State};
use axum::http::HeaderMap;
use serde_json::json;

use super::activity::Kind;
use super::ballot::Question;
use super::follow::leads;
use super::vote::question_text;
use crate::state::AppState;

const CONNECTION: &str = include_str!("scripts/connection.js");
const PRESENTER: &str = concat!(
    include_str!("scripts/connection.js"),
    include_str!("scripts/steps.js"),
    include_str!("scripts/slide.js"),
    include_str!("scripts/projector.js"),
    include_str!("scripts/history.js"),
);
pub(super) const DESK: &str = include_str!("scripts/desk.js");

/// Passes the scripts to the app's pages, as an extension of the request.
pub(crate) async fn attach(State(state): State<AppState>, mut request: Request) -> Request {
    if let Some(scripts) = for_client(&state, request.headers()) {
        request.extensions_mut().insert(scripts);
    }
    request
}

/// The scripts for this client; none on a server that has neither a class nor a talk.
pub(super) fn for_client(state: &AppState, headers: &HeaderMap) -> Option<ClassScripts> {
    if state.share.is_none() && state.class.talk().is_none() {
        return None;
    }
    if !leads(state, headers) {
        return Some(ClassScripts::new(CONNECTION, String::new()));
    }
    let (stop, is_voting) = (state.class.current_stop(), state.class.roster.activity().kind == Kind::Vote);
    let question = match stop.filter(|stop| stop.ask && state.share.is_none()) {
        Some(stop) => Question::at(&stop.link, &state.lab).ok(),
        None => state.class.ballot.question().filter(|_| is_voting),
    };
    let talk = json!({
        "stop": state.class.stop_number(),
        "stops": state.class.talk().map_or(0, |talk| talk.stops.len()),
        "is_interrupted": state.class.position().interruption.is_some(),
        "link": stop.map(|stop| &stop.link),
        "title": stop.map(|stop| &stop.title),
        "caption": stop.map(|stop| &stop.caption),
        "question": question.as_ref().map(|question| question_text(question).replace('`', "")),
        "owes_result": question.is_some_and(|question| question.votes() > 0 && !question.is_revealed()),
    });
    Some(ClassScripts::new(PRESENTER, talk.to_string()))
}
