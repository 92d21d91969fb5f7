//! Splits SQL into tokens with byte ranges, using the tokenizer of `sqlparser`.

use std::ops::Range;

use sqlparser::dialect::{Dialect, MySqlDialect, PostgreSqlDialect, SQLiteDialect};
use sqlparser::tokenizer::{Location, Token as Raw, Tokenizer, TokenizerError, Whitespace};

use super::directives;
use crate::failure::Place;
use crate::text::{paste_mistake, plain_spaces_outside};
use crate::{Database, ScriptError};

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Class {
    /// A keyword or an identifier, in lower case.
    Word,
    /// A quoted identifier, in lower case and without its quotes.
    Quoted,
    /// A string in single quotes, without them.
    String,
    /// A comment line that starts with `@`; the text follows the `@`.
    Directive,
    /// A comment that MySQL executes: `/*! ... */`.
    Executable,
    /// An operator, a number, or another kind of literal, as written.
    Other,
}

#[derive(Debug, Clone)]
pub(crate) struct Token {
    pub class: Class,
    pub text: String,
    pub range: Range<usize>,
    pub place: Place,
}

impl Token {
    /// Whether it is this keyword or symbol.
    pub(crate) fn is(&self, text: &str) -> bool {
        matches!(self.class, Class::Word | Class::Other) && self.text == text
    }

    pub(crate) fn is_any(&self, texts: &[&str]) -> bool {
        texts.iter().any(|text| self.is(text))
    }

    pub(crate) fn is_name(&self) -> bool {
        matches!(self.class, Class::Word | Class::Quoted)
    }
}

/// The tokens of `text`, which starts at `origin`, without white space and plain comments.
pub(crate) fn tokenize(text: &str, origin: Place, database: Database) -> Result<Vec<Token>, ScriptError> {
    tokenize_with(text, origin, database, |_| None)
}

/// The tokens of a whole script. A comment that is nearly a directive is an error.
pub(crate) fn tokenize_script(text: &str, database: Database) -> Result<Vec<Token>, ScriptError> {
    tokenize_with(text, Place::START, database, directives::mistake)
}

/// Replaces the no-break spaces outside strings and quoted names. A database would take them for letters of a name.
pub(crate) fn with_plain_spaces(
    text: &str,
    origin: Place,
    database: Database,
) -> Result<String, ScriptError> {
    plain_spaces_outside(text, |plain| {
        // Apart from a directive, only a token in quotes can contain a space.
        let tokens = tokenize(plain, origin, database)?.into_iter();
        Ok(tokens.filter(|token| token.class != Class::Directive).map(|token| token.range).collect())
    })
}

/// Replaces the no-break spaces outside the strings and quoted names of SQL for PostgreSQL. SQL with an open quote, or
/// with the rows of a COPY, stays as it is.
pub fn plain_spaces(sql: &str) -> String {
    with_plain_spaces(sql, Place::START, Database::Postgres).unwrap_or_else(|_| sql.to_owned())
}

/// Fails at the first curly quote, long dash, Markdown fence or colour code outside strings, quoted names and comments.
pub(crate) fn check_pasted(text: &str, origin: Place, database: Database) -> Result<(), ScriptError> {
    let mut suspects =
        text.char_indices().filter_map(|(at, _)| Some((at, paste_mistake(&text[at..])?))).peekable();
    if suspects.peek().is_none() {
        return Ok(());
    }
    let mut raw = Vec::new();
    // The tokens before an error are enough. The parser reports that error, unless a mistake comes first.
    _ = Tokenizer::new(dialect(database), &mask(text, database)).tokenize_with_location_into_buf(&mut raw);
    let offsets = Offsets::new(text);
    let end = raw.last().map_or(0, |last| offsets.of(last.span.end));
    let is_code = |at: usize| {
        let index = raw.partition_point(|token| offsets.of(token.span.end) <= at);
        let Some(token) = raw.get(index) else { return at == end };
        let is_bare_word = matches!(&token.token, Raw::Word(word) if word.quote_style.is_none());
        (is_bare_word || offsets.of(token.span.start) == at) && !is_in_file_name(&text[..at])
    };
    let Some((at, message)) = suspects.find(|(at, _)| is_code(*at)) else { return Ok(()) };
    let (line, column) = (text[..at].matches('\n').count(), last_line(&text[..at]).chars().count());
    Err(place_of(Location::new(line as u64 + 1, column as u64 + 1), origin).error(message))
}

/// Whether the text ends in the argument of `\i`, which needs no quotes.
fn is_in_file_name(before: &str) -> bool {
    let command = last_line(before).split_whitespace().next();
    matches!(command, Some("\\i" | "\\ir" | "\\include" | "\\include_relative"))
}

fn last_line(text: &str) -> &str {
    text.rsplit('\n').next().unwrap_or_default()
}

pub(crate) fn dialect(database: Database) -> &'static dyn Dialect {
    match database {
        Database::Sqlite => &SQLiteDialect {},
        Database::Postgres => &PostgreSqlDialect {},
        Database::Mysql => &MySqlDialect {},
    }
}

/// The place in the file of a location in a text that starts at `origin`.
fn place_of(at: Location, origin: Place) -> Place {
    let (line, column) = (at.line.max(1) as usize, at.column.max(1) as usize);
    Place {
        line: origin.line + line - 1,
        column: if line == 1 { origin.column + column - 1 } else { column },
    }
}

fn tokenize_with(
    text: &str,
    origin: Place,
    database: Database,
    mistake: fn(&str) -> Option<&'static str>,
) -> Result<Vec<Token>, ScriptError> {
    let place = |at| place_of(at, origin);
    let masked = mask(text, database);
    let mut raw = Vec::new();
    if let Err(error) = Tokenizer::new(dialect(database), &masked).tokenize_with_location_into_buf(&mut raw) {
        let start = raw.last().map_or(Location::new(1, 1), |last| last.span.end);
        return Err(place(start).error(explain(&error)));
    }
    let offsets = Offsets::new(text);
    let mut tokens = Vec::<Token>::new();
    for token in raw {
        let range = offsets.of(token.span.start)..offsets.of(token.span.end);
        let (place, written) = (place(token.span.start), text.get(range.clone()).unwrap_or_default());
        let (class, text) = match token.token {
            Raw::CopyData { .. } => {
                return Err(
                    place.error("COPY FROM STDIN needs its rows as pg_dump writes them, up to a line \\.")
                );
            }
            Raw::Whitespace(Whitespace::MultiLineComment(_)) if !written.ends_with("*/") => {
                return Err(place.error("this comment is not closed"));
            }
            Raw::Whitespace(_) if database == Database::Mysql && is_executable(written) => {
                (Class::Executable, String::new())
            }
            Raw::Whitespace(Whitespace::SingleLineComment { .. } | Whitespace::MultiLineComment(_)) => {
                let before = text[..range.start].trim_end_matches([' ', '\t']);
                let starts_line = before.is_empty() || before.ends_with('\n');
                match (directives::of(written).filter(|_| starts_line), mistake(written)) {
                    (Some(directive), _) => (Class::Directive, directive.to_owned()),
                    (None, Some(cause)) => return Err(place.error(cause)),
                    (None, None) => continue,
                }
            }
            Raw::Whitespace(_) | Raw::EOF => continue,
            Raw::Word(word) if word.quote_style.is_none() => (Class::Word, word.value.to_lowercase()),
            Raw::Word(word) => (Class::Quoted, word.value.to_lowercase()),
            Raw::DoubleQuotedString(value) => (Class::Quoted, value.to_lowercase()),
            Raw::SingleQuotedString(value) => (Class::String, value),
            Raw::SemiColon => (Class::Other, ";".to_owned()),
            Raw::Comma => (Class::Other, ",".to_owned()),
            _ => (Class::Other, written.to_owned()),
        };
        let token = Token { class, text, range, place };
        match tokens.last_mut().filter(|last| database == Database::Mysql && are_one_name(last, &token)) {
            Some(last) => {
                (last.class, last.range.end) = (Class::Word, token.range.end);
                last.text = format!("{}{}", last.text, token.text).to_lowercase();
            }
            None => tokens.push(token),
        }
    }
    Ok(tokens)
}

/// A name in MySQL may start with digits, and the tokenizer splits some of those into a number and a word.
fn are_one_name(first: &Token, second: &Token) -> bool {
    let is_part = |token: &Token| {
        matches!(token.class, Class::Word | Class::Other)
            && token.text.chars().all(|letter| letter.is_alphanumeric() || "_$".contains(letter))
    };
    first.range.end == second.range.start && is_part(first) && is_part(second)
}

fn is_executable(comment: &str) -> bool {
    comment.starts_with("/*!") || comment.starts_with("/*M!")
}

fn explain(error: &TokenizerError) -> String {
    let message = error.message.to_lowercase();
    if message.contains("comment") {
        "this comment is not closed".into()
    } else if message.contains("unterminated") || message.contains("close delimiter") {
        "this quote is not closed".into()
    } else {
        error.message.clone()
    }
}

/// Hides what only command-line clients understand, and keeps every character in its place:
/// MySQL's `DELIMITER`. While another delimiter is set, it becomes `;` and semicolons become commas.
/// The random key of psql's `\restrict` must not start like a number such as `0x1f`.
fn mask(text: &str, database: Database) -> String {
    let mut masked = String::with_capacity(text.len());
    let mut delimiter = ";";
    for line in text.split_inclusive('\n') {
        let words: Vec<&str> = line.split_whitespace().take(3).collect();
        let is_hidden = match words[..] {
            [word, new] if database == Database::Mysql && word.eq_ignore_ascii_case("delimiter") => {
                let is_delimiter = new.bytes().all(|byte| byte.is_ascii_punctuation());
                delimiter = if is_delimiter { new } else { delimiter };
                is_delimiter
            }
            _ => false,
        };
        if is_hidden {
            masked.extend(line.chars().map(|letter| if letter == '\n' { letter } else { ' ' }));
        } else if matches!(words[..], ["\\restrict" | "\\unrestrict", _]) {
            masked.push_str(&line.replace('0', "o"));
        } else if delimiter == ";" {
            masked.push_str(line);
        } else if let Some(body) = line.trim_end().strip_suffix(delimiter) {
            masked.extend([&body.replace(';', ","), ";", &" ".repeat(delimiter.len() - 1)]);
            masked.push_str(&line[line.trim_end().len()..]);
        } else {
            masked.push_str(&line.replace(';', ","));
        }
    }
    // The tokenizer would expand these comments into tokens whose places are not those of the text.
    masked.replace("/*!", "/* ")
}

/// Turns lines and columns into byte offsets.
struct Offsets {
    /// The index of each line's first character.
    lines: Vec<usize>,
    /// The offset of each character, and of the end.
    characters: Vec<usize>,
}

impl Offsets {
    fn new(text: &str) -> Self {
        let breaks = text.chars().enumerate().filter(|(_, letter)| *letter == '\n');
        Self {
            lines: [0].into_iter().chain(breaks.map(|(index, _)| index + 1)).collect(),
            characters: text.char_indices().map(|(offset, _)| offset).chain([text.len()]).collect(),
        }
    }

    fn of(&self, at: Location) -> usize {
        let last = self.characters.len() - 1;
        let line = self.lines.get((at.line as usize).saturating_sub(1)).copied().unwrap_or(last);
        self.characters[(line + (at.column as usize).saturating_sub(1)).min(last)]
    }
}
