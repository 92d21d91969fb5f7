//! Reads the JSON bodies of the calls on scripts, and describes them for OpenAPI.

use axum::extract::Request;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value, json};
use sql_check::limits::SCRIPT_BYTES_MAX;
use sql_check::{Database, Script};
use text::clip;

use crate::http::json_body;
use crate::http::problem::{ApiError, ScriptProblem, ShopProblem};

/// Room for the largest script with JSON's escapes.
pub(in crate::api) const BYTES_MAX: usize = 4 * SCRIPT_BYTES_MAX;
/// The length of a check's id.
const ID_BYTES_MAX: usize = 64;

/// The script of a check, and the id that its caller chose.
pub(super) async fn check(request: Request) -> Result<(Script, Option<String>), ApiError> {
    let mut fields = Fields::read(request, &["script", "database", "id"]).await?;
    let expected = format!("1 to {ID_BYTES_MAX} letters, digits and hyphens");
    let id: Option<String> = fields.take("id", &expected)?;
    let is_id = |id: &str| {
        (1..=ID_BYTES_MAX).contains(&id.len())
            && id.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    if !id.as_deref().is_none_or(is_id) {
        return Err(wrong("id", format!("id must be {expected}.")));
    }
    Ok((fields.script()?, id))
}

/// The script to play, and the session of each step.
pub(super) async fn play(request: Request) -> Result<(Script, Vec<usize>), ApiError> {
    let mut fields = Fields::read(request, &["script", "database", "choices"]).await?;
    let choices = fields.choices()?;
    Ok((fields.script()?, choices))
}

pub(in crate::api) struct Fields(Map<String, Value>);

impl Fields {
    /// Reads an object that may have these fields.
    pub(in crate::api) async fn read(request: Request, known: &[&str]) -> Result<Self, ApiError> {
        let bytes = json_body::body(request, BYTES_MAX).await?;
        let json: Value = serde_json::from_slice(&bytes)
            .map_err(|error| wrong("", format!("The body is not JSON: {error}.")))?;
        let Value::Object(fields) = json else {
            return Err(wrong("", "The body must be a JSON object.".into()));
        };
        let unknown = fields.keys().find(|name| !known.contains(&name.as_str()));
        if let Some(name) = unknown.map(|name| clip(name)) {
            let message = match known {
                [first @ .., last] if !first.is_empty() => {
                    format!("{name} is not a field; the fields are {} and {last}.", first.join(", "))
                }
                _ => format!("{name} is not a field; the only field is {}.", known.concat()),
            };
            return Err(wrong(&name, message));
        }
        Ok(Self(fields))
    }

    fn take<T: DeserializeOwned>(&mut self, name: &str, expected: &str) -> Result<Option<T>, ApiError> {
        serde_json::from_value(self.0.remove(name).unwrap_or_default())
            .map_err(|_| wrong(name, format!("{name} must be {expected}.")))
    }

    pub(in crate::api) fn choices(&mut self) -> Result<Vec<usize>, ApiError> {
        Ok(self.take("choices", "a list of session numbers, counted from 0")?.unwrap_or_default())
    }

    /// A string that must be there. `content` says what it holds.
    pub(in crate::api) fn text(&mut self, name: &str, content: &str) -> Result<String, ApiError> {
        self.take(name, "a string")?.ok_or_else(|| wrong(name, format!("{name} is missing; send {content}.")))
    }

    fn script(mut self) -> Result<Script, ApiError> {
        let database: Option<Database> = self.take("database", "one of sqlite, postgres, mysql")?;
        let text = self.text("script", "the script's text")?;
        Ok(Script::parse(&text, database).map_err(ScriptProblem::BadScript)?)
    }
}

pub(super) fn wrong(field: &str, message: String) -> ApiError {
    ShopProblem::bad_field(field, message).into()
}

/// The JSON Schemas of the two bodies, by name.
pub fn schemas() -> [(String, Value); 2] {
    let body = |name: &str, schema: Value| {
        let script = json!({ "type": "string", "description": "A script, or a spec of isolationtester." });
        let database = json!({ "enum": Database::ALL, "description": "Overrides the script's @database." });
        json!({
            "type": "object",
            "required": ["script"],
            "additionalProperties": false,
            "properties": { "script": script, "database": database, name: schema },
        })
    };
    let id = json!({
        "type": "string",
        "pattern": format!("^[0-9A-Za-z-]{{1,{ID_BYTES_MAX}}}$"),
        "description": "A random id of the caller's choice, for progress and cancellation.",
    });
    let choices = json!({
        "type": "array",
        "items": { "type": "integer", "minimum": 0 },
        "description": "The session of each step, as an index into the response's sessions.",
    });
    [("ScriptCheck".into(), body("id", id)), ("ScriptPlay".into(), body("choices", choices))]
}
