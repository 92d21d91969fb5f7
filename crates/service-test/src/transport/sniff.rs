//! Tells the protocol of a connection by the first bytes that its client sends.

use std::net::IpAddr;
use std::time::Duration;

use hyper::http::uri::Authority;
use tokio::net::TcpStream;
use tokio::time::Instant;
use tokio_rustls::rustls::server::Acceptor;

use crate::process::environment::ServerKind;

/// The most bytes examined to detect a protocol: enough for HTTP headers or the first TLS record.
const OPENING_BYTES_MAX: usize = 16 * 1024;
/// How long to wait, after a client's first byte, for enough bytes to detect its protocol.
const OPENING_TIMEOUT: Duration = Duration::from_secs(1);
const HEADERS_MAX: usize = 100;
const LOOK_PAUSE: Duration = Duration::from_millis(1);
/// The major version in PostgreSQL's requests for TLS, for GSS and to cancel a statement.
const POSTGRES_REQUEST: u16 = 1234;
const POSTGRES_VERSION: u16 = 3;
const KAFKA_API_KEY_MAX: u16 = 127;
const KAFKA_VERSION_MAX: u16 = 31;
/// The size of a Kafka request header's fixed part: API key, version, correlation id and client id length.
const KAFKA_HEADER_BYTES: usize = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Opening {
    Plain(ServerKind),
    /// A TLS handshake, with the kind of server if the ClientHello reveals it.
    Tls(Option<ServerKind>),
    Other,
}

/// Detects the protocol by peeking at the client's first bytes. `None` if the client disconnects first.
pub(crate) async fn opening_of(client: &TcpStream) -> Option<Opening> {
    let mut bytes = vec![0; OPENING_BYTES_MAX];
    let mut deadline = None;
    loop {
        let count = client.peek(&mut bytes).await.ok().filter(|count| *count > 0)?;
        let is_late = Instant::now() > *deadline.get_or_insert_with(|| Instant::now() + OPENING_TIMEOUT);
        match recognize(&bytes[..count]) {
            None if count < OPENING_BYTES_MAX && !is_late => tokio::time::sleep(LOOK_PAUSE).await,
            opening => return Some(opening.unwrap_or(Opening::Other)),
        }
    }
}

/// The host name in the first bytes of a client that has sent them, if it speaks HTTP or TLS.
pub(crate) async fn host_of(client: &TcpStream) -> Option<String> {
    let mut bytes = vec![0; OPENING_BYTES_MAX];
    let count = client.peek(&mut bytes).await.ok()?;
    host_in(&bytes[..count])
}

fn host_in(bytes: &[u8]) -> Option<String> {
    let host = tls_host(bytes).or_else(|| http_host(bytes))?.to_lowercase();
    let is_address = host.trim_matches(['[', ']']).parse::<IpAddr>().is_ok();
    (!is_address && host != "localhost").then_some(host)
}

fn tls_host(mut bytes: &[u8]) -> Option<String> {
    let mut acceptor = Acceptor::default();
    while acceptor.read_tls(&mut bytes).ok()? > 0 {}
    Some(acceptor.accept().ok()??.client_hello().server_name()?.to_owned())
}

fn http_host(bytes: &[u8]) -> Option<String> {
    let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
    httparse::Request::new(&mut headers).parse(bytes).ok()?;
    let header = headers.iter().find(|header| header.name.eq_ignore_ascii_case("host"))?;
    Some(Authority::try_from(header.value).ok()?.host().to_owned())
}

/// Detects the protocol from a connection's first bytes. `None` if more bytes are needed.
fn recognize(bytes: &[u8]) -> Option<Opening> {
    match bytes {
        [] | [b'*' | 0x16] => None,
        [b'*', b'1'..=b'9', ..] => Some(Opening::Plain(ServerKind::Redis)),
        [0x16, 3, ..] => tls(bytes),
        [0, ..] => postgres_or_kafka(bytes),
        _ if bytes.starts_with(b"AMQP") => Some(Opening::Plain(ServerKind::Amqp)),
        _ if bytes.starts_with(b"POST ") => http(bytes),
        _ if b"AMQP".starts_with(bytes) || b"POST ".starts_with(bytes) => None,
        _ => Some(Opening::Other),
    }
}

fn number_at(bytes: &[u8], offset: usize) -> Option<u16> {
    Some(u16::from_be_bytes(*bytes.get(offset..)?.first_chunk()?))
}

fn contains(bytes: &[u8], text: &str) -> bool {
    bytes.windows(text.len()).any(|window| window.eq_ignore_ascii_case(text.as_bytes()))
}

/// Detects SQS or PostgreSQL from the unencrypted host name (SNI) and protocol (ALPN) of a TLS ClientHello.
fn tls(bytes: &[u8]) -> Option<Opening> {
    let hello = bytes.get(5..5 + usize::from(number_at(bytes, 3)?))?;
    let is_sqs = ["sqs.", "sqs-fips.", "queue.amazonaws."].iter().any(|name| contains(hello, name))
        && [".amazonaws.com", ".api.aws"].iter().any(|domain| contains(hello, domain));
    let kind = if is_sqs {
        Some(ServerKind::Sqs)
    } else {
        contains(hello, "\npostgresql").then_some(ServerKind::Postgres)
    };
    Some(Opening::Tls(kind))
}

/// Detects an SQS request by its `X-Amz-Target` header or by the service name in its AWS signature.
fn http(bytes: &[u8]) -> Option<Opening> {
    let head = &bytes[..bytes.windows(4).position(|window| window == b"\r\n\r\n")?];
    let is_sqs = contains(head, "\nX-Amz-Target: AmazonSQS.") || contains(head, "/sqs/aws4_request");
    Some(if is_sqs { Opening::Plain(ServerKind::Sqs) } else { Opening::Other })
}

/// Tells PostgreSQL from Kafka, which both start with a size and two numbers. PostgreSQL's version 3.0 looks
/// like Kafka's Metadata v0, but is followed by a parameter name rather than a correlation id.
fn postgres_or_kafka(bytes: &[u8]) -> Option<Opening> {
    let size = u32::from_be_bytes(*bytes.first_chunk()?) as usize;
    if size < 8 {
        return Some(Opening::Other);
    }
    let (major, minor) = (number_at(bytes, 4)?, number_at(bytes, 6)?);
    if major == POSTGRES_REQUEST || major == POSTGRES_VERSION && bytes.get(8)?.is_ascii_graphic() {
        return Some(Opening::Plain(ServerKind::Postgres));
    }
    // Treat (0, 0) as ZooKeeper's handshake, since no Kafka client opens with Produce v0.
    if major > KAFKA_API_KEY_MAX
        || minor > KAFKA_VERSION_MAX
        || (major, minor) == (0, 0)
        || size < KAFKA_HEADER_BYTES
    {
        return Some(Opening::Other);
    }
    let id_bytes = number_at(bytes, 12)?;
    let is_kafka = id_bytes == u16::MAX || usize::from(id_bytes) <= size - KAFKA_HEADER_BYTES;
    Some(if is_kafka { Opening::Plain(ServerKind::Kafka) } else { Opening::Other })
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn an_opening_is_recognised_however_it_is_cut() {
        let plain = Opening::Plain;
        let cases: [(&[u8], Opening); 15] = [
            (b"\0\0\0\x08\x04\xd2\x16\x2f", plain(ServerKind::Postgres)),
            (b"\0\0\0\x10\0\x03\0\0user\0a\0\0", plain(ServerKind::Postgres)),
            (b"\0\0\0\x10\0\x03\0\x02user\0a\0\0", plain(ServerKind::Postgres)),
            (b"*1\r\n$4\r\nPING\r\n", plain(ServerKind::Redis)),
            (b"AMQP\0\0\x09\x01", plain(ServerKind::Amqp)),
            (b"\0\0\0\x0b\0\x12\0\x03\0\0\0\x01\0\x01a", plain(ServerKind::Kafka)),
            (b"\0\0\0\x0e\0\x03\0\0\0\0\0\x01\xff\xff\0\0\0\0", plain(ServerKind::Kafka)),
            (b"POST / HTTP/1.1\r\nx-amz-target: AmazonSQS.SendMessage\r\n\r\n", plain(ServerKind::Sqs)),
            (b"\x16\x03\x01\0\x1bsqs.eu-west-1.amazonaws.com", Opening::Tls(Some(ServerKind::Sqs))),
            (b"\x16\x03\x01\0\x1as3.eu-west-1.amazonaws.com", Opening::Tls(None)),
            (b"POST / HTTP/1.1\r\nX-Amz-Target: DynamoDB_20120810.GetItem\r\n\r\n", Opening::Other),
            (b"GET / HTTP/1.1\r\n\r\n", Opening::Other),
            // The first bytes of ZooKeeper, Thrift and MongoDB, which must not be mistaken for Kafka.
            (b"\0\0\0\x2c\0\0\0\0\0\0\0\0\0\0\0\0", Opening::Other),
            (b"\0\0\0\x11\x80\x01\0\x01\0\0\0\x04ping", Opening::Other),
            (b"\0\x01\0\0\x01\0\0\0\0\0\0\0\xd4\x07\0\0", Opening::Other),
        ];
        for (bytes, opening) in cases {
            assert_eq!(recognize(bytes), Some(opening), "{bytes:?}");
            for end in 0..bytes.len() {
                assert!(recognize(&bytes[..end]).is_none_or(|early| early == opening), "{:?}", &bytes[..end]);
            }
        }
    }

    #[test]
    fn a_host_is_a_name_without_its_login() {
        let host = |value: &str| host_in(format!("GET / HTTP/1.1\r\nhost: {value}\r\n\r\n").as_bytes());
        assert_eq!(host("ann:secret@Pay.example:80").as_deref(), Some("pay.example"));
        for value in ["127.0.0.1:80", "[::1]:80", "localhost", "a b"] {
            assert_eq!(host(value), None, "{value}");
        }
    }

    proptest! {
        #[test]
        fn more_bytes_do_not_change_an_answer(bytes in prop::collection::vec(0..24_u8, 0..40), end in 0..40_usize) {
            let early = recognize(&bytes[..end.min(bytes.len())]);
            prop_assert!(early.is_none() || early == recognize(&bytes));
        }
    }
}
