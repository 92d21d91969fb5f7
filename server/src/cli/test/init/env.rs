//! Reads `.env` files, and fills `${NAME:-default}`.
//!
//! A test file is committed, so nothing comes from our own environment, and a secret of a `.env` file is replaced as it
//! is read.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use super::files::{self, pattern};

pub(super) type Env = BTreeMap<String, String>;

/// Long enough for a key that signs tokens.
pub(super) const NO_SECRET: &str = "not-the-real-secret-0123456789abcdef";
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
    let assignment = pattern!(
        r#"(?m)^[ \t]*(?:export[ \t]+)?([\w.-]+)[ \t]*(?:=|: )[ \t]*(?:'([^']*)'|"((?:[^"\\]|\\[\s\S])*)"|(.*))"#
    );
    let is_example = EXAMPLE_ENDINGS.iter().any(|ending| files::name(&found).ends_with(ending));
    let mut env = Env::new();
    for parts in assignment.captures_iter(&files::read(&found)) {
        let filled = |text: &str| fill(text, &|name| env.get(name).or(known.get(name)).cloned());
        let value = match (parts.get(2), parts.get(3)) {
            (Some(literal), _) => literal.as_str().to_owned(),
            (_, Some(quoted)) => filled(&quoted.as_str().replace("\\n", "\n").replace("\\\"", "\"")),
            _ => filled(pattern!(r"(^|\s)#.*").replace(&parts[4], "").trim()),
        };
        env.insert(parts[1].to_owned(), if is_example { value } else { without_secret(&parts[1], &value) });
    }
    env
}

fn without_secret(name: &str, value: &str) -> String {
    let secret =
        pattern!(r"(?i)SECRET|PASSWORD|PRIVATE|WEBHOOK|(PASS|PWD|TOKEN|KEY|KEY_ID|SALT|CREDENTIALS|AUTH)$");
    let is_setting = pattern!(r"(?i)^(|true|false|\d{1,5}[a-z]?)$").is_match(value);
    if secret.is_match(name) && !is_setting && !pattern!(r"(?i)(ROUTING|PARTITION)_KEY$").is_match(name) {
        return NO_SECRET.into();
    }
    let value = pattern!(r"://[^/\s]*@").replace_all(value, format!("://user:{NO_SECRET}@"));
    let parameter = pattern!(r"(?i)(password|secret|token|key)=[^&;\s]+");
    parameter.replace_all(&value, format!("${{1}}={NO_SECRET}")).into_owned()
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

/// Splits a text that starts with `{` into what the braces contain and what follows them.
pub(super) fn braced(text: &str) -> Option<(&str, &str)> {
    let inner = text.strip_prefix('{')?;
    let mut depth = 1;
    let end = inner.find(|letter| {
        depth += i32::from(letter == '{') - i32::from(letter == '}');
        depth == 0
    })?;
    Some((&inner[..end], &inner[end + 1..]))
}

/// The first variable that [`fill`] has left in a value.
pub(super) fn unset_in(value: &str) -> Option<&str> {
    Some(pattern!(r"\$\{([A-Z_][A-Z0-9_]*)\}").captures(value)?.get(1)?.as_str())
}

#[cfg(test)]
mod tests {
    use super::*;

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
