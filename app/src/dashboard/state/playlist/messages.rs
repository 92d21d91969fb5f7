//! Defines what goes into the stage's state machine, and what comes out of it.

use model::shop::{Action, ActionResult, Protections, Race, Trace, TraceFrame, Traffic};

/// Something that may change what the stage shows.
#[derive(Debug)]
pub enum Input<'a> {
    /// The feed has begun anew, after a connection or a reset. `at_ms` is the snapshot's time on the shop's clock.
    Snapshot { results: &'a [ActionResult], traffic: Traffic, broker: Broker, at_ms: u64 },
    /// A trigger has been pressed, or its result has changed.
    Result(&'a ActionResult),
    /// The orders of triggers have taken these steps.
    Steps(Vec<TraceFrame>),
    /// A reload has cut this trigger's scene short, and its whole traces have been fetched.
    Resume { result: &'a ActionResult, frames: Vec<TraceFrame> },

    /// The user has picked an order out of the flow.
    Follow { order: u64, traces: Vec<Trace>, protections: Protections },
    /// The later steps of an order that the user has picked.
    FollowFurther(Trace),
    /// The user wants to see the scene again.
    PlayAgain,
    /// The user wants the flow back.
    Leave,

    /// A race by hand may have begun or ended.
    CheckRace,
    /// A protection may have been switched.
    CheckSwitches,
    /// The traffic or a setting may have changed.
    CheckSettings,
    /// Time has passed, so a finished scene may have been seen for long enough.
    CheckClock { has_open_dialog: bool },
}

/// The shop and the player at the moment of an input. The machine reads these facts, and owns none of them.
#[derive(Debug, Clone, Copy)]
pub struct Facts<'a> {
    /// The shop's clock.
    pub now_ms: u64,
    pub protections: Protections,
    pub traffic: Traffic,
    /// The results of recent triggers, oldest first.
    pub results: &'a [ActionResult],
    pub race: Option<&'a Race>,
    /// Whether a flash sale is on.
    pub has_sale: bool,
    /// Whether the player has played every step that has arrived.
    pub has_played_all: bool,
    pub is_paused: bool,
    pub pacing: Pacing,
}

impl Facts<'_> {
    /// Whether the stage may replace its scene without being asked to.
    pub fn is_scene_over(&self) -> bool {
        self.has_played_all && self.pacing == Pacing::Free
    }

    pub fn is_race_running(&self) -> bool {
        self.race.is_some_and(Race::is_running)
    }
}

/// Says who moves on from one scene to the next.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Pacing {
    /// The user presses the triggers, and a finished scene gives the stage back by itself.
    Free,
    /// A guide, such as the tour, presses one trigger after another in a shop without background orders. Each scene
    /// is brief, and stays until the guide presses the next trigger.
    Guided,
}

/// The state of the broker, as far as a scene draws it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Broker {
    pub is_always_partitioned: bool,
    pub is_cut: bool,
    pub partitions: u8,
}

/// A command for the player, so that its picture agrees with the machine's new state.
#[derive(Debug, PartialEq, Eq)]
pub enum Direction<'a> {
    /// Stop playing, because the flow or a race has the stage.
    Stop,
    /// Stop playing, but name this trigger, so that its verdict can stand above the flow.
    StopAtOutage(&'a ActionResult),
    /// Begin a trigger's scene, whose steps follow.
    PlayTrigger {
        result: &'a ActionResult,
        is_brief: bool,
    },
    /// Begin the scene of a trigger that was already under way when the page connected.
    JoinTrigger {
        result: &'a ActionResult,
        broker: Broker,
    },
    /// Show these orders as they stand, with their events waiting for the user.
    ShowHeld {
        action: u64,
        trigger: &'a Action,
        protections: Protections,
        held: Vec<Trace>,
    },
    /// Show the same held events in front of other gates.
    SwitchGates(Protections),
    PlayOrder {
        traces: Vec<Trace>,
        protections: Protections,
    },
    PlayAgain,
    /// Bring the scene up to date with its result.
    TakeFindings(&'a ActionResult),
    /// Add steps to the scene, and play them.
    PlaySteps(Vec<TraceFrame>),
    /// Add steps to the scene, and show at once where they have led.
    SkipSteps(Vec<TraceFrame>),
}
