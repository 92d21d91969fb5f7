//! Decides which rows a statement's simple equalities may match.
//!
//! Values are compared by a hash of their normal form. Two that collide only add a conflict.

use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::LazyLock;

use regex::Regex;
use serde::Deserialize;
use typed_index_collections::TiSlice;

use super::schema::Table;
use crate::step::ids::ColumnId;

/// How the values of a column are compared.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Kind {
    Integer,
    /// A text type with a deterministic collation, so that equal values have equal bytes.
    Text,
    Uuid,
    Boolean,
    Enum,
    /// A date or time type. Values are not compared: any two are assumed to be possibly equal.
    Time,
    /// Any other type. Values are not compared: any two are assumed to be possibly equal.
    Other,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub(super) enum Cell {
    Null,
    Known(u64),
    NotNull,
    Unknown,
}

impl Cell {
    pub(super) fn new(kind: Kind, text: Option<&str>) -> Self {
        let Some(text) = text else { return Self::Null };
        let is_clipped = text.ends_with('…');
        let is_undecoded = text.starts_with("\\x");
        let known = match kind {
            // A composite value IS NULL if all its fields are.
            Kind::Other if text.starts_with('(') => return Self::Unknown,
            _ if is_clipped || is_undecoded => None,
            Kind::Integer => text.trim().parse::<i64>().ok().map(i64::cast_unsigned),
            // `char(n)` ignores trailing spaces, and `varchar(n)` may cut them.
            Kind::Text | Kind::Enum => Some(hash(text.trim_end_matches(' '))),
            Kind::Uuid => uuid::Uuid::try_parse(text).ok().map(hash),
            Kind::Boolean => match text {
                "t" | "true" => Some(1),
                "f" | "false" => Some(0),
                _ => None,
            },
            Kind::Time | Kind::Other => None,
        };
        known.map_or(Self::NotNull, Self::Known)
    }
}

/// Whether a text contains a clock reading: a date and time, a Unix timestamp, or a time-ordered id.
pub(crate) fn may_hold_a_reading(text: &str) -> bool {
    static READING: LazyLock<Option<Regex>> = LazyLock::new(|| {
        let forms = [
            r"[0-9]{4}-[0-9]{2}-[0-9]{2}[ T][0-9]{2}:[0-9]{2}",
            r"\b([12][0-9]{9}|[0-9]{13,19})\b",
            // A UUID of version 7, and a ULID.
            r"\b0[0-9a-f]{7}-[0-9a-f]{4}-7[0-9a-f]{3}-",
            r"\b01[0-9A-Z]{24}\b",
        ];
        Regex::new(&forms.join("|")).ok()
    });
    READING.as_ref().is_none_or(|reading| reading.is_match(text))
}

pub(super) fn hash(value: impl Hash) -> u64 {
    let mut hasher = DefaultHasher::new();
    value.hash(&mut hasher);
    hasher.finish()
}

#[derive(Debug, Clone)]
pub(super) enum Origin {
    Literal(Option<String>),
    /// The zero-based index of a bind parameter: `$1` is 0.
    Parameter(usize),
}

/// A literal or a bind parameter in a statement, with the effects of its casts.
#[derive(Debug, Clone)]
pub(super) struct Constant {
    pub origin: Origin,
    /// The constant is an array whose elements are compared, as in `= ANY($1)`.
    pub is_array: bool,
    /// The constant's type, if not text. Its value can then only be compared with a column of that kind.
    pub cast: Option<Kind>,
    /// The length to which a cast such as `varchar(5)` truncates the value.
    pub length_max: Option<usize>,
}

impl Constant {
    pub(super) fn new(origin: Origin, cast: Option<Kind>) -> Self {
        Self { origin, is_array: false, cast, length_max: None }
    }

    /// The constant's text for a column of `kind`. None means unknown, and `Some(None)` means NULL.
    pub(super) fn text<'a>(
        &'a self,
        kind: Kind,
        parameters: &'a [Option<String>],
    ) -> Option<Option<&'a str>> {
        let text = match &self.origin {
            Origin::Literal(text) => text.as_deref(),
            Origin::Parameter(index) => parameters.get(*index)?.as_deref(),
        };
        let is_cut = self.length_max.zip(text).is_some_and(|(length, text)| text.chars().count() > length);
        let fits_kind = self.cast.is_none_or(|cast| cast == kind);
        (fits_kind && !is_cut).then_some(text)
    }

    /// The hashed column values that equal this constant or its array elements; none if unknown.
    pub(super) fn values(&self, kind: Kind, parameters: &[Option<String>]) -> Option<Vec<u64>> {
        let Some(text) = self.text(kind, parameters)? else { return Some(Vec::new()) };
        let value = |text: &str| match Cell::new(kind, Some(text)) {
            Cell::Known(value) => Some(value),
            _ => None,
        };
        if self.is_array {
            array_elements(text)?.iter().map(|element| value(element)).collect()
        } else {
            Some(vec![value(text)?])
        }
    }
}

/// Parses a one-dimensional array literal. NULL stays the text `NULL`, which can only add matches.
fn array_elements(text: &str) -> Option<Vec<String>> {
    let mut letters = text.strip_prefix('{')?.strip_suffix('}')?.chars();
    let mut elements = Vec::new();
    let mut element = String::new();
    let mut is_quoted = false;
    while let Some(letter) = letters.next() {
        match letter {
            '\\' => element.push(letters.next()?),
            '"' => is_quoted = !is_quoted,
            _ if is_quoted => element.push(letter),
            ',' => elements.push(std::mem::take(&mut element)),
            ' ' if element.is_empty() => {}
            _ if letter == '{' || letter.is_control() => return None,
            _ => element.push(letter),
        }
    }
    if text != "{}" {
        elements.push(element);
    }
    Some(elements)
}

/// A statement's predicate on the rows of one table, before its parameters are bound.
#[derive(Debug, Clone)]
pub(super) enum Condition {
    Any,
    In(ColumnId, Vec<Constant>),
    IsNull(ColumnId),
    And(Vec<Condition>),
    Or(Vec<Condition>),
}

impl Condition {
    /// Fills in a statement's parameters.
    pub(super) fn bind(&self, table: &Table, parameters: &[Option<String>]) -> Filter {
        let bind = |part: &Self| part.bind(table, parameters);
        match self {
            Self::Any => Filter::Any,
            Self::IsNull(column) => Filter::IsNull(*column),
            Self::In(column, constants) => {
                let values =
                    constants.iter().map(|constant| constant.values(table.columns[*column].kind, parameters));
                values
                    .collect::<Option<Vec<_>>>()
                    .map_or(Filter::Any, |values| Filter::among(*column, values.concat()))
            }
            Self::And(parts) => Filter::all(parts.iter().map(bind)),
            Self::Or(parts) => Filter::Or(parts.iter().map(bind).collect()),
        }
    }
}

/// A predicate with bound values, which matches at least the rows that a statement reads or locks.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub(super) enum Filter {
    Any,
    /// The column has one of these hashed values, which are sorted.
    In(ColumnId, Vec<u64>),
    IsNull(ColumnId),
    And(Vec<Filter>),
    Or(Vec<Filter>),
}

impl Filter {
    pub(super) fn among(column: ColumnId, mut values: Vec<u64>) -> Self {
        values.sort_unstable();
        Self::In(column, values)
    }

    pub(super) fn all(parts: impl Iterator<Item = Self>) -> Self {
        let mut parts: Vec<Self> = parts.filter(|part| *part != Self::Any).collect();
        if parts.len() > 1 { Self::And(parts) } else { parts.pop().unwrap_or(Self::Any) }
    }

    /// Builds a filter for the rows that may have the given cell in each given column.
    pub(crate) fn of_cells(cells: impl Iterator<Item = (ColumnId, Cell)>) -> Self {
        Self::all(cells.map(|(column, cell)| match cell {
            Cell::Null => Self::IsNull(column),
            Cell::Known(value) => Self::In(column, vec![value]),
            Cell::NotNull | Cell::Unknown => Self::Any,
        }))
    }

    pub(crate) fn may_match(&self, row: &TiSlice<ColumnId, Cell>) -> bool {
        match self {
            Self::Any => true,
            Self::In(column, values) => match row[*column] {
                Cell::Null => false,
                Cell::Known(value) => values.binary_search(&value).is_ok(),
                Cell::NotNull | Cell::Unknown => !values.is_empty(),
            },
            Self::IsNull(column) => matches!(row[*column], Cell::Null | Cell::Unknown),
            Self::And(parts) => parts.iter().all(|part| part.may_match(row)),
            Self::Or(parts) => parts.iter().any(|part| part.may_match(row)),
        }
    }

    /// Whether some row may match both filters.
    pub(crate) fn may_overlap(&self, other: &Self) -> bool {
        match (self, other) {
            (Self::Or(parts), other) | (other, Self::Or(parts)) => {
                parts.iter().any(|part| part.may_overlap(other))
            }
            (Self::And(parts), other) | (other, Self::And(parts)) => {
                parts.iter().all(|part| part.may_overlap(other))
            }
            (Self::In(column, values), Self::In(other_column, others)) => {
                column != other_column || values.iter().any(|value| others.binary_search(value).is_ok())
            }
            (Self::In(column, _), Self::IsNull(null)) | (Self::IsNull(null), Self::In(column, _)) => {
                column != null
            }
            _ => true,
        }
    }

    /// Calls `visit` with each column and value that the filter tests for equality.
    pub(crate) fn each_value(&self, visit: &mut impl FnMut(ColumnId, u64)) {
        match self {
            Self::Any | Self::IsNull(_) => {}
            Self::In(column, values) => {
                for value in values.iter() {
                    visit(*column, *value);
                }
            }
            Self::And(parts) | Self::Or(parts) => {
                for part in parts.iter() {
                    part.each_value(visit);
                }
            }
        }
    }
}
