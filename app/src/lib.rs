//! Implements the leptos pages, which are rendered on the server and hydrated in the browser.
//!
//! A feature's views, state and text are in one folder, and features may link to each other. Below them are the layers
//! `pictures`, `ui`, `client`, `testids` and `platform`, each of which imports only those after it.
//! `docs/internals.md` maps the names on the screen to the folders.

// Views are deeply nested types.
#![recursion_limit = "512"]
#![cfg_attr(not(feature = "ssr"), allow(dead_code, reason = "only the server renders every page"))]

mod client;
pub mod dashboard;
pub mod frame;
mod home;
pub mod labs;
pub mod learn;
pub mod pictures;
pub mod platform;
pub mod playground;
pub mod reference;
pub mod routes;
mod testids;
pub mod ui;

use leptos::prelude::*;
#[cfg(feature = "ssr")]
use leptos_meta::{HashedStylesheet, MetaTags, provide_meta_context};

use crate::frame::Frame;
use crate::home::install;
use crate::labs::{runs, workbench};
use crate::learn::path::summary;
use crate::platform::reactive;
#[cfg(feature = "ssr")]
use crate::platform::{embedded, scripts};
use crate::reference::{glossary, recipes, search, services, symptoms};
use crate::routes::lazy::{LazyPart, WHOLE, lazy};
use crate::routes::route::{Route, Visit};
use crate::routes::{address, not_found};

/// Renders the whole HTML document on the server. With `is_shared`, every page links to the class.
#[cfg(feature = "ssr")]
pub fn html_document(options: LeptosOptions, visit: Visit, is_shared: bool) -> impl IntoView {
    provide_meta_context();
    provide_context(frame::Location::of(&visit));
    let embedded = [
        embedded::script::<dashboard::ideas::IdeaMenu>(),
        embedded::script::<learn::outline::Outline>(),
        embedded::script::<learn::path::LearningPath>(),
        embedded::script::<learn::lesson::plan::LessonPage>(),
        embedded::script::<learn::lesson::plan::Recording>(),
    ];
    let has_teachers_shop = use_context::<dashboard::TeachersShop>().is_some();
    let visit_json = visit.to_json();
    let is_static = platform::static_site::StaticSite::current().is_some();
    let class_scripts = use_context::<scripts::ClassScripts>().map(scripts::ClassScripts::render);
    let has_files = visit.route == Route::Recipe;
    view! {
        <!DOCTYPE html>
        <html lang="en" data-static=is_static data-shared=is_shared data-teachers-system=has_teachers_shop>
            <head>
                <meta charset="utf-8" />
                <meta name="viewport" content="width=device-width, initial-scale=1" />
                <meta name="color-scheme" content="light dark" />
                <meta name="description" content=home::PRODUCT />
                <scripts::ThemeScript />
                <link rel="icon" href="/favicon.svg" type="image/svg+xml" />
                <link
                    rel="preload"
                    href="/fonts/atkinson-hyperlegible-next.woff2"
                    r#as="font"
                    r#type="font/woff2"
                    crossorigin="anonymous"
                />
                <HashedStylesheet options=options.clone() id="style" />
                <scripts::StartScript options />
                <scripts::SearchScript />
                {pictures::share::page_script()}
                {is_static.then(|| view! { <scripts::StaticSiteScript /> })}
                {has_files.then(|| view! { <scripts::CopyScript /> })}
                {is_shared.then(|| view! { <scripts::RoomScript /> })}
                {class_scripts}
                {embedded}
                <MetaTags />
                {labs::recording::scripts()}
            </head>
            <body>
                <Frame page=Some(page(visit)) />
                <script type="application/json" id=routes::page_data::VISIT_ELEMENT nonce=leptos::nonce::use_nonce() inner_html=visit_json></script>
                {frame::postgres_notice::empty_notice()}
            </body>
        </html>
    }
}

/// Renders the content of the frame. The server and the browser must render the same.
fn page(Visit { route, name, query, data }: Visit) -> AnyView {
    address::provide(query);
    match route {
        Route::Home => home::show(),
        Route::Workbench => workbench::show(data, name),
        Route::Runs => reactive::fixed(WHOLE, || runs::show(data)),
        Route::Run => lazy(LazyPart::Run(data), WHOLE),
        Route::Compare => lazy(LazyPart::Compare(data), WHOLE),
        Route::Lessons => lazy(LazyPart::Lessons(data), WHOLE),
        Route::Lesson => lazy(LazyPart::Lesson(data, name), WHOLE),
        Route::Challenges => lazy(LazyPart::Challenges(data), WHOLE),
        Route::Challenge => lazy(LazyPart::Challenge(data, name), WHOLE),
        Route::Exercises => lazy(LazyPart::Exercises, WHOLE),
        Route::Exercise => lazy(LazyPart::Exercise(name), WHOLE),
        Route::Incidents => lazy(LazyPart::Incidents, WHOLE),
        Route::Incident => lazy(LazyPart::Incident(name), WHOLE),
        Route::Services => reactive::fixed(WHOLE, services::show),
        Route::Dashboard => lazy(LazyPart::Dashboard(data), WHOLE),
        Route::Playground => lazy(LazyPart::Playground, WHOLE),
        Route::Labs => reactive::fixed(WHOLE, || labs::show(data)),
        Route::Search => reactive::fixed(WHOLE, search::show),
        Route::Glossary => reactive::fixed(WHOLE, glossary::show),
        Route::Summary => (lazy(LazyPart::Ending, WHOLE), reactive::fixed(WHOLE, summary::show)).into_any(),
        Route::Recipes => reactive::fixed(WHOLE, recipes::list),
        Route::Recipe => reactive::fixed(WHOLE, || recipes::show(&name)),
        Route::Symptoms => reactive::fixed(WHOLE, symptoms::show),
        Route::Install => reactive::fixed(WHOLE, install::show),
        Route::Missing => not_found::no_such_page(),
    }
}

/// Hydrates the frame first and then its content, in separate tasks. A browser compiles each function on its first
/// call, so a single task would block a phone for a fifth of a second.
#[cfg(feature = "hydrate")]
#[wasm_bindgen::prelude::wasm_bindgen]
pub fn hydrate() {
    use crate::platform::browser;

    console_error_panic_hook::set_once();
    wasm_bindgen_futures::spawn_local(async {
        browser::sleep(0).await;
        leptos::mount::hydrate_body(|| view! { <Frame page=None /> }.into_any());
        match (routes::route::read_visit().await, browser::element(frame::MAIN)) {
            (Ok(visit), Some(main)) => routes::lazy::bring_to_life(main, move || page(visit)).await,
            (visit, _) => {
                leptos::logging::log!(
                    "what the page carries cannot be read: {:?}",
                    visit.err().map(|error| error.to_string())
                );
                browser::show_wasm_failure();
            }
        }
    });
}
