//! SQS: the operations of its JSON protocol. A queue is the last part of its URL.

mod checks;
mod http;
mod messages;

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use bytes::Bytes;
use checks::Error;
use serde_json::{Value as Json, json};
use tracing::debug;

pub(crate) use self::http::unavailable;
use crate::connection::{Codec, Progress, Refusal, Wire};
use crate::limits::DECLARATIONS_MAX;
use crate::model::{Command, DeadLetters, Delivery, Fate, Model, Order, Outcome, QueueId, Resource, Source};
use crate::{BrokerStep, ConnectionId, Protocol, PublishError};

const ACCOUNT: &str = "000000000000";
/// The attributes that a client can read back.
const KEPT_ATTRIBUTES: [&str; 7] = [
    "VisibilityTimeout",
    "DelaySeconds",
    "MessageRetentionPeriod",
    "ReceiveMessageWaitTimeSeconds",
    "ContentBasedDeduplication",
    "DeduplicationScope",
    "RedrivePolicy",
];
/// A parked receive is answered after this long, which is less than a long poll may take.
const POLL_TIMEOUT: Duration = Duration::from_secs(15);

pub(crate) struct Sqs {
    address: SocketAddr,
    parked: Option<Receive>,
}

struct Receive {
    queue: QueueId,
    request: Json,
    since: Instant,
}

fn text<'a>(request: &'a Json, field: &str) -> Result<&'a str, Refusal> {
    request[field].as_str().ok_or_else(|| format!("a request of SQS lacks its {field}"))
}

/// Attributes have their numbers as text.
fn seconds(value: &Json) -> Option<Duration> {
    value.as_u64().or_else(|| value.as_str()?.parse().ok()).map(Duration::from_secs)
}

fn queue_id(request: &Json) -> Result<QueueId, Refusal> {
    let url = text(request, "QueueName").or_else(|_| text(request, "QueueUrl"))?;
    Ok(QueueId::new(Protocol::Sqs, url.trim_end_matches('/').rsplit('/').next().unwrap_or_default()))
}

/// A queue exists once it is used.
fn queue_of(request: &Json, model: &mut Model) -> Result<QueueId, Refusal> {
    check_room(model)?;
    let id = queue_id(request)?;
    model.queues.settings(&id);
    Ok(id)
}

fn check_room(model: &Model) -> Result<(), Refusal> {
    match model.queues.is_full() {
        true => Err(format!("there are more than the limit of {DECLARATIONS_MAX} queues")),
        false => Ok(()),
    }
}

fn serve(response: &[u8], wire: &mut Wire<'_>) -> Progress {
    wire.output.extend_from_slice(response);
    Progress::Served
}

/// The entries of a batch, or the request itself.
fn entries(request: &Json) -> &[Json] {
    request["Entries"].as_array().map_or(std::slice::from_ref(request), Vec::as_slice)
}

/// The response to a request or a batch, from the answers to its entries.
fn response(request: &Json, answers: impl Iterator<Item = Result<Json, Error>>) -> Bytes {
    let (mut successful, mut failed) = (Vec::new(), Vec::new());
    for (answer, entry) in answers.zip(entries(request)) {
        match answer {
            Ok(answer) if !request["Entries"].is_array() => return http::response(&answer),
            Err(error) if !request["Entries"].is_array() => return http::error(&error),
            Ok(mut answer) => {
                answer["Id"] = entry["Id"].clone();
                successful.push(answer);
            }
            Err(error) => failed.push(
                json!({ "Id": entry["Id"], "SenderFault": true, "Code": error.code(), "Message": error.message }),
            ),
        }
    }
    http::response(&json!({ "Successful": successful, "Failed": failed }))
}

fn send(request: Json, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
    let queue = queue_of(&request, wire.model)?;
    let settings = wire.model.queues.settings(&queue);
    let is_fifo = settings.order == Order::Groups;
    let checked = Vec::from_iter(entries(&request).iter().map(|entry| checks::message(entry, settings)));
    let valid = entries(&request).iter().zip(&checked).filter(|(_, check)| check.is_ok());
    let drafts = valid.map(|(entry, _)| messages::draft(entry, &queue.name, is_fifo));
    let drafts = drafts.collect::<Result<Vec<_>, _>>()?;
    let answer = move |outcome: &Outcome| {
        if outcome.has_failed {
            return Ok(http::outage());
        }
        let mut numbers = outcome.placements.iter().map(|placement| placement.number);
        let answers = entries(&request).iter().zip(checked).map(|(entry, check)| {
            check.map(|()| messages::sent(entry, numbers.next().unwrap_or_default(), is_fifo))
        });
        Ok(response(&request, answers))
    };
    match drafts.is_empty() {
        true => answer(&Outcome::default()).map(|response| serve(&response, wire)),
        false => Ok(Progress::HeldPublish(drafts, Box::new(answer), PublishError::SqsUnavailable)),
    }
}

/// A visibility timeout above zero is no step. It begins to matter when the job has ended without a delete.
fn settle(request: &Json, fate: Fate, wire: &mut Wire<'_>) -> Progress {
    let (mut receipts, mut answers) = (Vec::new(), Vec::new());
    for entry in entries(request) {
        let receipt = checks::receipt(entry, &wire.model.queues);
        match (&receipt, seconds(&entry["VisibilityTimeout"]).filter(|timeout| !timeout.is_zero())) {
            (Ok(receipt), Some(timeout)) => wire.model.queues.hide(*receipt, timeout),
            (Ok(receipt), None) => receipts.push(*receipt),
            (Err(_), _) => {}
        }
        answers.push(receipt.map(|_| json!({})));
    }
    let response = response(request, answers.into_iter());
    match receipts.is_empty() {
        true => serve(&response, wire),
        false => Progress::Held(Command::Settle(receipts, fate), Box::new(|_| Ok(response))),
    }
}

fn set_attributes(request: &Json, model: &mut Model) -> Result<QueueId, Refusal> {
    let queue = queue_of(request, model)?;
    let (attributes, settings) = (&request["Attributes"], model.queues.settings(&queue));
    if request["QueueName"].is_string() {
        settings.declared.get_or_insert_default();
    }
    if let Some(declared) = &mut settings.declared {
        let known = KEPT_ATTRIBUTES.into_iter().filter_map(|name| Some((name, attributes[name].as_str()?)));
        declared.extend(known.map(|(name, value)| (name.to_owned(), value.to_owned())));
    }
    settings.delay = seconds(&attributes["DelaySeconds"]).unwrap_or(settings.delay);
    if let Some(scope) = attributes["DeduplicationScope"].as_str() {
        settings.deduplicates_by_group = scope == "messageGroup";
    }
    if let Some(policy) = attributes["RedrivePolicy"].as_str() {
        let policy: Json =
            serde_json::from_str(policy).map_err(|error| format!("a RedrivePolicy is not JSON: {error}"))?;
        let target = text(&policy, "deadLetterTargetArn")?.rsplit(':').next().unwrap_or_default();
        let count = &policy["maxReceiveCount"];
        let count = count.as_u64().or_else(|| count.as_str()?.parse().ok());
        settings.dead_letters = Some(DeadLetters::Queue(target.to_owned()));
        settings.deliveries_max = count.and_then(|count| count.try_into().ok());
    }
    Ok(queue)
}

fn attributes(request: &Json, model: &mut Model) -> Result<Json, Refusal> {
    let queue = queue_of(request, model)?;
    let (waiting, held) = model.queues.counts(&queue);
    let settings = model.queues.settings(&queue);
    let mut attributes = json!({
        "QueueArn": format!("arn:aws:sqs:us-east-1:{ACCOUNT}:{queue}"),
        "ApproximateNumberOfMessages": waiting.to_string(),
        "ApproximateNumberOfMessagesNotVisible": held.to_string(),
        "ApproximateNumberOfMessagesDelayed": "0",
        "VisibilityTimeout": "30",
        "FifoQueue": (settings.order == Order::Groups).to_string(),
    });
    for (name, value) in settings.declared.iter().flatten() {
        attributes[name] = value.as_str().into();
    }
    Ok(json!({ "Attributes": attributes }))
}

impl Sqs {
    pub(crate) fn new(address: SocketAddr) -> Self {
        Self { address, parked: None }
    }

    fn url(&self, name: &str) -> String {
        format!("http://{}/{ACCOUNT}/{name}", self.address)
    }
}

impl Codec for Sqs {
    fn next(&mut self, wire: &mut Wire<'_>) -> Result<Progress, Refusal> {
        let Some((operation, request)) = http::request(wire.input)? else { return Ok(Progress::Waiting) };
        self.dismiss_poll(wire)?;
        debug!(connection = wire.id, process = wire.process, operation, "SQS");
        if let Err(error) = checks::batch(&request) {
            return Ok(serve(&http::error(&error), wire));
        }
        wire.model.has_sent_a_batch |= operation == "SendMessageBatch" && wire.model.is_running;
        let answer = match operation.as_str() {
            "SendMessage" | "SendMessageBatch" => return send(request, wire),
            "DeleteMessage" | "DeleteMessageBatch" => return Ok(settle(&request, Fate::Ack, wire)),
            "ChangeMessageVisibility" | "ChangeMessageVisibilityBatch" => {
                return Ok(settle(&request, Fate::Requeue, wire));
            }
            "ReceiveMessage" => {
                let queue = queue_of(&request, wire.model)?;
                if request["MaxNumberOfMessages"].as_u64() > Some(1) {
                    wire.model.queues.note_batch_poll(&queue, wire.process);
                }
                // A loop over several queues must get to each of them once.
                if wire.model.queues.poll(&queue, wire.process) {
                    self.parked = Some(Receive { queue, request, since: Instant::now() });
                    return Ok(Progress::Served);
                }
                json!({})
            }
            "GetQueueUrl" => {
                check_room(wire.model)?;
                let queue = queue_id(&request)?;
                if !wire.model.look_up(&Resource::Queue(queue.clone()), wire.process) {
                    return Ok(serve(&http::error(&Error::NO_QUEUE), wire));
                }
                json!({ "QueueUrl": self.url(&queue.name) })
            }
            "CreateQueue" => {
                json!({ "QueueUrl": self.url(&set_attributes(&request, wire.model)?.name) })
            }
            "SetQueueAttributes" => set_attributes(&request, wire.model).map(|_| json!({}))?,
            "GetQueueAttributes" => attributes(&request, wire.model)?,
            "ListQueues" => {
                let start = request["QueueNamePrefix"].as_str().unwrap_or_default();
                let names = wire.model.queues.names(Protocol::Sqs).filter(|name| name.starts_with(start));
                json!({ "QueueUrls": Vec::from_iter(names.map(|name| self.url(name))) })
            }
            "PurgeQueue" => {
                let queue = queue_of(&request, wire.model)?;
                wire.model.queues.purge(&queue);
                json!({})
            }
            other => {
                return Err(format!(
                    "the SQS operation {other} is not supported; switch it off for the test"
                ));
            }
        };
        Ok(serve(&http::response(&answer), wire))
    }

    fn can_deliver(&self, _: ConnectionId, delivery: &Delivery, _: &Model) -> bool {
        let Source::Queue(queue, _) = &delivery.source else { return false };
        self.parked.as_ref().is_some_and(|receive| receive.queue == *queue)
    }

    fn deliver(&mut self, batch: &[Delivery], wire: &mut Wire<'_>) -> Result<Vec<BrokerStep>, Refusal> {
        let Some(receive) = self.parked.take() else { return Ok(Vec::new()) };
        let (mut messages, mut steps) = (Vec::new(), Vec::new());
        for delivery in batch {
            let Some(taken) = wire.model.queues.take(delivery, None, false) else { continue };
            messages.push(messages::received(&taken, &receive.request));
            steps.push(delivery.step.clone());
        }
        wire.output.extend_from_slice(&http::response(&json!({ "Messages": messages })));
        Ok(steps)
    }

    fn dismiss_poll(&mut self, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        if self.parked.take().is_some() {
            wire.output.extend_from_slice(&http::response(&json!({})));
        }
        Ok(())
    }

    fn tick(&mut self, now: Instant, wire: &mut Wire<'_>) -> Result<(), Refusal> {
        let is_due = self.parked.as_ref().is_some_and(|receive| now > receive.since + POLL_TIMEOUT);
        if is_due { self.dismiss_poll(wire) } else { Ok(()) }
    }

    fn is_polling_a_queue(&self) -> bool {
        self.parked.is_some()
    }
}
