//! Lists everything that search can find: glossary terms, lessons, scenes, symptoms, recipes, SQL examples, labs, strategies, settings, challenges and exercises.

use model::shop::incidents;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::{Catalog, ScenarioCard};
use model::spec::query::encode;

use crate::pages::dashboard::scene_link::scene_address;
use crate::pages::path::summary;
use crate::pages::route::SERVICES;
use crate::pages::{lessons, outline, recipes, symptoms};
use crate::parts::challenge::play_address;
use crate::parts::example_link::EXAMPLE;
use crate::words::glossary::{self, Term};
use crate::words::incidents as incident_words;
use crate::words::path as path_words;
use crate::words::recipes::Recipe;
use crate::words::search as words;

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
    document(words::SQL_EXAMPLE, title, &[situation, result].join(" "), format!("{EXAMPLE}{example}"))
}

/// The document of an example that fixes a problem, or seems to.
pub fn fix(example: &str, problem: &str, title: &str, result: &str, is_right: bool) -> Document {
    let kind = words::sql_fix(problem, is_right);
    Document { body: problem.to_owned(), ..document(&kind, title, result, format!("{EXAMPLE}{example}")) }
}

fn document(kind: &str, title: &str, summary: &str, address: String) -> Document {
    let (kind, title, summary) = (kind.to_owned(), title.to_owned(), summary.to_owned());
    Document { kind, title, summary, address, names: Vec::new(), body: String::new() }
}

/// The names of the glossary terms that `is_about` picks, so that "DLQ" finds the lesson as well as the term.
fn synonyms(is_about: impl Fn(&Term) -> bool) -> Vec<String> {
    let terms = glossary::terms().filter(|term| is_about(term));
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
    let terms = glossary::terms().map(|term| Document {
        names: term.also.iter().map(|name| (*name).to_owned()).collect(),
        ..document(words::TERM, term.name, term.meaning, term.address())
    });
    let mut all: Vec<Document> = terms.collect();
    all.extend(catalog.lessons.iter().map(|lesson| {
        let texts = lesson.parts.iter().flat_map(|part| part.text.iter().chain(&part.after));
        Document {
            names: synonyms(|term| term.lesson == lesson.name),
            body: texts.map(String::as_str).collect::<Vec<_>>().join("\n"),
            ..document(
                words::LESSON,
                &lesson.title,
                &lesson.aim,
                format!("{}/{}", lessons::PAGE, lesson.name),
            )
        }
    }));
    all.extend(symptoms_and_recipes());
    all.extend(
        words::PAGES.map(|(address, title, summary)| document(words::PAGE, title, summary, address.into())),
    );
    all.push(services());
    all.extend(scenes());
    all.push(document(words::PAGE, incident_words::TITLE, incident_words::ABOUT, incidents::PAGE.into()));
    all.push(Document {
        names: path_words::summary::ALSO.map(str::to_owned).to_vec(),
        ..document(words::PAGE, path_words::summary::TITLE, path_words::summary::ABOUT, summary::PAGE.into())
    });
    for scenario in &catalog.scenarios {
        let names = catalog.lab(&scenario.lab).map(|lab| lab.title.clone()).into_iter().collect();
        all.push(Document {
            names,
            ..document(words::SCENARIO, &scenario.title, &scenario.description, lab_address(scenario, &[]))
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
                ..document(&words::strategy_in(&scenario.title), &card.title, &card.idea, address)
            }
        }));
    }
    all.extend(settings(catalog));
    all.extend(catalog.challenges.iter().map(|challenge| {
        document(words::CHALLENGE, &challenge.title, &challenge.setting, play_address(&challenge.name))
    }));
    all
}

/// The documents of the server's exercises.
pub(super) fn exercises() -> impl Iterator<Item = Document> {
    outline::exercises().into_iter().map(|exercise| Document {
        names: vec![exercise.name.replace('-', " ")],
        body: words::EXERCISE.to_owned(),
        ..document(words::EXERCISE, &exercise.title, &exercise.summary, exercise.address())
    })
}

/// The scenes that teach an idea in place of a lesson.
fn scenes() -> impl Iterator<Item = Document> {
    path_words::SCENES.into_iter().filter_map(|(name, idea)| {
        let scene = SceneSpec::named(name)?;
        Some(Document {
            names: synonyms(|term| term.scene() == Some(name)),
            body: idea.to_owned(),
            ..document(path_words::SCENE, scene.title, scene.about, scene_address(scene, Vec::new()))
        })
    })
}

fn services() -> Document {
    use crate::words::services::{ABOUT, ALSO, TITLE};

    Document {
        names: ALSO.map(str::to_owned).to_vec(),
        ..document(words::PAGE, TITLE, ABOUT, SERVICES.into())
    }
}

fn symptoms_and_recipes() -> impl Iterator<Item = Document> {
    use crate::words::{recipes as recipe_words, symptoms as symptom_words};

    let owned = |names: &[&str]| -> Vec<String> { names.iter().map(|name| (*name).to_owned()).collect() };
    let symptoms = symptom_words::all().map(move |symptom| Document {
        names: owned(symptom.also),
        body: symptom.fix.to_owned(),
        ..document(symptom_words::KIND, symptom.title, symptom.cause, symptoms::address(symptom))
    });
    let recipes = recipe_words::RECIPES.iter().map(move |recipe| Document {
        names: [
            owned(recipe.also),
            owned(&[recipe_words::LANGUAGES, &format!("{} {}", recipe.title, recipe_words::KIND)]),
        ]
        .concat(),
        body: recipe_passages(recipe).join("\n"),
        ..document(recipe_words::KIND, recipe.title, recipe.summary, recipes::address(recipe.name))
    });
    let errors = symptom_words::all_without_lab().map(move |error| Document {
        names: error
            .also
            .iter()
            .copied()
            .chain(error.source.split_terminator("; "))
            .map(str::to_owned)
            .collect(),
        body: error.fix.to_owned(),
        ..document(symptom_words::KIND, error.title, error.cause, symptoms::anchor(error.name))
    });
    symptoms.chain(errors).chain(recipes)
}

fn recipe_passages(recipe: &Recipe) -> Vec<String> {
    let mut passages = vec![recipe.when.to_owned()];
    passages.extend(recipe.steps.iter().map(|step| (*step).to_owned()));
    passages.extend(recipe.pitfalls.iter().map(|pitfall| words::pitfall(pitfall)));
    let symptoms = crate::words::symptoms::of_recipe(recipe.name);
    passages.extend(symptoms.into_iter().map(|(_, title)| words::symptom(title)));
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
                let found =
                    document(&words::setting_in(&scenario.title), &setting.label, &setting.help, address);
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
