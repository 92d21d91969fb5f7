//! Keeps text from a journal on one line, so that a name with a line break cannot forge a line of output.

use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;

use super::exit::Failure;

/// The text with its line breaks written as `\n`.
pub(super) fn text(text: &str) -> String {
    text.replace(['\n', '\u{2028}', '\u{2029}'], "\\n")
}

/// Writes a message to stderr, on one line.
pub(super) fn warn(message: &str) {
    super::warn(&text(message));
}

pub(super) fn failure(failure: Failure) -> Failure {
    Failure { sentence: text(&failure.sentence), ..failure }
}

/// A copy of `value` in which every string is on one line.
pub(super) fn all_texts<T: Serialize + DeserializeOwned>(value: &T) -> Result<T, Failure> {
    let copy = serde_json::to_value(value).and_then(|mut json| {
        escape(&mut json);
        serde_json::from_value(json)
    });
    copy.map_err(|error| Failure::usage(format!("The journal cannot be printed: {error}.")))
}

fn escape(json: &mut Value) {
    match json {
        Value::String(string) => *string = text(string),
        Value::Array(items) => items.iter_mut().for_each(escape),
        Value::Object(fields) => fields.values_mut().for_each(escape),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
