//! Seeds the empty databases with the setup's command and SQL, or from a cached earlier setup.
//!
//! The processes are started only if the SQL needs tables that they create. The caller saves the state.

use std::time::{Duration, SystemTime};

use fake_brokers::Broker;
use sql_check::Failure;
use text::{clip_to, one_line};

use super::sqlite_copies::SqliteCopies;
use super::{Phase, Testbed};
use crate::Options;
use crate::database::{Loaded, SetupKey, Traces};
use crate::file::{Launch, Parts, Setup, failure_at};
use crate::limits::{SETUP_TIMEOUT, waits};
use crate::report::secrets::Secrets;
use crate::step::ids::{DatabaseId, LineNumber, ProcessId};
use crate::transport::redis::Server;

/// The longest excerpt of an HTTP response or an output line in a message to the user.
pub(crate) const RESPONSE_CHARACTERS_MAX: usize = 300;

/// The notes and warnings for the report, collected over all repetitions of the setup.
#[derive(Default)]
pub(super) struct Remarks {
    pub notes: Vec<String>,
    pub warnings: Vec<String>,
}

/// Runs the setup's commands and SQL to fill the scratch databases.
pub(super) struct Seeder<'w> {
    pub testbed: &'w mut Testbed,
    pub options: &'w Options,
    pub secrets: &'w Secrets,
    pub remarks: &'w mut Remarks,
    pub sqlite_copies: &'w SqliteCopies,
}

impl Seeder<'_> {
    /// Seeds each database, from the cache if possible. If `is_first`, runs the build command beforehand.
    pub(crate) async fn fill_databases(&mut self, is_first: bool) -> Result<(), Failure> {
        let file = self.testbed.file.clone();
        if is_first {
            self.run_command(DatabaseId::FIRST, &file.build, true).await?;
        }
        for (place, (database, setup)) in file.setups().enumerate() {
            // The cache needs an empty database, which a `[setup]` after a `[[database]]` does not have.
            let is_empty =
                place == database.get() && self.testbed.router.phase(ProcessId::FIRST) == Phase::Stopped;
            let key = is_empty.then(|| setup_key(&file, database, setup)).transpose()?;
            if let Some(key) = &key {
                match self.testbed.database.load_setup(database, key).await? {
                    Loaded::Hit => {
                        let note = format!("The setup came from the cache, which covers {}.", key.describe());
                        if is_first && !setup.cache.is_empty() {
                            self.remarks.notes.push(note);
                        }
                        continue;
                    }
                    Loaded::Damaged(cause) => {
                        let line = setup.cache.first().map_or(LineNumber::FIRST, |pattern| pattern.line);
                        self.remarks.warnings.push(format!(
                            "The cache of line {line} was not used, and the setup ran again: {cause}."
                        ));
                    }
                    Loaded::Miss => {}
                }
            }
            let command_began = setup.command.is_some().then(SystemTime::now);
            self.run_setup(database, setup).await?;
            if let Some(key) = key.filter(|_| self.can_cache(setup)) {
                let ports =
                    self.testbed.fleet.driver().addresses(self.testbed.cast.setup_process()).all_ports;
                let note =
                    self.testbed.database.store_setup(database, &key, &Traces { command_began, ports }).await;
                self.remarks.notes.extend(note);
            }
        }
        Ok(())
    }

    async fn run_setup(&mut self, database: DatabaseId, setup: &Setup) -> Result<(), Failure> {
        let file = self.testbed.file.clone();
        self.run_command(database, setup, false).await?;
        if let Some((name, sql)) = &setup.sql_file {
            let place = |lines_before| (name.line, format!("{}, line {}", name.text, lines_before + 1));
            self.run_sql(database, sql, place).await?;
        }
        if let Some(sql) = &setup.sql {
            let place = |lines_before| (file.line_within(sql, lines_before), "the setup's SQL".into());
            self.run_sql(database, &sql.text, place).await?;
        }
        Ok(())
    }

    /// Runs the setup's command to completion, with the `env` of the first process that uses this database.
    async fn run_command(
        &mut self,
        database: DatabaseId,
        setup: &Setup,
        is_build: bool,
    ) -> Result<(), Failure> {
        let Some(command) = &setup.command else { return Ok(()) };
        let (file, process) = (self.testbed.file.clone(), self.testbed.cast.setup_process());
        let first = file.launches().find(|launch| launch.database.unwrap_or(DatabaseId::FIRST) == database);
        let launch = Launch {
            command: command.clone(),
            env: first.map(|first| first.env.clone()).unwrap_or_default(),
            folder: setup.folder.clone(),
            start_timeout: SETUP_TIMEOUT,
            database: Some(database),
            has_no_database: false,
            fixed_port: None,
            other_ports: Vec::new(),
            reaper: None,
            is_build,
        };
        let changed_before = self.sqlite_copies.changed();
        self.testbed.spawn_as(process, &launch)?;
        let mut next_notice = waits::SLOW_SETUP;
        while self.testbed.fleet.exit_of(process).is_none()
            && self.testbed.fleet.uptime(process) < SETUP_TIMEOUT
        {
            if self.testbed.fleet.uptime(process) > next_notice {
                self.show_slow_setup(next_notice);
                next_notice *= 2;
            }
            self.testbed.fleet.check_connections()?;
            self.testbed
                .wait_until(waits::SETUP_LOOK, |testbed| testbed.fleet.exit_of(process).is_some())
                .await?;
        }
        if let Some(cause) = self.sqlite_copies.damage_by_setup(&changed_before) {
            return Err(failure_at(command.line, cause));
        }
        let cause = match self.testbed.fleet.exit_of(process) {
            Some(status) if status.success() => {
                // Drain the sockets first: the command may have exited right after an unconfirmed publish.
                self.testbed.poll_sockets().await?;
                return self.testbed.kill(process).await;
            }
            Some(status) => format!("the setup's command failed ({status})."),
            None => format!("the setup's command did not end within {} s.", SETUP_TIMEOUT.as_secs()),
        };
        Err(failure_at(command.line, self.testbed.fleet.explain(process, &cause)))
    }

    /// Runs setup SQL. `place` maps an error's line offset to the test file's line and a name for the SQL.
    async fn run_sql(
        &mut self,
        database: DatabaseId,
        sql: &str,
        place: impl Fn(usize) -> (LineNumber, String),
    ) -> Result<(), Failure> {
        loop {
            let Ok(answer) =
                tokio::time::timeout(SETUP_TIMEOUT, self.testbed.database.set_up(database, sql)).await
            else {
                let (line, name) = place(0);
                let seconds = SETUP_TIMEOUT.as_secs();
                return Err(failure_at(line, format!("{name} did not end within {seconds} s")));
            };
            let Some(error) = answer? else { return Ok(()) };
            // Some services create their tables when they start.
            let is_stopped = self.testbed.router.phase(ProcessId::FIRST) == Phase::Stopped;
            if error.lacks_table && is_stopped && start_first_time(self.testbed).await.is_ok() {
                continue;
            }
            if error.lacks_table {
                check_for_bypass(self.testbed).await?;
            }
            self.testbed.fleet.check_connections()?;
            let (line, name) = place(error.lines_before);
            return Err(failure_at(line, format!("{name} failed: {}", error.message)));
        }
    }

    fn can_cache(&self, setup: &Setup) -> bool {
        let has_started = self.testbed.router.phase(ProcessId::FIRST) != Phase::Stopped;
        // The cache holds only PostgreSQL's state, not Redis keys, broker state or registered schemas.
        let has_other_state = self.testbed.fleet.redis().is_some_and(Server::has_keys)
            || self.testbed.brokers.ask(|broker| broker.has_served(self.testbed.cast.setup_process().get()))
            || setup.command.is_some() && self.testbed.file.names("schema_registry");
        (self.options.setups.is_some() || !setup.cache.is_empty()) && !has_started && !has_other_state
    }

    fn show_slow_setup(&self, time: Duration) {
        let Some(notify) = &self.options.on_notice else { return };
        let mut output = self.testbed.fleet.driver().log(self.testbed.cast.setup_process()).text();
        self.secrets.mask_output(&mut output);
        let last = match output.rsplit(['\n', '\r']).find(|line| !line.trim().is_empty()) {
            Some(line) => format!("Its last line: {}", clip_to(&one_line(line), RESPONSE_CHARACTERS_MAX)),
            None => "It has printed nothing.".to_owned(),
        };
        notify(&format!("The setup's command has run for {} s. {last}", time.as_secs()));
    }
}

fn setup_key(file: &Parts, database: DatabaseId, setup: &Setup) -> Result<SetupKey, Failure> {
    let patterns: Vec<_> = setup.cache.iter().map(|pattern| pattern.text.clone()).collect();
    let line = setup.cache.first().map_or(LineNumber::FIRST, |pattern| pattern.line);
    let mut parts = vec![file.setup_fingerprint.as_str()];
    parts.extend(file.databases.get(database).map(|declared| declared.name.as_str()));
    parts.extend(file.ignored_connections.iter().map(String::as_str));
    SetupKey::new(&setup.folder, &parts, &patterns).map_err(|cause| failure_at(line, cause))
}

/// Starts all processes without letting their migrations race. If tables are missing, one copy of each
/// program starts first, one at a time per database. If a process exits, retries with one program at a time.
pub(crate) async fn start_first_time(testbed: &mut Testbed) -> Result<(), Failure> {
    let cast = testbed.cast.clone();
    let mut has_schema = true;
    for database in DatabaseId::up_to(testbed.file.databases.len().max(1)) {
        has_schema = has_schema && has_tables(testbed, database).await?;
    }
    let firsts: Vec<_> = cast.processes().filter(|process| cast.first_twin(*process) == *process).collect();
    let waves = if has_schema { Vec::new() } else { one_for_each_database(testbed, &firsts) };
    if waves.len() < firsts.len() {
        match start_in_waves(testbed, waves).await {
            Err(failure) if testbed.brokers.ask(Broker::has_missing) => return Err(failure),
            Err(_) if testbed.fleet.first_exit().is_some() && cast.processes().len() > 1 => {
                testbed.kill_processes().await?;
                testbed.fleet.clear_output();
            }
            result => return result,
        }
    }
    start_in_waves(testbed, firsts.into_iter().map(|first| vec![first]).collect()).await
}

/// Starts the groups in `waves` one after another, each in parallel, and then all remaining processes.
async fn start_in_waves(testbed: &mut Testbed, waves: Vec<Vec<ProcessId>>) -> Result<(), Failure> {
    for wave in waves {
        testbed.start(wave.into_iter()).await?;
    }
    testbed.start(testbed.cast.processes()).await
}

/// Splits processes into groups that can start in parallel, because no two in a group share a database.
fn one_for_each_database(testbed: &Testbed, processes: &[ProcessId]) -> Vec<Vec<ProcessId>> {
    let database_of = |process: &ProcessId| {
        let launch = testbed.cast.launch(&testbed.file, *process);
        (!launch.has_no_database).then(|| launch.database.unwrap_or(DatabaseId::FIRST))
    };
    let mut waves: Vec<Vec<ProcessId>> = Vec::new();
    for process in processes {
        let own = database_of(process);
        let has_room =
            |wave: &&mut Vec<ProcessId>| own.is_none() || wave.iter().all(|other| database_of(other) != own);
        match waves.iter_mut().find(has_room) {
            Some(wave) => wave.push(*process),
            None => waves.push(vec![*process]),
        }
    }
    waves
}

/// Fails if the setup command bypassed the proxy and left no tables: it may have migrated a real database.
pub(crate) async fn check_for_bypass(testbed: &mut Testbed) -> Result<(), Failure> {
    let (file, process) = (testbed.file.clone(), testbed.cast.setup_process());
    for (database, setup) in file.setups() {
        let Some(command) = setup.command.as_ref().filter(|_| !testbed.fleet.slot(process).has_connected)
        else {
            continue;
        };
        if !has_tables(testbed, database).await? {
            let cause = "the setup's command never connected through the proxy, and the tables are missing. If it \
                             runs migrations, another database may have changed; check it. The command must take its \
                             database from DATABASE_URL or the PG variables, and no file may override them.";
            return Err(failure_at(command.line, testbed.fleet.explain(process, cause)));
        }
    }
    Ok(())
}

async fn has_tables(testbed: &mut Testbed, database: DatabaseId) -> Result<bool, Failure> {
    let tables =
        testbed.database.query(database, "select 1 from pg_catalog.pg_stat_user_tables limit 1").await?;
    Ok(tables.is_ok_and(|rows| !rows.is_empty()))
}
