//! Splits a handler into tokens.
//!
//! It accepts only forms that the script's parser, SQLite and PostgreSQL all read alike, and blanks the comments. A full
//! tokenizer could take for a string or a comment what the database runs.

use sql_check::text::paste_mistake;
use sql_check::{Database, ScriptError};

use super::SQL_BYTES_MAX;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Word,
    /// An identifier in double quotes.
    Quoted,
    /// A string.
    Text,
    Variable,
    /// A backslash command.
    Command,
    /// An operator or a number.
    Symbol,
}

#[derive(Debug)]
pub(super) struct Token {
    pub kind: Kind,
    /// In lower case, without quotes, colon or backslash.
    pub text: String,
    pub line: usize,
    column: usize,
    /// The bytes before it in the text without comments.
    pub offset: usize,
}

impl Token {
    /// Whether it is one of these keywords or symbols.
    pub(super) fn is(&self, texts: &[&str]) -> bool {
        matches!(self.kind, Kind::Word | Kind::Symbol) && texts.contains(&self.text.as_str())
    }

    pub(super) fn error(&self, message: impl Into<String>) -> ScriptError {
        ScriptError { line: self.line, column: self.column, message: message.into() }
    }
}

/// The tokens, and the text with spaces in place of its comments.
pub(super) fn read(text: &str, database: Database) -> Result<(Vec<Token>, String), ScriptError> {
    let text = text::normalize(text);
    if text.len() > SQL_BYTES_MAX {
        let line = text.bytes().take(SQL_BYTES_MAX).filter(|byte| *byte == b'\n').count() + 1;
        let message = format!("the SQL is larger than the limit of {} KiB", SQL_BYTES_MAX >> 10);
        return Err(ScriptError { line, column: 1, message });
    }
    let (mut tokens, mut plain, mut rest) = (Vec::new(), String::new(), text.as_str());
    let (mut line, mut column) = (1, 1);
    while let Some(first) = rest.chars().next() {
        let is_attached = plain.ends_with(|last| is_word(last) || last == '&');
        let found = next(rest, first, is_attached, database);
        let (kind, length) = found.map_err(|message| ScriptError { line, column, message })?;
        let (written, after) = rest.split_at(length);
        match kind {
            Some(kind) => {
                // The rules that follow take `; \gset` for one end of a statement.
                if written.eq_ignore_ascii_case("\\gset")
                    && let Some(Token { offset, .. }) = tokens.pop_if(|last: &mut Token| last.is(&[";"]))
                {
                    plain.replace_range(offset..=offset, " ");
                }
                let bare =
                    if kind == Kind::Symbol { written } else { written.trim_matches([':', '\\', '\'', '"']) };
                tokens.push(Token { kind, text: bare.to_lowercase(), line, column, offset: plain.len() });
                plain.push_str(written);
            }
            None => plain.extend(written.chars().map(|letter| if letter == '\n' { '\n' } else { ' ' })),
        }
        for letter in written.chars() {
            (line, column) = if letter == '\n' { (line + 1, 1) } else { (line, column + 1) };
        }
        rest = after;
    }
    Ok((tokens, plain))
}

/// The same text for handlers that differ only in comments, in the amount of white space, and in the case of their SQL.
pub(crate) fn canonical(tokens: &[Token], plain: &str) -> String {
    let (mut text, mut is_in_command, mut is_in_set) = (String::new(), false, false);
    for (index, token) in tokens.iter().enumerate() {
        let next = tokens.get(index + 1);
        let spaced = &plain[token.offset..next.map_or(plain.len(), |next| next.offset)];
        let (written, is_quoted) = (spaced.trim_end(), matches!(token.kind, Kind::Text | Kind::Quoted));
        // After `\set`, a bare word is a text.
        let keeps_case = is_quoted || is_in_set;
        text.push_str(&if keeps_case { written.to_owned() } else { written.to_ascii_lowercase() });
        is_in_command |= token.kind == Kind::Command;
        is_in_set |= token.kind == Kind::Command && token.text == "set";
        match next {
            // A line break ends a command, and joins two strings.
            Some(next)
                if next.line > token.line && (is_in_command || is_quoted && next.kind == Kind::Text) =>
            {
                text.push('\n');
                (is_in_command, is_in_set) = (false, false);
            }
            Some(_) if written.len() < spaced.len() => text.push(' '),
            _ => {}
        }
    }
    text
}

fn is_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

/// The kind and the length of the token that `rest` starts with. White space and comments have no kind.
fn next(
    rest: &str,
    first: char,
    is_attached: bool,
    database: Database,
) -> Result<(Option<Kind>, usize), String> {
    let end = |from: usize, is_part: fn(char) -> bool| {
        rest[from..].find(|letter| !is_part(letter)).map_or(rest.len(), |end| from + end)
    };
    let second = rest.chars().nth(1).unwrap_or(' ');
    let (kind, length) = match (first, second) {
        _ if first.is_whitespace() => return Ok((None, first.len_utf8())),
        ('-', '-') if rest[2..].trim_start_matches([' ', '\t']).starts_with('@') => {
            return Err(
                "a handler cannot contain a directive; the setup, the sessions and the invariants are fixed"
                    .into(),
            );
        }
        ('-', '-') => return Ok((None, end(0, |letter| letter != '\n'))),
        ('/', '*') => {
            return rest[2..]
                .find("*/")
                .map(|end| (None, end + 4))
                .ok_or_else(|| "this comment is not closed".into());
        }
        ('\'' | '"', _) if is_attached => {
            return Err("put a space before this quote; a handler cannot use prefixes such as E'...'".into());
        }
        ('\'', _) => (Kind::Text, quoted(rest, first)?),
        ('"', _) => (Kind::Quoted, quoted(rest, first)?),
        // The curly quote of `:‘name’` gets the error, and not its colon.
        (':', '‘' | '’') => (Kind::Symbol, 1),
        (':', ':') => (Kind::Symbol, 2),
        (':', '\'') => (Kind::Variable, 1 + quoted(&rest[1..], second)?),
        (':', 'a'..='z' | 'A'..='Z' | '_') => (Kind::Variable, end(1, is_word)),
        ('\\', 'a'..='z' | 'A'..='Z') => (Kind::Command, end(1, is_word)),
        ('0'..='9', _) => (Kind::Symbol, end(0, |letter| letter.is_ascii_digit())),
        _ if is_word(first) => (Kind::Word, end(0, is_word)),
        _ if "()+-*/%<>=!~&|^,.;".contains(first) => (Kind::Symbol, 1),
        (':' | '[' | ']' | '@' | '#' | '?', _) if database == Database::Postgres => (Kind::Symbol, 1),
        ('?' | '$', _) => return Err(format!("{first} cannot be used here; write a value or a :variable")),
        _ => {
            return Err(
                paste_mistake(rest).unwrap_or_else(|| format!("the character {first:?} cannot be used here"))
            );
        }
    };
    Ok((Some(kind), length))
}

/// The length of the string or the identifier that `rest` starts with.
fn quoted(rest: &str, quote: char) -> Result<usize, String> {
    let mut letters = rest.char_indices().skip(1).peekable();
    while let Some((index, letter)) = letters.next() {
        match letter {
            '\n' => break,
            _ if letter == '\\' || letter.is_control() => {
                return Err("a handler cannot have a backslash or a control character between quotes".into());
            }
            _ if letter == quote && letters.next_if(|(_, next)| *next == quote).is_none() => {
                return Ok(index + 1);
            }
            _ => {}
        }
    }
    Err("this quote is not closed on its line".into())
}
