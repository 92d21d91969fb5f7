//! Parses the HTTP requests of a test file, including messages delivered over HTTP.

use base64::Engine;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use hyper::Method;
use hyper::header::HeaderName;
use serde_json::Value as Json;
use sql_check::ScriptError;
use text::clip;

use super::capture::{Capture, Source};
use super::multipart::{self, Part};
use super::programs::Declared;
use super::table::{Table, Value, suggest};
use super::template::{self, COOKIE_START, REQUEST_NAMES};
use crate::step::ids::{LineNumber, ServiceId};

pub(crate) const REQUEST_KEYS: [&str; 11] = [
    "service",
    "method",
    "path",
    "headers",
    "json",
    "form",
    "multipart",
    "body",
    "sign",
    "status",
    "capture",
];
const BODY_KEYS: [&str; 4] = ["json", "form", "multipart", "body"];
const SCHEMES: [&str; 2] = ["stripe", "standard-webhooks"];
/// A lenient Base64 decoder, because webhook secrets come both with and without padding.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// An HTTP request from the test file. Path, headers and body may contain `{{name}}` placeholders.
#[derive(Clone)]
pub(crate) struct Request {
    /// The request's line in the test file. Not unique: inherited or inline requests can share a line.
    pub line: LineNumber,
    /// The request's one-based position among all requests in the file.
    pub number: usize,
    pub service: ServiceId,
    pub method: Method,
    pub path: String,
    pub headers: Vec<(HeaderName, String)>,
    pub body: Body,
    pub sign: Option<Sign>,
    /// The HTTP status codes that the test file declares as expected.
    pub statuses: Vec<u16>,
    /// The values to capture, in file order. A SQL capture may use the captures before it.
    pub captures: Vec<Capture>,
    pub uses_client_id: bool,
}

#[derive(Clone)]
pub(crate) enum Body {
    None,
    Json(Json),
    Form(Vec<(String, String)>),
    Multipart(Vec<Part>),
    Text(String),
}

#[derive(Clone)]
pub(crate) struct Sign {
    pub scheme: Scheme,
    pub secret: String,
    pub key: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Scheme {
    Stripe,
    StandardWebhooks,
}

impl Request {
    /// Parses a request that may use the names in `captured`, and appends the names of its own captures.
    pub(crate) fn parse(
        table: &Table<'_>,
        declared: &Declared,
        captured: &mut Vec<String>,
    ) -> Result<Self, ScriptError> {
        let mut used = Vec::new();
        for value in ["path", "headers"].iter().chain(&BODY_KEYS).filter_map(|key| table.get(key)) {
            used.extend(template::check(&value, &known_names(captured))?);
            if value.key != "headers" && value.json()?.to_string().contains(COOKIE_START) {
                let advice = "elsewhere, use an earlier capture = { name = \"cookie:NAME\" }";
                return Err(value.error(format!("only a header can name a cookie; {advice}")));
            }
        }
        let body = body(table)?;
        let mut captures = Vec::new();
        for value in table.pairs("capture")? {
            let capture = Capture::parse(&value, &known_names(captured))?;
            if let Source::Sql(query) = &capture.source {
                used.extend(template::names(query));
            }
            captured.push(capture.name.clone());
            captures.push(capture);
        }
        let method = match table.get("method") {
            Some(value) => value
                .string()?
                .to_uppercase()
                .parse()
                .map_err(|_| value.expected("a method, such as \"POST\""))?,
            None if matches!(body, Body::None) => Method::GET,
            None => Method::POST,
        };
        Ok(Self {
            line: table.line(),
            number: 0,
            service: declared.service(table)?,
            method,
            path: path(&table.required("path")?)?,
            headers: table.pairs("headers")?.iter().map(header).collect::<Result<_, _>>()?,
            body,
            sign: table.get("sign").map(|value| sign(&value)).transpose()?,
            statuses: statuses(table)?,
            captures,
            uses_client_id: used.iter().any(|name| name == "client_id"),
        })
    }

    /// Whether a header contains `{{cookie:NAME}}`.
    pub(crate) fn names_cookie(&self) -> bool {
        self.headers.iter().any(|(_, value)| value.contains(COOKIE_START))
    }

    /// The request's method and path, for error messages.
    pub(crate) fn title(&self) -> String {
        format!("{} {}", self.method, clip(&self.path))
    }
}

pub(super) fn path(value: &Value<'_>) -> Result<String, ScriptError> {
    let path = value.string()?;
    if !path.starts_with('/') && !path.starts_with("{{") {
        return Err(value.expected("a path that starts with /, without a host"));
    }
    Ok(path.to_owned())
}

fn header(value: &Value<'_>) -> Result<(HeaderName, String), ScriptError> {
    let name: HeaderName = value
        .key
        .parse()
        .map_err(|_| value.error(format!("{:?} cannot be the name of a header", clip(value.key))))?;
    let text = value.scalar()?;
    if text.contains(|letter: char| letter.is_control() && letter != '\t') {
        return Err(value.expected("one line without control characters"));
    }
    if ["content-length", "transfer-encoding"].contains(&name.as_str()) {
        return Err(value.error(format!("the header {name} follows from the body; remove it")));
    }
    Ok((name, text))
}

fn known_names(captured: &[String]) -> Vec<&str> {
    REQUEST_NAMES.into_iter().chain(captured.iter().map(String::as_str)).collect()
}

fn statuses(table: &Table<'_>) -> Result<Vec<u16>, ScriptError> {
    let statuses = table.get("status").map(|value| value.one_or_more()).unwrap_or_default();
    statuses.iter().map(|status| Ok(status.number(200..=599)? as u16)).collect()
}

pub(super) fn body(table: &Table<'_>) -> Result<Body, ScriptError> {
    let mut given = BODY_KEYS.iter().filter_map(|key| table.get(key));
    let Some(value) = given.next() else { return Ok(Body::None) };
    if given.next().is_some() {
        return Err(table.error("a request has only one of json, form, multipart and body".into()));
    }
    match value.key {
        "json" => match value.json()? {
            Json::String(_) => Err(value.expected("a table or a list; for JSON as text, use the key body")),
            json => Ok(Body::Json(json)),
        },
        "form" => {
            let fields =
                table.pairs("form")?.into_iter().map(|field| Ok((field.key.to_owned(), field.scalar()?)));
            Ok(Body::Form(fields.collect::<Result<_, ScriptError>>()?))
        }
        "multipart" => Ok(Body::Multipart(multipart::parse(table)?)),
        _ => Ok(Body::Text(value.string()?.to_owned())),
    }
}

fn sign(value: &Value<'_>) -> Result<Sign, ScriptError> {
    let table = value.table("sign = { scheme = \"stripe\", secret = \"...\" }", &["scheme", "secret"])?;
    let (scheme, given) = (table.required("scheme")?, table.required("secret")?);
    let secret = given.string()?.to_owned();
    match scheme.string()? {
        "stripe" => Ok(Sign { scheme: Scheme::Stripe, key: secret.clone().into_bytes(), secret }),
        "standard-webhooks" => {
            let key = BASE64.decode(secret.strip_prefix("whsec_").unwrap_or(&secret));
            let key = key.map_err(|_| given.expected("base64, with or without whsec_ before it"))?;
            Ok(Sign { scheme: Scheme::StandardWebhooks, key, secret })
        }
        other => {
            Err(scheme.error(format!("there is no scheme {:?}; {}", clip(other), suggest(other, &SCHEMES))))
        }
    }
}
