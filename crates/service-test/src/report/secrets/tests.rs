//! Tests what is masked, and what stays readable.

use std::rc::Rc;

use ::text::clip_to;
use proptest::prelude::*;

use super::*;
use crate::file::TestFile;
use crate::step::ids::{ActorId, LineNumber, ProcessId};
use crate::step::rows::{ColumnInfo, Row, TableInfo};
use crate::transport::outside::tokens::SentTokens;

fn masked(secrets: &Secrets, text: &str) -> String {
    let mut text = text.to_owned();
    secrets.mask(&mut text);
    let mut again = text.clone();
    secrets.mask(&mut again);
    assert_eq!(again, text, "masking twice");
    text
}

fn row(cells: &[&str]) -> Row {
    cells.iter().map(|cell| Some((*cell).to_owned())).collect()
}

#[test]
fn the_secrets_of_a_file_and_its_project_are_masked_wherever_they_appear() {
    let folder = tempfile::tempdir().unwrap();
    let env_file = "REDIS_URL=redis://:made-up%2F1@cache\nSENTRY_DSN=https://made-up-2@sentry.example/1\n\
                    STRIPE_KEY=made-up-3\nSESSION_DRIVER=database\nPOSTGRES_PASSWORD=postgres";
    std::fs::write(folder.path().join(".env"), env_file).unwrap();
    let text = r#"service = { command = "a", env = { BROKER = "amqp://a:made-up-4@localhost:{{port}}" } }
        [[session]]
        copies = 2
        [[session.request]]
        path = "/a?access_token=made-up-5&key=readable-1"
        json = { users = [{ newPassword = "made-up'6", id = "readable-2" }], api_key = "made-up-7-{{client_id}}" }
        headers = { Cookie = "a=made-up-8", Idempotency-Key = "readable-3" }
        [[session.request]]
        path = "/"
        body = '{"password": "made-up \"9"}'
        [[session.request]]
        path = "/"
        body = "user%5Bpassword%5D=made-up-10&name=readable-4"
        [[session.request]]
        path = "/"
        multipart = { client_secret = "made-up-11" }"#;
    let secrets =
        Secrets::of(&TestFile::parse(text, folder.path(), |_| Ok(String::new())).unwrap().0, Rc::default());
    for value in ["/1", "-2", "-3", "-4", "-5", "''6", "-7-1", "-8", " \"9", "+%229", "-10", "-11"] {
        assert_eq!(masked(&secrets, &format!("values ('made-up{value}')")), "values ('***')", "{value}");
    }
    let readable = "readable-1 readable-2 readable-3 readable-4 in the database postgres";
    assert_eq!(masked(&secrets, readable), readable);
}

#[test]
fn literals_are_masked_by_their_place() {
    for (text, shown) in [
        ("values ('smtp_password', 'made-up-1')", "values ('smtp_password', '***')"),
        ("set password = md5('salt-1' || 'made''up')", "set password = md5('***' || '***')"),
        (
            "select crypt('made-up', gen_salt('bf')), 'readable'",
            "select crypt('***', gen_salt('bf')), 'readable'",
        ),
        ("https://hooks.slack.com/services/T1/B2/abc ok", "https://hooks.slack.com/services/*** ok"),
    ] {
        assert_eq!(masked(&Secrets::default(), text), shown);
    }
    for readable in
        ["select md5('order-1')", "where name in ('password', 'last_name')", "values ('password', 'active')"]
    {
        assert_eq!(masked(&Secrets::default(), readable), readable);
    }
}

#[test]
fn the_value_of_a_secret_setting_is_learned() {
    let mut secrets = Secrets::default();
    let rows = [row(&["smtp_password", "hunter2"]), row(&["theme", "readable"])];
    secrets.learn_rows(&["name".into(), "value".into()], &rows);
    assert_eq!(masked(&secrets, "hunter2 readable"), "***1 readable");
}

#[test]
fn unknown_secrets_are_masked_by_their_shape() {
    for (before, secret, after) in [
        ("('", "$2b$12$R9h/cIPz0gi.URNNX3kh2O", "', 1)"),
        ("", "$argon2id$v=19$m=65536,t=3,p=4$c2FsdA$aGFzaA", ", 1"),
        ("", "pbkdf2_sha256$870000$salt$aGFzaA==", ""),
        ("", "scrypt:32768:8:1$salt$0a1b", ""),
        ("", "SCRAM-SHA-256$4096:c2FsdA==$a2V5:a2V5", ""),
        ("", "md50123456789abcdef0123456789abcdef", " "),
        ("got ", "eyJhbGciOiJIUzI1NiJ9.eyJhIjoxfQ.c2ln-_", "."),
        ("got ", "eyJhbGciOiJ", "…"),
        ("sent Bearer ", "a1b2.c3", ", twice"),
        ("{'REDIS_URL': 'redis://:", "p@ss/w", "@cache:6379/0'}"),
        ("amqp://guest:", "hunt", "…"),
        ("https://", "0a1b2c", "@o1.sentry.example/2"),
        (r#"{"user": {"password": ""#, r#"a \" b"#, r#"", "id": 1}}"#),
        (r#""{\"apiKey\":\""#, "abc", r#"\"}""#),
        (r#"{"password": ""#, "cut of", "…"),
        (r#"{"otp":"#, "123456", "}"),
        ("{'SHOP_TOKEN': '", "abc", "'}"),
        (r#"{"password"=>""#, "abc", r#""}"#),
        ("GET /a?access_token=", "abc", "&page=2"),
        ("host=db password=", "abc", " user=a"),
        (r#"where "t"."reset_token" = '"#, "it''s", "' limit 1"),
        ("alter role a password '", "abc", "'"),
        ("Key (token)=(", "abc", ") already exists"),
        ("Cookie: ", "a=1; sid=b2", "\nAccept: */*"),
        ("form-data; name=\"password\"  ", "a b", " --boundary"),
    ] {
        let text = format!("{before}{secret}{after}");
        assert_eq!(masked(&Secrets::default(), &text), format!("{before}***{after}"));
    }
}

#[test]
fn ordinary_text_stays_readable() {
    for text in [
        r#"{"idempotency_key": "order-1", "key": "a", "token_id": "t-1", "session_id": "s-1", "tokens": "many"}"#,
        r#"{"fencing_token": "a7", "token": 12345, "token_type": "Bearer", "has_password": true, "author": "Ann"}"#,
        "update a set password=$1,token=excluded.token, secret=md5(b), lock_token=lock_token+1 where token = b.c",
        r#"select token::text, $1, $2 from a where "token"="b"."token" and password_changed_at = '2030-01-01'"#,
        "http://localhost:3000/users/a@example.com and postgres://ann@db:5432/shop",
        "invalid token: expired. Bearer token is missing on the Basic plan",
    ] {
        assert_eq!(masked(&Secrets::default(), text), text);
    }
}

#[test]
fn a_short_word_is_masked_only_as_a_word() {
    let mut secrets = Secrets::default();
    secrets.add("order");
    assert_eq!(masked(&secrets, "orders, order_id, 'order'"), "orders, order_id, '***'");
}

#[test]
fn learned_secrets_are_numbered_so_that_equal_ones_stay_equal() {
    let columns = ["key", "user_id"].map(|name| ColumnInfo { name: name.into(), ..ColumnInfo::default() });
    let change = |table: &str, key: &str| RowChange {
        table: Rc::new(TableInfo {
            name: table.into(),
            columns: columns.to_vec().into(),
            ..TableInfo::default()
        }),
        old: None,
        new: Some(row(&[key, "user-1"])),
    };
    let bodies = [
        StepBody::Fault(Fault::Expire(vec![
            change("api_tokens", "k-111"),
            change("idempotency_keys", "k-222"),
        ])),
        StepBody::Response(Reply::Answered { status: 200, body: r#"{"accessToken": "t-333"}"#.into() }),
    ];
    let mut secrets = Secrets::default();
    let (actor, process) = (ActorId::FIRST, ProcessId::FIRST);
    let steps = bodies.map(|body| step::Step { actor, line: LineNumber::FIRST, attempt: 1, process, body });
    secrets.learn(step::Steps::from_ref(&steps));
    let mut other = Secrets::default();
    other.learn_rows(
        &["password_hash".into(), "key".into()],
        &[row(&["h-444", "k-555"]), row(&["t-333", ""])],
    );
    secrets.extend(&other);
    let text = "k-111 k-222 user-1 token = 't-333' h-444 k-555 t-333";
    assert_eq!(masked(&secrets, text), "***1 k-222 user-1 token = '***2' ***3 k-555 ***2");

    let mut rows = [row(&["h-444", "k-111"]), row(&["abc", "abc"])].map(Vec::from);
    secrets.mask_rows("", &["password".into(), "note".into()], &mut rows);
    assert_eq!(rows, [row(&["***3", "***1"]), row(&["***", "abc"])].map(Vec::from));
}

#[test]
fn a_capture_is_shown_as_its_name() {
    let mut secrets = Secrets::default();
    secrets.add_capture("token", &"a1b2c3".into());
    let text = r#"Bearer a1b2c3 {"token": "a1b2c3"}"#;
    assert_eq!(masked(&secrets, text), r#"Bearer {{token}} {"token": "{{token}}"}"#);
}

#[test]
fn cookies_of_a_response_are_learned() {
    let lines = ["login=s%3Aa1b2c3d4e5f6; Path=/", "theme=light"];
    let headers = lines.iter().map(|line| (hyper::header::SET_COOKIE, line.parse().unwrap())).collect();
    let mut secrets = Secrets::default();
    secrets.learn_cookies(&Response { status: 200, headers, body: bytes::Bytes::new() });
    assert_eq!(masked(&secrets, "s%3Aa1b2c3d4e5f6 light"), "***1 light");
}

proptest! {
    #[test]
    fn no_part_of_a_cut_secret_is_left(secret in "[A-Z][A-Zé0-9]{4,50}", kept in 1..60_usize) {
        let mut secrets = Secrets::default();
        secrets.add(&secret);
        let text = masked(&secrets, &clip_to(&format!("a {secret}"), 2 + kept));
        prop_assert_eq!(text.trim_end_matches(ELLIPSIS), "a ***");
    }

    #[test]
    fn text_around_a_known_secret_never_uncovers_it(
        before in r#"(token|password|://|Bearer |; name="|[ :='"\\@é…>(){}$]){0,8}"#,
        after in r#"[ :='"\\@é…a]{0,8}"#,
    ) {
        let mut secrets = Secrets::default();
        secrets.add("Made-Up");
        let mut text = format!("{before}Made-Up{after}{before}");
        secrets.mask(&mut text);
        prop_assert!(!text.contains("Made") && !text.contains("Up"), "{}", text);
    }
}

#[test]
fn a_password_that_is_also_a_name_is_masked_only_as_a_value() {
    let text = r#"worker = [{ name = "payments-relay", command = "a", env = { PASSWORD = "payments", PIN = "sesame" } }]"#;
    let folder = tempfile::tempdir().unwrap();
    let secrets =
        Secrets::of(&TestFile::parse(text, folder.path(), |_| Ok(String::new())).unwrap().0, Rc::default());
    for name in ["payments-relay's update of `payments`", r#"select token from "payments""#, "POST /payments"]
    {
        assert_eq!(masked(&secrets, name), name);
    }
    for value in ["payments", "values ('payments')", "the password is payments", "amqp://a:payments@b"] {
        assert_eq!(masked(&secrets, value), value.replace("payments", "***"));
    }
    assert_eq!(masked(&secrets, "open sesame"), "open ***");
}

#[test]
fn a_sent_token_is_masked_unless_the_test_supplied_it() {
    let [of_file, of_answer, key] = ["f1LeX9q2Zt7Kw4Vb", "a5NsW3rY8uM1cJ6d", "madeUP7k/Q2xZ9+pL4"];
    let text = format!("service.command = 'a'\nsession = [{{ request = [{{ path = '/{of_file}' }}] }}]");
    let folder = tempfile::tempdir().unwrap();
    let file = TestFile::parse(&text, folder.path(), |_| Ok(String::new())).unwrap().0;
    let sent = Rc::new(SentTokens::default());
    let mut secrets = Secrets::of(&file, Rc::clone(&sent));

    let body = format!("charge-{of_file} {of_answer} {key}");
    sent.add_from(&body);
    assert_eq!(masked(&secrets, &body), format!("charge-{of_file} *** ***"));

    let call = step::Http { target: "/a?k=madeUP7k%2fQ2xZ9%2bpL4".into(), body, ..step::Http::default() };
    let answer = |body: &str| {
        StepBody::ServiceAnswer(step::Http::default(), Reply::Answered { status: 200, body: body.into() })
    };
    let steps = [answer(of_answer), StepBody::Call(call.clone()), answer(key)].map(|body| step::Step {
        actor: ActorId::FIRST,
        line: LineNumber::FIRST,
        attempt: 1,
        process: ProcessId::FIRST,
        body,
    });
    secrets.learn(step::Steps::from_ref(&steps));
    assert_eq!(masked(&secrets, &call.target), "/a?k=***1");
    assert_eq!(masked(&secrets, &call.body), format!("charge-{of_file} {of_answer} ***1"));
}
