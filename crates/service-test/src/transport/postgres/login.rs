//! Logs a process in to the proxy.

use std::io;

use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

use super::wire::{Fields, Frame, ServerMessage};

const CANCEL_REQUEST: u32 = 80_877_102;
const TLS_REQUEST: u32 = 80_877_103;
const GSS_REQUEST: u32 = 80_877_104;
const VERSION_3: u32 = 3 << 16;
const CLEARTEXT_PASSWORD: u32 = 3;
/// The largest startup packet accepted, which is also PostgreSQL's limit.
const STARTUP_BYTES_MAX: usize = 10_000;
/// The most packets in a login: a GSS request, a TLS request and the startup message.
const STARTUP_PACKETS_MAX: usize = 3;

const NEEDS_TLS: &str = "The service asked for TLS, which the proxy on loopback does not offer, and then hung up; \
    switch TLS off for the test, as with sslmode=disable.";
const NEEDS_REPLICATION: &str = "The service opens a replication connection, which a test does not support.";
const WRONG_PASSWORD: &str = "The service logs in with another password than the test's; take it from DATABASE_URL, \
    PGPASSWORD or {{database_password}}.";

pub(super) type Parameters = Vec<(String, String)>;
/// Why a login failed, if the user should know.
pub(super) type Refusal = Option<String>;

pub(super) enum Startup {
    Cancel {
        pid: i32,
        secret: u32,
    },
    /// A login's startup parameters, and the suffix that we added to the password to identify its variable.
    Login(Parameters, String),
}

/// Handles a client's startup packets and checks its password. With `None`, any client is accepted.
pub(crate) async fn log_in(client: &mut TcpStream, password: Option<&str>) -> Result<Startup, Refusal> {
    let mut refusal = None;
    for _ in 0..STARTUP_PACKETS_MAX {
        let packet = read_packet(client).await.map_err(|_| refusal.take())?;
        let mut fields = Fields(&packet);
        match fields.u32().ok_or(None)? {
            CANCEL_REQUEST => {
                let pid = fields.u32().ok_or(None)?.cast_signed();
                return Ok(Startup::Cancel { pid, secret: fields.u32().ok_or(None)? });
            }
            code @ (TLS_REQUEST | GSS_REQUEST) => {
                // If the client disconnects after we decline TLS, report that it requires TLS.
                refusal = (code == TLS_REQUEST).then(|| NEEDS_TLS.to_owned());
                client.write_all(b"N").await.map_err(|_| None)?;
            }
            version => {
                let pairs = std::iter::from_fn(|| {
                    let name = fields.string().filter(|name| !name.is_empty())?;
                    Some((name, fields.string()?))
                });
                return authenticate(client, version, pairs.collect(), password).await;
            }
        }
    }
    Err(None)
}

async fn authenticate(
    client: &mut TcpStream,
    version: u32,
    mut parameters: Parameters,
    password: Option<&str>,
) -> Result<Startup, Refusal> {
    let is_off = |value: &str| ["false", "off", "no", "0"].contains(&value);
    if parameters.iter().any(|(name, value)| name == "replication" && !is_off(value)) {
        return Err(refuse(client, "0A000", NEEDS_REPLICATION).await);
    }
    let count = parameters.len();
    parameters.retain(|(name, _)| !name.starts_with("_pq_."));
    if version != VERSION_3 || parameters.len() < count {
        let offer =
            ServerMessage::NegotiateProtocolVersion.frame(&[VERSION_3.to_be_bytes(), [0; 4]].concat());
        client.write_all(offer.bytes()).await.map_err(|_| None)?;
    }
    let Some(password) = password else { return Ok(Startup::Login(parameters, String::new())) };
    let question = ServerMessage::Authentication.frame(&CLEARTEXT_PASSWORD.to_be_bytes());
    client.write_all(question.bytes()).await.map_err(|_| None)?;
    let given = async { client.read_u8().await.and(read_packet(client).await) }.await.unwrap_or_default();
    match Fields(&given).string().as_deref().and_then(|given| given.strip_prefix(password)) {
        Some(setting) => Ok(Startup::Login(parameters, setting.to_owned())),
        None => Err(refuse(client, "28P01", WRONG_PASSWORD).await),
    }
}

async fn read_packet(client: &mut TcpStream) -> io::Result<Vec<u8>> {
    let length = (client.read_u32().await? as usize).checked_sub(4);
    let length = length.filter(|length| *length <= STARTUP_BYTES_MAX).ok_or(io::ErrorKind::InvalidData)?;
    let mut packet = vec![0; length];
    client.read_exact(&mut packet).await.map(|_| packet)
}

pub(crate) async fn refuse(client: &mut TcpStream, code: &str, cause: &str) -> Refusal {
    drop(client.write_all(Frame::error("FATAL", code, cause).bytes()).await);
    Some(cause.to_owned())
}
