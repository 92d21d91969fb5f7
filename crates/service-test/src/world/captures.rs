//! The cookies and captured variables that a client carries from one request to the next.
//!
//! A capture reads its value from the response, the database or the last call to `{{outside}}`.

use serde_json::Value as Json;
use sql_check::Failure;
use text::clip_to;

use super::Testbed;
use crate::file::template::{Variables, fill_sql};
use crate::file::{Capture, Request, Source, failure_at};
use crate::report::secrets::Secrets;
use crate::step::ids::DatabaseId;
use crate::transport::http::{Jar, Response, json_of};

/// The longest list of header, cookie or field names in an error message.
const NAMES_CHARACTERS_MAX: usize = 300;

#[derive(Clone, Default)]
pub(crate) struct Client {
    pub variables: Variables,
    pub cookies: Jar,
}

impl Client {
    /// Stores a request's captures as variables, and masks those that look secret. The inner error names a
    /// capture that found no value.
    pub(crate) async fn capture(
        &mut self,
        request: &Request,
        response: &Response,
        testbed: &mut Testbed,
        secrets: &mut Secrets,
    ) -> Result<Result<(), Failure>, Failure> {
        for capture in &request.captures {
            let found = self.find(capture, request, response, testbed).await?;
            let value = found
                .and_then(|value| capture.extract(value).ok_or_else(|| "its pattern does not match".into()));
            match value {
                Ok(value) => {
                    secrets.add_capture(&capture.name, &value);
                    self.variables.insert(capture.name.clone(), value);
                }
                Err(lack) => {
                    let cause = format!("the capture {} finds nothing: {lack}", capture.name);
                    return Ok(Err(failure_at(capture.line, cause)));
                }
            }
        }
        Ok(Ok(()))
    }

    /// Reads a capture's value. The inner error says what is missing, without values that may be secret.
    async fn find(
        &self,
        capture: &Capture,
        request: &Request,
        response: &Response,
        testbed: &mut Testbed,
    ) -> Result<Result<Json, String>, Failure> {
        let lack = match &capture.source {
            Source::Sql(sql) => {
                let database =
                    testbed.file.services[request.service].launch.database.unwrap_or(DatabaseId::FIRST);
                let rows = testbed.database.query(database, &fill_sql(sql, &self.variables)).await?;
                let rows = rows.map_err(|error| {
                    let cause = format!("the capture {} failed: {}", capture.name, error.message);
                    failure_at(capture.line, cause)
                })?;
                let cell = rows.into_iter().next().and_then(|row| row.into_iter().next()?);
                return Ok(cell.map(typed).ok_or_else(|| "its query returns no row, or NULL".into()));
            }
            Source::Call(pointer) => {
                let calls = testbed.calls.borrow();
                let Some(body) = calls.last().map(|call| &call["body"]) else {
                    return Ok(Err("nothing has called {{outside}} yet".into()));
                };
                let value = body.pointer(pointer).filter(|value| !value.is_null()).cloned();
                return Ok(value.ok_or_else(|| format!("the last call has {}", lack_in_json(pointer, body))));
            }
            source if let Some(value) = response.capture(source) => return Ok(Ok(value)),
            Source::Pointer(pointer) => lack_in_json(pointer, &json_of(&response.body)),
            Source::Header(name) => {
                let names = list(response.headers.keys().map(|name| name.as_str()));
                format!("no header {name}; its headers are {names}")
            }
            Source::Cookie(name) => {
                let names = list(response.cookies().map(|(name, _)| name));
                format!("no cookie {name}; its cookies are {names}")
            }
        };
        Ok(Err(format!("the response {} to {} has {lack}", response.status, request.title())))
    }
}

/// Converts a SQL cell to JSON: a number if it is a 32-bit integer, and a string otherwise.
fn typed(cell: String) -> Json {
    let number = cell.parse::<i32>().ok().filter(|number| number.to_string() == cell);
    number.map_or(Json::String(cell), Json::from)
}

fn lack_in_json(pointer: &str, json: &Json) -> String {
    match json {
        Json::Object(fields) => {
            format!("no value at {pointer}; its keys are {}", list(fields.keys().map(String::as_str)))
        }
        Json::Array(items) => format!("no value at {pointer} in its list of {}", items.len()),
        _ => format!("no JSON object in which to find {pointer}"),
    }
}

fn list<'a>(names: impl Iterator<Item = &'a str>) -> String {
    let names: Vec<_> = names.collect();
    if names.is_empty() { "none".into() } else { clip_to(&names.join(", "), NAMES_CHARACTERS_MAX) }
}
