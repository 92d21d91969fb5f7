//! Defines a strategy's description and its guarantees.

use model::spec::catalog::GuaranteeValue;

/// A strategy's description and guarantees.
pub struct About {
    /// The name in a spec.
    pub name: &'static str,
    /// The title.
    pub title: &'static str,
    /// One sentence: how it works.
    pub idea: &'static str,
    /// What it costs.
    pub costs: &'static str,
    /// Its remaining failure modes.
    pub fails: &'static str,
    /// Whether it is a common mistake that only looks like a protection.
    pub mistake: bool,
    /// Whether the retry policy is used.
    pub retries: bool,
    /// Whether it waits for a lock for a limited time.
    pub times_out: bool,
    /// Whether the table itself forbids amounts below zero.
    pub never_below_zero: bool,
    /// Whether messages with the same key go to one consumer, one at a time.
    pub by_key: bool,
    /// Whether its relay uses the last sent row's ID as a cursor.
    pub by_number: bool,
    /// Whether its relay uses the last sent row's transaction ID as a cursor.
    pub by_transaction: bool,
    /// Whether its consumers fetch an order's state from the source, instead of reading it from the event.
    pub fetches: bool,
    /// Whether it orders messages by timestamp.
    pub by_clock: bool,
    /// Whether it buffers early events.
    pub buffers: bool,
    /// Whether it returns early events to the broker for redelivery.
    pub gives_back: bool,
    /// Whether it asks a lock service for leases.
    pub leases: bool,
    /// Whether its relays claim rows for a time.
    pub claims: bool,
    /// Whether its relay uses the spec's batch size and can mark a batch at once.
    pub batches: bool,
    /// Whether its SQLite connections share a cache, which allows dirty reads.
    pub shares_cache: bool,
    /// Whether it stores message IDs in a transaction, which may use snapshot isolation.
    pub has_inbox: bool,
    /// Whether its consumers commit offsets, which only the embedded broker models.
    pub commits_offsets: bool,
    /// Whether its publisher is an idempotent producer, which only the embedded broker models.
    pub numbers_messages: bool,
    /// Parameters that have no effect under it, besides those that the scenario lists.
    pub ignores: &'static [&'static str],
    /// The faults under which its guarantees are tested, in the format of [`GuaranteeDecl::witness`].
    pub trial: &'static [&'static str],
    /// Its guarantees on each engine.
    pub guarantees: &'static [GuaranteeDecl],
}

impl About {
    /// The defaults. A strategy's file sets only the fields that differ.
    pub(crate) const PLAIN: Self = Self {
        name: "",
        title: "",
        idea: "",
        costs: "",
        fails: "",
        mistake: false,
        retries: false,
        times_out: false,
        never_below_zero: false,
        by_key: false,
        by_number: false,
        by_transaction: false,
        fetches: false,
        by_clock: false,
        buffers: false,
        gives_back: false,
        leases: false,
        claims: false,
        batches: false,
        shares_cache: false,
        has_inbox: false,
        commits_offsets: false,
        numbers_messages: false,
        ignores: &[],
        trial: &[],
        guarantees: &[],
    };
}

/// One guarantee: an invariant, its engines, whether it holds, and the assumptions.
pub struct GuaranteeDecl {
    /// The invariant.
    pub invariant: &'static str,
    /// The engines.
    pub engines: &'static [&'static str],
    /// Whether the invariant holds.
    pub value: GuaranteeValue,
    /// The assumptions.
    pub premises: &'static str,
    /// The counterexample or example, as changes to the scenario's smallest spec. Required for `breaks`. It
    /// lists scheduler choices (`buyer-1/read#1`), parameters (`deltas=1`), the retry limit
    /// (`retry.attempts_max=1`) and faults (`crash consumer-1/ack#1`, `pause buyer-1/write#1`).
    pub witness: &'static [&'static str],
    /// Extra parameters, for a counterexample that is shared with another guarantee.
    pub besides: &'static [&'static str],
}

impl GuaranteeDecl {
    /// The invariant holds under these assumptions.
    pub const fn holds(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
    ) -> Self {
        Self { invariant, engines, value: GuaranteeValue::Holds, premises, witness: &[], besides: &[] }
    }

    /// The invariant breaks under these assumptions, as the counterexample shows.
    pub const fn breaks(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
        witness: &'static [&'static str],
    ) -> Self {
        Self { invariant, engines, value: GuaranteeValue::Breaks, premises, witness, besides: &[] }
    }

    /// The engine rejects a transaction that would break the invariant, under these assumptions.
    pub const fn refused(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
    ) -> Self {
        Self { invariant, engines, value: GuaranteeValue::Refused, premises, witness: &[], besides: &[] }
    }

    /// The strategy is unavailable on these engines, for this reason.
    pub(crate) const fn not_on(
        invariant: &'static str,
        engines: &'static [&'static str],
        reason: &'static str,
    ) -> Self {
        Self {
            invariant,
            engines,
            value: GuaranteeValue::NotOnThisEngine,
            premises: reason,
            witness: &[],
            besides: &[],
        }
    }

    /// Adds parameters to the counterexample.
    pub(crate) const fn besides(self, besides: &'static [&'static str]) -> Self {
        Self { besides, ..self }
    }

    /// The counterexample with its extra parameters.
    pub fn shown(&self) -> Vec<&'static str> {
        [self.besides, self.witness].concat()
    }

    /// Adds an example run.
    pub(crate) const fn shown_by(self, witness: &'static [&'static str]) -> Self {
        Self { witness, ..self }
    }
}
