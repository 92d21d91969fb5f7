//! Fetches the runs of an incident's cases.

use lab::shop::incidents::{Attempt, CaseFile, Choice, Incident};

use super::transport::{Failure, Method, call};
use crate::platform::static_site::StaticSite;

pub async fn open(incident: &Incident, index: usize) -> Result<CaseFile, Failure> {
    call(Method::Get, &incident.case_path(index), None).await?.parse()
}

/// Has a fix graded. A POST also counts for a guest of a class, but a static site has only files.
pub async fn deploy(incident: &Incident, index: usize, choice: &Choice) -> Result<Attempt, Failure> {
    let method = if StaticSite::current().is_some() { Method::Get } else { Method::Post };
    call(method, &incident.attempt_path(index, choice), None).await?.parse()
}
