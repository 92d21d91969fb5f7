//! Defines the states of the stage.

use model::shop::{ActionResult, Protections, Trigger};

use crate::dashboard::stage::{Subject, triggers};

/// The one thing that the stage shows.
///
/// An `action` is the number that the shop gave to a press of a trigger.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Showing {
    /// The flow of all orders.
    #[default]
    Flow,
    /// The flow, under the verdict on a broker that the user has cut or restored.
    Outage { action: u64, gates: Gates },
    /// The orders of one trigger, step by step.
    Trigger(TriggerScene),
    /// The events that the user delivers by hand.
    HeldEvents(HeldScene),
    /// One order that the user has picked out of the flow.
    FollowedOrder { order: u64 },
    /// A race by hand.
    Race,
}

/// The part of the page that draws a state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Picture {
    Flow,
    /// The player's animation.
    Scene,
    Race,
}

impl Showing {
    pub const fn picture(self) -> Picture {
        match self {
            Self::Flow | Self::Outage { .. } => Picture::Flow,
            Self::Trigger(_) | Self::HeldEvents(_) | Self::FollowedOrder { .. } => Picture::Scene,
            Self::Race => Picture::Race,
        }
    }

    /// The trigger whose verdict and button belong on the stage.
    pub const fn action(self) -> Option<u64> {
        match self {
            Self::Outage { action, .. }
            | Self::Trigger(TriggerScene { action, .. })
            | Self::HeldEvents(HeldScene { action, .. }) => Some(action),
            Self::Flow | Self::FollowedOrder { .. } | Self::Race => None,
        }
    }

    /// Whether the user sees a trigger's scene for the first time, so that the page must not give its ending away.
    pub const fn is_premiere(self) -> bool {
        match self {
            Self::Trigger(scene) => scene.is_premiere,
            Self::HeldEvents(scene) => scene.is_premiere,
            Self::Flow | Self::Outage { .. } | Self::FollowedOrder { .. } | Self::Race => false,
        }
    }

    /// The result of the trigger on the stage, if that trigger is a repair.
    pub fn repair(self, results: &[ActionResult]) -> Option<&ActionResult> {
        let action = self.action()?;
        results.iter().rfind(|result| result.action == action && result.trigger.trigger() == Trigger::Repair)
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct TriggerScene {
    pub action: u64,
    pub subject: Subject,
    pub gates: Gates,
    pub is_premiere: bool,
    /// Steps that arrive before this time happened before the page connected. They are shown without being played.
    pub catches_up_until_ms: u64,
}

impl TriggerScene {
    /// The scene of a trigger that has just been pressed.
    pub fn premiere(result: &ActionResult) -> Self {
        Self {
            action: result.action,
            subject: triggers::script(&result.trigger).subject,
            gates: Gates::of(result),
            is_premiere: true,
            catches_up_until_ms: 0,
        }
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct HeldScene {
    /// The trigger that held the events or, if they came back after another scene, the newest trigger of that time.
    pub action: u64,
    /// The switches that the picture shows. They follow the real ones, because the next delivery will meet those.
    pub protections: Protections,
    pub is_premiere: bool,
}

/// The switches that a trigger's picture and verdict are about.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Gates {
    /// The switches that the trigger's orders met.
    pub met: Protections,
    /// The switches when the scene was last seen playing. A user who moves a switch in mid-scene still gets to read
    /// the scene's ending.
    pub while_playing: Option<Protections>,
}

impl Gates {
    pub const fn of(result: &ActionResult) -> Self {
        Self { met: result.protections, while_playing: None }
    }

    /// Whether a switch has moved since the scene ended, so that its picture would now mislead.
    pub fn are_outdated(self, now: Protections) -> bool {
        self.met != now && self.while_playing != Some(now)
    }
}
