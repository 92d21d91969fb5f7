//! Accepts connections and limits their number and idle time, because runs need file descriptors too.

mod metered_stream;
mod timed_body;

use std::convert::Infallible;
use std::io::{self, ErrorKind};
use std::pin::pin;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use axum::Router;
use axum::body::Body;
use axum::extract::Request;
use axum::response::Response;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper_util::rt::{TokioIo, TokioTimer};
use hyper_util::service::TowerToHyperService;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{Notify, OwnedSemaphorePermit, Semaphore};
use tokio::time::{Instant, sleep, timeout};
use tokio_util::sync::CancellationToken;
use tokio_util::task::TaskTracker;
use tower::{ServiceExt, service_fn};

use metered_stream::{MeteredStream, WriteProgress};
use timed_body::TimedBody;

/// The default of [`ConnectionLimits::connections`].
pub(crate) const CONNECTIONS_MAX: usize = 512;
/// How long a new connection waits for a slot before idle connections are closed; this repeats.
const SLOT_WAIT: Duration = Duration::from_millis(50);
/// The minimum age of a connection to close: a new one is about to send a request.
const CLOSABLE_AFTER: Duration = Duration::from_secs(1);
/// How long a closing connection may take to send a last request. Otherwise a partial request would hold its slot until the
/// header timeout.
const LAST_REQUEST_WAIT: Duration = Duration::from_millis(100);
/// How long that request's body may take. Forms and specs arrive with their headers or soon after.
const LAST_BODY_WAIT: Duration = Duration::from_secs(2);
/// How long the last response may go unread. Otherwise a client that never reads would hold its slot for ever.
const LAST_READ_WAIT: Duration = Duration::from_secs(10);
/// A client that reads this many bytes in that time is making progress.
const READING_BYTES_MIN: usize = 64 * 1024;
/// The delay after a failed `accept`. The machine has run out of a resource, which may soon be free again.
const ACCEPT_RETRY: Duration = Duration::from_secs(1);

/// Limits on connections.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ConnectionLimits {
    /// The maximum number of open connections. Websockets are counted separately.
    pub connections: usize,
    /// The timeout for a request's headers. It also applies to the next request on the same connection.
    pub head: Duration,
    /// The timeout for a request's body, whichever handler reads it.
    pub body: Duration,
}

impl Default for ConnectionLimits {
    /// Together with the maximum of websockets, this leaves a quarter of the usual limit of 1,024 open files free.
    fn default() -> Self {
        Self { connections: CONNECTIONS_MAX, head: Duration::from_secs(30), body: Duration::from_secs(20) }
    }
}

/// Serves until `stop` is cancelled and the last response is sent. When all slots are taken, new connections wait and idle
/// ones are closed.
pub(crate) async fn accept_loop(
    listener: TcpListener,
    router: Router,
    limits: ConnectionLimits,
    stop: CancellationToken,
) {
    let (slots, slots_exhausted) = (Arc::new(Semaphore::new(limits.connections)), Arc::new(Notify::new()));
    let (connections, router) = (TaskTracker::new(), router.with_state(()));
    loop {
        let accepted = tokio::select! {
            accepted = accept(&listener, &slots, &slots_exhausted) => accepted,
            () = stop.cancelled() => break,
        };
        match accepted {
            Ok((stream, slot)) => {
                let (service, slots_exhausted, stop) =
                    (router.clone(), slots_exhausted.clone(), stop.clone());
                connections.spawn(async move {
                    let _slot = slot;
                    let shutdown = async {
                        tokio::select! {
                            () = stop.cancelled() => {}
                            () = async { sleep(CLOSABLE_AFTER).await; slots_exhausted.notified().await } => {}
                        }
                    };
                    serve_connection(stream, service, limits, shutdown).await;
                });
            }
            // The client has already disconnected.
            Err(error) if is_client_error(&error) => {}
            Err(error) => {
                tracing::error!(%error, "no connection can be taken");
                sleep(ACCEPT_RETRY).await;
            }
        }
    }
    drop(listener);
    connections.close();
    connections.wait().await;
}

/// Accepts the next connection, once there is a free slot.
async fn accept(
    listener: &TcpListener,
    slots: &Arc<Semaphore>,
    slots_exhausted: &Notify,
) -> io::Result<(TcpStream, OwnedSemaphorePermit)> {
    let slot = loop {
        match timeout(SLOT_WAIT, slots.clone().acquire_owned()).await {
            Ok(slot) => break slot.map_err(io::Error::other)?,
            Err(_) => slots_exhausted.notify_waiters(),
        }
    };
    let (stream, _) = listener.accept().await?;
    Ok((stream, slot))
}

/// Serves one connection. Once `shutdown` completes, the response in progress is the last one.
async fn serve_connection(
    stream: TcpStream,
    router: Router,
    limits: ConnectionLimits,
    shutdown: impl Future<Output = ()>,
) {
    let mut http = http1::Builder::new();
    http.timer(TokioTimer::new()).header_read_timeout(limits.head);
    let in_flight = InFlight::default();
    let service = TowerToHyperService::new(tracked(router, limits.body, in_flight.clone()));
    let flow = Arc::new(WriteProgress::default());
    let stream = MeteredStream { stream, flow: flow.clone() };
    let mut connection = pin!(http.serve_connection(TokioIo::new(stream), service).with_upgrades());
    let served = tokio::select! {
        served = connection.as_mut() => Some(served),
        () = shutdown => {
            connection.as_mut().graceful_shutdown();
            tokio::select! {
                served = connection => Some(served),
                () = until_idle(&in_flight, &flow) => None,
            }
        }
    };
    if let Some(Err(error)) = served {
        tracing::debug!(%error, "a connection ended early");
    }
}

/// The requests and responses in progress on a connection.
#[derive(Clone, Default)]
struct InFlight {
    /// Holds a token for each response until the connection has accepted its last byte.
    responses: TaskTracker,
    /// Holds a token for each request until its last byte has arrived.
    bodies: TaskTracker,
}

/// Wraps the router, to give request bodies a deadline and to track what is in progress.
fn tracked(
    router: Router,
    body: Duration,
    in_flight: InFlight,
) -> impl tower::Service<Request<Incoming>, Response = Response, Error = Infallible, Future: Send> + Clone {
    service_fn(move |request: Request<Incoming>| {
        let request = request.map(|incoming| TimedBody::new(incoming, body, in_flight.bodies.token()));
        let (token, answer) = (in_flight.responses.token(), router.clone().oneshot(request));
        async move {
            let keep = move |error: axum::Error| {
                let _until_the_end = &token;
                error
            };
            Ok(answer.await?.map(|body| Body::new(body.map_err(keep))))
        }
    })
}

/// Returns when the grace period for a last request has passed and nothing is in progress or unsent. It does not wait for a
/// client that stalls while sending a body or reading.
async fn until_idle(in_flight: &InFlight, flow: &WriteProgress) {
    let (started, mut unread) = (Instant::now(), Duration::ZERO);
    loop {
        sleep(LAST_REQUEST_WAIT).await;
        let is_full = flow.is_full.load(Ordering::Relaxed);
        if flow.taken.load(Ordering::Relaxed) >= READING_BYTES_MIN {
            flow.taken.store(0, Ordering::Relaxed);
            unread = Duration::ZERO;
        }
        unread += if is_full { LAST_REQUEST_WAIT } else { Duration::ZERO };
        let is_done = in_flight.responses.is_empty() && !is_full;
        let is_body_stalled = !in_flight.bodies.is_empty() && started.elapsed() >= LAST_BODY_WAIT;
        if is_done || is_body_stalled || unread >= LAST_READ_WAIT {
            return;
        }
    }
}

fn is_client_error(error: &io::Error) -> bool {
    use ErrorKind::{ConnectionAborted, ConnectionRefused, ConnectionReset};
    [ConnectionAborted, ConnectionRefused, ConnectionReset].contains(&error.kind())
}

#[cfg(test)]
mod tests {
    use std::net::SocketAddr;

    use axum::routing::get;
    use tokio::io::{AsyncReadExt, AsyncWriteExt};

    use super::*;

    /// The timeout of these tests, long enough for a busy machine.
    const PATIENCE: Duration = Duration::from_secs(60);

    /// A response size that exceeds the socket's buffers.
    const LONG: usize = 32 * 1024 * 1024;

    async fn open(limits: ConnectionLimits) -> (SocketAddr, CancellationToken) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, stop) = (listener.local_addr().unwrap(), CancellationToken::new());
        let router = Router::new().route("/", get(async || "here").post(|text: String| async move { text }));
        let router = router.route("/long", get(async || "a".repeat(LONG)));
        tokio::spawn(accept_loop(listener, router, limits, stop.clone()));
        (address, stop)
    }

    /// Sends `text` on a new connection, and reads the first bytes of the response.
    async fn ask(address: SocketAddr, text: &str) -> (TcpStream, String) {
        let mut stream = TcpStream::connect(address).await.unwrap();
        stream.write_all(text.as_bytes()).await.unwrap();
        let mut answer = [0; 15];
        let read = timeout(PATIENCE, stream.read_exact(&mut answer)).await.expect("an answer or an end");
        let answer = read.map_or_else(|_| String::new(), |_| String::from_utf8_lossy(&answer).into_owned());
        (stream, answer)
    }

    const WHOLE: &str = "GET / HTTP/1.1\r\nHost: here\r\n\r\n";
    /// A request whose body is incomplete.
    const HALF: &str = "POST / HTTP/1.1\r\nHost: here\r\nContent-Length: 100\r\n\r\ncode=";

    #[tokio::test]
    async fn idle_connection_gives_up_its_slot() {
        let (address, _stop) = open(ConnectionLimits { connections: 2, ..ConnectionLimits::default() }).await;
        let mut open = Vec::new();
        for _ in 0..5 {
            let (stream, answer) = ask(address, WHOLE).await;
            assert_eq!(answer, "HTTP/1.1 200 OK");
            open.push(stream);
        }
    }

    #[tokio::test]
    async fn stalled_headers_give_up_their_slot() {
        let (address, _stop) =
            open(ConnectionLimits { connections: 2, head: PATIENCE * 2, ..ConnectionLimits::default() })
                .await;
        let mut open = Vec::new();
        for _ in 0..5 {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(b"GET / HTTP/1.1\r\nHost: ").await.unwrap();
            open.push(stream);
        }
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }

    #[tokio::test]
    async fn stalled_body_gives_up_its_slot() {
        let (address, _stop) =
            open(ConnectionLimits { connections: 2, body: PATIENCE * 2, ..ConnectionLimits::default() })
                .await;
        let mut open = Vec::new();
        for _ in 0..2 {
            let mut stream = TcpStream::connect(address).await.unwrap();
            stream.write_all(HALF.as_bytes()).await.unwrap();
            open.push(stream);
        }
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }

    #[tokio::test]
    async fn unread_response_gives_up_its_slot() {
        let (address, _stop) = open(ConnectionLimits { connections: 1, ..ConnectionLimits::default() }).await;
        let _reads_no_more = ask(address, "GET /long HTTP/1.1\r\nHost: here\r\n\r\n").await;
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }

    #[tokio::test]
    async fn incomplete_body_times_out() {
        let (address, _stop) =
            open(ConnectionLimits { body: Duration::from_millis(20), ..ConnectionLimits::default() }).await;
        assert_eq!(ask(address, HALF).await.1, "HTTP/1.1 400 Ba");
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }

    /// Starts a server for one connection, which shuts down as soon as a request arrives. The response takes `takes` to
    /// start and has `length` bytes.
    async fn shut_down_while_responding(takes: Duration, length: usize) -> SocketAddr {
        let (listener, asked) = (TcpListener::bind("127.0.0.1:0").await.unwrap(), Arc::new(Notify::new()));
        let address = listener.local_addr().unwrap();
        let begun = asked.clone();
        let answer = async move || {
            begun.notify_one();
            sleep(takes).await;
            "a".repeat(length)
        };
        let router = Router::new().route("/", get(answer));
        tokio::spawn(async move {
            let (stream, _) = listener.accept().await.unwrap();
            serve_connection(
                stream,
                router,
                ConnectionLimits { head: PATIENCE, ..ConnectionLimits::default() },
                asked.notified(),
            )
            .await;
        });
        address
    }

    #[tokio::test]
    async fn shutdown_finishes_the_current_response() {
        let address = shut_down_while_responding(LAST_REQUEST_WAIT * 3, 1).await;
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }

    #[tokio::test]
    async fn shutdown_waits_for_a_slow_reader() {
        let (mut stream, _) = ask(shut_down_while_responding(Duration::ZERO, LONG).await, WHOLE).await;
        // The client reads slowly.
        sleep(LAST_REQUEST_WAIT * 3).await;
        let mut rest = Vec::new();
        timeout(PATIENCE, stream.read_to_end(&mut rest)).await.expect("an end").unwrap();
        assert!(rest.len() >= LONG, "{} bytes came", rest.len());
    }

    #[tokio::test]
    async fn incomplete_headers_time_out() {
        let (address, _stop) =
            open(ConnectionLimits { head: Duration::from_millis(20), ..ConnectionLimits::default() }).await;
        assert_eq!(ask(address, "GET / HTTP/1.1\r\nHost: ").await.1, "");
        assert_eq!(ask(address, WHOLE).await.1, "HTTP/1.1 200 OK");
    }
}
