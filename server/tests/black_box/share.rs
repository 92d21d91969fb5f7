//! Tests access to a shared server for strangers, guests and the teacher.

use server::http::share::{JOIN, Share, TEACHER};

use super::client::{QUICK, Server};

const JSON: (&str, &str) = ("Content-Type", "application/json");
const FORM: (&str, &str) = ("Content-Type", "application/x-www-form-urlencoded");

/// Starts a shared server. Also returns the join code and the teacher's key.
async fn shared() -> (Server, String, String) {
    let share = Share::new(Vec::new());
    let code = share.code().to_owned();
    let teacher = share.teacher_path().rsplit('/').next().unwrap().to_owned();
    (Server::shared(share).await, code, teacher)
}

#[tokio::test]
async fn strangers_are_redirected_or_get_401() {
    let (server, code, _) = shared().await;
    let page = server.send("GET /labs/concurrency?seed=7", &[("Accept", "text/html")], b"").await;
    assert_eq!((page.status, page.header("location")), (303, "/join?to=/labs/concurrency%3Fseed%3D7"));
    let answer = server.get("/api/v1/catalog").await;
    assert_eq!((answer.status, answer.problem().kind.as_str()), (401, "/problems/not-joined"));
    assert!(answer.header("www-authenticate").starts_with(JOIN), "{answer:?}");
    assert_eq!(server.get("/healthz").await.status, 200);
    assert_eq!(server.get("/api/v1/healthz").await.status, 200);
    assert_eq!(server.send("GET /api/v1/catalog", &[(JOIN, &code)], b"").await.status, 200);
    assert_eq!(server.send("GET /api/v1/catalog", &[(JOIN, "WRONG")], b"").await.status, 401);
}

#[tokio::test]
async fn only_the_right_code_admits() {
    let (server, code, _) = shared().await;
    assert_eq!(server.get("/join").await.status, 200);
    let wrong = server.send("POST /join", &[FORM], b"code=WRONG").await;
    assert_eq!(wrong.status, 403);
    assert!(wrong.body.contains("role=\"alert\""), "{wrong:?}");
    insta::assert_snapshot!(super::client::main_text(&wrong.body));
    let right = server.send("POST /join", &[FORM], format!("code={}", code.to_lowercase()).as_bytes()).await;
    assert_eq!((right.status, right.header("location")), (303, "/class"));
    let cookie = right.header("set-cookie").split(';').next().unwrap().to_owned();
    assert!(right.header("set-cookie").contains("HttpOnly"), "{right:?}");
    assert_eq!(server.send("GET /api/v1/catalog", &[("Cookie", &cookie)], b"").await.status, 200);
}

#[tokio::test]
async fn cookieless_clients_share_one_rate_limit() {
    let (server, code, _) = shared().await;
    let mut refused = None;
    // More than the burst, because the bucket refills meanwhile.
    for _ in 0..1_000 {
        let answer = server.send("POST /api/v1/runs", &[JSON, (JOIN, &code)], b"{}}").await;
        if answer.status == 429 {
            refused = Some(answer.problem().kind);
            break;
        }
    }
    assert_eq!(refused.as_deref(), Some("/problems/flood"));
    let cookie = format!("{JOIN}={code}");
    let browser = server.send("POST /api/v1/runs", &[JSON, ("Cookie", &cookie)], QUICK.as_bytes()).await;
    assert_eq!(browser.status, 201, "{browser:?}");
}

#[tokio::test]
async fn only_owner_and_teacher_may_cancel() {
    let (server, code, teacher) = shared().await;
    let started = server.send("POST /api/v1/runs", &[JSON, (JOIN, &code)], QUICK.as_bytes()).await;
    assert_eq!(started.status, 201, "{started:?}");
    let token = started.header("interleave-run-token").to_owned();
    let id = started.header("location").rsplit('/').next().unwrap().to_owned();
    let cancel = format!("POST /api/v1/runs/{id}/cancel");
    let other = server.send(&cancel, &[(JOIN, &code)], b"").await;
    assert_eq!((other.status, other.problem().kind.as_str()), (403, "/problems/not-yours"));
    // The run may have finished (409), but the owner must never get 403.
    for key in [("interleave-run-token", token.as_str()), (TEACHER, teacher.as_str())] {
        let answer = server.send(&cancel, &[(JOIN, &code), key], b"").await;
        assert!([200, 409].contains(&answer.status), "{answer:?}");
    }
}

#[tokio::test]
async fn join_redirects_only_to_local_pages() {
    let (server, code, _) = shared().await;
    let join_page = server.get("/join?to=/labs/concurrency%3Fseed%3D7").await;
    assert!(join_page.body.contains("value=\"/labs/concurrency?seed=7\""), "{join_page:?}");
    for (to, led) in [
        ("/labs/concurrency%3Fseed%3D7", "/labs/concurrency?seed=7"),
        ("//elsewhere.example", "/class"),
        ("https://elsewhere.example", "/class"),
        ("/%5Celsewhere.example", "/class"),
    ] {
        let joined = server.send("POST /join", &[FORM], format!("code={code}&to={to}").as_bytes()).await;
        assert_eq!((joined.status, joined.header("location")), (303, led), "{to}");
    }
}

#[tokio::test]
async fn metrics_are_for_the_teacher_only() {
    let (server, code, teacher) = shared().await;
    let guest = server.send("GET /metrics", &[(JOIN, &code)], b"").await;
    assert_eq!((guest.status, guest.problem().kind.as_str()), (403, "/problems/not-told-here"));
    assert_eq!(server.send("GET /metrics", &[(TEACHER, &teacher)], b"").await.status, 200);
    let link = server.get(&format!("/teach/{teacher}")).await;
    assert!(link.status == 303 && link.header("set-cookie").starts_with(TEACHER), "{link:?}");
    let wrong = server.get("/teach/guess").await;
    assert!(wrong.status == 403 && wrong.body.contains("role=\"alert\""), "{wrong:?}");
    insta::assert_snapshot!(super::client::main_text(&wrong.body));
}

#[tokio::test]
async fn cookies_over_tls_are_secure() {
    let share = Share::new(vec!["https://lab.example".into()]);
    let link = format!("GET {}", share.teacher_path());
    let server = Server::shared(share).await;
    for through in [("Host", "lab.example"), ("X-Forwarded-Proto", "https")] {
        let answer = server.send(&link, &[through], b"").await;
        assert!(answer.header("set-cookie").ends_with("; Secure"), "{answer:?}");
    }
    assert!(!server.send(&link, &[], b"").await.header("set-cookie").contains("Secure"));
    let unknown = server.send("GET /", &[("Host", "other.example")], b"").await.problem().detail;
    assert!(unknown.contains("https://lab.example") && unknown.contains("--host"), "{unknown}");
}

#[tokio::test]
async fn teachers_run_skips_the_queue() {
    let (server, code, teacher) = shared().await;
    let load = br#"{"workload": {"buyers": 64}, "schedule": {"kind": "by-hand"}}"#;
    let mut answers = Vec::new();
    for key in [(JOIN, &code), (JOIN, &code), (JOIN, &code), (TEACHER, &teacher)] {
        answers.push(server.send("POST /api/v1/runs", &[JSON, (key.0, key.1)], load).await.status);
    }
    assert_eq!(answers, [201, 201, 202, 201]);
}

#[tokio::test]
async fn paths_below_the_teachers_link_need_a_key() {
    let (server, ..) = shared().await;
    assert_eq!(server.get("/teach/a/b").await.status, 401);
}
