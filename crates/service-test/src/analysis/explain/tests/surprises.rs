//! The short report keeps each surprising result, names whose write a step met, and keeps the order of the steps.

use super::*;
use crate::analysis::explain::summarize;
use crate::step::commands::{Command, Key, KeyChange, Lifetime, Reach};

/// The lines of the report, each as "actor: text → outcome".
fn trace(run: &Run) -> Vec<String> {
    let summary = summarize(&run.evidence(), None, &|_| ());
    let mut lines = Vec::new();
    for line in &summary.lines {
        let outcome = line.outcome.as_ref().map(|outcome| format!(" → {outcome}")).unwrap_or_default();
        lines.push(format!("{}: {}{outcome}", summary.lanes[line.lane], line.text));
    }
    lines
}

#[track_caller]
fn assert_shows(run: &Run, line: &str) {
    let lines = trace(run);
    assert!(lines.iter().any(|shown| shown == line), "{lines:#?}");
}

impl Run {
    fn noise(&mut self, actor: ActorId) {
        for _ in 0..20 {
            self.read(actor, "select id from product", "id", &["1"]);
        }
    }

    fn redis(&mut self, actor: ActorId, text: &str, reply: &str) {
        let key = Key { database: 0, name: "seat".into() };
        let change = KeyChange { key: key.clone(), lifetime: Lifetime::Unlimited };
        let command = Command {
            name: text[..3].to_owned(),
            text: text.to_owned(),
            connection: Some(actor.get().into()),
            keys: vec![key],
            reach: Reach::NamedKeys,
            may_write: !text.starts_with("GET"),
            values: Vec::new(),
            reply: Some(reply.to_owned()),
            changes: if reply == "OK" { vec![change] } else { Vec::new() },
        };
        self.push(actor, StepBody::Command(Box::new(command)));
    }
}

#[test]
fn refusals_stay_in_a_long_trace_with_their_results() {
    let mut run = Run::of_clients("");
    run.noise(ANN);
    run.read(ANN, "delete from hold", "", &[]);
    run.read(ANN, "select pg_advisory_unlock(7)", "unlocked", &["false"]);
    run.push(ANN, StepBody::Call(Http { error_answer: Some("409 {}".into()), ..http("/void") }));
    run.redis(ANN, "DEL seat", "0");
    run.noise(ANN);
    assert_eq!(
        trace(&run)[2..],
        [
            "ann: … 20 statements",
            "ann: delete from hold → 0 rows",
            "ann: select pg_advisory_unlock(7) → unlocked = false",
            "ann: calls POST /void → 409 {}",
            "ann: DEL seat → 0",
            "ann: … 20 statements",
        ]
    );
}

#[test]
fn fold_counts_the_repeats_of_a_refusal() {
    let mut run = Run::of_clients("");
    for _ in 0..20 {
        run.read(ANN, "delete from hold", "", &[]);
    }
    assert_eq!(
        trace(&run)[2..],
        ["ann: delete from hold → 0 rows", "ann: … 19 statements, 19 of them refused or without effect"]
    );
}

#[test]
fn further_tries_of_one_job_take_one_line() {
    let mut run = Run::new(&[ActorKind::Worker], "");
    for (id, tries) in [(1, 25), (2, 3)] {
        for _ in 0..tries {
            run.read(ANN, &format!("select paid from orders where id = {id}"), "paid", &["false"]);
            run.attempts[ANN] += 1;
        }
    }
    assert_eq!(
        trace(&run),
        [
            "ann: select paid from orders where id = 1 → paid = false",
            "ann: … the same job and results, 24 more times",
            "ann: select paid from orders where id = 2 → paid = false",
            "ann: … the same job and results, 2 more times",
        ]
    );
}

#[test]
fn line_names_the_actor_whose_row_key_or_lock_it_met() {
    let mut run = Run::of_clients("");
    let writer = run.save(ANN, "insert into inbox values (1)", change(&table("inbox", &["id"]), "", "1"));
    run.read(ANN, "select pg_try_advisory_lock(7)", "got", &["true"]);
    run.redis(ANN, "SET seat ann NX", "OK");
    run.redis(ANN, "GET seat", "ann");
    let reader = run.read(BOB, "insert into inbox values (1)", "", &[]);
    run.read(BOB, "select pg_try_advisory_lock(7)", "got", &["false"]);
    run.redis(BOB, "SET seat bob NX", "nil");
    run.redis(BOB, "GET seat", "ann");
    run.meetings = vec![Meeting { reader, writer, is_selected: true }];
    assert_shows(&run, "ann: GET seat → ann");
    assert_shows(&run, "bob: insert into inbox values (1) → 0 rows, after ann's insert");
    assert_shows(&run, "bob: select pg_try_advisory_lock(7) → got = false, after ann's lock");
    assert_shows(&run, "bob: SET seat bob NX → nil, after ann's SET");
    assert_shows(&run, "bob: GET seat → ann, after ann's SET");

    run.meetings[0].is_selected = false;
    assert_shows(&run, "bob: insert into inbox values (1) → 0 rows, after ann's insert in this table");
}

#[test]
fn fold_has_several_steps_and_none_that_follows_the_next_line() {
    let mut run = Run::of_clients("");
    run.noise(ANN);
    run.call(BOB, "/mail");
    run.read(ANN, "select id from customer", "id", &["4"]);
    assert_eq!(
        trace(&run)[2..],
        ["ann: … 20 statements", "bob: calls POST /mail", "ann: select id from customer → id = 4"]
    );
}

#[test]
fn paused_actor_that_wrote_nothing_has_lost_no_lease() {
    let orders = table("orders", &["id", "status", "created_at"]);
    let mut run = Run::of_clients("`status` is paid, expected void");
    run.fault(ANN, Fault::Expire(vec![change(&orders, "1 new t1", "1 new t0")]));
    run.save(BOB, "update orders set status = 'void'", change(&orders, "1 new t0", "1 void t0"));
    run.save(ANN, "update orders set status = 'paid'", change(&orders, "1 void t0", "1 paid t0"));
    let causes = run.causes();
    assert_eq!(
        causes[0].cause.sentence,
        "The fault expire paused ann. Without that fault, the run ends well."
    );
    assert_eq!(causes[0].cause.kind, None);
    assert_shows(&run, "ann: expire: it is paused while time passes");
}

#[test]
fn call_that_got_an_error_is_not_said_to_have_taken_effect() {
    let call = || StepBody::Call(Http { error_answer: Some("409 {}".into()), ..http("/void") });
    let mut run = Run::of_clients("`(select count(*) from interleave.calls)` is 2, expected 1");
    run.push(ANN, call());
    run.end_serial_run();
    run.push(ANN, call());
    run.fault(ANN, Fault::LostResponse(Reply::Missing(String::new())));
    run.push(ANN, call());
    assert_eq!(
        run.causes()[0].cause.sentence,
        "ann's response was lost after its call `POST /void` was sent, and the retry repeated it."
    );
}
