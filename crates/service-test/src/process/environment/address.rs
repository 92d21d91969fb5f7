//! Finds PostgreSQL URLs and connection strings in a value, and rewrites them for the scratch database.
//!
//! Parsing is lenient, because real URLs have unescaped passwords and lists of hosts.

use std::ops::Range;

use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};

use super::Scratch;
use super::server::{Server, split_port};

/// The URL schemes that mean PostgreSQL, without any `jdbc:` prefix or `+driver` suffix.
const SCHEMES: [&str; 8] = ["postgres", "postgresql", "postgis", "pgsql", "psql", "pg", "timescale", "ecto"];
/// Parameters that say where to connect and as whom, in lower case and without `_`, `-` and spaces.
const ADDRESS_KEYS: [&str; 18] = [
    "host",
    "hostaddr",
    "server",
    "port",
    "socket",
    "socketdir",
    "socketfactory",
    "unixsock",
    "service",
    "dbname",
    "database",
    "db",
    "user",
    "username",
    "userid",
    "password",
    "passfile",
    "cloudsqlinstance",
];
/// Connection parameters to remove because the proxy cannot satisfy them, besides those with `ssl` or `tls`.
const TLS_KEYS: [&str; 5] =
    ["channelbinding", "gssencmode", "requireauth", "trustservercertificate", "targetsessionattrs"];
/// The characters that may separate several URLs in one variable.
const SEPARATORS: [char; 4] = [',', ';', ' ', '\n'];
const RESERVED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'_').remove(b'-').remove(b'.');

struct Url<'a> {
    /// The URL's byte range in the variable's value, starting after the scheme's colon.
    span: Range<usize>,
    is_jdbc: bool,
    hosts: &'a str,
    database: &'a str,
    parameters: Vec<(&'a str, &'a str)>,
}

/// A key-value connection string: libpq's `host=a dbname=b`, PHP's `pgsql:host=a;…` or .NET's `Host=a;…`.
struct Keywords<'a> {
    dialect: Dialect,
    pairs: Vec<(&'a str, &'a str)>,
}

#[derive(Clone, Copy)]
enum Dialect {
    Libpq,
    Pdo,
    Npgsql,
}

/// The servers in a variable's PostgreSQL URLs or connection string. `None` if it contains neither.
pub(super) fn servers(value: &str) -> Option<Vec<Server>> {
    let urls = urls(value);
    if urls.is_empty() {
        return Keywords::parse(value).map(|keywords| servers_of("", &keywords.pairs));
    }
    Some(urls.iter().flat_map(|url| servers_of(url.hosts, &url.parameters)).collect())
}

/// The value with each address replaced by that of the scratch database.
pub(crate) fn redirect(value: &str, scratch: &Scratch) -> String {
    let urls = urls(value);
    if urls.is_empty()
        && let Some(keywords) = Keywords::parse(value)
    {
        return keywords.redirect(scratch);
    }
    let mut redirected = value.to_owned();
    for url in urls.iter().rev() {
        redirected.replace_range(url.span.clone(), &url.redirect(scratch));
    }
    redirected
}

/// The database name in the first PostgreSQL URL or connection string of `value`.
pub(super) fn database(value: &str) -> Option<String> {
    let name = urls(value).first().map(|url| url.database);
    name.or_else(|| Keywords::parse(value).map(|keywords| keywords.database())).map(str::to_owned)
}

fn plain(key: &str) -> String {
    key.to_lowercase().replace(['_', '-', ' '], "")
}

fn is_kept(key: &str) -> bool {
    let key = plain(key);
    let is_tls = key.contains("ssl") || key.contains("tls") || TLS_KEYS.contains(&key.as_str());
    // A lenient parser takes an `@` in a key for the end of the login.
    !is_tls && !key.contains('@') && !ADDRESS_KEYS.contains(&key.as_str())
}

fn servers_of(hosts: &str, parameters: &[(&str, &str)]) -> Vec<Server> {
    let decoded = |text: &str| percent_decode_str(text.trim_matches('\'')).decode_utf8_lossy().into_owned();
    let values = |keys: &[&str]| {
        let given = parameters.iter().filter(|(key, _)| keys.contains(&plain(key).as_str()));
        given.flat_map(|(_, value)| value.split(',')).map(decoded).collect::<Vec<_>>()
    };
    let mut addresses = values(&["host", "hostaddr", "server", "socketdir"]);
    if addresses.is_empty() || !hosts.is_empty() {
        addresses.extend(hosts.split(',').map(decoded));
    }
    let ports = values(&["port"]);
    let server = |(index, address): (usize, &String)| match (
        split_port(address),
        ports.get(index).or(ports.first()),
    ) {
        ((host, _), Some(port)) => Server::new(host, port),
        (_, None) => Server::at(address, ""),
    };
    addresses.iter().enumerate().map(server).collect()
}

/// Finds all PostgreSQL URLs in a value, even amid other text, as in `JAVA_OPTS`.
fn urls(value: &str) -> Vec<Url<'_>> {
    let is_scheme_letter = |letter: char| letter.is_ascii_alphanumeric() || "+:_".contains(letter);
    // Two offsets per URL: the start of its scheme, and the byte after the scheme's colon.
    let mut starts: Vec<(usize, usize)> = Vec::new();
    for (at, _) in value.match_indices("://") {
        let start = value[..at].trim_end_matches(is_scheme_letter).len();
        let scheme = value[start..at].to_lowercase();
        let is_separate = starts.last().is_none_or(|(_, last)| value[*last..start].contains(SEPARATORS));
        if is_separate && scheme.split([':', '+']).any(|word| SCHEMES.contains(&word)) {
            starts.push((start, at + 1));
        }
    }
    if starts.is_empty() && value.starts_with("jdbc:postgresql:") {
        starts.push((0, "jdbc:postgresql:".len()));
    }
    let url = |(index, (start, rest)): (usize, &(usize, usize))| {
        let end = starts.get(index + 1).and_then(|(next, _)| value[..*next].rfind(SEPARATORS));
        let mut text = value[*rest..end.unwrap_or(value.len())].trim_end_matches(SEPARATORS);
        if *start > 0 {
            text = text.split([' ', '\n', '"', '\'']).next().unwrap_or_default();
        }
        Url::parse(text, *rest, value[*start..].starts_with("jdbc:"))
    };
    starts.iter().enumerate().map(url).collect()
}

impl<'a> Url<'a> {
    fn parse(text: &'a str, start: usize, is_jdbc: bool) -> Self {
        // The login ends at the last `@` that is not in a parameter's value.
        let first_value = text.find('?').and_then(|query| Some(query + text[query..].find('=')?));
        let login_end = text[..first_value.unwrap_or(text.len())].rfind('@');
        let rest = match (login_end, text.strip_prefix("//")) {
            (Some(at), _) => &text[at + 1..],
            (None, rest) => rest.unwrap_or(text),
        };
        let (place, query) = rest.split_once('?').unwrap_or((rest, ""));
        let hosts = if text.starts_with("//") { place.split('/').next().unwrap_or_default() } else { "" };
        let parameters = query.split('&').filter_map(|pair| pair.split_once('=')).collect();
        let database = place.rsplit('/').next().filter(|last| *last != hosts).unwrap_or_default();
        Self { span: start..start + text.len(), is_jdbc, hosts, database, parameters }
    }

    fn redirect(&self, scratch: &Scratch) -> String {
        let [name, user, password] = [scratch.name_for(self.database), &scratch.user, &scratch.password]
            .map(|text| utf8_percent_encode(text, RESERVED));
        let kept = self.parameters.iter().filter(|(key, _)| is_kept(key));
        let mut parameters: Vec<_> = kept.map(|(key, value)| format!("{key}={value}")).collect();
        let mut login = String::new();
        if self.is_jdbc {
            parameters.extend([format!("user={user}"), format!("password={password}")]);
        } else {
            login = format!("{user}:{password}@");
        }
        // Preserve `sslmode=disable`, without which Go's lib/pq demands TLS.
        let disables_tls = self.parameters.contains(&("sslmode", "disable"));
        if disables_tls {
            parameters.push("sslmode=disable".to_owned());
        }
        let query = if parameters.is_empty() { String::new() } else { format!("?{}", parameters.join("&")) };
        format!("//{login}{}:{}/{name}{query}", scratch.host, scratch.port)
    }
}

impl<'a> Keywords<'a> {
    fn parse(value: &'a str) -> Option<Self> {
        let separated = |text: &'a str| -> Option<Vec<_>> {
            let pairs = text.split(';').filter(|pair| !pair.trim().is_empty());
            pairs.map(|pair| pair.split_once('=').map(|(key, value)| (key.trim(), value.trim()))).collect()
        };
        let has = |pairs: &[(&str, &str)], wanted: &str| pairs.iter().any(|(key, _)| plain(key) == wanted);
        if let Some(rest) = value.strip_prefix("pgsql:") {
            return Some(Self { dialect: Dialect::Pdo, pairs: separated(rest)? });
        }
        if let Some(pairs) = separated(value).filter(|pairs| has(pairs, "database")) {
            // `Server=` could also be SQL Server or MySQL, so require port 5432 or Npgsql's own keys.
            let has_port = pairs.iter().any(|(key, value)| plain(key) == "port" && *value == "5432");
            let is_npgsql = has_port || has(&pairs, "host") && has(&pairs, "username");
            return is_npgsql.then_some(Self { dialect: Dialect::Npgsql, pairs });
        }
        let pairs = libpq_pairs(value)?;
        let is_libpq = has(&pairs, "dbname") || has(&pairs, "host") && has(&pairs, "user");
        is_libpq.then_some(Self { dialect: Dialect::Libpq, pairs })
    }

    fn database(&self) -> &'a str {
        let pair = self.pairs.iter().find(|(key, _)| ["dbname", "database"].contains(&plain(key).as_str()));
        pair.map_or("", |(_, value)| value.trim_matches('\''))
    }

    fn redirect(&self, scratch: &Scratch) -> String {
        let libpq_keys = ["host", "port", "dbname", "user", "password"];
        let (prefix, separator, keys) = match self.dialect {
            Dialect::Libpq => ("", " ", libpq_keys),
            Dialect::Pdo => ("pgsql:", ";", libpq_keys),
            Dialect::Npgsql => ("", ";", ["Host", "Port", "Database", "Username", "Password"]),
        };
        let port = scratch.port.to_string();
        let values =
            [&scratch.host, &port, scratch.name_for(self.database()), &scratch.user, &scratch.password];
        let kept =
            self.pairs.iter().copied().filter(|pair| is_kept(pair.0) || *pair == ("sslmode", "disable"));
        let pairs = keys.into_iter().zip(values).chain(kept).map(|(key, value)| format!("{key}={value}"));
        format!("{prefix}{}", pairs.collect::<Vec<_>>().join(separator))
    }
}

/// Splits a libpq connection string into keys and values. Quoted values keep their quotes.
fn libpq_pairs(text: &str) -> Option<Vec<(&str, &str)>> {
    let mut pairs = Vec::new();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let (key, after) = rest.split_once('=')?;
        let (key, after) = (key.trim(), after.trim_start());
        if !key.chars().all(|letter| letter.is_ascii_alphabetic() || letter == '_') {
            return None;
        }
        let end = match after.strip_prefix('\'') {
            Some(inner) => inner.match_indices('\'').find(|(at, _)| !inner[..*at].ends_with('\\'))?.0 + 2,
            None => after.find(char::is_whitespace).unwrap_or(after.len()),
        };
        pairs.push((key, &after[..end]));
        rest = after[end..].trim_start();
    }
    Some(pairs)
}
