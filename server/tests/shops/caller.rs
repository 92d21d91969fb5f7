//! A client of the calls on shops that sends the same headers with every request.

use std::time::Duration;

use futures::StreamExt;
use model::shop::{Frame, Notice, NoticeKind, Rows, Status};
use tokio::net::TcpStream;
use tokio::time::{sleep, timeout};
use tokio_tungstenite::tungstenite::client::IntoClientRequest;
use tokio_tungstenite::tungstenite::{Error as WsError, Message};
use tokio_tungstenite::{MaybeTlsStream, WebSocketStream, connect_async};

use super::client::{PATIENCE, Server, TestResponse};

/// Settings without background traffic.
pub(crate) const QUIET: &str = r#"{"traffic":{"orders_per_s":0}}"#;

#[derive(Clone)]
pub(crate) struct Caller<'a> {
    server: &'a Server,
    headers: Vec<(&'static str, String)>,
}

impl<'a> Caller<'a> {
    pub(crate) fn of(server: &'a Server) -> Self {
        Self { server, headers: Vec::new() }
    }

    /// The same caller with one more header.
    pub(crate) fn with(&self, name: &'static str, value: &str) -> Self {
        let mut caller = self.clone();
        caller.headers.push((name, value.to_owned()));
        caller
    }

    /// Sends a request with a JSON body to any path.
    pub(crate) async fn send(&self, line: &str, body: &str) -> TestResponse {
        let mut headers: Vec<(&str, &str)> =
            self.headers.iter().map(|(name, value)| (*name, &**value)).collect();
        if !body.is_empty() && !headers.iter().any(|(name, _)| *name == "Content-Type") {
            headers.push(("Content-Type", "application/json"));
        }
        self.server.send(line, &headers, body.as_bytes()).await
    }

    /// Calls a path below `/api/v1/systems/`.
    pub(crate) async fn call(&self, method: &str, path: &str, body: &str) -> TestResponse {
        self.send(&format!("{method} /api/v1/systems/{path}"), body).await
    }

    pub(crate) async fn try_create(&self, settings: &str) -> TestResponse {
        self.send("POST /api/v1/systems", settings).await
    }

    /// Starts a shop and returns its id.
    pub(crate) async fn create(&self, settings: &str) -> String {
        expect(201, self.try_create(settings).await).json::<Status>().id
    }

    pub(crate) async fn status(&self, id: &str) -> Status {
        expect(200, self.call("GET", id, "").await).json()
    }

    pub(crate) async fn act(&self, id: &str, action: &str) -> Status {
        expect(202, self.call("POST", &format!("{id}/actions"), action).await).json()
    }

    pub(crate) async fn order(&self, id: &str, body: &str) -> TestResponse {
        self.call("POST", &format!("{id}/orders"), body).await
    }

    pub(crate) async fn table(&self, id: &str, name_and_query: &str) -> Rows {
        expect(200, self.call("GET", &format!("{id}/tables/{name_and_query}"), "").await).json()
    }

    /// Polls until the shop is idle.
    pub(crate) async fn idle(&self, id: &str) -> Status {
        let poll = async {
            loop {
                let status = self.status(id).await;
                if status.idle {
                    return status;
                }
                sleep(Duration::from_millis(50)).await;
            }
        };
        timeout(PATIENCE, poll).await.expect("an idle system")
    }

    pub(crate) async fn try_watch(&self, id: &str) -> Result<Feed, WsError> {
        let mut request =
            format!("ws://{}/api/v1/systems/{id}/feed", self.server.address).into_client_request()?;
        for (name, value) in &self.headers {
            request.headers_mut().insert(*name, value.parse().unwrap());
        }
        connect_async(request).await.map(|(socket, _)| Feed(socket))
    }

    pub(crate) async fn watch(&self, id: &str) -> Feed {
        self.try_watch(id).await.unwrap()
    }
}

/// Asserts a response's status.
#[track_caller]
pub(crate) fn expect(status: u16, answer: TestResponse) -> TestResponse {
    assert_eq!(answer.status, status, "{answer:?}");
    answer
}

/// Asserts a problem's status and type, and returns its sentence.
#[track_caller]
pub(crate) fn refused(status: u16, name: &str, answer: &TestResponse) -> String {
    assert_eq!(answer.status, status, "{answer:?}");
    let problem = answer.problem();
    assert_eq!(problem.kind, format!("/problems/{name}"), "{answer:?}");
    problem.detail
}

/// The client's end of a shop's feed.
pub(crate) struct Feed(pub WebSocketStream<MaybeTlsStream<TcpStream>>);

impl Feed {
    /// The next frame; `None` after the server has closed the feed.
    pub(crate) async fn next(&mut self) -> Option<Frame> {
        loop {
            match timeout(PATIENCE, self.0.next()).await.expect("a frame")? {
                Ok(Message::Text(text)) => return Some(serde_json::from_str(&text).unwrap()),
                Ok(Message::Close(_)) | Err(_) => return None,
                Ok(_) => {}
            }
        }
    }

    /// Reads frames until `pick` takes one.
    pub(crate) async fn until<T>(&mut self, pick: impl Fn(Frame) -> Option<T>) -> T {
        let read = async {
            loop {
                if let Some(picked) = pick(self.next().await.expect("an open feed")) {
                    return picked;
                }
            }
        };
        timeout(PATIENCE, read).await.expect("the awaited frame")
    }

    /// The next notice of a kind, from an event or from a snapshot.
    pub(crate) async fn notice(&mut self, kind: NoticeKind) -> Notice {
        self.until(|frame| match frame {
            Frame::Event(notice) => Some(notice).filter(|notice| notice.kind == kind),
            Frame::Snapshot { events, .. } => events.into_iter().find(|notice| notice.kind == kind),
            _ => None,
        })
        .await
    }
}
