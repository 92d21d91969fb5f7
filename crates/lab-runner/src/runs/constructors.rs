//! Public constructors of lower layers' types that have to look up a scenario or a strategy.
//!
//! The journal and the backends do not import the content, so the lookups are passed to them from here.

use std::path::Path;
use std::sync::Arc;

use model::spec::Spec;

use crate::OpenError;
use crate::backends::locks::LockService;
use crate::backends::outages::{Outages, SupportedFaults};
use crate::backends::store::cable::DatabaseLink;
use crate::content::scenarios;
use crate::journal::{BYTES_MAX, Durability, Journal};
use crate::runs::runner::header;
use crate::strategies;

impl Journal {
    /// Opens the journal in an existing folder, and marks the runs that an earlier process left unfinished.
    ///
    /// # Errors
    /// When the file cannot be opened or written.
    pub async fn open(folder: &Path, durability: Durability) -> Result<Self, OpenError> {
        Self::open_with(folder, durability, BYTES_MAX, header::of_unstarted).await
    }
}

impl Outages {
    /// Plans the outages that the spec asks for. The database is cut through `cable`, and lock nodes through `locks`.
    pub fn new(
        spec: &Spec,
        cable: Option<Arc<dyn DatabaseLink>>,
        locks: Option<Arc<dyn LockService>>,
    ) -> Self {
        Self::supporting(supported_faults(spec), spec, cable, locks)
    }
}

/// Returns the faults that the spec's scenario and strategy support; none if they are unknown.
pub(super) fn supported_faults(spec: &Spec) -> SupportedFaults {
    let kinds = scenarios::find(&spec.scenario)
        .map(|scenario| (scenario.about)().faults.iter().map(|(kind, _)| *kind).collect());
    let strategy = strategies::find(&spec.scenario, &spec.strategy);
    SupportedFaults {
        kinds: kinds.unwrap_or_default(),
        takes_leases: strategy.is_some_and(|strategy| strategy.about.leases),
    }
}
