//! Reads the script's functions, procedures and triggers from the catalog, and counts the statements in their bodies.

use std::collections::{HashMap, HashSet};

use crate::database::Connection;
use crate::failure::Place;
use crate::syntax::tokens::{Class, Token, tokenize};
use crate::syntax::volatility::{calls, is_call, is_random_function};
use crate::{Database, Failure};

/// Each row has a kind, a name, a body, and for a trigger its table. `volatile` is a compiled function with side effects.
const POSTGRES: &str = "
select case
    when p.oid < 16384 or l.lanname in ('c', 'internal') then 'volatile'
    when p.provolatile <> 'v' then 'stable'
    when l.lanname in ('sql', 'plpgsql') then 'routine' else 'foreign' end,
    p.proname::text, case when p.oid < 16384 then '' else coalesce(pg_get_function_sqlbody(p.oid), p.prosrc) end, ''
from pg_catalog.pg_proc p join pg_catalog.pg_language l on l.oid = p.prolang
where p.provolatile = 'v' or p.oid >= 16384 and l.lanname not in ('c', 'internal')
union all select case when t.tgdeferrable then 'deferred' else 'trigger' end, t.tgname::text, format('%I()', p.proname), c.relname::text
from pg_catalog.pg_trigger t join pg_catalog.pg_proc p on p.oid = t.tgfoid join pg_catalog.pg_class c on c.oid = t.tgrelid
where not t.tgisinternal and p.oid >= 16384 and p.prolang not in (12, 13)
union all select 'view', relname::text, pg_get_viewdef(oid), '' from pg_catalog.pg_class where relkind = 'v' and oid >= 16384
union all select 'remote', relname::text, '', '' from pg_catalog.pg_class where relkind = 'f'";

const MYSQL: &str = "
select 'routine', routine_name, routine_definition, '' from information_schema.routines where routine_schema = database();
select 'trigger', trigger_name, action_statement, event_object_table from information_schema.triggers
where trigger_schema = database();
select 'view', table_name, view_definition, '' from information_schema.views where table_schema = database();
select 'event', event_name, '', '' from information_schema.events where event_schema = database()";

const SQLITE: &str = "select type, name, sql, tbl_name from sqlite_schema where type in ('view', 'trigger')";

/// Functions with side effects that stay within the statement, its transaction or its session.
const FAITHFUL: &str = "nextval setval currval lastval clock_timestamp timeofday set_config pg_notify pg_sleep pg_sleep_for \
    pg_advisory_lock pg_advisory_lock_shared pg_advisory_unlock pg_advisory_unlock_shared pg_advisory_unlock_all \
    pg_advisory_xact_lock pg_advisory_xact_lock_shared pg_try_advisory_lock pg_try_advisory_lock_shared \
    pg_try_advisory_xact_lock pg_try_advisory_xact_lock_shared pg_xact_status txid_status pg_is_in_recovery \
    pg_blocking_pids setseed current_query pg_relation_size pg_total_relation_size pg_table_size system bernoulli";
/// MySQL's built-in functions that reach beyond the database.
const MYSQL_UNFAITHFUL: [&str; 4] = ["load_file", "master_pos_wait", "master_gtid_wait", "source_pos_wait"];
const LOCKS: [&str; 6] = [
    "pg_advisory_lock",
    "pg_advisory_xact_lock",
    "pg_advisory_unlock",
    "pg_try_advisory_lock",
    "get_lock",
    "release_lock",
];

/// What running a piece of SQL involves, through all the code that it reaches.
#[derive(Debug, Default, Clone)]
pub(crate) struct Reach {
    /// The first routine or trigger that runs several statements against tables or locks.
    pub several: Option<String>,
    /// The first trigger that touches a table and may run during the commit.
    pub deferred: Option<String>,
    /// The first function or table whose effects are outside the model.
    pub unknown: Option<String>,
    /// It calls a routine of the script.
    pub calls_routine: bool,
    /// A routine has a COMMIT, a ROLLBACK or a START TRANSACTION.
    pub ends_transactions: bool,
    /// A routine or a trigger names one of MySQL's user variables.
    pub uses_variables: bool,
    /// A routine touches a table and may raise an error of its own.
    pub checks_and_raises: bool,
}

#[derive(Debug, Default)]
pub(crate) struct Routines {
    /// By name: the bodies of the overloads.
    bodies: HashMap<String, Vec<Vec<Token>>>,
    /// The same for functions that see one snapshot and write nothing.
    stable: HashMap<String, Vec<Vec<Token>>>,
    views: HashMap<String, Vec<Token>>,
    /// The name and the body of each trigger, by its table.
    triggers: HashMap<String, Vec<(String, Vec<Token>)>>,
    /// The names of the triggers that may run during the commit.
    deferred: HashSet<String>,
    /// On SQLite: triggers run under the one write lock.
    has_one_writer: bool,
    unknown: HashSet<String>,
    remote_tables: HashSet<String>,
    tables: HashSet<String>,
    /// A MySQL event, which runs whenever the server likes.
    pub event: Option<String>,
}

impl Routines {
    pub(crate) async fn read(
        connection: &mut Connection,
        database: Database,
        tables: HashSet<String>,
    ) -> Result<Self, Failure> {
        let mut routines = Self { tables, has_one_writer: database == Database::Sqlite, ..Self::default() };
        let queries = match database {
            Database::Sqlite => SQLITE,
            Database::Postgres => POSTGRES,
            Database::Mysql => {
                routines.unknown.extend(MYSQL_UNFAITHFUL.map(str::to_owned));
                MYSQL
            }
        };
        for query in queries.split(';') {
            for row in connection.query(query).await? {
                if let Ok(row) = <[String; 4]>::try_from(row) {
                    routines.add(row, database);
                }
            }
        }
        Ok(routines)
    }

    fn add(&mut self, [kind, name, body, table]: [String; 4], database: Database) {
        let name = name.to_lowercase();
        let is_faithful = || {
            FAITHFUL.split_whitespace().any(|known| known == name)
                || is_random_function(&name)
                || name.starts_with("pgp_")
        };
        match (kind.as_str(), tokenize(&body, Place::START, database)) {
            ("volatile", _) if is_faithful() => {}
            ("stable", tokens) => self.stable.entry(name).or_default().extend(tokens),
            ("routine", Ok(tokens)) => self.bodies.entry(name).or_default().push(tokens),
            ("trigger" | "deferred", Ok(tokens)) => {
                self.deferred.extend((kind == "deferred").then(|| name.clone()));
                self.triggers.entry(table.to_lowercase()).or_default().push((name, tokens))
            }
            ("view", Ok(tokens)) => drop(self.views.insert(name, tokens)),
            _ if self.has_one_writer => {}
            ("remote" | "view", _) => drop(self.remote_tables.insert(name)),
            ("trigger" | "deferred", Err(_)) => drop(self.remote_tables.insert(table.to_lowercase())),
            ("event", _) => self.event = Some(name),
            _ => drop(self.unknown.insert(name)),
        }
    }

    pub(crate) fn draws_random_numbers(&self) -> bool {
        self.bodies.values().flatten().any(|body| calls(body, &["random", "rand"]))
    }

    pub(crate) fn is_relation(&self, name: &str) -> bool {
        self.tables.contains(name)
    }

    /// The name and the body of each function and procedure.
    pub(crate) fn functions(&self) -> impl Iterator<Item = (&str, &[Token])> {
        let all = self.bodies.iter().chain(&self.stable);
        all.flat_map(|(name, bodies)| bodies.iter().map(move |body| (name.as_str(), body.as_slice())))
    }

    /// The bodies of all the routines, views and triggers that these tokens reach.
    pub(crate) fn code(&self, tokens: &[Token]) -> Vec<&[Token]> {
        let (mut code, mut seen, mut done) = (Vec::<&[Token]>::new(), HashSet::new(), 0);
        let mut next = Some(tokens);
        while let Some(tokens) = next {
            for (index, token) in tokens.iter().enumerate().filter(|(_, token)| token.is_name()) {
                let name = &token.text;
                let is_call = is_call(tokens, index) || index > 0 && tokens[index - 1].is("call");
                let routines =
                    self.bodies.get(name).into_iter().chain(self.stable.get(name)).filter(|_| is_call);
                let triggers = self
                    .triggers
                    .get(name)
                    .filter(|_| is_written(tokens, index) && seen.insert(("trigger", name)));
                let view = self.views.get(name).filter(|_| seen.insert(("view", name)));
                let routines = routines.flatten().collect::<Vec<_>>();
                let is_new = !routines.is_empty() && seen.insert(("routine", name));
                let triggers = triggers.into_iter().flatten().map(|(_, body)| body);
                code.extend(
                    routines.into_iter().filter(|_| is_new).chain(view).chain(triggers).map(Vec::as_slice),
                );
            }
            next = code.get(done).copied();
            done += 1;
        }
        code
    }

    /// Follows the calls, views and triggers that these tokens reach. With `name` they are a body of their own.
    pub(crate) fn reach(&self, tokens: &[Token], name: Option<&str>) -> Reach {
        let (mut reach, mut seen) = (Reach::default(), HashSet::new());
        if self.has_one_writer {
            return reach;
        }
        let mut pending = vec![(name, tokens)];
        while let Some((name, tokens)) = pending.pop() {
            if let Some(name) = name {
                reach.ends_transactions |=
                    tokens.iter().any(|token| token.is_any(&["commit", "rollback", "transaction"]));
                let statements = self.statements(tokens);
                reach.uses_variables |= tokens.iter().any(is_user_variable);
                reach.checks_and_raises |=
                    statements > 0 && tokens.iter().any(|token| token.is_any(&["raise", "signal", "assert"]));
                if self.deferred.contains(name)
                    && self.code(tokens).iter().any(|body| self.statements(body) > 0)
                {
                    reach.deferred.get_or_insert_with(|| name.to_owned());
                }
                if statements > 1 {
                    reach.several.get_or_insert_with(|| name.to_owned());
                }
            }
            for (index, token) in tokens.iter().enumerate().filter(|(_, token)| token.is_name()) {
                let word = token.text.as_str();
                let is_call = is_call(tokens, index) || index > 0 && tokens[index - 1].is("call");
                if is_call && self.unknown.contains(word) && !self.tables.contains(word)
                    || self.remote_tables.contains(word)
                {
                    reach.unknown.get_or_insert_with(|| word.to_owned());
                }
                if let Some(bodies) =
                    self.bodies.get(word).filter(|_| is_call && seen.insert(("routine", word)))
                {
                    reach.calls_routine = true;
                    pending.extend(bodies.iter().map(|body| (Some(word), body.as_slice())));
                }
                if let Some(view) = self.views.get(word).filter(|_| seen.insert(("view", word))) {
                    pending.push((None, view));
                }
                let triggers = self
                    .triggers
                    .get(word)
                    .filter(|_| is_written(tokens, index) && seen.insert(("trigger", word)));
                pending.extend(
                    triggers.into_iter().flatten().map(|(name, body)| (Some(name.as_str()), body.as_slice())),
                );
            }
        }
        reach
    }

    /// How many statements of a body touch a table or a lock on one path through it. A loop counts as several.
    fn statements(&self, body: &[Token]) -> usize {
        // For each open IF: the count before it, and the highest count at the end of a branch.
        let (mut branches, mut count, mut has_counted) = (Vec::<(usize, usize)>::new(), 0, false);
        let (mut most, mut is_first, mut has_loop) = (0, true, false);
        for (index, token) in body.iter().enumerate() {
            let follows = |word: &str| index > 0 && body[index - 1].is(word);
            if token.is("if") && follows("end") {
                count = branches.pop().map_or(count, |(_, longest)| longest.max(count));
            } else if is_first && token.is("if") {
                branches.push((count, count));
            } else if is_first && token.is_any(&["else", "elsif", "elseif"]) && follows(";") {
                if let Some((before, longest)) = branches.last_mut() {
                    (*longest, count) = (count.max(*longest), *before);
                }
            } else if !has_counted && self.touches_data(body, index) {
                (count, has_counted) = (count + if token.is("execute") { 2 } else { 1 }, true);
                // What the condition of an IF reads counts for all of its branches.
                let condition = body[..index]
                    .iter()
                    .rev()
                    .find(|token| token.is_any(&[";", "then", "if", "elsif", "elseif"]));
                if let Some((before, _)) = branches
                    .last_mut()
                    .filter(|_| condition.is_some_and(|start| !start.is_any(&[";", "then"])))
                {
                    *before = count;
                }
            }
            has_loop |= token.is_any(&["loop", "while", "until"]);
            most = most.max(count);
            // The THEN of a CASE expression or a MERGE ends no statement.
            let condition = || {
                body[..index]
                    .iter()
                    .rev()
                    .find(|token| token.is_any(&[";", "case", "when", "if", "elsif", "elseif"]))
            };
            let ends = token.is(";")
                || token.is("then")
                    && condition().is_some_and(|start| start.is_any(&["if", "elsif", "elseif"]));
            has_counted &= !ends;
            is_first = ends || token.is_any(&["begin", "else", "loop", "do"]);
        }
        if has_loop { most * 2 } else { most }
    }

    fn touches_data(&self, body: &[Token], index: usize) -> bool {
        let (token, rest) = (&body[index], &body[index..body.len().min(index + 2)]);
        let follows_keyword = index > 0
            && body[index - 1].is_any(&["from", "join", "update", "into", "table", "only", ".", "lock"]);
        let is_table = token.is_name()
            && follows_keyword
            && self.tables.contains(&token.text)
            && !(index > 1 && body[index - 2].is_any(&["new", "old"]));
        let is_routine = is_call(body, index)
            && self
                .bodies
                .get(&token.text)
                .into_iter()
                .flatten()
                .flatten()
                .any(|inner| inner.is_name() && self.tables.contains(&inner.text));
        is_table
            || is_routine
            || token.is("execute")
            || calls(rest, &LOCKS)
            || is_call(body, index) && self.stable.contains_key(&token.text)
    }
}

fn is_user_variable(token: &Token) -> bool {
    token.class != Class::String
        && token.text.strip_prefix('@').is_some_and(|name| name.starts_with(char::is_alphabetic))
}

/// Whether the table name at `index` is the target of an INSERT, UPDATE, DELETE, MERGE or REPLACE.
pub(super) fn is_written(tokens: &[Token], index: usize) -> bool {
    let mut before = tokens[..index].iter().rev().take(6);
    let keyword =
        before.find(|token| token.is_any(&["into", "update", "from", "join", "insert", "replace", ";"]));
    keyword.is_some_and(|keyword| match keyword.text.as_str() {
        "from" => before.next().is_some_and(|verb| verb.is("delete")),
        other => !["join", ";"].contains(&other),
    })
}

/// The tokens of the quoted body of a DO block, or of the quoted statement of MySQL's PREPARE.
pub(crate) fn quoted_body(tokens: &[Token], database: Database) -> Option<Vec<Token>> {
    let body = tokens.iter().find_map(|token| match token.class {
        Class::String => Some(token.text.as_str()),
        Class::Other => {
            let (tag, rest) = token.text.strip_prefix('$')?.split_once('$')?;
            rest.strip_suffix(&format!("${tag}$"))
        }
        _ => None,
    });
    tokenize(body?, Place::START, database).ok()
}
