//! Computes the maximum height at which a diagram is visible without scrolling.

use leptos::prelude::{document, window};
use web_sys::{Element, HtmlElement};

use crate::labs::state::replay::Replay;
use crate::pictures::diagram::lanes::LaneLayout;
use crate::pictures::diagram::picture::{DiagramOptions, View};
use crate::platform::browser::OUTCOME;

/// The media query for the single-column layout of `style/pages/dock.css` and `style/pages/choosing.css`.
const ONE_COLUMN: &str = "(max-width: 61.99rem)";
/// The media query for a low window in `style/parts/diagram.css`.
const LOW_WINDOW: &str = "(min-width: 62rem) and (max-height: 48rem)";
/// The approximate height above the diagram in a low window: verdict, scrubber, tools and caption.
const ABOVE_PX: f64 = 330.0;
/// The smallest factor by which lanes are shrunk. In lower lanes, labels overlap the lane above.
const SHARE_MIN: f64 = 0.75;
/// The fraction of the window that a diagram may take: in a lesson, and in a comparison with two rows or one.
const SHARES: [(&str, f64); 3] =
    [(".lesson", 0.6), (".contenders:has(> :nth-child(4))", 0.26), (".contenders", 0.5)];
/// The margin below the lanes.
const BELOW_PX: f64 = 24.0;

/// Returns the height in a presentation, which leaves space for the caption and optionally for the legend.
pub(super) fn presented(picture: &HtmlElement, with_legend: bool) -> Option<f64> {
    let Some(free) = below_outcome(picture) else {
        let (_, share) =
            SHARES.iter().find(|(around, _)| picture.closest(around).is_ok_and(|it| it.is_some()))?;
        return Some(window_height()? * share);
    };
    Some(free - height(".diagram-told") - if with_legend { height(".legend") } else { 0.0 })
}

/// Returns the height while evidence is shown. Its next item may be in any lane.
pub(super) fn for_proof(picture: &HtmlElement) -> Option<f64> {
    Some(below_outcome(picture)? - if matches(ONE_COLUMN) { height(".run-bar") } else { 0.0 })
}

/// The height in a manual run with its choices below the diagram; nothing otherwise.
pub(super) fn manual(picture: &HtmlElement) -> Option<f64> {
    let frame = picture.closest(".is-choosing .diagram-scroll").ok()??;
    matches(ONE_COLUMN).then(|| f64::from(frame.client_height()))
}

/// Returns the height in a low laptop window, so that the last lanes, where the rows show the damage, are visible.
/// Nothing is measured, because that would force a layout for each frame of a running run.
pub(super) fn in_low_window(picture: &HtmlElement, replay: Replay, look: &DiagramOptions) -> Option<f64> {
    picture.closest(".screen").ok()?.filter(|_| look.view != View::Map && matches(LOW_WINDOW))?;
    let wanted = replay.with_folded(|folded| LaneLayout::of(folded, false, false, None).height)?;
    Some((window_height()? - ABOVE_PX).max(wanted * SHARE_MIN))
}

/// Returns the space down to the window's edge when the outcome line is at the top of the window.
fn below_outcome(picture: &HtmlElement) -> Option<f64> {
    let top = |element: &Element| element.get_bounding_client_rect().top();
    let above = top(&picture.parent_element()?) - top(&document().get_element_by_id(OUTCOME)?);
    Some(window_height()? - above - BELOW_PX)
}

fn window_height() -> Option<f64> {
    window().inner_height().ok()?.as_f64()
}

fn height(selector: &str) -> f64 {
    let part = document().query_selector(selector).ok().flatten();
    part.map_or(0.0, |part| part.get_bounding_client_rect().height())
}

fn matches(query: &str) -> bool {
    window().match_media(query).ok().flatten().is_some_and(|query| query.matches())
}
