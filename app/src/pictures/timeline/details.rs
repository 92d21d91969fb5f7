//! Renders the details of a timeline's chip: the sentences, the SQL and the results of its steps.

use leptos::prelude::*;

use super::chips::{Chip, Look, step_numbers};
use super::{MARKED, Moment, Timeline};
use crate::platform::reactive::Each;
use crate::ui::highlight;

const HINT: &str = "Select a step, or use \u{2190} \u{2192}";
/// The moments of a chip whose details are shown.
const DETAILS_MAX: usize = 5;

/// The style sheet shows the details that follow the selected chip.
pub(super) fn view(timeline: &Timeline, chip: &Chip) -> AnyView {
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

/// The title of a chip's details.
fn steps(actor: Option<&str>, first: Option<&str>, last: Option<&str>) -> String {
    let numbers = first.zip(last).map(|(first, last)| match first == last {
        true => format!("step {first}"),
        false => format!("steps {first} to {last}"),
    });
    Vec::from_iter(actor.map(str::to_owned).into_iter().chain(numbers)).join(", ")
}
