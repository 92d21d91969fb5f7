//! Decides whether a shop that is not connected to a server is dead, or may be asleep.
//!
//! To a server, a sleeping laptop looks like a killed process. So a shop stores a heartbeat beside its topic, tables and
//! locks, which are deleted only if that process is known to have ended, or has been silent for a day.

use std::path::Path;
use std::time::{Duration, SystemTime, UNIX_EPOCH};

use serde::{Deserialize, Serialize};

/// A shop that has been silent for this long counts as dead.
pub(super) const SILENCE_MAX: Duration = Duration::from_hours(24);
/// The age at which a heartbeat in a mark is written again.
const RENEW_AFTER: Duration = Duration::from_mins(10);

/// When a shop was last known to run, and in which process.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Heartbeat {
    /// Seconds since 1970.
    at_s: u64,
    process: Option<Process>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
struct Process {
    id: u32,
    /// The boot, the process namespace and the user. Processes that share all three see each other in `/proc`.
    scope: String,
}

impl Process {
    /// `None` without Linux's `/proc`, or if that shows another namespace's ids.
    fn current() -> Option<Self> {
        let id = std::process::id();
        if std::fs::read_link("/proc/self").ok()?.to_str()? != id.to_string() {
            return None;
        }
        let boot = std::fs::read_to_string("/proc/sys/kernel/random/boot_id").ok()?;
        let namespace = std::fs::read_link("/proc/self/ns/pid").ok()?;
        let status = std::fs::read_to_string("/proc/self/status").ok()?;
        let user = status.lines().find_map(|line| line.strip_prefix("Uid:"))?.split_whitespace().next()?;
        Some(Self { id, scope: format!("{}/{}/{user}", boot.trim(), namespace.display()) })
    }

    fn has_ended(&self) -> bool {
        Self::current().is_some_and(|current| current.scope == self.scope)
            && matches!(Path::new("/proc").join(self.id.to_string()).try_exists(), Ok(false))
    }
}

fn seconds(time: SystemTime) -> u64 {
    time.duration_since(UNIX_EPOCH).unwrap_or_default().as_secs()
}

impl Heartbeat {
    /// The heartbeat of this process.
    pub(super) fn now() -> Self {
        Self { process: Process::current(), ..Self::at(SystemTime::now()) }
    }

    /// A sign of life from an unknown process.
    pub(super) fn at(time: SystemTime) -> Self {
        Self { at_s: seconds(time), process: None }
    }

    pub(super) fn encode(&self) -> String {
        serde_json::to_string(self).unwrap_or_default()
    }

    pub(super) fn decode(text: &str) -> Option<Self> {
        serde_json::from_str(text).ok()
    }

    /// Returns the text that marks something as ours, followed by the heartbeat of this process.
    pub(crate) fn appended_to(mark: &str) -> String {
        format!("{mark} {}", Self::now().encode())
    }

    /// Reads the heartbeat in a text that [`Self::appended_to`] made.
    pub(super) fn after(mark: &str, text: &str) -> Option<Self> {
        Self::decode(text.strip_prefix(mark)?)
    }

    /// Whether a running shop should write its heartbeat again.
    pub(super) fn is_due(&self) -> bool {
        seconds(SystemTime::now()).saturating_sub(self.at_s) >= RENEW_AFTER.as_secs()
    }

    /// This heartbeat, renewed by another sign of life if that is later.
    pub(crate) fn renewed(self, time: SystemTime) -> Self {
        Self { at_s: self.at_s.max(seconds(time)), ..self }
    }

    /// Whether the data of a shop that is not connected may be deleted.
    pub(crate) fn is_of_dead_shop(&self) -> bool {
        seconds(SystemTime::now()).saturating_sub(self.at_s) >= SILENCE_MAX.as_secs()
            || self.process.as_ref().is_some_and(Process::has_ended)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn silence_means_death_only_after_a_day() {
        let (now, hours) = (SystemTime::now(), Duration::from_hours);
        assert!(!Heartbeat::at(now - hours(23)).is_of_dead_shop());
        assert!(!Heartbeat::at(now + hours(48)).is_of_dead_shop());
        assert!(Heartbeat::at(now - hours(25)).is_of_dead_shop());
        assert!(!Heartbeat::at(now - hours(25)).renewed(now - hours(1)).is_of_dead_shop());
    }

    #[cfg(target_os = "linux")]
    #[test]
    fn only_a_process_of_this_machine_is_known_to_have_ended() {
        let of = |process| Heartbeat { process: Some(process), ..Heartbeat::now() };
        let current = Process::current().expect("/proc");
        let mut child = std::process::Command::new("true").spawn().expect("a process");
        child.wait().expect("its end");
        assert!(!of(current.clone()).is_of_dead_shop());
        assert!(!of(Process { id: child.id(), scope: "another machine".into() }).is_of_dead_shop());
        let stored = of(Process { id: child.id(), ..current }).encode();
        assert!(Heartbeat::decode(&stored).expect("a heartbeat").is_of_dead_shop());
    }
}
