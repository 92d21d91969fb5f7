//! Defines a script: how one trigger's traces are drawn and told.
//!
//! A sentence is chosen from a step and the pictures around it, and takes its numbers from them. One that describes a
//! state must be followed by another when that state ends.

use model::shop::{Ordering, Protection, TraceStep};

use super::close_up::CloseUp;
use super::layout::REQUEST_LINES;
use super::picture::{Picture, Place};
use super::scene::Scene;
use super::sentences::{Caption, EventName};
use super::sprite::Sprite;

/// The kinds of scene that the player or a page treats in a way of their own.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Background,
    /// A burst or a flash sale.
    Race,
    /// The broker is cut off.
    Outage,
    /// The broker is back.
    Recovery,
    Poison,
    Redrive,
    Manual,
    Other,
}

/// Draws a picture of a scene, or a part of it.
pub type Draw = fn(&Scene, &Picture) -> Vec<Sprite>;

/// The part of the shop that a scene shows.
#[derive(Debug, Clone, Copy)]
pub enum Shot {
    Whole,
    /// The broker and the consumers grow.
    Delivery,
    CloseUp(&'static CloseUp),
}

impl Shot {
    /// A close-up, unless a protection was switched in mid-scene: its gates would be wrong for some orders.
    pub fn close_up(scene: &Scene, close_up: &'static CloseUp) -> Self {
        if scene.is_side || scene.findings.switched.is_empty() {
            Self::CloseUp(close_up)
        } else {
            Self::Whole
        }
    }

    /// The shot for a close-up of events that must reach the broker, which an outage would leave empty.
    pub fn behind_broker(scene: &Scene, close_up: &'static CloseUp) -> Self {
        if scene.is_broker_cut && !scene.is_side { Self::Whole } else { Self::close_up(scene, close_up) }
    }

    /// The shot of a scene in which an event may come early.
    pub fn with_buffer(scene: &Scene) -> Self {
        if scene.protections.ordering == Ordering::Buffer { Self::Delivery } else { Self::Whole }
    }
}

/// One step of a scene, between the pictures before and after it.
pub struct Cue<'a> {
    pub scene: &'a Scene,
    pub order: u64,
    pub step: &'a TraceStep,
    pub before: &'a Picture,
    pub after: &'a Picture,
}

impl Cue<'_> {
    pub fn event(&self) -> EventName {
        EventName::of(self.order, self.step)
    }

    /// Whether a copy of the step's event was in this place.
    pub fn was_in(&self, place: Place) -> bool {
        self.before.has(self.order, self.event().version, |found| found == place)
    }
}

/// The drawing and the sentences of one trigger.
#[derive(Debug, Clone)]
pub struct Script {
    pub subject: Subject,
    /// The protection that decides how the scene ends.
    pub guard: Option<Protection>,
    pub opening: Caption,
    /// The sentence for a step. Without one, the step may get one of those that all scenes share.
    pub tell: fn(&Cue<'_>) -> Option<Caption>,
    /// The sentence that sums up the last picture.
    pub ending: fn(&Scene, &Picture) -> Option<Caption>,
    pub shot: fn(&Scene) -> Shot,
    /// Further labels for a picture of the whole shop.
    pub marks: Draw,
    /// Finds the first step that is played. The steps before it are part of the first picture.
    pub begins_at: fn(&Scene, &TraceStep) -> bool,
    /// The number of orders that the trigger is known to place.
    pub orders: u64,
    /// The most orders whose traces the scene keeps.
    pub drawn_max: usize,
}

impl Script {
    /// A script that shows the whole shop, and tells only what all scenes tell.
    pub fn new(opening: Caption) -> Self {
        Self {
            subject: Subject::Other,
            guard: None,
            opening,
            tell: |_| None,
            ending: |_, _| None,
            shot: |_| Shot::Whole,
            marks: |_, _| Vec::new(),
            begins_at: |_, _| true,
            orders: 0,
            drawn_max: REQUEST_LINES,
        }
    }
}
