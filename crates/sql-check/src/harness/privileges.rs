//! Chooses the role of a script's sessions on PostgreSQL, and keeps the script inside its scratch database.

use super::{Harness, connected};
use crate::Failure;
use crate::database::postgres::Login;
use crate::database::words::Words;
use crate::database::{Connection, Scratch};
use crate::syntax::statement::{Kind, Statement};

/// The settings, functions and catalogs that an ordinary role may not use at all, and the catalogs that it may only read.
const RESTRICTED: &str = "select name, false from pg_catalog.pg_settings where context = 'superuser'
    union all select proname::text, false from pg_catalog.pg_proc
    where oid < 16384 and proacl is not null and not has_function_privilege('public', oid, 'execute')
    union all select relname::text, has_table_privilege('public', oid, 'select') from pg_catalog.pg_class
    where oid < 16384 and relkind = 'r'";
const ADMINISTRATIVE_PAIRS: [(&str, &str); 9] = [
    ("create", "role"),
    ("create", "user"),
    ("alter", "role"),
    ("alter", "user"),
    ("drop", "role"),
    ("drop", "user"),
    ("create", "extension"),
    ("owner", "to"),
    ("trigger", "all"),
];

impl<'a> Harness<'a> {
    /// Refuses the first of these statements that would change the server. An untrusted script lacks the privileges.
    pub(super) async fn admit(
        &mut self,
        statements: impl Iterator<Item = &'a Statement>,
        login: Login,
    ) -> Result<(), Failure> {
        let Scratch::Postgres(scratch) = &self.scheduler.scratch else { return Ok(()) };
        if self.options.untrusted {
            return Ok(());
        }
        for statement in statements {
            if let Some(refusal) = scratch.admit(&statement.sql, login).await? {
                return Err(statement.place.error(refusal.message).into());
            }
        }
        Ok(())
    }

    /// Makes the sessions' role the owner of what the setup created.
    pub(super) async fn hand_over(&mut self) -> Result<(), Failure> {
        match (&self.scheduler.scratch, connected(&mut self.keeper)?) {
            (Scratch::Postgres(scratch), Connection::Postgres(keeper)) => scratch.hand_over(keeper).await,
            _ => Ok(()),
        }
    }

    /// Sessions get more than the ordinary role only for a statement that needs it, and never past row security.
    pub(super) async fn choose_role(&mut self) -> Result<(), Failure> {
        let Scratch::Postgres(scratch) = &mut self.scheduler.scratch else { return Ok(()) };
        let keeper = connected(&mut self.keeper)?;
        if scratch.application().is_some() {
            let restricted = keeper.query(RESTRICTED).await?;
            let has_policies = !keeper
                .query("select 1 from pg_catalog.pg_class where relrowsecurity limit 1")
                .await?
                .is_empty();
            if !has_policies && self.script.statements().any(|one| needs_administrator(one, &restricted)) {
                scratch.let_sessions_administer();
            } else if self.script.statements().any(changes_role) {
                scratch.let_sessions_change_roles();
            }
        } else if let (Connection::Postgres(keeper), Some(first)) = (keeper, self.script.setup.first()) {
            self.row_security_doubt =
                scratch.row_security_doubt(keeper).await?.map(|doubt| first.place.error(doubt));
        }
        let login = scratch.application().map_or(Login::Engine, |application| application.login);
        let script = self.script;
        self.admit(script.statements(), login).await
    }
}

fn changes_role(statement: &Statement) -> bool {
    statement.starts_with(&["set"]) && (statement.has("role") || statement.has("authorization"))
}

/// `restricted` is the result of [`RESTRICTED`].
fn needs_administrator(statement: &Statement, restricted: &[Vec<String>]) -> bool {
    let words = Words::of([&*statement.sql]);
    let only_reads = statement.kind == Kind::Read && !statement.has("for");
    let is_restricted = |row: &Vec<String>| words.has(&row[0]) && !(only_reads && row[1] == "true");
    restricted.iter().any(is_restricted)
        || statement.starts_with(&["checkpoint"])
        || ADMINISTRATIVE_PAIRS.iter().any(|(first, second)| statement.has_pair(first, second))
}
