//! Finds the string literals of SQL that are secrets by their place: after a secret's name, or inside a hash function.

use std::ops::Range;

use super::names;
use super::shapes::quoted;

/// SQL functions whose string arguments are treated as secrets.
const PASSWORD_FUNCTIONS: [&str; 3] = ["crypt", "pgp_sym_encrypt", "pgp_sym_decrypt"];
/// SQL functions whose arguments are masked only if the statement has a secret-like name, because hashes also
/// serve as advisory lock keys.
const HASH_FUNCTIONS: [&str; 8] = ["md5", "sha1", "sha224", "sha256", "sha384", "sha512", "digest", "hmac"];
/// The shortest hash argument that is masked. A shorter one is probably an option, as in `gen_salt('bf')`.
const ARGUMENT_BYTES_MIN: usize = 5;
/// The shortest literal that is masked after a secret's name. A shorter one is probably a state, as in
/// `('password', 'active')`.
const VALUE_BYTES_MIN: usize = 8;

fn is_of_word(letter: char) -> bool {
    letter.is_ascii_alphanumeric() || letter == '_'
}

fn is_one_of(word: &str, words: &[&str]) -> bool {
    words.iter().any(|known| known.eq_ignore_ascii_case(word))
}

pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    if !text.contains('\'') {
        return found;
    }
    let mut names_a_secret = None;
    // `calls` is the stack of open calls, `hashing` counts its hash functions, `last` is the last literal.
    let (mut calls, mut hashing, mut last) = (Vec::new(), 0, None::<Range<usize>>);
    let mut at = 0;
    while let Some(offset) = text.get(at..).and_then(|rest| rest.find(['(', ')', '\''])) {
        let (before, rest) = text.split_at(at + offset);
        at += offset + 1;
        if rest.starts_with('(') {
            let word = before.trim_end().rsplit(|letter| !is_of_word(letter)).next().unwrap_or_default();
            let has_name =
                || text.split(|letter| !is_of_word(letter)).any(|word| names::kind(word).is_some());
            let hashes = is_one_of(word, &PASSWORD_FUNCTIONS)
                || is_one_of(word, &HASH_FUNCTIONS) && *names_a_secret.get_or_insert_with(has_name);
            hashing += usize::from(hashes);
            calls.push((word, hashes));
        } else if rest.starts_with(')') {
            hashing -= usize::from(calls.pop().is_some_and(|(_, hashes)| hashes));
        } else if let Some((call, _)) = calls.last() {
            let span = quoted(text, at, '\'');
            let value = &text[span.clone()];
            let is_hashed =
                hashing > 0 && value.len() >= ARGUMENT_BYTES_MIN && !is_one_of(value, &HASH_FUNCTIONS);
            let follows_name = last.is_some_and(|name| {
                let between = text[name.end + 1..before.len()].trim();
                let is_next = between.ends_with(',') && between.matches([',', '(', ')']).count() == 1;
                is_next && names::is_secret_setting(&text[name], value)
            });
            if is_hashed || follows_name && value.len() >= VALUE_BYTES_MIN && !call.eq_ignore_ascii_case("in")
            {
                found.push(span.clone());
            }
            at = span.end + 1;
            last = Some(span);
        }
    }
    found
}
