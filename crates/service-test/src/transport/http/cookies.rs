//! Keeps a session's cookies as a browser does for one site (RFC 6265).

use std::cmp::Reverse;
use std::time::UNIX_EPOCH;

use hyper::{Uri, header};
use time::{Date, Month, OffsetDateTime, Time};

use super::Response;
use crate::limits::COOKIES_MAX;

const MONTHS: [&str; 12] =
    ["jan", "feb", "mar", "apr", "may", "jun", "jul", "aug", "sep", "oct", "nov", "dec"];

/// A session's cookie jar. Ignores `Secure` and `Domain`, since the service is local and uses plain HTTP.
/// Expiry is checked only on arrival, so that every run starts with the same cookies from the setup.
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
        let (pair, attributes) = line.split_once(';').unwrap_or((line, ""));
        let Some((name, value)) = pair.split_once('=') else { return };
        let attribute = |wanted: &str| {
            let mut pairs = attributes.rsplit(';').filter_map(|attribute| attribute.split_once('='));
            pairs.find(|(name, _)| name.trim().eq_ignore_ascii_case(wanted)).map(|(_, value)| value.trim())
        };
        let path = attribute("path").filter(|path| path.starts_with('/'));
        let path = path.unwrap_or_else(|| default_path(request_path));
        let is_expired = match attribute("max-age").and_then(|seconds| seconds.parse::<i64>().ok()) {
            Some(seconds) => seconds <= 0,
            None => attribute("expires").and_then(date).is_some_and(|end| end <= now()),
        };

        let cookie = Cookie { name: name.trim().into(), value: value.trim().into(), path: path.into() };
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

fn now() -> OffsetDateTime {
    OffsetDateTime::UNIX_EPOCH + UNIX_EPOCH.elapsed().unwrap_or_default()
}

fn default_path(request_path: &str) -> &str {
    request_path.rsplit_once('/').map(|(folder, _)| folder).filter(|folder| !folder.is_empty()).unwrap_or("/")
}

/// Parses a cookie's `Expires` date leniently, since servers also write `01-Jan-1970`, `UTC` or the year 1.
fn date(text: &str) -> Option<OffsetDateTime> {
    let words: Vec<_> = text.split([' ', ',', '-']).map(str::to_lowercase).collect();
    let month = words.iter().find_map(|word| MONTHS.iter().position(|month| word.starts_with(month)))?;
    let mut clock = words.iter().find(|word| word.contains(':'))?.split(':').map(|part| part.parse().ok());
    let time = Time::from_hms(clock.next()??, clock.next()??, clock.next()??).ok()?;
    let mut numbers = words.iter().filter(|word| word.parse::<u16>().is_ok());
    let day = numbers.next()?.parse().ok()?;
    let year = numbers.next()?;
    let year = match (year.len(), year.parse().ok()?) {
        (2, year @ 70..) => year + 1900,
        (2, year) => year + 2000,
        (_, year) => year,
    };
    let date = Date::from_calendar_date(year, Month::January.nth_next(month as u8), day).ok()?;
    Some(date.with_time(time).assume_utc())
}
