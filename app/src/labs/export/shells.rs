//! Exports a run as numbered steps to type into database shells, one shell per actor.
//!
//! The statements are those of the journal, with their values filled in. Events outside the database, such as messages,
//! appear as comments.

use std::collections::{BTreeMap, HashSet};
use std::fmt::Write;

use model::journal::event::{Entry, Event, Header, Refusal, Sql};
use model::spec::{FaultKind, InjectedFault};
use model::view::fold::FoldedRun;

use crate::pictures::sentence;
use crate::pictures::sql::{LISTEN, filled};
use crate::ui::labels::ruling;

/// The terminal that creates and reads the tables.
const OBSERVER: &str = "observer";
/// The instruction for opening the shells of PostgreSQL.
const OPEN_PSQL: &str =
    "Open one psql for each, all on the same empty scratch database. Then type the steps in this order.";
/// The instruction for opening the shells of SQLite.
const OPEN_SQLITE: &str = "Open one sqlite3 for each, all on the same new file, and make each wait for \
    locks with .timeout 600000. Then type the steps in this order. The shell reports error 517 as 5, its primary \
    code.";
/// The note about deadlocks.
const DEADLOCK: &str =
    "Wait two seconds before the step that completes a deadlock, so that it becomes the victim.";
/// The note about live runs.
const LIVE: &str = "This run was live, so consecutive steps may have run concurrently. A shell may \
    block or respond differently than described.";
/// The error for a journal without its table definitions.
const NO_TABLES: &str = "The journal was written by an older version and does not include its table definitions; start the run again.";
/// The error for a run with dirty reads on SQLite.
const ONE_PROGRAM: &str = "The connections of this run read each other's uncommitted data. SQLite allows \
    that only within one process, and each shell is a separate process.";
/// The error for a run in which a connection was cut.
const CUT: &str = "A connection was cut in this run, so a statement may or may not have run. That cannot be reproduced in a shell.";
/// The error for a run that uses change data capture.
const READS_LOG: &str =
    "This run reads the database's log through a replication slot, which its steps do not create.";

/// The most entries that are exported as steps to type.
pub const ENTRIES_MAX: usize = 1_000;
/// The prefix of statements that create a table.
const CREATE_TABLE: &str = "create table ";
/// The statement that allows dirty reads. SQLite allows them only between connections of one process.
const READ_UNCOMMITTED: &str = "pragma read_uncommitted";
/// The step in which a relay begins to listen.
const LISTEN_STEP: &str = "listen#";

/// A database's command-line shell.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Shell {
    /// The shell of PostgreSQL.
    Psql,
    /// The shell of SQLite.
    Sqlite3,
}

impl Shell {
    /// Returns the name of the shell's program.
    pub fn name(self) -> &'static str {
        match self {
            Self::Psql => "psql",
            Self::Sqlite3 => "sqlite3",
        }
    }

    /// Returns the shell for a database, given by its name in a spec.
    pub fn of(store: &str) -> Self {
        if store == "postgres" { Self::Psql } else { Self::Sqlite3 }
    }

    fn quit_command(self) -> &'static str {
        match self {
            Self::Psql => "\\q",
            Self::Sqlite3 => ".exit",
        }
    }

    fn open(self) -> &'static str {
        match self {
            Self::Psql => OPEN_PSQL,
            Self::Sqlite3 => OPEN_SQLITE,
        }
    }
}

/// Returns the steps of a run as one text.
///
/// # Errors
/// A sentence for the user, if the journal lacks what the steps need.
pub fn script(entries: &[Entry], shell: Shell) -> Result<String, String> {
    let header = entries.iter().find_map(|entry| match &entry.event {
        Event::Header(header) => Some(header),
        _ => None,
    });
    let header = header.ok_or("The journal has no header, so the run's setup is unknown.")?;
    if !entries.iter().flat_map(|entry| &entry.sql).any(|sql| sql.text.starts_with(CREATE_TABLE)) {
        let has_begun = entries.iter().any(|entry| matches!(entry.event, Event::Setup { .. }));
        return Err(if has_begun {
            NO_TABLES
        } else {
            "The run ended before its tables were created, so there is nothing to type."
        }
        .into());
    }
    let is_deadlock =
        |entry: &Entry| matches!(entry.event, Event::EngineRefused { refusal: Refusal::Deadlock, .. });
    if let Some(why) = obstacle(entries) {
        return Err(why.into());
    }
    let mut script = Script {
        shell,
        folded: FoldedRun::of(entries),
        text: String::new(),
        steps: 0,
        waits: waits(entries),
        typed: HashSet::new(),
        has_deadlock: entries.iter().any(is_deadlock),
        silent_crashes: Vec::new(),
    };
    script.introduction(header);
    for entry in entries {
        script.entry(entry);
    }
    script.clean_up(entries);
    Ok(script.text)
}

/// Returns the reason why this run cannot be reproduced in shells, if there is one.
fn obstacle(entries: &[Entry]) -> Option<&'static str> {
    if entries.iter().any(|entry| matches!(entry.event, Event::CutOff(_) | Event::Reconnected(_))) {
        return Some(CUT);
    }
    let has_sent =
        |what: &str| entries.iter().flat_map(|entry| &entry.sql).any(|sql| sql.text.contains(what));
    if has_sent(READ_UNCOMMITTED) {
        return Some(ONE_PROGRAM);
    }
    has_sent("pg_logical").then_some(READS_LOG)
}

/// Maps the seq of each wait to the later entry that ends it, which holds the statements that were sent.
fn waits(entries: &[Entry]) -> BTreeMap<u64, Entry> {
    let mut open: BTreeMap<(&str, &str), u64> = BTreeMap::new();
    let mut waits = BTreeMap::new();
    for entry in entries {
        let (Some(actor), Some(step)) = (entry.actor.as_deref(), entry.step.as_deref()) else { continue };
        // A queued actor has sent nothing yet; the scheduler releases it later.
        if matches!(entry.event, Event::Queued { .. }) {
            continue;
        }
        if matches!(entry.event, Event::Blocked { .. }) {
            open.entry((actor, step)).or_insert(entry.seq);
        } else if let Some(since) = open.remove(&(actor, step)) {
            waits.insert(since, entry.clone());
        }
    }
    waits
}

struct Script {
    shell: Shell,
    folded: FoldedRun,
    text: String,
    steps: usize,
    waits: BTreeMap<u64, Entry>,
    /// The entries whose statements were typed when their wait began.
    typed: HashSet<u64>,
    /// Whether the database aborted a deadlock victim.
    has_deadlock: bool,
    /// The steps before which an actor crashes without closing its connection.
    silent_crashes: Vec<String>,
}

impl Script {
    fn introduction(&mut self, header: &Header) {
        let spec = &header.spec;
        let engine = header.engines.get("store").map_or(spec.engine.store.as_str(), String::as_str);
        self.comment(&run(&header.program, &spec.scenario, &spec.strategy, spec.seed, engine));
        self.comment(&terminals(&header.actors.join(", ")));
        self.comment(self.shell.open());
        let is_silent = |fault: &&InjectedFault| fault.kind == FaultKind::Crash && fault.for_ms.is_some();
        let silent = spec.faults.iter().filter(is_silent).filter(|_| self.shell != Shell::Sqlite3);
        self.silent_crashes = silent.map(|fault| fault.at.to_string()).collect();
        if self.shell == Shell::Sqlite3 {
            self.type_in(
                OBSERVER,
                "the run used WAL mode, so readers and the writer do not block each other.",
                &["pragma journal_mode=wal;".to_owned()],
            );
        }
        self.comment("A blocked step returns to its prompt when a later step releases the lock.");
        if self.has_deadlock {
            self.comment(DEADLOCK);
        }
        if !spec.is_scheduled() {
            self.comment(LIVE);
        }
    }

    fn entry(&mut self, entry: &Entry) {
        let Some(actor) = entry.actor.as_deref() else { return self.entry_without_actor(entry) };
        let description = sentence::on(&self.folded, entry);
        if let Some(later) = self.waits.remove(&entry.seq) {
            self.typed.insert(later.seq);
            self.step(actor, &waits_text(&description), &later.sql);
        } else if self.typed.contains(&entry.seq) {
            self.comment(&comes_back(actor, &description));
        } else if matches!(entry.event, Event::Restarted) {
            self.type_in(actor, &new_shell(&description), &[]);
        } else if matches!(entry.event, Event::Crashed) {
            if self
                .silent_crashes
                .iter()
                .any(|at| entry.step.as_ref().is_some_and(|step| *at == format!("{actor}/{step}")))
            {
                self.comment(&noticed(actor));
            }
            self.type_in(actor, &description, &[self.shell.quit_command().to_owned()]);
        } else if entry.step.as_ref().is_some_and(|step| step.starts_with(LISTEN_STEP)) {
            self.type_in(actor, &listens(&description), &[LISTEN.to_owned()]);
        } else if matches!(entry.event, Event::EngineRefused { refusal: Refusal::Deadlock, .. }) {
            self.step(actor, &completes_deadlock(&description), &entry.sql);
        } else if !entry.sql.is_empty() {
            self.step(actor, &description, &entry.sql);
        } else if !matches!(entry.event, Event::Thought { .. } | Event::Header(_)) {
            self.comment(&description);
        }
    }

    fn entry_without_actor(&mut self, entry: &Entry) {
        match &entry.event {
            Event::Header(_) => {}
            Event::Verdict(verdict) => {
                self.comment(&sentence::of(entry));
                for judgement in &verdict.judgements {
                    let ruling = ruling(judgement.ruling);
                    self.comment(&judged(&judgement.invariant, ruling, &judgement.found));
                }
            }
            _ if entry.sql.is_empty() => self.comment(&sentence::of(entry)),
            _ => self.step(OBSERVER, &sentence::of(entry), &entry.sql),
        }
    }

    fn step(&mut self, terminal: &str, words: &str, sql: &[Sql]) {
        let lines: Vec<String> = sql.iter().map(|sql| filled(sql) + ";").collect();
        self.type_in(terminal, words, &lines);
    }

    fn type_in(&mut self, terminal: &str, description: &str, lines: &[String]) {
        self.steps += 1;
        self.comment(&step_text(self.steps, terminal, description));
        for line in lines {
            self.line(line);
        }
    }

    /// Writes a SQL comment. The statements of a step follow its comment directly.
    fn comment(&mut self, words: &str) {
        // In a terminal, other control characters can also end a comment: one of them erases the typed line.
        let words = words.replace(char::is_control, " ");
        self.line("");
        self.line(&format!("-- {words}"));
    }

    fn line(&mut self, line: &str) {
        // Writing into a string cannot fail.
        let _ = writeln!(self.text, "{line}");
    }

    fn clean_up(&mut self, entries: &[Entry]) {
        let made = entries.iter().flat_map(|entry| &entry.sql);
        let names = made.filter_map(|sql| sql.text.strip_prefix(CREATE_TABLE)?.split(' ').next());
        let drops: Vec<String> = names.map(|name| format!("drop table {name};")).collect();
        self.type_in(OBSERVER, "when you are done, clean up.", &drops);
    }
}

/// Identifies the run.
fn run(program: &str, scenario: &str, strategy: &str, seed: u64, engine: &str) -> String {
    format!("Interleave {program}: {scenario} under {strategy}, seed {seed}, as it ran on {engine}.")
}

/// Lists the terminals to open.
fn terminals(actors: &str) -> String {
    format!("Terminals: {OBSERVER}, {actors}.")
}

/// Describes the step that completes a deadlock.
fn completes_deadlock(description: &str) -> String {
    format!(
        "{description} Wait two seconds before this step, or another transaction becomes the deadlock victim."
    )
}

/// The heading of a step.
fn step_text(number: usize, terminal: &str, words: &str) -> String {
    format!("Step {number} in {terminal}: {words}")
}

/// Describes a blocked statement.
fn waits_text(words: &str) -> String {
    format!("waits. {words}")
}

/// Describes the end of a wait.
fn comes_back(actor: &str, words: &str) -> String {
    format!("{actor}'s prompt comes back: {words}")
}

/// The instruction before the database notices an unreachable machine.
fn noticed(actor: &str) -> String {
    format!(
        "Leave the shell of {actor} idle for a while: it keeps its locks, and other transactions wait for them. The next step simulates the database noticing."
    )
}

/// Describes an actor's restart.
fn new_shell(words: &str) -> String {
    format!("open a new shell. {words}")
}

/// Describes a relay that starts to listen.
fn listens(words: &str) -> String {
    format!("{}. This shell shows a notification only after its next statement.", words.trim_end_matches('.'))
}

/// An invariant with its ruling and finding.
fn judged(invariant: &str, ruling: &str, found: &str) -> String {
    format!("{invariant} {ruling}: {found}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn waiting_statement_is_typed_where_it_blocks() {
        let path =
            concat!(env!("CARGO_MANIFEST_DIR"), "/../crates/model/tests/golden/row-lock-postgres.jsonl");
        let text = std::fs::read_to_string(path).expect("the golden journal");
        let mut entries: Vec<Entry> =
            text.lines().map(|line| serde_json::from_str(line).expect("an entry")).collect();
        assert!(script(&entries, Shell::Psql).is_err(), "an older journal");
        entries[1].sql.insert(0, Sql { text: "create table stock (sku text)".into(), values: Vec::new() });
        let script = script(&entries, Shell::Psql).expect("a script");
        let place = |words: &str| script.find(words).unwrap_or_else(|| panic!("{words}: {script}"));
        assert!(place("in buyer-1: waits.") < place("in buyer-2: buyer-2 writes"), "{script}");
        assert!(place("commit;") < place("buyer-1's prompt comes back"), "{script}");
        assert_eq!(script.matches("where sku = 'sku-001' for update;").count(), 3, "{script}");
        assert!(script.ends_with("drop table stock;\n"), "{script}");
    }
}
