//! `GET /runs/{id}/journal`: returns the journal so far as JSON Lines.

use std::fmt::Display;
use std::io;

use axum::body::Body;
use axum::extract::State;
use axum::http::{Method, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use futures::{StreamExt, stream};
use lab_runner::LabRunner;
use model::journal::event::Entry;
use model::spec::dice::SEED_MAX;

use super::query::Pairs;
use super::{RunId, runs};
use crate::api::calls::{Call, Content, Parameter, ParameterType, SuccessResponse};
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The media type of JSON Lines.
const JSON_LINES: &str = "application/jsonl";
/// The number of entries that are read from the journal at once.
const PAGE: usize = 1_000;
/// The largest seq that a client may send: the largest integer that JavaScript represents exactly.
pub(super) const SEQ_MAX: u64 = SEED_MAX;

/// `GET /runs/{id}/journal`.
pub(crate) const JOURNAL: Call = Call {
    id: "getJournal",
    method: Method::GET,
    path: "/api/v1/runs/{id}/journal",
    summary: "Download a run's journal",
    text: "Returns JSON Lines with one entry per line; the schema is at /api/v1/journal.schema.json. For a \
           run in progress, it returns the entries so far. The response is compressed with zstd or gzip if \
           the request accepts it.",
    query: &[AFTER],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The entries after `after`, in order and without gaps.",
        headers: &[("Content-Disposition", "The suggested file name.")],
        content: Some(Content {
            media: JSON_LINES,
            schema: Some("Entry"),
            example: Some(super::examples::ENTRY),
        }),
    }],
    refusals: &["bad-query", "no-such-run", "after-end"],
    limits: &[],
    handler: || get(journal),
};

/// The seq after which a response starts.
pub(super) const AFTER: Parameter = Parameter {
    name: "after",
    text: "The seq of the last entry that the client has; 0 for the whole journal.",
    takes: ParameterType::Number { min: 0, max: SEQ_MAX, default: 0 },
};

/// Streams the entries after `after`, up to the journal's current end.
pub(super) async fn journal(
    State(state): State<AppState>,
    RunId(id): RunId,
    mut query: Pairs,
) -> Result<Response, ApiError> {
    let after = query.number("after", 0..=SEQ_MAX, 0);
    query.end()?;
    let run = runs::find(&state, id).await?;
    runs::check_after(&state, &run, after).await?;
    // An error in the first page gets a status code; a later one can only abort the stream.
    let first = page(state.lab.clone(), run.id.clone(), Some(after)).await;
    if let Some((Err(error), _)) = first {
        return Err(ApiError::Broken(error.to_string()));
    }
    let name = format!("attachment; filename=\"interleave-{}.jsonl\"", run.id);
    let cursor = first.as_ref().and_then(|(_, next)| *next);
    let rest = stream::unfold(cursor, move |after| page(state.lab.clone(), run.id.clone(), after));
    let pages = stream::iter(first.map(|(text, _)| text)).chain(rest);
    // The compression layer polls once more after the end, which would make a plain `unfold` panic.
    let pages = pages.fuse();
    let headers = [(header::CONTENT_TYPE, JSON_LINES), (header::CONTENT_DISPOSITION, name.as_str())];
    Ok((headers, Body::from_stream(pages)).into_response())
}

type Page = (Result<String, io::Error>, Option<u64>);

/// Reads one page and returns the next cursor. An error aborts the response, so that the client cannot mistake a partial
/// journal for a complete one.
async fn page(lab: LabRunner, id: String, after: Option<u64>) -> Option<Page> {
    match lab.entries(&id, after?, PAGE).await {
        Ok(entries) => match entries.last() {
            Some(last) => Some((lines(&entries), Some(last.seq))),
            None => match lab.run(&id).await {
                Ok(Some(_)) => None,
                Ok(None) => Some(aborted(&id, "the run was deleted")),
                Err(error) => Some(aborted(&id, &error)),
            },
        },
        Err(error) => Some(aborted(&id, &error)),
    }
}

fn aborted(id: &str, why: &(impl Display + ?Sized)) -> Page {
    tracing::error!("the download of journal {id} was aborted: {why}");
    (Err(io::Error::other(why.to_string())), None)
}

fn lines(entries: &[Entry]) -> Result<String, io::Error> {
    let mut text = String::new();
    for entry in entries {
        text += &serde_json::to_string(entry)?;
        text.push('\n');
    }
    Ok(text)
}
