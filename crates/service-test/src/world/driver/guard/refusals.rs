//! Remembers the connections that the guard has refused, so that a report names each address once.

use std::fmt;
use std::net::SocketAddr;

use crate::process::Peer;
use crate::step::ids::ProcessId;
use crate::transport::server_at;

/// The most refused addresses that a report names, for runs and for the setup each.
const REFUSALS_MAX: usize = 10;

#[derive(Clone)]
pub(super) struct Refusal {
    pub process: ProcessId,
    pub peer: Peer,
    /// The host name in the client's HTTP request or TLS handshake.
    pub host: Option<String>,
    /// False during the setup, and while the process starts.
    pub is_in_run: bool,
    /// The client has sent nothing yet, and may still turn out to speak to PostgreSQL, Redis or a broker.
    pub is_silent: bool,
}

#[derive(Default)]
pub(super) struct Refusals(Vec<Refusal>);

impl Refusal {
    /// Whether both went to one server. A host name may have many addresses.
    fn has_server_of(&self, other: &Self) -> bool {
        match (&self.peer, &other.peer, self.host.as_ref().zip(other.host.as_ref())) {
            (Peer::Tcp(own), Peer::Tcp(others), Some((host, other_host))) => {
                host == other_host && own.port() == others.port()
            }
            (Peer::Tcp(own), Peer::Tcp(others), None) => server_at(*own) == server_at(*others),
            (own, others, _) => own == others,
        }
    }
}

/// The address as `ignore_connections` takes it. A host name on a local port means a proxy or a tunnel.
impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match (&self.peer, &self.host) {
            (Peer::Tcp(address), Some(host)) if super::is_local(*address) => {
                write!(formatter, "{address} (for {host})")
            }
            (Peer::Tcp(address), Some(host)) => write!(formatter, "{host}:{}", address.port()),
            (peer, _) => peer.fmt(formatter),
        }
    }
}

impl Refusals {
    pub(super) fn add(&mut self, new: Refusal) {
        let count = self.0.iter().filter(|known| known.is_in_run == new.is_in_run).count();
        match self.0.iter_mut().find(|known| known.has_server_of(&new)) {
            Some(known) => {
                if new.is_in_run && !known.is_in_run {
                    (known.process, known.is_in_run) = (new.process, true);
                }
                known.is_silent &= new.is_silent;
                known.host = known.host.take().or(new.host);
            }
            None if count < REFUSALS_MAX => self.0.push(new),
            None => {}
        }
    }

    /// Forgets the silent connections to `address`, which has turned out to lead to one of the test's servers.
    pub(crate) fn withdraw_silent(&mut self, address: SocketAddr) {
        let is_there = |peer: &Peer| matches!(peer, Peer::Tcp(own) if server_at(*own) == server_at(address));
        self.0.retain(|refusal| !(refusal.is_silent && is_there(&refusal.peer)));
    }

    pub(super) fn iter(&self) -> impl Iterator<Item = &Refusal> {
        self.0.iter()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn refusal(address: &str, host: Option<&str>, is_in_run: bool) -> Refusal {
        let (peer, host) = (Peer::Tcp(address.parse().unwrap()), host.map(str::to_owned));
        Refusal { process: ProcessId::FIRST, peer, host, is_in_run, is_silent: false }
    }

    fn listed(refusals: &Refusals) -> Vec<(String, bool)> {
        refusals.iter().map(|refusal| (refusal.to_string(), refusal.is_in_run)).collect()
    }

    #[test]
    fn a_server_is_named_once_whatever_address_it_has() {
        let mut refusals = Refusals::default();
        refusals.add(refusal("192.0.2.1:443", Some("pay.example"), false));
        refusals.add(refusal("192.0.2.2:443", Some("pay.example"), true));
        refusals.add(refusal("127.0.0.1:25", None, false));
        refusals.add(refusal("[::1]:25", None, false));
        assert_eq!(listed(&refusals), [("pay.example:443".into(), true), ("127.0.0.1:25".into(), false)]);
    }

    #[test]
    fn refusals_of_the_setup_leave_room_for_those_of_a_run() {
        let mut refusals = Refusals::default();
        for port in 1..100 {
            refusals.add(refusal(&format!("127.0.0.1:{port}"), None, false));
        }
        refusals.add(refusal("127.0.0.1:443", None, true));
        assert_eq!(listed(&refusals)[REFUSALS_MAX..], [("127.0.0.1:443".into(), true)]);
    }
}
