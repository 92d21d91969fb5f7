//! Finds secrets in a text by their shape or by the name before them, also where the text was cut.

use std::ops::Range;
use std::sync::LazyLock;

use regex::Regex;

use super::names::{self, Kind};
use super::{ELLIPSIS, MASK, literals};

/// The most bytes before a `:` or `=` that are read as the name of a value.
const NAME_BYTES_MAX: usize = 64;
/// The maximum length of a word that still counts as prose rather than as a token.
const WORD_BYTES_MAX: usize = 14;

/// Regexes for well-known secret formats, each after substrings that serve as a fast prefilter. The secret is
/// the capture group that matched, or else the whole match.
const PATTERNS: [(&[&str], &str); 10] = [
    // Password hashes in the form of crypt(3).
    (
        &["$2", "$a", "$s", "$p", "$b", "$1$", "$5$", "$6$", "$7$", "$y$", "$P$"],
        concat!(
            r"\$(?:2[abxy]?|[1567]|y\$j[0-9A-Za-z]*|P|apr1|argon2(?:id|i|d)|scrypt|pbkdf2[0-9a-z-]*|bcrypt[0-9a-z-]*)\$",
            r"[0-9A-Za-z./+=$,_-]*[0-9A-Za-z./+=$_-]",
        ),
    ),
    // Password hashes of Django, Werkzeug and PostgreSQL.
    (
        &["pbkdf2", "argon2", "crypt", "md5$", "sha1$", "SCRAM-"],
        concat!(
            r"\b(?:pbkdf2[_:]sha[0-9:]+|argon2|bcrypt(?:_sha256)?|scrypt[0-9:]*|md5|sha1|SCRAM-SHA-256)\$",
            r"[0-9A-Za-z./+=$:,_-]*[0-9A-Za-z./+=$_-]",
        ),
    ),
    (&["md5"], r"\b(md5[0-9a-f]{32})\b|\b(md5[0-9a-f]+)…"),
    (&["eyJ"], r"(eyJ[0-9A-Za-z_-]{5,}(?:\.[0-9A-Za-z_-]+)+)|(eyJ[0-9A-Za-z_-]+)\.?…"),
    (&["Basic "], r"\bBasic ([0-9A-Za-z+/]{15,}=*|[0-9A-Za-z+/]+=+)"),
    (&["k_live_", "k_test_", "whsec_"], r"\b(?:[sr]k_(?:live|test)|whsec)_[0-9A-Za-z+/=]{4,}"),
    (&["PRIVATE KEY-"], r"-----BEGIN [A-Z ]*PRIVATE KEY-----([^-…]+)"),
    (&["PASSWORD '", "password '"], r"\b(?:PASSWORD|password) '((?:[^']|'')+)"),
    // A webhook URL of Slack, Discord or Teams is itself the credential.
    (
        &["hooks.slack.com/", "/api/webhooks/", "webhook.office.com/"],
        r"(?:hooks\.slack\.com/[a-z]+|discord(?:app)?\.com/api/webhooks|webhook\.office\.com/[a-z0-9]+)/([0-9A-Za-z/@_-]+)",
    ),
    // The user is the secret in a DSN of Sentry, and in a Git URL with a token.
    (&["://"], r"://([0-9A-Za-z_.~%-]{16,})[@…]|https?://([0-9A-Za-z_.~%-]+)@"),
];

static COMPILED: LazyLock<[Regex; PATTERNS.len()]> = LazyLock::new(|| {
    PATTERNS.map(|(_, pattern)| Regex::new(pattern).expect("the tests compile every pattern"))
});

/// Returns the byte ranges in `text` that look like secrets. They may overlap.
pub(super) fn find(text: &str) -> Vec<Range<usize>> {
    let mut found = Vec::new();
    for (index, (hints, _)) in PATTERNS.iter().enumerate() {
        if hints.iter().any(|hint| text.contains(hint)) {
            for groups in COMPILED[index].captures_iter(text) {
                found.extend(
                    groups.iter().skip(1).flatten().next().or(groups.get(0)).map(|group| group.range()),
                );
            }
        }
    }
    let after = |marker: &'static str| text.match_indices(marker).map(move |(at, _)| at + marker.len());
    found.extend(after("://").filter_map(|start| url_password(text, start)));
    found.extend(after("Bearer ").chain(after("bearer ")).filter_map(|start| bearer_token(text, start)));
    found.extend(after("; name=\"").filter_map(|start| multipart_field(text, start)));
    found.extend(text.match_indices([':', '=']).filter_map(|(at, _)| named_value(text, at)));
    found.extend(literals::find(text));
    for span in &mut found {
        span.end = span.start + text[span.clone()].trim_end_matches(ELLIPSIS).len();
    }
    found.retain(|span| !span.is_empty() && !is_masked(&text[span.clone()]));
    found
}

pub(crate) fn is_masked(value: &str) -> bool {
    let value = value.strip_prefix("Bearer ").unwrap_or(value);
    let is_number = |rest: &str| rest.bytes().all(|byte| byte.is_ascii_digit());
    value.strip_prefix(MASK).is_some_and(is_number) || value.starts_with("{{") && value.ends_with("}}")
}

/// The range from `start` to the first character that satisfies `ends`, or to the end of the text.
fn until(text: &str, start: usize, ends: impl Fn(char) -> bool) -> Range<usize> {
    start..text[start..].find(ends).map_or(text.len(), |length| start + length)
}

fn ends_word(letter: char) -> bool {
    letter.is_whitespace() || "\"'`\\<>".contains(letter)
}

/// Whether a value is an ordinary word and not a credential, like "token" in "Bearer token is missing".
fn is_plain_word(value: &str) -> bool {
    let word = value.trim_end_matches(['.', ':', '!']);
    word.len() <= WORD_BYTES_MAX && word.bytes().skip(1).all(|byte| byte.is_ascii_lowercase())
}

/// Finds the password of a URL whose authority begins at `start`. It may contain an unescaped `@` or `/`.
fn url_password(text: &str, start: usize) -> Option<Range<usize>> {
    let user = until(text, start, |letter| ends_word(letter) || ":/@?[".contains(letter));
    let start = text[user.end..].starts_with(':').then_some(user.end + 1)?;
    let rest = &text[until(text, start, ends_word)];
    let after_digits = rest.trim_start_matches(|letter: char| letter.is_ascii_digit());
    let is_port = after_digits.len() < rest.len() && after_digits.starts_with(['/', '?', ',', ELLIPSIS]);
    let length = rest.rfind('@').or_else(|| rest.find(ELLIPSIS))?;
    (!is_port).then_some(start..start + length)
}

fn bearer_token(text: &str, start: usize) -> Option<Range<usize>> {
    let span = until(text, start, |letter| ends_word(letter) || ",;)".contains(letter));
    let is_parameter = text[span.end..].starts_with('"') && text[span.clone()].ends_with("realm=");
    (!is_plain_word(&text[span.clone()]) && !is_parameter).then_some(span)
}

/// Finds the value of a secret multipart field whose name begins at `start`. Lines may have been joined.
fn multipart_field(text: &str, start: usize) -> Option<Range<usize>> {
    let name = until(text, start, |letter| letter == '"');
    names::kind(&text[name.clone()])?;
    let rest = text[name.end..].strip_prefix('"').filter(|rest| !rest.starts_with(';'))?.trim_start();
    let length = [" --", "\r\n--"].iter().filter_map(|boundary| rest.find(boundary)).min();
    let start = text.len() - rest.len();
    Some(start..start + length.unwrap_or(rest.len()))
}

/// Finds the value after the `:` or `=` at `separator`, if it follows a secret's name, as in `token=abc`.
fn named_value(text: &str, separator: usize) -> Option<Range<usize>> {
    let before = &text[..separator];
    let unquoted = before.trim_end_matches(' ').trim_end_matches(['"', '\'', '\\', ')']);
    let is_of_name = |byte: &u8| byte.is_ascii_alphanumeric() || b"_-[]%".contains(byte);
    let name_length = unquoted.bytes().rev().take(NAME_BYTES_MAX).take_while(is_of_name).count();
    let name = unquoted[unquoted.len() - name_length..].trim_end_matches("%5D");
    let kind = names::kind(name)?;

    let is_equals = text[separator..].starts_with('=');
    let after = &text[separator + 1..];
    let is_arrow = is_equals && after.starts_with('>');
    let value = after[usize::from(is_arrow)..].trim_start_matches(' ');
    let start = text.len() - value.len();
    // SQL compares with columns and expressions, and only what stands in single quotes is a value there.
    let may_be_sql = is_equals && !is_arrow && (unquoted.len() < before.len() || value.len() < after.len());
    let span = match value.chars().next()? {
        '\'' => quoted(text, start + 1, '\''),
        '(' if before.ends_with(')') => until(text, start + 1, |letter| letter == ')'),
        _ if may_be_sql => return None,
        '"' => quoted(text, start + 1, '"'),
        '\\' if value.starts_with("\\\"") => {
            start + 2..value[2..].find("\\\"").map_or(text.len(), |length| start + 2 + length)
        }
        '{' | '[' | ':' | '=' | '/' => return None,
        _ if is_equals => bare_assigned(text, start, name)?,
        _ if value.len() == after.len() && unquoted.len() == before.len() => return None,
        _ => bare_after_colon(text, start, name, kind)?,
    };
    names::is_secret(name, &text[span.clone()]).then_some(span)
}

/// The range from `start` to the closing quote. A backslash or a doubled quote is an escape.
pub(super) fn quoted(text: &str, start: usize, quote: char) -> Range<usize> {
    let mut letters = text[start..].char_indices().peekable();
    while let Some((at, letter)) = letters.next() {
        let is_doubled = letter == '\'' && letters.peek().is_some_and(|(_, next)| *next == '\'');
        if letter == '\\' || is_doubled {
            letters.next();
        } else if letter == quote {
            return start..start + at;
        }
    }
    start..text.len()
}

/// Finds an unquoted value after `=`, as in `?token=abc&`. Skips SQL such as `token=$1` or `token=md5(…)`.
fn bare_assigned(text: &str, start: usize, name: &str) -> Option<Range<usize>> {
    let span = until(text, start, |letter| ends_word(letter) || "&;,)".contains(letter));
    let value = &text[span.clone()];
    let after_word = value.trim_start_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == '_');
    let is_parameter =
        value == "?" || value.strip_prefix('$').is_some_and(|rest| rest.starts_with(char::is_numeric));
    let is_column = after_word.strip_prefix('.') == Some(name) || value.strip_suffix("+1") == Some(name);
    (!is_parameter && !is_column && !after_word.starts_with('(')).then_some(span)
}

/// Finds an unquoted value after `:`, as in `password: abc`. Skips prose such as "invalid token: expired".
fn bare_after_colon(text: &str, start: usize, name: &str, kind: Kind) -> Option<Range<usize>> {
    let name = name.to_lowercase();
    if name.ends_with("authorization") || name.ends_with("cookie") {
        let span = until(text, start, |letter| "\r\n\"'\\".contains(letter));
        return (!text[span.clone()].split(' ').all(is_plain_word)).then_some(span);
    }
    let span = until(text, start, |letter| ends_word(letter) || ",}".contains(letter));
    (kind == Kind::Password || !is_plain_word(&text[span.clone()])).then_some(span)
}
