//! Plans the test of a whole system: its databases, services, workers and change data capture.

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use super::addresses::{Database, Names, Network, Wiring};
use super::brokers::Broker;
use super::commands::{self, Commands};
use super::compose::{Compose, Problem};
use super::container::{Build, Container, Kind};
use super::env::{self, Env};
use super::files::{self, pattern};
use super::programs::{self, Program, Toolchain, stem};
use super::tables::{self, Sql};
use super::{debezium, process, unsupported, workers_only};

/// The limits of a test file.
const DATABASES_MAX: usize = 8;
const SERVICES_MAX: usize = 8;
const WORKERS_MAX: usize = 8;
/// Copies of all workers, beside the two sessions of the example.
const COPIES_MAX: usize = 10;
const NAME_CHARACTERS_MAX: usize = 36;
/// Names that a test file or SQL would not take.
const RESERVED: [&str; 10] =
    ["after", "background", "client", "interleave", "public", "order", "user", "default", "group", "table"];

#[derive(Default)]
pub(super) struct System {
    /// The compose files, from the test file's folder.
    pub sources: Vec<String>,
    pub builds: Vec<String>,
    pub databases: Vec<Store>,
    pub processes: Vec<Process>,
    pub captures: Vec<Capture>,
    /// The guard can move a fixed port, so that several processes of its program can run.
    pub is_guarded: bool,
    /// What the user should know before the first run.
    pub notes: Vec<String>,
}

impl System {
    /// The files that the plan comes from, for a sentence.
    pub(super) fn origin(&self) -> String {
        if self.sources.is_empty() { "this project".into() } else { self.sources.join(" and ") }
    }

    /// The faults that have something to strike.
    pub(super) fn faults(&self) -> Vec<&'static str> {
        let enabled = || self.processes.iter().filter(|process| process.is_enabled);
        let uses = |starts: &[&str]| {
            enabled()
                .flat_map(|process| process.env.values())
                .any(|value| starts.iter().any(|start| value.contains(start)))
        };
        let has_broker = enabled().any(|process| process.broker.is_some());
        let all = [
            ("crash", true),
            ("lost-response", enabled().any(|process| process.serves_http)),
            ("lost-call", uses(&["{{outside", "{{service"])),
            ("outage", has_broker || uses(&["{{outside", "{{service", "{{kafka", "{{amqp", "{{sqs"])),
        ];
        all.into_iter().filter(|(_, applies)| *applies).map(|(fault, _)| fault).collect()
    }

    /// One relay has nothing to race with.
    fn double_relays(&mut self) {
        let workers = Vec::from_iter(
            self.processes.iter_mut().filter(|process| process.is_enabled && !process.serves_http),
        );
        let room = COPIES_MAX.saturating_sub(workers.len());
        let relays = workers
            .into_iter()
            .filter(|worker| worker.is_relay && (self.is_guarded || worker.fixed_port.is_none()));
        relays.take(room).for_each(|relay| relay.has_two_copies = true);
    }
}

/// A `[[database]]`.
pub(super) struct Store {
    pub name: String,
    pub origin: Database,
    pub sql: Vec<Sql>,
    pub migrate: Option<String>,
    /// The migration is a guess, and may have an address of its own.
    pub is_doubtful: bool,
}

/// A `[[service]]` or a `[[worker]]`.
pub(super) struct Process {
    pub name: String,
    pub serves_http: bool,
    pub is_slow_to_start: bool,
    /// A worker that takes rows from a table.
    pub is_relay: bool,
    pub has_two_copies: bool,
    /// The broker whose client the program has, even if no variable holds its address.
    pub broker: Option<Broker>,
    /// It shows no way to be given another port.
    pub fixed_port: Option<u16>,
    /// A worker or a service that is beyond the limits, or in a profile that is off, stands in comments.
    pub is_enabled: bool,
    pub command: String,
    pub database: Option<String>,
    pub env: Env,
    pub notes: Vec<String>,
}

/// A `[[cdc]]`.
pub(super) struct Capture {
    pub source: String,
    pub database: String,
    pub table: String,
    pub keys: Vec<(&'static str, String)>,
}

/// None if the compose file only has the servers of one HTTP service, for which the plain template says more.
pub(super) fn plan(compose: &Compose, from: &Path, is_guarded: bool) -> Result<Option<System>, Problem> {
    let mut containers = compose.containers()?;
    containers.iter_mut().for_each(|container| programs::mount_project(&compose.root, container));
    let profile = choose_profile(&mut containers);
    containers
        .iter()
        .filter(|container| !container.is_off)
        .try_for_each(|container| check_build(container, from))?;
    let mut system = System {
        sources: compose.files.iter().map(|file| files::relative(from, file)).collect(),
        notes: unsupported::notices(&compose.root, &containers, from),
        is_guarded,
        ..System::default()
    };
    system.notes.extend(profile.map(|name| {
        format!("Every program has a profile, so {name} was chosen; COMPOSE_PROFILES in .env chooses others.")
    }));
    if matches!(&programs::find(&compose.root, &containers)[..], [] | [Program { container: None, .. }]) {
        workers_only::add_containers(&compose.root, &mut containers);
    }
    if containers.is_empty() {
        return Ok(None);
    }
    let mut programs = programs::find(&compose.root, &containers);
    programs.retain(|program| {
        system
            .notes
            .extend(program.needless().map(|reason| format!("{} is left out: {reason}.", program.name)));
        program.needless().is_none()
    });
    let has_debezium = containers.iter().any(|container| container.kind() == Kind::Debezium);
    if programs.iter().all(|program| program.container.is_none())
        && programs.len() <= usize::from(!has_debezium)
    {
        return Ok(None);
    }
    let network = Network { containers: &containers, programs: &programs };
    let planner = Planner::new(&network, &compose.root, from);
    planner.add_databases(&mut system);
    planner.add_programs(&mut system);
    system.double_relays();
    if system.databases.is_empty() && network.postgres_servers().next().is_some() {
        system.notes.push(
            "No file shows which programs use PostgreSQL; remove `database = false` from those that do."
                .into(),
        );
    }
    // The guard leads a migration to the test's database, wherever it takes its address from.
    system.databases.iter_mut().for_each(|store| store.is_doubtful &= !is_guarded);
    planner.add_tables(&mut system);
    planner.add_captures(&mut system, has_debezium);
    let missing = BTreeSet::from_iter(containers.iter().flat_map(|container| &container.missing_files));
    let missing = missing.into_iter().map(|file| files::relative(from, file));
    system.notes.extend(missing.map(|file| format!("{file} does not exist, so its variables are missing.")));
    Ok((!system.processes.is_empty()).then_some(system))
}

/// If no program would start, switches on the profile with the most of them, and returns its name.
fn choose_profile(containers: &mut [Container]) -> Option<String> {
    let programs = Vec::from_iter(
        containers
            .iter()
            .filter(|own| (own.build.is_some() || own.local(".").is_some()) && own.kind() == Kind::Other),
    );
    if programs.iter().any(|program| !program.is_off) {
        return None;
    }
    let weight = |name: &&String| {
        let members = || programs.iter().filter(|program| program.profiles.contains(name));
        (members().any(|program| !program.ports.is_empty()), members().count())
    };
    let chosen = programs.iter().flat_map(|program| &program.profiles).rev().max_by_key(weight)?.clone();
    containers.iter_mut().for_each(|container| container.is_off &= !container.profiles.contains(&chosen));
    Some(chosen)
}

fn check_build(container: &Container, from: &Path) -> Result<(), Problem> {
    let is_remote = |build: &&Build| build.context.to_string_lossy().contains(':');
    let Some(build) = container.build.as_ref().filter(|build| !is_remote(build)) else { return Ok(()) };
    let named = [Some(&build.context), build.dockerfile.as_ref().map(|_| &container.dockerfile)];
    named.into_iter().flatten().find(|path| !path.exists()).map_or(Ok(()), |path| {
        let message =
            format!("{} does not exist; correct the path, or check it out", files::relative(from, path));
        Err(Problem(build.place.clone(), message))
    })
}

struct Planner<'a> {
    network: &'a Network<'a>,
    root: &'a Path,
    from: &'a Path,
    /// For each program, before anything has its name.
    drafts: Vec<Wiring>,
    /// The database of each program.
    own: Vec<Option<Database>>,
}

const NO_NAMES: Names<'static> = Names { database: &|_| String::new(), program: &|_| String::new() };

impl<'a> Planner<'a> {
    fn new(network: &'a Network<'a>, root: &'a Path, from: &'a Path) -> Self {
        let drafts =
            Vec::from_iter(network.programs.iter().map(|program| process::wire(program, network, &NO_NAMES)));
        let own = network.programs.iter().zip(&drafts);
        let own = own.map(|(program, draft)| {
            draft.databases.first().cloned().or_else(|| likely_database(program, network))
        });
        Self { network, root, from, own: own.collect(), drafts }
    }

    fn add_databases(&self, system: &mut System) {
        let mut all = Vec::<&Database>::new();
        for database in self.own.iter().flatten().chain(self.drafts.iter().flat_map(|draft| &draft.databases))
        {
            if !all.contains(&database) {
                all.push(database);
            }
        }
        let mut taken = BTreeSet::new();
        for database in all.iter().take(DATABASES_MAX) {
            let is_telling = all.iter().filter(|other| other.name == database.name).count() == 1
                && env::unset_in(&database.name).is_none()
                && !env::is_hidden(&database.name)
                && (database.name != "postgres" || all.len() == 1);
            let name = plain_name(if is_telling { &database.name } else { &database.server }, "_");
            let name = free_name(name, "_", "db", &mut taken);
            system.databases.push(Store {
                name,
                origin: (*database).clone(),
                sql: Vec::new(),
                migrate: None,
                is_doubtful: false,
            });
        }
    }

    fn add_programs(&self, system: &mut System) {
        let programs = self.network.programs;
        let is_called = |index| {
            self.drafts
                .iter()
                .enumerate()
                .any(|(caller, draft)| caller != index && draft.calls.contains(&index))
        };
        let serves = Vec::from_iter((0..programs.len()).map(|index| {
            programs[index].serves_http() && !programs[index].is_named_relay() || is_called(index)
        }));
        let mut taken = BTreeSet::new();
        let names = Vec::from_iter(
            programs.iter().map(|program| free_name(plain_name(&program.name, "-"), "-", "app", &mut taken)),
        );
        let stores =
            Vec::from_iter(system.databases.iter().map(|store| (store.origin.clone(), store.name.clone())));
        let store_of = |database: &Database| {
            stores.iter().find(|(origin, _)| origin == database).map(|(_, name)| name.clone())
        };
        let fits = |index: usize| {
            programs[index].unchosen_profiles().is_empty()
                && self.own[index].as_ref().is_none_or(|database| store_of(database).is_some())
        };
        let is_enabled = |index: usize| {
            let before = (0..index).filter(|other| serves[*other] == serves[index] && fits(*other)).count();
            fits(index) && before < if serves[index] { SERVICES_MAX } else { WORKERS_MAX }
        };
        let mut calls = BTreeMap::<usize, BTreeSet<usize>>::new();
        for (index, program) in programs.iter().enumerate() {
            let wanted = self.drafts[index].calls.iter().copied();
            let (kept, cut): (BTreeSet<_>, _) =
                wanted.partition(|other| is_enabled(*other) && !reaches(&calls, *other, index));
            let url = |other: usize| match other {
                _ if other == index => "http://127.0.0.1:{{port}}".into(),
                _ if kept.contains(&other) => format!("{{{{service:{}}}}}", names[other]),
                _ => "{{outside}}".into(),
            };
            let database = |database: &Database| store_of(database).unwrap_or_else(|| database.name.clone());
            let mut wiring =
                process::wire(program, self.network, &Names { database: &database, program: &url });
            for other in cut.into_iter().filter(|other| *other != index) {
                let reason = if is_enabled(other) { "would close a cycle" } else { "cannot be tested" };
                wiring
                    .notes
                    .push(format!("Its calls to {} {reason}, so they go to {{{{outside}}}}.", names[other]));
            }
            let commands = commands::of(program, serves[index], self.root, self.from);
            let database = self.own[index].as_ref().and_then(store_of);
            let store = system.databases.iter_mut().find(|store| Some(&store.name) == database.as_ref());
            let only_migrates = Self::add_migration(program, &wiring, &commands, store);
            match commands.build {
                Some(build) if system.builds.contains(&build) => {}
                Some(build) if is_enabled(index) || only_migrates => system.builds.push(build),
                Some(build) => wiring.notes.push(format!("To use it, add to build: {build}")),
                None => {}
            }
            if only_migrates {
                continue;
            }
            let mut process = process::plan(
                program,
                wiring,
                commands.start,
                serves[index],
                self.own[index].is_some(),
                self.from,
            );
            (process.name, process.database, process.is_enabled) =
                (names[index].clone(), database, is_enabled(index));
            if !process.is_enabled {
                system.notes.push(format!("{} is commented out: {}.", process.name, why_disabled(program)));
            }
            system.processes.push(process);
            calls.insert(index, kept);
        }
    }

    /// Returns whether migrating is all that the program does.
    fn add_migration(
        program: &Program<'_>,
        wiring: &Wiring,
        commands: &Commands,
        store: Option<&mut Store>,
    ) -> bool {
        let is_named = pattern!(r"(?i)(^|[-_])migrat").is_match(&program.name);
        let only_migrates =
            is_named || commands.start.is_none() && commands.migrate.is_some() && program.container.is_some();
        // A job in a profile is often how a project migrates, but it may also be the way back.
        let is_needed = only_migrates
            && store.as_ref().is_some_and(|store| store.migrate.is_none())
            && !pattern!(r"(?i)down|rollback|revert|reset|create|status").is_match(&program.name);
        if !program.unchosen_profiles().is_empty() && !is_needed {
            return false;
        }
        let command = if only_migrates {
            commands.start.as_ref().or(commands.migrate.as_ref())
        } else {
            commands.migrate.as_ref()
        };
        let Some((store, command)) =
            store.zip(command).filter(|(store, _)| only_migrates || store.migrate.is_none())
        else {
            return only_migrates;
        };
        store.is_doubtful = wiring.databases.is_empty();
        let mut command = command.clone();
        if only_migrates {
            let mut env = program.public_env();
            env.extend(wiring.env.clone());
            let env = env.iter().filter(|(_, value)| !env::is_hidden(value));
            let env = env.filter(|(name, value)| {
                pattern!(r"^\w+$").is_match(name) && (value.contains("{{database") || !value.contains("{{"))
            });
            let pairs = Vec::from_iter(env.map(|(name, value)| format!("{name}={}", files::quoted(value))));

            let export = (!pairs.is_empty()).then(|| format!("export {}", pairs.join(" ")));
            command = Vec::from_iter(export.into_iter().chain([command])).join(" && ");
        }
        store.migrate = Some(command);
        only_migrates
    }

    fn add_tables(&self, system: &mut System) {
        let is_only_database = system.databases.len() == 1;
        for store in &mut system.databases {
            let server = self.network.postgres_servers().find(|server| server.name == store.origin.server);
            store
                .sql
                .extend(server.into_iter().flat_map(|server| tables::init_sql(server, &store.origin.name)));
            for migrator in
                self.network.containers.iter().filter(|container| container.kind() == Kind::Migrator)
            {
                if self.database_of_migrator(migrator).as_ref() == Some(&store.origin) {
                    for sql in tables::migrations_of(migrator) {
                        if store.sql.iter().all(|known| known.file() != sql.file()) {
                            store.sql.push(sql);
                        }
                    }
                }
            }
            let users = self
                .network
                .programs
                .iter()
                .zip(&self.own)
                .filter(|(_, own)| own.as_ref() == Some(&store.origin));
            let users = Vec::from_iter(users.map(|(program, _)| program));
            // Migrations that a developer applies with a tool.
            if !store.sql.is_empty() || store.migrate.is_some() {
                continue;
            }
            let homes = users.iter().map(|program| &*program.home);
            let folder =
                homes.chain(is_only_database.then_some(self.root)).find_map(tables::migrations_folder);
            match folder {
                Some(folder) if users.iter().any(|program| migrates_itself(program)) => system.notes.push(format!(
                    "If no program applies {} as it starts, give the [[database]] {} a command that does.",
                    files::relative(self.from, &folder), store.name
                )),
                Some(folder) => store.sql.extend(tables::migrations(&folder)),
                None => system.notes.push(format!(
                    "No migrations were found for the [[database]] {}; give it a command or an sql_file, unless its \
                     programs create their tables.", store.name
                )),
            }
        }
        let scripts = BTreeSet::from_iter(self.network.postgres_servers().flat_map(tables::init_scripts));
        let unread = scripts.iter().filter(|script| {
            files::extension(script) != "sql"
                && pattern!(r"(?i)create\s+table|\s-f\s").is_match(&files::read(script))
        });
        let unread = unread.map(|script| files::relative(self.from, script));
        system.notes.extend(
            unread
                .map(|script| format!("{script} is not run; give its SQL to its [[database]] as sql_file.")),
        );
    }

    fn database_of_migrator(&self, migrator: &Container) -> Option<Database> {
        let words = migrator.words().join(" ");
        let urls = pattern!(r#"(jdbc:)?postgres(ql)?://[^\s'"]+"#).find_iter(&words);
        let mut settings = migrator.variables();
        settings.extend(urls.map(|url| ("DATABASE_URL".to_owned(), url.as_str().to_owned())));
        self.network.wire(None, &settings, &NO_NAMES).databases.into_iter().next()
    }

    /// The SQL of a database's setup, and that in the folders of its programs.
    fn schema_of(&self, store: &Store) -> impl Iterator<Item = String> {
        let users = self
            .network
            .programs
            .iter()
            .zip(&self.own)
            .filter(|(_, own)| own.as_ref() == Some(&store.origin));
        let scripts = users.flat_map(|(program, _)| files::below(&program.home, files::DEPTH_MAX));
        let scripts = scripts.filter(|file| files::extension(file) == "sql").map(|file| files::read(&file));
        store.sql.iter().map(Sql::text).chain(scripts)
    }

    fn add_captures(&self, system: &mut System, has_debezium: bool) {
        let connectors = debezium::connectors(self.root, self.network.containers);
        for connector in &connectors {
            let source = connector.place.shown(self.from);
            let host = connector.option("database.hostname").unwrap_or_default();
            let origin = self.network.database(host, None, connector.option("database.dbname"));
            let store = system.databases.iter().find(|store| store.origin == origin);
            let (Some(store), Some(keys)) = (store, connector.keys(self.network.containers)) else {
                let reason = if store.is_some() {
                    "a test stands in only for Debezium's outbox event router"
                } else {
                    "no program uses its database"
                };
                system.notes.push(format!("The connector in {source} is left out: {reason}."));
                continue;
            };
            let mut differences = connector.differences();
            let created = Vec::from_iter(self.schema_of(store).flat_map(|sql| tables::created_in(&sql)));
            let mut captured = Vec::new();
            for pattern in connector.table_patterns() {
                let found = debezium::tables_matching(&pattern, &created);
                if found.is_empty() {
                    differences.push(format!("takes the tables that match {pattern}, and no SQL file creates one; add a [[cdc]] for each"));
                }
                captured.extend(found);
            }
            system.notes.extend(differences.iter().map(|rest| format!("The connector in {source} {rest}.")));
            for table in captured {
                if !system
                    .captures
                    .iter()
                    .any(|capture| capture.database == store.name && capture.table == table)
                {
                    system.captures.push(Capture {
                        source: source.clone(),
                        database: store.name.clone(),
                        table,
                        keys: keys.clone(),
                    });
                }
            }
        }
        if !has_debezium || !connectors.is_empty() {
            return;
        }
        for store in &system.databases {
            let table = self.schema_of(store).find_map(|sql| tables::outbox_in(&sql));
            let capture = |table| Capture {
                source: "the table's name".into(),
                database: store.name.clone(),
                table,
                keys: Vec::new(),
            };
            system.captures.extend(table.map(capture));
        }
        system.notes.push(match system.captures.is_empty() {
            true => "Debezium has no connector in the project's files; add a [[cdc]] with the database and the table of each outbox.".into(),
            false => "Debezium has no connector in the project's files, so [[cdc]] has its default topic and columns.".into(),
        });
    }
}

fn why_disabled(program: &Program<'_>) -> String {
    match program.unchosen_profiles() {
        [] => format!(
            "a test has at most {SERVICES_MAX} services, {WORKERS_MAX} workers and {DATABASES_MAX} databases"
        ),
        profiles => format!("Compose starts it only with the profile {}", profiles.join(" or ")),
    }
}

fn migrates_itself(program: &Program<'_>) -> bool {
    let in_go = pattern!(r"golang-migrate/|pressly/goose|sql-migrate|AutoMigrate|go:embed.*sql");
    match program.module.toolchain {
        Toolchain::Maven | Toolchain::Gradle => true,
        Toolchain::Go => in_go.is_match(&files::sources(program.module.go_root())),
        Toolchain::Other => false,
    }
}

/// For a program whose settings show no address.
fn likely_database(program: &Program<'_>, network: &Network<'_>) -> Option<Database> {
    let driver = pattern!(
        r#"postgresql|jackc/pgx|lib/pq|driver/postgres|pgdriver|psycopg|asyncpg|"(pg|postgres|prisma)"\s*:"#
    );
    let depends_on =
        |server: &&Container| program.container.is_some_and(|own| own.depends_on.contains(&server.name));
    let mut servers = Vec::from_iter(network.postgres_servers().filter(depends_on));
    if servers.is_empty() && driver.is_match(&program.manifests) {
        servers.extend(network.postgres_servers());
    }
    let all = servers.iter().flat_map(|server| {
        tables::declared(server).into_iter().map(|name| Database { server: server.name.clone(), name })
    });
    let all = Vec::from_iter(all);
    let named = |name: fn(&Database) -> &String| {
        all.iter().find(|database| stem(name(database)) == stem(&program.name))
    };
    named(|database| &database.name)
        .or(named(|database| &database.server))
        .or(all.first().filter(|_| servers.len() == 1))
        .cloned()
}

/// Whether calls lead from one program to another.
fn reaches(calls: &BTreeMap<usize, BTreeSet<usize>>, from: usize, to: usize) -> bool {
    let (mut seen, mut open) = (BTreeSet::from([from]), vec![from]);
    while let Some(program) = open.pop() {
        open.extend(calls.get(&program).into_iter().flatten().filter(|next| seen.insert(**next)));
    }
    seen.contains(&to)
}

/// Letters and digits in lower case, with a separator between words.
pub(super) fn plain_name(name: &str, separator: &str) -> String {
    let name = name.to_lowercase();
    let words = name
        .split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_')
        .filter(|word| !word.is_empty());
    Vec::from_iter(words).join(separator).chars().take(NAME_CHARACTERS_MAX).collect()
}

fn free_name(mut name: String, separator: &str, kind: &str, taken: &mut BTreeSet<String>) -> String {
    if RESERVED.contains(&&*name) {
        name = format!("{name}{separator}{kind}");
    } else if !name.starts_with(char::is_alphabetic) || name.starts_with("pg_") {
        name = format!("{kind}{separator}{name}");
    }
    let numbered = (2..=taken.len() + 2).map(|number| format!("{name}{number}"));
    let free =
        std::iter::once(name.clone()).chain(numbered).find(|name| !taken.contains(name)).unwrap_or_default();
    taken.insert(free.clone());
    free
}

#[cfg(test)]
mod tests;
