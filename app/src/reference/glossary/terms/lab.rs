//! Glossary terms of Interleave itself, with the names that specs and the API use for them.

use super::{Term, term};

pub(super) const TERMS: &[Term] = &[
    term("Interleaving", "One order in which the steps of concurrent actors run. A run's schedule chooses it: live, from a seed, from a recorded list, or manually.")
        .also(&["schedule", "by-hand (spec)"]),
    term("Invariant", "A rule that must hold in every run, such as: no more units are sold than were in stock.").also(&["property"]),
    term("Scenario", "A situation with its tables, its actors and its invariants."),
    term("Strategy", "The code that the actors run: one way to protect an operation, or to fail to.").also(&["fix", "cure (API)"]),
    term("Actor", "A client, consumer or relay with a connection of its own, such as buyer-1."),
    term("Unprotected writer", "An actor that ignores the strategy, such as an old service or a manual fix in production.").also(&["outsider (spec)"]),
    term("Spec", "The JSON that describes a run: scenario, strategy, settings, faults, engines, schedule and seed."),
    term("Setting", "A number or a choice that a scenario offers.").also(&["parameter", "workload (spec)", "knob (API)"]),
    term("Fault", "A failure that the run injects: a crash, a process pause, an outage, or a late, lost or duplicated message.")
        .also(&["fault injection", "hardships (spec)"]),
    term("Journal", "Everything that happened in a run, as numbered entries with the SQL that ran.").also(&["history", "trace"]),
    term("Verdict", "The result of checking each invariant against the journal: holds, broken or undecided."),
    term("Metrics", "What a run cost in waits, retries, latency and throughput.").also(&["price (API)"]),
    term("Guarantee", "A strategy's claim that an invariant holds on an engine, under stated assumptions.")
        .also(&["assumption", "promise (API)", "premises (API)"]),
    term("Counterexample", "A run that breaks an invariant and can be replayed.").also(&["witness (API)"]),
];
