//! Tells by the name of a field, a column or a variable whether its value is a secret.

/// Words in a name that mark its value as a password, even if the value is a number or a plain word.
const PASSWORD_WORDS: [&str; 7] = ["pass", "pwd", "pw", "pin", "otp", "cvv", "cvc"];
const PASSWORD_ENDINGS: [&str; 4] = ["password", "passwd", "passphrase", "passcode"];
const SECRET_WORDS: [&str; 8] = ["auth", "jwt", "bearer", "dsn", "salt", "sid", "sig", "csrf"];
/// Suffixes that mark a name as a secret's, even inside a longer word such as `csrftoken`.
const SECRET_ENDINGS: [&str; 9] = [
    "secret",
    "token",
    "apikey",
    "credential",
    "credentials",
    "authorization",
    "cookie",
    "signature",
    "sessionid",
];
/// Words that make a following `key` a secret, as in `api_key`.
const KEY_KINDS: [&str; 12] = [
    "api",
    "access",
    "private",
    "signing",
    "encryption",
    "license",
    "master",
    "session",
    "app",
    "client",
    "hmac",
    "ssh",
];
/// Words that may follow a secret's name and leave it a secret, as in `password_hash`.
const FORM_WORDS: [&str; 15] = [
    "hash",
    "hashed",
    "digest",
    "encrypted",
    "confirmation",
    "confirm",
    "again",
    "repeat",
    "value",
    "key",
    "base",
    "plain",
    "raw",
    "new",
    "old",
];
/// Words that mark a key or token as not secret. Reports must show idempotency keys and fencing tokens.
const PUBLIC_WORDS: [&str; 6] = ["idempotency", "idempotence", "fencing", "page", "public", "publishable"];
const SETTING_WORDS: [&str; 8] = ["name", "key", "setting", "option", "parameter", "property", "path", "id"];
const SUSPECT_PARTS: [&str; 10] =
    ["secret", "token", "key", "pass", "auth", "cookie", "credential", "signature", "session", "private"];

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Kind {
    /// A secret chosen by a person, which may look like any word or number.
    Password,
    Token,
}

/// Splits `snake_case`, `kebab-case`, `camelCase` or `user[password]` into lower-case words without digits.
fn words(name: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut follows_lower_case = false;
    for letter in name.chars() {
        if letter.is_ascii_uppercase() && follows_lower_case {
            spaced.push(' ');
        }
        spaced.push(if letter.is_ascii_alphabetic() { letter.to_ascii_lowercase() } else { ' ' });
        follows_lower_case = letter.is_ascii_lowercase();
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// The kind of secret that a name suggests, if any. The last word decides, so `token_id` is not a secret.
pub(super) fn kind(name: &str) -> Option<Kind> {
    let words = words(name);
    if words.iter().any(|word| PUBLIC_WORDS.contains(&word.as_str())) {
        return None;
    }
    let mut rest = &words[..];
    while let [before @ .., last] = rest {
        let is_one_of = |words: &[&str]| words.contains(&last.as_str());
        let ends_with = |endings: &[&str]| endings.iter().any(|ending| last.ends_with(ending));
        let is_secret_key =
            last == "key" && before.last().is_some_and(|kind| KEY_KINDS.contains(&kind.as_str()));
        if is_one_of(&PASSWORD_WORDS) || ends_with(&PASSWORD_ENDINGS) {
            return Some(Kind::Password);
        }
        if is_one_of(&SECRET_WORDS) || ends_with(&SECRET_ENDINGS) || is_secret_key {
            return Some(Kind::Token);
        }
        if !is_one_of(&FORM_WORDS) {
            break;
        }
        rest = before;
    }
    None
}

/// Whether a named value is a secret. Booleans never are; numbers and times are only as passwords.
pub(super) fn is_secret(name: &str, value: &str) -> bool {
    let is_constant =
        ["", "t", "f", "true", "false", "null", "none", "{}", "[]"].contains(&value.to_lowercase().as_str());
    let is_number_or_time =
        value.len() < 33 && value.chars().all(|letter| "0123456789-+:. TZ".contains(letter));
    match kind(name) {
        Some(Kind::Password) => !is_constant,
        Some(Kind::Token) => !is_constant && !is_number_or_time,
        None => false,
    }
}

/// Like [`is_secret`] for a name stored as data, as in a settings table. Free text is not taken as a name.
pub(crate) fn is_secret_setting(name: &str, value: &str) -> bool {
    name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_-.:/".contains(&byte))
        && is_secret(name, value)
}

/// Whether a column may hold the names in a table of settings.
pub(crate) fn holds_names(column: &str) -> bool {
    words(column).last().is_some_and(|word| SETTING_WORDS.contains(&word.as_str()))
}

/// Whether a column may hold the values in a table of settings.
pub(crate) fn holds_values(column: &str) -> bool {
    words(column).iter().any(|word| ["value", "val"].contains(&word.as_str()))
}

/// Whether an environment variable holds a secret. Unlike for other names, the ending `_KEY` is enough.
pub(crate) fn is_secret_variable(name: &str, value: &str) -> bool {
    let is_folder = ["PWD", "OLDPWD"].contains(&name);
    !is_folder && is_secret(name, value)
        || is_suspect(name) && words(name).last().is_some_and(|word| word == "key")
}

/// Whether a header, capture or variable name hints at a secret, by substring. Idempotency keys are exempt.
pub(crate) fn is_suspect(name: &str) -> bool {
    let name = name.to_lowercase();
    SUSPECT_PARTS.iter().any(|part| name.contains(part)) && !name.contains("idempot")
}

/// The name by which a column is judged: `key` is a secret in the table `api_token`.
pub(crate) fn of_column(table: &str, column: &str) -> String {
    match column {
        "key" | "value" | "hash" => format!("{} {column}", table.trim_end_matches('s')),
        _ => column.to_owned(),
    }
}
