//! Tests the room: who has joined, what the teacher asks of the guests, and what each side may see.

mod talk;

use futures::StreamExt;
use model::spec::catalog::Catalog;
use model::spec::query::workbench_address;
use model::spec::{Pace, Spec};
use serde_json::{Value, json};
use server::class::ClassOptions;
use server::class::talk::Talk;
use server::http::share::{Share, TEACHER};
use tokio::net::TcpStream;
use tokio_tungstenite::tungstenite::Message;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use super::client::{PATIENCE, Server, TestResponse, main_text};

const EXERCISE: &str = "/exercises/lost-update";
const RIGHT_FIX: &str = "update account set balance = balance + :amount where id = :account;";
const WRONG_FIX: &str = "update account set balance = :amount where id = :account and '<b>' = '<b>';";

/// A shared server with a talk, by default the built-in workshop. A client is the value of its `Cookie` header.
struct Workshop {
    server: Server,
    code: String,
    teacher: String,
}

impl Workshop {
    async fn open() -> Self {
        Self::with(Talk::read("workshop".as_ref()).unwrap()).await
    }

    async fn with(talk: Talk) -> Self {
        let share = Share::new(Vec::new());
        let code = share.code().to_owned();
        let teacher = format!("{TEACHER}={}", share.teacher_path().rsplit('/').next().unwrap());
        let class = ClassOptions { share: Some(share), talk: Some(talk) };
        Self { server: Server::of_class(class).await, code, teacher }
    }

    async fn get(&self, client: &str, path: &str) -> TestResponse {
        self.server.send(&format!("GET {path}"), &[("Cookie", client)], b"").await
    }

    async fn post(&self, client: &str, path: &str, form: &str) -> TestResponse {
        let headers = [("Cookie", client), ("Content-Type", "application/x-www-form-urlencoded")];
        self.server.send(&format!("POST {path}"), &headers, form.as_bytes()).await
    }

    async fn post_json(&self, client: &str, path: &str, body: &Value) -> TestResponse {
        let headers = [("Cookie", client), ("Content-Type", "application/json")];
        self.server.send(&format!("POST {path}"), &headers, body.to_string().as_bytes()).await
    }

    /// Joins with further fields of the form, and returns the client.
    async fn join(&self, fields: &str) -> String {
        let joined = self.post("", "/join", &format!("code={}&{fields}", self.code)).await;
        assert_eq!(joined.status, 303, "{joined:?}");
        let cookies = joined.headers.iter().filter(|(name, _)| name == "set-cookie");
        cookies.map(|(_, cookie)| cookie.split(';').next().unwrap()).collect::<Vec<_>>().join("; ")
    }

    async fn guests(&self, field: &str) -> Vec<Value> {
        let room: Value = self.get(&self.teacher, "/api/v1/room").await.json();
        room["guests"].as_array().unwrap().iter().map(|guest| guest[field].clone()).collect()
    }

    async fn assign(&self, page: &str) -> u16 {
        self.post(&self.teacher, "/room/assign", &format!("page={page}")).await.status
    }

    async fn attempt(&self, guest: &str, sql: &str) -> TestResponse {
        self.post_json(guest, &format!("/api/v1{EXERCISE}/attempts"), &json!({ "sql": sql })).await
    }

    async fn catalog(&self) -> Catalog {
        self.get(&self.teacher, "/api/v1/catalog").await.json()
    }

    /// Plays a run to its end, and returns its id.
    async fn run(&self, client: &str, spec: &Spec) -> String {
        let spec = json!(Spec { pace: Pace::Instant, ..spec.clone() });
        let started = self.post_json(client, "/api/v1/runs", &spec).await;
        let id = started.header("location").rsplit('/').next().unwrap().to_owned();
        self.server.feed_as(&id, 0, Some(("Cookie", client))).await.unwrap().entries().await;
        id
    }

    async fn feed(&self, client: &str) -> RoomFeed {
        let mut request =
            format!("ws://{}/api/v1/room/feed", self.server.address).into_client_request().unwrap();
        request.headers_mut().insert("Cookie", client.parse().unwrap());
        RoomFeed(connect_async(request).await.unwrap().0)
    }
}

struct RoomFeed(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl RoomFeed {
    /// Returns the first frame that has this value at this JSON pointer.
    async fn until(&mut self, pointer: &str, value: &str) -> Value {
        let search = async {
            loop {
                let Message::Text(text) = self.0.next().await.unwrap().unwrap() else { continue };
                let frame: Value = serde_json::from_str(&text).unwrap();
                if frame.pointer(pointer).is_some_and(|found| found == value) {
                    return frame;
                }
            }
        };
        tokio::time::timeout(PATIENCE, search).await.expect(pointer)
    }
}

#[tokio::test]
async fn only_the_teacher_sees_who_has_joined() {
    let room = Workshop::open().await;
    let mut feed = room.feed(&room.teacher).await;
    let guest = room.join("nickname=+%3Cb%3EAda%3C/b%3E+").await;
    let mut guests_feed = room.feed(&guest).await;
    room.join("").await;
    room.join("to=/follow").await;
    let frame = feed.until("/room/guests/1/name", "Guest 2").await;
    let first = json!({ "name": "<b>Ada</b>", "online": true, "solved": [], "progress": null });
    assert_eq!(frame["room"]["guests"][0], first);
    assert_eq!(room.guests("name").await, ["<b>Ada</b>", "Guest 2"], "a mirror is no guest");
    assert!(room.get(&room.teacher, "/room").await.body.contains("&lt;b&gt;Ada"));
    assert!(!room.get(&room.teacher, "/room/progress").await.body.contains("Ada"));
    assert_eq!(room.get(&guest, "/api/v1/room").await.status, 403);
    assert_eq!(room.get("", "/api/v1/room").await.status, 401);
    let own = guests_feed.until("/activity/kind", "wait").await;
    assert!(own["is_guest"] == true && own.get("room").is_none(), "{own}");
}

#[tokio::test]
async fn nicknames_follow_the_rules_of_the_flash_sale() {
    let room = Workshop::open().await;
    let guest = room.join(&format!("nickname={}", "%C3%A9".repeat(24))).await;
    for (nickname, cause) in [("x".repeat(25), "at most 24"), ("a%07b".to_owned(), "control characters")] {
        for path in ["/join", "/class"] {
            let refused = room.post(&guest, path, &format!("code={}&nickname={nickname}", room.code)).await;
            assert!(refused.status == 422 && refused.body.contains(cause), "{refused:?}");
        }
    }
    room.post(&guest, "/class", "nickname=Ada").await;
    room.post(&guest, "/join", &format!("code={}", room.code)).await;
    assert_eq!(room.guests("name").await, ["Ada"], "joining again keeps the guest and the nickname");
}

#[tokio::test]
async fn guests_page_follows_every_stop_of_the_workshop() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    let mut feed = room.feed(&guest).await;
    for (stop, number) in Talk::read("workshop".as_ref()).unwrap().stops.iter().zip(1..) {
        let shown = room.get(&room.teacher, &format!("/talk/{number}")).await;
        let page = room.get(&guest, "/class").await;
        let (kind, teachers, guests) = match stop.link.split('/').nth(1).unwrap() {
            _ if stop.ask => ("vote", "/vote", ""),
            "exercises" => ("exercise", "/room/progress", stop.link.as_str()),
            "challenges" => ("challenge", "/room/progress", stop.link.as_str()),
            "incidents" => ("incident", "/room/progress", stop.link.as_str()),
            _ if stop.link.contains("sale=1") => ("buy", stop.link.as_str(), "/dashboard?buy"),
            _ => ("watch", stop.link.as_str(), ""),
        };
        assert_eq!((shown.header("location"), page.header("location")), (teachers, guests), "{}", stop.title);
        assert_eq!(page.body.contains("name=\"guess\""), stop.ask, "{}", stop.title);
        feed.until("/activity/kind", kind).await;
    }
}

#[tokio::test]
async fn no_stop_opens_with_an_answer() {
    const RESULTS: [&str; 3] =
        ["class=\"came-out\"", "data-testid=\"timeline-anomaly\"", "data-cause=\"true\""];
    let room = Workshop::open().await;
    let (guest, mut question) = (room.join("").await, 0);
    for (stop, number) in Talk::read("workshop".as_ref()).unwrap().stops.iter().zip(1..) {
        let opened = room.get(&room.teacher, &format!("/talk/{number}")).await;
        for page in
            [room.get(&room.teacher, opened.header("location")).await, room.get(&guest, "/class").await]
        {
            assert_eq!(RESULTS.iter().find(|result| page.body.contains(**result)), None, "{}", stop.title);
            assert_eq!(page.body.contains("data-testid=\"run-timeline\""), stop.ask, "{}", stop.title);
        }
        if stop.ask {
            question += 1;
            room.post(&guest, "/vote", &format!("question={question}&guess=1")).await;
            assert_eq!(room.post(&guest, "/room/run?from=vote", "").await.status, 403);
            assert_eq!(room.post(&room.teacher, "/room/run?from=vote", "").await.header("location"), "/vote");
            assert!(!room.get(&guest, "/class").await.body.contains(RESULTS[0]), "{}", stop.title);
            room.get(&room.teacher, "/talk/next?desk").await;
            assert!(room.get(&guest, "/class").await.body.contains(RESULTS[0]), "{}", stop.title);
        }
    }
}

#[tokio::test]
async fn stop_with_an_unknown_scene_is_reported() {
    let mut talk = Talk::read("workshop".as_ref()).unwrap();
    talk.stops[0].link = "/dashboard?scene=mutx".to_owned();
    let problems = talk.problems(&Workshop::open().await.catalog().await);
    assert!(
        matches!(&problems[..], [only] if only.contains("mutx") && only.contains("mutex")),
        "{problems:?}"
    );
}

#[tokio::test]
async fn workshop_takes_90_minutes_and_half_is_own_work() {
    let talk = Talk::read("workshop".as_ref()).unwrap();
    assert_eq!(talk.problems(&Workshop::open().await.catalog().await), [""; 0]);
    let (mut clock, mut own_work) = (0, 0);
    for stop in &talk.stops {
        let times = stop.notes.strip_prefix(&format!("Minutes {clock} to ")).expect(&stop.title);
        let end: u32 = times.split([',', '.']).next().unwrap().parse().unwrap();
        if ["/exercises/", "/challenges/", "/incidents/"].iter().any(|task| stop.link.starts_with(task)) {
            own_work += end - clock;
        }
        clock = end;
    }
    assert_eq!((clock, own_work), (90, 45));
}

#[tokio::test]
async fn desk_moves_the_talk_and_the_projector() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    room.get(&room.teacher, "/talk/5").await;
    assert!(main_text(&room.get(&guest, "/class").await.body).contains("\\gset"));
    assert_eq!(room.get(&guest, "/talk/next?desk").await.status, 204);
    // The desk has no cookie for the stop, as on a second device.
    assert_eq!(room.get(&room.teacher, "/talk/next?desk").await.header("location"), "/room");
    assert_eq!(room.get(&guest, "/class").await.header("location"), EXERCISE);
    assert_eq!(room.get(&room.teacher, "/talk/shown").await.header("location"), "/room/progress");
    let projector = main_text(&room.get(&room.teacher, "/room/progress").await.body);
    assert!(
        projector.contains("Every deposit must end up") && projector.contains("select balance"),
        "{projector}"
    );
    let desk = room.get(&room.teacher, "/room").await.body;
    assert!(desk.contains("minutes 12 to 20") && desk.matches("role=\"timer\"").count() == 2, "{desk}");
    room.get(&room.teacher, "/talk/back?desk").await;
    assert_eq!(room.get(&room.teacher, "/talk/shown").await.header("location"), "/room/syntax");
}

#[tokio::test]
async fn phones_get_the_answer_only_after_next() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    room.get(&room.teacher, "/talk/3").await;
    room.post(&guest, "/vote", "question=1&guess=2").await;
    let id = room.run(&room.teacher, &room.catalog().await.lessons[0].parts[0].spec).await;
    room.get(&room.teacher, &format!("/api/v1/runs/{id}?wait=30")).await;
    let has_answer = async || room.get(&guest, "/class").await.body.contains("class=\"came-out\"");
    assert!(!has_answer().await);
    room.get(&room.teacher, "/talk/next?desk").await;
    assert!(has_answer().await);
}

#[tokio::test]
async fn countdown_needs_the_teacher_and_a_shop() {
    let room = Workshop::open().await;
    let has_button = async || room.get(&room.teacher, "/room").await.body.contains("room-countdown");
    assert!(!has_button().await);
    room.get(&room.teacher, "/talk/2").await;
    assert!(has_button().await);
    assert_eq!(room.post(&room.join("").await, "/room/sale", "").await.status, 403);
    assert_eq!(room.post(&room.teacher, "/room/sale", "").await.status, 409);
}

#[tokio::test]
async fn ending_gives_each_guest_their_own_score() {
    let room = Workshop::open().await;
    let (ada, idle) = (room.join("nickname=Ada").await, room.join("").await);
    room.get(&room.teacher, "/talk/3").await;
    let vote = room.get(&ada, "/class").await.body;
    assert!(
        vote.find("class=\"asked\"").unwrap() < vote.find("name=\"guess\"").unwrap(),
        "the setup comes first"
    );
    room.post(&ada, "/vote", "question=1&guess=2").await;
    let id = room.run(&room.teacher, &room.catalog().await.lessons[0].parts[0].spec).await;
    room.get(&room.teacher, &format!("/api/v1/runs/{id}?wait=30")).await;
    room.attempt(&ada, RIGHT_FIX).await;
    assert_eq!(room.get(&room.teacher, "/talk/99").await.header("location"), "/room/ending");
    let own = main_text(&room.get(&ada, "/class").await.body);
    assert!(
        own.contains("solved 1 of 6") && own.contains("1 of 1 votes") && own.contains("Homework"),
        "{own}"
    );
    assert!(room.get(&idle, "/class").await.body.contains("solved 0 of 6"));
    assert!(!main_text(&room.get(&room.teacher, "/room/ending").await.body).contains("Ada"));
}

#[tokio::test]
async fn teacher_sees_who_has_started_is_stuck_or_has_solved() {
    let room = Workshop::open().await;
    let [idle, started, stuck, solved] =
        [room.join("").await, room.join("").await, room.join("").await, room.join("").await];
    let mut feed = room.feed(&room.teacher).await;
    assert_eq!(room.post(&idle, "/room/assign", &format!("page={EXERCISE}")).await.status, 403);
    assert_eq!([room.assign("/exercises/deadlock").await, room.assign(EXERCISE).await], [404, 303]);
    room.post(&started, "/class/progress", &format!("page={EXERCISE}")).await;
    for sql in [WRONG_FIX, "selec 1;", WRONG_FIX] {
        room.attempt(&stuck, sql).await;
    }
    room.attempt(&solved, RIGHT_FIX).await;
    feed.until("/room/guests/3/solved/0", "lost-update").await;
    assert_eq!(room.guests("progress").await, ["not-started", "started", "stuck", "solved"]);
    room.post(&room.teacher, "/room/clear", "").await;
    assert!(room.guests("solved").await.iter().all(|solved| *solved == json!([])));
    assert_eq!(room.get(&idle, "/class").await.status, 200);
}

#[tokio::test]
async fn fix_that_needs_postgres_is_no_failure() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    room.assign(EXERCISE).await;
    for _ in 0..3 {
        let grade: Value = room.attempt(&guest, "select * from account for update;").await.json();
        assert_eq!((&grade["solved"], &grade["needs_postgres"]), (&json!(false), &json!(true)));
    }
    assert_eq!(room.guests("progress").await, ["started"]);
    assert_eq!(room.get(&room.teacher, "/room").await.body.matches(">undecided</a>").count(), 3);
}

#[tokio::test]
async fn attempt_is_private_until_the_teacher_shows_it() {
    let room = Workshop::open().await;
    let (author, other) = (room.join("nickname=Ada").await, room.join("").await);
    room.assign(EXERCISE).await;
    assert_eq!(room.attempt(&author, WRONG_FIX).await.json::<Value>()["solved"], false);
    assert!(room.get(&room.teacher, "/room").await.body.contains("href=\"/room/attempts/1\""));
    let projector = async || room.get(&other, "/room/progress").await.body;
    assert!(!projector().await.contains("balance = :amount"));
    assert_eq!(room.get(&other, "/room/attempts/1").await.status, 403);
    assert_eq!(room.post(&other, "/room/show", "attempt=1").await.status, 403);
    assert_eq!(room.post(&room.teacher, "/room/show", "attempt=2").await.status, 404);

    room.post(&room.teacher, "/room/show", "attempt=1").await;
    let shown = projector().await;
    assert!(shown.contains("'&lt;b&gt;'") && !shown.contains("'<b>'"), "{shown}");
    assert!(shown.contains("Counterexample") && !main_text(&shown).contains("Ada"), "{shown}");
    room.post(&room.teacher, "/room/show", "").await;
    assert!(!projector().await.contains("balance = :amount"));
}

#[tokio::test]
async fn challenge_is_graded_from_its_run() {
    let room = Workshop::open().await;
    let (guest, catalog) = (room.join("").await, room.catalog().await);
    room.assign("/challenges/two-buyers").await;
    // The first part of this lesson loses an update, and the second runs the buyers one after the other.
    for (part, progress) in [(1, "started"), (0, "solved")] {
        let schedule = catalog.lessons[0].parts[part].spec.schedule.clone();
        let run = room
            .run(&guest, &Spec { schedule, ..catalog.challenge("two-buyers").unwrap().spec.clone() })
            .await;
        room.post(&guest, "/class/progress", &format!("page=/challenges/two-buyers&run={run}")).await;
        assert_eq!(room.guests("progress").await, [progress]);
    }
    assert_eq!(
        room.post(&guest, "/class/progress", "page=/challenges/two-buyers&run=none").await.status,
        404
    );
}

#[tokio::test]
async fn lessons_question_is_answered_by_its_run() {
    let room = Workshop::open().await;
    let [right, wrong, silent] = [room.join("").await, room.join("").await, room.join("").await];
    let _online = room.feed(&silent).await;
    room.post(&room.teacher, "/room/ask", "link=/lessons/lost-update?part=1").await;
    for (guest, answer) in [(&right, 2), (&wrong, 1)] {
        let voted = room.post(guest, "/vote?from=class", &format!("question=1&guess={answer}")).await;
        assert_eq!(voted.header("location"), "/class");
    }
    assert!(room.post(&silent, "/vote", "question=1&guess=4").await.body.contains("not one of the answers"));
    assert!(room.get(&room.teacher, "/room").await.body.contains("2 of 3 voted"));
    let id = room.run(&room.teacher, &room.catalog().await.lessons[0].parts[0].spec).await;
    room.get(&room.teacher, &format!("/api/v1/runs/{id}?wait=30")).await;
    room.get(&room.teacher, "/talk/next?desk").await;
    let [right, wrong] =
        [room.get(&right, "/class").await, room.get(&wrong, "/class").await].map(|it| main_text(&it.body));
    assert!(right.contains("The answer: Two.") && right.contains("You were right"), "{right}");
    assert!(wrong.contains("Your answer: One. The result was different"), "{wrong}");
    let refused = room.post(&room.teacher, "/room/ask", "link=/lessons/lost-update?part=9").await;
    assert!(refused.body.contains("from 1 to 3"), "{refused:?}");
}

/// A vote's run is started from a lab's address, which must therefore describe the lesson's own run.
#[tokio::test]
async fn lessons_runs_survive_their_addresses() {
    let catalog = Workshop::open().await.catalog().await;
    for lesson in &catalog.lessons {
        for part in &lesson.parts {
            let uri = workbench_address(&part.spec, &catalog).parse().unwrap();
            let axum::extract::Query(pairs) = axum::extract::Query::try_from_uri(&uri).unwrap();
            let (draft, _) = app::labs::state::draft::Draft::read(&part.spec.lab, pairs, &catalog);
            let mut specs = [draft.spec(&catalog).unwrap(), part.spec.clone()];
            // An address groups the faults by kind.
            for spec in &mut specs {
                spec.faults.sort_by_key(|fault| fault.name().to_owned());
            }
            assert_eq!(specs[0], specs[1], "{}: {}", lesson.name, part.question);
        }
    }
}

#[tokio::test]
async fn flash_sale_opens_buy_and_reports_its_stock() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    let shop: Value = room.post_json(&room.teacher, "/api/v1/systems", &json!({})).await.json();
    let path = format!("/api/v1/systems/{}", shop["id"].as_str().unwrap());
    let sale = json!({ "kind": "flash-sale", "tickets": 2, "countdown_s": 0, "payment_check_ms": 0 });
    assert_eq!(room.post_json(&room.teacher, &format!("{path}/actions"), &sale).await.status, 202);
    assert_eq!(room.get(&guest, "/class").await.header("location"), "/dashboard?buy");
    let qr = room.get(&guest, "/class/qr.svg").await;
    assert!(qr.header("content-type") == "image/svg+xml" && qr.body.starts_with("<svg xmlns"), "{qr:?}");
    assert_eq!(room.get("", "/class/qr.svg").await.status, 401);

    let order = room
        .post_json(&guest, &format!("{path}/orders"), &json!({ "product": "ticket-1", "customer": "Ada" }))
        .await;
    assert_eq!(order.status, 201, "{order:?}");
    let mut request = format!("ws://{}{path}/feed", room.server.address).into_client_request().unwrap();
    request.headers_mut().insert("Cookie", guest.parse().unwrap());
    let mut feed = RoomFeed(connect_async(request).await.unwrap().0);
    assert_eq!(feed.until("/sale/holders/0", "Ada").await["tickets_left"], 1);
}

#[tokio::test]
async fn sale_returns_the_guests_to_the_projectors_shop_and_empties_it() {
    let room = Workshop::open().await;
    let guest = room.join("").await;
    let start = async || {
        let quiet = json!({ "traffic": { "orders_per_s": 0 } });
        room.post_json(&room.teacher, "/api/v1/systems", &quiet).await.header("location").to_owned()
    };
    let status = async |path: &str| room.get(&guest, path).await.json::<Value>();
    let projected = start().await;
    let sale = json!({ "kind": "flash-sale", "tickets": 2, "countdown_s": 0 });
    assert_eq!(room.post_json(&room.teacher, &format!("{projected}/actions"), &sale).await.status, 202);
    let other = start().await;
    room.get(&room.teacher, "/talk/2").await;
    for (client, expected) in [(&guest, &other), (&room.teacher, &projected)] {
        let address = format!("ws://{}{projected}/feed?traces=1", room.server.address);
        let mut request = address.into_client_request().unwrap();
        request.headers_mut().insert("Cookie", client.parse().unwrap());
        connect_async(request).await.unwrap();
        assert_eq!(status("/api/v1/systems/teacher").await["id"], status(expected).await["id"]);
    }
    assert!(status(&projected).await["sale"].is_null());
}

#[tokio::test]
async fn stop_with_an_unknown_incident_or_case_is_reported() {
    let (mut talk, catalog) =
        (Talk::read("workshop".as_ref()).unwrap(), Workshop::open().await.catalog().await);
    for (link, cause) in
        [("/incidents/parcels", "two-parcels"), ("/incidents/two-parcels?case=3", "from 1 to 2")]
    {
        talk.stops[0].link = link.to_owned();
        let problems = talk.problems(&catalog);
        assert!(matches!(&problems[..], [only] if only.contains(cause)), "{problems:?}");
    }
}
