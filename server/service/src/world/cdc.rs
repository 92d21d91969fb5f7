//! Stands in for Debezium's outbox event router: it publishes the rows of an outbox to Kafka as they are committed.
//!
//! A real connector lags behind. So does every consumer here, since the scheduler decides when it gets a message.

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use broker::{Address, Draft};
use bytes::Bytes;
use script::Failure;
use serde_json::{Value as Json, json};

use super::StandIns;
use crate::database::Inserted;
use crate::file::template::{Variables, fill};
use crate::file::{Cdc, Converter, failure_at};
use crate::step::StepBody;

/// Publishes a committed row of an outbox, and returns that step.
pub fn publish(cdc: &Cdc, row: &Inserted, brokers: &StandIns) -> Result<StepBody, Failure> {
    let published = brokers.change(|broker| broker.publish(message(cdc, row)));
    let mut step = published.map_err(|cause| failure_at(cdc.line, cause))?;
    step.title.insert_str(0, "CDC ");
    Ok(step.into())
}

fn message(cdc: &Cdc, row: &Inserted) -> Draft {
    let cell = |column: &String| row.cells.get(column).cloned().flatten();
    let variables =
        row.cells.iter().map(|(column, cell)| (column.clone(), cell.clone().unwrap_or_default().into()));
    let name = fill(&cdc.topic, &Variables::from_iter(variables));
    let mut draft = Draft::new(Address::Topic { name, partition: None }, Bytes::new());
    draft.key = cell(&cdc.key_column).map(|key| convert(cdc.key_converter, key.into()));
    draft.headers =
        cdc.headers.iter().filter_map(|(name, column)| Some((name.clone(), cell(column)?.into()))).collect();
    draft.body = cell(&cdc.payload_column).map(|payload| {
        let value = match (row.is_binary.then(|| from_hex(&payload)), cdc.converter) {
            (Some(bytes), Converter::String) => return bytes.into(),
            (Some(bytes), _) => BASE64_STANDARD.encode(bytes).into(),
            (None, Converter::Json | Converter::JsonWithSchema) if cdc.expands_json => {
                serde_json::from_str(&payload).unwrap_or_else(|_| payload.into())
            }
            (None, _) => payload.into(),
        };
        convert(cdc.converter, value)
    });
    draft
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

/// As Kafka Connect describes a value.
fn schema_of(value: &Json) -> Json {
    let field = |(name, value): (&String, &Json)| {
        let mut schema = schema_of(value);
        schema["field"] = name.as_str().into();
        schema
    };
    let mut schema = match value {
        Json::Object(fields) => {
            json!({ "type": "struct", "fields": Json::from_iter(fields.iter().map(field)) })
        }
        Json::Array(items) => {
            json!({ "type": "array", "items": schema_of(items.first().unwrap_or(&Json::Null)) })
        }
        Json::Bool(_) => json!({ "type": "boolean" }),
        Json::Number(number) => json!({ "type": if number.is_f64() { "double" } else { "int64" } }),
        Json::String(_) | Json::Null => json!({ "type": "string" }),
    };
    schema["optional"] = true.into();
    schema
}

/// Reads PostgreSQL's `\x0a0b`.
fn from_hex(text: &str) -> Vec<u8> {
    let pairs = text.trim_start_matches("\\x").as_bytes().chunks(2);
    pairs.filter_map(|pair| u8::from_str_radix(str::from_utf8(pair).ok()?, 16).ok()).collect()
}
