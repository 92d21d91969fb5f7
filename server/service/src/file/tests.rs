//! Tests the reading of test files.

use proptest::prelude::*;
use serde_json::json;

use super::*;

const WHOLE: &str = r#"faults = ["crash", "lost-response"]
allow_status = [503]

[service]
command = "node server.js"
env = { BROKER_URL = "{{outside}}/broker" }
ready = "/health"

[setup]
sql = """
insert into stock values (1, 1)"""
[[setup.request]]
path = "/login"
json = { user = "a" }
capture = { token = "/access_token" }

[[session]]
name = "buyer"
copies = 2
[[session.request]]
path = "/orders"
headers = { Authorization = "Bearer {{token}}", Idempotency-Key = "order-{{client_id}}" }
json = { product = 1 }

[[message]]
name = "paid"
path = "/events"
json = { id = "e2", order = 1, version = 2 }
sign = { scheme = "stripe", secret = "test" }

[[after]]
path = "/relay"
method = "post"

[[stub]]
path = "/charges"
status = 402

[[invariant]]
name = "never oversold"
sql = "select count(*) <= 1 from sale"
"#;

fn parse(text: &str) -> Result<TestFile, ScriptError> {
    TestFile::parse(text, Path::new(""), |_| Err("it does not exist".into()))
}

#[test]
fn every_section_is_read() {
    for text in [WHOLE.to_owned(), WHOLE.replace('\n', "\r\n")] {
        let file = parse(&text).unwrap().0;
        let sessions =
            Vec::from_iter(file.sessions.iter().map(|session| (&*session.name, session.client_id)));
        assert_eq!(sessions, [("buyer-1", 0), ("buyer-2", 1), ("paid-1", 2), ("paid-2", 2)]);
        assert_eq!((file.service.processes, file.crashes, file.loses_responses), (4, true, true));
        assert_eq!(Vec::from_iter(file.programs.iter().map(|program| program.is_symmetric)), [false, true]);
        assert_eq!(file.setup.sql.as_ref().unwrap().line, 11);
        assert_eq!(Vec::from_iter(file.requests().map(|request| request.line)), [12, 20, 25, 31]);
        assert!(file.requests().all(|request| request.method == "POST"));
    }
}

#[test]
fn mistakes_name_their_line_and_remedy() {
    for (right, wrong, line, remedy) in [
        ("copies", "copys", 19, "did you mean copies?"),
        ("{{token}}", "{{tokn}}", 22, "did you mean token?"),
        ("{{outside}}", "{{client_id}}", 6, "database_url"),
        ("\"crash\"", "\"crsh\"", 1, "did you mean crash?"),
        ("ready = \"/health\"", "settle_ms = 5", 7, "top of the file"),
        ("[[invariant]]", "[invariant]", 39, "write [[invariant]]"),
        ("\"/orders\"", "\"http://example.com/\"", 21, "starts with /"),
        ("copies = 2", "copies = 99", 19, "from 1 to 12"),
        ("\"/access_token\"", "\"access_token\"", 15, "JSON pointer"),
        ("name = \"paid\"", "name = \"buyer\"", 25, "taken"),
        ("product = 1", "product: 1", 23, "not TOML"),
    ] {
        let error = parse(&WHOLE.replace(right, wrong)).err().expect(wrong);
        assert!(error.line == line && error.message.contains(remedy), "{wrong}: {error}");
    }
}

#[test]
fn a_whole_capture_keeps_its_type() {
    let variables = template::Variables::from([("id".into(), json!(7))]);
    let filled =
        template::fill_json(&json!({"a": "{{id}}", "b": ["n-{{ id }}"], "c": "{{{id}}}"}), &variables);
    assert_eq!(filled, json!({"a": 7, "b": ["n-7"], "c": "{7}"}));
}

proptest! {
    #[test]
    fn an_edited_file_is_read_or_refused_at_one_of_its_lines(at in 0..WHOLE.len(), cut in 0..30_usize, added in "\\PC{0,6}|[\\[\\]{}\"=\n.]{1,4}") {
        let text = format!("{}{added}{}", &WHOLE[..at], &WHOLE[(at + cut).min(WHOLE.len())..]);
        if let Err(error) = parse(&text) {
            prop_assert!((1..=text.lines().count() + 1).contains(&error.line) && !error.message.is_empty());
        }
    }

    #[test]
    fn a_text_without_names_stays(text in "[{} a\"é]{0,20}") {
        prop_assume!(template::names(&text).is_empty());
        prop_assert_eq!(template::fill(&text, &template::Variables::new()), text);
    }
}
