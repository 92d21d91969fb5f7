//! Defines the stops of the tour.

use super::scenes::SceneSpec;
use super::{Action, Protections};

/// One press of the tour.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct TourStop {
    /// The switches during the scene.
    pub protections: Protections,
    /// The scene's trigger.
    pub trigger: Action,
    /// Whether a second order follows the trigger's, so that a backlog is seen without background traffic.
    pub adds_order: bool,
}

impl TourStop {
    /// The stops of a scene: one for each press of each side.
    pub fn all_of(scene: &SceneSpec) -> Vec<Self> {
        let mut stops = Vec::new();
        for side in scene.sides {
            stops.extend(side.presses.iter().enumerate().map(|(index, press)| Self {
                protections: side.protections,
                trigger: press.clone(),
                adds_order: side.adds_order && index == 0,
            }));
        }
        stops
    }
}
