//! `GET /runs/{id}/export`: exports a finished run as a file.

use app::labs::export::document::{self, document};
use app::labs::export::shells::{self, Shell, script};
use axum::Extension;
use axum::extract::State;
use axum::http::{HeaderMap, Method, StatusCode, header};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use model::journal::wire::{RunState, RunSummary};

use super::query::Pairs;
use super::{RunId, runs};
use crate::api::calls::{Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::class::plain::page;
use crate::http::headers::PageNonce;
use crate::http::problem::ApiError;
use crate::state::AppState;
use crate::support::explanation;

/// The export formats.
const FORMATS: [&str; 3] = ["html", "psql", "sqlite3"];

/// `GET /runs/{id}/export`.
pub(crate) const EXPORT: Call = Call {
    id: "exportRun",
    method: Method::GET,
    path: "/api/v1/runs/{id}/export",
    summary: "Export a run as HTML or as SQL steps",
    text: "`html` returns one printable file with the verdict, the timeline and every entry with its SQL. It \
           needs no server and runs no script. `psql` and `sqlite3` return the run's exact statements as \
           numbered steps, to type into one terminal per actor. Events outside the database appear as \
           comments.",
    query: &[Parameter { name: "as", text: "The export format.", takes: ParameterType::Name(&FORMATS) }],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The file.",
        headers: &[("Content-Disposition", "The suggested file name.")],
        content: Some(Content { media: "text/html, text/plain", schema: None, example: None }),
    }],
    refusals: &["bad-query", "no-such-run", "not-exportable"],
    limits: &[
        Limit {
            name: "entries in a document",
            max: document::ENTRIES_MAX as u64,
            text: "A longer run is truncated, and the document says so.",
        },
        Limit {
            name: "entries in a list of steps",
            max: shells::ENTRIES_MAX as u64,
            text: "A longer run is rejected.",
        },
    ],
    handler: || get(export),
};

async fn export(
    State(state): State<AppState>,
    RunId(id): RunId,
    Extension(PageNonce(nonce)): Extension<PageNonce>,
    headers: HeaderMap,
    mut query: Pairs,
) -> Result<Response, ApiError> {
    let format_name = query.name("as", &FORMATS);
    query.end()?;
    let run = runs::find(&state, id).await?;
    if matches!(run.state, RunState::Queued | RunState::Running) {
        return Err(ApiError::NotExportable(format!(
            "Run {} is still running; export it when it has finished.",
            run.id
        )));
    }
    let exported = match format_name {
        "psql" => sql_steps(&state, &run, Shell::Psql).await,
        "sqlite3" => sql_steps(&state, &run, Shell::Sqlite3).await,
        _ => html_document(&state, &run).await,
    };
    // A browser gets the error as a page.
    let accepts = headers.get(header::ACCEPT).and_then(|accepts| accepts.to_str().ok());
    match exported {
        Err(ApiError::NotExportable(why)) if accepts.is_some_and(|accepts| accepts.contains("text/html")) => {
            let body = format!(
                "<p>{}</p><nav><a class=\"button\" href=\"/runs/{}\">Back to the run</a></nav>",
                html_escape::encode_quoted_attribute(&why),
                run.id
            );
            Ok((StatusCode::CONFLICT, page(&nonce, "Cannot export this run", None, &body)).into_response())
        }
        exported => exported,
    }
}

async fn html_document(state: &AppState, run: &RunSummary) -> Result<Response, ApiError> {
    let entries = state.lab.entries(&run.id, 0, document::ENTRIES_MAX).await?;
    let explanation = explanation::of(&state.lab, run).await?;
    let document = document(run, &entries, explanation.as_ref(), &state.lab.catalog());
    Ok(attachment(run, "html", "text/html; charset=utf-8", document))
}

async fn sql_steps(state: &AppState, run: &RunSummary, shell: Shell) -> Result<Response, ApiError> {
    let required = Shell::of(&run.spec.engine.store);
    if shell != required {
        return Err(ApiError::NotExportable(format!(
            "Run {} used {}, which {} cannot connect to; use as={}.",
            run.id,
            run.spec.engine.store,
            shell.name(),
            required.name()
        )));
    }
    let entries = state.lab.entries(&run.id, 0, shells::ENTRIES_MAX + 1).await?;
    if entries.len() > shells::ENTRIES_MAX {
        return Err(ApiError::NotExportable(format!(
            "Run {} has {} entries, but the limit for SQL steps is {}. Use a smaller workload.",
            run.id,
            run.entries,
            shells::ENTRIES_MAX
        )));
    }
    let script = script(&entries, shell).map_err(ApiError::NotExportable)?;
    Ok(attachment(run, "sql", "text/plain; charset=utf-8", script))
}

fn attachment(run: &RunSummary, extension: &str, media: &str, text: String) -> Response {
    let name = format!("attachment; filename=\"interleave-{}.{extension}\"", run.id);
    ([(header::CONTENT_TYPE, media), (header::CONTENT_DISPOSITION, name.as_str())], text).into_response()
}
