//! Loads the files inherited through `extends`, and resolves top-level keys across them.

use std::path::{Component, Path, PathBuf};

use sql_check::ScriptError;
use text::clip;
use toml::de::DeTable;

use super::table::{Base, Document, TOP_KEYS, Table, Value};
use super::{FILE_BYTES_MAX, Read};
use crate::limits::BASES_MAX;

const TABLES: [&str; 11] = [
    "service",
    "worker",
    "setup",
    "session",
    "message",
    "after",
    "stub",
    "invariant",
    "topic",
    "database",
    "cdc",
];

/// The top-level tables of a test file and of the files that it extends, in order of precedence.
pub(crate) struct Top<'a> {
    own: Table<'a>,
    bases: Vec<Table<'a>>,
}

impl<'a> Top<'a> {
    pub(crate) fn new(own: Table<'a>, bases: Vec<Table<'a>>) -> Self {
        Self { own, bases }
    }

    /// Returns the first top-level table that defines `key`, or the test file's own if none does.
    pub(crate) fn having(&self, key: &'a str) -> &Table<'a> {
        let mut all = std::iter::once(&self.own).chain(&self.bases);
        all.find(|table| table.get(key).is_some()).unwrap_or(&self.own)
    }

    pub(crate) fn get(&self, key: &'a str) -> Option<Value<'a>> {
        self.having(key).get(key)
    }

    /// Returns the elements of the array at `key`, or an empty list if the key is missing.
    pub(crate) fn items(&self, key: &'a str) -> Result<Vec<Value<'a>>, ScriptError> {
        self.having(key).items(key)
    }

    /// Returns the `[[key]]` tables, and rejects any of their keys that is not in `keys`.
    pub(crate) fn list(
        &self,
        key: &'a str,
        title: &'a str,
        keys: &[&str],
    ) -> Result<Vec<Table<'a>>, ScriptError> {
        self.having(key).list(key, title, keys)
    }

    pub(crate) fn error(&self, message: String) -> ScriptError {
        self.own.error(message)
    }
}

pub(super) fn keys() -> impl Iterator<Item = &'static str> {
    TOP_KEYS.into_iter().chain(TABLES)
}

pub(super) fn entries(document: &Document) -> Result<DeTable<'_>, ScriptError> {
    let parsed = DeTable::parse(&document.text).map_err(|error| {
        let offset = error.span().map_or(0, |span| span.start);
        document.error(offset, format!("this is not TOML: {}", error.message()))
    })?;
    Ok(parsed.into_inner())
}

pub(crate) fn top_level<'a>(
    document: &'a Document,
    entries: &'a DeTable<'a>,
) -> Result<Table<'a>, ScriptError> {
    Table::new(document, entries, 0..0, "the file", &keys().collect::<Vec<_>>())
}

/// Loads the chain of files that `own` extends, nearest first.
pub(super) fn load(own: &Document, read: Read<'_>) -> Result<Vec<Document>, ScriptError> {
    let mut bases: Vec<Document> = Vec::new();
    while let Some(base) = next(bases.last().unwrap_or(own), &bases, read)? {
        bases.push(base);
    }
    Ok(bases)
}

fn next(document: &Document, earlier: &[Document], read: Read<'_>) -> Result<Option<Document>, ScriptError> {
    let entries = entries(document)?;
    let Some(value) = top_level(document, &entries)?.get("extends") else { return Ok(None) };
    let given = value.located()?.text;
    let path = document.folder.join(&given);
    let name = match &document.base {
        Some(base) => without_dots(&Path::new(&base.name).with_file_name("").join(&given)),
        None => PathBuf::from(&given),
    };
    let name = name.display().to_string();

    let earlier: Vec<_> = earlier.iter().filter_map(|document| document.base.as_ref()).collect();
    let identity = |path: &Path| path.canonicalize().unwrap_or_else(|_| without_dots(path));
    if let Some(start) = earlier.iter().position(|base| identity(&base.path) == identity(&path)) {
        let cycle = earlier[start..].iter().map(|base| clip(&base.name)).chain([clip(&name)]);
        return Err(
            value.error(format!("extends forms a cycle: {}", cycle.collect::<Vec<_>>().join(" extends ")))
        );
    }
    if earlier.len() == BASES_MAX {
        return Err(value.error(format!("extends leads through more than the limit of {BASES_MAX} files")));
    }

    let unusable = |cause: String| value.error(format!("{} cannot be used: {cause}", clip(&given)));
    let text = read(&path).map_err(unusable)?;
    if text.len() > FILE_BYTES_MAX {
        return Err(unusable(format!("it is larger than the limit of {FILE_BYTES_MAX} bytes")));
    }
    let folder = path.parent().unwrap_or(&document.folder).to_owned();
    Ok(Some(Document::new(&text, folder, Some(Base { name, path, extends_line: value.line() }))))
}

/// Resolves `.` and `..` without looking at the disk.
fn without_dots(path: &Path) -> PathBuf {
    let mut plain = PathBuf::new();
    for component in path.components() {
        match component {
            Component::CurDir => {}
            Component::ParentDir if plain.file_name().is_some() => _ = plain.pop(),
            other => plain.push(other),
        }
    }
    plain
}
