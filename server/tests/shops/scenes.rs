//! Tests the calls on scenes, and the standby shops that a browser's tabs use.

use futures::StreamExt;
use model::shop::{FrameDetails, PlayState, ScenePlay, Status};
use server::api::shops::owners::GUEST_SHOPS_MAX;
use tokio::time::timeout;

use super::caller::{Caller, Feed, QUIET, expect, refused};
use super::class::Room;
use super::client::{PATIENCE, Server};

const STANDBY: &str = "POST /api/v1/systems?standby=1";
const PLAY: &str = r#"{"scene":"mutex","play":true}"#;

async fn standby(caller: &Caller<'_>) -> String {
    expect(201, caller.send(STANDBY, QUIET).await).json::<Status>().id
}

/// Reads a feed until a frame has a play that is over.
async fn last_play(mut feed: Feed) -> ScenePlay {
    let read = async {
        loop {
            let message = feed.0.next().await.expect("an open feed").expect("a message");
            let details: FrameDetails = serde_json::from_slice(&message.into_data()).unwrap_or_default();
            if let Some(play) = details.scene.filter(|play| play.state != PlayState::Playing) {
                return play;
            }
        }
    };
    timeout(PATIENCE, read).await.expect("the end of the play")
}

#[tokio::test]
async fn early_and_late_watchers_get_the_same_play() {
    let server = Server::start().await;
    let caller = Caller::of(&server);
    let id = caller.create(QUIET).await;
    let (path, early) = (format!("{id}/scene"), caller.watch(&id).await);
    assert_eq!(expect(200, caller.call("GET", &path, "").await).body, "null");
    let opened: ScenePlay = expect(202, caller.call("POST", &path, PLAY).await).json();
    assert_eq!(opened, ScenePlay::new(1, "mutex", 1, PlayState::Playing));
    let play = last_play(early).await;
    assert!(play.state == PlayState::Ended && play.code.is_some(), "{play:?}");
    assert_eq!(last_play(caller.watch(&id).await).await, play);

    for (body, hint) in
        [(r#"{"scene":"fence"}"#, "is fencing"), (r#"{"scene":"gap","side":2}"#, "0 to 1"), ("{}", "scene")]
    {
        let refusal = caller.call("POST", &path, body).await;
        assert!(refused(422, "bad-body", &refusal).contains(hint), "{refusal:?}");
    }
    assert_eq!(caller.call("GET", &path, "").await.json::<ScenePlay>(), play);
}

#[tokio::test]
async fn watchers_follow_the_tab_that_played_last() {
    let room = Room::open().await;
    let (teacher, guest) = (room.teacher(), room.guest());
    let (first, second) = (standby(&teacher).await, standby(&teacher).await);
    let path = format!("{second}/scene");
    expect(202, teacher.call("POST", &path, r#"{"scene":"gap"}"#).await);
    refused(403, "not-yours", &guest.call("POST", &path, PLAY).await);
    assert_eq!(guest.status("teacher").await.id, first);
    expect(202, teacher.call("POST", &path, PLAY).await);
    assert_eq!(guest.status("teacher").await.id, second);
    teacher.act(&first, r#"{"kind":"duplicate"}"#).await;
    assert_eq!(guest.status("teacher").await.id, first);
}

#[tokio::test]
async fn a_new_tab_replaces_only_the_guests_own_unwatched_standby_shop() {
    let room = Room::open().await;
    let (guest, other) = (room.guest(), room.guest());
    let kept = [standby(&other).await, guest.create(QUIET).await];
    let abandoned = standby(&guest).await;
    let mut feeds = Vec::new();
    for _ in 1..GUEST_SHOPS_MAX {
        let mut feed = guest.watch(&standby(&guest).await).await;
        feed.next().await;
        feeds.push(feed);
    }
    refused(404, "no-such-system", &guest.call("GET", &abandoned, "").await);
    refused(429, "system-limit", &guest.send(STANDBY, QUIET).await);
    for id in kept {
        assert_eq!(guest.status(&id).await.id, id);
    }
}
