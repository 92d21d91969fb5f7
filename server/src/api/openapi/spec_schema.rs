//! Builds the schema of a spec in a request, where fields are optional and some have a short form.

use std::collections::BTreeSet;

use engine::catalog::Missing;
use lab::spec::{HARDSHIPS_MAX, LASTS_MS_MAX, OPERATIONS_MAX};
use serde_json::{Map, Value, json};

/// The ports of a spec's engines.
const PORTS: [&str; 3] = ["store", "broker", "locks"];
/// How a place is written as one word, and how long what strikes there lasts.
const PLACE: &str = "^[^/]+/[^#]+#[0-9]+(@[0-9]+)?$";

/// The schema, made from those of what the server answers: every field may be left out, and none may be added.
pub(super) fn spec(schemas: &Map<String, Value>) -> Option<Value> {
    let mut draft = of_free_fields(schemas.get("Spec")?, "A spec. Omitted fields take their defaults.");
    let catalog = engine::catalog::catalog(Missing::default());
    let fields = &mut draft["properties"];
    fields["engine"] = of_free_fields(schemas.get("Engines")?, "The database, broker and lock service.");
    for port in PORTS {
        let engines = catalog.engines.iter().filter(|card| card.port == port);
        fields["engine"]["properties"][port]["enum"] = names(engines.map(|card| &card.name));
    }
    fields["lab"]["enum"] = names(catalog.labs.iter().map(|card| &card.name));
    fields["scenario"]["enum"] = names(catalog.scenarios.iter().map(|card| &card.name));
    // Each plays in one scenario; the catalog says in which.
    fields["strategy"]["enum"] = names(catalog.strategies.iter().map(|card| &card.name));
    fields["retry"] = of_free_fields(
        schemas.get("Retry")?,
        "How failed attempts are retried; the catalog lists the policies.",
    );
    let number = fields["workload"]["additionalProperties"].take();
    fields["workload"]["additionalProperties"] =
        json!({ "anyOf": [number, { "type": "string", "description": "A value that the catalog names." }] });
    fields["hardships"] = json!({
        "type": "array",
        "description": "The injected faults.",
        "items": hardship(schemas)?,
        "maxItems": HARDSHIPS_MAX,
    });
    fields["faults"] = fields["hardships"].clone();
    fields["faults"]["description"] = "Another name for `hardships`.".into();
    Some(draft)
}

/// Names, each once.
fn names<'a>(names: impl Iterator<Item = &'a String>) -> Value {
    names.collect::<BTreeSet<_>>().into_iter().cloned().collect()
}

fn hardship(schemas: &Map<String, Value>) -> Option<Value> {
    let mut hardship = of_free_fields(schemas.get("Hardship")?, "One injected fault.");
    let mut place = of_free_fields(schemas.get("Selector")?, "The fault's location as an object.");
    place["required"] = json!(["actor", "step"]);
    place["properties"]["nth"] = json!({
        "type": "integer", "minimum": 1, "maximum": OPERATIONS_MAX, "default": 1,
        "description": "Which occurrence of this actor's step, or of this entity's event, counting from 1.",
    });
    let word = json!({
        "type": "string", "pattern": PLACE, "examples": ["buyer-1/write#2", "order-7/event#2", "buyer-1/write#1@3000"],
        "description": "The fault's location as a string. An optional @ suffix gives the duration in \
                        milliseconds, instead of for_ms.",
    });
    hardship["required"] = json!(["at"]);
    hardship["properties"]["at"] = json!({ "oneOf": [word, place] });
    hardship["properties"]["for_ms"] = json!({
        "type": "integer", "minimum": 1, "maximum": LASTS_MS_MAX,
        "description": "The duration in milliseconds of run time; only for crash, pause and late-message.",
    });
    Some(hardship)
}

/// An object whose fields may be left out, while none may be added.
fn of_free_fields(schema: &Value, description: &str) -> Value {
    let mut schema = schema.clone();
    if let Some(fields) = schema.as_object_mut() {
        fields.remove("required");
        fields.insert("additionalProperties".into(), false.into());
        fields.insert("description".into(), description.into());
    }
    schema
}
