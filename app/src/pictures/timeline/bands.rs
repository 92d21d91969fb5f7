//! Places the bands of a timeline: the stretches of a lane during which a lease, a pause or an outage lasts.

use std::ops::{Range, RangeInclusive};

use serde::{Deserialize, Serialize};

use super::Timeline;
use super::layout::Layout;

/// The edges of a band, in lanes from the top of its lane. It encloses the chips, and has its label above them.
const TOP: f64 = -0.09;
const BOTTOM: f64 = 0.86;
/// A pause is a stripe between the chips, because it may lie inside a lease. The style sheet has these numbers too.
const PAUSE_TOP: f64 = 0.35;
const PAUSE_BOTTOM: f64 = 0.65;
/// The distance by which a band reaches beyond its last chip, in em. Less than the gap between two chips.
const OVERHANG: f64 = 0.3;

/// Something that lasts while steps happen.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Band {
    pub lane: usize,
    pub kind: BandKind,
    pub label: String,
    /// The index of the first moment during the band, in any lane.
    pub first: usize,
    /// Whether the band began before that moment, and not with it.
    pub begins_earlier: bool,
    /// The index of the last moment during the band; `None` if the band outlasts the picture.
    pub last: Option<usize>,
    /// A word for an end that no step shows, such as "expired".
    pub ending: Option<String>,
}

/// What a band stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum BandKind {
    /// The lock service counts the lane's actor as the holder.
    Lease,
    /// The lease may have expired: the lock service has its own clock, and the journal does not say when.
    LeaseInDoubt,
    Pause,
    /// The lane's service cannot be reached.
    Outage,
}

/// A band with its place. Lengths are in em.
pub(crate) struct PlacedBand<'a> {
    pub band: &'a Band,
    /// The indexes of the chips during the band.
    pub chips: RangeInclusive<usize>,
    pub left: f64,
    pub right: f64,
    /// Its extent on a phone, where each chip has a row.
    pub(super) rows: Range<f64>,
    /// The band's ending, once the run is revealed that far.
    pub ending: Option<&'a str>,
}

impl PlacedBand<'_> {
    /// The upper edge, in lanes from the top of the picture.
    pub fn top(&self) -> f64 {
        self.band.lane as f64 + if self.band.kind == BandKind::Pause { PAUSE_TOP } else { TOP }
    }

    /// The lower edge.
    pub fn bottom(&self) -> f64 {
        self.band.lane as f64 + if self.band.kind == BandKind::Pause { PAUSE_BOTTOM } else { BOTTOM }
    }
}

/// Places the bands that have begun. A band that lies within one fold is left out with its steps.
pub(super) fn place<'a>(timeline: &'a Timeline, layout: &Layout) -> Vec<PlacedBand<'a>> {
    timeline.bands.iter().filter_map(|band| place_one(band, layout)).collect()
}

fn place_one<'a>(band: &'a Band, layout: &Layout) -> Option<PlacedBand<'a>> {
    let first = layout.find(band.first)?;
    let last = band.last.and_then(|moment| layout.find(moment));
    let opening = &layout.chips[first];
    if opening.chip.look.is_fold() && last == Some(first) {
        return None;
    }
    let left = match first.checked_sub(1) {
        _ if opening.chip.look.is_fold() => opening.middle(),
        _ if band.kind == BandKind::Pause && !band.begins_earlier => opening.right(),
        _ if !band.begins_earlier => opening.middle(),
        Some(previous) => layout.chips[previous].right() + OVERHANG,
        None => 0.0,
    };
    let right = match last.map(|last| &layout.chips[last]) {
        // Another band may begin in the same fold.
        Some(closing) if closing.chip.look.is_fold() => closing.middle(),
        Some(closing) => closing.right() + OVERHANG,
        None => layout.known_until(),
    };
    if right <= left {
        return None;
    }
    let ending = last.and(band.ending.as_deref());
    let chips = first..=last.unwrap_or(layout.chips.len() - 1);
    let is_fold = |chip: usize| layout.chips[chip].chip.look.is_fold();
    let top = first as f64 + if band.begins_earlier && !is_fold(first) { 0.0 } else { 0.5 };
    let bottom = *chips.end() as f64 + if last.is_some_and(is_fold) { 0.5 } else { 1.0 };
    Some(PlacedBand { band, chips, left, right, rows: top..bottom, ending })
}
