//! Holds the addresses of external engines, and masks the passwords in their URLs.

/// The schemes of a PostgreSQL URL.
pub(crate) const POSTGRES_SCHEMES: [&str; 2] = ["postgres://", "postgresql://"];
/// The schemes of a MySQL or MariaDB URL.
pub(crate) const MYSQL_SCHEMES: [&str; 2] = ["mysql://", "mariadb://"];
/// The schemes of a NATS URL.
pub(crate) const NATS_SCHEMES: [&str; 2] = ["nats://", "tls://"];
/// The suffix of password parameters, in a URL's query and in key=value connection strings.
pub(crate) const PASSWORD: &str = "password";

/// The engines besides the embedded ones.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Engines {
    /// The URL of a PostgreSQL server.
    pub postgres: Option<String>,
    /// The URL of a NATS server.
    pub nats: Option<String>,
    /// The addresses of a ZooKeeper ensemble.
    pub zookeeper: Option<String>,
    /// The URL of a MySQL or MariaDB server. Only SQL scripts use it.
    pub mysql: Option<String>,
}

impl Engines {
    /// The options of a SQL script that may use these engines.
    pub(crate) fn script_options(&self) -> sql_check::Options {
        sql_check::Options {
            postgres: self.postgres.clone(),
            mysql: self.mysql.clone(),
            ..Default::default()
        }
    }

    /// Returns a line that describes each engine, without its password.
    pub fn shown(&self) -> Vec<String> {
        let postgres = self.postgres.iter().map(|url| format!("PostgreSQL at {}", masked(url)));
        let zookeeper = self.zookeeper.iter().map(|addresses| format!("ZooKeeper at {addresses}"));
        let nats = self.nats.iter().map(|url| format!("NATS at {}", masked(url)));
        let mysql = self.mysql.iter().map(|url| format!("MySQL at {}", masked(url)));
        postgres.chain(nats).chain(zookeeper).chain(mysql).collect()
    }

    /// Masks the passwords in a message from a driver.
    pub(crate) fn mask(&self, sentence: &str) -> String {
        let urls = self.postgres.iter().chain(&self.nats).chain(&self.mysql).flat_map(|url| servers(url));
        urls.fold(sentence.to_owned(), |sentence, url| {
            let sentence = sentence.replace(url, &masked(url));
            match password(url) {
                Some(password) if !password.is_empty() => sentence.replace(&format!(":{password}@"), ":***@"),
                _ => sentence,
            }
        })
    }
}

/// A URL or connection string with its passwords masked: the one before the @, and any named ones.
pub fn masked(url: &str) -> String {
    servers(url).into_iter().map(masked_server).collect::<Vec<_>>().join(",")
}

/// Splits a list of whole NATS URLs, each of which may have its own password. Anything else is one item.
pub(crate) fn servers(url: &str) -> Vec<&str> {
    let is_nats = |text: &str| NATS_SCHEMES.iter().any(|scheme| text.starts_with(scheme));
    let (mut servers, mut start) = (Vec::new(), 0);
    for (at, _) in url.match_indices(',').filter(|(at, _)| is_nats(url) && is_nats(&url[at + 1..])) {
        servers.push(&url[start..at]);
        start = at + 1;
    }
    servers.push(&url[start..]);
    servers
}

fn masked_server(url: &str) -> String {
    let before_at = password(url).map(|password| {
        let start = password.as_ptr() as usize - url.as_ptr() as usize;
        start..start + password.len()
    });
    let lower = url.to_ascii_lowercase();
    let named = lower.match_indices(PASSWORD).filter_map(|(at, _)| {
        let value = url[at + PASSWORD.len()..].trim_start().strip_prefix('=')?;
        let start = url.len() - value.len();
        // Outside a URL's query, the end of the value is unknown.
        let length = value.find('&').filter(|_| url[..at].contains('?')).unwrap_or(value.len());
        Some(start..start + length)
    });
    let secrets: Vec<_> = named.chain(before_at).collect();
    let (mut shown, mut was_secret) = (String::new(), false);
    for (at, character) in url.char_indices() {
        let is_secret = secrets.iter().any(|secret| secret.contains(&at));
        match (is_secret, was_secret) {
            (false, _) => shown.push(character),
            (true, false) => shown.push_str("***"),
            (true, true) => {}
        }
        was_secret = is_secret;
    }
    shown
}

/// The password before the last @ of a URL, including characters that should have been percent-encoded.
pub(crate) fn password(url: &str) -> Option<&str> {
    let start = url.find("://").map_or(0, |at| at + "://".len());
    let (credentials, _) = url[start..].rsplit_once('@')?;
    // A single word before the host is a user name for a database, and a token otherwise.
    let is_database = POSTGRES_SCHEMES.iter().chain(&MYSQL_SCHEMES).any(|scheme| url.contains(scheme));
    credentials.split_once(':').map(|(_, password)| password).or((!is_database).then_some(credentials))
}
