//! Builds the Kafka record for an outbox row, as Debezium's event router and Kafka Connect's converters do.

use std::collections::BTreeSet;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use fake_brokers::{Address, Draft};
use serde_json::{Value as Json, json};

use crate::database::Inserted;
use crate::file::template::{Variables, fill};
use crate::file::{Cdc, Converter};

pub(super) fn message(cdc: &Cdc, row: &Inserted) -> Draft {
    let cell = |column: &String| row.cells.get(column).cloned().flatten();
    let variables =
        row.cells.iter().map(|(column, cell)| (column.clone(), cell.clone().unwrap_or_default().into()));
    let name = fill(&cdc.topic, &variables.collect::<Variables>());
    let mut draft = Draft::new(Address::Topic { name, partition: None }, Bytes::new());
    draft.key = cell(&cdc.key_column).map(|cell| key(cdc.key_converter, &cell, row.key_type));
    draft.headers =
        cdc.headers.iter().filter_map(|(name, column)| Some((name.clone(), cell(column)?.into()))).collect();
    draft.body = cell(&cdc.payload_column).map(|payload| {
        let value = match (row.is_binary.then(|| from_hex(&payload)), cdc.converter) {
            (Some(bytes), Converter::String) => return bytes.into(),
            (Some(bytes), _) => BASE64_STANDARD.encode(bytes).into(),
            (None, Converter::Json | Converter::JsonWithSchema) if cdc.expands_json => {
                expand(&payload, cdc.keeps_nulls)
            }
            (None, _) => payload.into(),
        };
        convert(cdc.converter, value)
    });
    draft
}

/// Serializes `cell` as a Kafka record key. `kind` is the column's Kafka Connect type.
fn key(converter: Converter, cell: &str, kind: &str) -> Bytes {
    let value: Json = match kind {
        "bytes" if converter == Converter::String => return from_hex(cell).into(),
        "bytes" => BASE64_STANDARD.encode(from_hex(cell)).into(),
        "string" => cell.into(),
        _ => serde_json::from_str(cell).unwrap_or_else(|_| cell.into()),
    };
    match converter {
        Converter::JsonWithSchema => {
            json!({ "schema": { "type": kind, "optional": true }, "payload": value }).to_string().into()
        }
        _ => convert(converter, value),
    }
}

/// Parses a JSON payload as Debezium does. Anything but an object or an array stays a string.
fn expand(payload: &str, keeps_nulls: bool) -> Json {
    let parsed = serde_json::from_str(payload).ok().filter(|_| payload.starts_with(['{', '[']));
    let mut value = parsed.unwrap_or_else(|| payload.into());
    keep_typed_fields(vec![&mut value], keeps_nulls);
    value
}

/// Drops the fields for which Debezium can infer no type: nulls and empty arrays. `siblings` share one
/// schema, like the items of an array, so each gets every field that has a type in any of them.
fn keep_typed_fields(siblings: Vec<&mut Json>, keeps_nulls: bool) {
    let has_type = |value: &Json| match value {
        Json::Null => keeps_nulls,
        Json::Array(items) => !items.is_empty(),
        _ => true,
    };
    let (mut objects, mut items) = (Vec::new(), Vec::new());
    for sibling in siblings {
        match sibling {
            Json::Object(fields) => objects.push(fields),
            Json::Array(own) => items.extend(own),
            _ => {}
        }
    }
    let fields = objects.iter().flat_map(|fields| fields.iter());
    let typed: BTreeSet<_> =
        fields.filter(|(_, value)| has_type(value)).map(|(name, _)| name.clone()).collect();
    for fields in objects.iter_mut() {
        fields.retain(|name, _| typed.contains(name));
    }
    for name in typed {
        let values = objects.iter_mut().map(|fields| fields.entry(&name).or_insert(Json::Null));
        keep_typed_fields(values.collect(), keeps_nulls);
    }
    if !items.is_empty() {
        keep_typed_fields(items, keeps_nulls);
    }
}

fn convert(converter: Converter, value: Json) -> Bytes {
    match (converter, value) {
        (Converter::String, Json::String(text)) => text.into(),
        (Converter::String | Converter::Json, value) => value.to_string().into(),
        (Converter::JsonWithSchema, value) => {
            json!({ "schema": schema_of(&value), "payload": value }).to_string().into()
        }
    }
}

fn schema_of(value: &Json) -> Json {
    let field = |(name, value): (&String, &Json)| {
        let mut schema = schema_of(value);
        schema["field"] = name.as_str().into();
        schema
    };
    let mut schema = match value {
        Json::Object(fields) => {
            json!({ "type": "struct", "fields": fields.iter().map(field).collect::<Json>() })
        }
        Json::Array(items) => {
            json!({ "type": "array", "items": schema_of(items.first().unwrap_or(&Json::Null)) })
        }
        Json::Bool(_) => json!({ "type": "boolean" }),
        Json::Number(number) if number.as_i64().is_some_and(|number| i32::try_from(number).is_ok()) => {
            json!({ "type": "int32" })
        }
        Json::Number(number) => json!({ "type": if number.is_f64() { "double" } else { "int64" } }),
        Json::String(_) | Json::Null => json!({ "type": "string" }),
    };
    schema["optional"] = true.into();
    schema
}

/// Decodes PostgreSQL's hex format for `bytea`, such as `\x0a0b`.
fn from_hex(text: &str) -> Vec<u8> {
    let pairs = text.trim_start_matches("\\x").as_bytes().chunks(2);
    pairs.filter_map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn expansion_drops_the_fields_whose_type_is_unknown() {
        let payload = r#"{"a": null, "b": [], "c": {"d": null}, "e": [{"f": 1, "g": null}, {}]}"#;
        assert_eq!(expand(payload, false), json!({ "c": {}, "e": [{ "f": 1 }, { "f": null }] }));
        assert_eq!(expand(r#"{"a": null, "b": []}"#, true), json!({ "a": null }));
        assert_eq!(expand("7", false), json!("7"));
    }

    #[test]
    fn a_key_keeps_the_type_of_its_column() {
        assert_eq!(key(Converter::Json, "7", "int32"), "7");
        assert_eq!(key(Converter::Json, "7", "string"), r#""7""#);
        assert_eq!(key(Converter::String, "7", "int64"), "7");
        let wrapped: Json = serde_json::from_slice(&key(Converter::JsonWithSchema, "7", "int64")).unwrap();
        assert_eq!((&wrapped["schema"]["type"], &wrapped["payload"]), (&json!("int64"), &json!(7)));
    }
}
