//! `{{outside}}`: an HTTP server that stands in for a broker or a payment provider. The scheduler decides when it answers.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::rc::Rc;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header;
use hyper_util::rt::TokioIo;
use serde_json::{Value as Json, json};
use tokio::net::TcpStream;
use tokio::sync::oneshot;

use super::{json_of, with_body};
use crate::file::Stub;
use crate::limits::BODY_BYTES_MAX;

type Error = Box<dyn std::error::Error + Send + Sync>;

/// A call that waits for its answer.
pub struct Call {
    request: hyper::Request<Bytes>,
    answer: oneshot::Sender<(u16, String)>,
}

impl Call {
    /// A hash of the method and the path, without the parts that may be ids.
    pub fn shape(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        let words = self
            .request
            .uri()
            .path()
            .split('/')
            .filter(|part| !part.contains(|letter: char| letter.is_ascii_digit()));
        (self.request.method(), Vec::from_iter(words)).hash(&mut hasher);
        hasher.finish()
    }

    pub fn text(&self) -> String {
        with_body(format!("calls {} {}", self.request.method(), self.request.uri()), self.request.body())
    }

    /// Answers it, and returns its row of `interleave.calls`.
    pub fn answer(self, stubs: &[Stub], session: &str) -> Json {
        let (method, uri) = (self.request.method().as_str(), self.request.uri());
        let matches =
            |stub: &&Stub| stub.path == uri.path() && stub.method.as_ref().is_none_or(|only| only == method);
        let answer =
            stubs.iter().find(matches).map_or((200, "{}".into()), |stub| (stub.status, stub.body.clone()));
        // The caller may have given up. The call has arrived all the same.
        drop(self.answer.send(answer));
        let headers = self.request.headers().iter();
        let headers = Json::from_iter(
            headers.map(|(name, value)| (name.as_str(), String::from_utf8_lossy(value.as_bytes()))),
        );
        json!({
            "session": session, "method": method, "path": uri.path(), "query": uri.query(), "headers": headers,
            "body": json_of(self.request.body()),
        })
    }
}

/// Serves one connection, and passes each of its calls on.
pub async fn serve(stream: TcpStream, pass_on: impl AsyncFn(Call) + 'static) {
    let pass_on = Rc::new(pass_on);
    let service = hyper::service::service_fn(move |request: hyper::Request<Incoming>| {
        let pass_on = Rc::clone(&pass_on);
        async move {
            let (head, body) = request.into_parts();
            let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
            let (answer, answered) = oneshot::channel();
            pass_on(Call { request: hyper::Request::from_parts(head, body), answer }).await;
            let (status, body) = answered.await?;
            let response =
                hyper::Response::builder().status(status).header(header::CONTENT_TYPE, "application/json");
            Ok::<_, Error>(response.body(Full::new(Bytes::from(body)))?)
        }
    });
    drop(stream.set_nodelay(true));
    // A connection that fails is the caller's matter.
    drop(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await);
}
