//! A client of the SQS stand-in without a socket, for scripted processes.

use std::cell::RefCell;
use std::net::Ipv4Addr;
use std::rc::Rc;

use fake_brokers::Protocol;
use serde_json::Value as Json;

use super::{Brokers, Connection};
use crate::transport::{Event, Reporter};

/// Sends one request on a connection of its own, and returns the body of the response.
pub(crate) async fn call_sqs(
    brokers: &Rc<Brokers>,
    reporter: &Reporter,
    operation: &str,
    body: &Json,
) -> Json {
    let (body, channel) = (body.to_string(), reporter.new_channel());
    let head = format!("x-amz-target: AmazonSQS.{operation}\r\ncontent-length: {}", body.len());
    brokers.protocols.borrow_mut().insert(Protocol::Sqs);
    let address = (Ipv4Addr::LOCALHOST, 0).into();
    let id = brokers.broker.borrow_mut().connect(Protocol::Sqs, reporter.origin.process.get(), address);
    brokers.broker.borrow_mut().receive(id, format!("POST / HTTP/1.1\r\n{head}\r\n\r\n{body}").as_bytes());
    let connection = Connection { brokers: Rc::clone(brokers), id, is_applied: false };
    reporter.send(Event::Opened(channel, Rc::new(RefCell::new(connection)))).await;

    let mut changes = brokers.changes.subscribe();
    loop {
        let response = brokers.broker.borrow_mut().take_output(id);
        if let Some((_, body)) = str::from_utf8(&response).unwrap().split_once("\r\n\r\n") {
            brokers.broker.borrow_mut().disconnect(id);
            reporter.send(Event::Changed(channel)).await;
            return serde_json::from_str(body).unwrap();
        }
        changes.changed().await.unwrap();
    }
}
