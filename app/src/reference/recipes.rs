//! Renders the list of recipes and each recipe on the server.

pub mod content;
pub mod links;
mod syntax;

use leptos::prelude::*;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;

use self::content::{Ports, Recipe};
use self::syntax::{GO, JAVA, PYTHON, TYPESCRIPT};
use super::search::whole_catalog;
use super::symptoms::{self, content as symptoms_content};
use crate::dashboard::scene_link::scene_address;
use crate::frame::set_title;
use crate::learn::lessons;
use crate::learn::subject::{self, Page, Subject};
use crate::platform::reactive::Each;
use crate::playground::example_link::EXAMPLE;
use crate::routes::not_found::Lost;
use crate::ui::highlight;
use crate::ui::lexer::{self, Syntax};

/// Says how the code is tested.
const TESTED: &str = "Our tests run these handlers on PostgreSQL at three isolation levels, with concurrent requests, \
    duplicates and a killed process. Each test fails when its protection is removed.";
/// The heading of the pitfalls.
const PITFALLS: &str = "Pitfalls";
/// The heading of the statements for pruning and alerts.
const IN_PRODUCTION: &str = "Run it in production";
/// The heading of the schema and the statements.
const SQL: &str = "Schema and SQL";
/// The libraries of the handlers in TypeScript, Python and Go. Those for Java depend on the recipe.
const TYPESCRIPT_DEPENDENCIES: &str = "Dependencies: `pg` and `@types/pg`.";
const PYTHON_DEPENDENCIES: &str = "Dependency: `psycopg` 3.";
const GO_DEPENDENCIES: &str = "Dependency: `github.com/jackc/pgx/v5`.";
/// The note below the Python heading.
const AUTOCOMMIT: &str = "Connect with `autocommit=True`. Otherwise an earlier statement opens a transaction, and \
    `conn.transaction()` then only sets a savepoint and commits nothing. Do not catch a statement's error inside \
    that block: its commit would roll back without an error. A handler keeps its connection while it calls another \
    service, so give slow handlers a pool of their own.";
/// The note below the Java heading.
const JAVA_NOTE: &str = "For Java 25 or newer. Create `new Handler(new Database(dataSource))` once, and \
    share it. In Spring, call it outside `@Transactional`: a connection from `dataSource.getConnection()` does not \
    join that transaction.";
/// The note below the Go heading.
const GO_NOTE: &str = "For Go 1.27 or newer. Inside `pgx.BeginFunc`, use `tx`: a \
    statement on `pool` takes another connection, and commits on its own. An error of `Query` is returned again when \
    its rows are read. Pass JSON as a string: in its modes for PgBouncer, pgx cannot encode a map or a struct.";
/// The button's text where the browser offers no clipboard.
const SELECTED: &str = "Selected; copy it with your browser";
/// The explanation for an unknown recipe.
const NO_RECIPE_WHY: &str = "This address names no recipe. The list of recipes is at /recipes.";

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
    ("sql", SQL),
    ("typescript", "TypeScript (pg)"),
    ("python", "Python (psycopg 3)"),
    ("java", "Java (JDBC)"),
    ("go", "Go (pgx 5)"),
];

/// The address of one recipe.
pub fn address(name: &str) -> String {
    format!("{PAGE}/{name}")
}

/// A text whose code stands between backticks.
pub(crate) fn with_code(text: &str) -> Vec<AnyView> {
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
    set_title(|| crate::ui::labels::titled(content::TITLE));
    let cards = content::RECIPES.iter().map(|recipe| {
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
                <h1>{content::TITLE}</h1>
                <p>{content::ABOUT}</p>
                <p>"Not sure which one you need? "<a href=symptoms::PAGE>{symptoms_content::TITLE}</a></p>
            </div>
            <ul class="challenge-cards">{cards.each()}</ul>
            <p class="quiet">{TESTED}</p>
        </div>
    }
    .into_any()
}

/// The recipe with this name, or a page that says that there is none.
pub fn show(name: &str) -> AnyView {
    let Some(recipe) = content::find(name) else {
        return view! { <Lost title="No such recipe" sentence=NO_RECIPE_WHY status=404 /> }.into_any();
    };
    set_title(|| crate::ui::labels::titled(&content::named(recipe.title)));
    let related = symptoms_content::of_recipe(recipe.name).into_iter();
    let related = related.map(|(name, title)| view! { <li><a href=symptoms::anchor(name)>{title}</a></li> });
    let try_links = whole_catalog().map(|catalog| ways_to_try(recipe, &catalog));
    let jumps = SECTIONS.map(
        |(id, title)| view! { <a href=format!("#{id}") data-testid=format!("recipe-tab-{id}")>{title}</a> },
    );
    let code = SECTIONS.into_iter().zip(files(recipe)).map(|((id, title), files)| {
        view! { <section aria-labelledby=id data-language=id><h2 id=id>{title}</h2>{files}</section> }
    });
    let production = operations(recipe.name).map(|file| {
        view! { <div class="recipe-production"><h2 id="production">{IN_PRODUCTION}</h2>{file}</div> }
    });
    let production_link = production
        .is_some()
        .then(|| view! { <p class="quiet"><a href="#production">{IN_PRODUCTION}</a></p> });
    view! {
        {links::strip(recipe.name)}
        <article class="recipe">
            <header>
                <p class="quiet"><a href=PAGE>"All recipes"</a></p>
                <h1>{recipe.title}</h1>
                <p>{recipe.summary}" "{recipe.when}</p>
                {production_link}
            </header>
            <div class="recipe-notes">
                <h2>"How it works"</h2>
                <ol>{items(recipe.steps)}</ol>
                <h2>{PITFALLS}</h2>
                {pitfalls(recipe)}
                <h2>"Isolation levels"</h2>
                {levels(recipe)}
                <h2>"Try it"</h2>
                <ul class="recipe-links">{try_links}</ul>
                <h2>"Related symptoms"</h2>
                <ul class="recipe-links">{related.each()}</ul>
            </div>
            <div class="recipe-code">
                // `copy.js` turns these links into tabs.
                <div class="recipe-tabs" role="group" aria-label="Languages">{jumps.each()}</div>
                {code.each()}
                // `copy.js` keeps the last element below the languages.
                <div>{production}<p class="quiet">{TESTED}</p></div>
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
            <h3>"More pitfalls"</h3>
            <ul>{items(others)}</ul>
        </div>
    }
    .into_any()
}

fn levels(recipe: &Recipe) -> AnyView {
    let rows = content::LEVEL_RESULTS.map(|(level, result)| view! { <dt>{level}</dt><dd>{result}</dd> });
    let own = content::OWN_LEVELS.into_iter().find(|(name, _)| *name == recipe.name);
    let note = own.map(|(_, note)| view! { <p class="quiet">{note}</p> });
    view! { <dl class="recipe-levels" data-testid="recipe-levels">{rows.each()}</dl>{note} }.into_any()
}

/// A recipe as a part of a page that has no server behind it, folded. None if there is no recipe with this name.
pub fn folded(name: &str) -> Option<AnyView> {
    let recipe = content::find(name)?;
    let code = SECTIONS.into_iter().zip(files(recipe)).map(|((_, title), files)| {
        let is_open = title == SQL;
        view! { <details open=is_open><summary>{title}</summary>{files}</details> }
    });
    let production =
        operations(name).map(|file| view! { <details><summary>{IN_PRODUCTION}</summary>{file}</details> });
    let view = view! {
        <details class="recipe-folded" data-testid="test-recipe" data-recipe=recipe.name>
            <summary>"Show the recipe"</summary>
            <div>
                <div class="recipe-notes">
                    <h3>{recipe.title}</h3>
                    <p>{recipe.summary}</p>
                    <ol>{items(recipe.steps)}</ol>
                    <h3>{PITFALLS}</h3>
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
    let from = Subject::of(Page::Recipe, recipe.name);
    let own_scene = from.and_then(|subject| SceneSpec::named(subject.scene?));
    if let Some(scene) =
        own_scene.or_else(|| SceneSpec::all().find(|scene| scene.recipe == Some(recipe.name)))
    {
        let address = subject::link(from, Page::Scene, scene.name, scene_address(scene, Vec::new()));
        views.push(link("recipe-scene", address, content::scene(scene.title)));
    }
    if let Some(symptom) = symptoms_content::all().find(|symptom| symptom.name == recipe.symptom) {
        let [failing, fixed] =
            symptoms::run_addresses(symptom, catalog).map(|run| subject::link(from, Page::Lab, "", run));
        views.push(link("recipe-bug", failing, "The bug in the lab".to_owned()));
        views.push(link("recipe-fix", fixed, "The fix in the lab".to_owned()));
    }
    views.push(link(
        "recipe-example",
        subject::link(from, Page::Script, "", format!("{EXAMPLE}{}", recipe.example)),
        "The pattern in the SQL playground".to_owned(),
    ));
    let taught = catalog
        .lessons
        .iter()
        .filter(|lesson| links::in_lesson(&lesson.name).as_deref() == Some(recipe.name));
    views.extend(taught.map(|lesson| {
        let address =
            subject::link(from, Page::Lesson, &lesson.name, format!("{}/{}", lessons::PAGE, lesson.name));
        link("recipe-lesson", address, content::lesson(&lesson.title))
    }));
    views
}

/// The contents of the sections, in the order of [`SECTIONS`].
fn files(&Recipe { name, files, .. }: &Recipe) -> Vec<Vec<AnyView>> {
    let own = |file_name: &str, text, syntax| file(format!("{name}/{file_name}"), text, syntax);
    let note = |text: &'static str| view! { <p class="quiet">{with_code(text)}</p> }.into_any();
    let needs = |text: &'static str| {
        view! { <p class="quiet" data-testid="recipe-dependencies">{with_code(text)}</p> }.into_any()
    };
    let mut typescript =
        vec![needs(TYPESCRIPT_DEPENDENCIES), own("handler.ts", files.typescript, &TYPESCRIPT)];
    if files.typescript.contains("../transaction.js") {
        typescript.push(file("transaction.ts".to_owned(), TRANSACTION, &TYPESCRIPT));
    }
    typescript.push(file("pool.ts".to_owned(), POOL, &TYPESCRIPT));
    let sql =
        vec![own("schema.sql", files.schema, &lexer::SQL), own("queries.sql", files.queries, &lexer::SQL)];
    let python = vec![needs(PYTHON_DEPENDENCIES), note(AUTOCOMMIT), own("handler.py", files.python, &PYTHON)];
    let mut sections = vec![sql, typescript, python];
    if let Some(ports) = Ports::of(name) {
        sections.push(vec![
            needs(ports.java_dependencies()),
            note(JAVA_NOTE),
            own("Handler.java", ports.java, &JAVA),
            spring_traps(ports.spring_traps),
            file("Database.java".to_owned(), DATABASE, &JAVA),
        ]);
        sections.push(vec![needs(GO_DEPENDENCIES), note(GO_NOTE), own("handler.go", ports.go, &GO)]);
    }
    sections
}

fn operations(recipe: &str) -> Option<AnyView> {
    let (path, text) = (format!("{recipe}/operations.sql"), content::operations_of(recipe)?);
    Some(file_with_testid("recipe-operations", path, text, &lexer::SQL))
}

fn spring_traps(traps: &'static [&'static str]) -> AnyView {
    view! {
        <div class="recipe-notes" data-testid="recipe-spring">
            <h3>{with_code("If you use Spring's `@Transactional` instead")}</h3>
            <ul>{items(traps)}</ul>
        </div>
    }
    .into_any()
}

/// One file with its button, which `copy.js` operates.
fn file(path: String, text: &'static str, syntax: &Syntax) -> AnyView {
    file_with_testid("recipe-file", path, text, syntax)
}

fn file_with_testid(testid: &'static str, path: String, text: &'static str, syntax: &Syntax) -> AnyView {
    let (label, name) = (content::copy(&path), path.clone());
    view! {
        <div class="recipe-file" data-testid=testid data-path=path.clone()>
            <div class="recipe-file-head">
                <h3><code>{name}</code></h3>
                <span class="quiet" role="status" data-copied="Copied" data-selected=SELECTED></span>
                <button type="button" class="button" aria-label=label data-copy="">{content::COPY}</button>
            </div>
            <pre tabindex="0" role="group" aria-label=path.clone()><code>{highlight::view_in(syntax, text)}</code></pre>
        </div>
    }
    .into_any()
}
