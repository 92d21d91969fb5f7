//! AMQP 0-9-1: frames, the handshake, channels, publishes, deliveries and acks.

mod declarations;
pub(crate) mod properties;

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use amq_protocol::frame::{AMQPContentHeader, AMQPFrame, WriteContext, frame_len, gen_frame, parse_frame};
use amq_protocol::protocol::{AMQPClass, basic, channel, confirm, connection};
use amq_protocol::types::{AMQPValue, FieldTable, ShortString};
use bytes::{Bytes, BytesMut};
use declarations::{DIRECT_REPLY_TO, is_celery_control};
use tracing::debug;

use crate::connection::{Codec, Progress, Refusal, Wire};
use crate::limits::{AMQP_FRAME_BYTES_MAX, CHANNELS_MAX, REQUEST_BYTES_MAX};
use crate::message::Envelope;
use crate::model::{Command, Consumer, Delivery, Fate, Model, QueueId, Receipt, Source};
use crate::{Act, Address, BrokerStep, ConnectionId, Draft, Protocol, PublishError};

const GREETING: &[u8] = b"AMQP\x00\x00\x09\x01";
/// Every client accepts frames of 4,096 bytes, of which 8 are not the body.
const BODY_FRAME_BYTES: usize = 4_088;
/// A parked `basic.get` is answered after this long, before a client gives up.
const POLL_TIMEOUT: Duration = Duration::from_secs(15);
const NO_ROUTE: u16 = 312;
const CONNECTION_FORCED: u16 = 320;
const NOT_FOUND: u16 = 404;
const PRECONDITION_FAILED: u16 = 406;
const CAPABILITIES: [&str; 6] = [
    "publisher_confirms",
    "exchange_exchange_bindings",
    "basic.nack",
    "consumer_cancel_notify",
    "per_consumer_qos",
    "direct_reply_to",
];

#[derive(Default)]
pub(crate) struct Amqp {
    is_greeted: bool,
    /// Half of the timeout that the client has asked for, and when the next heartbeat is due.
    heartbeat: Option<(Duration, Instant)>,
    channels: BTreeMap<u16, Channel>,
}

#[derive(Default)]
struct Channel {
    prefetch: u16,
    shares_prefetch: bool,
    /// How many messages were published, if they are confirmed.
    confirmed: Option<u64>,
    /// The last delivery tag, and the deliveries that are not acknowledged.
    tags: u64,
    unacked: BTreeMap<u64, Receipt>,
    /// How many names it has been given for queues and consumers.
    names: usize,
    /// What a method with an empty queue name means.
    last_queue: String,
    incoming: Option<Incoming>,
    parked: Option<(basic::Get, Instant)>,
}

/// A publish whose content has not all come.
struct Incoming {
    method: basic::Publish,
    header: Option<AMQPContentHeader>,
    body: Vec<u8>,
}

fn short(text: &str) -> ShortString {
    ShortString::truncated(text)
}

fn encode(frame: &AMQPFrame, output: &mut BytesMut) -> Result<(), Refusal> {
    let written = gen_frame(frame)(WriteContext::from(Vec::new()));
    let written = written.map_err(|error| format!("a frame of AMQP cannot be written: {error:?}"))?;
    output.extend_from_slice(&written.into_inner().0);
    Ok(())
}

fn send(channel: u16, method: AMQPClass, output: &mut BytesMut) -> Result<(), Refusal> {
    encode(&AMQPFrame::Method(channel, method), output)
}

fn send_basic(channel: u16, method: basic::AMQPMethod, output: &mut BytesMut) -> Result<(), Refusal> {
    send(channel, AMQPClass::Basic(method), output)
}

fn send_content(
    channel: u16,
    properties: basic::AMQPProperties,
    body: &[u8],
    output: &mut BytesMut,
) -> Result<(), Refusal> {
    let header = AMQPContentHeader { class_id: basic::CLASS_ID, body_size: body.len() as u64, properties };
    encode(&AMQPFrame::Header(channel, header), output)?;
    body.chunks(BODY_FRAME_BYTES)
        .try_for_each(|part| encode(&AMQPFrame::Body(channel, part.to_vec()), output))
}

/// Such as `tx.select`.
fn unknown(method: &AMQPClass) -> Refusal {
    let text = format!("{method:?}").to_lowercase();
    let name = Vec::from_iter(text.split(['(', ' ', ')']).take(2)).join(".");
    let advice = match method {
        AMQPClass::Tx(_) => "use publisher confirms in place of transactions",
        _ => "switch it off for the test",
    };
    format!("the AMQP method {name} is not supported; {advice}")
}

/// Closes a channel as RabbitMQ does after an error.
fn fail(number: u16, code: u16, text: &str, wire: &mut Wire<'_>) -> Result<(), Refusal> {
    wire.model.cut_off(wire.process, wire.id, Some(number));
    let close =
        channel::Close { reply_code: code, reply_text: short(text), class_id: basic::CLASS_ID, method_id: 0 };
    send(number, AMQPClass::Channel(channel::AMQPMethod::Close(close)), wire.output)
}

/// The answer that fails one publish. Only a channel with confirms has a `tag`.
fn outage(number: u16, tag: Option<u64>) -> Result<Bytes, Refusal> {
    let mut output = BytesMut::new();
    if let Some(delivery_tag) = tag {
        let nack = basic::Nack { delivery_tag, multiple: false, requeue: false };
        send_basic(number, basic::AMQPMethod::Nack(nack), &mut output)?;
    } else {
        let reply_text = short("CONNECTION_FORCED - the test simulates an outage");
        let close =
            connection::Close { reply_code: CONNECTION_FORCED, reply_text, class_id: 0, method_id: 0 };
        send(0, AMQPClass::Connection(connection::AMQPMethod::Close(close)), &mut output)?;
    }
    Ok(output.freeze())
}

impl Amqp {
    fn greet(&mut self, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
        if wire.input.len() < GREETING.len() {
            return Ok(Progress::Waiting);
        }
        let greeting = wire.input.split_to(GREETING.len());
        if greeting != GREETING {
            wire.output.extend_from_slice(GREETING);
            let spoken =
                if greeting.starts_with(b"AMQP") { "another version of AMQP" } else { "another protocol" };
            return Err(format!("a client spoke {spoken} to {{{{amqp_url}}}}; use a client of AMQP 0-9-1"));
        }
        self.is_greeted = true;
        let mut capabilities = FieldTable::default();
        for name in CAPABILITIES {
            capabilities.insert(short(name), AMQPValue::Boolean(true));
        }
        let mut server_properties = FieldTable::default();
        server_properties.insert(short("capabilities"), AMQPValue::FieldTable(capabilities));
        // Celery reads both, to know what a prefetch applies to.
        server_properties.insert(short("product"), AMQPValue::LongString("RabbitMQ".into()));
        server_properties.insert(short("version"), AMQPValue::LongString("4.0.0".into()));
        let start = connection::Start {
            version_major: 0,
            version_minor: 9,
            server_properties,
            mechanisms: "PLAIN AMQPLAIN".into(),
            locales: "en_US".into(),
        };
        send(0, AMQPClass::Connection(connection::AMQPMethod::Start(start)), wire.output)?;
        Ok(Progress::Served)
    }

    fn on_connection(
        &mut self,
        method: connection::AMQPMethod,
        wire: &mut Wire<'_>,
    ) -> Result<Progress, Refusal> {
        use connection::AMQPMethod as Method;
        let mut reply = |method| send(0, AMQPClass::Connection(method), wire.output);
        match method {
            Method::StartOk(start) if !["PLAIN", "AMQPLAIN"].contains(&start.mechanism.as_str()) => {
                return Err(format!("the SASL mechanism {} is not supported; use PLAIN", start.mechanism));
            }
            Method::StartOk(_) => {
                let tune = connection::Tune {
                    channel_max: CHANNELS_MAX,
                    frame_max: AMQP_FRAME_BYTES_MAX,
                    heartbeat: 0,
                };
                reply(Method::Tune(tune))?;
            }
            Method::TuneOk(tune) => {
                let pause = Duration::from_secs(tune.heartbeat.into()) / 2;
                self.heartbeat = (tune.heartbeat > 0).then(|| (pause, Instant::now() + pause));
            }
            Method::Open(open) => {
                reply(Method::OpenOk(connection::OpenOk {}))?;
                let host = open.virtual_host.as_str();
                if wire.model.virtual_host.get_or_insert_with(|| host.to_owned()) != host {
                    let cause = "clients opened several virtual hosts, which share their queues and exchanges here; use \
                                 one for the test";
                    wire.model.doubt(cause.into());
                }
            }
            Method::Close(_) => {
                return reply(Method::CloseOk(connection::CloseOk {})).map(|()| Progress::Closed);
            }
            Method::CloseOk(_) => return Ok(Progress::Closed),
            other => return Err(unknown(&AMQPClass::Connection(other))),
        }
        Ok(Progress::Served)
    }

    fn on_channel(
        &mut self,
        number: u16,
        method: channel::AMQPMethod,
        wire: &mut Wire<'_>,
    ) -> Result<(), Refusal> {
        use channel::AMQPMethod as Method;
        let reply = match method {
            Method::Open(_) if number > CHANNELS_MAX => {
                return Err(format!("a connection opened more than the limit of {CHANNELS_MAX} channels"));
            }
            Method::Open(_) => {
                self.channels.insert(number, Channel::default());
                Method::OpenOk(channel::OpenOk {})
            }
            Method::Close(_) => {
                self.channels.remove(&number);
                wire.model.close_channels(wire.id, Some(number));
                Method::CloseOk(channel::CloseOk {})
            }
            Method::CloseOk(_) => return Ok(()),
            other => return Err(unknown(&AMQPClass::Channel(other))),
        };
        send(number, AMQPClass::Channel(reply), wire.output)
    }

    fn on_frame(&mut self, frame: AMQPFrame, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
        let number = frame.channel_id();
        // What still comes on a channel that we have closed is dropped.
        let result = match (frame, self.channels.get_mut(&number)) {
            (AMQPFrame::Method(_, AMQPClass::Connection(method)), _) => {
                return self.on_connection(method, wire);
            }
            (AMQPFrame::Method(_, AMQPClass::Channel(method)), _) => {
                self.on_channel(number, method, wire).map(|()| None)
            }
            (AMQPFrame::Method(_, AMQPClass::Basic(method)), Some(channel)) => {
                channel.on_basic(number, method, wire)
            }
            (
                AMQPFrame::Method(_, AMQPClass::Confirm(confirm::AMQPMethod::Select(select))),
                Some(channel),
            ) => {
                channel.confirmed.get_or_insert(0);
                let reply = AMQPClass::Confirm(confirm::AMQPMethod::SelectOk(confirm::SelectOk {}));
                if select.nowait { Ok(None) } else { send(number, reply, wire.output).map(|()| None) }
            }
            (AMQPFrame::Method(_, method), Some(channel)) => channel.declare(number, method, wire),
            (frame @ (AMQPFrame::Header(..) | AMQPFrame::Body(..)), Some(channel)) => {
                channel.on_content(number, frame, wire)
            }
            _ => Ok(None),
        };
        match result? {
            Some(Next::Hold(progress)) => return Ok(progress),
            Some(Next::Fail(code, text)) => {
                self.channels.remove(&number);
                fail(number, code, &text, wire)?;
            }
            None => {}
        }
        Ok(Progress::Served)
    }

    /// The channel through which a message would go, and the consumer unless it goes to a parked `basic.get`.
    fn receiver(
        &self,
        id: ConnectionId,
        delivery: &Delivery,
        model: &Model,
    ) -> Option<(u16, Option<Consumer>)> {
        let Source::Queue(queue @ QueueId { protocol: Protocol::Amqp, .. }, _) = &delivery.source else {
            return None;
        };
        if let Some(consumer) = model.queues.free_consumer(queue, delivery.process) {
            return (consumer.channel.0 == id).then(|| (consumer.channel.1, Some(consumer.clone())));
        }
        let polls = |channel: &Channel| {
            channel.parked.as_ref().is_some_and(|(get, _)| get.queue.as_str() == queue.name)
        };
        self.channels.iter().find(|(_, channel)| polls(channel)).map(|(number, _)| (*number, None))
    }

    fn push(&mut self, delivery: &Delivery, wire: &mut Wire<'_>) -> Result<Option<BrokerStep>, Refusal> {
        let Some((number, consumer)) = self.receiver(wire.id, delivery, wire.model) else { return Ok(None) };
        let Some(channel) = self.channels.get_mut(&number) else { return Ok(None) };
        let has_auto_ack = match &consumer {
            Some(consumer) => consumer.has_auto_ack,
            None => channel.parked.take().is_some_and(|(get, _)| get.no_ack),
        };
        let Some(taken) = wire.model.queues.take(delivery, Some((wire.id, number)), has_auto_ack) else {
            return Ok(None);
        };
        let Address::Exchange { name, routing_key } = &taken.message.draft.address else { return Ok(None) };
        channel.tags += 1;
        channel.unacked.extend((!has_auto_ack).then_some((channel.tags, taken.receipt)));
        let (exchange, routing_key) = (short(name), short(routing_key));
        let (delivery_tag, redelivered) = (channel.tags, taken.deliveries > 1);
        let method = match consumer {
            Some(consumer) => {
                let consumer_tag = short(&consumer.tag);
                basic::AMQPMethod::Deliver(basic::Deliver {
                    consumer_tag,
                    delivery_tag,
                    redelivered,
                    exchange,
                    routing_key,
                })
            }
            None => basic::AMQPMethod::GetOk(basic::GetOk {
                delivery_tag,
                redelivered,
                exchange,
                routing_key,
                message_count: 0,
            }),
        };
        send_basic(number, method, wire.output)?;
        send_content(number, properties::for_delivery(&taken), taken.message.draft.bytes(), wire.output)?;
        let act = if has_auto_ack { Act::ReceiveWithAutoAck } else { Act::Receive };
        Ok(Some(BrokerStep { act, ..delivery.step.clone() }))
    }

    fn dismiss_polls(
        &mut self,
        is_due: impl Fn(Instant) -> bool,
        output: &mut BytesMut,
    ) -> Result<(), Refusal> {
        for (number, channel) in &mut self.channels {
            if channel.parked.take_if(|(_, since)| is_due(*since)).is_some() {
                send_basic(*number, basic::AMQPMethod::GetEmpty(basic::GetEmpty {}), output)?;
            }
        }
        Ok(())
    }
}

/// What a method leads to, besides its reply.
enum Next {
    Hold(Progress),
    /// The channel is closed with this code and text.
    Fail(u16, String),
}

impl Channel {
    fn on_basic(
        &mut self,
        number: u16,
        method: basic::AMQPMethod,
        wire: &mut Wire<'_>,
    ) -> Result<Option<Next>, Refusal> {
        use basic::AMQPMethod as Method;
        match method {
            Method::Qos(qos) => {
                self.prefetch = qos.prefetch_count;
                self.shares_prefetch = qos.global;
                send_basic(number, Method::QosOk(basic::QosOk {}), wire.output)?;
            }
            Method::Consume(consume) => self.consume(number, &consume, wire)?,
            Method::Cancel(basic::Cancel { consumer_tag, nowait }) => {
                let channel = (wire.id, number);
                wire.model
                    .cancel(|consumer| consumer.channel == channel && consumer.tag == consumer_tag.as_str());
                if !nowait {
                    send_basic(number, Method::CancelOk(basic::CancelOk { consumer_tag }), wire.output)?;
                }
            }
            Method::Get(mut get) => {
                let queue = self.queue_named(&get.queue, wire.model)?;
                get.queue = short(&queue.name);
                // A loop over several queues must get to each of them once.
                match wire.model.queues.poll(&queue, wire.process) {
                    true => self.parked = Some((get, Instant::now())),
                    false => send_basic(number, Method::GetEmpty(basic::GetEmpty {}), wire.output)?,
                }
            }
            Method::Publish(method) => {
                self.incoming = Some(Incoming { method, header: None, body: Vec::new() })
            }
            Method::Ack(ack) => return Ok(self.settle(ack.delivery_tag, ack.multiple, Fate::Ack)),
            Method::Nack(nack) => {
                let fate = if nack.requeue { Fate::Nack } else { Fate::Reject };
                return Ok(self.settle(nack.delivery_tag, nack.multiple, fate));
            }
            Method::Reject(reject) => {
                let fate = if reject.requeue { Fate::Requeue } else { Fate::Reject };
                return Ok(self.settle(reject.delivery_tag, false, fate));
            }
            other => return Err(unknown(&AMQPClass::Basic(other))),
        }
        Ok(None)
    }

    fn settle(&mut self, tag: u64, is_multiple: bool, fate: Fate) -> Option<Next> {
        let is_all = is_multiple && tag == 0;
        if !is_all && !self.unacked.contains_key(&tag) {
            let text = format!("PRECONDITION_FAILED - unknown delivery tag {tag}");
            return Some(Next::Fail(PRECONDITION_FAILED, text));
        }
        let is_settled =
            |other: &u64, _: &mut Receipt| is_all || *other == tag || is_multiple && *other < tag;
        let receipts = Vec::from_iter(self.unacked.extract_if(.., is_settled).map(|(_, receipt)| receipt));
        let has_receipts = !receipts.is_empty();
        let held = Progress::Held(Command::Settle(receipts, fate), Box::new(|_| Ok(Bytes::new())));
        has_receipts.then_some(Next::Hold(held))
    }

    fn on_content(
        &mut self,
        number: u16,
        frame: AMQPFrame,
        wire: &mut Wire<'_>,
    ) -> Result<Option<Next>, Refusal> {
        match (&mut self.incoming, frame) {
            (_, AMQPFrame::Header(_, header)) if header.body_size > REQUEST_BYTES_MAX as u64 => {
                return Err(format!("a message is larger than the limit of {} MiB", REQUEST_BYTES_MAX >> 20));
            }
            (Some(incoming @ Incoming { header: None, .. }), AMQPFrame::Header(_, header)) => {
                incoming.header = Some(header);
            }
            (Some(Incoming { header: Some(_), body, .. }), AMQPFrame::Body(_, part)) => body.extend(part),
            _ => return Err("a client sent the content of a message out of order".into()),
        }
        let is_whole = |incoming: &mut Incoming| {
            incoming.header.as_ref().is_some_and(|header| incoming.body.len() as u64 >= header.body_size)
        };
        match self.incoming.take_if(is_whole) {
            Some(Incoming { method, header: Some(header), body }) => {
                self.publish(number, method, header.properties, body.into(), wire)
            }
            _ => Ok(None),
        }
    }

    fn publish(
        &mut self,
        number: u16,
        method: basic::Publish,
        properties: basic::AMQPProperties,
        body: Bytes,
        wire: &mut Wire<'_>,
    ) -> Result<Option<Next>, Refusal> {
        let confirmation = self.confirmed.as_mut().map(|count| {
            *count += 1;
            basic::AMQPMethod::Ack(basic::Ack { delivery_tag: *count, multiple: false })
        });
        if is_celery_control(method.exchange.as_str()) {
            return confirmation.map_or(Ok(()), |ack| send_basic(number, ack, wire.output)).map(|()| None);
        }
        if properties.reply_to().as_ref().is_some_and(|queue| queue.as_str() == DIRECT_REPLY_TO) {
            return Err(format!(
                "replies through {DIRECT_REPLY_TO} are not supported; test events, not calls"
            ));
        }
        declarations::check_room(wire.model)?;
        declarations::routing_doubt(&method, &properties, wire.model)
            .into_iter()
            .for_each(|cause| wire.model.doubt(cause));
        let address = Address::Exchange {
            name: method.exchange.to_string(),
            routing_key: method.routing_key.to_string(),
        };
        let mut draft = Draft::new(address, body.clone());
        draft.headers = properties::headers_of(&properties);
        draft.envelope = Envelope::Amqp(Box::new(properties.clone()));
        let tag = self.confirmed;
        let error = if tag.is_some() { PublishError::Nack } else { PublishError::ConnectionClosed };
        let answer = move |outcome: &crate::model::Outcome| {
            if outcome.has_failed {
                return outage(number, tag);
            }
            let mut output = BytesMut::new();
            if method.mandatory && outcome.placements.iter().any(|placement| !placement.is_routed) {
                let basic::Publish { exchange, routing_key, .. } = method;
                let returned = basic::Return {
                    reply_code: NO_ROUTE,
                    reply_text: short("NO_ROUTE"),
                    exchange,
                    routing_key,
                };
                send_basic(number, basic::AMQPMethod::Return(returned), &mut output)?;
                send_content(number, properties, &body, &mut output)?;
            }
            confirmation.map_or(Ok(()), |ack| send_basic(number, ack, &mut output))?;
            Ok(output.freeze())
        };
        Ok(Some(Next::Hold(Progress::HeldPublish(vec![draft], Box::new(answer), error))))
    }
}

impl Codec for Amqp {
    fn next(&mut self, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
        if !self.is_greeted {
            return self.greet(wire);
        }
        let Ok(length) = frame_len(&wire.input[..]) else { return Ok(Progress::Waiting) };
        if length > AMQP_FRAME_BYTES_MAX.into() {
            return Err(format!(
                "a frame of AMQP is larger than the limit of {} KiB",
                AMQP_FRAME_BYTES_MAX >> 10
            ));
        } else if (wire.input.len() as u64) < length {
            return Ok(Progress::Waiting);
        }
        let bytes = wire.input.split_to(length as usize);
        let (_, frame) =
            parse_frame(&bytes[..]).map_err(|_| "a client sent a frame that is not AMQP 0-9-1")?;
        if let AMQPFrame::Method(channel, AMQPClass::Basic(method)) = &frame {
            debug!(connection = wire.id, channel, ?method, "AMQP");
        }
        self.on_frame(frame, wire)
    }

    fn can_deliver(&self, id: ConnectionId, delivery: &Delivery, model: &Model) -> bool {
        self.receiver(id, delivery, model).is_some()
    }

    fn deliver(&mut self, batch: &[Delivery], wire: &mut Wire<'_>) -> Result<Vec<BrokerStep>, Refusal> {
        batch.iter().filter_map(|delivery| self.push(delivery, wire).transpose()).collect()
    }

    fn dismiss_poll(&mut self, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        self.dismiss_polls(|_| true, wire.output)
    }

    fn tick(&mut self, now: Instant, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        if let Some((pause, due)) = self.heartbeat.as_mut().filter(|(_, due)| now >= *due) {
            *due = now + *pause;
            encode(&AMQPFrame::Heartbeat, wire.output)?;
        }
        self.dismiss_polls(|since| now > since + POLL_TIMEOUT, wire.output)
    }

    fn is_polling_a_queue(&self) -> bool {
        self.channels.values().any(|channel| channel.parked.is_some())
    }
}
