//! Sessions and services run as an ordinary role, and nothing outside the scratch database changes. Every server, role
//! and database here is the tests' own.

use std::ops::ControlFlow;

use fallible_iterator::FallibleIterator;
use postgres_protocol::message::backend::Message;
use postgres_protocol::message::frontend;
use sql_check::external::{Analyzer, Connector, ExternalDatabase, Role};
use sql_check::{Database, Failure, Options, Script, Verdict};
use sqlx_core::bytes::BytesMut;
use sqlx_core::net::{BufferedSocket, Socket};

use crate::plain::Plain;
use crate::{check, options, try_check, unique};

const CARTS: &str = "create table cart (tenant text primary key, items int not null);
    insert into cart values ('0', 0), ('1', 0);
    alter table cart enable row level security;
    alter table cart force row level security;
    create policy own on cart using (tenant = current_setting('app.tenant', true));";
const ADD_ITEM: &str = "begin;
    select set_config('app.tenant', :client_id::text, true);
    update cart set items = items + 1;
    commit;";
const WHO: &str = "select rolsuper or rolbypassrls from pg_roles where rolname = current_user";

/// A connection that a proxy would pass on.
struct Client(BufferedSocket<Box<dyn Socket>>, Connector);

impl Client {
    async fn open(connector: Connector) -> Self {
        Self(BufferedSocket::new(connector.open(&[]).await.unwrap().socket), connector)
    }

    async fn receive(&mut self) -> Message {
        let read = self.0.try_read(|buffer| {
            let wanted = buffer.len() + 1;
            Ok(Message::parse(buffer)?.map_or(ControlFlow::Continue(wanted), ControlFlow::Break))
        });
        read.await.unwrap()
    }

    /// The values of all rows, or the fields of the error. Nothing but the server's privileges stops the SQL.
    async fn send(&mut self, sql: &str) -> Result<Vec<String>, String> {
        let mut query = BytesMut::new();
        frontend::query(sql, &mut query).unwrap();
        self.0.write_buffer_mut().put_slice(&query);
        self.0.flush().await.unwrap();
        let text = |bytes: &[u8]| String::from_utf8_lossy(bytes).into_owned();
        let mut values = Vec::new();
        let mut error = None;
        loop {
            match self.receive().await {
                Message::DataRow(row) => {
                    values.extend(
                        row.ranges().iterator().filter_map(|range| Some(text(&row.buffer()[range.ok()??]))),
                    );
                }
                Message::ErrorResponse(body) => {
                    error = Some(
                        body.fields().map(|field| Ok(text(field.value_bytes()))).collect::<Vec<_>>().unwrap(),
                    );
                }
                Message::ReadyForQuery(_) => return error.map_or(Ok(values), |fields| Err(fields.join(" "))),
                _ => {}
            }
        }
    }

    async fn must(&mut self, sql: &str) -> Vec<String> {
        assert_eq!(self.1.admit(sql).await.unwrap(), None, "{sql}");
        self.send(sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"))
    }
}

async fn scratch(options: &Options) -> ExternalDatabase {
    ExternalDatabase::create(options.postgres.as_ref().unwrap()).await.unwrap()
}

async fn set_up(database: &mut ExternalDatabase, sql: &str) {
    let error = database.set_up(sql).await.unwrap();
    assert!(error.is_none(), "{sql}: {error:?}");
}

/// Calls `work` with a new login that may create databases.
async fn with_login(attributes: &str, work: impl AsyncFnOnce(Options)) {
    let mut admin = Plain::admin(Database::Postgres).await;
    let role = unique("login");
    admin.must(&format!("create role {role} login createdb {attributes} password 'p'")).await;
    let place = options().postgres.unwrap().split_once('@').unwrap().1.to_owned();
    work(Options { postgres: Some(format!("postgres://{role}:p@{place}")), ..options() }).await;
    admin.must(&format!("drop role {role}")).await;
}

fn carts_script(session: &str) -> String {
    format!(
        "-- @setup\n{CARTS}\n-- @session a x2\n{session}\n-- @invariant two items\nselect sum(items) = 2 from cart"
    )
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn row_security_binds_the_sessions_and_not_the_invariants() {
    for attributes in ["superuser", "createrole bypassrls", "createrole", ""] {
        with_login(attributes, async |options| {
            let report = check(&carts_script(ADD_ITEM), Database::Postgres, &options).await;
            assert_eq!(report.verdict, Verdict::Holds, "{attributes}");

            let mut database = scratch(&options).await;
            set_up(&mut database, CARTS).await;
            let mut service = Client::open(database.connector()).await;
            database.save("").await.unwrap();
            assert_eq!(database.row_security_doubt().await.unwrap(), None);
            assert_eq!(service.must("discard all").await, [""; 0]);
            assert_eq!(service.must(WHO).await, ["f"]);
            service
                .must("set app.tenant = '1'; update cart set items = 1; select pg_stat_force_next_flush()")
                .await;
            let one_of_two = "select count(*) = 2 and sum(items) = 1 from cart";
            assert_eq!(database.invariant("", one_of_two).await.unwrap().unwrap().0.returned, "true");
            assert!(database.restore().await.unwrap());
            assert_eq!(service.must("select items from cart").await, ["0"]);
            assert_eq!(database.remove_or_warn().await, None);
        })
        .await;
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_login_that_must_bypass_row_security_cannot_show_that_a_script_holds() {
    with_login("bypassrls", async |options| {
        let text = carts_script("update cart set items = items + 1 where tenant = '0';");
        assert_eq!(check(&text, Database::Postgres, &options).await.verdict, Verdict::Undecided);
    })
    .await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn sessions_can_set_the_roles_and_settings_that_they_name() {
    let role = unique("reader");
    for (setup, start) in [
        (format!("create role {role};"), format!("set role {role};\nreset role;")),
        (String::new(), "set session authorization default;\nreset role;".into()),
        // The setup runs again for each run, and its tables are handed over again.
        (String::new(), "create table extra (n int);".into()),
    ] {
        let text = format!(
            "-- @setup\n{CARTS}\n{setup}\n-- @session a\n{start}\nset app.tenant = '0';\nupdate cart set items = 1;
             -- @session b\nselect items from cart;\n-- @invariant one item\nselect sum(items) = 1 from cart"
        );
        assert_eq!(check(&text, Database::Postgres, &options()).await.verdict, Verdict::Holds, "{start}");
    }
    let text =
        "-- @setup\ncreate table t (n int);\n-- @session a x2\nset session_replication_role = replica;";
    assert_eq!(check(text, Database::Postgres, &options()).await.verdict, Verdict::Holds);
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_service_can_use_and_migrate_what_the_setup_created() {
    let mut admin = Plain::admin(Database::Postgres).await;
    let superuser = admin.must("select current_user").await.remove(0);
    let role = unique("Tenant");
    let added = unique("added");
    let mut database = scratch(&options()).await;
    let mut migration = Client::open(database.setup_connector()).await;
    migration
        .must(&format!(
            "create extension pgstattuple; create schema shop; create type shop.state as enum ('new');
             create type pair as (a int, b int); create domain amount as int;
             create table shop.item (id serial, n int generated always as identity) partition by range (id);
             create table shop.rest partition of shop.item default; create view items as table shop.item;
             create function one() returns int return 1; alter table shop.item owner to {superuser};
             do $$ begin create role \"{role}\"; exception when duplicate_object then null; end $$"
        ))
        .await;
    migration
        .must(&format!("alter role \"{role}\" set work_mem = '5MB'; grant select on items to \"{role}\""))
        .await;
    let at_each_start = "create extension if not exists pageinspect; create table if not exists job (id serial);
        alter table shop.item add if not exists note text; alter type shop.state add value if not exists 'paid';
        create or replace function one() returns int return 1; create or replace view items as table shop.item;
        insert into shop.item default values; insert into job default values";
    let mut service = Client::open(database.connector()).await;
    service.must(at_each_start).await;
    service.must(&format!("alter table job owner to {superuser}; insert into job default values")).await;
    service.must(&format!("create role {added}; grant select on job to {added}")).await;
    service.must(&format!("set role {added}; table job; reset role")).await;
    assert!(service.send("create extension no_such_extension").await.is_err());
    assert_eq!(service.must(WHO).await, ["f"]);
    database.save("").await.unwrap();
    let mut service = Client::open(database.connector()).await;
    service.must(at_each_start).await;
    assert_eq!(service.must(&format!("set role \"{role}\"; select count(*) from items")).await, ["2"]);
    assert_eq!(service.must("select count(*) from pg_event_trigger").await, ["0"]);
    assert!(
        service.send(&format!("reset role; alter role {added} login")).await.unwrap_err().contains("42501")
    );
    let name = database.name().to_owned();
    assert_eq!(database.remove_or_warn().await, None);
    assert!(
        admin
            .must(&format!("select 1 from pg_roles where rolname in ('{role}', '{added}', '{name}')"))
            .await
            .is_empty()
    );
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_neighbour_keeps_its_database_its_role_and_its_connection() {
    let mut admin = Plain::admin(Database::Postgres).await;
    let other = unique("neighbour");
    admin.must(&format!("create role {other} login password 'p'")).await;
    admin.must(&format!("create database {other} owner {other}")).await;
    let mut neighbour = Plain::open(Database::Postgres, Some(&other)).await;
    let pid = neighbour.must("select pg_backend_pid()").await.remove(0);
    let state = format!(
        "select a::text, d::text, shobj_description(d.oid, 'pg_database'),
            (select count(*) from pg_db_role_setting where setrole = a.oid or setdatabase = d.oid)::text,
            (select count(*) from pg_auth_members where a.oid in (member, roleid))::text,
            (select count(*) from pg_replication_slots where slot_name = rolname)::text
         from pg_authid a join pg_database d on datname = rolname where rolname = '{other}'"
    );
    let before = admin.must(&state).await;
    let folder = tempfile::tempdir().unwrap();
    let mut database = scratch(&options()).await;
    let mut service = Client::open(database.connector()).await;
    for sql in [
        format!("drop database {other}"),
        format!("alter database {other} rename to {other}_old"),
        format!("alter database {other} set work_mem = '5MB'"),
        format!("comment on database {other} is 'ours'"),
        format!("alter role {other} password 'changed'"),
        format!("alter role {other} set work_mem = '5MB'"),
        format!("drop role {other}"),
        format!("grant pg_monitor to {other}"),
        format!("reassign owned by {other} to current_user"),
        format!("select pg_create_physical_replication_slot('{other}')"),
        format!("select pg_terminate_backend({pid})"),
        format!("copy (select 1) to '{}/rows'", folder.path().display()),
        format!("do $$ begin execute format('alter role %I nologin', '{other}'); end $$"),
        format!("create function f() returns void language sql as 'alter role {other} nologin'; select f()"),
    ] {
        let error = database.set_up(&sql).await.unwrap().unwrap();
        assert!(error.message.contains("is refused"), "{sql}: {error:?}");
        assert!(database.setup_connector().admit(&sql).await.unwrap().is_some(), "{sql}");
        let error = service.send(&sql).await.unwrap_err();
        assert!(error.contains("42501"), "{sql}: {error}");
    }
    let replication = [("replication".to_owned(), "database".to_owned())];
    assert!(database.setup_connector().open(&replication).await.is_err());
    set_up(
        &mut database,
        &format!("do $$ begin create role {other}; exception when others then null; end $$"),
    )
    .await;
    assert_eq!(database.remove_or_warn().await, None);
    let text = format!("-- @setup\nalter role {other} nologin;\n-- @session a\nselect 1;");
    let failure = try_check(&text, Database::Postgres, &options()).await.unwrap_err();
    assert!(matches!(&failure, Failure::Script(error) if error.line == 2), "{failure}");
    assert_eq!(Analyzer::default().analyze("drop tablespace fast")[0].role, Role::Forbidden);

    assert_eq!(admin.must(&state).await, before);
    assert_eq!(neighbour.must("select pg_backend_pid()").await, [pid]);
    admin.must(&format!("drop database {other} with (force)")).await;
    admin.must(&format!("drop role {other}")).await;
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn a_database_that_cannot_be_dropped_costs_a_note_and_not_the_verdict() {
    let marker = unique("kept");
    let text = "-- @setup\ncreate table t (n int);\n-- @session a x2\ninsert into t values (1);";
    with_login("", async |options| {
        let (started, has_started) = std::sync::mpsc::channel();
        let (go_on, may_go_on) = std::sync::mpsc::channel::<()>();
        let progress = move |_| {
            started.send(()).ok();
            may_go_on.recv().ok();
        };
        let script = Script::parse(text, Some(Database::Postgres)).unwrap();
        let url = format!("{}?application_name={marker}", options.postgres.as_ref().unwrap());
        let options = Options { postgres: Some(url), ..options };
        let checking = tokio::spawn(async move { sql_check::check(&script, &options, progress).await });
        tokio::task::spawn_blocking(move || has_started.recv().unwrap()).await.unwrap();
        let mut admin = Plain::admin(Database::Postgres).await;
        let find = format!("select datname from pg_stat_activity where application_name = '{marker}'");
        let name = admin.must(&find).await.remove(0);
        // A connected superuser has the same effect, after a wait of five seconds.
        admin.must(&format!("alter database {name} owner to current_user")).await;
        drop(go_on);
        let report = checking.await.unwrap().unwrap().report;
        assert_eq!(report.verdict, Verdict::Holds);
        assert!(report.notes.iter().any(|note| note.contains(&name)), "{:?}", report.notes);
        admin.must(&format!("drop database if exists {name} with (force)")).await;
    })
    .await;
}
