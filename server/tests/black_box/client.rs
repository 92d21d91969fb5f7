//! Starts a server on a free port, and sends it raw HTTP and WebSocket requests.

use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::Duration;

use futures::{SinkExt, StreamExt};
use lab_runner::{Config, LabRunner};
use model::journal::event::Entry;
use model::journal::wire::{CloseReason, Frame, Problem, RunSummary};
use server::ServerConfig;
use server::class::ClassOptions;
use server::http::share::Share;
use server::pages::site::Site;
use tempfile::TempDir;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tokio::task::JoinHandle;
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::protocol::CloseFrame;
use tokio_tungstenite::tungstenite::protocol::frame::coding::CloseCode;
use tokio_tungstenite::tungstenite::{Error as WsError, Message};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};
use tokio_util::sync::CancellationToken;

/// The timeout of every wait. It is long enough for a busy machine.
pub(crate) const PATIENCE: Duration = Duration::from_secs(60);
/// A request may wait behind a full queue of others, on a busy machine.
const ANSWER_PATIENCE: Duration = Duration::from_secs(600);

/// A run that finishes at once, with a few hundred entries.
pub(crate) const QUICK: &str = r#"{"strategy":"optimistic","pace":"instant",
    "workload":{"buyers":8,"purchases":5,"quantity":40,"think_ms":1},"retry":{"attempts_max":50}}"#;
/// A run that outlasts any test.
pub(crate) const SLOW: &str =
    r#"{"strategy":"optimistic","pace":"watch","workload":{"buyers":2,"purchases":200,"quantity":1000}}"#;

/// A temporary folder, which is deleted on drop.
pub(crate) struct Folder(
    pub PathBuf,
    #[expect(dead_code, reason = "dropping it deletes the folder")] TempDir,
);

impl Folder {
    pub(crate) fn new() -> Self {
        let folder = TempDir::with_prefix("interleave-test-").unwrap();
        Self(folder.path().to_owned(), folder)
    }

    pub(crate) fn file(&self, name: &str, content: &str) -> PathBuf {
        let path = self.0.join(name);
        std::fs::create_dir_all(path.parent().unwrap()).unwrap();
        std::fs::write(&path, content).unwrap();
        path
    }
}

/// A running server, which is stopped on drop.
pub(crate) struct Server {
    pub address: SocketAddr,
    pub stop: CancellationToken,
    pub served: JoinHandle<std::io::Result<()>>,
    _data: Folder,
}

impl Server {
    pub(crate) async fn start() -> Self {
        Self::with(Site::none()).await
    }

    pub(crate) async fn with(site: Site) -> Self {
        Self::open(site, ClassOptions::default(), None).await
    }

    /// Starts a server that can use the PostgreSQL database at `url`.
    pub(crate) async fn on_postgres(url: String) -> Self {
        Self::open(Site::none(), ClassOptions::default(), Some(url)).await
    }

    /// Starts a shared server with these credentials.
    pub(crate) async fn shared(share: Share) -> Self {
        Self::of_class(ClassOptions { share: Some(share), talk: None }).await
    }

    /// Starts a server with these classroom options.
    pub(crate) async fn of_class(class: ClassOptions) -> Self {
        Self::open(Site::none(), class, None).await
    }

    async fn open(site: Site, class: ClassOptions, postgres: Option<String>) -> Self {
        let data = Folder::new();
        let lab =
            LabRunner::open(Config { data: data.0.clone(), postgres, ..Config::default() }).await.unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let (address, stop) = (listener.local_addr().unwrap(), CancellationToken::new());
        let config = ServerConfig { site, class, ..ServerConfig::default() };
        let served = tokio::spawn(server::serve(listener, lab, config, stop.clone()));
        Self { address, stop, served, _data: data }
    }

    /// Returns a client for a server that runs in another process.
    pub(crate) fn at(address: SocketAddr) -> Self {
        Self {
            address,
            stop: CancellationToken::new(),
            served: tokio::spawn(async { Ok(()) }),
            _data: Folder::new(),
        }
    }

    /// Sends a raw request. Adds `Connection`, and `Host` unless `headers` has one.
    pub(crate) async fn send(&self, line: &str, headers: &[(&str, &str)], body: &[u8]) -> TestResponse {
        let mut text = format!("{line} HTTP/1.1\r\nConnection: close\r\n");
        if !headers.iter().any(|(name, _)| name.eq_ignore_ascii_case("host")) {
            text += &format!("Host: {}\r\n", self.address);
        }
        if !body.is_empty() {
            text += &format!("Content-Length: {}\r\n", body.len());
        }
        headers.iter().for_each(|(name, value)| text += &format!("{name}: {value}\r\n"));
        let stream = TcpStream::connect(self.address).await.unwrap();
        let (mut read, mut write) = stream.into_split();
        let sending = async {
            // The server may close the connection on an unwanted body. Only its response matters.
            let _ = write.write_all((text + "\r\n").as_bytes()).await;
            let _ = write.write_all(body).await;
            write
        };
        let mut bytes = Vec::new();
        let receiving = read.read_to_end(&mut bytes);
        let both = async { futures::join!(sending, receiving) };
        let (_, received) = tokio::time::timeout(ANSWER_PATIENCE, both).await.expect("an answer");
        received.unwrap();
        TestResponse::read(&bytes)
    }

    pub(crate) async fn get(&self, path: &str) -> TestResponse {
        self.send(&format!("GET {path}"), &[], b"").await
    }

    pub(crate) async fn post_spec(&self, spec: &str) -> TestResponse {
        self.send("POST /api/v1/runs", &[("Content-Type", "application/json")], spec.as_bytes()).await
    }

    /// Starts a run and returns its id.
    pub(crate) async fn run(&self, spec: &str) -> String {
        let answer = self.post_spec(spec).await;
        assert!([201, 202].contains(&answer.status), "{answer:?}");
        answer.json::<RunSummary>().id
    }

    pub(crate) async fn journal(&self, id: &str, after: u64) -> Vec<Entry> {
        let answer = self.get(&format!("/api/v1/runs/{id}/journal?after={after}")).await;
        assert_eq!(answer.status, 200, "{answer:?}");
        answer.body.lines().map(|line| serde_json::from_str(line).unwrap()).collect()
    }

    pub(crate) async fn feed(&self, id: &str, after: u64) -> Feed {
        self.feed_as(id, after, None).await.unwrap()
    }

    /// Opens a feed with an extra header, such as an origin or a key.
    pub(crate) async fn feed_as(
        &self,
        id: &str,
        after: u64,
        header: Option<(&'static str, &str)>,
    ) -> Result<Feed, WsError> {
        let mut request = self.feed_address(id, &format!("after={after}")).into_client_request()?;
        if let Some((name, value)) = header {
            request.headers_mut().insert(name, value.parse().unwrap());
        }
        connect_async(request).await.map(|(socket, _)| Feed(socket))
    }

    /// Opens a feed that also sends the offers of a live run.
    pub(crate) async fn feed_with_offers(&self, id: &str) -> Feed {
        Feed(connect_async(self.feed_address(id, "offers=all")).await.unwrap().0)
    }

    /// Opens a feed of binary messages.
    pub(crate) async fn binary_feed(&self, id: &str) -> Feed {
        Feed(connect_async(self.feed_address(id, "format=binary")).await.unwrap().0)
    }

    /// Opens a feed with flow control: each frame of entries must be requested.
    pub(crate) async fn asked_feed(&self, id: &str) -> Feed {
        Feed(connect_async(self.feed_address(id, "turns=asked")).await.unwrap().0)
    }

    fn feed_address(&self, id: &str, query: &str) -> String {
        format!("ws://{}/api/v1/runs/{id}/feed?{query}", self.address)
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        self.stop.cancel();
    }
}

/// The client's end of a feed.
pub(crate) struct Feed(WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Feed {
    /// Returns the next frame, or `None` if the server has closed the connection.
    pub(crate) async fn next(&mut self) -> Option<Frame> {
        loop {
            match tokio::time::timeout(PATIENCE, self.0.next()).await.expect("a frame")? {
                Ok(Message::Text(text)) => return Some(serde_json::from_str(&text).unwrap()),
                Ok(Message::Binary(packed)) => {
                    return Some(serde_json::from_slice(&zstd::decode_all(&packed[..]).unwrap()).unwrap());
                }
                Ok(Message::Close(_)) | Err(_) => return None,
                Ok(_) => {}
            }
        }
    }

    /// Sends a close frame. Returns the server's close code, or `None` if it sends none.
    pub(crate) async fn close(&mut self) -> Option<u16> {
        let frame = CloseFrame { code: CloseCode::Normal, reason: Default::default() };
        self.0.close(Some(frame)).await.unwrap();
        self.close_code().await
    }

    /// Sends any message.
    pub(crate) async fn send(&mut self, message: Message) {
        self.0.send(message).await.unwrap();
    }

    /// Skips to the server's close frame and returns its code; `None` if the connection ends without one.
    pub(crate) async fn close_code(&mut self) -> Option<u16> {
        loop {
            match tokio::time::timeout(PATIENCE, self.0.next()).await.expect("an answer")? {
                Ok(Message::Close(answer)) => return answer.map(|answer| answer.code.into()),
                Ok(_) => {}
                Err(_) => return None,
            }
        }
    }

    /// Requests the next frame of entries.
    pub(crate) async fn ask(&mut self) {
        self.0.send(Message::Text("next".into())).await.unwrap();
    }

    /// Returns all entries up to the `bye` frame.
    pub(crate) async fn entries(&mut self) -> Vec<Entry> {
        let mut all = Vec::new();
        loop {
            match self.next().await.expect("bye comes before the end") {
                Frame::Hello { .. } | Frame::Offer { .. } => {}
                Frame::Entries { entries } => all.extend(entries),
                Frame::Bye { code, .. } => {
                    assert_eq!(code, CloseReason::Complete);
                    return all;
                }
            }
        }
    }
}

/// An HTTP response.
#[derive(Debug)]
pub(crate) struct TestResponse {
    pub status: u16,
    pub headers: Vec<(String, String)>,
    pub body: String,
}

impl TestResponse {
    fn read(bytes: &[u8]) -> Self {
        let end = bytes.windows(4).position(|window| window == b"\r\n\r\n").expect("a head");
        let head = String::from_utf8(bytes[..end].to_vec()).unwrap();
        let mut lines = head.lines();
        let status = lines.next().unwrap().split(' ').nth(1).unwrap().parse().unwrap();
        let header =
            |line: &str| line.split_once(": ").map(|(name, value)| (name.to_lowercase(), value.to_owned()));
        let mut answer = Self { status, headers: lines.filter_map(header).collect(), body: String::new() };
        let body = &bytes[end + 4..];
        let body =
            if answer.header("transfer-encoding") == "chunked" { unchunked(body) } else { body.to_vec() };
        answer.body = String::from_utf8_lossy(&body).into_owned();
        answer
    }

    /// Returns a header's first value, or an empty string.
    pub(crate) fn header(&self, name: &str) -> &str {
        self.headers.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value)
    }

    pub(crate) fn json<T: serde::de::DeserializeOwned>(&self) -> T {
        serde_json::from_str(&self.body).unwrap_or_else(|error| panic!("{error}: {self:?}"))
    }

    /// Parses the body as a problem, and asserts that it is well formed and has the response's status.
    pub(crate) fn problem(&self) -> Problem {
        assert_eq!(self.header("content-type"), "application/problem+json", "{self:?}");
        let problem: Problem = self.json();
        assert_eq!(problem.status, self.status);
        assert!(
            problem.kind.starts_with("/problems/") && problem.detail.ends_with(['.', '?']),
            "{problem:?}"
        );
        problem
    }
}

/// For a snapshot: the text of a page's `main` element, a line for each piece between tags.
pub(crate) fn main_text(html: &str) -> String {
    let main = html.split_once("<main").and_then(|(_, rest)| rest.split_once("</main>")).expect("a page").0;
    let pieces = main
        .split('<')
        .filter(|piece| !piece.starts_with("script"))
        .filter_map(|piece| piece.split_once('>'));
    pieces
        .map(|(_, text)| text.trim())
        .filter(|text| !text.is_empty())
        .map(|text| format!("{text}\n"))
        .collect()
}

fn unchunked(mut body: &[u8]) -> Vec<u8> {
    let mut whole = Vec::new();
    loop {
        let end = body.windows(2).position(|window| window == b"\r\n").expect("a chunk's size");
        let size = usize::from_str_radix(std::str::from_utf8(&body[..end]).unwrap(), 16).unwrap();
        if size == 0 {
            return whole;
        }
        whole.extend_from_slice(&body[end + 2..end + 2 + size]);
        body = &body[end + 2 + size + 2..];
    }
}
