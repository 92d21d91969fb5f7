//! Finds what SQL would change outside its own database, also in DO blocks, routines and the strings that they execute.

use std::sync::LazyLock;

use regex::Regex;

use crate::Database;
use crate::failure::Place;
use crate::syntax::statement;
use crate::syntax::tokens::{Class, Token, tokenize};

/// Code within code: a DO block that creates a function that executes a string is three levels.
const DEPTH_MAX: usize = 6;
/// PostgreSQL cuts longer names.
const NAME_BYTES_MAX: usize = 63;
/// Stands for the computed part of a string that is executed.
const COMPUTED: &str = "interleave_computed";
/// A command of PL/pgSQL begins after one of these.
const BEFORE_COMMAND: [&str; 6] = [";", "begin", "atomic", "then", "else", "loop"];
const ROLE: [&str; 3] = ["role", "user", "group"];
const SLOT_FUNCTIONS: [&str; 11] = [
    "pg_create_physical_replication_slot",
    "pg_create_logical_replication_slot",
    "pg_copy_physical_replication_slot",
    "pg_copy_logical_replication_slot",
    "pg_drop_replication_slot",
    "pg_replication_slot_advance",
    "pg_logical_slot_get_changes",
    "pg_logical_slot_get_binary_changes",
    "pg_replication_origin_create",
    "pg_replication_origin_drop",
    "pg_replication_origin_advance",
];
const SERVER_FUNCTIONS: [&str; 10] = [
    "pg_reload_conf",
    "pg_rotate_logfile",
    "pg_promote",
    "pg_backup_start",
    "pg_wal_replay_pause",
    "pg_wal_replay_resume",
    "pg_stat_reset_shared",
    "pg_stat_reset_slru",
    "pg_stat_reset_replication_slot",
    "pg_stat_statements_reset",
];
const FILE_FUNCTIONS: [&str; 4] = ["lo_export", "pg_file_write", "pg_file_rename", "pg_file_unlink"];
const DBLINK_FUNCTIONS: [&str; 5] =
    ["dblink", "dblink_connect", "dblink_connect_u", "dblink_exec", "dblink_open"];
const SIGNAL_FUNCTIONS: [&str; 2] = ["pg_terminate_backend", "pg_cancel_backend"];
/// The catalogs that all databases of a server share.
const SHARED_CATALOGS: [&str; 11] = [
    "pg_authid",
    "pg_auth_members",
    "pg_database",
    "pg_db_role_setting",
    "pg_parameter_acl",
    "pg_replication_origin",
    "pg_shdepend",
    "pg_shdescription",
    "pg_shseclabel",
    "pg_subscription",
    "pg_tablespace",
];

static FORMAT_SPECIFIER: LazyLock<Regex> =
    LazyLock::new(|| Regex::new(r"%(\d+\$)?([IsL])").expect("the pattern is valid"));

/// A role or a database, as a statement names it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Name {
    Known(String),
    /// `CURRENT_USER` or `current_database()`.
    Current,
    /// It is computed, or it is `ALL`.
    Unknown,
}

#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Effect {
    /// It cannot be undone, whatever it names. The text follows "it".
    Lasting(&'static str),
    CreatesRole(String),
    DropsRole(Name),
    ChangesRole(Name),
    /// It grants or revokes the first role to or from the second.
    ChangesMembership(Name, Name),
    ChangesDatabase(Name),
    /// It cancels or ends a backend other than its own.
    SignalsBackend,
}

/// What one statement does beyond its database.
#[derive(Debug, Default)]
pub(super) struct Reach {
    /// Lines of the SQL before the statement.
    pub lines_before: usize,
    pub effects: Vec<Effect>,
    /// The routine that it defines. Then the effects are those of a call.
    pub defines: Option<String>,
    /// The routines that it may call.
    pub calls: Vec<String>,
}

/// The reach of each statement of a query string.
pub(super) fn of(sql: &str) -> Vec<Reach> {
    let mut all = Vec::new();
    for_each_statement(sql, |code| {
        let mut reach = Reach {
            lines_before: code.tokens[0].place.line - 1,
            defines: code.defined_routine(),
            ..Reach::default()
        };
        code.scan(&Context::default(), &mut reach);
        all.push(reach);
    });
    all
}

/// SQL that cannot be tokenized, such as a fragment with an open quote, is read in pieces and without its quotes.
fn for_each_statement(sql: &str, mut visit: impl FnMut(Code<'_>)) {
    let mut visit_all = |text: &str| {
        let Ok(mut tokens) = tokenize(text, Place::START, Database::Postgres) else { return false };
        tokens.retain(|token| token.class != Class::Directive);
        let mut rest = &tokens[..];
        while !rest.is_empty() {
            let length = statement::length(rest);
            if length > 0 {
                visit(Code { text, tokens: &rest[..length] });
            }
            rest = rest.get(length + 1..).unwrap_or_default();
        }
        true
    };
    if !visit_all(sql) {
        for piece in sql.split(';') {
            if !visit_all(piece) {
                visit_all(&piece.replace(['\'', '"', '$'], " "));
            }
        }
    }
}

/// What the code around a string says about it.
#[derive(Default)]
struct Context {
    depth: usize,
    /// The body has EXECUTE, so any of its strings may be SQL.
    executes: bool,
    /// A computed name of a database is that of the current one.
    means_current_database: bool,
    /// The strings that a computed name of a new role may come from.
    names: Vec<String>,
}

impl Context {
    fn of_body(&self, body: &str) -> Self {
        let mut context = Self { depth: self.depth + 1, ..Self::default() };
        let mut lists_databases = false;
        for_each_statement(body, |code| {
            context.executes |= code.has("execute");
            context.means_current_database |= code.has("current_database") || code.has("current_catalog");
            lists_databases |= code.has("pg_database");
            context.names.extend(code.tokens.iter().filter_map(string).filter(|text| is_plain_name(text)));
        });
        context.means_current_database &= !lists_databases;
        context
    }

    fn deeper(&self) -> Self {
        Self { depth: self.depth + 1, names: self.names.clone(), ..*self }
    }
}

/// Tokens, and the text that their ranges refer to.
#[derive(Clone, Copy)]
struct Code<'a> {
    text: &'a str,
    tokens: &'a [Token],
}

impl Code<'_> {
    fn has(&self, word: &str) -> bool {
        self.position(&[word]).is_some()
    }

    fn position(&self, words: &[&str]) -> Option<usize> {
        self.tokens.iter().position(|token| token.is_any(words))
    }

    fn is(&self, index: usize, words: &[&str]) -> bool {
        self.tokens.get(index).is_some_and(|token| token.is_any(words))
    }

    fn skip(self, count: usize) -> Self {
        Self { tokens: self.tokens.get(count..).unwrap_or_default(), ..self }
    }

    fn defined_routine(self) -> Option<String> {
        let kind = if self.is(1, &["or"]) { 3 } else { 1 };
        if !self.is(0, &["create"]) || !self.is(kind, &["function", "procedure"]) {
            return None;
        }
        Some(self.tokens[self.position(&["("])? - 1].text.clone())
    }

    fn scan(self, context: &Context, reach: &mut Reach) {
        if context.depth > DEPTH_MAX {
            return reach.effects.push(Effect::Lasting("nests code too deeply to be checked"));
        }
        let mut has_body = false;
        for start in 0..self.tokens.len() {
            if start == 0 || self.is(start - 1, &BEFORE_COMMAND) {
                let command = self.skip(start);
                has_body |= command.is(0, &["do"]) || command.defined_routine().is_some();
                reach.effects.extend(command.command(context));
            }
        }
        self.scan_calls(reach);
        if has_body {
            for body in self.tokens.iter().filter_map(string) {
                let context = context.of_body(&body);
                for_each_statement(&body, |code| code.scan(&context, reach));
            }
        } else if context.executes {
            let context = context.deeper();
            for sql in self.executed_strings() {
                for_each_statement(&sql, |code| code.scan(&context, reach));
            }
        }
    }

    fn scan_calls(self, reach: &mut Reach) {
        let only_names_routines = self.is(0, &["comment", "grant", "revoke", "drop"])
            || self.is(0, &["alter"]) && self.is(1, &["function", "procedure", "routine"]);
        if only_names_routines {
            return;
        }
        for (index, token) in self.tokens.iter().enumerate().filter(|(_, token)| token.is_name()) {
            let name = token.text.as_str();
            if SHARED_CATALOGS.contains(&name) && self.is_written(index) {
                reach.effects.push(Effect::Lasting("writes a catalog that all databases share"));
            }
            if !self.is(index + 1, &["("]) {
                continue;
            }
            let is_about_itself = self.is(index + 2, &["pg_backend_pid"]) && self.is(index + 5, &[")"]);
            if SLOT_FUNCTIONS.contains(&name) {
                reach.effects.push(Effect::Lasting("creates or changes a replication slot or origin"));
            } else if SERVER_FUNCTIONS.contains(&name) {
                reach.effects.push(Effect::Lasting("acts on the whole server"));
            } else if FILE_FUNCTIONS.contains(&name) {
                reach.effects.push(Effect::Lasting("writes a file on the server"));
            } else if DBLINK_FUNCTIONS.contains(&name) {
                reach.effects.push(Effect::Lasting("reaches another database through dblink"));
            } else if SIGNAL_FUNCTIONS.contains(&name) && !is_about_itself {
                reach.effects.push(Effect::SignalsBackend);
            } else {
                reach.calls.push(token.text.clone());
            }
        }
    }

    /// Whether the table at `index` is the target of a write.
    fn is_written(self, index: usize) -> bool {
        let mut before = self.tokens[..index]
            .iter()
            .rev()
            .filter(|token| !token.is_any(&[".", "only", "table"]) && token.text != "pg_catalog");
        match before.next() {
            Some(from) if from.is("from") => before.next().is_some_and(|verb| verb.is("delete")),
            Some(verb) => verb.is_any(&["update", "into", "truncate"]),
            None => false,
        }
    }

    /// Its strings, joined where `||` joins them, and with [`COMPUTED`] for whatever else goes into them.
    fn executed_strings(self) -> Vec<String> {
        let mut strings = Vec::<String>::new();
        for (index, token) in self.tokens.iter().enumerate() {
            let Some(mut text) = string(token) else { continue };
            if self.is(index + 1, &["||"]) && self.tokens.get(index + 2).and_then(string).is_none() {
                text.push_str(COMPUTED);
            }
            match strings.last_mut().filter(|_| index > 0 && self.is(index - 1, &["||"])) {
                Some(joined) => joined.push_str(&text),
                None => strings.push(text),
            }
        }
        let fill = |specifier: &regex::Captures<'_>| match &specifier[2] {
            "L" => format!("'{COMPUTED}'"),
            _ => COMPUTED.to_owned(),
        };
        strings.iter().map(|text| FORMAT_SPECIFIER.replace_all(text, fill).into_owned()).collect()
    }

    /// The effects of the command that these tokens begin with.
    fn command(self, context: &Context) -> Vec<Effect> {
        let lasting = |what| vec![Effect::Lasting(what)];
        let [verb, object, _, ..] = self.tokens else { return Vec::new() };
        if verb.class != Class::Word {
            return Vec::new();
        }
        let is_mapping = self.is(2, &["mapping"]) && self.is(3, &["for", "if"]);
        let is_role = object.is_any(&ROLE) && !is_mapping;
        match (verb.text.as_str(), object.text.as_str()) {
            ("create" | "drop", "database") => lasting("creates or drops a database"),
            ("alter", "database") => self.skip(2).alter_database(context),
            ("alter", "system") => lasting("changes the server's configuration"),
            ("create" | "alter" | "drop", "tablespace") => lasting("changes a tablespace"),
            ("create" | "alter" | "drop", "subscription") => lasting("changes a subscription"),
            ("create", "user") if is_mapping => lasting("lets foreign tables reach another server"),
            ("create", _) if is_role => self.skip(2).create_role(context),
            ("alter", _) if is_role && self.is(3, &["rename"]) => lasting("renames a role"),
            ("alter", _) if is_role => vec![Effect::ChangesRole(self.name(2))],
            ("drop", _) if is_role => {
                let first = if self.is(2, &["if"]) { 4 } else { 2 };
                self.names(first).into_iter().map(Effect::DropsRole).collect()
            }
            // Both also affect databases and tablespaces.
            ("drop" | "reassign", "owned") => self.names(3).into_iter().map(Effect::ChangesRole).collect(),
            ("comment", "on") | ("security", "label") => self.shared_object(context),
            ("grant" | "revoke", _) if self.has("on") => self.shared_object(context),
            ("grant" | "revoke", _) => self.memberships(),
            ("copy", _) => self.copy(),
            _ => Vec::new(),
        }
    }

    fn alter_database(self, context: &Context) -> Vec<Effect> {
        let changes_setting = self.is(1, &["set", "reset"]) && !self.is(2, &["tablespace"]);
        if changes_setting {
            vec![Effect::ChangesDatabase(in_context(self.name(0), context))]
        } else {
            vec![Effect::Lasting("alters or renames a database")]
        }
    }

    fn create_role(self, context: &Context) -> Vec<Effect> {
        let is_wholly_computed = self.tokens.first().is_some_and(|name| name.text == COMPUTED);
        match self.name(0) {
            Name::Known(name) => vec![Effect::CreatesRole(name)],
            _ if is_wholly_computed && !context.names.is_empty() => {
                context.names.iter().cloned().map(Effect::CreatesRole).collect()
            }
            _ => vec![Effect::Lasting("creates a role with a computed name, which could not be dropped")],
        }
    }

    /// A comment, label or privilege on what follows ON. A table may be called `database`, `role` or `parameter`.
    fn shared_object(self, context: &Context) -> Vec<Effect> {
        let Some(on) = self.position(&["on"]) else { return Vec::new() };
        let object = self.skip(on + 1);
        if object.is(1, &["to", "from", ",", "."]) {
            Vec::new()
        } else if object.is(0, &["database"]) {
            let names = object.names(1).into_iter();
            names.map(|name| Effect::ChangesDatabase(in_context(name, context))).collect()
        } else if object.is(0, &["role"]) {
            vec![Effect::ChangesRole(object.name(1))]
        } else if object.is(0, &["tablespace", "parameter"]) {
            vec![Effect::Lasting("changes a tablespace or a parameter of the server")]
        } else {
            Vec::new()
        }
    }

    fn memberships(self) -> Vec<Effect> {
        let Some(preposition) = self.position(&["to", "from"]) else { return Vec::new() };
        // REVOKE ADMIN OPTION FOR role
        let first = if self.is(2, &["option"]) { 4 } else { 1 };
        let members = self.names(preposition + 1);
        let mut effects = Vec::new();
        for role in self.names(first) {
            effects
                .extend(members.iter().map(|member| Effect::ChangesMembership(role.clone(), member.clone())));
        }
        effects
    }

    fn copy(self) -> Vec<Effect> {
        let mut parentheses = 0_usize;
        for (index, token) in self.tokens.iter().enumerate() {
            if token.is("(") {
                parentheses += 1;
            } else if token.is(")") {
                parentheses = parentheses.saturating_sub(1);
            } else if parentheses == 0 && token.is_any(&["to", "from"]) {
                if self.is(index + 1, &["program"]) {
                    return vec![Effect::Lasting("runs a program on the server")];
                }
                let writes_file = token.is("to") && self.tokens.get(index + 1).is_some_and(is_text);
                return Vec::from_iter(writes_file.then_some(Effect::Lasting("writes a file on the server")));
            }
        }
        Vec::new()
    }

    /// The list of names that begins at `first`.
    fn names(self, first: usize) -> Vec<Name> {
        // GRANT a TO GROUP b
        let first = first + usize::from(self.is(first, &["group"]));
        let indexes = (first..).step_by(2).take_while(|index| *index == first || self.is(index - 1, &[","]));
        indexes.map(|index| self.name(index)).collect()
    }

    fn name(self, index: usize) -> Name {
        let Some(token) = self.tokens.get(index) else { return Name::Unknown };
        // `U&"…"` and a name that ends in a script's variable have more than one token.
        if token.text.contains(COMPUTED) || token.is("all") || self.is(index + 1, &["&", ":"]) {
            return Name::Unknown;
        }
        if token.is_any(&["current_user", "current_role", "session_user"]) {
            return Name::Current;
        }
        let written = self.text.get(token.range.clone()).unwrap_or_default();
        let mut name = match (token.class, written.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')))
        {
            (Class::Word, _) => written.to_ascii_lowercase(),
            (Class::Quoted, Some(quoted)) => quoted.replace("\"\"", "\""),
            _ => return Name::Unknown,
        };
        while name.len() > NAME_BYTES_MAX {
            name.pop();
        }
        Name::Known(name)
    }
}

fn in_context(database: Name, context: &Context) -> Name {
    match database {
        Name::Unknown if context.means_current_database => Name::Current,
        other => other,
    }
}

fn is_text(token: &Token) -> bool {
    string(token).is_some() || token.text.contains(COMPUTED)
}

fn is_plain_name(text: &str) -> bool {
    (1..=NAME_BYTES_MAX).contains(&text.len())
        && text.chars().all(|letter| letter.is_alphanumeric() || "_-".contains(letter))
}

/// The content of a string in single quotes or dollar quotes.
fn string(token: &Token) -> Option<String> {
    match token.class {
        Class::String => Some(token.text.clone()),
        Class::Other if token.text.starts_with('$') => {
            let tag = token.text.get(..token.text[1..].find('$')? + 2)?;
            Some(token.text.strip_prefix(tag)?.strip_suffix(tag)?.to_owned())
        }
        Class::Other => {
            let escaped = token.text.strip_prefix(['e', 'E'])?.strip_prefix('\'')?.strip_suffix('\'')?;
            Some(escaped.replace("''", "'").replace("\\'", "'").replace("\\n", "\n").replace("\\t", "\t"))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn effects(sql: &str) -> Vec<Effect> {
        of(sql).into_iter().flat_map(|reach| reach.effects).collect()
    }

    fn known(name: &str) -> Name {
        Name::Known(name.into())
    }

    #[test]
    fn lasting_changes_are_found_wherever_they_stand() {
        for sql in [
            "DROP /* now */ DATABASE shop",
            "alter database shop rename to old",
            "alter system set work_mem = '1GB'",
            "create tablespace fast location '/x'",
            "create subscription s connection '' publication p",
            "select pg_catalog.\"pg_create_physical_replication_slot\"('s')",
            "copy (select 1 from t) to '/x'",
            "copy t (a) from program 'true'",
            "update pg_catalog.pg_database set datallowconn = false",
            "grant set on parameter work_mem to a",
            "do $$ begin if true then copy t to program 'true'; end if; end $$",
            "do 'begin perform lo_export(1, ''/x''); end'",
            "do $a$ begin execute format('copy t to %L', path); end $a$",
            "do $$ begin execute 'create role tenant_' || n; end $$",
            "select 'open; drop database shop",
            "do $$ begin create user mapping if not exists for a server s; end $$",
            "select public.dblink_exec('host=db', 'delete from t')",
        ] {
            assert!(matches!(effects(sql)[..], [Effect::Lasting(_)]), "{sql}: {:?}", effects(sql));
        }
    }

    #[test]
    fn data_and_local_objects_have_no_effect() {
        for sql in [
            "insert into log values ('drop database shop; alter role a')",
            "alter table t alter role set default 'a', drop role",
            "grant select on database to a",
            "comment on column role.name is 'drop role a'",
            "create foreign table t (n int) server s",
            "copy t from stdin;",
            "copy (select a from t) to stdout",
            "select datname from pg_database",
            "select pg_terminate_backend(pg_backend_pid())",
            "do $$ begin raise notice 'drop role a'; end $$",
            "do $$ begin execute 'select 1'; insert into menu values ('Create user'), ('Copy to clipboard'); end $$",
        ] {
            assert_eq!(effects(sql), [], "{sql}");
        }
    }

    #[test]
    fn names_are_read_as_the_server_reads_them() {
        for (sql, effect) in [
            ("CREATE USER \"App\" LOGIN", Effect::CreatesRole("App".into())),
            ("do $$ begin execute format('create role %I', 'a'); end $$", Effect::CreatesRole("a".into())),
            ("DROP ROLE IF EXISTS App", Effect::DropsRole(known("app"))),
            ("alter role all set work_mem = 1", Effect::ChangesRole(Name::Unknown)),
            ("do $$ begin execute 'alter ' || 'role ' || r; end $$", Effect::ChangesRole(Name::Unknown)),
            (
                "revoke admin option for a from current_user",
                Effect::ChangesMembership(known("a"), Name::Current),
            ),
            (
                "do $$ begin execute format('alter database %I set a.b = 1', current_database()); end $$",
                Effect::ChangesDatabase(Name::Current),
            ),
        ] {
            assert_eq!(effects(sql), [effect], "{sql}");
        }
    }
}
