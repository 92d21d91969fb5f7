//! Executes the runs behind every symptom, and checks the links of symptoms and recipes.
#![expect(clippy::unwrap_used, reason = "in a test, a panic is the report")]

use std::collections::BTreeSet;

use app::labs::state::draft::Draft;
use app::reference::recipes::content::{RECIPES, find};
use app::reference::recipes::{self, links};
use app::reference::search::index::documents;
use app::reference::search::rank::search;
use app::reference::symptoms::content as symptoms;
use app::reference::symptoms::{address, run_addresses};
use app::routes::address::Pairs;
use axum::extract::Query;
use axum::http::Uri;
use lab_runner::content::catalog::{Missing, catalog};
use lab_runner::{Config, LabRunner};
use model::journal::event::Event;
use model::journal::verdict::{Ruling, Verdict};
use model::spec::{Pace, Spec};
use model::teaching::lesson_file::Lessons;
use sql_check::examples::{self, Role};

/// Runs the spec in a lab's address, as the page reads it.
async fn verdict(lab: &LabRunner, address: &str) -> Verdict {
    let uri: Uri = address.parse().unwrap();
    let Query(pairs) = Query::<Pairs>::try_from_uri(&uri).unwrap();
    let (draft, errors) = Draft::read(uri.path().trim_start_matches("/labs/"), pairs, &lab.catalog());
    assert!(errors.is_empty(), "{address}: {errors:?}");
    let spec = draft.spec(&lab.catalog());
    let spec = spec.unwrap_or_else(|faults| panic!("{address}: {faults:?}"));
    let entries = lab.run_headless(Spec { pace: Pace::Instant, ..spec }, |_| ()).await.unwrap();
    match &entries.last().unwrap().event {
        Event::Verdict(verdict) => (**verdict).clone(),
        other => panic!("{address} ends with {other:?}"),
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn every_symptom_breaks_and_its_fix_holds() {
    let postgres = test_support::POSTGRES.url();
    let data = tempfile::tempdir().unwrap();
    let config = Config { data: data.path().to_owned(), postgres: Some(postgres), ..Config::default() };
    let lab = LabRunner::open(config).await.unwrap();
    let mut wrong = Vec::new();
    for symptom in symptoms::all() {
        let [failing, fixed] = run_addresses(symptom, &lab.catalog());
        let (failing, fixed) = (verdict(&lab, &failing).await, verdict(&lab, &fixed).await);
        if failing.on(symptom.breaks).map(|judgement| judgement.ruling) != Some(Ruling::Broken) {
            wrong.push(format!("{} does not break {}: {:?}", symptom.name, symptom.breaks, failing.broken()));
        }
        if !fixed.holds() {
            wrong.push(format!(
                "{} is not fixed: {:?} {:?}",
                symptom.name,
                fixed.broken(),
                fixed.undecided()
            ));
        }
    }
    lab.close().await;
    assert!(wrong.is_empty(), "{wrong:#?}");
}

#[test]
fn symptom_and_recipe_links_resolve() {
    let catalog = catalog(Missing::default());
    let names: BTreeSet<&str> = symptoms::all().map(|symptom| symptom.name).collect();
    assert_eq!(names.len(), symptoms::all().count());
    for symptom in symptoms::all() {
        assert!(symptom.recipe.is_empty() || find(symptom.recipe).is_some(), "{}", symptom.name);
    }
    for (symptom, example) in symptoms::EXAMPLES {
        assert!(names.contains(symptom), "{symptom}");
        assert!(examples::find(example).is_some_and(|it| it.role != Role::Fix), "{example}");
    }
    for error in symptoms::all_in_sql() {
        assert!(!names.contains(error.name) && !error.examples.is_empty(), "{}", error.name);
        assert!(error.examples.iter().all(|(name, _)| examples::find(name).is_some()), "{}", error.name);
        assert!(error.recipe.is_empty() || find(error.recipe).is_some(), "{}", error.name);
    }
    for recipe in RECIPES {
        let in_labs = symptoms::all().map(|it| (it.name, it.recipe));
        let mut pairs = in_labs.chain(symptoms::all_in_sql().map(|it| (it.name, it.recipe)));
        assert!(pairs.any(|pair| pair == (recipe.symptom, recipe.name)), "{}", recipe.name);
        assert_eq!(examples::find(recipe.example).map(|it| it.role), Some(Role::Fix), "{}", recipe.name);
    }
    for (path, recipe) in links::STRATEGIES {
        let (scenario, strategy) = path.split_once('/').unwrap();
        assert!(catalog.strategy(scenario, strategy).is_some() && find(recipe).is_some(), "{path}");
    }
    for lesson in Lessons::built_in().iter() {
        assert!(lesson.recipe.as_deref().is_none_or(|recipe| find(recipe).is_some()), "{}", lesson.name);
    }
}

#[test]
fn every_shown_recipe_is_tested() {
    let folder = std::fs::read_dir(concat!(env!("CARGO_MANIFEST_DIR"), "/../app/recipes")).unwrap();
    let tested = folder.map(Result::unwrap).filter(|entry| entry.path().join("schema.sql").exists());
    let tested: BTreeSet<String> = tested.map(|entry| entry.file_name().into_string().unwrap()).collect();
    assert_eq!(tested, RECIPES.iter().map(|recipe| recipe.name.to_owned()).collect());
}

#[test]
#[ignore = "slow: ./dev test more"]
fn search_finds_symptoms_and_recipes() {
    let all = documents(&catalog(Missing::default()));
    let found = |query: &str| -> Vec<String> {
        search(all.clone(), query).into_iter().map(|document| document.address).collect()
    };
    for symptom in symptoms::all() {
        assert_eq!(found(symptom.title)[0], address(symptom));
    }
    for recipe in RECIPES {
        assert_eq!(found(&format!("{} recipe", recipe.title))[0], recipes::address(recipe.name));
    }
    let incidents = [
        ("customer charged twice", "charged-twice"),
        ("negative inventory", "negative-stock"),
        ("status back to pending", "status-went-back"),
        ("job runs twice after deploy", "job-ran-twice"),
    ];
    for (query, name) in incidents {
        assert_eq!(found(query)[0], format!("/symptoms#{name}"), "{query}");
    }
}
