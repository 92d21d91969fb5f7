//! Defines messages, and records that hold a row of any table by column.

use std::ops::{Deref, DerefMut};
use std::sync::Arc;

use litemap::LiteMap;
use serde::{Deserialize, Serialize};

use super::{RowRef, Text, Value};
use crate::spec::names::SOURCE_VERSION;
use crate::spec::{EVENT, Selector};

/// Values by column, or by a message's field: a sorted list, because there are few, and a tree's node is ten times larger. It is
/// shared by its copies: what a message says lies with the broker, in several entries and with the checks.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Fields(Arc<LiteMap<Text, Value>>);

impl Fields {
    /// No fields.
    pub fn new() -> Self {
        Self::default()
    }

    /// Whether there is none.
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
/// What they are in the journal's schema.
#[cfg(feature = "schema")]
pub type FieldsSchema = std::collections::BTreeMap<String, Value>;

/// A message as its publisher sends it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Message {
    /// Its id, the same however often it is sent or delivered.
    pub id: Text,
    /// What it is about: messages of one key have an order.
    pub key: Text,
    /// Its place among the messages of its key, from 1. It is the version that the source gives it, unless the body has a
    /// `source_version`.
    pub version: u64,
    /// What it says.
    #[cfg_attr(feature = "schema", schemars(with = "FieldsSchema"))]
    pub body: Fields,
}

impl Selector {
    /// Whether this is the message that it names.
    pub fn names(&self, message: &Message) -> bool {
        self.step == EVENT && self.actor == message.key && self.nth == message.version
    }
}

impl Message {
    /// A whole number of the body; 0 if there is none by this name.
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

    /// A text of the body; empty if there is none by this name.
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
    /// Which row.
    pub row: RowRef,
    /// What it holds, without its key.
    #[cfg_attr(feature = "schema", schemars(with = "FieldsSchema"))]
    pub fields: Fields,
}

impl Record {
    /// A whole number; 0 if there is none in this column.
    pub fn number(&self, column: &str) -> i64 {
        match self.fields.get(column) {
            Some(Value::Integer(number)) => *number,
            _ => 0,
        }
    }

    /// A text; empty if there is none in this column.
    pub fn text(&self, column: &str) -> &str {
        match self.fields.get(column) {
            Some(Value::Text(text)) => text,
            _ => "",
        }
    }
}

/// What a write did to a record.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// There was no such row; now there is.
    Inserted,
    /// The row was there and holds something else now.
    Updated,
    /// The row was there, and the statement's own condition left it alone.
    Unchanged,
    /// The row was there, and is gone.
    Removed,
}

/// Rows that are older than the retention were removed.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Pruned {
    /// The table.
    pub table: Text,
    /// Their keys.
    pub rows: Vec<Text>,
    /// Whether the statement was its own transaction.
    pub committed: bool,
}
