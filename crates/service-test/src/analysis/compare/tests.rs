//! Checks, on rows as ORMs write them, that equal states compare equal and different ones do not.

use std::rc::Rc;
use std::time::{Duration, UNIX_EPOCH};

use proptest::prelude::*;
use time::OffsetDateTime;

use super::differences::Mismatch;
use super::*;
use crate::step::ids::DatabaseId;
use crate::step::rows::ColumnInfo;

/// The start time of the test runs, in Unix milliseconds. It is not on a minute boundary.
const START: i64 = 1_798_613_232_345;
const DAY: i64 = 86_400_000;

/// Builds a table difference. `head` has the table's name and columns, where `*` marks a key from a sequence
/// and `!` another key. `|` separates the cells of a row.
fn table(head: &str, removed: &[&str], added: &[&str]) -> TableDifference {
    let (name, columns) = head.split_once(' ').unwrap();
    let columns: Vec<_> = columns.split(' ').collect();
    let column = |name: &&str| ColumnInfo {
        name: name.trim_end_matches(['*', '!']).into(),
        is_sequence: name.ends_with('*'),
        ..ColumnInfo::default()
    };
    let table = TableInfo {
        database: DatabaseId::FIRST,
        name: name.into(),
        key: ColumnId::up_to(columns.len())
            .filter(|column| columns[column.get()].ends_with(['*', '!']))
            .collect(),
        columns: columns.iter().map(column).collect(),
        ..TableInfo::default()
    };
    let row = |row: &&str| row.split('|').map(|cell| (cell != "NULL").then(|| cell.to_owned())).collect();
    TableDifference {
        table: Rc::new(table),
        removed: removed.iter().map(row).collect(),
        added: added.iter().map(row).collect(),
        is_truncated: false,
    }
}

/// A run of 40 ms around `now`.
fn at(now: i64, differences: Vec<TableDifference>) -> Ended {
    let time = |millis: i64| UNIX_EPOCH + Duration::from_millis(millis as u64);
    Ended { differences, started: time(now - 20), ended: time(now + 20) }
}

fn inserted(head: &str, rows: &[&str]) -> Ended {
    at(START, vec![table(head, &[], rows)])
}

fn learned(first: &Ended, second: &Ended) -> Comparison {
    let mut comparison = Comparison::new(&[]);
    comparison.learn(first, second);
    assert!(!comparison.learn(first, second));
    comparison
}

fn stamp(millis: i64) -> String {
    let time = OffsetDateTime::from_unix_timestamp(millis / 1_000).unwrap();
    format!(
        "{} {:02}:{:02}:{:02}.{:03}+00",
        time.date(),
        time.hour(),
        time.minute(),
        time.second(),
        millis % 1_000
    )
}

fn token() -> String {
    uuid::Uuid::new_v4().to_string()
}

#[track_caller]
fn assert_same(comparison: &Comparison, run: &Ended, serial: &Ended) {
    assert_eq!(comparison.differences(run, serial), []);
    assert_eq!(comparison.state(run), comparison.state(serial));
    assert_eq!(comparison.doubt(run), None);
}

#[track_caller]
fn assert_differs(comparison: &Comparison, run: &Ended, serial: &Ended) -> Vec<CellDifference> {
    assert_ne!(comparison.state(run), comparison.state(serial));
    let differences = comparison.differences(run, serial);
    assert_ne!(differences, []);
    differences
}

fn cell(column: &str, saved: Option<&str>, found: &str, expected: &str) -> Mismatch {
    Mismatch::Cell {
        column: column.into(),
        saved: saved.map(|saved| Some(saved.into())),
        found: Some(found.into()),
        expected: Some(expected.into()),
    }
}

#[test]
fn ids_tokens_and_times_of_new_rows_are_renamed() {
    let receipts = |now: i64, ids: [u32; 2], gap: i64| {
        let first = format!("{}|{}|{}", ids[0], token(), stamp(now));
        let second = format!("{}|{}|{}", ids[1], token(), stamp(now + gap));
        at(now, vec![table("receipt id* token issued", &[], &[&first, &second])])
    };
    let serial = receipts(START, [1, 2], 5);
    let comparison = learned(&serial, &receipts(START + 50, [101, 102], 5));
    assert_same(&comparison, &receipts(START + 200_000, [4, 2], 0), &serial);
    assert_eq!(comparison.renamed_columns(), ["receipt.id", "receipt.issued", "receipt.token"]);
}

#[test]
fn an_item_that_is_lost_from_a_document_with_times_differs() {
    let cart = |now: i64, skus: &[u32]| {
        let items: Vec<_> =
            skus.iter().map(|sku| format!(r#"{{"at": {now}, "sku": "sku-{sku}"}}"#)).collect();
        at(now, vec![table("cart id! items", &[], &[&format!("1|[{}]", items.join(", "))])])
    };
    let serial = cart(START, &[1, 2]);
    let comparison = learned(&serial, &cart(START + 50, &[1, 2]));
    assert_same(&comparison, &cart(START + 99_000, &[1, 2]), &serial);
    assert_differs(&comparison, &cart(START + 500, &[2]), &serial);
    assert_differs(&comparison, &cart(START + 500, &[1, 1]), &serial);
}

#[test]
fn an_invoice_number_that_is_given_twice_differs() {
    let invoices = |rows| inserted("invoice id* no", rows);
    let serial = invoices(&["2|INV-2", "3|INV-3"]);
    let comparison = learned(&serial, &invoices(&["102|INV-2", "103|INV-103"]));
    let differences = assert_differs(&comparison, &invoices(&["2|INV-2", "3|INV-2"]), &serial);
    assert!(
        differences.iter().any(|one| one.mismatch == cell("no", None, "INV-2", "INV-3")),
        "{differences:?}"
    );
    assert_same(&comparison, &invoices(&["5|INV-5", "3|INV-3"]), &serial);
}

#[test]
fn thirty_days_differ_from_sixty_in_every_notation_and_at_any_time() {
    let notations: [fn(i64) -> String; 9] = [
        stamp,
        |time| stamp(time).replace(' ', "T").replace("+00", "Z"),
        |time| stamp(time)[..19].into(),
        |time| stamp(time)[..16].into(),
        |time| stamp(time)[..10].into(),
        |time| time.to_string(),
        |time| ((time + 500) / 1_000).to_string(),
        |time| format!("{}.{:03}", time / 1_000, time % 1_000),
        |time| format!(r#"{{"until": "{}"}}"#, stamp(time)),
    ];
    for (notation, days) in notations.into_iter().flat_map(|notation| [(notation, 0), (notation, 60)]) {
        let plan = |now: i64, days: i64| {
            at(
                now,
                vec![table(
                    "plan id! until",
                    &["1|2020-01-01"],
                    &[&format!("1|{}", notation(now + days * DAY))],
                )],
            )
        };
        let serial = plan(START, days);
        let comparison = learned(&serial, &plan(START + 50, days));
        for now in (START..START + 200_000).step_by(9_637) {
            assert_same(&comparison, &plan(now, days), &serial);
            assert_differs(&comparison, &plan(now, 30), &serial);
            assert_differs(&comparison, &plan(now, days + 1), &serial);
        }
    }
}

#[test]
fn fixed_times_and_large_counters_are_compared_exactly() {
    for [one, other] in [["2030-01-01 10:00:00", "2030-01-01 10:01:00"], ["1800000401", "1800000402"]] {
        let booking = |now, value| at(now, vec![table("booking value", &[], &[value])]);
        let serial = booking(START, one);
        let comparison = learned(&serial, &booking(START + 50, one));
        for now in (START..START + 200_000).step_by(9_637) {
            assert_same(&comparison, &booking(now, one), &serial);
            assert_differs(&comparison, &booking(now, other), &serial);
        }
    }
}

/// Ann's and Bob's orders with one item each, and a message for Ann's.
fn shop(orders: [u32; 2], items: [u32; 2], owners: [u32; 2]) -> Ended {
    let message = format!(r#"{{"amount": 1, "orderId": {0}}}|Order {0} has 1 item"#, orders[0]);
    let item = |index: usize, name: &str| format!("{}|{}|1|{name}", items[index], owners[index]);
    at(
        START,
        vec![
            table("orders id* buyer", &[], &[&format!("{}|ann", orders[0]), &format!("{}|bob", orders[1])]),
            table("order_items id* order_id product_id name", &[], &[&item(0, "lamp"), &item(1, "desk")]),
            table("outbox body subject", &[], &[&message]),
        ],
    )
}

#[test]
fn references_follow_their_rows_whatever_the_gaps() {
    let serial = shop([1, 2], [1, 2], [1, 2]);
    for items in [[101, 102], [201, 202]] {
        let comparison = learned(&serial, &shop([101, 102], items, [101, 102]));
        assert_same(&comparison, &shop([2, 1], [1, 2], [2, 1]), &serial);
        assert_same(&comparison, &shop([3, 5], [2, 1], [3, 5]), &serial);
        assert_differs(&comparison, &shop([1, 2], [1, 2], [2, 1]), &serial);
        assert_differs(&comparison, &shop([1, 2], [1, 2], [1, 1]), &serial);
    }
}

#[test]
fn references_that_fit_several_tables_are_a_doubt() {
    let run = |ids: [&str; 2]| {
        at(START, ["a id*", "b id*", "log subject"].map(|head| table(head, &[], &ids)).into())
    };
    let comparison = learned(&run(["1", "2"]), &run(["101", "102"]));
    assert!(comparison.doubt(&run(["1", "2"])).unwrap().contains("log.subject"));
}

#[test]
fn saved_and_given_ids_keep_their_names() {
    let comments = |rows| inserted("comment id* parent", rows);
    let serial = comments(&["7|3", "8|7"]);
    let comparison = learned(&serial, &comments(&["107|3", "108|107"]));
    assert_same(&comparison, &comments(&["9|3", "8|9"]), &serial);
    assert_differs(&comparison, &comments(&["7|4", "8|7"]), &serial);

    let given = comments(&["7|3"]);
    assert_differs(&learned(&given, &given), &comments(&["8|3"]), &given);

    let seat = inserted("booking seat", &[&token()]);
    assert_differs(&learned(&seat, &seat), &inserted("booking seat", &[&token()]), &seat);
}

#[test]
fn a_second_token_differs_from_a_shared_one() {
    let run = |used: [&str; 2], issued: &str| {
        at(START, vec![table("token value", &[], &[issued]), table("used value", &[], &used)])
    };
    let formats = [
        [token(), token(), token(), token()],
        ["a-Zx_81kQ", "Qm3+/pLw=", "-bbT0e9s_", "kkPwzUeRa"].map(String::from),
        ["48151623", "9042117", "7730012a", "55012"].map(String::from),
        ["$2b$10$N9qo.8uL/x", "$2b$10$ab1/Zq0.e.", "$2b$10$TTr4e8uLpw", "$2b$10$.0Kd7/yyQa"]
            .map(String::from),
    ];
    for [a, b, c, d] in &formats {
        let serial = run([a, a], a);
        let comparison = learned(&serial, &run([b, b], b));
        assert_same(&comparison, &run([c, c], c), &serial);
        assert_same(&comparison, &run([d, d], d), &serial);
        assert_differs(&comparison, &run([c, d], c), &serial);
    }
}

#[test]
fn a_count_beside_a_token_is_still_compared() {
    let run = |count: u32| {
        inserted("setting name! value", &[&format!("key|{}", token()), &format!("count|{count}")])
    };
    let comparison = learned(&run(2), &run(2));
    assert_same(&comparison, &run(2), &run(2));
    assert_differs(&comparison, &run(1), &run(3));
}

#[test]
fn objects_that_are_keyed_by_random_ids_have_no_order() {
    let run = |first: &str, second: &str| {
        inserted("cart items", &[&format!(r#"{{"{}": "{first}", "{}": "{second}"}}"#, token(), token())])
    };
    let comparison = learned(&run("lamp", "desk"), &run("desk", "lamp"));
    assert_same(&comparison, &run("desk", "lamp"), &run("lamp", "desk"));
    assert_differs(&comparison, &run("lamp", "lamp"), &run("lamp", "desk"));
}

#[test]
fn measured_durations_may_be_equal_by_chance() {
    let log = |rows| inserted("log millis", rows);
    assert_same(&learned(&log(&["3", "5"]), &log(&["4", "5"])), &log(&["7", "7"]), &log(&["3", "5"]));
}

#[test]
fn a_differing_label_is_named_and_can_be_ignored() {
    let run = |label: &str| {
        let log = table("log action label", &[], &["edit|old", &format!("edit|{label}")]);
        at(START, vec![table("page title", &["old"], &["new"]), log])
    };
    let differences = assert_differs(&Comparison::new(&[]), &run("old"), &run("new"));
    let mismatch = cell("label", None, "old", "new");
    assert_eq!(differences, [CellDifference { table: "log".into(), key: String::new(), mismatch }]);
    for ignored in ["log", "log.label"] {
        assert_same(&Comparison::new(&[ignored.into()]), &run("old"), &run("new"));
    }
    let touched = at(START, vec![table("page id! seen", &["1|0"], &["1|1"])]);
    assert_same(&Comparison::new(&["page.seen".into()]), &touched, &at(START, Vec::new()));
}

#[test]
fn differences_give_saved_values_and_whole_rows() {
    let stock = |removed, added| at(START, vec![table("stock id! amount", removed, added)]);
    let run = stock(&["1|0", "3|9"], &["1|1", "4|4"]);
    let serial = stock(&["1|0", "2|5"], &["1|2", "2|6"]);
    let differences = assert_differs(&Comparison::new(&[]), &run, &serial);
    let row = |id: &str, amount: &str| vec![Some(id.to_owned()), Some(amount.to_owned())];
    assert_eq!(
        differences.iter().map(|one| (one.key.as_str(), one.mismatch.clone())).collect::<Vec<_>>(),
        [
            ("id 1", cell("amount", Some("0"), "1", "2")),
            ("id 4", Mismatch::ExtraRow(row("4", "4").into())),
            ("id 2", cell("amount", Some("5"), "5", "6")),
            ("id 3", Mismatch::MissingRow(row("3", "9").into())),
        ]
    );
}

#[test]
fn updates_that_renaming_hides_and_truncated_tables_are_doubts() {
    let wallet = |row: &str| at(START, vec![table("wallet id! balance spins", &["1|0|0"], &[row])]);
    let comparison = learned(&wallet("1|17|2"), &wallet("1|40|2"));
    assert!(comparison.doubt(&wallet("1|23|2")).unwrap().contains("wallet.balance"));

    let rotated = || at(START, vec![table("login id! token", &["1|old"], &[&format!("1|{}", token())])]);
    assert!(learned(&rotated(), &rotated()).doubt(&rotated()).unwrap().contains("login.token"));

    let mut truncated = inserted("big id!", &[]);
    truncated.differences[0].is_truncated = true;
    assert!(comparison.doubt(&truncated).unwrap().contains("big"));
    assert_eq!(Comparison::new(&["big".into()]).doubt(&truncated), None);
}

proptest! {
    #[test]
    fn any_text_is_split_without_loss_and_equals_itself(text in r#"([0-9]{1,19}|[-:.+TZ "{}\[\]éa]|2026-12-30|10:00){0,12}"#) {
        prop_assert_eq!(tokens::split(&text, 0).iter().map(|token| token.text).collect::<String>(), text.clone());
        let run = inserted("any value", &[&text]);
        let comparison = learned(&run, &inserted("any value", &["1"]));
        prop_assert_eq!(comparison.state(&run), comparison.state(&run));
    }
}
