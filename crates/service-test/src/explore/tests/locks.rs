//! Tests searches in which statements wait for a lock.

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use super::systems::{ADD, COUNTER, add};
use crate::world::driver::scripted::{Process, System};

/// Two requests read a counter and write it under a lock. The bug reads before it locks.
fn locked_counter(invariant: &str, is_fixed: bool) -> Case {
    let system = System::default().route("/", async move |process: Process| {
        let early = process.sql("select n from counter").await.unwrap();
        process.lock().await;
        if is_fixed {
            add(&process, false).await;
        } else {
            process.sql(&format!("update counter set n = {}", early + 1)).await;
        }
        process.unlock().await;
        200
    });
    Case::new(COUNTER, invariant, system).clients(2)
}

#[test]
fn a_lock_protects_only_the_reads_under_it() {
    locked_counter("select n = 2 from counter", true).assert(Holds);
    locked_counter("select n = 2 from counter", false).assert(Broken);
}

#[test]
fn a_crash_of_the_holder_wakes_the_waiter() {
    locked_counter("select n >= 2 from counter", true).fault("crash").assert(Holds);
    locked_counter("select n = 2 from counter", true).fault("crash").assert(Broken);
}

#[test]
fn a_counterexample_shows_its_lock_wait() {
    // The counter is odd only while a request holds the lock.
    let system = System::default().route("/", async |process: Process| {
        let seen = process.sql("select n from counter").await.unwrap();
        process.lock().await;
        process.sql(ADD).await;
        process.sql(ADD).await;
        process.unlock().await;
        if seen % 2 == 0 { 200 } else { 500 }
    });
    assert!(Case::new(COUNTER, "select n = 4 from counter", system).clients(2).assert(Broken).has_lock_wait);
}
