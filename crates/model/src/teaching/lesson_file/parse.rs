//! Parses a lesson's TOML, and finds the line of a key for an error message.

use serde_json::Value as Json;
use toml::de::{DeTable, DeValue};

use super::LessonFile;
use super::values::reword_unknown;

/// Parses a lesson. The names in it are not looked up.
///
/// # Errors
/// A message that begins with the line.
pub fn lesson(name: &str, text: &str) -> Result<LessonFile, String> {
    let table = DeTable::parse(text).map_err(|error| syntax_error(text, &error))?;
    let read = serde_path_to_error::deserialize::<_, LessonFile>(json(&DeValue::Table(table.into_inner())));
    let mut lesson = read.map_err(|error| {
        let message = error.inner().to_string();
        let kind = if message.starts_with("unknown field") { "key" } else { "value" };
        let message = reword_unknown(kind, &message).unwrap_or(message);
        let key = error.path().to_string();
        let message = missing_brackets(&key, &message).unwrap_or(message);
        format!("line {}: {message}", line_of(text, &key))
    })?;
    name.clone_into(&mut lesson.name);
    if lesson.main.is_empty() {
        lesson.main = lesson.numbered().map(|question| question.id.clone()).collect();
    }
    Ok(lesson)
}

/// Rewords serde's message about a single value in place of a list.
fn missing_brackets(key: &str, message: &str) -> Option<String> {
    let name = key.rsplit('.').next()?;
    message.ends_with("expected a sequence").then(|| match name {
        "question" | "note" | "side" => format!("write [[{name}]], with two pairs of brackets."),
        _ => format!("{name} is a list; put its items between [ and ]."),
    })
}

/// The line of a key such as `question[0].run.link`, or else of the nearest table around it.
pub fn line_of(text: &str, key: &str) -> usize {
    let root = DeValue::Table(DeTable::parse_recoverable(text).0.into_inner());
    let (mut value, mut offset) = (&root, 0);
    for segment in key.split(['.', '[', ']']).filter(|segment| !segment.is_empty()) {
        let inner = match segment.parse::<usize>() {
            Ok(index) => value.get(index),
            Err(_) => value.get(segment),
        };
        let Some(inner) = inner else { break };
        (value, offset) = (inner.get_ref(), inner.span().start);
    }
    line_at(text, offset)
}

fn line_at(text: &str, offset: usize) -> usize {
    text.bytes().take(offset).filter(|byte| *byte == b'\n').count() + 1
}

fn syntax_error(text: &str, error: &toml::de::Error) -> String {
    let number = line_at(text, error.span().map_or(0, |span| span.start));
    let line = text.lines().nth(number - 1).unwrap_or_default();
    let hint = if line.contains(['\u{201c}', '\u{201d}', '\u{2018}']) {
        " A text needs straight quotes around it, and this line has a curly quote."
    } else if line.starts_with("```") {
        " Remove this Markdown fence."
    } else if error.message().starts_with("unexpected key or value") && line.matches('"').count() > 2 {
        " Write a quote inside a text as \\\"."
    } else {
        ""
    };
    format!("line {number}: this is not valid TOML: {}.{hint}", error.message())
}

/// Converts a value for serde. A number or a date becomes text, because no key takes one. The parser limits the depth.
fn json(value: &DeValue<'_>) -> Json {
    match value {
        DeValue::String(text) => Json::from(&**text),
        DeValue::Boolean(truth) => Json::from(*truth),
        DeValue::Integer(number) => Json::from(number.to_string()),
        DeValue::Float(number) => Json::from(number.as_str()),
        DeValue::Datetime(time) => Json::from(time.to_string()),
        DeValue::Array(items) => items.iter().map(|item| json(item.get_ref())).collect(),
        DeValue::Table(entries) => Json::Object(
            entries.iter().map(|(key, value)| (key.get_ref().to_string(), json(value.get_ref()))).collect(),
        ),
    }
}
