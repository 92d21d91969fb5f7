//! Describes the fields of a row or a message.

use model::journal::event::{Fields, Message, Text, Value};
use model::spec::names::{SOURCE_VERSION, STAMP};

use crate::ui::units::duration;

/// Bookkeeping fields for the engine and the checks, which descriptions omit.
const HIDDEN_FIELDS: [&str; 7] =
    ["at_us", "claimed_by", "coordinator", "handled_by", "handled_us", "place", "since_us"];

/// Describes a message. One with a timestamp can be ordered by time or by version, so both are given.
pub(super) fn of_message(message: &Message) -> String {
    let mut body = message.body.clone();
    if body.get(STAMP).is_none() {
        return describe(&body);
    }
    body.remove(SOURCE_VERSION);
    format!("version {}, {}", message.source_version(), describe(&body))
}

/// Lists fields with their values, without the row's previous values.
pub(super) fn describe(fields: &Fields) -> String {
    let is_listed = |(name, value): &(&Text, &Value)| {
        // A delta that waits in a buffer has no number of steps.
        let is_unset = matches!(value, Value::Text(text) if text.is_empty())
            || **value == Value::Null
            || ["until_us", STAMP, "steps"].contains(&name.as_str()) && **value == Value::Integer(0);
        // The first request of a payment adds all of it.
        let is_redundant = *name == "adds" && fields.get("amount") == Some(*value);
        !name.starts_with("previous_")
            && !is_unset
            && !is_redundant
            && !HIDDEN_FIELDS.contains(&name.as_str())
    };
    let fields = fields.iter().filter(is_listed);
    let fields: Vec<String> = fields
        .map(|(name, value)| match value {
            Value::Text(key) if name == "routed_by" => format!("key {key}"),
            Value::Text(text) => format!("{name} {text}"),
            Value::Integer(stamp) if name == STAMP => format!("timestamp {}", duration(stamp.unsigned_abs())),
            _ if name == "poison" => "unreadable".to_owned(),
            value => format!("{name} {value}"),
        })
        .collect();
    fields.join(", ")
}
