//! Measures messages per second from publish to acknowledgement in a live run.
//!
//! Every step is recorded with its SQL and checked. On NATS, a bare client loop is measured for comparison.
//! `through-brokers.sh` runs it.
//!
//! - `broker STORE BROKER MESSAGES PARTITIONS TOGETHER`: a run. STORE is sqlite or postgres, and BROKER is embedded or
//!   nats. Each partition has one consumer, which takes batches of TOGETHER messages.
//! - `broker bare MESSAGES`: publishes, consumes and acknowledges with async-nats alone.

use std::time::{Duration, Instant};

use async_nats::jetstream;
use async_nats::jetstream::consumer::{AckPolicy, pull};
use futures::StreamExt;
use lab_runner::{Config, LabRunner};
use model::journal::event::{Entry, Event};
use model::spec::Spec;

/// The number of events of each order.
const STEPS: u64 = 5;
/// How long the bare client may wait for one message.
const WAIT_MAX: Duration = Duration::from_secs(10);

#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

type Failure = Box<dyn std::error::Error + Send + Sync>;

#[tokio::main]
async fn main() -> Result<(), Failure> {
    let arguments: Vec<String> = std::env::args().skip(1).filter(|argument| argument != "--bench").collect();
    let words: Vec<&str> = arguments.iter().map(String::as_str).collect();
    match words[..] {
        ["bare", messages] => bare(messages.parse()?).await,
        [store, broker, messages, partitions, together] => {
            ours(store, broker, messages.parse()?, partitions.parse()?, together.parse()?).await
        }
        // A plain `cargo bench` runs only the benchmarks that need no server.
        [] => {
            println!("nothing to do: see crates/lab-runner/benches/through-brokers.sh");
            Ok(())
        }
        _ => Err("usage: broker STORE BROKER MESSAGES PARTITIONS TOGETHER | broker bare MESSAGES".into()),
    }
}

async fn ours(
    store: &str,
    broker: &str,
    messages: u64,
    partitions: u64,
    together: u64,
) -> Result<(), Failure> {
    let data = tempfile::tempdir()?;
    let config = Config {
        data: data.path().to_owned(),
        postgres: std::env::var("INTERLEAVE_TEST_POSTGRES").ok().filter(|_| store == "postgres"),
        nats: std::env::var("INTERLEAVE_TEST_NATS").ok().filter(|_| broker == "nats"),
        ..Config::default()
    };
    let lab = LabRunner::open(config).await?;
    let asked = serde_json::json!({
        "lab": "messages", "scenario": "order-status", "strategy": "partitioned-versioned", "pace": "instant",
        "engine": { "store": store, "broker": broker }, "schedule": { "kind": "live" },
        "workload": { "steps": STEPS, "consumers": partitions, "partitions": partitions, "together": together },
    });
    let mut spec = Spec::read(&asked, &lab.catalog())?;
    // This is more than a spec from a user may ask for.
    spec.workload.insert("orders".into(), messages / STEPS);
    let entries = lab.run_headless(spec, |_| ()).await?;
    let acked = entries.iter().filter(|entry| matches!(entry.event, Event::Acked { .. })).count();
    let times_us: Vec<u64> =
        entries.iter().filter(|entry| is_of_a_message(entry)).map(|entry| entry.at_us).collect();
    let (Some(first), Some(last)) = (times_us.iter().min(), times_us.iter().max()) else {
        return Err("no message was published".into());
    };
    println!("{:.0}", acked as f64 / (last - first).max(1) as f64 * 1e6);
    lab.close().await;
    Ok(data.close()?)
}

fn is_of_a_message(entry: &Entry) -> bool {
    matches!(entry.event, Event::Published { .. } | Event::Acked { .. })
}

/// Measures a bare client: one task publishes and awaits each confirmation, and another receives and acknowledges.
async fn bare(messages: u64) -> Result<(), Failure> {
    let url = std::env::var("INTERLEAVE_TEST_NATS")?;
    let context = jetstream::new(async_nats::connect(&url).await?);
    let name = format!("bare-{}", std::process::id());
    let config =
        jetstream::stream::Config { name: name.clone(), subjects: vec![name.clone()], ..Default::default() };
    let stream = context.create_stream(config).await?;
    let config = pull::Config {
        durable_name: Some(name.clone()),
        ack_policy: AckPolicy::Explicit,
        ..pull::Config::default()
    };
    let consumer = stream.create_consumer(config).await?;
    let (publisher, subject) = (context.clone(), name.clone());
    let began = Instant::now();
    let published = tokio::spawn(async move {
        for number in 0..messages {
            let payload = format!(
                "{{\"id\":\"order-{number}.placed\",\"version\":1,\"body\":{{\"status\":\"placed\"}}}}"
            );
            publisher.publish(subject.clone(), payload.into()).await?.await?;
        }
        Ok::<(), Failure>(())
    });
    let mut taken = consumer.messages().await?;
    for _ in 0..messages {
        let message = tokio::time::timeout(WAIT_MAX, taken.next()).await?.ok_or("the stream ended")??;
        message.ack().await?;
    }
    published.await??;
    println!("{:.0}", messages as f64 / began.elapsed().as_secs_f64());
    context.delete_stream(&name).await?;
    Ok(())
}
