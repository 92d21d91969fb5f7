//! Plans, begins and ends a run's outages.
//!
//! Database connections are really cut, between the actors and the server. The broker is cut by the simulated network,
//! and a lock service's node by its simulated links. In a scheduled run, the scheduler begins and ends each outage at
//! its run time, and stalls the database by releasing no statement. In a live run, the outage clock does that.

use std::collections::BTreeMap;
use std::sync::Arc;

use model::journal::event::{Event, OutageBegan, OutageEnded, OutageMode, OutageTarget};
use model::journal::manual::OutageMove;
use model::spec::{DATABASE_OUTAGE_SETTING, FaultKind, InjectedFault, RAFT, Spec};
use parking_lot::Mutex;
use tokio::sync::Notify;

use crate::backends::locks::{Links, LockService, raft};
use crate::backends::store::BackendError;
use crate::backends::store::cable::DatabaseLink;
use crate::journal::recorder::Draft;

/// The setting for when the database's outage begins, in milliseconds of run time.
pub(crate) const DATABASE_AT_SETTING: &str = "database_at_ms";
/// The setting for the mode of that outage: cut or stall.
pub(crate) const DATABASE_MANNER_SETTING: &str = model::spec::settings::DATABASE_MANNER;
/// The fault that cuts the database off.
pub(crate) const CUT_DATABASE: &str = "cut-database";
/// The fault that cuts the broker off.
pub(crate) const CUT_BROKER: &str = "cut-broker";
/// The fault that cuts a node of the lock service off.
pub(crate) const CUT_NODE: &str = "cut-node";
/// A node that is cut off before a step stays so for this many leases: long enough for the others to elect a leader,
/// revoke the lease, and grant it to another client.
const CUT_LEASES: u32 = 3;
/// The length of an outage that begins before a step, in microseconds of run time: longer than an actor's first two
/// attempts to reconnect.
pub(crate) const STEP_OUTAGE_US: u64 = 60_000;
/// How often to check whether an outage without a known end is over, in microseconds.
const RECHECK_US: u64 = 20_000;

/// An outage that the spec plans for a run time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct PlannedOutage {
    port: OutageTarget,
    manner: OutageMode,
    from_us: u64,
    to_us: u64,
}

/// An outage in progress.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ActiveOutage {
    /// Whether connections are cut or stalled.
    pub manner: OutageMode,
    /// The run time at which the outage ends.
    pub until_us: u64,
    manual: bool,
}

#[derive(Default)]
struct State {
    down: BTreeMap<OutageTarget, ActiveOutage>,
    /// The future outages, in the order of their starts.
    planned: Vec<PlannedOutage>,
    /// Whether an outage of the database has begun whose connections are still to be broken.
    is_cut_due: bool,
}

/// The faults that make sense for a run's scenario and strategy.
#[derive(Debug)]
pub(crate) struct SupportedFaults {
    /// The kinds of fault that the scenario lists.
    pub kinds: Vec<&'static str>,
    /// Whether the strategy takes leases, so that cutting off a lock node affects it.
    pub takes_leases: bool,
}

impl SupportedFaults {
    /// Whether the scenario lists this kind of fault.
    pub(crate) fn includes(&self, kind: &str) -> bool {
        self.kinds.contains(&kind)
    }
}

/// One run's planned and current outages. The simulated network consults them too.
pub struct Outages {
    pub(crate) supported: SupportedFaults,
    cable: Option<Arc<dyn DatabaseLink>>,
    /// The lock service, whose nodes may be cut off.
    locks: Option<Arc<dyn LockService>>,
    is_live: bool,
    /// The length of a node's outage that begins before a step, in microseconds of run time.
    node_us: u64,
    /// The factor by which a live run at a slow pace stretches times.
    stretch: u64,
    state: Mutex<State>,
    /// Signals that an outage began or ended early, so that the timer must be recomputed.
    pub(crate) changed: Notify,
}

impl Outages {
    /// As [`Outages::new`], with the supported faults already looked up.
    pub(crate) fn supporting(
        supported: SupportedFaults,
        spec: &Spec,
        cable: Option<Arc<dyn DatabaseLink>>,
        locks: Option<Arc<dyn LockService>>,
    ) -> Self {
        let stretch = spec.stretch();
        let window = |port, at: &str, lasts: &str, manner| {
            let (from_us, for_us) =
                (spec.setting(at) * 1_000 * stretch, spec.setting(lasts) * 1_000 * stretch);
            (for_us > 0).then_some(PlannedOutage { port, manner, from_us, to_us: from_us + for_us })
        };
        let manner = OutageMode::ALL[usize::from(spec.setting(DATABASE_MANNER_SETTING) > 0)];
        let database = window(OutageTarget::Database, DATABASE_AT_SETTING, DATABASE_OUTAGE_SETTING, manner);
        let broker = window(OutageTarget::Broker, "outage_at_ms", "outage_ms", OutageMode::Cut);
        let mut planned: Vec<PlannedOutage> = database.into_iter().chain(broker).collect();
        planned.sort_by_key(|window| window.from_us);
        let state = Mutex::new(State { planned, ..State::default() });
        let is_live = !spec.is_scheduled();
        // In a live run, the service's own clock counts.
        let real_us = locks.as_ref().and_then(|locks| locks.links()).map(|links| links.lease().as_micros());
        let lease_us = real_us.filter(|_| is_live).and_then(|lease_us| u64::try_from(lease_us).ok());
        let node_us =
            u64::from(CUT_LEASES) * lease_us.unwrap_or(spec.setting(model::spec::settings::LEASE_MS) * 1_000);
        Self { supported, cable, locks, is_live, node_us, stretch, state, changed: Notify::new() }
    }

    /// Shifts the planned outages, so that their times count from the actors' start at `now_us`.
    pub(crate) fn begin_with(&self, now_us: u64) {
        for window in &mut self.state.lock().planned {
            window.from_us += now_us;
            window.to_us += now_us;
        }
    }

    /// Returns the link to the database, if it can be cut.
    pub(crate) fn cable(&self) -> Option<&Arc<dyn DatabaseLink>> {
        self.cable.as_ref()
    }

    /// Returns the links between the lock service's nodes, if they can be cut.
    pub(crate) fn links(&self) -> Option<&dyn Links> {
        self.locks.as_ref()?.links()
    }

    /// Returns this target's current outage, if there is one.
    pub fn down(&self, port: OutageTarget) -> Option<ActiveOutage> {
        self.state.lock().down.get(&port).copied()
    }

    /// Whether the user has injected this target's current outage.
    pub(crate) fn is_down_manually(&self, port: OutageTarget) -> bool {
        self.down(port).is_some_and(|down| down.manual)
    }

    /// Whether the user may cut this target off in a run of this spec.
    pub(crate) fn may_cut(&self, spec: &Spec, port: OutageTarget) -> bool {
        match port {
            OutageTarget::Database => self.supported.includes(CUT_DATABASE) && self.cable.is_some(),
            OutageTarget::Broker => self.supported.includes(CUT_BROKER),
            OutageTarget::Node1 | OutageTarget::Node2 | OutageTarget::Node3 => {
                self.supported.takes_leases && spec.engine.locks == RAFT && self.links().is_some()
            }
        }
    }

    /// Returns the targets and modes of all current outages.
    pub(crate) fn all_down(&self) -> Vec<(OutageTarget, OutageMode)> {
        self.state.lock().down.iter().map(|(port, down)| (*port, down.manner)).collect()
    }

    /// Returns the run time until which the broker is unreachable, or `now_us` if it is reachable.
    pub(crate) fn broker_up_again(&self, now_us: u64) -> u64 {
        self.down(OutageTarget::Broker).map_or(now_us, |down| {
            if down.manual { now_us + RECHECK_US } else { down.until_us.max(now_us + 1) }
        })
    }

    /// Returns the run time at which the next outage begins or ends.
    pub(crate) fn next_us(&self) -> Option<u64> {
        let state = self.state.lock();
        let ends = state.down.values().map(|down| down.until_us);
        ends.chain(state.planned.first().map(|window| window.from_us)).min()
    }

    /// Begins or ends the next outage that is due by this run time, and returns its entry. Returns `None` if none is
    /// due.
    ///
    /// # Errors
    /// When the server's sessions cannot be ended.
    pub async fn due(&self, now_us: u64) -> Result<Option<Draft>, BackendError> {
        let ended = self.ended(now_us);
        if let Some(port) = ended {
            return self.lift(port, false).await;
        }
        let planned = {
            let mut state = self.state.lock();
            let is_due = state.planned.first().is_some_and(|window| window.from_us <= now_us);
            is_due.then(|| state.planned.remove(0))
        };
        match planned {
            Some(PlannedOutage { port, manner, to_us, .. }) => self.begin(port, manner, to_us, false).await,
            None => Ok(None),
        }
    }

    fn ended(&self, now_us: u64) -> Option<OutageTarget> {
        let state = self.state.lock();
        let next_begins = state.planned.first().map_or(u64::MAX, |window| window.from_us);
        let ended = state.down.iter().filter(|(_, down)| down.until_us <= now_us.min(next_begins));
        ended.min_by_key(|(_, down)| down.until_us).map(|(port, _)| *port)
    }

    /// Begins an outage that the spec places before a step.
    ///
    /// # Errors
    /// As [`Outages::due`].
    pub(crate) async fn strike(
        &self,
        port: OutageTarget,
        now_us: u64,
    ) -> Result<Option<Draft>, BackendError> {
        let for_us = if port.node().is_some() { self.node_us } else { STEP_OUTAGE_US * self.stretch };
        self.begin(port, OutageMode::Cut, now_us + for_us, false).await
    }

    /// Begins an outage. If one is in progress, it is only extended, and nothing is recorded.
    ///
    /// # Errors
    /// As [`Outages::due`].
    pub async fn begin(
        &self,
        port: OutageTarget,
        manner: OutageMode,
        until_us: u64,
        manual: bool,
    ) -> Result<Option<Draft>, BackendError> {
        {
            let mut state = self.state.lock();
            if let Some(down) = state.down.get_mut(&port) {
                down.until_us = down.until_us.max(until_us);
                down.manual |= manual;
                return Ok(None);
            }
            state.down.insert(port, ActiveOutage { manner, until_us, manual });
        }
        if port == OutageTarget::Database
            && let Some(cable) = &self.cable
        {
            match manner {
                // Actors that are cut off record it at once: see `cut_as_told`.
                OutageMode::Cut if self.is_live => self.state.lock().is_cut_due = true,
                OutageMode::Cut => cable.cut().await?,
                // In a scheduled run, the scheduler releases no statement; a real stall would stop its clock.
                OutageMode::Stall if self.is_live => cable.stall(),
                OutageMode::Stall => {}
            }
        }
        if let Some((links, node)) = self.links().zip(port.node()) {
            links.cut(node);
        }
        self.changed.notify_one();
        let simulated = port != OutageTarget::Database || manner == OutageMode::Stall && !self.is_live;
        let event = Event::OutageBegan(OutageBegan { port, manner, manual, simulated });
        self.settled(port, event).await.map(Some)
    }

    /// In a live run, breaks the database connections once the journal has the outage that [`Outages::begin`] began. In
    /// the other order, the effects of a cut would be recorded before it.
    ///
    /// # Errors
    /// As [`Outages::due`].
    pub(crate) async fn cut_as_told(&self) -> Result<(), BackendError> {
        let is_due = std::mem::take(&mut self.state.lock().is_cut_due);
        match &self.cable {
            Some(cable) if is_due => cable.cut().await,
            _ => Ok(()),
        }
    }

    /// Ends an outage, and returns its entry. Returns `None` if there is no outage.
    ///
    /// # Errors
    /// When the lock service's nodes no longer agree on a leader.
    pub async fn lift(&self, port: OutageTarget, manual: bool) -> Result<Option<Draft>, BackendError> {
        match self.restore(port, manual) {
            Some(event) => self.settled(port, event).await.map(Some),
            None => Ok(None),
        }
    }

    fn restore(&self, port: OutageTarget, manual: bool) -> Option<Event> {
        self.state.lock().down.remove(&port)?;
        if port == OutageTarget::Database
            && let Some(cable) = &self.cable
        {
            self.state.lock().is_cut_due = false;
            cable.lift();
        }
        if let Some((links, node)) = self.links().zip(port.node()) {
            links.heal(node);
        }
        self.changed.notify_one();
        Some(Event::OutageEnded(OutageEnded { port, manual }))
    }

    /// A lock service's nodes have their own clock. A scheduled run therefore continues when they agree, and records
    /// the leader as a detail. A live run does not wait.
    async fn settled(&self, port: OutageTarget, event: Event) -> Result<Draft, BackendError> {
        let links = self.links().filter(|_| port.node().is_some() && !self.is_live);
        let raw = match links {
            Some(links) => links.settle().await?,
            None => BTreeMap::new(),
        };
        Ok(Draft { raw, ..Draft::of_run(0, event) })
    }

    /// Ends all outages because the run is over, without waiting for recovery. No new one begins.
    pub(crate) fn lift_all(&self) -> Vec<Draft> {
        self.state.lock().planned.clear();
        let lifted = OutageTarget::ALL.into_iter().filter_map(|port| self.restore(port, false));
        lifted.map(|event| Draft::of_run(0, event)).collect()
    }
}

/// Returns the targets that the spec cuts off before this step of this actor; `number` is the actor's.
pub(crate) fn targets_before_step<'a>(
    spec: &'a Spec,
    number: usize,
    actor: &str,
    step: &str,
) -> impl Iterator<Item = OutageTarget> + 'a {
    let place = format!("{actor}/{step}");
    spec.faults.iter().filter_map(move |fault| {
        let port = match fault.kind {
            FaultKind::CutDatabase => OutageTarget::Database,
            FaultKind::CutBroker => OutageTarget::Broker,
            FaultKind::CutNode => OutageTarget::of_node(raft::node_of(number))?,
            _ => return None,
        };
        (fault.at.to_string() == place).then_some(port)
    })
}

/// Whether this run's database connections may have to be cut, by the spec or by the user.
pub(crate) fn need_cable(spec: &Spec, supported: &SupportedFaults) -> bool {
    let asked = |fault: &InjectedFault| matches!(fault.kind, FaultKind::CutDatabase | FaultKind::LostAnswer);
    let is_asked = spec.setting(DATABASE_OUTAGE_SETTING) > 0
        || spec.faults.iter().any(asked)
        || OutageMove::is_in(spec.schedule.choices());
    // If the database cannot be cut off, a lost answer refers to another service.
    (is_asked || !spec.is_scheduled()) && supported.includes(CUT_DATABASE)
}
