//! The ordinary role that sessions and services run as, and that owns what the setup created.
//!
//! A superuser ignores row security, so its verdicts are not those of a deployment. The setup keeps the login of
//! `--engine`, as migrations often need it, and then hands its objects over.

use std::collections::BTreeSet;

use super::guard::Login;
use super::{Connection, Scratch, Target, text_array};
use crate::Failure;
use crate::database::{Answer, Keep, name, patiently};

const INSUFFICIENT_PRIVILEGE: &str = "42501";

/// Gives the role `{role}` the defaults of the administrator's login, such as its isolation level.
const COPY_DEFAULTS: &str = "do $$ declare setting text; begin
    for setting in
        select split_part(unnest(setconfig), '=', 1) from pg_db_role_setting
        where setdatabase = 0 and setrole = (select oid from pg_roles where rolname = session_user)
    loop
        continue when setting in ('role', 'application_name');
        begin
            execute format('alter role {role} set %I from current', setting);
        exception when insufficient_privilege then null;
        end;
    end loop;
end $$";

/// A block of PL/pgSQL that makes `{role}` the owner of the database's objects, and a member of the roles that they use.
///
/// REASSIGN OWNED would also take the owner's other databases. What the roles in `{created}` own stays theirs. A role
/// that would lead to another database or to a superuser is not granted, and loses its objects.
const HAND_OVER: &str = "declare statement text; begin
    for statement in
        with granted as (
            select oid, rolname, rolname = any({created}) as is_created from pg_roles candidate
            where oid >= 16384 and (rolname = any({created}) or not rolcreaterole and not rolreplication and oid in (
                select refobjid from pg_shdepend join pg_database on pg_database.oid = dbid
                where datname = current_database() and deptype in ('a', 'r')
            ))
                and not pg_has_role(oid, '{role}', 'member')
                and not exists (select from pg_roles where rolsuper and pg_has_role(candidate.oid, oid, 'member'))
                and not exists (select from pg_database where pg_has_role(candidate.oid, datdba, 'member'))
        ),
        objects (rank, kind, class, id, owner) as (
            select 1, 'schema', tableoid, oid, nspowner from pg_namespace
            where nspname !~ '^pg_' and nspname <> 'information_schema'
            union all select 2, 'table', tableoid, oid, relowner from pg_class
            where oid >= 16384 and relkind in ('r', 'p', 'v', 'm', 'f', 'S') and relpersistence <> 't'
            union all select 3, 'type', tableoid, oid, typowner from pg_type
            where oid >= 16384 and not pg_is_other_temp_schema(typnamespace) and typnamespace <> pg_my_temp_schema()
            union all select 3, 'routine', tableoid, oid, proowner from pg_proc
            where oid >= 16384 and pronamespace not in ('pg_catalog'::regnamespace, pg_my_temp_schema())
                and not pg_is_other_temp_schema(pronamespace)
            union all select 3, 'large object', 'pg_largeobject'::regclass, oid, lomowner from pg_largeobject_metadata
        ),
        others as (
            select *, array(
                select deptype::text from pg_depend where classid = class and objid = id and objsubid = 0
                    and (deptype in ('e', 'i') or deptype = 'a' and refobjsubid > 0)
            ) as parts
            from objects where owner <> '{role}'::regrole and owner not in (select oid from granted where is_created)
        )
        select sql from (
            select rank, format('alter %s %s owner to {role}', kind, (pg_identify_object(class, id, 0)).identity)
            from others where parts = '{}'
            union all select 4, format('grant all on %s %s to {role}', kind, (pg_identify_object(class, id, 0)).identity)
            from others where 'e' = any(parts) and rank < 3
            union all select 0, format('grant %I to {role}', rolname) from granted
            where not pg_has_role('{role}', oid, 'member')
            union all select 4, format(
                'alter policy %I on %s to %s, {role}', polname, polrelid::regclass, array_to_string(polroles::regrole[], ', ')
            ) from pg_policy
            where quote_ident(current_user)::regrole = any(polroles) and '{role}'::regrole <> all(polroles)
        ) statements (rank, sql) order by rank
    loop
        begin
            execute statement;
        exception when insufficient_privilege then null;
        end;
        {commit}
    end loop;
end;";

/// Lets `{role}` run CREATE EXTENSION and `ALTER … OWNER TO`, as a service's migrations do when it starts.
///
/// The role is a superuser from the start of such a command to its end. Both changes are in one transaction, so no
/// other connection sees them; that rules out CONCURRENTLY, which commits. An event trigger cannot see its command's
/// clauses, only the query's text. It never fires for roles, databases or tablespaces.
const ALLOW_MIGRATIONS: &str = r"
create function pg_catalog.interleave_migration() returns event_trigger
language plpgsql security definer set search_path = pg_catalog as $function$
declare
    depth int := coalesce(nullif(current_setting('interleave.depth', true), ''), '0');
begin
    if tg_event = 'ddl_command_start' then
        if depth = 0 then
            if coalesce(nullif(current_setting('role'), 'none'), session_user) <> '{role}' or tg_tag <> 'CREATE EXTENSION'
                and (current_query() !~* '\mowner\s+to\M' or current_query() ~* '\mconcurrently\M') then
                return;
            end if;
            perform pg_advisory_xact_lock(hashtext('{role}'), 0);
            alter role {role} superuser;
        end if;
        perform set_config('interleave.depth', (depth + 1)::text, true);
    elsif depth > 0 then
        if depth = 1 then
            alter role {role} nosuperuser;
            {hand_over}
        end if;
        perform set_config('interleave.depth', (depth - 1)::text, true);
    end if;
end $function$;
create event trigger interleave_migration_start on ddl_command_start when tag in ({tags})
    execute function pg_catalog.interleave_migration();
create event trigger interleave_migration_end on ddl_command_end when tag in ({tags})
    execute function pg_catalog.interleave_migration();";
const MIGRATION_TAGS: &str = "'CREATE EXTENSION', 'ALTER TABLE', 'ALTER SEQUENCE', 'ALTER VIEW', \
    'ALTER MATERIALIZED VIEW', 'ALTER SCHEMA', 'ALTER TYPE', 'ALTER DOMAIN', 'ALTER FUNCTION', 'ALTER PROCEDURE', \
    'ALTER AGGREGATE'";
pub(crate) const END_MIGRATIONS: &str = "drop function if exists pg_catalog.interleave_migration() cascade";

/// How connections get the ordinary role.
#[derive(Clone)]
pub(crate) struct Application {
    pub role: String,
    pub target: Target,
    /// With [`Login::Engine`], the connection only starts in the role, and SET ROLE can leave it.
    pub login: Login,
}

impl Application {
    /// SQL for the administrator that hands the database's objects over. It commits after each, because the locks on a
    /// large schema do not fit into the server's lock table.
    pub(crate) fn hand_over(&self, created: &BTreeSet<String>) -> String {
        format!("do {}", super::literal(&self.hand_over_block(created, "commit;")))
    }

    /// SQL for a superuser; see [`ALLOW_MIGRATIONS`].
    pub(crate) fn allow_migrations(&self, created: &BTreeSet<String>) -> String {
        let create = ALLOW_MIGRATIONS.replace("{role}", &self.role).replace("{tags}", MIGRATION_TAGS);
        format!("{END_MIGRATIONS}; {}", create.replace("{hand_over}", &self.hand_over_block(created, "")))
    }

    fn hand_over_block(&self, created: &BTreeSet<String>, commit: &str) -> String {
        HAND_OVER
            .replace("{commit}", commit)
            .replace("{role}", &self.role)
            .replace("{created}", &text_array(created))
    }
}

impl Scratch {
    /// Creates the ordinary role, if the administrator may and does not already run the script under a new login.
    pub(crate) async fn add_application(&mut self) -> Result<(), Failure> {
        // The administrator reads and restores the role's tables as a member that inherits its privileges.
        let may_create = "select 1 from pg_roles where rolname = current_user and (rolsuper or rolcreaterole and rolinherit)";
        if self.has_login || self.admin.query(may_create).await?.is_empty() {
            return Ok(());
        }
        let role = self.name.clone();
        let password = name::secret();
        let create = format!(
            "create role {role} login password '{password}' role current_user;
             grant connect, create, temporary on database {role} to {role}; {}",
            COPY_DEFAULTS.replace("{role}", &role)
        );
        if patiently(self.admin.execute(&create, Keep::Nothing)).await?.error.is_some() {
            return Ok(());
        }
        self.has_login = true;
        let target = Target { user: role.clone(), password, ..self.target.clone() };
        // `pg_hba.conf` or a pooler may admit only known logins.
        let can_log_in = patiently(target.connect()).await.is_ok();
        self.application = Some(Application { role, target, login: Login::Scratch });
        if !can_log_in {
            self.let_sessions_change_roles();
        }
        Ok(())
    }

    /// Sessions log in as the administrator, and start in the ordinary role.
    pub(crate) fn let_sessions_change_roles(&mut self) {
        if let Some(application) = &mut self.application {
            application.target = Target { role: Some(application.role.clone()), ..self.target.clone() };
            application.login = Login::Engine;
        }
    }

    /// Sessions run as the administrator.
    pub(crate) fn let_sessions_administer(&mut self) {
        self.application = None;
    }

    pub(crate) fn application(&self) -> Option<&Application> {
        self.application.as_ref()
    }

    /// Makes the ordinary role the owner of what the setup created. `inside` is a connection of the administrator.
    pub(crate) async fn hand_over(&self, inside: &mut Connection) -> Result<(), Failure> {
        let Some(application) = &self.application else { return Ok(()) };
        inside.query(&application.hand_over(&self.roles.created())).await.map(drop)
    }

    /// Why the sessions' results may differ from a deployment's: a table has row security, and their login ignores it.
    pub(crate) async fn row_security_doubt(
        &self,
        inside: &mut Connection,
    ) -> Result<Option<String>, Failure> {
        if self.application.is_some() {
            return Ok(None);
        }
        let ignored = "select relname from pg_class, pg_roles
            where relrowsecurity and rolname = current_user and (rolsuper or rolbypassrls) order by 1 limit 1";
        Ok(inside.query(ignored).await?.concat().first().map(|table| {
            format!(
                "the login of --engine bypasses the row security of {}, and cannot create a role that does not; \
                 give it CREATEROLE, or use a login without BYPASSRLS",
                crate::failure::clip(table)
            )
        }))
    }
}

impl Connection {
    /// Runs a query on a connection that has `row_security` off. If forced policies refuse it, they are lifted in a
    /// transaction that rolls back.
    pub(crate) async fn read_all_rows(&mut self, sql: &str, keep: Keep) -> Result<Answer, Failure> {
        let answer = self.execute(sql, keep).await?;
        let is_denied = answer.error.as_ref().is_some_and(|error| error.code == INSUFFICIENT_PRIVILEGE);
        if !is_denied || !self.is_idle() {
            return Ok(answer);
        }
        let forced =
            "select format('alter table only %s no force row level security;', oid::regclass) from pg_class
            where relforcerowsecurity and row_security_active(oid) and pg_has_role(relowner, 'usage')";
        let lift = self.query(forced).await?.concat().concat();
        if lift.is_empty() {
            return Ok(answer);
        }
        let mut answer = self.execute(&format!("begin; {lift}"), Keep::Nothing).await?;
        if answer.error.is_none() {
            answer = self.execute(sql, keep).await?;
        }
        // A result beyond its limit has cut the connection off.
        if self.in_transaction() {
            self.query("rollback").await?;
        }
        Ok(answer)
    }
}
