//! Parses a PostgreSQL connection URL and the environment as psql does, into the driver's options for each host.
//!
//! The driver's own parser rejects several hosts and a user without a host, keeps the brackets of an IPv6 address,
//! and ignores `ssl=true`. The syntax: <https://www.postgresql.org/docs/15/libpq-connect.html#LIBPQ-CONNSTRING>.

use std::collections::BTreeMap;
use std::path::PathBuf;
use std::str::FromStr;

use percent_encoding::percent_decode_str;
use sqlx::postgres::PgConnectOptions;
use sqlx_core::url::form_urlencoded;

use crate::tls::{self, Protection};
use crate::tunnel::Destination;

const SCHEMES: [&str; 2] = ["postgres://", "postgresql://"];
/// The most hosts in one URL.
const HOSTS_MAX: usize = 8;
/// The parameters that are passed to the driver unchanged.
const PASSED_ON: [&str; 6] =
    ["user", "password", "dbname", "options", "application_name", "statement-cache-capacity"];
/// The driver's other spellings of psql's parameters.
const ALIASES: [(&str, &str); 5] = [
    ("ssl-mode", "sslmode"),
    ("ssl-root-cert", "sslrootcert"),
    ("ssl-ca", "sslrootcert"),
    ("ssl-cert", "sslcert"),
    ("ssl-key", "sslkey"),
];
/// The environment variable for each parameter that the URL may leave out. The driver reads those of [`PASSED_ON`].
const VARIABLES: [(&str, &str); 18] = [
    ("host", "PGHOST"),
    ("hostaddr", "PGHOSTADDR"),
    ("port", "PGPORT"),
    ("service", "PGSERVICE"),
    ("sslmode", "PGSSLMODE"),
    ("sslrootcert", "PGSSLROOTCERT"),
    ("sslcert", "PGSSLCERT"),
    ("sslkey", "PGSSLKEY"),
    ("sslcertmode", "PGSSLCERTMODE"),
    ("sslcrl", "PGSSLCRL"),
    ("sslcrldir", "PGSSLCRLDIR"),
    ("sslnegotiation", "PGSSLNEGOTIATION"),
    ("ssl_min_protocol_version", "PGSSLMINPROTOCOLVERSION"),
    ("ssl_max_protocol_version", "PGSSLMAXPROTOCOLVERSION"),
    ("channel_binding", "PGCHANNELBINDING"),
    ("gssencmode", "PGGSSENCMODE"),
    ("require_auth", "PGREQUIREAUTH"),
    ("requirepeer", "PGREQUIREPEER"),
];

/// Values by psql's parameter names.
pub(crate) type Parameters = BTreeMap<String, String>;

/// One host of a URL.
pub(crate) struct Host {
    /// The driver's options, with which no certificate is checked.
    pub options: PgConnectOptions,
    /// The end of the tunnel to use, if the certificate must be checked.
    pub checked: Option<Destination>,
}

/// Returns the hosts in the URL's order. `variable` reads the environment. An error never contains the password.
pub(crate) fn parse(url: &str, variable: impl Fn(&str) -> Option<String>) -> Result<Vec<Host>, String> {
    let mut parameters = parameters(url)?;
    tls::normalize_url(&mut parameters)?;
    add_environment(&mut parameters, &variable);
    let lists = ["host", "hostaddr", "port"].map(|name| parameters.remove(name).unwrap_or_default());
    let [names, addresses, ports] = lists.each_ref().map(|list| list.split(',').collect::<Vec<_>>());
    let count = names.len().max(addresses.len());
    if count > HOSTS_MAX {
        return Err(format!("it names {count} hosts, and the limit is {HOSTS_MAX}"));
    }
    if names != [""] && addresses != [""] && names.len() != addresses.len() {
        return Err(format!("it names {} values of hostaddr for {} hosts", addresses.len(), names.len()));
    }
    if ports.len() != 1 && ports.len() != count {
        return Err(format!("it names {} ports for {count} hosts", ports.len()));
    }
    if ports.iter().any(|port| !port.is_empty() && port.parse::<u16>().is_err()) {
        return Err("a port is not a number up to 65535".into());
    }
    let passed_on = driver_parameters(&parameters)?;
    let protection = Protection::read(&parameters, variable("HOME").map(PathBuf::from).as_deref())?;
    let nth = |index: usize| [&names, &addresses, &ports].map(|list| list[index % list.len()]);
    (0..count).map(|index| host(nth(index), &passed_on, &protection)).collect()
}

/// Returns a parameter's name for a message, with its environment variable.
pub(crate) fn label(name: &str) -> String {
    match VARIABLES.iter().find(|(parameter, _)| *parameter == name) {
        Some((_, variable)) => format!("{name} or {variable}"),
        None => name.to_owned(),
    }
}

fn add_environment(parameters: &mut Parameters, variable: impl Fn(&str) -> Option<String>) {
    for (name, source) in VARIABLES {
        if let Some(value) = variable(source) {
            parameters.entry(name.to_owned()).or_insert(value);
        }
    }
    if variable("PGREQUIRESSL").is_some_and(|value| value.starts_with('1')) {
        parameters.entry("sslmode".into()).or_insert_with(|| "require".into());
    }
}

/// Returns the parameters for the driver. An unknown one is ignored, unless it may ask for protection.
fn driver_parameters(parameters: &Parameters) -> Result<Parameters, String> {
    let mut passed_on = Parameters::new();
    for (name, value) in parameters {
        if PASSED_ON.contains(&name.as_str()) || name.starts_with("options[") {
            passed_on.insert(name.clone(), value.clone());
        } else if !tls::check_parameter(name, value)? {
            tracing::warn!(name, "a parameter of the PostgreSQL URL is ignored");
        }
    }
    Ok(passed_on)
}

/// Returns all parts of the URL under psql's parameter names. The query overrides the other parts.
fn parameters(url: &str) -> Result<Parameters, String> {
    let rest = SCHEMES.iter().find_map(|scheme| url.strip_prefix(scheme));
    let rest = rest.ok_or("it does not begin with postgres://")?;
    let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
    let (authority, database) = rest.split_once('/').unwrap_or((rest, ""));
    let (login, servers) = authority.rsplit_once('@').unwrap_or(("", authority));
    let (user, password) = login.split_once(':').unwrap_or((login, ""));
    let (hosts, ports): (Vec<&str>, Vec<&str>) = servers.split(',').map(host_and_port).unzip();
    let (hosts, ports) = (hosts.join(","), ports.join(","));
    let parts =
        [("user", user), ("password", password), ("host", &hosts), ("port", &ports), ("dbname", database)];
    let mut parameters = Parameters::new();
    for (name, value) in parts.into_iter().filter(|(_, value)| !value.is_empty()) {
        let value =
            percent_decode_str(value).decode_utf8().map_err(|_| format!("its {name} is not UTF-8"))?;
        parameters.insert(name.to_owned(), value.into_owned());
    }
    for (name, value) in form_urlencoded::parse(query.as_bytes()) {
        let name = ALIASES.iter().find(|(alias, _)| *alias == name).map_or(&*name, |(_, name)| *name);
        let earlier = parameters.get(name).filter(|_| name == "options");
        let value = earlier.map_or_else(|| value.to_string(), |earlier| format!("{earlier} {value}"));
        parameters.insert(name.to_owned(), value);
    }
    Ok(parameters)
}

fn host_and_port(server: &str) -> (&str, &str) {
    match server.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, port)) => (host, port.strip_prefix(':').unwrap_or(port)),
        None => server.split_once(':').unwrap_or((server, "")),
    }
}

/// Combines one `host`, `hostaddr` and `port`, each of which may be empty. As in psql, the connection goes to
/// `hostaddr`, while `host` is the name for the certificate and the password file.
fn host(
    [name, address, port]: [&str; 3],
    passed_on: &Parameters,
    protection: &Protection,
) -> Result<Host, String> {
    let [name, address] = [name, address].map(|host| host.trim_matches(['[', ']']));
    let address = if address.is_empty() { name } else { address };
    // The password file lists a socket as `localhost`.
    let name = if name.starts_with('/') {
        "localhost"
    } else if name.is_empty() {
        address
    } else {
        name
    };
    let mut query = form_urlencoded::Serializer::new(String::new());
    query.extend_pairs(passed_on);
    query.extend_pairs([("host", name), ("port", port)].into_iter().filter(|(_, value)| !value.is_empty()));
    let options = PgConnectOptions::from_str(&format!("postgres:///?{}", query.finish()));
    let options = options.map_err(|error| error.to_string())?;
    let name = options.get_host().to_owned();
    let options = if address.is_empty() { options } else { options.host(address) };
    let protection = if options.get_host().starts_with('/') { &Protection::NONE } else { protection };
    let checked = protection.check.clone().map(|check| Destination {
        address: options.get_host().to_owned(),
        port: options.get_port(),
        name,
        check,
        identity: protection.identity.clone(),
    });
    Ok(Host { options: protection.apply(options), checked })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn servers(url: &str) -> Vec<(String, u16)> {
        let hosts = parse(url, |_| None).unwrap();
        hosts.iter().map(|host| (host.options.get_host().to_owned(), host.options.get_port())).collect()
    }

    #[test]
    fn hosts_are_read_in_every_form() {
        let two = [("a".to_owned(), 1), ("::1".to_owned(), 2)];
        assert_eq!(servers("postgres://u:p,w@a:1,[::1]:2/db"), two);
        assert_eq!(servers("postgresql:///db?host=a,::1&port=1,2"), two);
        assert_eq!(servers("postgres://u:p@/db?host=/run/pg&port=7"), [("/run/pg".to_owned(), 7)]);
        assert_eq!(servers("postgres://%2Frun%2Fpg:7/db"), [("/run/pg".to_owned(), 7)]);
        assert_eq!(servers("postgres://a:7/db?hostaddr=::1&schema=public"), [("::1".to_owned(), 7)]);
    }

    #[test]
    fn every_way_to_ask_for_tls_gets_it() {
        let pem = "-----BEGIN%20CERTIFICATE-----";
        // The second value says whether the certificate is checked, and if so whether its name is too.
        for (query, check) in [
            ("ssl=true", None),
            ("requiressl=1&sslmode=prefer", None),
            ("sslmode=verify-full&ssl=true", Some(true)),
            ("sslrootcert=system", Some(true)),
            ("sslmode=verify-ca", Some(true)),
            (&format!("ssl=true&sslrootcert={pem}"), Some(false)),
        ] {
            let host = parse(&format!("postgres://host/db?{query}"), |_| None).unwrap().remove(0);
            assert!(matches!(host.options.get_ssl_mode(), sqlx::postgres::PgSslMode::Require), "{query}");
            assert_eq!(host.checked.map(|to| to.check.checks_name), check, "{query}");
        }
    }

    #[test]
    fn errors_name_the_cause_but_no_password() {
        for (rest, cause) in [
            ("host:x/db", "port"),
            ("/db?host=a,b,c&port=1,2", "2 ports for 3 hosts"),
            ("a,b/db?hostaddr=::1", "hostaddr for 2 hosts"),
            ("a,b,c,d,e,f,g,h,i/db", "9 hosts"),
            ("host/db?ssl=true&sslmode=disable", "contradicts"),
            ("host/db?ssl=maybe", "true or false"),
            ("host/db?sslmode=strict", "strict"),
            ("host/db?sslMode=verify-full", "sslMode"),
            ("host/db?slmode=require", "slmode"),
            ("host/db?channel_binding=require", "channel_binding"),
            ("host/db?ssl_min_protocol_version=TLSv1.3", "TLSv1.3"),
            ("host/db?service=shop", "PGSERVICE"),
            ("host/db?sslpassword=secret", "sslpassword"),
            ("host/db?sslrootcert=/no/such/file", "sslrootcert"),
        ] {
            let error = parse(&format!("postgres://u:secret@{rest}"), |_| None).err().expect(rest);
            assert!(error.contains(cause) && !error.contains("secret"), "{rest}: {error}");
        }
    }
}
