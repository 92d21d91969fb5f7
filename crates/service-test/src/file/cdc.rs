//! Parses the `[[cdc]]` (change data capture) tables. Defaults follow Debezium's outbox event router.

use postgres_protocol::escape::escape_identifier;
use sql_check::ScriptError;
use text::clip;

use super::bases::Top;
use super::programs::Declared;
use super::sections::each;
use super::table::{Table, Value, suggest};
use super::template;
use crate::limits::CAPTURED_TABLES_MAX;
use crate::step::ids::{DatabaseId, LineNumber};
use crate::step::rows::TableInfo;

const KEYS: [&str; 12] = [
    "database",
    "table",
    "topic",
    "id_column",
    "type_column",
    "key_column",
    "payload_column",
    "headers",
    "converter",
    "key_converter",
    "expand_json",
    "keep_nulls",
];
const CONVERTERS: [&str; 3] = ["string", "json", "json-with-schema"];
/// The default of `type_column`. As a placeholder in `topic`, this name refers to the configured column.
const TYPE_COLUMN: &str = "aggregatetype";

/// A table whose inserted rows are published to Kafka.
#[derive(Debug, Clone)]
pub(crate) struct Cdc {
    pub line: LineNumber,
    pub database: DatabaseId,
    /// The outbox table's name in SQL syntax.
    pub table: String,
    /// The topic name, in which each `{{column}}` is replaced with the row's value.
    pub topic: String,
    pub key_column: String,
    pub payload_column: String,
    /// The Kafka headers as (header name, source column). The first is `id`.
    pub headers: Vec<(String, String)>,
    pub converter: Converter,
    pub key_converter: Converter,
    /// Whether a JSON converter embeds the payload as JSON instead of as an escaped string.
    pub expands_json: bool,
    /// An expanded payload keeps its null fields, as with `table.json.payload.null.behavior=optional_bytes`.
    pub keeps_nulls: bool,
}

/// How Kafka Connect would write the payload.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Converter {
    /// The payload is written unchanged.
    String,
    Json,
    /// The payload is wrapped in a JSON envelope with `schema` and `payload` fields.
    JsonWithSchema,
}

impl Cdc {
    /// Whether `table` could be the captured table or one of its partitions, judging by its columns.
    pub(crate) fn may_name(&self, table: &TableInfo) -> bool {
        let has_column = |name: &String| table.columns.iter().any(|column| column.name == *name);
        table.database == self.database && self.columns().iter().all(has_column)
    }

    /// Returns a `SELECT` that models what consumers can observe: the published columns and their order.
    pub(crate) fn as_query(&self) -> String {
        let columns =
            self.columns().iter().map(|column| escape_identifier(column)).collect::<Vec<_>>().join(", ");
        format!("select {columns} from {} order by {columns}", self.table)
    }

    /// The columns that the captured table must have.
    pub(crate) fn columns(&self) -> Vec<String> {
        let of_headers = self.headers.iter().map(|(_, column)| column);
        let named = of_headers.chain([&self.key_column, &self.payload_column]).cloned();
        named.chain(template::names(&self.topic)).collect()
    }
}

pub(super) fn all(top: &Top<'_>, declared: &Declared) -> Result<Vec<Cdc>, ScriptError> {
    let tables = top.list("cdc", "[[cdc]]", &KEYS)?;
    if let Some(table) = tables.get(CAPTURED_TABLES_MAX) {
        return Err(table.error(format!("there are more than the limit of {CAPTURED_TABLES_MAX} [[cdc]]s")));
    }
    each(&tables, |table| one(table, declared))
}

fn one(table: &Table<'_>, declared: &Declared) -> Result<Cdc, ScriptError> {
    let text = |key, default: &str| match table.get(key) {
        Some(value) => value.located().map(|found| found.text),
        None => Ok(default.to_owned()),
    };
    let header = |value: &Value<'_>| Ok((value.key.to_owned(), value.located()?.text));
    let placeholder = |column: &str| format!("{{{{{column}}}}}");
    let topic = text("topic", &format!("outbox.event.{}", placeholder(TYPE_COLUMN)))?;
    let of_payload = table.get("converter").map_or(Ok(Converter::String), |value| converter(&value))?;
    Ok(Cdc {
        line: table.line(),
        database: declared.database(table)?.unwrap_or(DatabaseId::FIRST),
        table: table.required("table")?.located()?.text,
        topic: topic.replace(&placeholder(TYPE_COLUMN), &placeholder(&text("type_column", TYPE_COLUMN)?)),
        key_column: text("key_column", "aggregateid")?,
        payload_column: text("payload_column", "payload")?,
        headers: [vec![("id".into(), text("id_column", "id")?)], each(&table.pairs("headers")?, header)?]
            .concat(),
        converter: of_payload,
        key_converter: table.get("key_converter").map_or(Ok(of_payload), |value| converter(&value))?,
        expands_json: table.flag("expand_json")?,
        keeps_nulls: table.flag("keep_nulls")?,
    })
}

fn converter(value: &Value<'_>) -> Result<Converter, ScriptError> {
    match value.string()? {
        "string" => Ok(Converter::String),
        "json" => Ok(Converter::Json),
        "json-with-schema" => Ok(Converter::JsonWithSchema),
        name => Err(value.error(format!(
            "there is no converter {:?}; {}",
            clip(name),
            suggest(name, &CONVERTERS)
        ))),
    }
}
