//! Tests the headers and static files of pages.

use app::labs::state::draft::Draft;
use model::journal::event::Event;
use model::journal::verdict::Ruling;
use model::spec::catalog::Catalog;
use server::pages::site::Site;

use super::client::{Folder, Server};

/// Creates a site with the builder's layout and placeholder files.
fn site(folder: &Folder) -> Site {
    folder.file("hash.txt", "js: 0a\nwasm: 0b\ncss: 0c\n");
    folder.file("pkg/interleave.0a.js", "export default 1;\n");
    folder.file("pkg/interleave.0a.js.br", "squeezed");
    folder.file("pkg/interleave.0a.js.gz", "zipped");
    folder.file("robots.txt", "all welcome\n");
    Site::at(&folder.0).unwrap()
}

#[tokio::test]
async fn hashed_files_are_cached_for_ever() {
    let folder = Folder::new();
    let server = Server::with(site(&folder)).await;
    let hashed = server.get("/pkg/interleave.0a.js").await;
    assert_eq!((hashed.status, hashed.body.as_str()), (200, "export default 1;\n"));
    assert!(hashed.header("cache-control").contains("immutable"), "{hashed:?}");
    let other = server.get("/robots.txt").await;
    assert_eq!((other.status, other.header("cache-control")), (200, "no-cache"), "{other:?}");
}

#[tokio::test]
async fn precompressed_copies_are_served() {
    let folder = Folder::new();
    let server = Server::with(site(&folder)).await;
    let answer = server.send("GET /pkg/interleave.0a.js", &[("Accept-Encoding", "gzip, br")], b"").await;
    assert_eq!((answer.header("content-encoding"), answer.body.as_str()), ("br", "squeezed"), "{answer:?}");
    assert!(answer.header("content-type").contains("javascript"), "{answer:?}");
    let answer = server.send("GET /pkg/interleave.0a.js", &[("Accept-Encoding", "gzip, deflate")], b"").await;
    assert_eq!((answer.header("content-encoding"), answer.body.as_str()), ("gzip", "zipped"), "{answer:?}");
}

#[tokio::test]
async fn every_response_has_security_headers() {
    let server = Server::start().await;
    for path in ["/", "/nowhere", "/api/v1/catalog", "/api/v1/nothing", "/healthz"] {
        let answer = server.get(path).await;
        let policy = answer.header("content-security-policy");
        for part in ["default-src 'none'", "frame-ancestors 'none'", "'wasm-unsafe-eval'", "'nonce-"] {
            assert!(policy.contains(part), "{path}: {policy}");
        }
        assert!(!policy.contains("script-src 'self' 'unsafe-inline'"), "{path}: {policy}");
        assert_eq!(answer.header("x-content-type-options"), "nosniff", "{path}");
        assert_eq!(answer.header("referrer-policy"), "same-origin", "{path}");
    }
}

#[tokio::test]
async fn files_outside_the_site_are_not_served() {
    let folder = Folder::new();
    folder.file("secret.txt", "secret\n");
    folder.file("site/hash.txt", "js: 0a\nwasm: 0b\ncss: 0c\n");
    folder.file("site/pkg/interleave.0a.js", "");
    let server = Server::with(Site::at(&folder.0.join("site")).unwrap()).await;
    for path in ["/../secret.txt", "/%2e%2e/secret.txt", "/pkg/../../secret.txt", "/..%2fsecret.txt"] {
        let answer = server.get(path).await;
        assert!(answer.status >= 400 && !answer.body.contains("secret\n"), "{path}: {answer:?}");
    }
}

#[tokio::test]
async fn inline_scripts_carry_the_policy_nonce() {
    let folder = Folder::new();
    let server = Server::with(site(&folder)).await;
    let page = server.get("/").await;
    assert_eq!(page.status, 200, "{page:?}");
    let policy = page.header("content-security-policy");
    let (_, nonce) = policy.split_once("'nonce-").unwrap();
    let (nonce, _) = nonce.split_once('\'').unwrap();
    let inline: Vec<&str> = page.body.split("<script").skip(1).filter(|tag| !tag.contains("src=")).collect();
    assert!(!inline.is_empty(), "leptos starts the page with an inline script");
    for tag in inline {
        assert!(tag.contains(&format!("nonce=\"{nonce}\"")), "{tag}");
    }
    let again = server.get("/").await;
    assert_ne!(again.header("content-security-policy"), policy, "a nonce is used once");
}

#[tokio::test]
async fn page_links_the_hashed_files() {
    let folder = Folder::new();
    let server = Server::with(site(&folder)).await;
    let page = server.get("/").await;
    for file in ["/pkg/interleave.0a.js", "/pkg/interleave.0b.wasm", "/pkg/interleave.0c.css"] {
        assert!(page.body.contains(file), "{file}: {page:?}");
    }
}

#[tokio::test]
async fn lab_page_shows_its_catalog_title() {
    let server = Server::start().await;
    let catalog: Catalog = server.get("/api/v1/catalog").await.json();
    let lab = &catalog.labs[0];
    let page = server.get(&format!("/labs/{}", lab.name)).await;
    assert_eq!(page.status, 200, "{page:?}");
    assert!(
        page.header("content-type").starts_with("text/html") && page.body.contains(&lab.title),
        "{page:?}"
    );
}

#[tokio::test]
async fn lesson_explains_a_missing_database() {
    let server = Server::start().await;
    let catalog: Catalog = server.get("/api/v1/catalog").await.json();
    let lesson = catalog.lessons.iter().find(|lesson| lesson.name == "levels").unwrap();
    let (away, here): (Vec<_>, Vec<_>) =
        lesson.parts.iter().partition(|part| catalog.missing_store(&part.spec).is_some());
    assert!(!away.is_empty() && !here.is_empty());
    let page = server.get("/lessons/levels").await;
    let times = |mark: &str| page.body.matches(mark).count();
    assert_eq!((times("data-testid=\"lacked\""), times("To see the run")), (away.len(), away.len()));
    assert_eq!(times("data-testid=\"answer-1\""), lesson.parts.len(), "every question can be answered");
    let recording: serde_json::Value = server.get("/question-runs/levels/1").await.json();
    assert_eq!(recording, serde_json::json!({ "right": 1, "picture": null }));
    for unknown in ["levels/0", "levels/99", "levels/x", "none/1"] {
        assert_eq!(server.get(&format!("/question-runs/{unknown}")).await.status, 404, "{unknown}");
    }
    assert_eq!(times("class=\"scene-after\""), lesson.parts.len());
}

#[tokio::test]
async fn unknown_pages_return_an_html_404() {
    let folder = Folder::new();
    let server = Server::with(site(&folder)).await;
    for path in ["/nowhere", "/runs/none", "/runs/a%20b%ff", "/pkg/interleave.ffff.js", "/labs/none"] {
        let page = server.get(path).await;
        assert_eq!(page.status, 404, "{path}: {page:?}");
        assert!(
            page.header("content-type").starts_with("text/html") && page.body.contains("<h1"),
            "{page:?}"
        );
        assert!(!page.header("cache-control").contains("immutable"), "{page:?}");
    }
    let refused = server.send("POST /nowhere", &[], b"").await;
    assert_eq!((refused.status, refused.problem().kind.as_str()), (405, "/problems/wrong-method"));
}

#[tokio::test]
async fn pages_are_compressed_on_request() {
    let server = Server::start().await;
    let plain = server.get("/labs/concurrency").await;
    assert_eq!((plain.status, plain.header("content-encoding")), (200, ""));
    for coding in ["gzip", "br"] {
        let answer = server.send("GET /labs/concurrency", &[("Accept-Encoding", coding)], b"").await;
        assert_eq!((answer.status, answer.header("content-encoding")), (200, coding));
    }
}

/// Uses the page's own schedule and pace, because a message that is late at a faster pace may not be late at this one.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn default_message_runs_break_an_invariant() {
    let server = Server::start().await;
    let catalog: Catalog = server.get("/api/v1/catalog").await.json();
    let mut runs = Vec::new();
    for lab in ["messages", "duplicates", "outbox", "whole"] {
        let (draft, errors) = Draft::read(lab, Draft::opening(lab, &catalog), &catalog);
        assert!(errors.is_empty(), "{lab}: {errors:?}");
        let spec = serde_json::to_string(&draft.spec(&catalog).unwrap()).unwrap();
        runs.push((lab, server.run(&spec).await));
    }
    for (lab, run) in runs {
        let entries = server.feed(&run, 0).await.entries().await;
        let Some(Event::Verdict(verdict)) = entries.last().map(|entry| &entry.event) else {
            panic!("{lab}: no verdict")
        };
        assert!(verdict.judgements.iter().any(|judgement| judgement.ruling == Ruling::Broken), "{lab}");
    }
}

#[tokio::test]
async fn hostile_addresses_are_escaped_or_404() {
    let server = Server::start().await;
    let page = server.get("/labs/concurrency?seed=%3C/script%3E%3Cb%3E").await;
    assert_eq!(page.status, 200, "{page:?}");
    assert!(!page.body.contains("</script><b>") && page.body.contains(r"\u003c/script>"));
    let catalog: model::spec::catalog::Catalog = server.get("/api/v1/catalog").await.json();
    let lab = catalog.labs.iter().find(|lab| lab.name == "concurrency").unwrap();
    assert!(page.body.contains(&format!("<title>{}", lab.title)));
    for path in ["/labs/%ff", "/runs/%ff", "/lessons/%ff"] {
        let page = server.get(path).await;
        assert!(page.status == 404 && page.body.contains("<h1"), "{path}: {}", page.status);
    }
}
