//! Tests the shop as a guest on Kafka and RabbitMQ: logins, rights, restarts, neighbours and leftovers.

#[path = "brokers/neighbour.rs"]
mod neighbour;
#[path = "brokers/own_broker.rs"]
mod own_broker;

use std::path::Path;
use std::time::{Duration, Instant};

use lab_runner::Priority;
use lab_runner::backends::broker::shop_brokers::ShopBrokers;
use model::shop::{BrokerState, KAFKA, OrderRequest, RABBITMQ, State};
use model::spec::dice::NamedRng;
use serde_json::json;
use tokio::process::Command;
use tokio::time::sleep;

use self::neighbour::Neighbour;
use self::own_broker::OwnBroker;
use crate::harness::{Server, TestShop, WAIT_MAX};

/// The length of the soak, unless `INTERLEAVE_SOAK_SECONDS` names another.
const SOAK: Duration = Duration::from_mins(10);
const SOAK_KILLS: u32 = 20;
/// Long enough for queues that expire within minutes to go. No declaration renews a quorum queue.
const LONG_CUT: Duration = Duration::from_mins(6);
/// The variable that gives a child process its broker, as `NAME=URL`.
const CHILD_ENGINE: &str = "INTERLEAVE_TEST_CHILD_ENGINE";
const CHILD_CONNECTED: &str = "the child has connected";

async fn shop_on(server: &Server, broker: &str) -> TestShop {
    server.shop(json!({ "engine": { "broker": broker } })).await
}

async fn ships_an_order(broker: &str, url: &str) {
    let server = Server::on_broker(broker, url).await.expect("the login works");
    let shop = shop_on(&server, broker).await;
    shop.order(OrderRequest::default(), None).await.expect("an order");
    assert_eq!(shop.audited().await.sample.counters.handled, 3);
    shop.stop().await;
}

/// Connects without `tlsca` from a process whose shop authorities are only `ca`.
///
/// OpenSSL itself reads only the files of `SSL_CERT_DIR` that are named by a hash. So it cannot find this authority, as
/// the OpenSSL in a release cannot find those of the shop.
async fn connects_with_system_authority(broker: &str, url: &str, ca: &Path) {
    let authorities = tempfile::tempdir().expect("a folder");
    std::fs::copy(ca, authorities.path().join("ours.pem")).expect("a copy");
    let mut child = Command::new(std::env::current_exe().expect("this program"));
    child.args(["--exact", "brokers::connecting_child", "--ignored", "--nocapture"]);
    child.env_remove("SSL_CERT_FILE").env("SSL_CERT_DIR", authorities.path());
    let output = child.env(CHILD_ENGINE, format!("{broker}={url}")).output().await.expect("the child starts");
    assert!(String::from_utf8_lossy(&output.stdout).contains(CHILD_CONNECTED), "{output:?}");
}

#[tokio::test]
#[ignore = "only a child process of the other tests"]
async fn connecting_child() {
    let Ok(engine) = std::env::var(CHILD_ENGINE) else { return };
    let (broker, url) = engine.split_once('=').expect("a name and an address");
    ShopBrokers::default().add(broker, url).await.expect("the certificate is trusted");
    println!("{CHILD_CONNECTED}");
}

/// Why no shop starts at this address.
async fn refusal(broker: &str, url: &str) -> String {
    let refusal = match Server::on_broker(broker, url).await {
        Ok(server) => {
            let settings =
                serde_json::from_value(json!({ "engine": { "broker": broker } })).expect("settings");
            server.shops.start(settings, Priority::InTurn).await.err().expect("a refusal").to_string()
        }
        Err(refusal) => refusal,
    };
    assert!(!refusal.contains("secret"), "{refusal}");
    refusal
}

async fn logins_work_over_tls_and_refusals_name_their_cause(broker: &str) {
    let own = OwnBroker::start(broker, true).await;
    let (scheme, wrong_password, no_right) = match broker {
        KAFKA => ("kafkas", "Authentication failed", "create topics"),
        _ => ("amqps", "Login was refused", "refused for user 'reader'"),
    };
    let url = |login: &str| format!("{scheme}://{login}@{}?tlsca={}", own.tls_address, own.ca().display());
    ships_an_order(broker, &url("shop:shop-secret")).await;
    if broker == KAFKA {
        ships_an_order(broker, &(url("shop:shop-secret") + "&mechanism=scram-sha-512")).await;
    }
    let without_ca = format!("{scheme}://shop:shop-secret@{}", own.tls_address);
    connects_with_system_authority(broker, &without_ca, &own.ca()).await;
    for (url, cause) in [
        (url("shop:wrong-secret"), wrong_password),
        (url("reader:reader-secret"), no_right),
        (without_ca, "certificate"),
    ] {
        let refusal = refusal(broker, &url).await;
        assert!(refusal.contains(cause), "{refusal}");
    }
    own.kill();
    let refusal = refusal(broker, &own.url).await;
    assert!(refusal.contains("Connection refused"), "{refusal}");
}

async fn restart(own: &OwnBroker, shop: &TestShop) {
    own.kill();
    let down = shop.until("an outage", |it| it.down.unreachable.contains_key("broker")).await;
    assert!(down.down.unreachable["broker"].contains("127.0.0.1"), "{down:#?}");
    own.start_again().await;
    shop.until("the end of the outage", |it| it.state == State::Running).await;
}

/// With all protections on, nothing is lost or done twice, the neighbour is unharmed, and nothing of ours is left.
async fn random_triggers_kills_and_a_restart_leave_no_anomaly(broker: &str) {
    let seconds = std::env::var("INTERLEAVE_SOAK_SECONDS").ok().map(|it| it.parse().expect("seconds"));
    let (length, own) = (seconds.map_or(SOAK, Duration::from_secs), OwnBroker::start(broker, false).await);
    let neighbour = Neighbour::move_in(broker, &own.url).await;
    let server = Server::on_broker(broker, &own.url).await.expect("a server");
    let shop = server.shop(json!({ "engine": { "broker": broker }, "traffic": { "orders_per_s": 5 } })).await;
    let crash = |target: &str| json!({ "kind": "crash", "target": target });
    let link = |kind: &str| json!({ "kind": kind, "target": "broker" });
    let kinds =
        ["burst", "lose-response", "duplicate", "reorder", "slow-consumer", "rebalance", "poison", "redrive"];
    let mut actions = kinds.map(|kind| json!({ "kind": kind })).to_vec();
    actions.extend([crash("service"), crash("relay"), link("cut")]);
    let (dice, began, mut triggers) = (NamedRng::new(1), Instant::now(), 0_u64);
    for kill in 1..=SOAK_KILLS {
        shop.trigger(crash("consumer")).await;
        if kill == SOAK_KILLS / 2 {
            restart(&own, &shop).await;
        }
        while began.elapsed() < length * kill / SOAK_KILLS {
            triggers += 1;
            let drawn = dice.below(&["action", &triggers.to_string()], actions.len() as u64);
            let action = &actions[usize::try_from(drawn).expect("an index")];
            shop.trigger(action.clone()).await;
            sleep(Duration::from_secs(2)).await;
            if *action == link("cut") {
                shop.trigger(link("restore")).await;
            }
            assert_eq!(shop.report().sample.anomalies.total(), 0, "{:#?}", shop.notices().await);
        }
    }
    shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
    shop.idle().await;
    shop.trigger(json!({ "kind": "redrive" })).await;
    let end = shop.audited().await.sample;
    assert_eq!((end.anomalies.total(), end.gauges.dead_letters), (0, 0), "{end:#?}");
    assert!(end.counters.duplicates_dropped >= u64::from(SOAK_KILLS), "{end:#?}");
    println!("{broker}: {triggers} triggers in {:?}: {:?}", began.elapsed(), end.counters);
    let name = shop.broker().name.expect("a name");
    assert!(!neighbour.things_of(&name).await.is_empty());
    shop.stop().await;
    assert_eq!(neighbour.things_of(&name).await, [""; 0]);
    neighbour.assert_unchanged().await;
}

async fn a_reset_replaces_all_that_the_broker_has(broker: &str) {
    let own = OwnBroker::start(broker, false).await;
    let neighbour = Neighbour::move_in(broker, &own.url).await;
    let server = Server::on_broker(broker, &own.url).await.expect("a server");
    let shop = shop_on(&server, broker).await;
    let old = shop.broker().name.expect("a name");
    assert!(old.contains(shop.id()), "{old}");
    neighbour.delete_first_partition_of(&old).await;
    shop.until("advice to reset", |it| it.down.unreachable.values().any(|why| why.contains("reset"))).await;
    shop.trigger(json!({ "kind": "reset" })).await;
    shop.order(OrderRequest::default(), None).await.expect("an order");
    assert_eq!(shop.audited().await.sample.counters.handled, 3);
    assert_eq!(neighbour.things_of(&old).await, [""; 0]);
    shop.stop().await;
}

async fn added_partitions_exist_in_the_broker_until_the_shop_stops(broker: &str) {
    let own = OwnBroker::start(broker, false).await;
    let neighbour = Neighbour::move_in(broker, &own.url).await;
    let server = Server::on_broker(broker, &own.url).await.expect("a server");
    let shop = shop_on(&server, broker).await;
    let name = shop.broker().name.expect("a name");
    for partitions in [5, 6] {
        shop.change(json!({ "traffic": { "orders_per_s": 10 } })).await;
        shop.trigger(json!({ "kind": "add-partition" })).await;
        shop.until("another partition", |it| it.sample.gauges.partition_lag.len() == partitions).await;
        shop.change(json!({ "traffic": { "orders_per_s": 0 } })).await;
        assert_eq!(shop.audited().await.sample.anomalies.total(), 0);
        assert_eq!(neighbour.partitions_of(&name).await, partitions);
    }
    until_broker(&shop, "owners in turn", |broker| {
        broker.lanes.iter().all(|lane| lane.owner == lane.partition.map(|number| number % 4))
    })
    .await;
    shop.stop().await;
    assert_eq!(neighbour.things_of(&name).await, [""; 0]);
}

/// A time in seconds since 1970.
fn hours_ago(hours: u64) -> u64 {
    (std::time::UNIX_EPOCH.elapsed().expect("a time") - Duration::from_hours(hours)).as_secs()
}

fn dead_letters_of_a_shop_aged(hours: u64) -> String {
    let id = uuid::Uuid::new_v7(uuid::Timestamp::from_unix(uuid::NoContext, hours_ago(hours), 0));
    format!("interleave-shop-{id}-0-dead-letters")
}

async fn until_broker(shop: &TestShop, what: &str, holds: impl Fn(&BrokerState) -> bool) {
    shop.until(what, |_| holds(&shop.broker())).await;
}

macro_rules! on_both_brokers {
    ($module:ident, $broker:expr, { $($own:item)* }) => {
        mod $module {
            use super::*;

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a broker: ./dev test brokers"]
            async fn logins_work_over_tls_and_refusals_name_their_cause() {
                super::logins_work_over_tls_and_refusals_name_their_cause($broker).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a broker: ./dev test brokers"]
            async fn random_triggers_kills_and_a_restart_leave_no_anomaly() {
                super::random_triggers_kills_and_a_restart_leave_no_anomaly($broker).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a broker: ./dev test brokers"]
            async fn a_reset_replaces_all_that_the_broker_has() {
                super::a_reset_replaces_all_that_the_broker_has($broker).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a broker: ./dev test brokers"]
            async fn added_partitions_exist_in_the_broker_until_the_shop_stops() {
                super::added_partitions_exist_in_the_broker_until_the_shop_stops($broker).await;
            }

            #[tokio::test(flavor = "multi_thread")]
            #[ignore = "needs a broker: ./dev test brokers"]
            async fn a_kill_in_mid_run_keeps_each_keys_order() {
                let own = OwnBroker::start($broker, false).await;
                let server = Server::on_broker($broker, &own.url).await.expect("a server");
                crate::relay::survives_a_kill(&server, $broker, || own.kill(), own.start_again()).await;
            }

            $(#[tokio::test(flavor = "multi_thread")] #[ignore = "needs a broker: ./dev test brokers"] $own)*
        }
    };
}

on_both_brokers!(kafka, KAFKA, {
    async fn a_crash_leaves_a_partition_without_an_owner_until_the_session_ends() {
        let server = Server::for_engines(KAFKA).await;
        let shop = shop_on(&server, KAFKA).await;
        shop.trigger(json!({ "kind": "crash", "target": "consumer" })).await;
        until_broker(&shop, "a countdown before an uncommitted record", |broker| {
            let mut lanes =
                broker.lanes.iter().filter(|it| it.owner.is_none() && it.reassigned_in_ms.is_some());
            lanes.any(|it| (it.committed_offset, it.end_offset) == (Some(2), Some(3)))
        })
        .await;
        shop.audited().await;
        until_broker(&shop, "a full group", |broker| broker.lanes.iter().all(|it| it.owner == it.partition))
            .await;
        shop.stop().await;
    }

    async fn only_the_topics_of_dead_shops_are_cleaned_up() {
        let own = OwnBroker::start(KAFKA, false).await;
        let neighbour = Neighbour::move_in(KAFKA, &own.url).await;
        let first = Server::on_broker(KAFKA, &own.url).await.expect("a server");
        let shop = shop_on(&first, KAFKA).await;
        // In a cut, its consumer group is empty.
        shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
        let reader = format!("{}-dead-letters", shop.broker().name.expect("a name"));
        shop.until("a heartbeat", |_| !neighbour.committed_metadata(&reader).is_empty()).await;
        let heartbeat = neighbour.committed_metadata(&reader);
        let mut killed: serde_json::Value = serde_json::from_str(&heartbeat).expect("a heartbeat");
        killed["process"]["id"] = u32::MAX.into();
        let silent_for = |hours| json!({ "at_s": hours_ago(hours) }).to_string();
        // The cleanup goes from the oldest shop to the newest, so the last to go is the last that it judges.
        let shops = [
            (50, silent_for(2), true),
            (49, heartbeat, true),
            (48, silent_for(25), false),
            (47, String::new(), false),
            (3, String::new(), true),
            (2, killed.to_string(), !cfg!(target_os = "linux")),
            (1, silent_for(25), false),
        ]
        .map(|(age, metadata, stays)| (dead_letters_of_a_shop_aged(age), metadata, stays));
        for (name, metadata, _) in &shops {
            neighbour.leave_behind(name, metadata).await;
        }
        let (_second, began) = (Server::on_broker(KAFKA, &own.url).await.expect("a server"), Instant::now());
        while !neighbour.things_of(&shops[6].0).await.is_empty() {
            assert!(began.elapsed() < 2 * WAIT_MAX, "the dead system's topic stays");
            sleep(Duration::from_secs(1)).await;
        }
        for (name, metadata, stays) in &shops {
            assert_eq!(neighbour.things_of(name).await.len(), if *stays { 2 } else { 0 }, "{metadata}");
        }
        shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
        assert_eq!(shop.audited().await.sample.counters.handled, 3);
        shop.stop().await;
        neighbour.assert_unchanged().await;
    }
});

on_both_brokers!(rabbitmq, RABBITMQ, {
    async fn queues_and_their_messages_outlast_a_long_cut() {
        let server = Server::for_engines(RABBITMQ).await;
        let shop = shop_on(&server, RABBITMQ).await;
        shop.trigger(json!({ "kind": "poison" })).await;
        shop.audited().await;
        shop.trigger(json!({ "kind": "cut", "target": "broker" })).await;
        sleep(LONG_CUT).await;
        shop.trigger(json!({ "kind": "restore", "target": "broker" })).await;
        shop.trigger(json!({ "kind": "redrive" })).await;
        let end = shop.audited().await.sample;
        assert_eq!((end.counters.orders, end.anomalies.total(), end.gauges.dead_letters), (2, 0, 0));
        shop.stop().await;
    }

    async fn a_slow_consumer_shows_as_unacknowledged_and_a_dead_letter_as_ready() {
        let server = Server::for_engines(RABBITMQ).await;
        let shop = shop_on(&server, RABBITMQ).await;
        shop.trigger(json!({ "kind": "slow-consumer" })).await;
        until_broker(&shop, "two unacknowledged events", |broker| {
            broker.lanes.iter().any(|it| (it.ready, it.unacknowledged) == (Some(0), Some(2)))
        })
        .await;
        shop.trigger(json!({ "kind": "poison" })).await;
        shop.audited().await;
        let queue = format!("{}-dead-letters", shop.broker().name.expect("a name"));
        let url = test_support::RABBITMQ.url();
        assert_eq!(neighbour::ready_messages(&url, &queue).await, Some(1));
        shop.trigger(json!({ "kind": "redrive" })).await;
        shop.audited().await;
        assert_eq!(neighbour::ready_messages(&url, &queue).await, Some(0));
        shop.stop().await;
    }
});
