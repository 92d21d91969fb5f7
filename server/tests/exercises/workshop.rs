//! Runs `serve --share --playlist workshop` in a process of its own.

use std::process::Stdio;

use serde_json::json;
use server::http::share::{JOIN, TEACHER};
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::process::{Child, Command};

use crate::client::{Folder, PATIENCE, Server, TestResponse};

pub(crate) struct Workshop {
    pub server: Server,
    pub code: String,
    /// The teacher's cookie.
    pub teacher: String,
    pub printed: String,
    process: Child,
}

impl Workshop {
    pub(crate) fn command(data: &Folder) -> Command {
        Self::command_for(data, "workshop")
    }

    pub(crate) fn command_for(data: &Folder, playlist: &str) -> Command {
        let mut command = Command::from(test_support::program(env!("CARGO_BIN_EXE_interleave")));
        command.args(["serve", "--share", "--playlist", playlist, "--listen", "127.0.0.1:0", "--data"]);
        command.arg(&data.0).stdout(Stdio::piped()).kill_on_drop(true);
        command
    }

    pub(crate) fn command_without_postgres(data: &Folder) -> Command {
        let mut command = Self::command(data);
        command.env("PG_BIN", &data.0);
        command
    }

    pub(crate) async fn without_postgres(data: &Folder, flags: &[&str]) -> Self {
        let mut command = Self::command_without_postgres(data);
        command.args(flags);
        Self::start(command).await
    }

    pub(crate) async fn start(mut command: Command) -> Self {
        let mut process = command.stderr(Stdio::piped()).spawn().unwrap();
        // Many tests provoke warnings. The test runner shows what `eprintln!` prints only if the test fails.
        let mut warnings = BufReader::new(process.stderr.take().unwrap()).lines();
        tokio::spawn(async move {
            while let Ok(Some(warning)) = warnings.next_line().await {
                eprintln!("{warning}");
            }
        });
        let (mut lines, mut printed) =
            (BufReader::new(process.stdout.take().unwrap()).lines(), String::new());
        while !printed.contains("The talk:") {
            let line = tokio::time::timeout(PATIENCE, lines.next_line()).await.unwrap().unwrap();
            printed += &format!("{}\n", line.expect(&printed));
        }
        let after = |text: &str| printed.split_once(text).unwrap().1.lines().next().unwrap().to_owned();
        let server = Server::at(after("listens on http://").parse().unwrap());
        let teacher = format!("{TEACHER}={}", after("/teach/"));
        Self { server, code: after("with the code "), teacher, printed, process }
    }

    /// Sends a form, or nothing, as the client with these cookies.
    pub(crate) async fn send(&self, client: &str, line: &str, form: &str) -> TestResponse {
        let headers = [("Cookie", client), ("Content-Type", "application/x-www-form-urlencoded")];
        self.server.send(line, &headers, form.as_bytes()).await
    }

    /// The cookies of a guest.
    pub(crate) fn guest(&self, number: usize) -> String {
        format!("{JOIN}={}; interleave-guest={number:032x}", self.code)
    }

    pub(crate) async fn attempt(&self, guest: usize, name: &str, sql: &str) -> TestResponse {
        let cookies = self.guest(guest);
        let headers = [("Content-Type", "application/json"), ("Cookie", &cookies)];
        let (line, body) = (format!("POST /api/v1/exercises/{name}/attempts"), json!({ "sql": sql }));
        self.server.send(&line, &headers, body.to_string().as_bytes()).await
    }

    /// Returns once the temporary PostgreSQL is gone too.
    pub(crate) async fn stop(mut self) {
        let pid = rustix::process::Pid::from_raw(self.process.id().unwrap().try_into().unwrap()).unwrap();
        rustix::process::kill_process(pid, rustix::process::Signal::TERM).unwrap();
        assert!(self.process.wait().await.unwrap().success());
    }

    pub(crate) async fn kill(mut self) {
        self.process.kill().await.unwrap();
    }
}
