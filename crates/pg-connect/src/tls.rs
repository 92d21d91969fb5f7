//! Decides how a connection is protected, from psql's parameters.
//!
//! The rule is never to connect with less protection than was asked for. A setting that cannot be honoured, or that
//! looks like a misspelt one, is an error. See <https://www.postgresql.org/docs/15/libpq-ssl.html>.

use std::path::{Path, PathBuf};

use sqlx::postgres::{PgConnectOptions, PgSslMode};

use crate::address::{Parameters, label};

/// Parameters that name a file.
const FILES: [&str; 3] = ["sslrootcert", "sslcert", "sslkey"];
/// Parameters that the driver cannot honour with any value. A service file could ask for any protection.
const UNSUPPORTED: [&str; 6] =
    ["sslcrl", "sslcrldir", "sslpassword", "require_auth", "requirepeer", "service"];
/// Parameters that can be honoured only with these values.
const SUPPORTED_VALUES: [(&str, &[&str]); 6] = [
    ("channel_binding", &["disable", "prefer"]),
    ("gssencmode", &["disable", "prefer"]),
    ("sslcertmode", &["allow"]),
    ("sslnegotiation", &["postgres"]),
    // The driver speaks TLS 1.2 and 1.3, and cannot be limited to the latter.
    ("ssl_min_protocol_version", &["tlsv1", "tlsv1.1", "tlsv1.2"]),
    ("ssl_max_protocol_version", &["tlsv1.2", "tlsv1.3"]),
];
/// psql's parameters that have such a name, but add no protection.
const HARMLESS: [&str; 5] = ["sslcompression", "sslsni", "sslkeylogfile", "gsslib", "gssdelegation"];
/// An unknown parameter with one of these in its name probably asks for protection.
const SECURITY_NAMES: [&str; 8] = ["ssl", "tls", "gss", "cert", "crypt", "binding", "require", "verify"];
/// So does one with a value that begins with one of these.
const SECURITY_VALUES: [&str; 2] = ["require", "verify"];

/// The protection of the connections to one server.
#[derive(Debug, Clone)]
pub(crate) struct Protection {
    /// `Disable`, `Prefer` or `Require`. The certificate is checked as `check` says, never by the driver.
    pub mode: PgSslMode,
    pub check: Option<CertificateCheck>,
    /// The client's certificate and key, as PEM.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
}

/// The check of the server's certificate.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct CertificateCheck {
    /// The trusted CAs as PEM; `None` for the operating system's.
    pub roots: Option<Vec<u8>>,
    /// Whether the certificate must name the host.
    pub checks_name: bool,
}

impl Protection {
    /// No TLS. PostgreSQL has none on a Unix socket, and psql ignores `sslmode` there.
    pub(crate) const NONE: Self = Self { mode: PgSslMode::Disable, check: None, identity: None };

    /// Reads the parameters about protection. `home` is the folder that may contain `.postgresql/root.crt`.
    pub(crate) fn read(parameters: &Parameters, home: Option<&Path>) -> Result<Self, String> {
        refuse_unsupported(parameters)?;
        let given = |name: &str| parameters.get(name).map(String::as_str).filter(|value| !value.is_empty());
        let uses_system_roots = given("sslrootcert") == Some("system");
        let default = if uses_system_roots { "verify-full" } else { "prefer" };
        let mode = parameters.get("sslmode").map_or(default, String::as_str);
        let mode: PgSslMode = mode.parse().map_err(|_| {
            format!(
                "{} is {mode:?}, not disable, allow, prefer, require, verify-ca or verify-full",
                label("sslmode")
            )
        })?;
        if uses_system_roots && !matches!(mode, PgSslMode::VerifyFull) {
            return Err("sslrootcert=system needs sslmode=verify-full".into());
        }
        let is_optional = match mode {
            PgSslMode::Disable => return Ok(Self::NONE),
            PgSslMode::Allow | PgSslMode::Prefer => true,
            _ => false,
        };
        // As in psql, a missing file is no error while TLS is optional.
        let file = |name: &str| match given(name).map(read_pem) {
            Some(None) if !is_optional => Err(unreadable(name)),
            pem => Ok(pem.flatten()),
        };
        let roots = match given("sslrootcert") {
            Some("system") => None,
            Some(_) => file("sslrootcert")?,
            None => default_file(home, "root.crt").and_then(|path| std::fs::read(path).ok()),
        };
        if roots.is_some() && !is_optional && default_file(home, "root.crl").is_some() {
            return Err("the revocation list ~/.postgresql/root.crl is not supported".into());
        }
        let checks_name = match mode {
            PgSslMode::VerifyFull => true,
            // Anyone can get a certificate from a public CA, so only the name makes it prove something.
            PgSslMode::VerifyCa => roots.is_none(),
            _ => false,
        };
        let identity = match (file("sslcert")?, file("sslkey")?) {
            (Some(_), None) if !is_optional => return Err("sslcert needs sslkey".into()),
            (certificate, key) => certificate.zip(key),
        };
        Ok(Self {
            // The driver never uses TLS with `allow`.
            mode: if is_optional { PgSslMode::Prefer } else { PgSslMode::Require },
            check: (checks_name || roots.is_some()).then_some(CertificateCheck { roots, checks_name }),
            identity,
        })
    }

    /// Sets the mode and the client's certificate in the driver's options.
    pub(crate) fn apply(&self, options: PgConnectOptions) -> PgConnectOptions {
        let options = options.ssl_mode(self.mode);
        match &self.identity {
            Some((certificate, key)) => {
                options.ssl_client_cert_from_pem(certificate).ssl_client_key_from_pem(key)
            }
            None => options,
        }
    }
}

/// Checks the files that a URL names, and turns its `ssl=true` and `requiressl=1` into `sslmode`.
pub(crate) fn normalize_url(parameters: &mut Parameters) -> Result<(), String> {
    for name in FILES {
        let file = parameters.get(name).filter(|file| !["", "system"].contains(&file.as_str()));
        if file.is_some_and(|file| read_pem(file).is_none()) {
            return Err(unreadable(name));
        }
    }
    for name in ["ssl", "requiressl"] {
        match parameters.remove(name).map(|value| value.to_ascii_lowercase()).as_deref() {
            Some("true" | "1") => {}
            Some("false" | "0") | None => continue,
            Some(_) => return Err(format!("{name} must be true or false")),
        }
        let uses_system_roots = parameters.get("sslrootcert").is_some_and(|file| file == "system");
        let mode = match parameters.get("sslmode").map(|mode| mode.to_ascii_lowercase()).as_deref() {
            Some("disable") => return Err("ssl=true contradicts sslmode=disable".into()),
            None if uses_system_roots => "verify-full",
            None | Some("allow" | "prefer") => "require",
            Some(_) => continue,
        };
        parameters.insert("sslmode".into(), mode.into());
    }
    Ok(())
}

/// Checks a parameter that neither the driver nor the address uses. Returns whether this module knows it.
pub(crate) fn check_parameter(name: &str, value: &str) -> Result<bool, String> {
    let mut known = FILES.iter().chain(&UNSUPPORTED).chain(&HARMLESS).chain(&["sslmode"]);
    if known.any(|known| *known == name) || SUPPORTED_VALUES.iter().any(|(known, _)| *known == name) {
        return Ok(true);
    }
    let (lower_name, value) = (name.to_ascii_lowercase(), value.to_ascii_lowercase());
    if !SECURITY_NAMES.iter().any(|word| lower_name.contains(word))
        && !SECURITY_VALUES.iter().any(|word| value.starts_with(word))
    {
        return Ok(false);
    }
    // Any other text may be the rest of a password with an unescaped `?`.
    let is_name = name.chars().all(|letter| letter.is_ascii_alphanumeric() || "_-".contains(letter));
    let shown = if is_name { name } else { "in its query" };
    Err(format!(
        "the parameter {shown} is unknown and may ask for protection: use psql's name, such as sslmode"
    ))
}

fn refuse_unsupported(parameters: &Parameters) -> Result<(), String> {
    for (name, value) in parameters.iter().filter(|(_, value)| !value.is_empty()) {
        if UNSUPPORTED.contains(&name.as_str()) {
            return Err(format!("{} is not supported", label(name)));
        }
        if let Some((_, values)) = SUPPORTED_VALUES.iter().find(|(known, _)| known == name)
            && !values.contains(&value.to_ascii_lowercase().as_str())
        {
            return Err(format!("{} is not supported with the value {value:?}", label(name)));
        }
    }
    Ok(())
}

fn unreadable(name: &str) -> String {
    format!("the file that {} names cannot be read", label(name))
}

/// Returns the contents of a file. Like the driver, it also accepts the PEM text itself in place of a path.
fn read_pem(value: &str) -> Option<Vec<u8>> {
    if value.trim_start().starts_with("-----BEGIN") {
        return Some(value.into());
    }
    Path::new(value).is_file().then(|| std::fs::read(value).ok()).flatten()
}

/// Returns the path of one of psql's default files, if it exists.
fn default_file(home: Option<&Path>, name: &str) -> Option<PathBuf> {
    Some(home?.join(".postgresql").join(name)).filter(|path| path.is_file())
}
