//! The connection guard: keeps the processes away from every server but the test's own.
//!
//! Where the OS allows it, each `connect` is intercepted: see [`redirect`]. Elsewhere a test runs only with
//! `--no-guard`. The guard then rewrites the environment variables that name the user's servers, and monitors the
//! processes' sockets. Without `/proc` it cannot monitor either, and both the first notice and the verdict say so.

mod dropped;
mod hints;
mod redirect;
mod refusals;
mod sockets;

use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::net::{Ipv4Addr, SocketAddr};
use std::rc::Rc;

use dropped::DroppedDatagrams;
pub(crate) use redirect::Redirector;
use refusals::{Refusal, Refusals};

use crate::file::cast::Cast;
use crate::file::{Assumption, Parts};
use crate::limits::CACHED_MAX;
use crate::process::environment::dotenv::{self, Origin, Setting};
use crate::process::environment::{OtherDatabases, OtherServers, Server, ServerKind};
use crate::process::{Members, Peer, SideEffect, can_watch_sockets, connects};
use crate::step::ids::ProcessId;
use crate::transport::server_at;

/// The most external connections that a report lists.
const PEERS_MAX: usize = 5;
const REDIRECTS_MAX: usize = 10;
const START_REMEDY: &str = "If it speaks HTTP, point it at {{outside}} in env; otherwise switch it off. Put a download into \
    the key build. Only if it is telemetry, list it in ignore_connections; every run then really calls it.";

/// Why the guard cannot intercept connections and only monitors them. `None` if it can intercept.
pub fn obstacle() -> Option<String> {
    connects::support().err()
}

/// The startup message that says how well the user's real servers are protected from the test.
pub fn notice() -> String {
    notice_for(obstacle(), can_watch_sockets())
}

fn notice_for(obstacle: Option<String>, can_watch: bool) -> String {
    match obstacle {
        None => "Connections are guarded: PostgreSQL, Redis, RabbitMQ, Kafka and SQS lead to the test's own, and \
            others are refused."
            .into(),
        Some(_) if !can_watch => "Connections are not guarded, and nothing is watched, because this system has no /proc. An \
            address in your code, in a configuration file, or in a .env that overrides the environment leads to your own \
            server, whose data may change unnoticed. Stop those servers for the test, or run it on Linux.".into(),
        Some(cause) => format!(
            "Connections are only watched ({cause}). An address in a configuration file, or in a .env that overrides \
             the environment, still leads to your own server."
        ),
    }
}

/// Connections that the guard has refused.
pub(crate) struct Refused {
    /// The first of the processes that were refused.
    pub process: ProcessId,
    /// Text for the report, of the form "PROCESS tried to reach ADDRESS".
    pub clause: String,
}

/// Connections that were made without the guard, to servers that the test neither schedules nor resets.
pub(crate) struct OtherConnections {
    /// The first of the processes that connected to an external server.
    pub process: ProcessId,
    /// Text for the report, of the form "PROCESS connects to ADDRESS".
    pub clause: String,
    /// The suggested value of `ignore_connections`: its current entries, plus the new addresses.
    pub addresses: Vec<String>,
}

pub(crate) struct Guard {
    pub databases: OtherDatabases,
    pub servers: OtherServers,
    /// Whether the guard intercepts each `connect`, rather than only monitoring open sockets.
    pub decides: bool,
    /// Whether the test file lets the processes reach the user's real Redis and brokers.
    allows_others: bool,
    /// The addresses of `ignore_connections`, as written and as parsed.
    ignored: Vec<(String, Server)>,
    cast: Cast,
    seen: RefCell<Seen>,
    dropped: Rc<DroppedDatagrams>,
}

#[derive(Default)]
struct Seen {
    /// Each process's ports (its own and its proxies'), and the OS processes of its latest start.
    starts: BTreeMap<ProcessId, (Vec<u16>, Members)>,
    /// Peers known to be safe: ports of processes under test, and Unix sockets that need no guarding.
    passing: BTreeSet<Peer>,
    /// Local addresses on which no process under test listens. Cached, because the lookup takes milliseconds.
    foreign: BTreeSet<SocketAddr>,
    /// Whether each UDP socket, by its inode, belongs to a process under test. Cached like `foreign`.
    own_udp_sockets: BTreeMap<u64, bool>,
    /// Destinations whose clients sent nothing at first, as in protocols where the server speaks first.
    silent: BTreeSet<SocketAddr>,
    /// The connections to external servers, as pairs of process and peer.
    others: BTreeSet<(ProcessId, Peer)>,
    refusals: Refusals,
    /// The processes that have been started, and are not yet ready.
    starting: BTreeSet<ProcessId>,
    /// Whether a run has begun since the latest setup.
    have_runs_begun: bool,
    redirects: BTreeSet<(ServerKind, SocketAddr)>,
    /// The ways in which intercepting `connect` has disturbed a process, each with that process.
    side_effects: BTreeSet<(ProcessId, SideEffect)>,
    /// The addresses that processes dialled to reach the test's Redis. `None` stands for `{{redis_url}}`.
    redis_addresses: BTreeSet<Option<SocketAddr>>,
    /// The process that made the guard abort the test, and the error text to print after its name.
    stop: Option<(ProcessId, String)>,
}

impl Guard {
    pub(crate) fn new(file: &Parts, cast: &Cast, postgres: &str) -> Self {
        let mut folders: Vec<_> = file.setups().map(|(_, setup)| setup.folder.as_path()).collect();
        let mut env = Vec::new();
        for launch in file.launches() {
            folders.push(&launch.folder);
            env.extend(launch.env.iter().cloned());
        }
        folders.dedup();
        let mut databases = OtherDatabases::find(&folders, &env);
        databases.add_server(postgres, "--engine");
        let mut settings = dotenv::settings(&folders, &env, dotenv::inherited());
        // A URL in a command line cannot be rewritten, but a connection to it can be recognized.
        settings.extend(file.commands().map(|command| Setting {
            name: "command".into(),
            value: command.text.clone(),
            written: command.text.clone(),
            origin: Origin::TestFile,
        }));
        Self {
            databases,
            servers: OtherServers::among(&settings, file.names("sqs_url")),
            decides: obstacle().is_none(),
            allows_others: file.assume.contains(&Assumption::OtherConnections),
            ignored: file
                .ignored_connections
                .iter()
                .map(|address| (address.clone(), Server::at(address, "")))
                .collect(),
            cast: cast.clone(),
            seen: RefCell::default(),
            dropped: Rc::default(),
        }
    }

    #[cfg(test)]
    pub(crate) fn without_servers(cast: &Cast) -> Self {
        let (databases, servers) = (OtherDatabases::default(), OtherServers::among(&[], false));
        Self {
            databases,
            servers,
            decides: true,
            allows_others: false,
            ignored: Vec::new(),
            cast: cast.clone(),
            seen: RefCell::default(),
            dropped: Rc::default(),
        }
    }

    /// Warns if this test file lets the processes reach the user's own Redis and brokers.
    pub(crate) fn exception_notice(&self) -> Option<&'static str> {
        self.allows_others.then_some(
            "Not guarded: this test reaches your own Redis and brokers, because of assume = \
             [\"other-connections\"]. Data there may change.",
        )
    }

    /// Whether Redis and broker variables are rewritten, as a fallback where `connect` is not intercepted.
    pub(crate) fn changes_variables(&self) -> bool {
        !self.decides && !self.allows_others
    }

    pub(crate) fn note_start(&self, process: ProcessId, ports: Vec<u16>, members: Members) {
        let mut seen = self.seen.borrow_mut();
        seen.starts.insert(process, (ports, members));
        seen.starting.insert(process);
    }

    pub(crate) fn note_ready(&self, process: ProcessId) {
        self.seen.borrow_mut().starting.remove(&process);
    }

    pub(crate) fn note_setup(&self) {
        self.seen.borrow_mut().have_runs_begun = false;
    }

    pub(crate) fn note_run(&self) {
        self.seen.borrow_mut().have_runs_begun = true;
    }

    /// Whether what the process does now may change a run's result, in contrast to the setup and its own start.
    fn is_in_run(&self, process: ProcessId) -> bool {
        let seen = self.seen.borrow();
        seen.have_runs_begun && !seen.starting.contains(&process)
    }

    /// The ports on which a process listens, other than those that the test gave it.
    pub(crate) fn unknown_ports(&self, process: ProcessId) -> Vec<u16> {
        let seen = self.seen.borrow();
        let Some((given, members)) = seen.starts.get(&process) else { return Vec::new() };
        members.ports().into_iter().filter(|port| !given.contains(port)).collect()
    }

    /// Aborts the test because of `process`. The error message is the process's name followed by `cause`.
    pub(crate) fn stop(&self, process: ProcessId, cause: String) {
        self.seen.borrow_mut().stop.get_or_insert((process, cause));
    }

    fn is_ours(&self, peer: &Peer) -> bool {
        let has_port = |port: u16| self.seen.borrow().starts.values().any(|(ports, _)| ports.contains(&port));
        matches!(peer, Peer::Tcp(address) if is_local(*address) && has_port(address.port()))
    }

    /// If the user's configuration names `peer`, returns the kind of server and the variable's label.
    fn server_of(&self, peer: &Peer) -> Option<(ServerKind, String)> {
        let database = self.databases.server_of(peer).map(|label| (ServerKind::Postgres, label));
        database.or_else(|| self.servers.server_of(peer))
    }

    /// Whether the test file lets the processes reach the user's real servers of this kind. Never for PostgreSQL.
    fn allows(&self, kind: ServerKind) -> bool {
        kind != ServerKind::Postgres && self.allows_others
    }

    fn let_pass(&self, peer: Peer) {
        let passing = &mut self.seen.borrow_mut().passing;
        if passing.len() < CACHED_MAX {
            passing.insert(peer);
        }
    }

    fn is_ignored(&self, peer: &Peer) -> bool {
        self.ignored.iter().any(|(written, server)| *written == peer.to_string() || server.is(peer))
    }

    fn is_ignored_host(&self, host: &str, port: u16) -> bool {
        self.ignored.iter().any(|(written, _)| written.eq_ignore_ascii_case(&format!("{host}:{port}")))
    }

    fn note_other(&self, process: ProcessId, peer: &Peer) {
        let others = &mut self.seen.borrow_mut().others;
        let copy = self.cast.first_twin(process);
        if process != self.cast.setup_process() && others.len() < PEERS_MAX && !self.is_ignored(peer) {
            others.insert((copy, peer.clone()));
        }
    }

    fn note_refusal(&self, refusal: Refusal) {
        self.seen.borrow_mut().refusals.add(refusal);
    }

    fn withdraw_silent_refusals(&self, address: SocketAddr) {
        self.seen.borrow_mut().refusals.withdraw_silent(address);
    }

    /// Forgets the silent connections to ports on which a process under test listens now. If the test restarts a process
    /// while it connects to its own port, that connection finds no listener, and looks like one to another server.
    pub(crate) fn withdraw_refusals_of_own_ports(&self) {
        for port in self.cast.processes().flat_map(|process| self.unknown_ports(process)) {
            self.withdraw_silent_refusals(SocketAddr::from((Ipv4Addr::LOCALHOST, port)));
        }
    }

    fn note_redirect(&self, kind: ServerKind, address: SocketAddr) {
        self.withdraw_silent_refusals(address);
        let redirects = &mut self.seen.borrow_mut().redirects;
        if redirects.len() < REDIRECTS_MAX {
            redirects.insert((kind, address));
        }
    }

    /// The kind of server that an earlier client has asked for at `address`.
    fn redirected_kind(&self, address: SocketAddr) -> Option<ServerKind> {
        self.seen.borrow().redirects.iter().find(|(_, known)| *known == address).map(|(kind, _)| *kind)
    }

    pub(crate) fn note_redis_address(&self, asked: Option<SocketAddr>) {
        let asked = asked.filter(|address| !self.is_ours(&Peer::Tcp(*address)));
        let addresses = &mut self.seen.borrow_mut().redis_addresses;
        if addresses.len() < REDIRECTS_MAX {
            addresses.insert(asked);
        }
    }

    /// Checks an established connection, and aborts the test if it reaches one of the user's real servers.
    pub(crate) fn watch(&self, process: ProcessId, peer: &Peer) {
        let cause = match self.server_of(peer).filter(|(kind, _)| !self.allows(*kind)) {
            _ if self.is_ours(peer) => return,
            None if self.decides => return,
            None => return self.note_other(process, peer),
            Some((ServerKind::Postgres, setting)) => format!(
                "connected to the server of {setting}, and not through the proxy, so the test was stopped. Another \
                 database may have changed; check it. Make every connection use DATABASE_URL or the PG variables, and \
                 let no file override them."
            ),
            Some((kind, setting)) => format!(
                "connected to your own {} at {peer}, which {setting} names, so the test was stopped. Its data may have \
                 changed; check it. Give the process {{{{{}}}}} in env, and let no file override that.",
                kind.name(),
                kind.placeholder()
            ),
        };
        self.stop(process, cause);
    }
}

fn is_local(address: SocketAddr) -> bool {
    address.ip().is_loopback() || address.ip().is_unspecified()
}

impl Guard {
    /// If the guard aborted the test, returns the offending process and the error text to follow its name.
    pub(crate) fn stopped(&self) -> Option<(ProcessId, String)> {
        self.seen.borrow().stop.clone()
    }

    /// Whether the guard can neither intercept nor monitor connections, as on a system without `/proc`.
    pub(crate) fn is_blind(&self) -> bool {
        !self.decides && !can_watch_sockets()
    }

    /// A hint to append to a process's failure if its output suggests that the test harness caused it.
    pub(crate) fn failure_hint(&self, output: &str) -> String {
        match self.side_effect_behind(output) {
            Some((_, clause)) => format!(" Note that {clause}."),
            None => hints::of_output(output, self.decides).map(|hint| format!(" {hint}")).unwrap_or_default(),
        }
    }

    /// Finds a side effect of the guard that may explain this error output. Returns the process and advice.
    pub(crate) fn side_effect_behind(&self, output: &str) -> Option<(ProcessId, String)> {
        let seen = self.seen.borrow();
        let &(process, effect) =
            seen.side_effects.iter().find(|(_, effect)| hints::may_explain(*effect, output))?;
        Some((process, self.describe(process, effect)))
    }

    fn describe(&self, process: ProcessId, effect: SideEffect) -> String {
        format!("{} {}", self.cast.title(process), hints::of_side_effect(effect))
    }

    /// The refusals during runs, which leave the verdict undecided.
    pub(crate) fn refused_in_runs(&self) -> Option<Refused> {
        self.refused(|refusal| refusal.is_in_run)
    }

    /// Whether a copy of this process's program was refused a connection.
    pub(crate) fn has_refused(&self, process: ProcessId) -> bool {
        let is_copy =
            |other: ProcessId| other != self.cast.setup_process() && self.cast.are_twins(other, process);
        self.seen.borrow().refusals.iter().any(|refusal| is_copy(refusal.process))
    }

    /// A sentence on all refusals with their remedy, to append to an error that they may have caused.
    pub(crate) fn refusal_hint(&self) -> String {
        let hint =
            |refused: Refused| format!(" The guard refused a connection: {}. {START_REMEDY}", refused.clause);
        self.refused(|_| true).map(hint).unwrap_or_default()
    }

    /// The addresses of refused connections and dropped datagrams, which a report must show even if they are the value of a variable.
    pub(crate) fn refused_addresses(&self) -> Vec<String> {
        let seen = self.seen.borrow();
        let spellings = |refusal: &Refusal| [Some(refusal.to_string()), refusal.host.clone()];
        seen.refusals.iter().flat_map(spellings).flatten().chain(self.dropped.addresses()).collect()
    }

    fn refused(&self, is_wanted: impl Fn(&Refusal) -> bool) -> Option<Refused> {
        let seen = self.seen.borrow();
        let mut by_process = BTreeMap::<_, Vec<_>>::new();
        for refusal in seen.refusals.iter().filter(|refusal| is_wanted(refusal)) {
            let is_setup = refusal.process == self.cast.setup_process();
            let process = if is_setup { refusal.process } else { self.cast.first_twin(refusal.process) };
            by_process.entry(process).or_default().push(refusal.to_string());
        }
        let clause = |(process, addresses): (&ProcessId, &Vec<String>)| {
            format!("{} tried to reach {}", self.cast.title(*process), addresses.join(" and "))
        };
        let clauses: Vec<_> = by_process.iter().map(clause).collect();
        Some(Refused { process: *by_process.keys().next()?, clause: clauses.join(", and ") })
    }

    /// The connections to external servers that were seen without the guard, except those in `ignore_connections`.
    pub(crate) fn other_connections(&self) -> Option<OtherConnections> {
        let all = &self.seen.borrow().others;
        let others: Vec<_> = all
            .iter()
            .map(|(process, peer)| format!("{} connects to {peer}", self.cast.title(*process)))
            .collect();
        let new: BTreeSet<_> = all.iter().map(|(_, peer)| peer.to_string()).collect();
        let addresses = self.ignored.iter().map(|(written, _)| written.clone()).chain(new).collect();
        all.first().map(|&(process, _)| OtherConnections {
            process,
            clause: others.join(", and "),
            addresses,
        })
    }

    /// Lists the addresses of distinct Redis servers, if several were redirected to the test's single one.
    pub(crate) fn merged_redis_servers(&self) -> Option<String> {
        let seen = self.seen.borrow();
        let mut servers = BTreeMap::new();
        for address in &seen.redis_addresses {
            let name = address.map_or("{{redis_url}}".into(), |address| address.to_string());
            servers.entry(address.map(server_at)).or_insert(name);
        }
        (servers.len() > 1).then(|| servers.into_values().collect::<Vec<_>>().join(" and "))
    }

    /// The report's notes on which connections were refused, redirected, ignored or left unguarded.
    pub(crate) fn notes(&self, is_refusal_reported: bool) -> Vec<String> {
        let name = |(kind, address): &(ServerKind, SocketAddr)| format!("{} at {address}", kind.name());
        let redirects = self.seen.borrow().redirects.iter().map(name).collect::<Vec<_>>().join(", ");
        let ignored = self.ignored.iter().map(|(written, _)| written.as_str()).collect::<Vec<_>>().join(", ");
        let side_effect = self.seen.borrow().side_effects.last().copied();
        let at_start = self.refused(|refusal| !refusal.is_in_run).filter(|_| !is_refusal_reported);
        let notes = [
            at_start.map(|refused| {
                format!(
                    "The guard refused a connection during the setup or a start: {}. {START_REMEDY}",
                    refused.clause
                )
            }),
            self.dropped.note(),
            self.is_blind().then(|| {
                "No connection was watched, so the processes may have used and changed your own servers."
                    .to_owned()
            }),
            side_effect.map(|(process, effect)| format!("Note that {}.", self.describe(process, effect))),
            (!ignored.is_empty()).then(|| {
                format!("Connections to {ignored} were let through, and assumed not to change the result.")
            }),
            self.databases.notice(),
            self.servers.notice().filter(|_| self.changes_variables()),
            (!redirects.is_empty())
                .then(|| format!("These connections led to the test's own servers instead: {redirects}.")),
            (!self.decides && !self.is_blind())
                .then(|| "Connections were only watched, and not guarded.".to_owned()),
        ];
        notes.into_iter().flatten().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::file::TestFile;

    fn guard_that_ignores(address: &str) -> Result<Guard, sql_check::ScriptError> {
        let text = format!(
            "ignore_connections = [{address:?}]\nworker = [{{ command = 'a' }}, {{ command = 'b' }}]"
        );
        let folder = tempfile::tempdir().unwrap();
        let file = TestFile::parse(&text, folder.path(), |_| Ok(String::new()))?.0;
        Ok(Guard { decides: false, ..Guard::new(&file, &Cast::of(&file), "postgres://localhost:1") })
    }

    #[test]
    fn an_ignored_address_excuses_only_itself_and_unguards_nothing() {
        let guard = guard_that_ignores("localhost:4318").unwrap();
        let peer = |address: &str| Peer::Tcp(address.parse().unwrap());
        guard.watch(ProcessId::FIRST, &peer("[::1]:4318"));
        assert!(guard.other_connections().is_none());
        guard.watch(ProcessId::new(1), &peer("127.0.0.1:4222"));
        let others = guard.other_connections().unwrap();
        assert_eq!(others.process, ProcessId::new(1));
        assert_eq!(others.addresses, ["localhost:4318", "127.0.0.1:4222"]);
        assert!(!guard.allows(ServerKind::Amqp) && guard.changes_variables());
    }

    #[test]
    fn an_ignored_address_needs_its_port() {
        for address in ["", "localhost", ":80", "a:99999", "http://a:80", "*:80"] {
            assert!(guard_that_ignores(address).is_err(), "{address}");
        }
        for address in ["[::1]:80", "/run/agent.sock"] {
            assert!(guard_that_ignores(address).is_ok(), "{address}");
        }
    }

    #[test]
    fn a_system_without_proc_is_told_that_nothing_is_watched() {
        assert!(notice_for(Some("no Linux".into()), false).contains("nothing is watched"));
    }
}
