//! Builds the requests of a test file, sends them to a process, and reads captures from the responses.

pub mod outside;
mod signature;

use std::net::SocketAddr;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::HeaderMap;
use hyper::header::{self, HeaderValue};
use hyper_util::rt::TokioIo;
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use script::text::{clip_to, one_line};
use script::{Failure, text};
use serde_json::Value as Json;
use tokio::net::TcpStream;

use crate::file::template::{Variables, fill, fill_json};
use crate::file::{Body, Request, Source, failure_at};
use crate::limits::{BODY_BYTES_MAX, TEXT_CHARACTERS_MAX};

/// What cannot stand in the target of a request.
const NOT_IN_TARGET: &AsciiSet =
    &CONTROLS.add(b' ').add(b'"').add(b'#').add(b'<').add(b'>').add(b'`').add(b'{').add(b'}').add(b'\\');

/// A request with its variables filled in.
pub struct Outgoing(hyper::Request<Bytes>);

impl Outgoing {
    pub fn new(request: &Request, variables: &Variables) -> Result<Self, Failure> {
        let (content_type, body) = match &request.body {
            Body::None => (None, String::new()),
            Body::Json(json) => (Some("application/json"), fill_json(json, variables).to_string()),
            Body::Form(fields) => {
                let fields = fields.iter().map(|(name, value)| (name, fill(value, variables)));
                (
                    Some("application/x-www-form-urlencoded"),
                    form_urlencoded::Serializer::new(String::new()).extend_pairs(fields).finish(),
                )
            }
            Body::Text(text) => {
                let text = fill(text, variables);
                (
                    Some(if serde_json::from_str::<Json>(&text).is_ok() {
                        "application/json"
                    } else {
                        "text/plain"
                    }),
                    text,
                )
            }
        };
        let target = utf8_percent_encode(&fill(&request.path, variables), NOT_IN_TARGET).to_string();
        let invalid =
            |cause: String| failure_at(request.line, format!("{} cannot be sent: {cause}", request.title()));
        // A captured Location may name a host. Only its path is used.
        let uri: hyper::Uri =
            target.parse().map_err(|_| invalid(format!("{} is no path", text::clip(&target))))?;
        let path = uri.path_and_query().map(|path| path.as_str()).filter(|path| path.starts_with('/'));
        let path = path.ok_or_else(|| invalid(format!("{} is no path", text::clip(&target))))?;
        let mut builder = hyper::Request::builder().method(&request.method).uri(path);
        for (name, value) in &request.headers {
            builder = builder.header(name, fill(value, variables).into_bytes());
        }
        let mut built = builder.body(Bytes::from(body)).map_err(|error| invalid(error.to_string()))?;
        let defaults = [
            (header::ACCEPT, "application/json, */*"),
            (header::USER_AGENT, "interleave"),
            (header::CONNECTION, "close"),
        ];
        for (name, value) in
            defaults.into_iter().chain(content_type.map(|value| (header::CONTENT_TYPE, value)))
        {
            built.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
        }
        if !request.method.is_safe() && built.body().is_empty() {
            built.headers_mut().insert(header::CONTENT_LENGTH, 0.into());
        }
        if let Some(sign) = &request.sign {
            signature::add(&mut built, sign, request.line);
        }
        Ok(Self(built))
    }

    pub fn get(path: &str) -> Option<Self> {
        let request = hyper::Request::get(path).header(header::CONNECTION, "close").body(Bytes::new());
        request.ok().map(Self)
    }

    pub fn uri(&self) -> &hyper::Uri {
        self.0.uri()
    }

    /// For a transcript.
    pub fn text(&self) -> String {
        with_body(format!("{} {}", self.0.method(), self.0.uri()), self.0.body())
    }

    /// Each request has a connection of its own. The error says why there is no response.
    pub async fn send(mut self, address: SocketAddr) -> Result<Response, String> {
        if let Ok(host) = HeaderValue::try_from(format!("localhost:{}", address.port())) {
            self.0.headers_mut().entry(header::HOST).or_insert(host);
        }
        let stream = TcpStream::connect(address).await.map_err(|error| error.to_string())?;
        stream.set_nodelay(true).map_err(|error| error.to_string())?;
        let handshake = hyper::client::conn::http1::Builder::new()
            .title_case_headers(true)
            .handshake(TokioIo::new(stream));
        let (mut sender, connection) = handshake.await.map_err(|error| error.to_string())?;
        // It ends when the response has been read or dropped.
        tokio::task::spawn_local(connection);
        let (head, body) =
            sender.send_request(self.0.map(Full::new)).await.map_err(|error| error.to_string())?.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(|error| error.to_string())?;
        Ok(Response { status: head.status.as_u16(), headers: head.headers, body: body.to_bytes() })
    }
}

#[derive(Debug, Clone)]
pub struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl Response {
    /// For a transcript.
    pub fn text(&self) -> String {
        with_body(self.status.to_string(), &self.body)
    }

    /// The names and values of the cookies that it sets.
    pub fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        let cookies = self.headers.get_all(header::SET_COOKIE).into_iter();
        cookies.filter_map(|cookie| cookie.to_str().ok()?.split(';').next()?.trim().split_once('='))
    }

    pub fn capture(&self, source: &Source) -> Option<Json> {
        match source {
            Source::Pointer(pointer) => {
                json_of(&self.body).pointer(pointer).filter(|value| !value.is_null()).cloned()
            }
            Source::Header(name) => self.headers.get(name)?.to_str().ok().map(Json::from),
            Source::Cookie(name) => {
                self.cookies().filter(|(found, _)| found == name).last().map(|(_, value)| value.into())
            }
        }
    }
}

/// A body that is not JSON is a JSON string. `jsonb` cannot hold a NUL.
pub fn json_of(body: &[u8]) -> Json {
    fn without_nul(json: Json) -> Json {
        match json {
            Json::String(text) => text.replace('\0', "\u{fffd}").into(),
            Json::Array(items) => items.into_iter().map(without_nul).collect(),
            Json::Object(entries) => entries
                .into_iter()
                .map(|(key, value)| (key.replace('\0', "\u{fffd}"), without_nul(value)))
                .collect(),
            other => other,
        }
    }
    without_nul(serde_json::from_slice(body).unwrap_or_else(|_| String::from_utf8_lossy(body).into()))
}

fn with_body(head: String, body: &[u8]) -> String {
    let body = String::from_utf8_lossy(&body[..body.len().min(4 * TEXT_CHARACTERS_MAX)]);
    clip_to(format!("{head} {}", one_line(&body)).trim_end(), TEXT_CHARACTERS_MAX)
}
