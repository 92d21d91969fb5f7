//! Tests the journal's file: writing, paging, feeds, eviction, a full disk and a truncated file.

use model::journal::event::{Entry, Event};
use model::spec::Spec;
use model::spec::dice::NamedRng;
use tempfile::TempDir;

use super::*;
use crate::journal::recorder::Draft;

fn temp_folder() -> TempDir {
    TempDir::new().expect("a temporary folder")
}

fn header_of(spec: &Spec) -> Option<Event> {
    Some(Event::Header(Box::new(model::journal::event::Header {
        spec: spec.clone(),
        catalog: String::new(),
        program: String::new(),
        engines: Default::default(),
        actors: Vec::new(),
        invariants: Vec::new(),
        remarks: Vec::new(),
    })))
}

fn run(id: &str) -> RunSummary {
    let spec = serde_json::json!({
        "version": 1, "lab": "concurrency", "scenario": "stock", "strategy": "unprotected", "workload": {},
        "retry": model::spec::retry::Retry::default(), "engine": model::spec::Engines::default(),
        "schedule": { "kind": "live" }, "pace": "instant", "seed": 1,
    });
    let spec = serde_json::from_value(spec).expect("a spec");
    RunSummary {
        id: id.into(),
        state: RunState::Running,
        spec,
        created_ms: 0,
        entries: 0,
        verdict: None,
        pinned: false,
        position: None,
    }
}

/// An entry that compresses badly and fills dozens of pages.
fn large(seq: u64) -> Entry {
    let dice = NamedRng::new(seq);
    let text =
        (0..20_000).map(|word| dice.below(&["word", &word.to_string()], u64::MAX).to_string()).collect();
    let draft = Draft::of_run(0, Event::Note { text });
    Entry {
        seq,
        at_us: 0,
        wall_us: 0,
        actor: None,
        step: None,
        line: None,
        began_us: None,
        operation: None,
        attempt: None,
        causes: Vec::new(),
        event: draft.event,
        sql: Vec::new(),
        raw: draft.raw,
    }
}

/// Opens a journal whose writer finds the disk full after a few more pages, until it reopens the file.
async fn nearly_full(folder: &TempDir) -> Journal {
    nearly_full_and(folder, "").await
}

/// Like [`nearly_full`], and also runs this SQL on the writer's connection; its effect lasts as long.
async fn nearly_full_and(folder: &TempDir, extra_sql: &str) -> Journal {
    drop(Journal::open(folder.path(), Durability::Process).await.expect("it opens"));
    let path = folder.path().join(FILE);
    let file = File::open(&path, Durability::Process).expect("it opens");
    let pages = |row: &rusqlite::Row<'_>| row.get::<_, i64>(0);
    let pages = file.connection().query_row("pragma page_count", [], pages).expect("counts");
    file.connection().pragma_update(None, "max_page_count", pages + 8).expect("it is limited");
    file.connection().execute_batch(extra_sql).expect("the SQL runs");
    let options = SqliteConnectOptions::new().filename(&path);
    let readers = SqlitePoolOptions::new().connect_lazy_with(options.read_only(true));
    let (queue, requests) = mpsc::channel(QUEUE_MAX);
    let (tails, pending_ends) = (Tails::default(), PendingEnds::default());
    Writer::start(file, requests, tails.clone(), pending_ends.clone(), BYTES_MAX, header_of)
        .expect("it starts");
    Journal { queue, readers, tails, pending_ends }
}

#[tokio::test]
async fn full_disk_ends_only_the_affected_run() {
    let folder = temp_folder();
    let journal = nearly_full(&folder).await;
    journal.create(&run("a")).await.expect("there is room for a run");
    let mut feed = journal.feed("a", 0).await.expect("reads").expect("it exists");
    journal.append("a", &[large(1)]).await.expect("the entry is queued");
    // The writer handles the next request after the append.
    drop(journal.pin("a", false).await);
    assert!(journal.append("a", &[large(2)]).await.is_err(), "a hole in a journal is refused");
    journal.cut_off("a", "the journal could not be written").await.expect("there is room again");
    let published = feed.next().await.expect("reads").expect("entries follow").entries().expect("entries");
    let names: Vec<_> = published.iter().map(|entry| entry.event.name()).collect();
    assert_eq!(names, ["header", "interrupted", "verdict"], "unstored entries are not published");
    assert!(feed.next().await.expect("reads").is_none(), "and only then the feed ends");
    assert_eq!(journal.run("a").await.expect("reads").expect("it exists").state, RunState::Interrupted);
    journal.create(&run("b")).await.expect("there is room again");
    let mut feed = journal.feed("b", 0).await.expect("reads").expect("it exists");
    journal.append("b", &[large(1)]).await.expect("the entry is queued");
    let published = feed.next().await.expect("reads").expect("entries follow").entries().expect("an entry");
    assert_eq!(published, [large(1)]);
}

#[tokio::test]
async fn unwritable_end_is_written_later() {
    let folder = temp_folder();
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.create(&run("a")).await.expect("the run is created");
    let file = File::open(&folder.path().join(FILE), Durability::Process).expect("it opens");
    let full = "create trigger full before insert on chunks begin select raise(abort, 'full'); end";
    file.connection().execute_batch(full).expect("writes now fail");
    journal.cut_off("a", "cancelled").await.expect_err("the end cannot be written");
    assert_eq!(journal.run("a").await.expect("reads").expect("it exists").state, RunState::Interrupted);
    let mut feed = journal.feed("a", 0).await.expect("reads").expect("it exists");
    assert!(feed.next().await.is_err(), "the feed must not end normally");
    file.connection().execute_batch("drop trigger full").expect("there is room again");
    journal.create(&run("b")).await.expect("the run is created");
    // The writer handles the next request after the pending end.
    assert!(journal.pin("b", false).await.expect("it is written"));
    let entries = journal.entries("a", 0, 10).await.expect("reads");
    let names: Vec<_> = entries.iter().map(|entry| entry.event.name()).collect();
    assert_eq!(names, ["header", "interrupted", "verdict"]);
}

#[tokio::test]
async fn settle_fails_until_a_write_succeeds() {
    let folder = temp_folder();
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.settle().await.expect("no write has failed");
    let file = File::open(&folder.path().join(FILE), Durability::Process).expect("it opens");
    let full = "create trigger full before insert on runs begin select raise(abort, 'full'); end";
    file.connection().execute_batch(full).expect("writes now fail");
    journal.create(&run("a")).await.expect_err("the run is refused");
    journal.settle().await.expect_err("the file is still unwritable");
    file.connection().execute_batch("drop trigger full").expect("there is room again");
    journal.settle().await.expect("the file is writable");
    assert!(journal.runs(None, 10).await.expect("reads").is_empty(), "nothing is left of the attempt");
}

#[tokio::test]
async fn reserve_allows_deletion_on_a_full_disk() {
    let folder = temp_folder();
    // The deletion takes more space in the log than is free.
    let takes_room = "create temp trigger log before delete on main.runs begin \
                      insert into runs (id, created_ms, state, spec) values ('log', 0, '', hex(zeroblob(100000))); end";
    let journal = nearly_full_and(&folder, takes_room).await;
    let reserve = folder.path().join(reserve::FILE);
    journal.create(&run("a")).await.expect("there is room for a run");
    assert!(reserve.exists(), "space is reserved while some is free");
    journal.mark("a", RunState::Finished, None).await.expect("it is marked");
    journal.forget("a").await.expect("the run is deleted");
    assert!(journal.run("a").await.expect("reads").is_none());
    assert!(!reserve.exists(), "the deletion used the reserve");
}

#[tokio::test]
async fn journal_without_reserve_stops_growing() {
    let folder = temp_folder();
    let long = |id: &str| {
        let mut run = run(id);
        run.spec.scenario = "x".repeat(200_000);
        run
    };
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.create(&long("a")).await.expect("there is room");
    journal.mark("a", RunState::Finished, None).await.expect("it is marked");
    drop(journal);
    // A folder in the filler file's place makes the reservation fail.
    std::fs::remove_file(folder.path().join(reserve::FILE)).expect("the reserve exists");
    std::fs::create_dir(folder.path().join(reserve::FILE)).expect("a folder");
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    // A rewritten row has left room for one more, but not for two.
    let mut refused = None;
    for id in ["b", "c", "d"] {
        refused = refused.or(journal.create(&long(id)).await.is_err().then_some(id));
    }
    let refused = refused.expect("the file does not grow");
    journal.forget("a").await.expect("the run is deleted");
    journal.create(&long(refused)).await.expect("it takes the place of the other");
    std::fs::remove_dir(folder.path().join(reserve::FILE)).expect("there is room again");
    for id in ["e", "f", "g"] {
        journal.create(&long(id)).await.expect("the file grows again");
    }
}

#[tokio::test]
async fn full_disk_error_names_the_remedy() {
    let folder = temp_folder();
    let journal = nearly_full(&folder).await;
    let mut huge = run("a");
    // The spec is stored in the run's row, so creating the run fails.
    huge.spec.scenario = "x".repeat(200_000);
    let error = journal.create(&huge).await.expect_err("there is no room");
    assert!(
        matches!(crate::StartError::from(error), crate::StartError::NoRoom(words) if words.contains("make room"))
    );
}

#[tokio::test]
async fn oldest_unpinned_run_is_evicted() {
    let folder = temp_folder();
    // The limit is one byte, so every run that may be evicted is, whenever a run ends.
    let journal =
        Journal::open_with(folder.path(), Durability::Process, 1, header_of).await.expect("it opens");
    for id in ["a", "b", "c"] {
        journal.create(&run(id)).await.expect("the run is created");
        journal.append(id, &[large(1)]).await.expect("the entry is queued");
        if id == "a" {
            assert!(journal.pin(id, true).await.expect("it is written"));
        }
        journal.mark(id, RunState::Finished, None).await.expect("it is marked");
    }
    let kept = |runs: Vec<RunSummary>| runs.into_iter().map(|run| (run.id, run.pinned)).collect::<Vec<_>>();
    let runs = journal.runs(None, 10).await.expect("it is read");
    assert_eq!(kept(runs), [("c".to_owned(), false), ("a".to_owned(), true)]);
    assert_eq!(journal.entries("a", 0, 10).await.expect("it is read").len(), 1, "with its entries");
    assert!(journal.pin("a", false).await.expect("it is written"));
    journal.create(&run("d")).await.expect("the run is created");
    journal.mark("d", RunState::Finished, None).await.expect("it is marked");
    let runs = journal.runs(None, 10).await.expect("it is read");
    assert_eq!(kept(runs), [("d".to_owned(), false)], "an unpinned run is evicted like any other");
}

#[tokio::test]
async fn feed_of_a_deleted_run_reports_an_error() {
    let folder = temp_folder();
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.create(&run("a")).await.expect("the run is created");
    for seq in 1..=2 {
        journal.append("a", &[large(seq)]).await.expect("the entry is queued");
        // The writer handles the next request after the append, so each entry gets its own chunk.
        assert!(journal.pin("a", false).await.expect("it is written"));
    }
    journal.mark("a", RunState::Finished, None).await.expect("it is marked");
    let mut complete = journal.feed("a", 1).await.expect("reads").expect("it exists");
    let mut behind = journal.feed("a", 0).await.expect("reads").expect("it exists");
    assert_eq!(complete.next().await.expect("reads").expect("entries follow").last_seq(), 2);
    assert_eq!(behind.next().await.expect("reads").expect("entries follow").last_seq(), 1);
    journal.forget("a").await.expect("the run is deleted");
    assert!(complete.next().await.expect("all entries were read").is_none());
    assert_eq!(behind.next().await.expect_err("the second entry is missing"), FeedError::Forgotten);
}

#[tokio::test]
async fn long_spec_counts_towards_the_limit() {
    let folder = temp_folder();
    let journal =
        Journal::open_with(folder.path(), Durability::Process, 150_000, header_of).await.expect("it opens");
    for id in ["a", "b"] {
        let mut long = run(id);
        long.spec.scenario = "x".repeat(100_000);
        journal.create(&long).await.expect("the run is created");
        journal.mark(id, RunState::Finished, None).await.expect("it is marked");
    }
    assert!(journal.run("a").await.expect("reads").is_none(), "both together take too much");
    assert!(journal.run("b").await.expect("reads").is_some());
}

#[tokio::test]
async fn long_specs_shorten_a_page_of_runs() {
    let folder = temp_folder();
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    for id in ["a", "b", "c"] {
        let mut long = run(id);
        long.spec.scenario = "x".repeat(RUNS_BYTES_MAX / 2);
        journal.create(&long).await.expect("the run is created");
    }
    let ids = |runs: Vec<RunSummary>| runs.into_iter().map(|run| run.id).collect::<Vec<_>>();
    assert_eq!(ids(journal.runs(None, 10).await.expect("it is read")), ["c", "b"]);
    assert_eq!(ids(journal.runs(Some("b"), 10).await.expect("it is read")), ["a"]);
    assert!(journal.runs(Some("a"), 10).await.expect("it is read").is_empty());
}

#[tokio::test]
async fn truncated_file_is_refused() {
    let folder = temp_folder();
    let path = folder.path().join(FILE);
    // Closing the only connection checkpoints the file. A journal's own connections close at an unknown time.
    let options = SqliteConnectOptions::new()
        .filename(&path)
        .create_if_missing(true)
        .journal_mode(SqliteJournalMode::Wal);
    let mut connection = SqliteConnection::connect_with(&options).await.expect("it connects");
    super::migrations::migrator().run(&mut connection).await.expect("it has its tables");
    connection.close().await.expect("it closes");
    let whole = std::fs::read(&path).expect("reads");
    for left in [whole.len() / 2, whole.len() - 1, 100] {
        std::fs::write(&path, &whole[..left]).expect("writes");
        let Err(error) = Journal::open(folder.path(), Durability::Process).await else {
            panic!("it was opened with {left} bytes")
        };
        assert!(error.to_string().contains(&format!("{left} of {} bytes", whole.len())), "{error}");
    }
    let log = folder.path().join(format!("{FILE}-wal"));
    std::fs::write(&log, "frames").expect("writes");
    assert!(integrity::check(&path).is_ok(), "the rest may be in the log");
    std::fs::remove_file(&log).expect("it exists");
    std::fs::write(&path, &whole).expect("writes");
    assert!(Journal::open(folder.path(), Durability::Process).await.is_ok());
}

#[tokio::test]
async fn gap_in_a_journal_is_an_error() {
    let folder = temp_folder();
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.create(&run("a")).await.expect("the run is created");
    for seq in 1..=3 {
        journal.append("a", &[large(seq)]).await.expect("the entry is queued");
        // The writer handles the next request after the append, so each entry gets its own chunk.
        assert!(journal.pin("a", false).await.expect("it is written"));
    }
    let file = rusqlite::Connection::open(folder.path().join(FILE)).expect("it opens");
    assert_eq!(file.execute("delete from chunks where first_seq = 2", []).expect("it is deleted"), 1);
    assert_eq!(journal.entries("a", 0, 1).await.expect("what is there is read").len(), 1);
    let error = journal.entries("a", 0, 10).await.expect_err("the second entry is missing");
    assert!(error.to_string().contains("entries 2 to 2 are missing"), "{error}");
    assert!(journal.entries("a", 3, 10).await.expect("this was all").is_empty());
}

#[tokio::test]
async fn checkpointed_copy_is_whole_and_checked() {
    let (folder, copy) = (temp_folder(), temp_folder());
    let journal = Journal::open(folder.path(), Durability::Process).await.expect("it opens");
    journal.create(&run("a")).await.expect("the run is created");
    journal.append("a", &[large(1)]).await.expect("the entry is queued");
    journal.checkpoint().await.expect("it is written");
    let mut bytes = std::fs::read(folder.path().join(FILE)).expect("reads");
    std::fs::write(copy.path().join(FILE), &bytes).expect("writes");
    check_folder(copy.path()).expect("it is whole");
    let copied = Journal::open(copy.path(), Durability::Process).await.expect("it opens");
    assert_eq!(copied.entries("a", 0, 1).await.expect("reads"), [large(1)]);
    let (damaged, half) = (temp_folder(), bytes.len() / 2);
    bytes[half..].fill(0);
    std::fs::write(damaged.path().join(FILE), &bytes).expect("writes");
    let sentence = check_folder(damaged.path()).expect_err("half of it is gone").to_string();
    assert!(sentence.contains("is damaged. Put a whole copy"), "{sentence}");
}
