//! Reads a request or a message.

use base64::Engine;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use hyper::Method;
use hyper::header::HeaderName;
use script::ScriptError;
use script::text::clip;
use serde_json::Value as Json;

use super::table::{Table, Value, suggest};
use super::template::{self, REQUEST_NAMES};

pub const REQUEST_KEYS: [&str; 8] = ["method", "path", "headers", "json", "form", "body", "sign", "capture"];
const SCHEMES: [&str; 2] = ["stripe", "standard-webhooks"];
/// Secrets come with and without padding.
const BASE64: GeneralPurpose = GeneralPurpose::new(
    &base64::alphabet::STANDARD,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Its texts may contain `{{name}}`.
pub struct Request {
    pub line: usize,
    pub method: Method,
    pub path: String,
    pub headers: Vec<(HeaderName, String)>,
    pub body: Body,
    pub sign: Option<Sign>,
    pub captures: Vec<Capture>,
    pub uses_client_id: bool,
}

pub enum Body {
    None,
    Json(Json),
    Form(Vec<(String, String)>),
    Text(String),
}

pub struct Sign {
    pub scheme: Scheme,
    pub secret: String,
    pub key: Vec<u8>,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Scheme {
    Stripe,
    StandardWebhooks,
}

pub struct Capture {
    pub name: String,
    pub source: Source,
    pub line: usize,
}

pub enum Source {
    Pointer(String),
    Header(String),
    Cookie(String),
}

impl Request {
    /// `captured` holds the names of earlier captures, and gets this request's.
    pub fn parse(table: &Table<'_>, captured: &mut Vec<String>) -> Result<Self, ScriptError> {
        let known = Vec::from_iter(REQUEST_NAMES.into_iter().chain(captured.iter().map(String::as_str)));
        let mut used = Vec::new();
        for value in ["path", "headers", "json", "form", "body"].iter().filter_map(|key| table.get(key)) {
            used.extend(template::check(&value, &known)?);
        }
        let (body, captures) =
            (body(table)?, table.pairs("capture")?.iter().map(capture).collect::<Result<Vec<_>, _>>()?);
        captured.extend(captures.iter().map(|capture| capture.name.clone()));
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
            method,
            path: path(&table.required("path")?)?,
            headers: table.pairs("headers")?.iter().map(header).collect::<Result<_, _>>()?,
            body,
            sign: table.get("sign").map(|value| sign(&value)).transpose()?,
            captures,
            uses_client_id: used.iter().any(|name| name == "client_id"),
        })
    }

    /// Its method and path, for a message.
    pub fn title(&self) -> String {
        format!("{} {}", self.method, clip(&self.path))
    }
}

pub fn path(value: &Value<'_>) -> Result<String, ScriptError> {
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

fn body(table: &Table<'_>) -> Result<Body, ScriptError> {
    match (table.get("json"), table.get("form"), table.get("body")) {
        (None, None, None) => Ok(Body::None),
        (Some(value), None, None) => match value.json()? {
            Json::String(_) => Err(value.expected("a table or a list; for JSON as text, use the key body")),
            json => Ok(Body::Json(json)),
        },
        (None, Some(_), None) => {
            let fields =
                table.pairs("form")?.into_iter().map(|field| Ok((field.key.to_owned(), field.scalar()?)));
            Ok(Body::Form(fields.collect::<Result<_, ScriptError>>()?))
        }
        (None, None, Some(value)) => Ok(Body::Text(value.string()?.to_owned())),
        _ => Err(table.error("a request has only one of json, form and body".into())),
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

fn capture(value: &Value<'_>) -> Result<Capture, ScriptError> {
    if !template::is_name(value.key) || REQUEST_NAMES.contains(&value.key) {
        return Err(
            value.error(format!("a capture cannot be named {:?}; choose another word", clip(value.key)))
        );
    }
    let text = value.string()?;
    let source = match text.split_once(':') {
        _ if text.is_empty() || text.starts_with('/') => Source::Pointer(text.to_owned()),
        Some(("header", name)) => Source::Header(name.trim().to_lowercase()),
        Some(("cookie", name)) => Source::Cookie(name.trim().to_owned()),
        _ => return Err(value.expected("a JSON pointer such as \"/id\", \"header:NAME\" or \"cookie:NAME\"")),
    };
    Ok(Capture { name: value.key.to_owned(), source, line: value.line() })
}
