//! A shop whose disk refuses writes. A limit on the size of the program's files stands in for a full disk.

use std::fs::{self, File};
use std::io::{BufRead, BufReader};
use std::process::{Child, Stdio};
use std::time::Duration;

use model::shop::{DISK, State, Status};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use tokio::time::{sleep, timeout};

use super::caller::{Caller, expect, refused};
use super::client::{Folder, PATIENCE, Server};

/// Less than the write-ahead log of a new shop, and more than the program's own log.
const FILE_BYTES_MAX: u64 = 16 * 1024;
const SENTENCE: &str = "The disk that holds the shop's database is full";

/// The program, which is killed on drop.
struct Program(Child);

impl Program {
    /// Starts a server that writes its log to the file `log`.
    fn start(folder: &Folder) -> (Self, Server) {
        // By default, a write beyond the limit ends the program with the signal XFSZ.
        let child = test_support::program("sh")
            .args(["-c", r#"trap '' XFSZ; exec "$0" serve --data "$1""#, env!("CARGO_BIN_EXE_interleave")])
            .arg(folder.0.join("data"))
            .env_remove("RUST_LOG")
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .stderr(File::create(folder.0.join("log")).unwrap())
            .spawn();
        let mut program = Self(child.unwrap());
        let mut line = String::new();
        BufReader::new(program.0.stdout.as_mut().unwrap()).read_line(&mut line).unwrap();
        let address = line.trim().rsplit("http://").next().unwrap().parse().unwrap();
        (program, Server::at(address))
    }

    fn limit_files(&self, bytes: Option<u64>) {
        let limit = Rlimit { current: bytes, ..getrlimit(Resource::Fsize) };
        prlimit(Some(Pid::from_child(&self.0)), Resource::Fsize, limit).unwrap();
    }
}

impl Drop for Program {
    fn drop(&mut self) {
        let _ = self.0.kill();
        let _ = self.0.wait();
    }
}

async fn until(caller: &Caller<'_>, shop: &str, holds: impl Fn(&Status) -> bool) -> Status {
    let poll = async {
        loop {
            let status = caller.status(shop).await;
            if holds(&status) {
                return status;
            }
            sleep(Duration::from_millis(50)).await;
        }
    };
    timeout(PATIENCE, poll).await.expect("the awaited state")
}

#[tokio::test]
async fn the_status_an_order_and_the_log_name_a_full_disk_and_the_shop_goes_on_with_room() {
    let folder = Folder::new();
    let (program, server) = Program::start(&folder);
    let caller = Caller::of(&server);
    let shop = caller.create(r#"{"traffic":{"orders_per_s":10}}"#).await;
    until(&caller, &shop, |status| status.sample.counters.orders > 0).await;

    program.limit_files(Some(FILE_BYTES_MAX));
    let status = until(&caller, &shop, |status| status.down.unreachable.contains_key(DISK)).await;
    assert_eq!(status.state, State::Degraded);
    assert!(status.down.unreachable[DISK].starts_with(SENTENCE), "{status:?}");
    let sentence = refused(503, "system-unavailable", &caller.order(&shop, "{}").await);
    assert!(sentence.starts_with(SENTENCE), "{sentence}");
    let log = fs::read_to_string(folder.0.join("log")).unwrap();
    assert_eq!(log.matches(SENTENCE).count(), 1, "{log}");

    program.limit_files(getrlimit(Resource::Fsize).current);
    until(&caller, &shop, |status| status.state == State::Running).await;
    expect(201, caller.order(&shop, "{}").await);
    expect(200, caller.call("PATCH", &shop, r#"{"traffic":{"orders_per_s":0}}"#).await);
    let sample = caller.idle(&shop).await.sample;
    assert_eq!(sample.anomalies.total(), 0);
    assert_eq!(caller.table(&shop, "shipments?limit=1000").await.rows.len() as u64, sample.counters.orders);
}
