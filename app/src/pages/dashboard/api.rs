//! Calls the routes under `/api/v1/systems`.

use lab::system::{Action, Evidence, OrderPlaced, OrderRequest, Patch, Rows, Settings, Status};
use lab::wire::Problem;
use serde::Serialize;
use serde::de::DeserializeOwned;

use super::transport::{Response, send};
use crate::words::dashboard as words;

const SYSTEMS: &str = "/api/v1/systems";
/// In place of an id: the teacher's newest system on a shared server.
pub const TEACHER: &str = "teacher";

/// Why a call failed.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Failure {
    /// The HTTP status; 0 if there was no response.
    pub status: u16,
    /// The sentence for the user.
    pub detail: String,
}

impl Failure {
    /// Whether the server says that there is no such thing.
    pub fn is_missing(&self) -> bool {
        self.status == 404
    }

    /// Whether the same call may succeed later.
    pub fn is_temporary(&self) -> bool {
        matches!(self.status, 0 | 429 | 500..)
    }
}

/// The path of a system, or of something below it.
pub fn path(id: &str, rest: &str) -> String {
    format!("{SYSTEMS}/{id}{rest}")
}

pub async fn create(settings: &Settings) -> Result<Status, Failure> {
    parse(&call("POST", SYSTEMS, json(settings)).await?)
}

/// A system's status, and whether this browser may control it.
pub async fn find(id: &str) -> Result<(Status, bool), Failure> {
    let response = call("GET", &path(id, ""), None).await?;
    Ok((parse(&response)?, response.is_owner))
}

pub async fn patch(id: &str, patch: &Patch) -> Result<Status, Failure> {
    parse(&call("PATCH", &path(id, ""), json(patch)).await?)
}

pub async fn act(id: &str, action: &Action) -> Result<Status, Failure> {
    parse(&call("POST", &path(id, "/actions"), json(action)).await?)
}

pub async fn order(id: &str, order: &OrderRequest) -> Result<OrderPlaced, Failure> {
    parse(&call("POST", &path(id, "/orders"), json(order)).await?)
}

pub async fn rows(id: &str, table: &str, limit: usize) -> Result<Rows, Failure> {
    parse(&call("GET", &path(id, &format!("/tables/{table}?limit={limit}")), None).await?)
}

pub async fn evidence(id: &str, anomaly: u64) -> Result<Evidence, Failure> {
    parse(&call("GET", &path(id, &format!("/anomalies/{anomaly}")), None).await?)
}

pub async fn stop(id: &str) -> Result<(), Failure> {
    call("DELETE", &path(id, ""), None).await.map(drop)
}

async fn call(method: &str, path: &str, body: Option<String>) -> Result<Response, Failure> {
    let unreachable = || Failure { status: 0, detail: words::UNREACHABLE.to_owned() };
    let response = send(method, path, body).await.ok_or_else(unreachable)?;
    let status = response.status;
    if (200..300).contains(&status) {
        return Ok(response);
    }
    let problem = serde_json::from_str::<Problem>(&response.body);
    Err(Failure { status, detail: problem.map_or_else(|_| words::status(status), |problem| problem.detail) })
}

fn parse<T: DeserializeOwned>(response: &Response) -> Result<T, Failure> {
    serde_json::from_str(&response.body)
        .map_err(|_| Failure { status: response.status, detail: words::OTHER_VERSION.to_owned() })
}

fn json(body: &impl Serialize) -> Option<String> {
    serde_json::to_string(body).ok()
}
