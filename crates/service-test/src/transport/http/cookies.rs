//! Keeps a session's cookies as a browser does for one site (RFC 6265).

use std::cmp::Reverse;

use hyper::{Uri, header};
use time::OffsetDateTime;

use super::Response;
use super::cookie_date::expiry_of;
use crate::limits::COOKIES_MAX;

/// A session's cookie jar. Ignores `Secure` and `Domain`, since the service is local and uses plain HTTP.
/// Expiry is checked only on arrival, so that every run starts with the same cookies from the setup. The jar of
/// `cookie_store` can do neither.
#[derive(Debug, Clone, Default)]
pub(crate) struct Jar(Vec<Cookie>);

#[derive(Debug, Clone)]
struct Cookie {
    name: String,
    value: String,
    path: String,
}

impl Jar {
    /// Applies the `Set-Cookie` headers of the response to a request for `uri`.
    pub(crate) fn store(&mut self, uri: &Uri, response: &Response) {
        for line in response.headers.get_all(header::SET_COOKIE) {
            self.store_line(uri.path(), &String::from_utf8_lossy(line.as_bytes()));
        }
    }

    fn store_line(&mut self, request_path: &str, line: &str) {
        let Ok(set) = cookie::Cookie::parse(line) else { return };
        let path =
            set.path().filter(|path| path.starts_with('/')).unwrap_or_else(|| default_path(request_path));
        let is_expired = match set.max_age() {
            Some(age) => !age.is_positive(),
            None => expiry_of(line).is_some_and(|end| end <= OffsetDateTime::now_utc()),
        };

        let cookie = Cookie { name: set.name().into(), value: set.value().into(), path: path.into() };
        self.0.retain(|old| old.name != cookie.name || old.path != cookie.path);
        if !is_expired {
            self.0.push(cookie);
        }
        if self.0.len() > COOKIES_MAX {
            self.0.remove(0);
        }
    }

    /// The names and values of the cookies to send with a request for `path`, longest cookie path first.
    pub(super) fn for_path(&self, path: &str) -> Vec<(&str, &str)> {
        let mut cookies: Vec<_> = self.0.iter().filter(|cookie| cookie.applies_to(path)).collect();
        cookies.sort_by_key(|cookie| Reverse(cookie.path.len()));
        cookies.into_iter().map(|cookie| (cookie.name.as_str(), cookie.value.as_str())).collect()
    }

    /// The newest cookie of this name, whatever its path.
    pub(super) fn value(&self, name: &str) -> Option<&str> {
        self.0.iter().rfind(|cookie| cookie.name == name).map(|cookie| cookie.value.as_str())
    }
}

impl Cookie {
    fn applies_to(&self, path: &str) -> bool {
        let Some(rest) = path.strip_prefix(&self.path) else { return false };
        rest.is_empty() || rest.starts_with('/') || self.path.ends_with('/')
    }
}

fn default_path(request_path: &str) -> &str {
    request_path.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| !folder.is_empty()).unwrap_or("/")
}
