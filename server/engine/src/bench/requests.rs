//! Steps for requests from customers to services, with retries and idempotency keys.
//!
//! Requests and answers go from task to task within this process. What the network does to them is simulated: an answer
//! may be lost, and then the customer does not know whether it was served. Requests wait in a queue of each service that
//! outlives the service's process, as behind a load balancer.

use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use hashbrown::HashMap;
use lab::event::{Event, Message, NoAnswer, Outcome, Reason, Request, RowRef, Text, Value};
use lab::names::{ORDERS, TAKEN_UP_AGAIN};
use lab::spec::HardshipKind;
use smol_str::format_smolstr;

use super::calls::{LOSSES_MAX, LOST_KNOB};
use super::causal_order::sender_heard;
use super::records::fields;
use super::{Halt, Operation, Tools};
use crate::Error;
use crate::backends::store::{Column, Table, WhenThere};
use crate::schedule::live::Work;
use crate::schedule::message::Held;

/// The table of requests that were carried out.
const REQUESTS: &str = "requests";
/// Its column for the order that the request was about: the answer to give again.
const ANSWER: &str = "answer";
/// How long a customer waits for an answer once its request was accepted, in microseconds of run time. Time in the
/// queue does not count, because it would depend on the pace at which a live run is watched.
const PATIENCE_US: u64 = 400_000;
/// What an answer says of a request that made something new.
const CREATED: u16 = 201;
/// What it says where it was made before.
const KNOWN: u16 = 200;
/// What it says of an order that is not there.
const NOT_THERE: u16 = 404;
/// What it says when the service could not do it now.
const NOT_NOW: u16 = 503;

/// The requests that were carried out, by their keys.
pub const REQUESTS_TABLE: Table =
    Table { name: REQUESTS, columns: &[(ANSWER, Column::Text)], numbered: false };

/// What a customer asks of a service: to place an order, or to change one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Asked {
    /// The order that is to be changed; where one is to be placed, the name that the customer has for it.
    pub order: Text,
    /// The how-many-th change, from 1; 0 to place the order.
    pub change: u64,
    /// The how-many-th try, from 1.
    pub attempt: u64,
    /// What identifies this request.
    pub key: Text,
    /// What identifies this attempt.
    id: Text,
}

/// What a service answered.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Answer {
    status: u16,
    order: Text,
    seq: u64,
}

/// Requests and answers on their way in one run. Copies are the same way.
#[derive(Debug, Clone, Default)]
pub struct Requests(Arc<Mutex<OnTheirWay>>);

#[derive(Debug, Default)]
struct OnTheirWay {
    /// By service. A customer has one request on its way at a time, and gives up after a bounded number of tries.
    waiting: BTreeMap<Text, VecDeque<Asked>>,
    /// By try: the entry that sent it.
    sent: HashMap<Text, u64>,
    /// By try: when it was taken up, in run time.
    taken: HashMap<Text, u64>,
    /// By try.
    answers: HashMap<Text, Answer>,
}

impl Requests {
    fn on_their_way(&self) -> MutexGuard<'_, OnTheirWay> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn send(&self, to: &str, asked: Asked) {
        self.on_their_way().waiting.entry(to.into()).or_default().push_back(asked);
    }

    fn take(&self, service: &str, now_us: u64) -> Option<Asked> {
        let mut way = self.on_their_way();
        let asked = way.waiting.get_mut(service)?.pop_front()?;
        way.taken.insert(asked.id.clone(), now_us);
        Some(asked)
    }

    fn taken_at(&self, id: &str) -> Option<u64> {
        self.on_their_way().taken.get(id).copied()
    }

    /// Names the entry that sent a request.
    fn sent_as(&self, id: &str, seq: u64) {
        self.on_their_way().sent.insert(id.into(), seq);
    }

    /// The entry that sent a request; nothing in a live run in which it has no number yet.
    fn sent_by(&self, id: &str) -> Option<u64> {
        self.on_their_way().sent.get(id).copied()
    }

    /// Whether this try was ever sent.
    fn was_sent(&self, id: &str) -> bool {
        self.on_their_way().sent.contains_key(id)
    }

    fn has_any(&self, service: &str) -> bool {
        self.on_their_way().waiting.get(service).is_some_and(|waiting| !waiting.is_empty())
    }

    fn answer(&self, id: &str, answer: Answer) {
        self.on_their_way().answers.insert(id.into(), answer);
    }

    /// Names the entry that gave an answer.
    fn answered_as(&self, id: &str, seq: u64) {
        if let Some(answer) = self.on_their_way().answers.get_mut(id) {
            answer.seq = seq;
        }
    }

    fn is_answered(&self, id: &str) -> bool {
        self.on_their_way().answers.contains_key(id)
    }

    fn take_answer(&self, id: &str) -> Option<Answer> {
        self.on_their_way().answers.remove(id)
    }
}

/// What came of a request, as its customer knows.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Reply {
    /// It is carried out, and this is the order that it is about.
    Done(Text),
    /// There is no such order: asking again is no use.
    NotThere,
    /// There is no answer, or the service could not do it now.
    Nothing,
}

impl Asked {
    /// What a customer wants, however often it asks for it.
    pub(crate) fn wish(order: &str, change: u64) -> Text {
        if change == 0 { order.into() } else { format_smolstr!("{order}.changed-{change}") }
    }

    /// A request for what a customer wants.
    pub(crate) fn new(order: &str, change: u64, attempt: u64, key: Text) -> Self {
        let id = format_smolstr!("{}/{attempt}", Self::wish(order, change));
        Self { order: order.into(), change, attempt, key, id }
    }

    /// As which operation a service carries it out. Nothing in a request says that it came before, so each try has a
    /// name of its own.
    pub(crate) fn operation(&self) -> Text {
        let wish = Self::wish(&self.order, self.change);
        if self.attempt == 1 { wish } else { format_smolstr!("{wish}{TAKEN_UP_AGAIN}{}", self.attempt) }
    }

    /// What happens to which order, if a service carries it out. Its place among the events of its order is not known yet.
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

/// The request that a service is carrying out.
#[derive(Debug, Default)]
pub(super) struct Serving {
    request: Option<Asked>,
    /// The order that an earlier try of the request produced, if the service found one.
    known_as: Option<Text>,
}

impl Serving {
    /// The response for an outcome; it has no entry yet.
    fn answer(&mut self, asked: &Asked, outcome: &Outcome) -> Answer {
        let status = match (outcome, &self.known_as) {
            (Outcome::Done, None) => CREATED,
            (Outcome::Done, Some(_)) => KNOWN,
            (Outcome::Refused(Reason::NotThere), _) => NOT_THERE,
            _ => NOT_NOW,
        };
        let order = self.known_as.take().unwrap_or_else(|| asked.event().key);
        Answer { status, order, seq: 0 }
    }
}

impl Tools {
    /// Sends a request to a service and waits for the answer.
    ///
    /// # Errors
    /// When the process dies.
    pub(crate) async fn request(&mut self, asked: Asked, to: &str) -> Result<Reply, Halt> {
        if asked.attempt == 1 {
            self.rest_before(Work::Operation).await;
        }
        self.operation.id = Asked::wish(&asked.order, asked.change);
        self.operation.attempt = asked.attempt;
        let mut draft = self.come_to("request", None).await?;
        let step = draft.step.clone().unwrap_or_default();
        let is_lost = self.loses_response(&step, &asked);
        draft.event = Event::Called { request: asked.request(), to: Some(to.into()) };
        // The service checks as soon as the entry is recorded, so the request must be stored first.
        let id = asked.id.clone();
        self.requests.send(to, asked);
        let seq = self.turn.answered(draft, Held::Same).await?;
        self.requests.sent_as(&id, seq);
        self.turn.changed();
        self.wait_for_answer(&id, is_lost).await?;
        let mut draft = self.come_to("answer", None).await?;
        let given = self.requests.take_answer(&id);
        let is_lost = is_lost && given.is_some();
        let answer = given.filter(|_| !is_lost);
        let (event, causes) = match &answer {
            Some(answer) => {
                let body = fields([("order", Value::Text(answer.order.clone()))]);
                let (status, replayed) = (answer.status, answer.status == KNOWN);
                (
                    Event::CallAnswered { status, replayed, body },
                    vec![answer.seq].into_iter().filter(|seq| *seq > 0).collect(),
                )
            }
            None => {
                let patience_ms = PATIENCE_US * self.turn.stretch() / 1_000;
                let lost = if is_lost { "the network lost it, and " } else { "" };
                (
                    Event::NoAnswer(NoAnswer {
                        reason: format!("{lost}{patience_ms} ms have passed since it was taken up"),
                        answered: is_lost,
                    }),
                    vec![seq],
                )
            }
        };
        (draft.event, draft.causes) = (event, causes);
        self.turn.answered(draft, Held::Same).await?;
        Ok(match answer {
            Some(Answer { status: CREATED | KNOWN, order, .. }) => Reply::Done(order),
            Some(Answer { status: NOT_THERE, .. }) => Reply::NotThere,
            _ => Reply::Nothing,
        })
    }

    /// Whether a customer has sent this try, and may be answered.
    pub(crate) fn has_sent(&self, asked: &Asked) -> bool {
        self.requests.was_sent(&asked.id)
    }

    /// Writes down that the customer asks no more for what it wanted.
    ///
    /// # Errors
    /// When the run is over.
    pub(crate) async fn give_up(&mut self, wish: &str) -> Result<(), Error> {
        self.operation.id = wish.into();
        let text = format!("gives up on {wish}: nobody has answered, and it does not know what became of it");
        self.turn.note(self.draft(Event::Note { text })).await.map(drop)
    }

    /// Until there is an answer, or the customer's patience is at its end. An answer that gets lost is waited for as if
    /// there were none.
    async fn wait_for_answer(&mut self, id: &str, is_lost: bool) -> Result<(), Halt> {
        let patience_us = PATIENCE_US * self.turn.stretch();
        loop {
            let taken_at = self.requests.taken_at(id);
            let until_us = taken_at.map(|at_us| at_us + patience_us);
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

    /// Whether the answer to this request is lost on its way: because the spec says so, or because the seed does, which
    /// loses no more than a bounded number for one wish.
    fn loses_response(&self, step: &str, asked: &Asked) -> bool {
        let asked_for = self.is_asked_at(step, HardshipKind::LostAnswer);
        let drawn =
            || self.draws(LOST_KNOB, &["lost-answer", &self.operation.id, &asked.attempt.to_string()]);
        asked_for || asked.attempt < LOSSES_MAX && drawn()
    }

    /// Takes up the next request; `None` when none will come any more.
    ///
    /// # Errors
    /// When the process dies.
    pub(crate) async fn accept(&mut self) -> Result<Option<Asked>, Halt> {
        self.operation = Operation::default();
        while !self.requests.has_any(&self.actor) {
            let (requests, service) = (self.requests.clone(), self.actor.clone());
            let woken = self.turn.wait(self.now_us, None, move || requests.has_any(&service)).await?;
            self.now_us = self.now_us.max(woken.at_us);
            if woken.alone && !self.requests.has_any(&self.actor) {
                return Ok(None);
            }
        }
        let mut draft = self.come_to("accept", None).await?;
        let Some(asked) = self.requests.take(&self.actor, self.now_us) else { return Ok(None) };
        self.operation.id = asked.operation();
        draft.operation = Some(self.operation.id.clone());
        let requests = &self.requests;
        draft.causes = sender_heard(|| requests.sent_by(&asked.id)).await.into_iter().collect();
        let row = RowRef { table: ORDERS.into(), key: asked.event().key };
        draft.event = Event::OperationBegan { row, quantity: 1, to: None };
        self.turn.answered(draft, Held::Same).await?;
        // From now on its customer's patience counts.
        self.turn.changed();
        self.serving = Serving { request: Some(asked.clone()), known_as: None };
        Ok(Some(asked))
    }

    /// Answers the current request, after rolling back any open transaction.
    ///
    /// # Errors
    /// When the process dies, or the connection is lost: then there is no answer.
    pub(crate) async fn respond(&mut self, outcome: Outcome) -> Result<(), Halt> {
        self.rollback().await?;
        let Some(asked) = self.serving.request.take() else { return Ok(()) };
        let mut draft = self.come_to("respond", None).await?;
        let answer = self.serving.answer(&asked, &outcome);
        draft.event = Event::OperationEnded { outcome };
        // As above: the answer is there before its entry.
        self.requests.answer(&asked.id, answer);
        let seq = self.turn.answered(draft, Held::Same).await?;
        self.requests.answered_as(&asked.id, seq);
        self.turn.changed();
        Ok(())
    }

    /// Records in one statement that the current request is carried out; false if that is already recorded.
    ///
    /// # Errors
    /// When the engine refuses, the connection is lost, or the process dies.
    pub async fn claim_request(&mut self) -> Result<bool, Halt> {
        if self.keep_request().await? {
            return Ok(true);
        }
        if self.knows_request().await? {
            return Ok(false);
        }
        Err(Halt::Broken(Error::new("a key that caused a conflict was not found")))
    }

    /// Checks whether the current request was carried out before.
    ///
    /// # Errors
    /// As [`Tools::claim_request`].
    pub async fn knows_request(&mut self) -> Result<bool, Halt> {
        let Some(asked) = &self.serving.request else { return Ok(false) };
        let row = RowRef { table: REQUESTS.into(), key: asked.key.clone() };
        self.serving.known_as = self.look_up(row).await?.map(|found| found.text(ANSWER).into());
        Ok(self.serving.known_as.is_some())
    }

    /// Records that the current request is carried out; false if that is already recorded.
    ///
    /// # Errors
    /// As [`Tools::claim_request`].
    pub async fn keep_request(&mut self) -> Result<bool, Halt> {
        let Some(asked) = &self.serving.request else { return Ok(true) };
        let (key, answer) = (asked.key.clone(), Value::Text(asked.event().key));
        let fields = fields([(ANSWER, answer)]);
        let effect = self.put("key", REQUESTS, &key, fields, WhenThere::Leave).await?;
        Ok(effect == lab::event::Effect::Inserted)
    }
}
