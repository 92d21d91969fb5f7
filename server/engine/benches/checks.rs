//! Measures how fast the checks read a journal, and whether their time grows linearly.
//!
//! checks [ENTRIES]   real runs with about so many entries and with a tenth of them; each journal is judged page by page, as
//!                    the program does: while the run writes it down, or from its file
//!
//! Two kinds: many buyers of one product (rows, operations, answers), and the status of many orders (messages).

use std::time::{Duration, Instant};

use engine::{Config, Lab};
use lab::checks::Judge;
use lab::event::Entry;
use lab::spec::Spec;
use serde_json::json;

/// What the goal names.
const ENTRIES: u64 = 1_000_000;
/// Each journal is judged so often, the long one and the short one in turn, and the median counts.
const ROUNDS: usize = 7;
/// So many entries are decoded at once, and judged then.
const PAGE: usize = 1_000;
/// A tenth of the entries.
const TENTH: u64 = 10;

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let mut arguments = std::env::args().skip(1).filter(|argument| argument != "--bench");
    let entries = arguments.next().map_or(Ok(ENTRIES), |text| text.parse())?;
    let data = std::env::temp_dir().join(format!("interleave-checks-{}", std::process::id()));
    let lab = Lab::open(Config { data: data.clone(), ..Config::default() }).await?;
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
    Ok(std::fs::remove_dir_all(data)?)
}

fn median(values: impl Iterator<Item = f64>) -> f64 {
    let mut values: Vec<f64> = values.collect();
    values.sort_by(f64::total_cmp);
    values[values.len() / 2]
}

fn millions(journal: &[Entry], seconds: f64) -> f64 {
    journal.len() as f64 / seconds / 1e6
}

/// Seconds that the checks take for a journal, without those for decoding it.
fn time(journal: &[Entry]) -> f64 {
    let (mut judge, mut took) = (Judge::default(), Duration::ZERO);
    for page in journal.chunks(PAGE) {
        // As if it had just been decoded.
        let page = page.to_vec();
        let began = Instant::now();
        page.iter().for_each(|entry| judge.see(entry));
        took += began.elapsed();
    }
    let began = Instant::now();
    let verdict = judge.verdict();
    let seconds = (took + began.elapsed()).as_secs_f64();
    // Of very many orders the final read tells a part, and the verdict says so.
    assert!(!verdict.is_broken(), "the run was meant to hold: {:?}", verdict.broken());
    seconds
}

/// A run with about so many entries. More than one that people look at may have.
fn spec(lab: &Lab, scenario: &str, entries: u64) -> Result<Spec, Failure> {
    let (asked, knob, of_each) = match scenario {
        // A purchase is asked for, made and answered.
        "stock" => {
            let workload = json!({ "buyers": 16, "products": 100, "quantity": 1_000_000, "think_ms": 0 });
            (json!({ "strategy": "atomic-update", "workload": workload }), "purchases", 16 * 3)
        }
        // Five events of an order are published, handed out, applied and acknowledged.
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
    spec.workload.insert(knob.into(), (entries / of_each).max(1));
    Ok(spec)
}
