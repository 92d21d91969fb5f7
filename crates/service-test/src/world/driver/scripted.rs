//! A fake system for the scheduler's tests: processes are async functions, and the database is in memory.
//!
//! Waits take no real time under tokio's paused clock, and a seed adds the delays of a busy machine. Each
//! statement autocommits, and only an advisory lock can block. SQS and Redis use the real transports.

mod channel;
mod database;
mod lock;
mod process;

use std::cell::Cell;
use std::collections::BTreeMap;
use std::pin::Pin;
use std::rc::Rc;
use std::time::Duration;

pub(crate) use process::Process;

use super::slot::free_port;
use super::{Driver, Guard, Links};
use crate::file::cast::Cast;
use crate::step::hash;
use crate::transport::redis::Server;

type Program = Rc<dyn Fn(Process) -> Pin<Box<dyn Future<Output = u16>>>>;

#[derive(Default)]
pub(crate) struct System {
    /// The async functions that act as programs, keyed by command or by request path.
    programs: BTreeMap<String, Program>,
    load: Rc<Load>,
    redis: Option<Rc<Server>>,
}

/// Simulated CPU contention, which delays the fake processes and the fake database.
#[derive(Default)]
struct Load {
    /// The state of the random generator for delays. `None` simulates an idle machine.
    seed: Cell<Option<u64>>,
}

impl Load {
    /// Draws a random delay: mostly short, but sometimes longer than a poll interval or a scheduler wait.
    fn delay(&self) -> Duration {
        self.seed.set(self.seed.get().map(hash));
        let Some(drawn) = self.seed.get() else { return Duration::ZERO };
        let longest = match drawn % 100 {
            0 => 700,
            1..10 => 80,
            10..40 => 4,
            _ => 1,
        };
        Duration::from_millis(drawn / 100 % longest)
    }

    async fn wait(&self) {
        let delay = self.delay();
        if !delay.is_zero() {
            tokio::time::sleep(delay).await;
        }
    }
}

impl System {
    /// Registers the handler for HTTP requests to `path`. `handle` returns the status code.
    pub(crate) fn route(
        mut self,
        path: &str,
        handle: impl AsyncFn(Process) -> u16 + Clone + 'static,
    ) -> Self {
        let program = move |process| {
            let handle = handle.clone();
            Box::pin(async move { handle(process).await }) as Pin<Box<dyn Future<Output = u16>>>
        };
        self.programs.insert(path.into(), Rc::new(program));
        self
    }

    /// Registers the main function that a process runs when it is started with the command `name`.
    pub(crate) fn command(self, name: &str, main: impl AsyncFn(Process) + Clone + 'static) -> Self {
        self.route(name, async move |process| {
            main(process).await;
            0
        })
    }

    /// Registers a command that runs `round` in a loop, with a pause of 50 ms between iterations.
    pub(crate) fn poller(self, name: &str, round: impl AsyncFn(Process) + Clone + 'static) -> Self {
        self.command(name, async move |process: Process| process.every(50, &round).await)
    }

    pub(crate) fn under_load(self, seed: u64) -> Self {
        self.load.seed.set(Some(seed));
        self
    }

    pub(crate) async fn start_redis(&mut self) {
        let server =
            Server::start(free_port().unwrap(), uuid::Uuid::new_v4().to_string(), ".".as_ref()).await;
        self.redis = Some(Rc::new(server.unwrap()));
    }

    pub(crate) fn driver(self, cast: &Cast, links: &Links) -> Driver {
        let memory = Rc::new(database::Memory::new());
        Driver {
            store: Box::new(database::Database { memory: Rc::clone(&memory), load: Rc::clone(&self.load) }),
            processes: Box::new(process::Scripted::new(self, memory, links)),
            guard: Rc::new(Guard::without_servers(cast)),
            server: "a database in memory".into(),
            passwords: Vec::new(),
        }
    }
}
