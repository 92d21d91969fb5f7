//! Drops a scratch database and its roles, and what killed checks left behind.

use super::{Connection, Scratch, Target, literal};
use crate::Failure;
use crate::database::{Keep, name, patiently};
use crate::value::identifier;

/// Databases and logins of ours that no connection uses. A check's first connection has their name from the start.
const UNUSED: &str = "select name from (
        select datname from pg_database where pg_get_userbyid(datdba) = current_user
        union select rolname from pg_roles where pg_has_role(oid, 'member')
            and not exists (select from pg_database where datname = rolname)
    ) ours (name)
    where starts_with(name, 'interleave_sql_')
        and not exists (select from pg_stat_activity where name in (application_name, datname, usename))";

impl Scratch {
    /// Drops as much as it can. The error names all that is left.
    pub(crate) async fn remove(mut self) -> Result<(), Failure> {
        self.inside = None;
        self.reuse = super::Reuse::default();
        let mut left = Vec::new();
        if let Err(error) = self.drop_database().await {
            left.push(format!(
                "The scratch database {} could not be dropped. {error} A later run drops it once nothing is connected to it.",
                self.name
            ));
        }
        let has_database = !left.is_empty();
        for role in self.roles.created() {
            if let Err(error) = self.admin.query(&format!("drop role if exists {}", identifier(&role))).await
            {
                left.push(format!("The role {role}, which the setup created, could not be dropped. {error}"));
            }
        }
        if self.has_login {
            let name = &self.name;
            let end = if has_database {
                format!("alter role {name} nologin")
            } else {
                format!("drop role if exists {name}")
            };
            if let Err(error) = self.admin.query(&end).await
                && !has_database
            {
                left.push(format!("The role {name} could not be dropped. {error}"));
            }
        }
        if left.is_empty() { Ok(()) } else { Err(Failure::Engine(left.join(" "))) }
    }

    async fn drop_database(&mut self) -> Result<(), Failure> {
        let name = self.name.clone();
        // A connection that was cut off in the middle of a query cannot be used again.
        if !self.admin.is_idle() || self.admin.query("select 1").await.is_err() {
            self.admin = patiently(self.admin_target.connect()).await?;
        }
        let prepared = format!("select gid from pg_prepared_xacts where database = '{name}'");
        for row in self.admin.query(&prepared).await? {
            let inside = Target { database: Some(name.clone()), ..self.admin_target.clone() };
            let rollback = format!("rollback prepared {}", literal(&row[0]));
            patiently(inside.connect()).await?.query(&rollback).await?;
        }
        if self.admin.query(&format!("drop database if exists {name} with (force)")).await.is_ok() {
            return Ok(());
        }
        // FORCE ends no backend if there is one that it may not end. A plain DROP stops autovacuum, and waits 5 s for
        // the others to leave.
        let backends = format!("select pid from pg_stat_activity where datname = '{name}'");
        for pid in self.admin.query(&backends).await?.concat() {
            let end = format!(
                "select pg_terminate_backend(pid, 1000) from pg_stat_activity where pid = {pid} and datname = '{name}'"
            );
            patiently(self.admin.execute(&end, Keep::Nothing)).await?;
        }
        self.admin.query(&format!("alter database {name} is_template false")).await?;
        self.admin.query(&format!("drop database if exists {name}")).await.map(drop)
    }
}

/// Drops what killed checks of this login left behind. Without FORCE, a database that is in use after all stays.
pub(super) async fn sweep(admin: &mut Connection) -> Result<(), Failure> {
    let unused = patiently(admin.execute(UNUSED, Keep::Table)).await?.strings().unwrap_or_default().concat();
    for name in unused.iter().filter(|name| name::is_ours(name)).take(name::SWEPT_MAX) {
        let dropped =
            patiently(admin.execute(&format!("drop database if exists {name}"), Keep::Nothing)).await?;
        if dropped.error.is_none() {
            patiently(admin.execute(&format!("drop role if exists {name}"), Keep::Nothing)).await?;
        }
    }
    Ok(())
}
