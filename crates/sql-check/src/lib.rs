//! Runs a user's SQL script in every interleaving of its sessions.
//!
//! [`Script::parse`] reads a script, [`check`] searches for an interleaving that breaks it, and [`play`] runs one
//! interleaving, or the start of one. `docs/test/sql.md` describes the format.
//!
//! ```
//! use sql_check::{Options, Script, Verdict};
//!
//! # #[tokio::main(flavor = "current_thread")]
//! # async fn main() -> Result<(), sql_check::Failure> {
//! let text = "
//! -- @setup
//! create table counter (n int);
//! insert into counter values (0);
//! -- @session worker x2
//! select n from counter \\gset
//! update counter set n = :n + 1;
//! -- @invariant both increments count
//! select n = 2 from counter;
//! ";
//! let checked = sql_check::check(&Script::parse(text, None)?, &Options::default(), |_| ()).await?;
//! assert_eq!(checked.report.verdict, Verdict::Broken);
//! # Ok(())
//! # }
//! ```
//!
//! The modules, from the bottom: `syntax` (text to programs), `database` (scratch databases and drivers), `scheduler`
//! (statements in flight and the lock watch), `conflicts` (which steps commute), `harness` (setup and invariants), `run`
//! (one interleaving), `serial` (serial orders), `findings` (verdicts and their causes), `search` (all interleavings), and `isolation` (specs with given orders).

pub mod examples;
pub mod external;
pub mod isolation;
pub mod limits;

mod conflicts;
mod database;
mod failure;
mod findings;
mod harness;
mod journal;
mod model;
mod options;
mod pool;
mod query;
mod run;
mod scheduler;
mod search;
mod serial;
mod session;
mod syntax;
mod value;
mod worker;

pub use check_report::{
    BrokenInvariant, Cause, CauseKind, DEADLOCK_INVARIANT, Database, ERROR_INVARIANT, Ending, ErrorCount,
    ErrorExample, Explanation, Interleaving, InvariantResult, InvariantValue, Played, Progress, Report,
    SERIAL_INVARIANT, SerialOrders, Step, StepError, Table, Unfinished, Verdict, Violation, is_folded,
    is_serial, text,
};
pub use failure::{Failure, ScriptError};
pub use journal::{Journal, Replay};
pub use options::Options;
pub use pool::Pool;
pub use query::query;
pub use syntax::assumptions::without_assumption;
pub use syntax::{Format, Script};

use harness::Harness;

/// The result of [`check`].
#[derive(Debug, PartialEq, Eq)]
pub struct Checked {
    /// The verdict with its reasons.
    pub report: Report,
    /// The journal of the counterexample, or else of the first interleaving.
    pub journal: Option<Journal>,
}

/// Searches the script's interleavings for one that breaks an invariant. `progress` is called after each.
///
/// A search that is cancelled through [`Options::cancel`] reports what it found so far. Dropping the future cancels it
/// too. The scratch database is dropped in every case.
///
/// # Errors
/// The script is at fault, or the database cannot be used.
pub async fn check(
    script: &Script,
    options: &Options,
    mut progress: impl FnMut(Progress) + Send + 'static,
) -> Result<Checked, Failure> {
    let script = script.clone();
    worker::run(options, async move |options| {
        let search = async |harness: &mut Harness<'_>| search::search(&script, harness, &mut progress).await;
        let (mut checked, warnings) = Harness::with_warnings(&script, &options, search).await?;
        checked.report.notes.extend(warnings);
        Ok(checked)
    })
    .await
}

/// Runs the given choices, each an index into [`Script::sessions`], and stops there. The result names the sessions that
/// can move next, or has the verdict and its reasons if all have ended.
///
/// # Errors
/// As [`check`]; also [`Failure::Choice`] if a chosen session is waiting or has ended.
pub async fn play(script: &Script, options: &Options, choices: &[usize]) -> Result<Played, Failure> {
    let (script, choices) = (script.clone(), choices.to_vec());
    worker::run(options, async move |options| {
        Harness::with(&script, &options, async |harness| search::given::play(harness, &choices).await).await
    })
    .await
}

/// Creates and drops a scratch database as a check would, and returns the server's name and version.
///
/// # Errors
/// The server cannot be reached, or the login lacks a privilege.
pub async fn probe(database: Database, options: &Options) -> Result<String, Failure> {
    worker::run(options, async move |options| {
        let scratch = database::Scratch::create(database, &options).await?;
        let version = scratch.version();
        scratch.remove().await.map(|()| version)
    })
    .await
}
