//! Starts a Kafka or a RabbitMQ for one test, which may kill it and start it again.

use std::path::PathBuf;
use std::process::{Command, Stdio};
use std::time::Duration;

use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, BufReader};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// On a busy machine, RabbitMQ takes minutes to start.
const START_MAX: Duration = Duration::from_mins(5);
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// Its script removes it when this is dropped, which closes the script's stdin.
pub struct OwnBroker {
    pub url: String,
    pub tls_address: String,
    folder: PathBuf,
    certificates: TempDir,
    _script: tokio::process::Child,
}

fn script(name: &str) -> String {
    format!("{}/throwaway-{name}.sh", env!("CARGO_MANIFEST_DIR"))
}

impl OwnBroker {
    pub async fn start(name: &str, has_tls: bool) -> Self {
        let (certificates, upper) = (TempDir::new().expect("a folder"), name.to_uppercase());
        let mut command = tokio::process::Command::new(script(name));
        if has_tls {
            let made = Command::new(script("certificates")).arg(certificates.path()).status();
            assert!(made.expect("the script runs").success());
            command.env(format!("{upper}_TLS"), certificates.path());
        }
        let variable = format!("$INTERLEAVE_TEST_{upper}");
        let report = format!("echo \"{variable}|{variable}_TLS|{variable}_FOLDER\"; read -r _");
        command.args(["sh", "-c", &report]).stdin(Stdio::piped()).stdout(Stdio::piped());
        let mut child = command.spawn().expect("the script runs");
        let mut lines = BufReader::new(child.stdout.take().expect("its output")).lines();
        let line = lines.next_line().await.expect("text").expect("the broker starts");
        let parts: Vec<&str> = line.split('|').collect();
        Self {
            url: parts[0].into(),
            tls_address: parts[1].into(),
            folder: parts[2].into(),
            certificates,
            _script: child,
        }
    }

    pub fn ca(&self) -> PathBuf {
        self.certificates.path().join("ca.pem")
    }

    /// Returns when the broker's process has ended.
    pub fn kill(&self) {
        let kill = r#"pid=$(cat pid); kill -KILL "$pid"; while kill -0 "$pid" 2>/dev/null; do sleep 0.1; done; rm pid"#;
        assert!(
            Command::new("sh")
                .args(["-c", kill])
                .current_dir(&self.folder)
                .status()
                .expect("a shell")
                .success()
        );
    }

    /// Starts it with its data, and does not wait for it.
    /// Returns when the broker listens.
    pub async fn start_again(&self) {
        let started = Command::new("sh").args(["-c", "./run &"]).current_dir(&self.folder).status();
        assert!(started.expect("a shell").success());
        let address = self.url.split(['/', '@']).find(|part| part.starts_with("127.0.0.1:")).expect("a port");
        let listens = async {
            while TcpStream::connect(address).await.is_err() {
                sleep(LOOK_EVERY).await;
            }
        };
        timeout(START_MAX, listens).await.expect("the broker starts again");
    }
}
