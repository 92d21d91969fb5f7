//! Challenges on duplicated and lost effects.

use model::teaching::challenge::{Goal, Means};

use super::Plan;

pub(super) const ALL: [Plan; 5] = [
    Plan {
        name: "charged-twice",
        title: "Cause a double charge",
        setting: "A message requests a payment. One consumer writes the charge to its table and then \
                  acknowledges the message. Inject one crash so that the customer is charged twice.",
        hint: "Crash the consumer after the charge and before the ack.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "payments",
        strategy: "none",
        invariant: "no-double-charge",
        settings: &[("effect", 0)],
        premises: "a crash between the charge and the ack",
        extra_crashes: &[],
    },
    Plan {
        name: "never-charged",
        title: "Lose a charge to deduplication",
        setting: "The consumer now stores each message ID and skips IDs that it knows. It stores the ID \
                  first and charges afterwards. Inject one crash so that a payment is never charged.",
        hint: "If the ID is stored without the charge, the redelivery is skipped. Crash the consumer \
               before it writes the charge.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "payments",
        strategy: "dedup-then-effect",
        invariant: "no-missing-charge",
        settings: &[("effect", 0)],
        premises: "a crash between storing the ID and charging",
        extra_crashes: &[],
    },
    Plan {
        name: "both-look-first",
        title: "Race the duplicate check",
        setting: "The consumer now checks the ID, charges, and then stores the ID. The publisher sends the \
                  payment twice because a confirmation was lost, and there are two consumers. Choose the \
                  order of their steps so that both charge.",
        hint: "Give each consumer one copy of the message. Let both check the ID before either stores it.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "payments",
        strategy: "effect-then-dedup",
        invariant: "no-double-charge",
        settings: &[("effect", 0)],
        premises: "two consumers each have a copy of the message: both check the ID before either stores it",
        extra_crashes: &[],
    },
    Plan {
        name: "charged-once",
        title: "Prevent the double charge",
        setting: "The consumer crashes between the charge and the ack, and the message is redelivered. All \
                  its tables are in one database. Choose a strategy that neither repeats nor loses the \
                  charge.",
        hint: "Writes that must happen together belong in one transaction.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "payments",
        strategy: "none",
        invariant: "no-double-charge",
        settings: &[("effect", 0)],
        premises: "a crash between the charge and the ack",
        extra_crashes: &[],
    },
    Plan {
        name: "somebody-elses-machine",
        title: "Retry an external call safely",
        setting: "The charge is now an HTTP call to the built-in payment provider, outside your \
                  transaction. The consumer crashes during the call, after the provider has charged. Choose \
                  a strategy that prevents a second charge.",
        hint: "The consumer cannot know whether the call succeeded, so the call must be safe to repeat.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "payments",
        strategy: "none",
        invariant: "no-double-charge",
        settings: &[("effect", 1)],
        premises: "a crash during the call: the provider has already charged",
        extra_crashes: &[],
    },
];
