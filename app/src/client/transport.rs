//! Sends the page's HTTP requests and opens its websockets.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};

#[cfg(feature = "hydrate")]
use self::in_browser::send_with_key;
#[cfg(feature = "hydrate")]
pub use self::in_browser::{Socket, open_websocket};
#[cfg(not(feature = "hydrate"))]
pub use self::on_server::Socket;
#[cfg(not(feature = "hydrate"))]
use self::on_server::send_with_key;

/// The error of the dashboard and the playground when there is no response.
pub(crate) const UNREACHABLE: &str = "The server does not answer.";
/// The error for a response that this page cannot parse.
pub(crate) const OTHER_VERSION: &str = "The server runs another version than this page. Reload the page.";

/// The HTTP methods that the API uses.
#[derive(Clone, Copy)]
pub enum Method {
    Get,
    Post,
    Put,
    Patch,
    Delete,
}

/// A response of any status.
pub struct Response {
    pub status: u16,
    /// Whether the `interleave-owner` header says that the caller controls the resource.
    pub is_owner: bool,
    pub body: String,
}

impl Response {
    pub fn is_success(&self) -> bool {
        (200..300).contains(&self.status)
    }

    /// Parses the body as JSON. A body of another shape comes from another version of the server.
    pub fn parse<T: DeserializeOwned>(&self) -> Result<T, Failure> {
        serde_json::from_str(&self.body)
            .map_err(|_| Failure { status: self.status, ..Failure::new(OTHER_VERSION.to_owned()) })
    }
}

/// The reason why a call failed.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
pub struct Failure {
    /// The HTTP status; 0 if there was no response.
    #[serde(skip)]
    pub status: u16,
    /// The problem's type, such as `/problems/bad-body`; empty if the response has none.
    #[serde(default, rename = "type")]
    pub kind: String,
    /// The sentence for the user.
    pub detail: String,
    /// The line of an error in a SQL script.
    pub line: Option<usize>,
    /// The column of an error in a SQL script.
    pub column: Option<usize>,
}

impl Failure {
    /// Creates a failure that has no response.
    pub fn new(detail: String) -> Self {
        Self { status: 0, kind: String::new(), detail, line: None, column: None }
    }

    /// Whether the server says that the resource does not exist.
    pub fn is_missing(&self) -> bool {
        self.status == 404
    }

    /// Whether the same call may succeed later.
    pub fn is_temporary(&self) -> bool {
        matches!(self.status, 0 | 429 | 500..)
    }
}

/// Sends a request, with a JSON body if there is one. Returns nothing if the server cannot be reached.
pub async fn send(method: Method, path: &str, body: Option<String>) -> Option<Response> {
    send_with_key(method, path, body, None).await
}

/// Like [`call`], for a POST that is safe to repeat with the same idempotency key.
pub async fn post_once(path: &str, body: Option<String>, key: &str) -> Result<Response, Failure> {
    successful(send_with_key(Method::Post, path, body, Some(key)).await)
}

/// Sends a request, and turns everything but a successful response into a failure.
pub async fn call(method: Method, path: &str, body: Option<String>) -> Result<Response, Failure> {
    successful(send(method, path, body).await)
}

/// Posts JSON with a request that outlives the page.
pub(crate) fn post_on_leaving(path: &str, body: &str) {
    use wasm_bindgen::{JsCast, JsValue};

    const OPTIONS: &str =
        r#"{"method":"POST","keepalive":true,"headers":{"content-type":"application/json"}}"#;
    let window = js_sys::global();
    let fetch =
        js_sys::Reflect::get(&window, &"fetch".into()).and_then(JsValue::dyn_into::<js_sys::Function>);
    if let (Ok(fetch), Ok(options)) = (fetch, js_sys::JSON::parse(OPTIONS)) {
        let _ = js_sys::Reflect::set(&options, &"body".into(), &body.into());
        let _ = fetch.call2(&window, &JsValue::from(path), &options);
    }
}

fn successful(response: Option<Response>) -> Result<Response, Failure> {
    let response = response.ok_or_else(|| Failure::new(UNREACHABLE.to_owned()))?;
    if response.is_success() {
        return Ok(response);
    }
    let status = response.status;
    let failure = response.parse().unwrap_or_else(|_| Failure::new(unexpected_status(status)));
    Err(Failure { status, ..failure })
}

/// Serializes the body of a request. Our types hold only text and numbers, so this does not fail.
pub fn json(body: &impl Serialize) -> Option<String> {
    serde_json::to_string(body).ok()
}

#[cfg(feature = "hydrate")]
mod in_browser {
    use std::pin::pin;

    use futures::future::{Either, select};
    use futures::{FutureExt, SinkExt, StreamExt};
    use gloo_net::http::{self, RequestBuilder};
    use gloo_net::websocket::Message;
    use gloo_net::websocket::futures::WebSocket;
    use leptos::prelude::window;

    use super::{Method, Response};
    use crate::platform::browser::sleep;
    use crate::platform::next_task::next_task;
    use crate::platform::static_site::StaticSite;

    /// A shop's feed sends several frames a second, so a connection that is silent for this long is dead.
    const SILENCE_MS_MAX: u32 = 10_000;

    pub async fn send_with_key(
        method: Method,
        path: &str,
        body: Option<String>,
        key: Option<&str>,
    ) -> Option<Response> {
        let _open = crate::client::postgres_wait::OpenRequest::begin();
        // The browser's own message is of no use to the user, so it is only logged.
        fetch(method, path, body, key).await.inspect_err(|error| leptos::logging::log!("{error}")).ok()
    }

    async fn fetch(
        method: Method,
        path: &str,
        body: Option<String>,
        key: Option<&str>,
    ) -> Result<Response, gloo_net::Error> {
        let file = StaticSite::current().map(|site| site.base + &StaticSite::data_file(path));
        let mut request = RequestBuilder::new(file.as_deref().unwrap_or(path)).method(match method {
            Method::Get => http::Method::GET,
            Method::Post => http::Method::POST,
            Method::Put => http::Method::PUT,
            Method::Patch => http::Method::PATCH,
            Method::Delete => http::Method::DELETE,
        });
        if let Some(key) = key {
            request = request.header("idempotency-key", key);
        }
        let response = match body {
            Some(body) => request.header("content-type", "application/json").body(body)?.send().await?,
            None => request.send().await?,
        };
        let is_owner = response.headers().get("interleave-owner").is_some_and(|value| value == "true");
        Ok(Response { status: response.status(), is_owner, body: response.text().await? })
    }

    /// Opens a websocket to a path on this server.
    pub fn open_websocket(path: &str) -> Option<WebSocket> {
        let location = window().location();
        let scheme = if location.protocol().ok()? == "https:" { "wss" } else { "ws" };
        WebSocket::open(&format!("{scheme}://{}{path}", location.host().ok()?)).ok()
    }

    /// A read-only websocket that treats silence as a lost connection.
    pub struct Socket(WebSocket);

    impl Socket {
        pub fn open(path: &str) -> Option<Self> {
            open_websocket(path).map(Self)
        }

        /// Sends a text. A lost connection shows at the next read.
        pub(crate) async fn send(&mut self, text: &str) {
            let _ = self.0.send(Message::Text(text.to_owned())).await;
        }

        /// Returns the next text, or nothing once the connection is lost.
        ///
        /// Texts that have piled up are returned without a pause, so the page is drawn once for all of them. If it were
        /// drawn for each, a slow device would fall further and further behind, and freeze.
        pub async fn next(&mut self) -> Option<String> {
            let message = match self.0.next().now_or_never() {
                Some(piled_up) => piled_up?.ok()?,
                None => self.wait_for_message().await?,
            };
            match message {
                Message::Text(text) => Some(text),
                Message::Bytes(_) => None,
            }
        }

        async fn wait_for_message(&mut self) -> Option<Message> {
            let message = match select(self.0.next(), pin!(sleep(SILENCE_MS_MAX))).await {
                Either::Left((message, _)) => message?.ok()?,
                Either::Right(_) => return None,
            };
            // Meanwhile the browser hands over the other messages that it has received.
            next_task().await;
            Some(message)
        }
    }
}

/// The server compiles the page's event handlers and never calls them.
#[cfg(not(feature = "hydrate"))]
mod on_server {
    use super::{Method, Response};

    pub async fn send_with_key(_: Method, _: &str, _: Option<String>, _: Option<&str>) -> Option<Response> {
        None
    }

    pub struct Socket;

    impl Socket {
        pub fn open(_: &str) -> Option<Self> {
            Some(Self)
        }

        pub(crate) async fn send(&mut self, _: &str) {}

        pub async fn next(&mut self) -> Option<String> {
            None
        }
    }
}

/// The error of the dashboard and the playground for a response without a problem document.
fn unexpected_status(status: u16) -> String {
    format!("The server answered with status {status}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn outcome(status: u16, body: &str) -> Result<Vec<u8>, Failure> {
        successful(Some(Response { status, is_owner: false, body: body.to_owned() }))?.parse()
    }

    #[test]
    fn problem_keeps_its_detail_and_position() {
        let failure = outcome(422, r#"{"status": 422, "detail": "No END.", "line": 3, "column": 7}"#);
        let expected =
            Failure { status: 422, line: Some(3), column: Some(7), ..Failure::new("No END.".into()) };
        assert_eq!(failure, Err(expected));
    }

    #[test]
    fn error_page_of_a_proxy_gives_its_status() {
        let failure = outcome(502, "<h1>Bad Gateway</h1>").expect_err("502 is a failure");
        assert_eq!(failure.detail, unexpected_status(502));
        assert!(failure.is_temporary());
    }

    #[test]
    fn missing_response_is_temporary() {
        assert!(successful(None).is_err_and(|failure| failure.is_temporary()));
    }

    #[test]
    fn unknown_body_means_another_version() {
        assert_eq!(outcome(201, "[1]"), Ok(vec![1]));
        let failure = outcome(200, "{}").expect_err("an object is not a list");
        assert_eq!(failure.detail, OTHER_VERSION);
        assert!(!failure.is_temporary());
    }
}
