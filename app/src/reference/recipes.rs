//! Renders the list of recipes and each recipe on the server.

mod highlight;
pub mod links;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;

use self::highlight::{Language, highlighted};
use super::dashboard::scene_link::scene_address;
use super::frame::set_title;
use super::lost::Lost;
use super::search::whole_catalog;
use super::{lessons, symptoms};
use crate::parts::example_link::EXAMPLE;
use crate::platform::reactive::Each;
use crate::words::recipes::{self as words, Ports, Recipe};
use crate::words::symptoms as symptom_words;

/// The address of the list.
pub const PAGE: &str = "/recipes";
/// The file that the TypeScript handlers with a transaction import.
const TRANSACTION: &str = include_str!("../../recipes/transaction.ts");
/// The file that creates the pool for every TypeScript handler.
const POOL: &str = include_str!("../../recipes/pool.ts");
/// The file that every Java handler imports.
const DATABASE: &str = include_str!("../../recipes/Database.java");
/// How many pitfalls stand apart as the worst.
const WORST_PITFALLS: usize = 3;
/// The anchor and the title of each language's section.
const SECTIONS: [(&str, &str); 5] = [
    ("sql", words::SQL),
    ("typescript", words::TYPESCRIPT),
    ("python", words::PYTHON),
    ("java", words::JAVA),
    ("go", words::GO),
];

/// The address of one recipe.
pub fn address(name: &str) -> String {
    format!("{PAGE}/{name}")
}

/// A text whose code stands between backticks.
pub(super) fn with_code(text: &str) -> Vec<AnyView> {
    let piece = |(index, piece): (usize, &str)| match index % 2 {
        0 => piece.to_owned().into_any(),
        _ => view! { <code>{piece.to_owned()}</code> }.into_any(),
    };
    text.split('`').enumerate().map(piece).collect()
}

/// Texts as the items of a list.
fn items(texts: &[&str]) -> Vec<AnyView> {
    texts.iter().map(|text| view! { <li>{with_code(text)}</li> }).each()
}

/// All recipes.
pub fn list() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let cards = words::RECIPES.iter().map(|recipe| {
        view! {
            <li>
                <article class="challenge-card recipe-card panel">
                    <h2><a href=address(recipe.name) data-testid="recipe-link">{recipe.title}</a></h2>
                    <div>
                        <p>{recipe.summary}</p>
                        <p class="quiet">{recipe.when}</p>
                    </div>
                </article>
            </li>
        }
    });
    view! {
        <div class="challenges">
            <div class="home-head">
                <h1>{words::TITLE}</h1>
                <p>{words::ABOUT}</p>
                <p>{words::UNSURE}<a href=symptoms::PAGE>{symptom_words::TITLE}</a></p>
            </div>
            <ul class="challenge-cards">{cards.each()}</ul>
            <p class="quiet">{words::TESTED}</p>
        </div>
    }
    .into_any()
}

/// The recipe with this name, or a page that says that there is none.
pub fn show(name: &str) -> AnyView {
    let Some(recipe) = words::find(name) else {
        return view! { <Lost title=words::NO_RECIPE sentence=words::NO_RECIPE_WHY status=404 /> }.into_any();
    };
    set_title(|| crate::words::titled(&words::named(recipe.title)));
    let related = symptom_words::of_recipe(recipe.name).into_iter();
    let related = related.map(|(name, title)| view! { <li><a href=symptoms::anchor(name)>{title}</a></li> });
    let try_links = whole_catalog().map(|catalog| ways_to_try(recipe, &catalog));
    let jumps = SECTIONS.map(
        |(id, title)| view! { <a href=format!("#{id}") data-testid=format!("recipe-tab-{id}")>{title}</a> },
    );
    let code = SECTIONS.into_iter().zip(files(recipe)).map(|((id, title), files)| {
        view! { <section aria-labelledby=id data-language=id><h2 id=id>{title}</h2>{files}</section> }
    });
    let production = operations(recipe.name).map(|file| {
        view! { <div class="recipe-production"><h2 id="production">{words::IN_PRODUCTION}</h2>{file}</div> }
    });
    let production_link = production
        .is_some()
        .then(|| view! { <p class="quiet"><a href="#production">{words::IN_PRODUCTION}</a></p> });
    view! {
        <article class="recipe">
            <header>
                <p class="quiet"><a href=PAGE>{words::ALL}</a></p>
                <h1>{recipe.title}</h1>
                {links::strip(recipe.name)}
                <p>{recipe.summary}" "{recipe.when}</p>
                {production_link}
            </header>
            <div class="recipe-notes">
                <h2>{words::STEPS}</h2>
                <ol>{items(recipe.steps)}</ol>
                <h2>{words::PITFALLS}</h2>
                {pitfalls(recipe)}
                <h2>{words::LEVELS}</h2>
                {levels(recipe)}
                <h2>{words::TRY}</h2>
                <ul class="recipe-links">{try_links}</ul>
                <h2>{words::SYMPTOMS}</h2>
                <ul class="recipe-links">{related.each()}</ul>
            </div>
            <div class="recipe-code">
                // `copy.js` turns these links into tabs.
                <div class="recipe-tabs" role="group" aria-label=words::SECTIONS>{jumps.each()}</div>
                {code.each()}
                // `copy.js` keeps the last element below the languages.
                <div>{production}<p class="quiet">{words::TESTED}</p></div>
            </div>
        </article>
    }
    .into_any()
}

fn pitfalls(recipe: &Recipe) -> AnyView {
    let (worst, others) = recipe.pitfalls.split_at(WORST_PITFALLS.min(recipe.pitfalls.len()));
    view! {
        <div class="recipe-pitfalls" data-testid="recipe-pitfalls">
            <ul class="recipe-worst">{items(worst)}</ul>
            <h3>{words::MORE_PITFALLS}</h3>
            <ul>{items(others)}</ul>
        </div>
    }
    .into_any()
}

fn levels(recipe: &Recipe) -> AnyView {
    let rows = words::LEVEL_RESULTS.map(|(level, result)| view! { <dt>{level}</dt><dd>{result}</dd> });
    let own = words::OWN_LEVELS.into_iter().find(|(name, _)| *name == recipe.name);
    let note = own.map(|(_, note)| view! { <p class="quiet">{note}</p> });
    view! { <dl class="recipe-levels" data-testid="recipe-levels">{rows.each()}</dl>{note} }.into_any()
}

/// A recipe as a part of a page that has no server behind it, folded. None if there is no recipe with this name.
pub fn folded(name: &str) -> Option<AnyView> {
    let recipe = words::find(name)?;
    let code = SECTIONS.into_iter().zip(files(recipe)).map(|((_, title), files)| {
        let is_open = title == words::SQL;
        view! { <details open=is_open><summary>{title}</summary>{files}</details> }
    });
    let production = operations(name)
        .map(|file| view! { <details><summary>{words::IN_PRODUCTION}</summary>{file}</details> });
    let view = view! {
        <details class="recipe-folded" data-testid="test-recipe" data-recipe=recipe.name>
            <summary>{words::SHOW}</summary>
            <div>
                <div class="recipe-notes">
                    <h3>{recipe.title}</h3>
                    <p>{recipe.summary}</p>
                    <ol>{items(recipe.steps)}</ol>
                    <h3>{words::PITFALLS}</h3>
                    <ul>{items(recipe.pitfalls)}</ul>
                </div>
                <div class="recipe-code">{code.each()}{production}</div>
            </div>
        </details>
    };
    Some(view.into_any())
}

/// Links to the scene, the lab, the playground and the lessons.
fn ways_to_try(recipe: &Recipe, catalog: &Catalog) -> Vec<AnyView> {
    let link = |testid: &'static str, href: String, text: String| {
        view! { <li><a href=href data-testid=testid>{text}</a></li> }.into_any()
    };
    let mut views = Vec::new();
    if let Some(scene) = SceneSpec::all().find(|scene| scene.recipe == Some(recipe.name)) {
        views.push(link("recipe-scene", scene_address(scene, Vec::new()), words::scene(scene.title)));
    }
    if let Some(symptom) = symptom_words::all().find(|symptom| symptom.name == recipe.symptom) {
        let [failing, fixed] = symptoms::run_addresses(symptom, catalog);
        views.push(link("recipe-bug", failing, words::LAB_BUG.to_owned()));
        views.push(link("recipe-fix", fixed, words::LAB_FIX.to_owned()));
    }
    views.push(link("recipe-example", format!("{EXAMPLE}{}", recipe.example), words::PLAYGROUND.to_owned()));
    let taught = catalog
        .lessons
        .iter()
        .filter(|lesson| links::in_lesson(&lesson.name).as_deref() == Some(recipe.name));
    views.extend(taught.map(|lesson| {
        link("recipe-lesson", format!("{}/{}", lessons::PAGE, lesson.name), words::lesson(&lesson.title))
    }));
    views
}

/// The contents of the sections, in the order of [`SECTIONS`].
fn files(&Recipe { name, files, .. }: &Recipe) -> Vec<Vec<AnyView>> {
    let own = |file_name: &str, text, language| file(format!("{name}/{file_name}"), text, language);
    let note = |text: &'static str| view! { <p class="quiet">{with_code(text)}</p> }.into_any();
    let mut typescript = vec![own("handler.ts", files.typescript, Language::TypeScript)];
    if files.typescript.contains("../transaction.js") {
        typescript.push(file("transaction.ts".to_owned(), TRANSACTION, Language::TypeScript));
    }
    typescript.push(file("pool.ts".to_owned(), POOL, Language::TypeScript));
    let sql = vec![
        own("schema.sql", files.schema, Language::Sql),
        own("queries.sql", files.queries, Language::Sql),
    ];
    let mut sections = vec![
        sql,
        typescript,
        vec![note(words::AUTOCOMMIT), own("handler.py", files.python, Language::Python)],
    ];
    if let Some(ports) = Ports::of(name) {
        sections.push(vec![
            note(words::JAVA_NOTE),
            own("Handler.java", ports.java, Language::Java),
            spring_traps(ports.spring_traps),
            file("Database.java".to_owned(), DATABASE, Language::Java),
        ]);
        sections.push(vec![note(words::GO_NOTE), own("handler.go", ports.go, Language::Go)]);
    }
    sections
}

fn operations(recipe: &str) -> Option<AnyView> {
    let (path, text) = (format!("{recipe}/operations.sql"), words::operations_of(recipe)?);
    Some(file_with_testid("recipe-operations", path, text, Language::Sql))
}

fn spring_traps(traps: &'static [&'static str]) -> AnyView {
    view! {
        <div class="recipe-notes" data-testid="recipe-spring">
            <h3>{with_code(words::SPRING_TRAPS)}</h3>
            <ul>{items(traps)}</ul>
        </div>
    }
    .into_any()
}

/// One file with its button, which `copy.js` operates.
fn file(path: String, text: &'static str, language: Language) -> AnyView {
    file_with_testid("recipe-file", path, text, language)
}

fn file_with_testid(testid: &'static str, path: String, text: &'static str, language: Language) -> AnyView {
    let (label, name) = (words::copy(&path), path.clone());
    view! {
        <div class="recipe-file" data-testid=testid data-path=path.clone()>
            <div class="recipe-file-head">
                <h3><code>{name}</code></h3>
                <span class="quiet" role="status" data-copied=words::COPIED data-selected=words::SELECTED></span>
                <button type="button" class="button" aria-label=label data-copy="">{words::COPY}</button>
            </div>
            <pre tabindex="0" role="group" aria-label=path.clone()><code>{highlighted(text, language)}</code></pre>
        </div>
    }
    .into_any()
}
