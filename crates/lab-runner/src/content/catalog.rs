//! Builds the catalog from the registries.

use model::checks;
use model::spec::catalog::{
    Catalog, Design, EngineCard, GuaranteeValue, LabCard, ScenarioCard, Setting, StrategyCard,
};
use model::spec::retry::Retry;
use model::spec::schedule::Schedule;
use model::spec::{self, Engines, Pace, RAFT, SEED_DEFAULT, Spec, ZOOKEEPER};
use model::teaching::lesson_file::Lessons;

use crate::content::scenarios::{self, Scenario};
use crate::content::{challenges, designs, lessons, proofs};
use crate::strategies::{self, RelayResource, Strategy};

/// Changes whenever the meaning of a strategy, scenario or invariant changes.
pub const VERSION: &str = "4";

/// The broken strategy and the fix that a scenario shows first.
struct Pair {
    scenario: &'static str,
    broken: &'static str,
    fix: &'static str,
    /// Crash points that repeat the failure under the fix, at steps that the broken strategy does not have.
    extra_crashes: &'static [&'static str],
    /// Parameters for a run with many actors. The first sets the number of actors; the rest add work and
    /// faults.
    load: &'static [(&'static str, u64)],
}

const PAIRS: [Pair; 8] = [
    Pair {
        scenario: "stock",
        broken: "unprotected",
        fix: "optimistic",
        extra_crashes: &[],
        load: &[("buyers", 16)],
    },
    Pair {
        scenario: "transfer",
        broken: "versions-of-moved",
        fix: "versions-of-all-read",
        extra_crashes: &[],
        load: &[("tellers", 16)],
    },
    Pair {
        scenario: "anomalies",
        broken: "read-committed",
        fix: "serializable",
        extra_crashes: &[],
        load: &[],
    },
    Pair {
        scenario: "checkout",
        broken: "compensation-in-memory",
        fix: "saga-log",
        extra_crashes: &[],
        load: &[("coordinators", 8)],
    },
    Pair {
        scenario: "order-status",
        broken: "arrival-order",
        fix: "version-ignore-stale",
        extra_crashes: &[],
        load: &[("consumers", 16), ("orders", 6), ("steps", 4), ("lost_messages", 20)],
    },
    Pair {
        scenario: "payments",
        broken: "none",
        fix: "inbox",
        extra_crashes: &[],
        load: &[("consumers", 8), ("payments", 24)],
    },
    Pair {
        scenario: "order-placed",
        broken: "publish-after-commit",
        fix: "outbox-polling",
        extra_crashes: &["service-1/return#1"],
        load: &[("services", 8)],
    },
    Pair {
        scenario: "shop",
        broken: "no-stage",
        fix: "every-stage",
        extra_crashes: &["service-1/return#1", "consumer-1/ack#1"],
        load: &[("customers", 8), ("services", 4), ("consumers", 4)],
    },
];

/// Which parts of the in-process Raft cluster are real.
const RAFT_NOTE: &str = "openraft runs real elections, quorums and log replication. Node state is in memory \
    and the network is simulated, so that a node can be partitioned off.";

/// Which parts of a run through NATS are real.
const NATS_NOTE: &str = "NATS stores, delivers and redelivers the messages. Interleave decides which consumer gets a \
    delivery and when, simulates the network, and implements rebalances and dead letters. In a seeded, recorded or \
    manual run, ack timeouts follow the virtual clock, and other redeliveries are counted and set aside.";

/// The reason why each engine is unavailable, or `None` if it is available.
#[derive(Debug, Clone, Default)]
pub struct Missing {
    /// PostgreSQL.
    pub postgres: Option<&'static str>,
    /// Logical decoding on PostgreSQL.
    pub log: Option<String>,
    /// NATS.
    pub nats: Option<&'static str>,
    /// ZooKeeper.
    pub zookeeper: Option<&'static str>,
}

/// Builds the catalog for a server that lacks these engines.
pub fn catalog(missing: Missing) -> Catalog {
    let cards = |scenario: &&'static Scenario| {
        let (small, large) = (smallest_spec(scenario), large(scenario));
        let of_scenario = strategies::all().filter(|strategy| strategy.scenario == scenario.name);
        let card = |strategy: &Strategy| {
            let unused = (scenario.about)().unused(strategy);
            let card = strategy.card(&small, &large, unused);
            match &missing.log {
                Some(why) if missing.postgres.is_none() && strategy.beside() == RelayResource::Slot => {
                    without_log(card, why)
                }
                _ => card,
            }
        };
        of_scenario.map(card).collect::<Vec<_>>()
    };
    let mut strategies: Vec<_> = scenarios::ALL.iter().flat_map(cards).collect();
    let scenarios: Vec<_> = scenarios::ALL.iter().map(|scenario| scenario_card(scenario)).collect();
    proofs::attach(&mut strategies, &scenarios);
    let catalog = Catalog {
        version: VERSION.into(),
        labs: labs(),
        challenges: challenges::of(&strategies),
        lessons: Vec::new(),
        strategies,
        scenarios,
        invariants: checks::cards(),
        engines: engines(&missing),
    };
    Catalog { lessons: lessons::cards(Lessons::built_in(), &catalog), ..catalog }
}

/// Marks a CDC strategy's guarantees as unavailable, on a server without logical decoding.
fn without_log(mut card: StrategyCard, why: &str) -> StrategyCard {
    let mut seen: Vec<String> = Vec::new();
    for guarantee in
        card.guarantees.iter_mut().filter(|guarantee| guarantee.value != GuaranteeValue::NotOnThisEngine)
    {
        guarantee.value = GuaranteeValue::NotOnThisEngine;
        why.clone_into(&mut guarantee.premises);
        (guarantee.witness, guarantee.trial) = (None, None);
    }
    // Guarantees that differed only in value or assumptions are now duplicates.
    card.guarantees.retain(|guarantee| {
        let cell = format!("{} {} {:?}", guarantee.engine, guarantee.invariant, guarantee.settings);
        let is_new = !seen.contains(&cell);
        seen.push(cell);
        is_new
    });
    card
}

fn scenario_card(scenario: &Scenario) -> ScenarioCard {
    let about = (scenario.about)();
    let pair = PAIRS.iter().find(|pair| pair.scenario == scenario.name);
    let broken = pair.and_then(|pair| strategies::find(pair.scenario, pair.broken));
    let small = smallest_spec(scenario);
    let mut example = broken.map_or_else(|| small.clone(), |strategy| strategy.example(&small));
    let extra_crashes = pair.map_or(&[][..], |pair| pair.extra_crashes);
    example.faults.extend(extra_crashes.iter().filter_map(|at| challenges::crash_at(at)));
    let load = pair.and_then(|pair| load(pair, &about.settings));
    ScenarioCard {
        name: scenario.name.into(),
        lab: about.lab.into(),
        title: about.title.into(),
        description: about.description.into(),
        example,
        messages: scenario.has_messages(),
        settings: about.settings,
        invariants: about.invariants.into_iter().map(str::to_owned).collect(),
        fix: pair.map(|pair| pair.fix.to_owned()).unwrap_or_default(),
        faults: about.faults.iter().map(|&(kind, _)| kind.to_owned()).collect(),
        strikes: about.faults.iter().map(|&(kind, at)| (kind.to_owned(), at.to_owned())).collect(),
        designs: designs::listed(scenario.name),
        load,
    }
}

fn load(pair: &Pair, settings: &[Setting]) -> Option<Design> {
    let (count_setting, number) = pair.load.first()?;
    let setting = settings.iter().find(|setting| setting.name == *count_setting)?;
    Some(Design {
        title: format!("{number} {}", setting.unit),
        strategy: pair.broken.into(),
        settings: pair.load.iter().map(|&(setting, value)| (setting.to_owned(), value)).collect(),
    })
}

/// Returns the smallest spec of a scenario, with default parameters and no strategy.
pub(crate) fn smallest_spec(scenario: &Scenario) -> Spec {
    let about = (scenario.about)();
    Spec {
        version: spec::VERSION,
        lab: about.lab.into(),
        scenario: scenario.name.into(),
        strategy: String::new(),
        workload: about.settings.into_iter().map(|setting| (setting.name, setting.default)).collect(),
        retry: Retry::default(),
        faults: Vec::new(),
        engine: Engines::default(),
        schedule: Schedule::Seeded,
        pace: Pace::Watch,
        seed: SEED_DEFAULT,
    }
}

/// Returns the larger spec in which guarantees are tested.
fn large(scenario: &Scenario) -> Spec {
    let mut spec = Spec { pace: Pace::Instant, ..smallest_spec(scenario) };
    spec.workload.extend(scenario.trial.iter().map(|&(setting, value)| (setting.to_owned(), value)));
    spec
}

fn labs() -> Vec<LabCard> {
    let lab = |name: &str, title: &str, idea: &str| LabCard {
        name: name.into(),
        title: title.into(),
        idea: idea.into(),
    };
    vec![
        lab(
            "concurrency",
            "Concurrent writes",
            "Several writers change the same row at once. Each is correct alone; together they lose updates \
             and oversell.",
        ),
        lab(
            "messages",
            "Messages out of order",
            "Events are published in one order and applied in another. With last-write-wins, a late event \
             overwrites newer state.",
        ),
        lab(
            "duplicates",
            "Duplicate messages",
            "At-least-once delivery means that some messages arrive twice. Without deduplication, the \
             customer is charged twice.",
        ),
        lab(
            "outbox",
            "Transactional outbox",
            "A database and a broker share no transaction. A crash between the two writes causes a lost or \
             a phantom event.",
        ),
        lab(
            "whole",
            "End to end",
            "An order passes from a request through an outbox and a broker to the warehouse. Each stage can \
             fail and needs its own protection.",
        ),
    ]
}

fn engines(missing: &Missing) -> Vec<EngineCard> {
    let card = |port: &str, name: &str, title: &str, missing: Option<&str>| EngineCard {
        port: port.into(),
        name: name.into(),
        title: title.into(),
        available: missing.is_none(),
        remedy: missing.unwrap_or_default().into(),
        note: String::new(),
    };
    vec![
        card("store", "sqlite", "SQLite (embedded)", None),
        card("store", "postgres", "PostgreSQL", missing.postgres),
        card("log", "logical-decoding", "Logical decoding (PostgreSQL WAL)", missing.log.as_deref()),
        card("broker", "embedded", "Embedded log (in memory)", None),
        EngineCard { note: NATS_NOTE.into(), ..card("broker", "nats", "NATS JetStream", missing.nats) },
        card("locks", "lease-table", "Lease table (in the run's database)", None),
        EngineCard { note: RAFT_NOTE.into(), ..card("locks", RAFT, "Raft (three in-process nodes)", None) },
        card("locks", ZOOKEEPER, "ZooKeeper (consensus)", missing.zookeeper),
    ]
}
