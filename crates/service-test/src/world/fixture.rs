//! A scripted world for the unit tests of the scheduler's parts.

use std::path::Path;

use tokio_util::sync::CancellationToken;

use super::driver::Links;
use super::driver::scripted::{Process, System};
use super::{World, start_brokers};
use crate::Options;
use crate::file::TestFile;
use crate::file::cast::Cast;
use crate::step::ids::{ActorId, ProcessId};
use crate::step::times;

pub(crate) const ANN: ActorId = ActorId::FIRST;
pub(crate) const BOB: ActorId = ActorId::new(1);
/// The actor id of the first worker.
pub(crate) const WORKER: ActorId = ActorId::new(4);
pub(crate) const WORKER_PROCESS: ProcessId = ProcessId::new(2);

/// A test file in which two sessions, Ann and Bob, each send one request to a process of their own.
const FILE: &str = "
    [setup]
    sql = 'create table job (id bigint primary key, due bigint)'
    [service]
    command = 'service'
    [[session]]
    copies = 2
    [[session.request]]
    path = '/'
";
pub(crate) const WITH_WORKER: &str = "[[worker]]\nname = 'payer'\ncommand = 'worker'\n";

/// A fake system in which a request queues a job due in `delay` seconds, and a worker polls for it.
pub(crate) fn job_queue(delay: u64) -> System {
    let system = System::default().route("/", async move |process: Process| {
        process.sql(&format!("insert or ignore into job values (1, now() + {delay})")).await;
        202
    });
    system.poller("worker", async |process: Process| {
        if process.sql("select id from job where due <= now()").await.is_some() {
            process.sql("delete from job").await;
        }
    })
}

/// Sets up a fake system and runs `test` on it in virtual time. `tables` is TOML to append to the test file.
pub(crate) fn with_world(tables: &str, system: System, test: impl AsyncFnOnce(&mut World)) {
    let file = TestFile::parse(&format!("{FILE}{tables}"), Path::new("."), |_| Err(String::new())).unwrap().0;
    in_virtual_time(async {
        let (cast, options) = (Cast::of(&file), Options::new(String::new(), CancellationToken::new()));
        let links = Links::new(&cast, start_brokers(&file));
        let driver = system.driver(&cast, &links);
        let mut world = World::new(file, &options, links, driver);
        world.set_up().await.unwrap();
        test(&mut world).await;
    });
}

pub(crate) fn in_virtual_time<T>(work: impl Future<Output = T>) -> T {
    times::STOPPED_CLOCK.set(Some(times::now()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().start_paused(true).build();
    tokio::task::LocalSet::new().block_on(&runtime.unwrap(), Box::pin(work))
}
