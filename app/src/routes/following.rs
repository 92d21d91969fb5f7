//! Keeps follower screens in sync with the page that a presenter shows.

use std::time::Duration;

use leptos::ev::Custom;
use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::wire::{Followed, Problem, ViewState};

use crate::client::runs;
use crate::platform::browser;
use crate::platform::reactive::effect;
use crate::routes::address::{self, encode};

/// The query key that marks a follower screen.
const FOLLOW_KEY: &str = "follow";
/// The page on which a follower waits while nothing is presented.
const WAITING_PAGE: &str = "/follow";
/// The status that a shared lab returns to a client without the join code.
const UNAUTHORIZED: u16 = 401;
/// The interval at which a follower polls the presenter's view.
const POLL_INTERVAL: Duration = Duration::from_millis(700);
/// The minimum time between two updates from the presenter.
const PUBLISH_INTERVAL: Duration = Duration::from_millis(200);

/// Whether this screen follows the presenter.
pub fn is_follower() -> bool {
    address::initial_value(FOLLOW_KEY).is_some()
}

/// Opens the presenter's page and applies each change of its view. Between changes the user may look around.
pub fn follow_presenter(show: impl Fn(ViewState) + Copy + Send + Sync + 'static) {
    if !is_follower() {
        return;
    }
    let shown = StoredValue::new(None);
    let show_new = move |look: ViewState| {
        if shown.try_update_value(|shown| shown.replace(look.clone()).as_ref() != Some(&look)) == Some(true) {
            show(look);
        }
    };
    effect(move || {
        let look = move || {
            spawn_local(async move {
                match runs::followed().await.map(|followed| (followed.page, followed.look)) {
                    Ok((Some(page), _)) if page != browser::address() => browser::navigate(&page),
                    Ok((Some(_), look)) => show_new(look),
                    // The presenter has cleared the screens.
                    Ok((None, _)) => browser::navigate(WAITING_PAGE),
                    // The server has restarted and has a new join code.
                    Err(problem) if problem.status == UNAUTHORIZED => browser::navigate(WAITING_PAGE),
                    Err(_) => {}
                }
            });
        };
        if let Ok(handle) = set_interval_with_handle(look, POLL_INTERVAL) {
            on_cleanup(move || handle.clear());
        }
    });
}

/// Publishes this page's address and view whenever they change. This has no effect unless the user is the presenter.
pub fn publish_changes(
    current_view: impl Fn() -> Option<(String, ViewState)> + Copy + Send + Sync + 'static,
) {
    if is_follower() {
        return;
    }
    // Opening a page publishes nothing; only a change does.
    let published = StoredValue::new(None);
    let is_due = StoredValue::new(false);
    let is_presenter = StoredValue::new(true);
    let publish = move || {
        is_due.try_set_value(false);
        let now = untrack(current_view);
        if published.try_update_value(|published| published.replace(now.clone()) == Some(now.clone()))
            != Some(false)
        {
            return;
        }
        // A page that is unloading must not pull the followers back.
        let Some((page, look)) = now.filter(|_| !browser::is_navigating()) else { return };
        spawn_local(async move {
            // After a failure, the next change is published anyway.
            if send_view(page, look).await.is_ok_and(|followed| followed.page.is_none()) {
                is_presenter.try_set_value(false);
            }
        });
    };
    effect(move || {
        // The browser has restored the page from its back-forward cache.
        let handle = window_event_listener(Custom::<web_sys::Event>::new("pageshow"), move |_| {
            browser::end_navigation();
            published.set_value(None);
            publish();
        });
        on_cleanup(move || handle.remove());
    });
    effect(move || {
        let now = current_view();
        // The initial view is not published. Every later change is, however soon it comes.
        if published.with_value(Option::is_none) && !browser::is_revisited() {
            published.set_value(Some(now));
            return;
        }
        if is_presenter.get_value() && !is_due.get_value() {
            is_due.set_value(true);
            set_timeout(publish, PUBLISH_INTERVAL);
        }
    });
}

/// Publishes a page and its view to the follower screens. The response has no page if another user is presenting.
///
/// # Errors
/// The server refused the request, or could not be reached.
pub async fn send_view(page: String, view: ViewState) -> Result<Followed, Problem> {
    let mut pairs = address::pairs(&view, false);
    pairs.push(("page".to_owned(), page));
    let highlighted: Vec<String> = view.lit.iter().map(u64::to_string).collect();
    pairs.push(("lit".to_owned(), highlighted.join(",")));
    runs::set_followed(&encode(&pairs)).await
}
