//! Defines messages, and records that hold a row of any table by column.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use super::{RowRef, Text, Value};
use crate::spec::names::SOURCE_VERSION;
use crate::spec::{EVENT, Selector};

/// The values of a row or a message, by name. It is a sorted list, because there are few and a tree's node is ten times
/// larger. Clones share it, since the broker, several entries and the checks all hold a message's body.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Fields(Arc<LiteMap<Text, Value>>);

impl Fields {
    /// Creates an empty set of fields.
    pub fn new() -> Self {
        Self::default()
    }

    /// Whether there are no fields.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl Serialize for Fields {
    fn serialize<S: serde::Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        // `LiteMap` itself would write an empty map as an array.
        serializer.collect_map(self.iter())
    }
}

impl<'de> Deserialize<'de> for Fields {
    fn deserialize<D: serde::Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        LiteMap::deserialize(deserializer).map(|fields| Self(Arc::new(fields)))
    }
}

impl Deref for Fields {
    type Target = LiteMap<Text, Value>;

    fn deref(&self) -> &Self::Target {
        &self.0
    }
}

/// Copies on write.
impl DerefMut for Fields {
    fn deref_mut(&mut self) -> &mut Self::Target {
        Arc::make_mut(&mut self.0)
    }
}

impl FromIterator<(Text, Value)> for Fields {
    fn from_iter<I: IntoIterator<Item = (Text, Value)>>(pairs: I) -> Self {
        // Of two values for one name, the later one wins.
        let pairs = pairs.into_iter();
        let mut fields = LiteMap::with_capacity(pairs.size_hint().0);
        pairs.for_each(|(name, value)| drop(fields.insert(name, value)));
        Self(Arc::new(fields))
    }
}
/// The type that stands for `Fields` in the journal's schema.
#[cfg(feature = "schema")]
pub(super) type FieldsSchema = std::collections::BTreeMap<String, Value>;

/// A message as its publisher sends it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Message {
    /// Its id, the same however often it is sent or delivered.
    pub id: Text,
    /// Its key. Messages of one key have an order.
    pub key: Text,
    /// Its position among the messages of its key, from 1. This is also the source's version, unless the body has a
    /// `source_version`.
    pub version: u64,
    /// The payload.
    #[cfg_attr(feature = "schema", schemars(with = "FieldsSchema"))]
    pub body: Fields,
}

impl Selector {
    /// Whether the selector names this message.
    pub fn names(&self, message: &Message) -> bool {
        self.step == EVENT && self.actor == message.key && self.nth == message.version
    }
}

impl Message {
    /// Returns an integer field of the body; 0 if there is none.
    pub fn number(&self, field: &str) -> i64 {
        match self.body.get(field) {
            Some(Value::Integer(number)) => *number,
            _ => 0,
        }
    }

    /// The version that the source assigned, which is the only one that consumers see.
    pub fn source_version(&self) -> u64 {
        let said = self.number(SOURCE_VERSION).unsigned_abs();
        if said == 0 { self.version } else { said }
    }

    /// Returns a text field of the body; empty if there is none.
    pub fn text(&self, field: &str) -> &str {
        match self.body.get(field) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }
}

/// A row of any table.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Record {
    /// The row.
    pub row: RowRef,
    /// Its columns, without the key.
    #[cfg_attr(feature = "schema", schemars(with = "FieldsSchema"))]
    pub fields: Fields,
}

impl Record {
    /// Returns an integer column; 0 if there is none.
    pub fn number(&self, column: &str) -> i64 {
        match self.fields.get(column) {
            Some(Value::Integer(number)) => *number,
            _ => 0,
        }
    }

    /// Returns a text column; empty if there is none.
    pub fn text(&self, column: &str) -> &str {
        match self.fields.get(column) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }
}

/// The effect of a write on a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// The row was inserted.
    Inserted,
    /// An existing row was updated.
    Updated,
    /// The statement's condition left the row unchanged.
    Unchanged,
    /// The row was deleted.
    Removed,
}

/// Rows that are older than the retention were removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Pruned {
    /// The table.
    pub table: Text,
    /// The keys of the deleted rows.
    pub rows: Vec<Text>,
    /// Whether the statement was its own transaction.
    pub committed: bool,
}
