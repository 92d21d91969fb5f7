//! Grades the shown answers in sessions whose default is above READ COMMITTED, where a reader may copy them to.

use sql_check::Verdict;

use crate::{grade, on_postgres, sections};

async fn verdict_at(level: &str, name: &str, sql: &str) -> Verdict {
    let sql = format!("set default_transaction_isolation = '{level}';\n{sql}");
    grade(on_postgres().await, name, &sql).await.unwrap().report.verdict
}

async fn assert_answers_hold_at(level: &str) {
    let mut failures = Vec::new();
    for exercise in on_postgres().await.all() {
        let name = &exercise.about.name;
        for (title, sql) in sections(name, "answer") {
            let verdict = verdict_at(level, name, &sql).await;
            if verdict != Verdict::Holds {
                failures.push(format!("{name}, {title}: {verdict:?}"));
            }
        }
    }
    assert!(failures.is_empty(), "{failures:#?}");
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn answers_hold_at_repeatable_read() {
    assert_answers_hold_at("repeatable read").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn answers_hold_at_serializable() {
    assert_answers_hold_at("serializable").await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn an_advisory_lock_breaks_without_its_level() {
    let name = "child-before-parent";
    let (_, sql) = sections(name, "answer").into_iter().find(|(_, sql)| sql.contains("advisory")).unwrap();
    let sql = sql.replace(" isolation level read committed", "");
    assert_eq!(verdict_at("repeatable read", name, &sql).await, Verdict::Broken);
}
