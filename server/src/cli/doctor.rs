//! `interleave doctor`: checks the port, the data folder, the site, the engines, the exercises, the lessons and the talk.

use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use lab_runner::backends::broker::nats::Nats;
use lab_runner::backends::store::postgres::Database;
use lab_runner::{Config, LabRunner, OpenError};
use model::journal::event::Event;
use model::spec::catalog::{Catalog, EngineCard};
use model::spec::schedule::Schedule;
use model::spec::{Pace, Spec};
use model::teaching::lesson_file::Lessons;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;

use super::arguments::ServeArguments;
use super::exit::{Exit, Failure};
use super::folders::{self, Scratch};
use super::{lessons, listen, say, shop_brokers};
use crate::class::talk::Talk;
use crate::exercises::Library;
use crate::http::share::reached_at;
use crate::pages::site::Site;
use crate::support::engines::Engines;

/// Below this, in bytes, the disk may fill up during a long run.
const DISK_MIN: u64 = 1024 * 1024 * 1024;
/// The limits of the request that asks the program on a port whether it is Interleave.
const PROBE_MAX: Duration = Duration::from_secs(3);
const PROBE_BYTES_MAX: u64 = 16 * 1024;

/// A small test run for each of PostgreSQL, NATS and ZooKeeper.
const TEST_RUNS: [&str; 3] = [
    r#"{"lab":"concurrency","scenario":"stock","strategy":"row-lock","engine":{"store":"postgres"}}"#,
    r#"{"lab":"duplicates","scenario":"payments","strategy":"inbox","engine":{"broker":"nats"}}"#,
    r#"{"lab":"concurrency","scenario":"stock","strategy":"distributed-lock","engine":{"locks":"zookeeper"}}"#,
];

/// Runs all checks, with a test run on each given engine. It creates the data folder, and leaves its marker in a
/// PostgreSQL database. The exit code is that of the worst finding.
pub(super) async fn doctor(arguments: ServeArguments) -> Result<Exit, Failure> {
    let engines = Engines::read(&arguments.engines.engine)?;
    let data = folders::data(arguments.data.clone())?;
    // Teachers edit and check their talk while its server runs.
    let accepts_server = arguments.playlist.is_some();
    let mut findings = vec![
        port(&arguments.listen, arguments.share, accepts_server).await,
        folder(&data, accepts_server),
        disk(&data),
        site(arguments.site.as_deref()),
    ];
    findings.extend(embedded().await);
    findings.extend(check_servers(&engines).await);
    findings.extend(shop_brokers::check(&arguments.engines.engine).await);
    findings.extend(scripts(&engines).await);
    let mut library = None;
    if let Some(folder) = &arguments.exercises {
        match exercises(folder, &engines).await {
            Ok(loaded) => {
                library = Some(loaded);
                findings.push(Ok(format!("the exercises in {} can be served", folder.display())));
            }
            Err(failure) => findings.push(Err(failure)),
        }
    }
    let mut offered = Lessons::clone(Lessons::built_in());
    if let Some(folder) = &arguments.lessons {
        let built_in = arguments.exercises.is_none().then(Library::default);
        match lessons::check(folder, &engines, library.as_ref().or(built_in.as_ref())).await {
            Ok(checked) => {
                findings.extend(checked.confirmed.into_iter().chain(checked.untested).map(Ok));
                findings.extend(checked.mistakes.into_iter().map(|mistake| Err(Failure::usage(mistake))));
                offered = checked.lessons;
            }
            Err(failure) => findings.push(Err(failure)),
        }
    }
    if let Some(file) = &arguments.playlist {
        let brokers = shop_brokers::cards(&arguments.engines.engine);
        findings
            .extend(talk(file, &engines, &arguments, brokers, &library.unwrap_or_default(), &offered).await);
    }
    let mut worst = Exit::Fine;
    for finding in findings {
        match finding {
            Ok(sentence) => say(&format!("ok  {sentence}\n")),
            Err(failure) => {
                say(&format!("no  {}\n", engines.mask(&failure.sentence)));
                worst = if worst == Exit::NoEngine { worst } else { failure.exit };
            }
        }
    }
    Ok(worst)
}

type Finding = Result<String, Failure>;

async fn port(listen: &str, share: bool, accepts_server: bool) -> Finding {
    let address = listen::address(listen, share)?;
    match listen::bind(address) {
        Err(_) if accepts_server && is_interleave(address).await => {
            Ok(format!("Interleave is running on {address}"))
        }
        bound => bound.map(|_| format!("{address} is free")),
    }
}

async fn is_interleave(address: SocketAddr) -> bool {
    let (address, mut response) = (reached_at(address), String::new());
    let ask = async {
        let mut server = TcpStream::connect(address).await?;
        server
            .write_all(format!("GET /api/v1/healthz HTTP/1.0\r\nHost: {address}\r\n\r\n").as_bytes())
            .await?;
        server.take(PROBE_BYTES_MAX).read_to_string(&mut response).await
    };
    timeout(PROBE_MAX, ask).await.is_ok() && response.ends_with("\r\n\r\nok\n")
}

fn folder(data: &Path, accepts_server: bool) -> Finding {
    folders::check_writable(data)?;
    match LabRunner::check_folder(data) {
        Err(OpenError::InUse(_)) if accepts_server => {
            Ok(format!("a running Interleave uses {}", data.display()))
        }
        checked => Ok(checked.map(|()| format!("journals can be stored in {}", data.display()))?),
    }
}

/// Checks the free disk space with `df`.
fn disk(folder: &Path) -> Finding {
    // A missing folder will be on the disk of its nearest existing ancestor.
    let existing = folder.ancestors().find(|folder| folder.exists()).unwrap_or(folder);
    let output =
        Command::new("df").arg("-Pk").arg(existing).output().ok().filter(|output| output.status.success());
    let output = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned());
    let free = output
        .as_deref()
        .and_then(|output| output.lines().last()?.split_whitespace().nth(3)?.parse::<u64>().ok());
    let Some(free) = free.map(|kilobytes| kilobytes.saturating_mul(1024)) else {
        return Ok("free disk space is unknown: `df` failed".into());
    };
    let megabytes = free / (1024 * 1024);
    if free < DISK_MIN {
        return Err(Failure::machine(format!(
            "only {megabytes} MiB of disk are free; a long run needs more"
        )));
    }
    Ok(format!("{megabytes} MiB of disk are free"))
}

fn site(folder: Option<&Path>) -> Finding {
    let site = folder.map_or_else(|| Ok(Site::beside_program()), Site::at).map_err(Failure::machine)?;
    Ok(format!("the browser's files are in {}", site.location().map_err(Failure::machine)?))
}

async fn embedded() -> Vec<Finding> {
    let catalog = match catalog(&Engines::default()).await {
        Ok(catalog) => catalog,
        Err(failure) => return vec![Err(failure)],
    };
    let available = catalog.engines.iter().filter(|engine| engine.available);
    available.map(|engine| Ok(format!("{}: {} ({})", engine.port, engine.title, engine.name))).collect()
}

/// Returns the catalog of a server with these engines.
async fn catalog(engines: &Engines) -> Result<Catalog, Failure> {
    let (lab, _scratch) = open(engines).await?;
    let catalog = lab.catalog();
    lab.close().await;
    Ok(Catalog::clone(&catalog))
}

/// Opens a lab in a temporary folder.
pub(super) async fn open(engines: &Engines) -> Result<(LabRunner, Scratch), Failure> {
    let scratch = Scratch::new()?;
    let lab = LabRunner::open(Config {
        data: scratch.folder().to_owned(),
        postgres: engines.postgres.clone(),
        nats: engines.nats.clone(),
        zookeeper: engines.zookeeper.clone(),
        ..Config::default()
    });
    Ok((lab.await?, scratch))
}

/// Makes a test run, because an engine that answers may still lack permissions.
async fn test_run(engines: &Engines, spec: &str) -> Finding {
    let (lab, _scratch) = open(engines).await?;
    let spec = Spec {
        schedule: Schedule::Seeded,
        pace: Pace::Instant,
        ..super::run::spec(Path::new("-"), spec, &lab.catalog())?
    };
    let entries = lab.run_headless(spec, |_| ()).await;
    lab.close().await;
    let mut versions = String::new();
    for entry in entries? {
        match entry.event {
            Event::Header(header) => {
                versions = header.engines.values().cloned().collect::<Vec<_>>().join(" | ")
            }
            Event::Interrupted { reason } => {
                return Err(Failure {
                    exit: Exit::NoEngine,
                    sentence: format!("a test run was interrupted: {reason}"),
                });
            }
            _ => {}
        }
    }
    Ok(format!("a test run succeeded on {versions}"))
}

/// Loads and tests a folder of exercises, as `serve` does before it listens.
async fn exercises(folder: &Path, engines: &Engines) -> Result<Library, Failure> {
    let library = Library::with_folder(folder).map_err(Failure::usage)?;
    library.verify(&engines.script_options()).await.map_err(Failure::usage)?;
    Ok(library)
}

/// Checks each stop of a talk.
async fn talk(
    file: &Path,
    engines: &Engines,
    arguments: &ServeArguments,
    brokers: Vec<EngineCard>,
    library: &Library,
    lessons: &Lessons,
) -> Vec<Finding> {
    let talk = match Talk::read(file) {
        Ok(talk) => talk,
        Err(sentence) => return vec![Err(Failure::usage(sentence))],
    };
    let problems = match catalog(engines).await {
        Ok(mut catalog) => {
            catalog.engines.extend(brokers);
            if super::serve::may_start_postgres(engines, arguments) {
                let of_postgres =
                    catalog.engines.iter_mut().filter(|card| card.name == "postgres" || card.port == "log");
                of_postgres.for_each(|card| card.available = true);
            }
            catalog.lessons = lab_runner::content::lessons::cards(lessons, &catalog);
            talk.problems_with(&catalog, lessons, library)
        }
        // The engine checks have reported this.
        Err(_) => return Vec::new(),
    };
    if problems.is_empty() {
        return vec![Ok(format!("every stop of the talk {:?} is available", talk.title))];
    }
    problems.into_iter().map(|problem| Err(Failure::usage(problem))).collect()
}

/// Checks each engine separately, so that an unreachable one does not hide the others.
async fn check_servers(Engines { postgres, nats, zookeeper, .. }: &Engines) -> Vec<Finding> {
    let each = [
        Engines { postgres: postgres.clone(), ..Engines::default() },
        Engines { nats: nats.clone(), ..Engines::default() },
        Engines { zookeeper: zookeeper.clone(), ..Engines::default() },
    ];
    let mut findings = Vec::new();
    for (engine, spec) in each.iter().zip(TEST_RUNS) {
        findings.extend(check_server(engine, spec).await);
    }
    findings
}

async fn check_server(engines: &Engines, spec: &str) -> Vec<Finding> {
    if *engines == Engines::default() {
        return Vec::new();
    }
    match catalog(engines).await {
        Ok(catalog) => {
            let shown = Ok(engines.shown().join(", "));
            let log = catalog.engines_of("log").filter(|_| engines.postgres.is_some()).map(|card| {
                Ok(match card.available {
                    true => format!("{}: {} ({})", card.port, card.title, card.name),
                    false => format!("strategies that need {} are {}", card.name, card.remedy),
                })
            });
            let log: Vec<Finding> = log.collect();
            let permissions = nats_permissions(engines).await;
            // Without its permissions, a test run would only wait for a timeout.
            if let Some(Err(failure)) = permissions {
                return vec![shown, Err(failure)];
            }
            let result = test_run(engines, spec).await;
            [shown]
                .into_iter()
                .chain(permissions)
                .chain([result])
                .chain(connection_limits(engines).await)
                .chain(log)
                .collect()
        }
        Err(failure) => vec![Err(failure)],
    }
}

/// Checks that the NATS user may do everything that a run needs; `None` without a NATS.
async fn nats_permissions(engines: &Engines) -> Option<Finding> {
    let url = engines.nats.as_ref()?;
    let missing = async { Nats::reach(url).await?.missing_permissions().await };
    let sentence = match missing.await {
        Ok(missing) if missing.is_empty() => return Some(Ok("the NATS user has all permissions".into())),
        Ok(missing) => format!("the NATS user may not {}; see docs/reference/engines.md", missing.join(", ")),
        Err(error) => error.into_sentence(),
    };
    Some(Err(Failure { exit: Exit::NoEngine, sentence }))
}

/// Checks that SQL scripts can run on the given servers. The labs work without that, so it is a failure only for MySQL.
async fn scripts(engines: &Engines) -> Vec<Finding> {
    let mut findings = Vec::new();
    for (database, url) in
        [(sql_check::Database::Postgres, &engines.postgres), (sql_check::Database::Mysql, &engines.mysql)]
    {
        if url.is_none() {
            continue;
        }
        let (trusted, title) = (engines.script_options(), database.title());
        let untrusted = sql_check::Options { untrusted: true, ..trusted.clone() };
        findings.extend(match sql_check::probe(database, &untrusted).await {
            Ok(server) => Some(Ok(format!("SQL scripts run on {server}, also from the page"))),
            Err(_) => match sql_check::probe(database, &trusted).await {
                Ok(server) => Some(Ok(format!(
                    "SQL scripts run on {server} with `check` only: no login can be created"
                ))),
                Err(error) if database == sql_check::Database::Mysql => Some(Err(Failure {
                    exit: Exit::NoEngine,
                    sentence: format!("SQL scripts do not run on {title}: {error}"),
                })),
                Err(_) => None,
            },
        });
    }
    findings
}

/// Reports how many actors and dashboard shops this PostgreSQL has connections for.
async fn connection_limits(engines: &Engines) -> Vec<Finding> {
    let Some(url) = &engines.postgres else { return Vec::new() };
    let Ok(database) = Database::reach(url).await else { return Vec::new() };
    let [most, manual] = [false, true].map(|is_manual| database.connections_of_actors_max(is_manual));
    let (shops, each) = (database.shops_max(), Database::SHOP_CONNECTIONS);
    vec![
        Ok(format!("connections for the actors of one run: {most}; in manual mode: {manual}")),
        Ok(format!("dashboard systems on this PostgreSQL: up to {shops}, with {each} connections each")),
    ]
}
