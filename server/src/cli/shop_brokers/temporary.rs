//! Starts a Kafka or a RabbitMQ that exists for one command, with the script that the tests use.
//!
//! The script runs in its own process group, and removes its server when its stdin closes. That also happens when this
//! process is killed.

use std::process::Stdio;
use std::time::Duration;

use model::shop::KAFKA;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, BufReader};
use tokio::process::{Child, Command};
use tokio::time::timeout;

use crate::cli::warn;

const KAFKA_SCRIPT: &str = include_str!("../../../../crates/test-support/throwaway-kafka.sh");
const RABBITMQ_SCRIPT: &str = include_str!("../../../../crates/test-support/throwaway-rabbitmq.sh");
const OUTPUT_BYTES_MAX: u64 = 16 * 1024;
const START_TIMEOUT: Duration = Duration::from_secs(180);
const REMOVE_TIMEOUT: Duration = Duration::from_secs(30);

/// A running broker. Dropping it removes the broker too, but does not wait for that.
pub(super) struct Server(Child);

impl Server {
    pub(super) async fn remove(mut self) {
        // `wait` closes the script's stdin. After the timeout the script goes on alone.
        let _ = timeout(REMOVE_TIMEOUT, self.0.wait()).await;
    }
}

/// Starts the broker with this name, and returns its address.
pub(super) async fn start(name: &str) -> Result<(Server, String), String> {
    let (title, script) = if name == KAFKA { ("Kafka", KAFKA_SCRIPT) } else { ("RabbitMQ", RABBITMQ_SCRIPT) };
    warn(&format!("Starting a temporary {title}, which can take a minute."));
    let failed = |cause: &str| format!("The temporary {title} did not start. {}", cause.trim());
    let report = format!("echo \"ready $INTERLEAVE_TEST_{}\"; read -r _", name.to_uppercase());
    let mut command = Command::new("bash");
    command.args(["-c", &format!("exec 2>&1\n{script}"), "interleave-broker", "sh", "-c", &report]);
    // These would ask the scripts for the tests' logins.
    command.env_remove("KAFKA_TLS").env_remove("RABBITMQ_TLS");
    command.stdin(Stdio::piped()).stdout(Stdio::piped()).stderr(Stdio::null());
    // Ctrl-C must not reach the broker before the shops have removed their topics.
    #[cfg(unix)]
    command.process_group(0);
    let mut shell = command.spawn().map_err(|error| failed(&format!("bash cannot be started: {error}.")))?;
    match timeout(START_TIMEOUT, address_of(&mut shell)).await {
        Ok(Ok(address)) => Ok((Server(shell), address)),
        Ok(Err(output)) => Err(failed(&output)),
        Err(_) => Err(failed(&format!("It was not ready within {} s.", START_TIMEOUT.as_secs()))),
    }
}

/// The error is what the script printed instead of an address.
async fn address_of(shell: &mut Child) -> Result<String, String> {
    let stdout = shell.stdout.as_mut().ok_or_else(String::new)?;
    let (mut lines, mut output) = (BufReader::new(stdout.take(OUTPUT_BYTES_MAX)).lines(), String::new());
    while let Ok(Some(line)) = lines.next_line().await {
        match line.strip_prefix("ready ") {
            Some(address) => return Ok(address.to_owned()),
            None => output += &format!("{line}\n"),
        }
    }
    Err(output)
}
