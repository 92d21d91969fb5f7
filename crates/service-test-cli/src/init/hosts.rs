//! Advises on host names that resolve only inside Compose, when a process has failed.
//!
//! The names come from the compose file and the project's code, because many errors do not print the host. No name is
//! looked up.

use std::collections::BTreeSet;
use std::path::Path;

use regex::Regex;

use super::compose::Compose;
use super::container::Kind;
use super::files::{self, pattern};
use crate::folder_of;

const HOSTS_FILE: &str = "/etc/hosts";
/// The most files that are searched for a host name.
const FILES_MAX: usize = 2_000;
/// The servers that the guard replaces with the test's own.
const GUARDED: [Kind; 5] = [Kind::Postgres, Kind::Redis, Kind::Rabbit, Kind::Kafka, Kind::Sqs];

/// Whether a process's output has the error of a resolver, in the words of a common runtime.
pub fn has_lookup_error(output: &str) -> bool {
    pattern!(
        r"\bENOTFOUND|EAI_AGAIN|gaierror|UnknownHost|(?i:no such host|service not known|name resolution|nodename nor|nxdomain|translate host name|resolve host|lookup address|DNS (lookup|resolution) failed)|Failed to resolve '|tcp: lookup "
    )
    .is_match(output)
}

/// The remedy for a test whose process has failed with this `output`, if a host name may be the cause.
pub fn advice(test_file: &Path, output: &str, is_guarded: bool) -> Option<String> {
    let names = compose_hosts(test_file, output).unwrap_or_default();
    let (cause, names) = match Vec::from_iter(names).join(" ") {
        names if !names.is_empty() => {
            ("The project uses a host name that may resolve only inside Compose.", names)
        }
        _ if has_lookup_error(output) => ("A host name did not resolve.", "NAME".to_owned()),
        _ => return None,
    };
    // Without the guard, the loopback address would lead to the user's own server.
    Some(match is_guarded {
        true => format!(
            "{cause} If it is fixed in the code, add the line `127.0.0.1 {names}` to {HOSTS_FILE}. Connections to \
             PostgreSQL, Redis or a broker under that name then lead to the test's own."
        ),
        false => format!(
            "{cause} Read the address from a variable, and set that in env to a placeholder such as {{{{database_url}}}}."
        ),
    })
}

/// The hosts of the compose file's servers that the output or the project uses, and that the hosts file lacks.
fn compose_hosts(test_file: &Path, output: &str) -> Option<BTreeSet<String>> {
    let compose = Compose::find(&folder_of(test_file).canonicalize().ok()?, None)?;
    let hosts = files::read(Path::new(HOSTS_FILE));
    let known = BTreeSet::from_iter(
        hosts.lines().filter_map(|line| line.split('#').next()).flat_map(str::split_whitespace),
    );
    let servers = compose.containers().ok()?.into_iter().filter(|server| GUARDED.contains(&server.kind()));
    let names = servers.flat_map(|server| server.aliases.into_iter().chain([server.name]));
    let names = names.filter(|name| pattern!(r"^[\w.-]+$").is_match(name) && !known.contains(name.as_str()));
    let uses = Vec::from_iter(names.filter_map(|name| Some((use_as_host(&name)?, name))));
    let is_read = |file: &Path| {
        let is_other = pattern!(r"^\.env$|\.(rs|cs|php|exs?|scala|properties|ya?ml|toml|json|ini|conf)$")
            .is_match(files::name(file));
        files::is_source(file) || is_other && !files::name(file).contains("compose")
    };
    let sources = files::below(&compose.root, files::DEPTH_MAX).filter(|file| is_read(file)).take(FILES_MAX);
    let mut found = BTreeSet::new();
    for text in sources.map(|file| files::read(&file)).chain([output.to_owned()]) {
        found.extend(uses.iter().filter(|(usage, _)| usage.is_match(&text)).map(|(_, name)| name.clone()));
    }
    Some(found)
}

/// A pattern for `name` in a URL, before a port, or as the value of a setting such as `host`.
fn use_as_host(name: &str) -> Option<Regex> {
    let name = regex::escape(name);
    let before = r#"://|[\w*}]@|(?i:host|hostname|server)["']?\s*[=:]\s*["']?|(host|host name|Parameters|Redis)[ (]["']|(ENOTFOUND|EAI_AGAIN|lookup|HostException:) "#;
    Regex::new(&format!(r#"({before}){name}(:[0-9{{$%]|[/"'`;,\s]|$)|["'`=,\s]{name}:[0-9]{{4}}"#)).ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_host_is_told_from_other_uses_of_its_name() {
        let usage = use_as_host("postgres").unwrap();
        for text in ["pg://a:b@postgres/c", "['postgres:5432']", "Host=postgres;", r#""HOST": "postgres""#] {
            assert!(usage.is_match(text), "{text}");
        }
        for text in ["postgres://postgres:secret@localhost", "image: postgres:16", "host = postgres.host"] {
            assert!(!usage.is_match(text), "{text}");
        }
    }
}
