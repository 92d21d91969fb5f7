//! Serves the pages that the `app` crate renders.

mod excerpt;
pub mod gallery;
pub(crate) mod ideas;
mod incidents;
mod lesson_comparison;
mod lesson_scenes;
mod page_data;
mod recordings;
pub mod samples;
mod shared_runs;
pub mod site;

use any_spawner::Executor;
use app::dashboard::TeachersShop;
use app::dashboard::ideas::IDEA_RUNS;
use app::frame::ClassScripts;
use app::frame::postgres_notice::PendingPostgres;
use app::labs::state::draft::CHALLENGE_KEY;
use app::learn::challenges::links::play_address;
use app::learn::lesson::plan::{COMPARISON, LessonPage, RECORDINGS};
use app::learn::outline::{ExerciseLink, Outline};
use app::learn::path::LearningPath;
use app::platform::static_site::{INSTALL_PAGE, StaticSite};
use app::routes::address::{Pairs, value};
use app::routes::route::{Route, Visit};
use axum::extract::{Path, Query, Request, State};
use axum::http::Method;
use axum::http::request::Parts;
use axum::response::{IntoResponse, Redirect, Response};
use axum::routing::{MethodRouter, get};
use axum::{Extension, Json, RequestExt, Router};
use leptos::context::{provide_context, use_context};
use model::journal::event::Entry;
use tower_http::compression::CompressionLayer;

use self::page_data::page_data;
use crate::http::headers::PageNonce;
use crate::http::problem::ApiError;
use crate::state::AppState;

/// The path of each page.
const PATHS: [(&str, Route); 23] = [
    ("/", Route::Home),
    ("/dashboard", Route::Dashboard),
    ("/sql", Route::Playground),
    ("/search", Route::Search),
    ("/glossary", Route::Glossary),
    ("/symptoms", Route::Symptoms),
    ("/recipes", Route::Recipes),
    ("/recipes/{recipe}", Route::Recipe),
    ("/labs", Route::Labs),
    ("/labs/{lab}", Route::Workbench),
    ("/runs", Route::Runs),
    ("/runs/{id}", Route::Run),
    ("/compare", Route::Compare),
    ("/lessons", Route::Lessons),
    ("/lessons/{lesson}", Route::Lesson),
    ("/summary", Route::Summary),
    ("/challenges", Route::Challenges),
    ("/challenges/{challenge}", Route::Challenge),
    ("/exercises", Route::Exercises),
    ("/exercises/{exercise}", Route::Exercise),
    ("/incidents", Route::Incidents),
    ("/incidents/{incident}", Route::Incident),
    ("/services", Route::Services),
];

/// The page at a path, and the variable part of the path.
pub(crate) fn route_of(path: &str) -> Option<(Route, &str)> {
    PATHS.into_iter().find_map(|(pattern, route)| match pattern.split_once('{') {
        Some((folder, _)) => path
            .strip_prefix(folder)
            .filter(|name| !name.is_empty() && !name.contains('/'))
            .map(|name| (route, name)),
        None => (path == pattern).then_some((route, "")),
    })
}

/// Returns the router for the pages and the static files. Any other path gets the app's "not found" page.
pub fn router(state: &AppState) -> Router {
    // This fails harmlessly if another server in this process has already done it.
    let _ = Executor::init_tokio();
    let pages = PATHS
        .into_iter()
        .fold(Router::new(), |pages, (path, page)| pages.route(path, page_route(page, state)));
    let pages = pages.route("/rehearsals/{challenge}", get(rehearsal).with_state(state.clone()));
    let lessons = Router::new()
        .route(&format!("{RECORDINGS}/{{lesson}}"), get(lesson_scenes::recording))
        .route(&format!("{IDEA_RUNS}/{{lesson}}/{{question}}"), get(ideas::idea_run))
        .route(COMPARISON, get(lesson_comparison::read).post(lesson_comparison::repeat));
    let pages = pages.merge(lessons.merge(incidents::routes()).with_state(state.clone()));
    let pages = pages
        .route("/question-runs/{lesson}/{question}", get(recordings::question_run).with_state(state.clone()));
    let files = site::files(&state.site, Router::new().fallback_service(page_route(Route::Missing, state)));
    // A page contains the catalog, which compresses well. Files that the builder has compressed pass unchanged.
    pages.fallback_service(files).layer(CompressionLayer::new().zstd(false))
}

/// Returns a router that renders the pages for a static site.
pub(crate) fn static_router(state: &AppState, site: StaticSite) -> Router {
    router(state).route(INSTALL_PAGE, page_route(Route::Install, state)).layer(Extension(site))
}

/// The run from which a challenge's page learns what its actors will do.
async fn rehearsal(
    State(state): State<AppState>,
    Path(name): Path<String>,
) -> Result<Json<Vec<Entry>>, ApiError> {
    let catalog = state.lab.catalog();
    let challenge =
        catalog.challenge(&name).ok_or_else(|| ApiError::NoSuchPath(format!("/rehearsals/{name}")))?;
    Ok(Json(state.samples.rehearsal(&state.lab, challenge).await))
}

fn page_route(page: Route, state: &AppState) -> MethodRouter {
    let handler = move |State(state), request| show(state, page, request);
    get(handler).fallback(wrong_method).with_state(state.clone())
}

/// Renders a page completely before it is sent, because it must be readable without scripts.
async fn show(state: AppState, page: Route, mut request: Request) -> Response {
    // An unreadable name matches nothing, and the page reports that.
    let name = request.extract_parts().await.map_or_else(|_| String::new(), |Path(name)| name);
    let query: Pairs = Query::try_from_uri(request.uri()).map(|Query(pairs)| pairs).unwrap_or_default();
    if page == Route::Workbench
        && let Some(challenge) = value(&query, CHALLENGE_KEY)
        && state.lab.catalog().challenge(&challenge).is_some()
    {
        return Redirect::to(&play_address(&challenge)).into_response();
    }
    if page == Route::Incident && request.extensions().get::<StaticSite>().is_none() {
        incidents::prepare(&state, &name, &query);
    }
    let (scene, recordings) = tokio::join!(
        state.samples.lesson_scenes.of_page(&state.lab, page, &name),
        state.samples.recorder.of_page(&state.lab, page, &name)
    );
    let static_site = request.extensions().get::<StaticSite>().cloned();
    let data = page_data(&state, page, &name, &query).await;
    let is_on_path = matches!(
        page,
        Route::Home
            | Route::Lessons
            | Route::Lesson
            | Route::Challenge
            | Route::Exercise
            | Route::Dashboard
            | Route::Incident
            | Route::Summary
    );
    let lessons = state.lab.lessons();
    let lesson = lessons.get(&name).filter(|_| page == Route::Lesson).map(LessonPage::of);
    let path =
        is_on_path.then(|| LearningPath::with_lessons(&state.lab.catalog(), &outline(&state), &lessons));
    let path = if static_site.is_some() { path.map(LearningPath::lessons_only) } else { path };
    let lists_exercises = matches!(page, Route::Exercises | Route::Exercise | Route::Lessons | Route::Search);
    let outline = lists_exercises.then(|| outline(&state));
    let (options, visit) = (state.site.options(state.address), Visit { route: page, name, query, data });
    let is_shared = state.share.is_some();
    let document = move || app::html_document(options.clone(), visit.clone(), is_shared);
    let catalog = state.lab.catalog();
    let has_teachers_shop = page == Route::Dashboard && state.owners.teachers(&state.shops).is_some();
    let is_postgres_pending = state.lab.postgres_state().is_pending();
    let class_scripts = request.extensions().get::<ClassScripts>().cloned();
    let context = move || {
        take_nonce();
        provide_if_some(class_scripts.clone());
        provide_if_some(static_site.clone());
        provide_if_some((page == Route::Dashboard).then(ideas::menu));
        provide_if_some(outline.clone());
        provide_if_some(scene.clone());
        provide_if_some(lesson.clone());
        provide_context(lessons.clone());
        provide_if_some(path.clone());
        if is_postgres_pending {
            provide_context(PendingPostgres);
        }
        if has_teachers_shop {
            provide_context(TeachersShop);
        }
        provide_context(catalog.clone());
        provide_context(recordings.clone());
        provide_context(app::reference::search::index::Gallery::new(gallery::documents));
    };
    leptos_axum::render_app_to_stream_in_order_with_context(context, document)(request).await
}

fn provide_if_some<T: Send + Sync + 'static>(value: Option<T>) {
    if let Some(value) = value {
        provide_context(value);
    }
}

/// Lists the server's exercises for the pages that link to them, in the order of the path.
fn outline(state: &AppState) -> Outline {
    let all = state.exercises.all().iter().map(|exercise| &exercise.about);
    let links =
        all.map(|about| ExerciseLink::new(&about.name, &about.title, &about.summary, about.database.title()));
    let outline = Outline(links.collect());
    LearningPath::with_lessons(&state.lab.catalog(), &outline, &state.lab.lessons()).sorted(outline)
}

/// Makes the page use the nonce of the policy header, instead of one that leptos generates.
fn take_nonce() {
    let nonce = use_context::<Parts>().and_then(|parts| parts.extensions.get::<PageNonce>().cloned());
    if let Some(PageNonce(nonce)) = nonce {
        provide_context(nonce);
    }
}

async fn wrong_method(method: Method, request: Request) -> ApiError {
    ApiError::WrongMethod { method: method.to_string(), path: request.uri().path().to_owned() }
}
