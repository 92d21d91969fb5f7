//! Tests requests, cookies and responses.

use std::path::Path;

use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::*;
use crate::file::TestFile;

fn outgoing_in(folder: &Path, keys: &str) -> Outgoing {
    let text = format!("service.command = 'a'\n[[session]]\ncookies = true\n[[session.request]]\n{keys}");
    let file = TestFile::parse(&text, folder, |_| Err("it does not exist".into())).unwrap().0;
    Outgoing::new(&file.programs[0].requests[0], &Variables::from([("client_id".into(), "7".into())]))
        .unwrap()
}

fn header_of(keys: &str, jar: &Jar, name: &str) -> Option<String> {
    let outgoing = outgoing_in(Path::new("."), keys).with_cookies(jar);
    outgoing.request.headers().get(name).map(|value| value.to_str().unwrap().to_owned())
}

fn store(jar: &mut Jar, path: &str, lines: &[&str]) {
    let headers = lines.iter().map(|line| (header::SET_COOKIE, line.parse().unwrap())).collect();
    jar.store(&path.parse().unwrap(), &Response { status: 200, headers, body: Bytes::new() });
}

#[test]
fn a_multipart_body_has_fields_and_files() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("a.png"), b"\x89PNG\0").unwrap();
    let keys = r#"path = "/upload"
        multipart = { tag = [1, "c{{client_id}}"], photo = { path = "a.png" }, note = { text = "hi", filename = 'a"b.txt' } }"#;
    let outgoing = outgoing_in(folder.path(), keys);
    let content_type = outgoing.request.headers()[header::CONTENT_TYPE].to_str().unwrap();
    let boundary = content_type.strip_prefix("multipart/form-data; boundary=").unwrap();
    let expected = "--B\r\nContent-Disposition: form-data; name=\"tag\"\r\n\r\n1\r\n\
        --B\r\nContent-Disposition: form-data; name=\"tag\"\r\n\r\nc7\r\n\
        --B\r\nContent-Disposition: form-data; name=\"photo\"; filename=\"a.png\"\r\n\
        Content-Type: image/png\r\n\r\n\u{fffd}PNG\0\r\n\
        --B\r\nContent-Disposition: form-data; name=\"note\"; filename=\"a%22b.txt\"\r\n\
        Content-Type: text/plain\r\n\r\nhi\r\n--B--\r\n";
    assert_eq!(String::from_utf8_lossy(outgoing.request.body()).replace(boundary, "B"), expected);
    assert!(outgoing.request.body().contains(&0x89));
    assert_eq!(outgoing.shown().body, "tag=1&tag=c7&photo=@a.png&note=@a\"b.txt");
}

#[test]
fn a_cookie_goes_only_below_its_path() {
    let mut jar = Jar::default();
    store(&mut jar, "/auth/login", &["a=1; Path=/; Secure; Domain=example.com", "b=2", "c=3; path=/shop"]);
    for (path, cookies) in
        [("/", "a=1"), ("/auth/out?x", "b=2; a=1"), ("/shop", "c=3; a=1"), ("/shopping", "a=1")]
    {
        assert_eq!(header_of(&format!("path = '{path}'"), &jar, "cookie").unwrap(), cookies);
    }
}

#[test]
fn an_expired_cookie_is_deleted() {
    for (attributes, is_kept) in [
        ("Max-Age=0", false),
        ("expires=Thu, 01 Jan 1970 00:00:00 GMT", false),
        ("Expires=Thu, 01-Jan-70 00:00:01 GMT", false),
        ("Expires=Mon, 01 Jan 0001 00:00:00 GMT", false),
        ("Expires=Fri, 31 Dec 9999 23:59:59 GMT", true),
        ("Expires=Thu, 01 Jan 1970 00:00:00 GMT; Max-Age=60", true),
        ("Expires=Thu, 01 Jan 1970 00:00:00 UTC", false),
        ("Expires=Thu, 01 Jan 1970 00:00:00 -0000", false),
        ("Expires=Thursday, 1-January-1970 0:0:0", false),
        ("Expires=Thu Jan 01 1970 01:00:00 GMT+0100 (CET); Path=/", false),
        ("Expires=Fri, 01 Jan 2100 00:00:00 UTC", true),
        ("Expires=Mon, 30 Feb 1970 00:00:00 GMT", true),
        ("Expires=Thu, 01 Jan 1970", true),
        ("Expires=soon", true),
    ] {
        let mut jar = Jar::default();
        store(&mut jar, "/", &["a=old", &format!("a=new; {attributes}")]);
        assert_eq!(
            header_of("path = '/'", &jar, "cookie").as_deref(),
            is_kept.then_some("a=new"),
            "{attributes}"
        );
    }
}

#[test]
fn headers_may_name_and_override_cookies() {
    let mut jar = Jar::default();
    store(&mut jar, "/", &["XSRF-TOKEN=ab%3D", "theme=dark"]);
    let keys = "path = '/'\nheaders = { X-Token = '{{cookie:XSRF-TOKEN}}', Cookie = 'theme=light' }";
    assert_eq!(header_of(keys, &jar, "x-token").unwrap(), "ab=");
    assert_eq!(header_of(keys, &jar, "cookie").unwrap(), "theme=light; XSRF-TOKEN=ab%3D");
}

#[test]
fn errors_in_a_successful_body_are_a_refusal() {
    for (status, body, is_refusal) in [
        (200, r#"{"errors": [{"message": "no"}], "data": null}"#, true),
        (200, r#"{"errors": []}"#, false),
        (200, r#"{"errors": null}"#, false),
        (200, r#"{"data": {"errors": [1]}}"#, false),
        (500, r#"{"errors": [1]}"#, false),
    ] {
        let response = Response { status, headers: HeaderMap::new(), body: body.into() };
        assert_eq!(response.is_refusal_in_body(), is_refusal, "{body}");
    }
}

#[test]
fn a_shortened_body_always_ends_with_an_ellipsis() {
    assert_eq!(shown_body(b"{\n  \"a\": 1\n}\n"), "{ \"a\": 1 }");
    for body in ["é".repeat(TEXT_CHARACTERS_MAX + 1), format!("{}\n", " ".repeat(99) + "a").repeat(100)] {
        assert!(shown_body(body.as_bytes()).ends_with('…'));
    }
}

#[tokio::test]
async fn a_response_beyond_the_limit_is_too_large() {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let address = listener.local_addr().unwrap();
    tokio::spawn(async move {
        let (mut stream, _) = listener.accept().await.unwrap();
        assert_ne!(stream.read(&mut [0; 1024]).await.unwrap(), 0);
        let response = format!("HTTP/1.1 200 OK\r\n\r\n{}", "a".repeat(BODY_BYTES_MAX + 1));
        drop(stream.write_all(response.as_bytes()).await);
    });
    let sent = tokio::task::LocalSet::new().run_until(Outgoing::get("/").unwrap().send(address)).await;
    assert_eq!(sent.err(), Some(SendError::TooLarge));
}
