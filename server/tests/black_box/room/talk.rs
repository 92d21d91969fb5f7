//! Tests a talk's moves: a clean start, going back onto a sale, following screens, and the fields and links of its file.

use model::journal::wire::Followed;
use model::shop::{Protections, Status};
use regex::Regex;
use serde_json::{Value, json};
use server::class::talk::Talk;
use tokio_tungstenite::connect_async;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;

use super::{RIGHT_FIX, Workshop};
use crate::client::{Folder, PATIENCE, main_text};

const SALE: &str = "/dashboard?stock=none&orders_per_s=0&sale=1";

fn read_talk(stops: &Value) -> Result<Talk, String> {
    let folder = Folder::new();
    Talk::read(&folder.file("talk.json", &json!({ "title": "A talk", "stops": stops }).to_string()))
}

fn talk_of(links: &[&str]) -> Talk {
    read_talk(&links.iter().map(|link| json!({ "title": "A stop", "link": link })).collect()).unwrap()
}

impl Workshop {
    /// Starts a shop of the teacher's without a protection of its stock, and returns its path.
    async fn start_shop(&self) -> String {
        let settings = json!({ "protections": { "stock": "none" }, "traffic": { "orders_per_s": 0 } });
        self.post_json(&self.teacher, "/api/v1/systems", &settings).await.header("location").to_owned()
    }

    /// Moves the talk, and connects to a shop as the projector's console does. Returns the projector's address.
    async fn show_console(&self, to: &str, shop: &str) -> String {
        let address = self.get(&self.teacher, &format!("/talk/{to}")).await.header("location").to_owned();
        let feed = format!("ws://{}{shop}/feed?traces=1", self.server.address);
        let mut request = feed.into_client_request().unwrap();
        request.headers_mut().insert("Cookie", self.teacher.parse().unwrap());
        connect_async(request).await.unwrap();
        address
    }

    /// Opens a sale, and buys one of its tickets.
    async fn sell(&self, shop: &str) {
        let sale = json!({ "kind": "flash-sale", "tickets": 2, "countdown_s": 0, "payment_check_ms": 0 });
        assert_eq!(self.post_json(&self.teacher, &format!("{shop}/actions"), &sale).await.status, 202);
        let opened = async {
            loop {
                if let Some(sale) = self.status(shop).await.sale {
                    return sale.product;
                }
            }
        };
        let product = tokio::time::timeout(PATIENCE, opened).await.unwrap();
        let order = json!({ "product": product });
        assert_eq!(self.post_json(&self.teacher, &format!("{shop}/orders"), &order).await.status, 201);
    }

    async fn status(&self, shop: &str) -> Status {
        self.get(&self.teacher, shop).await.json()
    }

    async fn orders(&self, shop: &str) -> usize {
        let table: Value = self.get(&self.teacher, &format!("{shop}/tables/orders")).await.json();
        table["rows"].as_array().unwrap().len()
    }

    async fn followed(&self) -> Option<String> {
        self.get(&self.teacher, "/api/v1/follow").await.json::<Followed>().page
    }
}

#[tokio::test]
async fn starting_again_forgets_the_scores_and_the_shop_of_a_rehearsal() {
    let room = Workshop::open().await;
    let guest = room.join("nickname=Ada").await;
    let shop = room.start_shop().await;
    let unrelated = room.start_shop().await;
    room.show_console("2", &shop).await;
    room.sell(&shop).await;
    room.post_json(&room.teacher, &format!("{unrelated}/orders"), &json!({})).await;
    room.get(&room.teacher, "/talk/3").await;
    room.post(&guest, "/vote", "question=1&guess=2").await;
    let run = room.run(&room.teacher, &room.catalog().await.lessons[0].parts[0].spec).await;
    room.get(&room.teacher, &format!("/api/v1/runs/{run}?wait=30")).await;
    room.attempt(&guest, RIGHT_FIX).await;
    let score = async || {
        room.get(&room.teacher, "/talk/99").await;
        let page = room.get(&guest, "/class").await.body;
        Regex::new("room-score\"[^>]*>([^<]*)").unwrap().captures(&page).unwrap()[1].to_owned()
    };
    assert_eq!(score().await, "You solved 1 of 6 tasks. You were right in 1 of 1 votes.");

    assert_eq!(room.post(&guest, "/talk/restart", "").await.status, 403);
    assert_eq!(room.post(&room.teacher, "/talk/restart", "").await.header("location"), "/talk/1");
    assert_eq!(score().await, "You solved 0 of 6 tasks.");
    assert_eq!(room.guests("name").await, ["Ada"]);
    let status = room.status(&shop).await;
    assert_eq!((status.protections, status.sale), (Protections::ON, None));
    let tickets: Value =
        room.get(&room.teacher, &format!("{shop}/tables/orders?product=ticket-1")).await.json();
    assert_eq!(tickets["rows"], json!([]));
    assert_eq!(room.orders(&unrelated).await, 1, "the talk has not shown this shop");
}

#[tokio::test]
async fn sale_stays_until_its_stop_is_run_again() {
    let room = Workshop::with(talk_of(&[SALE, "/room/break"])).await;
    let shop = room.start_shop().await;
    room.show_console("1", &shop).await;
    room.sell(&shop).await;
    room.get(&room.teacher, "/talk/next").await;
    for to in ["back", "resume", "1"] {
        assert_eq!(room.show_console(to, &shop).await, SALE, "{to}");
        assert_eq!(room.status(&shop).await.sale.unwrap().tickets, 2, "{to}");
        assert_eq!(room.orders(&shop).await, 1, "{to}");
    }

    // The teacher repeats the sale with its fix, which the stop's link would switch off.
    let headers = [("Cookie", room.teacher.as_str()), ("Content-Type", "application/json")];
    room.server.send(&format!("PATCH {shop}"), &headers, br#"{"protections":{"stock":"optimistic"}}"#).await;
    room.get(&room.teacher, "/talk/next").await;
    assert_eq!(room.show_console("back", &shop).await, SALE.replace("none", "optimistic"));

    assert_eq!(room.show_console("again", &shop).await, SALE);
    assert_eq!((room.status(&shop).await.sale, room.orders(&shop).await), (None, 0));
}

#[tokio::test]
async fn stop_never_shows_the_sale_of_another() {
    let room = Workshop::with(talk_of(&[SALE, SALE])).await;
    let shop = room.start_shop().await;
    for to in ["1", "next", "back"] {
        room.show_console(to, &shop).await;
        assert_eq!((room.status(&shop).await.sale, room.orders(&shop).await), (None, 0), "{to}");
        room.sell(&shop).await;
    }
}

#[tokio::test]
async fn following_screens_leave_a_shop_with_the_projector() {
    let room = Workshop::with(talk_of(&["/dashboard?scene=dual-write", "/glossary"])).await;
    let console = room.start_shop().await;
    let scenes = room.post_json(&room.teacher, "/api/v1/systems?standby=1", &json!({})).await;
    let path = format!("{}/scene", scenes.header("location"));
    let console_id = room.status(&console).await.id;
    room.get(&room.teacher, "/talk/1").await;

    room.post_json(&room.teacher, &path, &json!({ "scene": "mutex" })).await;
    assert_eq!(room.followed().await.unwrap(), format!("/dashboard?system={console_id}&follow=1"));
    room.post_json(&room.teacher, &path, &json!({ "scene": "dual-write" })).await;
    let scenes_id = scenes.json::<Status>().id;
    assert_eq!(
        room.followed().await.unwrap(),
        format!("/dashboard?scene=lost-update&system={scenes_id}&follow=1")
    );

    room.get(&room.teacher, "/talk/next").await;
    assert!(main_text(&room.get(&room.teacher, "/follow").await.body).starts_with("A stop"));
}

#[tokio::test]
#[ignore = "slow: ./dev test full rust"]
async fn unknown_key_is_refused_on_every_page() {
    let catalog = Workshop::open().await.catalog().await;
    let saved = Vec::from_iter(include_str!("../addresses.txt").lines());
    let others = ["/runs/some-run?shown=3", "/lessons/lost-update?part=1", "/room/break", "/vote"];
    let problems = |link: &str| talk_of(&[link]).problems(&catalog).concat();
    for link in saved.into_iter().chain(others) {
        let without_the_key = problems(link);
        assert!(!without_the_key.contains("has no key"), "{without_the_key}");
        let separator = if link.contains('?') { '&' } else { '?' };
        let refusal = problems(&format!("{link}{separator}prt=2"));
        assert!(refusal.contains("prt"), "{link}: {refusal}");
    }
}

#[tokio::test]
async fn stop_has_its_minutes_and_its_title() {
    let stop = |notes: &str| json!({ "title": "Coffee", "link": "/room/break", "notes": notes });
    let timed = |minutes: u16, notes: &str| json!({ "title": "Coffee", "link": "/room/break", "notes": notes, "minutes": minutes });
    let cases = [
        (timed(3, ""), Some((0, 3))),
        (stop("Minutes 3 to 8, own work."), Some((3, 8))),
        (stop("Minutes 8-10"), Some((8, 10))),
        (stop("Minutes 10\u{2013}14."), Some((10, 14))),
        (stop("Minutes 8 to 3."), None),
        (stop("Minutes 1 to 99999999999999999999."), None),
        (stop("Ten minutes."), None),
        (timed(6, ""), Some((14, 20))),
        (timed(7, "Minutes 30 to 31."), Some((30, 37))),
    ];
    let room =
        Workshop::with(read_talk(&cases.iter().map(|(stop, _)| stop.clone()).collect()).unwrap()).await;
    let plan = Regex::new(r"Plan: minutes (\d+) to (\d+)").unwrap();
    let timer = Regex::new(r#"data-clock="(\d+)" data-step="-1""#).unwrap();
    for (stop, minutes) in cases {
        room.get(&room.teacher, "/talk/next").await;
        let desk = room.get(&room.teacher, "/room").await.body;
        let planned =
            plan.captures(&desk).map(|found| (found[1].parse().unwrap(), found[2].parse().unwrap()));
        assert_eq!(planned, minutes, "{stop}");
        let slide = room.get(&room.teacher, "/room/break").await.body;
        assert!(slide.contains("<h1>Coffee</h1>"), "{slide}");
        let left = timer.captures(&slide).map(|found| found[1].parse::<u32>().unwrap().div_ceil(60));
        assert_eq!(left, minutes.map(|(start, end)| end - start), "{stop}");
    }
}

#[test]
fn wrong_minutes_name_their_stop_and_their_range() {
    for minutes in [json!(0), json!(1_441), json!(2.5), json!("8-10")] {
        let error = read_talk(&json!([{ "title": "Coffee", "link": "/", "minutes": minutes }])).unwrap_err();
        let expected =
            format!("stop 1, \"Coffee\": minutes is {minutes}; it must be a whole number from 1 to 1440.");
        assert!(error.ends_with(&expected), "{error}");
    }
}
