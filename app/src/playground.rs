//! Lays out the SQL playground: examples, an editor, and the interleaving that breaks a script.

mod commands;
pub(super) mod editor;
mod gallery;
mod link;
pub(super) mod manual;
pub(super) mod notes;
pub(super) mod results;
pub(super) mod shown;
mod snapshots;
mod state;
pub(super) mod trace;
mod wrap;

use leptos::prelude::*;

use self::state::Playground;
use super::frame::set_title;
use crate::pages::subject::{self, Page};
use crate::platform::reactive::{effect, piece, text};
use crate::words::playground as words;

/// The page's path.
pub const PAGE: &str = "/sql";

/// The playground. It opens with the race of its example; a user's own script runs only when a button is pressed.
pub fn show() -> AnyView {
    set_title(|| crate::words::titled(words::TITLE));
    let page = Playground::new();
    effect(move || untrack(|| link::start(page)));
    let phase = text(move || match (page.is_ready.get(), page.is_busy()) {
        (false, _) => "loading",
        (true, true) => "busy",
        (true, false) => "ready",
    });
    view! {
        <div class="playground" data-testid="playground" data-phase=phase>
            <header class="sql-head">
                <h1>{words::TITLE}</h1>
                <p>{words::INTRODUCTION}</p>
                {piece(move || subject::strip(Page::Script, page.scene()?))}
            </header>
            <div class="sql-no-script">{notes::note("sql-no-script", words::NO_SCRIPT)}</div>
            <div role="alert" class="sql-notice">
                {piece(move || page.notice.get().map(|notice| notes::note("sql-notice", &notice)))}
            </div>
            {gallery::gallery(page)}
            <div class="sql-columns">{editor::panel(page)}{results::panel(page)}</div>
        </div>
    }
    .into_any()
}
