//! Tests that the ZooKeeper nodes of killed runs are swept, and no others.

use std::time::Duration;

use lab_runner::backends::locks::LockService;
use lab_runner::backends::locks::zookeeper::ZooKeeper;
use lab_runner::{Config, LabRunner, Priority};
use shop::Shops;
use uuid::Uuid;
use zookeeper_client::{Acls, Client, CreateMode};

use crate::harness::{eventually, folder};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn only_a_dead_runs_folder_is_swept() {
    let cluster = test_support::ZOOKEEPER.url();
    let service = ZooKeeper::reach(&cluster).await.expect("it answers");
    let observer = Client::connect(&cluster).await.expect("it connects");
    let [dead, live, unmarked] = [(); 3].map(|()| Uuid::now_v7().to_string());
    let lease = Duration::from_secs(4);
    let (killed, running) = (service.open(&dead, lease).await, service.open(&live, lease).await);
    let persistent = CreateMode::Persistent.with_acls(Acls::anyone_all());
    for path in [format!("/interleave/{dead}/stock"), format!("/interleave/{unmarked}")] {
        observer.mkdir(&path, &persistent).await.expect("it is created");
    }
    drop(killed.expect("it opens"));
    let owner = format!("/interleave/{dead}/.owner");
    let is_gone = async || observer.check_stat(&owner).await.expect("it answers").is_none().then_some(());
    eventually("the session ends", is_gone).await;
    let other_process = ZooKeeper::reach(&cluster).await.expect("it answers");
    other_process.remove_leftovers().await.expect("a sweep");
    let silent_since_1970 = br#"made by interleave; in use while .owner exists {"at_s":0}"#;
    let aged = observer.set_data(&format!("/interleave/{dead}"), silent_since_1970, None).await;
    aged.expect("the folder stays while its process may be asleep");

    let folder = folder();
    let config = Config { data: folder.path().to_owned(), zookeeper: Some(cluster), ..Config::default() };
    LabRunner::open(config).await.expect("the lab opens").close().await;
    let left = observer.list_children("/interleave").await.expect("it answers");
    assert_eq!([&dead, &live, &unmarked].map(|run| left.contains(run)), [false, true, true]);
    running.expect("it opens").tear_down().await.expect("it is removed");
    assert!(!observer.list_children("/interleave").await.expect("it answers").contains(&live));
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs ZooKeeper: ./dev test more"]
async fn a_lost_owner_node_is_restored() {
    let cluster = test_support::ZOOKEEPER.url();
    let (observer, folder) = (Client::connect(&cluster).await.expect("a session"), folder());
    let config = Config { data: folder.path().to_owned(), zookeeper: Some(cluster), ..Config::default() };
    let shops = Shops::new(LabRunner::open(config).await.expect("the lab opens"));
    let settings = serde_json::from_str(r#"{ "engine": { "locks": "zookeeper" } }"#).expect("settings");
    let shop = shops.start(settings, Priority::InTurn).await.expect("a system");
    let owner = format!("/interleave/{}/.owner", shop.id());
    observer.delete(&owner, None).await.expect("the node exists");
    eventually("the node is back", async || observer.check_stat(&owner).await.expect("it answers")).await;
    shop.stop().await;
    assert!(observer.check_stat(&owner).await.expect("it answers").is_none());
}
