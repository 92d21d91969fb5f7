//! Starts the test's temporary Redis server, and holds the state that its proxied connections share.

use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::io;
use std::path::Path;
use std::rc::{Rc, Weak};
use std::time::{Duration, Instant};

use bytes::Bytes;

use super::connection::Connection;
use super::keyspace::{Keyspace, select, survey};
use super::libraries;
use super::link::{Link, succeeded};
use super::request::Request;
use super::scripts::Script;
use super::wire::{Value, Words, words};
use crate::limits::{CACHED_MAX, CONNECTIONS_MAX, REDIS_KEYS_MAX};
use crate::process::{Log, Process};
use crate::step::commands::{Key, KeyChange};
use crate::step::ids::{ChannelId, ProcessId};

/// Starts Redis or Valkey. The configuration is piped in, so the password is in no file or command line.
const COMMAND: &str = r#"program=$(command -v redis-server || command -v valkey-server) || exit 127
printf '%s\n' "$INTERLEAVE_REDIS_SETTINGS" | "$program" -"#;
const NOT_FOUND: i32 = 127;
const START_TIMEOUT: Duration = Duration::from_secs(20);
const START_PAUSE: Duration = Duration::from_millis(3);
const DOUBTS_MAX: usize = 5;

pub(crate) struct Server {
    pub password: String,
    port: u16,
    process: RefCell<Option<Process>>,
    pub(super) control: RefCell<Link>,
    pub(super) keyspace: RefCell<Keyspace>,
    connections: RefCell<Vec<Weak<RefCell<Connection>>>>,
    /// Caches each command's flags from COMMAND INFO. `None` for a command that Redis does not know.
    flags: RefCell<HashMap<Bytes, Option<Vec<Bytes>>>>,
    /// The analysis of each loaded Lua script, keyed by its SHA-1 digest.
    scripts: RefCell<HashMap<Bytes, Script>>,
    /// The name of each scheduled Redis command, by its hash, for messages to the user.
    names: RefCell<HashMap<u64, String>>,
    /// The processes that get work by a blocking pop.
    poppers: RefCell<BTreeSet<ProcessId>>,
    /// The Redis keys whose existence shows that a queue has unfinished jobs.
    open_jobs: RefCell<BTreeSet<Key>>,
    /// BullMQ's commands that requeue stalled jobs, each under the Redis key that throttles it.
    sweeps: RefCell<BTreeMap<Key, Words>>,
    has_celery: Cell<bool>,
    has_bullmq: Cell<bool>,
    doubts: RefCell<BTreeSet<String>>,
    /// The first error in talking to Redis. Once it is set, no further command is attempted.
    failure: RefCell<Option<String>>,
}

impl Server {
    /// Starts Redis on `port`, and waits until it accepts our login. The error is a message for the user.
    pub(crate) async fn start(port: u16, password: String, folder: &Path) -> Result<Self, String> {
        // Use a random `dbfilename`, or Redis would load any `dump.rdb` in the user's folder.
        let settings = format!(
            "bind 127.0.0.1\nport {port}\nrequirepass {password}\nsave \"\"\nappendonly no\nloglevel warning\n\
             dbfilename interleave-{}.rdb",
            uuid::Uuid::new_v4().simple()
        );
        let (env, log) = ([("INTERLEAVE_REDIS_SETTINGS".to_owned(), settings)], Log::default());
        let process = Process::start(COMMAND, folder, &env, &[], None, log.clone(), async {})
            .map_err(|error| format!("redis-server cannot be started: {error}."))?;
        let began = Instant::now();
        let control = loop {
            // Connect only once our own Redis listens, since another program may have taken the port.
            let is_ours = process.listens_on(port) || !cfg!(target_os = "linux");
            if is_ours
                && let Ok(mut link) = Link::open(port)
                && link.require(words(&["AUTH", &password])).is_ok()
            {
                break link;
            } else if process.status().is_some_and(|status| status.code() == Some(NOT_FOUND)) {
                return Err("the test's Redis needs the program redis-server or valkey-server, and neither is on the PATH. \
                            Install one, for example with `apt-get install redis-server` or `brew install valkey`."
                    .into());
            } else if process.status().is_some() || began.elapsed() > START_TIMEOUT {
                let output = log.last_output().replace(&password, "…");
                return Err(format!("the test's Redis did not start. {output}"));
            }
            tokio::time::sleep(START_PAUSE).await;
        };
        Ok(Self {
            password,
            port,
            process: RefCell::new(Some(process)),
            control: RefCell::new(control),
            keyspace: RefCell::default(),
            connections: RefCell::default(),
            flags: RefCell::default(),
            scripts: RefCell::default(),
            names: RefCell::default(),
            poppers: RefCell::default(),
            open_jobs: RefCell::default(),
            sweeps: RefCell::default(),
            has_celery: Cell::new(false),
            has_bullmq: Cell::new(false),
            doubts: RefCell::default(),
            failure: RefCell::default(),
        })
    }

    pub(crate) async fn stop(&self) {
        if let Some(process) = self.process.take() {
            process.kill().await;
        }
    }

    pub(super) fn link(&self) -> io::Result<Link> {
        if self.connections().len() >= CONNECTIONS_MAX {
            return Err(io::Error::other(format!(
                "it has more than the limit of {CONNECTIONS_MAX} connections"
            )));
        }
        Link::open(self.port)
    }

    pub(super) fn register(&self, connection: &Rc<RefCell<Connection>>) {
        let mut connections = self.connections.borrow_mut();
        connections.retain(|known| known.strong_count() > 0);
        connections.push(Rc::downgrade(connection));
    }

    fn connections(&self) -> Vec<Rc<RefCell<Connection>>> {
        self.connections.borrow().iter().filter_map(Weak::upgrade).collect()
    }

    /// Runs `work` unless Redis has already failed. Stores an error for [`Self::failure`] and returns `None`.
    pub(super) fn attempt<T>(&self, work: impl FnOnce() -> io::Result<T>) -> Option<T> {
        if self.failure.borrow().is_some() {
            return None;
        }
        work().inspect_err(|error| drop(self.failure.replace(Some(error.to_string())))).ok()
    }

    pub(crate) fn failure(&self) -> Option<String> {
        self.failure.borrow().clone()
    }

    /// Records a reason why a pass would be inconclusive.
    pub(super) fn doubt(&self, cause: String) {
        let mut doubts = self.doubts.borrow_mut();
        if doubts.len() < DOUBTS_MAX {
            doubts.insert(cause);
        }
    }

    /// Messages about Redis commands that could not be scheduled, which make the test inconclusive.
    pub(crate) fn doubts(&self) -> Vec<String> {
        self.doubts.borrow().iter().cloned().collect()
    }

    /// A command's flags, as `COMMAND INFO` lists them. None for an unknown command.
    pub(super) fn flags(&self, name: &Bytes) -> io::Result<Option<Vec<Bytes>>> {
        if let Some(flags) = self.flags.borrow().get(name) {
            return Ok(flags.clone());
        }
        let info = self.control.borrow_mut().require(vec!["COMMAND".into(), "INFO".into(), name.clone()])?;
        let flags = info.items().first().and_then(|command| command.items().get(2));
        let flags = flags.map(|flags| flags.items().iter().map(Value::bytes).collect::<Vec<_>>());
        if self.flags.borrow().len() < CACHED_MAX {
            self.flags.borrow_mut().insert(Bytes::copy_from_slice(name), flags.clone());
        }
        Ok(flags)
    }

    /// Asks Redis which keys a command uses. Empty if it has none or is invalid.
    pub(super) fn keys_of(&self, command: &[Bytes]) -> io::Result<Vec<Bytes>> {
        let keys = self.control.borrow_mut().call([&words(&["COMMAND", "GETKEYS"]), command].concat())?;
        Ok(keys.items().iter().map(Value::bytes).collect())
    }

    pub(super) fn run_in(&self, database: u32, commands: Vec<Words>) -> io::Result<()> {
        let first = (!commands.is_empty()).then(|| select(database));
        first
            .into_iter()
            .chain(commands)
            .try_for_each(|command| self.control.borrow_mut().require(command).map(drop))
    }

    /// Loads and analyses a Lua script. Returns its SHA-1 digest, or empty bytes if it does not compile.
    pub(super) fn load_script(&self, source: &Bytes) -> io::Result<Bytes> {
        let digest = self.control.borrow_mut().call(vec!["SCRIPT".into(), "LOAD".into(), source.clone()])?;
        if digest.is_error() {
            return Ok(Bytes::new());
        } else if self.scripts.borrow().len() >= CACHED_MAX {
            return Err(io::Error::other(format!("it has more than the limit of {CACHED_MAX} scripts")));
        }
        self.scripts.borrow_mut().entry(digest.bytes()).or_insert_with(|| Script::read(source));
        Ok(digest.bytes())
    }

    pub(super) fn script(&self, digest: &Bytes) -> Option<Script> {
        self.scripts.borrow().get(digest).cloned()
    }

    /// Detects Celery from a command, and remembers BullMQ's stalled-job check so that we can run it later.
    pub(super) fn note_request(&self, request: &Request) {
        self.has_celery.update(|has_celery| has_celery || libraries::is_celery(request));
        let mut sweeps = self.sweeps.borrow_mut();
        if let Some(check) = libraries::stalled_check(request).filter(|_| sweeps.len() < REDIS_KEYS_MAX) {
            sweeps.insert(check.clone(), request.words.clone());
        }
    }

    /// Whether a connection other than the calling one has a WATCH on any of `keys`.
    pub(super) fn is_watched(&self, keys: &[Key]) -> bool {
        // The calling connection is already borrowed, so `try_borrow` skips it.
        let watches =
            |other: &Rc<RefCell<Connection>>| other.try_borrow().is_ok_and(|other| other.watches(keys));
        self.connections().iter().any(watches)
    }

    pub(super) fn knows_sweep(&self, request: &Request) -> bool {
        libraries::stalled_check(request).is_some_and(|check| self.sweeps.borrow().contains_key(check))
    }

    pub(super) fn note_step(&self, request: &Request) {
        let mut names = self.names.borrow_mut();
        if names.len() < CACHED_MAX {
            names.entry(request.key()).or_insert_with(|| request.command.name.clone());
        }
    }

    pub(super) fn note_pop(&self, process: ProcessId, request: &Request) {
        self.poppers.borrow_mut().insert(process);
        let (sources, target) = request.sources_and_target();
        self.has_bullmq.update(|known| known || sources.iter().any(libraries::is_bullmq_marker));
        let mut open_jobs = self.open_jobs.borrow_mut();
        if open_jobs.len() < REDIS_KEYS_MAX {
            open_jobs.extend(sources.iter().flat_map(libraries::open_jobs).chain(target.cloned()));
        }
    }

    /// The name of the Redis command with the hash `key`. `None` if no such command was seen.
    pub(crate) fn name_of(&self, key: u64) -> Option<String> {
        self.names.borrow().get(&key).cloned()
    }

    pub(crate) fn has_celery(&self) -> bool {
        self.has_celery.get()
    }

    /// Whether Celery or BullMQ keeps its jobs here.
    pub(crate) fn has_job_library(&self) -> bool {
        self.has_celery() || self.has_bullmq.get()
    }

    /// Finds a Redis key that still holds a waiting, delayed or unfinished job.
    pub(crate) fn open_job(&self) -> Option<Key> {
        self.open_jobs.borrow().iter().find(|key| self.keyspace.borrow().has(key)).cloned()
    }

    pub(crate) fn changed_key(&self) -> Option<Key> {
        self.keyspace.borrow().first_difference().cloned()
    }

    pub(crate) fn time_to_live(&self, key: &Key) -> Option<Duration> {
        self.keyspace.borrow().time_to_live(key)
    }

    pub(crate) fn has_keys(&self) -> bool {
        self.keyspace.borrow().keys().next().is_some()
    }

    /// Whether a worker that gets jobs by a blocking pop has yet to send its next pop.
    pub(crate) fn owes_a_pop(&self, process: ProcessId) -> bool {
        let is_parked = |connection: &Rc<RefCell<Connection>>| {
            let connection = connection.borrow();
            connection.process == process && connection.is_popping()
        };
        self.poppers.borrow().contains(&process) && !self.connections().iter().any(is_parked)
    }

    /// Updates which pops and pub/sub messages the ready processes can receive. Returns their channels.
    pub(crate) fn offer(&self, is_ready: impl Fn(ProcessId) -> bool) -> Vec<ChannelId> {
        let offer = |connection: &Rc<RefCell<Connection>>| {
            let mut connection = connection.borrow_mut();
            is_ready(connection.process).then(|| connection.offer())
        };
        self.connections().iter().filter_map(offer).collect()
    }

    pub(crate) fn has_timed_pop(&self, process: ProcessId) -> bool {
        self.time_left_in_pops(process, Duration::MAX).is_some()
    }

    pub(crate) fn has_overdue_pop(&self, process: ProcessId, longest: Duration) -> bool {
        self.time_left_in_pops(process, longest) == Some(Duration::ZERO)
    }

    fn time_left_in_pops(&self, process: ProcessId, longest: Duration) -> Option<Duration> {
        let own = self.connections().into_iter().filter(|connection| connection.borrow().process == process);
        own.filter_map(|connection| connection.borrow().time_left_in_pop(longest)).min()
    }

    /// Times out the pops that have waited for their own timeout or for `longest`. Returns their channels.
    pub(crate) fn time_out_pops(&self, longest: Duration) -> Vec<ChannelId> {
        self.connections().iter().filter_map(|connection| connection.borrow_mut().time_out(longest)).collect()
    }

    /// Deletes keys as if their TTL had expired, and has BullMQ requeue the jobs that lost their locks.
    pub(crate) fn expire(&self, keys: &[Key]) -> Vec<KeyChange> {
        let delete = |key: &Key| vec!["DEL".into(), key.name.clone()];
        let mut commands: Vec<_> = keys.iter().map(|key| (key.database, delete(key))).collect();
        for (check, sweep) in self.sweeps.borrow().iter() {
            // Run BullMQ's check twice: it first marks the active jobs, and then requeues the unlocked ones.
            let both = [delete(check), sweep.clone(), delete(check), sweep.clone()];
            commands.extend(both.map(|command| (check.database, command)));
        }
        let changes = self.attempt(|| {
            let (mut link, mut changes) = (self.control.borrow_mut(), Vec::new());
            for (database, command) in commands {
                link.send(&[select(database), command, survey(&[])])?;
                succeeded(link.reply()?)?;
                succeeded(link.reply()?)?;
                let found = succeeded(link.reply()?)?;
                changes.extend(self.keyspace.borrow_mut().update(database, &[], &[], &found));
            }
            Ok(changes)
        });
        let is_check = |change: &KeyChange| self.sweeps.borrow().contains_key(&change.key);
        changes.into_iter().flatten().filter(|change| !is_check(change)).collect()
    }

    pub(crate) fn clear(&self) {
        self.keyspace.borrow_mut().forget_saved();
        self.restore();
    }

    pub(crate) fn save(&self) {
        self.attempt(|| self.keyspace.borrow_mut().save(&mut self.control.borrow_mut()));
    }

    pub(crate) fn restore(&self) {
        self.attempt(|| self.keyspace.borrow_mut().restore(&mut self.control.borrow_mut()));
    }

    /// Whether any key really expired, in the short gap between its write and our extension of its TTL.
    pub(crate) fn has_lost_a_key(&self) -> bool {
        let stats = self.attempt(|| self.control.borrow_mut().require(words(&["INFO", "stats"])));
        let stats = stats.map(|stats| stats.to_string()).unwrap_or_default();
        stats.lines().filter_map(|line| line.strip_prefix("expired_keys:")).any(|count| count != "0")
    }
}
