//! Parses request bodies, rejecting duplicate keys and naming the field of an oversized number.
//!
//! serde_json silently keeps the last of two equal keys, and reports an oversized number without its field.

use std::collections::HashSet;
use std::fmt;

use model::journal::manual::ManualMove;
use model::spec::catalog::Catalog;
use model::spec::{FieldError, FieldErrors, Spec};
use serde::de::{DeserializeSeed, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use text::clip;

/// Reads a spec.
///
/// # Errors
/// As [`Spec::parse`], and when a field is given twice.
pub(crate) fn spec(text: &str, catalog: &Catalog) -> Result<Spec, FieldErrors> {
    read(text, |text| Spec::parse(text, catalog))
}

/// Parses a manual action.
///
/// # Errors
/// As [`ManualMove::parse`], and when a field is given twice.
pub(crate) fn manual_move(text: &str) -> Result<ManualMove, FieldErrors> {
    read(text, ManualMove::parse)
}

/// Reads any body with `parse`.
///
/// # Errors
/// As `parse`, and when a field is given twice.
pub(crate) fn read<T>(text: &str, parse: impl Fn(&str) -> Result<T, FieldErrors>) -> Result<T, FieldErrors> {
    if let Some(field) = find_duplicate(text) {
        let field = clip(&field);
        let message = format!("{field} is given twice; it must be given once.");
        return Err(FieldErrors(vec![FieldError { field, message }]));
    }
    let read = parse(text);
    // As a string, an oversized number reaches validation, which names its field and the allowed range.
    match read.as_ref().err().and_then(|_| quote_huge_numbers(text)) {
        Some(text) => parse(&text).and(read),
        None => read,
    }
}

/// Returns the path of the first duplicate field.
fn find_duplicate(text: &str) -> Option<String> {
    let mut finder = DuplicateFinder::default();
    // Other errors are reported by the real parser.
    let _ = (&mut finder).deserialize(&mut serde_json::Deserializer::from_str(text));
    finder.found_duplicate.then_some(finder.path)
}

/// A visitor that walks a document and stops at the first duplicate field.
#[derive(Default)]
struct DuplicateFinder {
    path: String,
    found_duplicate: bool,
}

impl DuplicateFinder {
    /// Appends `step` to the path while `visit` runs. After an error the path is kept, so that it names the duplicate.
    fn descend<T, E>(&mut self, step: &str, visit: impl FnOnce(&mut Self) -> Result<T, E>) -> Result<T, E> {
        let length = self.path.len();
        self.path.push_str(step);
        let seen = visit(self)?;
        self.path.truncate(length);
        Ok(seen)
    }
}

impl<'de> DeserializeSeed<'de> for &mut DuplicateFinder {
    type Value = ();

    fn deserialize<D: Deserializer<'de>>(self, reader: D) -> Result<(), D::Error> {
        reader.deserialize_any(self)
    }
}

impl<'de> Visitor<'de> for &mut DuplicateFinder {
    type Value = ();

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("JSON")
    }

    fn visit_unit<E>(self) -> Result<(), E> {
        Ok(())
    }

    fn visit_bool<E>(self, _: bool) -> Result<(), E> {
        Ok(())
    }

    fn visit_i64<E>(self, _: i64) -> Result<(), E> {
        Ok(())
    }

    fn visit_u64<E>(self, _: u64) -> Result<(), E> {
        Ok(())
    }

    fn visit_f64<E>(self, _: f64) -> Result<(), E> {
        Ok(())
    }

    fn visit_str<E>(self, _: &str) -> Result<(), E> {
        Ok(())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<(), A::Error> {
        for index in 0_usize.. {
            let next = self.descend(&format!("[{index}]"), |finder| list.next_element_seed(finder))?;
            if next.is_none() {
                break;
            }
        }
        Ok(())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut fields: A) -> Result<(), A::Error> {
        let mut names = HashSet::new();
        while let Some(name) = fields.next_key::<String>()? {
            let dot = if self.path.is_empty() { "" } else { "." };
            self.descend(&format!("{dot}{name}"), |finder| {
                if names.insert(name) {
                    return fields.next_value_seed(finder);
                }
                finder.found_duplicate = true;
                Err(A::Error::custom("given twice"))
            })?;
        }
        Ok(())
    }
}

/// Returns the text with quotes around each number that overflows an `f64`, or `None` if there is none.
fn quote_huge_numbers(text: &str) -> Option<String> {
    let (mut quoted, mut remaining) = (String::new(), text);
    while !remaining.is_empty() {
        let (token, rest) = remaining.split_at(token_length(remaining));
        let is_huge = !token.starts_with('"') && token.parse::<f64>().is_ok_and(f64::is_infinite);
        let quote = if is_huge { "\"" } else { "" };
        quoted.extend([quote, token, quote]);
        remaining = rest;
    }
    (quoted.len() > text.len()).then_some(quoted)
}

/// Returns the length of the first token: a string, a number, or the text up to the next of those.
fn token_length(text: &str) -> usize {
    let is_of_number = |character: char| character.is_ascii_digit() || "+-.eE".contains(character);
    if !text.starts_with('"') {
        let is_number = text.starts_with(|character: char| character.is_ascii_digit() || character == '-');
        let ends = |character: char| match is_number {
            true => !is_of_number(character),
            false => character == '"' || character == '-' || character.is_ascii_digit(),
        };
        return text.find(ends).unwrap_or(text.len());
    }
    let mut is_escaped = false;
    let end = text.bytes().skip(1).position(|byte| {
        let ends = byte == b'"' && !is_escaped;
        is_escaped = byte == b'\\' && !is_escaped;
        ends
    });
    end.map_or(text.len(), |end| end + 2)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn duplicate_field_is_found_by_its_path() {
        for (text, field) in [
            (r#"{"seed":1,"seed":1}"#, Some("seed")),
            (r#"{"workload":{"buyers":2,"quantity":1,"buyers":3}}"#, Some("workload.buyers")),
            (r#"{"hardships":[{},{"at":{"nth":1,"n\u0074h":2}}]}"#, Some("hardships[1].at.nth")),
            (r#"{"a":{"b":1},"b":{"b":null},"c":[true,-1,1.5,"b"]}"#, None),
            (r#"{"seed":1,"seed":"#, Some("seed")),
            (r#"{"seed"#, None),
        ] {
            assert_eq!(find_duplicate(text).as_deref(), field, "{text}");
        }
    }

    #[test]
    fn only_overflowing_numbers_are_quoted() {
        let quoted = |text| quote_huge_numbers(text);
        assert_eq!(quoted(r#"{"seed": 1e999}"#).as_deref(), Some(r#"{"seed": "1e999"}"#));
        assert_eq!(
            quoted(r#"["1e999", "\"1e999", -1E+999]"#).as_deref(),
            Some(r#"["1e999", "\"1e999", "-1E+999"]"#)
        );
        assert_eq!(quoted(r#"{"ä-1e999": [1e308, "1e999"]}"#), None);
    }
}
