//! Logs a connection of the service in, and moves its frames between the two sockets and the scheduler.
//!
//! The service logs in to the proxy with a password of this test, and the proxy logs in to the server. So the service never
//! learns the real password, and TLS is needed only on the server's side.

use std::cell::{Cell, RefCell};
use std::future::poll_fn;
use std::io;
use std::rc::Rc;
use std::task::{Poll, ready};
use std::time::Duration;

use bytes::BytesMut;
use script::external::Connector;
use sqlx_core::net::Socket;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::sync::mpsc;

use crate::limits::BACKLOG_BYTES_MAX;
use crate::wire::{Fields, Frame};

const CANCEL_REQUEST: u32 = 80_877_102;
const TLS_REQUEST: u32 = 80_877_103;
const GSS_REQUEST: u32 = 80_877_104;
const VERSION_3: u32 = 3 << 16;
/// As on the server.
const STARTUP_BYTES_MAX: usize = 10_000;
const LOGIN_TIMEOUT: Duration = Duration::from_secs(40);
const READ_BYTES: usize = 16 * 1024;
/// Between two looks at a queue that is full.
const FULL_PAUSE: Duration = Duration::from_millis(1);

/// What happens on a connection.
pub enum Traffic {
    Opened(Ends),
    /// It never opened. The cause is present if the service is at fault, or the server.
    Unopened(Option<String>),
    /// It asks to interrupt the backend with this pid and secret.
    Cancel((i32, u32)),
    FromService(Vec<Frame>),
    FromServer(Vec<Frame>),
    ServerClosed,
}

/// Frames on their way to one socket.
pub struct Outbox {
    frames: mpsc::UnboundedSender<Frame>,
    /// Their size. The other socket is not read while it is above the limit.
    backlog: Rc<Cell<usize>>,
}

impl Outbox {
    pub fn send(&self, frame: Frame) {
        self.backlog.set(self.backlog.get() + frame.bytes().len());
        // A socket that has closed needs no more.
        drop(self.frames.send(frame));
    }
}

/// Both sockets of an open connection. Dropping it closes them.
pub struct Ends {
    pub to_service: Outbox,
    pub to_server: Outbox,
    /// Stops the reading of the service's socket.
    pub is_full: Rc<Cell<bool>>,
    pub pid: i32,
    pub secret: u32,
    /// Its startup options raise the isolation level.
    pub asks_for_snapshots: bool,
}

enum Startup {
    Cancel((i32, u32)),
    Login(Vec<(String, String)>),
}

/// Serves one connection until it closes.
pub async fn serve(
    mut service: TcpStream,
    connector: Connector,
    password: Rc<str>,
    report: impl AsyncFn(Traffic),
) {
    let startup = tokio::time::timeout(LOGIN_TIMEOUT, log_in(&mut service, &password)).await;
    let parameters = match startup.unwrap_or(Err(None)) {
        Ok(Startup::Login(parameters)) => parameters,
        Ok(Startup::Cancel(key)) => return report(Traffic::Cancel(key)).await,
        Err(cause) => return report(Traffic::Unopened(cause)).await,
    };
    let server = match connector.open(&parameters).await {
        Ok(server) => server,
        Err(failure) => {
            return report(Traffic::Unopened(refuse(&mut service, "08004", &failure.to_string()).await))
                .await;
        }
    };
    let outbox = || {
        let (frames, receiver) = mpsc::unbounded_channel();
        let backlog = Rc::default();
        (Outbox { frames, backlog: Rc::clone(&backlog) }, receiver, backlog)
    };
    let ((to_service, for_service, service_backlog), (to_server, for_server, server_backlog)) =
        (outbox(), outbox());
    let secret = uuid::Uuid::new_v4().as_fields().0;
    to_service.send(Frame::new(b'R', &[0; 4]));
    for (name, value) in &server.settings {
        to_service.send(Frame::new(b'S', format!("{name}\0{value}\0").as_bytes()));
    }
    to_service.send(Frame::new(b'K', &[server.pid.to_be_bytes(), secret.to_be_bytes()].concat()));
    to_service.send(Frame::new(b'Z', b"I"));
    let names_level = |value: &String| {
        ["repeatable", "serializable"].iter().any(|level| value.to_lowercase().contains(level))
    };
    let asks_for_snapshots = parameters.iter().any(|(_, value)| names_level(value));
    let is_full = Rc::new(Cell::new(false));
    let ends = Ends {
        to_service,
        to_server,
        is_full: Rc::clone(&is_full),
        pid: server.pid,
        secret,
        asks_for_snapshots,
    };
    report(Traffic::Opened(ends)).await;

    let (service, server) = (Shared(RefCell::new(Box::new(service))), Shared(RefCell::new(server.socket)));
    let writing = async {
        tokio::join!(service.write(for_service, &service_backlog), server.write(for_server, &server_backlog));
    };
    let from_service = async {
        let is_full = || is_full.get() || server_backlog.get() > BACKLOG_BYTES_MAX;
        service.read(is_full, async |frames| report(Traffic::FromService(frames)).await).await;
        report(Traffic::FromService(vec![Frame::new(b'X', &[])])).await;
    };
    let from_server = async {
        let is_full = || service_backlog.get() > BACKLOG_BYTES_MAX;
        server.read(is_full, async |frames| report(Traffic::FromServer(frames)).await).await;
        report(Traffic::ServerClosed).await;
    };
    let reading = async {
        tokio::join!(from_service, from_server);
        std::future::pending().await
    };
    // Writing comes first: with TLS it may take in bytes, about which the reader would get no notice.
    tokio::select! {
        biased;
        () = writing => {}
        () = reading => {}
    }
}

/// The error is a cause for the user, if there is one.
async fn log_in(service: &mut TcpStream, password: &str) -> Result<Startup, Option<String>> {
    drop(service.set_nodelay(true));
    let mut unfinished = None;
    // A driver may ask for GSS and for TLS first.
    for _ in 0..3 {
        let packet = read_packet(service).await.map_err(|_| unfinished.take())?;
        let mut fields = Fields(&packet);
        match fields.u32().ok_or(None)? {
            CANCEL_REQUEST => {
                return Ok(Startup::Cancel((
                    fields.u32().ok_or(None)?.cast_signed(),
                    fields.u32().ok_or(None)?,
                )));
            }
            code @ (TLS_REQUEST | GSS_REQUEST) => {
                unfinished = (code == TLS_REQUEST).then(|| {
                    "The service requires TLS, which the proxy on loopback does not offer; switch it off for the test, as \
                     with sslmode=disable."
                        .to_owned()
                });
                service.write_all(b"N").await.map_err(|_| None)?;
            }
            version => {
                let pairs = std::iter::from_fn(|| {
                    Some((fields.string().filter(|name| !name.is_empty())?, fields.string()?))
                });
                return authenticate(service, version, pairs.collect(), password).await.map(Startup::Login);
            }
        }
    }
    Err(None)
}

async fn authenticate(
    service: &mut TcpStream,
    version: u32,
    mut parameters: Vec<(String, String)>,
    password: &str,
) -> Result<Vec<(String, String)>, Option<String>> {
    if parameters
        .iter()
        .any(|(name, value)| name == "replication" && !["false", "off", "no", "0"].contains(&&**value))
    {
        return Err(refuse(
            service,
            "0A000",
            "The service opens a replication connection, which a test does not support.",
        )
        .await);
    }
    let count = parameters.len();
    parameters.retain(|(name, _)| !name.starts_with("_pq_."));
    if version != VERSION_3 || parameters.len() < count {
        let offer = Frame::new(b'v', &[VERSION_3.to_be_bytes(), [0; 4]].concat());
        service.write_all(offer.bytes()).await.map_err(|_| None)?;
    }
    service.write_all(Frame::new(b'R', &3_u32.to_be_bytes()).bytes()).await.map_err(|_| None)?;
    let given = async { service.read_u8().await.and(read_packet(service).await) }.await.unwrap_or_default();
    if Fields(&given).string().as_deref() != Some(password) {
        let cause = "The service logs in with another password than the test's; take it from DATABASE_URL, PGPASSWORD or \
                     {{database_password}}.";
        return Err(refuse(service, "28P01", cause).await);
    }
    Ok(parameters)
}

async fn read_packet(service: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length =
        (service.read_u32().await? as usize).checked_sub(4).filter(|length| *length <= STARTUP_BYTES_MAX);
    let mut packet = vec![0; length.ok_or(io::ErrorKind::InvalidData)?];
    service.read_exact(&mut packet).await.map(|_| packet)
}

async fn refuse(service: &mut TcpStream, code: &str, cause: &str) -> Option<String> {
    drop(service.write_all(Frame::error("FATAL", code, cause).bytes()).await);
    Some(cause.to_owned())
}

/// A socket that one task reads and writes at once.
struct Shared(RefCell<Box<dyn Socket>>);

impl Shared {
    /// Passes frames on until the socket closes, or sends something that is no frame.
    async fn read(&self, is_full: impl Fn() -> bool, pass_on: impl AsyncFn(Vec<Frame>)) {
        let (mut buffer, mut chunk) = (BytesMut::new(), vec![0; READ_BYTES]);
        loop {
            while is_full() {
                tokio::time::sleep(FULL_PAUSE).await;
            }
            let read = poll_fn(|context| {
                loop {
                    let mut socket = self.0.borrow_mut();
                    match socket.try_read(&mut &mut chunk[..]) {
                        Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                            ready!(socket.poll_read_ready(context))?
                        }
                        read => return Poll::Ready(read),
                    }
                }
            });
            let Ok(count @ 1..) = read.await else { return };
            buffer.extend_from_slice(&chunk[..count]);
            let Ok(frames) =
                std::iter::from_fn(|| Frame::take(&mut buffer).transpose()).collect::<Result<Vec<_>, _>>()
            else {
                return;
            };
            if !frames.is_empty() {
                pass_on(frames).await;
            }
        }
    }

    /// Writes frames until their sender is dropped. After an error it drops them, and the reader reports the end.
    async fn write(&self, mut frames: mpsc::UnboundedReceiver<Frame>, backlog: &Cell<usize>) {
        let (mut batch, mut is_open) = (Vec::new(), true);
        while frames.recv_many(&mut batch, usize::MAX).await > 0 {
            let bytes = Vec::from_iter(batch.iter().map(Frame::bytes)).concat();
            batch.clear();
            let mut rest = &bytes[..];
            let written = poll_fn(|context| {
                let mut socket = self.0.borrow_mut();
                while !rest.is_empty() {
                    match socket.try_write(rest) {
                        Err(error) if error.kind() == io::ErrorKind::WouldBlock => {
                            ready!(socket.poll_write_ready(context))?
                        }
                        written => rest = &rest[written?..],
                    }
                }
                socket.poll_flush(context)
            });
            is_open = is_open && written.await.is_ok();
            backlog.set(backlog.get() - bytes.len());
        }
    }
}
