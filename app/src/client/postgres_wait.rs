//! Shows a notice while a slow request waits for PostgreSQL's start.
//!
//! The notice's element is in the document only if the server may still start PostgreSQL. Without it, nothing is asked.

use std::cell::Cell;

use leptos::prelude::document;
use leptos::task::spawn_local;
use serde::Deserialize;
use web_sys::Element;

use super::transport::{Method, call};
use crate::platform::browser::sleep;
use crate::testids::POSTGRES_STARTING;

/// A request counts as slow after this time, and the server is then asked at this interval.
const POLL_INTERVAL_MS: u32 = 300;
/// Five minutes of polls, which is more than the server allows for the start.
const POLLS_MAX: u32 = 1_000;

thread_local! {
    static OPEN_REQUESTS: Cell<usize> = const { Cell::new(0) };
    static IS_WATCHING: Cell<bool> = const { Cell::new(false) };
}

/// Counts a request as open until this is dropped.
pub(super) struct OpenRequest;

impl OpenRequest {
    pub(super) fn begin() -> Self {
        OPEN_REQUESTS.set(OPEN_REQUESTS.get() + 1);
        if let Some(notice) = document().get_element_by_id(POSTGRES_STARTING)
            && !IS_WATCHING.replace(true)
        {
            spawn_local(watch(notice));
        }
        Self
    }
}

impl Drop for OpenRequest {
    fn drop(&mut self) {
        OPEN_REQUESTS.set(OPEN_REQUESTS.get() - 1);
    }
}

async fn watch(notice: Element) {
    for _ in 0..POLLS_MAX {
        sleep(POLL_INTERVAL_MS).await;
        let is_shown = notice.has_child_nodes();
        if OPEN_REQUESTS.get() == 0 && !is_shown {
            break;
        }
        match postgres_state().await.as_deref() {
            Some("starting") if !is_shown => notice.set_text_content(Some(
                "Starting PostgreSQL. This takes a few seconds, and only happens once.",
            )),
            Some("idle" | "starting") => {}
            // The waiting request reports a failed start itself.
            Some(_) => return notice.remove(),
            None => break,
        }
    }
    notice.set_text_content(None);
    IS_WATCHING.set(false);
}

async fn postgres_state() -> Option<String> {
    #[derive(Deserialize)]
    struct Postgres {
        state: String,
    }
    let response = call(Method::Get, "/api/v1/postgres", None).await.ok()?;
    response.parse::<Postgres>().ok().map(|postgres| postgres.state)
}
