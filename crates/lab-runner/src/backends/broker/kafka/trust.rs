//! Reads the shop's certificate authorities for librdkafka.
//!
//! The OpenSSL that a release contains looks for them only in `/usr/local/ssl`. This module finds them as our other
//! clients do: in `SSL_CERT_FILE` and `SSL_CERT_DIR`, or else in the shop's store.

use std::sync::LazyLock;

use base64::prelude::{BASE64_STANDARD, Engine};

/// A line of PEM has 64 characters, which encode this many bytes.
const PEM_LINE_BYTES: usize = 48;

/// The shop's certificate authorities as one PEM text, if there are any.
pub(super) fn system_authorities() -> Option<&'static str> {
    static BUNDLE: LazyLock<String> = LazyLock::new(|| {
        rustls_native_certs::load_native_certs().certs.iter().map(|certificate| pem(certificate)).collect()
    });
    Some(BUNDLE.as_str()).filter(|bundle| !bundle.is_empty())
}

fn pem(certificate: &[u8]) -> String {
    let lines = Vec::from_iter(certificate.chunks(PEM_LINE_BYTES).map(|line| BASE64_STANDARD.encode(line)));
    format!("-----BEGIN CERTIFICATE-----\n{}\n-----END CERTIFICATE-----\n", lines.join("\n"))
}
