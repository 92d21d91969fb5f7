//! Locks and queues in a real Redis, under scripted processes.

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{COUNTER, add};
use crate::world::driver::scripted::{Process, System};

/// Two requests read and write a counter under a lock with a time to live.
fn locked_counter(invariant: &str) -> Case {
    let system = System::default().route("/", async |process: Process| {
        while process.redis("SET lock taken NX EX 30").await != "+OK" {
            process.sleep(10).await;
        }
        add(&process, false).await;
        process.redis("DEL lock").await;
        200
    });
    Case::new(COUNTER, invariant, system).clients(2).key("assume = ['no-timeouts']").with_redis()
}

#[test]
#[ignore = "needs Redis: ./dev test more"]
fn a_lock_in_redis_holds_until_it_expires() {
    locked_counter("select n = 2 from counter").assert(Holds);
    locked_counter("select n = 2 from counter").fault("expire").assert(Broken);
}

#[test]
#[ignore = "needs Redis: ./dev test more"]
fn the_lock_of_a_crashed_process_runs_out() {
    locked_counter("select n >= 2 from counter").fault("crash").key("preemptions = 1").assert(Holds);
}

#[test]
#[ignore = "needs Redis: ./dev test more"]
fn a_blocking_pop_begins_a_job() {
    let queue = |is_fixed| {
        let system = System::default().route("/", async |process: Process| {
            process.redis("LPUSH jobs add").await;
            202
        });
        let system = system.command("worker", async move |process: Process| {
            while process.redis("BRPOP jobs 0").await == "add" {
                add(&process, is_fixed).await;
            }
        });
        Case::new(COUNTER, "select n = 2 from counter", system).clients(2).workers(2).with_redis()
    };
    queue(false).assert(Broken);
    queue(true).assert(Holds);
}
