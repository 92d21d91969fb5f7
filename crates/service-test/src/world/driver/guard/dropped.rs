//! Receives the datagrams that must not reach other servers, and remembers their destinations for the report.
//!
//! A destination is named only once a datagram was sent to it. Programs also connect UDP sockets just to ask for
//! a route, as the C library does when it looks up a host.

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::rc::Rc;

use tokio::net::UdpSocket;

use crate::process::Peer;

/// The most destinations that a report names.
const DESTINATIONS_MAX: usize = 10;

#[derive(Default)]
pub(super) struct DroppedDatagrams {
    /// The port of the sink on each loopback address. A sink is opened when it is first needed.
    sinks: RefCell<BTreeMap<IpAddr, u16>>,
    /// The intended destination of each socket that is connected to a sink, by the socket's own port.
    intended: RefCell<BTreeMap<u16, SocketAddr>>,
    destinations: RefCell<BTreeSet<Peer>>,
}

impl DroppedDatagrams {
    /// A loopback address, of the family of `destination`, that takes datagrams and never answers.
    pub(super) fn sink(self: &Rc<Self>, destination: SocketAddr) -> io::Result<SocketAddr> {
        let ip: IpAddr =
            if destination.is_ipv4() { Ipv4Addr::LOCALHOST.into() } else { Ipv6Addr::LOCALHOST.into() };
        if let Some(port) = self.sinks.borrow().get(&ip) {
            return Ok((ip, *port).into());
        }
        let socket = std::net::UdpSocket::bind((ip, 0))?;
        socket.set_nonblocking(true)?;
        let address = socket.local_addr()?;
        tokio::task::spawn_local(Rc::clone(self).drain(UdpSocket::from_std(socket)?));
        self.sinks.borrow_mut().insert(ip, address.port());
        Ok(address)
    }

    async fn drain(self: Rc<Self>, sink: UdpSocket) {
        while let Ok((_, source)) = sink.recv_from(&mut [0]).await {
            let intended = self.intended.borrow().get(&source.port()).copied();
            if let Some(destination) = intended {
                self.add(Peer::Tcp(destination));
            }
        }
    }

    pub(super) fn note_sunk_socket(&self, source_port: u16, destination: SocketAddr) {
        self.intended.borrow_mut().insert(source_port, destination);
    }

    pub(super) fn add(&self, destination: Peer) {
        let mut destinations = self.destinations.borrow_mut();
        if destinations.len() < DESTINATIONS_MAX {
            destinations.insert(destination);
        }
    }

    pub(super) fn addresses(&self) -> Vec<String> {
        self.destinations.borrow().iter().map(Peer::to_string).collect()
    }

    pub(super) fn note(&self) -> Option<String> {
        let addresses = self.addresses();
        (!addresses.is_empty()).then(|| {
            format!(
                "The guard dropped the datagrams to {}. To let them through, list the address in ignore_connections.",
                addresses.join(" and ")
            )
        })
    }
}
