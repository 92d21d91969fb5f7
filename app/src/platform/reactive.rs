//! Provides the reactive building blocks of views: texts, attributes, conditional pieces and lists.
//!
//! They use a few boxed types, because leptos compiles its rendering code again for each closure type in a view.
//!
//! A closure here should not read two memos of which one is derived from the other. If the first changes and the second
//! does not, leptos may treat the change as handled and leave the view stale.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use leptos::reactive::graph::Source;
use leptos::tachys::view::keyed::keyed;
use web_sys::MouseEvent;

/// A reactive value: the view updates when a signal that it reads changes.
pub type Live<T> = Arc<dyn Fn() -> T + Send + Sync>;

/// A reactive fragment: it is rebuilt when a signal that it reads changes.
pub type Piece = Box<dyn FnMut() -> AnyView + Send>;

/// A click handler.
pub type Press = Box<dyn FnMut(MouseEvent)>;

/// Creates a reactive text.
pub fn text<T: Into<String>>(read: impl Fn() -> T + Send + Sync + 'static) -> Live<String> {
    Arc::new(move || read().into())
}

/// Creates a reactive attribute, which is absent for `None`.
pub fn attribute<T: Into<String>>(
    read: impl Fn() -> Option<T> + Send + Sync + 'static,
) -> Live<Option<String>> {
    Arc::new(move || read().map(Into::into))
}

/// Creates a reactive boolean, such as the condition of a class.
pub fn flag(read: impl Fn() -> bool + Send + Sync + 'static) -> Live<bool> {
    Arc::new(read)
}

/// Creates a reactive fragment.
pub(crate) fn piece<V: IntoView + 'static>(build: impl Fn() -> V + Send + 'static) -> Piece {
    Box::new(move || build().into_any())
}

/// Creates a fragment that exists only while a condition holds. A change of the condition's inputs rebuilds it only if
/// the result changes.
pub(crate) fn piece_when<V: IntoView + 'static>(
    condition: impl Fn() -> bool + Send + Sync + 'static,
    build: impl Fn() -> V + Send + 'static,
) -> Piece {
    when(Box::new(condition), Box::new(move || build().into_any()))
}

fn when(condition: Box<dyn Fn() -> bool + Send + Sync>, build: Box<dyn Fn() -> AnyView + Send>) -> Piece {
    let condition = Memo::new(move |_| condition());
    Box::new(move || if condition.get() { build() } else { ().into_any() })
}

/// A part of the page that is not visible at first. Unless it `is_needed`, it is built in a later task, so that a phone
/// stays responsive.
pub(crate) fn soon(is_needed: bool, build: impl FnOnce() -> AnyView + Send + 'static) -> AnyView {
    deferred(is_needed, Box::new(build))
}

fn deferred(is_needed: bool, build: Box<dyn FnOnce() -> AnyView + Send>) -> AnyView {
    if is_needed {
        return build();
    }
    let (is_due, mut build) = (RwSignal::new(false), Some(build));
    let piece: Piece = Box::new(move || {
        if is_due.get() {
            return build.take().map_or_else(|| ().into_any(), untrack);
        }
        effect(move || set_timeout(move || _ = is_due.try_set(true), Duration::ZERO));
        ().into_any()
    });
    piece.into_any()
}

/// The key of a row in the list of entries. It holds all that the row shows, so a row that changes is replaced.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash)]
pub struct Row {
    /// Identifies the run among those that this page has shown.
    pub generation: u64,
    /// The entry's sequence number.
    pub seq: u64,
    /// Whether the entry is selected.
    pub is_picked: bool,
    /// Whether the entry is highlighted as evidence.
    pub is_lit: bool,
}

/// Creates a keyed list for thousands of changing rows. A row must not track a signal: leptos' `For` remembers every
/// row that it ever had, and a signal remembers every subscriber.
pub fn rows(keys: Live<Vec<Row>>, build: Arc<dyn Fn(Row) -> AnyView + Send + Sync>) -> Piece {
    Box::new(move || {
        let build = build.clone();
        keyed(keys(), |row| *row, move |_, row| (drop, build(row))).into_any()
    })
}

/// Clears a signal's subscribers, including those that have left the page. The remaining ones run again and resubscribe.
pub(crate) fn clear_subscribers(signal: &dyn Source) {
    signal.mark_dirty();
    signal.clear_subscribers();
}

/// A placeholder for an element whose server-rendered content stays. The browser neither renders nor hydrates that
/// content.
#[cfg(not(feature = "ssr"))]
pub(crate) fn as_drawn(class: &'static str) -> AnyView {
    view! { <div class=class inner_html=String::new()></div> }.into_any()
}

/// Renders static content in an element of this class.
#[cfg(feature = "ssr")]
pub fn fixed(class: &'static str, draw: impl FnOnce() -> AnyView) -> AnyView {
    view! { <div class=class>{draw()}</div> }.into_any()
}

/// Keeps the server's static content. The code that renders it is not compiled into the wasm.
#[cfg(not(feature = "ssr"))]
pub fn fixed(class: &'static str, _: impl FnOnce() -> AnyView) -> AnyView {
    as_drawn(class)
}

/// Runs `act`, and runs it again whenever a signal that it reads changes. Does nothing on the server.
pub(crate) fn effect(act: impl FnMut() + 'static) {
    boxed_effect(Box::new(act));
}

fn boxed_effect(mut act: Box<dyn FnMut()>) {
    Effect::new(move |_| act());
}

/// Collects views into one list type. leptos would otherwise compile its list code once for each item type.
pub trait Each {
    /// Collects the views.
    fn each(self) -> Vec<AnyView>;
}

impl<I> Each for I
where
    I: IntoIterator,
    I::Item: IntoView + 'static,
{
    fn each(self) -> Vec<AnyView> {
        self.into_iter().map(|view| view.into_any()).collect()
    }
}

/// Creates a click handler that ignores the event.
pub(crate) fn press(act: impl Fn() + 'static) -> Press {
    Box::new(move |_| act())
}
