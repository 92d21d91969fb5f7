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
    for text in [WHOLE.to_owned(), WHOLE.replace('\n', "\r\n"), WHOLE.replace('\n', "\r")] {
        let file = parse(&text).unwrap().0;
        let sessions: Vec<_> =
            file.sessions.iter().map(|session| (&*session.name, session.client_id.get())).collect();
        assert_eq!(sessions, [("buyer-1", 0), ("buyer-2", 1), ("paid-1", 2), ("paid-2", 2)]);
        assert_eq!(file.services[ServiceId::FIRST].processes, 4);
        assert_eq!(file.faults, [FaultKind::Crash, FaultKind::LostResponse]);
        assert_eq!(
            file.programs.iter().map(|program| program.is_symmetric).collect::<Vec<_>>(),
            [false, true]
        );
        assert_eq!(file.setup.sql.as_ref().unwrap().line.0, 11);
        assert_eq!(file.requests().map(|request| request.line.0).collect::<Vec<_>>(), [12, 20, 25, 31]);
        assert!(file.requests().all(|request| request.method == "POST"));
    }
}

#[test]
fn no_break_spaces_are_spaces_except_in_strings_of_toml_and_of_its_sql() {
    let pasted =
        "  [[invariant]] # it's pasted\nname = 'a b'\nsql = \"select 'a b' > ''\"".replace(' ', "\u{a0}");
    let file = parse(&format!("{WHOLE}{pasted}")).unwrap().0;
    assert_eq!(file.invariants[InvariantId::new(1)].name, "a\u{a0}b");
    assert_eq!(file.invariants[InvariantId::new(1)].sql.text, "select 'a\u{a0}b' > ''");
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

const WORKERS: &str = r#"faults = ["expire", "lost-call", "expire"]
preemptions = 0
assume = ["no-redelivery", "no-timeouts"]
ignore = ["log",
  "page.label"]
[setup]
cache = ["migrations/**"]
[[worker]]
name = "billing"
command = "python worker.py"
copies = 2
env = { QUEUE = "{{redis_url}}/1" }
reaper = "update job set owner = null"
[[worker]]
command = "node relay.js"
"#;

/// Parses `text` as a test file in the folder `tests`, with `files` as a fake file system.
fn parse_among(text: &str, files: &[(&str, &str)]) -> Result<Arc<Parts>, ScriptError> {
    let read = |path: &Path| {
        let found = files.iter().find(|(name, _)| path.ends_with(name));
        found.map(|(_, text)| (*text).to_owned()).ok_or_else(|| "it does not exist".to_owned())
    };
    TestFile::parse(text, Path::new("tests"), read).map(|file| file.0)
}

fn with_request(keys: &str) -> Result<Arc<Parts>, ScriptError> {
    parse_among(&format!("service.command = 'a'\n[[session]]\n[[session.request]]\npath = '/'\n{keys}"), &[])
}

#[test]
fn a_file_may_have_only_workers() {
    let file = parse(WORKERS).unwrap().0;
    assert!(file.services.is_empty() && file.sessions.is_empty());
    assert_eq!(file.faults, [FaultKind::LostCall, FaultKind::Expire]);
    assert_eq!(file.assume, [Assumption::NoTimeouts, Assumption::NoRedelivery]);
    assert_eq!(file.preemptions, Some(0));
    assert_eq!(file.ignore.iter().map(|name| name.line.0).collect::<Vec<_>>(), [4, 5]);
    assert_eq!(file.setup.cache[0].text, "migrations/**");
    assert_eq!([file.workers[0].name_of(1), file.workers[1].name_of(0)], ["billing-2", "worker2"]);
    assert_eq!(file.workers[0].launch.reaper.as_ref().unwrap().line.0, 13);
    assert!(file.names("redis_url") && !file.names("outside"));
}

#[test]
fn mistakes_around_workers_name_their_line_and_remedy() {
    for (right, wrong, line, remedy) in [
        ("no-timeouts", "no-timeout", 3, "did you mean no-timeouts?"),
        ("preemptions = 0", "preemptions = -1", 2, "whole number"),
        ("\"log\"", "\"\"", 4, "not empty"),
        ("[\"migrations/**\"]", "true", 7, "a list"),
        ("copies = 2", "copies = 12", 14, "limit of 12"),
        ("command = \"node", "name = \"billing-1\"\ncommand = \"node", 14, "taken"),
        ("command = \"node relay.js\"", "", 14, "needs the key command"),
        ("[setup]", "[[setup.request]]\npath = \"/\"\n[setup]", 6, "needs a [service]"),
        ("[setup]", "[[message]]\npath = \"/\"\n[setup]", 1, "needs a [service]"),
    ] {
        let error = parse(&WORKERS.replace(right, wrong)).err().expect(wrong);
        assert!(error.line == line && error.message.contains(remedy), "{wrong}: {error}");
    }
    let error = parse(&format!("{WHOLE}[[worker]]\nname = 'paid-2'\ncommand = 'a'")).err().unwrap();
    assert!(error.message.contains("taken"), "{error}");
}

#[test]
fn mistakes_in_a_request_name_their_remedy() {
    for (keys, remedy) in [
        ("status = 99", "from 200 to 599"),
        ("capture = { a = 'call:link' }", "call:/POINTER"),
        ("capture = { a = 'sql:' }", "sql:select"),
        ("capture = { a = 'sql:select {{b}}', b = '/b' }", "{{b}} is not known"),
        ("capture = { a = { from = '/a', regex = '(' } }", "unclosed group"),
        ("capture = { a = { regex = 'a' } }", "needs the key from"),
        ("multipart = { a = { filename = 'a' } }", "either path or text"),
        ("multipart = { a = { path = 'missing.png' } }", "missing.png cannot be used"),
        ("multipart = {}\nbody = ''", "only one of"),
        ("headers = { X-Token = '{{cookie:a}}' }", "cookies = true"),
        ("form = { token = '{{cookie:a}}' }", "only a header"),
    ] {
        let error = with_request(keys).err().expect(keys);
        assert!(error.message.contains(remedy), "{keys}: {error}");
    }
}

#[test]
fn a_status_is_a_number_or_a_list() {
    for (keys, statuses) in [("status = 401", &[401][..]), ("status = [400, 404]", &[400, 404]), ("", &[])] {
        assert_eq!(with_request(keys).unwrap().programs[0].requests[0].statuses, statuses);
    }
}

#[test]
fn a_capture_keeps_the_group_of_its_regular_expression() {
    let keys = r#"[session.request.capture]
        token = { from = "call:/text", regex = 'token=(\w+)' }
        code = { from = "sql:select code('{{token}}', {{client_id}})", regex = '\d{3}' }
        id = "/id""#;
    let file = with_request(keys).unwrap();
    let [token, code, id] = &file.programs[0].requests[0].captures[..] else { panic!("three captures") };
    assert!(matches!(&token.source, Source::Call(pointer) if pointer == "/text"));
    assert_eq!(token.extract(json!("Open /reset?token=a1b2 now")), Some(json!("a1b2")));
    assert_eq!(token.extract(json!("Welcome")), None);
    assert_eq!(code.extract(json!(12345)), Some(json!("123")));
    assert_eq!(id.extract(json!(7)), Some(json!(7)));
    assert!(!file.programs[0].is_symmetric);

    let Source::Sql(query) = &code.source else { panic!("a query") };
    let variables =
        template::Variables::from([("token".into(), json!("o'x")), ("client_id".into(), json!(1))]);
    assert_eq!(template::fill_sql(query, &variables), "select code('o''x', 1)");
}

#[test]
fn a_file_takes_what_it_lacks_from_its_bases() {
    let middle = "extends = 'deep/whole.toml'\nfaults = []\n[setup]\nsql_file = 'schema.sql'";
    let whole = WHOLE.replace("name = \"never oversold\"", "");
    let files = [("middle.toml", middle), ("base/deep/whole.toml", &whole), ("base/schema.sql", "select 1")];
    let own = "\nextends = '../base/middle.toml'\n[[session]]\n[[session.request]]\npath = '/own'";
    let file = parse_among(own, &files).unwrap();
    assert!(file.faults.is_empty());
    assert_eq!(file.allowed_statuses, [503]);
    assert_eq!(file.setup.folder, Path::new("tests/../base"));
    assert_eq!(file.launches().next().unwrap().folder, Path::new("tests/../base/deep"));
    let requests: Vec<_> =
        file.requests().map(|request| (&*request.path, request.line.0, request.number)).collect();
    assert_eq!(requests, [("/own", 4, 1), ("/events", 2, 2), ("/relay", 2, 3)]);
    assert_eq!(
        file.invariants[InvariantId::FIRST].name,
        "the invariant on line 41 of ../base/deep/whole.toml"
    );
    assert_eq!(file.line_within(&file.invariants[InvariantId::FIRST].sql, 3).0, 2);
}

#[test]
fn a_fault_of_a_base_names_its_file_and_line() {
    let misspelt = WHOLE.replace("copies", "copys");
    let files = [
        ("a.toml", "extends = './b.toml'"),
        ("b.toml", "\n\nextends = '../tests/a.toml'"),
        ("lost.toml", "extends = 'missing.toml'"),
        ("misspelt.toml", &misspelt),
        ("broken.toml", "\n[service"),
        ("endless.toml", "extends = 'again/endless.toml'"),
    ];
    for (base, cause) in [
        ("a.toml", "b.toml, line 3: extends forms a cycle: a.toml extends b.toml extends"),
        ("missing.toml", "missing.toml cannot be used: it does not exist"),
        ("lost.toml", "lost.toml, line 1: missing.toml cannot be used"),
        ("misspelt.toml", "misspelt.toml, line 19: [[session]] has no key"),
        ("broken.toml", "broken.toml, line 2: this is not TOML"),
        ("endless.toml", "limit of 8 files"),
    ] {
        let error = parse_among(&format!("\nextends = '{base}'"), &files).err().expect(base);
        assert!(error.line == 2 && error.message.contains(cause), "{base}: {error}");
    }
}

#[test]
fn the_fingerprint_follows_the_meaning() {
    let of = |text: &str| parse_among(text, &[("base.toml", WHOLE)]).unwrap();
    let whole = of(WHOLE);
    for same in [
        format!("# A comment.\npreemptions = 1\n{WHOLE}"),
        WHOLE.replace('\n', "\r\n"),
        WHOLE.replace("count(*) <= 1", "true"),
        WHOLE.replace("order = 1, version = 2", "version=2,  order=1"),
        "extends = 'base.toml'".into(),
    ] {
        assert_eq!(of(&same).fingerprint, whole.fingerprint, "{same}");
    }
    let other_request = of(&WHOLE.replace("product = 1", "product = 2"));
    assert_ne!(other_request.fingerprint, whole.fingerprint);
    assert_eq!(other_request.setup_fingerprint, whole.setup_fingerprint);

    let with_schema = |sql| {
        parse_among(&WHOLE.replace("[setup]", "[setup]\nsql_file = 'a.sql'"), &[("a.sql", sql)]).unwrap()
    };
    assert_ne!(with_schema("select 1").fingerprint, with_schema("select 2").fingerprint);
    assert_ne!(with_schema("select 1").setup_fingerprint, with_schema("select 2").setup_fingerprint);
}

#[test]
fn a_whole_capture_keeps_its_type() {
    let variables = template::Variables::from([("id".into(), json!(7))]);
    let filled =
        template::fill_json(&json!({"a": "{{id}}", "b": ["n-{{ id }}"], "c": "{{{id}}}"}), &variables);
    assert_eq!(filled, json!({"a": 7, "b": ["n-7"], "c": "{7}"}));
}

const CONSUMER: &str = "[[worker]]\ncommand = 'work'\nenv = { A = '{{kafka_brokers}}', B = '{{sqs_url}}' }\n";

#[test]
fn a_message_for_a_broker_needs_no_service() {
    let file = parse(&format!("{CONSUMER}[[message]]\ntopic = 'a'\nkey = 7\njson = {{ id = 1 }}")).unwrap().0;
    assert!(file.sessions.is_empty());
    assert_eq!(file.messages[0].key.as_deref(), Some("7"));
}

#[test]
fn the_lines_that_switch_a_default_off_keep_the_fingerprint() {
    let plain = format!("{CONSUMER}[[message]]\ntopic = 'a'\n");
    let of = |text: &str| parse(text).unwrap().0;
    assert_eq!(of(&format!("faults = []\n{plain}deliveries = 1")).fingerprint, of(&plain).fingerprint);
    assert_eq!(of(&format!("settle_ms = 2200\n{plain}")).fingerprint, of(&plain).fingerprint);
    assert_ne!(of(&format!("faults = ['crash']\n{plain}")).fingerprint, of(&plain).fingerprint);
    assert_eq!(of(&format!("faults = []\n{plain}")).earlier_fingerprint, "0a9a2fb0d4dac073a9e54875e3e2dadb");
}

#[test]
fn a_wrong_message_for_a_broker_gets_its_cause() {
    for (keys, cause) in [
        ("topic = 'a'\nqueue = 'b'", "exactly one of topic, queue and exchange"),
        ("routing_key = 'a'", "exactly one of topic, queue and exchange"),
        ("topic = 'a'\npartition = 1", "has no partition 1"),
        ("topic = 'a'\nrouting_key = 'b'", "has no routing_key"),
        ("queue = 'a'\ndeliveries = 2", "expire and crash"),
        ("queue = ''", "one line"),
        ("queue = 'a'\nbody = '{{missing}}'", "missing"),
    ] {
        let error = parse(&format!("{CONSUMER}[[message]]\n{keys}")).err().unwrap();
        assert!(error.message.contains(cause), "{}", error.message);
    }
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
