//! The engine's tests, in one binary so that they link once.

#[path = "labs/ack_timeout.rs"]
mod ack_timeout;
#[path = "labs/anomalies.rs"]
mod anomalies;
#[path = "labs/batches.rs"]
mod batches;
#[path = "labs/blame.rs"]
mod blame;
#[path = "labs/broker_contract.rs"]
mod broker_contract;
#[path = "labs/caveats.rs"]
mod caveats;
#[path = "labs/cdc.rs"]
mod cdc;
#[path = "labs/challenges.rs"]
mod challenges;
#[path = "labs/checkout.rs"]
mod checkout;
#[path = "labs/citations.rs"]
mod citations;
#[path = "labs/dead_letters.rs"]
mod dead_letters;
#[path = "labs/decisive_steps.rs"]
mod decisive_steps;
#[path = "labs/early_ack.rs"]
mod early_ack;
#[path = "labs/examples.rs"]
mod examples;
#[path = "labs/explanations.rs"]
mod explanations;
#[path = "labs/explicit_transactions.rs"]
mod explicit_transactions;
#[path = "labs/explore.rs"]
mod explore;
#[path = "labs/fault_examples.rs"]
mod fault_examples;
#[path = "labs/foreign_schedules.rs"]
mod foreign_schedules;
#[path = "labs/guarantees.rs"]
mod guarantees;
#[path = "labs/guest.rs"]
mod guest;
#[path = "labs/harness.rs"]
mod harness;
#[path = "labs/in_flight.rs"]
mod in_flight;
#[path = "labs/journal.rs"]
mod journal;
#[path = "labs/kafka.rs"]
mod kafka;
#[path = "labs/leases.rs"]
mod leases;
#[path = "labs/lessons.rs"]
mod lessons;
#[path = "labs/live.rs"]
mod live;
#[path = "labs/loads.rs"]
mod loads;
#[path = "labs/lock_contract.rs"]
mod lock_contract;
#[path = "labs/lock_timeout.rs"]
mod lock_timeout;
#[path = "labs/machine_down.rs"]
mod machine_down;
#[path = "labs/manual_message_explanations.rs"]
mod manual_message_explanations;
#[path = "labs/manual_mode.rs"]
mod manual_mode;
#[path = "labs/message_faults.rs"]
mod message_faults;
#[path = "labs/nats.rs"]
mod nats;
#[path = "labs/outages.rs"]
mod outages;
#[path = "labs/outbox.rs"]
mod outbox;
#[path = "labs/owner_check.rs"]
mod owner_check;
#[path = "labs/ownership_explanations.rs"]
mod ownership_explanations;
#[path = "labs/panels.rs"]
mod panels;
#[path = "labs/partitions.rs"]
mod partitions;
#[path = "labs/payments.rs"]
mod payments;
#[path = "labs/proofs.rs"]
mod proofs;
#[path = "labs/protection_markers.rs"]
mod protection_markers;
#[path = "labs/raft.rs"]
mod raft;
#[path = "labs/raft_runs.rs"]
mod raft_runs;
#[path = "labs/reasons.rs"]
mod reasons;
#[path = "labs/recorded_outages.rs"]
mod recorded_outages;
#[path = "labs/recount.rs"]
mod recount;
#[path = "labs/refetch.rs"]
mod refetch;
#[path = "labs/refusals.rs"]
mod refusals;
#[path = "labs/reproducible.rs"]
mod reproducible;
#[path = "labs/shop.rs"]
mod shop;
#[path = "labs/single_writer.rs"]
mod single_writer;
#[path = "labs/source_lines.rs"]
mod source_lines;
#[path = "labs/spec.rs"]
mod spec;
#[path = "labs/store_contract.rs"]
mod store_contract;
#[path = "labs/suggested_fixes.rs"]
mod suggested_fixes;
#[path = "labs/tables.rs"]
mod tables;
#[path = "labs/transaction_cursor.rs"]
mod transaction_cursor;
#[path = "labs/transfer.rs"]
mod transfer;
#[path = "labs/units.rs"]
mod units;
#[path = "labs/unused_settings.rs"]
mod unused_settings;
#[path = "labs/what_if.rs"]
mod what_if;
#[path = "labs/zookeeper.rs"]
mod zookeeper;
