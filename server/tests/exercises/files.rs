//! Tests a teacher's own exercises: encodings, errors with their lines, and the flag that loads them.

use server::exercises::Library;
use sql_check::Database;

use crate::client::Folder;
use crate::{grade, options};

/// The example in the manual.
fn example() -> &'static str {
    let manual = include_str!("../../../docs/teach/exercises.md");
    manual
        .split("```sql\n")
        .find(|block| block.starts_with("-- @title"))
        .unwrap()
        .split("```")
        .next()
        .unwrap()
}

/// The error for the example with one change, and the line of the new text.
async fn error_after(old: &str, new: &str) -> (String, usize) {
    let folder = Folder::new();
    let line = example()[..example().find(old).unwrap()].matches('\n').count() + 1;
    folder.file("likes.sql", &example().replacen(old, new, 1));
    let error = match Library::with_folder(&folder.0) {
        Ok(library) => library.verify(&options()).await.unwrap_err(),
        Err(error) => error,
    };
    (error, line)
}

#[tokio::test]
async fn manuals_example_loads_in_every_encoding() {
    let windows = format!("\u{feff}{}", example().replace('\n', "\r\n"));
    let folder = Folder::new();
    folder.file("plain.sql", example());
    folder.file("Windows.SQL", &windows);
    folder.file("notes.txt", "not an exercise");
    folder.file("._plain.sql", "\0\0");
    let wide: Vec<u8> = windows.encode_utf16().flat_map(u16::to_le_bytes).collect();
    std::fs::write(folder.0.join("wide.sql"), wide).unwrap();
    let library = Library::with_folder(&folder.0).unwrap();
    library.verify(&options()).await.unwrap();
    assert_eq!(library.all().len(), Library::default().all().len() + 3);
    for name in ["windows", "wide"] {
        let mut about = library.get(name).unwrap().about.clone();
        about.name = "plain".into();
        assert_eq!(about, library.get("plain").unwrap().about);
    }
    let fix = "update post set likes = likes + 1 where id = :post;";
    assert!(grade(&library, "wide", fix).await.unwrap().solved);
}

#[tokio::test]
async fn errors_name_the_file_and_the_line() {
    for (old, new, cause) in [
        ("-- @hint", "-- @hnit", "unknown directive @hnit"),
        ("-- @handler", "-- @handler twice", "write -- @handler [retry N]"),
        ("-- @task", "-- @title", "second @title"),
        ("x2: post = 1", "x2: post", "write -- @request"),
        ("x2: post = {a}", "x2: other = {a}", "the same variables"),
        ("-- @summary", "-- @database mysql\n-- @summary", "sqlite or postgres"),
        ("create table post", "create tabel post", "syntax error"),
        ("select likes from post", "select likes from psot", "no such table"),
        ("values ({a}, {n})", "values ({a}, {m})", "{"),
        ("update post set likes = likes + 1", "drop table post", "cannot start with"),
    ] {
        let (error, line) = error_after(old, new).await;
        assert!(
            error.contains(&format!("likes.sql, line {line}: ")) && error.contains(cause),
            "{new}: {error}"
        );
    }
}

#[tokio::test]
async fn answer_must_pass_and_starter_must_break() {
    let (error, _) = error_after("likes = likes + 1", "likes = likes + 2").await;
    assert!(error.contains("this answer fails"), "{error}");
    let (error, _) = error_after("likes = :likes + 1", "likes = likes + 1").await;
    assert!(error.contains("breaks this handler"), "{error}");
}

#[tokio::test]
#[ignore = "needs PostgreSQL: ./dev test"]
async fn file_moves_to_postgres_unless_it_is_written_for_sqlite() {
    const LOCKED: &str = "begin immediate;\nselect likes from post where id = :post \\gset
        update post set likes = :likes + 1 where id = :post;\ncommit;";
    let folder = Folder::new();
    folder.file("portable.sql", example());
    folder.file("asks.sql", &format!("-- @database sqlite\n{}", example()));
    folder.file("relies.sql", &format!("{}\n-- @answer Lock the database\n{LOCKED}", example()));
    folder.file("dialect.sql", &example().replace("not null);", "not null) strict;"));
    let mut library = Library::with_folder(&folder.0).unwrap();
    library.verify(&options()).await.unwrap();
    library.move_to_postgres(&options()).await.unwrap();
    let databases =
        ["portable", "asks", "relies", "dialect"].map(|name| library.get(name).unwrap().about.database);
    assert_eq!(databases, [Database::Postgres, Database::Sqlite, Database::Sqlite, Database::Sqlite]);
    for (name, is_solved) in [("asks", true), ("relies", true), ("dialect", false)] {
        assert_eq!(grade(&library, name, LOCKED).await.unwrap().solved, is_solved, "{name}");
    }
}

#[test]
fn file_replaces_the_built_in_exercise_of_its_name() {
    let folder = Folder::new();
    folder.file("oversell.sql", example());
    let library = Library::with_folder(&folder.0).unwrap();
    assert_eq!(library.all().len(), Library::default().all().len());
    assert!(library.get("oversell").unwrap().about.starter.contains("likes"));
}

#[tokio::test]
async fn malformed_file_stops_the_server_at_start() {
    let (folder, data) = (Folder::new(), Folder::new());
    folder.file("likes.sql", "-- @title Likes\n\nselect 1;");
    let mut command = tokio::process::Command::from(test_support::program(env!("CARGO_BIN_EXE_interleave")));
    command
        .args(["serve", "--listen", "127.0.0.1:0", "--data"])
        .arg(&data.0)
        .arg("--exercises")
        .arg(&folder.0);
    let output = tokio::time::timeout(crate::client::PATIENCE, command.kill_on_drop(true).output()).await;
    let output = output.unwrap().unwrap();
    assert_eq!(output.status.code(), Some(2));
    assert!(String::from_utf8_lossy(&output.stderr).contains("likes.sql, line 3"), "{output:?}");
}
