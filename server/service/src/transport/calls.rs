//! `{{service:NAME}}`: passes a process's HTTP calls on to another service of the test.
//!
//! A call is one channel with two steps: the request goes to the callee, and the answer comes back. So only one process
//! goes on after each step, and what the callee sends in between is the work of the caller's actor.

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
use crate::step::{CallError, Http, Outage, Reply, StepBody, hash};

type Error = Box<dyn std::error::Error + Send + Sync>;

/// The process that gets the calls of one port.
#[derive(Clone)]
pub struct Callee {
    pub service: String,
    pub process: usize,
    /// It changes with each start.
    pub address: Rc<Cell<SocketAddr>>,
}

/// The processes of a call, and how far it is.
#[derive(Debug, Clone, Copy)]
pub struct Ends {
    pub caller: usize,
    pub callee: usize,
    /// The callee has got the request.
    pub is_sent: bool,
    /// It has answered, or has failed to.
    pub is_answered: bool,
}

impl Ends {
    /// Whether the callee is at work on it.
    pub fn is_open(self) -> bool {
        self.is_sent && !self.is_answered
    }

    /// The process that has sent the present step.
    pub fn sender(self) -> usize {
        if self.is_sent { self.callee } else { self.caller }
    }

    /// The process that goes on after the present step.
    pub fn receiver(self) -> usize {
        if self.is_sent { self.caller } else { self.callee }
    }
}

struct Call {
    caller: usize,
    callee: usize,
    shown: Http,
    shape: u64,
    stage: Stage,
    connection: Caller,
    /// Present until the request is sent.
    send: Option<oneshot::Sender<()>>,
    response: Option<Result<Response, SendError>>,
    /// If it is dropped, the caller's connection closes.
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
        // The callee may change anything, also in its memory.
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
                // The caller may have given up.
                drop(answer.send(response.clone()));
            }
            self.close();
        }
        Some(Finished { step, answer: result, reply: Recording::default(), has_effect: false })
    }

    /// Only the callee can answer, so the call fails.
    fn dismiss(&mut self, _: &Recording) {
        self.close();
    }

    fn lose_answer(&mut self) {
        self.close();
    }

    fn fail(&mut self, error: CallError) -> Option<Outage> {
        if let Some(answer) = self.answer.take().filter(|_| error == CallError::Unavailable) {
            // The caller may have given up.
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

/// Serves one connection. It carries one call, since a client treats the failure of a reused connection differently.
pub async fn serve(stream: TcpStream, reporter: Reporter, callee: Callee) {
    reporter.send(Event::Woken).await;
    let watch = Watch::of(&stream);
    let service = hyper::service::service_fn(|request: hyper::Request<Incoming>| async {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
        let (answer, answered) = oneshot::channel();
        // The callee goes on if the caller hangs up.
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
    // A connection that fails is the caller's matter.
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
    // The scheduler owns the call.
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

/// The services start side by side, so the callee may not listen yet.
async fn connect(callee: &Callee) -> std::io::Result<TcpStream> {
    let deadline = Instant::now() + waits::CALLEE_START;
    loop {
        match TcpStream::connect(callee.address.get()).await {
            Err(_) if Instant::now() < deadline => tokio::time::sleep(waits::START_LOOK).await,
            result => return result,
        }
    }
}
