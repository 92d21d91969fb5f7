//! A command of Redis as a step, and the keys that it uses.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use script::text::{clip_to, one_line};

use super::{Step, StepBody};

/// A key that lives longer is a record, such as that of an idempotency key, and no lease.
pub const LEASE_MAX: Duration = Duration::from_secs(2 * 60 * 60);
const KEY_CHARACTERS_MAX: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct Key {
    pub database: u32,
    pub name: Bytes,
}

/// A command, a script, or everything from MULTI to EXEC.
#[derive(Debug, Clone)]
pub struct Command {
    /// In capitals.
    pub name: String,
    /// For people: with its arguments.
    pub text: String,
    /// None if we sent it, to make keys expire.
    pub connection: Option<usize>,
    /// The keys that it names.
    pub keys: Vec<Key>,
    pub reach: Reach,
    pub may_write: bool,
    /// The values in it and in its reply, each after the key or the field that names it.
    pub values: Vec<(Bytes, Bytes)>,
    /// Present once it has run. Shortened, and on one line.
    pub reply: Option<String>,
    pub changes: Vec<KeyChange>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Reach {
    NamedKeys,
    /// It may use any key or channel, as a script may.
    Everything,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct KeyChange {
    pub key: Key,
    pub lifetime: Lifetime,
}

/// How long a key lives after a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Lifetime {
    Ended,
    Unlimited,
    /// It keeps the time to live that it had.
    Kept,
    Set(Duration),
}

impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&clip_to(&one_line(&String::from_utf8_lossy(&self.name)), KEY_CHARACTERS_MAX))
    }
}

impl Command {
    /// The step in which these keys expire. `changes` also has what a queue's library then does.
    pub fn expiry(keys: Vec<Key>, changes: Vec<KeyChange>) -> Self {
        let names = Vec::from_iter(keys.iter().map(Key::to_string)).join(", ");
        Self {
            name: "DEL".into(),
            text: format!("Redis drops {names}"),
            connection: None,
            reach: if changes.len() > keys.len() { Reach::Everything } else { Reach::NamedKeys },
            keys,
            may_write: true,
            values: Vec::new(),
            reply: None,
            changes,
        }
    }

    /// The step in which the times in these keys get older.
    pub fn aging(changes: Vec<KeyChange>) -> Self {
        let keys = Vec::from_iter(changes.iter().map(|change| change.key.clone()));
        let names = Vec::from_iter(keys.iter().map(Key::to_string)).join(", ");
        Self { text: format!("the times in {names} get older"), ..Self::expiry(keys, changes) }
    }

    pub fn is_expiry(&self) -> bool {
        self.connection.is_none()
    }

    pub fn has_changed(&self, key: &Key) -> bool {
        self.changes.iter().any(|change| change.key == *key)
    }
}

impl Step {
    pub fn command(&self) -> Option<&Command> {
        match &self.body {
            StepBody::Command(command) => Some(command),
            _ => None,
        }
    }
}

/// The commands among the steps, with their indexes.
pub fn commands(steps: &[Step]) -> impl DoubleEndedIterator<Item = (usize, &Command)> {
    steps.iter().enumerate().filter_map(|(index, step)| Some((index, step.command()?)))
}

/// The keys that may be leases after these steps, each with the step that gave it its time to live.
pub fn leases(steps: &[Step]) -> BTreeMap<&Key, usize> {
    let mut leases = BTreeMap::new();
    for (index, command) in commands(steps) {
        for change in &command.changes {
            match change.lifetime {
                Lifetime::Kept => None,
                Lifetime::Set(time) if time <= LEASE_MAX => leases.insert(&change.key, index),
                Lifetime::Set(_) | Lifetime::Ended | Lifetime::Unlimited => leases.remove(&change.key),
            };
        }
    }
    leases
}
