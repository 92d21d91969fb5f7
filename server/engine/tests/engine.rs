//! The engine's tests, in one binary so that they link once.

#[path = "engine/ack_timeout.rs"]
mod ack_timeout;
#[path = "engine/acknowledged.rs"]
mod acknowledged;
#[path = "engine/anomalies.rs"]
mod anomalies;
#[path = "engine/batches.rs"]
mod batches;
#[path = "engine/blame.rs"]
mod blame;
#[path = "engine/broker_contract.rs"]
mod broker_contract;
#[path = "engine/by_hand.rs"]
mod by_hand;
#[path = "engine/caveats.rs"]
mod caveats;
#[path = "engine/cdc.rs"]
mod cdc;
#[path = "engine/challenges.rs"]
mod challenges;
#[path = "engine/checkout.rs"]
mod checkout;
#[path = "engine/classics.rs"]
mod classics;
#[path = "engine/cures.rs"]
mod cures;
#[path = "engine/cuts.rs"]
mod cuts;
#[path = "engine/dead_letters.rs"]
mod dead_letters;
#[path = "engine/decisive.rs"]
mod decisive;
#[path = "engine/explore.rs"]
mod explore;
#[path = "engine/flows.rs"]
mod flows;
#[path = "engine/foreign_lists.rs"]
mod foreign_lists;
#[path = "engine/gone.rs"]
mod gone;
#[path = "engine/guest.rs"]
mod guest;
#[path = "engine/harness.rs"]
mod harness;
#[path = "engine/journal.rs"]
mod journal;
#[path = "engine/kafka.rs"]
mod kafka;
#[path = "engine/leases.rs"]
mod leases;
#[path = "engine/lessons.rs"]
mod lessons;
#[path = "engine/lines.rs"]
mod lines;
#[path = "engine/live.rs"]
mod live;
#[path = "engine/loads.rs"]
mod loads;
#[path = "engine/lock_contract.rs"]
mod lock_contract;
#[path = "engine/lock_timeout.rs"]
mod lock_timeout;
#[path = "engine/meddled.rs"]
mod meddled;
#[path = "engine/nats.rs"]
mod nats;
#[path = "engine/on_the_way.rs"]
mod on_the_way;
#[path = "engine/opened.rs"]
mod opened;
#[path = "engine/outages.rs"]
mod outages;
#[path = "engine/outbox.rs"]
mod outbox;
#[path = "engine/owner_check.rs"]
mod owner_check;
#[path = "engine/owners.rs"]
mod owners;
#[path = "engine/partitions.rs"]
mod partitions;
#[path = "engine/payments.rs"]
mod payments;
#[path = "engine/promises.rs"]
mod promises;
#[path = "engine/proofs.rs"]
mod proofs;
#[path = "engine/raft.rs"]
mod raft;
#[path = "engine/raft_runs.rs"]
mod raft_runs;
#[path = "engine/reasons.rs"]
mod reasons;
#[path = "engine/recount.rs"]
mod recount;
#[path = "engine/refetch.rs"]
mod refetch;
#[path = "engine/refusals.rs"]
mod refusals;
#[path = "engine/reproducible.rs"]
mod reproducible;
#[path = "engine/saves.rs"]
mod saves;
#[path = "engine/shop.rs"]
mod shop;
#[path = "engine/shown.rs"]
mod shown;
#[path = "engine/single_writer.rs"]
mod single_writer;
#[path = "engine/spec.rs"]
mod spec;
#[path = "engine/store_contract.rs"]
mod store_contract;
#[path = "engine/stories.rs"]
mod stories;
#[path = "engine/strikes.rs"]
mod strikes;
#[path = "engine/tables.rs"]
mod tables;
#[path = "engine/told.rs"]
mod told;
#[path = "engine/transaction_cursor.rs"]
mod transaction_cursor;
#[path = "engine/transfer.rs"]
mod transfer;
#[path = "engine/tray.rs"]
mod tray;
#[path = "engine/units.rs"]
mod units;
#[path = "engine/unused.rs"]
mod unused;
#[path = "engine/what_if.rs"]
mod what_if;
#[path = "engine/zookeeper.rs"]
mod zookeeper;
