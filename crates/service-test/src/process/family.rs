//! Tracks the threads of a process group and its descendants through `/proc`, to tell whether they are idle.
//!
//! - A sample reads two small files per thread, which stay open, and stops at the first running thread.
//! - Only a thread that ran can have spawned another, so we scan for new ones when all sleep again.
//! - Linux assigns ids in rising order, so a scan examines only the ids assigned since the last one.

use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;

use rustix::io::Errno;
use rustix::process::Pid;

use crate::limits::{NEW_IDS_MAX, THREADS_KEPT_OPEN};

/// The buffer size for a thread's `status` file in `/proc`. Enough unless it lists hundreds of groups.
const FILE_BYTES_MAX: usize = 4096;
/// An upper bound on the state field's offset in `/proc/PID/stat`, after the id and a 15-byte name.
const STATE_OFFSET_MAX: usize = 32;

/// A sample of whether a command's threads are running.
///
/// Threads are read one by one, so a single sample can miss a wake-up. The command was idle between two
/// samples if both are asleep and have the same `progress`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Activity {
    /// No thread is runnable or waits for a disk.
    pub is_asleep: bool,
    /// A counter that grows whenever any thread has run since the previous sample.
    pub progress: u64,
}

pub(super) struct Family {
    group: i32,
    threads: BTreeMap<i32, Thread>,
    clock: Clock,
    loadavg: ProcFile,
    /// The highest thread id already checked for belonging to the command. `None` forces a full scan.
    examined_to: Option<i32>,
    progress: u64,
    /// The value of `progress` when all threads last slept and a scan found no new ones.
    complete_at: Option<u64>,
}

/// The `/proc` counter that is used to detect that a thread has run.
#[derive(Clone, Copy)]
enum Clock {
    /// Nanoseconds on a CPU, which not every kernel counts.
    Schedstat,
    ContextSwitches,
}

struct Thread {
    process: i32,
    stat: ProcFile,
    clock: ProcFile,
    last_reading: Option<u64>,
}

/// A `/proc` file that is read repeatedly, and kept open if possible.
struct ProcFile {
    path: String,
    kept: Option<File>,
}

/// A thread from `/proc` that may belong to the monitored command.
struct Candidate {
    id: i32,
    process: i32,
    parent: i32,
    /// The process group id, read from `/proc` because rustix's `getpgid` panics on a kernel thread's 0.
    group: i32,
}

impl Family {
    /// Starts to track a process group. `None` on a system without a Linux-style `/proc`.
    pub(super) fn of(group: Pid) -> Option<Self> {
        Candidate::read(std::process::id().cast_signed()).ok()??;
        let schedstat = fs::read_to_string("/proc/self/schedstat").unwrap_or_default();
        let counts = schedstat.split_whitespace().any(|number| number != "0");
        let group = group.as_raw_pid();
        Some(Self {
            group,
            threads: BTreeMap::new(),
            clock: if counts { Clock::Schedstat } else { Clock::ContextSwitches },
            loadavg: ProcFile::kept("/proc/loadavg".into()),
            examined_to: Some(group - 1),
            progress: 0,
            complete_at: None,
        })
    }

    pub(super) fn activity(&mut self) -> io::Result<Activity> {
        let newest_before = self.newest_id();
        let mut is_asleep = self.sample()?;
        if is_asleep && self.complete_at != Some(self.progress) {
            if self.discover()? {
                // The new threads may have started others, which the next call looks for.
                is_asleep = self.sample()? && !self.discover()?;
            } else {
                // `/proc` lists new ids late, so trust only ids assigned before all threads slept.
                self.examined_to = newest_before;
                self.complete_at = Some(self.progress);
            }
        }
        Ok(Activity { is_asleep, progress: self.progress })
    }

    pub(super) fn processes(&mut self) -> io::Result<BTreeSet<i32>> {
        if !self.activity()?.is_asleep {
            let mut buffer = [0; STATE_OFFSET_MAX];
            self.threads.retain(|_, thread| !matches!(unless_gone(thread.is_awake(&mut buffer)), Ok(None)));
            self.discover()?;
        }
        Ok(self.known_processes())
    }

    fn known_processes(&self) -> BTreeSet<i32> {
        self.threads.values().map(|thread| thread.process).collect()
    }

    fn newest_id(&self) -> Option<i32> {
        let mut buffer = [0; 128];
        let text = str::from_utf8(self.loadavg.read(&mut buffer).ok()?).ok()?;
        text.split_whitespace().last()?.parse().ok().filter(|id| *id > 0)
    }

    /// Reads the known threads, increases `progress` if any has run, and returns whether all are asleep.
    fn sample(&mut self) -> io::Result<bool> {
        let mut buffer = [0; FILE_BYTES_MAX];
        for thread in self.threads.values() {
            if unless_gone(thread.is_awake(&mut buffer))? == Some(true) {
                self.progress += 1;
                return Ok(false);
            }
        }
        let mut ended = Vec::new();
        for (id, thread) in &mut self.threads {
            let reading = unless_gone(thread.reading(self.clock, &mut buffer))?;
            if reading.is_none() {
                ended.push(*id);
            }
            if reading.is_none() || reading != thread.last_reading {
                self.progress += 1;
            }
            thread.last_reading = reading;
        }
        self.threads.retain(|id, _| !ended.contains(id));
        Ok(true)
    }

    /// Scans `/proc` for new threads of the command and tracks them. Returns whether it found any.
    fn discover(&mut self) -> io::Result<bool> {
        let ids = match (self.examined_to, self.newest_id()) {
            (Some(last), Some(newest)) if (0..=NEW_IDS_MAX).contains(&(newest - last)) => {
                (last + 1..=newest).collect::<Vec<_>>()
            }
            _ => self.all_thread_ids()?,
        };
        let mut candidates = Vec::new();
        for id in ids.into_iter().filter(|id| !self.threads.contains_key(id)) {
            candidates.extend(Candidate::read(id)?);
        }
        let ours = self.relatives(&candidates);
        let known = self.threads.len();
        for candidate in candidates.iter().filter(|candidate| ours.contains(&candidate.process)) {
            self.add(candidate);
        }
        Ok(self.threads.len() > known)
    }

    /// The ids of all the command's threads, found by scanning every process in `/proc`.
    fn all_thread_ids(&self) -> io::Result<Vec<i32>> {
        let mut processes = Vec::new();
        for id in numbered_entries("/proc")? {
            processes.extend(Candidate::read(id)?);
        }
        let mut ids = Vec::new();
        for process in self.relatives(&processes) {
            ids.extend(unless_gone(numbered_entries(&format!("/proc/{process}/task")))?.unwrap_or_default());
        }
        Ok(ids)
    }

    /// The command's PIDs: the known ones, plus any `candidates` in its process group or descended from it.
    fn relatives(&self, candidates: &[Candidate]) -> BTreeSet<i32> {
        let members = candidates.iter().filter(|candidate| candidate.group == self.group);
        let mut ours = self.known_processes();
        ours.extend(members.map(|member| member.process));
        while let Some(child) =
            candidates.iter().find(|other| ours.contains(&other.parent) && !ours.contains(&other.process))
        {
            ours.insert(child.process);
        }
        ours
    }

    fn add(&mut self, candidate: &Candidate) {
        let Candidate { id, process, .. } = *candidate;
        let open = |name: &str| {
            let path = format!("/proc/{process}/task/{id}/{name}");
            if self.threads.len() < THREADS_KEPT_OPEN {
                ProcFile::kept(path)
            } else {
                ProcFile { path, kept: None }
            }
        };
        let clock = open(match self.clock {
            Clock::Schedstat => "schedstat",
            Clock::ContextSwitches => "status",
        });
        let thread = Thread { process, stat: open("stat"), clock, last_reading: None };
        self.threads.insert(id, thread);
        self.progress += 1;
    }
}

impl Thread {
    fn is_awake(&self, buffer: &mut [u8]) -> io::Result<bool> {
        // Find the state after the last `)`, since the thread's name may itself contain parentheses.
        let stat = self.stat.read(buffer)?;
        let start = &stat[..stat.len().min(STATE_OFFSET_MAX)];
        let after_name = start.rsplit(|byte| *byte == b')').next().unwrap_or_default();
        Ok(matches!(after_name.get(1), Some(b'R' | b'D')))
    }

    fn reading(&self, clock: Clock, buffer: &mut [u8]) -> io::Result<u64> {
        let text = String::from_utf8_lossy(self.clock.read(buffer)?);
        let reading = match clock {
            Clock::Schedstat => text.split(' ').next().and_then(|number| number.parse().ok()),
            Clock::ContextSwitches => field(&text, "voluntary_ctxt_switches:"),
        };
        Ok(reading.ok_or(io::ErrorKind::InvalidData)?)
    }
}

impl Candidate {
    fn read(id: i32) -> io::Result<Option<Self>> {
        let text_of = |name: &str| match fs::read(format!("/proc/{id}/{name}")) {
            // Skip another user's process, which `/proc` may not let us read.
            Err(error) if error.kind() == io::ErrorKind::PermissionDenied => Ok(None),
            bytes => unless_gone(bytes.map(|bytes| String::from_utf8_lossy(&bytes).into_owned())),
        };
        let Some(status) = text_of("status")? else { return Ok(None) };
        let Some(stat) = text_of(&format!("task/{id}/stat"))? else { return Ok(None) };
        Ok(Self::parse(id, &status, &stat))
    }

    fn parse(thread: i32, status: &str, stat: &str) -> Option<Self> {
        let mut after_state = stat.rsplit(')').next()?.split_whitespace().skip(1);
        Some(Self {
            id: thread,
            process: field(status, "Tgid:").filter(|process| *process > 0)?,
            parent: after_state.next()?.parse().ok()?,
            group: after_state.next()?.parse().ok()?,
        })
    }
}

impl ProcFile {
    fn kept(path: String) -> Self {
        Self { kept: File::open(&path).ok(), path }
    }

    fn read<'a>(&self, buffer: &'a mut [u8]) -> io::Result<&'a [u8]> {
        let count = match &self.kept {
            Some(file) => file.read_at(buffer, 0)?,
            None => File::open(&self.path)?.read_at(buffer, 0)?,
        };
        Ok(&buffer[..count])
    }
}

fn field<T: std::str::FromStr>(status: &str, name: &str) -> Option<T> {
    status.lines().find_map(|line| line.strip_prefix(name))?.trim().parse().ok()
}

fn numbered_entries(folder: &str) -> io::Result<Vec<i32>> {
    Ok(fs::read_dir(folder)?.filter_map(|entry| entry.ok()?.file_name().to_str()?.parse().ok()).collect())
}

/// Maps a "thread has exited" error to `None`. Other errors propagate: an unreadable thread may be running.
fn unless_gone<T>(result: io::Result<T>) -> io::Result<Option<T>> {
    match result {
        Err(error) if matches!(Errno::from_io_error(&error), Some(Errno::NOENT | Errno::SRCH)) => Ok(None),
        result => result.map(Some),
    }
}

#[cfg(all(test, target_os = "linux"))]
mod tests {
    use super::*;

    #[test]
    fn a_look_at_all_processes_finds_the_threads_of_a_group() {
        let own = std::process::id().cast_signed();
        let group = Candidate::read(own).unwrap().unwrap().group;
        let mut family = Family { group, ..Family::of(Pid::INIT).unwrap() };
        family.examined_to = None;
        family.clock = Clock::ContextSwitches;
        assert!(family.processes().unwrap().contains(&own));
        assert!(!family.activity().unwrap().is_asleep);
        let mut buffer = [0; FILE_BYTES_MAX];
        assert!(family.threads[&own].reading(family.clock, &mut buffer).is_ok());
    }
}
