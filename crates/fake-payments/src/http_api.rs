//! Handles the payment provider's HTTP requests.

use std::collections::HashMap;
use std::io;
use std::time::Duration;

use http_body_util::{BodyExt, Full, Limited};
use hyper::body::{Bytes, Incoming};
use hyper::header::CONTENT_TYPE;
use hyper::{HeaderMap, Method, Request, Response, StatusCode};
use parking_lot::Mutex;
use serde_json::{Value, json};

use crate::account::{Account, ChargeRequest, Reply, refusal};

/// The header that names the account.
pub const ACCOUNT: &str = "account";
/// The header that makes a request safe to repeat.
pub const KEY: &str = "idempotency-key";
/// The header with the caller's time in microseconds, which serves as the provider's clock.
pub const AT_US: &str = "lab-at-us";
/// The header that delays the response by this many real microseconds.
pub const LATE_US: &str = "lab-late-us";
/// The header that drops the response: the connection is closed after the charge.
pub const LOSE_ANSWER: &str = "lab-lose-answer";
/// The header that says for how many microseconds of the provider's clock this request executes.
pub const TAKES_US: &str = "lab-takes-us";
/// The header that asks for this error status instead of a charge.
pub const FAIL_WITH: &str = "lab-fail-with";
/// The response header that marks a stored response to an earlier request with the same key.
pub const REPLAYED: &str = "idempotent-replayed";

/// The most accounts that are open at the same time.
const ACCOUNTS_MAX: usize = 256;
/// The largest request body, in bytes.
const BODY_MAX: usize = 8 * 1024;
/// The longest delay that a request can ask for.
const LATE_MAX: Duration = Duration::from_secs(60);
/// The longest path, name or key.
const NAME_MAX: usize = 200;

/// The provider's state: its accounts.
#[derive(Debug, Default)]
pub(crate) struct Api {
    accounts: Mutex<HashMap<String, Account>>,
}

impl Api {
    /// Handles one request.
    ///
    /// # Errors
    /// If the request asks for a lost response. The connection is then closed without one.
    pub(crate) async fn handle(&self, request: Request<Incoming>) -> io::Result<Response<Full<Bytes>>> {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_MAX).collect().await;
        let answer = match body {
            Ok(body) => self.answer(&head.method, head.uri.path(), &head.headers, &body.to_bytes()),
            Err(_) => refusal(413, "the body is too large or broke off"),
        };
        if let Some(late_us) = number(&head.headers, LATE_US) {
            tokio::time::sleep(Duration::from_micros(late_us).min(LATE_MAX)).await;
        }
        if head.headers.contains_key(LOSE_ANSWER) {
            return Err(io::Error::other("the answer is lost, as asked"));
        }
        Ok(response(&answer))
    }

    fn answer(&self, method: &Method, path: &str, headers: &HeaderMap, body: &[u8]) -> Reply {
        let Some(account) = text(headers, ACCOUNT) else { return refusal(401, "no account was named") };
        // Ignoring a bad key would silently drop the caller's protection.
        if headers.contains_key(KEY) && text(headers, KEY).is_none() {
            return refusal(400, "the idempotency key is empty or too long");
        }
        if let Some(status) = number(headers, FAIL_WITH).and_then(|status| u16::try_from(status).ok()) {
            return refusal(status, "try again later");
        }
        let body: Value = serde_json::from_slice(body).unwrap_or_default();
        let mut accounts = self.accounts.lock();
        match (method, path) {
            (&Method::PUT, "/account") => open(&mut accounts, account, &body),
            (&Method::DELETE, "/account") => {
                accounts.remove(account);
                Reply { status: 200, body: json!({}), replayed: false }
            }
            _ => match accounts.get_mut(account) {
                Some(account) => serve(account, method, path, headers, &body),
                None => refusal(401, "there is no such account"),
            },
        }
    }
}

fn open(accounts: &mut HashMap<String, Account>, name: &str, body: &Value) -> Reply {
    if accounts.len() >= ACCOUNTS_MAX {
        return refusal(503, "too many accounts are open");
    }
    accounts.insert(name.to_owned(), Account::new(body["keys_kept_us"].as_u64()));
    Reply { status: 201, body: json!({}), replayed: false }
}

fn serve(account: &mut Account, method: &Method, path: &str, headers: &HeaderMap, body: &Value) -> Reply {
    let order = |payment: &str, sets| {
        let request = body["request"].as_str().filter(|name| is_name(name))?;
        let amount = body["amount"].as_i64()?;
        Some(ChargeRequest { payment: payment.to_owned(), request: request.to_owned(), amount, sets })
    };
    let order = match (method, path.strip_prefix("/charges/")) {
        (&Method::GET, None) if path == "/charges" => {
            return Reply { status: 200, body: account.ledger(), replayed: false };
        }
        (&Method::POST, None) if path == "/charges" => {
            body["payment"].as_str().filter(|name| is_name(name)).and_then(|payment| order(payment, false))
        }
        (&Method::PUT, Some(payment)) if is_name(payment) => order(payment, true),
        _ => return refusal(404, "there is no such thing here"),
    };
    match order {
        Some(order) => {
            let [at_us, takes_us] = [AT_US, TAKES_US].map(|name| number(headers, name).unwrap_or_default());
            account.charge(order, text(headers, KEY), at_us, takes_us)
        }
        None => refusal(400, "a charge has payment, request and amount"),
    }
}

fn is_name(text: &str) -> bool {
    !text.is_empty() && text.len() <= NAME_MAX
}

fn text<'a>(headers: &'a HeaderMap, name: &str) -> Option<&'a str> {
    headers.get(name)?.to_str().ok().filter(|text| is_name(text))
}

fn number(headers: &HeaderMap, name: &str) -> Option<u64> {
    text(headers, name)?.parse().ok()
}

fn response(answer: &Reply) -> Response<Full<Bytes>> {
    let mut response = Response::new(Full::new(Bytes::from(answer.body.to_string())));
    *response.status_mut() = StatusCode::from_u16(answer.status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, hyper::header::HeaderValue::from_static("application/json"));
    if answer.replayed {
        headers.insert(REPLAYED, hyper::header::HeaderValue::from_static("true"));
    }
    response
}
