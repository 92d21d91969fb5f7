//! Tests that `holds` needs a run that could have broken the invariant, and that `broken` needs one that can happen.

use sql_check::Verdict::{Broken, Holds};

use super::Case;
use crate::report::doubt::Reason;
use crate::world::driver::scripted::{Process, System};

const ORDERS: &str = "create table orders (id bigint, state text); create table charge (id bigint);
    create table price (amount bigint); insert into price values (2);
    create table refund (id bigint); insert into refund values (7);";
const CHARGED_ONCE: &str = "select count(*) <= 1 from interleave.calls";
const NO_TIMER: &str = "No timer changed the result within 60 s after a run.";

/// A request stores an order. Every 30 s, a timer in each process does `charge` for each new order.
fn slow_timer(invariant: &str, charge: impl AsyncFn(Process) + Clone + 'static) -> Case {
    let system = System::default().route("/", async |process: Process| {
        process.sql("select amount from price").await;
        process.sql("insert into orders values (1, 'new')").await;
        201
    });
    let system = system.command("service", async move |process: Process| {
        loop {
            process.sleep(30_000).await;
            if process.sql("select id from orders where state = 'new'").await.is_some() {
                charge(process.clone()).await;
                process.sql("update orders set state = 'charged'").await;
            }
        }
    });
    Case::new(ORDERS, invariant, system).clients(2)
}

fn changed_only_by_timer(source: &str) -> Reason {
    Reason::ChangedOnlyByTimer { source: source.into(), invariant: "the rule".into() }
}

#[test]
fn a_call_that_only_a_slow_timer_makes_is_undecided() {
    let case = slow_timer(CHARGED_ONCE, async |process: Process| _ = process.call("/charges").await);
    assert_eq!(case.undecided(), changed_only_by_timer("interleave.calls"));
}

#[test]
fn a_table_that_only_a_slow_timer_changes_is_undecided() {
    let invariant = "select (select count(*) from charge) <= (select count(*) from orders)";
    let case = slow_timer(invariant, async |process: Process| {
        _ = process.sql("insert into charge values (1)").await
    });
    assert_eq!(case.undecided(), changed_only_by_timer("charge"));

    let discount = async |process: Process| _ = process.sql("update price set amount = amount - 1").await;
    let case = slow_timer("select amount > 0 from price", discount);
    assert_eq!(case.undecided(), changed_only_by_timer("price"));
}

#[test]
fn a_row_from_the_setup_does_not_hide_a_table_that_only_a_slow_timer_changes() {
    let refund = async |process: Process| _ = process.sql("insert into refund values (1)").await;
    let case = slow_timer("select count(*) <= 1 from refund join orders using (id)", refund);
    assert_eq!(case.undecided(), changed_only_by_timer("refund"));
}

#[test]
fn an_invariant_that_no_timer_touches_holds_and_names_the_wait() {
    let outcome = slow_timer(CHARGED_ONCE, async |_| ()).assert(Holds);
    let caveat = "No run changed interleave.calls, which the invariant \"the rule\" reads. No timer changed it within 60 s.";
    assert_eq!(outcome.caveats, [caveat]);
    assert!(outcome.seconds >= 60);
}

#[test]
fn a_table_that_requests_read_and_only_a_slow_timer_changes_is_undecided() {
    let discount = async |process: Process| _ = process.sql("update price set amount = amount - 1").await;
    let case = slow_timer("select (select count(*) from orders) = amount from price", discount);
    assert_eq!(case.undecided(), changed_only_by_timer("price"));
}

#[test]
fn a_slow_timer_that_changes_what_the_runs_change_too_is_undecided() {
    let order_again = async |process: Process| _ = process.sql("insert into orders values (1, 'new')").await;
    let case = slow_timer("select count(*) = 2 from orders", order_again);
    assert_eq!(case.undecided(), Reason::ChangedAfterRun { source: "orders".into() });
}

#[test]
fn without_an_invariant_a_slow_timer_that_changes_any_table_is_undecided() {
    let mut case = slow_timer("", async |_| ());
    case.tables = format!("[setup]\nsql = {ORDERS:?}\n");
    assert_eq!(case.clients(2).undecided(), Reason::ChangedAfterRun { source: "orders".into() });
}

/// Each request stores an order, and no timer runs.
fn without_timer() -> Case {
    let system = System::default().route("/", async |process: Process| {
        process.sql("insert into orders values (1, 'new')").await;
        201
    });
    Case::new(ORDERS, "select count(*) = 2 from orders", system).clients(2)
}

#[test]
fn holds_names_its_wait_for_slow_timers() {
    let outcome = without_timer().assert(Holds);
    assert_eq!(outcome.caveats, [NO_TIMER]);
    assert!(outcome.seconds >= 60, "{outcome:#?}");
}

#[test]
fn settle_ms_shortens_the_wait_for_slow_timers() {
    let outcome = without_timer().key("settle_ms = 2000").assert(Holds);
    assert!(outcome.caveats.is_empty() && outcome.seconds < 30, "{outcome:#?}");
}

/// A clerk asks the provider for a refund and books it. The provider's webhook books it too, unless it is booked.
/// With `has_lock`, both hold one lock meanwhile.
fn refund(has_lock: bool, webhook_keys: &str) -> Case {
    let locked = async move |process: &Process, is_webhook: bool| {
        if has_lock {
            process.lock().await;
        }
        let is_due = if is_webhook {
            process.sql("select id from refund").await.is_none()
        } else {
            process.call("/refunds").await
        };
        if is_due {
            process.sql("insert into refund values (1)").await;
        }
        if has_lock {
            process.unlock().await;
        }
        200
    };
    let system = System::default().route("/", async move |process: Process| locked(&process, false).await);
    let system = system.route("/webhook", async move |process: Process| locked(&process, true).await);
    let mut case =
        Case::new("create table refund (id bigint)", "select count(*) = 1 from refund", system).clients(1);
    case.tables += "[[stub]]\npath = '/refunds'\njson = { id = 're_1' }\n";
    case.tables +=
        &format!("[[message]]\nname = 'refunded'\npath = '/webhook'\ndeliveries = 1\n{webhook_keys}\n");
    case
}

#[test]
fn a_webhook_waits_for_its_call_but_not_for_the_booking() {
    let outcome = refund(true, "after_call = '/refunds'").assert(Holds);
    assert_eq!(outcome.caveats, [NO_TIMER]);
    let outcome = refund(false, "after_call = '/refunds'").assert(Broken);
    let place = |text: &str| outcome.counterexample.iter().position(|step| step.contains(text)).unwrap();
    assert!(place("/refunds") < place("/webhook"), "{outcome:#?}");
    assert!(!outcome.notes.contains("after_call"), "{}", outcome.notes);
}

#[test]
fn an_order_that_follows_from_an_id_is_named_and_can_be_switched_off() {
    let outcome = refund(true, "json = { id = 're_1' }").assert(Holds);
    assert!(
        outcome.caveats[0].starts_with("The webhook POST /webhook was sent only after a call to /refunds")
    );
    refund(true, "json = { id = 're_1' }\nafter_call = false").assert(Broken);
}

#[test]
fn a_counterexample_with_a_webhook_before_a_call_names_the_key() {
    let notes = refund(true, "json = { type = 'refunded' }").assert(Broken).notes;
    assert!(notes.contains("add after_call = \"/refunds\" to its [[message]]"), "{notes}");
}

#[test]
fn a_webhook_whose_call_never_comes_is_undecided() {
    let outcome = refund(false, "after_call = '/refund'").undecided();
    assert!(outcome.to_string().contains("no run called /refund,"), "{outcome}");
}
