//! Properties of the three codecs: a message arrives as it was sent, however its bytes are split, and no bytes panic.
//!
//! `PROPTEST_CASES=1000000 cargo test -p fake-brokers damaged` is a long fuzzing run.

mod amqp;
mod groups;
mod kafka;
mod keys;
mod sqs;

use std::time::{Duration, Instant};

use fake_brokers::{Broker, BrokerStep, ConnectionId, Protocol};
use proptest::prelude::*;
use proptest::sample::Index;

/// The program's allocator. The decoder of Kafka reserves the room that a request claims, which this one does not touch.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

const PROCESS: usize = 0;

/// One connection, whose steps are applied as they come.
struct Client {
    broker: Broker,
    id: ConnectionId,
    steps: Vec<BrokerStep>,
}

impl Client {
    fn new(protocol: Protocol) -> Self {
        let mut broker = Broker::default();
        let id = broker.connect(protocol, PROCESS, ([127, 0, 0, 1], 1).into());
        Self { broker, id, steps: Vec::new() }
    }

    /// Sends the bytes in pieces of this size, and returns the answers.
    fn send(&mut self, bytes: &[u8], piece: usize) -> Vec<u8> {
        for piece in bytes.chunks(piece) {
            self.broker.receive(self.id, piece);
            while let Some(step) = self.broker.held(self.id) {
                self.steps.push(step);
                self.broker.apply(self.id);
                self.broker.answer(self.id);
            }
        }
        self.broker.take_output(self.id).into()
    }

    /// Delivers the first message that is possible, and returns what the client gets.
    fn deliver(&mut self) -> Option<Vec<u8>> {
        let delivery = self.broker.deliveries(PROCESS).into_iter().next()?;
        self.steps.push(self.broker.deliver(&[delivery]).pop()?);
        Some(self.broker.take_output(self.id).into())
    }

    /// The numbers of the messages that could come next.
    fn offered(&self) -> Vec<usize> {
        self.broker.deliveries(PROCESS).into_iter().flat_map(|delivery| delivery.step.messages).collect()
    }

    fn age(&mut self, seconds: u64) -> Vec<String> {
        self.broker.age(Duration::from_secs(seconds)).into_iter().map(|step| step.title).collect()
    }

    fn deadline(&self) -> Option<u64> {
        self.broker.next_deadline().map(|deadline| deadline.after.as_secs())
    }

    fn doubts(&self) -> String {
        self.broker.doubts().collect()
    }

    fn refusal(&self) -> &str {
        self.broker.refusal().map_or("", |(_, cause)| cause)
    }

    fn titles(&self) -> Vec<&str> {
        self.steps.iter().map(|step| step.title.as_str()).collect()
    }
}

fn conversation(protocol: Protocol) -> Vec<Vec<u8>> {
    match protocol {
        Protocol::Amqp => amqp::conversation(),
        Protocol::Kafka => kafka::conversation(),
        _ => sqs::conversation(),
    }
}

const PROTOCOLS: [Protocol; 3] = [Protocol::Amqp, Protocol::Kafka, Protocol::Sqs];

proptest! {
    #[test]
    fn a_damaged_conversation_is_served_or_refused_with_a_cause(
        protocol in prop::sample::select(&PROTOCOLS[..]),
        swaps in prop::collection::vec(any::<(Index, Index)>(), 0..2),
        damages in prop::collection::vec(any::<(Index, Index, u8)>(), 0..4),
    ) {
        let mut requests = conversation(protocol);
        let count = requests.len();
        for (one, other) in swaps {
            requests.swap(one.index(count), other.index(count));
        }
        for (request, place, byte) in damages {
            *place.get_mut(request.get_mut(&mut requests).as_mut_slice()) = byte;
        }
        let mut client = Client::new(protocol);
        for request in requests {
            client.send(&request, usize::MAX);
            client.deliver();
        }
        client.broker.expire(PROCESS);
        client.broker.age(Duration::MAX);
        client.broker.tick(client.id, Instant::now() + Duration::from_secs(60));
        prop_assert!(client.refusal().is_empty() || client.broker.is_closed(client.id));
        client.broker.end_process(PROCESS);
        prop_assert_eq!(client.broker.subscriptions(PROCESS), 0);
    }
}

#[test]
fn each_conversation_publishes_receives_and_acknowledges() {
    for (protocol, last) in
        PROTOCOLS.into_iter().zip(["acks message 1", "commits offset 1 of q/0", "deletes message 1"])
    {
        let mut client = Client::new(protocol);
        for request in conversation(protocol) {
            client.send(&request, usize::MAX);
            client.deliver();
        }
        assert_eq!(client.refusal(), "");
        assert_eq!(client.titles().len(), 3, "{:?}", client.titles());
        assert_eq!(client.titles()[2], last);
    }
}

#[test]
fn tls_is_refused_by_name() {
    for protocol in PROTOCOLS {
        let mut client = Client::new(protocol);
        client.send(&[0x16, 0x03, 0x01, 0x02, 0x00], 1);
        assert!(client.refusal().contains("TLS"), "{}", client.refusal());
    }
}

#[test]
fn an_oversized_request_is_refused_at_its_limit_before_it_has_come() {
    let starts: [&[u8]; 3] = [
        b"AMQP\x00\x00\x09\x01\x01\x00\x00\x00\x02\x00\x00",
        &[1, 0, 0, 1],
        b"POST / HTTP/1.1\r\nx-amz-target: AmazonSQS.SendMessage\r\ncontent-length: 16777217\r\n\r\n",
    ];
    for ((protocol, start), limit) in PROTOCOLS.into_iter().zip(starts).zip(["128 KiB", "16 MiB", "16 MiB"]) {
        let mut client = Client::new(protocol);
        client.send(start, usize::MAX);
        assert!(client.refusal().contains(limit), "{}", client.refusal());
    }
}
