//! Shops on a shared server: ownership, limits for guests, following screens, Buy and talks.

use futures::future::join_all;
use model::journal::wire::Followed;
use model::shop::{Frame, Status};
use model::spec::catalog::Catalog;
use server::api::shops::owners::{GUEST_ORDERS_PER_S_MAX, GUEST_SHOPS_MAX};
use server::class::talk::{Stop, Talk};
use server::http::share::{JOIN, Share, TEACHER};
use shop::SHOPS_MAX;
use uuid::Uuid;

use super::caller::{Caller, QUIET, expect, refused};
use super::client::Server;

pub(crate) struct Room {
    server: Server,
    code: String,
    key: String,
}

impl Room {
    pub(crate) async fn open() -> Self {
        let share = Share::new(Vec::new());
        let (code, key) =
            (share.code().to_owned(), share.teacher_path().rsplit('/').next().unwrap().to_owned());
        Self { server: Server::shared(share).await, code, key }
    }

    pub(crate) fn teacher(&self) -> Caller<'_> {
        Caller::of(&self.server).with(TEACHER, &self.key)
    }

    /// A new browser that has joined and has a session.
    pub(crate) fn guest(&self) -> Caller<'_> {
        let cookies = format!("{JOIN}={}; interleave-session={}", self.code, Uuid::new_v4());
        Caller::of(&self.server).with("Cookie", &cookies)
    }
}

#[tokio::test]
async fn a_guest_cannot_change_the_teachers_shop() {
    let room = Room::open().await;
    let (teacher, guest) = (room.teacher(), room.guest());
    let id = teacher.create(QUIET).await;
    for (method, path, body) in [
        ("POST", "/actions", r#"{"kind":"burst"}"#),
        ("POST", "/actions", r#"{"kind":"reset"}"#),
        ("POST", "/actions", r#"{"kind":"hold"}"#),
        ("POST", "/actions", r#"{"kind":"deliver","event":"order-1.1"}"#),
        ("PATCH", "", r#"{"protections":{"stock":"none"}}"#),
        ("PATCH", "", r#"{"traffic":{"random_faults":true}}"#),
        ("DELETE", "", ""),
    ] {
        for name in [id.as_str(), "teacher"] {
            refused(403, "not-yours", &guest.call(method, &format!("{name}{path}"), body).await);
        }
    }
    assert_eq!(guest.call("GET", &id, "").await.header("interleave-owner"), "false");
    assert!(matches!(guest.watch(&id).await.next().await, Some(Frame::Snapshot { .. })));
    expect(201, guest.order("teacher", r#"{"customer":"night-owl"}"#).await);
    assert_eq!(guest.table(&id, "orders").await.rows.len(), 1);

    let stranger = Caller::of(&room.server);
    refused(401, "not-joined", &stranger.order(&id, "").await);
    refused(401, "not-joined", &stranger.try_create("").await);
    assert!(stranger.try_watch(&id).await.is_err());
}

#[tokio::test]
async fn a_guests_shop_obeys_its_token_and_the_teacher() {
    let room = Room::open().await;
    let created = expect(201, room.guest().try_create(QUIET).await);
    let (id, token) = (created.json::<Status>().id, created.header("interleave-run-token"));
    let cookie = created.header("set-cookie");
    assert!(
        cookie.contains(&format!("Path=/api/v1/systems/{id};")) && cookie.contains("HttpOnly"),
        "{cookie}"
    );
    let by_cookie = room.guest().with("Cookie", cookie.split(';').next().unwrap());
    let by_header = room.guest().with("interleave-run-token", token);
    for owner in [&by_cookie, &by_header, &room.teacher()] {
        assert_eq!(owner.call("GET", &id, "").await.header("interleave-owner"), "true");
        owner.act(&id, r#"{"kind":"duplicate"}"#).await;
    }
    let other = room.guest().create(QUIET).await;
    refused(403, "not-yours", &by_header.call("DELETE", &other, "").await);
    expect(204, by_header.call("DELETE", &id, "").await);
}

#[tokio::test]
async fn a_guests_shops_and_traffic_are_limited() {
    let room = Room::open().await;
    let guest = room.guest();
    let mut answers = join_all((0..GUEST_SHOPS_MAX + 2).map(|_| guest.try_create(QUIET))).await;
    answers.sort_by_key(|answer| answer.status);
    let (created, over) = answers.split_at(GUEST_SHOPS_MAX);
    assert!(created.iter().all(|answer| answer.status == 201), "{created:?}");
    for answer in over {
        assert!(refused(429, "system-limit", answer).contains(&GUEST_SHOPS_MAX.to_string()));
    }
    let id = created[0].json::<Status>().id;
    let owner = guest.with("interleave-run-token", created[0].header("interleave-run-token"));
    let much = format!(r#"{{"traffic":{{"orders_per_s":{}}}}}"#, GUEST_ORDERS_PER_S_MAX + 1);
    for answer in [owner.call("PATCH", &id, &much).await, room.guest().try_create(&much).await] {
        assert!(refused(429, "system-limit", &answer).contains(&GUEST_ORDERS_PER_S_MAX.to_string()));
    }
    expect(204, owner.call("DELETE", &id, "").await);
    guest.create(QUIET).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_full_server_has_room_for_the_teacher() {
    let room = Room::open().await;
    join_all((1..SHOPS_MAX).map(async |_| room.guest().create(QUIET).await)).await;
    let over = room.guest().try_create(QUIET).await;
    assert!(refused(429, "system-limit", &over).contains(&SHOPS_MAX.to_string()), "{over:?}");
    let id = room.teacher().create(QUIET).await;
    refused(429, "system-limit", &room.teacher().try_create(QUIET).await);
    expect(201, room.guest().order(&id, "").await);
    let cleared = expect(200, room.teacher().send("POST /room/clear", "").await);
    assert!(cleared.body.contains(&format!("Systems stopped: {SHOPS_MAX}.")), "{cleared:?}");
    room.guest().create(QUIET).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn forty_guests_open_the_dashboard_at_once() {
    let room = Room::open().await;
    let teachers = room.teacher().create(QUIET).await;
    let visit = async |number: usize| {
        let guest = room.guest();
        assert_eq!(guest.status("teacher").await.id, teachers);
        let id = match number % 4 {
            0 => guest.create(r#"{"traffic":{"orders_per_s":2}}"#).await,
            _ => teachers.clone(),
        };
        let mut feed = guest.watch(&id).await;
        assert!(matches!(feed.next().await, Some(Frame::Snapshot { status, .. }) if status.id == id));
        expect(201, guest.order(&teachers, &format!(r#"{{"customer":"guest-{number}"}}"#)).await);
        let orders = if id == teachers { 40 } else { 1 };
        let has_orders = |frame| match frame {
            Frame::Sample { status, .. } if status.sample.counters.orders >= orders => {
                Some(status.sample.anomalies)
            }
            _ => None,
        };
        assert_eq!(feed.until(has_orders).await.total(), 0);
    };
    join_all((0..40).map(visit)).await;
    let sample = room.teacher().idle(&teachers).await.sample;
    assert_eq!((sample.counters.orders, sample.anomalies.total()), (40, 0));
    assert_eq!(room.teacher().table(&teachers, "shipments").await.rows.len(), 40);
}

#[tokio::test]
async fn followers_find_the_teachers_shop() {
    let room = Room::open().await;
    let (teacher, guest) = (room.teacher(), room.guest());
    let followed = async || guest.send("GET /api/v1/follow", "").await.json::<Followed>().page;
    let page = |id: &str| Some(format!("/dashboard?system={id}&follow=1"));
    let has_buy = async || guest.send("GET /class", "").await.body.contains("href=\"/dashboard?buy\"");
    guest.create(QUIET).await;
    refused(404, "no-such-system", &guest.call("GET", "teacher", "").await);
    assert_eq!((followed().await, has_buy().await), (None, false));

    let (older, newer) = (teacher.create(QUIET).await, teacher.create(QUIET).await);
    assert_eq!((guest.status("teacher").await.id, has_buy().await), (newer.clone(), true));
    assert_eq!(Some(guest.send("GET /follow", "").await.header("location").to_owned()), page(&newer));
    teacher.act(&older, r#"{"kind":"duplicate"}"#).await;
    assert_eq!(followed().await, page(&older));
    expect(200, teacher.send(&format!("PUT /api/v1/follow?page=/dashboard%3Fsystem%3D{newer}"), "").await);
    assert_eq!(followed().await, page(&newer));
    refused(400, "bad-query", &teacher.send("PUT /api/v1/follow?page=/dashboard", "").await);

    expect(204, teacher.call("DELETE", &newer, "").await);
    assert_eq!((followed().await, guest.status("teacher").await.id), (None, older));
}

#[tokio::test]
async fn the_rooms_qr_code_leads_to_buy() {
    let room = Room::open().await;
    assert!(room.teacher().send("GET /room", "").await.body.contains("href=\"/dashboard?buy\""));
    let invitation = expect(200, room.teacher().send("GET /room/buy", "").await).body;
    assert!(invitation.contains(&room.code) && invitation.contains("<svg"), "{invitation}");
    expect(403, room.guest().send("GET /room/buy", "").await);
    let door = room.server.get(&format!("/join?code={}&to=/dashboard?buy", room.code)).await;
    assert!(door.body.contains("value=\"/dashboard?buy\""), "{door:?}");
}

#[tokio::test]
async fn the_settings_in_a_talks_dashboard_links_are_checked() {
    let catalog: Catalog = Server::start().await.get("/api/v1/catalog").await.json();
    let problems = |link: &str| {
        let stop = Stop { title: "Shop".into(), link: link.into(), ..Stop::default() };
        Talk { title: "Talk".into(), stops: vec![stop] }.problems(&catalog).concat()
    };
    assert_eq!(problems("/dashboard?stock=row-lock&orders_per_s=0&store=sqlite&sale=1"), "");
    for (query, words) in [
        ("dedup=yes", "none, inbox"),
        ("orders_per_s=2001", "from 0 to 2000"),
        ("broker=kafka", "embedded"),
        ("store=postgres", "PostgreSQL"),
    ] {
        let problem = problems(&format!("/dashboard?{query}"));
        assert!(problem.contains(words), "{query}: {problem}");
    }
    let sample = Talk::read(concat!(env!("CARGO_MANIFEST_DIR"), "/talks/an-hour.json").as_ref()).unwrap();
    assert_eq!(sample.problems(&catalog), [""; 0]);
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn each_of_a_full_class_gets_a_ticket_or_sold_out() {
    let room = Room::open().await;
    let teacher = room.teacher();
    for stock in ["optimistic", "single-writer"] {
        let id = teacher
            .create(&format!(
                r#"{{"protections":{{"stock":"{stock}"}},"traffic":{{"orders_per_s":0,"attempts":2}}}}"#
            ))
            .await;
        teacher
            .act(&id, r#"{"kind":"flash-sale","tickets":20,"countdown_s":0,"payment_check_ms":100}"#)
            .await;
        let order = format!(r#"{{"product":"{}"}}"#, teacher.idle(&id).await.sale.unwrap().product);
        let answers = join_all((0..200).map(async |_| room.guest().order(&id, &order).await)).await;
        let (tickets, others): (Vec<_>, Vec<_>) = answers.iter().partition(|answer| answer.status == 201);
        assert_eq!(tickets.len(), 20, "{stock}");
        for answer in others {
            refused(409, "sold-out", answer);
        }
    }
}
