//! SQS, as a client writes and reads it.

use fake_brokers::{Address, Draft, Protocol};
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

pub(crate) fn conversation() -> Vec<Vec<u8>> {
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
    assert_eq!(client.offered(), [1, 3]);
    client.deliver();
    assert_eq!(client.offered(), [3]);
}

fn call(client: &mut Client, operation: &str, queue: &str, body: Json) -> Json {
    body_of(&client.send(&request(operation, queue, body), usize::MAX))
}

fn fifo(attributes: Json) -> Client {
    let mut client = Client::new(Protocol::Sqs);
    call(&mut client, "CreateQueue", "", json!({ "QueueName": "q.fifo", "Attributes": attributes }));
    client
}

fn send_to_group(client: &mut Client, group: &str) {
    let message = json!({ "MessageBody": "1", "MessageGroupId": group, "MessageDeduplicationId": "same" });
    call(client, "SendMessage", "q.fifo", message);
}

#[test]
fn a_deduplication_id_is_forgotten_after_five_minutes() {
    let mut client = fifo(json!({}));
    for (group, seconds) in [("a", 299), ("b", 1), ("c", 0)] {
        send_to_group(&mut client, group);
        client.age(seconds);
    }
    client.send(&receives("q.fifo"), 100);
    assert_eq!(client.offered(), [1, 3]);
}

#[test]
fn deduplication_may_be_limited_to_a_group() {
    let mut client = fifo(json!({ "DeduplicationScope": "messageGroup" }));
    ["a", "b"].into_iter().for_each(|group| send_to_group(&mut client, group));
    client.send(&receives("q.fifo"), 100);
    assert_eq!(client.offered(), [1, 2]);
}

#[test]
fn a_long_delay_and_a_visibility_timeout_end_by_the_clock() {
    let mut client = Client::new(Protocol::Sqs);
    call(&mut client, "SendMessage", "q", json!({ "MessageBody": "1", "DelaySeconds": 60 }));
    client.send(&receives("q"), 100);
    assert_eq!((client.offered(), client.deadline()), (vec![], Some(60)));
    assert_eq!(client.age(60), ["message 1 becomes visible in q"]);
    client.deliver();
    call(
        &mut client,
        "ChangeMessageVisibility",
        "q",
        json!({ "ReceiptHandle": "1", "VisibilityTimeout": 900 }),
    );
    assert_eq!(client.deadline(), None);
    client.broker.end_job(PROCESS);
    assert_eq!((client.offered(), client.deadline()), (vec![], Some(900)));
    client.age(900);
    assert_eq!(client.offered(), [1]);
}

#[test]
fn an_expired_message_cannot_be_extended() {
    let mut client = Client::new(Protocol::Sqs);
    client.send(&conversation()[..2].concat(), 100);
    client.deliver();
    client.broker.expire(PROCESS);
    let change = json!({ "ReceiptHandle": "1", "VisibilityTimeout": 60 });
    let answer = call(&mut client, "ChangeMessageVisibility", "q", change);
    assert_eq!(answer["__type"], "com.amazonaws.sqs#MessageNotInflight");
}

#[test]
fn what_sqs_refuses_is_an_error_or_a_failed_entry() {
    let mut client = fifo(json!({ "VisibilityTimeout": "90" }));
    let entry = json!({ "Id": "a", "MessageBody": "1", "MessageGroupId": "g" });
    for (operation, queue, body, error) in [
        ("SendMessage", "q.fifo", entry.clone(), "InvalidParameterValue"),
        ("SendMessageBatch", "q", json!({ "Entries": [] }), "EmptyBatchRequest"),
        ("SendMessageBatch", "q", json!({ "Entries": [entry, entry] }), "BatchEntryIdsNotDistinct"),
        ("DeleteMessage", "q", json!({ "ReceiptHandle": "nonsense" }), "ReceiptHandleIsInvalid"),
        ("GetQueueUrl", "", json!({ "QueueName": "missing" }), "QueueDoesNotExist"),
    ] {
        assert_eq!(call(&mut client, operation, queue, body)["__type"], format!("com.amazonaws.sqs#{error}"));
    }
    let late = json!({ "Id": "b", "MessageBody": "1", "DelaySeconds": 901 });
    let answer = call(&mut client, "SendMessageBatch", "q", json!({ "Entries": [late, entry] }));
    assert_eq!((&answer["Failed"][0]["Id"], &answer["Successful"][0]["Id"]), (&json!("b"), &json!("a")));
    assert_eq!(
        call(&mut client, "GetQueueAttributes", "q.fifo", json!({}))["Attributes"]["VisibilityTimeout"],
        "90"
    );
}

#[test]
fn an_unknown_operation_is_refused_by_name() {
    let mut client = Client::new(Protocol::Sqs);
    client.send(&request("StartMessageMoveTask", "q", json!({})), 100);
    assert!(client.refusal().contains("StartMessageMoveTask"), "{}", client.refusal());
}

#[test]
fn a_delete_with_an_old_receipt_is_noted() {
    let mut client = Client::new(Protocol::Sqs);
    let [send, receive, delete]: [Vec<u8>; 3] = conversation().try_into().unwrap();
    client.send(&[send, receive].concat(), usize::MAX);
    client.deliver().expect("the message waits");
    client.broker.expire(PROCESS);
    client.send(&request("ReceiveMessage", "q", json!({})), usize::MAX);
    client.deliver().expect("the message is back");
    assert!(client.broker.notes().is_empty());
    client.send(&delete, usize::MAX);
    assert!(client.broker.notes()[0].contains("old receipt"));
}
