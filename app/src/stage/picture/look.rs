//! Defines the view settings from which a run's diagram is drawn.

use super::{Breach, Reach, View};
use crate::stage::axis::{Axis, Zoom};

/// How the reader looks at a run.
#[derive(Debug, Clone, PartialEq)]
pub struct Look {
    /// What is drawn: the map, else the lanes.
    pub view: View,
    /// The picture's width in CSS pixels.
    pub width: f64,
    /// Whether it must be readable from the back of a room.
    pub large: bool,
    /// How high it may be, if it can be, so that a room sees all of it; as high as it likes without.
    pub room: Option<f64>,
    /// What the axis counts.
    pub axis: Axis,
    /// How much is in view.
    pub zoom: Zoom,
    /// How many entries the run has, if it is over.
    pub length: Option<usize>,
    /// The entry to keep in view, if not the latest.
    pub focus: Option<u64>,
    /// The entry that was picked.
    pub selected: Option<u64>,
    /// The entry that happens now, if not the latest.
    pub now: Option<u64>,
    /// The entries lit as evidence, in order.
    pub lit: Vec<u64>,
    /// The entries that the sentence above the picture names by their numbers.
    pub cited: Vec<u64>,
    /// What was broken, and where.
    pub breaches: Vec<Breach>,
    /// The entries in which a protection was seen at work, each with a few words.
    pub saves: Vec<(u64, String)>,
    /// Whether its consumers share one queue.
    pub shares_queue: bool,
    /// How far the columns of the runs beside it reach: all are drawn to one scale.
    pub reach: Reach,
}

impl Look {
    /// A static view of a whole finished run.
    pub fn still(width: f64, axis: Axis, breaches: Vec<Breach>) -> Self {
        Self {
            view: View::Lanes,
            width,
            large: false,
            room: None,
            axis,
            zoom: Zoom::Whole,
            length: None,
            focus: None,
            selected: None,
            now: None,
            lit: Vec::new(),
            cited: Vec::new(),
            breaches,
            saves: Vec::new(),
            shares_queue: false,
            reach: Reach::default(),
        }
    }
}
