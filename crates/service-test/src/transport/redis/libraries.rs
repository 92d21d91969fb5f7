//! Recognizes the Redis traffic of BullMQ and Celery by the names of their keys.

use bytes::Bytes;

use super::request::{Class, Request};
use crate::step::commands::Key;

/// The suffixes of the keys in which a BullMQ queue keeps unfinished jobs.
const BULLMQ_OPEN_JOBS: [&str; 4] = ["wait", "active", "delayed", "prioritized"];
/// The suffix of the key on which a BullMQ worker blocks.
const BULLMQ_MARKER: &[u8] = b":marker";
/// The Redis key in which Celery keeps tasks until they are acknowledged.
const CELERY_UNACKED: &[u8] = b"unacked";

/// Whether a key or a channel carries only Celery's bindings, remote control or events.
pub(crate) fn is_celery_noise(name: &[u8]) -> bool {
    let name = String::from_utf8_lossy(name);
    let is_control = |part: &str| matches!(part, "pidbox" | "celeryev");
    name.starts_with("_kombu.") || name == "unacked_mutex" || name.split(['.', '/', '\u{6}']).any(is_control)
}

/// Whether a command is Celery's housekeeping, which concerns no job and needs no scheduling.
pub(super) fn is_noise(request: &Request) -> bool {
    let keys = &request.command.keys;
    let channels = &request.words[1..];
    match request.command.name.as_str() {
        "PUBLISH" => channels.first().is_some_and(|channel| is_celery_noise(channel)),
        // Celery's periodic scan for tasks whose visibility timeout has expired.
        "ZREVRANGEBYSCORE" if keys.iter().any(|key| key.name == "unacked_index") => true,
        _ if request.class == Class::Subscription => {
            !channels.is_empty() && channels.iter().all(|channel| is_celery_noise(channel))
        }
        _ => !keys.is_empty() && keys.iter().all(|key| is_celery_noise(&key.name)),
    }
}

pub(crate) fn is_celery(request: &Request) -> bool {
    request.command.keys.iter().any(|key| key.name.starts_with(b"_kombu."))
}

/// Returns the key that throttles BullMQ's stalled-job check, if `request` runs that script.
pub(crate) fn stalled_check(request: &Request) -> Option<&Key> {
    let keys = &request.command.keys;
    let is_sweep = request.command.name == "EVAL" && keys.first()?.name.ends_with(b":stalled");
    keys.iter().find(|key| is_sweep && key.name.ends_with(b":stalled-check"))
}

pub(crate) fn is_bullmq_marker(key: &Key) -> bool {
    key.name.ends_with(BULLMQ_MARKER)
}

/// The BullMQ and Celery keys that hold unfinished jobs of the queue whose worker blocks on `popped`.
pub(crate) fn open_jobs(popped: &Key) -> Vec<Key> {
    let key = |name: Bytes| Key { database: popped.database, name };
    let of_bullmq =
        popped.name.strip_suffix(BULLMQ_MARKER).into_iter().flat_map(|queue| {
            BULLMQ_OPEN_JOBS.map(|state| key([queue, b":", state.as_bytes()].concat().into()))
        });
    of_bullmq.chain([key(CELERY_UNACKED.into())]).collect()
}
