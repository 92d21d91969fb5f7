//! Defines the types and pure logic that the server and the browser share.
//!
//! This crate uses no clock, database, socket or task, so both sides compute the same result from the same journal.
//!
//! Its modules are layers. Each imports only those listed below it, which `tests/layers.rs` checks.
//!
//! | layer | job |
//! |---|---|
//! | [`shop`] | defines what the dashboard's shop accepts and reports |
//! | [`teaching`] | grades lessons and challenges |
//! | [`search`] | plans sets of related runs: crash points, interleavings, contention |
//! | [`explanation`] | explains a run in sentences |
//! | [`view`] | turns a journal into the state and the tables that a page shows |
//! | [`checks`] | checks invariants and measures cost, which gives the verdict |
//! | [`journal`] | defines entries, verdicts and the messages of the API |
//! | [`spec`] | defines what a run is asked to do, and the catalog of what may be asked |
//!
//! # Example
//!
//! Judge a journal that `interleave run --journal` wrote, and explain it with the catalog that
//! `interleave catalog --json` prints:
//!
//! ```
//! use model::spec::catalog::Catalog;
//! use model::journal::event::Entry;
//!
//! # let journal = include_str!("../tests/golden/unprotected-sqlite.jsonl");
//! # let catalog = include_str!("../tests/excerpts/promises.json");
//! let entries: Vec<Entry> = journal.lines().map(serde_json::from_str).collect::<Result<_, _>>()?;
//! let catalog: Catalog = serde_json::from_str(catalog)?;
//!
//! let verdict = model::checks::judge(&entries);
//! assert_eq!(verdict.broken()[0].0, "no-lost-update");
//!
//! let explanation = model::explanation::explain(&entries, &catalog).expect("the journal has a header");
//! assert!(explanation.why[0].text.starts_with("Lost update"));
//! # Ok::<(), serde_json::Error>(())
//! ```

pub mod checks;
pub mod explanation;
pub mod journal;
pub mod search;
pub mod shop;
pub mod spec;
pub mod teaching;
pub mod view;
