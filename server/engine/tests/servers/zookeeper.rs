//! Tests that the ZooKeeper nodes of killed runs are swept, and no others.

use std::time::Duration;

use engine::locks::LockService;
use engine::locks::zookeeper::ZooKeeper;
use engine::{Config, Lab};
use uuid::Uuid;
use zookeeper_client::{Acls, Client, CreateMode};

use crate::harness::Folder;

#[tokio::test(flavor = "multi_thread")]
async fn only_the_folder_of_a_run_whose_session_has_ended_is_swept() {
    let cluster = std::env::var("INTERLEAVE_TEST_ZOOKEEPER").expect("./dev test rust starts a ZooKeeper");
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
    let session_ended = async {
        while observer.check_stat(&owner).await.expect("it answers").is_some() {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), session_ended).await.expect("the session ends");

    let folder = Folder::new();
    let config = Config { data: folder.0.clone(), zookeeper: Some(cluster), ..Config::default() };
    Lab::open(config).await.expect("the lab opens").close().await;
    let left = observer.list_children("/interleave").await.expect("it answers");
    assert_eq!([&dead, &live, &unmarked].map(|run| left.contains(run)), [false, true, true]);
    running.expect("it opens").tear_down().await.expect("it is removed");
    assert!(!observer.list_children("/interleave").await.expect("it answers").contains(&live));
}
