//! Shows the editor for the learner's handler, with its hints.

use check_report::exercise::About;
use leptos::prelude::*;
use web_sys::HtmlTextAreaElement;

use super::given;
use super::result::{self, Outcome};
use super::state::Exercise;
use crate::platform::browser;
use crate::platform::reactive::{flag, text};
use crate::playground::editor::{self, Sheet};
use crate::playground::{labels, notes};
use crate::ui::widgets::Button;

const YOUR_HANDLER: &str = "Your handler";
/// What is hard to type on a phone.
const KEYS: [&str; 7] = [";", ":", "\\gset", "\\if", "\\endif", "\\retry", ":ROW_COUNT"];

/// The id of the button that opens this part.
pub const TAB: &str = "exercise-tab-fix";
const FIELD: &str = "exercise-sql";
/// Below this width in pixels, the result stands under the editor.
const TWO_COLUMNS_MIN: f64 = 992.0;

/// The fixed SQL that follows a handler.
pub fn after(sql: &str) -> Option<AnyView> {
    (!sql.is_empty())
        .then(|| view! { <p class="quiet">"Then the exercise runs:"</p>{given::code(sql)} }.into_any())
}

#[component]
pub fn Fixing(page: Exercise, about: StoredValue<About>) -> impl IntoView {
    let marked = Memo::new(move |_| Some((page.sql_error()?.line?, "is-error")));
    let sheet = Sheet { id: FIELD, label: YOUR_HANDLER, text: page.text, marked, is_ready: true.into() };
    let error = move || {
        let failure = page.sql_error()?;
        let (line, column) = (failure.line?, failure.column.unwrap_or(1));
        let go = Button::new("sql-go-to-error", labels::GO_TO_ERROR)
            .on_press(move || editor::go_to(FIELD, line, column));
        Some(
            view! { <div class="sql-row sql-error"><p data-testid=editor::ERROR>{failure.detail}</p>{go}</div> },
        )
    };
    let label = text(move || if page.is_checking.get() { "Checking\u{2026}" } else { "Check my fix" });
    let check = Button::changing("exercise-check", label)
        .primary()
        .enabled(flag(move || !page.is_checking.get()))
        .on_press(move || page.check(reveal));
    let key = move |key: &'static str| {
        // Pressing the button must not close a phone's keyboard.
        view! {
            <button type="button" class="button" on:mousedown=|event| event.prevent_default() on:click=move |_| _ = insert(page, key)>
                {key}
            </button>
        }
    };
    let place = Memo::new(move |_| page.place.get());
    let place = move || {
        let sentence = queue_place(place.get()?);
        Some(view! { <p class="sql-note" data-testid="exercise-queue">{sentence}</p> })
    };
    let hints = Memo::new(move |_| page.saved.with(|saved| saved.hints));
    let shown_hints = move || {
        let hint = |hint: &String| view! { <li class="sql-note">{notes::with_code(hint)}</li> };
        about.with_value(|about| about.hints.iter().take(hints.get()).map(hint).collect_view())
    };
    let hint =
        Button::changing("exercise-hint", text(move || if hints.get() == 0 { "Hint" } else { "Next hint" }))
            .enabled(flag(move || hints.get() < about.with_value(|about| about.hints.len())))
            .on_press(move || page.save(|saved| saved.hints += 1));
    view! {
        <div class="sql-columns">
            <section class="panel exercise-part">
                <h2>{YOUR_HANDLER}</h2>
                {editor::sheet(sheet, move |text| page.edit(text), move || page.check(reveal))}
                <div class="exercise-keys" role="group" aria-label="Insert at the cursor">
                    {KEYS.into_iter().map(key).collect_view()}
                </div>
                <div id=editor::ERROR>{error}</div>
                <div class="sql-row exercise-actions">{check}{hint}<Reset page about /></div>
                <div role="status">{place}</div>
                <ol class="exercise-hints" data-testid="exercise-hints" aria-live="polite">{shown_hints}</ol>
                {about.with_value(|about| after(&about.after))}
            </section>
            <Outcome page about />
        </div>
    }
}

/// Brings back the starter, and then offers the draft that it replaced.
#[component]
fn Reset(page: Exercise, about: StoredValue<About>) -> impl IntoView {
    let is_edited = move || about.with_value(|about| page.text.with(|text| *text != about.starter));
    let can_undo = move || !is_edited() && page.saved.with(|saved| saved.before_reset.is_some());
    let reset = move || {
        if untrack(is_edited) {
            page.save(|saved| saved.before_reset = Some(page.text.get_untracked()));
            page.edit(about.with_value(|about| about.starter.clone()));
        } else if let Some(draft) = page.saved.with_untracked(|saved| saved.before_reset.clone()) {
            page.edit(draft);
        }
    };
    Button::changing("exercise-reset", text(move || if can_undo() { "Undo reset" } else { "Reset" }))
        .enabled(flag(move || is_edited() || can_undo()))
        .on_press(reset)
}

/// Types a text at the cursor.
fn insert(page: Exercise, key: &str) -> Option<()> {
    let field = browser::element::<HtmlTextAreaElement>(FIELD)?;
    let end = field.selection_start().ok()?? + u32::try_from(key.len()).ok()?;
    field.set_range_text(key).ok()?;
    field.set_selection_range(end, end).ok()?;
    page.edit(field.value());
    field.focus().ok()
}

/// Scrolls to a result that stands below the editor.
fn reveal(page: Exercise) {
    if browser::width() < TWO_COLUMNS_MIN {
        let is_error = untrack(|| page.sql_error()).is_some();
        browser::scroll_soon(if is_error { editor::ERROR } else { result::PANEL }, !is_error);
    }
}

/// While an attempt waits.
fn queue_place(place: usize) -> String {
    match place {
        1 => "Your fix is next in the queue.".to_owned(),
        _ => format!("Your fix is number {place} in the queue."),
    }
}
