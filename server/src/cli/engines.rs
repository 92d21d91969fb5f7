//! Parses `--engine NAME=URL`.

use model::shop::{KAFKA, RABBITMQ};
use text::clip;

use super::exit::Failure;
use crate::support::engines::{
    Engines, MYSQL_SCHEMES, NATS_SCHEMES, PASSWORD, POSTGRES_SCHEMES, masked, password, servers,
};

/// The engines that a flag may name.
const KNOWN: [&str; 6] = ["postgres", "nats", "zookeeper", "mysql", KAFKA, RABBITMQ];
/// The example in errors about MySQL.
const MYSQL_EXAMPLE: &str = "--engine mysql=mysql://user:password@127.0.0.1:3306";
/// The example in errors about NATS.
const NATS_EXAMPLE: &str = "--engine nats=nats://127.0.0.1:4222";
/// The example in errors about ZooKeeper.
const ZOOKEEPER_EXAMPLE: &str = "--engine zookeeper=127.0.0.1:2181";
/// The example in error messages.
const EXAMPLE: &str = "--engine postgres=postgres://user:password@127.0.0.1:5432/interleave";

impl Engines {
    /// Parses the flags. Each may be a comma-separated list, as in the environment variable.
    ///
    /// # Errors
    /// A sentence that shows what was given, without its password.
    pub fn read(flags: &[String]) -> Result<Self, Failure> {
        let mut engines = Self::default();
        for part in flags.iter().flat_map(|flag| split(flag)) {
            // A URL without a name may contain a = after its password.
            let named = part.split_once('=').filter(|(name, _)| !name.contains([':', '@']));
            let Some((name, url)) = named else {
                let shown = masked(&part);
                return Err(Failure::usage(format!(
                    "--engine is {shown:?}; write NAME=URL, such as {EXAMPLE}."
                )));
            };
            if !KNOWN.contains(&name) {
                let sentence = format!(
                    "--engine names {:?}; the known names are {}, such as {EXAMPLE}.",
                    clip(name),
                    KNOWN.join(", ")
                );
                return Err(Failure::usage(sentence));
            }
            if name == "zookeeper" {
                engines.set_zookeeper(url)?;
                continue;
            }
            // A driver would misparse part of the password, and might print it.
            if let Some(remedy) = servers(url).into_iter().find_map(escaping_hint) {
                return Err(Failure::usage(format!("--engine {name} is {:?}; {remedy}.", masked(url))));
            }
            // Only the commands that run the shop read these; see `shop_brokers`.
            if [KAFKA, RABBITMQ].contains(&name) {
                continue;
            }
            if name == "nats" {
                engines.set_nats(url)?;
                continue;
            }
            if name == "mysql" {
                engines.set_mysql(url)?;
                continue;
            }
            if !POSTGRES_SCHEMES.iter().any(|scheme| url.starts_with(scheme)) {
                let shown = masked(url);
                return Err(Failure::usage(format!(
                    "--engine postgres is {shown:?}; it must be `temporary` or a URL: {EXAMPLE}."
                )));
            }
            if engines.postgres.replace(url.to_owned()).is_some() {
                return Err(Failure::usage("--engine names postgres twice; give it once."));
            }
        }
        Ok(engines)
    }

    fn set_mysql(&mut self, url: &str) -> Result<(), Failure> {
        if !MYSQL_SCHEMES.iter().any(|scheme| url.starts_with(scheme)) {
            let shown = masked(url);
            return Err(Failure::usage(format!(
                "--engine mysql is {shown:?}; it must be a URL: {MYSQL_EXAMPLE}."
            )));
        }
        if self.mysql.replace(url.to_owned()).is_some() {
            return Err(Failure::usage("--engine names mysql twice; give it once."));
        }
        Ok(())
    }

    fn set_nats(&mut self, url: &str) -> Result<(), Failure> {
        if !NATS_SCHEMES.iter().any(|scheme| url.starts_with(scheme)) {
            let shown = masked(url);
            return Err(Failure::usage(format!(
                "--engine nats is {shown:?}; it must be a URL: {NATS_EXAMPLE}."
            )));
        }
        if self.nats.replace(url.to_owned()).is_some() {
            return Err(Failure::usage("--engine names nats twice; give it once."));
        }
        Ok(())
    }

    fn set_zookeeper(&mut self, addresses: &str) -> Result<(), Failure> {
        let is_address = |address: &str| {
            address.rsplit_once(':').is_some_and(|(host, port)| {
                !host.is_empty() && !host.contains('@') && port.parse::<u16>().is_ok()
            })
        };
        if !addresses.split(',').all(is_address) {
            return Err(Failure::usage(format!(
                "--engine zookeeper is {:?}; it must be HOST:PORT, several with commas, with no login and no path: {ZOOKEEPER_EXAMPLE}.",
                clip(&masked(addresses))
            )));
        }
        if self.zookeeper.replace(addresses.to_owned()).is_some() {
            return Err(Failure::usage("--engine names zookeeper twice; name one with all its addresses."));
        }
        Ok(())
    }
}

/// Splits at the commas that start a new engine. URLs and passwords may contain other commas.
pub(super) fn split(list: &str) -> Vec<String> {
    let pieces: Vec<&str> = list.split(',').collect();
    let mut parts: Vec<String> = Vec::new();
    for (index, piece) in pieces.iter().enumerate() {
        let may_be_secret = pieces[index..].iter().any(|piece| piece.contains('@'))
            || parts.last().is_some_and(|last| last.to_ascii_lowercase().contains(PASSWORD));
        let begins = piece.split_once('=').is_some_and(|(name, url)| {
            let is_engine = KNOWN.contains(&name.trim()) || url.contains("://") || !may_be_secret;
            is_engine && name.trim().chars().all(char::is_alphanumeric)
        });
        match parts.last_mut() {
            Some(last) if !begins => *last = format!("{last},{piece}"),
            _ => parts.push(piece.trim().to_owned()),
        }
    }
    parts.retain(|part| !part.is_empty());
    parts
}

/// Returns a hint if part of the password would be parsed as a host, a database or a parameter. A port followed by a
/// query with an @ looks the same as a password that contains a ?.
fn escaping_hint(url: &str) -> Option<&'static str> {
    if password(url).is_some_and(|password| password.contains(['/', '?', '#'])) {
        return Some(
            "in a password write / as %2F, ? as %3F and # as %23, and behind the host write @ as %40",
        );
    }
    let before_query = url.split('?').next().unwrap_or_default().to_ascii_lowercase();
    let after_login = before_query.rsplit('@').next().unwrap_or_default();
    (after_login.contains(PASSWORD) && after_login.contains('='))
        .then_some("write ? before the first parameter")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(flag: &str) -> Result<Engines, Failure> {
        Engines::read(&[flag.to_owned()])
    }

    #[test]
    fn passwords_are_masked() {
        for url in [
            "postgres://u:secret@host/db",
            "postgres://u:secret@with:odd/signs@host/db",
            "postgres://host/db?user=u&password=secret",
            "postgres://host:5432/db?user=u&password=a@secret",
            "postgres://host/db?password=a&sslpassword=secret",
            "host=h password = a@secret",
            "Host=h;Password=secret",
            "postgres://u:secret?password=x@host/db",
            "u:secret@host",
            "nats://secret@host",
            "tls://secret@host",
            "secret@host",
        ] {
            assert!(!masked(url).contains("secret"), "{}", masked(url));
        }
        assert_eq!(masked("postgres://u:secret@host:5432/db"), "postgres://u:***@host:5432/db");
        assert_eq!(masked("postgres://u@host:5432/db"), "postgres://u@host:5432/db");
    }

    #[test]
    fn malformed_flag_error_hides_the_password() {
        for flag in [
            "postgres://u:secret@host/db",
            "postgres://u:secret@host/db?sslmode=disable",
            "pulsar=pulsar://u:secret@host",
            "postgres=u:secret@host",
            "postgres",
        ] {
            let failure = read(flag).unwrap_err();
            assert!(
                !failure.sentence.contains("secret") && failure.sentence.contains("postgres="),
                "{failure:?}"
            );
        }
    }

    #[test]
    fn unescaped_password_is_rejected_and_hidden() {
        for (url, remedy) in [
            ("postgres://u:123?secret@host/db", "%3F"),
            ("postgres://u:07/secret==@host/db", "%2F"),
            ("postgres://host:5432/db?password=secret@b", "%40"),
            ("postgres://u@host/db&password=secret", "write ?"),
        ] {
            let failure = read(&format!("postgres={url}")).unwrap_err();
            assert!(failure.sentence.contains(remedy) && !failure.sentence.contains("secret"), "{failure:?}");
        }
        assert!(read("postgres=postgres://u:password=x@host:5432/db?user=a%40b").is_ok());
    }

    #[test]
    fn zookeeper_takes_a_list_of_addresses() {
        let named = read("zookeeper=127.0.0.1:2181,127.0.0.1:2182").unwrap();
        assert_eq!(named.zookeeper.as_deref(), Some("127.0.0.1:2181,127.0.0.1:2182"));
        assert!(read("zookeeper=somewhere").unwrap_err().sentence.contains("HOST:PORT"));
        assert!(read("zookeeper=a:1,zookeeper=b:2").is_err());
        let failure = read("zookeeper=u:secret@host:2181").unwrap_err();
        assert!(failure.sentence.contains("no login") && !failure.sentence.contains("secret"), "{failure:?}");
    }

    #[test]
    fn nats_takes_a_url_and_hides_its_password() {
        let named = read("nats=nats://u:secret@host:4222").unwrap();
        assert_eq!(named.shown(), ["NATS at nats://u:***@host:4222"]);
        assert!(!named.mask("nats://u:secret@host:4222 is gone").contains("secret"));
        let failure = read("nats=u:secret@host").unwrap_err();
        assert!(failure.sentence.contains("nats://") && !failure.sentence.contains("secret"), "{failure:?}");
        assert!(read("nats=nats://a:1,nats=nats://b:2").is_err());
    }

    #[test]
    fn mysql_takes_a_url() {
        assert_eq!(read("mysql=mysql://u:secret@host").unwrap().shown(), ["MySQL at mysql://u:***@host"]);
        assert!(!read("mysql=u:secret@host").unwrap_err().sentence.contains("secret"));
        assert!(read("mysql=mysql://a,mysql=mariadb://b").is_err());
    }

    #[test]
    fn tls_socket_and_list_urls_stay_unchanged() {
        for flag in [
            "nats=tls://host:4222",
            "nats=tls://u:secret@host:4222?tlsca=/a/ca.pem&tlscert=/a/c.pem&tlskey=/a/k.pem",
            "nats=nats://u:secret@a:4222,b:4222",
            "nats=nats://u:secret@a:4222,nats://u:secret@b:4222",
            "nats=tls://secret@a:4222,tls://secret@b:4222?tlsca=/a/ca.pem",
            "postgres=postgres://u:secret@/db?host=/var/run/postgresql",
            "postgres=postgres://u@%2Fvar%2Frun%2Fpostgresql/db",
            "postgres=postgres://u:secret@[::1]:5432/db",
            "postgres=postgres://u:secret@a:5432,b:5433/db?sslmode=verify-full&sslrootcert=/a/ca.pem",
            "postgres=postgres:///db?host=a,b&port=5432,5433",
            "postgres=postgres://u@h/db?ssl=true",
        ] {
            let engines = read(flag).unwrap();
            let url = flag.split_once('=').unwrap().1;
            assert_eq!(engines.nats.as_deref().or(engines.postgres.as_deref()), Some(url));
            assert_eq!(engines.mask(url), url.replace("secret", "***"));
            assert_eq!(masked(url), url.replace("secret", "***"));
        }
    }

    #[test]
    fn each_engine_may_be_given_once() {
        assert!(read("postgres=postgres://a/b,postgres=postgres://c/d").is_err());
        assert_eq!(read("").unwrap(), Engines::default());
        let listed = read("postgres=postgres://u:p,w@host/db").unwrap();
        assert_eq!(listed.postgres.as_deref(), Some("postgres://u:p,w@host/db"));
        assert!(read("postgres=postgres://host/db?password=a,b=c").is_ok());
        assert!(read("postgres=postgres://u:p@host/db,zk=a:1").unwrap_err().sentence.contains("\"zk\""));
        let listed = read("postgres=postgres://u:p,w==@host/db,zookeeper=a:1").unwrap();
        assert_eq!(listed.postgres.as_deref(), Some("postgres://u:p,w==@host/db"));
    }
}
