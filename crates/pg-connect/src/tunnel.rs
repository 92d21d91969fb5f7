//! Carries connections whose certificate must be checked, from a private Unix socket to the server.
//!
//! The driver's own check differs from psql's in two ways. It trusts the system's CAs in addition to `sslrootcert`, so
//! with `verify-ca` any public certificate would pass. And it cannot check one name (`host`) while it connects to
//! another (`hostaddr`). So the driver talks plaintext to a socket of this process, and the TLS is done here.

use std::io;
use std::os::unix::fs::DirBuilderExt;
use std::path::PathBuf;
use std::sync::{Arc, LazyLock};
use std::time::Duration;

use parking_lot::Mutex;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio::runtime::Runtime;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_rustls::rustls::pki_types::ServerName;

use crate::diagnosis::NO_TLS;
use crate::tls::CertificateCheck;
use crate::verifier::{client_config, random_name};

/// The most tunnels of one process. Each distinct server and set of certificates has one, until the process ends.
const TUNNELS_MAX: usize = 64;
/// The time limit for connecting and the handshake. It only frees resources: callers have their own, shorter limits.
const HANDSHAKE_MAX: Duration = Duration::from_secs(60);
/// The pause after a failed accept.
const ACCEPT_RETRY: Duration = Duration::from_millis(10);
/// PostgreSQL's `SSLRequest` message.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

/// The tunnels' own runtime, because a connection may outlive the runtime that resolved its URL.
static RUNTIME: LazyLock<io::Result<Runtime>> = LazyLock::new(|| {
    tokio::runtime::Builder::new_multi_thread().worker_threads(1).thread_name("pg-tls").enable_all().build()
});
static TUNNELS: Mutex<Vec<Arc<Tunnel>>> = Mutex::new(Vec::new());

/// The server at the end of a tunnel, and the certificates to use.
#[derive(Clone, PartialEq, Eq)]
pub(crate) struct Destination {
    /// The host name or IP address to connect to.
    pub address: String,
    pub port: u16,
    /// The name that the certificate is checked against.
    pub name: String,
    pub check: CertificateCheck,
    /// The client's certificate and key, as PEM.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
}

/// A listening socket whose connections are forwarded to one destination.
pub(crate) struct Tunnel {
    /// The socket's folder, as the driver's options want it.
    pub folder: PathBuf,
    destination: Destination,
    connector: TlsConnector,
}

impl Tunnel {
    /// Returns the tunnel to this destination, and starts it on first use.
    pub(crate) fn to(destination: Destination) -> Result<Arc<Self>, sqlx::Error> {
        let mut tunnels = TUNNELS.lock();
        if let Some(tunnel) = tunnels.iter().find(|tunnel| tunnel.destination == destination) {
            return Ok(tunnel.clone());
        }
        if tunnels.len() == TUNNELS_MAX {
            return Err(
                io::Error::other(format!("this process already uses {TUNNELS_MAX} TLS setups")).into()
            );
        }
        let config = client_config(&destination.check, destination.identity.as_ref());
        let connector = TlsConnector::from(Arc::new(config.map_err(sqlx::Error::Tls)?));
        let runtime = RUNTIME.as_ref().map_err(|error| io::Error::other(error.to_string()))?;
        let _context = runtime.enter();
        let folder = socket_folder()?;
        let listener = UnixListener::bind(folder.join(format!(".s.PGSQL.{}", destination.port)))?;
        let tunnel = Arc::new(Self { folder, destination, connector });
        runtime.spawn(tunnel.clone().serve(listener));
        tunnels.push(tunnel.clone());
        Ok(tunnel)
    }

    /// Connects to the server and checks its certificate. Nothing else is sent before that.
    pub(crate) async fn handshake(&self) -> Result<TlsStream<TcpStream>, sqlx::Error> {
        let Destination { address, port, name, .. } = &self.destination;
        let name = ServerName::try_from(name.clone()).map_err(|error| sqlx::Error::Tls(error.into()))?;
        let mut stream = TcpStream::connect((address.as_str(), *port)).await?;
        stream.set_nodelay(true)?;
        stream.write_all(&SSL_REQUEST).await?;
        match stream.read_u8().await? {
            b'S' => Ok(self.connector.connect(name, stream).await?),
            b'N' => Err(sqlx::Error::Tls(NO_TLS.into())),
            other => {
                Err(sqlx::Error::Protocol(format!("unexpected response to the TLS request: {other:#04x}")))
            }
        }
    }

    async fn serve(self: Arc<Self>, listener: UnixListener) {
        loop {
            match listener.accept().await {
                // Another process must not connect with our client certificate.
                Ok((client, _)) if is_this_process(&client) => {
                    drop(tokio::spawn(self.clone().forward(client)))
                }
                Ok(_) => {}
                // For example, too many open files.
                Err(_) => tokio::time::sleep(ACCEPT_RETRY).await,
            }
        }
    }

    /// Forwards one connection until either side closes it.
    async fn forward(self: Arc<Self>, mut client: UnixStream) {
        let server = match tokio::time::timeout(HANDSHAKE_MAX, self.handshake()).await {
            Ok(Ok(server)) => server,
            Ok(Err(error)) => return tracing::debug!(%error, "a TLS connection to PostgreSQL failed"),
            Err(_) => return,
        };
        let (mut from_client, mut to_client) = client.split();
        let (mut from_server, mut to_server) = tokio::io::split(server);
        tokio::select! {
            _ = tokio::io::copy(&mut from_client, &mut to_server) => {}
            _ = tokio::io::copy(&mut from_server, &mut to_client) => {}
        }
    }
}

fn is_this_process(client: &UnixStream) -> bool {
    let pid = client.peer_cred().ok().and_then(|peer| peer.pid());
    pid.is_some_and(|pid| u32::try_from(pid) == Ok(std::process::id()))
}

/// Returns a new folder for a socket. On Linux it is a name in the abstract namespace, which leaves no file behind.
fn socket_folder() -> io::Result<PathBuf> {
    let name = format!("interleave-tls-{}", random_name()?);
    if cfg!(target_os = "linux") {
        return Ok(format!("\0{name}").into());
    }
    // A socket's path is limited to about 100 bytes, which the user's temporary folder may exceed.
    let folder = PathBuf::from("/tmp").join(name);
    std::fs::DirBuilder::new().mode(0o700).create(&folder)?;
    Ok(folder)
}
