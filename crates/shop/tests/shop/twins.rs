//! Checks that the scenes' listings are safe to copy. Each fix holds as a script, breaks without any one of its guards,
//! and its listing shows those guards. Each script with the bug breaks as its scene does.

use std::time::Duration;

use model::shop::Listing;
use model::shop::scenes::SceneSpec;
use sql_check::{CauseKind, Database, Options, Report, Script, Verdict, examples};
use test_support::POSTGRES;

/// A part without which a fix breaks.
struct Guard {
    /// The texts that the listing must have, in this order.
    shown: &'static [&'static str],
    /// The replacements that take the guard out of the script, each made once.
    removal: &'static [(&'static str, &'static str)],
}

const NO_TRANSACTION: &[(&str, &str)] = &[("begin;", ""), ("commit;", "")];
const NO_TRANSACTION_OR_ROLLBACK: &[(&str, &str)] = &[("begin;", ""), ("commit;", ""), ("rollback;", "")];
const NEVER_ROLL_BACK: &[(&str, &str)] = &[(":ROW_COUNT = 0", "1 = 0")];
const NEVER_SKIP: &[(&str, &str)] = &[(":ROW_COUNT = 1", "1 = 1")];

const SOLD_OUT: Guard =
    Guard { shown: &["if amount < 1", "update stock set amount"], removal: &[(":amount > 0", "1 = 1")] };
const ROLLBACK: Guard =
    Guard { shown: &["begin", "if 0 rows: roll back", "insert into orders"], removal: NEVER_ROLL_BACK };
const NEW_VERSION: Guard =
    Guard { shown: &["version = version + 1"], removal: &[("version = version + 1", "version = version")] };
const INBOX: Guard = Guard {
    shown: &["insert into inbox", "on conflict (id) do nothing", "if 0 rows: skip"],
    removal: NEVER_SKIP,
};

const LOST_UPDATE: &[Guard] = &[
    SOLD_OUT,
    NEW_VERSION,
    ROLLBACK,
    Guard { shown: &["select amount, version", "and version ="], removal: &[("and version = :version", "")] },
    Guard { shown: &["begin", "update stock", "insert into orders", "commit"], removal: NO_TRANSACTION },
];
const ROW_LOCK: &[Guard] = &[
    SOLD_OUT,
    Guard { shown: &["select amount", "for update"], removal: &[("for update", "")] },
    Guard {
        shown: &["begin", "select amount"],
        removal: &[("begin;", ""), ("update stock", "begin;\nupdate stock")],
    },
    Guard { shown: &["begin", "insert into orders", "commit"], removal: NO_TRANSACTION_OR_ROLLBACK },
];
const FENCING: &[Guard] = &[
    SOLD_OUT,
    ROLLBACK,
    Guard {
        shown: &["take the lease", "higher token", "release the lease"],
        removal: &[("token + 1", "1"), ("fence < :token", "fence <= :token")],
    },
    Guard {
        shown: &["set fence =", "and fence <", "if 0 rows", "begin"],
        removal: &[("and fence < :token", "")],
    },
    Guard {
        shown: &["set fence =", "returning amount"],
        removal: &[
            ("returning amount \\gset", ";"),
            ("update stock set fence", "select amount from stock \\gset\nupdate stock set fence"),
        ],
    },
    Guard { shown: &["set amount =", "and fence ="], removal: &[("and fence = :token", "")] },
    Guard {
        shown: &["begin", "set amount =", "insert into orders", "commit"],
        removal: NO_TRANSACTION_OR_ROLLBACK,
    },
];
const COMPENSATION: &[Guard] = &[
    INBOX,
    NEW_VERSION,
    Guard { shown: &["amount = amount + 1"], removal: &[("amount = amount + 1", "amount = 10")] },
    Guard {
        shown: &["begin", "into inbox", "update stock", "commit", "acknowledge"],
        removal: NO_TRANSACTION,
    },
];
const LATE_EVENT: &[Guard] = &[
    Guard {
        shown: &["where order_view.version < excluded.version", "commit", "acknowledge"],
        removal: &[("where order_view.version < excluded.version", "")],
    },
    Guard { shown: &["version = excluded.version"], removal: &[(", version = excluded.version", "")] },
    Guard {
        shown: &["do update", "status = excluded.status"],
        removal: &[("status = excluded.status,", "")],
    },
];
const GAP_ACK: &str = "insert into acks values (:seen_handled, :seen_version);";
const GAP: &[Guard] = &[
    INBOX,
    Guard {
        shown: &["if its version >", "into buffer", "else: apply"],
        removal: &[(":version > :needed", "1 = 0")],
    },
    Guard { shown: &["else: apply it, with its version"], removal: &[(", version = :version", "")] },
    Guard { shown: &["begin", "into inbox", "into buffer", "commit", "while"], removal: NO_TRANSACTION },
    Guard {
        shown: &["into buffer", "commit", "even after buffering", "while the buffer has", "acknowledge"],
        removal: &[(":due_id is not null", ":due_id <> :id")],
    },
    Guard { shown: &["delete from buffer", "if 0 rows: skip"], removal: &[(":ROW_COUNT > 0", "1 = 1")] },
    Guard {
        shown: &["while", "begin", "delete from buffer", "apply", "commit"],
        removal: &[("  begin;", ""), ("  commit;", "")],
    },
    Guard {
        shown: &["while", "after the loop: acknowledge"],
        removal: &[
            (GAP_ACK, ""),
            (
                "commit;",
                "commit;\nselect version from order_view \\gset\ninsert into acks values (true, :version);",
            ),
            ("\\retry", ""),
        ],
    },
];
const RETRIED_REQUEST: &[Guard] = &[
    ROLLBACK,
    Guard {
        shown: &["into requests", "on conflict (id) do nothing"],
        removal: &[("on conflict (id) do nothing", "")],
    },
    Guard {
        shown: &["select r.order_id", "return that order"],
        removal: &[(":stored_order_id", ":order_id")],
    },
    Guard {
        shown: &["begin", "into requests", "into orders", "commit"],
        removal: NO_TRANSACTION_OR_ROLLBACK,
    },
];
const SECOND_DELIVERY: &[Guard] = &[
    INBOX,
    Guard { shown: &["begin", "into inbox", "into shipments", "commit"], removal: NO_TRANSACTION },
    Guard {
        shown: &["into shipments", "commit", "acknowledge"],
        removal: &[("begin;", "update broker set acked = true;\nbegin;")],
    },
];
const DUAL_WRITE: &[Guard] = &[
    Guard {
        shown: &["update orders", "and version <", "and status <> 'cancelled'"],
        removal: &[("and version < 3", "")],
    },
    Guard { shown: &["if 0 rows: skip", "into outbox"], removal: NEVER_SKIP },
    Guard { shown: &["begin", "update orders", "into outbox", "commit"], removal: NO_TRANSACTION },
    Guard {
        shown: &["publish", "confirm", "update outbox"],
        removal: &[("insert into broker", "update outbox set state = 'sent';\ninsert into broker")],
    },
    Guard { shown: &["update outbox", "where id in"], removal: &[("where id in (:id)", "")] },
];

fn guards(scene: &SceneSpec) -> &'static [Guard] {
    match scene.name {
        "lost-update" => LOST_UPDATE,
        "row-lock" => ROW_LOCK,
        "fencing" => FENCING,
        "compensation" => COMPENSATION,
        "late-event" => LATE_EVENT,
        "gap" => GAP,
        "retried-request" => RETRIED_REQUEST,
        "second-delivery" => SECOND_DELIVERY,
        "dual-write" => DUAL_WRITE,
        other => panic!("the twin of {other} has no guards"),
    }
}

/// The guard that tells the broker only after the commit. Its removal moves that statement into the transaction.
fn commit_guard(scene: &SceneSpec) -> Option<Guard> {
    const ACKNOWLEDGES: &[&str] = &["commit", "acknowledge"];
    Some(match scene.name {
        "compensation" => Guard {
            shown: ACKNOWLEDGES,
            removal: &[("commit;", ""), ("acks \\gset", "acks \\gset\ncommit;")],
        },
        "late-event" => Guard {
            shown: ACKNOWLEDGES,
            removal: &[("commit;", ""), (":client_id;", ":client_id;\ncommit;")],
        },
        "second-delivery" => {
            Guard { shown: ACKNOWLEDGES, removal: &[("commit;", ""), ("id = :id;", "id = :id;\ncommit;")] }
        }
        "dual-write" => Guard {
            shown: &["commit", "publish"],
            removal: &[("commit;", "insert into broker values ('order-1.3');\ncommit;")],
        },
        _ => return None,
    })
}

/// What breaks a script, as the playground's title says it.
#[derive(Debug, PartialEq, Eq)]
enum Trouble {
    Race,
    SerialOrder,
    Crash,
}

/// How the script with a scene's bug ends.
#[derive(Debug, PartialEq, Eq)]
struct Story<'a> {
    trouble: Trouble,
    /// The values in the headline.
    found: &'a str,
    /// Some of the last tables, each with all its rows.
    tables: Vec<(&'a str, String)>,
}

fn story(scene: &SceneSpec) -> Story<'static> {
    const SOLD_TWICE: &str = "`units_left + units_sold` is 2, expected 1";
    let (trouble, found, tables): (_, _, &[(&str, &str)]) = match scene.name {
        "lost-update" | "fencing" => {
            (Trouble::Race, SOLD_TWICE, &[("orders", "console; console"), ("stock", "console 0 0")])
        }
        "row-lock" => (Trouble::Race, SOLD_TWICE, &[("orders", "console; console"), ("stock", "console 0")]),
        "compensation" => (
            Trouble::SerialOrder,
            "`units_not_returned` is 1, expected 0",
            &[("orders", "1 cancelled; 2 placed"), ("stock", "console 8 0 2")],
        ),
        "late-event" => (
            Trouble::SerialOrder,
            "it found `status = paid, expected = shipped`",
            &[("order_view", "1 paid 2")],
        ),
        // The scene's events carry whole states. Its cost names this loss of an event that carries a change.
        "gap" => (Trouble::SerialOrder, "`total` is 120, expected 125", &[("order_view", "1 120 3")]),
        "retried-request" => {
            (Trouble::SerialOrder, "`orders_placed` is 2, expected 1", &[("orders", "0 console; 1 console")])
        }
        "second-delivery" => (
            Trouble::SerialOrder,
            "`parcels` is 2, expected <= 1",
            &[("shipments", "1 order-1.3; 1 order-1.3")],
        ),
        "dual-write" => (
            Trouble::Crash,
            "it found `shipped_orders = 1, events = 0`",
            &[("orders", "1 shipped 3"), ("broker", "")],
        ),
        other => panic!("the twin of {other} has no story"),
    };
    let tables = tables.iter().map(|(name, rows)| (*name, (*rows).to_owned())).collect();
    Story { trouble, found, tables }
}

/// Checks the report of the script with a scene's bug. Only a scene with a crash may blame one.
fn check_story(scene: &SceneSpec, report: &Report) {
    let expected = story(scene);
    let explanation = report.explanation.as_ref().expect("an explanation");
    let kind = explanation.cause.as_ref().and_then(|cause| cause.kind);
    let trouble = if kind == Some(CauseKind::CrashBetweenCommits) {
        Trouble::Crash
    } else if sql_check::is_serial(&report.counterexample) {
        assert!(matches!(kind, None | Some(CauseKind::WrongOrder)), "{} blames a race: {kind:?}", scene.name);
        Trouble::SerialOrder
    } else {
        Trouble::Race
    };
    let found = explanation.value_of(&report.broken_invariants[0]).expect("a headline");
    let written = explanation.written(&report.ending.as_ref().expect("an ending").tables);
    assert!(written.iter().all(|table| table.name != "crash"), "{}: {written:?}", scene.name);
    let rows_of = |name: &str| {
        let table = written.iter().find(|table| table.name == name).expect("the table is shown");
        let text = |row: &Vec<Option<String>>| row.iter().flatten().cloned().collect::<Vec<_>>().join(" ");
        table.rows.iter().map(text).collect::<Vec<_>>().join("; ")
    };
    let tables = expected.tables.iter().map(|(name, _)| (*name, rows_of(name))).collect();
    assert_eq!(Story { trouble, found, tables }, expected, "{}: {report:?}", scene.name);
}

fn twin(scene: &SceneSpec, side: usize) -> Option<&'static examples::Example> {
    scene.twin(side).map(|name| examples::find(&name).expect("the playground has the twin"))
}

/// The keywords and names of a piece of SQL, without its values.
fn words(sql: &str) -> impl Iterator<Item = &str> {
    let outside_strings = sql.split('\'').step_by(2);
    outside_strings
        .flat_map(|part| part.split(|letter: char| !letter.is_alphabetic() && letter != '_'))
        .filter(|word| !word.is_empty())
}

/// Checks that the listing of a fix shows all guards of its twin, and that the twin has the listing's statements.
pub(crate) fn check_listing(scene: &SceneSpec, side: usize, listing: &Listing) {
    let Some(fix) = twin(scene, side).filter(|twin| twin.expected == Verdict::Holds) else { return };
    let text = listing.lines.iter().map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
    for Guard { shown, .. } in guards(scene).iter().chain(&commit_guard(scene)) {
        let rest = shown.iter().try_fold(text.as_str(), |rest, part| Some(rest.split_once(part)?.1));
        assert!(rest.is_some(), "{} does not show {shown:?}:\n{text}", scene.name);
    }
    let script =
        fix.text.lines().filter(|line| !line.trim().starts_with("--")).collect::<Vec<_>>().join("\n");
    for shown in text.replace("\n ", " ").replace("begin immediate", "begin").lines() {
        let is_shown = |statement: &str| {
            let mut found = words(statement);
            words(shown).all(|word| found.any(|other| other == word))
        };
        assert!(
            shown.starts_with("--") || script.split([';', '\\']).any(is_shown),
            "{} lacks {shown}",
            fix.name
        );
    }
}

/// Pairs of a text and its replacement.
type Edits<'a> = &'a [(&'a str, &'a str)];

fn edited(script: &str, replacements: Edits<'_>) -> String {
    replacements.iter().fold(script.to_owned(), |script, (old, new)| {
        assert!(script.contains(old), "{old} is not in {script}");
        script.replacen(old, new, 1)
    })
}

async fn expect_verdict(text: &str, database: Database, expected: Verdict) -> Report {
    let options = Options {
        postgres: (database == Database::Postgres).then(|| POSTGRES.url()),
        statement_timeout: Duration::from_secs(30),
        untrusted: true,
        ..Options::default()
    };
    let script = Script::parse(text, Some(database)).unwrap_or_else(|error| panic!("{error}\n{text}"));
    let report = sql_check::check(&script, &options, |_| ())
        .await
        .unwrap_or_else(|error| panic!("{error}\n{text}"))
        .report;
    assert_eq!(report.verdict, expected, "{text}\n{report:?}");
    // A script that an edit has made invalid would break for the wrong reason. Class 42 has those errors.
    assert!(report.errors.iter().all(|error| !error.code.starts_with("42")), "{text}\n{report:?}");
    report
}

/// Checks a script that writes the broker in a transaction. Its only flaw is that a real broker cannot roll back.
async fn expect_broker_in_transaction(text: &str, database: Database) {
    let doubts = expect_verdict(text, database, Verdict::Undecided).await.doubts;
    assert!(doubts[0].message.starts_with("broker stands for another system"), "{text}\n{doubts:?}");
}

/// Checks all twins on PostgreSQL, and on SQLite those that do not ask for PostgreSQL.
async fn check_twins(database: Database) {
    let twins: Vec<_> =
        SceneSpec::all().filter_map(|scene| Some((scene, twin(scene, 0)?, twin(scene, 1)?))).collect();
    assert_eq!(twins.len(), examples::twins().len());
    for (scene, bug, fix) in twins {
        if database == Database::Postgres || fix.database == database {
            check_story(scene, &expect_verdict(bug.text, database, Verdict::Broken).await);
            expect_verdict(fix.text, database, Verdict::Holds).await;
            for guard in guards(scene) {
                expect_verdict(&edited(fix.text, guard.removal), database, Verdict::Broken).await;
            }
            if let Some(guard) = commit_guard(scene) {
                expect_broker_in_transaction(&edited(fix.text, guard.removal), database).await;
            }
        }
    }
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn each_fix_holds_and_needs_every_guard_on_postgres() {
    check_twins(Database::Postgres).await;
}

#[tokio::test]
async fn sqlite_agrees_unless_a_twin_asks_for_postgres() {
    check_twins(Database::Sqlite).await;
}

#[test]
fn only_the_twins_that_sqlite_cannot_show_need_postgres() {
    let needs_postgres = |twin: &&examples::Problem| {
        twin.examples.iter().any(|example| example.database == Database::Postgres)
    };
    let names: Vec<&str> = examples::twins().iter().filter(needs_postgres).map(|twin| twin.name).collect();
    assert_eq!(names, ["scene-row-lock", "scene-gap"]);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_transaction_alone_still_loses_the_update() {
    let bug = twin(SceneSpec::first(), 0).expect("a twin").text;
    let begin_first = [
        ("begin;", ""),
        ("select amount", "begin;\nselect amount"),
        ("commit;\n\\endif", "\\endif\ncommit;"),
    ];
    expect_verdict(&edited(bug, &begin_first), Database::Postgres, Verdict::Broken).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn publishing_inside_the_transaction_does_not_fix_a_dual_write() {
    let bug = examples::find("scene-dual-write").expect("a twin").text;
    let commit_last = [("commit;", ""), ("('order-1.3');", "('order-1.3');\ncommit;")];
    expect_broker_in_transaction(&edited(bug, &commit_last), Database::Postgres).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn no_twin_holds_if_it_tells_the_broker_too_early() {
    const ACK: &str = "update broker set acked = true";
    let cases: [(&str, Edits<'_>, Verdict); 5] = [
        (
            "scene-dual-write",
            &[
                ("commit;", "savepoint s;"),
                ("('order-1.3');", "('order-1.3');\nrelease savepoint s;\ncommit;"),
            ],
            Verdict::Undecided,
        ),
        ("scene-second-delivery-fixed", &[("commit;", &format!("{ACK};\ncommit;"))], Verdict::Undecided),
        (
            "scene-late-event-fixed",
            &[("begin;", &format!("{ACK} where consumer = :client_id;\nbegin;"))],
            Verdict::Broken,
        ),
        (
            "scene-compensation-fixed",
            &[("commit;", "savepoint s;"), ("acks \\gset", "acks \\gset\ncommit;")],
            Verdict::Undecided,
        ),
        ("scene-gap-fixed", &[(GAP_ACK, &format!("begin;\n{GAP_ACK}\ncommit;"))], Verdict::Undecided),
    ];
    for (name, edits, expected) in cases {
        let text = examples::find(name).expect("a twin").text;
        expect_verdict(&edited(text, edits), Database::Postgres, expected).await;
    }
}
