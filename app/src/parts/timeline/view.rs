//! Renders a timeline: its chips and their details as HTML, and its arrows and its level as SVG behind them.
//!
//! Everything has two places. On a wide screen time runs to the right, and on a phone downwards, one chip in each row.

use std::fmt::Write;

use leptos::prelude::*;

use super::chips::{Look, step_numbers};
use super::layout::{Layout, Placed};
use super::{Level, Moment, Timeline};
use crate::platform::reactive::Each;
use crate::words::timeline as words;

/// The id of the selected chip of an unfinished run.
pub(crate) const LATEST: &str = "timeline-latest";
/// The moments of a chip whose details are shown.
const DETAILS_MAX: usize = 5;
/// The level's height and the heights of its lowest and highest value, in lanes. The style sheet has the first too.
const LEVEL_HEIGHT: f64 = 1.5;
const LOWEST: f64 = 1.35;
const HIGHEST: f64 = 0.65;
/// Half a chip's share of its lane, on a wide screen and on a phone.
const HALF_HEIGHT: f64 = 0.29;
const HALF_WIDTH: f64 = 0.42;
/// Where arrows run side by side between two lanes: from -1 at the chips of the lane that they leave, to 1 at the next.
const TRACKS: [f64; 3] = [0.15, -0.25, -0.65];

/// A message between two chips.
struct Arrow {
    from: usize,
    to: usize,
    is_repeat: bool,
    /// One of [`TRACKS`].
    track: f64,
}

/// A stretch of the level with one value.
struct Plateau<'a> {
    /// The chip at which it begins; none at the start of the run.
    chip: Option<usize>,
    value: &'a str,
    x: f64,
    /// In lanes, from the top of the picture.
    y: f64,
    is_wrong: bool,
}

/// The picture, and below it the details of the selected step.
#[component]
pub fn TimelineView(
    /// The run.
    timeline: Timeline,
) -> impl IntoView {
    let layout = Layout::of(&timeline);
    let (arrows, lanes) = (arrows(&timeline, &layout), timeline.lanes.len());
    let plateaus = timeline.level.as_ref().map(|level| plateaus(level, &layout, lanes)).unwrap_or_default();
    let selected = selected(&timeline, &layout, &plateaus);
    let chips =
        (0..layout.chips.len()).map(|index| chip(&timeline, &layout, &arrows, index, selected)).each();
    let names = timeline.lanes.iter().map(|name| view! { <b title=name.clone()>{name.clone()}</b> }).each();
    let level = timeline.level.as_ref().map(|Level { name, column, .. }| {
        view! { <p class="timeline-level-name"><b>{name.clone()}</b>" "<span>{column.clone()}</span></p> }
    });
    let values = timeline.level.as_ref().map(|level| values(level, &plateaus));
    let height = lanes as f64 + if level.is_some() { LEVEL_HEIGHT } else { 0.0 };
    let style = format!(
        "--width:{:.2};--lanes:{lanes};--height:{height};--rows:{};--columns:{}",
        layout.width.max(1.0),
        layout.chips.len(),
        lanes + usize::from(level.is_some()),
    );
    let drawings = drawings(&layout, &arrows, &plateaus, lanes, height);
    let caption = repeat_caption(&layout, &arrows);
    // The form keeps the radio buttons of several timelines apart. With this method it cannot be submitted.
    view! {
        <form class="run-timeline" method="dialog" data-testid="run-timeline" style=style>
            <div class="timeline-scroller">
                <div class="timeline-picture" role="radiogroup" aria-label=words::TIMELINE>
                    <div class="timeline-names">{names}{level}</div>
                    {drawings}{caption}{chips}{values}
                </div>
            </div>
        </form>
    }
    .into_any()
}

/// The last step of the cause, or else the one that made the value wrong.
fn selected(timeline: &Timeline, layout: &Layout, plateaus: &[Plateau<'_>]) -> usize {
    let wrong = plateaus.iter().find(|plateau| plateau.is_wrong).and_then(|plateau| plateau.chip);
    let cause = layout.chips.iter().rposition(|placed| placed.chip.is_cause);
    cause.or(wrong).filter(|_| !timeline.is_unfinished).unwrap_or(layout.chips.len().saturating_sub(1))
}

fn chip(timeline: &Timeline, layout: &Layout, arrows: &[Arrow], index: usize, selected: usize) -> AnyView {
    let (placed, is_selected) = (&layout.chips[index], index == selected);
    let Placed { chip, width, .. } = placed;
    let look = match chip.look {
        Look::Plain => "plain",
        Look::Uncommitted => "uncommitted",
        Look::Message => "message",
        Look::Wait => "wait",
        Look::Failure => "failure",
        Look::Fault => "fault",
        Look::Folded => "folded",
        Look::Gap => "gap",
    };
    let source =
        arrows.iter().find(|arrow| arrow.to == index).map(|arrow| layout.chips[arrow.from].chip.lane);
    let side = source.map(|lane| if lane < chip.lane { "before" } else { "after" });
    let style = format!("--x:{:.2};--size:{width:.2};--row:{index};--y:{}", placed.middle(), chip.lane);
    let actor = timeline.lanes.get(chip.lane).cloned().unwrap_or_default();
    let name = words::chip(&actor, &chip.label.replace('\n', " "), chip.is_cause);
    let id = (is_selected && timeline.is_unfinished).then_some(LATEST);
    view! {
        <label
            class="timeline-chip"
            id=id
            style=style
            data-testid="timeline-step"
            data-actor=actor
            data-look=look
            data-cause=chip.is_cause.then_some("true")
            data-arrow=side
        >
            <input type="radio" name="step" aria-label=name checked=is_selected prop:checked=is_selected />
            <span>{chip.label.clone()}</span>
        </label>
        {details(timeline, placed)}
    }
    .into_any()
}

fn details(timeline: &Timeline, Placed { chip, .. }: &Placed) -> AnyView {
    let moments = &timeline.moments[chip.moments.clone()];
    let is_mixed = moments.iter().any(|moment| moment.lane != chip.lane);
    let step = |Moment { lane, line, .. }: &Moment| {
        let actor = timeline
            .lanes
            .get(*lane)
            .filter(|_| is_mixed && line.sentence.is_none())
            .map(|name| view! { <b>{name.clone()}</b> });
        let code = line.code.iter().map(|fragments| {
            view! { <code>{fragments.iter().map(|(_, text)| text.as_str()).collect::<String>()}</code> }
        });
        let results = line.results.iter().chain(&line.changes).chain(&line.tag);
        let results = results.map(|text| view! { <small>{text.clone()}</small> }).each();
        let sentence = line.sentence.clone().map(|sentence| view! { <span>{sentence}</span> });
        view! { <li>{actor}{sentence}{code.each()}{results}</li> }
    };
    let numbers = step_numbers(moments);
    let actor = timeline.lanes.get(chip.lane).filter(|_| !is_mixed);
    let title = words::steps(actor.map(String::as_str), numbers.first().copied(), numbers.last().copied());
    let open = (chip.look == Look::Uncommitted).then_some(words::UNCOMMITTED);
    let more = moments.len().checked_sub(DETAILS_MAX).filter(|more| *more > 0);
    let more = more.map(|more| view! { <li><small>{crate::words::step_view::folded(more)}</small></li> });
    view! {
        <div class="timeline-details" data-testid="timeline-details">
            <p><b>{title}</b><small>{open}</small><small class="timeline-hint">{words::HINT}</small></p>
            <ul>{moments.iter().take(DETAILS_MAX).map(step).each()}{more}</ul>
        </div>
    }
    .into_any()
}

/// An arrow that begins or ends in a fold is left out.
fn arrows(timeline: &Timeline, layout: &Layout) -> Vec<Arrow> {
    let find = |moment| layout.find(moment).filter(|index| !layout.chips[*index].chip.look.is_fold());
    let lane = |chip: usize| layout.chips[chip].chip.lane;
    let mut arrows: Vec<Arrow> = Vec::new();
    for (index, moment) in timeline.moments.iter().enumerate() {
        let Some((from, to)) = moment.source.and_then(find).zip(find(index)) else { continue };
        if from < to && lane(from) != lane(to) {
            let beside =
                arrows.iter().filter(|other| lane(other.from) == lane(from) && other.to > from).count();
            arrows.push(Arrow {
                from,
                to,
                is_repeat: moment.is_repeat,
                track: TRACKS[beside % TRACKS.len()],
            });
        }
    }
    arrows
}

/// The direction in which an arrow crosses the lanes, and the place between two lanes where it runs along them.
fn gutter(layout: &Layout, arrow: &Arrow, half: f64) -> (f64, f64) {
    let (from, to) = (layout.chips[arrow.from].chip.lane as f64, layout.chips[arrow.to].chip.lane as f64);
    let direction = (to - from).signum();
    (direction, from + 0.5 + direction * (0.5 + arrow.track * (0.5 - half)))
}

/// An arrow leaves its chip, runs between two lanes, and crosses the others at its target. `point` writes a time and a
/// place across the lanes as coordinates.
fn path(
    layout: &Layout,
    arrow: &Arrow,
    times: [f64; 2],
    half: f64,
    radius: f64,
    point: fn(f64, f64) -> String,
) -> String {
    let (direction, gutter) = gutter(layout, arrow, half);
    let edge = |chip: usize, side: f64| layout.chips[chip].chip.lane as f64 + 0.5 + side * half;
    let ([start, end], from, to) = (times, edge(arrow.from, direction), edge(arrow.to, -direction));
    let radius = radius.min((end - start) / 2.0);
    let bend = gutter + direction * (0.5 - half) * (1.0 - TRACKS[0]);
    format!(
        "M{}Q{} {}L{}Q{} {}L{}",
        point(start, from),
        point(start, gutter),
        point(start + radius, gutter),
        point(end - radius, gutter),
        point(end, gutter),
        point(end, bend),
        point(end, to),
    )
}

/// Names the first arrow of a repeated message that is long enough.
fn repeat_caption(layout: &Layout, arrows: &[Arrow]) -> Option<AnyView> {
    const LENGTH_MIN: f64 = 13.0;
    let middle = |chip: usize| layout.chips[chip].middle();
    let arrow =
        arrows.iter().find(|arrow| arrow.is_repeat && middle(arrow.to) - middle(arrow.from) > LENGTH_MIN)?;
    let style = format!(
        "--x:{:.2};--y:{}",
        middle(arrow.to) - LENGTH_MIN / 2.0,
        gutter(layout, arrow, HALF_HEIGHT).1
    );
    Some(view! { <span class="timeline-caption" style=style>{words::SAME_MESSAGE}</span> }.into_any())
}

/// Numbers are drawn to scale, from zero. Other values rise in the order in which they first appear.
fn plateaus<'a>(level: &'a Level, layout: &Layout, lanes: usize) -> Vec<Plateau<'a>> {
    let wrong_from = level.wrong_from();
    let plateau = |chip: Option<usize>, value, is_wrong| Plateau {
        chip,
        value,
        x: chip.map_or(0.0, |chip| layout.chips[chip].middle()),
        y: 0.0,
        is_wrong,
    };
    let start = level.start.as_deref().unwrap_or(words::NO_ROW);
    let mut all = vec![plateau(None, start, wrong_from.is_some() && level.changes.is_empty())];
    for (index, (moment, value)) in level.changes.iter().enumerate() {
        let Some(chip) = layout.find(*moment) else { continue };
        all.pop_if(|last| last.chip == Some(chip));
        all.push(plateau(Some(chip), value, wrong_from.is_some_and(|first| index >= first)));
    }
    let number = |value: &str| value.parse::<f64>().ok().filter(|number| number.is_finite());
    let numbers: Option<Vec<f64>> = all.iter().map(|plateau| number(plateau.value)).collect();
    let heights = numbers.unwrap_or_else(|| {
        let rank = |own: &Plateau<'_>| all.iter().position(|first| first.value == own.value);
        all.iter().map(|own| rank(own).unwrap_or(0) as f64).collect()
    });
    let (low, high) =
        heights.iter().fold((0.0, 0.0), |(low, high), height| (height.min(low), height.max(high)));
    for (plateau, height) in all.iter_mut().zip(heights) {
        let share = if high > low { (height - low) / (high - low) } else { 0.0 };
        plateau.y = lanes as f64 + LOWEST + share * (HIGHEST - LOWEST);
    }
    all
}

fn values(level: &Level, plateaus: &[Plateau<'_>]) -> Vec<AnyView> {
    let value = |(index, plateau): (usize, &Plateau<'_>)| {
        let next = plateaus.get(index + 1);
        let anomaly = level.anomaly.clone().filter(|_| next.is_none());
        let anomaly = anomaly.map(|name| view! { <strong data-testid="timeline-anomaly">{name}</strong> });
        let row = plateau.chip.unwrap_or(0);
        let mut style = format!("--x:{:.2};--y:{:.2};--row:{row}", plateau.x, plateau.y);
        if let Some(next) = next {
            let _ = write!(style, ";--until:{:.2};--until-row:{}", next.x, next.chip.unwrap_or(0));
        }
        view! {
            <p class="timeline-value" style=style data-wrong=plateau.is_wrong.then_some("true")>
                <b data-testid="timeline-value">{plateau.value.to_owned()}</b>{anomaly}
            </p>
        }
    };
    plateaus.iter().enumerate().map(value).each()
}

/// The lines of both directions. They are stretched to the picture's size.
fn drawings(
    layout: &Layout,
    arrows: &[Arrow],
    plateaus: &[Plateau<'_>],
    lanes: usize,
    height: f64,
) -> AnyView {
    let across: fn(f64, f64) -> String = |time, lane| format!("{time:.2} {lane:.2}");
    let down: fn(f64, f64) -> String = |time, lane| format!("{lane:.2} {time:.2}");
    let (mut wide, mut narrow) = (Vec::new(), Vec::new());
    let floor = lanes as f64 + LOWEST;
    for (index, Plateau { chip, x, y, is_wrong, .. }) in plateaus.iter().enumerate() {
        let end = plateaus.get(index + 1).map_or(layout.width, |next| next.x);
        let before = plateaus[index.saturating_sub(1)].y;
        let (area, line) = if *is_wrong { ("wrong-area", "wrong-level") } else { ("area", "level") };
        wide.push((area, format!("M{}V{y:.2}H{end:.2}V{floor}", across(*x, floor))));
        if let Some(chip) = chip {
            let lane = layout.chips[*chip].chip.lane as f64 + 0.5;
            wide.push(("guide", format!("M{}V{y:.2}", across(*x, lane))));
            narrow.push(("guide", format!("M{}H{lanes}", down(*chip as f64 + 0.5, lane))));
        }
        wide.push((line, format!("M{}V{y:.2}H{end:.2}", across(*x, before))));
    }
    for arrow in arrows {
        let (kind, ends) = (if arrow.is_repeat { "repeat" } else { "message" }, [arrow.from, arrow.to]);
        wide.push((
            kind,
            path(layout, arrow, ends.map(|chip| layout.chips[chip].middle()), HALF_HEIGHT, 1.4, across),
        ));
        narrow.push((kind, path(layout, arrow, ends.map(|chip| chip as f64 + 0.5), HALF_WIDTH, 0.2, down)));
    }
    let drawing = |class: &'static str, size: String, paths: Vec<(&'static str, String)>| {
        let paths = paths.into_iter().map(|(kind, d)| view! { <path data-line=kind d=d></path> }).each();
        view! { <svg class=class viewBox=format!("0 0 {size}") preserveAspectRatio="none" aria-hidden="true">{paths}</svg> }
    };
    let columns = (lanes + usize::from(!plateaus.is_empty())) as f64;
    let wide = drawing("timeline-across", across(layout.width.max(1.0), height), wide);
    let narrow = drawing("timeline-down", down(layout.chips.len().max(1) as f64, columns), narrow);
    (wide, narrow).into_any()
}
