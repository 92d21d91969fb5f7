//! Parses what a NATS URL adds to a broker's address: a token as its login, and a scheme before each server.

use async_nats::ConnectOptions;

use crate::backends::broker::address::{self, TLS_FILES, decoded, parameters};

const PLAIN: &str = "nats://";
const TLS: &str = "tls://";
const DEFAULT_PORT: u16 = 4222;

/// A URL such as `tls://user:password@a:4222,b:4222?tlsca=ca.pem`. Each server may repeat the scheme and the login.
#[derive(Default)]
pub(super) struct Address {
    /// The servers and the TLS settings.
    common: address::Address,
    /// `user:password` or a token, percent-encoded.
    login: Option<String>,
}

impl Address {
    /// An error never contains the login.
    pub(super) fn parse(url: &str) -> Result<Self, String> {
        let (mut address, mut queries) = (Self::default(), Vec::new());
        for part in split_at_schemes(url) {
            let (part, query) = part.split_once('?').unwrap_or((part, ""));
            address.add_servers(part)?;
            queries.push(query);
        }
        let query = queries.join("&");
        for (name, value) in parameters(&query) {
            if matches!(name, "tls" | "ssl") {
                address.common.is_tls |= value != "false" && value != "0";
            } else if !TLS_FILES.contains(&name) {
                tracing::warn!("a parameter of the NATS URL is ignored; it knows tlsca, tlscert and tlskey");
            }
        }
        address.common.read_tls_files(&query)?;
        Ok(address)
    }

    fn add_servers(&mut self, part: &str) -> Result<(), String> {
        self.common.is_tls |= part.starts_with(TLS);
        let rest = part.strip_prefix(TLS).or(part.strip_prefix(PLAIN)).unwrap_or(part);
        if rest.contains("://") {
            return Err("only nats:// and tls:// are supported".into());
        }
        let (login, hosts) = rest.rsplit_once('@').unwrap_or(("", rest));
        if !login.is_empty() && self.login.get_or_insert_with(|| login.to_owned()) != login {
            return Err("its servers have different logins".into());
        }
        self.common.add_servers(hosts.trim_end_matches('/'), DEFAULT_PORT)
    }

    /// The client's options for the login and for TLS, which it does not take from a URL.
    pub(super) fn options(&self) -> ConnectOptions {
        let mut options = match self.login.as_deref().map(|login| (login, login.split_once(':'))) {
            Some((_, Some((user, password)))) => {
                ConnectOptions::with_user_and_password(decoded(user), decoded(password))
            }
            Some((token, None)) => ConnectOptions::with_token(decoded(token)),
            None => ConnectOptions::new(),
        };
        if let Some(ca) = &self.common.ca {
            options = options.add_root_certificates(ca.into());
        }
        if let Some((certificate, key)) = &self.common.identity {
            options = options.add_client_certificate(certificate.into(), key.into());
        }
        options.require_tls(self.common.is_tls)
    }

    /// Each server as a URL without the login.
    pub(super) fn servers(&self) -> Vec<String> {
        self.shown().split(',').map(|server| format!("{PLAIN}{server}")).collect()
    }

    /// Hosts and ports, without secrets.
    pub(super) fn shown(&self) -> String {
        self.common.shown()
    }
}

/// Splits only at commas that a scheme follows, because a password may contain others.
fn split_at_schemes(url: &str) -> Vec<&str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for (comma, _) in url.match_indices(',') {
        if [PLAIN, TLS].iter().any(|scheme| url[comma + 1..].starts_with(scheme)) {
            parts.push(&url[start..comma]);
            start = comma + 1;
        }
    }
    parts.push(&url[start..]);
    parts
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_list_may_repeat_scheme_and_login() {
        for url in ["tls://u:p,w@a:1,[::1]", "nats://u:p,w@a:1,tls://u:p,w@[::1]:4222/"] {
            let address = Address::parse(url).unwrap();
            assert_eq!(address.shown(), "a:1,[::1]:4222");
            assert_eq!((address.login.as_deref(), address.common.is_tls), (Some("u:p,w"), true));
        }
    }

    #[test]
    fn errors_name_the_cause_and_no_password() {
        for (url, cause) in [
            ("nats://u:secret@a,nats://v:secret@b", "different logins"),
            ("ws://u:secret@a", "nats://"),
            ("nats://u:secret@a:port", "HOST:PORT"),
            ("nats://u:secret@a,", "HOST:PORT"),
            ("tls://u:secret@a?tlsca=/no/such/file", "tlsca"),
        ] {
            let error = Address::parse(url).err().unwrap();
            assert!(error.contains(cause) && !error.contains("secret"), "{url}: {error}");
        }
    }
}
