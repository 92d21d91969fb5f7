//! Shows the script's editor and its commands. The editor is a transparent text area over a highlighted copy.

use std::time::Duration;

use leptos::attr::custom::custom_attribute;
use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::{HtmlElement, HtmlTextAreaElement, KeyboardEvent};

use super::state::{Playground, database_of};
use super::{commands, labels, link, notes, wrap};
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, effect, flag, piece, text};
use crate::ui::highlight;
use crate::ui::widgets::{Button, option};

const SCRIPT: &str = "Script";
const DATABASE: &str = "Database";
const COPY_LINK: &str = "Copy link";
const LINK_IN_ADDRESS: &str =
    "Copy the link from the address bar. It contains the script, and opening it runs nothing.";
/// Offers to add sections to pasted SQL.
const PLAIN: &str = "This SQL has no sections. A script needs a setup and at least one session.";
/// The parts of a script, and what each means.
const FORMAT_PARTS: [(&str, &str); 9] = [
    ("-- @database postgres", "sqlite (the default), postgres or mysql. The selector overrides it."),
    ("-- @setup", "The tables and rows before every interleaving. A pasted schema works."),
    (
        "-- @session NAME x2 retry 3",
        "One connection, or copies of it. Retries follow a deadlock or a serialization failure.",
    ),
    (
        "-- @invariant NAME",
        "A query that must return true at the end. Without one, the final rows must match a serial order.",
    ),
    ("select \u{2026} \\gset", "Stores the row's columns as variables."),
    (":name", "A variable. :client_id and :ROW_COUNT are built in."),
    (
        "\\if \u{2026} \\else \u{2026} \\endif",
        "Branches on variables. \\if :ERROR catches the error of the line before.",
    ),
    ("\\retry", "Rolls back and starts the session again."),
    (
        "setup { \u{2026} }",
        "A spec of PostgreSQL's isolationtester also works. Its permutations are ignored.",
    ),
];

/// The id of the element that shows an error of the script.
pub const ERROR: &str = "sql-error";
const FIELD: &str = "sql-script";
const FRAME: &str = "sql-editor";
/// How long after an edit the address follows. Browsers limit how often it may change.
const SAVE_AFTER: Duration = Duration::from_millis(400);

pub fn panel(page: Playground) -> AnyView {
    let copied = RwSignal::new(None::<bool>);
    effect(move || {
        page.text.track();
        page.chosen.track();
        copied.set(None);
    });
    let hint = text(move || match copied.get() {
        Some(true) => "Link copied. It contains the script, and opening it runs nothing.",
        Some(false) => LINK_IN_ADDRESS,
        None => "",
    });
    let copy = move || link::copy(page, move |is_copied| copied.set(Some(is_copied)));
    let missing = Memo::new(move |_| page.why_unavailable(&page.database()));
    let parts = FORMAT_PARTS.map(|(part, meaning)| view! { <dt><code>{part}</code></dt><dd>{meaning}</dd> });
    let parts = parts.each();
    view! {
        <section class="panel sql-script" aria-label=SCRIPT>
            {toolbar(page)}
            <div role="status">{piece(move || missing.get().map(|reason| notes::note("sql-missing", &reason)))}</div>
            <div role="status">{offer_sections(page)}</div>
            {field(page)}
            <div id=ERROR>{error(page)}</div>
            <div class="sql-row sql-foot">
                <p class="quiet sql-keys">"Ctrl+Enter finds a race."</p>
                {Button::new("sql-copy", COPY_LINK).with_id().enabled(flag(move || page.is_ready.get())).on_press(copy)}
            </div>
            <p class="quiet" role="status" data-testid="sql-copied">{hint}</p>
            <details class="sql-format">
                <summary>"Script format"</summary>
                <dl>{parts}</dl>
            </details>
        </section>
    }
    .into_any()
}

fn toolbar(page: Playground) -> AnyView {
    let is_free = move || flag(move || page.is_ready.get() && !page.is_busy());
    let choose = move |name: String| {
        let declared = page.text.with_untracked(|text| database_of(text));
        page.chosen.set(Some(name).filter(|name| name != declared));
        link::save(page);
    };
    let current = Memo::new(move |_| page.database());
    let options = piece(move || {
        let current = current.get();
        let option = |(name, _): (&str, &str)| {
            let label = labels::database_option(name, page.why_unavailable(name).is_none());
            option(name.to_owned(), label, name == current)
        };
        labels::DATABASES.map(option).each()
    });
    let find = move || commands::find(page, false);
    let find = Button::new("sql-find", "Find a race").primary().with_id().enabled(is_free()).on_press(find);
    let manual = Button::new("sql-manual", "Step manually")
        .with_id()
        .enabled(is_free())
        .on_press(move || commands::start_manually(page));
    let compare = Button::new("sql-compare", "Compare databases")
        .with_id()
        .enabled(is_free())
        .on_press(move || commands::find(page, true));
    view! {
        <div class="sql-row sql-toolbar">
            {find}
            <select data-testid="sql-database" aria-label=DATABASE on:change=move |event| choose(event_target_value(&event))>
                {options}
            </select>
            {manual}
            {compare}
        </div>
        {progress(page)}
    }
    .into_any()
}

fn progress(page: Playground) -> AnyView {
    let state = text(move || match page.search.get() {
        Some(search) if search.is_cancelled => "Cancelling\u{2026}".to_owned(),
        Some(search) => progress_text(&search.database, search.progress.runs, search.progress.pending),
        None => String::new(),
    });
    let cancel = move || {
        commands::cancel(page);
        browser::move_keyboard_focus("sql-find");
    };
    view! {
        <div class="sql-row sql-progress" hidden=flag(move || page.search.with(Option::is_none))>
            <progress aria-label=labels::SEARCHING></progress>
            <p data-testid="sql-progress">{state}</p>
            {Button::new("sql-cancel", "Cancel").with_id().on_press(cancel)}
        </div>
    }
    .into_any()
}

fn field(page: Playground) -> AnyView {
    let marked = Memo::new(move |_| match page.script_error().and_then(|failure| failure.line) {
        Some(line) => Some((line, "is-error")),
        None => page.current_line().map(|line| (line, "is-current")),
    });
    let is_save_due = StoredValue::new(false);
    let edit = move |text: String| {
        page.edit(text);
        if !is_save_due.get_value() {
            is_save_due.set_value(true);
            let save = move || {
                is_save_due.set_value(false);
                link::save(page);
            };
            set_timeout(save, SAVE_AFTER);
        }
    };
    let submit = move || {
        if untrack(|| page.is_ready.get() && !page.is_busy()) {
            commands::find(page, false);
        }
    };
    let is_ready = page.is_ready.into();
    sheet(Sheet { id: FIELD, label: SCRIPT, text: page.text, marked, is_ready }, edit, submit)
}

/// What a text area for SQL shows. A page has one at most.
#[derive(Clone, Copy)]
pub struct Sheet {
    pub id: &'static str,
    pub label: &'static str,
    pub text: RwSignal<String>,
    /// A line with its class, `is-error` or `is-current`.
    pub marked: Memo<Option<(usize, &'static str)>>,
    pub is_ready: Signal<bool>,
}

/// The text area. Ctrl+Enter calls `submit`. The element with the id [`ERROR`] describes it.
pub fn sheet(sheet: Sheet, edit: impl Fn(String) + 'static, submit: impl Fn() + 'static) -> AnyView {
    let Sheet { id, label, text, marked, is_ready } = sheet;
    effect(move || {
        if marked.get().is_some() {
            request_animation_frame(|| _ = scroll_to_mark());
        }
    });
    let on_key = move |event: KeyboardEvent| {
        if event.key() == "Enter" && (event.ctrl_key() || event.meta_key()) {
            event.prevent_default();
            submit();
        }
    };
    let copy = move || {
        let marked = marked.get();
        text.with(|text| highlight::html(text, marked))
    };
    view! {
        <div class="sql-editor" id=FRAME>
            <div class="sql-sheet">
                <div class="sql-copy" aria-hidden="true" inner_html=copy></div>
                <textarea
                    id=id
                    data-testid=id
                    aria-label=label
                    aria-describedby=ERROR
                    aria-invalid=attribute(move || marked.get().filter(|(_, class)| *class == "is-error").map(|_| "true"))
                    spellcheck="false"
                    autocapitalize="off"
                    autocomplete="off"
                    {..custom_attribute("autocorrect", "off")}
                    readonly=flag(move || !is_ready.get())
                    prop:value=move || text.get()
                    on:input=move |event| edit(event_target_value(&event))
                    on:keydown=on_key
                ></textarea>
            </div>
        </div>
    }
    .into_any()
}

fn error(page: Playground) -> AnyView {
    piece(move || {
        page.script_error().map(|failure| {
            let (line, column) = (failure.line.unwrap_or(1), failure.column.unwrap_or(1));
            let go = Button::new("sql-go-to-error", labels::GO_TO_ERROR)
                .with_id()
                .on_press(move || go_to(FIELD, line, column));
            view! { <div class="sql-row sql-error"><p data-testid=ERROR>{failure.detail}</p>{go}</div> }
                .into_any()
        })
    })
    .into_any()
}

/// Offers to turn plain SQL into a script.
fn offer_sections(page: Playground) -> AnyView {
    let is_plain = Memo::new(move |_| page.text.with(|text| wrap::is_plain(text)));
    let add = move || {
        page.edit(page.text.with_untracked(|text| wrap::wrapped(text)));
        link::save(page);
        browser::move_keyboard_focus("sql-find");
    };
    let offer = move || {
        let button = Button::new("sql-wrap", "Add sections").with_id().on_press(add);
        view! { <div class="sql-row sql-note sql-offer"><p>{PLAIN}</p>{button}</div> }
    };
    piece(move || is_plain.get().then(offer)).into_any()
}

/// Puts the caret at a line and a column, both counted in characters from 1.
pub fn go_to(field: &str, line: usize, column: usize) {
    let Some(field) = browser::element::<HtmlTextAreaElement>(field) else { return };
    let value = field.value();
    let mut lines = value.split_inclusive('\n');
    let before: usize =
        lines.by_ref().take(line.saturating_sub(1)).map(|line| line.encode_utf16().count()).sum();
    let letters = lines.next().unwrap_or_default().chars().take(column.saturating_sub(1));
    let offset = u32::try_from(before + letters.map(char::len_utf16).sum::<usize>()).unwrap_or(0);
    let _ = field.set_selection_range(offset, offset);
    let _ = field.focus();
    scroll_to_mark();
}

/// Shows the first line, for a script that was just opened.
pub fn scroll_to_top() {
    if let Some(frame) = browser::element::<HtmlElement>(FRAME) {
        frame.set_scroll_top(0);
    }
}

/// Scrolls past the setup of a scene's script, to the code that the scene has shown.
pub fn scroll_to_first_session() -> Option<()> {
    let frame = browser::element::<HtmlElement>(FRAME)?;
    let first = frame.query_selector(".sql-line").ok()?;
    let mut lines = std::iter::successors(first, web_sys::Element::next_element_sibling);
    let session =
        lines.find(|line| line.text_content().is_some_and(|text| text.starts_with("-- @session")))?;
    frame.set_scroll_top(session.dyn_into::<HtmlElement>().ok()?.offset_top());
    Some(())
}

/// Scrolls the editor, and not the page, until the marked line is in view.
fn scroll_to_mark() -> Option<()> {
    let frame = browser::element::<HtmlElement>(FRAME)?;
    let line: HtmlElement = frame.query_selector("[data-line]").ok()??.dyn_into().ok()?;
    let top = line.offset_top();
    if top < frame.scroll_top() || top + line.offset_height() > frame.scroll_top() + frame.client_height() {
        frame.set_scroll_top(top - frame.client_height() / 2);
    }
    Some(())
}

/// How far a search is.
fn progress_text(name: &str, runs: u64, pending: u64) -> String {
    match runs {
        0 => format!("Starting on {}\u{2026}", labels::database(name)),
        _ => format!(
            "{}: {} ran, at least {pending} to go",
            labels::database(name),
            labels::interleavings(runs)
        ),
    }
}
