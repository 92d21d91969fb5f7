//! Renders a question: its run up to the step that it asks about, and the answers, which play the rest.

use leptos::prelude::*;
use model::spec::catalog::Catalog;
use model::spec::{Pace, Spec};
use model::teaching::lesson::LessonPart;

use super::prose::{line, paragraphs};
use super::quiz::{Quiz, answer_order};
use crate::labs::play::workbench_of;
use crate::labs::recording;
use crate::labs::state::CatalogHandle;
use crate::labs::state::draft::START_KEY;
use crate::learn::subject::{self, Page, Subject};
use crate::pictures::share::{self, Verdict};
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, piece, piece_when, press, text};
use crate::platform::static_site::StaticSite;
use crate::testids;
use crate::ui::icon::{Icon, Sign};

/// The accessible name of the answers.
const ANSWERS: &str = "What will happen? Your answer plays the rest.";

/// One part of a lesson: the paragraphs, the question on its picture, and the text that follows the run.
#[component]
pub(super) fn Scene(
    /// The lesson's name.
    lesson: StoredValue<String>,
    /// Whether the lesson is a teacher's.
    is_own: bool,
    /// The lesson's part.
    part: LessonPart,
    /// The part's number in the lesson, from 1.
    number: usize,
    /// Whether the lesson is shown to a room, which must not see the answers of a rehearsal.
    presenting: RwSignal<bool>,
    /// The catalog.
    catalog: CatalogHandle,
) -> impl IntoView {
    let quiz = Quiz::new(lesson, number);
    let no_guess = part.answers.len();
    effect(move || {
        let is_presenting = presenting.get();
        untrack(|| if is_presenting { quiz.hide_restored() } else { quiz.restore(no_guess) });
    });
    let is_over = move || quiz.right.get().is_some();
    effect(move || {
        // Do not scroll back if the user has read on.
        if is_over() && !quiz.is_restored.get_value() && !browser::is_above(&feedback_id(number)) {
            browser::scroll_soon(&feedback_id(number), false);
        }
    });
    let (strategy, store) = catalog.with_value(|catalog| titles(&part.spec, catalog));
    let (title, about) = (format!("question-{number}"), played(&strategy, &store));
    let missing =
        catalog.with_value(|catalog| catalog.missing_engine(&part.spec).map(|card| card.title.clone()));
    let lab_address = move |spec: &Spec| {
        subject::link(
            Subject::of(Page::Lesson, &lesson.get_value()),
            Page::Lab,
            "",
            workbench_of(spec, catalog),
        )
    };
    let workbench = lab_address(&part.spec);
    let instant = Spec { pace: Pace::Instant, ..part.spec.clone() };
    let has_run = move || quiz.recording.get().is_some_and(|recording| recording.picture.is_some());
    let step_through = piece_when(
        move || is_over() && has_run(),
        move || {
            let href = format!("{}&{START_KEY}=1", lab_address(&instant));
            view! { <a href=href target="_blank">"Step through this run"</a> }
        },
    );
    let answers = Vec::from_iter(part.answers.iter().map(|answer| answer.text.clone()));
    let order = answer_order(&part);
    view! {
        <div class="lesson-text">{paragraphs(&part.text)}</div>
        <section class="scene panel" aria-labelledby=title.clone() data-testid=format!("scene-{number}")>
            <h2 id=title.clone()>{line(&part.question)}</h2>
            <Picture quiz store=missing.unwrap_or(store) number is_own />
            <Answers quiz answers=answers.clone() order />
            <Feedback quiz answers number />
            <Outcome quiz />
            <details class="scene-after" open=attribute(move || is_over().then_some("open"))>
                <summary>"Explanation"</summary>
                <div class="lesson-text">{paragraphs(&part.after)}</div>
            </details>
            <div class="scene-foot">
                <p class="quiet">{about}</p>
                // These open in a new tab, so that the lesson keeps its place.
                <p class="scene-links live-only">
                    {step_through}
                    <a href=workbench target="_blank">"Change the settings"</a>
                </p>
            </div>
        </section>
    }
}

fn feedback_id(number: usize) -> String {
    format!("told-{number}")
}

/// Returns the titles of a run's strategy and database.
fn titles(spec: &Spec, catalog: &Catalog) -> (String, String) {
    let strategy = catalog.strategy(&spec.scenario, &spec.strategy).map(|card| card.title.clone());
    let store = catalog.engines_of("store").find(|card| card.name == spec.engine.store);
    (strategy.unwrap_or_default(), store.map(|card| card.title.clone()).unwrap_or_default())
}

/// The run's timeline, or the reason why there is none.
#[component]
fn Picture(quiz: Quiz, store: String, number: usize, is_own: bool) -> impl IntoView {
    let lacks: fn(&str) -> String = match StaticSite::current() {
        _ if is_own => untested,
        Some(_) => lacks_label,
        None => lacks_text,
    };
    let id = move || format!("picture-{number}");
    // The button disappears, so the keyboard focus must move elsewhere.
    let retry = move || {
        browser::move_keyboard_focus(&id());
        quiz.load();
    };
    let content = piece(move || match (quiz.recording.get(), quiz.problem.get()) {
        (Some(recording), _) => match (&recording.picture, quiz.shown.get()) {
            (Some(picture), None) => picture.view_of_question(),
            (Some(picture), Some(shown)) => picture.view(shown),
            (None, _) => view! {
                <p class="scene-note" data-testid=testids::LACKED_BY_LESSON>{line(&lacks(&store))}</p>
            }
            .into_any(),
        },
        (None, Some(problem)) => view! {
            <div class="scene-note">
                <p class="fault" role="alert">{recording::failed(&problem)}</p>
                <button type="button" class="button" data-testid="question-retry" on:click=press(retry)>
                    {recording::RETRY}
                </button>
            </div>
        }
        .into_any(),
        (None, None) => view! { <p class="scene-note" role="status">{recording_text(&store)}</p> }.into_any(),
    });
    view! { <div class="question-picture" id=id() tabindex="-1" data-testid="question-picture">{content}</div> }
}

#[component]
fn Answers(quiz: Quiz, answers: Vec<String>, order: Vec<usize>) -> impl IntoView {
    let no_guess = answers.len();
    let buttons = order.into_iter().chain([no_guess]).map(|index| {
        let is_said = move || quiz.said.get() == Some(index);
        let mark = move || match (quiz.right.get(), is_said()) {
            (Some(right), _) if right == index => "right",
            (Some(_), true) if index != no_guess => "wrong",
            (_, true) => "said",
            _ => "",
        };
        let sign = piece(move || match mark() {
            "right" => Some(view! { <Sign icon=Icon::Tick /> }),
            "wrong" => Some(view! { <Sign icon=Icon::Cross /> }),
            _ => None,
        });
        view! {
            <button
                type="button"
                class=if index == no_guess { "link-button" } else { "button" }
                data-testid=format!("{}-{}", testids::ANSWER_OF_LESSON, index + 1)
                data-mark=text(mark)
                aria-pressed=text(move || is_said().to_string())
                aria-disabled=text(move || quiz.said.get().is_some().to_string())
                on:click=press(move || quiz.submit(index))
            >
                <span>{line(answers.get(index).map_or("Just run it", String::as_str))}</span>
                {sign}
            </button>
        }
    });
    view! { <div class="answers" role="group" aria-label=ANSWERS>{buttons.each()}</div> }
}

/// The status line: what to do, what is happening, and whether the answer was right.
#[component]
fn Feedback(quiz: Quiz, answers: Vec<String>, number: usize) -> impl IntoView {
    let status = move || match (quiz.said.get(), quiz.right.get()) {
        (None, _) => "Your answer plays the rest.".to_owned(),
        (Some(_), None) if quiz.recording.with(Option::is_none) => "Waiting for the recording.".to_owned(),
        (Some(_), None) => "Watch it happen.".to_owned(),
        (Some(said), Some(right)) => {
            answered(answers.get(said).map(String::as_str), answers.get(right).map_or("", String::as_str))
        }
    };
    let skip = move || {
        browser::move_keyboard_focus(&feedback_id(number));
        quiz.finish();
    };
    let skip = piece_when(
        move || quiz.shown.get().is_some() && quiz.right.get().is_none(),
        move || view! { <button type="button" class="link-button" on:click=press(skip)>"Show the end"</button> },
    );
    let again = move || {
        browser::move_keyboard_focus(&format!("picture-{number}"));
        quiz.forget();
    };
    let again = piece_when(
        move || quiz.right.get().is_some(),
        move || view! { <button type="button" class="link-button" on:click=press(again)>"Answer again"</button> },
    );
    view! {
        <div class="scene-status">
            <div class="scene-told" id=feedback_id(number) tabindex="-1" aria-live="polite" data-testid=testids::TOLD_OF_LESSON>
                <p>{piece(move || line(&status()))}</p>
            </div>
            {skip}
            {again}
        </div>
    }
}

/// The run's verdict, with Share. Both give the answer away, so they appear only with it.
#[component]
fn Outcome(quiz: Quiz) -> impl IntoView {
    piece(move || {
        quiz.right.get()?;
        let story = quiz.recording.get()?.story()?;
        let tone = if story.verdict == Verdict::Broken { "bad" } else { "plain" };
        let headline = story.headline.clone();
        let values = story.values.clone();
        Some(view! {
            <div class="timeline-headline" data-tone=tone data-testid="question-outcome">
                <p><b>{headline}</b>" "<span>{values}</span></p>
                {share::control(move || story.clone())}
            </div>
        })
    })
}

/// The strategy and the database of a question's run.
fn played(strategy: &str, store: &str) -> String {
    format!("{strategy}, on {store}")
}

/// Shown instead of the picture if the server lacks the run's database.
fn lacks_text(store: &str) -> String {
    format!(
        "This run needs {store}, which this server does not have. You can still answer: our tests confirm the result on {store}. To see the run, install {store} and restart the server, or connect one with `--engine postgres=URL`."
    )
}

/// The note on a teacher's question whose engine is missing.
fn untested(engine: &str) -> String {
    format!(
        "This run needs {engine}, which is missing here. You can still answer, but the marked answer is untested."
    )
}

/// The feedback on an answer. `said` is the user's answer, if any; `right` is the correct one.
fn answered(said: Option<&str>, right: &str) -> String {
    match said {
        None => format!("The answer is: {right}."),
        Some(said) if said == right => format!("You were right: {right}."),
        Some(said) => {
            format!("Not this time. You said \u{201c}{said}\u{201d}; the run says \u{201c}{right}\u{201d}.")
        }
    }
}

fn recording_text(store: &str) -> String {
    format!("Recording this run on {store}\u{2026}")
}

/// Stands in for the picture of a question whose database the export did not have.
fn lacks_label(store: &str) -> String {
    format!(
        "This site was recorded without {store}, so this run has no picture. You can still answer: our tests confirm the result on {store}."
    )
}
