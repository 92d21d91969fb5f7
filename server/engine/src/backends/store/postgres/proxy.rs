//! Runs a proxy between one run's actors and PostgreSQL, which an outage can cut or stall.
//!
//! The proxy copies bytes without parsing them, so TLS passes through. It listens on a Unix socket in a private folder:
//! the driver then still checks the certificate against the server's host name, and other local users cannot connect
//! under this process's identity.

use std::os::unix::fs::DirBuilderExt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use sqlx::postgres::PgConnectOptions;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio::net::{TcpStream, UnixListener, UnixStream};
use tokio::sync::watch;
use tokio::task::{AbortHandle, JoinSet};
use uuid::Uuid;

/// A socket's path is limited to about 100 bytes. If the temporary folder's path is longer than this, `/tmp` is used.
const PARENT_BYTES_MAX: usize = 56;
/// How many bytes are under way in each direction of a connection: what one read of a socket gives.
const BYTES_MAX: usize = 16 * 1024;
/// How long it waits before it takes connections again when the system gave it none.
const AFTER_AN_ERROR: Duration = Duration::from_millis(10);

/// What the proxy does with bytes.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    /// It carries them.
    Open,
    /// It has closed every connection, and closes new ones at once.
    Cut,
    /// It carries nothing.
    Stalled,
}

/// One run's proxy; it ends when it is dropped, and every connection with it.
pub(super) struct Proxy {
    folder: Folder,
    mode: watch::Sender<Mode>,
    task: AbortHandle,
}

/// Where the server listens.
#[derive(Debug, Clone)]
enum Server {
    Tcp(String, u16),
    Socket(PathBuf),
}

impl Proxy {
    /// Starts a proxy for the server of these options.
    pub(super) fn open(options: &PgConnectOptions) -> std::io::Result<Self> {
        let folder = Folder::create()?;
        let listener = UnixListener::bind(socket_in(&folder.0, options.get_port()))?;
        let (mode, seen) = watch::channel(Mode::Open);
        let task = tokio::spawn(serve(listener, server(options), seen)).abort_handle();
        Ok(Self { folder, mode, task })
    }

    /// The options of a connection through the proxy.
    pub(super) fn options(&self, options: &PgConnectOptions) -> PgConnectOptions {
        options.clone().socket(&self.folder.0)
    }

    /// From now on it does this.
    pub(super) fn set(&self, mode: Mode) {
        self.mode.send_replace(mode);
    }
}

impl Drop for Proxy {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// A temporary folder that only this user can enter. It is removed when dropped.
struct Folder(PathBuf);

impl Folder {
    fn create() -> std::io::Result<Self> {
        let parent = Some(std::env::temp_dir()).filter(|parent| parent.as_os_str().len() <= PARENT_BYTES_MAX);
        let (_, random) = Uuid::now_v7().as_u64_pair();
        let path = parent.unwrap_or_else(|| "/tmp".into()).join(format!("interleave-{random:016x}"));
        std::fs::DirBuilder::new().mode(0o700).create(&path)?;
        Ok(Self(path))
    }
}

impl Drop for Folder {
    fn drop(&mut self) {
        let _ = std::fs::remove_dir_all(&self.0);
    }
}

/// The name that PostgreSQL and its drivers give to a socket.
fn socket_in(folder: &Path, port: u16) -> PathBuf {
    folder.join(format!(".s.PGSQL.{port}"))
}

fn server(options: &PgConnectOptions) -> Server {
    match (options.get_host(), options.get_port()) {
        (folder, port) if folder.starts_with('/') => Server::Socket(socket_in(Path::new(folder), port)),
        (host, port) => Server::Tcp(host.to_owned(), port),
    }
}

/// Takes connections for as long as the proxy is there; they end with it.
async fn serve(listener: UnixListener, server: Server, mode: watch::Receiver<Mode>) {
    let mut connections = JoinSet::new();
    loop {
        tokio::select! {
            taken = listener.accept() => match taken {
                Ok((client, _)) => drop(connections.spawn(carry(client, server.clone(), mode.clone()))),
                // For example, too many open files. The client retries.
                Err(_) => tokio::time::sleep(AFTER_AN_ERROR).await,
            },
            Some(_) = connections.join_next(), if !connections.is_empty() => {}
        }
    }
}

/// One connection, until either side closes it or it is cut.
async fn carry(client: UnixStream, server: Server, mut mode: watch::Receiver<Mode>) {
    let (mut here, mut there) = (mode.clone(), mode.clone());
    let carried = async move {
        match server {
            Server::Tcp(host, port) => {
                let upstream = TcpStream::connect((host, port)).await?;
                upstream.set_nodelay(true)?;
                both_ways(client, upstream, &mut here, &mut there).await
            }
            Server::Socket(path) => {
                both_ways(client, UnixStream::connect(path).await?, &mut here, &mut there).await
            }
        }
    };
    // Dropped in the middle: both sockets are closed without a word.
    let ended: std::io::Result<()> = tokio::select! {
        biased;
        _ = mode.wait_for(|mode| *mode == Mode::Cut) => Ok(()),
        ended = carried => ended,
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a proxied connection ended");
    }
}

async fn both_ways<S>(
    client: UnixStream,
    upstream: S,
    here: &mut watch::Receiver<Mode>,
    there: &mut watch::Receiver<Mode>,
) -> std::io::Result<()>
where
    S: AsyncRead + AsyncWrite,
{
    let (client_reads, client_writes) = tokio::io::split(client);
    let (server_reads, server_writes) = tokio::io::split(upstream);
    tokio::select! {
        ended = one_way(client_reads, server_writes, here) => ended,
        ended = one_way(server_reads, client_writes, there) => ended,
    }
}

/// Carries bytes one way, as long as that is allowed; to the end of what is read.
async fn one_way(
    mut from: impl AsyncRead + Unpin,
    mut to: impl AsyncWrite + Unpin,
    mode: &mut watch::Receiver<Mode>,
) -> std::io::Result<()> {
    let mut bytes = vec![0; BYTES_MAX];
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
