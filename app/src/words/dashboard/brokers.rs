//! Holds the dashboard's texts that depend on the broker: what it does itself, and its own numbers on the stage.

use model::shop::{KAFKA, Lane, RABBITMQ};

use super::{SIMULATED, number, texts};

texts! {
    REAL_TITLE = "What the broker really does";
    CUT = "The shop's connections to the broker are closed. Events wait in the outbox.";
    CUT_DIRECT = "The shop's connections to the broker are closed. Without an outbox, new events are lost.";
    ABOUT_DEAD_LETTERS = "These events failed in every delivery. They wait in the broker for a redrive.";
}

/// The partitions are dealt out in turn to this many consumers.
const CONSUMERS: u8 = 4;

const OWN_CRASHES: &str = "Crashes of the service and the relay. They are tasks in the server, which lose their work in progress and restart.";
const CAUSES: &str =
    "The causes of faults: a lost response, a consumer's stall or crash, and an event that cannot be read.";
const HELD: &str = "Held events. They are acknowledged, and wait in the server's memory.";

const ON_EVERY_BROKER: [&str; 3] = [
    "Replicas and writers. They run in the server and share its connections: a replica has its own mutexes, and a writer its own queue.",
    "A declined payment, and the pause of a lock's holder. Its lease or session really expires.",
    "The backlog behind which an event waits while a partition is added. The partition is real.",
];

/// Whether the shop runs on Kafka or RabbitMQ.
pub fn is_external(broker: &str) -> bool {
    [KAFKA, RABBITMQ].contains(&broker)
}

/// The list of what is simulated on this broker.
pub fn simulated(broker: &str) -> Vec<&'static str> {
    let [customers, .., relay_limit] = SIMULATED;
    let reordering = "Reordering. A partition keeps its order, so one event is committed and then delayed in the server's memory.";
    let takeover = "A rebalance. The shop itself hands the partition to the next consumer when the ack timeout has passed.";
    let mut lines = match broker {
        KAFKA => vec![customers, CAUSES, OWN_CRASHES, reordering, HELD, relay_limit],
        RABBITMQ => vec![customers, CAUSES, OWN_CRASHES, HELD, relay_limit],
        _ => [&SIMULATED[..], &[takeover]].concat(),
    };
    lines.extend(ON_EVERY_BROKER);
    lines
}

/// The list of what this broker does itself.
pub fn real(broker: &str) -> &'static [&'static str] {
    match broker {
        KAFKA => &[
            "A consumer group assigns the partitions, and the lag is the end offset less the committed one.",
            "A crashed consumer goes without leaving or committing. Kafka reassigns its partition when its session ends.",
            "A consumer that stalls past max.poll.interval.ms loses its partition, and its commit is refused.",
            "Add partition creates one in the topic, and the group rebalances. The shop maps keys to partitions.",
            "A duplicate is a seek back, and dead letters go to a topic of their own.",
            "In a cut, the producer and the consumers disconnect. Kafka keeps running.",
        ],
        RABBITMQ => &[
            "Four quorum queues with one consumer each, or one that all share, and publisher confirms.",
            "When a consumer crashes or stalls, the shop drops its connection, and RabbitMQ requeues its messages. In a stall, the shop subscribes the next consumer.",
            "Add partition declares one more queue. The shop maps keys to queues.",
            "A duplicate and a reordering are a nack with requeue.",
            "A message that is returned three times goes through the dead-letter exchange, also if crashes caused that.",
            "In a cut, the publisher and the consumers disconnect. RabbitMQ keeps running.",
        ],
        _ => &[],
    }
}

/// How to get a broker that the server was not given.
pub fn missing(broker: &str) -> String {
    let flags = format!("--engine {broker}=ADDRESS or --engine {broker}=temporary");
    if broker == KAFKA {
        // The builds of `./dev` and `cargo run` have no client for Kafka, and refuse these flags.
        format!("For Apache Kafka, run ./dev full, or start a release archive's program with {flags}.")
    } else {
        format!("For RabbitMQ, start the program with {flags}.")
    }
}

/// What the broker's own tools call the shop's things. The name follows.
pub fn name_label(broker: &str) -> &'static str {
    if broker == KAFKA { "Kafka topic and consumer group:" } else { "RabbitMQ exchange and queues:" }
}

/// A consumer's label; `index` counts from 0.
pub fn consumer(index: u8) -> String {
    format!("consumer {}", u32::from(index) + 1)
}

/// A lane's numbers in the broker's own terms.
pub fn figures(lane: &Lane) -> String {
    let shown = |count: u64| number(count as f64);
    match (lane.committed_offset.zip(lane.end_offset), lane.ready.zip(lane.unacknowledged)) {
        (Some((committed, end)), _) => format!("committed {} of {}", shown(committed), shown(end)),
        (_, Some((ready, unacked))) => format!("{} ready, {} unacked", shown(ready), shown(unacked)),
        _ => String::new(),
    }
}

/// Says who has a partition, unless that is its usual consumer.
pub fn handover(lane: &Lane) -> Option<String> {
    let seconds = lane.reassigned_in_ms.map(|ms| ms.div_ceil(1_000));
    Some(match (lane.partition?, lane.owner, seconds) {
        (_, None, None | Some(0)) => "no owner".to_owned(),
        (_, None, Some(seconds)) => format!("no owner: moves in {seconds} s"),
        (_, Some(_), Some(0)) => "stalled: rebalancing".to_owned(),
        (_, Some(_), Some(seconds)) => format!("stalled: moves in {seconds} s"),
        (partition, Some(owner), None) if owner != partition % CONSUMERS => {
            format!("moved to {}", consumer(owner))
        }
        _ => return None,
    })
}

/// The label of a lane.
pub fn lane(partition: u8, is_queue: bool) -> String {
    if is_queue { format!("queue {partition}") } else { super::stage::partition(partition.into()) }
}
