//! Renders a timeline: its chips and their details as HTML, and its arrows and its level as SVG behind them.
//!
//! Everything has two places. On a wide screen time runs to the right, and on a phone downwards, one chip in each row.

use leptos::prelude::*;

use super::chips::{Look, step_numbers};
use super::layout::{Layout, Placed};
use super::levels::{self, Band, Plateau};
use super::{Level, MARKED, Moment, Timeline};
use crate::platform::reactive::Each;
use crate::ui::highlight;

const HINT: &str = "Select a step, or use \u{2190} \u{2192}";

/// The id of the selected chip of an unfinished run.
const LATEST: &str = "timeline-latest";
/// The moments of a chip whose details are shown.
const DETAILS_MAX: usize = 5;
/// Half a chip's share of its lane, on a wide screen and on a phone.
const HALF_HEIGHT: f64 = 0.29;
const HALF_WIDTH: f64 = 0.42;
/// On a phone, chips are narrower in a run with a compensation. The style sheet has this too.
const HALF_WIDTH_BESIDE_UNDO: f64 = 0.36;
/// Where arrows run side by side between two lanes: from -1 at the chips of the lane that they leave, to 1 at the next.
const TRACKS: [f64; 3] = [0.15, -0.25, -0.65];

/// A message between two chips, or a step and its compensation.
struct Arrow {
    from: usize,
    to: usize,
    is_repeat: bool,
    /// Whether `to` undoes `from`, so that the arrow points back.
    is_undo: bool,
    /// One of [`TRACKS`].
    track: f64,
}

/// The picture, and below it the details of the selected step.
#[component]
pub fn TimelineView(
    /// The run.
    timeline: Timeline,
) -> impl IntoView {
    let layout = Layout::of(&timeline);
    let (arrows, lanes) = (arrows(&timeline, &layout), timeline.lanes.len());
    let bands = levels::bands(&timeline, &layout);
    let selected = timeline.playback.is_none().then(|| selected(&timeline, &layout, &bands));
    let chips =
        (0..layout.chips.len()).map(|index| chip(&timeline, &layout, &arrows, index, selected)).each();
    let names = timeline
        .lanes
        .iter()
        .map(|name| view! { <b title=name.clone()>{lane_name(&timeline, name)}</b> })
        .each();
    let level_names = timeline.levels().map(|Level { name, column, .. }| {
        view! { <p class="timeline-level-name"><b>{name.clone()}</b>" "<span>{column.clone()}</span></p> }
    });
    let level_names = level_names.each();
    let values = bands.iter().map(|band| levels::values(band, &timeline, &layout)).each();
    let band_height = levels::band_height(&timeline);
    let height = lanes as f64 + bands.len() as f64 * band_height;
    let style = format!(
        "--width:{:.2};--lanes:{lanes};--height:{height:.2};--band-height:{band_height};--rows:{};--columns:{}",
        layout.width.max(1.0),
        layout.chips.len(),
        lanes + bands.len(),
    );
    let drawings = drawings(&layout, &arrows, &bands, lanes, height);
    let caption = repeat_caption(&layout, &arrows);
    // The form keeps the radio buttons of several timelines apart. With this method it cannot be submitted.
    view! {
        <form class="run-timeline" method="dialog" data-testid="run-timeline" style=style>
            <div class="timeline-scroller">
                <div class="timeline-picture" role="radiogroup" aria-label="Timeline">
                    <div class="timeline-names">{names}{level_names}</div>
                    {drawings}{caption}{chips}{values}
                </div>
            </div>
        </form>
    }
    .into_any()
}

/// Only a lab's run has a playback. The sessions of a user's script or test keep their own names.
fn lane_name(timeline: &Timeline, actor: &str) -> String {
    if timeline.playback.is_some() { lab_actor(actor) } else { actor.to_owned() }
}

/// The last step of the cause, or else the one that made the value wrong.
fn selected(timeline: &Timeline, layout: &Layout, bands: &[Band<'_>]) -> usize {
    let mut plateaus = bands.iter().flat_map(|band| &band.plateaus);
    let wrong = plateaus.find(|plateau| plateau.is_wrong).and_then(|plateau| plateau.chip);
    let cause = layout.chips.iter().rposition(|placed| placed.chip.is_cause);
    cause.or(wrong).filter(|_| !timeline.is_unfinished).unwrap_or(layout.chips.len().saturating_sub(1))
}

fn chip(
    timeline: &Timeline,
    layout: &Layout,
    arrows: &[Arrow],
    index: usize,
    selected: Option<usize>,
) -> AnyView {
    let (placed, is_selected) = (&layout.chips[index], Some(index) == selected);
    let Placed { chip, width, .. } = placed;
    let look = match chip.look {
        Look::Plain => "plain",
        Look::Uncommitted => "uncommitted",
        Look::Message => "message",
        Look::Wait => "wait",
        Look::Failure => "failure",
        Look::Fault => "fault",
        Look::Undo => "undo",
        Look::Asked => "asked",
        Look::Folded => "folded",
        Look::Gap => "gap",
    };
    let source = arrows
        .iter()
        .find(|arrow| arrow.to == index && !arrow.is_undo)
        .map(|arrow| layout.chips[arrow.from].chip.lane);
    let side = source.map(|lane| if lane < chip.lane { "before" } else { "after" });
    let is_undone = arrows.iter().any(|arrow| arrow.from == index && arrow.is_undo);
    let side = if is_undone { Some("undone") } else { side };
    let style = format!("--x:{:.2};--size:{width:.2};--row:{index};--y:{}", placed.middle(), chip.lane);
    let actor = timeline.lanes.get(chip.lane).cloned().unwrap_or_default();
    let name = chip_text(&actor, &chip.label.replace('\n', " "), chip.is_cause);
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
        {(chip.look != Look::Asked).then(|| details(timeline, placed))}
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
        // Code without a sentence comes from a user's service, and may be a request or a message.
        let code = line.code.iter().map(|fragments| statement(fragments, line.sentence.is_some()));
        let results = line.results.iter().chain(&line.changes).chain(&line.tag);
        let results = results.map(|text| view! { <small>{text.clone()}</small> }).each();
        let sentence = line.sentence.clone().map(|sentence| view! { <span>{sentence}</span> });
        view! { <li>{actor}{sentence}{code.each()}{results}</li> }
    };
    let numbers = step_numbers(moments);
    let actor = timeline.lanes.get(chip.lane).filter(|_| !is_mixed);
    let title = steps(actor.map(String::as_str), numbers.first().copied(), numbers.last().copied());
    let open = (chip.look == Look::Uncommitted).then_some("not committed yet");
    let more = moments.len().checked_sub(DETAILS_MAX).filter(|more| *more > 0);
    let more = more.map(|more| view! { <li><small>{crate::pictures::step_view::folded(more)}</small></li> });
    view! {
        <div class="timeline-details" data-testid="timeline-details">
            <p><b>{title}</b><small>{open}</small><small class="timeline-hint">{HINT}</small></p>
            <ul>{moments.iter().take(DETAILS_MAX).map(step).each()}{more}</ul>
        </div>
    }
    .into_any()
}

fn statement(fragments: &[(&'static str, String)], is_sql: bool) -> AnyView {
    let show = |text: String| if is_sql { highlight::view(&text) } else { text.into_any() };
    let join = |part: &[(&str, String)]| part.iter().map(|(_, text)| text.as_str()).collect::<String>();
    let Some(at) = fragments.iter().position(|(class, _)| *class == MARKED) else {
        return view! { <code>{show(join(fragments))}</code> }.into_any();
    };
    let (before, marked, after) =
        (join(&fragments[..at]), fragments[at].1.clone(), join(&fragments[at + 1..]));
    view! { <code>{show(before)}<mark>{marked}</mark>{show(after)}</code> }.into_any()
}

/// An arrow that begins or ends in a fold is left out.
fn arrows(timeline: &Timeline, layout: &Layout) -> Vec<Arrow> {
    let find = |moment| layout.find(moment).filter(|index| !layout.chips[*index].chip.look.is_fold());
    let lane = |chip: usize| layout.chips[chip].chip.lane;
    let mut arrows: Vec<Arrow> = Vec::new();
    for (index, moment) in timeline.moments.iter().enumerate() {
        let Some((from, to)) = moment.source.and_then(find).zip(find(index)) else { continue };
        let is_undo = layout.chips[to].chip.look == Look::Undo;
        if from < to && (is_undo || lane(from) != lane(to)) {
            let beside =
                arrows.iter().filter(|other| lane(other.from) == lane(from) && other.to > from).count();
            arrows.push(Arrow {
                from,
                to,
                is_repeat: moment.is_repeat,
                is_undo,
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

/// A compensation's arrow arches back over the steps between, by about `rise` lanes. An arch that spans another is higher.
fn arch(
    layout: &Layout,
    arrow: &Arrow,
    times: [f64; 2],
    half: f64,
    rise: f64,
    point: fn(f64, f64) -> String,
) -> String {
    let edge = |chip: usize| layout.chips[chip].chip.lane as f64 + 0.5 - half;
    let ([start, end], from, to) = (times, edge(arrow.from), edge(arrow.to));
    let top = from - rise * (1.0 - 1.3 * arrow.track);
    format!(
        "M{}L{}C{} {} {}",
        point(end, to),
        point(end, from),
        point(end, top),
        point(start, top),
        point(start, from)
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
    Some(view! { <span class="timeline-caption" style=style>"the same message"</span> }.into_any())
}

/// The lines of both directions. They are stretched to the picture's size.
fn drawings(layout: &Layout, arrows: &[Arrow], bands: &[Band<'_>], lanes: usize, height: f64) -> AnyView {
    let across: fn(f64, f64) -> String = |time, lane| format!("{time:.2} {lane:.2}");
    let down: fn(f64, f64) -> String = |time, lane| format!("{lane:.2} {time:.2}");
    let (mut wide, mut narrow) = (Vec::new(), Vec::new());
    for Band { plateaus, floor, column, .. } in bands {
        for (index, Plateau { chip, x, y, is_wrong, .. }) in plateaus.iter().enumerate() {
            let end = plateaus.get(index + 1).map_or(layout.known_until(), |next| next.x);
            let before = plateaus[index.saturating_sub(1)].y;
            let (area, line) = if *is_wrong { ("wrong-area", "wrong-level") } else { ("area", "level") };
            wide.push((area, format!("M{}V{y:.2}H{end:.2}V{floor:.2}", across(*x, *floor))));
            if let Some(chip) = chip {
                let lane = layout.chips[*chip].chip.lane as f64 + 0.5;
                wide.push(("guide", format!("M{}V{y:.2}", across(*x, lane))));
                narrow.push(("guide", format!("M{}H{column}", down(*chip as f64 + 0.5, lane))));
            }
            wide.push((line, format!("M{}V{y:.2}H{end:.2}", across(*x, before))));
        }
    }
    for arrow in arrows {
        let ends = [arrow.from, arrow.to];
        let (middles, rows) =
            (ends.map(|chip| layout.chips[chip].middle()), ends.map(|chip| chip as f64 + 0.5));
        if arrow.is_undo {
            wide.push(("undo", arch(layout, arrow, middles, HALF_HEIGHT, 0.45, across)));
            narrow.push(("undo", arch(layout, arrow, rows, HALF_WIDTH_BESIDE_UNDO, 0.13, down)));
        } else {
            let kind = if arrow.is_repeat { "repeat" } else { "message" };
            wide.push((kind, path(layout, arrow, middles, HALF_HEIGHT, 1.4, across)));
            narrow.push((kind, path(layout, arrow, rows, HALF_WIDTH, 0.2, down)));
        }
    }
    let drawing = |class: &'static str, size: String, paths: Vec<(&'static str, String)>| {
        let paths = paths.into_iter().map(|(kind, d)| view! { <path data-line=kind d=d></path> }).each();
        view! { <svg class=class viewBox=format!("0 0 {size}") preserveAspectRatio="none" aria-hidden="true">{paths}</svg> }
    };
    let columns = (lanes + bands.len()) as f64;
    let wide = drawing("timeline-across", across(layout.width.max(1.0), height), wide);
    let narrow = drawing("timeline-down", down(layout.chips.len().max(1) as f64, columns), narrow);
    (wide, narrow).into_any()
}

/// The name of a chip for screen readers.
fn chip_text(actor: &str, label: &str, is_cause: bool) -> String {
    format!("{actor}: {label}{}", if is_cause { " (cause)" } else { "" })
}

/// The title of a chip's details.
fn steps(actor: Option<&str>, first: Option<&str>, last: Option<&str>) -> String {
    let numbers = first.zip(last).map(|(first, last)| match first == last {
        true => format!("step {first}"),
        false => format!("steps {first} to {last}"),
    });
    Vec::from_iter(actor.map(str::to_owned).into_iter().chain(numbers)).join(", ")
}

/// A lab's actor in a picture, where a buyer has the same name as in a scene.
fn lab_actor(actor: &str) -> String {
    actor.strip_prefix("buyer-").map_or_else(|| actor.to_owned(), |number| format!("Buyer {number}"))
}
