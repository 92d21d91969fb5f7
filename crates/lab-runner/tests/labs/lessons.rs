//! Checks the lessons against their runs, and the labels and warnings of the catalog.

use std::collections::HashSet;

use lab_runner::content::lessons;
use model::spec::{Pace, Spec};

use crate::harness::{open_lab, run, verdict};

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn each_run_confirms_its_answer_and_facts() {
    let (lab, _folder) = open_lab().await;
    for lesson in &lab.catalog().lessons {
        let claims = lessons::claims(&lesson.name);
        assert_eq!(claims.len(), lesson.parts.len(), "{}", lesson.name);
        for (place, (part, claims)) in lesson.parts.iter().zip(claims).enumerate() {
            let entries = run(&lab, Spec { pace: Pace::Instant, ..part.spec.clone() }).await;
            let verdict = verdict(&entries);
            let of = format!("{}, part {}", lesson.name, place + 1);
            let is_true: Vec<usize> = (0..part.answers.len())
                .filter(|&answer| part.answers[answer].fact.is_shown(&entries, verdict))
                .collect();
            assert_eq!(is_true, [claims.right], "{of}");
            assert_eq!(part.settled(&entries, verdict), Some(claims.right), "{of}");
            for fact in claims.shows {
                assert!(fact.is_shown(&entries, verdict), "{of}: {fact:?}");
            }
        }
    }
}

#[tokio::test]
async fn lessons_are_well_formed() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let mut names = HashSet::new();
    for lesson in &catalog.lessons {
        assert!(names.insert(&lesson.name), "{} twice", lesson.name);
        assert!(!lesson.parts.is_empty(), "{}", lesson.name);
        assert!(catalog.labs.iter().any(|card| card.name == lesson.lab), "{}", lesson.name);
        let is_known = lesson.challenge.is_empty() || catalog.challenge(&lesson.challenge).is_some();
        assert!(is_known, "{}: {}", lesson.name, lesson.challenge);
        for part in &lesson.parts {
            let words: HashSet<&str> = part.answers.iter().map(|answer| answer.text.as_str()).collect();
            assert!(words.len() > 1 && words.len() == part.answers.len(), "{}: {words:?}", lesson.name);
            assert!(!part.text.is_empty() && !part.after.is_empty(), "{}", lesson.name);
        }
    }
}

#[tokio::test]
async fn labels_are_unique_in_a_scenario() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    for scenario in &catalog.scenarios {
        let mut labels = HashSet::new();
        for setting in &scenario.settings {
            assert!(labels.insert(&setting.label), "{}: {}", scenario.name, setting.label);
            let values: HashSet<&str> = setting.words.iter().map(|word| word.title.as_str()).collect();
            assert_eq!(values.len(), setting.words.len(), "{}: {}", scenario.name, setting.label);
        }
        let mut titles = HashSet::new();
        for card in catalog.strategies_of(&scenario.name) {
            assert!(titles.insert(&card.title), "{}: {}", scenario.name, card.title);
        }
    }
}

#[tokio::test]
async fn repeatable_read_warns_of_innodb() {
    let (lab, _folder) = open_lab().await;
    let catalog = lab.catalog();
    let warns = |text: &String| {
        text.contains("InnoDB") && text.contains("/sql?example=lost-update-repeatable-read-mysql")
    };
    for scenario in ["stock", "transfer", "anomalies"] {
        assert!(warns(&catalog.strategy(scenario, "repeatable-read").unwrap().fails), "{scenario}");
    }
    let mut parts = catalog.lessons.iter().flat_map(|lesson| &lesson.parts);
    let part = parts.find(|part| part.spec.strategy == "repeatable-read").unwrap();
    assert!(part.after.iter().any(warns));
}
