//! Lists everything that search can find: glossary terms, lessons, scenes, symptoms, recipes, questions of Compare, SQL examples, labs, strategies, settings, challenges, exercises and incidents.

use model::shop::incidents::{self, Incident};
use model::shop::scenes::SceneSpec;
use model::spec::catalog::{Catalog, ScenarioCard};
use model::spec::query::encode;

use crate::dashboard::scene_link::scene_address;
use crate::labs;
use crate::learn::challenges::links::play_address;
use crate::learn::path::content::{self, summary as content_summary};
use crate::learn::path::{Track, summary};
use crate::learn::{challenges, exercises, incidents as learn_incidents, lesson, lessons, outline};
use crate::playground::example_link::EXAMPLE;
use crate::reference::glossary::terms::{self, Term};
use crate::reference::recipes::content::Recipe;
use crate::reference::{glossary, recipes, search, symptoms};
use crate::routes::route::{EXERCISES, SERVICES};

/// The kind of an exercise hit.
const EXERCISE: &str = "Exercise";
/// The kind of a hit that is a problem in the playground.
const SQL_EXAMPLE: &str = "SQL example";
/// The kind of a hit that is another page.
const PAGE: &str = "Page";
/// Pages that search finds, with their address, title and description.
const PAGES: [(&str, &str, &str); 12] = [
    (
        "/dashboard",
        "Dashboard",
        "A live shop: trigger bursts, reorderings, duplicates, crashes and outages, hold a flash sale, and watch the outbox drain.",
    ),
    (
        "/sql",
        "SQL playground",
        "Paste your own transactions and find the race that breaks them, on SQLite, PostgreSQL, MySQL or MariaDB.",
    ),
    ("/symptoms", crate::reference::symptoms::content::TITLE, crate::reference::symptoms::content::ABOUT),
    ("/recipes", crate::reference::recipes::content::TITLE, crate::reference::recipes::content::ABOUT),
    (lessons::PAGE, lesson::TITLE, lessons::ABOUT),
    (labs::PAGE, labs::TITLE, labs::ABOUT),
    (labs::runs::PAGE, labs::runs::TITLE, labs::runs::ABOUT),
    (challenges::links::PAGE, challenges::TITLE, challenges::ABOUT),
    (EXERCISES, exercises::TITLE, exercises::INTRODUCTION),
    (incidents::PAGE, learn_incidents::TITLE, learn_incidents::ABOUT),
    (glossary::PAGE, terms::TITLE, "The terms of the field, each with its meaning."),
    ("/api/docs", "HTTP API", "Every route, with its OpenAPI description, for curl, k6 and Playwright."),
];
/// Other words under which search finds the page.
const ALSO: [&str; 8] = [
    "interleave test",
    "test my service",
    "test my backend",
    "test my API",
    "ORM",
    "integration test",
    "concurrent requests",
    "Prisma, Django, SQLAlchemy, ActiveRecord",
];

/// One searchable item.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Document {
    /// The kind of item, for display.
    pub kind: String,
    /// The item's heading.
    pub title: String,
    /// One or two sentences.
    pub summary: String,
    /// The item's URL.
    pub address: String,
    /// The item's other names.
    pub names: Vec<String>,
    /// Further text, one passage a line. A result shows the passage that matches best.
    pub body: String,
}

/// Lists the playground's examples. The server provides this as a context.
#[derive(Debug, Clone, Copy)]
pub struct Gallery(pub(super) fn() -> Vec<Document>);

impl Gallery {
    /// Wraps the function that describes the examples.
    pub fn new(documents: fn() -> Vec<Document>) -> Self {
        Self(documents)
    }
}

/// The document of the playground's example that shows a problem.
pub fn problem(example: &str, title: &str, situation: &str, result: &str) -> Document {
    document(SQL_EXAMPLE, title, &[situation, result].join(" "), format!("{EXAMPLE}{example}"))
}

/// The document of an example that fixes a problem, or seems to.
pub fn fix(example: &str, problem: &str, title: &str, result: &str, is_right: bool) -> Document {
    let kind = sql_fix(problem, is_right);
    Document { body: problem.to_owned(), ..document(&kind, title, result, format!("{EXAMPLE}{example}")) }
}

fn document(kind: &str, title: &str, summary: &str, address: String) -> Document {
    let (kind, title, summary) = (kind.to_owned(), title.to_owned(), summary.to_owned());
    Document { kind, title, summary, address, names: Vec::new(), body: String::new() }
}

/// The names of the glossary terms that `is_about` picks, so that "DLQ" finds the lesson as well as the term.
fn synonyms(is_about: impl Fn(&Term) -> bool) -> Vec<String> {
    let terms = terms::terms().filter(|term| is_about(term));
    terms.flat_map(|term| term.also.iter().chain([&term.name])).map(|name| (*name).to_owned()).collect()
}

/// The address of a lab's form with these values.
pub fn lab_address(scenario: &ScenarioCard, values: &[(&str, &str)]) -> String {
    let pairs = [("scenario", scenario.name.as_str())].into_iter().chain(values.iter().copied());
    let pairs: Vec<_> = pairs.map(|(key, value)| (key.to_owned(), value.to_owned())).collect();
    format!("/labs/{}{}", scenario.lab, encode(&pairs))
}

/// All documents. Of two that match equally well, the earlier one is shown first.
pub fn documents(catalog: &Catalog) -> Vec<Document> {
    let terms = terms::terms().map(|term| Document {
        names: term.also.iter().map(|name| (*name).to_owned()).collect(),
        ..document(search::TERM, term.name, term.meaning, term.address())
    });
    let mut all: Vec<Document> = terms.collect();
    all.extend(catalog.lessons.iter().map(|lesson| {
        let texts = lesson.parts.iter().flat_map(|part| part.text.iter().chain(&part.after));
        Document {
            names: synonyms(|term| term.lesson == lesson.name),
            body: texts.map(String::as_str).collect::<Vec<_>>().join("\n"),
            ..document(
                search::LESSON,
                &lesson.title,
                &lesson.aim,
                format!("{}/{}", lessons::PAGE, lesson.name),
            )
        }
    }));
    all.extend(symptoms_and_recipes());
    all.extend(super::questions::documents());
    all.extend(PAGES.map(|(address, title, summary)| document(PAGE, title, summary, address.into())));
    all.push(services());
    all.extend(scenes());
    let incident = |it: &Incident| document("Incident", it.title, it.about, it.address());
    all.extend(incidents::INCIDENTS.iter().map(incident));
    all.push(document(
        PAGE,
        content::ESSENTIALS,
        lessons::essentials::ESSENTIALS_ABOUT,
        Track::Essentials.overview(),
    ));
    all.extend(
        catalog
            .labs
            .iter()
            .map(|lab| document("Lab", &lab.title, &lab.idea, format!("{}/{}", labs::PAGE, lab.name))),
    );
    all.push(Document {
        names: content_summary::ALSO.map(str::to_owned).to_vec(),
        ..document(PAGE, content_summary::TITLE, content_summary::ABOUT, summary::PAGE.into())
    });
    for scenario in &catalog.scenarios {
        let names = catalog.lab(&scenario.lab).map(|lab| lab.title.clone()).into_iter().collect();
        all.push(Document {
            names,
            ..document("Lab", &scenario.title, &scenario.description, lab_address(scenario, &[]))
        });
        all.extend(catalog.strategies_of(&scenario.name).map(|card| {
            let path = format!("{}/{}", scenario.name, card.name);
            let mut names = synonyms(|term| term.strategies.contains(&path.as_str()));
            names.push(card.name.clone());
            let address = lab_address(scenario, &[("strategy", &card.name)]);
            let body = format!("{}\n{}", card.costs, card.fails);
            Document {
                names,
                body,
                ..document(&strategy_in(&scenario.title), &card.title, &card.idea, address)
            }
        }));
    }
    all.extend(settings(catalog));
    all.extend(catalog.challenges.iter().map(|challenge| {
        document("Challenge", &challenge.title, &challenge.setting, play_address(&challenge.name))
    }));
    all
}

/// The documents of the server's exercises.
pub(super) fn exercises() -> impl Iterator<Item = Document> {
    outline::exercises().into_iter().map(|exercise| Document {
        names: vec![exercise.name.replace('-', " ")],
        body: EXERCISE.to_owned(),
        ..document(EXERCISE, &exercise.title, &exercise.summary, exercise.address())
    })
}

fn scenes() -> impl Iterator<Item = Document> {
    SceneSpec::all().map(|scene| {
        let idea = content::SCENES.into_iter().find(|(name, _)| *name == scene.name);
        Document {
            names: synonyms(|term| term.scene() == Some(scene.name)),
            body: idea.map(|(_, idea)| idea.to_owned()).unwrap_or_default(),
            ..document(content::SCENE, scene.title, scene.about, scene_address(scene, Vec::new()))
        }
    })
}

fn services() -> Document {
    use crate::reference::services::{ABOUT, TITLE};

    Document { names: ALSO.map(str::to_owned).to_vec(), ..document(PAGE, TITLE, ABOUT, SERVICES.into()) }
}

fn symptoms_and_recipes() -> impl Iterator<Item = Document> {
    use crate::reference::recipes::content as recipes_content;
    use crate::reference::symptoms::content as symptoms_content;

    let owned = |names: &[&str]| -> Vec<String> { names.iter().map(|name| (*name).to_owned()).collect() };
    let symptoms = symptoms_content::all().map(move |symptom| Document {
        names: owned(symptom.also),
        body: symptom.fix.to_owned(),
        ..document(symptoms_content::KIND, symptom.title, symptom.cause, symptoms::address(symptom))
    });
    let recipes = recipes_content::RECIPES.iter().map(move |recipe| Document {
        names: [
            owned(recipe.also),
            owned(&[
                "Recipe: SQL, TypeScript, Python, Java and Golang",
                &format!("{} {}", recipe.title, recipes_content::KIND),
            ]),
        ]
        .concat(),
        body: recipe_passages(recipe).join("\n"),
        ..document(recipes_content::KIND, recipe.title, recipe.summary, recipes::address(recipe.name))
    });
    let errors = symptoms_content::all_without_lab().map(move |error| Document {
        names: error
            .also
            .iter()
            .copied()
            .chain(error.source.split_terminator("; "))
            .map(str::to_owned)
            .collect(),
        body: error.fix.to_owned(),
        ..document(symptoms_content::KIND, error.title, error.cause, symptoms::anchor(error.name))
    });
    symptoms.chain(errors).chain(recipes)
}

fn recipe_passages(recipe: &Recipe) -> Vec<String> {
    let mut passages = vec![recipe.when.to_owned()];
    passages.extend(recipe.steps.iter().map(|step| (*step).to_owned()));
    passages.extend(recipe.pitfalls.iter().map(|pitfall| pitfall_text(pitfall)));
    let symptoms = crate::reference::symptoms::content::of_recipe(recipe.name);
    passages.extend(symptoms.into_iter().map(|(_, title)| search::symptom(title)));
    passages
}

/// Each setting once, in the first scenario that has it.
fn settings(catalog: &Catalog) -> Vec<Document> {
    let mut settings: Vec<Document> = Vec::new();
    for scenario in &catalog.scenarios {
        for setting in &scenario.settings {
            if !settings.iter().any(|known| known.title == setting.label && known.names[0] == setting.name) {
                let values: Vec<&str> = setting.words.iter().map(|word| word.title.as_str()).collect();
                let address = lab_address(scenario, &[("detail", "all")]);
                let found = document(&setting_in(&scenario.title), &setting.label, &setting.help, address);
                settings.push(Document {
                    names: vec![setting.name.clone()],
                    body: values.join(" "),
                    ..found
                });
            }
        }
    }
    settings
}

/// The kind of a strategy hit.
fn strategy_in(scenario: &str) -> String {
    format!("Strategy in {scenario}")
}

/// The kind of a hit that is an attempt to fix a problem in the playground.
fn sql_fix(problem: &str, is_right: bool) -> String {
    format!("{SQL_EXAMPLE}: {problem}, {}", if is_right { "a fix" } else { "a fix that still breaks" })
}

/// A recipe's pitfall, as a hit shows it.
fn pitfall_text(text: &str) -> String {
    format!("Pitfall: {text}")
}

/// The kind of a setting hit.
fn setting_in(scenario: &str) -> String {
    format!("Setting in {scenario}")
}
