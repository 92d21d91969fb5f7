//! A simulated payment provider that a run's consumers call over HTTP on loopback.
//!
//! It charges, stores a response for each `Idempotency-Key` for as long as the account says, and shows its ledger. It
//! knows nothing of runs, labs or strategies: each account has its own ledger. Its clock is the time that a request
//! carries, and every fault is requested in a header, so that all of a run's randomness comes from one seed. A lost
//! response is really lost: the connection is closed after the charge.

mod account;
mod http_api;

use std::io;
use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::Duration;

use hyper::server::conn::http1;
use hyper::service::service_fn;
use hyper_util::rt::TokioIo;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::Semaphore;
use tokio::task::JoinHandle;

use http_api::Api;

pub use http_api::{ACCOUNT, AT_US, FAIL_WITH, KEY, LATE_US, LOSE_ANSWER, REPLAYED, TAKES_US};

/// The most connections that are served at once: enough for several runs with all their actors.
const CONNECTIONS_MAX: usize = 256;
/// The longest lifetime of a connection, which exceeds the longest delay of a response.
const CONNECTION_MAX: Duration = Duration::from_secs(120);
/// The wait after a connection could not be accepted, for lack of file handles.
const ACCEPT_RETRY_DELAY: Duration = Duration::from_millis(50);

/// A running provider. It ends when it is dropped.
#[derive(Debug)]
pub struct Provider {
    address: SocketAddr,
    accepting: JoinHandle<()>,
}

impl Provider {
    /// Starts a provider on a free port of the loopback interface.
    ///
    /// # Errors
    /// If no port is free.
    pub async fn start() -> io::Result<Self> {
        let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, 0)).await?;
        let address = listener.local_addr()?;
        let accepting = tokio::spawn(accept(listener, Arc::default()));
        Ok(Self { address, accepting })
    }

    /// Returns the address on which it listens.
    pub fn address(&self) -> SocketAddr {
        self.address
    }
}

impl Drop for Provider {
    fn drop(&mut self) {
        self.accepting.abort();
    }
}

/// Accepts connections until the provider is dropped. Each is served by a task that ends with its connection.
async fn accept(listener: TcpListener, api: Arc<Api>) {
    let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
    while let Ok(permit) = permits.clone().acquire_owned().await {
        match listener.accept().await {
            Ok((stream, _)) => {
                let api = api.clone();
                tokio::spawn(async move {
                    let _permit = permit;
                    let served = tokio::time::timeout(CONNECTION_MAX, serve(stream, api));
                    drop(served.await);
                });
            }
            Err(error) => {
                tracing::warn!(%error, "the payment provider could not accept a connection");
                tokio::time::sleep(ACCEPT_RETRY_DELAY).await;
            }
        }
    }
}

/// Serves one connection. If the API returns an error, the connection is closed without a response.
async fn serve(stream: TcpStream, api: Arc<Api>) {
    let service = service_fn(|request| {
        let api = api.clone();
        async move { api.handle(request).await }
    });
    let served = http1::Builder::new().serve_connection(TokioIo::new(stream), service).await;
    if let Err(error) = served {
        tracing::debug!(%error, "a connection to the payment provider ended");
    }
}
