//! Turns the output of `pg_dump` into one query string for a scratch database, with every line at its number.
//!
//! Other SQL only loses psql's `\restrict` and `\unrestrict`, and the rows of `COPY ... FROM stdin`.

use std::collections::HashSet;

use super::dump::{self, Adapted};
use super::statement::{self, Kind, Statement};
use super::tokens::{Class, Token, tokenize};
use crate::Database;
use crate::failure::Place;

/// Every dump has this line, also after a tool has removed the comments.
const SIGNATURE: &str = "SELECT pg_catalog.set_config('search_path', '', false);";
const END_OF_ROWS: &str = "\\.";
dump::pattern!(COPY, r"(?i)^copy\s.+\sfrom\s+stdin\b.*;\s*$");

/// A query string, and the rows of each of its `COPY ... FROM stdin`.
pub(crate) struct Input<'a> {
    pub sql: String,
    pub inputs: Vec<&'a str>,
}

/// Where a dump was made.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Origin {
    /// On any server, with roles and a database that are not ours.
    Foreign,
    /// In a scratch database, whose name was replaced by this one's. Its owners and privileges stay.
    Scratch,
}

/// The server that gets a dump.
pub(crate) struct Server {
    pub origin: Origin,
    /// The scratch database.
    pub database: String,
    /// In lower case, as tokens have them.
    pub roles: HashSet<String>,
    pub settings: HashSet<String>,
}

pub(crate) fn is_dump(text: &str) -> bool {
    text.lines().any(|line| line == SIGNATURE)
}

/// `server` is present if the text is a dump, which must be adapted to it.
pub(crate) fn read<'a>(text: &'a str, server: Option<&Server>) -> Input<'a> {
    let mut input = Input { sql: String::new(), inputs: Vec::new() };
    if server.is_none() && !text.lines().any(|line| line.starts_with('\\')) {
        input.sql.push_str(text);
        return input;
    }
    let mut adapter = Adapter { server, created_roles: HashSet::new() };
    let mut rest = text;
    while let Some(copy) = next_copy(rest) {
        input.sql.push_str(&adapter.adapt(copy.before));
        input.sql.push_str(copy.statement);
        input.sql.extend(std::iter::repeat_n('\n', copy.rows.lines().count() + 1));
        input.inputs.push(copy.rows);
        rest = copy.after;
    }
    input.sql.push_str(&adapter.adapt(rest));
    input
}

struct CopyBlock<'a> {
    before: &'a str,
    statement: &'a str,
    rows: &'a str,
    after: &'a str,
}

fn next_copy(text: &str) -> Option<CopyBlock<'_>> {
    let mut end = 0;
    let mut lines = text.split_inclusive('\n').map(|line| {
        end += line.len();
        end - line.len()..end
    });
    // The same line may stand inside a string or the body of a function, where a quote is still open.
    let statement =
        lines.find(|line| COPY.is_match(&text[line.clone()]) && tokens(&text[..line.start]).is_some())?;
    let last = lines.find(|line| text[line.clone()].trim_end_matches(['\r', '\n']) == END_OF_ROWS)?;
    Some(CopyBlock {
        before: &text[..statement.start],
        rows: &text[statement.end..last.start],
        statement: &text[statement],
        after: &text[last.end..],
    })
}

fn tokens(text: &str) -> Option<Vec<Token>> {
    tokenize(text, Place::START, Database::Postgres).ok()
}

struct Adapter<'a> {
    server: Option<&'a Server>,
    /// By the text itself.
    created_roles: HashSet<String>,
}

impl Adapter<'_> {
    /// Text that cannot be tokenized stays as it is, so that the server names the fault.
    fn adapt(&mut self, text: &str) -> String {
        let mut tokens = tokens(text).unwrap_or_default();
        tokens.retain(|token| token.class != Class::Directive);
        let mut adapted = String::with_capacity(text.len());
        let mut done = 0;
        let mut rest = tokens.as_slice();
        while let Some(first) = rest.first() {
            let is_command = first.is("\\");
            let length = match is_command {
                true => rest.iter().take_while(|token| token.place.line == first.place.line).count(),
                false => statement::length(rest).max(1),
            };
            let (own, later) = rest.split_at(length);
            rest = later;
            let replacement = match is_command {
                true => self.ignores_command(own).then(String::new),
                false => self.replace(text, own),
            };
            if let Some(replacement) = replacement {
                let range = first.range.start..own[length - 1].range.end;
                let lost_lines =
                    text[range.clone()].matches('\n').count() - replacement.matches('\n').count();
                adapted.extend([&text[done..range.start], &replacement, &"\n".repeat(lost_lines)]);
                done = range.end;
            }
        }
        adapted + &text[done..]
    }

    fn ignores_command(&self, tokens: &[Token]) -> bool {
        tokens.get(1).is_some_and(|name| {
            name.is_any(&["restrict", "unrestrict"])
                || self.server.is_some() && name.is_any(&["connect", "c", "encoding"])
        })
    }

    /// The SQL that takes a statement's place, unless it stays.
    fn replace(&mut self, text: &str, tokens: &[Token]) -> Option<String> {
        let server = self.server?;
        let statement = Statement::new(text, tokens)?;
        let starts = |words: &[&str]| statement.starts_with(words);
        if server.origin == Origin::Scratch {
            // Large objects have a transaction of their own, which would commit a part of the dump.
            let is_skipped = starts(&["create", "database"])
                || dump::is_user_mapping(&statement)
                || matches!(statement.kind, Kind::Begin | Kind::Commit)
                || starts(&["set"]) && is_foreign_setting(&statement, server);
            return is_skipped.then(String::new);
        }
        if starts(&["create", "role"]) || starts(&["create", "user"]) {
            self.created_roles.extend(tokens.get(2).map(|name| name.text.clone()));
            return None;
        }
        if starts(&["alter", "database"]) && tokens.get(3).is_some_and(|action| action.is("set")) {
            let action = &text[tokens[3].range.start..tokens.last()?.range.end];
            return Some(format!("alter database {} {action}", server.database));
        }
        // The database of that name on this server is not ours.
        let is_about_database = starts(&["create", "database"])
            || starts(&["drop", "database"])
            || starts(&["alter", "database"])
            || starts(&["alter", "role"]) && statement.has_pair("in", "database")
            || tokens[0].is_any(&["grant", "revoke", "security"]) && statement.has_pair("on", "database");
        if is_about_database || starts(&["set"]) && is_foreign_setting(&statement, server) {
            return Some(String::new());
        }
        let is_kept = self.keeps_roles(&statement, server);
        match dump::adapt(statement, Database::Postgres) {
            Ok(Adapted::Skipped) => Some(String::new()),
            Ok(Adapted::AboutRoles) if !is_kept => Some(String::new()),
            _ => None,
        }
    }

    /// An object stays ours unless the text has created its owner. A privilege only needs a role that exists.
    fn keeps_roles(&self, statement: &Statement, server: &Server) -> bool {
        let is_privilege = statement.starts_with(&["grant"]) || statement.starts_with(&["revoke"]);
        let pairs = statement.tokens.windows(2);
        let mut roles =
            pairs.filter(|pair| pair[0].is_any(&["to", "from", "role", "by"])).map(|pair| &pair[1]);
        roles.all(|role| {
            role.is("public")
                || self.created_roles.contains(&role.text)
                || is_privilege && server.roles.contains(&role.text)
        })
    }
}

/// Whether a SET is of a newer server, or describes the other server's login or the file's former encoding.
fn is_foreign_setting(statement: &Statement, server: &Server) -> bool {
    match statement.tokens.as_slice() {
        [_, name, equals, ..] if equals.is("=") => {
            name.is("client_encoding") || !server.settings.contains(&name.text)
        }
        _ => statement.starts_with(&["set", "session", "authorization"]),
    }
}

#[cfg(test)]
mod tests {
    use super::read;

    #[test]
    fn a_random_key_may_start_like_a_number() {
        for key in ["aZ9", "9aZ", "0xZq", "0OZq", "0b7q", "1e5x"] {
            let dump = format!("\\restrict {key}\nselect 1;\n\\unrestrict {key}\n");
            assert_eq!(read(&dump, None).sql, "\nselect 1;\n\n", "{key}");
        }
    }
}
