//! Declares the exchanges, queues, bindings and consumers of AMQP.

use std::time::Duration;

use amq_protocol::protocol::{AMQPClass, basic, exchange, queue};
use amq_protocol::types::{FieldTable, ShortString};

use super::properties::text_of;
use super::{Channel, send, send_basic, short, unknown};
use crate::Protocol;
use crate::connection::{Refusal, Wire};
use crate::limits::DECLARATIONS_MAX;
use crate::model::{Binding, Consumer, DeadLetters, ExchangeKind, Model, Order, QueueId, Settings, Target};

pub const DIRECT_REPLY_TO: &str = "amq.rabbitmq.reply-to";
/// Arguments of a queue that drop messages or change their order.
const UNMODELLED: [&str; 3] = ["x-max-priority", "x-max-length", "x-max-length-bytes"];

/// Celery's workers tell each other about themselves through these exchanges and queues. No task goes there.
pub fn is_celery_control(name: &str) -> bool {
    name.split('.').next() == Some("celeryev") || name.rsplit('.').next() == Some("pidbox")
}

pub fn check_room(model: &Model) -> Result<(), Refusal> {
    match model.queues.is_full() || model.exchanges.is_full() {
        true => {
            Err(format!("there are more than the limit of {DECLARATIONS_MAX} queues, consumers or bindings"))
        }
        false => Ok(()),
    }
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
                "the argument {name} of the queue {queue} had no effect; remove it for the test"
            ));
        }
    }
    let order = match argument("x-queue-type").as_deref() {
        None | Some("classic") => Order::Queue,
        Some("quorum") => Order::Quorum,
        Some(other) => return Err(format!("the queue type {other} is not supported; use classic or quorum")),
    };
    let routing_key = argument("x-dead-letter-routing-key");
    let returns_max = argument("x-delivery-limit").and_then(|limit| limit.parse::<u32>().ok());
    let duration = |name| argument(name)?.parse().ok().map(Duration::from_millis);
    Ok(Settings {
        order,
        dead_letters: argument("x-dead-letter-exchange")
            .map(|name| DeadLetters::Exchange { name, routing_key }),
        deliveries_max: returns_max.map(|limit| limit.saturating_add(1)),
        time_to_live: duration("x-message-ttl"),
        unused_max: duration("x-expires"),
        has_single_consumer: argument("x-single-active-consumer").is_some_and(|flag| flag == "true"),
        is_auto_deleted: declare.auto_delete,
        owner: declare.exclusive.then_some(wire.id),
        ..Settings::default()
    })
}

/// Returns the reply, and whether the client has asked for none.
fn on_exchange(
    method: exchange::AMQPMethod,
    model: &mut Model,
) -> Result<(exchange::AMQPMethod, bool), Refusal> {
    use exchange::AMQPMethod as Method;
    let binding = |source: ShortString, target: ShortString, key: ShortString| Binding {
        source: source.into(),
        target: Target::Exchange(target.into()),
        key: key.into(),
    };
    Ok(match method {
        Method::Declare(declare) if declare.passive => {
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
                    ));
                }
            };
            if argument(&declare.arguments, "alternate-exchange").is_some() {
                return Err(
                    "an alternate-exchange is not supported; bind the queue directly for the test".into()
                );
            }
            model.exchanges.declare(declare.exchange.as_str(), kind);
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
        other => return Err(unknown(&AMQPClass::Exchange(other))),
    })
}

impl Channel {
    pub(super) fn declare(
        &mut self,
        number: u16,
        method: AMQPClass,
        wire: &mut Wire<'_>,
    ) -> Result<(), Refusal> {
        check_room(wire.model)?;
        let (reply, is_silent) = match method {
            AMQPClass::Exchange(method) => on_exchange(method, wire.model)
                .map(|(reply, is_silent)| (AMQPClass::Exchange(reply), is_silent))?,
            AMQPClass::Queue(method) => self
                .on_queue(number, method, wire)
                .map(|(reply, is_silent)| (AMQPClass::Queue(reply), is_silent))?,
            other => return Err(unknown(&other)),
        };
        if is_silent { Ok(()) } else { send(number, reply, wire.output) }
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
    ) -> Result<(queue::AMQPMethod, bool), Refusal> {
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
                let id = self.queue_named(&declare.queue, wire.model)?;
                if !declare.passive {
                    *wire.model.queues.settings(&id) = settings_of(&declare, wire)?;
                }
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
                wire.model.queues.delete(&id);
                wire.model.exchanges.unbind_queue(&id.name);
                (Method::DeleteOk(queue::DeleteOk { message_count }), delete.nowait)
            }
            other => return Err(unknown(&AMQPClass::Queue(other))),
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
