//! Gives each scratch database named locks of its own. The server has one set of names for all its clients.

use std::ops::Range;

use crate::Database;
use crate::database::name;
use crate::failure::Place;
use crate::syntax::tokens::tokenize;

const FUNCTIONS: [&str; 4] = ["get_lock", "release_lock", "is_free_lock", "is_used_lock"];

/// The SQL that is put around the name of a lock.
pub(super) struct Namespace {
    before: String,
    after: String,
}

impl Namespace {
    pub(super) fn new(database: &str, is_mariadb: bool) -> Self {
        let prefix = database.trim_start_matches(name::PREFIX);
        // MySQL ignores the case of a name, and has no room for a prefix within its 64 characters.
        let (open, close) = if is_mariadb { ("", "") } else { ("md5(lower(", "))") };
        Self { before: format!("concat('{prefix}', {open}"), after: format!("{close}/*{prefix}*/)") }
    }

    /// The statement with private names; none if it names no lock.
    pub(super) fn enter(&self, sql: &str) -> Option<String> {
        if !sql.to_ascii_lowercase().contains("_lock") {
            return None;
        }
        let names = names(sql);
        let ends = names.iter().flat_map(|name| [(name.start, &self.before), (name.end, &self.after)]);
        let mut ends: Vec<_> = ends.collect();
        ends.sort_by_key(|(offset, _)| *offset);
        let (mut private, mut done) = (String::new(), 0);
        for (offset, text) in ends {
            private.extend([&sql[done..offset], text]);
            done = offset;
        }
        (done > 0).then(|| private + &sql[done..])
    }

    /// A column's name as the script's own statement would have given it.
    pub(super) fn leave(&self, column: &str) -> String {
        column.replace(&self.before, "").replace(&self.after, "")
    }
}

/// The bytes of the first argument of each call.
fn names(sql: &str) -> Vec<Range<usize>> {
    let tokens = tokenize(sql, Place::START, Database::Mysql).unwrap_or_default();
    let mut names = Vec::new();
    for (index, three) in tokens.windows(3).enumerate() {
        let is_other =
            index > 0 && tokens[index - 1].is_any(&[".", "into", "table", "call", "procedure", "function"]);
        if !three[0].is_any(&FUNCTIONS) || !three[1].is("(") || is_other {
            continue;
        }
        let mut depth = 0_usize;
        let argument = tokens[index + 2..].iter().take_while(|token| {
            let is_end = depth == 0 && token.is_any(&[",", ")"]);
            depth = (depth + usize::from(token.is("("))).saturating_sub(usize::from(token.is(")")));
            !is_end
        });
        names.extend(argument.last().map(|last| three[2].range.start..last.range.end));
    }
    names
}
