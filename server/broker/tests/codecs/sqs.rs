//! SQS, as a client writes and reads it.

use broker::{Address, Draft, Protocol};
use proptest::prelude::*;
use serde_json::{Value as Json, json};

use crate::{Client, PROCESS};

fn request(operation: &str, queue: &str, mut body: Json) -> Vec<u8> {
    body["QueueUrl"] = format!("http://127.0.0.1:1/000000000000/{queue}").into();
    let body = body.to_string();
    format!(
        "POST / HTTP/1.1\r\nX-Amz-Target: AmazonSQS.{operation}\r\nContent-Length: {}\r\n\r\n{body}",
        body.len()
    )
    .into()
}

/// The first receive of a queue is answered at once, and the second is parked.
fn receives(queue: &str) -> Vec<u8> {
    request("ReceiveMessage", queue, json!({ "MessageAttributeNames": ["All"] })).repeat(2)
}

fn body_of(response: &[u8]) -> Json {
    let text = String::from_utf8_lossy(response);
    serde_json::from_str(text.split_once("\r\n\r\n").expect("it has a head").1).expect("its body is JSON")
}

pub fn conversation() -> Vec<Vec<u8>> {
    vec![
        request("SendMessageBatch", "q", json!({ "Entries": [{ "Id": "a", "MessageBody": "1" }] })),
        receives("q"),
        request("DeleteMessage", "q", json!({ "ReceiptHandle": "1" })),
    ]
}

#[test]
fn the_messages_of_a_run_are_limited_in_bytes() {
    let mut client = Client::new(Protocol::Sqs);
    let large = || Draft::new(Address::Queue("q".into()), vec![0; 32 << 20].into());
    let send = request("SendMessage", "q", json!({ "MessageBody": "1" }));
    for _ in 0..3 {
        client.broker.begin_run([large()]);
        client.send(&send, usize::MAX);
        assert_eq!(client.refusal(), "");
    }
    client.broker.begin_run([large(), large()]);
    client.send(&send, usize::MAX);
    assert!(client.refusal().contains("limit of 64 MiB"), "{}", client.refusal());
}

proptest! {
    #[test]
    fn a_message_arrives_as_it_was_sent(body in ".{1,200}", value in "\\PC{1,20}", piece in 1..100_usize) {
        let attributes = json!({ "a": { "DataType": "String", "StringValue": value } });
        let send = request("SendMessage", "q", json!({ "MessageBody": body, "MessageAttributes": attributes }));
        let mut client = Client::new(Protocol::Sqs);
        let sent = body_of(&client.send(&send, piece));
        client.send(&receives("q"), piece);
        let message = body_of(&client.deliver().expect("the message waits"))["Messages"][0].take();
        prop_assert_eq!(&message["Body"], &body);
        prop_assert_eq!(&message["MessageAttributes"], &attributes);
        prop_assert_eq!(&message["MD5OfBody"], &sent["MD5OfMessageBody"]);
    }
}

#[test]
fn a_fifo_queue_drops_a_duplicate_and_offers_the_first_of_each_group() {
    let mut client = Client::new(Protocol::Sqs);
    for (group, body) in [("a", "1"), ("a", "2"), ("b", "3"), ("c", "3")] {
        client.send(
            &request("SendMessage", "q.fifo", json!({ "MessageBody": body, "MessageGroupId": group })),
            100,
        );
    }
    client.send(&receives("q.fifo"), 100);
    let offered = |client: &Client| {
        Vec::from_iter(
            client.broker.deliveries(PROCESS).into_iter().flat_map(|delivery| delivery.step.messages),
        )
    };
    assert_eq!(offered(&client), [1, 3]);
    client.deliver();
    assert_eq!(offered(&client), [3]);
}

#[test]
fn an_unknown_operation_is_refused_by_name() {
    let mut client = Client::new(Protocol::Sqs);
    client.send(&request("StartMessageMoveTask", "q", json!({})), 100);
    assert!(client.refusal().contains("StartMessageMoveTask"), "{}", client.refusal());
}
