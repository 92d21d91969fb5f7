//! The value of a variable, and how it is written into a statement as a literal.

use super::Database;

#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Value {
    Null,
    Bool(bool),
    /// Decimal digits, with an optional sign, point and exponent.
    Number(String),
    Text(String),
    Bytes(Vec<u8>),
    /// A PostgreSQL value whose literal needs its type, such as a timestamp.
    Typed(String, &'static str),
}

impl Value {
    /// A number if the server's text is one. `NaN` and `Infinity` stay text.
    pub(crate) fn number(text: String) -> Self {
        let is_plain = text.bytes().all(|byte| byte.is_ascii_digit() || b"+-.eE".contains(&byte));
        if is_plain && text.parse::<f64>().is_ok() { Self::Number(text) } else { Self::Text(text) }
    }

    /// The text that a transcript shows.
    pub(crate) fn text(&self) -> Option<String> {
        match self {
            Self::Null => None,
            Self::Bool(value) => Some(value.to_string()),
            Self::Number(text) | Self::Text(text) | Self::Typed(text, _) => Some(text.clone()),
            Self::Bytes(bytes) => Some(format!("\\x{}", hex(bytes))),
        }
    }

    /// The text of a name in a catalog, which MySQL may send as bytes.
    pub(crate) fn lossy(&self) -> String {
        match self {
            Self::Bytes(bytes) => String::from_utf8_lossy(bytes).into_owned(),
            _ => self.text().unwrap_or_default(),
        }
    }

    /// Roughly the memory that it takes.
    pub(crate) fn size(&self) -> usize {
        16 + match self {
            Self::Null | Self::Bool(_) => 0,
            Self::Number(text) | Self::Text(text) | Self::Typed(text, _) => text.len(),
            Self::Bytes(bytes) => bytes.len(),
        }
    }

    /// A literal that means this value whatever the session's quoting settings are.
    pub(crate) fn literal(&self, database: Database) -> String {
        match self {
            Self::Null => "NULL".into(),
            Self::Bool(value) => value.to_string(),
            // Without parentheses `1-:n` would start a comment.
            Self::Number(text) | Self::Typed(text, "int8") if text.starts_with('-') => format!("({text})"),
            Self::Number(text) | Self::Typed(text, "int8") => text.clone(),
            Self::Text(text) => quote(text, database),
            Self::Bytes(bytes) => format!("x'{}'", hex(bytes)),
            Self::Typed(text, name) => format!("({}::{name})", quote(text, database)),
        }
    }
}

/// A string literal.
pub(crate) fn quote(text: &str, database: Database) -> String {
    let doubled = text.replace('\'', "''");
    match database {
        Database::Postgres if text.contains('\\') => format!("E'{}'", doubled.replace('\\', "\\\\")),
        Database::Mysql if text.contains(['\\', '\0']) => format!("_utf8mb4 x'{}'", hex(text.as_bytes())),
        Database::Sqlite if text.contains('\0') => format!("cast(x'{}' as text)", hex(text.as_bytes())),
        _ => format!("'{doubled}'"),
    }
}

/// A quoted identifier for PostgreSQL and SQLite.
pub(crate) fn identifier(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn hex(bytes: &[u8]) -> String {
    let digits = bytes.iter().flat_map(|byte| [byte >> 4, byte & 15]);
    digits.filter_map(|digit| char::from_digit(digit.into(), 16)).collect()
}
