//! Handles keyboard shortcuts and shows the dialog that lists them.

use std::rc::Rc;

use crate::labs::state::manual::ManualMode;
use crate::platform::browser::{self, StoredList};
use crate::platform::reactive::{Each, effect, flag};
use crate::testids;
use leptos::ev::{click, keydown};
use leptos::prelude::*;
use web_sys::KeyboardEvent;

/// Each key and its action.
const KEYS: [(&str, &str); 16] = [
    ("Enter or r", "Start a run (workbench)"),
    ("1 to 9", "Choose the next actor (manual mode)"),
    ("Space", "Play or pause"),
    ("Left, Right", "Previous or next entry; on the dashboard, sentence"),
    ("Shift and Left, Right", "Previous or next entry of the same actor"),
    ("Home, End", "First or last entry"),
    ("v", "Next conflict or violation"),
    ("m", "Show or hide the code"),
    ("p", "Presentation: large type, timeline and verdict only"),
    ("n, b", "Next or previous stop of a talk; after a vote, n shows the result"),
    ("Escape", "Leave the presentation, clear the selection"),
    ("1 to 7", "Press a trigger (dashboard)"),
    (
        "k, s, c, o, r, i, v",
        "Switch idempotency key, stock protection, compensation, outbox, partition by key, inbox, version check (dashboard)",
    ),
    ("f", "Fix and repeat (dashboard)"),
    ("/", "Search"),
    ("?", "This list"),
];

/// The dialog's id in the page.
pub const DIALOG: &str = "keys";
/// The stored name for the single-character shortcuts, which can be switched off.
const LETTERS: &str = "letters";

/// Handles the page's keyboard shortcuts. `act` returns `false` for a key that is not a shortcut.
pub fn listen(act: Rc<dyn Fn(&KeyboardEvent) -> bool>) {
    effect(move || {
        let act = Rc::clone(&act);
        let handle = window_event_listener(keydown, move |event| {
            if is_shortcut(&event) && act(&event) {
                event.prevent_default();
            }
        });
        on_cleanup(move || handle.remove());
    });
}

/// Whether a key is a shortcut of ours: not the browser's, not a field's, and not disabled. Speech input and tremors
/// produce unintended letters (WCAG 2.1.4).
fn is_shortcut(event: &KeyboardEvent) -> bool {
    let has_modifier = event.ctrl_key() || event.meta_key() || event.alt_key();
    let key = event.key();
    let is_letter = key.len() == 1 && key != " ";
    !(has_modifier || browser::is_typing(event) || is_letter && are_letters_off())
}

/// Whether the single-character shortcuts are switched off.
fn are_letters_off() -> bool {
    !browser::load_list(StoredList::KeysOff).is_empty()
}

/// Handles the shortcuts of a page that shows a run. Renders nothing.
#[component]
pub fn RunKeys(
    /// Called for Enter and `r`, on a page that can start a run.
    #[prop(optional_no_strip)]
    on_run: Option<Callback<()>>,
    /// Manual control of the run.
    manual: ManualMode,
    /// Whether presentation mode is on.
    presenting: RwSignal<bool>,
) -> impl IntoView {
    listen(Rc::new(move |event| run_shortcut(event, manual, on_run, presenting)));
    leave_space_to_the_page();
}

/// After a click on "Run", Space should pause the run and not start another. A keyboard press has no click count, and the
/// button keeps its focus.
pub fn leave_space_to_the_page() {
    effect(|| {
        let handle = window_event_listener(click, |event| {
            if event.detail() > 0 {
                browser::blur_button();
            }
        });
        on_cleanup(move || handle.remove());
    });
}

/// Takes the focus off a button that a pointer has pressed, so that Space pauses the page. A dialog keeps its focus.
pub(crate) fn blur_clicked_button(event: web_sys::MouseEvent) {
    if event.detail() > 0 && matches!(document().query_selector("dialog[open]"), Ok(None)) {
        browser::blur_button();
    }
}

/// Executes a key's shortcut. Returns `false` if it has none.
fn run_shortcut(
    event: &KeyboardEvent,
    manual: ManualMode,
    on_run: Option<Callback<()>>,
    presenting: RwSignal<bool>,
) -> bool {
    let replay = manual.replay;
    match event.key().as_str() {
        "Enter" | "r" => match on_run {
            Some(run) => run.run(()),
            None => return false,
        },
        digit @ ("1" | "2" | "3" | "4" | "5" | "6" | "7" | "8" | "9") => {
            // A held key would take step after step.
            return !event.repeat() && manual.choose_nth(usize::from(digit.as_bytes()[0] - b'0'));
        }
        " " => manual.play_or_pause(),
        "ArrowLeft" if event.shift_key() => replay.step_along(false),
        "ArrowRight" if event.shift_key() => replay.step_along(true),
        "ArrowLeft" => replay.step(-1),
        "ArrowRight" => manual.step_on(),
        "Home" => replay.step(isize::MIN),
        "End" => replay.step(isize::MAX),
        "v" => replay.next_trouble(),
        "m" => replay.view.update(|view| *view = view.next()),
        "p" => presenting.update(|presenting| *presenting = !*presenting),
        "Escape" => {
            presenting.set(false);
            manual.kills.set(false);
            replay.unpick();
        }
        _ => return false,
    }
    true
}

/// The dialog that lists the shortcuts. It also handles `?`, which opens it, and the keys that move through a talk.
#[component]
pub fn KeysDialog() -> impl IntoView {
    listen(Rc::new(|event| {
        match event.key().as_str() {
            "?" => browser::toggle_dialog(DIALOG),
            // Without a talk, the server sends no page, and this one stays.
            "n" => browser::navigate_in_talk("/talk/next"),
            "b" => browser::navigate_in_talk("/talk/back"),
            _ => return false,
        }
        true
    }));
    let letters = RwSignal::new(true);
    effect(move || letters.set(!are_letters_off()));
    let switch = move |_| {
        letters.update(|letters| *letters = !*letters);
        let off = if letters.get_untracked() { Vec::new() } else { vec![LETTERS.to_owned()] };
        browser::save_list(StoredList::KeysOff, &off);
    };
    let rows = KEYS.map(|(key, does)| {
        view! {
            <div>
                <dt><kbd>{key}</kbd></dt>
                <dd>{does}</dd>
            </div>
        }
    });
    view! {
        <dialog id=DIALOG class="keys-dialog" aria-labelledby="keys-title" data-testid=testids::KEYS_DIALOG>
            <h2 id="keys-title">"Keyboard shortcuts"</h2>
            <dl>{rows.each()}</dl>
            <label class="letter-keys">
                <input
                    type="checkbox"
                    data-testid=testids::LETTER_KEYS
                    checked=true
                    prop:checked=flag(move || letters.get())
                    on:change=switch
                />
                "Enable letter, digit and ? shortcuts"
            </label>
            <form method="dialog">
                <button class="button">"Close"</button>
            </form>
        </dialog>
    }
}
