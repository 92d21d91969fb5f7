//! Defines the view settings from which a run's diagram is drawn.

use super::{HistogramExtent, View, Violation};
use crate::pictures::diagram::axis::{Axis, Zoom};

/// The settings with which a diagram is drawn.
#[derive(Debug, Clone, PartialEq)]
pub struct DiagramOptions {
    /// The kind of diagram: the map, or else the lanes.
    pub view: View,
    /// The diagram's width in CSS pixels.
    pub width: f64,
    /// Whether to use large type, for a presentation.
    pub large: bool,
    /// The height that the diagram should fit into, so that an audience sees all of it. `None` sets no limit.
    pub room: Option<f64>,
    /// The unit of the axis.
    pub axis: Axis,
    /// The zoom level.
    pub zoom: Zoom,
    /// The number of entries, if the run has ended.
    pub length: Option<usize>,
    /// The entry to keep in view, if not the latest.
    pub focus: Option<u64>,
    /// The selected entry.
    pub selected: Option<u64>,
    /// The current entry, if it is not the latest.
    pub now: Option<u64>,
    /// The entries that are highlighted as evidence, in order.
    pub lit: Vec<u64>,
    /// The entries that the sentence above the diagram cites.
    pub cited: Vec<u64>,
    /// The violations to label.
    pub breaches: Vec<Violation>,
    /// The entries at which a protection took effect, each with a short label.
    pub saves: Vec<(u64, String)>,
    /// Whether the run's consumers share one queue.
    pub shares_queue: bool,
    /// The histogram extent of the compared runs, which all use one scale.
    pub reach: HistogramExtent,
}

impl DiagramOptions {
    /// A static view of a whole finished run.
    pub fn still(width: f64, axis: Axis, breaches: Vec<Violation>) -> Self {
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
            reach: HistogramExtent::default(),
        }
    }
}
