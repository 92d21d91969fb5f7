//! Validates the `--listen` address and binds it.

use std::io::{self, ErrorKind};
use std::net::SocketAddr;

use text::clip;
use tokio::net::{TcpListener, TcpSocket};

use super::exit::Failure;

/// The connections that may wait to be accepted. A class connects all at once, and beyond the default of 128, the
/// kernel makes a phone try again a second later.
const BACKLOG: u32 = 1_024;

/// Parses `--listen`. Without `--share`, only loopback addresses are allowed.
pub(super) fn address(listen: &str, share: bool) -> Result<SocketAddr, Failure> {
    let written = match listen.strip_prefix("localhost:") {
        Some(port) => format!("127.0.0.1:{port}"),
        None => listen.to_owned(),
    };
    let address: SocketAddr = written.parse().map_err(|_| {
        let shown = clip(listen);
        Failure::usage(format!("--listen is {shown:?}; write an address and a port, such as 127.0.0.1:3000."))
    })?;
    if address.ip().is_loopback() || share {
        return Ok(address);
    }
    Err(Failure::usage(format!(
        "--listen {address} would open the lab to other machines: add --share to allow that, or listen on \
         127.0.0.1:{}.",
        address.port()
    )))
}

/// Binds the address.
pub(super) fn bind(address: SocketAddr) -> Result<TcpListener, Failure> {
    listen(address).map_err(|error| {
        Failure::machine(match error.kind() {
            ErrorKind::AddrInUse => format!(
                "{address} is in use by another program: stop it, or use a free port with --listen {}:0.",
                bracketed(address)
            ),
            ErrorKind::PermissionDenied => format!(
                "{address} needs more privileges: use a port above 1023, such as --listen {}:3000.",
                bracketed(address)
            ),
            _ => format!("Cannot listen on {address}: {error}. Try --listen 127.0.0.1:0."),
        })
    })
}

fn listen(address: SocketAddr) -> io::Result<TcpListener> {
    let socket = if address.is_ipv4() { TcpSocket::new_v4() } else { TcpSocket::new_v6() }?;
    socket.set_reuseaddr(true)?;
    socket.bind(address)?;
    socket.listen(BACKLOG)
}

fn bracketed(address: SocketAddr) -> String {
    match address {
        SocketAddr::V4(v4) => v4.ip().to_string(),
        SocketAddr::V6(v6) => format!("[{}]", v6.ip()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn other_addresses_than_loopback_need_share() {
        for listen in ["127.0.0.1:0", "localhost:3000", "[::1]:3000", "127.0.0.2:3000"] {
            assert!(address(listen, false).is_ok(), "{listen}");
        }
        for listen in
            ["0.0.0.0:3000", "192.168.1.5:3000", "[::]:3000", "3000", "localhost", "example.org:80", ""]
        {
            assert!(address(listen, false).is_err(), "{listen}");
        }
        for listen in ["0.0.0.0:3000", "192.168.1.5:3000", "[::]:3000", "127.0.0.1:0"] {
            assert!(address(listen, true).is_ok(), "{listen}");
        }
    }
}
