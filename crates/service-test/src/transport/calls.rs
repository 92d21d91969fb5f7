//! The proxy behind `{{service:NAME}}`, which forwards HTTP calls between the services under test.
//!
//! A call is one channel with two steps: delivering the request, and delivering the response. Only one
//! process resumes after each, and the callee's work is attributed to the calling session or worker.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::rc::Rc;

use bytes::Bytes;
use http_body_util::{BodyExt, Limited};
use hyper::body::Incoming;
use hyper::header::{self, HeaderValue};
use hyper_util::rt::TokioIo;
use tokio::net::TcpStream;
use tokio::sync::oneshot;
use tokio::time::Instant;

use super::http::{Caller, Outgoing, Response, SendError, Watch, remove_hop_headers, shape_of, shown_body};
use super::{Channel, Effect, Event, Finished, Operation, OperationKind, Recording, Reporter, Stage};
use crate::limits::{BODY_BYTES_MAX, waits};
use crate::step::ids::ProcessId;
use crate::step::{CallError, Http, Outage, Reply, StepBody, hash};

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The service process to which a proxy port forwards HTTP calls.
#[derive(Clone)]
pub(crate) struct Callee {
    pub service: String,
    pub process: ProcessId,
    /// The address on which the callee listens. Shared, because it changes with each restart.
    pub address: Rc<Cell<SocketAddr>>,
}

/// The calling and the called process of an HTTP call between services, and the call's progress.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Ends {
    pub caller: ProcessId,
    pub callee: ProcessId,
    /// Whether the request was released to the callee.
    pub is_sent: bool,
    /// Whether the callee has responded, or the connection to it has failed.
    pub is_answered: bool,
}

impl Ends {
    /// Whether the callee has the request and has not yet responded.
    pub(crate) fn is_open(self) -> bool {
        self.is_sent && !self.is_answered
    }

    /// The sender of the pending message: the caller for the request, the callee for the response.
    pub(crate) fn sender(self) -> ProcessId {
        if self.is_sent { self.callee } else { self.caller }
    }

    /// The recipient of the pending message: the callee for the request, the caller for the response.
    pub(crate) fn receiver(self) -> ProcessId {
        if self.is_sent { self.caller } else { self.callee }
    }
}

struct Call {
    caller: ProcessId,
    callee: ProcessId,
    shown: Http,
    shape: u64,
    stage: Stage,
    connection: Caller,
    /// Signals the forwarding task to send the request to the callee. `None` once that is done.
    send: Option<oneshot::Sender<()>>,
    response: Option<Result<Response, SendError>>,
    /// Sends the response to the caller. Dropping it closes the caller's connection.
    answer: Option<oneshot::Sender<Response>>,
}

impl Call {
    fn close(&mut self) {
        self.answer = None;
        self.stage = Stage::Closed;
    }

    fn reply(&self) -> Option<Reply> {
        Some(match self.response.as_ref()? {
            Ok(response) => Reply::Answered { status: response.status, body: shown_body(&response.body) },
            Err(error) => Reply::Missing(error.to_string()),
        })
    }
}

impl Channel for Call {
    fn stage(&self) -> Stage {
        self.stage
    }

    fn operation(&self) -> Option<Operation> {
        let (number, kind, shape) = match &self.response {
            None => (1, OperationKind::ServiceCall, self.shape),
            Some(response) => {
                let status = response.as_ref().ok().map(|response| response.status);
                (2, OperationKind::ServiceAnswer, hash((self.shape, status)))
            }
        };
        // Assume a durable effect, since the callee may change anything, including its memory.
        Some(Operation { number, kind, shape, key: shape, effect: Effect::Durable })
    }

    fn step(&self) -> Option<StepBody> {
        Some(match self.reply() {
            Some(reply) => StepBody::ServiceAnswer(self.shown.clone(), reply),
            None => StepBody::ServiceCall(self.shown.clone()),
        })
    }

    fn start(&mut self) {
        self.stage = Stage::Done;
    }

    fn finish(&mut self) -> Option<Finished> {
        let step = self.step()?;
        let mut result = 0;
        if let Some(send) = self.send.take() {
            self.stage = if send.send(()).is_ok() { Stage::Idle } else { Stage::Closed };
        } else {
            if let (Some(answer), Some(Ok(response))) = (self.answer.take(), &self.response) {
                result = hash((response.status, &response.body));
                // Ignore a failed send: the caller may have disconnected.
                drop(answer.send(response.clone()));
            }
            self.close();
        }
        Some(Finished { step, answer: result, reply: Recording::default(), has_effect: false })
    }

    /// Closes the caller's connection, because a service call has no recorded reply to replay.
    fn dismiss(&mut self, _: &Recording) {
        self.close();
    }

    fn lose_answer(&mut self) {
        self.close();
    }

    fn fail(&mut self, error: CallError) -> Option<Outage> {
        if let Some(answer) = self.answer.take().filter(|_| error == CallError::Unavailable) {
            // Ignore a failed send: the caller may have disconnected.
            drop(answer.send(Response::unavailable()));
        }
        self.close();
        Some(Outage::Call(self.shown.clone(), error, 1))
    }

    fn is_abandoned(&self) -> bool {
        self.answer.is_some() && self.connection.has_hung_up()
    }

    fn call(&self) -> Option<Ends> {
        let (caller, callee) = (self.caller, self.callee);
        Some(Ends { caller, callee, is_sent: self.send.is_none(), is_answered: self.response.is_some() })
    }

    fn end_run(&mut self) {
        self.close();
    }
}

/// Proxies one HTTP call. Keep-alive is off, because clients treat errors on a reused connection differently.
pub(crate) async fn serve(stream: TcpStream, reporter: Reporter, callee: Callee) {
    reporter.send(Event::Woken).await;
    let watch = Watch::of(&stream);
    let service = hyper::service::service_fn(|request: hyper::Request<Incoming>| async {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
        let (answer, answered) = oneshot::channel();
        // Forward in a separate task, so that the callee continues if the caller disconnects.
        tokio::task::spawn_local(forward(
            hyper::Request::from_parts(head, body),
            answer,
            watch.caller(),
            reporter.clone(),
            callee.clone(),
        ));
        let mut response: Response = answered.await?;
        remove_hop_headers(&mut response.headers);
        response.headers.insert(header::CONNECTION, HeaderValue::from_static("close"));
        Ok::<_, Error>(response.into_hyper()?)
    });
    // Ignore I/O errors: the caller sees its connection close.
    drop(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await);
}

async fn forward(
    request: hyper::Request<Bytes>,
    answer: oneshot::Sender<Response>,
    connection: Caller,
    reporter: Reporter,
    callee: Callee,
) {
    let (send, is_released) = oneshot::channel();
    let shape = hash((&callee.service, shape_of(&request)));
    let outgoing = Outgoing::forwarded(request);
    let call = Rc::new(RefCell::new(Call {
        caller: reporter.origin.process,
        callee: callee.process,
        shown: Http { service: Some(callee.service.clone()), ..outgoing.shown() },
        shape,
        stage: Stage::Held,
        connection,
        send: Some(send),
        response: None,
        answer: Some(answer),
    }));
    // Keep only a weak reference, so that the call ends when the scheduler drops it.
    let (id, weak) = (reporter.new_channel(), Rc::downgrade(&call));
    reporter.send(Event::Opened(id, call)).await;
    if is_released.await.is_err() {
        return;
    }
    let response = match connect(&callee).await {
        Ok(stream) => outgoing.send_on(stream).await,
        Err(error) => Err(SendError::Other(error.to_string())),
    };
    if let Some(call) = weak.upgrade().filter(|call| call.borrow().stage == Stage::Idle) {
        call.borrow_mut().response = Some(response);
        call.borrow_mut().stage = Stage::Held;
    }
    reporter.send(Event::Changed(id)).await;
}

/// Connects to the called service, with retries: services start in parallel, so it may not listen yet.
async fn connect(callee: &Callee) -> std::io::Result<TcpStream> {
    let deadline = Instant::now() + waits::CALLEE_START;
    loop {
        match TcpStream::connect(callee.address.get()).await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(waits::START_LOOK).await,
            result => return result,
        }
    }
}
