//! Defines manual mode: the actions that a run offers, and the move that the user chooses.

mod in_flight;
mod outage;
mod parse;

use serde::{Deserialize, Serialize};

use crate::journal::event::{Load, Lock, OutageMode, OutageTarget, Text};
pub use crate::spec::schedule::NETWORK;
use crate::spec::{FieldErrors, Pace};
pub use in_flight::{InFlightActionKind, InFlightMessage, InFlightMove, InFlightPosition, KEEPS_ORDER};
pub use outage::OutageMove;

/// The longest id of a move, in bytes.
pub const MOVE_ID_BYTES_MAX: usize = 64;

/// A manual run is interrupted after this many idle seconds, which is long enough to explain a run to a class.
pub const IDLE_S_MAX: u64 = 600;
/// Any other run resumes after being paused for this many seconds, because it holds a slot that other runs wait for.
pub const PAUSED_S_MAX: u64 = 120;

/// A manual outage ends after this many seconds, not counting pauses, because the run holds a slot that other runs
/// wait for.
pub const MANUAL_OUTAGE_S_MAX: u64 = 60;

/// The lowest load that the user may set, in per cent. Below it a run would hardly end.
pub const LOAD_MIN: u64 = 10;
/// The initial load, in per cent: actors never rest.
pub const LOAD_FULL: u64 = 100;

/// The moves that the user may make now, and the state of each actor.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Offer {
    /// The offer's number in its run, from 1. A move names the offer that the client saw.
    pub number: u64,
    /// The party that decides the next move.
    pub mover: Mover,
    /// Whether the user may choose an actor, which is only in manual mode.
    pub may_choose: bool,
    /// The pace of the scheduler, or of the actors in a live run.
    pub pace: Pace,
    /// Whether a live run is paused: every actor waits before its next step until the user resumes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub paused: bool,
    /// The last entry that was written before the offer.
    pub seq: u64,
    /// The run time, in microseconds.
    pub at_us: u64,
    /// The actors, in order. Empty while the scheduler runs by itself, since the list would be stale at once.
    pub actors: Vec<ActorStatus>,
    /// The in-flight messages, in delivery order; only in a manual run whose broker is behind the simulated network.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[serde(rename = "tray")]
    pub in_flight: Option<Vec<InFlightMessage>>,
    /// The services that the user may cut off; only in a live run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub may_cut: Vec<OutageTarget>,
    /// The actors that the user may crash; only in a live run, and only the first few of a kind.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub may_crash: Vec<Text>,
    /// The actors whose load the user may set, with its value; only in a live run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub loads: Vec<Load>,
    /// The current outages.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub down: Vec<ActiveOutage>,
}

/// A current outage.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Down"))]
pub struct ActiveOutage {
    /// The affected service.
    pub port: OutageTarget,
    /// The way in which it fails.
    pub manner: OutageMode,
}

/// The party that decides the next move.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Mover {
    /// The run waits for the user.
    #[serde(rename = "hand")]
    Manual,
    /// The scheduler moves by itself, following the seed or the recorded choices.
    Schedule,
    /// The actors run concurrently: the run is live.
    Everybody,
    /// All actors are done.
    Nobody,
}

/// An actor and its state.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "Standing"))]
pub struct ActorStatus {
    /// The actor's name.
    pub actor: String,
    /// Its state.
    pub stand: ActorState,
    /// The line of the strategy's source with the actor's next step, from 1, if the step is taken there.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<u32>,
}

/// The state of an actor in a scheduled run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Stand"))]
pub enum ActorState {
    /// Before its next step: it may be chosen.
    AtStep {
        /// The step as a choice names it, without the actor: `write#2`.
        step: Text,
        /// The step's subject, if it is known in advance: `stock sku-001`.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        about: Option<Text>,
        /// The lock that the step needs, if it is known in advance.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        lock: Option<Lock>,
    },
    /// Chosen, and waiting for a lock.
    Waits {
        /// The step.
        step: Text,
        /// The lock.
        lock: Lock,
        /// The holders, as far as the database reports them.
        by: Vec<Text>,
    },
    /// Chosen, but held before its step because another actor already waits for the same lock, or because the wait
    /// has a timeout.
    Queued {
        /// The step.
        step: Text,
        /// The lock.
        lock: Lock,
        /// The actor in front of it.
        behind: Text,
    },
    /// Sleeping for think time or a backoff. Choosing it advances the clock to its wake-up time.
    Asleep {
        /// Until this run time, in microseconds.
        until_us: u64,
        /// Whether it is paused, or its machine is down, instead.
        #[serde(default)]
        is_silent: bool,
    },
    /// Idle until another actor gives it work. If it has a wake-up time, it may be chosen like a sleeping actor.
    Resting {
        /// Its wake-up time, in microseconds of run time.
        #[serde(default, skip_serializing_if = "Option::is_none")]
        until_us: Option<u64>,
    },
    /// Done.
    Done,
}

impl ActorState {
    /// Whether the user may choose an actor in this state.
    pub fn may_be_chosen(&self) -> bool {
        matches!(self, Self::AtStep { .. } | Self::Asleep { .. } | Self::Resting { until_us: Some(_) })
    }
}

/// A user's move in a run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[cfg_attr(feature = "schema", schemars(rename = "HandMove"))]
pub struct ManualMove {
    /// Chosen by the client. The same move sent twice acts once and gets the same response.
    #[cfg_attr(feature = "schema", schemars(length(min = 1, max = MOVE_ID_BYTES_MAX)))]
    pub move_id: String,
    /// The number of the offer that the client saw; a stale move is refused. Choosing, stepping and message actions
    /// need it or `expect_seq`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect: Option<u64>,
    /// The last entry that the client saw, for clients that follow the journal and not the offers.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub expect_seq: Option<u64>,
    /// The action.
    #[serde(flatten)]
    pub deed: MoveAction,
}

/// The action of a move.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
#[cfg_attr(feature = "schema", schemars(rename = "Deed"))]
pub enum MoveAction {
    /// This actor takes its next step.
    Choose {
        /// The actor's name.
        actor: String,
    },
    /// An action on an in-flight message.
    #[serde(rename = "tray")]
    InFlight(InFlightMove),
    /// The scheduler makes one move: the next recorded choice, or else one by the seed.
    Step,
    /// Resumes the scheduler, or all actors of a live run.
    Resume,
    /// Stops the scheduler before its next step, or all actors of a live run before theirs.
    Pause,
    /// Sets the run's speed. A live run cannot go slower than it started.
    Pace {
        /// The new speed.
        pace: Pace,
    },
    /// In a live run: an outage of the run's database or broker begins.
    Inject {
        /// The service to cut off.
        port: OutageTarget,
        /// The way in which it fails.
        manner: OutageMode,
    },
    /// The outage ends.
    Lift {
        /// The service to restore.
        port: OutageTarget,
    },
    /// In a live run: the actor's process crashes before its next step, and restarts.
    Crash {
        /// The actor's name.
        actor: String,
    },
    /// In a live run: all actors of a kind work for this share of their time from now on.
    Load {
        /// Their name without a number: `buyer`, `relay`.
        #[cfg_attr(feature = "schema", schemars(length(min = 1)))]
        actors: String,
        /// The share, in per cent.
        #[cfg_attr(feature = "schema", schemars(range(min = LOAD_MIN, max = LOAD_FULL)))]
        percent: u64,
    },
}

impl MoveAction {
    /// The values of a move's `kind`.
    pub const KINDS: [&'static str; 10] =
        ["choose", "tray", "step", "resume", "pause", "pace", "inject", "lift", "crash", "load"];
}

impl ManualMove {
    /// Parses a move, and reports all errors at once.
    ///
    /// # Errors
    /// One error for each field that is missing, unknown or invalid.
    pub fn parse(text: &str) -> Result<Self, FieldErrors> {
        parse::manual_move(text)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn move_round_trips_through_json() {
        let actions = [
            MoveAction::Choose { actor: "buyer-1".into() },
            MoveAction::InFlight(InFlightMove {
                act: InFlightActionKind::Put,
                card: "order-1.paid".into(),
                before: Some("order-1.placed".into()),
            }),
            MoveAction::Step,
            MoveAction::Resume,
            MoveAction::Pause,
            MoveAction::Pace { pace: Pace::Brisk },
            MoveAction::Inject { port: OutageTarget::Database, manner: OutageMode::Stall },
            MoveAction::Lift { port: OutageTarget::Broker },
            MoveAction::Crash { actor: "relay".into() },
            MoveAction::Load { actors: "buyer".into(), percent: 30 },
        ];
        for deed in actions {
            let written = ManualMove { move_id: "m-1".into(), expect: Some(3), expect_seq: None, deed };
            let text = serde_json::to_string(&written).expect("JSON");
            assert_eq!(ManualMove::parse(&text), Ok(written));
        }
    }

    #[test]
    fn move_reports_every_invalid_field() {
        let error_fields = |text: &str| match ManualMove::parse(text) {
            Err(FieldErrors(error_fields)) => {
                error_fields.into_iter().map(|fault| fault.field).collect::<Vec<_>>()
            }
            Ok(read) => panic!("{read:?}"),
        };
        assert_eq!(error_fields("[]"), [""]);
        assert_eq!(error_fields("{"), [""]);
        assert_eq!(error_fields(r#"{"kind":"jump","x":1}"#), ["x", "move_id", "kind"]);
        assert_eq!(error_fields(r#"{"move_id":"m","kind":"choose"}"#), ["actor", "expect"]);
        assert_eq!(error_fields(r#"{"move_id":"m","kind":"crash"}"#), ["actor"]);
        assert_eq!(error_fields(r#"{"move_id":"m","kind":"load","percent":5}"#), ["actors", "percent"]);
        assert_eq!(error_fields(r#"{"move_id":"","kind":"step","expect":-1}"#), ["move_id", "expect"]);
        assert_eq!(error_fields(r#"{"move_id":"m","kind":"pace","pace":"fast"}"#), ["pace"]);
        assert_eq!(error_fields(r#"{"move_id":"m","kind":"pause","actor":"buyer-1"}"#), ["actor"]);
        assert_eq!(
            error_fields(r#"{"move_id":"m","kind":"inject","port":"disk","manner":"slow"}"#),
            ["port", "manner"]
        );
        assert_eq!(
            error_fields(r#"{"move_id":"m","kind":"lift","port":"broker","manner":"cut"}"#),
            ["manner"]
        );
    }
}
