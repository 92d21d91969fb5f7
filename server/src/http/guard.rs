//! Rejects requests with a foreign `Host` or `Origin` header.
//!
//! Another site's page can make a browser send requests to this machine. The Host check stops DNS rebinding; the Origin
//! check stops cross-site forms and websockets.

use std::net::SocketAddr;
use std::sync::Arc;

use axum::extract::Request;
use axum::http::{HeaderMap, Method, header};
use axum::middleware::Next;
use axum::response::{IntoResponse, Response};
use text::clip_to;

use crate::http::cookies;
use crate::http::problem::ApiError;
use crate::http::share::Share;

/// The default port, which a URL may omit.
const HTTP_PORT: u16 = 80;
/// The scheme that the client used to reach a proxy. A client that forges it loses only its own cookies.
const FORWARDED_PROTO: &str = "x-forwarded-proto";
/// The hint for a shared server whose Origin and Host differ.
const BEHIND_A_PROXY: &str = " If that is this server behind a proxy, start it with --host and that name.";
/// The paths that a shared server answers under any host name. A container is probed under a name that it cannot know,
/// and these need no login anyway.
const HEALTH_CHECKS: [&str; 4] = ["/healthz", "/readyz", "/api/v1/healthz", "/api/v1/readyz"];
/// The maximum number of characters of a header that an error repeats.
const ECHO_MAX: usize = 100;

/// The host names that the server accepts.
#[derive(Debug, Clone)]
pub struct Hosts {
    names: Vec<String>,
    address: SocketAddr,
    share: Option<Arc<Share>>,
}

impl Hosts {
    /// Returns the names of a server on this address: every name of loopback, and the address itself. A shared server
    /// also accepts any IP address, because DNS rebinding needs a name.
    pub fn of(address: SocketAddr, share: Option<Arc<Share>>) -> Self {
        let port = address.port();
        let loopback = ["127.0.0.1", "localhost", "[::1]"].map(|name| format!("{name}:{port}"));
        // The unspecified address is not a destination.
        let own = (!address.ip().is_unspecified()).then(|| address.to_string());
        let mut names: Vec<String> = own.into_iter().chain(loopback).collect();
        if port == HTTP_PORT {
            let bare = names.iter().filter_map(|name| name.strip_suffix(":80"));
            names.extend(bare.map(str::to_owned).collect::<Vec<_>>());
        }
        Self { names, address, share }
    }

    /// Whether a Host header names this server.
    pub(crate) fn knows(&self, host: &str) -> bool {
        self.origin_at(host).is_some()
    }

    /// Returns the origin of a browser that sends this Host header, or `None` if the host is not accepted.
    pub(crate) fn origin_at(&self, host: &str) -> Option<String> {
        let share = self.share.as_deref();
        if let Some(origin) = share.and_then(|share| share.origin_at(host)) {
            return Some(origin.to_owned());
        }
        let is_ip = || address_in(host).is_some_and(|address| address.port() == self.address.port());
        let is_own = self.names.iter().any(|name| name.eq_ignore_ascii_case(host));
        (is_own || share.is_some() && is_ip()).then(|| format!("http://{host}"))
    }

    /// Whether an Origin header belongs to a page of this server, for a request to `host`. On a shared server any other
    /// address, even loopback, may be another machine's.
    pub(crate) fn is_home(&self, origin: &str, host: &str) -> bool {
        let Some((_, name)) = origin.split_once("://") else { return false };
        let is_allowed =
            |share: &Arc<Share>| name.eq_ignore_ascii_case(host) || share.origin_at(name).is_some();
        self.share.as_ref().is_none_or(is_allowed)
            && self.origin_at(name).is_some_and(|known| known.eq_ignore_ascii_case(origin))
    }

    /// Returns the address to suggest in place of an unknown host.
    fn remedy(&self) -> String {
        match &self.share {
            Some(share) => {
                format!("{}, or start it with --host and that name", share.others_come_to(self.address))
            }
            None => format!("http://{}", self.names.first().map_or("", String::as_str)),
        }
    }
}

/// Parses a Host header that is an IP address.
fn address_in(host: &str) -> Option<SocketAddr> {
    host.parse().ok().or_else(|| format!("{host}:{HTTP_PORT}").parse().ok())
}

/// Checks Host and Origin, and marks cookies as `Secure` if the request came through TLS.
pub(crate) async fn enforce(hosts: &Hosts, request: Request, next: Next) -> Response {
    let named = text(request.headers(), &header::HOST);
    let host = named.or_else(|| request.uri().authority().map(|authority| authority.to_string()));
    let host = host.unwrap_or_default();
    if let Some(refusal) = refusal(hosts, &host, &request) {
        return refusal.into_response();
    }
    let is_through_tls = hosts.origin_at(&host).is_some_and(|origin| origin.starts_with("https:"))
        || request
            .headers()
            .get(FORWARDED_PROTO)
            .is_some_and(|schemes| schemes.as_bytes().starts_with(b"https"));
    let mut response = next.run(request).await;
    if is_through_tls {
        cookies::secure(response.headers_mut());
    }
    response
}

fn refusal(hosts: &Hosts, host: &str, request: &Request) -> Option<ApiError> {
    let is_probe = hosts.share.is_some() && HEALTH_CHECKS.contains(&request.uri().path());
    if !is_probe && !hosts.knows(host) {
        return Some(ApiError::ForeignHost { found: for_message(host), expected: hosts.remedy() });
    }
    let checks_origin = !is_reading(request.method()) || request.headers().contains_key(header::UPGRADE);
    // Only browsers send an Origin, and only they need this check.
    let origin = text(request.headers(), &header::ORIGIN).filter(|_| checks_origin)?;
    let remedy = if hosts.share.is_some() { BEHIND_A_PROXY } else { "" };
    (!hosts.is_home(&origin, host)).then(|| ApiError::ForeignOrigin { found: for_message(&origin), remedy })
}

fn is_reading(method: &Method) -> bool {
    matches!(*method, Method::GET | Method::HEAD | Method::OPTIONS)
}

/// Returns a header's text. Invalid UTF-8 gets replacement characters, so it matches no allowed name.
fn text(headers: &HeaderMap, name: &header::HeaderName) -> Option<String> {
    headers.get(name).map(|value| String::from_utf8_lossy(value.as_bytes()).into_owned())
}

fn for_message(text: &str) -> String {
    if text.is_empty() { "(empty)".into() } else { clip_to(text, ECHO_MAX) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_own_host_names_are_accepted() {
        let hosts = Hosts::of(([127, 0, 0, 1], 3000).into(), None);
        for name in ["127.0.0.1:3000", "localhost:3000", "LOCALHOST:3000", "[::1]:3000"] {
            assert!(hosts.knows(name), "{name}");
        }
        for name in ["", "localhost", "localhost:3001", "evil.example:3000", "localhost:3000.evil.example"] {
            assert!(!hosts.knows(name), "{name}");
        }
    }

    #[test]
    fn shared_server_accepts_ips_and_listed_names() {
        let share = Share::new(vec!["http://lab.example:3000".into()]);
        let hosts = Hosts::of(([0, 0, 0, 0], 3000).into(), Some(Arc::new(share)));
        for name in ["192.168.1.5:3000", "[fe80::1]:3000", "Lab.Example:3000"] {
            assert!(hosts.knows(name), "{name}");
        }
        for name in ["192.168.1.5:3001", "evil.example:3000", "192.168.1.5.evil.example:3000"] {
            assert!(!hosts.knows(name), "{name}");
        }
    }

    #[test]
    fn tls_proxy_origin_is_accepted() {
        let share = Share::new(vec!["https://lab.example".into()]);
        let hosts = Hosts::of(([127, 0, 0, 1], 3000).into(), Some(Arc::new(share)));
        for host in ["lab.example", "localhost:3000"] {
            assert!(hosts.knows(host) && hosts.is_home("https://lab.example", host));
            assert!(
                !hosts.is_home("http://lab.example", host) && !hosts.is_home("https://localhost:3000", host)
            );
        }
    }

    #[test]
    fn shared_server_rejects_other_ip_origins() {
        let hosts = Hosts::of(([0, 0, 0, 0], 3000).into(), Some(Arc::new(Share::new(Vec::new()))));
        assert!(hosts.is_home("http://192.168.1.5:3000", "192.168.1.5:3000"));
        for origin in ["http://203.0.113.9:3000", "http://localhost:3000"] {
            assert!(!hosts.is_home(origin, "192.168.1.5:3000"), "{origin}");
        }
    }

    #[test]
    fn only_own_origins_are_accepted() {
        let hosts = Hosts::of(([127, 0, 0, 1], 80).into(), None);
        assert!(
            hosts.is_home("http://localhost", "localhost")
                && hosts.is_home("http://127.0.0.1:80", "localhost")
        );
        for origin in
            ["null", "https://localhost", "http://evil.example", "localhost", "http://localhost:3000"]
        {
            assert!(!hosts.is_home(origin, "localhost"), "{origin}");
        }
    }
}
