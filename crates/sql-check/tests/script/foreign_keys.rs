//! SQLite's foreign keys, which only the script may switch on.

use sql_check::{Database, Journal, Replay, Script, Verdict};

use super::{check, options};

const ON: &str = "pragma foreign_keys = on;";
const OFF: &str = "pragma foreign_keys = off;";
const DELETE: &str = "delete from author;";

/// An author with one post. The session's statements start on line 8.
fn script(action: &str, setup: &str, session: &str) -> String {
    format!(
        "-- @setup
create table author (id integer primary key);
create table post (author int references author {action});
create table log (n int);
insert into author values (1); insert into post values (1);
{setup}
-- @session a
{session}
-- @session b
insert into log values (1);
-- @invariant no orphans
select not exists (select 1 from post left join author on id = author where author > 0 and id is null);"
    )
}

#[tokio::test]
async fn a_foreign_key_that_acts_needs_the_pragma() {
    let caught = "delete from author;\n\\if :ERROR\n\\endif";
    for (action, session) in [
        ("", caught),
        ("on delete restrict", caught),
        ("deferrable initially deferred", caught),
        ("on delete cascade", DELETE),
        ("on delete set null", DELETE),
        ("on update cascade", "update author set id = 2;"),
    ] {
        let report = check(&script(action, "", session), Database::Sqlite).await;
        assert_eq!((report.verdict, report.doubts[0].line), (Verdict::Undecided, 8), "{action}");
        assert!(report.doubts[0].message.contains(ON), "{action}");
        for (pragma, verdict) in [(ON, Verdict::Holds), (OFF, Verdict::Broken)] {
            let report = check(&script(action, pragma, session), Database::Sqlite).await;
            assert_eq!(report.verdict, verdict, "{action}: {pragma}");
        }
    }
}

#[tokio::test]
async fn only_a_pragma_that_takes_effect_counts() {
    for (setup, session, verdict) in [
        ("", format!("{ON} {DELETE}"), Verdict::Holds),
        (OFF, format!("{ON} {DELETE}"), Verdict::Holds),
        ("", format!("begin; {ON} {DELETE} commit;"), Verdict::Undecided),
        ("pragma foreign_keys;", DELETE.into(), Verdict::Undecided),
        (DELETE, "insert into log values (2);".into(), Verdict::Undecided),
    ] {
        let report = check(&script("on delete cascade", setup, &session), Database::Sqlite).await;
        assert_eq!(report.verdict, verdict, "{setup} {session}");
    }
}

#[tokio::test]
async fn a_foreign_key_that_never_acts_needs_no_pragma() {
    let trigger = "create trigger noted after delete on post begin insert into log values (0); end;";
    let text = script("on delete cascade", trigger, "delete from post;");
    assert_eq!(check(&text, Database::Sqlite).await.verdict, Verdict::Holds);
}

#[tokio::test]
async fn a_journal_replays_with_the_foreign_keys_that_it_ran_with() {
    let journal_of = async |pragma: &str| {
        let script = Script::parse(&script("on delete cascade", pragma, DELETE), Some(Database::Sqlite));
        sql_check::check(&script.unwrap(), &options(), |_| ()).await.unwrap().journal.unwrap().to_lines()
    };
    // Earlier releases ran the sessions with foreign keys on, whatever the setup said.
    let earlier = journal_of(ON).await.replace(ON, OFF);
    for lines in [journal_of(OFF).await, earlier] {
        assert_eq!(Journal::from_lines(&lines).unwrap().replay(&options()).await.unwrap(), Replay::Exact);
    }
}
