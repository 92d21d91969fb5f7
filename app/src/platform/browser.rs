//! Wraps the browser APIs that the page uses, none of which is called during server-side rendering.

use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use leptos::prelude::*;
use model::spec::dice::SEED_MAX;
use wasm_bindgen::JsCast;
use web_sys::{HtmlDialogElement, HtmlElement};

pub(crate) mod focus;
mod storage;
pub(crate) mod work;

pub use focus::{blur_button, focus, focused, is_typing, move_keyboard_focus};
pub use storage::{StoredList, load_from_tab, load_list, remember, save_in_tab, save_list};
pub(crate) use storage::{keys_of_tab, load_text, remove_from_tab, remove_text, save_text, stored_keys};

/// The query string of a page that opens as a presentation.
pub const PRESENTED: &str = "?present=1";

/// Returns whether the user prefers reduced motion.
pub fn prefers_less_motion() -> bool {
    let query = window().match_media("(prefers-reduced-motion: reduce)");
    query.ok().flatten().is_some_and(|query| query.matches())
}

/// Replaces the URL without loading a page. Returns `false` if the browser refuses, as Safari does after a hundred
/// changes in ten seconds.
pub fn replace_address(path_and_query: &str) -> bool {
    let Ok(history) = window().history() else { return true };
    history.replace_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(path_and_query)).is_ok()
}

/// Whether a dialog covers the page.
pub fn has_open_dialog() -> bool {
    document().query_selector("dialog[open]").is_ok_and(|dialog| dialog.is_some())
}

/// The path of this page, without the query.
pub fn path() -> String {
    window().location().pathname().unwrap_or_default()
}

/// The path of this page with its query.
pub fn address() -> String {
    [path(), window().location().search().unwrap_or_default()].concat()
}

/// A navigation that has not happened after this long is assumed to have failed.
const NAVIGATION_TIMEOUT: Duration = Duration::from_secs(3);
/// Whether a navigation to another page is in progress.
static IS_NAVIGATING: AtomicBool = AtomicBool::new(false);

/// Returns whether a navigation to another page is in progress.
pub fn is_navigating() -> bool {
    IS_NAVIGATING.load(Ordering::Relaxed)
}

/// Records that no navigation is in progress.
pub fn end_navigation() {
    IS_NAVIGATING.store(false, Ordering::Relaxed);
}

/// Navigates to another page of this server, or to its counterpart in a static site.
pub fn navigate(path_and_query: &str) {
    IS_NAVIGATING.store(true, Ordering::Relaxed);
    // If the server sends no page, as after the last item of a talk, this page stays.
    set_timeout(end_navigation, NAVIGATION_TIMEOUT);
    let exported = super::static_site::StaticSite::current().map(|site| site.target(path_and_query));
    let _ = window().location().set_href(exported.as_deref().unwrap_or(path_and_query));
}

/// Navigates to another item of a talk, and stays in presentation mode if it is on.
pub fn navigate_in_talk(to: &str) {
    let is_presented = document().query_selector(".presenting").is_ok_and(|found| found.is_some());
    navigate(&[to, if is_presented { PRESENTED } else { "" }].concat());
}

/// Returns a random seed that is small enough to be read aloud in a class.
pub fn random_seed() -> u64 {
    ((js_sys::Math::random() * 1e6) as u64).min(SEED_MAX)
}

/// A unique id for a manual action: two random numbers of 52 bits.
pub fn random_id() -> String {
    let draw = || (js_sys::Math::random() * (1_u64 << 52) as f64) as u64;
    format!("{:x}-{:x}", draw(), draw())
}

/// Ignores the second click of a double click, because the first may have put another button under the pointer.
pub fn ignore_double_click(event: web_sys::MouseEvent) {
    if event.detail() > 1 {
        event.prevent_default();
        event.stop_propagation();
    }
}

/// Opens a dialog, or closes it when it is open.
pub fn toggle_dialog(id: &str) {
    let Some(dialog) = element::<HtmlDialogElement>(id) else {
        return;
    };
    if dialog.open() {
        dialog.close();
    } else {
        let _ = dialog.show_modal();
    }
}

/// Scrolls a list so that a row and the rows `around` it are visible, unless they already are. This happens after the
/// next frame, because measuring the row earlier would make the browser lay out the page twice.
pub fn reveal_soon(id: String, around: i32) {
    request_animation_frame(move || {
        leptos::prelude::set_timeout(move || reveal(&id, around), Duration::ZERO)
    });
}

fn reveal(id: &str, around: i32) {
    let Some(row) = element::<HtmlElement>(id) else {
        return;
    };
    let Some(list) = row.parent_element() else { return };
    let (top, bottom) = (
        row.offset_top() - around * row.offset_height(),
        row.offset_top() + (around + 1) * row.offset_height(),
    );
    if top < list.scroll_top() {
        list.set_scroll_top(top);
    } else if bottom > list.scroll_top() + list.client_height() {
        list.set_scroll_top(bottom - list.client_height());
    }
}

/// The time that a new picture needs to reach its final height.
const LAYOUT_DELAY: Duration = Duration::from_millis(150);

/// Scrolls a new element to the top of the window, or without `to_top` just far enough to show all of it.
pub fn scroll_soon(id: &str, to_top: bool) {
    let (id, nearest) = (id.to_owned(), web_sys::ScrollLogicalPosition::Nearest);
    let block = if to_top { web_sys::ScrollLogicalPosition::Start } else { nearest };
    leptos::prelude::set_timeout(move || scroll(&id, block, true), LAYOUT_DELAY);
}

/// Keeps the visible content in place while an element above the viewport changes its height.
pub fn hold_still(id: &'static str) {
    let height = move || element::<HtmlElement>(id).map_or(0, |element| element.offset_height());
    if is_above(id) {
        let before = height();
        request_animation_frame(move || {
            window().scroll_by_with_x_and_y(0.0, f64::from(height() - before));
        });
    }
}

/// Keeps an element at the same position in the viewport, even if `act` changes the height of what is above it.
pub fn hold_in_place(id: &'static str, act: impl FnOnce()) {
    let top =
        move || element::<HtmlElement>(id).map_or(0.0, |element| element.get_bounding_client_rect().top());
    let before = top();
    act();
    request_animation_frame(move || window().scroll_by_with_x_and_y(0.0, top() - before));
}

/// Returns whether an element is above the viewport. Its offset parent must be the page.
pub fn is_above(id: &str) -> bool {
    let scrolled = document().document_element().map_or(0, |page| page.scroll_top());
    element::<HtmlElement>(id)
        .is_some_and(|element| element.offset_top() + element.offset_height() < scrolled)
}

/// Pushes the current URL onto the history, so that the user can go back to it.
pub fn push_history() {
    if let Ok(history) = window().history() {
        let _ = history.push_state_with_url(&wasm_bindgen::JsValue::NULL, "", Some(&address()));
    }
}

/// Reloads the page when the user goes back or forward to a query for which `is_here` is false.
pub fn reload_on_history_change(is_here: Box<dyn Fn(&str) -> bool>) {
    let handle = window_event_listener(leptos::ev::popstate, move |_| {
        let location = window().location();
        if !is_here(&location.search().unwrap_or_default()) {
            let _ = location.reload();
        }
    });
    on_cleanup(move || handle.remove());
}

/// The path of the page of this server from which the user came; none on the server.
pub(crate) fn previous_path() -> Option<String> {
    if !cfg!(feature = "hydrate") {
        return None;
    }
    let origin = window().location().origin().ok()?;
    let referrer = document().referrer();
    let path = referrer.strip_prefix(&origin)?.split('?').next()?;
    path.starts_with('/').then(|| path.to_owned())
}

/// Returns whether the user came from another page of this server.
pub fn came_from_here() -> bool {
    // `/join` does not count: it redirects to wherever an external link says.
    previous_path().is_some_and(|path| !path.starts_with("/join"))
}

/// Asks the user to confirm an action, in the browser's own dialog.
pub(crate) fn confirm(question: &str) -> bool {
    window().confirm_with_message(question).unwrap_or(false)
}

/// The id of the notice that the page's wasm did not load or has crashed.
pub const WASM_FAILED: &str = "fallen";
/// The id of the line above the picture that says how the run ended.
pub const OUTCOME: &str = "outcome";

/// The window's width.
pub fn width() -> f64 {
    window().inner_width().ok().and_then(|width| width.as_f64()).unwrap_or_default()
}

/// Scrolls to a run's outcome, with its picture below; the style sheet sets the margin. From below it jumps, because
/// a browser moves the target of a smooth scroll while the picture grows.
pub fn scroll_to_outcome() {
    scroll(OUTCOME, web_sys::ScrollLogicalPosition::Start, !is_above(OUTCOME));
}

/// Like [`scroll_to_outcome`], but never smooth. Smooth scrolling repaints the whole window, which stutters during a run
/// at full speed.
pub fn jump_to_outcome() {
    scroll(OUTCOME, web_sys::ScrollLogicalPosition::Start, false);
}

fn scroll(id: &str, block: web_sys::ScrollLogicalPosition, is_smooth: bool) {
    let Some(element) = element::<HtmlElement>(id) else {
        return;
    };
    let options = web_sys::ScrollIntoViewOptions::new();
    options.set_block(block);
    let smooth = if !is_smooth || prefers_less_motion() {
        web_sys::ScrollBehavior::Auto
    } else {
        web_sys::ScrollBehavior::Smooth
    };
    options.set_behavior(smooth);
    element.scroll_into_view_with_scroll_into_view_options(&options);
}

/// Switches between light and dark, and remembers it.
pub fn toggle_theme() {
    let Some(root) = document().document_element() else {
        return;
    };
    let dark = match root.get_attribute("data-theme") {
        Some(theme) => theme == "dark",
        None => {
            let query = window().match_media("(prefers-color-scheme: dark)");
            query.ok().flatten().is_some_and(|query| query.matches())
        }
    };
    let next = if dark { "light" } else { "dark" };
    let _ = root.set_attribute("data-theme", next);
    save_text("theme", next);
}

/// Returns whether the user reached this page with the back or forward button.
pub fn is_revisited() -> bool {
    has_root_attribute("data-revisited")
}

/// Returns whether the user has reloaded this page, or come back to it through the history.
pub(crate) fn is_reloaded() -> bool {
    has_root_attribute("data-reloaded") || is_revisited()
}

/// Returns whether `theme.js` has set this attribute on the document.
fn has_root_attribute(attribute: &str) -> bool {
    document().document_element().is_some_and(|root| root.has_attribute(attribute))
}

/// Marks the document as hydrated; browser tests wait for that.
#[cfg(feature = "hydrate")]
pub fn mark_hydrated() {
    if let Some(body) = document().body() {
        let _ = body.set_attribute("data-hydrated", "true");
    }
}

/// Waits for `ms` milliseconds.
#[cfg(feature = "hydrate")]
pub async fn sleep(ms: u32) {
    let ms = i32::try_from(ms).unwrap_or(i32::MAX);
    let promise = js_sys::Promise::new(&mut |resolve, _| {
        let _ = window().set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, ms);
    });
    let _ = wasm_bindgen_futures::JsFuture::from(promise).await;
}

/// The server compiles the page's event handlers and never calls them.
#[cfg(not(feature = "hydrate"))]
pub(crate) async fn sleep(_: u32) {}

/// The longest wait for a paint, in milliseconds. A page that becomes hidden is not painted.
#[cfg(feature = "hydrate")]
const PAINT_TIMEOUT_MS: i32 = 100;

/// Waits for the next paint. A hidden page does not wait, because its timers are throttled to once a minute.
#[cfg(feature = "hydrate")]
pub async fn drawn() {
    if document().hidden() {
        return;
    }
    let promise = js_sys::Promise::new(&mut |resolve, _| {
        let _ = window().request_animation_frame(&resolve);
        let _ = window().set_timeout_with_callback_and_timeout_and_arguments_0(&resolve, PAINT_TIMEOUT_MS);
    });
    let _ = wasm_bindgen_futures::JsFuture::from(promise).await;
}

/// Shows the notice that the page's wasm failed.
#[cfg(feature = "hydrate")]
pub fn show_wasm_failure() {
    if let Some(notice) = element::<HtmlElement>(WASM_FAILED) {
        let _ = notice.remove_attribute("hidden");
    }
}

/// Returns the element with this id, if it has type `T`.
pub fn element<T: JsCast>(id: &str) -> Option<T> {
    document().get_element_by_id(id)?.dyn_into().ok()
}
