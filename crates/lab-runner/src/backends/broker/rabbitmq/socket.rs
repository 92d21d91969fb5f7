//! Gives lapin a socket of ours: one with our TLS, and one that we can drop without the closing handshake.

use std::io::{self, Read, Write};
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use async_compat::Compat;
use async_rs::traits::Reactor;
use async_rs::util::RuntimeParts;
use async_rs::{Runtime, Tokio};
use futures::{AsyncRead, AsyncWrite, Stream};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

use crate::backends::broker::address::Address;

pub(super) trait Duplex: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Duplex for T {}

pub(super) type Socket = Box<dyn Duplex>;

/// Connects to a server. The second value is another handle of the same TCP connection.
pub(super) async fn connect(
    (host, port): &(String, u16),
    tls: Option<&TlsConnector>,
) -> io::Result<(Socket, std::net::TcpStream)> {
    let stream = TcpStream::connect((host.as_str(), *port)).await?.into_std()?;
    stream.set_nodelay(true)?;
    let (handle, stream) = (stream.try_clone()?, TcpStream::from_std(stream)?);
    let Some(tls) = tls else { return Ok((Box::new(Compat::new(stream)), handle)) };
    let name = ServerName::try_from(host.clone()).map_err(io::Error::other)?;
    let stream =
        tls.connect(name, stream).await.map_err(|error| io::Error::other(format!("TLS failed: {error}")))?;
    Ok((Box::new(Compat::new(stream)), handle))
}

/// The TLS settings of an address. Without `tlsca`, the shop's certificates are trusted.
pub(super) fn tls(address: &Address) -> Result<TlsConnector, String> {
    let certificates = |name: &str, file: &str| {
        let read = CertificateDer::pem_file_iter(file).and_then(Iterator::collect::<Result<Vec<_>, _>>);
        read.ok()
            .filter(|found| !found.is_empty())
            .ok_or(format!("the file that {name} names has no PEM certificate"))
    };
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(match &address.ca {
        Some(file) => certificates("tlsca", file)?,
        None => rustls_native_certs::load_native_certs().certs,
    });
    let builder = ClientConfig::builder_with_provider(Arc::new(pg_connect::crypto_provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(|error| error.to_string())?;
    let builder = builder.with_root_certificates(roots);
    let config = match &address.identity {
        Some((certificate, key)) => {
            let key =
                PrivateKeyDer::from_pem_file(key).map_err(|_| "the file that tlskey names has no PEM key")?;
            builder
                .with_client_auth_cert(certificates("tlscert", certificate)?, key)
                .map_err(|it| it.to_string())?
        }
        None => builder.with_no_client_auth(),
    };
    Ok(TlsConnector::from(Arc::new(config)))
}

/// The current tokio runtime, as lapin takes it.
pub(super) fn runtime() -> Runtime<RuntimeParts<Tokio, Timers>> {
    Runtime::new(RuntimeParts::new(Tokio::current(), Timers(Tokio::current())))
}

/// Tokio's timers. lapin takes the type of its socket from this trait, and opens none through it.
#[derive(Debug, Clone)]
pub(super) struct Timers(Tokio);

impl Reactor for Timers {
    type TcpStream = Socket;
    type Sleep = <Tokio as Reactor>::Sleep;

    fn register<H: Read + Write + Send + 'static>(
        &self,
        _: H,
    ) -> io::Result<impl AsyncRead + AsyncWrite + Send + Unpin + 'static> {
        Err::<Socket, _>(io::ErrorKind::Unsupported.into())
    }

    fn sleep(&self, duration: Duration) -> Self::Sleep {
        self.0.sleep(duration)
    }

    fn interval(&self, duration: Duration) -> impl Stream<Item = Instant> + Send + 'static {
        self.0.interval(duration)
    }

    fn tcp_connect_addr(&self, _: SocketAddr) -> impl Future<Output = io::Result<Socket>> + Send + 'static {
        std::future::ready(Err(io::ErrorKind::Unsupported.into()))
    }
}
