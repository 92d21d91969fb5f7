//! Builds a static site: records the scenes and the lessons' runs, renders their pages, and redirects the links to files.
//!
//! The pages come from the server's own router, without a socket. Its lab is new and has no class, so the site cannot
//! hold a stored run or a join code.

mod contents;
pub(crate) mod folder;
pub(crate) mod links;
mod recordings;
mod scenes;
mod wasm_paths;

use std::collections::BTreeMap;

use app::platform::static_site::StaticSite;
use axum::Router;
use axum::body::{Body, to_bytes};
use axum::http::{Request, StatusCode};
use indicatif::ProgressBar;
use model::spec::catalog::Catalog;
use tower::ServiceExt;

use self::contents::Page;
use self::links::Links;
use crate::pages;
use crate::state::AppState;

/// The largest page or recording, in bytes.
const RESPONSE_BYTES_MAX: usize = 32 << 20;

/// The content of each file, by its path from the site's root. A path begins with a slash.
pub(crate) type Files = BTreeMap<String, Vec<u8>>;

/// Describes the site that this catalog gives.
pub(crate) fn describe(catalog: &Catalog, base: String, repository: Option<String>) -> StaticSite {
    let mut site = StaticSite {
        base,
        repository,
        pages: contents::pages(catalog).into_iter().map(|page| page.path).collect(),
        ..StaticSite::default()
    };
    let questions = || catalog.lessons.iter().flat_map(|lesson| &lesson.parts);
    for store in catalog.engines_of("store") {
        if store.available && questions().any(|question| question.spec.engine.store == store.name) {
            site.databases.push(store.title.clone());
        }
    }
    site
}

/// Returns all files of the site, or a sentence that says what failed. The caller closes the state's shops.
pub(crate) async fn build(
    state: &AppState,
    site: &StaticSite,
    origin: Option<&str>,
    progress: &ProgressBar,
) -> Result<Files, String> {
    let mut files =
        state.site.contents().map_err(|error| format!("The browser's files cannot be read: {error}."))?;
    let links = Links::new(site, files.keys().cloned().collect());
    for (path, content) in &mut files {
        match path.rsplit('.').next() {
            Some("css") => *content = links.in_style(&String::from_utf8_lossy(content)).into_bytes(),
            Some("wasm") => wasm_paths::hide(content),
            _ => {}
        }
    }
    progress.inc_length(site.pages.len() as u64);
    // A page embeds the recordings that exist, so those come first.
    let (recordings, engines) = recordings::record_all(state, &pages::router(state), progress).await?;
    files.extend(recordings);
    let mut recorded = site.clone();
    recorded.scene_engines = engines;
    let router = pages::static_router(state, recorded);
    progress.set_message("Rendering the pages");
    let root = origin.map(|origin| format!("{origin}{}", site.base));
    for page in contents::pages(&state.lab.catalog()) {
        let html = page.with_tags(&get(&router, &page.source, StatusCode::OK).await?, root.as_deref());
        files
            .insert(format!("{}index.html", links::folder_of(&page.path)), links.in_page(&html).into_bytes());
        progress.inc(1);
    }
    let missing = Page::not_found();
    let html = missing.with_tags(&get(&router, &missing.source, StatusCode::NOT_FOUND).await?, None);
    files.insert(missing.path, links.in_page(&html).into_bytes());
    // GitHub Pages would otherwise pass a published branch through Jekyll.
    files.insert("/.nojekyll".to_owned(), Vec::new());
    Ok(files)
}

/// Returns the router's answer to a GET, if it has the expected status.
async fn get(router: &Router, path: &str, expected: StatusCode) -> Result<String, String> {
    let failed = |cause: String| format!("{path} cannot be exported: {}.", cause.trim_end_matches('.'));
    let request = Request::get(path).body(Body::empty()).map_err(|error| failed(error.to_string()))?;
    let Ok(response) = router.clone().oneshot(request).await;
    let status = response.status();
    let body = to_bytes(response.into_body(), RESPONSE_BYTES_MAX)
        .await
        .map_err(|error| failed(error.to_string()))?;
    if status == expected {
        return Ok(String::from_utf8_lossy(&body).into_owned());
    }
    let problem: serde_json::Value = serde_json::from_slice(&body).unwrap_or_default();
    Err(failed(problem["detail"].as_str().map_or_else(|| status.to_string(), str::to_owned)))
}
