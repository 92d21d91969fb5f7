//! Tests the OpenAPI description, the API page, the journal schema and the metrics.

use serde_json::Value;

use super::client::{QUICK, Server};

async fn json(server: &Server, path: &str) -> Value {
    let answer = server.get(path).await;
    assert_eq!(answer.status, 200, "{path}: {answer:?}");
    serde_json::from_str(&answer.body).unwrap()
}

#[tokio::test]
async fn documented_get_calls_succeed() {
    let server = Server::start().await;
    let openapi = json(&server, "/api/v1/openapi.json").await;
    let paths = openapi["paths"].as_object().unwrap();
    assert!(openapi["openapi"].as_str().unwrap().starts_with("3."), "{openapi}");
    for (path, methods) in paths.iter().filter(|(path, _)| !path.contains('{')) {
        if methods.get("get").is_some_and(|get| get["responses"].get("101").is_none()) {
            assert_eq!(server.get(path).await.status, 200, "{path}");
        }
    }
    for path in ["/api/v1/runs", "/api/v1/runs/{id}/journal", "/api/v1/runs/{id}/feed"] {
        assert!(paths.contains_key(path), "{path} is not described");
    }
}

#[tokio::test]
async fn calls_that_write_document_507() {
    let openapi = json(&Server::start().await, "/api/v1/openapi.json").await;
    for (path, method) in [
        ("/api/v1/runs", "post"),
        ("/api/v1/runs/{id}", "delete"),
        ("/api/v1/runs/{id}/pin", "put"),
        ("/api/v1/runs/{id}/pin", "delete"),
    ] {
        assert!(openapi["paths"][path][method]["responses"]["507"].is_object(), "{method} {path}");
    }
}

#[tokio::test]
async fn journal_schema_names_every_event() {
    let server = Server::start().await;
    let schema = server.get("/api/v1/journal.schema.json").await.body;
    let id = server.run(QUICK).await;
    for entry in server.journal(&id, 0).await {
        let name = format!("\"{}\"", entry.event.name());
        assert!(schema.contains(&name), "{name} is not in the schema");
    }
}

#[tokio::test]
async fn docs_page_lists_every_path() {
    let server = Server::start().await;
    let page = server.get("/api/docs").await;
    assert!(page.header("content-type").starts_with("text/html"), "{page:?}");
    let openapi = json(&server, "/api/v1/openapi.json").await;
    for path in openapi["paths"].as_object().unwrap().keys() {
        assert!(page.body.contains(path.as_str()), "{path} is not on the page");
    }
}

#[tokio::test]
async fn metrics_use_the_prometheus_format() {
    let server = Server::start().await;
    server.run(QUICK).await;
    let answer = server.get("/metrics").await;
    assert_eq!(answer.status, 200);
    assert!(answer.header("content-type").starts_with("text/plain"), "{answer:?}");
    let samples = answer.body.lines().filter(|line| !line.starts_with('#'));
    for sample in samples {
        let (_, value) = sample.rsplit_once(' ').unwrap();
        assert!(value.parse::<f64>().is_ok(), "{sample}");
    }
    assert!(answer.body.contains("# TYPE "), "{}", answer.body);
}

#[tokio::test]
async fn error_type_links_to_its_documentation() {
    let server = Server::start().await;
    let refused: Value = serde_json::from_str(&server.get("/api/v1/runs/none").await.body).unwrap();
    let answer = server.get(refused["type"].as_str().unwrap()).await;
    assert_eq!((answer.status, answer.header("location")), (303, "/api/docs#no-such-run"), "{answer:?}");
    assert!(server.get("/api/docs").await.body.contains("id=\"no-such-run\""));
    assert_eq!(server.get("/problems/nothing").await.status, 404);
}

#[tokio::test]
async fn schema_forbids_rejected_queries() {
    let server = Server::start().await;
    let openapi = json(&server, "/api/v1/openapi.json").await;
    let parameter = |path: &str, method: &str, name: &str| {
        let all = openapi["paths"][path][method]["parameters"].as_array().unwrap();
        all.iter().find(|parameter| parameter["name"] == name).unwrap().clone()
    };
    assert_eq!(server.get("/api/v1/runs?before=00").await.status, 400);
    assert_eq!(
        parameter("/api/v1/runs", "get", "before")["schema"]["pattern"],
        "^[0-9A-Fa-f]{8}(-[0-9A-Fa-f]{4}){3}-[0-9A-Fa-f]{12}$"
    );
    assert_eq!(server.send("PUT /api/v1/follow", &[], b"").await.status, 400);
    assert_eq!(parameter("/api/v1/follow", "put", "page")["required"], true);
    assert_eq!(server.send("PUT /api/v1/follow?page=/runs/a&picked=0", &[], b"").await.status, 400);
    assert_eq!(parameter("/api/v1/follow", "put", "picked")["schema"]["minimum"], 1);
}

#[tokio::test]
async fn schema_forbids_load_without_actors() {
    let server = Server::start().await;
    let id = server.run(QUICK).await;
    let body = br#"{"move_id":"m","kind":"load","actors":"","percent":50}"#;
    let line = format!("POST /api/v1/runs/{id}/hand");
    let rejected = server.send(&line, &[("Content-Type", "application/json")], body).await;
    assert_eq!(rejected.problem().faults[0].field, "actors");
    let openapi = json(&server, "/api/v1/openapi.json").await;
    let kinds = openapi["components"]["schemas"]["HandMove"]["oneOf"].as_array().unwrap();
    let actors = kinds.iter().find_map(|kind| kind["properties"].get("actors")).unwrap();
    assert_eq!(actors["minLength"], 1);
}
