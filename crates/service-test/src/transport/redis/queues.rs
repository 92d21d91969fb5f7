//! Hides the setup's Redis queues while the workers start, so that their jobs remain for the runs.

use bytes::Bytes;

use super::Server;
use super::wire::number;
use crate::step::commands::Key;

/// Keys that were temporarily removed from Redis, each with its value as serialized by DUMP.
pub(super) type Hidden = Vec<(Key, Bytes)>;

impl Server {
    /// The keys that may be job queues (all lists and sorted sets), with their lengths.
    pub(crate) fn queues(&self) -> Vec<(Key, u64)> {
        let length = |key: &Key| {
            let ask = |name: &'static str| {
                self.attempt(|| self.ask(key.database, vec![name.into(), key.name.clone()]))
            };
            let counted = match &ask("TYPE")?.bytes()[..] {
                b"list" => ask("LLEN")?,
                b"zset" => ask("ZCARD")?,
                _ => return None,
            };
            number(&counted.bytes())
        };
        let keys: Vec<_> = self.keyspace.borrow().keys().cloned().collect();
        keys.into_iter().filter_map(|key| length(&key).map(|length| (key, length))).collect()
    }

    pub(crate) fn take_out(&self, keys: &[Key]) -> Hidden {
        let take = |key: &Key| {
            self.attempt(|| {
                let dump = self.ask(key.database, vec!["DUMP".into(), key.name.clone()])?.bytes();
                self.ask(key.database, vec!["DEL".into(), key.name.clone()])?;
                self.survey(key).map(|_| (key.clone(), dump))
            })
        };
        keys.iter().filter_map(take).filter(|(_, dump)| !dump.is_empty()).collect()
    }

    pub(crate) fn put_back(&self, hidden: Hidden) {
        for (key, dump) in hidden {
            let restore = vec!["RESTORE".into(), key.name.clone(), "0".into(), dump, "REPLACE".into()];
            self.attempt(|| self.ask(key.database, restore).and_then(|_| self.survey(&key)));
        }
    }
}
