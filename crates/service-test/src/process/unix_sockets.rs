//! Asks Linux for the peers of Unix sockets, which `/proc` does not list; see sock_diag(7).

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::path::PathBuf;
use std::time::Duration;

use socket2::{Domain, Protocol, Socket, Type};

const AF_UNIX: u8 = 1;
const AF_NETLINK: i32 = 16;
const NETLINK_SOCK_DIAG: i32 = 4;
const SOCK_DIAG_BY_FAMILY: u16 = 20;
const NLM_F_REQUEST: u16 = 0x1;
const NLM_F_DUMP: u16 = 0x300;
/// The state mask that makes sock_diag list only connected sockets.
const ESTABLISHED: u32 = 1 << 1;
const UDIAG_SHOW_NAME: u32 = 0x1;
const UDIAG_SHOW_PEER: u32 = 0x4;
const UNIX_DIAG_NAME: u16 = 0;
const UNIX_DIAG_PEER: u16 = 2;
/// The sizes of `nlmsghdr`, `unix_diag_req`, `unix_diag_msg` and `rtattr`.
const HEADER_BYTES: usize = 16;
const REQUEST_BYTES: usize = 24;
const MESSAGE_BYTES: usize = 16;
const ATTRIBUTE_BYTES: usize = 4;
/// The size of the largest netlink datagram that the kernel sends in a dump.
const DATAGRAM_BYTES_MAX: usize = 32 * 1024;
const TIMEOUT: Duration = Duration::from_secs(1);

#[derive(Default)]
struct Connected {
    /// The path to which the socket is bound. An accepted socket has its listener's path.
    name: Option<PathBuf>,
    peer: Option<u64>,
}

/// The paths of the Unix sockets that the inodes in `own` are connected to, except peers within `own`.
pub(crate) fn peers_of(own: &BTreeSet<u64>) -> io::Result<Vec<PathBuf>> {
    if !cfg!(target_os = "linux") {
        return Err(io::ErrorKind::Unsupported.into());
    }
    let all = connected()?;
    let peers = own.iter().filter_map(|inode| all.get(inode)?.peer).filter(|peer| !own.contains(peer));
    Ok(peers.filter_map(|peer| all.get(&peer)?.name.clone()).collect())
}

/// Lists all connected Unix sockets through netlink, keyed by inode.
fn connected() -> io::Result<BTreeMap<u64, Connected>> {
    let mut kernel =
        Socket::new(Domain::from(AF_NETLINK), Type::DGRAM, Some(Protocol::from(NETLINK_SOCK_DIAG)))?;
    kernel.set_read_timeout(Some(TIMEOUT))?;
    kernel.send(&request())?;
    let mut all = BTreeMap::new();
    let mut buffer = vec![0; DATAGRAM_BYTES_MAX];
    loop {
        let count = kernel.read(&mut buffer)?;
        let mut rest = &buffer[..count];
        while !rest.is_empty() {
            // Any other message type marks the end of the list, or an error.
            if bytes_at(rest, 4).map(u16::from_ne_bytes) != Some(SOCK_DIAG_BY_FAMILY) {
                return Ok(all);
            }
            let length = bytes_at(rest, 0).map_or(0, u32::from_ne_bytes) as usize;
            let socket = rest.get(HEADER_BYTES..length).and_then(parse);
            all.extend([socket.ok_or(io::ErrorKind::InvalidData)?]);
            rest = rest.get(length.next_multiple_of(4)..).unwrap_or_default();
        }
    }
}

fn request() -> Vec<u8> {
    let mut bytes = Vec::new();
    bytes.extend(((HEADER_BYTES + REQUEST_BYTES) as u32).to_ne_bytes());
    bytes.extend(SOCK_DIAG_BY_FAMILY.to_ne_bytes());
    bytes.extend((NLM_F_REQUEST | NLM_F_DUMP).to_ne_bytes());
    bytes.resize(HEADER_BYTES, 0);
    bytes.extend([AF_UNIX, 0, 0, 0]);
    let any_inode = 0;
    for word in [ESTABLISHED, any_inode, UDIAG_SHOW_NAME | UDIAG_SHOW_PEER] {
        bytes.extend(word.to_ne_bytes());
    }
    bytes.resize(HEADER_BYTES + REQUEST_BYTES, 0);
    bytes
}

fn parse(message: &[u8]) -> Option<(u64, Connected)> {
    let inode = u32::from_ne_bytes(bytes_at(message, 4)?);
    let mut socket = Connected::default();
    let mut rest = message.get(MESSAGE_BYTES..)?;
    while !rest.is_empty() {
        let length = usize::from(u16::from_ne_bytes(bytes_at(rest, 0)?));
        let value = rest.get(ATTRIBUTE_BYTES..length)?;
        match u16::from_ne_bytes(bytes_at(rest, 2)?) {
            UNIX_DIAG_NAME => {
                let name = String::from_utf8_lossy(value);
                socket.name = Some(name.trim_end_matches('\0').replace('\0', "@").into());
            }
            UNIX_DIAG_PEER => socket.peer = Some(u32::from_ne_bytes(bytes_at(value, 0)?).into()),
            _ => {}
        }
        rest = rest.get(length.next_multiple_of(4)..).unwrap_or_default();
    }
    Some((inode.into(), socket))
}

fn bytes_at<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}
