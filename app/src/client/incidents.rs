//! Fetches the runs of an incident's cases.

use model::shop::incidents::{Attempt, CaseFile, Choice, Incident, QueryRequest, QueryResult, Seed};

use super::transport::{Failure, Method, call, json};
use crate::platform::static_site::StaticSite;

pub async fn open(incident: &Incident, index: usize, seed: Option<Seed>) -> Result<CaseFile, Failure> {
    call(Method::Get, &Seed::add_to(seed, &incident.case_path(index)), None).await?.parse()
}

/// Has a fix graded. A POST also counts for a guest of a class, but a static site has only files.
pub async fn deploy(
    incident: &Incident,
    index: usize,
    seed: Option<Seed>,
    choice: &Choice,
) -> Result<Attempt, Failure> {
    let method = if StaticSite::current().is_some() { Method::Get } else { Method::Post };
    call(method, &Seed::add_to(seed, &incident.attempt_path(index, choice)), None).await?.parse()
}

/// The reason for which a query is sent.
#[derive(Clone, Copy)]
pub enum Purpose {
    Explore,
    /// The query is also graded.
    Answer,
}

pub async fn query(
    incident: &Incident,
    index: usize,
    seed: Option<Seed>,
    purpose: Purpose,
    sql: String,
) -> Result<QueryResult, Failure> {
    let route = match purpose {
        Purpose::Explore => "query",
        Purpose::Answer => "scope",
    };
    let path = Seed::add_to(seed, &format!("{}/{route}", incident.case_path(index)));
    let request = QueryRequest { sql };
    call(Method::Post, &path, json(&request)).await?.parse()
}
