//! Steps for requests from customers to services, with retries and idempotency keys.
//!
//! Requests and responses pass between tasks in this process, and network faults are simulated: a response may be lost,
//! and then the customer does not know whether it was served. Each service has a request queue that outlives its
//! process, as behind a load balancer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

use hashbrown::HashMap;
use model::journal::event::{Event, Message, NoAnswer, Outcome, Reason, Request, RowRef, Text, Value};
use model::spec::FaultKind;
use model::spec::names::{ORDERS, REPEAT_SEPARATOR};
use parking_lot::{Mutex, MutexGuard};
use smol_str::format_smolstr;

use super::calls::{LOSSES_MAX, LOST_SETTING};
use super::causal_order::wait_for_send_entry;
use super::records::fields;
use super::{Halt, Operation, Tools};
use crate::Error;
use crate::backends::store::{Column, OnExisting, Table};
use crate::schedule::live::Work;
use crate::schedule::message::LockEffect;

/// The table of the idempotency keys of executed requests.
const REQUESTS: &str = "requests";
/// The column for the stored response: the id of the request's order.
const ANSWER: &str = "answer";
/// How long a customer waits for a response once its request was accepted, in microseconds of run time. Time in the
/// queue does not count, because it would depend on the pace at which a live run is watched.
const RESPONSE_TIMEOUT_US: u64 = 400_000;
/// The status of a request that was executed now.
const CREATED: u16 = 201;
/// The status of a request that was executed before.
const REPLAYED: u16 = 200;
/// The status of a request for an order that does not exist.
const NOT_FOUND: u16 = 404;
/// The status of a request that the service could not execute now.
const UNAVAILABLE: u16 = 503;

/// The table of executed requests, by idempotency key.
pub(crate) const REQUESTS_TABLE: Table =
    Table { name: REQUESTS, columns: &[(ANSWER, Column::Text)], numbered: false };

/// A customer's request to place or change an order.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CustomerRequest {
    /// The order to change, or the customer's name for the order to place.
    pub order: Text,
    /// The number of the change, from 1; 0 to place the order.
    pub change: u64,
    /// The attempt number, from 1.
    pub attempt: u64,
    /// The idempotency key.
    pub key: Text,
    /// The id of this attempt.
    id: Text,
}

/// A service's response.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Response {
    status: u16,
    order: Text,
    seq: u64,
}

/// The in-flight requests and responses of one run. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Requests(Arc<Mutex<InFlight>>);

#[derive(Debug, Default)]
struct InFlight {
    /// The queue of each service. A customer has one request in flight at a time, and gives up after a bounded number
    /// of attempts.
    waiting: BTreeMap<Text, VecDeque<CustomerRequest>>,
    /// For each attempt, the entry that sent it.
    sent: HashMap<Text, u64>,
    /// For each attempt, the run time at which a service accepted it.
    taken: HashMap<Text, u64>,
    /// The response to each attempt.
    answers: HashMap<Text, Response>,
}

impl Requests {
    fn in_flight(&self) -> MutexGuard<'_, InFlight> {
        self.0.lock()
    }

    fn send(&self, to: &str, asked: CustomerRequest) {
        self.in_flight().waiting.entry(to.into()).or_default().push_back(asked);
    }

    fn take(&self, service: &str, now_us: u64) -> Option<CustomerRequest> {
        let mut in_flight = self.in_flight();
        let asked = in_flight.waiting.get_mut(service)?.pop_front()?;
        in_flight.taken.insert(asked.id.clone(), now_us);
        Some(asked)
    }

    fn taken_at(&self, id: &str) -> Option<u64> {
        self.in_flight().taken.get(id).copied()
    }

    /// Notes the entry that sent a request.
    fn sent_as(&self, id: &str, seq: u64) {
        self.in_flight().sent.insert(id.into(), seq);
    }

    /// Returns the entry that sent a request, or `None` in a live run that has not recorded it yet.
    fn sent_by(&self, id: &str) -> Option<u64> {
        self.in_flight().sent.get(id).copied()
    }

    /// Whether this attempt was sent.
    fn was_sent(&self, id: &str) -> bool {
        self.in_flight().sent.contains_key(id)
    }

    fn has_any(&self, service: &str) -> bool {
        self.in_flight().waiting.get(service).is_some_and(|waiting| !waiting.is_empty())
    }

    fn answer(&self, id: &str, answer: Response) {
        self.in_flight().answers.insert(id.into(), answer);
    }

    /// Notes the entry that sent a response.
    fn answered_as(&self, id: &str, seq: u64) {
        if let Some(answer) = self.in_flight().answers.get_mut(id) {
            answer.seq = seq;
        }
    }

    fn is_answered(&self, id: &str) -> bool {
        self.in_flight().answers.contains_key(id)
    }

    fn take_answer(&self, id: &str) -> Option<Response> {
        self.in_flight().answers.remove(id)
    }
}

/// The result of a request, as its customer sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reply {
    /// The request was executed for this order.
    Done(Text),
    /// The order does not exist, so a retry would not help.
    NotThere,
    /// No response came, or the service was unavailable.
    Nothing,
}

impl CustomerRequest {
    /// Returns the id of the customer's intent, which is the same for every attempt.
    pub(crate) fn intent_id(order: &str, change: u64) -> Text {
        if change == 0 { order.into() } else { format_smolstr!("{order}.changed-{change}") }
    }

    /// Creates one attempt of a request.
    pub(crate) fn new(order: &str, change: u64, attempt: u64, key: Text) -> Self {
        let id = format_smolstr!("{}/{attempt}", Self::intent_id(order, change));
        Self { order: order.into(), change, attempt, key, id }
    }

    /// Returns the operation id under which a service executes the request. Nothing in a request says that it came
    /// before, so each attempt has its own id.
    pub(crate) fn operation(&self) -> Text {
        let intent = Self::intent_id(&self.order, self.change);
        if self.attempt == 1 { intent } else { format_smolstr!("{intent}{REPEAT_SEPARATOR}{}", self.attempt) }
    }

    /// Returns the event that results from the request. Its version is not known yet.
    pub(crate) fn event(&self) -> Message {
        let operation = self.operation();
        let (id, key, status) = match self.change {
            0 => (format_smolstr!("{operation}.placed"), operation, "placed"),
            _ => (operation, self.order.clone(), "changed"),
        };
        Message { id, key, version: 0, body: fields([("status", Value::Text(status.into()))]) }
    }

    fn request(&self) -> Request {
        let (method, path) = match self.change {
            0 => ("POST", "/orders".to_owned()),
            _ => ("PATCH", format!("/orders/{}", self.order)),
        };
        let attempt = Value::Integer(i64::try_from(self.attempt).unwrap_or(i64::MAX));
        Request {
            method: method.into(),
            path,
            key: Some(self.key.clone()),
            body: fields([("order", Value::Text(self.order.clone())), ("attempt", attempt)]),
        }
    }
}

/// The request that a service is executing.
#[derive(Debug, Default)]
pub(super) struct Serving {
    request: Option<CustomerRequest>,
    /// The order that an earlier attempt produced, if the service found one.
    known_as: Option<Text>,
}

impl Serving {
    /// Returns the response for an outcome; it has no entry yet.
    fn answer(&mut self, asked: &CustomerRequest, outcome: &Outcome) -> Response {
        let status = match (outcome, &self.known_as) {
            (Outcome::Done, None) => CREATED,
            (Outcome::Done, Some(_)) => REPLAYED,
            (Outcome::Refused(Reason::NotThere), _) => NOT_FOUND,
            _ => UNAVAILABLE,
        };
        let order = self.known_as.take().unwrap_or_else(|| asked.event().key);
        Response { status, order, seq: 0 }
    }
}

impl Tools {
    /// Sends a request to a service and waits for the response.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn request(&mut self, asked: CustomerRequest, to: &str) -> Result<Reply, Halt> {
        if asked.attempt == 1 {
            self.rest_before(Work::Operation).await;
        }
        self.operation.id = CustomerRequest::intent_id(&asked.order, asked.change);
        self.operation.attempt = asked.attempt;
        let mut draft = self.start_step("request", None).await?;
        let step = draft.step.clone().unwrap_or_default();
        let is_lost = self.loses_response(&step, &asked);
        draft.event = Event::Called { request: asked.request(), to: Some(to.into()) };
        // The service checks as soon as the entry is recorded, so the request must be stored first.
        let id = asked.id.clone();
        self.requests.send(to, asked);
        let seq = self.turn.answered(draft, LockEffect::Same).await?;
        self.requests.sent_as(&id, seq);
        self.turn.changed();
        self.wait_for_answer(&id, is_lost).await?;
        let mut draft = self.start_step("answer", None).await?;
        let given = self.requests.take_answer(&id);
        let is_lost = is_lost && given.is_some();
        let answer = given.filter(|_| !is_lost);
        let (event, causes) = match &answer {
            Some(answer) => {
                let body = fields([("order", Value::Text(answer.order.clone()))]);
                let (status, replayed) = (answer.status, answer.status == REPLAYED);
                (
                    Event::CallAnswered { status, replayed, body },
                    vec![answer.seq].into_iter().filter(|seq| *seq > 0).collect(),
                )
            }
            None => {
                let timeout_ms = RESPONSE_TIMEOUT_US * self.turn.stretch() / 1_000;
                let lost = if is_lost { "the network lost it, and " } else { "" };
                (
                    Event::NoAnswer(NoAnswer {
                        reason: format!("{lost}{timeout_ms} ms have passed since it was taken up"),
                        answered: is_lost,
                    }),
                    vec![seq],
                )
            }
        };
        (draft.event, draft.causes) = (event, causes);
        self.turn.answered(draft, LockEffect::Same).await?;
        Ok(match answer {
            Some(Response { status: CREATED | REPLAYED, order, .. }) => Reply::Done(order),
            Some(Response { status: NOT_FOUND, .. }) => Reply::NotThere,
            _ => Reply::Nothing,
        })
    }

    /// Whether a customer has sent this attempt, and may get a response.
    pub(crate) fn has_sent(&self, asked: &CustomerRequest) -> bool {
        self.requests.was_sent(&asked.id)
    }

    /// Records that the customer stops retrying.
    ///
    /// # Errors
    /// When the run is over.
    pub(crate) async fn give_up(&mut self, intent: &str) -> Result<(), Error> {
        self.operation.id = intent.into();
        let text =
            format!("gives up on {intent}: nobody has answered, and it does not know what became of it");
        self.turn.note(self.draft(Event::Note { text })).await.map(drop)
    }

    /// Waits until a response arrives or the customer times out. A lost response counts as none.
    async fn wait_for_answer(&mut self, id: &str, is_lost: bool) -> Result<(), Halt> {
        let timeout_us = RESPONSE_TIMEOUT_US * self.turn.stretch();
        loop {
            let taken_at = self.requests.taken_at(id);
            let until_us = taken_at.map(|at_us| at_us + timeout_us);
            if until_us.is_some_and(|until_us| self.now_us >= until_us) {
                return Ok(());
            }
            if !is_lost && self.requests.is_answered(id) {
                return Ok(());
            }
            let (requests, asked) = (self.requests.clone(), id);
            let id = id.to_owned();
            let is_there =
                move || requests.taken_at(&id) != taken_at || !is_lost && requests.is_answered(&id);
            let woken = self.turn.wait(self.now_us, until_us, is_there).await?;
            self.now_us = self.now_us.max(woken.at_us);
            // No service is left that could answer.
            if woken.alone && !self.requests.is_answered(asked) {
                return Ok(());
            }
        }
    }

    /// Whether the spec or the seed loses the response to this request. The seed loses only a bounded number for one
    /// intent.
    fn loses_response(&self, step: &str, asked: &CustomerRequest) -> bool {
        let is_injected = self.has_fault_at(step, FaultKind::LostAnswer);
        let drawn =
            || self.draws(LOST_SETTING, &["lost-answer", &self.operation.id, &asked.attempt.to_string()]);
        is_injected || asked.attempt < LOSSES_MAX && drawn()
    }

    /// Accepts the next request. Returns `None` when no more will come.
    ///
    /// # Errors
    /// When the process crashes.
    pub(crate) async fn accept(&mut self) -> Result<Option<CustomerRequest>, Halt> {
        self.operation = Operation::default();
        while !self.requests.has_any(&self.actor) {
            let (requests, service) = (self.requests.clone(), self.actor.clone());
            let woken = self.turn.wait(self.now_us, None, move || requests.has_any(&service)).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if woken.alone && !self.requests.has_any(&self.actor) {
                return Ok(None);
            }
        }
        let mut draft = self.start_step("accept", None).await?;
        let Some(asked) = self.requests.take(&self.actor, self.now_us) else { return Ok(None) };
        self.operation.id = asked.operation();
        draft.operation = Some(self.operation.id.clone());
        let requests = &self.requests;
        draft.causes = wait_for_send_entry(|| requests.sent_by(&asked.id)).await.into_iter().collect();
        let row = RowRef { table: ORDERS.into(), key: asked.event().key };
        draft.event = Event::OperationBegan { row, quantity: 1, to: None };
        self.turn.answered(draft, LockEffect::Same).await?;
        // The customer's timeout starts now.
        self.turn.changed();
        self.serving = Serving { request: Some(asked.clone()), known_as: None };
        Ok(Some(asked))
    }

    /// Responds to the current request, after rolling back any open transaction.
    ///
    /// # Errors
    /// When the process crashes or the connection is lost; then there is no response.
    pub(crate) async fn respond(&mut self, outcome: Outcome) -> Result<(), Halt> {
        self.rollback().await?;
        let Some(asked) = self.serving.request.take() else { return Ok(()) };
        let mut draft = self.start_step("respond", None).await?;
        let answer = self.serving.answer(&asked, &outcome);
        draft.event = Event::OperationEnded { outcome };
        // The customer checks as soon as the entry is recorded, so the response must be stored first.
        self.requests.answer(&asked.id, answer);
        let seq = self.turn.answered(draft, LockEffect::Same).await?;
        self.requests.answered_as(&asked.id, seq);
        self.turn.changed();
        Ok(())
    }

    /// Inserts the current request's idempotency key in one statement. Returns false, and loads the stored response, if
    /// the key is already there.
    ///
    /// # Errors
    /// When the database refuses, the connection is lost, or the process crashes.
    pub(crate) async fn claim_request(&mut self) -> Result<bool, Halt> {
        if self.keep_request().await? {
            return Ok(true);
        }
        if self.knows_request().await? {
            return Ok(false);
        }
        Err(Halt::Broken(Error::new("a key that caused a conflict was not found")))
    }

    /// Checks whether the current request was executed before.
    ///
    /// # Errors
    /// As [`Tools::claim_request`].
    pub(crate) async fn knows_request(&mut self) -> Result<bool, Halt> {
        let Some(asked) = &self.serving.request else { return Ok(false) };
        let row = RowRef { table: REQUESTS.into(), key: asked.key.clone() };
        self.serving.known_as = self.look_up(row).await?.map(|found| found.text(ANSWER).into());
        Ok(self.serving.known_as.is_some())
    }

    /// Inserts the current request's idempotency key. Returns false if it is already there.
    ///
    /// # Errors
    /// As [`Tools::claim_request`].
    pub(crate) async fn keep_request(&mut self) -> Result<bool, Halt> {
        let Some(asked) = &self.serving.request else { return Ok(true) };
        let (key, answer) = (asked.key.clone(), Value::Text(asked.event().key));
        let fields = fields([(ANSWER, answer)]);
        let effect = self.put("key", REQUESTS, &key, fields, OnExisting::Leave).await?;
        Ok(effect == model::journal::event::Effect::Inserted)
    }
}
