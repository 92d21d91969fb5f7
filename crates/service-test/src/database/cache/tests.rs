//! Tests the setup cache: its key, its files, and the state that it restores.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;
use std::time::{Duration, SystemTime};

use super::{Dump, Folder, Loaded, ROLES, SERVER, SetupCache, SetupKey, value};
use crate::database::Database;
use crate::database::testing::{
    administer, select, set_up, superuser_url, unique_name, with_database, with_login,
};
use crate::limits::CACHED_SETUP_MIN;

const SETUP: &str = r"create table t (id serial primary key, note text); insert into t (note) values (E'a\n\\.\n''');
    create table measured as select 1 as n; analyze measured; select lo_from_bytea(7, 'seven');
    grant select on t to pg_monitor; create materialized view v as select id from t;
    create function f() returns int language sql begin atomic select case when true then 1 end; end;
    do $$ begin execute format('alter database %I set timezone = ''Asia/Tokyo''', current_database()); end $$";
const STATE: &str = "select note, nextval('t_id_seq'), has_table_privilege('pg_monitor', 't', 'select'), f(), (table v),
    current_setting('timezone'), lo_get(7), (select count(*) from pg_stats where tablename = 'measured') from t";
const TABLES: &str = "select count(*) from pg_tables where schemaname = 'public'";

fn cache_in(project: &Path) -> SetupCache {
    SetupCache {
        folder: Some(Folder { path: project.join("cache"), bytes_max: 1 << 20 }),
        ..SetupCache::default()
    }
}

fn project() -> tempfile::TempDir {
    let project = tempfile::Builder::new().prefix("odd [name]").tempdir().unwrap();
    fs::create_dir_all(project.path().join("migrations/old")).unwrap();
    fs::write(project.path().join("migrations/1.sql"), "one").unwrap();
    fs::write(project.path().join("migrations/old/.0.sql"), "zero").unwrap();
    project
}

fn key(project: &Path, pattern: &str) -> Result<SetupKey, String> {
    SetupKey::new(project, &["migrate"], &[pattern.to_owned()])
}

/// Runs `sql` as a setup, backdates its start so that it is slow enough to cache, and stores it.
async fn store(cache: &SetupCache, key: &SetupKey, database: &mut Database, sql: &str) -> Option<String> {
    set_up(database, sql).await;
    database.before_setup.as_mut().unwrap().time -= CACHED_SETUP_MIN;
    cache.store(key, database, &super::Traces::default()).await
}

#[test]
fn the_key_changes_with_the_texts_the_files_and_the_server() {
    let project = project();
    let name = |pattern| key(project.path(), pattern).unwrap().entry_name("15");
    let first = key(project.path(), "migrations/**").unwrap();
    assert!(first.describe().contains(r#"2 files that match "migrations/**""#));
    assert_ne!(first.entry_name("16"), name("migrations/**"));
    fs::create_dir(project.path().join("migrations/__pycache__")).unwrap();
    fs::write(project.path().join("migrations/__pycache__/1.pyc"), "").unwrap();
    assert_eq!(first.entry_name("15"), name("migrations"));
    fs::write(project.path().join("migrations/old/.0.sql"), "ZERO").unwrap();
    assert_ne!(first.entry_name("15"), name("migrations/**"));
    assert!(first.check_unchanged().is_err());
    assert_ne!(
        SetupKey::new(project.path(), &["a", "b"], &[]),
        SetupKey::new(project.path(), &["ab", ""], &[])
    );
    assert!(
        key(project.path(), "migration/**")
            .unwrap_err()
            .contains(r#""migration/**" of `cache` matches no file"#)
    );
    assert!(key(project.path(), "a/***").unwrap_err().contains("is not valid"));
}

#[test]
fn files_are_private_checked_and_evicted() {
    let project = project();
    let folder = Folder { path: project.path().join("cache"), bytes_max: 2_500 };
    let file = |name: &str| folder.path.join(format!("{name}.dump"));
    let dump = Dump { database: "name".into(), sql: "x".repeat(1_000) };
    for (name, age) in [("used", 20), ("unused", 10)] {
        folder.write(name, &dump).unwrap();
        fs::File::open(file(name))
            .unwrap()
            .set_modified(SystemTime::now() - Duration::from_secs(age))
            .unwrap();
    }
    assert_eq!(folder.read("used").unwrap().unwrap().sql, dump.sql);
    folder.write("new", &dump).unwrap();
    assert_eq!(["used", "unused", "new"].map(|name| file(name).exists()), [true, false, true]);
    assert_eq!(fs::metadata(file("new")).unwrap().permissions().mode() & 0o777, 0o600);
    fs::copy(file("used"), file("new")).unwrap();
    assert!(folder.read("new").err().unwrap().contains("checksum"));
    fs::write(file("new"), "").unwrap();
    assert!(folder.read("new").err().unwrap().contains("format"));
    fs::set_permissions(file("used"), fs::Permissions::from_mode(0o666)).unwrap();
    assert!(folder.read("used").err().unwrap().contains("other users"));
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_later_command_gets_the_same_state() {
    let test = async |url: &str| {
        let project = project();
        let key = key(project.path(), "migrations/**").unwrap();
        let mut state = String::new();
        with_database(url, async |database| {
            let cache = cache_in(project.path());
            assert_eq!(cache.load(&key, database).await.unwrap(), Loaded::Miss);
            assert_eq!(store(&cache, &key, database, SETUP).await, None);
            state = select(database, STATE).await;
        })
        .await;
        with_database(url, async |database| {
            assert_eq!(cache_in(project.path()).load(&key, database).await.unwrap(), Loaded::Hit);
            assert_eq!(select(database, STATE).await, state);
            database.save().await.unwrap();
        })
        .await;
    };
    test(&superuser_url()).await;
    with_login(&unique_name(), test).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn without_patterns_only_the_same_command_shares_the_state() {
    let project = project();
    let cache = cache_in(project.path());
    let key = SetupKey::new(project.path(), &["migrate"], &[]).unwrap();
    with_database(&superuser_url(), async |database| {
        cache.load(&key, database).await.unwrap();
        assert_eq!(store(&cache, &key, database, SETUP).await, None);
    })
    .await;
    with_database(&superuser_url(), async |database| {
        assert_eq!(cache_in(project.path()).load(&key, database).await.unwrap(), Loaded::Miss);
        assert_eq!(cache.clone().load(&key, database).await.unwrap(), Loaded::Hit);
        assert_eq!(select(database, "select reltuples from pg_class where relname = 't'").await, "-1");
    })
    .await;
    assert!(!project.path().join("cache").exists());
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_dump_that_fails_leaves_an_empty_database() {
    let project = project();
    let cache = cache_in(project.path());
    let key = key(project.path(), "migrations/**").unwrap();
    with_database(&superuser_url(), async |database| {
        let name = key.entry_name(&value(database, SERVER).await.unwrap());
        let sql = "create table t (); BEGIN; COMMIT; grant select on t to absent;".into();
        cache.folder.as_ref().unwrap().write(&name, &Dump { database: unique_name(), sql }).unwrap();
        let loaded = cache.load(&key, database).await.unwrap();
        assert!(matches!(&loaded, Loaded::Damaged(cause) if cause.contains("absent")), "{loaded:?}");
        assert_eq!(select(database, TABLES).await, "0");
        assert_eq!(cache.load(&key, database).await.unwrap(), Loaded::Miss);
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn what_a_dump_would_lose_is_not_cached() {
    let project = project();
    let cache = cache_in(project.path());
    let key = key(project.path(), "migrations/**").unwrap();
    let role = unique_name();
    with_database(&superuser_url(), async |database| {
        let stale = "create table t (n int); create materialized view v as table t; insert into t values (1)";
        let with_role = format!("create role {role}; grant select on t to {role}");
        for (sql, cause) in [(stale, "view v is out of date"), (&with_role, "role")] {
            assert_eq!(cache.load(&key, database).await.unwrap(), Loaded::Miss);
            assert!(store(&cache, &key, database, sql).await.unwrap().contains(cause));
        }
        assert_eq!(select(database, "select count(*) from v").await, "0");
    })
    .await;
    administer(&format!("drop role if exists {role}")).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn the_real_output_of_pg_dump_is_a_setup() {
    with_database(&superuser_url(), async |dumped| {
        set_up(dumped, SETUP).await;
        let roles = value(dumped, ROLES).await.unwrap();
        let dump = Dump::take(dumped, &roles).await.unwrap();
        let state = select(dumped, STATE).await;
        with_database(&superuser_url(), async |database| {
            set_up(database, &dump.sql).await;
            assert_eq!(select(database, STATE).await, state);
        })
        .await;
    })
    .await;
}
