//! Raises the process's soft limit on open files, which is 1,024 on most Linux shops and 256 on macOS.

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};

/// The number of files that a full server needs: about 1,700 for 64 shops on SQLite, and 1,024 for connections, feeds
/// and runs.
const NEEDED: u64 = 3_000;
/// The limit to ask for. macOS refuses more, even when its hard limit is unlimited.
const WANTED: u64 = 10_240;

/// Raises the limit as far as the hard limit allows, and warns if that is too low. It never lowers it.
pub(crate) fn raise_limit() {
    let Rlimit { current: Some(current), maximum } = getrlimit(Resource::Nofile) else { return };
    let wanted = maximum.map_or(WANTED, |maximum| maximum.min(WANTED));
    let is_raised =
        wanted > current && setrlimit(Resource::Nofile, Rlimit { current: Some(wanted), maximum }).is_ok();
    let limit = if is_raised { wanted } else { current };
    if limit < NEEDED {
        tracing::warn!("this process may open {limit} files; a full class needs {NEEDED} (see `ulimit -Hn`)");
    }
}
