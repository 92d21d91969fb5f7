//! The properties and headers of a message of AMQP.

use amq_protocol::protocol::basic::AMQPProperties;
use amq_protocol::types::{AMQPValue, FieldTable};
use bytes::Bytes;

use super::short;
use crate::Address;
use crate::message::{Envelope, Message};
use crate::model::{Order, Taken};

const DEATHS: &str = "x-death";

fn text(text: &str) -> AMQPValue {
    AMQPValue::LongString(text.into())
}

/// Empty for a table, a list and the like.
pub(crate) fn text_of(value: &AMQPValue) -> String {
    match value {
        AMQPValue::LongString(text) => text.to_string(),
        AMQPValue::ShortString(text) => text.to_string(),
        AMQPValue::Boolean(flag) => flag.to_string(),
        AMQPValue::ShortShortInt(number) => number.to_string(),
        AMQPValue::ShortShortUInt(number) => number.to_string(),
        AMQPValue::ShortInt(number) => number.to_string(),
        AMQPValue::ShortUInt(number) => number.to_string(),
        AMQPValue::LongInt(number) => number.to_string(),
        AMQPValue::LongUInt(number) => number.to_string(),
        AMQPValue::LongLongInt(number) => number.to_string(),
        AMQPValue::Double(number) => number.to_string(),
        _ => String::new(),
    }
}

pub(crate) fn headers_of(properties: &AMQPProperties) -> Vec<(String, Bytes)> {
    let headers = properties.headers().iter().flatten();
    headers.map(|(name, value)| (name.to_string(), text_of(value).into())).collect()
}

/// A message of the test file has its name as its id.
fn of(message: &Message) -> AMQPProperties {
    let draft = &message.draft;
    if let Envelope::Amqp(properties) = &draft.envelope {
        return AMQPProperties::clone(properties);
    }
    let mut headers = FieldTable::default();
    for (name, value) in &draft.headers {
        headers.insert(short(name), AMQPValue::LongString(value.to_vec().into()));
    }
    let is_json = serde_json::from_slice::<serde_json::Value>(draft.bytes()).is_ok();
    AMQPProperties::default()
        .with_headers(headers)
        .with_content_type(short(if is_json { "application/json" } else { "text/plain" }))
        .with_message_id(short(draft.name.as_deref().unwrap_or_default()))
}

pub(crate) fn for_delivery(taken: &Taken) -> AMQPProperties {
    let properties = of(&taken.message);
    if taken.order != Order::Quorum || taken.deliveries == 1 {
        return properties;
    }
    let mut headers = properties.headers().clone().unwrap_or_default();
    // As from RabbitMQ 4.3, the header leaves nacks out. A consumer that relies on them to raise it then runs
    // into the delivery limit, where the difference between the versions is reported.
    let count = (taken.deliveries - 1).saturating_sub(taken.nacks);
    headers.insert(short("x-delivery-count"), AMQPValue::LongLongInt(count.into()));
    properties.with_headers(headers)
}

/// The latest comes first.
fn deaths_of(headers: &FieldTable) -> &[AMQPValue] {
    match headers.inner().get(DEATHS) {
        Some(AMQPValue::FieldArray(deaths)) => deaths.as_slice(),
        _ => &[],
    }
}

fn field(death: &AMQPValue, name: &str) -> String {
    match death {
        AMQPValue::FieldTable(death) => death.inner().get(name).map(text_of).unwrap_or_default(),
        _ => String::new(),
    }
}

/// RabbitMQ drops a dead letter that returns to a queue, unless a consumer has rejected it on the way.
pub(crate) fn is_in_a_cycle(message: &Message, queue: &str) -> bool {
    let headers = of(message).headers().clone().unwrap_or_default();
    let mut unrejected = deaths_of(&headers).iter().take_while(|death| field(death, "reason") != "rejected");
    unrejected.any(|death| field(death, "queue") == queue)
}

/// The properties of a message that leaves a queue as a dead letter. `x-death` counts that by queue and reason.
pub(crate) fn dead_letter(message: &Message, queue: &str, reason: &str) -> AMQPProperties {
    let properties = of(message);
    let mut headers = properties.headers().clone().unwrap_or_default();
    let mut deaths = deaths_of(&headers).to_vec();
    let is_same = |death: &mut AMQPValue| field(death, "queue") == queue && field(death, "reason") == reason;
    let earlier = deaths.extract_if(.., is_same).last();
    let count = earlier.and_then(|death| field(&death, "count").parse::<i64>().ok()).unwrap_or(0);
    let (exchange, routing_key) = match &message.draft.address {
        Address::Exchange { name, routing_key } => (name.as_str(), routing_key.as_str()),
        _ => ("", ""),
    };
    let mut death = FieldTable::default();
    for (name, value) in [("queue", queue), ("reason", reason), ("exchange", exchange)] {
        death.insert(short(name), text(value));
        headers.insert(short(&format!("x-last-death-{name}")), text(value));
        let first = format!("x-first-death-{name}");
        if !headers.contains_key(&first) {
            headers.insert(short(&first), text(value));
        }
    }
    death.insert(short("count"), AMQPValue::LongLongInt(count.saturating_add(1)));
    death.insert(short("routing-keys"), AMQPValue::FieldArray(vec![text(routing_key)].into()));
    death.insert(short("time"), AMQPValue::Timestamp(message.draft.timestamp.unsigned_abs() / 1_000));
    if let Some(expiration) = properties.expiration() {
        death.insert(short("original-expiration"), text(expiration.as_str()));
    }
    deaths.insert(0, AMQPValue::FieldTable(death));
    headers.insert(short(DEATHS), AMQPValue::FieldArray(deaths.into()));
    without_expiration(&properties).with_headers(headers)
}

/// A dead letter must not expire again in its next queue. The headers are left out too.
fn without_expiration(old: &AMQPProperties) -> AMQPProperties {
    fn copy<T: Clone>(
        new: AMQPProperties,
        value: Option<&T>,
        set: fn(AMQPProperties, T) -> AMQPProperties,
    ) -> AMQPProperties {
        value.cloned().into_iter().fold(new, set)
    }
    let mut new = AMQPProperties::default();
    new = copy(new, old.content_type().as_ref(), AMQPProperties::with_content_type);
    new = copy(new, old.content_encoding().as_ref(), AMQPProperties::with_content_encoding);
    new = copy(new, old.delivery_mode().as_ref(), AMQPProperties::with_delivery_mode);
    new = copy(new, old.priority().as_ref(), AMQPProperties::with_priority);
    new = copy(new, old.correlation_id().as_ref(), AMQPProperties::with_correlation_id);
    new = copy(new, old.reply_to().as_ref(), AMQPProperties::with_reply_to);
    new = copy(new, old.message_id().as_ref(), AMQPProperties::with_message_id);
    new = copy(new, old.timestamp().as_ref(), AMQPProperties::with_timestamp);
    new = copy(new, old.kind().as_ref(), AMQPProperties::with_type);
    new = copy(new, old.user_id().as_ref(), AMQPProperties::with_user_id);
    copy(new, old.app_id().as_ref(), AMQPProperties::with_app_id)
}
