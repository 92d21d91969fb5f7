//! Lists the questions that a comparison can answer. Each is data: what it varies and pins, its load, and its measures.

use super::{CLIENTS, Comparison, Key, Measurement, Statement, conclusion};
use crate::shop::{Action, CARRIER_DOWN_S, Protection, SPIKE_CUSTOMERS, Sample, Setting};

/// One question.
pub struct Question {
    /// The name in JSON and in addresses.
    pub name: &'static str,
    /// The name on a link.
    pub label: &'static str,
    /// The question itself.
    pub title: &'static str,
    /// The protection whose card links to it.
    pub subject: Protection,
    /// The key that it varies.
    pub vary: Key,
    /// That key's values, as an address writes them.
    pub values: &'static [&'static str],
    /// The values without which the rows would not differ. All other keys have their defaults.
    pub pinned: &'static [(Key, &'static str)],
    /// The load on each row's shop.
    pub load: Load,
    /// What a value buys.
    pub measure: Measure,
    /// What it costs.
    pub cost: Measure,
    /// The rule of thumb, with the limits of this measurement.
    pub advice: &'static str,
    /// Says what one row's counters show beyond its measure.
    pub explain: fn(&Comparison, &Measurement) -> Option<Statement>,
}

/// The orders and faults of one row.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Load {
    /// Each client sends its next order when the last one is answered: for a product of its own, and then for one that
    /// all share.
    Clients {
        /// How long they order.
        ms: u64,
    },
    /// All clients order one product at once.
    Bursts {
        /// How often they do so.
        count: u64,
    },
    /// The shop's background customers.
    Traffic {
        /// How long they come. A slow poll or a late copy adds to this.
        ms: u64,
        /// The time at the start that the measure leaves out.
        warm_up_ms: u64,
        /// The trigger that is pressed meanwhile.
        press: Option<Press>,
    },
}

/// A trigger in a load.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Press {
    /// The trigger.
    pub action: Action,
    /// The time of its first press.
    pub at_ms: u64,
    /// The time between two presses, if there are several.
    pub every_ms: Option<u64>,
}

impl Load {
    /// The trigger that the load presses.
    pub const fn press(&self) -> Option<&Press> {
        if let Self::Traffic { press, .. } = self { press.as_ref() } else { None }
    }

    /// Describes the load in a sentence.
    pub fn describe(&self) -> String {
        let at_s = self.press().map_or(0, |press| press.at_ms / 1_000);
        match (self, self.press().map(|press| &press.action)) {
            (Self::Clients { .. }, _) => {
                format!("{CLIENTS} clients order without a break: {CLIENTS} products, and then one.")
            }
            (Self::Bursts { count }, _) => {
                format!("{CLIENTS} clients order one product at once, {count} times.")
            }
            (_, Some(Action::Spike {})) => {
                format!("At {at_s} s, {SPIKE_CUSTOMERS} more customers arrive at once.")
            }
            (_, Some(Action::CarrierDown {})) => {
                format!("At {at_s} s, the carrier goes down for {CARRIER_DOWN_S} s.")
            }
            (_, Some(action)) => {
                format!("The trigger {} strikes further orders all the time.", action.kind())
            }
            (_, None) => "Customers arrive at an even rate.".to_owned(),
        }
    }
}

/// One number of a row.
pub struct Measure {
    /// Its name within a sentence.
    pub name: &'static str,
    /// The text after a value.
    pub unit: &'static str,
    /// A smaller difference between two rows does not count, unless it is that of a count against none.
    pub least_difference: f64,
    /// The way in which it is read.
    pub source: Source,
}

/// The origin of a number.
#[derive(Clone, Copy)]
pub enum Source {
    /// The growth of a counter in a second.
    Rate(fn(&Sample) -> u64),
    /// A count at the end.
    Count(fn(&Sample) -> u64),
    /// The highest value of a gauge.
    Peak(fn(&Sample) -> u64),
    /// The orders that are placed in a second.
    Orders,
    /// The attempts that meet a conflict, for each burst.
    WastedAttempts,
    /// The time until a burst's last response.
    BurstMs,
    /// The median time from an event's commit to its handling.
    HandlingMs,
    /// The longest time that a customer has waited, for a response or until they left.
    LongestWaitMs,
    /// The consumers that have handled no event.
    IdleConsumers,
}

impl Measure {
    const fn new(name: &'static str, unit: &'static str, least_difference: f64, source: Source) -> Self {
        Self { name, unit, least_difference, source }
    }

    /// A value with its unit.
    pub fn format(&self, value: Option<f64>) -> String {
        match value {
            None => "none".to_owned(),
            Some(value) if value < 9.95 && value.fract() > 0.0 => format!("{value:.1}{}", self.unit),
            Some(value) => format!("{value:.0}{}", self.unit),
        }
    }
}

const STOCK: Key = Key::Protection(Protection::Stock);
const KEYS: Key = Key::Protection(Protection::Requests);
const RATE: Key = Key::Setting(Setting::OrdersPerS);
const CHECK: Key = Key::Setting(Setting::PaymentCheckMs);
const TIMEOUT: Key = Key::Setting(Setting::ClientTimeoutMs);

/// One row serves 12 orders a second: more than 7 customers need, and less than their 21 requests.
const TIMEOUTS: Question = Question {
    name: "timeout",
    label: "Timeout",
    title: "Is a short timeout safer?",
    subject: Protection::Requests,
    vary: TIMEOUT,
    values: &["500", "3000"],
    pinned: &[
        (STOCK, "row-lock"),
        (KEYS, "none"),
        (RATE, "7"),
        (Key::Setting(Setting::HotShare), "100"),
        (CHECK, "80"),
        (TIMEOUT, "500"),
    ],
    load: Load::Traffic {
        ms: 12_000,
        warm_up_ms: 9_000,
        press: Some(Press { action: Action::Spike {}, at_ms: 2_000, every_ms: None }),
    },
    measure: Measure::new(
        "customers answered in time",
        "/s",
        1.5,
        Source::Rate(|now| now.counters.answered_in_time),
    ),
    cost: Measure::new("the longest wait", " ms", 0.0, Source::LongestWaitMs),
    advice: "A timeout ends the customer's wait, but not the service's work. Set it above the wait that a usual spike causes.",
    explain: conclusion::recovery,
};

/// Every question. The first is the default.
pub static QUESTIONS: [Question; 8] = [
    Question {
        name: "locks",
        label: "Locks",
        title: "When is optimistic locking faster than a lock?",
        subject: Protection::Stock,
        vary: STOCK,
        values: &["optimistic", "row-lock", "distributed-lock", "single-writer", "atomic-update"],
        // With this check the orders mostly wait, so the processor's speed matters little.
        pinned: &[(CHECK, "80"), (RATE, "0")],
        load: Load::Clients { ms: 1_500 },
        measure: Measure::new("orders", "/s", 3.0, Source::Orders),
        cost: Measure::new("conflicts", "", 0.0, Source::Count(|now| now.counters.conflicts)),
        advice: "Optimistic locking suits rows that few writers share. For one busy row, shorten the time between the read and the write.",
        explain: |_, _| None,
    },
    Question {
        name: "backoff",
        label: "Back-off",
        title: "Does jitter save work?",
        subject: Protection::Stock,
        vary: Key::Setting(Setting::Backoff),
        values: &["immediate", "exponential-jitter"],
        pinned: &[
            (CHECK, "20"),
            (Key::Setting(Setting::Attempts), "16"),
            (Key::Setting(Setting::BackoffMs), "50"),
            (RATE, "0"),
        ],
        load: Load::Bursts { count: 4 },
        measure: Measure::new("wasted attempts in a burst", "", 5.0, Source::WastedAttempts),
        cost: Measure::new("the time to the last response", " ms", 0.0, Source::BurstMs),
        advice: "Jitter spreads the retries, so that fewer of them meet. It saves work, and can take longer than immediate retries.",
        explain: conclusion::given_up,
    },
    Question {
        name: "polling",
        label: "Polling",
        title: "How often should the relay poll?",
        subject: Protection::Publishing,
        vary: Key::Setting(Setting::RelayPollMs),
        values: &["null", "200", "800"],
        pinned: &[
            (RATE, "20"),
            (Key::Setting(Setting::RelayBatch), "100"),
            (Key::Setting(Setting::RelayLimitPerS), "0"),
        ],
        load: Load::Traffic { ms: 5_000, warm_up_ms: 1_000, press: None },
        measure: Measure::new("the median from commit to consumer", " ms", 15.0, Source::HandlingMs),
        cost: Measure::new("the relay's queries", "/s", 0.0, Source::Rate(|now| now.counters.relay_queries)),
        advice: "An event waits for half the interval on average, and one in twenty for nearly all of it. Then it waits for the events before it in its batch.",
        explain: conclusion::backlog,
    },
    Question {
        name: "consumers",
        label: "Consumers",
        title: "Do more consumers help?",
        subject: Protection::Routing,
        vary: Key::Setting(Setting::Consumers),
        values: &["1", "2", "4", "6"],
        pinned: &[(RATE, "60"), (Key::Setting(Setting::HandlerMs), "50")],
        load: Load::Traffic { ms: 4_000, warm_up_ms: 1_000, press: None },
        measure: Measure::new("events handled", "/s", 5.0, Source::Rate(|now| now.counters.handled)),
        cost: Measure::new("idle consumers", "", 0.0, Source::IdleConsumers),
        advice: "A partition has one consumer at a time. Beyond the number of partitions, only a faster handler helps.",
        explain: conclusion::idle_consumers,
    },
    Question {
        name: "retries",
        label: "Retries",
        title: "Do the retries outlast an outage?",
        subject: Protection::Routing,
        vary: Key::Setting(Setting::HandlerRetryMs),
        values: &["0", "500", "2000"],
        pinned: &[(RATE, "20"), (Key::Setting(Setting::HandlerAttempts), "3")],
        load: Load::Traffic {
            ms: 6_500,
            warm_up_ms: 0,
            press: Some(Press { action: Action::CarrierDown {}, at_ms: 1_000, every_ms: None }),
        },
        measure: Measure::new("dead letters", "", 2.0, Source::Count(|now| now.gauges.dead_letters)),
        cost: Measure::new(
            "the peak of the lag",
            " events",
            0.0,
            Source::Peak(|now| now.gauges.consumer_lag),
        ),
        advice: "The waits between all tries must add up to more than the outage. The partition waits as long. \
                 On Kafka, a consumer that sleeps must keep each wait below max.poll.interval.ms.",
        explain: |_, _| None,
    },
    Question {
        name: "retention",
        label: "Retention",
        title: "How long must the inbox remember?",
        subject: Protection::Dedup,
        vary: Key::Setting(Setting::InboxKeepsS),
        values: &["1", "30"],
        pinned: &[(RATE, "16"), (Key::Setting(Setting::DuplicateDelayS), "3")],
        load: Load::Traffic {
            ms: 5_000,
            warm_up_ms: 0,
            press: Some(Press { action: Action::Duplicate {}, at_ms: 0, every_ms: Some(250) }),
        },
        measure: Measure::new(
            "double shipments",
            "",
            2.0,
            Source::Count(|now| now.anomalies.double_shipments),
        ),
        cost: Measure::new("the inbox's rows", "", 0.0, Source::Peak(|now| now.gauges.inbox_rows)),
        advice: "Keep an id for longer than the latest copy can take. A crash, a redrive or a replay can bring one days later.",
        explain: |_, _| None,
    },
    TIMEOUTS,
    Question {
        name: "storm",
        label: "Retry storm",
        title: "Do idempotency keys end a retry storm?",
        vary: KEYS,
        values: &["none", "idempotency-key"],
        cost: Measure::new("repeated requests", "", 0.0, Source::Count(|now| now.counters.resends)),
        advice: "Keys can end a storm here only because a replay skips the slow work. In general, a longer timeout, fewer \
                 tries and refusing work early end one.",
        ..TIMEOUTS
    },
];
