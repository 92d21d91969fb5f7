//! The cases with known answers, and the gallery.

use std::collections::HashSet;
use std::path::Path;

use sql_check::examples::{self, Role};
use sql_check::{Database, Options, Verdict};

use crate::{check, options, try_check};

fn case(name: &str) -> String {
    std::fs::read_to_string(Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/script/cases").join(name))
        .unwrap()
}

#[tokio::test]
#[ignore = "needs MariaDB: ./dev test more"]
async fn every_case_gets_the_verdict_of_a_brute_force_search() {
    for line in case("expected.tsv").lines().skip(1) {
        let fields: Vec<&str> = line.split('\t').collect();
        let report = check(&case(fields[0]), fields[1].parse().unwrap()).await;
        let expected = if fields[2] == "holds" { Verdict::Holds } else { Verdict::Broken };
        assert_eq!(report.verdict, expected, "{line}: {report:?}");
        assert_eq!(report.counterexample.is_empty(), expected == Verdict::Holds, "{line}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn without_pruning_the_counts_are_those_of_the_brute_force_search() {
    let everything = Options { reduce: false, exhaustive: true, ..options() };
    for (name, runs, broken) in [("get-or-create.sql", 20, 18), ("insert-where-not-exists.sql", 6, 4)] {
        let report = try_check(&case(name), Database::Postgres, &everything).await.unwrap();
        assert_eq!((report.runs, report.broken_runs, report.complete), (runs, broken, true), "{name}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn sessions_that_share_nothing_take_one_run() {
    assert_eq!(check(&case("independent-tables.sql"), Database::Postgres).await.runs, 1);
}

async fn gallery(database: Database) {
    let untrusted = Options { untrusted: true, ..options() };
    for example in examples::all().filter(|example| example.database == database) {
        let report = try_check(example.text, database, &untrusted).await;
        let report = report.unwrap_or_else(|failure| panic!("{}: {failure}", example.name));
        assert_eq!(report.verdict, example.expected, "{}: {report:?}", example.name);
        assert!(report.broken_runs < report.runs, "{} breaks without a race", example.name);
        if example.description.contains("deadlock") || example.name.ends_with("deadlock") {
            assert!(report.errors.iter().any(|error| ["40P01", "1213"].contains(&error.code.as_str())));
        }
    }
}

#[tokio::test]
async fn the_gallery_has_its_verdicts_on_sqlite() {
    gallery(Database::Sqlite).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_gallery_has_its_verdicts_on_postgres() {
    gallery(Database::Postgres).await;
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn the_gallery_has_its_verdicts_on_mysql() {
    gallery(Database::Mysql).await;
}

#[test]
fn every_problem_has_a_bug_a_wrong_fix_and_a_fix_and_every_file_is_listed() {
    assert!(examples::problems().len() >= 12);
    for problem in examples::problems() {
        let roles: Vec<Role> = problem.examples.iter().map(|example| example.role).collect();
        assert_eq!(roles[..3], [Role::Bug, Role::WrongFix, Role::Fix], "{}", problem.name);
    }
    let all = || examples::all().chain(examples::twins().iter().flat_map(|twin| &twin.examples));
    let names: HashSet<String> = all().map(|example| format!("{}.sql", example.name)).collect();
    let files = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/src/examples")).unwrap();
    assert_eq!(names, files.map(|file| file.unwrap().file_name().into_string().unwrap()).collect());
    assert_eq!(names.len(), all().count());
    assert_eq!(examples::find("lost-update-repeatable-read-mysql").unwrap().database, Database::Mysql);
}
