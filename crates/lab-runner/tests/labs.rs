//! The engine's tests, in one binary so that they link once.

#[path = "engine/ack_timeout.rs"]
mod ack_timeout;
#[path = "engine/anomalies.rs"]
mod anomalies;
#[path = "engine/batches.rs"]
mod batches;
#[path = "engine/blame.rs"]
mod blame;
#[path = "engine/broker_contract.rs"]
mod broker_contract;
#[path = "engine/caveats.rs"]
mod caveats;
#[path = "engine/cdc.rs"]
mod cdc;
#[path = "engine/challenges.rs"]
mod challenges;
#[path = "engine/checkout.rs"]
mod checkout;
#[path = "engine/citations.rs"]
mod citations;
#[path = "engine/examples.rs"]
mod examples;
#[path = "engine/dead_letters.rs"]
mod dead_letters;
#[path = "engine/decisive_steps.rs"]
mod decisive_steps;
#[path = "engine/diagrams.rs"]
mod diagrams;
#[path = "engine/early_ack.rs"]
mod early_ack;
#[path = "engine/explicit_transactions.rs"]
mod explicit_transactions;
#[path = "engine/explore.rs"]
mod explore;
#[path = "engine/fault_examples.rs"]
mod fault_examples;
#[path = "engine/foreign_schedules.rs"]
mod foreign_schedules;
#[path = "engine/guarantees.rs"]
mod guarantees;
#[path = "engine/guest.rs"]
mod guest;
#[path = "engine/harness.rs"]
mod harness;
#[path = "engine/in_flight.rs"]
mod in_flight;
#[path = "engine/journal.rs"]
mod journal;
#[path = "engine/kafka.rs"]
mod kafka;
#[path = "engine/leases.rs"]
mod leases;
#[path = "engine/lessons.rs"]
mod lessons;
#[path = "engine/live.rs"]
mod live;
#[path = "engine/loads.rs"]
mod loads;
#[path = "engine/lock_contract.rs"]
mod lock_contract;
#[path = "engine/lock_timeout.rs"]
mod lock_timeout;
#[path = "engine/machine_down.rs"]
mod machine_down;
#[path = "engine/manual_message_explanations.rs"]
mod manual_message_explanations;
#[path = "engine/manual_mode.rs"]
mod manual_mode;
#[path = "engine/message_faults.rs"]
mod message_faults;
#[path = "engine/nats.rs"]
mod nats;
#[path = "engine/outages.rs"]
mod outages;
#[path = "engine/outbox.rs"]
mod outbox;
#[path = "engine/owner_check.rs"]
mod owner_check;
#[path = "engine/ownership_explanations.rs"]
mod ownership_explanations;
#[path = "engine/partitions.rs"]
mod partitions;
#[path = "engine/payments.rs"]
mod payments;
#[path = "engine/proofs.rs"]
mod proofs;
#[path = "engine/protection_markers.rs"]
mod protection_markers;
#[path = "engine/raft.rs"]
mod raft;
#[path = "engine/raft_runs.rs"]
mod raft_runs;
#[path = "engine/reasons.rs"]
mod reasons;
#[path = "engine/recorded_outages.rs"]
mod recorded_outages;
#[path = "engine/recount.rs"]
mod recount;
#[path = "engine/refetch.rs"]
mod refetch;
#[path = "engine/refusals.rs"]
mod refusals;
#[path = "engine/reproducible.rs"]
mod reproducible;
#[path = "engine/shop.rs"]
mod shop;
#[path = "engine/single_writer.rs"]
mod single_writer;
#[path = "engine/source_lines.rs"]
mod source_lines;
#[path = "engine/spec.rs"]
mod spec;
#[path = "engine/store_contract.rs"]
mod store_contract;
#[path = "engine/explanations.rs"]
mod explanations;
#[path = "engine/suggested_fixes.rs"]
mod suggested_fixes;
#[path = "engine/tables.rs"]
mod tables;
#[path = "engine/transaction_cursor.rs"]
mod transaction_cursor;
#[path = "engine/transfer.rs"]
mod transfer;
#[path = "engine/units.rs"]
mod units;
#[path = "engine/unused_settings.rs"]
mod unused_settings;
#[path = "engine/what_if.rs"]
mod what_if;
#[path = "engine/zookeeper.rs"]
mod zookeeper;
