//! Builds the requests of a test file, sends them to a process, and reads captures from the responses.

mod body;
mod caller;
mod cookie_date;
mod cookies;
mod signature;

use std::fmt;
use std::net::SocketAddr;
use std::time::{Duration, SystemTime};

use bytes::Bytes;
pub(crate) use caller::{Caller, Watch};
pub(crate) use cookies::Jar;
use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::HeaderMap;
use hyper::header::{self, HeaderValue};
use hyper_util::rt::TokioIo;
use percent_encoding::{AsciiSet, CONTROLS, percent_decode_str, utf8_percent_encode};
use serde_json::Value as Json;
use sql_check::Failure;
use text::{clip, clip_to, one_line};
use tokio::net::TcpStream;

use crate::file::template::{Variables, fill, fill_cookies};
use crate::file::{Body, Request, Source, failure_at};
use crate::limits::{BODY_BYTES_MAX, TEXT_CHARACTERS_MAX};
use crate::step::{Http, hash};

/// The characters that must be percent-encoded in a request's path and query.
const NOT_IN_TARGET: &AsciiSet =
    &CONTROLS.add(b' ').add(b'"').add(b'#').add(b'<').add(b'>').add(b'`').add(b'{').add(b'}').add(b'\\');

/// A request with its variables filled in.
#[derive(Clone)]
pub(crate) struct Outgoing {
    request: hyper::Request<Bytes>,
    /// A short text that transcripts show instead of a multipart body.
    summary: Option<String>,
}

/// The reason why an HTTP request got no usable response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum SendError {
    TooLarge,
    Other(String),
}

impl SendError {
    fn other(error: impl fmt::Display) -> Self {
        Self::Other(error.to_string())
    }
}

impl fmt::Display for SendError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::TooLarge => {
                write!(formatter, "the response is larger than the limit of {} MiB", BODY_BYTES_MAX >> 20)
            }
            Self::Other(cause) => formatter.write_str(cause),
        }
    }
}

impl Outgoing {
    pub(crate) fn new(request: &Request, variables: &Variables) -> Result<Self, Failure> {
        let body = body::encode(&request.body, variables);
        let target = utf8_percent_encode(&fill(&request.path, variables), NOT_IN_TARGET).to_string();
        let invalid =
            |cause: String| failure_at(request.line, format!("{} cannot be sent: {cause}", request.title()));
        // A captured Location may name a host. Only its path is used.
        let uri: hyper::Uri = target.parse().map_err(|_| invalid(format!("{} is no path", clip(&target))))?;
        let path = uri.path_and_query().map(|path| path.as_str()).filter(|path| path.starts_with('/'));
        let path = path.ok_or_else(|| invalid(format!("{} is no path", clip(&target))))?;
        let mut builder = hyper::Request::builder().method(&request.method).uri(path);
        for (name, value) in &request.headers {
            builder = builder.header(name, fill(value, variables).into_bytes());
        }
        let mut built = builder.body(Bytes::from(body.bytes)).map_err(|error| invalid(error.to_string()))?;
        let defaults = [
            (header::ACCEPT, "application/json, */*"),
            (header::USER_AGENT, "interleave"),
            (header::CONNECTION, "close"),
        ];
        for (name, value) in defaults {
            built.headers_mut().entry(name).or_insert(HeaderValue::from_static(value));
        }
        if let Some(content_type) = body.content_type.and_then(|text| HeaderValue::try_from(text).ok()) {
            // Override the user's Content-Type, because a multipart body needs our boundary in it.
            if matches!(request.body, Body::Multipart(_)) {
                built.headers_mut().remove(header::CONTENT_TYPE);
            }
            built.headers_mut().entry(header::CONTENT_TYPE).or_insert(content_type);
        }
        if !request.method.is_safe() && built.body().is_empty() {
            built.headers_mut().insert(header::CONTENT_LENGTH, 0.into());
        }
        if let Some(sign) = &request.sign {
            signature::add(&mut built, sign, request.number);
        }
        Ok(Self { request: built, summary: body.summary })
    }

    /// Adds the jar's cookies to those that the file gives, and fills each `{{cookie:NAME}}` of a header.
    pub(crate) fn with_cookies(mut self, jar: &Jar) -> Self {
        // Percent-decode the cookie, as browser scripts do before copying a CSRF token into a header.
        let decoded = |name: &str| {
            percent_decode_str(jar.value(name).unwrap_or_default()).decode_utf8_lossy().into_owned()
        };
        for value in self.request.headers_mut().values_mut() {
            let filled = fill_cookies(&String::from_utf8_lossy(value.as_bytes()), decoded);
            if let Ok(filled) = HeaderValue::try_from(filled) {
                *value = filled;
            }
        }

        let given = self.request.headers().get(header::COOKIE).map(HeaderValue::as_bytes).unwrap_or_default();
        let given = String::from_utf8_lossy(given);
        let given: Vec<_> = given.split(';').map(str::trim).filter(|pair| !pair.is_empty()).collect();
        let mut pairs: Vec<_> = given.iter().map(|pair| (*pair).to_owned()).collect();
        for (name, value) in jar.for_path(self.uri().path()) {
            if !given.iter().any(|pair| pair.split('=').next() == Some(name)) {
                pairs.push(format!("{name}={value}"));
            }
        }
        if !pairs.is_empty()
            && let Ok(value) = HeaderValue::try_from(pairs.join("; "))
        {
            self.request.headers_mut().insert(header::COOKIE, value);
        }
        self
    }

    pub(crate) fn get(path: &str) -> Option<Self> {
        let request = hyper::Request::get(path).header(header::CONNECTION, "close").body(Bytes::new());
        request.ok().map(|request| Self { request, summary: None })
    }

    /// Prepares a process's request for forwarding to another service, without its hop-by-hop headers.
    pub(crate) fn forwarded(mut request: hyper::Request<Bytes>) -> Self {
        remove_hop_headers(request.headers_mut());
        request.headers_mut().remove(header::HOST);
        request.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
        *request.version_mut() = hyper::Version::HTTP_11;
        Self { request, summary: None }
    }

    pub(crate) fn uri(&self) -> &hyper::Uri {
        self.request.uri()
    }

    pub(crate) fn shown(&self) -> Http {
        let body = self.summary.as_ref().map_or(&self.request.body()[..], String::as_bytes);
        Http {
            service: None,
            idempotency_key: None,
            error_answer: None,
            method: self.request.method().to_string(),
            target: self.uri().to_string(),
            body: shown_body(body),
        }
    }

    /// Sends the request on a new connection, and reads the whole response.
    pub(crate) async fn send(self, address: SocketAddr) -> Result<Response, SendError> {
        self.send_on(TcpStream::connect(address).await.map_err(SendError::other)?).await
    }

    pub(crate) async fn send_on(mut self, stream: TcpStream) -> Result<Response, SendError> {
        let address = stream.peer_addr().map_err(SendError::other)?;
        if let Ok(host) = HeaderValue::try_from(format!("localhost:{}", address.port())) {
            self.request.headers_mut().entry(header::HOST).or_insert(host);
        }
        stream.set_nodelay(true).map_err(SendError::other)?;
        let handshake = hyper::client::conn::http1::Builder::new()
            .title_case_headers(true)
            .handshake(TokioIo::new(stream));
        let (mut sender, connection) = handshake.await.map_err(SendError::other)?;
        // The connection task ends when the response has been read or dropped.
        tokio::task::spawn_local(connection);
        let (head, body) =
            sender.send_request(self.request.map(Full::new)).await.map_err(SendError::other)?.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await.map_err(|error| {
            if error.is::<LengthLimitError>() { SendError::TooLarge } else { SendError::other(error) }
        })?;
        Ok(Response { status: head.status.as_u16(), headers: head.headers, body: body.to_bytes() })
    }
}

#[derive(Debug, Clone)]
pub(crate) struct Response {
    pub status: u16,
    pub headers: HeaderMap,
    pub body: Bytes,
}

impl Response {
    /// The 503 response that a call gets during an injected outage.
    pub(crate) fn unavailable() -> Self {
        let json = (header::CONTENT_TYPE, HeaderValue::from_static("application/json"));
        let body = Bytes::from_static(br#"{"error":"The test simulates an outage."}"#);
        Self { status: 503, headers: [json].into_iter().collect(), body }
    }

    pub(crate) fn into_hyper(self) -> hyper::http::Result<hyper::Response<Full<Bytes>>> {
        let mut response = hyper::Response::builder().status(self.status).body(Full::new(self.body))?;
        *response.headers_mut() = self.headers;
        Ok(response)
    }

    /// The status code and the shortened body on one line, for a transcript.
    pub(crate) fn text(&self) -> String {
        with_body(self.status.to_string(), &self.body)
    }

    /// The path in the `Location` header of a 3xx response, without the query.
    pub(crate) fn redirect_path(&self) -> Option<String> {
        let location = self.headers.get(header::LOCATION).filter(|_| (300..400).contains(&self.status))?;
        // Cut the query off by hand, because `Uri` cannot parse a relative address like `login?next=/`.
        let address = location.to_str().ok()?.split(['?', '#']).next()?;
        let uri = address.parse::<hyper::Uri>().ok().filter(|uri| uri.scheme().is_some());
        Some(clip(uri.as_ref().map_or(address, hyper::Uri::path)))
    }

    /// The pause that the header `Retry-After` asks for, in seconds or up to a date.
    pub(crate) fn retry_after(&self) -> Option<Duration> {
        let text = self.headers.get(header::RETRY_AFTER)?.to_str().ok()?.trim();
        if !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit()) {
            return Some(Duration::from_secs(text.parse().unwrap_or(u64::MAX)));
        }
        httpdate::parse_http_date(text).ok()?.duration_since(SystemTime::now()).ok()
    }

    /// The names and values in the response's `Set-Cookie` headers.
    pub(crate) fn cookies(&self) -> impl Iterator<Item = (&str, &str)> {
        let cookies = self.headers.get_all(header::SET_COOKIE).into_iter();
        cookies.filter_map(|cookie| cookie.to_str().ok()?.split(';').next()?.trim().split_once('='))
    }

    /// Whether a 2xx response has a non-empty `errors` field, which is how GraphQL reports a failure.
    pub(crate) fn is_refusal_in_body(&self) -> bool {
        if !(200..300).contains(&self.status) {
            return false;
        }
        match json_of(&self.body).get("errors") {
            Some(Json::Array(errors)) => !errors.is_empty(),
            Some(Json::Object(errors)) => !errors.is_empty(),
            Some(Json::String(errors)) => !errors.is_empty(),
            _ => false,
        }
    }

    /// Extracts a JSON field, header or cookie. `None` if it is missing, or `source` is a query or a call.
    pub(crate) fn capture(&self, source: &Source) -> Option<Json> {
        match source {
            Source::Pointer(pointer) => {
                json_of(&self.body).pointer(pointer).filter(|value| !value.is_null()).cloned()
            }
            Source::Header(name) => self.headers.get(name)?.to_str().ok().map(Json::from),
            Source::Cookie(name) => {
                self.cookies().filter(|(found, _)| found == name).last().map(|(_, value)| value.into())
            }
            Source::Sql(_) | Source::Call(_) => None,
        }
    }
}

/// Removes the hop-by-hop headers, which a proxy must not forward.
pub(crate) fn remove_hop_headers(headers: &mut HeaderMap) {
    for name in ["connection", "keep-alive", "transfer-encoding", "upgrade", "http2-settings", "expect", "te"]
    {
        headers.remove(name);
    }
}

/// A hash of a request's method, and of its path without the parts that may be ids.
pub(crate) fn shape_of(request: &hyper::Request<Bytes>) -> u64 {
    let may_be_id = |part: &&str| part.contains(|letter: char| letter.is_ascii_digit());
    let words: Vec<_> = request.uri().path().split('/').filter(|part| !may_be_id(part)).collect();
    hash((request.method().as_str(), words))
}

/// Parses a body as JSON, or else wraps it in a JSON string. Replaces NUL, which `jsonb` cannot store.
pub(crate) fn json_of(body: &[u8]) -> Json {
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

/// A body for a transcript: shortened, and on one line.
pub(crate) fn shown_body(body: &[u8]) -> String {
    // Decode only as much as can be shown: a UTF-8 character has at most four bytes.
    let start = &body[..body.len().min(4 * TEXT_CHARACTERS_MAX)];
    let mut line = one_line(&String::from_utf8_lossy(start)).trim().to_owned();
    if start.len() < body.len() {
        line = format!("{}…", line.trim_end_matches(char::REPLACEMENT_CHARACTER));
    }
    clip_to(&line, TEXT_CHARACTERS_MAX)
}

fn with_body(head: String, body: &[u8]) -> String {
    clip_to(format!("{head} {}", shown_body(body)).trim_end(), TEXT_CHARACTERS_MAX)
}

#[cfg(test)]
mod tests;
