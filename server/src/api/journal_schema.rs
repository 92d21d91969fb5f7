//! `GET /journal.schema.json`: returns the JSON Schema of a journal entry.

use axum::Json;
use axum::http::{Method, header};
use axum::response::IntoResponse;
use axum::routing::get;
use model::checks;
use model::journal::event::Entry;
use schemars::Schema;

use crate::api::calls::{Call, Content, SuccessResponse};

/// The media type of a JSON Schema.
const SCHEMA_JSON: &str = "application/schema+json";

/// `GET /journal.schema.json`.
pub(crate) const JOURNAL_SCHEMA: Call = Call {
    id: "getJournalSchema",
    method: Method::GET,
    path: "/api/v1/journal.schema.json",
    summary: "Get the JSON Schema of a journal entry",
    text: "JSON Schema, draft 2020-12. It lists every event type, so the schema and a journal are enough to \
           check a run again. The rule of each invariant is under x-invariants.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The schema.",
        headers: &[],
        content: Some(Content { media: SCHEMA_JSON, schema: None, example: None }),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(async || ([(header::CONTENT_TYPE, SCHEMA_JSON)], Json(schema())).into_response()),
};

/// Returns the schema of one entry, extended with the rule of each invariant.
pub(super) fn schema() -> Schema {
    let mut schema = schemars::schema_for!(Entry);
    let rules = checks::cards().into_iter().map(|card| (card.name, card.rule.into()));
    schema.insert(RULES.into(), serde_json::Value::Object(rules.collect()));
    schema
}

/// The schema keyword that holds the rules. Validators ignore keywords that they do not know.
const RULES: &str = "x-invariants";
