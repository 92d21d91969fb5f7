//! Splits a cell into words, times and the text between them, and names the place of each.

use std::borrow::Cow;
use std::collections::HashMap;
use std::hash::Hash;

use serde_json::Value as Json;

use super::times::{self, Moment};

const UUID_LENGTH: usize = 36;
/// Punctuation that counts as part of a word, since it occurs in base64, JWTs and password hashes.
const WORD_SIGNS: &str = "_-+/=.$~";
const EPOCH_SECONDS_DIGITS: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    Separator,
    Word,
    Uuid,
    Time(Moment),
}

#[derive(Debug, Clone)]
pub(super) struct Token<'a> {
    pub kind: Kind,
    pub text: &'a str,
    /// The two JSON keys or words before the token. They distinguish, say, an id from an amount in one cell.
    pub context: [&'a str; 2],
}

/// Splits a cell into tokens. A time of day without a date gets the date of `today`.
pub(super) fn split(cell: &str, today: Moment) -> Vec<Token<'_>> {
    let is_json = cell.starts_with(['{', '[']);
    let mut tokens = Vec::new();
    let mut context = [""; 2];
    let mut rest = cell;
    while !rest.is_empty() {
        let (kind, length) = uuid_or_time(rest, today).unwrap_or_else(|| word_or_separator(rest, today));
        let (text, after) = rest.split_at(length);
        tokens.push(Token { kind, text, context });
        let is_key = after.trim_start_matches('\\').starts_with("\":")
            && text.chars().all(|letter| letter.is_alphabetic() || letter == '_');
        let is_prose =
            !is_json && after.starts_with([' ', ':']) && text.chars().skip(1).all(char::is_lowercase);
        if kind == Kind::Word && text.starts_with(char::is_alphabetic) && (is_key || is_prose) {
            context = [context[1], text];
        }
        rest = after;
    }
    tokens
}

/// The UUID or time that `text` starts with, and its length.
fn uuid_or_time(text: &str, today: Moment) -> Option<(Kind, usize)> {
    if text.get(..UUID_LENGTH).is_some_and(|start| uuid::Uuid::try_parse(start).is_ok()) {
        return Some((Kind::Uuid, UUID_LENGTH));
    }
    times::parse(text, today).map(|(moment, length)| (Kind::Time(moment), length))
}

/// The word or separator that `text` starts with, and its length.
fn word_or_separator(text: &str, today: Moment) -> (Kind, usize) {
    let is_word = |sign: char| sign.is_alphanumeric() || WORD_SIGNS.contains(sign);
    let starts_word = text.starts_with(is_word);
    let mut previous = ' ';
    let mut length = text.len();
    for (at, sign) in text.char_indices() {
        let starts_shape =
            at > 0 && !previous.is_alphanumeric() && uuid_or_time(&text[at..], today).is_some();
        if is_word(sign) != starts_word || starts_shape {
            length = at;
            break;
        }
        previous = sign;
    }
    // Strip a final dot only before a space, where it ends a sentence. A random token may end with one too.
    let is_full_stop = length > 1 && text[..length].ends_with('.') && text[length..].starts_with(' ');
    if starts_word { (Kind::Word, length - usize::from(is_full_stop)) } else { (Kind::Separator, length) }
}

/// Splits a word into numbers and what lies between them. Seconds since 1970 keep their fraction.
pub(super) fn parts(word: &str) -> Vec<&str> {
    let digits = |text: &str| text.bytes().take_while(u8::is_ascii_digit).count();
    let mut parts = Vec::new();
    let mut rest = word;
    while !rest.is_empty() {
        let length = match digits(rest) {
            0 => rest.find(|sign: char| sign.is_ascii_digit()).unwrap_or(rest.len()),
            EPOCH_SECONDS_DIGITS => match rest[EPOCH_SECONDS_DIGITS..].strip_prefix('.').map(digits) {
                Some(fraction @ 1..) => EPOCH_SECONDS_DIGITS + 1 + fraction,
                _ => EPOCH_SECONDS_DIGITS,
            },
            length => length,
        };
        let (part, after) = rest.split_at(length);
        parts.push(part);
        rest = after;
    }
    parts
}

pub(super) fn is_number(part: &str) -> bool {
    part.starts_with(|sign: char| sign.is_ascii_digit())
}

/// Sorts the members of id-keyed JSON objects by value, since the order of generated ids is arbitrary.
pub(crate) fn with_ordered_members(cell: &str) -> Cow<'_, str> {
    let json = cell.starts_with(['{', '[']).then(|| serde_json::from_str(cell).ok()).flatten();
    json.filter(has_ids_as_keys).map_or(Cow::Borrowed(cell), |json| Cow::Owned(print(&json)))
}

fn has_digit(text: &str) -> bool {
    text.contains(|sign: char| sign.is_ascii_digit())
}

fn has_ids_as_keys(json: &Json) -> bool {
    match json {
        Json::Array(items) => items.iter().any(has_ids_as_keys),
        Json::Object(members) => {
            members.keys().filter(|key| has_digit(key)).count() > 1 || members.values().any(has_ids_as_keys)
        }
        _ => false,
    }
}

fn print(json: &Json) -> String {
    match json {
        Json::Array(items) => format!("[{}]", items.iter().map(print).collect::<Vec<_>>().join(", ")),
        Json::Object(members) => {
            let mut members: Vec<_> =
                members.iter().map(|(key, value)| (key.as_str(), print(value))).collect();
            members.sort_by_cached_key(|(key, value)| {
                let name = if has_digit(key) { "" } else { key };
                let words: String = value.split('"').filter(|piece| !has_digit(piece)).collect();
                (name, words, value.clone())
            });
            let members = members.iter().map(|(key, value)| format!("{}: {value}", Json::from(*key)));
            format!("{{{}}}", members.collect::<Vec<_>>().join(", "))
        }
        other => other.to_string(),
    }
}

/// The items that `all` has more often than `other`.
pub(super) fn surplus<'a, T: Eq + Hash>(all: &'a [T], other: &'a [T]) -> impl Iterator<Item = &'a T> {
    let mut counts: HashMap<&T, usize> = HashMap::new();
    for item in other.iter() {
        *counts.entry(item).or_default() += 1;
    }
    all.iter().filter(move |item| match counts.get_mut(item) {
        Some(count @ 1..) => {
            *count -= 1;
            false
        }
        _ => true,
    })
}
