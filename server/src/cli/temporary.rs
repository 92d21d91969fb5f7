//! `--engine postgres=temporary`: a PostgreSQL server that exists for one command.
//!
//! A shell in its own process group creates the server, and removes it when its stdin closes. That also happens when
//! this process is killed.

mod programs;

use std::io;
use std::net::{Ipv4Addr, TcpListener};
use std::path::Path;
use std::process::Stdio;
use std::time::Duration;

use futures::FutureExt;
use lab_runner::runs::PostgresStarter;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::process::{Child, Command};
use tokio::sync::oneshot;
use tokio::time::timeout;

use super::arguments::EngineArguments;
use super::engines::split;
use super::exit::{Exit, Failure};
use super::warn;
use crate::support::engines::Engines;

const FLAG: &str = "postgres=temporary";
const SCRIPT: &str = include_str!("temporary/server.sh");
/// Another program may take a free port before the server binds it.
const PORTS_TRIED: usize = 3;
const OUTPUT_BYTES_MAX: u64 = 16 * 1024;
const START_TIMEOUT: Duration = Duration::from_secs(180);
const REMOVE_TIMEOUT: Duration = Duration::from_secs(60);

/// A running server. Dropping it removes the server too, but does not wait for that.
pub(super) struct Server(Child);

/// Starts a server if the flags ask for one, and puts its URL in their place.
pub(super) async fn provide(flags: &mut EngineArguments) -> Result<Option<Server>, Failure> {
    let parts: Vec<String> = flags.engine.iter().flat_map(|flag| split(flag)).collect();
    if !parts.iter().any(|part| part == FLAG) {
        return Ok(None);
    }
    let password = uuid::Uuid::new_v4().simple().to_string();
    let with_port = |port: u16| -> Vec<String> {
        let flag = format!("postgres={}", url(&password, port));
        parts.iter().map(|part| if part == FLAG { &flag } else { part }).cloned().collect()
    };
    // A mistake in another flag should not wait for the server.
    Engines::read(&with_port(0))?;
    let (server, port) = start(&password).await.map_err(|cause| Failure {
        exit: Exit::NoEngine,
        sentence: format!("The temporary PostgreSQL did not start. {cause}"),
    })?;
    flags.engine = with_port(port);
    Ok(Some(server))
}

/// As [`provide`], but flags that name no PostgreSQL get a temporary one too, if it can be started.
pub(super) async fn provide_by_default(flags: &mut EngineArguments) -> Result<Option<Server>, Failure> {
    if let Some(server) = provide(flags).await? {
        return Ok(Some(server));
    }
    if Engines::read(&flags.engine)?.postgres.is_some() {
        return Ok(None);
    }
    flags.engine.push(FLAG.to_owned());
    provide(flags).await.or_else(|failure| {
        flags.engine.pop();
        warn(&failure.sentence);
        Ok(None)
    })
}

/// Whether PostgreSQL's server programs are there.
pub(super) fn is_installed() -> bool {
    programs::find().is_ok()
}

/// A server that starts when it is first needed. The receiver then gets it, for [`remove`].
pub(super) fn on_demand() -> (PostgresStarter, oneshot::Receiver<Server>) {
    let (sender, receiver) = oneshot::channel();
    let starting = async move {
        let password = uuid::Uuid::new_v4().simple().to_string();
        let failed = |cause: &String| {
            warn(&format!("The temporary PostgreSQL did not start, so only SQLite is available. {cause}"));
        };
        let (server, port) = start(&password).await.inspect_err(failed).ok()?;
        sender.send(server).ok().map(|()| url(&password, port))
    };
    (starting.boxed(), receiver)
}

fn url(password: &str, port: u16) -> String {
    format!("postgres://interleave:{password}@127.0.0.1:{port}/postgres?sslmode=disable")
}

/// Stops the server, and waits until its files are gone.
pub(super) async fn remove(server: Option<Server>) {
    let Some(Server(mut shell)) = server else { return };
    // `wait` closes the shell's stdin.
    if timeout(REMOVE_TIMEOUT, shell.wait()).await.is_err() {
        warn("The temporary PostgreSQL is still stopping; its files are removed afterwards.");
    }
}

async fn start(password: &str) -> Result<(Server, u16), String> {
    let programs = programs::find()?;
    let mut shell = spawn(&programs).map_err(|error| format!("/bin/sh cannot be started: {error}."))?;
    let failure = match timeout(START_TIMEOUT, port_of(&mut shell, password)).await {
        Ok(Ok(port)) => return Ok((Server(shell), port)),
        Ok(Err(output)) => format!("The programs in {} printed:\n{}", programs.display(), output.trim_end()),
        Err(_) => format!("It was not ready within {} s.", START_TIMEOUT.as_secs()),
    };
    remove(Some(Server(shell))).await;
    Err(failure)
}

fn spawn(programs: &Path) -> io::Result<Child> {
    let listeners = (0..PORTS_TRIED).map(|_| TcpListener::bind((Ipv4Addr::LOCALHOST, 0)));
    let mut command = Command::new("/bin/sh");
    command.args(["-c", SCRIPT, "interleave-postgres"]).arg(programs);
    for listener in listeners.collect::<io::Result<Vec<_>>>()? {
        command.arg(listener.local_addr()?.port().to_string());
    }
    if let Ok(folder) = std::path::absolute(std::env::temp_dir()) {
        command.env("TMPDIR", folder);
    }
    // On macOS the server refuses to start without a valid locale.
    command.current_dir("/").env("LC_ALL", "C");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    #[cfg(unix)]
    {
        // Ctrl-C must not reach the server before the command has finished with it.
        command.process_group(0);
        if let Some((user, group)) = unprivileged_user() {
            command.uid(user).gid(group);
        }
    }
    command.spawn()
}

/// PostgreSQL refuses to run as root, so root runs it as another user.
#[cfg(unix)]
fn unprivileged_user() -> Option<(u32, u32)> {
    /// `nobody` on Linux, which a container's user list may lack.
    const NOBODY: u32 = 65_534;
    let id = |flag: &str, name: &str| -> Option<u32> {
        let output = std::process::Command::new("id").args([flag, name]).output().ok()?;
        String::from_utf8_lossy(&output.stdout).trim().parse().ok()
    };
    rustix::process::geteuid().is_root().then(|| {
        let known = ["postgres", "nobody"].into_iter().find_map(|name| id("-u", name).zip(id("-g", name)));
        known.unwrap_or((NOBODY, NOBODY))
    })
}

/// Sends the password and waits for the port. The error is what the shell printed instead.
async fn port_of(shell: &mut Child, password: &str) -> Result<u16, String> {
    let (Some(stdin), Some(stdout)) = (&mut shell.stdin, &mut shell.stdout) else {
        return Err(String::new());
    };
    stdin.write_all(format!("{password}\n").as_bytes()).await.map_err(|error| error.to_string())?;
    let (mut lines, mut output) = (BufReader::new(stdout.take(OUTPUT_BYTES_MAX)).lines(), String::new());
    while let Ok(Some(line)) = lines.next_line().await {
        match line.strip_prefix("ready ").and_then(|port| port.parse().ok()) {
            Some(port) => return Ok(port),
            None => output += &format!("  {line}\n"),
        }
    }
    Err(output)
}
