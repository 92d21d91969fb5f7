//! Tracks the keys in Redis, keeps them from expiring, and saves and restores them.
//!
//! A Lua script, the *survey*, is pipelined after each write. It reports the keys, and adds a century to each
//! new TTL. The TTL that the process asked for is tracked here, and does not count down.

use std::collections::BTreeMap;
use std::io;
use std::time::Duration;

use bytes::Bytes;

use super::link::{Link, succeeded};
use super::wire::{Value, Words, number, words};
use crate::limits::{DUMP_BYTES_MAX, REDIS_KEYS_MAX};
use crate::step::commands::{Key, KeyChange, Lifetime};

pub(crate) const CENTURY: Duration = Duration::from_secs(100 * 365 * 24 * 60 * 60);
/// A Lua script that returns the name, digest and TTL of the given keys (or all), and extends each new TTL.
const SURVEY: &str = "
local century, limit, found = tonumber(ARGV[1]), tonumber(ARGV[2]), {}
if redis.call('dbsize') > limit then
  return redis.error_reply('ERR it has more than the limit of ' .. limit .. ' keys')
end
for _, key in ipairs(#KEYS > 0 and KEYS or redis.call('keys', '*')) do
  local left = redis.call('pttl', key)
  if left >= 0 and left < century / 2 then
    redis.call('pexpire', key, string.format('%.0f', century + left))
  end
  local dump = redis.call('dump', key)
  if dump then found[#found + 1] = {key, redis.sha1hex(dump), left} end
end
return found";

#[derive(Clone, PartialEq, Eq)]
struct Entry {
    digest: Bytes,
    time_to_live: Option<Duration>,
}

#[derive(Default)]
pub(super) struct Keyspace {
    entries: BTreeMap<Key, Entry>,
    /// The saved state: each key's digest and TTL, and its value as serialized by DUMP.
    saved: BTreeMap<Key, (Entry, Bytes)>,
    /// A write has run since the last restore.
    is_written: bool,
}

fn milliseconds(time: Duration) -> Bytes {
    time.as_millis().max(1).to_string().into()
}

pub(super) fn select(database: u32) -> Words {
    words(&["SELECT", &database.to_string()])
}

/// Builds the EVAL that reports these keys after a write and freezes their TTLs. Empty `keys` means all.
pub(crate) fn survey(keys: &[Key]) -> Words {
    let mut survey = words(&["EVAL", SURVEY, &keys.len().to_string()]);
    survey.extend(keys.iter().map(|key| key.name.clone()));
    survey.extend([milliseconds(CENTURY), REDIS_KEYS_MAX.to_string().into()]);
    survey
}

impl Keyspace {
    pub(super) fn keys(&self) -> impl Iterator<Item = &Key> {
        self.entries.keys()
    }

    pub(super) fn has(&self, key: &Key) -> bool {
        self.entries.contains_key(key)
    }

    pub(crate) fn time_to_live(&self, key: &Key) -> Option<Duration> {
        self.entries.get(key)?.time_to_live
    }

    /// Reduces a key's simulated TTL by `by`. Returns whether it has reached zero.
    pub(crate) fn shorten(&mut self, key: &Key, by: Duration) -> bool {
        let Some(left) = self.entries.get_mut(key).and_then(|entry| entry.time_to_live.as_mut()) else {
            return false;
        };
        self.is_written = true;
        *left = left.saturating_sub(by);
        left.is_zero()
    }

    /// Finds a key that was added, changed or deleted since the state was saved.
    pub(super) fn first_difference(&self) -> Option<&Key> {
        let differs = |key: &&Key| {
            let saved = self.saved.get(key).map(|(entry, _)| &entry.digest);
            self.entries.get(key).map(|entry| &entry.digest) != saved
        };
        self.entries.keys().chain(self.saved.keys()).find(differs)
    }

    /// The PEXPIRE commands that undo our TTL extension, to run before a command that reads these keys' TTLs.
    pub(crate) fn thaw(&self, keys: &[Key]) -> Vec<Words> {
        let thaw =
            |key: &Key| Some(vec!["PEXPIRE".into(), key.name.clone(), milliseconds(self.time_to_live(key)?)]);
        keys.iter().filter_map(thaw).collect()
    }

    /// Updates the tracked keys from the reply to the [`survey`] script, and returns the changes.
    pub(super) fn update(
        &mut self,
        database: u32,
        keys: &[Key],
        thawed: &[Key],
        reply: &Value,
    ) -> Vec<KeyChange> {
        self.is_written = true;
        let is_surveyed = |key: &Key| key.database == database && (keys.is_empty() || keys.contains(key));
        let mut before: BTreeMap<_, _> = self.entries.extract_if(.., |key, _| is_surveyed(key)).collect();
        let mut changes = Vec::new();
        for found in reply.items() {
            let [name, digest, left] = found.items() else { continue };
            let key = Key { database, name: name.bytes() };
            if self.has(&key) {
                continue;
            }
            let old = before.remove(&key);
            let known = old.as_ref().and_then(|old| old.time_to_live);
            let (time_to_live, lifetime) = match number(&left.bytes()).map(Duration::from_millis) {
                None => (None, Lifetime::Unlimited),
                Some(left) if left >= CENTURY / 2 => {
                    (known.or(Some(left.saturating_sub(CENTURY))), Lifetime::Kept)
                }
                Some(left) if thawed.contains(&key) && is_unchanged(known, left) => (known, Lifetime::Kept),
                Some(left) => (Some(left), Lifetime::Set(left)),
            };
            let entry = Entry { digest: digest.bytes(), time_to_live };
            if old.as_ref() != Some(&entry) || matches!(lifetime, Lifetime::Set(_)) {
                changes.push(KeyChange { key: key.clone(), lifetime });
            }
            self.entries.insert(key, entry);
        }
        changes.extend(before.into_keys().map(|key| KeyChange { key, lifetime: Lifetime::Ended }));
        changes
    }

    /// Forgets all tracked keys after a FLUSHALL, and returns them as deletions.
    pub(super) fn clear(&mut self) -> Vec<KeyChange> {
        self.is_written = true;
        let keys = std::mem::take(&mut self.entries).into_keys();
        keys.map(|key| KeyChange { key, lifetime: Lifetime::Ended }).collect()
    }

    pub(super) fn save(&mut self, link: &mut Link) -> io::Result<()> {
        self.saved.clear();
        let mut size = 0;
        for (key, entry) in &self.entries {
            link.require(select(key.database))?;
            let dump = link.require(vec!["DUMP".into(), key.name.clone()])?.bytes();
            size += dump.len();
            if size > DUMP_BYTES_MAX {
                return Err(io::Error::other(format!("it holds more than {} MiB", DUMP_BYTES_MAX >> 20)));
            }
            self.saved.insert(key.clone(), (entry.clone(), dump));
        }
        Ok(())
    }

    pub(crate) fn forget_saved(&mut self) {
        self.saved.clear();
        self.is_written = true;
    }

    pub(super) fn restore(&mut self, link: &mut Link) -> io::Result<()> {
        if !std::mem::take(&mut self.is_written) {
            return Ok(());
        }
        let mut commands = vec![words(&["FLUSHALL"])];
        for (key, (entry, dump)) in &self.saved {
            let left = entry.time_to_live.map_or("0".into(), |left| milliseconds(CENTURY + left));
            commands.push(select(key.database));
            commands.push(vec!["RESTORE".into(), key.name.clone(), left, dump.clone()]);
        }
        link.send(&commands)?;
        for _ in 0..commands.len() {
            succeeded(link.reply()?)?;
        }
        self.entries = self.saved.iter().map(|(key, (entry, _))| (key.clone(), entry.clone())).collect();
        Ok(())
    }
}

/// Whether the TTL `left` equals the tracked one, allowing for the time that a command takes.
fn is_unchanged(known: Option<Duration>, left: Duration) -> bool {
    const MOMENT: Duration = Duration::from_millis(100);
    known.is_some_and(|known| known.abs_diff(left) <= MOMENT)
}
