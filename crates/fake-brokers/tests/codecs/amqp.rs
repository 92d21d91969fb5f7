//! AMQP, as a client writes and reads it.

use amq_protocol::frame::{AMQPContentHeader, AMQPFrame, WriteContext, gen_frame, parse_frame};
use amq_protocol::protocol::{AMQPClass, basic, channel, confirm, queue, tx};
use amq_protocol::types::{AMQPValue, FieldTable};
use fake_brokers::{Address, Draft, Protocol, PublishError};
use proptest::prelude::*;

use crate::{Client, PROCESS};

const CHANNEL: u16 = 1;

fn bytes(frame: &AMQPFrame) -> Vec<u8> {
    gen_frame(frame)(WriteContext::from(Vec::new())).expect("the frame is valid").into_inner().0
}

fn method(method: AMQPClass) -> Vec<u8> {
    bytes(&AMQPFrame::Method(CHANNEL, method))
}

fn basic(inner: basic::AMQPMethod) -> Vec<u8> {
    method(AMQPClass::Basic(inner))
}

fn frames(mut bytes: &[u8]) -> Vec<AMQPFrame> {
    let mut frames = Vec::new();
    while !bytes.is_empty() {
        let (rest, frame) = parse_frame(bytes).expect("the stand-in writes whole frames");
        frames.push(frame);
        bytes = rest;
    }
    frames
}

/// The queue `q` sends its dead letters to itself.
fn opening() -> Vec<Vec<u8>> {
    let mut arguments = FieldTable::default();
    arguments.insert("x-dead-letter-exchange".into(), AMQPValue::LongString("".into()));
    let declare = queue::Declare { queue: "q".into(), arguments, ..Default::default() };
    vec![
        b"AMQP\x00\x00\x09\x01".to_vec(),
        method(AMQPClass::Channel(channel::AMQPMethod::Open(channel::Open {}))),
        method(AMQPClass::Queue(queue::AMQPMethod::Declare(declare))),
        basic(basic::AMQPMethod::Consume(basic::Consume { queue: "q".into(), ..Default::default() })),
    ]
}

fn opened() -> Client {
    let mut client = Client::new(Protocol::Amqp);
    client.send(&opening().concat(), usize::MAX);
    client
}

fn publish(properties: basic::AMQPProperties, body: &[u8]) -> Vec<u8> {
    publish_to("q", properties, body)
}

fn publish_to(queue: &str, properties: basic::AMQPProperties, body: &[u8]) -> Vec<u8> {
    let header = AMQPContentHeader { class_id: basic::CLASS_ID, body_size: body.len() as u64, properties };
    let mut all =
        basic(basic::AMQPMethod::Publish(basic::Publish { routing_key: queue.into(), ..Default::default() }));
    all.extend(bytes(&AMQPFrame::Header(CHANNEL, header)));
    all.extend(body.chunks(1_000).flat_map(|part| bytes(&AMQPFrame::Body(CHANNEL, part.to_vec()))));
    all
}

fn ack(delivery_tag: u64) -> Vec<u8> {
    basic(basic::AMQPMethod::Ack(basic::Ack { delivery_tag, multiple: false }))
}

pub(crate) fn conversation() -> Vec<Vec<u8>> {
    [opening(), vec![publish(basic::AMQPProperties::default().with_message_id("m".into()), b"{}"), ack(1)]]
        .concat()
}

/// The properties and the body of a delivery.
fn content(delivery: &[u8]) -> (basic::AMQPProperties, Vec<u8>) {
    let (mut properties, mut body) = (basic::AMQPProperties::default(), Vec::new());
    for frame in frames(delivery) {
        match frame {
            AMQPFrame::Header(_, header) => properties = header.properties,
            AMQPFrame::Body(_, part) => body.extend(part),
            _ => {}
        }
    }
    (properties, body)
}

#[test]
fn a_broker_that_is_down_drops_a_confirmed_publish_and_each_new_connection() {
    let Client { mut broker, id, .. } = opened();
    let select = method(AMQPClass::Confirm(confirm::AMQPMethod::Select(confirm::Select { nowait: true })));
    broker.receive(id, &[select, publish(basic::AMQPProperties::default(), b"paid")].concat());
    assert_eq!(broker.begin_outage(id), Some(PublishError::Down(Protocol::Amqp)));
    assert!(broker.is_closed(id) && broker.published().is_empty());
    for is_down in [true, false] {
        let again = broker.connect(Protocol::Amqp, PROCESS, ([127, 0, 0, 1], 1).into());
        assert_eq!(broker.is_closed(again), is_down);
        broker.end_outage();
    }
}

proptest! {
    #[test]
    fn a_message_arrives_as_it_was_sent(
        body in prop::collection::vec(any::<u8>(), 0..6_000),
        header in any::<i64>(),
        id in "\\PC{0,20}",
        piece in 1..500_usize,
    ) {
        let mut headers = FieldTable::default();
        headers.insert("n".into(), AMQPValue::LongLongInt(header));
        let properties = basic::AMQPProperties::default().with_headers(headers).with_message_id(id.into());
        let mut client = opened();
        client.send(&publish(properties.clone(), &body), piece);
        prop_assert_eq!(content(&client.deliver().expect("the message waits")), (properties, body));
    }
}

#[test]
fn a_second_ack_closes_the_channel_as_rabbitmq_does() {
    let mut client = opened();
    client.send(&publish(basic::AMQPProperties::default(), b"1"), usize::MAX);
    client.deliver();
    let answers = frames(&client.send(&[ack(1), ack(1)].concat(), usize::MAX));
    let [AMQPFrame::Method(_, AMQPClass::Channel(channel::AMQPMethod::Close(close)))] = &answers[..] else {
        panic!("{answers:?}");
    };
    assert_eq!(close.reply_code, 406);
}

#[test]
fn a_dead_letter_counts_its_deaths() {
    let mut client = opened();
    client.send(&publish(basic::AMQPProperties::default(), b"1"), usize::MAX);
    for delivery_tag in 1..=2 {
        client.deliver();
        client.send(
            &basic(basic::AMQPMethod::Reject(basic::Reject { delivery_tag, requeue: false })),
            usize::MAX,
        );
    }
    let (properties, _) = content(&client.deliver().expect("the dead letter is back"));
    let headers = properties.headers().clone().unwrap_or_default();
    let Some(AMQPValue::FieldArray(deaths)) = headers.inner().get("x-death") else { panic!("{headers:?}") };
    let [AMQPValue::FieldTable(death)] = deaths.as_slice() else { panic!("{deaths:?}") };
    assert_eq!(death.inner().get("count"), Some(&AMQPValue::LongLongInt(2)));
}

#[test]
fn a_transaction_is_refused_by_name() {
    let mut client = opened();
    client.send(&method(AMQPClass::Tx(tx::AMQPMethod::Select(tx::Select {}))), usize::MAX);
    assert!(client.refusal().contains("tx.select"), "{}", client.refusal());
}

fn declare(name: &str, texts: &[(&str, &str)]) -> Vec<u8> {
    let mut arguments = FieldTable::default();
    for (name, text) in texts {
        arguments.insert((*name).into(), AMQPValue::LongString((*text).into()));
    }
    let declare = queue::Declare { queue: name.into(), arguments, ..Default::default() };
    method(AMQPClass::Queue(queue::AMQPMethod::Declare(declare)))
}

/// A run with the queue `later`, whose dead letters go to `q`. The messages are sent to these queues, with these TTLs.
fn delayed(queue_ttl: Option<&str>, messages: &[(&str, Option<&str>)]) -> Client {
    let mut client = opened();
    let mut arguments = vec![("x-dead-letter-exchange", ""), ("x-dead-letter-routing-key", "q")];
    arguments.extend(queue_ttl.map(|millis| ("x-message-ttl", millis)));
    client.send(&declare("later", &arguments), usize::MAX);
    client.broker.begin_run([]);
    for (queue, ttl) in messages {
        let plain = basic::AMQPProperties::default();
        let properties = ttl.map_or(plain.clone(), |millis| plain.with_expiration(millis.into()));
        client.send(&publish_to(queue, properties, b"1"), usize::MAX);
    }
    client
}

fn close_code(answer: &[u8]) -> Option<u16> {
    frames(answer).into_iter().find_map(|frame| match frame {
        AMQPFrame::Method(_, AMQPClass::Channel(channel::AMQPMethod::Close(close))) => Some(close.reply_code),
        _ => None,
    })
}

#[test]
fn a_long_delay_arrives_when_it_is_due_and_behind_later_messages() {
    let mut client = delayed(Some("300000"), &[("later", None), ("q", None)]);
    assert_eq!(client.broker.next_deadline().expect("it waits").subject, "a message in the queue later");
    assert!(client.age(290).is_empty());
    assert_eq!(client.deadline(), Some(10));
    assert_eq!(client.age(10), ["message 1 expires in later, and arrives in q"]);
    assert_eq!((client.offered(), client.deadline()), (vec![2], None));
    client.deliver();
    assert_eq!(client.offered(), [1]);
}

#[test]
fn a_new_run_begins_at_the_same_time() {
    let mut client = delayed(Some("300000"), &[("later", None)]);
    client.broker.save();
    client.age(400);
    client.broker.begin_run([]);
    assert_eq!(client.deadline(), Some(300));
}

#[test]
fn a_short_delay_comes_in_both_orders_without_the_clock() {
    let client = delayed(Some("2000"), &[("later", None), ("later", None), ("q", None)]);
    assert_eq!((client.offered(), client.deadline()), (vec![3, 1], None));
    assert_eq!(client.broker.deliveries(PROCESS)[1].delay.as_secs(), 2);
    assert_eq!(delayed(Some("2000"), &[("q", None), ("later", None)]).offered(), [1]);
}

#[test]
fn a_message_expires_only_at_the_head_of_its_queue() {
    let mut client = delayed(None, &[("later", Some("600000")), ("later", Some("1000"))]);
    assert_eq!((client.offered(), client.deadline()), (vec![], Some(600)));
    assert_eq!(client.age(600).len(), 2);
}

#[test]
fn a_requeued_message_keeps_its_expiry() {
    let mut client = delayed(None, &[("q", Some("60000"))]);
    client.deliver();
    assert!(client.age(61).is_empty());
    client.broker.expire(PROCESS);
    assert_eq!((client.offered(), client.doubts()), (vec![], String::new()));
}

#[test]
fn a_message_with_a_ttl_waits_for_a_consumer_that_starts_later() {
    let mut client = opened();
    let properties = basic::AMQPProperties::default().with_expiration("60000".into());
    client.send(&publish_to("new", properties, b"1"), usize::MAX);
    let consume = basic::Consume { queue: "new".into(), ..Default::default() };
    client.send(&basic(basic::AMQPMethod::Consume(consume)), usize::MAX);
    assert_eq!(client.offered(), [1]);
}

#[test]
fn a_short_ttl_before_a_consumer_is_a_doubt() {
    assert!(delayed(None, &[("q", Some("1000"))]).doubts().contains("expires after 1s"));
}

#[test]
fn times_that_are_negative_far_off_or_no_times_change_nothing() {
    for ttl in ["-1", "soon", "18446744073709551615"] {
        let mut client = delayed(None, &[("later", Some(ttl))]);
        assert!(client.age(18_000).is_empty(), "{ttl}");
    }
}

#[test]
fn a_second_declaration_with_other_arguments_closes_the_channel() {
    assert_eq!(close_code(&opened().send(&declare("q", &[]), usize::MAX)), Some(406));
    assert_eq!(
        close_code(&opened().send(&declare("q", &[("x-dead-letter-exchange", "")]), usize::MAX)),
        None
    );
}

#[test]
fn a_queue_is_missing_until_it_is_assumed_to_exist() {
    let ask = queue::Declare { queue: "new".into(), passive: true, ..Default::default() };
    let ask = method(AMQPClass::Queue(queue::AMQPMethod::Declare(ask)));
    let mut client = opened();
    assert_eq!(close_code(&client.send(&ask, usize::MAX)), Some(404));
    assert!(client.broker.has_missing());
    client.broker.assume_missing();
    assert_eq!(close_code(&client.send(&[opening()[1].clone(), ask].concat(), usize::MAX)), None);
}

#[test]
fn routing_by_a_header_is_a_doubt() {
    let mut headers = FieldTable::default();
    headers.insert("CC".into(), AMQPValue::FieldArray(Vec::new().into()));
    let mut client = opened();
    client.send(&publish(basic::AMQPProperties::default().with_headers(headers), b"1"), usize::MAX);
    assert!(client.doubts().contains("CC"));
}

/// A message of the test file.
fn given(queue: &str, name: &str) -> Draft {
    let mut draft =
        Draft::new(Address::Exchange { name: String::new(), routing_key: queue.into() }, "1".into());
    draft.name = Some(name.into());
    draft.may_repeat = true;
    draft
}

#[test]
fn a_copy_comes_behind_its_original_or_behind_the_last_message() {
    let order_after = |repeat: usize| {
        let mut client = opened();
        client.broker.begin_run(["a", "b"].map(|name| given("q", name)));
        let (repeat, _) = client.broker.repeats().into_iter().nth(repeat)?;
        client.broker.repeat(repeat);
        let deliveries = std::iter::from_fn(|| client.deliver());
        let ids =
            deliveries.filter_map(|delivery| Some(content(&delivery).0.message_id().clone()?.to_string()));
        Some(ids.collect::<String>())
    };
    assert_eq!((0..).map_while(order_after).collect::<Vec<_>>(), ["aab", "aba", "abb"]);
}

/// Five messages wait in a queue with a single active consumer, which holds as many as its prefetch allows. Then
/// `stop` ends it. Returns the order in which the next consumer gets them, if it takes the newest or the oldest offer.
fn order_after_takeover(prefetch_count: u16, stop: fn(&mut Client), takes_newest: bool) -> Vec<usize> {
    const NEXT: usize = PROCESS + 1;
    let consume = basic::Consume { queue: "single".into(), consumer_tag: "tag".into(), ..Default::default() };
    let mut requests = opening()[..2].to_vec();
    requests.extend([
        declare("single", &[("x-single-active-consumer", "true")]),
        basic(basic::AMQPMethod::Qos(basic::Qos { prefetch_count, global: false })),
        basic(basic::AMQPMethod::Consume(consume)),
    ]);
    let mut client = Client::new(Protocol::Amqp);
    client.send(&requests.concat(), usize::MAX);
    let next = client.broker.connect(Protocol::Amqp, NEXT, ([127, 0, 0, 1], 1).into());
    client.broker.receive(next, &requests.concat());
    client.broker.begin_run(["1", "2", "3", "4", "5"].map(|name| given("single", name)));
    while client.deliver().is_some() {}
    stop(&mut client);
    client.id = next;
    let mut order = Vec::new();
    for tag in 1..=5 {
        let mut offers = client.broker.deliveries(NEXT);
        let offer = if takes_newest { offers.pop().expect("a message is offered") } else { offers.remove(0) };
        order.extend(client.broker.deliver(&[offer]).remove(0).messages);
        client.send(&ack(tag), usize::MAX);
    }
    order
}

fn close_channel(client: &mut Client) {
    let close = channel::Close { reply_code: 200, reply_text: "".into(), class_id: 0, method_id: 0 };
    client.send(&method(AMQPClass::Channel(channel::AMQPMethod::Close(close))), usize::MAX);
}

#[test]
fn a_clean_close_of_the_single_active_consumer_has_the_orders_of_rabbitmq_3_and_4() {
    let cancel_and_close = |client: &mut Client| {
        let cancel = basic::Cancel { consumer_tag: "tag".into(), nowait: true };
        client.send(&basic(basic::AMQPMethod::Cancel(cancel)), usize::MAX);
        close_channel(client);
    };
    let stop_process = |client: &mut Client| {
        client.broker.announce_stop(PROCESS);
        client.broker.end_process(PROCESS);
    };
    for stop in [cancel_and_close, stop_process] {
        assert_eq!(order_after_takeover(1, stop, true), [2, 1, 3, 4, 5]);
        assert_eq!(order_after_takeover(2, stop, true), [3, 4, 1, 2, 5]);
        assert_eq!(order_after_takeover(2, stop, false), [1, 2, 3, 4, 5]);
    }
}

#[test]
fn a_channel_that_ends_without_a_cancel_keeps_the_order() {
    assert_eq!(order_after_takeover(2, close_channel, true), [1, 2, 3, 4, 5]);
}
