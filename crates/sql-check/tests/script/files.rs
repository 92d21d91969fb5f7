//! Dumps, migration files and `\i`.

use sql_check::{Database, Failure, Format, Script, ScriptError, Verdict};

use crate::{check, options};

const SESSIONS: &str = "-- @session a x2\nupdate t set n = n + 1;\n-- @invariant counted\nselect min(n) = 2 from t;\n-- @database sqlite\n";

fn parse(text: &str, files: &[(&str, &str)]) -> Result<Script, ScriptError> {
    let read = |name: &str| {
        files.iter().find(|file| file.0 == name).map(|file| file.1.into()).ok_or("no such file".into())
    };
    Script::parse_file(text, None, read)
}

#[tokio::test]
async fn included_files_run_and_parse_again_without_the_files() {
    let files = [
        ("db/all.sql", "\\ir one.sql\n\\i 'two rows.sql'"),
        ("db/one.sql", "\u{feff}-- migrate:up\r\ncreate table t (n int)\r\n-- migrate:down\r\ndrop table t;"),
        ("db/two rows.sql", "insert into t values (0), (0);"),
    ];
    let first = parse(&format!("-- @setup\n\\i db/all.sql\n{SESSIONS}"), &files).unwrap();
    for script in [Script::parse_stored(first.text(), Format::Sql, None).unwrap(), first] {
        let checked = sql_check::check(&script, &options(), |_| ()).await.unwrap();
        assert_eq!(checked.report.verdict, Verdict::Holds);
        assert_eq!(checked.journal.unwrap().steps[0].line, 4);
    }
}

#[tokio::test]
async fn an_error_in_an_included_file_names_the_file_and_its_line() {
    let script = parse(
        &format!("-- @setup\n\n\\i a.sql\n{SESSIONS}"),
        &[("a.sql", "create table t (n int);\ncreat x;")],
    );
    let Err(Failure::Script(error)) = sql_check::check(&script.unwrap(), &options(), |_| ()).await else {
        panic!()
    };
    assert!(error.line == 3 && error.message.starts_with("in a.sql, line 2: "), "{error}");
}

#[test]
fn bad_includes_are_refused() {
    let text = format!("-- @setup\n\\i a.sql\n{SESSIONS}");
    for (result, cause) in [
        (parse(&text, &[]), "a.sql cannot be included: no such file"),
        (parse(&text, &[("a.sql", "\\i a.sql")]), "include itself"),
        (parse(&text, &[("a.sql", &" ".repeat(8 << 20))]), "8 MiB"),
        (Script::parse(&text, None), "only on the command line"),
    ] {
        let error = result.unwrap_err();
        assert!(error.line == 2 && error.message.contains(cause), "{error}");
    }
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn copy_rows_arrive_unchanged() {
    let setup = "-- @setup\ncreate table t (id int generated always as identity, n int, note text);\n\
        COPY public.t (id, n, note) FROM stdin;\n1\t0\tit's; -- @session\n2\t0\t\\N\n3\t0\ta\\tb\\\\'\n\\.\n\
        COPY public.t (id) FROM stdin;\n\\.\n";
    let rows = "-- @invariant rows\nselect array_agg(note order by id) = array['it''s; -- @session', null, E'a\\tb\\\\'''] from t;";
    assert_eq!(check(&format!("{setup}{SESSIONS}{rows}"), Database::Postgres).await.verdict, Verdict::Holds);
}

#[tokio::test]
async fn down_parts_are_skipped_up_to_the_next_up() {
    for (up, down) in [
        ("-- +migrate Up", "-- +migrate Down"),
        ("-- migrate:up", "-- migrate:down"),
        ("-- +goose Up", "-- +goose Down"),
    ] {
        let setup = format!(
            "-- @setup\n{up}\ncreate table t (n int);\n{down}\ndrop table t;\n{up}\ninsert into t values (0);\n{down}\ndelete from t;\n"
        );
        assert_eq!(check(&(setup + SESSIONS), Database::Sqlite).await.verdict, Verdict::Holds, "{up}");
    }
}

#[tokio::test]
async fn no_break_spaces_are_spaces_except_in_strings() {
    let pasted = |text: &str| text.replace(' ', "\u{a0}");
    let schema =
        pasted("create table t (n int); -- it's pasted\n  insert into t values (unicode(' ') - 160);");
    let text = pasted(&format!("  -- @setup\n\\i a.sql\n{SESSIONS}"));
    let script = parse(&text, &[("a.sql", &schema)]).unwrap();
    assert_eq!(sql_check::check(&script, &options(), |_| ()).await.unwrap().report.verdict, Verdict::Holds);

    let error = parse(&pasted("-- @session a\n  select :nope;"), &[]).unwrap_err();
    assert_eq!((error.line, error.column), (2, 10));
    let spec = parse(&pasted("session a\n  step s { select 1 }"), &[]).unwrap();
    assert_eq!(spec.sessions(), ["a"]);
}

#[test]
fn no_break_spaces_stay_in_postgresql_data() {
    for sql in ["select $$a~b$$, E'\\'~', \"a~b\"", "COPY public.t (name) FROM stdin;\na~b\n\\.\n"] {
        let sql = sql.replace('~', "\u{a0}");
        assert_eq!(sql_check::external::plain_spaces(&sql), sql);
    }
}

#[test]
fn mistakes_of_pasting_are_named_at_their_place() {
    for database in [Database::Sqlite, Database::Postgres, Database::Mysql] {
        for (text, place, name) in [
            ("-- @session a\nselect 'é’', ‘paid’;", (2, 14), "curly quote"),
            ("-- @session a\nselect “n” from t;", (2, 8), "curly quote"),
            ("-- @session a\nselect n–1 from t;", (2, 9), "long dash"),
            ("— @session a\n— it's pasted", (1, 1), "long dash"),
            ("```sql\n-- @session a\nselect 1;\n```", (1, 1), "Markdown fence"),
            ("-- @session a\nselect 1;\n```", (3, 1), "Markdown fence"),
            ("-- @session a\n\u{1b}[34mselect\u{1b}[0m 1;", (2, 1), "colour code"),
            ("session a\nstep s { select ‘a’ }", (2, 17), "curly quote"),
        ] {
            let error = Script::parse(text, Some(database)).unwrap_err();
            let is_named = (error.line, error.column) == place && error.message.contains(name);
            assert!(is_named, "{database:?}, {text}: {error:?}");
        }
    }
}

#[test]
fn curly_quotes_and_dashes_stay_where_they_are_text() {
    let data = "copy t (name) from stdin;\n“a” — b\n\\.\n";
    let text = "-- @database postgres\n-- @setup\n\\i 1–2.sql\n-- @session a\n\
                select '‘a’ ```', $$—$$ as \"“b”\"; /* – */ -- it’s\n-- @invariant Ann’s — all\nselect true;";
    assert_eq!(parse(text, &[("1–2.sql", data)]).unwrap().sessions(), ["a"]);
    let stored = Script::parse_stored("-- @session a\nselect 1 as “n”;", Format::Sql, None);
    assert_eq!(stored.unwrap().sessions(), ["a"]);
}
