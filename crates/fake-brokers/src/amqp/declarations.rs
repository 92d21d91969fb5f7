//! Declares the exchanges, queues, bindings and consumers of AMQP.

use std::collections::BTreeMap;
use std::time::Duration;

use amq_protocol::protocol::{AMQPClass, basic, exchange, queue};
use amq_protocol::types::{FieldTable, ShortString};

use super::properties::text_of;
use super::{Channel, NOT_FOUND, Next, PRECONDITION_FAILED, send, send_basic, short, unknown};
use crate::Protocol;
use crate::connection::{Refusal, Wire};
use crate::limits::DECLARATIONS_MAX;
use crate::model::{
    Binding, Consumer, DeadLetters, ExchangeKind, Model, Order, QueueId, Resource, Settings, Target,
};

pub(crate) const DIRECT_REPLY_TO: &str = "amq.rabbitmq.reply-to";
/// Arguments of a queue that drop messages or change their order.
const UNMODELLED: [&str; 3] = ["x-max-priority", "x-max-length", "x-max-length-bytes"];

/// Arguments in which two declarations of a queue must agree.
const COMPARED: [&str; 9] = [
    "x-message-ttl",
    "x-expires",
    "x-dead-letter-exchange",
    "x-dead-letter-routing-key",
    "x-delivery-limit",
    "x-single-active-consumer",
    "x-max-priority",
    "x-max-length",
    "x-max-length-bytes",
];
/// How often a quorum queue takes a message back, unless it says otherwise.
const DEFAULT_DELIVERY_LIMIT: u32 = 20;

/// Why a declaration gets no reply.
enum Error {
    /// The stand-in lacks something.
    Unsupported(Refusal),
    /// RabbitMQ closes the channel with this code and text.
    Channel(u16, String),
}

impl From<Refusal> for Error {
    fn from(refusal: Refusal) -> Self {
        Self::Unsupported(refusal)
    }
}

fn not_found(what: &str, name: &str) -> Error {
    Error::Channel(NOT_FOUND, format!("NOT_FOUND - no {what} '{name}' in vhost '/'"))
}

fn precondition_failed(cause: &str) -> Error {
    Error::Channel(PRECONDITION_FAILED, format!("PRECONDITION_FAILED - {cause}"))
}

/// Celery's workers tell each other about themselves through these exchanges and queues. No task goes there.
pub(crate) fn is_celery_control(name: &str) -> bool {
    name.split('.').next() == Some("celeryev") || name.rsplit('.').next() == Some("pidbox")
}

pub(crate) fn check_room(model: &Model) -> Result<(), Refusal> {
    match model.queues.is_full() || model.exchanges.is_full() {
        true => {
            Err(format!("there are more than the limit of {DECLARATIONS_MAX} queues, consumers or bindings"))
        }
        false => Ok(()),
    }
}

/// Why RabbitMQ might route a message differently.
pub(crate) fn routing_doubt(
    publish: &basic::Publish,
    properties: &basic::AMQPProperties,
    model: &Model,
) -> Option<String> {
    let (exchange, key) = (publish.exchange.as_str(), publish.routing_key.as_str());
    let has_header = |name| properties.headers().as_ref().is_some_and(|headers| headers.contains_key(name));
    if has_header("CC") || has_header("BCC") {
        return Some("the headers CC and BCC route nothing here; publish once for each routing key".into());
    }
    // A system that declares no exchange has all of them from elsewhere.
    let declares_exchanges = model.exchanges.names().any(|name| !is_celery_control(name));
    if !model.exchanges.exists(exchange) && declares_exchanges {
        return Some(format!(
            "a message went to the exchange {exchange}, which no process has declared, so RabbitMQ may close the channel; \
             check its name, or declare it in the setup's command"
        ));
    }
    let is_unknown = exchange.is_empty() && !model.queues.exists(&QueueId::new(Protocol::Amqp, key));
    (is_unknown && publish.mandatory && model.is_running).then(|| {
        format!(
            "a mandatory message went to the queue {key}, which no process has declared, so RabbitMQ may return it; check \
             its name, or declare it in the setup's command"
        )
    })
}

fn argument(arguments: &FieldTable, name: &str) -> Option<String> {
    arguments.inner().get(name).map(text_of)
}

fn settings_of(declare: &queue::Declare, wire: &mut Wire<'_>) -> Result<Settings, Refusal> {
    let argument = |name| argument(&declare.arguments, name);
    for name in UNMODELLED.into_iter().filter(|name| argument(name).is_some()) {
        if !is_celery_control(declare.queue.as_str()) {
            let queue = &declare.queue;
            wire.model.doubt(format!(
                "the argument {name} of the queue {queue} is not supported, so no run shows its effect"
            ));
        }
    }
    let order = match argument("x-queue-type").as_deref() {
        None | Some("classic") => Order::Queue,
        Some("quorum") => Order::Quorum,
        Some(other) => return Err(format!("the queue type {other} is not supported; use classic or quorum")),
    };
    let routing_key = argument("x-dead-letter-routing-key");
    let returns_max = match argument("x-delivery-limit") {
        Some(limit) => limit.parse::<u32>().ok(),
        None => (order == Order::Quorum).then_some(DEFAULT_DELIVERY_LIMIT),
    };
    let mut declared =
        BTreeMap::from_iter(COMPARED.into_iter().filter_map(|name| Some((name.to_owned(), argument(name)?))));
    declared.insert("x-queue-type".into(), format!("{order:?}"));
    declared.insert("durable".into(), declare.durable.to_string());
    declared.insert("auto_delete".into(), declare.auto_delete.to_string());
    let duration = |name| argument(name)?.parse().ok().map(Duration::from_millis);
    let has_single_consumer = argument("x-single-active-consumer").is_some_and(|flag| flag == "true");
    Ok(Settings {
        order,
        dead_letters: argument("x-dead-letter-exchange")
            .map(|name| DeadLetters::Exchange { name, routing_key }),
        deliveries_max: returns_max.map(|limit| limit.saturating_add(1)),
        time_to_live: duration("x-message-ttl"),
        unused_max: duration("x-expires"),
        has_single_consumer,
        has_standbys: has_single_consumer,
        is_auto_deleted: declare.auto_delete,
        owner: declare.exclusive.then_some(wire.id),
        declared: Some(declared),
        ..Settings::default()
    })
}

fn declare_queue(declare: &queue::Declare, wire: &mut Wire<'_>) -> Result<(), Error> {
    let id = QueueId::new(Protocol::Amqp, declare.queue.as_str());
    if declare.passive {
        let resource = Resource::Queue(id.clone());
        if wire.model.is_running && !wire.model.exists(&resource) {
            wire.model.doubt(format!(
                "a process asked in a run whether the queue {id} exists, which no process has declared; declare it as \
                 the process starts, or in the setup's command"
            ));
        }
        return wire
            .model
            .look_up(&resource, wire.process)
            .then_some(())
            .ok_or_else(|| not_found("queue", &id.name));
    }
    let new = settings_of(declare, wire)?;
    let settings = wire.model.queues.settings(&id);
    let Some((old, wanted)) = settings.declared.as_ref().zip(new.declared.as_ref()) else {
        *settings =
            Settings { has_single_consumer: new.has_single_consumer || settings.has_single_consumer, ..new };
        return Ok(());
    };
    if let Some(name) = old.keys().chain(wanted.keys()).find(|name| old.get(*name) != wanted.get(*name)) {
        return Err(precondition_failed(&format!("inequivalent arg '{name}' for queue '{id}' in vhost '/'")));
    }
    settings.owner = new.owner;
    Ok(())
}

/// Returns the reply, and whether the client has asked for none.
fn on_exchange(
    method: exchange::AMQPMethod,
    wire: &mut Wire<'_>,
) -> Result<(exchange::AMQPMethod, bool), Error> {
    use exchange::AMQPMethod as Method;
    let model = &mut *wire.model;
    let binding = |source: ShortString, target: ShortString, key: ShortString| Binding {
        source: source.into(),
        target: Target::Exchange(target.into()),
        key: key.into(),
    };
    Ok(match method {
        Method::Declare(declare) if declare.passive => {
            if !model.look_up(&Resource::Exchange(declare.exchange.to_string()), wire.process) {
                return Err(not_found("exchange", declare.exchange.as_str()));
            }
            (Method::DeclareOk(exchange::DeclareOk {}), declare.nowait)
        }
        Method::Declare(declare) => {
            let kind = match declare.kind.as_str() {
                "direct" => ExchangeKind::Direct,
                "topic" => ExchangeKind::Topic,
                "fanout" => ExchangeKind::Fanout,
                other => {
                    return Err(format!(
                        "the exchange type {other} is not supported; use direct, topic or fanout"
                    )
                    .into());
                }
            };
            if argument(&declare.arguments, "alternate-exchange").is_some() {
                return Err(Error::Unsupported(
                    "an alternate-exchange is not supported; bind the queue directly for the test".into(),
                ));
            }
            if !model.exchanges.declare(declare.exchange.as_str(), kind) {
                let name = &declare.exchange;
                return Err(precondition_failed(&format!(
                    "inequivalent arg 'type' for exchange '{name}' in vhost '/'"
                )));
            }
            (Method::DeclareOk(exchange::DeclareOk {}), declare.nowait)
        }
        Method::Delete(delete) => {
            model.exchanges.delete(delete.exchange.as_str());
            (Method::DeleteOk(exchange::DeleteOk {}), delete.nowait)
        }
        Method::Bind(bind) => {
            model.exchanges.bind(binding(bind.source, bind.destination, bind.routing_key));
            (Method::BindOk(exchange::BindOk {}), bind.nowait)
        }
        Method::Unbind(unbind) => {
            model.exchanges.unbind(&binding(unbind.source, unbind.destination, unbind.routing_key));
            (Method::UnbindOk(exchange::UnbindOk {}), unbind.nowait)
        }
        other => return Err(unknown(&AMQPClass::Exchange(other)).into()),
    })
}

impl Channel {
    pub(super) fn declare(
        &mut self,
        number: u16,
        method: AMQPClass,
        wire: &mut Wire<'_>,
    ) -> Result<Option<Next>, Refusal> {
        check_room(wire.model)?;
        let result = match method {
            AMQPClass::Exchange(method) => {
                on_exchange(method, wire).map(|(reply, is_silent)| (AMQPClass::Exchange(reply), is_silent))
            }
            AMQPClass::Queue(method) => self
                .on_queue(number, method, wire)
                .map(|(reply, is_silent)| (AMQPClass::Queue(reply), is_silent)),
            other => return Err(unknown(&other)),
        };
        match result {
            Ok((_, true)) => Ok(None),
            Ok((reply, false)) => send(number, reply, wire.output).map(|()| None),
            Err(Error::Channel(code, text)) => Ok(Some(Next::Fail(code, text))),
            Err(Error::Unsupported(refusal)) => Err(refusal),
        }
    }

    /// A queue exists once it is named.
    pub(super) fn queue_named(&self, name: &ShortString, model: &mut Model) -> Result<QueueId, Refusal> {
        check_room(model)?;
        let id = QueueId::new(Protocol::Amqp, if name.is_empty() { &self.last_queue } else { name.as_str() });
        model.queues.settings(&id);
        Ok(id)
    }

    fn new_name(&mut self, start: &str, number: u16, wire: &Wire<'_>) -> ShortString {
        self.names += 1;
        short(&format!("{start}-{}-{number}-{}", wire.id, self.names))
    }

    fn on_queue(
        &mut self,
        number: u16,
        method: queue::AMQPMethod,
        wire: &mut Wire<'_>,
    ) -> Result<(queue::AMQPMethod, bool), Error> {
        use queue::AMQPMethod as Method;
        let binding = |source: ShortString, queue: QueueId, key: ShortString| Binding {
            source: source.into(),
            target: Target::Queue(queue.name),
            key: key.into(),
        };
        let waiting = |id: &QueueId, model: &Model| model.queues.counts(id).0 as u32;
        Ok(match method {
            Method::Declare(mut declare) => {
                if declare.queue.is_empty() {
                    declare.queue = self.new_name("amq.gen", number, wire);
                }
                declare_queue(&declare, wire)?;
                let id = self.queue_named(&declare.queue, wire.model)?;
                self.last_queue.clone_from(&id.name);
                let declared = queue::DeclareOk {
                    queue: declare.queue,
                    message_count: waiting(&id, wire.model),
                    consumer_count: wire.model.queues.consumers(&id).len() as u32,
                };
                (Method::DeclareOk(declared), declare.nowait)
            }
            Method::Bind(bind) => {
                let id = self.queue_named(&bind.queue, wire.model)?;
                wire.model.exchanges.bind(binding(bind.exchange, id, bind.routing_key));
                (Method::BindOk(queue::BindOk {}), bind.nowait)
            }
            Method::Unbind(unbind) => {
                let id = self.queue_named(&unbind.queue, wire.model)?;
                wire.model.exchanges.unbind(&binding(unbind.exchange, id, unbind.routing_key));
                (Method::UnbindOk(queue::UnbindOk {}), false)
            }
            Method::Purge(purge) => {
                let id = self.queue_named(&purge.queue, wire.model)?;
                let message_count = waiting(&id, wire.model);
                wire.model.queues.purge(&id);
                (Method::PurgeOk(queue::PurgeOk { message_count }), purge.nowait)
            }
            Method::Delete(delete) => {
                let id = self.queue_named(&delete.queue, wire.model)?;
                let message_count = waiting(&id, wire.model);
                let is_used = !wire.model.queues.consumers(&id).is_empty();
                if delete.if_empty && message_count > 0 {
                    return Err(precondition_failed(&format!("queue '{id}' in vhost '/' not empty")));
                } else if delete.if_unused && is_used {
                    return Err(precondition_failed(&format!("queue '{id}' in vhost '/' in use")));
                } else if is_used && wire.model.is_running {
                    wire.model.doubt(format!(
                        "the queue {id} was deleted, and its consumers were not told; cancel them first"
                    ));
                }
                wire.model.queues.delete(&id);
                wire.model.exchanges.unbind_queue(&id.name);
                (Method::DeleteOk(queue::DeleteOk { message_count }), delete.nowait)
            }
            other => return Err(unknown(&AMQPClass::Queue(other)).into()),
        })
    }

    pub(super) fn consume(
        &mut self,
        number: u16,
        consume: &basic::Consume,
        wire: &mut Wire<'_>,
    ) -> Result<(), Refusal> {
        let id = self.queue_named(&consume.queue, wire.model)?;
        let consumer_tag = match consume.consumer_tag.is_empty() {
            true => self.new_name("amq.ctag", number, wire),
            false => consume.consumer_tag.clone(),
        };
        // The real broker turns all but one of them away, and they try again.
        wire.model.queues.settings(&id).has_single_consumer |= consume.exclusive;
        if self.shares_prefetch && self.prefetch > 0 && wire.model.queues.settings(&id).order == Order::Quorum
        {
            wire.model.doubt(format!(
                "RabbitMQ refuses a global prefetch for the quorum queue {id}; set the prefetch for each consumer"
            ));
        }
        if id.name != DIRECT_REPLY_TO && !is_celery_control(&id.name) {
            let consumer = Consumer {
                process: wire.process,
                channel: (wire.id, number),
                tag: consumer_tag.to_string(),
                has_auto_ack: consume.no_ack,
                prefetch: self.prefetch,
                shares_prefetch: self.shares_prefetch,
            };
            wire.model.queues.consume(&id, consumer);
        }
        let reply = basic::AMQPMethod::ConsumeOk(basic::ConsumeOk { consumer_tag });
        if consume.nowait { Ok(()) } else { send_basic(number, reply, wire.output) }
    }
}
