//! Reads `.env` files, and fills `${NAME:-default}`.
//!
//! A test file is committed, so nothing comes from our own environment. Of a `.env` that is no committed example, only booleans
//! and addresses get past [`read`]. An address that becomes no placeholder is hidden later: see [`hide_addresses`].

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use text::dotenv::{Assignment, assignments, braced};

use super::files::{self, pattern};
use super::git;

pub(super) type Env = BTreeMap<String, String>;

/// Long enough for a key that signs tokens.
pub(super) const NO_SECRET: &str = "not-the-real-secret-0123456789abcdef";
/// Followed by a variable's name, this stands in for its value.
const NOT_COPIED: &str = "NOT_COPIED_";
/// An address that is shorter than this, such as a port, may be a part of any other value.
const TELLING_BYTES_MIN: usize = 6;
/// What may follow the name of a `.env` file that is committed as an example.
const EXAMPLE_ENDINGS: [&str; 4] = [".example", ".sample", ".dist", ".template"];
const NESTING_MAX: usize = 8;
const VALUE_BYTES_MAX: usize = 64 * 1024;

/// The file itself, or else its example.
pub(super) fn file_or_example(path: &Path) -> Option<PathBuf> {
    let examples =
        EXAMPLE_ENDINGS.map(|ending| path.with_file_name(format!("{}{ending}", files::name(path))));
    std::iter::once(path.to_owned()).chain(examples).find(|path| path.is_file())
}

/// The variables of a file, or else of its example. Its values may refer to `known`.
pub(super) fn read(path: &Path, known: &Env) -> Env {
    let Some(found) = file_or_example(path) else { return Env::new() };
    let is_example = is_committed_example(&found);
    let mut env = Env::new();
    let text = text::file::read_lossy(&found, files::BYTES_MAX).unwrap_or_default();
    for Assignment { name, value, is_literal, .. } in assignments(&text).filter(|found| !found.is_nested) {
        let value =
            if is_literal { value } else { fill(&value, &|name| env.get(name).or(known.get(name)).cloned()) };
        let value = if is_example { value } else { without_secret(&name, &value) };
        env.insert(name, value);
    }
    env
}

fn is_committed_example(file: &Path) -> bool {
    EXAMPLE_ENDINGS.iter().any(|ending| files::name(file).ends_with(ending)) && !git::is_untracked(file)
}

pub(super) fn is_boolean(value: &str) -> bool {
    pattern!(r"(?i)^(|true|false|yes|no|on|off|0|1)$").is_match(value)
}

/// Whether a name that ends like a secret's is that of a message's key.
pub(super) fn is_routing_key(name: &str) -> bool {
    pattern!(r"(?i)(ROUTING|PARTITION)[_-]KEY$").is_match(name)
}

/// Whether a value stands for one of a `.env` or of another private file, or was made from one.
pub(super) fn is_hidden(value: &str) -> bool {
    value.contains(NOT_COPIED)
}

/// The part of a private file's value that the plan may know.
pub(super) fn without_secret(name: &str, value: &str) -> String {
    let secret =
        pattern!(r"(?i)SECRET|PASSWORD|PRIVATE|WEBHOOK|(PASS|PWD|TOKEN|KEY|KEY_ID|SALT|CREDENTIALS|AUTH)$");
    if is_boolean(value) {
        value.to_owned()
    } else if secret.is_match(name) && !is_routing_key(name) {
        NO_SECRET.into()
    } else {
        address_in(name, value).unwrap_or_else(|| format!("{NOT_COPIED}{name}"))
    }
}

/// The value without its logins and tokens, if it shows where a server or a part of the project is.
fn address_in(name: &str, value: &str) -> Option<String> {
    if let Some(url) = pattern!(r"^([\w+:.-]+://)(\S*@)?([^/?\s]*)([^?\s]*)(\?\S*)?$").captures(value) {
        let is_postgres = url[1].contains("postgres");
        let is_plain =
            |part: &str| is_postgres || pattern!(r"^(|v?\d{1,2}|\d{12}|[a-z_.-]{1,24})$").is_match(part);
        let path =
            Vec::from_iter(url[4].split('/').map(|part| if is_plain(part) { part } else { NO_SECRET }));
        let login = if url.get(2).is_some() { format!("user:{NO_SECRET}@") } else { String::new() };
        let query = url.get(5).filter(|_| is_postgres).map_or("", |query| query.as_str());
        return Some(format!("{}{login}{}{}{}", &url[1], &url[3], path.join("/"), without_passwords(query)));
    }
    let is_named = |ending: &regex::Regex, form: &regex::Regex| ending.is_match(name) && form.is_match(value);
    let is_address =
        is_named(
            pattern!(
                r"(?i)(HOSTS?|HOSTNAME|SERVERS?|ADDRS?|ADDRESS(ES)?|BROKERS?|URL|ENDPOINT|LISTEN|BIND|PORT)$"
            ),
            pattern!(r#"^[\w.:, "\[\]-]+$"#),
        ) || is_named(
            pattern!(r"(?i)(^|_)(DB|DATABASES?|DBNAME|(DB|DATABASE)_NAME)$|^PGDATABASE$|^COMPOSE_PROFILES$"),
            pattern!(r"^[\w.,*-]+$"),
        ) || is_named(pattern!(r"(?i)(DIR|PATH|FOLDER|CONTEXT|FILE)$"), pattern!(r"^\.\.?(/[\w./-]*)?$"));
    let is_connection_string = pattern!(r"(?i)\bhost=").is_match(value);
    (is_address || is_connection_string).then(|| without_passwords(value))
}

fn without_passwords(text: &str) -> String {
    let parameter = pattern!(r"(?i)(password|pwd|secret|token|key)=('[^']*'|[^&;\s]+)");
    parameter.replace_all(text, format!("${{1}}={NO_SECRET}")).into_owned()
}

/// Hides the values of `env` that have an address of one of these `.env` files, or one of the `others` of private
/// files, unless the `committed` text has them.
pub(super) fn hide_addresses(env: &mut Env, env_files: &[PathBuf], others: &[String], committed: &str) {
    let found = env_files.iter().filter_map(|file| file_or_example(file));
    let private = found.filter(|file| !is_committed_example(file));
    let values =
        private.flat_map(|file| read(&file, &Env::new()).into_values()).chain(others.iter().cloned());
    let addresses = Vec::from_iter(values.filter(|value| !is_boolean(value) && value != NO_SECRET));
    for (name, value) in env {
        let is_in_value = |address: &String| {
            address == value || address.len() >= TELLING_BYTES_MIN && value.contains(address.as_str())
        };
        if addresses.iter().any(is_in_value) && !committed.contains(value.as_str()) {
            *value = format!("{NOT_COPIED}{name}");
        }
    }
}

/// Fills variables by the rules of Compose. One that has neither a value nor a default stays as `${NAME}`.
pub(super) fn fill(text: &str, lookup: &dyn Fn(&str) -> Option<String>) -> String {
    fill_nested(text, lookup, NESTING_MAX)
}

fn fill_nested(text: &str, lookup: &dyn Fn(&str) -> Option<String>, levels: usize) -> String {
    let (mut filled, mut rest) = (String::new(), text);
    while let Some((before, after)) =
        rest.split_once('$').filter(|_| levels > 0 && filled.len() < VALUE_BYTES_MAX)
    {
        filled += before;
        let bare = pattern!(r"^[A-Za-z_]\w*").find(after).map(|name| (name.as_str(), &after[name.end()..]));
        let Some((reference, later)) = braced(after).or(bare) else {
            filled.push('$');
            rest = after.strip_prefix('$').unwrap_or(after);
            continue;
        };
        let (name, rule) =
            reference.split_at(reference.find([':', '-', '+', '?']).unwrap_or(reference.len()));
        let value = lookup(name).filter(|value| !value.is_empty() || !rule.starts_with(':'));
        filled += &match (rule.strip_prefix(':').unwrap_or(rule).split_at_checked(1), value) {
            (Some(("+", other)), Some(_)) | (Some(("-", other)), None) => {
                fill_nested(other, lookup, levels - 1)
            }
            (Some(("+", _)), None) => String::new(),
            (_, value) => value.unwrap_or_else(|| format!("${{{name}}}")),
        };
        rest = later;
    }
    filled + rest
}

/// The first variable that [`fill`] has left in a value.
pub(super) fn unset_in(value: &str) -> Option<&str> {
    Some(pattern!(r"\$\{([A-Z_][A-Z0-9_]*)\}").captures(value)?.get(1)?.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_file_in_a_legacy_encoding_is_read_and_its_values_are_hidden() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join(".env");
        std::fs::write(&file, b"# caf\xe9\nDEBUG=true\nSHOP=caf\xe9\nAPI_KEY=caf\xe9\n").unwrap();
        let env = read(&file, &Env::new());
        assert_eq!((env["DEBUG"].as_str(), env["API_KEY"].as_str()), ("true", NO_SECRET));
        assert!(is_hidden(&env["SHOP"]));
    }

    #[test]
    fn variables_are_filled_as_compose_fills_them() {
        let env = Env::from([("A".into(), "a".into()), ("EMPTY".into(), String::new())]);
        let cases = [
            ("$A/${A}", "a/a"),
            ("${B:-b} ${EMPTY:-b} [${EMPTY-b}]", "b b []"),
            ("${B:-${C:-$A}}", "a"),
            ("${A:+yes}${B:+no}", "yes"),
            ("${B:?it is needed} $B", "${B} ${B}"),
            ("$$A 5$ ${A", "$A 5$ ${A"),
        ];
        for (text, expected) in cases {
            assert_eq!(fill(text, &|name| env.get(name).cloned()), expected);
        }
    }
}
