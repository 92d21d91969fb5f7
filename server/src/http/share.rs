//! Access control for `--share`: who can join, and who owns a run.
//!
//! Without `--share` only this machine can reach the server, and no credentials are needed. With it, participants need
//! the join code, and the teacher's link grants full access. Both are random, and last for one class.
//! Only the teacher and the client that started a run can cancel or delete it.

mod public_address;

use std::collections::VecDeque;
use std::net::SocketAddr;

use axum::http::{HeaderMap, HeaderName};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use url::Url;
use uuid::Uuid;

use crate::http::cookies::cookie;
pub(crate) use public_address::reached_at;

/// The cookie and the header that carry the join code.
pub const JOIN: &str = "interleave-join";
/// The cookie and the header that carry the teacher's key.
pub const TEACHER: &str = "interleave-teacher";
/// The header that carries a new run's token, for programs.
pub(crate) const TOKEN_HEADER: HeaderName = HeaderName::from_static("interleave-run-token");
/// The characters of a join code. They are easy to tell apart on a projector.
const LETTERS: &[u8; 28] = b"ABCDEFGHJKLMNPQRTUVWXY346789";
/// The length of a join code. There are 28^8 codes, and each class gets a new one. At ten thousand guesses a second,
/// more than this server can answer, finding it takes seven months on average. A limit on guesses would add nothing,
/// and would let anyone lock the class out.
const CODE_LENGTH: usize = 8;
/// The maximum number of stored run tokens. Only the teacher can change older runs.
const TOKENS_MAX: usize = 10_000;

/// The join code and the teacher's key, as they are stored.
#[derive(Clone, Serialize, Deserialize)]
pub(crate) struct Keys {
    code: String,
    teacher: String,
}

impl Keys {
    /// Whether both have the form of generated ones.
    pub(crate) fn are_valid(&self) -> bool {
        let is_code =
            self.code.len() == CODE_LENGTH && self.code.bytes().all(|letter| LETTERS.contains(&letter));
        is_code && Uuid::try_parse(&self.teacher).is_ok_and(|key| key.simple().to_string() == self.teacher)
    }
}

/// The credentials of a shared server.
#[derive(Debug)]
pub struct Share {
    /// Leaked, so that [`Self::code`] can lend it while a new class replaces it. That costs eight bytes a class.
    code: Mutex<&'static str>,
    teacher: String,
    /// The allowed origins besides the server's IP addresses, such as `http://lab.example:3000`.
    origins: Vec<String>,
    tokens: Mutex<VecDeque<(String, String)>>,
}

/// A client's role.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Has no valid key.
    Stranger,
    /// Has the join code.
    Joined,
    /// Has the teacher's key.
    Teacher,
}

impl Share {
    /// Generates new credentials. `origins` are the additional allowed origins, each as [`origin`] returns it.
    pub fn new(origins: Vec<String>) -> Self {
        Self::with_keys(Keys { code: new_code(), teacher: Uuid::new_v4().simple().to_string() }, origins)
    }

    pub(crate) fn with_keys(Keys { code, teacher }: Keys, origins: Vec<String>) -> Self {
        Self { code: Mutex::new(code.leak()), teacher, origins, tokens: Mutex::default() }
    }

    pub(crate) fn keys(&self) -> Keys {
        Keys { code: self.code().to_owned(), teacher: self.teacher.clone() }
    }

    /// The join code.
    pub fn code(&self) -> &str {
        *self.code.lock()
    }

    /// Replaces the join code, which shuts out all who have joined.
    pub(crate) fn renew_code(&self) {
        *self.code.lock() = new_code().leak();
    }

    /// The path of the teacher's link.
    pub fn teacher_path(&self) -> String {
        format!("/teach/{}", self.teacher)
    }

    /// Returns the origin that participants open, for a server that listens on `bound`.
    pub(crate) fn others_come_to(&self, bound: SocketAddr) -> String {
        self.origins.first().cloned().unwrap_or_else(|| format!("http://{}", reached_at(bound)))
    }

    /// Returns the allowed origin that matches a Host header, if any.
    pub(crate) fn origin_at(&self, host: &str) -> Option<&str> {
        let matches_host = |origin: &&String| {
            origin
                .split_once("://")
                .is_some_and(|(scheme, name)| name.eq_ignore_ascii_case(without_default_port(scheme, host)))
        };
        self.origins.iter().find(matches_host).map(String::as_str)
    }

    /// The client's role, from its cookies or headers.
    pub fn guest(&self, headers: &HeaderMap) -> Role {
        let shows = |name: &str, key: &str| {
            credential(headers, name).is_some_and(|found| constant_time_eq(found.as_bytes(), key.as_bytes()))
        };
        if shows(TEACHER, &self.teacher) {
            Role::Teacher
        } else if credential(headers, JOIN).is_some_and(|typed| self.is_code(typed)) {
            Role::Joined
        } else {
            Role::Stranger
        }
    }

    /// Whether this is the teacher's key.
    pub(crate) fn is_teacher(&self, key: &str) -> bool {
        constant_time_eq(key.as_bytes(), self.teacher.as_bytes())
    }

    /// Whether this is the join code, ignoring case and spaces.
    pub(crate) fn is_code(&self, typed: &str) -> bool {
        let typed: String = typed.chars().filter(|letter| !letter.is_whitespace()).collect();
        constant_time_eq(typed.to_ascii_uppercase().as_bytes(), self.code().as_bytes())
    }

    /// Stores the token of a run's owner.
    pub(crate) fn remember(&self, run: &str, token: &str) {
        let mut tokens = self.tokens.lock();
        if tokens.len() >= TOKENS_MAX {
            tokens.pop_front();
        }
        tokens.push_back((run.to_owned(), token.to_owned()));
    }

    /// Whether the client may change or delete a run.
    pub(crate) fn owns(&self, run: &str, headers: &HeaderMap) -> bool {
        let credential = credential(headers, TOKEN_HEADER.as_str());
        let has_token = |credential: &str| {
            let tokens = self.tokens.lock();
            let token = tokens.iter().rev().find(|(id, _)| id == run);
            token.is_some_and(|(_, token)| constant_time_eq(token.as_bytes(), credential.as_bytes()))
        };
        self.guest(headers) == Role::Teacher || credential.is_some_and(has_token)
    }
}

fn new_code() -> String {
    let bytes = [Uuid::new_v4().into_bytes(), Uuid::new_v4().into_bytes()].concat();
    // Use only the bytes of a v4 UUID that are fully random, and only values below 252 (9 * 28) to avoid bias.
    let random = bytes.iter().enumerate().filter(|(index, _)| ![6, 8].contains(&(index % 16)));
    let fair = random.map(|(_, byte)| *byte).filter(|byte| *byte < 252);
    fair.take(CODE_LENGTH).map(|byte| char::from(LETTERS[usize::from(byte % 28)])).collect()
}

/// Parses an origin: `lab.example:3000` means plain HTTP, and `https://lab.example` a TLS proxy.
///
/// # Errors
/// A message, if the text is neither.
pub fn origin(written: &str) -> Result<String, String> {
    let scheme = if written.contains("://") { "" } else { "http://" };
    http_origin(&format!("{scheme}{written}")).ok_or_else(|| {
        "it must be a name with its port, such as lab.example:3000 or https://lab.example".into()
    })
}

/// The origin of an HTTP address that has no login, path or query, as browsers send it. It needs no escaping in HTML.
pub(crate) fn http_origin(address: &str) -> Option<String> {
    let url = Url::parse(address).ok().filter(|url| matches!(url.scheme(), "http" | "https"))?;
    let origin = url.origin().ascii_serialization();
    let is_plain = origin.chars().all(|letter| letter.is_ascii_alphanumeric() || "-._:/[]".contains(letter));
    (is_plain && url.as_str() == format!("{origin}/")).then_some(origin)
}

/// Removes the scheme's default port from a host name.
fn without_default_port<'a>(scheme: &str, name: &'a str) -> &'a str {
    name.strip_suffix(if scheme == "https" { ":443" } else { ":80" }).unwrap_or(name)
}

/// Returns a header's value, or else that of the cookie with the same name.
fn credential<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok()).or_else(|| cookie(headers, name))
}

/// Compares in constant time.
pub(crate) fn constant_time_eq(left: &[u8], right: &[u8]) -> bool {
    left.len() == right.len() && left.iter().zip(right).fold(0, |differs, (a, b)| differs | (a ^ b)) == 0
}

#[cfg(test)]
mod tests {
    use axum::http::HeaderValue;

    use super::*;

    fn with(name: &'static str, value: &str) -> HeaderMap {
        let mut headers = HeaderMap::new();
        headers.insert(name, HeaderValue::from_str(value).expect("a header"));
        headers
    }

    #[test]
    fn join_codes_are_readable_and_random() {
        let (one, other) = (Share::new(Vec::new()), Share::new(Vec::new()));
        assert_eq!(one.code().len(), CODE_LENGTH);
        assert!(one.code().bytes().all(|letter| LETTERS.contains(&letter)), "{}", one.code());
        assert_ne!((one.code(), one.teacher_path()), (other.code(), other.teacher_path()));
    }

    #[test]
    fn role_comes_from_cookie_or_header() {
        let share = Share::new(Vec::new());
        assert_eq!(share.guest(&HeaderMap::new()), Role::Stranger);
        assert_eq!(share.guest(&with(JOIN, share.code())), Role::Joined);
        let cookies = format!("a=b; {TEACHER}={}", share.teacher);
        assert_eq!(share.guest(&with("cookie", &cookies)), Role::Teacher);
        assert_eq!(share.guest(&with(TEACHER, "guess")), Role::Stranger);
    }

    #[test]
    fn origins_are_parsed_with_or_without_tls() {
        assert_eq!(origin("Lab.example:3000").as_deref(), Ok("http://lab.example:3000"));
        for written in ["https://lab.example", "https://lab.example/", "https://lab.example:443"] {
            assert_eq!(origin(written).as_deref(), Ok("https://lab.example"));
        }
        for wrong in [
            "",
            "https://",
            "ftp://lab.example",
            "lab.example/path",
            "me@lab.example",
            "lab example",
            "a\"b",
            "a:port",
        ] {
            assert!(origin(wrong).is_err(), "{wrong:?}");
        }
    }

    #[test]
    fn token_holder_and_teacher_own_a_run() {
        let share = Share::new(Vec::new());
        share.remember("run-1", "secret");
        assert!(share.owns("run-1", &with("interleave-run-token", "secret")));
        assert!(!share.owns("run-2", &with("interleave-run-token", "secret")));
        assert!(!share.owns("run-1", &with(JOIN, share.code())));
        assert!(share.owns("run-1", &with(TEACHER, &share.teacher)));
    }
}
