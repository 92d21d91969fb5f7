//! Starts a Kafka or a RabbitMQ for one test, which may kill it and start it again.

use std::path::PathBuf;
use std::process::Command;
use std::time::Duration;

use tempfile::TempDir;
use test_support::OwnServer;
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};

/// On a busy machine, RabbitMQ takes minutes to start.
const START_MAX: Duration = Duration::from_mins(5);
const LOOK_EVERY: Duration = Duration::from_millis(200);

/// A broker that is removed when this value is dropped.
pub(crate) struct OwnBroker {
    pub url: String,
    pub tls_address: String,
    folder: PathBuf,
    certificates: TempDir,
    _server: OwnServer,
}

impl OwnBroker {
    pub(crate) async fn start(name: &str, has_tls: bool) -> Self {
        let certificates = test_support::certificates();
        let tls_variable = format!("{}_TLS", name.to_uppercase());
        let tls_folder = if has_tls { certificates.path().to_str().expect("a path in UTF-8") } else { "" };
        let mut server =
            tokio::task::block_in_place(|| OwnServer::start(name, &[(&tls_variable, tls_folder)]));
        Self {
            url: server.url.clone(),
            tls_address: server.variable("_TLS"),
            folder: server.variable("_FOLDER").into(),
            certificates,
            _server: server,
        }
    }

    pub(crate) fn ca(&self) -> PathBuf {
        self.certificates.path().join("ca.pem")
    }

    /// Returns when the broker's process has ended.
    pub(crate) fn kill(&self) {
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
    pub(crate) async fn start_again(&self) {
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
