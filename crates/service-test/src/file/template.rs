//! Finds and substitutes `{{name}}` placeholders.

use std::collections::BTreeMap;

use serde_json::Value as Json;
use sql_check::ScriptError;
use text::clip;

use super::table::{Value, suggest};

/// The placeholders available in `command` and `env`.
pub(crate) const PROCESS_NAMES: [&str; 19] = [
    "database_url",
    "port",
    "outside",
    "database_host",
    "database_port",
    "database_name",
    "database_user",
    "database_password",
    "redis_url",
    "redis_host",
    "redis_port",
    "amqp_url",
    "amqp_host",
    "amqp_port",
    "kafka_brokers",
    "kafka_host",
    "kafka_port",
    "sqs_url",
    "schema_registry",
];
/// The placeholders available in every request, in addition to captured values.
pub(crate) const REQUEST_NAMES: [&str; 2] = ["client_id", "outside"];

/// Starts the name of a cookie in a header, as in `{{cookie:csrftoken}}`.
pub(crate) const COOKIE_START: &str = "{{cookie:";

pub(crate) type Variables = BTreeMap<String, Json>;

pub(crate) fn is_name(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-".contains(letter))
}

/// Derives the host and port placeholders from an address placeholder, as `amqp_host` from `amqp_url`.
pub(crate) fn host_and_port_of(placeholder: &str) -> [String; 2] {
    let server = placeholder.split('_').next().unwrap_or_default();
    [format!("{server}_host"), format!("{server}_port")]
}

/// The placeholders for the URL of a service, and for its port.
pub(crate) fn addresses_of(service: &str) -> [String; 2] {
    [format!("service:{service}"), format!("service_port:{service}")]
}

fn is_placeholder(text: &str) -> bool {
    match text.split_once(':') {
        Some((kind, name)) => ["service", "service_port"].contains(&kind) && is_name(name),
        None => is_name(text),
    }
}

/// Substitutes each `{{name}}` with `replace(name)`, and leaves other braces unchanged.
fn expand(text: &str, mut replace: impl FnMut(&str) -> String) -> String {
    let (mut expanded, mut rest) = (String::new(), text);
    while let Some(start) = rest.find("{{") {
        let inner = &rest[start + 2..];
        let end = inner.find(['{', '}']).filter(|end| inner[*end..].starts_with("}}"));
        let (kept, used) = match end.filter(|end| is_placeholder(inner[..*end].trim())) {
            Some(end) => (format!("{}{}", &rest[..start], replace(inner[..end].trim())), start + end + 4),
            None => (rest[..=start].to_owned(), start + 1),
        };
        expanded.push_str(&kept);
        rest = &rest[used..];
    }
    expanded + rest
}

pub(crate) fn names(text: &str) -> Vec<String> {
    let mut names = Vec::new();
    expand(text, |name| {
        names.push(name.to_owned());
        String::new()
    });
    names
}

/// Returns the placeholders in a value, or an error if one is not in `known`.
pub(crate) fn check(value: &Value<'_>, known: &[&str]) -> Result<Vec<String>, ScriptError> {
    let used = names(&value.json()?.to_string());
    match used.iter().find(|name| !known.contains(&name.as_str())) {
        Some(name) => {
            Err(value.error(format!("{{{{{}}}}} is not known; {}", clip(name), suggest(name, known))))
        }
        None => Ok(used),
    }
}

pub(crate) fn text_of(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

pub(crate) fn fill(text: &str, variables: &Variables) -> String {
    expand(text, |name| variables.get(name).map(text_of).unwrap_or_default())
}

/// Substitutes placeholders in SQL, escaping single quotes so that `'{{name}}'` stays one literal.
pub(crate) fn fill_sql(text: &str, variables: &Variables) -> String {
    expand(text, |name| variables.get(name).map(text_of).unwrap_or_default().replace('\'', "''"))
}

pub(crate) fn fill_cookies(text: &str, value_of: impl Fn(&str) -> String) -> String {
    let mut pieces = text.split(COOKIE_START);
    let mut filled = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once("}}") {
            Some((name, rest)) => filled.extend([&value_of(name.trim()), rest]),
            None => filled.extend([COOKIE_START, piece]),
        }
    }
    filled
}

/// Substitutes placeholders in JSON. A string that is exactly one placeholder takes the value's type.
pub(crate) fn fill_json(json: &Json, variables: &Variables) -> Json {
    match json {
        Json::String(text) => {
            let name = text.strip_prefix("{{").and_then(|rest| rest.strip_suffix("}}"));
            name.and_then(|name| variables.get(name.trim()).cloned())
                .unwrap_or_else(|| fill(text, variables).into())
        }
        Json::Array(items) => items.iter().map(|item| fill_json(item, variables)).collect(),
        Json::Object(entries) => {
            entries.iter().map(|(key, value)| (fill(key, variables), fill_json(value, variables))).collect()
        }
        other => other.clone(),
    }
}
