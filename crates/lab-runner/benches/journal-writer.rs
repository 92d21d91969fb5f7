//! Compares the journal's single writer with eight connections that each write for themselves.
//!
//! Both use the same file layout and take turns round by round.
//!
//! Both sides store the same rows with the same settings, one entry per request, which the caller serialises and
//! compresses. Our entries go through [`Journal`], as a run's do, and count when the feed delivers them. They are
//! measured with writers that wait for each entry, and with writers that stay some entries ahead, like those of a run.
//! The baseline is eight threads with a connection each, `begin immediate` and SQLite's own busy handler; they always
//! wait.

use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use lab_runner::journal::{Durability, Journal};
use model::journal::event::{Basis, Counter, Entry, Event, RowRef, Sql};
use model::journal::wire::{RunState, RunSummary};
use model::spec::Spec;
use rusqlite::{Connection, TransactionBehavior, params};

/// The number of concurrent writers.
const WRITERS: usize = 8;
/// The number of entries that one of our writers submits before it waits for the first to be committed.
const AHEAD: [usize; 2] = [1, 16];
/// How long each side writes in a round.
const ROUND: Duration = Duration::from_secs(3);
/// The baseline's busy timeout: longer than any round, so that no writer gives up.
const BUSY: Duration = Duration::from_secs(60);
/// The baseline's compression level.
const ZSTD_LEVEL: i32 = 3;

type Failure = Box<dyn std::error::Error + Send + Sync>;

/// One writer's latency for each write, in microseconds.
type Waits = Vec<u64>;

fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    let rounds: u64 = arguments.next().map_or(Ok(3), |text| text.parse())?;
    let folder = arguments.next().map_or_else(std::env::temp_dir, PathBuf::from);
    println!("sync    round  ahead   ours/s  theirs/s  ratio  longest wait, ms  least/most served");
    for round in 1..=rounds {
        for (name, durability) in [("NORMAL", Durability::Process), ("FULL", Durability::Power)] {
            let theirs = in_folder(&folder, |folder| theirs(folder, name))?;
            for ahead in AHEAD {
                let ours = in_folder(&folder, |folder| ours(folder, durability, ahead))?;
                print_row(&format!("{name:<7} {round:>5} {ahead:>6}"), &ours, &theirs);
            }
        }
    }
    Ok(())
}

fn print_row(what: &str, ours: &[Waits], theirs: &[Waits]) {
    let rate = |waits: &[Waits]| waits.iter().map(Vec::len).sum::<usize>() as f64 / ROUND.as_secs_f64();
    let longest = |waits: &[Waits]| waits.iter().flatten().max().copied().unwrap_or_default() as f64 / 1e3;
    let served = |waits: &[Waits]| {
        let most = waits.iter().map(Vec::len).max().unwrap_or_default().max(1);
        waits.iter().map(Vec::len).min().unwrap_or_default() as f64 / most as f64
    };
    println!(
        "{what} {:>8.0} {:>9.0} {:>6.2} {:>7.1} {:>7.1}   {:>8.2} {:>8.2}",
        rate(ours),
        rate(theirs),
        rate(ours) / rate(theirs),
        longest(ours),
        longest(theirs),
        served(ours),
        served(theirs),
    );
}

/// Runs `work` in a new temporary folder inside `parent`.
fn in_folder<T>(parent: &Path, work: impl FnOnce(&Path) -> Result<T, Failure>) -> Result<T, Failure> {
    let folder = tempfile::tempdir_in(parent)?;
    work(folder.path())
}

fn ours(folder: &Path, durability: Durability, ahead: usize) -> Result<Vec<Waits>, Failure> {
    let runtime = tokio::runtime::Builder::new_multi_thread().enable_all().build()?;
    runtime.block_on(async {
        let journal = open(folder, durability).await?;
        let until = Instant::now() + ROUND;
        let writers = (0..WRITERS).map(|writer| {
            let journal = journal.clone();
            tokio::task::spawn(async move { write(&journal, &name(writer), until, ahead).await })
        });
        let mut all = Vec::new();
        for writer in writers.collect::<Vec<_>>() {
            all.push(writer.await??);
        }
        Ok(all)
    })
}

async fn write(journal: &Journal, run: &str, until: Instant, ahead: usize) -> Result<Waits, Failure> {
    let mut feed = journal.feed(run, 0).await?.ok_or("the run is not there")?;
    let (mut submitted, mut waits) = (Vec::new(), Vec::new());
    while Instant::now() < until {
        while submitted.len() < waits.len() + ahead {
            submitted.push(Instant::now());
            journal.append(run, &[entry(submitted.len() as u64)]).await?;
        }
        let committed_entries = feed.next().await?.ok_or("the journal could not keep an entry")?.last_seq();
        let committed_entries = submitted
            .get(waits.len()..usize::try_from(committed_entries)?)
            .ok_or("more was kept than handed in")?;
        waits.extend(committed_entries.iter().copied().map(micros));
    }
    Ok(waits)
}

fn theirs(folder: &Path, sync: &str) -> Result<Vec<Waits>, Failure> {
    // Our journal creates the tables and the runs, and is closed before the baseline begins.
    tokio::runtime::Runtime::new()?.block_on(open(folder, Durability::Process)).map(drop)?;
    let until = Instant::now() + ROUND;
    thread::scope(|scope| {
        let write =
            |writer| scope.spawn(move || write_alone(&folder.join("journal.db"), sync, writer, until));
        let writers: Vec<_> = (0..WRITERS).map(write).collect();
        writers.into_iter().map(|writer| writer.join().map_err(|_| "a writer broke")?).collect()
    })
}

fn write_alone(file: &Path, sync: &str, writer: usize, until: Instant) -> Result<Waits, Failure> {
    let mut connection = Connection::open(file)?;
    connection.busy_timeout(BUSY)?;
    connection.pragma_update(None, "synchronous", sync)?;
    let (run, mut packer, mut waits) = (name(writer), zstd::bulk::Compressor::new(ZSTD_LEVEL)?, Vec::new());
    while Instant::now() < until {
        let began = Instant::now();
        let seq = waits.len() as i64 + 1;
        let body = packer.compress(&serde_json::to_vec(&entry(seq.unsigned_abs()))?)?;
        let transaction = connection.transaction_with_behavior(TransactionBehavior::Immediate)?;
        transaction
            .prepare_cached("update runs set entries = ?1, bytes = bytes + ?2 where id = ?3")?
            .execute(params![seq, body.len() as i64, run])?;
        transaction
            .prepare_cached("insert into chunks (run, first_seq, last_seq, body) values (?1, ?2, ?2, ?3)")?
            .execute(params![run, seq, body])?;
        transaction.commit()?;
        waits.push(micros(began));
    }
    Ok(waits)
}

/// Opens a journal with a run for each writer.
async fn open(folder: &Path, durability: Durability) -> Result<Journal, Failure> {
    let journal = Journal::open(folder, durability).await?;
    let spec =
        Spec::read(&serde_json::json!({}), &lab_runner::content::catalog::catalog(Default::default()))?;
    for writer in 0..WRITERS {
        let run = RunSummary {
            id: name(writer),
            state: RunState::Running,
            spec: spec.clone(),
            created_ms: 0,
            entries: 0,
            verdict: None,
            pinned: false,
            position: None,
        };
        journal.create(&run).await?;
    }
    Ok(journal)
}

fn name(writer: usize) -> String {
    format!("run-{writer}")
}

fn micros(began: Instant) -> u64 {
    u64::try_from(began.elapsed().as_micros()).unwrap_or(u64::MAX)
}

/// Returns a typical entry of a write.
fn entry(seq: u64) -> Entry {
    let row = RowRef { table: "stock".into(), key: "sku-001".into() };
    let version = i64::try_from(seq).unwrap_or(i64::MAX);
    Entry {
        seq,
        at_us: seq * 137,
        wall_us: seq * 137,
        actor: Some("buyer-1".into()),
        step: Some(format!("write#{seq}").into()),
        line: None,
        began_us: Some(seq * 137 - 90),
        operation: Some(format!("buyer-1/{seq}").into()),
        attempt: None,
        causes: vec![seq.saturating_sub(1)],
        event: Event::Wrote {
            row,
            overwrote: format!("buyer-2/{seq}").into(),
            now: Counter { amount: 1_000_000 - version, version, last_op: format!("buyer-1/{seq}").into() },
            basis: Basis::EarlierRead,
            committed: true,
        },
        sql: vec![Sql {
            text: "update stock set quantity = $1, version = version + 1 where sku = $2".into(),
            values: Vec::new(),
        }],
        raw: Default::default(),
    }
}
