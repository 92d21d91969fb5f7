//! The home page's shops: their own places, their end, and how a visitor keeps one.

use std::time::Duration;

use futures::SinkExt;
use model::journal::wire::Followed;
use model::shop::load::PAGE_VISIBLE;
use model::shop::{Dedup, Status, Traffic};
use server::api::shops::owners::GUEST_SHOPS_MAX;
use shop::{PREVIEW_UNWATCHED_MAX, PREVIEWS_MAX};

use super::caller::{Caller, QUIET, expect, refused};
use super::class::Room;
use super::client::{Server, TestResponse};

async fn preview(caller: &Caller<'_>) -> TestResponse {
    caller.send("POST /api/v1/systems?preview=1", "{}").await
}

#[tokio::test]
async fn previews_are_limited_and_take_no_place_of_a_guest() {
    let room = Room::open().await;
    let (guest, mut feeds) = (room.guest(), Vec::new());
    for _ in 0..PREVIEWS_MAX {
        feeds.push(guest.watch(&expect(201, preview(&guest).await).json::<Status>().id).await);
    }
    refused(429, "system-limit", &preview(&room.guest()).await);
    for _ in 0..GUEST_SHOPS_MAX {
        guest.create(QUIET).await;
    }
}

#[tokio::test]
async fn preview_is_the_class_s_only_once_it_is_kept_and_else_stops() {
    let room = Room::open().await;
    let teacher = room.teacher();
    let [kept, left] = [preview(&teacher).await, preview(&teacher).await].map(|it| it.json::<Status>().id);
    let (feed, mut page) = (teacher.watch(&kept).await, teacher.watch(&left).await);
    page.0.send(PAGE_VISIBLE.into()).await.unwrap();
    expect(200, teacher.call("PATCH", &kept, r#"{"protections":{"dedup":"none"}}"#).await);
    refused(429, "system-limit", &teacher.call("PATCH", &kept, r#"{"traffic":{"orders_per_s":900}}"#).await);
    assert_eq!(room.guest().call("GET", "teacher", "").await.status, 404);
    assert_eq!(teacher.send("GET /api/v1/follow", "").await.json::<Followed>().page, None);
    refused(403, "not-yours", &room.guest().call("POST", &format!("{kept}/keep"), "").await);

    expect(200, teacher.call("POST", &format!("{kept}/keep"), "").await);
    drop((feed, page));
    // Each look counts as a request, and starts the wait again.
    while teacher.call("GET", &left, "").await.status == 200 {
        tokio::time::sleep(PREVIEW_UNWATCHED_MAX + Duration::from_secs(2)).await;
    }
    assert_eq!(room.guest().status("teacher").await.id, kept);
}

#[tokio::test]
async fn a_preview_takes_protections_and_refuses_the_settings_that_it_would_not_get() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let start = async |body: &str| caller.send("POST /api/v1/systems?preview=1", body).await;
    for (body, field) in [
        (r#"{"engine":{"store":"nonsense"}}"#, "engine.store"),
        (r#"{"engine":{"locks":"raft"}}"#, "engine.locks"),
        (r#"{"traffic":{"consumers":1}}"#, "traffic.consumers"),
        (QUIET, "traffic.orders_per_s"),
        (r#"{"traffic":{"random_faults":false}}"#, "traffic.random_faults"),
    ] {
        let sentence = refused(422, "bad-body", &start(body).await);
        assert!(sentence.contains(&format!("{field} cannot be set for a preview")), "{sentence}");
    }
    let status: Status = expect(201, start(r#"{"protections":{"dedup":"none"}}"#).await).json();
    assert_eq!(status.protections.dedup, Dedup::None);
    assert_eq!(status.traffic, Traffic { random_faults: true, ..Traffic::DEFAULT });
    // The home page sends all settings, with the values that a preview has.
    let all = serde_json::json!({ "traffic": status.traffic, "engine": status.engine });
    expect(201, start(&all.to_string()).await);
}
