//! Finds the address at which other machines reach this one.

use std::net::{IpAddr, SocketAddr, UdpSocket};

/// Returns the address at which other machines reach a socket. A socket on 0.0.0.0 has no address of its own.
pub(crate) fn reached_at(bound: SocketAddr) -> SocketAddr {
    let ip = if bound.ip().is_unspecified() { own_address(bound) } else { bound.ip() };
    SocketAddr::new(ip, bound.port())
}

/// Returns the IP address at which other machines most likely reach this one. No packet is sent: the shop only
/// reports which of its addresses it would use.
fn own_address(bound: SocketAddr) -> IpAddr {
    let look_up = || {
        let socket = UdpSocket::bind((bound.ip(), 0)).ok()?;
        // An address reserved for documentation (RFC 5737), which no host has.
        socket.connect(("192.0.2.1", 9)).ok()?;
        Some(socket.local_addr().ok()?.ip())
    };
    look_up().unwrap_or(bound.ip())
}
