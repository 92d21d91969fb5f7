//! Normalizes equivalent notations of an Avro schema, as a real schema registry does.

use serde_json::Value as Json;

const PRIMITIVES: [&str; 8] = ["null", "boolean", "int", "long", "float", "double", "bytes", "string"];
const NAMED_TYPES: [&str; 4] = ["record", "error", "enum", "fixed"];

/// Qualifies each name, and shortens `{"type": "int"}` to `"int"`. Keeps defaults, docs and logical types.
///
/// The JSON parser's nesting limit bounds the recursion.
pub(super) fn normalize(schema: &mut Json, namespace: &str) {
    match schema {
        Json::String(name) if !PRIMITIVES.contains(&name.as_str()) => *name = full_name(name, namespace),
        Json::Array(union) => {
            for branch in union.iter_mut() {
                normalize(branch, namespace);
            }
        }
        Json::Object(keys) if keys.len() == 1 && keys.contains_key("type") => {
            *schema = schema["type"].take();
            normalize(schema, namespace);
        }
        Json::Object(keys) => {
            let text = |key: &str| keys.get(key).and_then(Json::as_str);
            let mut inner = namespace.to_owned();
            if text("type").is_some_and(|kind| NAMED_TYPES.contains(&kind)) {
                let name =
                    full_name(text("name").unwrap_or_default(), text("namespace").unwrap_or(namespace));
                name.rsplit_once('.').map_or("", |(namespace, _)| namespace).clone_into(&mut inner);
                keys.remove("namespace");
                keys.insert("name".into(), name.into());
            }
            for (key, value) in keys {
                match (key.as_str(), value) {
                    ("items" | "values", value) => normalize(value, &inner),
                    ("fields", Json::Array(fields)) => {
                        let types = fields.iter_mut().filter_map(|field| field.get_mut("type"));
                        for schema in types {
                            normalize(schema, &inner);
                        }
                    }
                    _ => {}
                }
            }
        }
        _ => {}
    }
}

fn full_name(name: &str, namespace: &str) -> String {
    if name.contains('.') || namespace.is_empty() { name.to_owned() } else { format!("{namespace}.{name}") }
}
