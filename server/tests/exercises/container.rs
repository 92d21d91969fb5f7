//! Tests the program under the conditions of a container: probes, a read-only file system, and an unknown user.

use std::fs;
use std::os::unix::fs::PermissionsExt;

use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::Command;
use tokio::time::timeout;

use crate::client::{Folder, PATIENCE, Server};
use crate::workshop::Workshop;

#[tokio::test]
async fn only_health_checks_answer_under_any_name() {
    let data = Folder::new();
    let program = Workshop::without_postgres(&data, &[]).await;
    let headers = [("Host", "3f9a1c0b7e22:3000"), ("Cookie", &program.teacher)];
    for (path, status) in [("/healthz", 200), ("/api/v1/readyz", 200), ("/join", 421), ("/metrics", 421)] {
        assert_eq!(program.server.send(&format!("GET {path}"), &headers, b"").await.status, status, "{path}");
    }
    program.stop().await;
}

#[tokio::test]
async fn readiness_needs_a_temporary_folder() {
    let data = Folder::new();
    let (mut command, temporary) = (Workshop::command_without_postgres(&data), data.0.join("tmp"));
    command.env("TMPDIR", &temporary);
    let program = Workshop::start(command).await;
    let response = program.server.get("/readyz").await;
    assert!(response.status == 503 && response.problem().detail.contains("TMPDIR"), "{response:?}");
    fs::create_dir(&temporary).unwrap();
    assert_eq!(program.server.get("/readyz").await.status, 200);
    assert_eq!(fs::read_dir(&temporary).unwrap().count(), 0);
    program.stop().await;
}

#[tokio::test]
async fn user_without_a_name_is_given_as_the_cause() {
    let programs = Folder::new();
    let executable = || fs::Permissions::from_mode(0o755);
    fs::set_permissions(&programs.0, executable()).unwrap();
    for name in ["id", "initdb", "pg_ctl", "postgres"] {
        fs::set_permissions(programs.file(name, "#!/bin/sh\nexit 1\n"), executable()).unwrap();
    }
    let mut command = Command::from(test_support::program(env!("CARGO_BIN_EXE_interleave")));
    command.args(["catalog", "--engine", "postgres=temporary"]).env("PG_BIN", &programs.0);
    let output =
        command.env("PATH", format!("{}:/usr/bin:/bin", programs.0.display())).output().await.unwrap();
    let error = String::from_utf8_lossy(&output.stderr);
    assert!(output.status.code() == Some(4) && error.contains("/etc/passwd"), "{error}");
}

#[tokio::test]
async fn solo_server_prints_one_link_and_admits_only_with_it() {
    let data = Folder::new();
    let mut command = Command::from(test_support::program(env!("CARGO_BIN_EXE_interleave")));
    command.args(["serve", "--share", "--solo", "--listen", "127.0.0.1:0", "--data"]).arg(&data.0);
    let mut child = command.stdout(std::process::Stdio::piped()).kill_on_drop(true).spawn().unwrap();
    let mut lines = BufReader::new(child.stdout.take().unwrap()).lines();
    let first_link = loop {
        let line = timeout(PATIENCE, lines.next_line()).await.unwrap().unwrap().unwrap();
        if let Some((_, link)) = line.split_once("http://") {
            break link.to_owned();
        }
    };
    let (address, path) = first_link.split_at(first_link.find('/').unwrap());
    let server = Server::at(address.parse().unwrap());
    assert_eq!(server.get("/api/v1/catalog").await.status, 401);
    assert_eq!(server.get(path).await.header("location"), "/");
}
