//! Lists a scene's ideas. Each shows its label once its run has played, and the open one shows its code.

use leptos::prelude::*;
use model::shop::{CodeLine, Listing};

use super::stage;
use super::state::{Frame, WhatIf};
use crate::dashboard::ideas::{self, IdeaRun, Label};
use crate::dashboard::scene::code::listing_at;
use crate::dashboard::text::scenes;
use crate::learn::lesson::prose::line;
use crate::learn::lessons;
use crate::learn::subject::{self, Page, Subject};
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, piece, piece_when, press, text};

const ANOTHER: &str = "Another idea? Change the SQL with Edit and run, which tries every order.";

/// The characters of an unknown id that the page repeats.
const UNKNOWN_ID_MAX: usize = 60;
/// The width of the margin in an idea's listing.
const MARGIN: usize = 2;

/// Renders the tab's panel.
pub fn panel(what_if: WhatIf) -> AnyView {
    // The server records the runs while the user reads the list.
    effect(move || what_if.ids().iter().for_each(|id| what_if.download(id)));
    let unknown = piece(move || {
        let id: String = what_if.unknown()?.chars().take(UNKNOWN_ID_MAX).collect();
        Some(view! { <p class="fault" role="alert" data-testid="what-if-unknown">{unknown_text(&id)}</p> })
    });
    let another = piece_when(
        move || !what_if.is_open() && what_if.playback.stop.get().scene.twin(0).is_some(),
        || view! { <p class="idea-another live-only">{ANOTHER}</p> },
    );
    let run = Memo::new(move |_| what_if.frame.get()?.run().cloned());
    view! {
        <h2 class="idea-heading">{ideas::TAB}</h2>
        {unknown}
        <div class="idea-list">{piece(move || what_if.ids().into_iter().map(|id| button(what_if, id)).each())}</div>
        {another}
        {piece(move || run.get().map(|run| code(&run)))}
        {piece(move || assumptions(&what_if.frame.get()?))}
    }
    .into_any()
}

/// The id of an idea's button.
pub(super) fn button_id(id: &str) -> String {
    format!("idea-{id}")
}

fn button(what_if: WhatIf, name: String) -> AnyView {
    let question = line(&item(&what_if.question(&name)));
    let (element, id) = (button_id(&name), StoredValue::new(name.clone()));
    let is_chosen = move || what_if.chosen() == id.try_get_value();
    let label = move || what_if.label(&id.try_get_value()?);
    let badge = move || match label() {
        Some(Label::Works) => "works",
        Some(Label::StillBroken) => "still broken",
        Some(Label::Breaks) => "breaks",
        None if is_chosen() && what_if.frame.get().is_some_and(|frame| frame.is_playing()) => "playing",
        None => "Try",
    };
    let open = move || {
        what_if.open(&id.get_value());
        // On a phone the list is below the picture.
        browser::scroll_soon(stage::HEAD, false);
    };
    view! {
        <button
            type="button"
            id=element
            data-testid="what-if"
            data-idea=name
            aria-pressed=text(move || is_chosen().to_string())
            on:click=press(open)
        >
            <span>{question}</span>
            " "
            <b data-tone=attribute(move || label().map(stage::tone))>{text(badge)}</b>
        </button>
    }
    .into_any()
}

fn code(run: &IdeaRun) -> AnyView {
    let code_line = |written: &String| CodeLine {
        is_added: written.starts_with('+'),
        text: written.chars().skip(MARGIN).collect(),
        ..CodeLine::default()
    };
    let listing = Listing {
        title: "Its code; + marks what differs".to_owned(),
        lines: run.idea.code.iter().map(code_line).collect(),
        ..Listing::default()
    };
    let listing = listing_at(listing, Memo::new(|_| Some(u64::MAX)));
    view! { <div class="idea-code" data-testid="what-if-code">{listing}</div> }.into_any()
}

fn assumptions(frame: &Frame) -> Option<AnyView> {
    let run = frame.ended().filter(|run| !run.assumptions.is_empty())?;
    let items = run.assumptions.iter().map(|assumption| view! { <li>{assumption.clone()}</li> }).each();
    let details = view! {
        <details class="idea-assumptions" data-testid="what-if-assumptions">
            <summary>"All assumptions of the tested guarantee"</summary>
            <ul>{items}</ul>
        </details>
    };
    Some(details.into_any())
}

/// Renders the links of the open idea, which replace those of the scene.
pub fn links(what_if: WhatIf) -> AnyView {
    let lesson = text(move || {
        let id = what_if.chosen().unwrap_or_default();
        let (name, scene) =
            (id.split('/').next().unwrap_or_default(), what_if.playback.stop.get().scene.name);
        subject::link(
            Subject::of(Page::Scene, scene),
            Page::Lesson,
            name,
            format!("{}/{name}", lessons::PAGE),
        )
    });
    let lab_address = Memo::new(move |_| {
        let frame = what_if.frame.get()?;
        let address = frame.run().filter(|run| run.picture.is_some())?.lab_address.clone();
        Some(Subject::of(Page::Scene, what_if.playback.stop.get().scene.name)?.add_to(Page::Lab, address))
    });
    let step_through = |address: String| {
        view! { <a class="live-only" href=address data-testid="what-if-steps">"Step through this run"</a> }
    };
    view! {
        <a href=lesson data-testid="what-if-lesson">{scenes::LESSON}</a>
        {piece(move || lab_address.get().map(step_through))}
    }
    .into_any()
}

/// Renders the button that opens the list on a projector, which has no tabs.
pub fn projector_button(what_if: WhatIf) -> AnyView {
    let button = move || {
        view! {
            <button
                type="button"
                class="button"
                data-testid="what-if-toggle"
                aria-pressed=text(move || what_if.is_listed().to_string())
                on:click=press(move || what_if.toggle_list())
            >
                {ideas::TAB}
            </button>
        }
    };
    piece_when(move || what_if.playback.shop.layout.is_presenting.get() && !what_if.ids().is_empty(), button)
        .into_any()
}

/// An idea in the list, below the tab's name.
fn item(question: &str) -> String {
    format!("\u{2026} {question}")
}

fn unknown_text(id: &str) -> String {
    format!("This scene has no idea called \u{201c}{id}\u{201d}. Choose one of these.")
}
