//! Parses a request's `capture` table, which extracts values for use in later requests.

use regex::RegexBuilder;
use serde_json::Value as Json;
use sql_check::ScriptError;
use text::clip;

use super::table::Value;
use super::template::{self, REQUEST_NAMES};
use crate::limits::REGEX_BYTES_MAX;
use crate::step::ids::LineNumber;

const SOURCES: &str =
    r#"a JSON pointer such as "/id", "header:NAME", "cookie:NAME", "sql:select …" or "call:/POINTER""#;

#[derive(Clone)]
pub(crate) struct Capture {
    pub name: String,
    pub source: Source,
    pub regex: Option<regex::Regex>,
    pub line: LineNumber,
}

#[derive(Clone)]
pub(crate) enum Source {
    Pointer(String),
    Header(String),
    Cookie(String),
    /// A query, which may contain `{{name}}`; see [`template::fill_sql`].
    Sql(String),
    /// A JSON pointer into the body of the last `{{outside}}` call. An empty pointer selects all of it.
    Call(String),
}

impl Capture {
    /// Parses one capture. `known` lists the placeholders that its SQL query may use.
    pub(super) fn parse(value: &Value<'_>, known: &[&str]) -> Result<Self, ScriptError> {
        if !template::is_name(value.key) || REQUEST_NAMES.contains(&value.key) {
            let name = clip(value.key);
            return Err(value.error(format!("a capture cannot be named {name:?}; choose another word")));
        }
        let (from, regex) = if value.is_table() {
            let table = value.table(r#"{ from = "…", regex = "…" }"#, &["from", "regex"])?;
            (table.required("from")?, table.get("regex"))
        } else {
            (*value, None)
        };
        Ok(Self {
            name: value.key.to_owned(),
            source: source(&from, known)?,
            regex: regex.as_ref().map(self::regex).transpose()?,
            line: value.line(),
        })
    }

    /// Applies the capture's regex, if any. Returns its first matched group, else the whole match, or `None`
    /// if the value does not match.
    pub(crate) fn extract(&self, value: Json) -> Option<Json> {
        let Some(regex) = &self.regex else { return Some(value) };
        let text = template::text_of(&value);
        let groups = regex.captures(&text)?;
        let found = groups.iter().skip(1).flatten().next().or_else(|| groups.get(0))?;
        Some(found.as_str().into())
    }
}

fn source(value: &Value<'_>, known: &[&str]) -> Result<Source, ScriptError> {
    let is_pointer = |text: &str| text.is_empty() || text.starts_with('/');
    let text = value.string()?;
    if is_pointer(text) {
        return Ok(Source::Pointer(text.to_owned()));
    }
    match text.split_once(':').map(|(kind, rest)| (kind.trim_start(), rest.trim())) {
        Some(("header", name)) => Ok(Source::Header(name.to_lowercase())),
        Some(("cookie", name)) => Ok(Source::Cookie(name.to_owned())),
        Some(("call", pointer)) if is_pointer(pointer) => Ok(Source::Call(pointer.to_owned())),
        Some(("sql", query)) if !query.is_empty() && !query.contains('\0') => {
            template::check(value, known)?;
            Ok(Source::Sql(query.to_owned()))
        }
        _ => Err(value.expected(SOURCES)),
    }
}

fn regex(value: &Value<'_>) -> Result<regex::Regex, ScriptError> {
    RegexBuilder::new(&value.located()?.text).size_limit(REGEX_BYTES_MAX).build().map_err(|error| {
        // Keep only the error's last line. The lines before it just quote the pattern.
        let message = error.to_string();
        let cause = message.lines().last().unwrap_or_default().trim_start_matches("error: ");
        value.error(format!("this is no regular expression: {cause}"))
    })
}
