//! Creates triggers and routines on a server with a binary log, which lets only an administrator do that.
//!
//! The script's own login becomes their definer, so their bodies have only its privileges.

use super::{Connection, HOSTS, Scratch};
use crate::database::{Answer, Hints, Keep, SqlError, patiently};
use crate::syntax::dump::pattern;
use crate::syntax::dumped_database::executed_tokens;
use crate::syntax::statement::Statement;
use crate::value::quote;
use crate::{Database, Failure};

/// `ER_BINLOG_CREATE_ROUTINE_NEED_SUPER`
const NEEDS_ADMINISTRATOR: &str = "1419";

pattern!(CREATE, r"(?i)\bcreate(\s+or\s+replace)?\b");

/// Whether the server has refused this statement only because it creates or drops a trigger or a routine.
pub(crate) fn needs_administrator(statement: &Statement, error: &SqlError) -> bool {
    let tokens = executed_tokens(statement);
    let verb = tokens.first().is_some_and(|verb| verb.is_any(&["create", "drop"]));
    let object = tokens.iter().skip(1).find(|token| !token.is_any(&["or", "replace"]));
    error.code == NEEDS_ADMINISTRATOR
        && verb
        && object.is_some_and(|object| object.is_any(&["trigger", "function", "procedure"]))
}

impl Scratch {
    /// Runs a statement for which [`needs_administrator`] is true, with the settings of the setup's connection.
    pub(crate) async fn run_as_administrator(
        &mut self,
        statement: &Statement,
        setup: &mut Connection,
    ) -> Result<Answer, Failure> {
        self.confine([statement]).await?;
        let settings = setup.query("select @@sql_mode, @@collation_connection").await?.concat();
        let mut admin = patiently(Connection::open(&self.admin_options.clone().database(&self.name))).await?;
        for (name, value) in ["sql_mode", "collation_connection"].into_iter().zip(&settings) {
            admin.query(&format!("set {name} = {}", quote(value, Database::Mysql))).await?;
        }
        let is_creation = executed_tokens(statement).first().is_some_and(|verb| verb.is("create"));
        let definer =
            if is_creation { format!("$0 definer = '{}'@'{}'", self.name, HOSTS[0]) } else { "$0".into() };
        let sql = CREATE.replace(&statement.sql, definer);
        let answer = patiently(admin.execute(&sql, Hints::of(statement, Keep::Nothing))).await;
        admin.close().await;
        answer
    }
}
