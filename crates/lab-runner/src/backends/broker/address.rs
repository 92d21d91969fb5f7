//! Parses the address of a broker: its servers, its login and its TLS files.
//!
//! No error and no `Debug` output contains the login.

use percent_encoding::percent_decode_str;

/// The most servers in one address.
const SERVERS_MAX: usize = 16;
/// The parameters that name files, after the flags of the `nats` command.
pub(super) const TLS_FILES: [&str; 3] = ["tlsca", "tlscert", "tlskey"];

/// The parts of `[SCHEME://][USER:PASSWORD@]HOST[:PORT][,…][/PATH][?NAME=VALUE&…]`.
#[derive(Clone, Default)]
pub(super) struct Address {
    pub servers: Vec<(String, u16)>,
    pub login: Option<(String, String)>,
    pub is_tls: bool,
    pub path: Option<String>,
    pub mechanism: Option<String>,
    /// The files with the CA's certificate, and with the client's certificate and key.
    pub ca: Option<String>,
    pub identity: Option<(String, String)>,
}

/// A broker's two schemes, each with its default port.
pub(super) struct Schemes {
    pub plain: (&'static str, u16),
    pub tls: (&'static str, u16),
}

pub(super) fn decoded(text: &str) -> String {
    percent_decode_str(text).decode_utf8_lossy().into_owned()
}

impl Address {
    pub(super) fn parse(url: &str, schemes: &Schemes) -> Result<Self, String> {
        let (scheme, rest) = url.split_once("://").unwrap_or((schemes.plain.0, url));
        let known = [schemes.plain, schemes.tls].into_iter().find(|(name, _)| *name == scheme);
        let (_, port) = known
            .ok_or_else(|| format!("its scheme must be {}:// or {}://", schemes.plain.0, schemes.tls.0))?;
        let mut address = Self { is_tls: scheme == schemes.tls.0, ..Self::default() };
        let (login, rest) = rest.rsplit_once('@').map_or((None, rest), |(login, rest)| (Some(login), rest));
        if let Some(login) = login {
            let (user, password) = login.split_once(':').ok_or("its login must be USER:PASSWORD")?;
            address.login = Some((decoded(user), decoded(password)));
        }
        let (rest, query) = rest.split_once('?').unwrap_or((rest, ""));
        let (servers, path) = rest.split_once('/').unwrap_or((rest, ""));
        address.path = (!path.is_empty()).then(|| decoded(path));
        address.add_servers(servers, port)?;
        for (name, value) in parameters(query) {
            if name == "mechanism" {
                address.mechanism = Some(value.to_ascii_uppercase());
            } else if !TLS_FILES.contains(&name) {
                return Err("its parameters must be tlsca, tlscert, tlskey or, for Kafka, mechanism".into());
            }
        }
        address.read_tls_files(query)?;
        Ok(address)
    }

    /// Adds a list of `HOST[:PORT]`.
    pub(crate) fn add_servers(&mut self, list: &str, default_port: u16) -> Result<(), String> {
        for text in list.split(',') {
            self.servers.push(server(text.trim(), default_port)?);
        }
        if self.servers.len() > SERVERS_MAX {
            return Err(format!("it names more than {SERVERS_MAX} servers"));
        }
        Ok(())
    }

    /// Takes the [`TLS_FILES`] from a query. Any of them switches TLS on.
    pub(crate) fn read_tls_files(&mut self, query: &str) -> Result<(), String> {
        let [ca, certificate, key] = TLS_FILES.map(|name| readable_file(query, name));
        self.ca = ca?;
        self.identity = match (certificate?, key?) {
            (Some(certificate), Some(key)) => Some((certificate, key)),
            (None, None) => None,
            _ => return Err("tlscert and tlskey must be given together".into()),
        };
        self.is_tls |= self.ca.is_some() || self.identity.is_some();
        Ok(())
    }

    /// Hosts and ports, without secrets.
    pub(super) fn shown(&self) -> String {
        let shown = |(host, port): &(String, u16)| match host.contains(':') {
            true => format!("[{host}]:{port}"),
            false => format!("{host}:{port}"),
        };
        self.servers.iter().map(shown).collect::<Vec<_>>().join(",")
    }
}

/// The names and decoded values of a query.
pub(super) fn parameters(query: &str) -> impl Iterator<Item = (&str, String)> {
    let pairs = query.split('&').filter(|pair| !pair.is_empty());
    pairs.map(|pair| pair.split_once('=').unwrap_or((pair, ""))).map(|(name, value)| (name, decoded(value)))
}

/// The file that a parameter names, if the query has that parameter.
fn readable_file(query: &str, name: &str) -> Result<Option<String>, String> {
    let Some((_, file)) = parameters(query).filter(|(given, _)| *given == name).last() else {
        return Ok(None);
    };
    std::fs::File::open(&file)
        .map_err(|error| format!("the file that {name} names cannot be read: {error}"))?;
    Ok(Some(file))
}

fn server(text: &str, default_port: u16) -> Result<(String, u16), String> {
    let (host, port) = match text.rsplit_once(':').filter(|_| !text.ends_with(']')) {
        Some((host, port)) => (host, port.parse().ok().filter(|port| *port > 0)),
        None => (text, Some(default_port)),
    };
    let ipv6 = host.strip_prefix('[').and_then(|host| host.strip_suffix(']'));
    let is_valid = match ipv6 {
        Some(host) => host.parse::<std::net::Ipv6Addr>().is_ok(),
        None => !host.is_empty() && host.chars().all(|it| it.is_ascii_alphanumeric() || "-._".contains(it)),
    };
    let port = port.filter(|_| is_valid).ok_or("a server is not HOST or HOST:PORT")?;
    Ok((ipv6.unwrap_or(host).to_owned(), port))
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCHEMES: Schemes = Schemes { plain: ("amqp", 5672), tls: ("amqps", 5671) };

    #[test]
    fn login_path_and_ports_are_read() {
        let address = Address::parse("amqps://u:p%2Fw,x@a,[::1]:7/%2f", &SCHEMES).expect("an address");
        assert_eq!(address.login, Some(("u".into(), "p/w,x".into())));
        assert_eq!((address.is_tls, address.path.as_deref()), (true, Some("/")));
        assert_eq!(address.shown(), "a:5671,[::1]:7");
    }

    #[test]
    fn an_error_hides_the_login() {
        for url in [
            "http://u:secret@a",
            "amqp://secret@a",
            "amqp://u:secret",
            "amqp://u:secret@",
            "amqp://u:secret@a:0",
            "amqp://a?password=secret",
            "amqp://u:secret@a?tlsca=/no/such/file",
            "",
        ] {
            let error = Address::parse(url, &SCHEMES).err().expect(url);
            assert!(!error.contains("secret"), "{error}");
        }
    }
}
