//! Simulates passing time in Redis by moving back timestamps in strings, hash values and sorted set scores.

use std::io;
use std::time::Duration;

use bytes::Bytes;

use super::Server;
use super::keyspace::{select, survey};
use super::wire::{Value, Words};
use crate::step::commands::{Key, KeyChange};
use crate::step::times;

impl Server {
    /// Whether the value of a Redis key contains a timestamp within `reach` of now.
    pub(crate) fn has_times(&self, key: &Key, reach: Duration) -> bool {
        self.attempt(|| self.aging_commands(key, Duration::ZERO, reach))
            .is_some_and(|commands| !commands.is_empty())
    }

    /// Backdates the timestamps in a key that lie within `reach` of now, and returns the changes.
    pub(crate) fn age_times(&self, key: &Key, by: Duration, reach: Duration) -> Vec<KeyChange> {
        let changes = self.attempt(|| {
            self.run_in(key.database, self.aging_commands(key, by, reach)?)?;
            self.survey(key)
        });
        changes.unwrap_or_default()
    }

    /// Reduces a key's simulated TTL by `by`. Returns whether it has reached zero.
    pub(crate) fn shorten(&self, key: &Key, by: Duration) -> bool {
        self.keyspace.borrow_mut().shorten(key, by)
    }

    /// Updates the tracked state of a key that we changed ourselves, and returns the changes.
    pub(super) fn survey(&self, key: &Key) -> io::Result<Vec<KeyChange>> {
        let keys = std::slice::from_ref(key);
        let found = self.ask(key.database, survey(keys))?;
        Ok(self.keyspace.borrow_mut().update(key.database, keys, &[], &found))
    }

    pub(super) fn ask(&self, database: u32, command: Words) -> io::Result<Value> {
        let mut link = self.control.borrow_mut();
        link.require(select(database))?;
        link.require(command)
    }

    fn aging_commands(&self, key: &Key, by: Duration, reach: Duration) -> io::Result<Vec<Words>> {
        let command = |name: &'static str, rest: &[Bytes]| [&[name.into(), key.name.clone()], rest].concat();
        let older = |value: &Value| {
            let text = String::from_utf8(value.bytes().into()).ok()?;
            times::shift(&text, times::older_by(by), |time| time.is_within(reach)).map(Bytes::from)
        };
        let ask = |name, rest: &[Bytes]| self.ask(key.database, command(name, rest));
        Ok(match &ask("TYPE", &[])?.bytes()[..] {
            b"string" => older(&ask("GET", &[])?)
                .map(|value| command("SET", &[value, "KEEPTTL".into()]))
                .into_iter()
                .collect::<Vec<_>>(),
            b"hash" => {
                let set = |pair: &[Value; 2]| Some(command("HSET", &[pair[0].bytes(), older(&pair[1])?]));
                ask("HGETALL", &[])?.items().as_chunks::<2>().0.iter().filter_map(set).collect()
            }
            b"zset" => {
                let add = |pair: &[Value; 2]| Some(command("ZADD", &[older(&pair[1])?, pair[0].bytes()]));
                let all = ["0".into(), "-1".into(), "WITHSCORES".into()];
                ask("ZRANGE", &all)?.items().as_chunks::<2>().0.iter().filter_map(add).collect()
            }
            _ => Vec::new(),
        })
    }
}
