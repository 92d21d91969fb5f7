//! Builds the schema of a spec in a request, where fields are optional and some have a short form.

use std::collections::BTreeSet;

use lab_runner::content::catalog::Missing;
use model::spec::{DURATION_MS_MAX, INJECTED_FAULTS_MAX, OPERATIONS_MAX};
use serde_json::{Map, Value, json};

/// The fields of a spec's `engine` object.
const ENGINE_FIELDS: [&str; 3] = ["store", "broker", "locks"];
/// The pattern of a fault's location as a string, with an optional duration.
const LOCATION_PATTERN: &str = "^[^/]+/[^#]+#[0-9]+(@[0-9]+)?$";

/// Derives the request schema from the response schemas. Every field is optional, and unknown fields are forbidden.
pub(super) fn spec(schemas: &Map<String, Value>) -> Option<Value> {
    let mut draft = with_optional_fields(schemas.get("Spec")?, "A spec. Omitted fields take their defaults.");
    let catalog = lab_runner::content::catalog::catalog(Missing::default());
    let fields = &mut draft["properties"];
    fields["engine"] =
        with_optional_fields(schemas.get("Engines")?, "The database, broker and lock service.");
    for port in ENGINE_FIELDS {
        let engines = catalog.engines.iter().filter(|card| card.port == port);
        fields["engine"]["properties"][port]["enum"] = names(engines.map(|card| &card.name));
    }
    fields["lab"]["enum"] = names(catalog.labs.iter().map(|card| &card.name));
    fields["scenario"]["enum"] = names(catalog.scenarios.iter().map(|card| &card.name));
    // Each strategy belongs to one scenario, which the catalog names.
    fields["strategy"]["enum"] = names(catalog.strategies.iter().map(|card| &card.name));
    fields["retry"] = with_optional_fields(
        schemas.get("Retry")?,
        "How failed attempts are retried; the catalog lists the policies.",
    );
    let number = fields["workload"]["additionalProperties"].take();
    fields["workload"]["additionalProperties"] =
        json!({ "anyOf": [number, { "type": "string", "description": "A value that the catalog names." }] });
    fields["hardships"] = json!({
        "type": "array",
        "description": "The injected faults.",
        "items": fault(schemas)?,
        "maxItems": INJECTED_FAULTS_MAX,
    });
    fields["faults"] = fields["hardships"].clone();
    fields["faults"]["description"] = "Another name for `hardships`.".into();
    Some(draft)
}

/// Returns the names sorted and without duplicates.
fn names<'a>(names: impl Iterator<Item = &'a String>) -> Value {
    names.collect::<BTreeSet<_>>().into_iter().cloned().collect()
}

fn fault(schemas: &Map<String, Value>) -> Option<Value> {
    let mut fault = with_optional_fields(schemas.get("Hardship")?, "One injected fault.");
    let mut as_object = with_optional_fields(schemas.get("Selector")?, "The fault's location as an object.");
    as_object["required"] = json!(["actor", "step"]);
    as_object["properties"]["nth"] = json!({
        "type": "integer", "minimum": 1, "maximum": OPERATIONS_MAX, "default": 1,
        "description": "Which occurrence of this actor's step, or of this entity's event, counting from 1.",
    });
    let as_string = json!({
        "type": "string", "pattern": LOCATION_PATTERN, "examples": ["buyer-1/write#2", "order-7/event#2", "buyer-1/write#1@3000"],
        "description": "The fault's location as a string. An optional @ suffix gives the duration in \
                        milliseconds, instead of for_ms.",
    });
    fault["required"] = json!(["at"]);
    fault["properties"]["at"] = json!({ "oneOf": [as_string, as_object] });
    fault["properties"]["for_ms"] = json!({
        "type": "integer", "minimum": 1, "maximum": DURATION_MS_MAX,
        "description": "The duration in milliseconds of run time; only for crash, pause and late-message.",
    });
    Some(fault)
}

/// Returns a copy of an object's schema with all fields optional and unknown fields forbidden.
fn with_optional_fields(schema: &Value, description: &str) -> Value {
    let mut schema = schema.clone();
    if let Some(fields) = schema.as_object_mut() {
        fields.remove("required");
        fields.insert("additionalProperties".into(), false.into());
        fields.insert("description".into(), description.into());
    }
    schema
}
