//! Runs a proxy between one run's actors and PostgreSQL, which an outage can cut or stall.
//!
//! The proxy copies bytes without parsing them, so TLS passes through. It listens on a Unix socket in a private folder:
//! the driver then still checks the certificate against the server's host name, and other local users cannot connect
//! under this process's identity.

use std::path::{Path, PathBuf};
use std::time::Duration;

use sqlx::postgres::PgConnectOptions;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};

use super::socket_folder::SocketFolder;

/// The buffer size for each direction of a connection.
const BUFFER_BYTES: usize = 16 * 1024;
/// The pause after a failed accept.
const ACCEPT_RETRY: Duration = Duration::from_millis(10);

/// The state of the proxy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// Bytes are forwarded.
    Open,
    /// All connections are closed, and new ones are closed at once.
    Cut,
    /// Connections stay open, but no bytes are forwarded.
    Stalled,
}

/// One run's proxy. Dropping it closes all its connections.
pub(super) struct Proxy {
    folder: SocketFolder,
    mode: watch::Sender<Mode>,
    task: AbortHandle,
}

/// The address of PostgreSQL.
#[derive(Debug, Clone)]
enum Server {
    Tcp(String, u16),
    Socket(PathBuf),
}

impl Proxy {
    /// Starts a proxy for the server of these options.
    pub(super) fn open(options: &PgConnectOptions) -> std::io::Result<Self> {
        let folder = SocketFolder::create()?;
        let listener = UnixListener::bind(socket_in(&folder.path, options.get_port()))?;
        let (mode, receiver) = watch::channel(Mode::Open);
        let task = tokio::spawn(serve(listener, server(options), receiver)).abort_handle();
        Ok(Self { folder, mode, task })
    }

    /// Returns the options for a connection through the proxy.
    pub(super) fn options(&self, options: &PgConnectOptions) -> PgConnectOptions {
        options.clone().socket(&self.folder.path)
    }

    /// Switches the mode.
    pub(super) fn set(&self, mode: Mode) {
        self.mode.send_replace(mode);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Returns the path of PostgreSQL's socket in a folder.
fn socket_in(folder: &Path, port: u16) -> PathBuf {
    folder.join(format!(".s.PGSQL.{port}"))
}

fn server(options: &PgConnectOptions) -> Server {
    // A socket takes precedence, as in the driver. It leads to the tunnel that checks the server's certificate.
    if let Some(folder) = options.get_socket() {
        return Server::Socket(socket_in(folder, options.get_port()));
    }
    match (options.get_host(), options.get_port()) {
        (folder, port) if folder.starts_with('/') => Server::Socket(socket_in(Path::new(folder), port)),
        (host, port) => Server::Tcp(host.to_owned(), port),
    }
}

/// Accepts connections until the task is aborted, which also ends them.
async fn serve(listener: UnixListener, server: Server, mode: watch::Receiver<Mode>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((client, _)) => drop(connections.spawn(forward(client, server.clone(), mode.clone()))),
                // For example, too many open files. The client retries.
                Err(_) => tokio::time::sleep(ACCEPT_RETRY).await,
            },
            Some(_) = connections.join_next(), if !connections.is_empty() => {}
        }
    }
}

/// Forwards one connection until either side closes it or it is cut.
async fn forward(client: UnixStream, server: Server, mut mode: watch::Receiver<Mode>) {
    let (mut mode_up, mut mode_down) = (mode.clone(), mode.clone());
    let forwarding = async move {
        match server {
            Server::Tcp(host, port) => {
                let upstream = TcpStream::connect((host, port)).await?;
                upstream.set_nodelay(true)?;
                both_ways(client, upstream, &mut mode_up, &mut mode_down).await
            }
            Server::Socket(path) => {
                both_ways(client, UnixStream::connect(path).await?, &mut mode_up, &mut mode_down).await
            }
        }
    };
    // A cut drops the future, which closes both sockets without notice.
    let ended: std::io::Result<()> = tokio::select! {
        biased;
        _ = mode.wait_for(|mode| *mode == Mode::Cut) => Ok(()),
        ended = forwarding => ended,
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a proxied connection ended");
    }
}

async fn both_ways<S>(
    client: UnixStream,
    upstream: S,
    mode_up: &mut watch::Receiver<Mode>,
    mode_down: &mut watch::Receiver<Mode>,
) -> std::io::Result<()>
where
    S: AsyncRead + AsyncWrite,
{
    let (client_reads, client_writes) = tokio::io::split(client);
    let (server_reads, server_writes) = tokio::io::split(upstream);
    tokio::select! {
        ended = one_way(client_reads, server_writes, mode_up) => ended,
        ended = one_way(server_reads, client_writes, mode_down) => ended,
    }
}

/// Copies bytes in one direction until the end of the stream, and waits during a stall.
async fn one_way(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mode: &mut watch::Receiver<Mode>,
) -> std::io::Result<()> {
    let mut bytes = vec![0; BUFFER_BYTES];
    loop {
        let count = from.read(&mut bytes).await?;
        if count == 0 {
            return Ok(());
        }
        if mode.wait_for(|mode| *mode != Mode::Stalled).await.is_err() {
            return Ok(());
        }
        to.write_all(&bytes[..count]).await?;
    }
}
