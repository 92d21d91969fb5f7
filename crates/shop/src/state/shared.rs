//! Bundles the handles of the state that the parts of a shop share.

use std::sync::Arc;

use model::shop::Engines;

use crate::state::clock::Clock;
use crate::state::feed::Feed;
use crate::state::health::Health;
use crate::state::inspector::Inspector;
use crate::state::journal::Journal;
use crate::state::limits::Limits;
use crate::state::products::Products;
use crate::state::progress::Progress;
use crate::state::race::Races;
use crate::state::switches::Switches;
use crate::state::tasks::Tasks;

/// Only constructors take this. Each part keeps the handles that it needs.
#[derive(Clone)]
pub(crate) struct Shared {
    pub limits: Limits,
    pub engines: Engines,
    pub clock: Clock,
    pub switches: Arc<Switches>,
    pub feed: Arc<Feed>,
    pub journal: Arc<Journal>,
    pub progress: Arc<Progress>,
    pub health: Arc<Health>,
    pub races: Arc<Races>,
    pub inspector: Arc<Inspector>,
    pub products: Arc<Products>,
    pub tasks: Tasks,
}
