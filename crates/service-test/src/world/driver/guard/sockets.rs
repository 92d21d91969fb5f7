//! Tells what listens on a Unix socket. A relay cannot look at the first bytes there, because it would lose the
//! file descriptors and credentials that such sockets carry.

use std::path::Path;

use crate::process::environment::ServerKind;
use crate::process::is_redis_at;

/// The sockets through which the C library looks up hosts and users, and writes to the system's log.
const SYSTEM_SOCKETS: [&str; 8] = [
    "/dev/log",
    "/run/avahi-daemon",
    "/run/nscd",
    "/run/systemd/journal",
    "/run/systemd/notify",
    "/run/systemd/resolve",
    "/run/systemd/userdb",
    "/var/lib/sss/pipes",
];

/// `real` is the socket's path without symbolic links.
pub(crate) fn is_of_system(real: &Path) -> bool {
    SYSTEM_SOCKETS.iter().any(|known| real.starts_with(known))
}

/// Recognizes PostgreSQL or Redis by the socket's path or its process.
pub(crate) fn server_at(path: &Path, real: &Path) -> Option<ServerKind> {
    let names = [path, real].map(|path| path.file_name().unwrap_or_default().to_string_lossy());
    if names.iter().any(|name| name.starts_with(".s.PGSQL.")) {
        return Some(ServerKind::Postgres);
    }
    // Redis may run in a container or under another name, and then only the path shows it.
    let is_named = |word: &&str| {
        names.iter().any(|name| name.contains(word))
            || real.parent().is_some_and(|folder| folder.ends_with(word))
    };
    (["redis", "valkey"].iter().any(is_named) || is_redis_at(real)).then_some(ServerKind::Redis)
}
