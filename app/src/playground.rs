//! Lays out the SQL playground: examples, an editor, and the interleaving that breaks a script.

mod commands;
pub(crate) mod editor;
pub(crate) mod example_link;
mod gallery;
pub mod labels;
mod link;
pub(crate) mod manual;
pub(crate) mod notes;
pub(crate) mod results;
pub(crate) mod shown;
mod snapshots;
mod state;
pub mod story;
pub(crate) mod trace;
mod wrap;

use leptos::prelude::*;

use self::state::Playground;
use crate::frame::set_title;
use crate::learn::subject::Page;
use crate::platform::reactive::{effect, piece, text};

const INTRODUCTION: &str = "Paste your transactions. Interleave tries their interleavings on a real database and shows one that breaks an invariant.";
const NO_SCRIPT: &str = "The playground needs JavaScript. Without it, run `interleave check FILE.sql`.";

/// The page's path.
pub const PAGE: &str = "/sql";

/// The playground. It opens with the race of its example; a user's own script runs only when a button is pressed.
pub fn show() -> AnyView {
    set_title(|| crate::ui::labels::titled(labels::TITLE));
    let page = Playground::new();
    effect(move || untrack(|| link::start(page)));
    let phase = text(move || match (page.is_ready.get(), page.is_busy()) {
        (false, _) => "loading",
        (true, true) => "busy",
        (true, false) => "ready",
    });
    view! {
        {piece(move || Some(page.subject()?.strip(Page::Script)))}
        <div class="playground" data-testid="playground" data-phase=phase>
            <header class="sql-head">
                <h1>{labels::TITLE}</h1>
                <p>{INTRODUCTION}</p>
            </header>
            <div class="sql-no-script">{notes::note("sql-no-script", NO_SCRIPT)}</div>
            <div role="alert" class="sql-notice">
                {piece(move || page.notice.get().map(|notice| notes::note("sql-notice", &notice)))}
            </div>
            {gallery::gallery(page)}
            <div class="sql-columns">{editor::panel(page)}{results::panel(page)}</div>
        </div>
    }
    .into_any()
}
