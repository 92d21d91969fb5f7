//! A message of SQS in JSON, with the digests that clients check.

use std::collections::BTreeMap;

use base64::Engine;
use base64::engine::general_purpose::STANDARD as BASE64;
use bytes::{BufMut, Bytes};
use md5::{Digest, Md5};
use serde_json::{Map, Value as Json, json};

use super::{seconds, text};
use crate::connection::Refusal;
use crate::message::Envelope;
use crate::model::{Order, Taken};
use crate::{Address, Draft};

/// How an attribute's value is marked in the digest.
const STRING_VALUE: u8 = 1;
const BINARY_VALUE: u8 = 2;

fn digest(bytes: &[u8]) -> String {
    Md5::digest(bytes).iter().map(|byte| format!("{byte:02x}")).collect()
}

fn digest_of_attributes(attributes: &Map<String, Json>) -> String {
    let add = |bytes: &mut Vec<u8>, part: &[u8]| {
        bytes.put_u32(part.len() as u32);
        bytes.put_slice(part);
    };
    let mut bytes = Vec::new();
    for (name, attribute) in BTreeMap::from_iter(attributes) {
        add(&mut bytes, name.as_bytes());
        add(&mut bytes, attribute["DataType"].as_str().unwrap_or_default().as_bytes());
        bytes.put_u8(if attribute["StringValue"].is_string() { STRING_VALUE } else { BINARY_VALUE });
        add(&mut bytes, &value_of(attribute));
    }
    digest(&bytes)
}

fn value_of(attribute: &Json) -> Bytes {
    match attribute["StringValue"].as_str() {
        Some(text) => text.to_owned().into(),
        None => {
            BASE64.decode(attribute["BinaryValue"].as_str().unwrap_or_default()).unwrap_or_default().into()
        }
    }
}

/// The same in every run.
fn message_id(number: usize) -> String {
    format!("00000000-0000-4000-8000-{number:012}")
}

/// A message of a FIFO queue without a deduplication id is deduplicated by its content.
pub(super) fn draft(entry: &Json, queue: &str, is_fifo: bool) -> Result<Draft, Refusal> {
    let body = text(entry, "MessageBody")?;
    let attributes = &entry["MessageAttributes"];
    let group = if is_fifo { Some(text(entry, "MessageGroupId")?) } else { None };
    let deduplication_id =
        text(entry, "MessageDeduplicationId").map_or_else(|_| digest(body.as_bytes()), str::to_owned);
    let headers = attributes.as_object().into_iter().flatten();
    Ok(Draft {
        key: group.map(|group| group.to_owned().into()),
        headers: headers.map(|(name, attribute)| (name.clone(), value_of(attribute))).collect(),
        envelope: Envelope::Sqs {
            attributes: attributes.clone(),
            deduplication_id: is_fifo.then_some(deduplication_id),
            delay: seconds(&entry["DelaySeconds"]),
        },
        ..Draft::new(Address::Queue(queue.to_owned()), body.to_owned().into())
    })
}

pub(super) fn sent(entry: &Json, number: usize, is_fifo: bool) -> Json {
    let body = entry["MessageBody"].as_str().unwrap_or_default();
    let mut answer = json!({ "MessageId": message_id(number), "MD5OfMessageBody": digest(body.as_bytes()) });
    if let Some(attributes) =
        entry["MessageAttributes"].as_object().filter(|attributes| !attributes.is_empty())
    {
        answer["MD5OfMessageAttributes"] = digest_of_attributes(attributes).into();
    }
    if is_fifo {
        answer["SequenceNumber"] = number.to_string().into();
    }
    answer
}

/// It has only the attributes that the request has asked for.
pub(super) fn received(taken: &Taken, request: &Json) -> Json {
    let (draft, number) = (&taken.message.draft, taken.message.number);
    let body = String::from_utf8_lossy(draft.bytes());
    let mut message = json!({
        "MessageId": message_id(number),
        "ReceiptHandle": taken.receipt.to_string(),
        "MD5OfBody": digest(body.as_bytes()),
        "Body": body,
    });
    let system =
        asked_for(system_attributes(taken), request, &["AttributeNames", "MessageSystemAttributeNames"]);
    if !system.is_empty() {
        message["Attributes"] = system.into();
    }
    let own = match &draft.envelope {
        Envelope::Sqs { attributes, .. } => attributes.as_object().cloned().unwrap_or_default(),
        _ => Map::from_iter(draft.headers.iter().map(|(name, value)| {
            (name.clone(), json!({ "DataType": "String", "StringValue": String::from_utf8_lossy(value) }))
        })),
    };
    let own = asked_for(own, request, &["MessageAttributeNames"]);
    if !own.is_empty() {
        message["MD5OfMessageAttributes"] = digest_of_attributes(&own).into();
        message["MessageAttributes"] = own.into();
    }
    message
}

fn system_attributes(taken: &Taken) -> Map<String, Json> {
    let (draft, number) = (&taken.message.draft, taken.message.number);
    let mut attributes = vec![
        ("ApproximateReceiveCount", taken.deliveries.to_string()),
        ("ApproximateFirstReceiveTimestamp", draft.timestamp.to_string()),
        ("SentTimestamp", draft.timestamp.to_string()),
    ];
    if taken.order == Order::Groups {
        let deduplication_id = match &draft.envelope {
            Envelope::Sqs { deduplication_id: Some(id), .. } => id.clone(),
            _ => message_id(number),
        };
        attributes.extend([
            (
                "MessageGroupId",
                String::from_utf8_lossy(draft.key.as_deref().unwrap_or(b"default")).into_owned(),
            ),
            ("MessageDeduplicationId", deduplication_id),
            ("SequenceNumber", number.to_string()),
        ]);
    }
    attributes.into_iter().map(|(name, value)| (name.to_owned(), value.into())).collect()
}

/// `fields` list names, `All`, or the start of names before `.*`.
fn asked_for(mut attributes: Map<String, Json>, request: &Json, fields: &[&str]) -> Map<String, Json> {
    let patterns =
        || fields.iter().filter_map(|field| request[field].as_array()).flatten().filter_map(Json::as_str);
    attributes.retain(|name, _| {
        patterns().any(|pattern| {
            pattern == "All"
                || pattern == name
                || pattern.strip_suffix(".*").is_some_and(|start| name.starts_with(start))
        })
    });
    attributes
}
