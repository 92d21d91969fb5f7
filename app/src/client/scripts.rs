//! Calls the routes under `/api/v1/scripts`.

use check_report::{Played, Report};
use serde::{Deserialize, Serialize};

use super::transport::{Failure, Method, call, json};

const SCRIPTS: &str = "/api/v1/scripts";

#[derive(Clone, PartialEq, Deserialize)]
pub struct Problem {
    pub name: String,
    pub title: String,
    pub description: String,
    pub examples: Vec<Example>,
}

#[derive(Clone, PartialEq, Deserialize)]
pub struct Example {
    pub name: String,
    pub title: String,
    pub description: String,
    pub role: String,
    pub database: String,
    pub text: String,
}

#[derive(Deserialize)]
pub struct Database {
    pub name: String,
    /// Why it cannot be used.
    pub reason: Option<String>,
}

/// The part of a check's status that the page shows.
#[derive(Clone, Copy, Default, Deserialize)]
pub struct Progress {
    pub runs: u64,
    pub pending: u64,
}

#[derive(Serialize)]
struct Body<'a> {
    script: &'a str,
    database: &'a str,
    #[serde(skip_serializing_if = "std::option::Option::is_none")]
    id: Option<&'a str>,
    #[serde(skip_serializing_if = "std::option::Option::is_none")]
    choices: Option<&'a [usize]>,
}

pub async fn problems() -> Result<Vec<Problem>, Failure> {
    #[derive(Deserialize)]
    struct Gallery {
        problems: Vec<Problem>,
        twins: Vec<Problem>,
    }
    call(Method::Get, &format!("{SCRIPTS}/examples"), None)
        .await?
        .parse::<Gallery>()
        .map(|gallery| [gallery.problems, gallery.twins].concat())
}

pub async fn databases() -> Result<Vec<Database>, Failure> {
    #[derive(Deserialize)]
    struct List {
        databases: Vec<Database>,
    }
    call(Method::Get, &format!("{SCRIPTS}/databases"), None).await?.parse::<List>().map(|list| list.databases)
}

pub async fn check(script: &str, database: &str, id: &str) -> Result<Report, Failure> {
    let body = Body { script, database, id: Some(id), choices: None };
    call(Method::Post, &format!("{SCRIPTS}/check"), json(&body)).await?.parse()
}

pub async fn play(script: &str, database: &str, choices: &[usize]) -> Result<Played, Failure> {
    let body = Body { script, database, id: None, choices: Some(choices) };
    call(Method::Post, &format!("{SCRIPTS}/play"), json(&body)).await?.parse()
}

/// Reads a check's progress, and cancels the check if `cancels`.
pub async fn progress(id: &str, cancels: bool) -> Result<Progress, Failure> {
    let method = if cancels { Method::Delete } else { Method::Get };
    call(method, &format!("{SCRIPTS}/checks/{id}"), None).await?.parse()
}
