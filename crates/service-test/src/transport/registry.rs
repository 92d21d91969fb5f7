//! `{{schema_registry}}`: an in-memory schema registry with the endpoints that Confluent's serializers use.
//!
//! The registry is neither scheduled nor ever reset, since clients cache schema ids. It does not check
//! validity or compatibility. The test aborts if a client needs a Protobuf schema converted between text and
//! serialized form, since that takes a compiler.

mod avro;

use std::cell::RefCell;
use std::collections::BTreeMap;
use std::rc::Rc;

use bytes::Bytes;
use http_body_util::{BodyExt, Full, Limited};
use hyper::body::Incoming;
use hyper::header;
use hyper_util::rt::TokioIo;
use percent_encoding::percent_decode_str;
use serde::Deserialize;
use serde_json::{Value as Json, json};
use tokio::net::TcpStream;

use super::{Event, Reporter};
use crate::limits::{BODY_BYTES_MAX, SCHEMAS_MAX};

type Error = Box<dyn std::error::Error + Send + Sync>;

/// A schema registry error: its `error_code`, which starts with the HTTP status, and its message.
type Refusal = (u32, &'static str);
const UNKNOWN_CALL: Refusal = (404, "The stand-in for the schema registry does not have this call.");
const UNKNOWN_SUBJECT: Refusal = (40401, "No such subject.");
const UNKNOWN_VERSION: Refusal = (40402, "No such version.");
const UNKNOWN_SCHEMA: Refusal = (40403, "No such schema.");
const INVALID_SCHEMA: Refusal = (42201, "The body has no schema.");
const FULL: Refusal = (50001, "The stand-in for the schema registry is full.");

/// The error for an unsupported Protobuf conversion. The message is printed after the process's name.
const OTHER_FORM: Refusal = (
    42201,
    "needs a Protobuf schema converted between text and its serialized form, which the stand-in for the schema registry \
     does not support. For the test, register it with the client library that reads it (auto.register.schemas=true).",
);

const PROTOBUF: &str = "PROTOBUF";
const DEFAULT_TYPE: &str = "AVRO";

#[derive(Clone, Deserialize)]
struct Schema {
    schema: String,
    #[serde(rename = "schemaType")]
    kind: Option<String>,
    references: Option<Vec<Json>>,
}

impl Schema {
    fn kind(&self) -> &str {
        self.kind.as_deref().unwrap_or(DEFAULT_TYPE)
    }

    fn references(&self) -> &[Json] {
        self.references.as_deref().unwrap_or_default()
    }

    /// Whether this is Protobuf source text. The serialized form is Base64, so it has no semicolon.
    fn is_protobuf_text(&self) -> bool {
        self.kind() == PROTOBUF && self.schema.contains(';')
    }

    /// The schema in a normalized form, so that formatting and equivalent Avro notations compare equal.
    fn normalized_json(&self) -> Json {
        let mut json =
            serde_json::from_str(&self.schema).unwrap_or_else(|_| Json::from(self.schema.as_str()));
        if self.kind() == DEFAULT_TYPE {
            avro::normalize(&mut json, "");
        }
        json
    }

    fn is_same(&self, other: &Self) -> bool {
        self.kind() == other.kind()
            && self.references() == other.references()
            && self.normalized_json() == other.normalized_json()
    }

    fn to_json(&self, id: usize) -> Json {
        let mut json = json!({ "schema": self.schema, "guid": guid_of(id) });
        if self.kind() != DEFAULT_TYPE {
            json["schemaType"] = self.kind().into();
        }
        if !self.references().is_empty() {
            json["references"] = self.references().into();
        }
        json
    }
}

/// Derives from a schema's id the GUID by which a Kafka record's header refers to it.
fn guid_of(id: usize) -> String {
    format!("00000000-0000-4000-8000-{id:012}")
}

/// Refuses an answer with Protobuf as text if the query asks for the serialized form.
fn in_format(answer: Json, query: &str) -> Result<Json, Refusal> {
    let wants_serialized = query.split('&').any(|pair| pair == "format=serialized");
    let is_text = Schema::deserialize(&answer).is_ok_and(|schema| schema.is_protobuf_text());
    if wants_serialized && is_text { Err(OTHER_FORM) } else { Ok(answer) }
}

/// The registered schemas and subjects. Schema ids and versions start at 1.
#[derive(Default)]
pub(crate) struct Registry {
    schemas: Vec<Schema>,
    /// Maps each subject to its schema ids, in version order.
    subjects: BTreeMap<String, Vec<usize>>,
}

impl Registry {
    fn answer(&mut self, method: &str, path: &[&str], body: &[u8]) -> Result<Json, Refusal> {
        let sent = || serde_json::from_slice::<Schema>(body).map_err(|_| INVALID_SCHEMA);
        match (method, path) {
            ("GET", []) => Ok(json!({})),
            ("GET", ["subjects"]) => Ok(self.subjects.keys().cloned().collect()),
            ("POST", ["subjects", subject, "versions"]) => self.register(subject, sent()?),
            ("POST", ["subjects", subject]) => self.look_up(subject, &sent()?),
            ("GET", ["subjects", subject, "versions"]) => Ok((1..=self.versions(subject)?.len()).collect()),
            ("GET", ["subjects", subject, "versions", version]) => self.version(subject, version),
            ("GET", ["schemas", "types"]) => Ok(json!(["JSON", PROTOBUF, DEFAULT_TYPE])),
            ("GET", ["schemas", "ids", id]) => Ok(self.schema(self.id(id)?)),
            ("GET", ["schemas", "guids", guid]) => {
                let id = (1..=self.schemas.len()).find(|id| guid_of(*id) == *guid);
                Ok(self.schema(id.ok_or(UNKNOWN_SCHEMA)?))
            }
            ("GET", ["schemas", "ids", id, "subjects"]) => {
                Ok(self.uses(self.id(id)?).map(|(subject, _)| subject).collect())
            }
            ("GET", ["schemas", "ids", id, "versions"]) => {
                let uses = self.uses(self.id(id)?);
                Ok(uses.map(|(subject, version)| json!({ "subject": subject, "version": version })).collect())
            }
            ("POST", ["compatibility", ..]) => Ok(json!({ "is_compatible": true })),
            ("GET", ["config", ..]) => Ok(json!({ "compatibilityLevel": "NONE" })),
            ("PUT", ["config", ..]) => serde_json::from_slice(body).map_err(|_| UNKNOWN_CALL),
            _ => Err(UNKNOWN_CALL),
        }
    }

    /// Registers a schema under `subject` unless it is there already. Equal schemas share an id.
    fn register(&mut self, subject: &str, schema: Schema) -> Result<Json, Refusal> {
        if self.look_up(subject, &schema).is_err() {
            if self.subjects.values().map(Vec::len).sum::<usize>() >= SCHEMAS_MAX {
                return Err(FULL);
            }
            let index = self.schemas.iter().position(|known| known.is_same(&schema)).unwrap_or_else(|| {
                self.schemas.push(schema.clone());
                self.schemas.len() - 1
            });
            self.subjects.entry(subject.to_owned()).or_default().push(index + 1);
        }
        let found = self.look_up(subject, &schema)?;
        Ok(json!({ "id": found["id"], "guid": found["guid"] }))
    }

    fn look_up(&self, subject: &str, schema: &Schema) -> Result<Json, Refusal> {
        let known: Vec<_> = self.versions(subject)?.iter().map(|id| &self.schemas[id - 1]).collect();
        let has_other_form = |known: &&Schema| {
            known.kind() == schema.kind() && known.is_protobuf_text() != schema.is_protobuf_text()
        };
        match known.iter().position(|known| known.is_same(schema)) {
            Some(index) => self.version(subject, &(index + 1).to_string()),
            None if known.iter().any(has_other_form) => Err(OTHER_FORM),
            None => Err(UNKNOWN_SCHEMA),
        }
    }

    fn versions(&self, subject: &str) -> Result<&[usize], Refusal> {
        self.subjects.get(subject).map(Vec::as_slice).ok_or(UNKNOWN_SUBJECT)
    }

    fn version(&self, subject: &str, version: &str) -> Result<Json, Refusal> {
        let ids = self.versions(subject)?;
        let version =
            if ["latest", "-1"].contains(&version) { Some(ids.len()) } else { version.parse().ok() };
        let version = version.filter(|version| (1..=ids.len()).contains(version)).ok_or(UNKNOWN_VERSION)?;
        let mut json = self.schema(ids[version - 1]);
        json["subject"] = subject.into();
        json["version"] = version.into();
        json["id"] = ids[version - 1].into();
        Ok(json)
    }

    fn schema(&self, id: usize) -> Json {
        self.schemas[id - 1].to_json(id)
    }

    fn id(&self, text: &str) -> Result<usize, Refusal> {
        text.parse().ok().filter(|id| (1..=self.schemas.len()).contains(id)).ok_or(UNKNOWN_SCHEMA)
    }

    /// The subjects under which the schema `id` is registered, each with its version number there.
    fn uses(&self, id: usize) -> impl Iterator<Item = (&str, usize)> {
        let subjects = self.subjects.iter();
        subjects.filter_map(move |(subject, ids)| {
            Some((subject.as_str(), ids.iter().position(|own| *own == id)? + 1))
        })
    }
}

/// Serves one HTTP connection to the schema registry. `stop` aborts the test with an error text.
pub(crate) async fn serve(
    stream: TcpStream,
    reporter: Reporter,
    registry: Rc<RefCell<Registry>>,
    stop: impl Fn(&str),
) {
    reporter.send(Event::Woken).await;
    let service = hyper::service::service_fn(|request: hyper::Request<Incoming>| async {
        let (head, body) = request.into_parts();
        let body = Limited::new(body, BODY_BYTES_MAX).collect().await?.to_bytes();
        // Report activity, so that a process that is blocked on this response does not count as idle.
        reporter.send(Event::Woken).await;
        let parts = head.uri.path().split('/').filter(|part| !part.is_empty());
        let parts: Vec<_> = parts.map(|part| percent_decode_str(part).decode_utf8_lossy()).collect();
        let path: Vec<_> = parts.iter().map(AsRef::as_ref).collect();
        let answer = registry.borrow_mut().answer(head.method.as_str(), &path, &body);
        let answer = answer.and_then(|answer| in_format(answer, head.uri.query().unwrap_or_default()));
        if answer == Err(OTHER_FORM) {
            stop(OTHER_FORM.1);
            reporter.send(Event::Woken).await;
        }
        let (status, json) = match answer {
            Ok(json) => ("200".to_owned(), json),
            Err((code, message)) => {
                (code.to_string()[..3].to_owned(), json!({ "error_code": code, "message": message }))
            }
        };
        let response = hyper::Response::builder()
            .status(status.as_str())
            .header(header::CONTENT_TYPE, "application/vnd.schemaregistry.v1+json");
        Ok::<_, Error>(response.body(Full::<Bytes>::from(json.to_string()))?)
    });
    // Ignore I/O errors: the caller sees its connection close.
    drop(hyper::server::conn::http1::Builder::new().serve_connection(TokioIo::new(stream), service).await);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn call(registry: &mut Registry, request: &str, schema: &str) -> Result<Json, u32> {
        let (method, path) = request.split_once(" /").unwrap();
        let body = json!({ "schema": schema }).to_string();
        registry
            .answer(method, &path.split('/').collect::<Vec<_>>(), body.as_bytes())
            .map_err(|(code, _)| code)
    }

    #[test]
    fn a_schema_has_one_id_and_a_version_under_each_subject() {
        let registry = &mut Registry::default();
        assert_eq!(
            call(registry, "POST /subjects/a/versions", r#""long""#),
            Ok(json!({ "id": 1, "guid": guid_of(1) }))
        );
        assert_eq!(
            call(registry, "POST /subjects/a/versions", r#"{"type":"int"}"#),
            Ok(json!({ "id": 2, "guid": guid_of(2) }))
        );
        assert_eq!(
            call(registry, "POST /subjects/b/versions", r#"{ "type": "int" }"#),
            Ok(json!({ "id": 2, "guid": guid_of(2) }))
        );
        assert_eq!(call(registry, "GET /subjects/a/versions/latest", "").unwrap()["id"], 2);
        assert_eq!(
            call(registry, "GET /schemas/ids/2/versions", ""),
            Ok(json!([{ "subject": "a", "version": 2 }, { "subject": "b", "version": 1 }]))
        );
    }

    #[test]
    fn another_spelling_of_an_avro_schema_finds_it_and_its_guid() {
        let registry = &mut Registry::default();
        let long = r#"{"type":"record","name":"A","namespace":"n","fields":[{"name":"b","type":[{"type":"int"},"A"]}]}"#;
        let short = r#"{"type":"record","name":"n.A","fields":[{"name":"b","type":["int","n.A"]}]}"#;
        call(registry, "POST /subjects/a/versions", long).unwrap();
        let found = call(registry, "POST /subjects/a", short).unwrap();
        let by_guid = format!("GET /schemas/guids/{}", found["guid"].as_str().unwrap());
        assert_eq!(call(registry, &by_guid, "").unwrap()["schema"], long);
        assert_eq!(call(registry, "POST /subjects/a", &short.replace("int", "long")), Err(40403));
    }

    #[test]
    fn protobuf_as_text_is_not_passed_off_as_serialized() {
        let protobuf = |schema: &str| json!({ "schemaType": PROTOBUF, "schema": schema });
        let text = protobuf("message A { int32 b = 1; }");
        assert_eq!(in_format(text.clone(), "subject=a&format=serialized"), Err(OTHER_FORM));
        assert!(in_format(text, "").is_ok() && in_format(protobuf("CgFh"), "format=serialized").is_ok());
    }

    #[test]
    fn what_is_missing_has_its_own_code() {
        let registry = &mut Registry::default();
        call(registry, "POST /subjects/a/versions", r#""long""#).unwrap();
        assert_eq!(call(registry, "POST /subjects/b", r#""long""#), Err(40401));
        assert_eq!(call(registry, "GET /subjects/a/versions/0", ""), Err(40402));
        assert_eq!(call(registry, "POST /subjects/a", r#""int""#), Err(40403));
        assert_eq!(call(registry, "GET /schemas/ids/0", ""), Err(40403));
    }
}
