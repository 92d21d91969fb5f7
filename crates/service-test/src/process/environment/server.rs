//! Tells whether a connection goes to a given server.

use std::cell::OnceCell;
use std::net::{IpAddr, ToSocketAddrs};
use std::path::{Path, PathBuf};
use std::sync::mpsc;
use std::time::Duration;

use crate::process::Peer;

pub(crate) const DEFAULT_PORT: u16 = 5432;
const RESOLVE_TIMEOUT: Duration = Duration::from_millis(500);
/// The folders in which PostgreSQL clients look for a Unix socket if no host is given.
const SOCKET_FOLDERS: [&str; 4] = ["/var/run/postgresql", "/run/postgresql", "/tmp", "/private/tmp"];

#[derive(PartialEq, Eq)]
pub(crate) struct Server {
    host: Host,
    port: u16,
}

#[derive(PartialEq, Eq)]
enum Host {
    /// This machine, by loopback or by a default socket.
    Local,
    SocketFolder(PathBuf),
    Named {
        name: String,
        addresses: OnceCell<Vec<IpAddr>>,
    },
}

impl Server {
    /// Parses a host and a port. An empty host means this machine, and an invalid port means 5432.
    pub(crate) fn new(host: &str, port: &str) -> Self {
        let host = host.trim().trim_start_matches('[').trim_end_matches(']');
        let is_local =
            host.is_empty() || host.eq_ignore_ascii_case("localhost") || host.parse().is_ok_and(is_local);
        let host = match host {
            _ if is_local || SOCKET_FOLDERS.contains(&host.trim_end_matches('/')) => Host::Local,
            folder if folder.starts_with(['/', '@']) => Host::SocketFolder(folder.into()),
            name => Host::Named { name: name.into(), addresses: OnceCell::new() },
        };
        Self { host, port: port.trim().parse().unwrap_or(DEFAULT_PORT) }
    }

    /// Parses an address of the form `host`, `host:port` or `[address]:port`.
    pub(crate) fn at(address: &str, default_port: &str) -> Self {
        let (host, port) = split_port(address);
        Self::new(host, port.unwrap_or(default_port))
    }

    pub(crate) fn is(&self, peer: &Peer) -> bool {
        match peer {
            Peer::Tcp(address) => address.port() == self.port && self.has_address(address.ip()),
            Peer::Unix(path) => {
                path.ends_with(format!(".s.PGSQL.{}", self.port))
                    && path.parent().is_some_and(|folder| self.has_socket_in(folder))
            }
        }
    }

    fn has_address(&self, ip: IpAddr) -> bool {
        match &self.host {
            Host::Local => is_local(ip),
            Host::SocketFolder(_) => false,
            Host::Named { name, addresses } => {
                let addresses = addresses.get_or_init(|| resolve(name));
                addresses.iter().any(|own| *own == ip || is_local(*own) && is_local(ip))
            }
        }
    }

    fn has_socket_in(&self, folder: &Path) -> bool {
        match &self.host {
            Host::Local => SOCKET_FOLDERS.iter().any(|default| folder == Path::new(default)),
            Host::SocketFolder(own) => own == folder || own.canonicalize().is_ok_and(|own| own == folder),
            Host::Named { .. } => false,
        }
    }
}

pub(crate) fn split_port(address: &str) -> (&str, Option<&str>) {
    match address.rsplit_once(':') {
        Some((host, port)) if host.ends_with(']') || !host.contains(':') => (host, Some(port)),
        _ => (address, None),
    }
}

fn is_local(ip: IpAddr) -> bool {
    ip.to_canonical().is_loopback() || ip.is_unspecified()
}

/// Resolves a host name with a timeout. Uses a thread, because the system's resolver call has no timeout.
fn resolve(name: &str) -> Vec<IpAddr> {
    let (sender, receiver) = mpsc::channel();
    let name = name.to_owned();
    let lookup = move || {
        let addresses = (name, DEFAULT_PORT).to_socket_addrs().into_iter().flatten();
        drop(sender.send(addresses.map(|address| address.ip().to_canonical()).collect()));
    };
    drop(std::thread::Builder::new().spawn(lookup));
    receiver.recv_timeout(RESOLVE_TIMEOUT).unwrap_or_default()
}
