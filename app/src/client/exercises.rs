//! Calls the routes under `/api/v1/exercises`.

use check_report::Played;
use check_report::exercise::{About, Grade, QueuePlace};
use serde::Serialize;

use super::transport::{Failure, Method, call, json};

const EXERCISES: &str = "/api/v1/exercises";

pub async fn about(name: &str) -> Result<About, Failure> {
    call(Method::Get, &format!("{EXERCISES}/{name}"), None).await?.parse()
}

pub async fn play(name: &str, choices: &[usize]) -> Result<Played, Failure> {
    #[derive(Serialize)]
    struct Body<'a> {
        choices: &'a [usize],
    }
    call(Method::Post, &format!("{EXERCISES}/{name}/play"), json(&Body { choices })).await?.parse()
}

pub(crate) async fn queue_place(name: &str) -> Result<QueuePlace, Failure> {
    call(Method::Get, &format!("{EXERCISES}/{name}/queue"), None).await?.parse()
}

pub async fn attempt(name: &str, sql: &str) -> Result<Grade, Failure> {
    #[derive(Serialize)]
    struct Body<'a> {
        sql: &'a str,
    }
    call(Method::Post, &format!("{EXERCISES}/{name}/attempts"), json(&Body { sql })).await?.parse()
}
