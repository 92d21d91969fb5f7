//! `GET /openapi.json`: builds the OpenAPI 3.1 document from the calls' declarations.

mod constraints;
mod spec_schema;

use axum::Json;
use axum::http::Method;
use axum::routing::get;
use model::explanation::Explanation;
use model::journal::event::Entry;
use model::journal::manual::{ManualMove, Offer};
use model::journal::wire::{Followed, Frame, Problem, RunSummary};
use model::search::explore::Reduced;
use model::search::matrix::Matrix;
use model::shop;
use model::spec::Spec;
use model::spec::catalog::Catalog;
use schemars::generate::{SchemaGenerator, SchemaSettings};
use serde_json::{Map, Value, json};

use super::exercises::{self, EXERCISES};
use super::runs;
use super::scripts::{self, SCRIPTS};
use super::shops::{self, IDEMPOTENCY_KEY, SHOPS};
use crate::api::calls::{self, Call, Content, Limit, Parameter, ParameterType, SuccessResponse};
use crate::class::login;
use crate::http::problem::{self, ApiError, PROBLEM_JSON, ShopProblem};
use crate::http::share::{self, TOKEN_HEADER};

/// The OpenAPI version. 3.1 accepts JSON Schema unchanged.
const OPENAPI_VERSION: &str = "3.1.0";
/// The JSON pointer of the document's schemas.
const SCHEMAS: &str = "/components/schemas";
/// Schemas that add fields to a released one. A response names both, so that generated clients keep their types.
const EXTENDED: [(&str, &str); 2] = [("SystemAccepted", "SystemStatus"), ("SystemMarkedRows", "SystemRows")];
/// The errors that every call can return.
const COMMON_REFUSALS: [&str; 4] = ["bad-query", "foreign-host", "wrong-method", "broken"];
/// The error of calls that need the join code on a shared server.
const JOIN_REFUSAL: &str = "not-joined";
/// The error of calls that need the run's token.
const NOT_YOURS: &str = "not-yours";
/// The error of calls that check the Origin header.
const ORIGIN_REFUSAL: &str = "foreign-origin";

/// `GET /openapi.json`.
pub(crate) const OPENAPI: Call = Call {
    id: "getOpenapi",
    method: Method::GET,
    path: "/api/v1/openapi.json",
    summary: "Get this API reference as OpenAPI",
    text: "OpenAPI 3.1.",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: 200,
        text: "The document.",
        headers: &[],
        content: Some(Content { media: "application/json", schema: None, example: None }),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(async || Json(document())),
};

/// Builds the OpenAPI document.
pub(super) fn document() -> Value {
    json!({
        "openapi": OPENAPI_VERSION,
        "info": {
            "title": "Interleave",
            "version": env!("CARGO_PKG_VERSION"),
            "description": "A dashboard and teaching lab for data integrity: start runs and read their journals, or start a system, \
                            order from it and inject faults.",
            "license": { "name": "MIT OR Apache-2.0" },
        },
        "paths": paths(),
        // A server that is not shared needs no credentials.
        "security": [{}, { "joinCode": [] }, { "teacherKey": [] }],
        "components": {
            "schemas": schemas(),
            "securitySchemes": {
                "joinCode": key(share::JOIN, "The join code of a shared server."),
                "teacherKey": key(share::TEACHER, "The key from the teacher's link of a shared server."),
            },
        },
    })
}

fn key(header: &str, about: &str) -> Value {
    json!({ "type": "apiKey", "in": "header", "name": header, "description": about })
}

fn paths() -> Map<String, Value> {
    let mut paths = Map::new();
    for call in calls::ALL {
        let methods = paths.entry(call.path).or_insert_with(|| json!({}));
        methods[call.method.as_str().to_lowercase()] = operation(call);
    }
    paths
}

fn operation(call: &Call) -> Value {
    let limits = call.limits.iter().map(limit_sentence);
    let text: Vec<String> = std::iter::once(call.text.to_owned()).chain(limits).collect();
    let mut operation = json!({
        "operationId": call.id,
        "summary": call.summary,
        "description": text.join("\n\n"),
        "parameters": parameters(call),
        "responses": responses(call),
    });
    if let Some(body) = &call.body {
        // The calls on shops read an empty body as `{}`, which is valid for all of them except an action.
        let is_required = !call.path.starts_with(SHOPS) || call.id == shops::ACT.id;
        operation["requestBody"] = json!({ "required": is_required, "content": content(body) });
    }
    operation
}

/// Describes a limit in a sentence.
pub(crate) fn limit_sentence(limit: &Limit) -> String {
    format!("At most {} {}. {}", limit.max, limit.name, limit.text)
}

fn parameters(call: &Call) -> Vec<Value> {
    if call.path.starts_with(SHOPS) {
        return shop_parameters(call).chain(call.query.iter().map(parameter)).collect();
    }
    if call.path.starts_with(EXERCISES) && call.path.contains("{name}") {
        let (text, schema) =
            ("The exercise's name.", json!({ "type": "string", "examples": ["lost-update"] }));
        return vec![
            json!({ "name": "name", "in": "path", "required": true, "description": text, "schema": schema }),
        ];
    }
    let id = call.path.contains("{id}").then(|| {
        let schema = json!({ "type": "string", "pattern": "^[0-9A-Za-z-]{1,64}$" });
        let text = if call.path.starts_with(SCRIPTS) {
            "The id that was sent with the check."
        } else {
            "The run's id."
        };
        json!({ "name": "id", "in": "path", "required": true, "description": text, "schema": schema })
    });
    let token = call.refusals.contains(&NOT_YOURS).then(|| {
        let text = "The token that POST /api/v1/runs returned in this header. Browsers have it as a cookie; \
                    only a shared server requires it.";
        let schema = json!({ "type": "string" });
        json!({ "name": TOKEN_HEADER.as_str(), "in": "header", "required": false, "description": text, "schema": schema })
    });
    let query = call.query.iter().map(|key| constraints::apply(call, key.name, parameter(key)));
    id.into_iter().chain(token).chain(query).collect()
}

/// The path parameters and headers of a call on a shop.
fn shop_parameters(call: &Call) -> impl Iterator<Item = Value> {
    let in_path = |name: &str, text: &str, schema: Value| {
        let described =
            json!({ "name": name, "in": "path", "required": true, "description": text, "schema": schema });
        call.path.contains(&format!("{{{name}}}")).then_some(described)
    };
    let header = |name: &str, text: &str| json!({ "name": name, "in": "header", "required": false, "description": text, "schema": { "type": "string" } });
    let token = "The owner's token from POST /api/v1/systems. Browsers have it as a cookie; only a shared server asks for it.";
    [
        in_path(
            "id",
            "The system's id, or `teacher` for the teacher's newest system.",
            json!({ "type": "string" }),
        ),
        in_path(
            "name",
            "The table.",
            json!({ "type": "string", "enum": ([shop::TABLES, &[shop::LEASES]].concat()) }),
        ),
        in_path("n", "The id of the anomaly's notice.", json!({ "type": "integer", "minimum": 1 })),
        in_path(
            "action",
            "The number that the trigger returned.",
            json!({ "type": "integer", "minimum": 1 }),
        ),
        in_path("comparison", "The id of the comparison.", json!({ "type": "integer", "minimum": 1 })),
        in_path(
            "anomaly",
            "The kind of anomaly.",
            json!({ "type": "string", "enum": model::shop::AnomalyKind::ALL }),
        ),
        in_path("order_id", "The id of the order.", json!({ "type": "integer", "minimum": 1 })),
        call.refusals.contains(&NOT_YOURS).then(|| header(TOKEN_HEADER.as_str(), token)),
        (call.id == shops::ORDER.id)
            .then(|| header(IDEMPOTENCY_KEY, "Identifies the request, so that it is safe to repeat.")),
    ]
    .into_iter()
    .flatten()
}

fn parameter(parameter: &Parameter) -> Value {
    let schema = match parameter.takes {
        ParameterType::Number { min, max, default } => {
            json!({ "type": "integer", "minimum": min, "maximum": max, "default": default })
        }
        ParameterType::Name(names) => json!({ "type": "string", "enum": names, "default": names.first() }),
        ParameterType::Text(example) => json!({ "type": "string", "minLength": 1, "examples": [example] }),
    };
    json!({ "name": parameter.name, "in": "query", "description": parameter.text, "schema": schema })
}

fn responses(call: &Call) -> Map<String, Value> {
    let mut responses = Map::new();
    for answer in call.answers {
        responses.insert(answer.status.to_string(), response(answer));
    }
    for refusal in refusals(call) {
        let entry = responses.entry(refusal.status.to_string()).or_insert_with(|| {
            let schema = json!({ "$ref": format!("#{SCHEMAS}/Problem") });
            json!({ "description": "", "content": { PROBLEM_JSON: { "schema": schema, "examples": {} } } })
        });
        let before = entry["description"].as_str().unwrap_or_default();
        let separator = if before.is_empty() { "" } else { "; " };
        entry["description"] = format!("{before}{separator}{}", refusal.title).into();
        let name = refusal.kind.rsplit('/').next().unwrap_or_default();
        entry["content"][PROBLEM_JSON]["examples"][name] = json!({ "value": refusal });
    }
    responses
}

fn response(answer: &SuccessResponse) -> Value {
    let headers = answer.headers.iter().map(|(name, text)| {
        let schema = json!({ "type": "string" });
        ((*name).to_owned(), json!({ "description": text, "schema": schema }))
    });
    let mut response = json!({ "description": answer.text, "headers": headers.collect::<Map<_, _>>() });
    if let Some(body) = &answer.content {
        response["content"] = content(body);
    }
    response
}

fn content(content: &Content) -> Value {
    let schema = match content.schema {
        Some(name) if let Some((_, base)) = EXTENDED.iter().find(|(extended, _)| *extended == name) => {
            json!({ "$ref": format!("#{SCHEMAS}/{base}"), "allOf": [{ "$ref": format!("#{SCHEMAS}/{name}") }] })
        }
        Some(name) => json!({ "$ref": format!("#{SCHEMAS}/{name}") }),
        None => json!({}),
    };
    let mut body = json!({ "schema": schema });
    if let Some(example) = content.example {
        body["example"] = serde_json::from_str(example).unwrap_or_else(|_| example.into());
    }
    // The schema and the example describe the first media type.
    let mut others = content.media.split(", ");
    let first = others.next().unwrap_or_default().to_owned();
    let others = others.map(|media| (media.to_owned(), json!({})));
    Value::Object([(first, body)].into_iter().chain(others).collect())
}

/// Returns every error that a call can return: the common ones and its own.
pub(crate) fn refusals(call: &Call) -> Vec<model::journal::wire::Problem> {
    let origin = call.minds_origin().then_some(ORIGIN_REFUSAL);
    let joined = (!login::OPEN.contains(&call.path)).then_some(JOIN_REFUSAL);
    let named = |name: &str| {
        call.refusals.contains(&name)
            || COMMON_REFUSALS.contains(&name)
            || [origin, joined].contains(&Some(name))
    };
    let example = |error: ApiError| match error {
        ApiError::NotYours(id) if call.path.starts_with(SHOPS) => ShopProblem::NotYours(id).into(),
        error => error,
    };
    let errors = problem::examples().into_iter().filter(|error| named(error.name()));
    errors.map(|error| example(error).problem()).collect()
}

fn schemas() -> Map<String, Value> {
    let settings = SchemaSettings::draft2020_12().with(|settings| {
        settings.definitions_path = SCHEMAS.into();
        settings.meta_schema = None;
    });
    let mut generator: SchemaGenerator = settings.into_generator();
    generator.subschema_for::<Catalog>();
    generator.subschema_for::<Entry>();
    generator.subschema_for::<Reduced>();
    generator.subschema_for::<Followed>();
    generator.subschema_for::<Frame>();
    generator.subschema_for::<ManualMove>();
    generator.subschema_for::<Matrix>();
    generator.subschema_for::<Offer>();
    generator.subschema_for::<Problem>();
    generator.subschema_for::<super::room::RoomFrame>();
    generator.subschema_for::<super::room::RoomStatus>();
    generator.subschema_for::<RunSummary>();
    generator.subschema_for::<runs::Page>();
    generator.subschema_for::<Spec>();
    generator.subschema_for::<Explanation>();
    generator.subschema_for::<shop::Accepted>();
    generator.subschema_for::<shop::Action>();
    generator.subschema_for::<shop::ActionResult>();
    generator.subschema_for::<shop::Evidence>();
    generator.subschema_for::<shop::Frame>();
    generator.subschema_for::<shop::FrameDetails>();
    generator.subschema_for::<shop::BrokerState>();
    generator.subschema_for::<model::shop::comparison::Comparison>();
    generator.subschema_for::<model::shop::comparison::Request>();
    generator.subschema_for::<shop::Excerpt>();
    generator.subschema_for::<shop::Held>();
    generator.subschema_for::<shop::MarkedRows>();
    generator.subschema_for::<shop::OrderPlaced>();
    generator.subschema_for::<shop::OrderRequest>();
    generator.subschema_for::<shop::Patch>();
    generator.subschema_for::<shop::Rows>();
    generator.subschema_for::<shop::Check>();
    generator.subschema_for::<shop::OrderView>();
    generator.subschema_for::<shop::ScenePlay>();
    generator.subschema_for::<shop::SceneRequest>();
    generator.subschema_for::<shop::Settings>();
    generator.subschema_for::<shop::Status>();
    generator.subschema_for::<shop::Trace>();
    generator.subschema_for::<shop::TraceFrame>();
    generator.subschema_for::<shop::FlowFrame>();
    let mut schemas = generator.take_definitions(true);
    let draft = spec_schema::spec(&schemas);
    schemas.extend(draft.map(|draft| ("SpecDraft".to_owned(), draft)));
    schemas.extend(scripts::schemas());
    schemas.extend(exercises::schemas());
    schemas
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_schema_reference_resolves() {
        let document = document();
        let text = document.to_string();
        let references = text.split("\"$ref\":\"#").skip(1).filter_map(|rest| rest.split('"').next());
        let mut seen = 0;
        for reference in references {
            assert!(document.pointer(reference).is_some(), "{reference}");
            seen += 1;
        }
        assert!(seen > 10, "{seen} references");
    }

    #[test]
    fn spec_schema_allows_the_short_forms() {
        let document = document();
        let of = |pointer: &str| {
            let pointer = format!("{SCHEMAS}/SpecDraft/properties/{pointer}");
            document.pointer(&pointer).unwrap_or_else(|| panic!("{pointer}: {document}")).clone()
        };
        assert_eq!(of("workload/additionalProperties/anyOf/0/type"), "integer");
        assert_eq!(of("workload/additionalProperties/anyOf/1/type"), "string");
        assert_eq!(of("hardships/items/required"), json!(["at"]));
        assert_eq!(of("hardships/items/properties/at/oneOf/0/type"), "string");
        assert_eq!(of("hardships/items/properties/at/oneOf/1/required"), json!(["actor", "step"]));
        assert_eq!(of("hardships/items/properties/for_ms/maximum"), model::spec::DURATION_MS_MAX);
    }

    #[test]
    fn every_declared_error_exists() {
        let known: Vec<&str> = problem::examples().iter().map(|error| error.name()).collect();
        for call in calls::ALL {
            for name in call.refusals {
                assert!(known.contains(name), "{} names {name}", call.id);
            }
        }
    }
}
