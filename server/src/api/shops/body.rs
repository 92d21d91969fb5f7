//! Reads the JSON bodies of the calls on shops, and names every wrong field with its allowed values.
//!
//! serde stops at the first error and does not name its field, so a body is first checked against its type's JSON Schema.

use std::sync::LazyLock;

use axum::extract::Request;
use model::shop::{Action, OrderRequest, Patch, SceneRequest, Settings};
use model::spec::{FieldError, FieldErrors};
use schemars::JsonSchema;
use schemars::generate::SchemaSettings;
use serde::de::DeserializeOwned;
use serde_json::{Map, Value};
use text::clip;

use crate::api::BODY_BYTES_MAX;
use crate::http::json_body;
use crate::http::problem::{ApiError, ShopProblem};
use crate::support::strict_json;

/// The most faults that one response lists.
const FAULTS_MAX: usize = 20;
/// The field that selects the variant of an action.
const TAG: &str = "kind";

pub(super) static SETTINGS: LazyLock<Value> = LazyLock::new(schema::<Settings>);
pub(super) static PATCH: LazyLock<Value> = LazyLock::new(schema::<Patch>);
pub(super) static ACTION: LazyLock<Value> = LazyLock::new(schema::<Action>);
pub(super) static ORDER: LazyLock<Value> = LazyLock::new(schema::<OrderRequest>);
pub(super) static SCENE: LazyLock<Value> = LazyLock::new(schema::<SceneRequest>);
pub(super) static COMPARISON: LazyLock<Value> = LazyLock::new(schema::<model::shop::comparison::Request>);

fn schema<T: JsonSchema>() -> Value {
    let settings = SchemaSettings::draft2020_12().with(|settings| settings.inline_subschemas = true);
    settings.into_generator().into_root_schema_for::<T>().into()
}

/// Reads a body that is declared as JSON. An empty body counts as `{}`.
pub(super) async fn read<T: DeserializeOwned>(request: Request, schema: &Value) -> Result<T, ApiError> {
    let declared = json_body::check_content_type(&request);
    let bytes = json_body::read(request.into_body(), BODY_BYTES_MAX).await?;
    if !bytes.trim_ascii().is_empty() {
        declared?;
    }
    parse(&bytes, schema)
}

/// Also reads a JSON object that is declared as something else, as `curl -d` and k6 send it by default.
pub(super) async fn read_any_type<T: DeserializeOwned>(
    request: Request,
    schema: &Value,
) -> Result<T, ApiError> {
    let declared = json_body::check_content_type(&request);
    let bytes = json_body::read(request.into_body(), BODY_BYTES_MAX).await?;
    if bytes.trim_ascii().first().is_some_and(|first| *first != b'{') {
        declared?;
    }
    parse(&bytes, schema)
}

fn parse<T: DeserializeOwned>(bytes: &[u8], schema: &Value) -> Result<T, ApiError> {
    let whole = |message: String| FieldErrors(vec![FieldError { field: String::new(), message }]);
    let checked = |text: &str| {
        let json: Value =
            serde_json::from_str(text).map_err(|error| whole(format!("The body is not JSON: {error}.")))?;
        let mut faults = Vec::new();
        check(&json, schema, "", &mut faults);
        faults.truncate(FAULTS_MAX);
        if !faults.is_empty() {
            return Err(FieldErrors(faults));
        }
        serde_json::from_value(json).map_err(|error| whole(format!("The body is wrong: {error}.")))
    };
    let read = match std::str::from_utf8(bytes) {
        Ok(text) if text.trim_ascii().is_empty() => checked("{}"),
        Ok(text) => strict_json::read(text, checked),
        Err(error) => Err(whole(format!("The body is not UTF-8: {error}."))),
    };
    Ok(read.map_err(ShopProblem::BadBody)?)
}

/// Checks a value against the forms of schema that schemars derives for these bodies.
fn check(value: &Value, schema: &Value, field: &str, faults: &mut Vec<FieldError>) {
    let is = |kind: &str| schema["type"] == kind || items(&schema["type"]).any(|listed| listed == kind);
    // An optional enum is "any of" the enum and null.
    if let Some(inner) = items(&schema["anyOf"]).next() {
        if !value.is_null() {
            check(value, inner, field, faults);
        }
        return;
    }
    let names: Vec<&str> = items(&schema["oneOf"]).filter_map(|variant| variant["const"].as_str()).collect();
    let (is_right, expected) = if value.is_null() && is("null") {
        return;
    } else if !names.is_empty() {
        (value.as_str().is_some_and(|name| names.contains(&name)), format!("one of {}", names.join(", ")))
    } else if is("integer") {
        let (min, max) =
            (schema["minimum"].as_u64().unwrap_or(0), schema["maximum"].as_u64().unwrap_or(u64::MAX));
        let is_in_range = value.as_u64().is_some_and(|number| (min..=max).contains(&number));
        (is_in_range, format!("a whole number from {min} to {max}"))
    } else if is("boolean") {
        (value.is_boolean(), "true or false".to_owned())
    } else if is("string") {
        (value.is_string(), "a string".to_owned())
    } else if is("array") {
        (value.is_array(), "a list".to_owned())
    } else if let Some(object) = value.as_object() {
        return check_object(object, schema, field, faults);
    } else {
        (false, "a JSON object".to_owned())
    };
    if !is_right {
        faults.push(wrong(field, Some(value), &expected));
    }
}

fn check_object(object: &Map<String, Value>, schema: &Value, field: &str, faults: &mut Vec<FieldError>) {
    let schema = match variant(object, schema) {
        Ok(schema) => schema,
        Err(fault) => return faults.push(fault),
    };
    let path = |name: &str| if field.is_empty() { clip(name) } else { format!("{field}.{}", clip(name)) };
    let known = &schema["properties"];
    for (name, value) in object {
        let field = path(name);
        if let Some(schema) = known.get(name) {
            check(value, schema, &field, faults);
        } else {
            let names: Vec<&str> =
                known.as_object().into_iter().flat_map(Map::keys).map(String::as_str).collect();
            let message = if names.is_empty() {
                format!("{field} is not a known field; this call takes none.")
            } else {
                format!("{field} is not a known field; the fields here are {}.", names.join(", "))
            };
            faults.push(FieldError { field, message });
        }
    }
    for name in
        items(&schema["required"]).filter_map(Value::as_str).filter(|name| !object.contains_key(*name))
    {
        let names: Vec<&str> =
            items(&known[name]["oneOf"]).filter_map(|name| name["const"].as_str()).collect();
        let expected = if names.is_empty() { "given".into() } else { format!("one of {}", names.join(", ")) };
        faults.push(wrong(&path(name), None, &expected));
    }
}

/// The schema of the variant that an object's tag selects; the schema itself if it has no variants.
fn variant<'a>(object: &Map<String, Value>, schema: &'a Value) -> Result<&'a Value, FieldError> {
    let Some(variants) = schema["oneOf"].as_array() else { return Ok(schema) };
    let tag = |variant: &'a Value| &variant["properties"][TAG]["const"];
    variants.iter().find(|variant| object.get(TAG) == Some(tag(variant))).ok_or_else(|| {
        let names: Vec<&str> = variants.iter().filter_map(|variant| tag(variant).as_str()).collect();
        wrong(TAG, object.get(TAG), &format!("one of {}", names.join(", ")))
    })
}

fn items(list: &Value) -> impl Iterator<Item = &Value> {
    list.as_array().into_iter().flatten()
}

fn wrong(field: &str, found: Option<&Value>, expected: &str) -> FieldError {
    let found = found.map_or_else(|| "missing".to_owned(), |value| clip(&value.to_string()));
    let subject = if field.is_empty() { "The body" } else { field };
    FieldError { field: field.to_owned(), message: format!("{subject} is {found}; it must be {expected}.") }
}
