//! Defines a strategy's description and its guarantees.

use lab::catalog::PromiseValue;

/// What a strategy says of itself, beside its source.
pub struct About {
    /// The name in a spec.
    pub name: &'static str,
    /// The title.
    pub title: &'static str,
    /// One sentence: how it works.
    pub idea: &'static str,
    /// What it costs.
    pub costs: &'static str,
    /// How it still fails.
    pub fails: &'static str,
    /// Whether it is a mistake that many make: it looks like a protection, and is offered as none.
    pub mistake: bool,
    /// Whether the retry policy is used.
    pub retries: bool,
    /// Whether it waits for a lock for a limited time.
    pub times_out: bool,
    /// Whether the table itself forbids amounts below zero.
    pub never_below_zero: bool,
    /// Whether messages of one key go to one consumer, one at a time.
    pub by_key: bool,
    /// Whether its relay goes by the number of the last row that it sent.
    pub by_number: bool,
    /// Whether it goes by the time at which messages were stamped.
    pub by_clock: bool,
    /// Whether it keeps what comes too early in a buffer of its own.
    pub buffers: bool,
    /// Whether it gives back what comes too early, so that the broker hands it out again.
    pub gives_back: bool,
    /// Whether it asks a lock service for leases.
    pub leases: bool,
    /// Whether its relays claim rows for a time.
    pub claims: bool,
    /// Whether its relay takes as many rows at once as the spec says, and may mark them together.
    pub batches: bool,
    /// Whether its connections to SQLite share one cache: then they may see what others have not committed.
    pub shares_cache: bool,
    /// Whether it remembers messages in a transaction, which may be asked to see one snapshot.
    pub has_inbox: bool,
    /// Knobs of its scenario that change nothing under it, beside those of which the scenario knows that.
    pub ignores: &'static [&'static str],
    /// Trouble that its promises of `holds` survive, as [`Cell::witness`] writes it.
    pub trial: &'static [&'static str],
    /// What it promises, on each engine.
    pub promises: &'static [Cell],
}

impl About {
    /// What is so of most strategies: a strategy's file says only what differs.
    pub const PLAIN: Self = Self {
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
        by_clock: false,
        buffers: false,
        gives_back: false,
        leases: false,
        claims: false,
        batches: false,
        shares_cache: false,
        has_inbox: false,
        ignores: &[],
        trial: &[],
        promises: &[],
    };
}

/// One promise: an invariant, the engines it is made on, its value and its premises.
pub struct Cell {
    /// The invariant.
    pub invariant: &'static str,
    /// The engines.
    pub engines: &'static [&'static str],
    /// The value.
    pub value: PromiseValue,
    /// Under which premises.
    pub premises: &'static str,
    /// What shows it (for `breaks` there must be something), in the smallest run of the scenario. Choices (`buyer-1/read#1`), knobs that are
    /// set otherwise (`deltas=1`), how often something is tried (`retry.attempts_max=1`), and hardships
    /// (`crash consumer-1/ack#1`, `pause buyer-1/write#1`).
    pub witness: &'static [&'static str],
    /// Knobs that are set for it besides, where another cell has the same witness without them.
    pub besides: &'static [&'static str],
}

impl Cell {
    /// The invariant holds under these premises.
    pub const fn holds(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
    ) -> Self {
        Self { invariant, engines, value: PromiseValue::Holds, premises, witness: &[], besides: &[] }
    }

    /// The invariant breaks under these premises, and this shows it.
    pub const fn breaks(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
        witness: &'static [&'static str],
    ) -> Self {
        Self { invariant, engines, value: PromiseValue::Breaks, premises, witness, besides: &[] }
    }

    /// Whoever would break the invariant is refused, under these premises.
    pub const fn refused(
        invariant: &'static str,
        engines: &'static [&'static str],
        premises: &'static str,
    ) -> Self {
        Self { invariant, engines, value: PromiseValue::Refused, premises, witness: &[], besides: &[] }
    }

    /// The strategy is not on these engines, for this reason.
    pub const fn not_on(
        invariant: &'static str,
        engines: &'static [&'static str],
        reason: &'static str,
    ) -> Self {
        Self {
            invariant,
            engines,
            value: PromiseValue::NotOnThisEngine,
            premises: reason,
            witness: &[],
            besides: &[],
        }
    }

    /// The same with these knobs set besides.
    pub const fn besides(self, besides: &'static [&'static str]) -> Self {
        Self { besides, ..self }
    }

    /// All that shows it.
    pub fn shown(&self) -> Vec<&'static str> {
        [self.besides, self.witness].concat()
    }

    /// The same with something that shows it.
    pub const fn shown_by(self, witness: &'static [&'static str]) -> Self {
        Self { witness, ..self }
    }
}
