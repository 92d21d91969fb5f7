//! Shows the open idea in the scene's place: its question or its verdict, above its run on the labelled timeline.

use leptos::prelude::*;

use super::list;
use super::state::{Download, Frame, WhatIf};
use crate::dashboard::ideas::{IdeaRun, Label};
use crate::dashboard::text::scenes;
use crate::labs::recording;
use crate::learn::lesson::prose::line;
use crate::pictures::run_timeline::RunPicture;
use crate::pictures::share::{Story, Verdict};
use crate::platform::browser;
use crate::platform::reactive::{attribute, piece, piece_when};
use crate::platform::static_site::StaticSite;
use crate::ui::widgets::Button;

/// The id of the head.
pub(super) const HEAD: &str = "what-if-head";
/// The id of the button that returns to the scene.
const BACK: &str = "what-if-back";

/// The two lines above the picture.
#[derive(Clone, PartialEq)]
struct Sentences {
    is_verdict: bool,
    headline: String,
    caption: String,
}

/// The name of a label's colour in the style sheet.
pub(super) fn tone(label: Label) -> &'static str {
    if label == Label::Works { "good" } else { "bad" }
}

/// Renders the head and the picture.
pub fn show(what_if: WhatIf) -> AnyView {
    let frame = what_if.frame;
    // A screen reader must not hear the question again at each step.
    let sentences = Memo::new(move |_| frame.get().map(|frame| sentences(what_if, &frame)));
    let sentences = piece(move || {
        let Sentences { is_verdict, headline, caption } = sentences.get()?;
        Some(
            view! { <b data-testid=is_verdict.then_some("what-if-verdict")>{line(&headline)}</b>" "<span>{line(&caption)}</span> },
        )
    });
    let back = move || {
        browser::move_keyboard_focus(&list::button_id(&untrack(|| what_if.chosen()).unwrap_or_default()));
        what_if.close();
    };
    let skip = move || {
        Button::new("what-if-skip", scenes::SKIP).class("link-button").on_press(move || {
            browser::move_keyboard_focus(BACK);
            what_if.skip_to_end();
        })
    };
    let head_tone =
        attribute(move || frame.get().and_then(|frame| frame.ended().map(|run| tone(run.idea.label))));
    view! {
        <div class="idea-head" id=HEAD data-testid=HEAD data-tone=head_tone>
            <p aria-live="polite" aria-atomic="true">{sentences}</p>
            {piece_when(move || frame.get().is_some_and(|frame| frame.is_playing()), skip)}
            {Button::new(BACK, "Back to the scene").with_id().primary().on_press(back)}
        </div>
        <div class="idea-picture" data-testid="what-if-picture">
            {piece(move || frame.get().map(|frame| picture(what_if, &frame)))}
        </div>
    }
    .into_any()
}

/// The open idea with its whole run, for Share.
pub fn story(what_if: WhatIf, frame: &Frame) -> Story {
    let headline = heading(&what_if.question(&frame.id));
    let Some(run) = frame.run() else { return Story { headline, ..Story::default() } };
    let idea = &run.idea;
    let only_if = idea.only_if.as_ref().map(|condition| format!("Only if {condition}"));
    let mut story = Story {
        verdict: if idea.label == Label::Works { Verdict::Holds } else { Verdict::Broken },
        headline,
        values: Some(idea.verdict.clone()),
        timeline: run.picture.as_ref().map(RunPicture::timeline).unwrap_or_default(),
        notes: std::iter::once(idea.situation.clone()).chain(run.premise.clone()).collect(),
        cause: std::iter::once(idea.reason.clone()).chain(only_if).chain(idea.elsewhere.clone()).collect(),
        ..Story::default()
    };
    if run.picture.is_some() {
        story.engines.push(run.database.clone());
    } else {
        story
            .notes
            .push(format!("Not run here. The answer is the one that our tests get on {}.", run.database));
    }
    story
}

fn sentences(what_if: WhatIf, frame: &Frame) -> Sentences {
    match frame.ended() {
        Some(run) => Sentences {
            is_verdict: true,
            headline: run.idea.verdict.clone(),
            caption: run.idea.reason.clone(),
        },
        None => Sentences {
            is_verdict: false,
            headline: heading(&what_if.question(&frame.id)),
            caption: frame.run().map(|run| run.idea.situation.clone()).unwrap_or_default(),
        },
    }
}

fn picture(what_if: WhatIf, frame: &Frame) -> AnyView {
    match &frame.download {
        Download::Pending => {
            view! { <p class="idea-note" role="status">"Recording the run\u{2026}"</p> }.into_any()
        }
        Download::Failed(reason) => {
            let (id, problem) = (frame.id.clone(), recording::failed(reason));
            let retry = Button::new("what-if-retry", recording::RETRY).on_press(move || {
                browser::move_keyboard_focus(BACK);
                what_if.open(&id);
            });
            view! { <div class="idea-note"><p class="fault" role="alert">{problem}</p>{retry}</div> }
                .into_any()
        }
        Download::Ready(run) => (conditions(run, frame.is_playing()), timeline(run, frame.shown)).into_any(),
    }
}

fn timeline(run: &IdeaRun, shown: usize) -> AnyView {
    let Some(picture) = &run.picture else {
        let lacks = if StaticSite::current().is_some() { site_lacks } else { server_lacks };
        return view! { <p class="idea-note" data-testid="what-if-not-run">{line(&lacks(&run.database))}</p> }.into_any();
    };
    // The situation moves here once the verdict takes its place.
    let is_playing = shown < picture.steps.len();
    view! {
        {picture.view(shown)}
        <p class="idea-source">
            <b data-testid="what-if-premise">{run.premise.clone()}</b>" "
            {source(&run.database)}" "<span class:is-ahead=is_playing>{line(&run.idea.situation)}</span>
        </p>
    }
    .into_any()
}

/// The limits of the verdict. They keep their room while the run plays, so that the picture stays in place.
fn conditions(run: &IdeaRun, is_playing: bool) -> AnyView {
    let only_if = run.idea.only_if.as_deref().map(line);
    let only_if = only_if.map(|condition| view! { <b>"Only if "</b>{condition}" " });
    let elsewhere = run.idea.elsewhere.as_deref().map(line);
    view! { <p class="idea-conditions" class:is-ahead=is_playing data-testid="what-if-conditions">{only_if}{elsewhere}</p> }
        .into_any()
}

fn heading(question: &str) -> String {
    format!("What if {question}")
}

fn source(database: &str) -> String {
    format!("A real run, recorded on {database}; any fault is simulated.")
}

fn server_lacks(database: &str) -> String {
    format!(
        "Not run here: this server has no {database}. The answer is the one that our tests get on {database}. To see the run, install {database} and restart the server, or connect one with `--engine postgres=URL`."
    )
}

fn site_lacks(database: &str) -> String {
    format!(
        "Not run here: this site was recorded without {database}. The answer is the one that our tests get on {database}. To see the run, start Interleave with `--engine postgres=URL`."
    )
}
