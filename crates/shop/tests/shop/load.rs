//! Tests shops at their limits: a busy server, a page that has gone, a full server and a full buffer.

use std::time::{Duration, Instant};

use lab_runner::Priority;
use model::shop::load::{BUFFER_DEPTH_MAX, Throttle};
use model::shop::{Settings, State, Traffic};
use serde_json::json;
use shop::{Limits, ShopError};

use crate::database_errors::execute;
use crate::harness::{Server, TestShop};

/// With this limit, traffic pauses after a second, and a shop counts as abandoned after six.
const UNWATCHED: Duration = Duration::from_mins(1);

async fn start(server: &Server, rank: Priority) -> Result<TestShop, ShopError> {
    server.shops.start(Settings::default(), rank).await.map(TestShop)
}

#[tokio::test(flavor = "multi_thread", worker_threads = 1)]
async fn on_a_busy_server_only_automatic_traffic_yields_and_the_teachers_last() {
    let server = Server::start(Limits::default()).await;
    let teacher = start(&server, Priority::First).await.expect("a shop");
    let guest = start(&server, Priority::InTurn).await.expect("a shop");
    // The task keeps the only worker from resting, and costs no processor time.
    let load = tokio::spawn(async {
        loop {
            std::thread::sleep(Duration::from_millis(2));
            tokio::task::yield_now().await;
        }
    });
    let is_slow = |throttle: Option<Throttle>| throttle.is_some_and(|it| it.orders_per_min() < 300);
    guest.until("throttled", |it| it.overloaded && is_slow(it.throttle)).await;
    assert!(!is_slow(teacher.report().throttle));

    guest.change(json!({ "traffic": { "orders_per_s": 20 } })).await;
    assert_eq!(guest.report().throttle, None);
    guest.change(json!({ "traffic": { "orders_per_s": 5, "automatic": true } })).await;
    assert_eq!((guest.report().traffic.orders_per_s, guest.report().throttle), (5, None));
    guest.change(json!({ "traffic": { "automatic": true } })).await;
    assert_eq!(guest.until("throttled again", |it| is_slow(it.throttle)).await.traffic, Traffic::DEFAULT);
    load.abort();
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
async fn traffic_pauses_without_a_visible_page_unless_a_program_uses_the_shop() {
    let server = Server::start(Limits { unwatched: UNWATCHED, ..Limits::default() }).await;
    let settings = json!({ "traffic": { "orders_per_s": 5 } });
    let (programs, shop) = (server.shop(settings.clone()).await, server.shop(settings).await);
    let paused = async || {
        let status = shop.until("paused", |it| it.throttle == Some(Throttle::Unwatched) && it.idle).await;
        status.sample.counters.orders
    };
    let mut page = shop.watch();
    page.set_page_visible(false);
    let orders = paused().await;
    assert_eq!(programs.report().throttle, None);

    page.set_page_visible(true);
    shop.until("resumed by the page", |it| it.sample.counters.orders > orders).await;
    drop(page);
    let orders = paused().await;
    let poll = || server.shops.get(shop.id()).expect("the shop runs").report();
    shop.until("resumed by requests", |_| poll().sample.counters.orders > orders).await;
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "slow: ./dev test full rust"]
async fn a_full_server_replaces_only_a_shop_whose_page_was_closed() {
    let server = Server::start(Limits { shops: 5, unwatched: UNWATCHED, ..Limits::default() }).await;
    let teachers = start(&server, Priority::First).await.expect("a shop");
    let quiet = || server.shop(json!({}));
    let (programs, hidden, closed) = (quiet().await, quiet().await, quiet().await);
    let locked = quiet().await;
    // This page reconnects before it is closed.
    closed.note_lost_watcher();
    let [teachers_page, _hidden_page, locked_page, closed_page] =
        [&teachers, &hidden, &locked, &closed].map(|shop| {
            let mut page = shop.watch();
            page.set_page_visible(false);
            page
        });
    drop((teachers_page, locked_page, closed_page));
    locked.note_lost_watcher();
    let left = Instant::now();
    closed
        .until("abandoned", |_| closed.unwatched_for().min(Some(left.elapsed())) > Some(UNWATCHED / 10))
        .await;

    start(&server, Priority::InTurn).await.expect("the abandoned shop's place");
    assert_eq!(closed.report().state, State::Stopped);
    let refusal = start(&server, Priority::InTurn).await.err();
    assert!(matches!(&refusal, Some(ShopError::Limit(why)) if why.contains("at most 5")), "{refusal:?}");
    assert_eq!([teachers, programs, hidden, locked].map(|shop| shop.report().state), [State::Running; 4]);
    server.shops.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_full_buffer_skips_gaps_and_says_so() {
    let server = Server::start(Limits::default()).await;
    let shop = server
        .shop(json!({ "engine": { "store": "postgres" }, "protections": { "ordering": "buffer" } }))
        .await;
    let fill_all_but_one = format!(
        "insert into buffer (order_id, event, version, status, missing) \
         select 1000 + n, 'filler', 3, 'shipped', 2 from generate_series(2, {BUFFER_DEPTH_MAX}) n"
    );
    execute(&shop, &fill_all_but_one).await;
    // Each poison makes "paid" a dead letter. The first "shipped" waits for it, and the second finds no room.
    for shipments in [0, 1] {
        shop.trigger(json!({ "kind": "poison" })).await;
        assert_eq!(shop.idle().await.sample.gauges.buffer_depth, BUFFER_DEPTH_MAX);
        assert_eq!(shop.rows("shipments").await.len(), shipments);
    }
    assert_eq!(shop.notices().await.iter().filter(|notice| notice.name == "buffer-full").count(), 1);
    shop.stop().await;
}
