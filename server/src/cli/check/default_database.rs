//! Chooses the database of a script without `@database`, and tells a user who may have meant a server if it is SQLite.

use sql_check::{Database, Failure};

use crate::cli::exit;
use crate::support::engines::Engines;

/// Whether a script has an `@database` line.
pub(super) fn is_named(text: &str) -> bool {
    let comments =
        text.lines().filter_map(|line| line.trim_start_matches(['\u{feff}', ' ', '\t']).strip_prefix("--"));
    comments
        .filter_map(|comment| comment.split_whitespace().next())
        .any(|word| word.eq_ignore_ascii_case("@database"))
}

fn servers(engines: &Engines) -> Vec<Database> {
    let given = [(Database::Postgres, &engines.postgres), (Database::Mysql, &engines.mysql)];
    given.into_iter().filter(|(_, url)| url.is_some()).map(|(server, _)| server).collect()
}

/// The one database server among the engines, if there is any.
pub(super) fn only_server(engines: &Engines) -> Result<Option<Database>, exit::Failure> {
    match servers(engines)[..] {
        [] => Ok(None),
        [only] => Ok(Some(only)),
        _ => Err(exit::Failure::usage(
            "--engine or INTERLEAVE_ENGINE names PostgreSQL and MySQL, and the script names no database. Start it with \
             `-- @database postgres`, `-- @database mysql` or `-- @database sqlite`, or add --store.",
        )),
    }
}

/// The advice for a fault of a script that ran on SQLite by default. A setup that SQLite refuses is often another
/// database's dump.
pub(super) fn after_failure(failure: &Failure) -> Option<&'static str> {
    let Failure::Script(error) = failure else { return None };
    let is_in_setup =
        ["the setup failed", "cannot be used here"].iter().any(|cause| error.message.contains(cause));
    is_in_setup.then_some(
        "The script ran on SQLite, because it names no database. Start it with `-- @database postgres` for \
         PostgreSQL, or `-- @database mysql` for MySQL.",
    )
}
