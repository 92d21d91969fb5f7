//! Calls the payment provider over HTTP, with one account for each run.
//!
//! Each call has its own connection and task. Dropping a call breaks its connection, as a crash does; what the
//! provider has done by then stays done.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use hyper::header::{CONTENT_TYPE, HOST};
use hyper_util::rt::TokioIo;
use model::journal::event::{Fields, Record, Request, RowRef, Text, Value};
use tokio::net::TcpStream;
use tokio::task::JoinHandle;

use crate::backends::store::BackendError;

/// The provider's description in the journal.
pub const NAME: &str = "payment provider of ours, over HTTP on loopback; lost and late answers are simulated";
/// The path of the provider's charges.
pub(crate) const CHARGES_PATH: &str = "/charges";
/// The largest response that is read: the ledger of the largest run fits.
const RESPONSE_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The timeout of a request that no fault delays.
const TIMEOUT: Duration = Duration::from_secs(10);

/// One run's account at the provider. Clones refer to the same account.
#[derive(Debug, Clone)]
pub struct Account {
    address: SocketAddr,
    name: String,
}

/// The time of one call, and the faults that are injected into it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct CallConditions {
    /// The run time, which is the provider's time.
    pub at_us: u64,
    /// Whether the response is lost.
    pub is_lost: bool,
    /// The response's delay, in real microseconds.
    pub late_us: u64,
}

/// How the provider executes one call.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Execution {
    /// How long it takes, in microseconds of run time. Meanwhile the provider answers 409 to the same key.
    pub takes_us: u64,
    /// The status with which it fails without charging.
    pub fails_with: Option<u16>,
}

/// The provider's response.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ProviderResponse {
    /// The HTTP status.
    pub status: u16,
    /// Whether this is the stored response to an earlier request with the same key.
    pub replayed: bool,
    /// The fields of the body.
    pub body: Fields,
}

/// A call in flight. Dropping it breaks its connection.
#[derive(Debug)]
pub struct Call {
    task: JoinHandle<Result<(ProviderResponse, Bytes), NoAnswer>>,
}

/// The error of a call whose connection ended without a response.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct NoAnswer(String);

impl Account {
    /// Opens a run's account at the provider that listens at `address`. Idempotency keys are retained for this much run
    /// time, or forever.
    ///
    /// # Errors
    /// When the provider does not answer.
    pub async fn open(
        address: SocketAddr,
        name: &str,
        keys_kept_us: Option<u64>,
    ) -> Result<Self, BackendError> {
        let account = Self { address, name: name.to_owned() };
        let kept = keys_kept_us.and_then(|kept_us| i64::try_from(kept_us).ok());
        let body = Fields::from_iter([("keys_kept_us".into(), kept.map_or(Value::Null, Value::Integer))]);
        account.ask("PUT", "/account", body).await?;
        Ok(account)
    }

    /// Sends a request in the background. The provider serves it whenever it gets to it.
    pub fn call(&self, request: &Request, circumstances: CallConditions) -> Call {
        self.call_with(request, circumstances, Execution::default())
    }

    /// Like [`Account::call`], for a call that is slow or fails.
    pub(crate) fn call_with(
        &self,
        request: &Request,
        circumstances: CallConditions,
        execution: Execution,
    ) -> Call {
        Call { task: tokio::spawn(exchange(self.clone(), request.clone(), circumstances, execution)) }
    }

    /// Returns the ledger, oldest charge first, with the request that fetched it.
    ///
    /// # Errors
    /// When the provider does not answer.
    pub async fn ledger(&self) -> Result<(Request, Vec<Record>), BackendError> {
        let (request, bytes) = self.ask("GET", CHARGES_PATH, Fields::new()).await?;
        let ledger: BTreeMap<String, Vec<Fields>> = serde_json::from_slice(&bytes).map_err(|error| {
            BackendError::Broken(format!("the provider's ledger cannot be read: {error}"))
        })?;
        let record = |mut fields: Fields| {
            let key = match fields.remove("id") {
                Some(Value::Text(id)) => id,
                _ => Text::default(),
            };
            Record { row: RowRef { table: model::spec::names::CHARGES.into(), key }, fields }
        };
        Ok((request, ledger.into_values().flatten().map(record).collect()))
    }

    /// Closes the account, and deletes its ledger.
    ///
    /// # Errors
    /// When the provider does not answer.
    pub async fn close(&self) -> Result<(), BackendError> {
        self.ask("DELETE", "/account", Fields::new()).await.map(drop)
    }

    async fn ask(&self, method: &str, path: &str, body: Fields) -> Result<(Request, Bytes), BackendError> {
        let request = Request { method: method.into(), path: path.into(), key: None, body };
        let exchanged =
            exchange(self.clone(), request.clone(), CallConditions::default(), Execution::default());
        match tokio::time::timeout(TIMEOUT, exchanged).await {
            Ok(Ok((answer, bytes))) if answer.status < 400 => Ok((request, bytes)),
            Ok(Ok((answer, _))) => {
                Err(BackendError::Broken(format!("the provider answered {} to {request}", answer.status)))
            }
            Ok(Err(NoAnswer(reason))) => Err(BackendError::Lost(format!("payment provider: {reason}"))),
            Err(_) => Err(BackendError::Lost(format!(
                "the payment provider did not answer {request} within {} s",
                TIMEOUT.as_secs()
            ))),
        }
    }
}

impl Call {
    /// Waits for the response.
    ///
    /// # Errors
    /// When the connection ends without a response, or none comes in time.
    pub async fn answer(&mut self, at_most: Duration) -> Result<ProviderResponse, NoAnswer> {
        self.answer_within(at_most).await.unwrap_or_else(|| Err(NoAnswer("no answer came in time".into())))
    }

    /// Like [`Call::answer`], but returns `None` if the call is still in flight; it can then be awaited again.
    pub(crate) async fn answer_within(
        &mut self,
        at_most: Duration,
    ) -> Option<Result<ProviderResponse, NoAnswer>> {
        Some(match tokio::time::timeout(at_most, &mut self.task).await.ok()? {
            Ok(exchanged) => exchanged.map(|(answered, _)| answered),
            Err(error) => Err(NoAnswer(error.to_string())),
        })
    }
}

impl Drop for Call {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// Sends one request on a new connection, and reads its response.
async fn exchange(
    account: Account,
    request: Request,
    circumstances: CallConditions,
    execution: Execution,
) -> Result<(ProviderResponse, Bytes), NoAnswer> {
    let lost = |_| NoAnswer("the connection was closed".into());
    let stream = TcpStream::connect(account.address).await.map_err(lost_io)?;
    let (mut sender, connection) = http1::handshake(TokioIo::new(stream)).await.map_err(lost)?;
    let message = message(&account, &request, circumstances, execution)?;
    let answered = async {
        let response = sender.send_request(message).await.map_err(lost)?;
        let status = response.status().as_u16();
        let replayed = response.headers().contains_key(fake_payments::REPLAYED);
        let body = Limited::new(response.into_body(), RESPONSE_BYTES_MAX).collect().await;
        let bytes = body.map_err(|_| NoAnswer("the answer broke off".into()))?.to_bytes();
        let body = serde_json::from_slice(&bytes).unwrap_or_default();
        Ok((ProviderResponse { status, replayed, body }, bytes))
    };
    // The connection is polled together with the request, so that no second task can outlive this one.
    tokio::pin!(answered, connection);
    tokio::select! {
        answer = &mut answered => answer,
        _ = &mut connection => answered.await,
    }
}

fn message(
    account: &Account,
    request: &Request,
    circumstances: CallConditions,
    execution: Execution,
) -> Result<hyper::Request<Full<Bytes>>, NoAnswer> {
    let mut message = hyper::Request::builder()
        .method(request.method.as_str())
        .uri(request.path.as_str())
        .header(HOST, account.address.to_string())
        .header(CONTENT_TYPE, "application/json")
        .header(fake_payments::ACCOUNT, &account.name)
        .header(fake_payments::AT_US, circumstances.at_us);
    if let Some(key) = &request.key {
        message = message.header(fake_payments::KEY, key.as_str());
    }
    if circumstances.late_us > 0 {
        message = message.header(fake_payments::LATE_US, circumstances.late_us);
    }
    if execution.takes_us > 0 {
        message = message.header(fake_payments::TAKES_US, execution.takes_us);
    }
    if let Some(status) = execution.fails_with {
        message = message.header(fake_payments::FAIL_WITH, status);
    }
    if circumstances.is_lost {
        message = message.header(fake_payments::LOSE_ANSWER, "1");
    }
    let body = serde_json::to_vec(&request.body).unwrap_or_default();
    message.body(Full::new(Bytes::from(body))).map_err(|error| NoAnswer(error.to_string()))
}

fn lost_io(error: std::io::Error) -> NoAnswer {
    NoAnswer(format!("the provider was not reached: {error}"))
}

/// The value of the `effect` parameter that makes a charge a call to the provider.
const PROVIDER_CALL: u64 = 1;

/// Whether a run of this spec calls the provider.
pub(crate) fn is_used_by(spec: &model::spec::Spec) -> bool {
    spec.setting(model::spec::settings::EFFECT) == PROVIDER_CALL
}
