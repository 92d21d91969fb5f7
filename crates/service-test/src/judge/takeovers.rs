//! Notices jobs that a fault struck after they were claimed, and that no run let another worker take over.
//!
//! Such runs show nothing about a job that is done twice. In production a slow sweeper may free it.

use std::collections::BTreeMap;

use crate::file::Assumption;
use crate::report::doubt::{Doubt, Reason};
use crate::run::record::Record;
use crate::run::{Claim, Runner};

/// The claimed jobs that a fault interrupted, keyed by fault name, table OID and hash of the claiming SQL.
#[derive(Default)]
pub(crate) struct Takeovers(BTreeMap<(&'static str, u32, u64), Claim>);

impl Takeovers {
    pub(crate) fn add(&mut self, record: &Record) {
        for claim in record.claims().iter().filter(|_| !record.is_aborted()) {
            let key = (claim.fault.name(), claim.table.oid, claim.shape);
            let known = self.0.entry(key).or_insert_with(|| claim.clone());
            known.is_taken_over |= claim.is_taken_over;
        }
    }

    /// Reports an interrupted job that no worker took over in any run, so that redelivery is untested. Only a
    /// row of a polled table counts, in a state that fault-free runs always leave, such as "running".
    pub(crate) fn doubt(&self, runner: &Runner<'_>) -> Option<Doubt> {
        let world = &*runner.world;
        let is_missed = |claim: &&Claim| {
            !claim.is_taken_over
                && world.testbed.background().is_polled(claim.table.oid)
                && !world.testbed.background().is_heartbeat_table(claim.table.oid)
                && runner.timing.passing_states.contains(claim.table.oid, claim.shape)
        };
        let missed = self.0.values().find(is_missed);
        let claim = missed.filter(|_| !world.file.assume.contains(&Assumption::NoRedelivery))?;
        let line = world.line_of(world.cast.actors[claim.worker].process);
        Some(Reason::JobNotTakenOver { table: claim.table.name.clone(), fault: claim.fault }.at(line))
    }
}
