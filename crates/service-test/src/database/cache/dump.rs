//! Dumps the scratch database with `pg_dump`, if a dump can hold its whole state.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Stdio;

use text::clip_to;
use tokio::io::{AsyncRead, AsyncReadExt};
use tokio::process::Command;

use super::{Database, value};
use crate::limits::{DUMP_BYTES_MAX, OUTPUT_BYTES_MAX, TEXT_CHARACTERS_MAX};

/// The folders outside PATH where Debian, Homebrew, Red Hat, Alpine and Postgres.app install `pg_dump`.
const VERSIONED: [&str; 7] = [
    "/usr/lib/postgresql/*/bin",
    "/opt/homebrew/opt/postgresql@*/bin",
    "/usr/local/opt/postgresql@*/bin",
    "/home/linuxbrew/.linuxbrew/opt/postgresql@*/bin",
    "/usr/pgsql-*/bin",
    "/usr/libexec/postgresql*",
    "/Applications/Postgres.app/Contents/Versions/*/bin",
];
/// The arguments of `pg_dump`. `--create` makes it include the database's settings and privileges.
const ARGUMENTS: [&str; 4] = ["--create", "--encoding=UTF8", "--no-password", "--lock-wait-timeout=5s"];

/// SQL that fails if a materialized view is stale, since loading a dump would refresh it. Changes nothing.
const CHECK_VIEWS: &str = "do $$ declare name regclass; query text; saved numeric; fresh numeric; begin
    for name in select oid from pg_class where relkind = 'm' and relispopulated order by oid loop
        query := format('select sum(hashtextextended(concat(row(v.*)) collate \"C\", 0)) from %s v', name);
        execute query into saved;
        execute format('refresh materialized view %s', name);
        execute query into fresh;
        if fresh is distinct from saved then
            raise 'the materialized view % is out of date, and a dump would refresh it', name;
        end if;
    end loop;
    raise division_by_zero;
exception when division_by_zero then null;
end $$";

/// A query that generates SQL to restore the planner's statistics. A dump has none, and loading it updates
/// the size estimates of indexed tables, which only a superuser can undo.
const PLANNER: &str = "
select string_agg(case
    when exists (select from pg_stats where schemaname = nspname and tablename = relname)
        then format('analyze %I.%I;', nspname, relname)
    when current_setting('is_superuser')::bool and pg_relation_size(c.oid) > 0
        then format('update pg_class set relpages = %s, reltuples = %s where oid = %L::regclass;',
            relpages, reltuples, format('%I.%I', nspname, relname))
end, '')
from pg_class c join pg_namespace n on n.oid = relnamespace
where c.oid >= 16384 and relkind in ('r', 'm') and relpersistence <> 't'";

pub(super) struct Dump {
    /// The name of the dumped scratch database, which is also the name of the service's role.
    pub database: String,
    pub sql: String,
}

impl Dump {
    /// Dumps the database, or says why a dump would be incomplete. `old_roles` has the pre-setup role OIDs.
    pub(super) async fn take(database: &mut Database, old_roles: &str) -> Result<Self, String> {
        if database.external.has_created_roles() {
            return Err("it creates a role, which is no part of the database".into());
        }
        let obstacle = value(database, &obstacles(old_roles)).await.map_err(|failure| failure.to_string())?;
        if !obstacle.is_empty() {
            return Err(obstacle);
        }
        database
            .query(CHECK_VIEWS)
            .await
            .map_err(|failure| failure.to_string())?
            .map_err(|error| error.message)?;
        let planner = value(database, PLANNER).await.map_err(|failure| failure.to_string())?;
        let program = find_program(database.external.version()).await?;
        let sql = run(&program, database.external.libpq_environment()).await? + &planner;
        Ok(Self { database: database.external.name().to_owned(), sql })
    }
}

/// Builds a query for state that a dump would lose, such as a new role or a prepared transaction.
fn obstacles(old_roles: &str) -> String {
    format!(
        "with this as (select oid from pg_database where datname = current_database())
         select format('it creates the role %I, which is no part of the database', rolname) from pg_roles
         where oid <> all('{old_roles}') and oid in (
             select refobjid from pg_shdepend, this where this.oid in (dbid, objid)
             union all select setrole from pg_db_role_setting, this where setdatabase = this.oid
         )
         union all select format('a dump would lack the function pg_catalog.%I', proname) from pg_proc p
         where oid >= 16384 and pronamespace = 'pg_catalog'::regnamespace
             and not exists (select from pg_depend where classid = p.tableoid and objid = p.oid and deptype = 'e')
         union all select 'it leaves a prepared transaction' from pg_prepared_xacts where database = current_database()
         limit 1"
    )
}

/// Finds `pg_dump` in `PG_BIN` if set, or else in package folders, `pg_config` and `PATH`. Prefers the
/// server's major version: an older one refuses to dump, and a newer one may write unsupported SQL.
async fn find_program(server_version: &str) -> Result<PathBuf, String> {
    let folders = match env::var_os("PG_BIN").filter(|given| !given.is_empty()) {
        Some(given) => vec![PathBuf::from(given)],
        None => {
            let packaged =
                VERSIONED.into_iter().filter_map(|pattern| glob::glob(pattern).ok()).flatten().flatten();
            let configured = output(Path::new("pg_config"), "--bindir").await.map(PathBuf::from);
            let path = env::var_os("PATH").unwrap_or_default();
            packaged
                .chain(configured)
                .chain(env::split_paths(&path).filter(|folder| folder.is_absolute()))
                .collect()
        }
    };
    let needed = major_version(server_version).unwrap_or_default();
    let mut newer = None;
    for program in folders.iter().map(|folder| folder.join("pg_dump")).filter(|program| program.is_file()) {
        match output(&program, "--version").await.as_deref().and_then(major_version) {
            Some(major) if major == needed => return Ok(program),
            Some(major) if major > needed => newer = newer.or(Some(program)),
            _ => {}
        }
    }
    newer.ok_or_else(|| {
        format!("that needs pg_dump {needed} or newer; install it, or set PG_BIN to its folder")
    })
}

fn major_version(text: &str) -> Option<u32> {
    text.split(|letter: char| !letter.is_ascii_digit()).find_map(|digits| digits.parse().ok())
}

async fn output(program: &Path, argument: &str) -> Option<String> {
    let output =
        Command::new(program).arg(argument).stdin(Stdio::null()).kill_on_drop(true).output().await.ok()?;
    output.status.success().then(|| String::from_utf8_lossy(&output.stdout).trim().to_owned())
}

async fn run(program: &Path, environment: Vec<(&str, String)>) -> Result<String, String> {
    let failed = |error: std::io::Error| format!("{} failed: {error}", program.display());
    let mut command = Command::new(program);
    // Remove libpq's variables, since PGSERVICE or PGHOSTADDR could point `pg_dump` at another server.
    for (name, _) in env::vars_os().filter(|(name, _)| name.as_encoded_bytes().starts_with(b"PG")) {
        command.env_remove(name);
    }
    command.args(ARGUMENTS).envs(environment).kill_on_drop(true);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    let mut child = command.spawn().map_err(failed)?;
    let (sql, errors) =
        tokio::join!(read(child.stdout.take(), DUMP_BYTES_MAX), read(child.stderr.take(), OUTPUT_BYTES_MAX));
    let sql = sql.map_err(failed)?;
    if sql.len() == DUMP_BYTES_MAX {
        return Err(format!("its dump is larger than the limit of {} MiB", DUMP_BYTES_MAX >> 20));
    }
    if !child.wait().await.map_err(failed)?.success() {
        let errors = String::from_utf8_lossy(&errors.map_err(failed)?).replace(char::is_control, " ");
        return Err(format!("pg_dump failed: {}", clip_to(errors.trim(), TEXT_CHARACTERS_MAX)));
    }
    String::from_utf8(sql).map_err(|_| "its dump is not UTF-8".into())
}

/// Reads at most `bytes_max` from a child's pipe and closes it, which ends a child that keeps writing.
async fn read(pipe: Option<impl AsyncRead + Unpin>, bytes_max: usize) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        pipe.take(bytes_max as u64).read_to_end(&mut bytes).await?;
    }
    Ok(bytes)
}
