//! SQS: the operations of its JSON protocol. A queue is the last part of its URL.

mod http;
mod messages;

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use serde_json::{Value as Json, json};
use tracing::debug;

use crate::connection::{Codec, Progress, Refusal, Wire};
use crate::limits::DECLARATIONS_MAX;
use crate::model::{Command, DeadLetters, Delivery, Fate, Model, Order, Outcome, QueueId, Receipt, Source};
use crate::{ConnectionId, Protocol, Step};

const ACCOUNT: &str = "000000000000";
/// A parked receive is answered after this long, which is less than a long poll may take.
const POLL_TIMEOUT: Duration = Duration::from_secs(15);

pub struct Sqs {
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

/// A queue exists once it is named.
fn queue_of(request: &Json, model: &mut Model) -> Result<QueueId, Refusal> {
    if model.queues.is_full() {
        return Err(format!("there are more than the limit of {DECLARATIONS_MAX} queues"));
    }
    let url = text(request, "QueueName").or_else(|_| text(request, "QueueUrl"))?;
    let id = QueueId::new(Protocol::Sqs, url.trim_end_matches('/').rsplit('/').next().unwrap_or_default());
    model.queues.settings(&id);
    Ok(id)
}

/// The entries of a batch, or the request itself.
fn entries(request: &Json) -> &[Json] {
    request["Entries"].as_array().map_or(std::slice::from_ref(request), Vec::as_slice)
}

/// The answer to a request or a batch, from the answers to its entries.
fn results(request: &Json, mut answers: Vec<Json>) -> Json {
    if request["Entries"].is_null() {
        return answers.pop().unwrap_or_else(|| json!({}));
    }
    for (answer, entry) in answers.iter_mut().zip(entries(request)) {
        answer["Id"] = entry["Id"].clone();
    }
    json!({ "Successful": answers, "Failed": [] })
}

fn send(request: Json, model: &mut Model) -> Result<Progress, Refusal> {
    let queue = queue_of(&request, model)?;
    let is_fifo = model.queues.settings(&queue).order == Order::Groups;
    let drafts = entries(&request).iter().map(|entry| messages::draft(entry, &queue.name, is_fifo));
    let drafts = drafts.collect::<Result<Vec<_>, _>>()?;
    let answer = move |outcome: &Outcome| {
        let sent = entries(&request).iter().zip(&outcome.placements);
        let answers = sent.map(|(entry, placement)| messages::sent(entry, placement.number, is_fifo));
        Ok(http::response(&results(&request, answers.collect())))
    };
    Ok(Progress::Held(Command::Publish(drafts), Box::new(answer)))
}

/// A visibility timeout above zero is no step. It begins to matter when the job has ended without a delete.
fn settle(request: &Json, fate: Fate, wire: &mut Wire<'_>) -> Progress {
    let is_settled = |entry: &&Json| fate == Fate::Ack || entry["VisibilityTimeout"] == 0;
    let receipt = |entry: &Json| entry["ReceiptHandle"].as_str()?.parse::<Receipt>().ok();
    let receipts = Vec::from_iter(entries(request).iter().filter(is_settled).filter_map(receipt));
    for entry in entries(request).iter().filter(|entry| !is_settled(entry)) {
        if let Some((receipt, timeout)) = receipt(entry).zip(seconds(&entry["VisibilityTimeout"])) {
            wire.model.queues.hide(receipt, timeout);
        }
    }
    let response = http::response(&results(request, vec![json!({}); entries(request).len()]));
    if receipts.is_empty() {
        wire.output.extend_from_slice(&response);
        return Progress::Served;
    }
    Progress::Held(Command::Settle(receipts, fate), Box::new(|_| Ok(response)))
}

fn set_attributes(request: &Json, model: &mut Model) -> Result<QueueId, Refusal> {
    let queue = queue_of(request, model)?;
    if let Some(delay) = seconds(&request["Attributes"]["DelaySeconds"]) {
        model.queues.settings(&queue).delay = delay;
    }
    if let Some(policy) = request["Attributes"]["RedrivePolicy"].as_str() {
        let policy: Json =
            serde_json::from_str(policy).map_err(|error| format!("a RedrivePolicy is not JSON: {error}"))?;
        let target = text(&policy, "deadLetterTargetArn")?.rsplit(':').next().unwrap_or_default();
        let count = &policy["maxReceiveCount"];
        let count = count.as_u64().or_else(|| count.as_str()?.parse().ok());
        let settings = model.queues.settings(&queue);
        settings.dead_letters = Some(DeadLetters::Queue(target.to_owned()));
        settings.deliveries_max = count.and_then(|count| count.try_into().ok());
    }
    Ok(queue)
}

fn attributes(request: &Json, model: &mut Model) -> Result<Json, Refusal> {
    let queue = queue_of(request, model)?;
    let (waiting, held) = model.queues.counts(&queue);
    Ok(json!({ "Attributes": {
        "QueueArn": format!("arn:aws:sqs:us-east-1:{ACCOUNT}:{queue}"),
        "ApproximateNumberOfMessages": waiting.to_string(),
        "ApproximateNumberOfMessagesNotVisible": held.to_string(),
        "ApproximateNumberOfMessagesDelayed": "0",
        "VisibilityTimeout": "30",
        "FifoQueue": (model.queues.settings(&queue).order == Order::Groups).to_string(),
    }}))
}

impl Sqs {
    pub fn new(address: SocketAddr) -> Self {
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
        let answer = match operation.as_str() {
            "SendMessage" | "SendMessageBatch" => return send(request, wire.model),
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
            "GetQueueUrl" | "CreateQueue" => {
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
        wire.output.extend_from_slice(&http::response(&answer));
        Ok(Progress::Served)
    }

    fn can_deliver(&self, _: ConnectionId, delivery: &Delivery, _: &Model) -> bool {
        let Source::Queue(queue, _) = &delivery.source else { return false };
        self.parked.as_ref().is_some_and(|receive| receive.queue == *queue)
    }

    fn deliver(&mut self, batch: &[Delivery], wire: &mut Wire<'_>) -> Result<Vec<Step>, Refusal> {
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
