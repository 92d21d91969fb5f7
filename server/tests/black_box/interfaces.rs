//! Pins what users' programs rely on: the API, the journal's schema, the catalog, the flags and the page addresses.
//!
//! If a snapshot loses or renames something, the changelog needs an upgrade step.

use serde_json::Value;

use super::client::Server;
use super::compatibility::{NEWEST, items, server_on_released_data, text};

fn pretty(mut document: Value) -> String {
    document.sort_all_objects();
    serde_json::to_string_pretty(&document).unwrap()
}

fn values_mut(object: &mut Value) -> impl Iterator<Item = &mut Value> {
    object.as_object_mut().unwrap().values_mut()
}

#[tokio::test]
async fn openapi_is_unchanged() {
    let mut api: Value = Server::start().await.get("/api/v1/openapi.json").await.json();
    // The calls repeat the same examples of errors, so only their names are pinned.
    for call in values_mut(&mut api["paths"]).flat_map(values_mut) {
        for response in values_mut(&mut call["responses"]) {
            if let Some(examples) = response.pointer_mut("/content/application~1problem+json/examples") {
                let mut names: Vec<String> = examples.as_object().unwrap().keys().cloned().collect();
                names.sort();
                *examples = names.join(", ").into();
            }
        }
    }
    insta::assert_snapshot!(pretty(api));
}

#[tokio::test]
async fn journal_schema_is_unchanged() {
    let schema = Server::start().await.get("/api/v1/journal.schema.json").await.json();
    insta::assert_snapshot!(pretty(schema));
}

/// The catalog's lists, each with the fields that copy source files, test records or lessons. Those are most of its
/// size, and the OpenAPI's snapshot has their shape.
const COPIED_FIELDS: [(&str, &[&str]); 2] =
    [("strategies", &["source", "source_path", "promises"]), ("lessons", &["parts"])];

#[tokio::test]
async fn catalog_is_unchanged() {
    let mut catalog: Value = Server::start().await.get("/api/v1/catalog").await.json();
    for (list, fields) in COPIED_FIELDS {
        for card in catalog[list].as_array_mut().unwrap() {
            for field in fields {
                card.as_object_mut().unwrap().remove(*field).unwrap();
            }
        }
    }
    insta::assert_snapshot!(pretty(catalog));
}

fn help(command: &[&str]) -> String {
    let mut program = test_support::program(env!("CARGO_BIN_EXE_interleave"));
    // The help shows the values of its variables.
    let output = program.env_remove("INTERLEAVE_LISTEN").args(command).arg("--help").output().unwrap();
    assert!(output.status.success(), "{output:?}");
    String::from_utf8(output.stdout).unwrap()
}

#[test]
fn help_of_every_command_is_unchanged() {
    let overview = help(&[]);
    let listed = overview.lines().skip_while(|line| *line != "Commands:").skip(1);
    let commands = listed.map_while(|line| line.split_whitespace().next());
    let mut pages = format!("$ interleave --help\n{overview}");
    for command in commands.filter(|command| *command != "help") {
        pages += &format!("\n$ interleave {command} --help\n{}", help(&[command]));
    }
    insta::assert_snapshot!(pages);
}

#[tokio::test]
async fn routes_answer_with_a_documented_status() {
    let (server, _data) = server_on_released_data(NEWEST).await;
    let api: Value = server.get("/api/v1/openapi.json").await.json();
    let stored = NEWEST.json("stored-runs.json");
    let runs = items(&stored);
    for (path, methods) in api["paths"].as_object().unwrap() {
        for (method, call) in methods.as_object().unwrap() {
            // The run that is deleted is not the one that the other calls use.
            let run = if method == "delete" && path.ends_with("{id}") { &runs[2] } else { &runs[1] };
            let name = if path.contains("/exercises/") { "lost-update" } else { "stock" };
            let mut address = path.replace("{id}", text(&run["id"])).replace("{name}", name);
            address = address.replace("{anomaly}", "lost_updates");
            for number in ["{n}", "{action}", "{order_id}", "{comparison}"] {
                address = address.replace(number, "1");
            }
            let line = format!("{} {address}", method.to_uppercase());
            assert!(!line.contains('{'), "{line} needs a value for its parameter");
            let answer = server.send(&line, &[], b"").await;
            let is_documented = call["responses"].get(answer.status.to_string()).is_some();
            assert!(is_documented && ![405, 500].contains(&answer.status), "{line}: {answer:?}");
            // No shop has a run's id, and only its route says so.
            if answer.status == 404 {
                assert_eq!(answer.problem().kind, "/problems/no-such-system", "{line}");
            }
        }
    }
}

/// Whether a page shows an error message beside a field, or about its address.
fn shows_error(page: &str) -> bool {
    let after_tags = page.split("data-testid=\"fault-").skip(1).filter_map(|rest| rest.split_once('>'));
    let contents = after_tags.filter_map(|(_, rest)| rest.split_once("</"));
    contents.into_iter().any(|(content, _)| content.contains(char::is_alphabetic))
}

/// `addresses.txt` has the links of the pages and the manual at commit 87188e5f, which users may have saved.
#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn page_addresses_open_without_an_error() {
    let server = Server::start().await;
    for address in include_str!("addresses.txt").lines().chain(["/healthz", "/readyz"]) {
        let page = server.get(address).await;
        assert_eq!((page.status, shows_error(&page.body)), (200, false), "{address}");
    }
    for wrong in ["/labs/concurrency?strategy=magic", "/labs/concurrency?colour=red", "/compare?buyers=900"] {
        assert!(shows_error(&server.get(wrong).await.body), "{wrong}");
    }
}
