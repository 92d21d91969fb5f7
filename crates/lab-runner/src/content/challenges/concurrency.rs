//! Challenges on locks, versions, leases and sagas.

use model::teaching::challenge::{Goal, Means};

use super::Plan;

pub(super) const ALL: [Plan; 9] = [
    Plan {
        name: "two-buyers",
        title: "Cause a lost update",
        setting: "Two buyers want the last unit of a product. Each reads the stock, subtracts one, and \
                  writes the result. Choose the order of their steps so that an update is lost.",
        hint: "Let both buyers read before either writes. The second write then overwrites the first.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "stock",
        strategy: "unprotected",
        invariant: "no-lost-update",
        settings: &[],
        premises: "two concurrent buyers of one product",
        extra_crashes: &[],
    },
    Plan {
        name: "two-buyers-safe",
        title: "Prevent the lost update",
        setting: "The same two buyers run in the interleaving that lost an update. Choose a strategy that \
                  preserves every update. Several work, at different costs.",
        hint: "Look for a strategy that blocks other writers between the read and the write, or one that \
               detects a conflict when it writes.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "stock",
        strategy: "unprotected",
        invariant: "no-lost-update",
        settings: &[],
        premises: "two concurrent buyers of one product",
        extra_crashes: &[],
    },
    Plan {
        name: "each-within-the-limit",
        title: "Cause write skew",
        setting: "A customer has two accounts with 100 in each, and the sum must not fall below zero. Two \
                  tellers each transfer 150, one from each account. Each reads both accounts and checks the \
                  version of the rows that it changes. Choose the order of their steps so that the sum goes \
                  negative.",
        hint: "No update is lost here. Let each teller's read of the other account become stale.",
        goal: Goal::Break,
        means: Means::Order,
        faults_max: 0,
        scenario: "transfer",
        strategy: "versions-of-moved",
        invariant: "joint-limit-kept",
        settings: &[],
        premises: "one transfer from each of a customer's two accounts, with funds for only one",
        extra_crashes: &[],
    },
    Plan {
        name: "each-within-the-limit-safe",
        title: "Prevent write skew",
        setting: "The same two tellers run in the interleaving that overdrew both accounts. Choose a \
                  strategy that keeps the sum at zero or above.",
        hint: "A decision that reads two rows must protect both, including the row that it does not change.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "transfer",
        strategy: "versions-of-moved",
        invariant: "joint-limit-kept",
        settings: &[],
        premises: "one transfer from each of a customer's two accounts, with funds for only one",
        extra_crashes: &[],
    },
    Plan {
        name: "the-holder-sleeps",
        title: "Outlast a lease",
        setting: "Two buyers share a distributed lock with a 200 ms lease. The lease expires so that a \
                  crashed holder cannot block the shop. Inject one process pause, longer than the lease, so \
                  that an update is lost.",
        hint: "A paused holder does not know that its lease has expired. Pause buyer-1 after its read and \
               before its write.",
        goal: Goal::Break,
        means: Means::Pause,
        faults_max: 1,
        scenario: "stock",
        strategy: "distributed-lock",
        invariant: "no-lost-update",
        settings: &[],
        premises: "a holder is paused or disconnected past its lease, and does not notice",
        extra_crashes: &[],
    },
    Plan {
        name: "the-late-fence",
        title: "Get past a fencing token",
        setting: "Each lease now has a fencing token, and the row rejects a token lower than the highest it \
                  has stored. The row stores a token only when its holder writes. Inject up to two process \
                  pauses so that an update is lost.",
        hint: "The old holder must resume after the new holder has read and before it writes. Pause \
               buyer-1 before its write, and then buyer-2 before its write.",
        goal: Goal::Break,
        means: Means::Pause,
        faults_max: 2,
        scenario: "stock",
        strategy: "distributed-lock-fenced-late",
        invariant: "no-lost-update",
        settings: &[],
        premises: "an old holder resumes after the next holder has read and before it writes",
        extra_crashes: &[],
    },
    Plan {
        name: "half-an-order",
        title: "Leave a saga half done",
        setting: "An order needs a reservation, a payment and a shipment from three services that share no \
                  transaction. The coordinator tracks its progress only in memory. Inject one crash so \
                  that an order is left half done.",
        hint: "The restarted coordinator does not know about the order. Crash it between two calls, for \
               example before it takes the payment.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "checkout",
        strategy: "compensation-in-memory",
        invariant: "no-order-half-way",
        settings: &[],
        premises: "the coordinator crashes between two calls",
        extra_crashes: &[],
    },
    Plan {
        name: "money-for-nothing",
        title: "Lose a refund",
        setting: "The carrier rejects this parcel, so the coordinator must compensate the earlier steps. \
                  Inject one crash so that the customer pays and receives nothing.",
        hint: "The customer stays charged until the refund runs. Crash the coordinator before the refund.",
        goal: Goal::Break,
        means: Means::Crash,
        faults_max: 1,
        scenario: "checkout",
        strategy: "compensation-in-memory",
        invariant: "nobody-charged-for-nothing",
        settings: &[],
        premises: "the carrier rejects the parcel and the coordinator crashes before the refund",
        extra_crashes: &[],
    },
    Plan {
        name: "finish-what-you-began",
        title: "Recover a saga after a crash",
        setting: "The coordinator crashes between two calls and restarts. Choose a strategy that leaves no \
                  order half done.",
        hint: "To survive a crash, each step must be persisted before its call is made.",
        goal: Goal::Keep,
        means: Means::Strategy,
        faults_max: 0,
        scenario: "checkout",
        strategy: "compensation-in-memory",
        invariant: "no-order-half-way",
        settings: &[],
        premises: "the coordinator crashes between two calls",
        extra_crashes: &[],
    },
];
