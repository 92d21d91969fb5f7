//! A command of Redis as a step, and the keys that it uses.

use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

use bytes::Bytes;
use text::{clip_to, one_line};

use super::{Step, StepBody, Steps};
use crate::step::ids::{ChannelId, StepId};

/// The longest TTL of a Redis key that counts as a lease. Longer-lived keys are data, like idempotency keys.
pub(crate) const LEASE_MAX: Duration = Duration::from_secs(2 * 60 * 60);
const KEY_CHARACTERS_MAX: usize = 200;

#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) struct Key {
    pub database: u32,
    pub name: Bytes,
}

/// One atomic Redis operation: a command, a script, or everything from MULTI to EXEC.
#[derive(Debug, Clone)]
pub(crate) struct Command {
    /// The command's name in upper case, such as `SET`.
    pub name: String,
    /// The command with its arguments, for display.
    pub text: String,
    /// The connection that sent the command. None if the tester sent it to expire keys.
    pub connection: Option<ChannelId>,
    /// The keys among the command's arguments.
    pub keys: Vec<Key>,
    pub reach: Reach,
    pub may_write: bool,
    /// Pairs of a key or field name and its value, from the arguments and the reply. Used to find secrets.
    pub values: Vec<(Bytes, Bytes)>,
    /// Redis's reply, truncated to one line. None until the command has run.
    pub reply: Option<String>,
    pub changes: Vec<KeyChange>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Reach {
    NamedKeys,
    /// The command may use any key or channel, as a script can.
    Everything,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct KeyChange {
    pub key: Key,
    pub lifetime: Lifetime,
}

/// How long a key lives after a change.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Lifetime {
    Ended,
    Unlimited,
    /// The key keeps its previous time to live.
    Kept,
    Set(Duration),
}

impl fmt::Display for Key {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(&clip_to(&one_line(&String::from_utf8_lossy(&self.name)), KEY_CHARACTERS_MAX))
    }
}

impl Command {
    /// Builds the step in which `keys` expire. `changes` also includes a queue library's reaction.
    pub(crate) fn expiry(keys: Vec<Key>, changes: Vec<KeyChange>) -> Self {
        let names = keys.iter().map(Key::to_string).collect::<Vec<_>>().join(", ");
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

    /// Builds the step that backdates the timestamps stored in the changed keys, to simulate passing time.
    pub(crate) fn aging(changes: Vec<KeyChange>) -> Self {
        let keys: Vec<_> = changes.iter().map(|change| change.key.clone()).collect();
        let names = keys.iter().map(Key::to_string).collect::<Vec<_>>().join(", ");
        Self { text: format!("the times in {names} get older"), ..Self::expiry(keys, changes) }
    }

    pub(crate) fn is_expiry(&self) -> bool {
        self.connection.is_none()
    }

    pub(crate) fn has_changed(&self, key: &Key) -> bool {
        self.changes.iter().any(|change| change.key == *key)
    }
}

impl Step {
    pub(crate) fn command(&self) -> Option<&Command> {
        match &self.body {
            StepBody::Command(command) => Some(command),
            _ => None,
        }
    }
}

/// The Redis commands among the steps.
pub(crate) fn commands(steps: &Steps) -> impl DoubleEndedIterator<Item = (StepId, &Command)> {
    steps.iter_enumerated().filter_map(|(index, step)| Some((index, step.command()?)))
}

/// The Redis keys that may be leases after these steps, each with the step that set its time to live.
pub(crate) fn leases(steps: &Steps) -> BTreeMap<&Key, StepId> {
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
