//! Fake processes for the scheduler's tests, with tokio tasks in place of threads.

use std::cell::{Cell, RefCell};
use std::io;
use std::process::ExitStatus;
use std::rc::Rc;
use std::time::Duration;

use async_trait::async_trait;
use typed_index_collections::{TiVec, ti_vec};

use hyper::header::{HeaderValue, LOCATION};
use serde_json::Value as Json;
use tokio::sync::oneshot;
use tokio_util::sync::CancellationToken;

use super::channel::Exchange;
use super::database::{Memory, Outcome};
use super::lock::{LOCK, UNLOCK};
use super::{Load, System};
use crate::file::Launch;
use crate::process::{Activity, Log};
use crate::step::ids::ProcessId;
use crate::step::rows::Row;
use crate::transport::brokers::Brokers;
use crate::transport::brokers::scripted::call_sqs;
use crate::transport::http::{Outgoing, Response, SendError};
use crate::transport::outside::CallLog;
use crate::transport::redis::Server;
use crate::transport::redis::scripted::call_redis;
use crate::transport::{Event, Ports, Reporter, Stage};
use crate::world::driver::{Addresses, Links, Processes, Sending};

/// The handle through which a fake process's program sends SQL, makes calls and sleeps.
#[derive(Clone)]
pub(crate) struct Process(Rc<Start>);

struct Start {
    process: ProcessId,
    /// A fake PID, which is unique across restarts.
    id: usize,
    reporter: Reporter,
    killed: CancellationToken,
    /// The number of simulated threads that are waiting for a CPU.
    runnable: Cell<usize>,
    progress: Cell<u64>,
    memory: Rc<Memory>,
    calls: CallLog,
    brokers: Rc<Brokers>,
    redis: Option<Rc<Server>>,
    load: Rc<Load>,
}

impl Process {
    pub(crate) fn id(&self) -> usize {
        self.0.id
    }

    /// Runs a statement, and returns the first cell of its result if that is a number.
    pub(crate) async fn sql(&self, sql: &str) -> Option<i64> {
        self.send(sql).await?.first()?.first()?.as_ref()?.parse().ok()
    }

    /// Sends an HTTP call to the stub for external APIs. Returns whether a response arrived.
    pub(crate) async fn call(&self, path: &str) -> bool {
        self.send(path).await.is_some()
    }

    pub(crate) async fn try_advisory_lock(&self) -> bool {
        self.send("select pg_try_advisory_lock(1)").await == Some(vec![ti_vec![Some("true".into())]])
    }

    pub(crate) async fn lock(&self) {
        self.send(LOCK).await;
    }

    pub(crate) async fn unlock(&self) {
        self.send(UNLOCK).await;
    }

    pub(crate) async fn sqs(&self, operation: &str, request: Json) -> Json {
        let response = call_sqs(&self.0.brokers, &self.0.reporter, operation, &request).await;
        self.run().await;
        response
    }

    /// Runs a Redis command, and returns the last line of the reply, such as `+OK` or a value.
    pub(crate) async fn redis(&self, command: &str) -> String {
        let reply = call_redis(self.0.redis.as_ref().unwrap(), &self.0.reporter, command).await;
        self.run().await;
        reply.unwrap()
    }

    pub(crate) fn exit(&self) {
        self.0.killed.cancel();
    }

    pub(crate) async fn sleep(&self, milliseconds: u64) {
        tokio::time::sleep(Duration::from_millis(milliseconds)).await;
        self.run().await;
    }

    pub(crate) async fn every(&self, milliseconds: u64, round: impl AsyncFn(Self)) {
        loop {
            round(self.clone()).await;
            self.sleep(milliseconds).await;
        }
    }

    /// Starts a thread that does some work after a pause.
    pub(crate) fn later(&self, milliseconds: u64, work: impl AsyncFnOnce(Self) + 'static) {
        let process = self.clone();
        self.spawn(async move {
            process.sleep(milliseconds).await;
            work(process).await;
        });
    }

    /// Spawns a simulated thread. The process counts as busy at once, before the task is first polled.
    fn spawn<T: 'static>(
        &self,
        work: impl Future<Output = T> + 'static,
    ) -> tokio::task::JoinHandle<Option<T>> {
        self.0.runnable.update(|count| count + 1);
        let process = self.clone();
        tokio::task::spawn_local(self.0.killed.clone().run_until_cancelled_owned(async move {
            process.run().await;
            process.0.runnable.update(|count| count - 1);
            work.await
        }))
    }

    /// Simulates a thread that waits for a CPU and then runs, which the scheduler sees as activity.
    async fn run(&self) {
        self.0.runnable.update(|count| count + 1);
        self.0.load.wait().await;
        self.0.runnable.update(|count| count - 1);
        self.0.progress.update(|count| count + 1);
    }

    async fn send(&self, text: &str) -> Option<Vec<Row>> {
        let rows = self.open(text, Stage::Held).await.await.ok();
        self.run().await;
        rows
    }

    async fn open(&self, text: &str, stage: Stage) -> oneshot::Receiver<Vec<Row>> {
        let Start { process, reporter, memory, calls, .. } = &*self.0;
        let (id, (answer, answered)) = (reporter.new_channel(), oneshot::channel());
        let exchange = Exchange {
            id,
            process: *process,
            text: text.into(),
            stage,
            outcome: Outcome::default(),
            answer: Some(answer),
            memory: Rc::clone(memory),
            calls: Rc::clone(calls),
            reporter: reporter.clone(),
        };
        reporter.send(Event::Opened(id, Rc::new(RefCell::new(exchange)))).await;
        answered
    }
}

pub(super) struct Scripted {
    system: System,
    memory: Rc<Memory>,
    ports: TiVec<ProcessId, Ports>,
    calls: CallLog,
    brokers: Rc<Brokers>,
    running: TiVec<ProcessId, Option<Process>>,
    starts: usize,
    log: Log,
}

impl Scripted {
    pub(super) fn new(system: System, memory: Rc<Memory>, links: &Links) -> Self {
        let (ports, calls, running) =
            (links.ports.clone(), Rc::clone(&links.calls), ti_vec![None; links.ports.len()]);
        let brokers = Rc::clone(&links.brokers);
        Self { system, memory, ports, calls, brokers, running, starts: 0, log: Log::default() }
    }
}

#[async_trait(?Send)]
impl Processes for Scripted {
    fn spawn(&mut self, process: ProcessId, launch: &Launch) -> io::Result<()> {
        self.starts += 1;
        let started = Process(Rc::new(Start {
            process,
            id: 1_000_000 + self.starts,
            reporter: self.ports[process].reporter(),
            killed: CancellationToken::new(),
            runnable: Cell::new(0),
            progress: Cell::new(0),
            memory: Rc::clone(&self.memory),
            calls: Rc::clone(&self.calls),
            brokers: Rc::clone(&self.brokers),
            redis: self.system.redis.clone(),
            load: Rc::clone(&self.system.load),
        }));
        let (main, own) = (self.system.programs.get(&launch.command.text).cloned(), started.clone());
        started.spawn(async move {
            drop(own.open("", Stage::Idle).await);
            if let Some(main) = main {
                main(own).await;
            }
        });
        self.running[process] = Some(started);
        Ok(())
    }

    async fn kill(&mut self, process: ProcessId) {
        self.running[process].take().inspect(|running| running.0.killed.cancel());
        self.memory.leader.update(|leader| leader.filter(|leader| *leader != process));
        self.memory.lock.end_process(process);
    }

    async fn close(&mut self) {
        for running in self.running.drain(..).flatten() {
            running.0.killed.cancel();
        }
        if let Some(redis) = self.redis() {
            redis.stop().await;
        }
    }

    fn exit(&self, process: ProcessId) -> Option<ExitStatus> {
        self.running[process].as_ref()?.0.killed.is_cancelled().then(ExitStatus::default)
    }

    fn activity(&mut self, process: ProcessId) -> Option<Activity> {
        let start = &self.running[process].as_ref()?.0;
        Some(Activity { is_asleep: start.runnable.get() == 0, progress: start.progress.get() })
    }

    async fn accepts(&mut self, process: ProcessId) -> bool {
        self.activity(process).is_some_and(|activity| activity.progress > 0)
    }

    fn serves_its_port(&self, _: ProcessId) -> bool {
        true
    }

    /// Runs the handler of the request's path. `Location` always names a login page, to test redirects.
    fn send(&self, process: ProcessId, request: Outgoing) -> Sending {
        let running = self.running[process].clone().unwrap();
        let handled = running.spawn(self.system.programs[request.uri().path()](running.clone()));
        Box::pin(async move {
            let status =
                handled.await.unwrap().ok_or_else(|| SendError::Other("the connection closed".into()))?;
            let headers =
                [(LOCATION, HeaderValue::from_static("/accounts/login/?next=/"))].into_iter().collect();
            Ok(Response { status, headers, body: Default::default() })
        })
    }

    fn log(&self, _: ProcessId) -> &Log {
        &self.log
    }

    fn addresses(&self, _: ProcessId) -> Addresses {
        Addresses::default()
    }

    fn redis(&self) -> Option<&Server> {
        self.system.redis.as_deref()
    }
}
