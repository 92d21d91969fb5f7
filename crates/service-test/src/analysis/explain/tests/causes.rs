//! Each anomaly is named, with its steps and its test, and nothing is named without evidence.

use sql_check::CauseKind;

use super::*;
use crate::analysis::explain::CauseTest;
use crate::analysis::explain::Marks;

const CRASH: Fault = Fault::Crash { was_answered: false };

#[track_caller]
fn first(run: &Run, kind: CauseKind) -> Candidate {
    let causes = run.causes();
    assert_eq!(causes.first().and_then(|candidate| candidate.cause.kind), Some(kind), "{causes:#?}");
    causes[0].clone()
}

#[test]
fn lost_update_outranks_a_race_on_a_session() {
    let run = orm_checkout();
    let Candidate { cause, test } = first(&run, CauseKind::LostUpdate);
    let MissedWrite { read, write } = run.missed[3];
    assert_eq!(cause.sentence, "bob acted on `allocated = 0`, read before ann's update committed.");
    assert_eq!(test, CauseTest::Delay { step: read, until: write + 1 });
    assert!(run.causes().iter().all(|candidate| !candidate.cause.sentence.contains("hits")));
}

#[test]
fn lost_update_of_other_data_is_a_cause_only_if_its_value_reaches_the_finding() {
    let (counter, invoice) = (table("counter", &["id", "latest"]), table("invoice", &["id", "number"]));
    for (number, count) in [("2 41", 1), ("2 7", 0)] {
        let mut run = Run::of_clients("`count(distinct number)` is 1, expected 2");
        let read = run.read(BOB, "select latest from counter", "latest", &["40"]);
        let write = run.save(ANN, "update counter set latest = 41", change(&counter, "1 40", "1 41"));
        run.save(BOB, "update counter set latest = 41", change(&counter, "1 41", "1 41"));
        run.save(BOB, "insert into invoice (number) values ($1)", change(&invoice, "", number));
        run.differences = vec![difference(&invoice, &[], &[number])];
        run.missed = vec![MissedWrite { read, write }];
        assert_eq!(run.causes().len(), count);
    }
}

#[test]
fn stale_time_and_unread_column_are_no_cause() {
    let account = table("account", &["id", "balance", "plan", "seen_at"]);
    for new in ["1 5 1 t1", "1 9 1 t0"] {
        let mut run = Run::of_clients("`account` is 1, expected 2");
        let read = run.read(BOB, "select plan, seen_at from account where id = 1", "plan seen_at", &["1 t0"]);
        let write = run.save(ANN, "update account set x = 1", change(&account, "1 5 1 t0", new));
        run.call(BOB, "/mail");
        run.missed = vec![MissedWrite { read, write }];
        assert_eq!(run.causes(), []);
    }
}

#[test]
fn relative_update_and_equal_status_are_no_lost_update() {
    let item = table("item", &["id", "stock", "status"]);
    for (sql, first_row, second_row) in [
        ("update item set stock = stock - 1 where id = 1", "1 0 new", "1 -1 new"),
        ("update item set status = 'sold' where id = 1", "1 1 sold", "1 1 sold"),
    ] {
        let mut run = Run::of_clients("`(select count(*) from item)` is 2, expected 1");
        let read = run.read(BOB, "select * from item where id = 1", "id stock status", &["1 1 new"]);
        let write = run.save(ANN, sql, change(&item, "1 1 new", first_row));
        run.save(BOB, sql, change(&item, first_row, second_row));
        run.missed = vec![MissedWrite { read, write }];
        first(&run, CauseKind::CheckThenAct);
    }
}

#[test]
fn status_that_guards_the_wrong_write_is_tried_after_a_race_on_its_table() {
    let (invitation, session) = (table("invitation", &["id", "status"]), table("session", &["id", "status"]));
    let member = table("member", &["id", "person"]);
    let mut run = Run::of_clients("`(select count(*) from member)` is 3, expected 2");
    let reads = [
        run.read(BOB, "select * from session where id = 1", "id status", &["1 alone"]),
        run.read(BOB, "select * from invitation where id = 1", "id status", &["1 pending"]),
        run.read(BOB, "select count(*) from member", "count", &["1"]),
    ];
    let mut accept = |actor: ActorId, olds: [&str; 2], new_member: &str| {
        let accepted = change(&invitation, olds[0], "1 accepted");
        let guard = run.save(actor, "update invitation set status = 'accepted'", accepted);
        let insert = run.save(actor, "insert into member values ($1)", change(&member, "", new_member));
        let joined = change(&session, olds[1], "1 joined");
        [run.save(actor, "update session set status = 'joined'", joined), guard, insert]
    };
    let writes = accept(ANN, ["1 pending", "1 alone"], "2 7");
    accept(BOB, ["1 accepted", "1 joined"], "3 7");
    run.missed = missed(reads.into_iter().zip(writes));
    let tests: Vec<_> = run.causes().iter().map(|candidate| candidate.test).collect();
    let delay = |index: usize| CauseTest::Delay { step: reads[index], until: writes[index] + 1 };
    assert_eq!(tests, [delay(2), delay(1)]);
}

#[test]
fn second_insert_is_a_duplicate_or_a_unique_violation() {
    let member = table("member", &["id", "number"]);
    for kind in [CauseKind::DuplicateInsert, CauseKind::UniqueViolation] {
        let mut run = Run::of_clients("`count(*)` is 2, expected 1");
        let read = run.read(BOB, "select id from member where number = 5", "id", &[]);
        let write = run.save(ANN, "insert into member (number) values (5)", change(&member, "", "1 5"));
        let second = match kind {
            CauseKind::UniqueViolation => run.fail(BOB, "insert into member (number) values (5)", "23505"),
            _ => run.save(BOB, "insert into member (number) values (5)", change(&member, "", "2 5")),
        };
        run.missed = vec![MissedWrite { read, write }];
        let cause = first(&run, kind).cause;
        assert!(cause.sentence.contains("an empty result") && cause.marked().contains(&second), "{cause:?}");
    }
}

#[test]
fn mutual_misses_on_different_rows_are_a_write_skew() {
    let doctor = table("doctor", &["id", "on_call"]);
    let mut run = Run::of_clients("`sum(on_call)` is 0, expected >= 1");
    let reads = [ANN, BOB]
        .map(|actor| run.read(actor, "select count(*) from doctor where on_call = 1", "count", &["2"]));
    let ann = run.save(ANN, "update doctor set on_call = 0 where id = 1", change(&doctor, "1 1", "1 0"));
    let bob = run.save(BOB, "update doctor set on_call = 0 where id = 2", change(&doctor, "2 1", "2 0"));
    run.missed = missed([(reads[ANN.get()], bob), (reads[BOB.get()], ann)]);
    assert!(first(&run, CauseKind::WriteSkew).cause.sentence.starts_with("bob acted on `count = 2`"));
}

#[test]
fn reads_on_both_sides_of_a_commit_are_a_read_skew() {
    let account = table("account", &["id", "balance"]);
    let mut run = Run::of_clients("`total` is 110, expected 100");
    let read = run.read(BOB, "select * from account where id = 1", "id balance", &["1 50"]);
    let write =
        run.write(ANN, "update account set balance = 40 where id = 1", change(&account, "1 50", "1 40"));
    run.save(ANN, "update account set balance = 60 where id = 2", change(&account, "2 50", "2 60"));
    let second = run.read(BOB, "select * from account where id = 2", "id balance", &["2 60"]);
    run.missed = vec![MissedWrite { read, write }];
    assert!(first(&run, CauseKind::ReadSkew).cause.marked().contains(&second));
}

#[test]
fn locking_read_that_missed_an_insert_has_a_stale_snapshot() {
    let entry = table("entry", &["id", "amount"]);
    let mut run = Run::of_clients("`sum(amount)` is -40, expected >= 0");
    let reads =
        [ANN, BOB].map(|actor| run.read(actor, "select amount from entry for update", "amount", &["100"]));
    let ann = run.save(ANN, "insert into entry (amount) values (-70)", change(&entry, "", "2 -70"));
    let bob = run.save(BOB, "insert into entry (amount) values (-70)", change(&entry, "", "3 -70"));
    run.wait(reads[BOB.get()], ANN, ann + 1);
    run.missed = missed([(reads[ANN.get()], bob), (reads[BOB.get()], ann)]);
    assert!(first(&run, CauseKind::StaleSnapshot).cause.sentence.starts_with("bob's read"));
}

#[test]
fn deadlock_marks_its_four_statements_unless_it_was_retried() {
    let (stock, basket) = (table("stock", &["id", "n"]), table("basket", &["id", "n"]));
    let mut run = Run::of_clients("");
    let ann_lock = run.write(ANN, "update stock set n = 1", change(&stock, "1 0", "1 1"));
    run.read(BOB, "select 1 from product", "", &[]);
    let bob_lock = run.write(BOB, "update basket set n = 2", change(&basket, "1 0", "1 2"));
    let ann_wait = run.write(ANN, "update basket set n = 1", change(&basket, "1 0", "1 1"));
    let victim = run.fail(BOB, "update stock set n = 2", "40P01");
    run.wait(ann_wait, BOB, victim);
    let commit = run.commit(ANN);
    let Candidate { cause, test } = first(&run, CauseKind::Deadlock);
    assert_eq!(cause.marked(), [ann_lock, bob_lock, ann_wait, victim]);
    assert!(cause.sentence.contains("ann and bob") && cause.sentence.contains("aborted bob"), "{cause:?}");
    assert_eq!(test, CauseTest::Delay { step: bob_lock - 1, until: commit });

    run.read(BOB, "select 1 from product", "", &[]);
    run.commit(BOB);
    assert_eq!(run.causes(), []);
}

#[test]
fn serialization_failure_delays_the_whole_transaction() {
    let mut run = Run::of_clients("");
    let read = run.read(BOB, "select n from stock", "n", &["0"]);
    let write = run.save(ANN, "update stock set n = 1", change(&table("stock", &["id", "n"]), "1 0", "1 1"));
    run.fail(BOB, "update stock set n = 1", "40001");
    run.missed = vec![MissedWrite { read, write }];
    assert_eq!(
        first(&run, CauseKind::SerializationFailure).test,
        CauseTest::Delay { step: read, until: write + 1 }
    );
}

#[test]
fn older_message_overwrites_and_duplicate_is_handled_twice() {
    let plan = table("plan", &["id", "seats"]);
    let mut run = Run::new(&[ActorKind::Delivery; 2], "`seats` is 1, expected 2");
    run.lines[BOB] = LineNumber(9);
    let request = run.request(BOB);
    run.save(BOB, "update plan set seats = 2", change(&plan, "1 0", "1 2"));
    let older = run.save(ANN, "update plan set seats = 1", change(&plan, "1 2", "1 1"));
    assert_eq!(
        first(&run, CauseKind::StaleOverwrite).test,
        CauseTest::Delay { step: request, until: older + 1 }
    );

    for (found, count) in [("`seats` is 2, expected 1", 1), ("`price` is 2, expected 1", 0)] {
        let mut run = Run::new(&[ActorKind::Delivery; 2], found);
        run.save(ANN, "update plan set seats = seats + 1", change(&plan, "1 0", "1 1"));
        run.save(BOB, "update plan set seats = seats + 1", change(&plan, "1 1", "1 2"));
        let kinds: Vec<_> = run.causes().iter().map(|candidate| candidate.cause.kind).collect();
        assert_eq!(kinds, vec![Some(CauseKind::HandledTwice); count]);
    }
}

#[test]
fn retry_names_the_work_that_matters() {
    let (log, payment) = (table("log", &["id"]), table("payment", &["id"]));
    let lost = Fault::LostResponse(Reply::Missing(String::new()));
    for (actor, kind) in
        [(ActorKind::Client, CauseKind::RepeatedWork), (ActorKind::Delivery, CauseKind::HandledTwice)]
    {
        let mut run = Run::new(&[actor], "`(select count(*) from payment)` is 2, expected 1");
        for id in ["1", "2"] {
            run.save(ANN, "insert into log default values", change(&log, "", id));
            run.save(ANN, "insert into payment default values", change(&payment, "", id));
            if id == "1" {
                run.fault(ANN, lost.clone());
            }
        }
        let Candidate { cause, test } = first(&run, kind);
        assert!(
            cause.sentence.contains("insert into `payment`") && test == CauseTest::WithoutFault,
            "{cause:?}"
        );
    }
    let mut run = Run::new(&[ActorKind::Client], "");
    run.push(ANN, StepBody::Fault(Fault::LostCall(http("/charges"))));
    run.call(ANN, "/charges");
    assert!(first(&run, CauseKind::RepeatedWork).cause.sentence.contains("`POST /charges` took effect"));
}

#[test]
fn crash_names_the_effect_that_never_followed() {
    let (outbox, ledger) = (table("outbox", &["id", "status"]), table("ledger", &["id"]));
    for (actor, is_call, kind) in [
        (ActorKind::Worker, true, CauseKind::AcknowledgedBeforeWork),
        (ActorKind::Client, true, CauseKind::EventLost),
        (ActorKind::Client, false, CauseKind::CrashBetweenCommits),
    ] {
        let mut run = Run::new(&[actor], "");
        let mark = |run: &mut Run| {
            run.save(ANN, "update outbox set status = 'sent'", change(&outbox, "1 new", "1 sent"))
        };
        mark(&mut run);
        if is_call {
            run.call(ANN, "/events")
        } else {
            run.save(ANN, "insert into ledger default values", change(&ledger, "", "1"))
        };
        run.end_serial_run();
        let write = mark(&mut run);
        let crash = run.fault(ANN, CRASH);
        let cause = first(&run, kind).cause;
        assert_eq!(cause.marked(), [write, write + 1, crash]);
        assert!(cause.sentence.contains(if is_call { "/events" } else { "ledger" }), "{cause:?}");
    }
}

#[test]
fn crash_before_any_effect_is_named_without_an_anomaly() {
    let mut run = Run::new(&[ActorKind::Client], "");
    run.call(ANN, "/events");
    run.end_serial_run();
    run.write(ANN, "insert into ledger default values", change(&table("ledger", &["id"]), "", "1"));
    let crash = run.fault(ANN, CRASH);
    let Candidate { cause, test } = run.causes().remove(0);
    assert_eq!((cause.kind, cause.marked(), test), (None, vec![crash], CauseTest::WithoutFault));
}

#[test]
fn expired_lease_lets_two_workers_call() {
    let job = table("job", &["id", "owner"]);
    let mut run =
        Run::new(&[ActorKind::Worker; 2], "`(select count(*) from interleave.calls)` is 2, expected 1");
    run.save(ANN, "update job set owner = 1", change(&job, "1 NULL", "1 1"));
    run.call(ANN, "/mail");
    run.end_serial_run();
    run.save(ANN, "update job set owner = 1", change(&job, "1 NULL", "1 1"));
    run.fault(ANN, Fault::Expire(vec![change(&job, "1 1", "1 1")]));
    run.save(BOB, "update job set owner = 2", change(&job, "1 1", "1 2"));
    let calls = [run.call(BOB, "/mail"), run.call(ANN, "/mail")];
    let cause = first(&run, CauseKind::LeaseLost).cause;
    assert!(calls.iter().all(|call| cause.marked().contains(call)), "{cause:?}");
}

#[test]
fn job_that_commits_first_is_queued_before_the_commit() {
    let (job, order) = (table("job", &["id"]), table("orders", &["id"]));
    let mut run = Run::new(&[ActorKind::Client, ActorKind::Worker], "");
    let enqueue = run.save(ANN, "insert into job default values", change(&job, "", "4"));
    let write = run.write(ANN, "insert into orders default values", change(&order, "", "1"));
    run.save(BOB, "delete from job returning id", change(&job, "4", ""));
    let read = run.read(BOB, "select id from orders where id = 1", "id", &[]);
    run.commit(ANN);
    run.missed = vec![MissedWrite { read, write }];
    assert!(first(&run, CauseKind::QueuedBeforeCommit).cause.marked().contains(&enqueue));
}

#[test]
fn cursor_skips_a_lower_id() {
    let mut run = Run::new(&[ActorKind::Client, ActorKind::Worker], "");
    let write = run.write(ANN, "insert into event default values", change(&table("event", &["id"]), "", "1"));
    let read = run.read(BOB, "select id from event where id > 0", "id", &["2"]);
    run.commit(ANN);
    run.missed = vec![MissedWrite { read, write }];
    assert!(first(&run, CauseKind::CursorSkipped).cause.sentence.contains("`id = 2`"));
}

#[test]
fn every_named_recipe_exists() {
    let recipes = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../../app/recipes");
    for recipe in crate::analysis::explain::FIXES.iter().filter_map(|(_, fix)| fix.recipe) {
        assert!(recipes.join(recipe).join("queries.sql").is_file(), "{recipe}");
    }
}

#[test]
fn kind_is_optional_in_json() {
    let old: sql_check::Cause = serde_json::from_str(r#"{"sentence": "", "steps": []}"#).unwrap();
    assert_eq!(old.kind, None);
    assert_eq!(serde_json::json!(old.with_kind(CauseKind::LostUpdate))["kind"], "lost-update");
}
