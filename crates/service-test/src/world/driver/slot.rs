//! The resources of one process that outlive its restarts: proxy ports, environment and output log.

use std::cell::{Cell, RefCell};
use std::collections::BTreeMap;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr};
use std::ops::Range;
use std::rc::Rc;
use std::sync::Arc;
use std::time::Duration;

use tokio::net::TcpStream;
use typed_index_collections::TiVec;

use super::aws;
use super::guard::{Guard, Redirector};
use super::redis::{self, Redis};
use super::routes::Routes;
use super::servers::Servers;
use crate::file::cast::Cast;
use crate::file::template::{Variables, addresses_of, fill, host_and_port_of};
use crate::file::{Launch, Parts};
use crate::process::environment::{Scratch, ServerKind};
use crate::process::{Log, Members, Policy, Process};
use crate::step::ids::{DatabaseId, ProcessId};
use crate::transport::brokers::Brokers;
use crate::transport::calls::{self, Callee};
use crate::transport::outside::{self, CallLog};
use crate::transport::redis::Role;
use crate::transport::registry::{self, Registry};
use crate::transport::{Event, Ports};

/// The ports given to services. Below the ephemeral range, so that no outgoing connection takes one first.
const PORTS: Range<u16> = 10_240..32_000;
const PORT_ATTEMPTS_MAX: usize = 100;
const PROBE_TIMEOUT: Duration = Duration::from_secs(1);
/// The database user name given to processes. The proxy accepts any name.
const USER: &str = "interleave";
const HOST: &str = "127.0.0.1";
/// These make `npx` use what `build` has downloaded, and fail at once where the guard refuses its registry.
const NPM_SETTINGS: [(&str, &str); 3] = [
    ("NPM_CONFIG_PREFER_OFFLINE", "true"),
    ("NPM_CONFIG_FETCH_RETRIES", "0"),
    ("NPM_CONFIG_UPDATE_NOTIFIER", "false"),
];

/// The servers and settings that the listeners of all processes share.
#[derive(Clone)]
pub(super) struct Shared {
    pub file: Arc<Parts>,
    pub routes: Rc<Routes>,
    /// The address on which each process serves HTTP.
    pub addresses: TiVec<ProcessId, Rc<Cell<SocketAddr>>>,
    pub registry: Rc<RefCell<Registry>>,
    pub calls: CallLog,
    pub redis: Rc<Redis>,
    pub brokers: Rc<Brokers>,
    pub guard: Rc<Guard>,
}

impl Shared {
    /// Whether this kind of server needs a port, because a placeholder or a rewritten variable points to it.
    fn needs_port(&self, kind: ServerKind) -> bool {
        let is_named = match kind {
            ServerKind::Postgres => true,
            ServerKind::Redis => redis::is_named(&self.file),
            _ => self.file.names_broker(kind.placeholder()),
        };
        is_named || self.guard.changes_variables() && self.guard.servers.has(kind)
    }
}

/// A port for outgoing HTTP calls. `placeholder` expands to `prefix` followed by the port number.
struct HttpPort {
    placeholder: String,
    port: u16,
    prefix: &'static str,
}

pub(super) struct Slot {
    ports: Ports,
    outside_port: u16,
    /// The port of each proxy or simulated broker for this process. Always includes PostgreSQL.
    server_ports: BTreeMap<ServerKind, u16>,
    /// The ports on which the process reaches other services and the schema registry.
    http_ports: Vec<HttpPort>,
    /// Intercepts the process's connections. `None` where the guard can only monitor them.
    redirector: Option<Rc<Redirector>>,
    /// The address on which the process serves HTTP.
    address: Rc<Cell<SocketAddr>>,
    pub process: Option<Process>,
    pub log: Log,
}

impl Slot {
    pub(super) async fn listen(ports: Ports, cast: &Cast, shared: &Shared) -> io::Result<Self> {
        let process = ports.origin().process;
        let Shared { file, calls, .. } = shared.clone();
        let outside = ports.listen(move |stream, reporter| {
            outside::serve(stream, reporter, Arc::clone(&file), Rc::clone(&calls))
        });
        let role = if process == cast.setup_process() {
            Role::Setup
        } else if cast.is_service(process) {
            Role::Service
        } else {
            Role::Worker
        };
        let servers = Servers { shared: shared.clone(), process, role, broker_addresses: Rc::default() };
        let mut server_ports = BTreeMap::new();
        for kind in ServerKind::ALL.into_iter().filter(|kind| shared.needs_port(*kind)) {
            let (servers, watched) = (servers.clone(), servers.clone());
            let await_outage = async move |is_down| watched.await_outage(kind, is_down).await;
            let serve = move |stream, reporter| servers.clone().serve(kind, stream, reporter, None);
            server_ports.insert(kind, ports.listen_between_outages(serve, await_outage).await?);
        }
        let slot = Self {
            http_ports: listen_for_calls(&ports, cast, shared).await?,
            server_ports,
            redirector: if shared.guard.decides {
                Some(Redirector::listen(servers, &ports).await?)
            } else {
                None
            },
            outside_port: outside.await?,
            ports,
            address: Rc::clone(&shared.addresses[process]),
            process: None,
            log: Log::default(),
        };
        shared.guard.note_start(process, slot.port_numbers(), Members::default());
        Ok(slot)
    }

    pub(super) fn address(&self) -> SocketAddr {
        self.address.get()
    }

    pub(super) fn outside(&self) -> String {
        format!("http://{HOST}:{}", self.outside_port)
    }

    /// The process's own port, and the ports of all proxies and stubs that serve it.
    pub(crate) fn port_numbers(&self) -> Vec<u16> {
        let moved = self.redirector.iter().flat_map(|redirector| redirector.moved_ports().into_values());
        let redirected = self.redirector.iter().map(|redirector| redirector.port());
        let ports = self.server_ports.values().copied().chain(redirected).chain(moved);
        let ports = ports.chain(self.http_ports.iter().map(|http| http.port));
        ports.chain([self.outside_port, self.address().port()]).collect()
    }

    /// The placeholders of Redis, the brokers and the other services, with their values.
    fn placeholders(&self, redis_password: &str) -> Variables {
        let mut variables = Variables::new();
        for (kind, port) in &self.server_ports {
            let address = match kind {
                ServerKind::Postgres => continue,
                ServerKind::Redis => format!("redis://default:{redis_password}@{HOST}:{port}"),
                ServerKind::Amqp => format!("amqp://guest:guest@{HOST}:{port}"),
                ServerKind::Kafka => format!("{HOST}:{port}"),
                ServerKind::Sqs => format!("http://{HOST}:{port}"),
            };
            variables.insert(kind.placeholder().into(), address.into());
            variables.extend(
                host_and_port_of(kind.placeholder()).into_iter().zip([HOST.into(), port.to_string().into()]),
            );
        }
        for HttpPort { placeholder, port, prefix } in &self.http_ports {
            variables.insert(placeholder.clone(), format!("{prefix}{port}").into());
        }
        variables
    }

    /// Picks a free port for the process to listen on. Only the guard can remap a fixed port, so without the
    /// guard this returns the fixed port, or fails if it is taken.
    fn port_for(&self, launch: &Launch, file: &Parts) -> io::Result<u16> {
        let Some(port) = launch.fixed_port.filter(|_| self.redirector.is_none()) else { return free_port() };
        let cast = Cast::of(file);
        let listeners =
            cast.processes().filter(|process| cast.launch(file, *process).fixed_port == Some(port));
        let is_first_start = self.address().port() != port;
        let is_served = |address| std::net::TcpStream::connect_timeout(&address, PROBE_TIMEOUT).is_ok();
        let remedy = if listeners.count() > 1 {
            "several processes need it; leave it to one (processes = 1 in a service, copies = 1 in a worker)"
        } else if is_first_start && loopback(port).into_iter().any(is_served) {
            "another program listens there; stop that program"
        } else {
            return Ok(port);
        };
        Err(io::Error::other(format!(
            "the port {port} can be moved only where connections are guarded, and {remedy}, or listen on PORT and remove \
             the key port"
        )))
    }

    pub(super) fn start(&mut self, launch: &Launch, shared: &Shared) -> io::Result<()> {
        let database = &*shared.routes.note_start(self.ports.origin().process, launch);
        self.address.set((Ipv4Addr::LOCALHOST, self.port_for(launch, &shared.file)?).into());
        let (password, port) =
            (&shared.routes.proxies[DatabaseId::FIRST].password, self.server_ports[&ServerKind::Postgres]);
        let given = [
            (
                "database_url",
                "DATABASE_URL",
                format!("postgresql://{USER}:{password}@{HOST}:{port}/{database}"),
            ),
            ("port", "PORT", self.address().port().to_string()),
            ("database_host", "PGHOST", HOST.into()),
            ("database_port", "PGPORT", port.to_string()),
            ("database_name", "PGDATABASE", database.into()),
            ("database_user", "PGUSER", USER.into()),
            ("database_password", "PGPASSWORD", password.into()),
        ];
        let mut variables = self.placeholders(&shared.redis.password);
        variables.extend(given.iter().map(|(name, _, value)| ((*name).into(), value.as_str().into())));
        variables.insert("outside".into(), self.outside().into());
        let scratch = Scratch {
            host: HOST.into(),
            port,
            name: database.into(),
            user: USER.into(),
            password: password.into(),
            kept_names: [shared.file.database_names().raw, shared.guard.databases.different_names()].concat(),
        };
        // Order matters: a later variable overrides an earlier one of the same name.
        let mut env: Vec<_> = given.into_iter().map(|(_, name, value)| (name.to_owned(), value)).collect();
        env.push(("PGSSLMODE".into(), "disable".into()));
        env.push(("PYTHONUNBUFFERED".into(), "1".into()));
        let mut removed = Vec::new();
        if !launch.is_build {
            let sqs = shared.file.names("sqs_url").then(|| fill("{{sqs_url}}", &variables));
            env.extend(aws::variables(sqs.as_deref()));
            removed = aws::inherited_credentials();
            env.extend(NPM_SETTINGS.map(|(name, value)| (name.to_owned(), value.to_owned())));
        }
        env.extend(launch.env.iter().map(|(name, value)| (name.clone(), fill(value, &variables))));
        env.extend(shared.guard.databases.redirect_for(&scratch, &launch.env));
        if shared.guard.changes_variables() {
            env.extend(shared.guard.servers.redirect_for(&self.server_ports, &launch.env));
        }

        let reporter = self.ports.reporter();
        let on_exit = async move { reporter.send(Event::Woken).await };
        let command = fill(&launch.command.text, &variables);
        if let Some(redirector) = &self.redirector {
            redirector.is_build.set(launch.is_build);
            redirector.moved_port.set(launch.fixed_port.zip(Some(self.address().port())));
            let moved = launch.other_ports.iter().map(|port| free_port().map(|free| (*port, free)));
            redirector.other_ports.replace(moved.collect::<io::Result<_>>()?);
        }
        let policy = self.redirector.clone().map(|redirector| redirector as Rc<dyn Policy>);
        let process =
            Process::start(&command, &launch.folder, &env, &removed, policy, self.log.clone(), on_exit)?;
        shared.guard.note_start(self.ports.origin().process, self.port_numbers(), process.members());
        self.process = Some(process);
        Ok(())
    }

    /// Whether the process accepts connections, on IPv4 or IPv6 loopback. Remembers the address that worked.
    pub(super) async fn accepts(&mut self) -> bool {
        for address in loopback(self.address().port()) {
            if TcpStream::connect(address).await.is_ok() {
                self.address.set(address);
                return true;
            }
        }
        false
    }
}

/// Opens a proxy port for each service that is called, and a port for the schema registry if it is used.
async fn listen_for_calls(ports: &Ports, cast: &Cast, shared: &Shared) -> io::Result<Vec<HttpPort>> {
    const URL_START: &str = "http://127.0.0.1:";
    let (file, mut opened) = (&shared.file, Vec::new());
    for (index, service) in file.services.iter_enumerated().filter(|(index, _)| file.is_called(*index)) {
        let process = cast.callee_for(file, ports.origin().process, index);
        let callee =
            Callee { service: service.name.clone(), process, address: Rc::clone(&shared.addresses[process]) };
        let port =
            ports.listen(move |stream, reporter| calls::serve(stream, reporter, callee.clone())).await?;
        let [url, number] = addresses_of(&service.name);
        opened.push(HttpPort { placeholder: url, port, prefix: URL_START });
        opened.push(HttpPort { placeholder: number, port, prefix: "" });
    }
    if file.names("schema_registry") {
        let registry = Rc::clone(&shared.registry);
        let (guard, process) = (Rc::clone(&shared.guard), ports.origin().process);
        let stop = move |cause: &str| guard.stop(process, cause.to_owned());
        let port = ports
            .listen(move |stream, reporter| {
                registry::serve(stream, reporter, Rc::clone(&registry), stop.clone())
            })
            .await?;
        opened.push(HttpPort { placeholder: "schema_registry".into(), port, prefix: URL_START });
    }
    Ok(opened)
}

fn loopback(port: u16) -> [SocketAddr; 2] {
    [(Ipv4Addr::LOCALHOST, port).into(), (Ipv6Addr::LOCALHOST, port).into()]
}

/// A port on which no one listens, so that our requests reach only the process that we start.
pub(crate) fn free_port() -> io::Result<u16> {
    let random = || PORTS.start + uuid::Uuid::new_v4().as_fields().1 % (PORTS.end - PORTS.start);
    let is_taken = |address| {
        std::net::TcpListener::bind(address).is_err_and(|error| error.kind() == io::ErrorKind::AddrInUse)
    };
    let mut ports = std::iter::repeat_with(random).take(PORT_ATTEMPTS_MAX);
    ports
        .find(|port| !loopback(*port).into_iter().any(is_taken))
        .ok_or_else(|| io::Error::other("no port is free"))
}
