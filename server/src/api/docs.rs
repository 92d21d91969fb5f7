//! `GET /api/docs`: renders the API reference from the same declarations as the OpenAPI document.

use app::frame::Location;
use axum::extract::Path;
use axum::http::{Method, StatusCode};
use axum::response::{Html, Redirect};
use axum::routing::get;
use leptos::prelude::*;

use super::openapi;
use crate::api::calls::{self, Call, Content, Parameter, ParameterType, SuccessResponse};
use crate::class::plain::Layout;
use crate::http::problem::{self, ApiError, PROBLEMS};

/// The page's own rules. The style is inline, so that the page also works when no site was built.
const STYLE: &str = include_str!("docs.css");

/// `GET /api/docs`.
pub(crate) const DOCS: Call = Call {
    id: "getDocs",
    method: Method::GET,
    path: "/api/docs",
    summary: "Get this API reference as HTML",
    text: "",
    query: &[],
    body: None,
    answers: &[SuccessResponse {
        status: StatusCode::OK.as_u16(),
        text: "The page.",
        headers: &[],
        content: Some(Content { media: "text/html; charset=utf-8", schema: None, example: None }),
    }],
    refusals: &[],
    limits: &[],
    handler: || get(page),
};

/// `GET /problems/{name}`: redirects an error's type URI to its documentation.
pub(super) async fn named(Path(name): Path<String>) -> Result<Redirect, ApiError> {
    let is_known = problem::examples().iter().any(|error| error.name() == name);
    let known = is_known.then(|| Redirect::to(&format!("{}#{name}", DOCS.path)));
    known.ok_or_else(|| ApiError::NoSuchPath(format!("{PROBLEMS}{name}")))
}

async fn page(layout: Layout) -> Html<String> {
    let calls: Vec<_> = calls::ALL.iter().copied().map(section).collect();
    let entries: Vec<_> = calls::ALL.iter().copied().map(nav_entry).collect();
    let all: Vec<_> = problem::examples().iter().map(|error| error_entry(error.problem(), true)).collect();
    let body = view! {
        <style nonce=layout.nonce.to_string() inner_html=STYLE></style>
        <div class="api">
            <p>
                "Machine-readable versions: " <a href="/api/v1/openapi.json">"OpenAPI 3.1"</a> ", "
                <a href="/api/v1/journal.schema.json">"the journal's JSON Schema"</a> ". "
                "Every error is application/problem+json, with a stable type, a message and the invalid \
                 fields. "
                "The Host header must name this server. Pages from other origins cannot change anything."
            </p>
            <nav aria-label="Endpoints"><ul>{entries}</ul></nav>
            {calls}
            <section id="refusals">
                <h2>"All errors"</h2>
                <p>"The type URI of each error links to this list."</p>
                <dl>{all}</dl>
            </section>
        </div>
    };
    Layout { location: Location::Other, ..layout }.page("API reference", body)
}

fn nav_entry(call: &'static Call) -> impl IntoView {
    let anchor = format!("#{}", call.id);
    view! { <li><a href=anchor><code>{call.method.as_str()}" "{call.path}</code></a>" "{call.summary}</li> }
}

fn section(call: &'static Call) -> impl IntoView {
    view! {
        <section id=call.id>
            <h2><code>{call.method.as_str()}" "{call.path}</code></h2>
            <p><strong>{call.summary}"."</strong>" "{call.text}</p>
            {(!call.query.is_empty()).then(|| parameters(call))}
            {call.body.as_ref().map(body)}
            <h3>"Responses"</h3>
            <dl>{call.answers.iter().map(answer).collect::<Vec<_>>()}</dl>
            <h3>"Errors"</h3>
            <dl>{openapi::refusals(call).into_iter().map(|problem| error_entry(problem, false)).collect::<Vec<_>>()}</dl>
            {(!call.limits.is_empty()).then(|| limits(call))}
        </section>
    }
}

fn parameters(call: &'static Call) -> impl IntoView {
    let rows = call.query.iter().map(|parameter| {
        view! { <dt><code>{parameter.name}</code></dt><dd>{parameter.text}" "{takes(parameter)}</dd> }
    });
    view! { <h3>"Query"</h3><dl>{rows.collect::<Vec<_>>()}</dl> }
}

fn takes(parameter: &Parameter) -> String {
    match parameter.takes {
        ParameterType::Number { min, max, default } => {
            format!("A whole number from {min} to {max}; the default is {default}.")
        }
        ParameterType::Name(names) => format!("One of: {}.", names.join(", ")),
        ParameterType::Text(example) => format!("For example {example}."),
    }
}

fn body(content: &'static Content) -> impl IntoView {
    view! {
        <h3>"Body"</h3>
        <p>{media_and_schema(content)}</p>
        {content.example.map(example)}
    }
}

fn answer(answer: &'static SuccessResponse) -> impl IntoView {
    let headers = answer.headers.iter().map(|(name, text)| {
        view! { <p><code>{*name}</code>": "{*text}</p> }
    });
    let content = answer.content.as_ref();
    view! {
        <dt>{answer.status}</dt>
        <dd>
            <p>{answer.text}" "{content.map(media_and_schema)}</p>
            {headers.collect::<Vec<_>>()}
            {content.and_then(|content| content.example).map(example)}
        </dd>
    }
}

fn media_and_schema(content: &'static Content) -> String {
    match content.schema {
        Some(schema) => format!("{}, {schema}.", content.media),
        None => format!("{}.", content.media),
    }
}

fn example(text: &'static str) -> impl IntoView {
    view! { <pre tabindex="0">{text}</pre> }
}

/// Renders an error. With `has_anchor`, it is the target of its type URI.
fn error_entry(problem: model::journal::wire::Problem, has_anchor: bool) -> impl IntoView {
    let name = problem.kind.rsplit('/').next().unwrap_or_default().to_owned();
    let anchor = has_anchor.then(|| name.clone());
    view! { <dt id=anchor>{problem.status}" "<code>{name}</code></dt><dd>{problem.detail}</dd> }
}

fn limits(call: &'static Call) -> impl IntoView {
    let rows = call.limits.iter().map(|limit| view! { <li>{openapi::limit_sentence(limit)}</li> });
    view! { <h3>"Limits"</h3><ul>{rows.collect::<Vec<_>>()}</ul> }
}
