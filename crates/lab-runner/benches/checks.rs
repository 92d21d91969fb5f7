//! Measures how fast the checks read a journal, and whether their time grows linearly.
//!
//! `checks [ENTRIES]` makes real runs with about that many entries, and with a tenth of them. Each journal is judged
//! page by page, as the program does during a run or from a file.
//!
//! There are two workloads: many buyers (rows, operations, responses), and the status of many orders (messages).

use std::time::{Duration, Instant};

use lab_runner::{Config, LabRunner};
use model::checks::Judge;
use model::journal::event::Entry;
use model::spec::Spec;
use serde_json::json;

/// The default number of entries.
const ENTRIES: u64 = 1_000_000;
/// How often each journal is judged. The long and the short one alternate, and the median counts.
const ROUNDS: usize = 7;
/// The number of entries that are decoded and then judged at once.
const PAGE: usize = 1_000;
/// The ratio between the long and the short journal.
const TENTH: u64 = 10;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    let entries = arguments.next().map_or(Ok(ENTRIES), |text| text.parse())?;
    let data = tempfile::tempdir()?;
    let lab = LabRunner::open(Config { data: data.path().to_owned(), ..Config::default() }).await?;
    println!("scenario        entries  million a second   time against a tenth");
    for scenario in ["stock", "order-status"] {
        let few = lab.run_headless(spec(&lab, scenario, entries / TENTH)?, |_| ()).await?;
        let many = lab.run_headless(spec(&lab, scenario, entries)?, |_| ()).await?;
        let rounds: Vec<(f64, f64)> = (0..ROUNDS).map(|_| (time(&few), time(&many))).collect();
        let few_seconds = median(rounds.iter().map(|round| round.0));
        let many_seconds = median(rounds.iter().map(|round| round.1));
        let growth = median(rounds.iter().map(|round| round.1 / round.0));
        println!("{scenario:<14} {:>8}  {:>16.2}", few.len(), millions(&few, few_seconds));
        println!("{scenario:<14} {:>8}  {:>16.2}  {growth:>12.1}", many.len(), millions(&many, many_seconds));
    }
    lab.close().await;
    Ok(data.close()?)
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn millions(journal: &[Entry], seconds: f64) -> f64 {
    journal.len() as f64 / seconds / 1e6
}

/// Returns the seconds that the checks take for a journal, without decoding.
fn time(journal: &[Entry]) -> f64 {
    let (mut judge, mut took) = (Judge::default(), Duration::ZERO);
    for page in journal.chunks(PAGE) {
        // Copy the page, as if it had just been decoded.
        let page = page.to_vec();
        let began = Instant::now();
        page.iter().for_each(|entry| judge.see(entry));
        took += began.elapsed();
    }
    let began = Instant::now();
    let verdict = judge.verdict();
    let seconds = (took + began.elapsed()).as_secs_f64();
    // With very many orders the final read covers only some, and the verdict says so.
    assert!(!verdict.is_broken(), "the run was meant to hold: {:?}", verdict.broken());
    seconds
}

/// Returns the spec of a run with about this many entries, which is more than a user may ask for.
fn spec(lab: &LabRunner, scenario: &str, entries: u64) -> Result<Spec, Failure> {
    let (asked, setting, entries_each) = match scenario {
        // A purchase has three entries: its start, its write and its outcome.
        "stock" => {
            let workload = json!({ "buyers": 16, "products": 100, "quantity": 1_000_000, "think_ms": 0 });
            (json!({ "strategy": "atomic-update", "workload": workload }), "purchases", 16 * 3)
        }
        // Each of an order's five events is published, delivered, applied and acknowledged.
        _ => {
            let workload = json!({ "steps": 5, "consumers": 2, "partitions": 2 });
            let strategy = "partitioned-versioned";
            (json!({ "lab": "messages", "strategy": strategy, "workload": workload }), "orders", 5 * 4)
        }
    };
    let mut asked = asked;
    asked["schedule"] = json!({ "kind": "live" });
    asked["pace"] = json!("instant");
    let mut spec = Spec::read(&asked, &lab.catalog())?;
    spec.workload.insert(setting.into(), (entries / entries_each).max(1));
    Ok(spec)
}
