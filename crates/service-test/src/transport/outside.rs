//! `{{outside}}`: an HTTP stub for external APIs, such as payments. The scheduler decides when it responds.

pub(crate) mod tokens;

use std::cell::RefCell;
use std::ops::Deref;
use std::rc::Rc;
use std::sync::Arc;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header;
use hyper_util::rt::TokioIo;
use serde_json::{Value as Json, json};
use tokio::net::TcpStream;
use tokio::sync::oneshot;

use self::tokens::SentTokens;
use super::{Channel, Effect, Event, Finished, Operation, OperationKind, Recording, Reporter, Stage};
use crate::file::{Parts, Stub};
use crate::limits::{BODY_BYTES_MAX, CALLS_MAX};
use crate::step::{BACKGROUND, CallError, Http, Outage, StepBody};
use crate::transport::http::{Caller, Response, Watch, json_of, shape_of, shown_body};

type Error = Box<dyn std::error::Error + Send + Sync>;

pub(crate) type CallLog = Rc<Calls>;

/// What the processes have sent to `{{outside}}`. It dereferences to the rows.
#[derive(Default)]
pub(crate) struct Calls {
    /// The calls of the current run that have taken effect, as rows of `interleave.calls`.
    rows: RefCell<Vec<Json>>,
    pub tokens: Rc<SentTokens>,
}

impl Deref for Calls {
    type Target = RefCell<Vec<Json>>;

    fn deref(&self) -> &Self::Target {
        &self.rows
    }
}

impl Calls {
    /// Remembers a call's tokens as soon as it arrives, since a message may quote a call that never takes effect.
    fn note_tokens(&self, request: &hyper::Request<Bytes>) {
        self.tokens.add_from(&request.uri().to_string());
        let headers = request.headers().values().map(header::HeaderValue::as_bytes);
        for bytes in headers.chain([request.body().as_ref()]) {
            self.tokens.add_from(&String::from_utf8_lossy(bytes));
        }
    }
}

struct Call {
    request: hyper::Request<Bytes>,
    error_answer: Option<String>,
    stage: Stage,
    connection: Caller,
    /// Releases the stub's response, or sends a replacement. Dropping it closes the caller's connection.
    answer: Option<oneshot::Sender<Option<Response>>>,
    log: CallLog,
}

impl Call {
    fn answer(&mut self, replacement: Option<Response>) {
        // Ignore a failed send: the call counts as received even if the caller has disconnected.
        if let Some(answer) = self.answer.take() {
            _ = answer.send(replacement);
        }
        self.stage = Stage::Closed;
    }

    fn shown(&self) -> Http {
        Http {
            service: None,
            method: self.request.method().to_string(),
            target: self.request.uri().to_string(),
            body: shown_body(self.request.body()),
            idempotency_key: self.idempotency_key(),
            error_answer: self.error_answer.clone(),
        }
    }

    /// The value of a header such as `Idempotency-Key`, or of a body field such as `idempotencyKey`.
    fn idempotency_key(&self) -> Option<String> {
        let row = self.row();
        let mut fields = ["headers", "body"].into_iter().filter_map(|part| row[part].as_object()).flatten();
        let (_, key) = fields.find(|(name, _)| name.to_lowercase().contains("idempoten"))?;
        key.as_str().map(str::to_owned)
    }

    fn row(&self) -> Json {
        let uri = self.request.uri();
        let headers = self.request.headers().iter();
        let headers = headers.map(|(name, value)| (name.as_str(), String::from_utf8_lossy(value.as_bytes())));
        json!({
            "session": BACKGROUND, "method": self.request.method().as_str(), "path": uri.path(), "query": uri.query(),
            "headers": headers.collect::<Json>(), "body": json_of(self.request.body()),
        })
    }
}

impl Channel for Call {
    fn stage(&self) -> Stage {
        self.stage
    }

    fn operation(&self) -> Option<Operation> {
        let shape = shape_of(&self.request);
        Some(Operation { number: 1, kind: OperationKind::Call, shape, key: shape, effect: Effect::Durable })
    }

    fn step(&self) -> Option<StepBody> {
        Some(StepBody::Call(self.shown()))
    }

    fn start(&mut self) {
        if self.log.borrow().len() < CALLS_MAX {
            self.log.borrow_mut().push(self.row());
        }
        self.stage = Stage::Done;
    }

    fn finish(&mut self) -> Option<Finished> {
        self.answer(None);
        Some(Finished { step: self.step()?, answer: 0, reply: Recording::default(), has_effect: true })
    }

    fn dismiss(&mut self, _: &Recording) {
        self.answer(None);
    }

    fn fail(&mut self, error: CallError) -> Option<Outage> {
        match error {
            CallError::Unavailable => self.answer(Some(Response::unavailable())),
            CallError::Disconnected => self.lose_answer(),
        }
        Some(Outage::Call(self.shown(), error, 1))
    }

    fn is_abandoned(&self) -> bool {
        self.answer.is_some() && self.connection.has_hung_up()
    }

    /// Closes the connection without a response, so the caller cannot know whether its call took effect.
    fn lose_answer(&mut self) {
        self.answer = None;
        self.stage = Stage::Closed;
    }
}

/// Serves one connection to the `{{outside}}` stub, and holds each request for the scheduler.
pub(crate) async fn serve(stream: TcpStream, reporter: Reporter, file: Arc<Parts>, log: CallLog) {
    reporter.send(Event::Woken).await;
    let watch = Watch::of(&stream);
    let service = hyper::service::service_fn(|request: hyper::Request<Incoming>| async {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
        let request = hyper::Request::from_parts(head, body);
        log.note_tokens(&request);
        let stub = stub_for(&file.stubs, &request);
        let error = stub.filter(|stub| stub.status >= 400);
        let (answer, answered) = oneshot::channel();
        let call = Call {
            request,
            error_answer: error.map(|stub| format!("{} {}", stub.status, shown_body(stub.body.as_ref()))),
            stage: Stage::Held,
            connection: watch.caller(),
            answer: Some(answer),
            log: Rc::clone(&log),
        };
        reporter.send(Event::Opened(reporter.new_channel(), Rc::new(RefCell::new(call)))).await;
        answered.await?.map_or_else(|| response(stub), |replacement| Ok(replacement.into_hyper()?))
    });
    // Ignore I/O errors: the caller sees its connection close.
    drop(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await);
}

fn stub_for<'a>(stubs: &'a [Stub], request: &hyper::Request<Bytes>) -> Option<&'a Stub> {
    let has_method = |stub: &Stub| stub.method.as_ref().is_none_or(|only| only == request.method().as_str());
    stubs.iter().find(|stub| stub.path == request.uri().path() && has_method(stub))
}

fn response(stub: Option<&Stub>) -> Result<hyper::Response<Full<Bytes>>, Error> {
    let response = hyper::Response::builder()
        .status(stub.map_or(200, |stub| stub.status))
        .header(header::CONTENT_TYPE, "application/json");
    Ok(response.body(Full::from(stub.map_or("{}".into(), |stub| stub.body.clone())))?)
}
