//! Tests search and the glossary against the real catalog.

use std::sync::LazyLock;

use app::reference::glossary::terms as glossary;
use app::reference::search::index::{Document, documents};
use app::reference::search::rank::search;
use lab_runner::content::catalog::{Missing, catalog};
use model::shop::comparison::QUESTIONS;
use model::shop::incidents::INCIDENTS;
use model::shop::scenes::SceneSpec;
use regex::Regex;

/// The least share of the reports, in per cent, whose symptom is the first result.
const FIRST_PERCENT_MIN: usize = 85;

/// The least share of the phrases, in per cent, with a right page among the first three results.
const TOP_THREE_PERCENT_MIN: usize = 85;

static DOCUMENTS: LazyLock<Vec<Document>> =
    LazyLock::new(|| [documents(&catalog(Missing::default())), server::pages::gallery::documents()].concat());

fn found(query: &str) -> Vec<String> {
    search(DOCUMENTS.clone(), query).into_iter().map(|found| found.address).collect()
}

#[test]
fn phrases_from_bug_reports_find_a_right_page() {
    let lines: Vec<_> =
        include_str!("search/phrases.tsv").lines().filter(|line| !line.starts_with('#')).collect();
    let mut missed = Vec::new();
    for line in &lines {
        let columns: Vec<&str> = line.split('\t').collect();
        let (mut first, right) = (found(columns[0]), Regex::new(columns[1]).expect("a pattern"));
        first.truncate(3);
        if !first.iter().any(|address| right.is_match(address)) {
            missed.push(format!("{}: {first:?}", columns[0]));
        }
    }
    let right = lines.len() - missed.len();
    println!("{right} of {}; the others: {missed:#?}", lines.len());
    assert!(right * 100 >= lines.len() * TOP_THREE_PERCENT_MIN, "{missed:#?}");
}

#[test]
fn exception_names_are_found_in_any_spelling() {
    for query in [
        "OptimisticLockException",
        "optimisticlockexception",
        "jakarta.persistence.OptimisticLockException",
        "ActiveRecord::StaleObjectError",
        // No document has this name.
        "OptimisticConcurrencyException",
    ] {
        assert_eq!(found(query)[0], "/symptoms#optimistic-lock-exception", "{query}");
    }
}

#[test]
fn recipe_shows_the_pitfall_that_matches() {
    let first = &search(DOCUMENTS.clone(), "subquery takes more rows than its limit")[0];
    assert_eq!(first.address, "/recipes/outbox");
    assert!(first.summary.contains("materialized"), "{}", first.summary);
}

#[test]
fn unfinished_word_is_completed() {
    assert_eq!(found("dead lett")[0], found("dead letter")[0]);
}

#[test]
fn reports_find_their_symptom() {
    let reports: Vec<_> =
        include_str!("search/reports.tsv").lines().filter_map(|line| line.split_once('\t')).collect();
    let mut missed = Vec::new();
    for (symptoms, report) in &reports {
        let found = found(report);
        let is_right =
            |address: &String| symptoms.split(',').any(|name| *address == format!("/symptoms#{name}"));
        let place = found.iter().position(is_right);
        assert!(place.is_some_and(|place| place < 5), "{report}: {found:#?}");
        if place != Some(0) {
            missed.push(format!("{report}: {}", found[0]));
        }
    }
    println!("{} of {} first; the others: {missed:#?}", reports.len() - missed.len(), reports.len());
    assert!((reports.len() - missed.len()) * 100 >= reports.len() * FIRST_PERCENT_MIN, "{missed:#?}");
}

#[test]
fn error_texts_find_their_symptom() {
    for (query, symptom) in [
        ("deadlock detected", "deadlock-detected"),
        ("Deadlock found when trying to get lock", "deadlock-found"),
        ("could not serialize access", "could-not-serialize"),
        ("40001", "could-not-serialize"),
        ("duplicate key value", "duplicate-key"),
        ("sqlite3.OperationalError: database is locked", "database-is-locked"),
        ("database is locked", "database-is-locked"),
        ("Lock wait timeout", "lock-wait-timeout"),
    ] {
        assert_eq!(found(query)[0], format!("/symptoms#{symptom}"), "{query}");
    }
    // A term of the glossary comes first.
    assert!(found("SQLITE_BUSY").contains(&"/symptoms#database-is-locked".to_owned()));
}

#[test]
fn words_of_other_products_find_a_symptom() {
    for query in ["prefetch", "requeue", "Redlock", "Curator"] {
        assert!(found(query).iter().take(3).any(|address| address.starts_with("/symptoms#")), "{query}");
    }
}

#[test]
fn one_typo_is_tolerated() {
    for (typo, word) in [("dedlock", "deadlock"), ("idempotancy", "idempotency"), ("outbxo", "outbox")] {
        assert_eq!(found(typo)[0], found(word)[0], "{typo}");
    }
    assert_eq!(found("custmer chraged twice")[0], "/symptoms#charged-twice");
}

#[test]
fn search_finds_sql_examples() {
    assert_eq!(found("exclusion constraint")[0], "/sql?example=double-booking-exclusion");
    assert!(found("database is locked")[..3].contains(&"/sql?example=database-is-locked".to_owned()));
    for problem in sql_check::examples::problems() {
        let address = format!("/sql?example={}", problem.examples[0].name);
        assert!(found(problem.title).contains(&address), "{}", problem.title);
    }
}

#[test]
fn search_finds_each_question_of_compare() {
    let titles = QUESTIONS.iter().map(|question| (question.title, question.name));
    for (query, name) in titles.chain([
        ("optimistic vs pessimistic", "locks"),
        ("backoff and jitter", "backoff"),
        ("poll interval", "polling"),
        ("how many consumers", "consumers"),
        ("how many retries", "retries"),
        ("dedup window", "retention"),
        ("client timeout", "timeout"),
        ("retry storm", "storm"),
    ]) {
        let found = found(query);
        assert!(
            found.iter().take(3).any(|path| *path == format!("/dashboard?compare={name}")),
            "{query}: {found:#?}"
        );
    }
}

#[test]
fn common_words_find_the_term_and_a_lesson() {
    let cases = [
        ("DLQ", "dead-letter-queue", "/lessons/dead-letters"),
        ("dual writes", "dual-write", "/lessons/two-systems"),
        ("at-least-once", "at-least-once-delivery", "/lessons/once-more"),
        ("Visibility Timeout", "visibility-timeout", "/lessons/ack-timeout"),
        ("consumer group", "consumer-group", "/lessons/in-line"),
        ("poison pill", "poison-message", "/lessons/dead-letters"),
        ("compare and swap", "optimistic-locking", "strategy=optimistic"),
        ("what is an upsert?", "upsert", "strategy=inbox"),
        ("pessimistic", "pessimistic-locking", "/lessons/wait-your-turn"),
        ("max.poll.interval.ms", "visibility-timeout", "/lessons/ack-timeout"),
    ];
    for (query, term, place) in cases {
        let found = found(query);
        assert_eq!(found[0], format!("/glossary#{term}"), "{query}: {found:#?}");
        assert!(found.iter().take(8).any(|address| address.ends_with(place)), "{query}: {found:#?}");
    }
}

#[test]
fn search_finds_products_and_settings() {
    for query in ["Kafka", "RabbitMQ", "SQS", "Stripe", "Debezium"] {
        assert!(found(query).iter().any(|address| address.starts_with("/lessons/")), "{query}");
    }
    assert!(found("relay_batch")[0].starts_with("/labs/outbox?"));
    for query in ["", "  ", "the", "zzzqqq", "\u{1f4a5}"] {
        assert_eq!(found(query), Vec::<String>::new(), "{query}");
    }
}

#[test]
fn glossary_anchors_and_links_are_valid() {
    let catalog = catalog(Missing::default());
    for term in glossary::terms() {
        assert_eq!(
            glossary::terms().filter(|other| other.anchor() == term.anchor()).count(),
            1,
            "{}",
            term.name
        );
        let has_lesson = term.lesson.is_empty() || catalog.lessons.iter().any(|it| it.name == term.lesson);
        assert!(has_lesson, "{}", term.lesson);
        for path in term.strategies {
            let (scenario, strategy) = path.split_once('/').expect("scenario/strategy");
            assert!(catalog.strategy(scenario, strategy).is_some(), "{path}");
        }
    }
}

#[test]
fn everyday_reports_find_their_problem_first() {
    for (query, address) in [
        ("duplicate invoice numbers", "/symptoms#duplicate-key"),
        ("eventual consistency", "/glossary#eventual-consistency"),
        ("new order is not in the list right after create", "/symptoms#read-your-write"),
        ("replay sends old emails again", "/symptoms#replay-repeats-effects"),
        (
            "foreign key violation because the child event arrives before its parent",
            "/symptoms#child-before-parent",
        ),
        ("customer paid but order stays pending", "/symptoms#webhook-before-order"),
        ("queued tasks fail after a deploy changed their arguments", "/symptoms#two-formats"),
        ("batch completes before all child jobs are done", "/symptoms#fan-in"),
        ("RabbitMQ confirmed the message but no queue got it", "/symptoms#unroutable-message"),
        ("advisory lock unlock must come from the same session", "/symptoms#pooled-session-lock"),
        ("scheduler dispatched the same mail every time", "/symptoms#queued-again"),
        ("out-of-order processing due to the kafka worker pool", "/symptoms#threads-reorder-partition"),
        ("first group to claim an event blocks other groups", "/symptoms#shared-inbox-key"),
        ("retry storm", "/glossary#retry-storm"),
        ("client timeouts and retries overload our server", "/symptoms#retry-storm"),
        ("all retries used up while the database was down", "/symptoms#retries-exhausted"),
        ("cron on both pods", "/symptoms#two-lock-holders"),
        ("old value after a refresh", "/sql?example=stale-cache"),
    ] {
        assert_eq!(found(query)[0], address, "{query}");
    }
}

#[test]
fn every_page_is_found_by_its_title() {
    let catalog = catalog(Missing::default());
    let scenes = SceneSpec::all().map(|scene| (scene.title, format!("/dashboard?scene={}", scene.name)));
    let incidents = INCIDENTS.iter().map(|incident| (incident.title, incident.address()));
    let labs = catalog.labs.iter().map(|it| (it.title.as_str(), format!("/labs/{}", it.name)));
    let lessons = catalog.lessons.iter().map(|it| (it.title.as_str(), format!("/lessons/{}", it.name)));
    let challenges =
        catalog.challenges.iter().map(|it| (it.title.as_str(), format!("/challenges/{}", it.name)));
    let lists = ["Labs", "Runs", "Challenges", "Exercises", "Incidents", "Glossary"];
    let lists = lists.map(|title| (title, format!("/{}", title.to_lowercase())));
    let others = [("essentials", "/lessons?path=essentials".to_owned()), ("Learn", "/lessons".to_owned())];
    let pages =
        scenes.chain(incidents).chain(labs).chain(lessons).chain(challenges).chain(lists).chain(others);
    let missed =
        Vec::from_iter(pages.filter(|(title, address)| !found(title).iter().take(5).any(|it| it == address)));
    assert_eq!(missed, []);
}
