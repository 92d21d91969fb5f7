//! Reads the values of a TOML table, with errors that name the line and the key.

use std::convert::Infallible;
use std::ops::{Range, RangeInclusive};
use std::path::{Path, PathBuf};

use serde_json::Value as Json;
use sql_check::ScriptError;
use sql_check::text::plain_spaces_outside;
use text::clip;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

use super::{Located, error_at};
use crate::step::ids::LineNumber;

/// The keys that belong before the first table.
pub(crate) const TOP_KEYS: [&str; 11] = [
    "extends",
    "build",
    "faults",
    "preemptions",
    "assume",
    "ignore",
    "ignore_connections",
    "allow_status",
    "settle_ms",
    "timeout_ms",
    "horizon_seconds",
];

/// The text of a test file, or of a file that it extends.
pub(crate) struct Document {
    pub text: String,
    pub folder: PathBuf,
    pub base: Option<Base>,
}

/// The origin of a file inherited through `extends`.
pub(crate) struct Base {
    /// The inherited file's path, relative to the test file's folder.
    pub name: String,
    pub path: PathBuf,
    /// The line of `extends` in the test file.
    pub extends_line: LineNumber,
}

/// A TOML table that has been checked for unknown keys.
#[derive(Clone, Copy)]
pub(crate) struct Table<'a> {
    document: &'a Document,
    entries: &'a DeTable<'a>,
    start: usize,
    /// The table's name in error messages, such as `[service]`.
    title: &'a str,
}

/// A TOML value with its key and source position, for error messages.
#[derive(Clone, Copy)]
pub(crate) struct Value<'a> {
    document: &'a Document,
    value: &'a Spanned<DeValue<'a>>,
    pub key: &'a str,
}

impl Document {
    /// Creates a document, normalizing what TOML rejects: CR line endings and unquoted no-break spaces.
    pub(crate) fn new(text: &str, folder: PathBuf, base: Option<Base>) -> Self {
        let text = text::normalize(text);
        let Ok(text) = plain_spaces_outside::<Infallible>(&text, |plain| {
            let tokens = toml_parser::Source::new(plain).lex();
            let strings = tokens.filter(|token| token.kind().encoding().is_some());
            Ok(strings.map(|string| string.span().start()..string.span().end()).collect())
        });
        Self { text, folder, base }
    }

    fn before(&self, offset: usize) -> &str {
        self.text.get(..offset).unwrap_or(&self.text)
    }

    fn own_line(&self, offset: usize) -> LineNumber {
        LineNumber(self.before(offset).matches('\n').count() + 1)
    }

    /// Maps a byte offset to a line of the test file. Inherited files map to the `extends` line.
    fn line(&self, offset: usize) -> LineNumber {
        self.base.as_ref().map_or_else(|| self.own_line(offset), |base| base.extends_line)
    }

    pub(crate) fn error(&self, offset: usize, message: String) -> ScriptError {
        let line = self.own_line(offset);
        match &self.base {
            Some(base) => {
                error_at(base.extends_line, format!("{}, line {line}: {message}", clip(&base.name)))
            }
            None => {
                let column = self.before(offset).rsplit('\n').next().unwrap_or_default().chars().count() + 1;
                ScriptError { line: line.0, column, message }
            }
        }
    }
}

/// Returns a "did you mean" hint for a misspelled word, or lists all known words if none is close.
pub(crate) fn suggest(word: &str, known: &[&str]) -> String {
    let distance = |known: &&&str| strsim::damerau_levenshtein(&word.to_lowercase(), known);
    match known.iter().min_by_key(distance).filter(|nearest| distance(nearest) <= 2.min(word.len() / 2)) {
        Some(nearest) => format!("did you mean {nearest}?"),
        None if known.is_empty() => "none is known here".into(),
        None => format!("known here: {}", known.join(", ")),
    }
}

impl<'a> Table<'a> {
    pub(crate) fn new(
        document: &'a Document,
        entries: &'a DeTable<'a>,
        span: Range<usize>,
        title: &'a str,
        keys: &[&str],
    ) -> Result<Self, ScriptError> {
        let unknown = entries.keys().filter(|key| !keys.contains(&&**key.get_ref()));
        let Some(key) = unknown.min_by_key(|key| key.span().start) else {
            return Ok(Self { document, entries, start: span.start, title });
        };
        let name: &str = key.get_ref();
        let advice = if TOP_KEYS.contains(&name) {
            "move it to the top of the file, before the first table".into()
        } else {
            suggest(name, keys)
        };
        Err(document.error(key.span().start, format!("{title} has no key {:?}; {advice}", clip(name))))
    }

    pub(crate) fn error(&self, message: String) -> ScriptError {
        self.document.error(self.start, message)
    }

    pub(crate) fn line(&self) -> LineNumber {
        LineNumber(self.error(String::new()).line)
    }

    /// The folder against which relative paths in this table are resolved.
    pub(crate) fn folder(&self) -> &'a Path {
        &self.document.folder
    }

    pub(crate) fn get(&self, key: &'a str) -> Option<Value<'a>> {
        self.entries.get(key).map(|value| Value { document: self.document, value, key })
    }

    pub(crate) fn required(&self, key: &'a str) -> Result<Value<'a>, ScriptError> {
        self.get(key).ok_or_else(|| self.error(format!("{} needs the key {key}", self.title)))
    }

    pub(crate) fn string(&self, key: &'a str) -> Result<Option<&'a str>, ScriptError> {
        self.get(key).map(|value| value.string()).transpose()
    }

    pub(crate) fn number(
        &self,
        key: &'a str,
        range: RangeInclusive<usize>,
    ) -> Result<Option<usize>, ScriptError> {
        self.get(key).map(|value| value.number(range)).transpose()
    }

    /// Reads a boolean that defaults to false.
    pub(crate) fn flag(&self, key: &'a str) -> Result<bool, ScriptError> {
        let Some(value) = self.get(key) else { return Ok(false) };
        value.value.get_ref().as_bool().ok_or_else(|| value.expected("true or false"))
    }

    /// Returns the elements of the array at `key`, or an empty list if the key is missing.
    pub(crate) fn items(&self, key: &'a str) -> Result<Vec<Value<'a>>, ScriptError> {
        self.get(key).map_or(Ok(Vec::new()), |list| list.items())
    }

    /// Returns the entries of a nested table with arbitrary keys, such as `env`, in file order.
    pub(crate) fn pairs(&self, key: &'a str) -> Result<Vec<Value<'a>>, ScriptError> {
        let Some(outer) = self.get(key) else { return Ok(Vec::new()) };
        let entries = outer
            .value
            .get_ref()
            .as_table()
            .ok_or_else(|| outer.expected("a table, such as { name = \"value\" }"))?;
        let mut pairs: Vec<_> = entries
            .iter()
            .map(|(key, value)| Value { document: self.document, value, key: key.get_ref() })
            .collect();
        pairs.sort_by_key(|pair| pair.value.span().start);
        Ok(pairs)
    }

    /// Returns the `[[key]]` tables, and rejects any of their keys that is not in `keys`.
    pub(crate) fn list(&self, key: &'a str, title: &'a str, keys: &[&str]) -> Result<Vec<Self>, ScriptError> {
        let Some(list) = self.get(key) else { return Ok(Vec::new()) };
        let items = list.items().map_err(|_| list.expected(&format!("a list of tables; write {title}")))?;
        items.iter().map(|item| item.table(title, keys)).collect()
    }
}

impl<'a> Value<'a> {
    pub(crate) fn error(&self, message: String) -> ScriptError {
        self.document.error(self.value.span().start, message)
    }

    pub(crate) fn line(&self) -> LineNumber {
        LineNumber(self.error(String::new()).line)
    }

    pub(crate) fn expected(&self, what: &str) -> ScriptError {
        self.error(format!("{} must be {what}", clip(self.key)))
    }

    pub(crate) fn table(&self, title: &'a str, keys: &[&str]) -> Result<Table<'a>, ScriptError> {
        let entries = self
            .value
            .get_ref()
            .as_table()
            .ok_or_else(|| self.expected(&format!("a table; write {title}")))?;
        Table::new(self.document, entries, self.value.span(), title, keys)
    }

    pub(crate) fn items(&self) -> Result<Vec<Self>, ScriptError> {
        let items =
            self.value.get_ref().as_array().ok_or_else(|| self.expected("a list in square brackets"))?;
        Ok(items.iter().map(|value| Self { value, ..*self }).collect())
    }

    /// The items of a list, or else the value itself.
    pub(crate) fn one_or_more(&self) -> Vec<Self> {
        match self.value.get_ref().as_array() {
            Some(items) => items.iter().map(|value| Self { value, ..*self }).collect(),
            None => vec![*self],
        }
    }

    pub(crate) fn is_false(&self) -> bool {
        self.value.get_ref().as_bool() == Some(false)
    }

    pub(crate) fn is_table(&self) -> bool {
        self.value.get_ref().as_table().is_some()
    }

    pub(crate) fn string(&self) -> Result<&'a str, ScriptError> {
        self.value.get_ref().as_str().ok_or_else(|| self.expected("a text in quotes"))
    }

    /// Reads a non-blank string, together with the line on which it starts.
    pub(crate) fn located(&self) -> Result<Located, ScriptError> {
        let text = self.string()?;
        if text.trim().is_empty() || text.contains('\0') {
            return Err(self.expected("a text that is not empty and has no NUL"));
        }
        Ok(Located { text: text.to_owned(), line: self.document.line(self.text_start()) })
    }

    /// Describes the value's position for messages: "line 3" or "line 3 of base.toml".
    pub(crate) fn place(&self) -> String {
        let line = self.document.own_line(self.text_start());
        match &self.document.base {
            Some(base) => format!("line {line} of {}", clip(&base.name)),
            None => format!("line {line}"),
        }
    }

    /// The byte offset at which a string starts, skipping the newline that TOML drops after `"""`.
    fn text_start(&self) -> usize {
        let span = self.value.span();
        let after_quotes =
            self.document.text.get(span.clone()).unwrap_or_default().trim_start_matches(['"', '\'']);
        let after_break = after_quotes.strip_prefix("\r\n").or_else(|| after_quotes.strip_prefix('\n'));
        after_break.map_or(span.start, |rest| span.end - rest.len())
    }

    /// Reads a string, number or boolean as a string.
    pub(crate) fn scalar(&self) -> Result<String, ScriptError> {
        match self.json()? {
            Json::String(text) => Ok(text),
            scalar @ (Json::Number(_) | Json::Bool(_)) => Ok(scalar.to_string()),
            _ => Err(self.expected("a text, a number or a boolean")),
        }
    }

    pub(crate) fn number(&self, range: RangeInclusive<usize>) -> Result<usize, ScriptError> {
        let number = self.json()?.as_u64().and_then(|number| usize::try_from(number).ok());
        let expected = || self.expected(&format!("a whole number from {} to {}", range.start(), range.end()));
        number.filter(|number| range.contains(number)).ok_or_else(expected)
    }

    /// Converts the value to JSON. The TOML parser's nesting limit bounds the recursion.
    pub(crate) fn json(&self) -> Result<Json, ScriptError> {
        let inner = |value| Self { value, ..*self }.json();
        let unfit = || self.error(format!("a number in {} does not fit into JSON", clip(self.key)));
        Ok(match self.value.get_ref() {
            DeValue::String(text) => Json::from(&**text),
            DeValue::Boolean(truth) => Json::from(*truth),
            DeValue::Datetime(time) => Json::from(time.to_string()),
            DeValue::Integer(number) => {
                i64::from_str_radix(number.as_str(), number.radix()).map_err(|_| unfit())?.into()
            }
            DeValue::Float(number) => Json::Number(
                number.as_str().parse().ok().and_then(serde_json::Number::from_f64).ok_or_else(unfit)?,
            ),
            DeValue::Array(items) => items.iter().map(inner).collect::<Result<_, _>>()?,
            DeValue::Table(entries) => {
                let pairs = entries.iter().map(|(key, value)| Ok((key.get_ref().to_string(), inner(value)?)));
                Json::Object(pairs.collect::<Result<_, ScriptError>>()?)
            }
        })
    }
}
