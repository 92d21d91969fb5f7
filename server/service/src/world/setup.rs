//! Runs `[setup]`, starts the processes, and saves the state.

use std::collections::{BTreeMap, HashSet};
use std::rc::Rc;
use std::time::{Duration, SystemTime};

use broker::Broker;
use script::text::{clip, clip_to, one_line};
use script::{Failure, InvariantResult, InvariantValue};
use tokio::time::Instant;

use super::router::Mode;
use super::{Phase, World};
use crate::analysis::access::Analysis;
use crate::database::{Loaded, SetupKey, Traces};
use crate::file::template::Variables;
use crate::file::{Launch, Located, Request, Setup, failure_at};
use crate::limits::SETUP_TIMEOUT;
use crate::limits::waits;
use crate::report::doubt::Reason;
use crate::step::commands::Key;
use crate::step::queues::{is_library_table, reaper_of};
use crate::step::times;
use crate::transport::http::{Jar, Outgoing};
use crate::transport::redis::Server;

/// Characters of a response, or of a line of output, in a message.
const RESPONSE_CHARACTERS_MAX: usize = 300;

/// How often the setup is repeated because a client asked for a queue or a topic, and did not create it.
const SETUPS_FOR_MISSING_MAX: u32 = 2;

/// Rows of the setup that get older in a run. A table with more stays as it is.
const TIMED_ROWS_MAX: usize = 100;

/// What a client carries from one request to the next.
#[derive(Clone, Default)]
pub struct Client {
    pub variables: Variables,
    pub cookies: Jar,
}

impl World {
    pub async fn set_up(&mut self) -> Result<(), Failure> {
        let mut result = async {
            self.bring_to_saved_state().await?;
            self.study_processes().await
        }
        .await;
        // A client may have relied on a queue or a topic that is created elsewhere, and was told that it is missing.
        for attempt in 1..=SETUPS_FOR_MISSING_MAX {
            let is_missing = match result {
                Ok(()) => self.has_missing_declarations().await?,
                Err(_) => self.ask_broker(Broker::has_missing),
            };
            if !is_missing {
                break;
            }
            self.change_broker(Broker::assume_missing);
            if attempt == SETUPS_FOR_MISSING_MAX {
                self.change_broker(Broker::assume_everything);
            }
            self.dead_end = None;
            self.clear_output();
            result = async {
                self.set_up_again().await?;
                self.study_processes().await
            }
            .await;
        }
        self.change_broker(Broker::assume_everything);
        result
    }

    async fn study_processes(&mut self) -> Result<(), Failure> {
        let bypass = self.database.row_security_doubt().await?;
        let line = self.line_of(0);
        self.doubts.extend(bypass.map(|cause| Reason::Unsupported(cause).at(line)));
        self.doubts.extend(self.idle_processes());
        if !self.file.workers.is_empty() || self.has_brokers() {
            self.study(None, waits::TIMER).await?;
            // A worker that was still starting when the state was saved may have written what it needs.
            self.hidden_queues = self.shortened_queues();
            if self.has_written_once || !self.hidden_queues.is_empty() || self.router.standbys.has_had_one() {
                self.set_up_again().await?;
            } else {
                self.keep_queued_work().await?;
            }
        }
        let taken =
            self.shortened_queues().pop().map(|queue| Reason::SetupWorkTaken { queue: queue.to_string() });
        self.doubts.extend(taken.map(|reason| reason.at(line)));
        self.await_consumers().await
    }

    /// The queues in Redis from which something was taken since the setup's command filled them. The setup's requests
    /// may do that on purpose.
    fn shortened_queues(&self) -> Vec<Key> {
        let Some(server) = self.redis().filter(|_| self.file.setup.requests.is_empty()) else {
            return Vec::new();
        };
        let now = BTreeMap::from_iter(server.queues());
        let is_shorter = |(key, length): &&(Key, u64)| now.get(key).is_none_or(|left| left < length);
        self.setup_queues.iter().filter(is_shorter).map(|(key, _)| key.clone()).collect()
    }

    /// If a poller has taken work that the setup queued, sets up again with its polls parked from the start.
    pub async fn keep_queued_work(&mut self) -> Result<(), Failure> {
        let mut rounds =
            self.router.background.rounds.iter().filter(|round| !round.is_periodic && round.has_steady_rows);
        let was_taken = rounds.any(|round| {
            let differs = |(key, idle): &(u64, u64)| {
                self.setup_answers.iter().any(|(seen, answer)| seen == key && answer != idle)
            };
            round.answers.iter().any(differs)
        });
        if was_taken { self.set_up_again().await } else { Ok(()) }
    }

    pub(super) async fn set_up_again(&mut self) -> Result<(), Failure> {
        self.kill_processes().await?;
        let before = self.database.tables();
        self.warnings.extend(self.database.renew().await?);
        self.bring_to_saved_state().await?;
        self.router.background.renumber_tables(before.all(), self.database.tables().all());
        self.written.clear();
        self.setup_answers.clear();
        Ok(())
    }

    async fn bring_to_saved_state(&mut self) -> Result<(), Failure> {
        let file = self.file.clone();
        self.router.set_mode(Mode::Free);
        self.router.setup_answers = Some(HashSet::new());
        self.client = Client::default();
        self.with_redis(Server::clear)?;
        self.change_broker(Broker::clear);
        self.fill_databases().await?;
        self.setup_queues = self.redis().map(Server::queues).unwrap_or_default();
        let hidden = self.redis().map(|server| server.take_out(&self.hidden_queues)).unwrap_or_default();
        if !self.fallback.saves_before_start {
            self.start_first_time().await?;
        } else if !file.setup.requests.is_empty() {
            self.start(0..self.cast.service_processes).await?;
        }
        self.with_redis(|server| server.put_back(hidden))?;
        self.start_cdc().await?;
        self.is_in_setup_request = !file.setup.requests.is_empty();
        if self.has_brokers() && !file.setup.requests.is_empty() {
            // An exchange drops a message for which no queue is bound yet.
            self.run_free(waits::TIMER).await?;
        }
        let requests = if self.renews_tokens() { &[] } else { &file.setup.requests[..] };
        for request in requests {
            self.send_setup_request(request).await?;
        }
        if !requests.is_empty() {
            self.run_free(file.settle.unwrap_or(waits::TIMER)).await?;
        }
        self.is_in_setup_request = false;
        self.check_for_bypass().await?;
        self.check_exits("before the first run")?;
        self.check_connections()?;
        self.quiesce().await?;
        self.with_redis(Server::save)?;
        self.change_broker(Broker::save);
        let schema = self.database.save().await?;
        self.setup_answers = self.router.setup_answers.take().unwrap_or_default();
        let captures = Vec::from_iter(file.cdc.iter().map(|cdc| (cdc.database, cdc.as_query())));
        let invariants =
            file.invariants.iter().map(|invariant| (invariant.database, invariant.sql.text.as_str()));
        let invariants = Vec::from_iter(
            invariants.chain(captures.iter().map(|(database, sql)| (*database, sql.as_str()))),
        );
        self.analysis = Analysis::new(schema, &invariants);
        self.read_timed_rows().await?;
        self.ready_since = Instant::now();
        self.first_ready.get_or_insert(self.ready_since);
        self.is_fresh = true;
        self.needs_restart = false;
        // An invariant that is no valid query shows before the first run.
        self.invariants().await.map(drop)
    }

    pub(super) async fn read_timed_rows(&mut self) -> Result<(), Failure> {
        let mut rows = Vec::new();
        for table in self
            .database
            .tables()
            .all()
            .iter()
            .filter(|table| !is_library_table(table) || reaper_of(table).is_some())
        {
            let found =
                self.database.timed_rows(table, self.file.reach(), TIMED_ROWS_MAX - rows.len()).await?;
            rows.extend(found.into_iter().map(|row| (Rc::clone(table), row)));
        }
        self.timed_rows = (rows, times::now());
        Ok(())
    }

    async fn fill_databases(&mut self) -> Result<(), Failure> {
        let file = self.file.clone();
        let is_first = !std::mem::replace(&mut self.was_filled, true);
        if is_first {
            self.run_setup(0, &file.build).await?;
        }
        for (place, (database, setup)) in file.setups().enumerate() {
            // Beside a `[[database]]`, `[setup]` finds tables, and a cached state needs an empty database.
            let is_empty = place == database && self.router.phase(0) == Phase::Stopped;
            let key = is_empty.then(|| self.setup_key(database, setup)).transpose()?;
            if let Some(key) = &key
                && self.load_cached(database, setup, key, is_first).await?
            {
                continue;
            }
            let command_began = setup.command.is_some().then(SystemTime::now);
            self.run_setup(database, setup).await?;
            if let Some(key) = key.filter(|_| self.can_cache(setup)) {
                let ports = self.processes.addresses(self.cast.setup_process()).all_ports;
                let note = self.database.store_setup(database, &key, &Traces { command_began, ports }).await;
                self.notes.extend(note);
            }
        }
        Ok(())
    }

    /// Tells whether the database now has what its setup left the last time.
    async fn load_cached(
        &mut self,
        database: usize,
        setup: &Setup,
        key: &SetupKey,
        is_first: bool,
    ) -> Result<bool, Failure> {
        match self.database.load_setup(database, key).await? {
            Loaded::Hit => {
                let is_kept = is_first && !setup.cache.is_empty();
                self.notes.extend(
                    is_kept
                        .then(|| format!("The setup came from the cache, which covers {}.", key.describe())),
                );
                return Ok(true);
            }
            Loaded::Damaged(cause) => {
                let line = setup.cache.first().map_or(1, |pattern| pattern.line);
                self.warnings.push(format!(
                    "The cache of line {line} was not used, and the setup ran again: {cause}."
                ));
            }
            Loaded::Miss => {}
        }
        Ok(false)
    }

    async fn run_setup(&mut self, database: usize, setup: &Setup) -> Result<(), Failure> {
        let file = self.file.clone();
        if let Some(command) = &setup.command {
            self.run_command(database, setup, command).await?;
        }
        if let Some((name, sql)) = &setup.sql_file {
            self.run_sql(database, sql, |lines_before| {
                (name.line, format!("{}, line {}", name.text, lines_before + 1))
            })
            .await?;
        }
        if let Some(sql) = &setup.sql {
            self.run_sql(database, &sql.text, |lines_before| {
                (file.line_within(sql, lines_before), "the setup's SQL".into())
            })
            .await?;
        }
        Ok(())
    }

    fn can_cache(&self, setup: &Setup) -> bool {
        let has_started = self.router.phase(0) != Phase::Stopped;
        // The cache holds no keys, messages, queues or schemas.
        let has_other_state = self.redis().is_some_and(Server::has_keys)
            || self.ask_broker(|broker| broker.has_served(self.cast.setup_process()))
            || setup.command.is_some() && self.file.names("schema_registry");
        (self.shares_setup || !setup.cache.is_empty()) && !has_started && !has_other_state
    }

    fn setup_key(&self, database: usize, setup: &Setup) -> Result<SetupKey, Failure> {
        let patterns = Vec::from_iter(setup.cache.iter().map(|pattern| pattern.text.clone()));
        let line = setup.cache.first().map_or(1, |pattern| pattern.line);
        let mut parts = vec![self.file.setup_fingerprint.as_str()];
        parts.extend(self.file.databases.get(database).map(|declared| declared.name.as_str()));
        SetupKey::new(&setup.folder, &parts, &patterns).map_err(|cause| failure_at(line, cause))
    }

    /// Copies that all create the schema may get in each other's way, so then one of each kind starts first.
    async fn start_first_time(&mut self) -> Result<(), Failure> {
        let cast = self.cast.clone();
        if self.has_tables().await? {
            match self.start(cast.processes()).await {
                Err(failure) if self.ask_broker(Broker::has_missing) => return Err(failure),
                Err(_) if self.first_exit().is_some() && cast.processes().len() > 1 => {
                    self.kill_processes().await?;
                    self.clear_output();
                }
                result => return result,
            }
        }
        for first in cast.processes().filter(|process| cast.first_twin(*process) == *process) {
            self.start(first..first + 1).await?;
        }
        self.start(cast.processes()).await
    }

    /// Whether every database has some.
    async fn has_tables(&mut self) -> Result<bool, Failure> {
        for database in 0..self.file.databases.len().max(1) {
            if !self.has_tables_in(database).await? {
                return Ok(false);
            }
        }
        Ok(true)
    }

    async fn has_tables_in(&mut self, database: usize) -> Result<bool, Failure> {
        let tables =
            self.database.query(database, "select 1 from pg_catalog.pg_stat_user_tables limit 1").await?;
        Ok(tables.is_ok_and(|rows| !rows.is_empty()))
    }

    /// The command has the variables of the first process of its database.
    async fn run_command(
        &mut self,
        database: usize,
        setup: &Setup,
        command: &Located,
    ) -> Result<(), Failure> {
        let (file, process) = (self.file.clone(), self.cast.setup_process());
        let first = file.launches().find(|launch| launch.database.unwrap_or(0) == database);
        let launch = Launch {
            command: command.clone(),
            env: first.map(|first| first.env.clone()).unwrap_or_default(),
            folder: setup.folder.clone(),
            start_timeout: SETUP_TIMEOUT,
            database: Some(database),
            has_no_database: false,
            fixed_port: None,
            reaper: None,
        };
        self.setup_line = command.line;
        self.spawn_as(process, &launch)?;
        let mut next_notice = waits::SLOW_SETUP;
        while self.exit_of(process).is_none() && self.slots[process].started.elapsed() < SETUP_TIMEOUT {
            if self.slots[process].started.elapsed() > next_notice {
                self.show_slow_setup(next_notice);
                next_notice *= 2;
            }
            self.check_connections()?;
            self.pump_until(Instant::now() + waits::SETUP_LOOK, |world| world.exit_of(process).is_some())
                .await?;
        }
        let cause = match self.exit_of(process) {
            Some(status) if status.success() => {
                // Its last publish may have needed no answer.
                self.poll_sockets().await?;
                return self.kill(process).await;
            }
            Some(status) => format!("the setup's command failed ({status})."),
            None => format!("the setup's command did not end within {} s.", SETUP_TIMEOUT.as_secs()),
        };
        Err(failure_at(command.line, self.explain(process, &cause)))
    }

    fn show_slow_setup(&self, time: Duration) {
        let Some(notify) = &self.on_notice else { return };
        let mut output = self.processes.log(self.cast.setup_process()).text();
        self.secrets.mask(&mut output);
        let last = match output.rsplit(['\n', '\r']).find(|line| !line.trim().is_empty()) {
            Some(line) => format!("Its last line: {}", clip_to(&one_line(line), RESPONSE_CHARACTERS_MAX)),
            None => "It has printed nothing.".to_owned(),
        };
        notify(&format!("The setup's command has run for {} s. {last}", time.as_secs()));
    }

    /// Fails if there are no tables, and the setup's command has not used the proxy: it may have migrated another database.
    async fn check_for_bypass(&mut self) -> Result<(), Failure> {
        let (file, process) = (self.file.clone(), self.cast.setup_process());
        for (database, setup) in file.setups() {
            let Some(command) = setup.command.as_ref().filter(|_| !self.slots[process].has_connected) else {
                continue;
            };
            if !self.has_tables_in(database).await? {
                let cause = "the setup's command never connected through the proxy, and the tables are missing. If it \
                             runs migrations, another database may have changed; check it. The command must take its \
                             database from DATABASE_URL or the PG variables, and no file may override them.";
                return Err(failure_at(command.line, self.explain(process, cause)));
            }
        }
        Ok(())
    }

    /// `place` gives the line of the file and the name of the SQL, for a fault after so many of its lines.
    async fn run_sql(
        &mut self,
        database: usize,
        sql: &str,
        place: impl Fn(usize) -> (usize, String),
    ) -> Result<(), Failure> {
        loop {
            let Ok(answer) = tokio::time::timeout(SETUP_TIMEOUT, self.database.set_up(database, sql)).await
            else {
                let (line, name) = place(0);
                return Err(failure_at(
                    line,
                    format!("{name} did not end within {} s", SETUP_TIMEOUT.as_secs()),
                ));
            };
            let Some(error) = answer? else { return Ok(()) };
            // Some services create their tables when they start.
            let is_stopped = self.router.phase(0) == Phase::Stopped;
            if error.lacks_table && is_stopped && self.start_first_time().await.is_ok() {
                continue;
            }
            if error.lacks_table {
                self.check_for_bypass().await?;
            }
            self.check_connections()?;
            let (line, name) = place(error.lines_before);
            return Err(failure_at(line, format!("{name} failed: {}", error.message)));
        }
    }

    pub(super) async fn send_setup_request(&mut self, request: &Request) -> Result<(), Failure> {
        let (mut client, process) = (self.new_client(0), self.cast.processes_of(request.service).start);
        self.slots[process].has_served_setup = true;
        let outgoing = Outgoing::new(request, &client.variables)?;
        let outgoing =
            if self.file.keeps_cookies() { outgoing.with_cookies(&client.cookies) } else { outgoing };
        let uri = outgoing.uri().clone();
        let (pending, deadline) = (self.send(process, outgoing), Instant::now() + 3 * self.file.timeout);
        while !self.pump_until(Instant::now() + waits::FREE_DISMISS_PAUSE, |_| pending.has_come()).await?
            && Instant::now() < deadline
        {
            (0..self.cast.service_processes).for_each(|process| self.router.dismiss_all(process));
        }
        let cause = match pending.get() {
            Some(Ok(response)) if response.status < 400 || request.statuses.contains(&response.status) => {
                // A mail that holds a link may be sent just after the response.
                self.await_idle(process).await?;
                client.cookies.store(&uri, &response);
                self.secrets.learn_cookies(&response);
                let mut secrets = self.secrets.clone();
                self.capture(request, &response, &mut client, &mut secrets).await??;
                self.client = client;
                self.secrets = secrets;
                return Ok(());
            }
            Some(Ok(response)) => {
                format!("was answered with {}", clip_to(&response.text(), RESPONSE_CHARACTERS_MAX))
            }
            Some(Err(error)) => format!("got no response ({error})"),
            None => format!(
                "got no response within {} s. If it is that slow, raise timeout_ms",
                3 * self.file.timeout.as_secs()
            ),
        };
        self.check_connections()?;
        self.check_for_bypass().await?;
        Err(failure_at(
            request.line,
            self.explain(process, &format!("the setup's {} {cause}.", request.title())),
        ))
    }

    /// The setup's captures and cookies, and the names that every request has.
    pub fn new_client(&self, client_id: usize) -> Client {
        let mut client = self.client.clone();
        client.variables.insert("client_id".into(), client_id.to_string().into());
        // A URL in a request may be stored and called by any process, so it has the port that all share.
        client
            .variables
            .insert("outside".into(), self.processes.addresses(self.cast.setup_process()).outside.into());
        client
    }

    pub async fn invariants(&mut self) -> Result<(Vec<InvariantResult>, Vec<InvariantValue>), Failure> {
        let (mut results, mut values) = (Vec::new(), Vec::new());
        for (index, invariant) in self.file.clone().invariants.iter().enumerate() {
            let error = match self.database.invariant(index, invariant).await? {
                Ok((result, value)) => {
                    results.push(result);
                    values.extend(value);
                    continue;
                }
                Err(error) => error,
            };
            let advice = match error.lacks_table && !self.has_connected() {
                true => ". Nothing has connected through DATABASE_URL yet; create the tables in [setup]",
                false if error.lacks_table && self.file.databases.len() > 1 => &format!(
                    ". Name a table as DATABASE.table; the databases are {}",
                    self.file.database_names().join(", ")
                ),
                false => "",
            };
            let cause =
                format!("the invariant {:?} failed: {}{advice}", clip(&invariant.name), error.message);
            return Err(failure_at(self.file.line_within(&invariant.sql, error.lines_before), cause));
        }
        Ok((results, values))
    }
}
