//! Writes to the clipboard, which browsers offer only on HTTPS and on localhost.

use js_sys::{Function, Promise, Reflect};
use leptos::prelude::window;
use leptos::task::spawn_local;
use wasm_bindgen::JsCast;

/// Copies a text, and tells `done` whether the browser allowed it.
pub fn copy(text: &str, done: impl FnOnce(bool) + 'static) {
    let Some(writing) = write(text) else { return done(false) };
    spawn_local(async move { done(is_fulfilled(writing).await) });
}

fn write(text: &str) -> Option<Promise> {
    let clipboard = Reflect::get(&window().navigator(), &"clipboard".into()).ok()?;
    let write: Function = Reflect::get(&clipboard, &"writeText".into()).ok()?.dyn_into().ok()?;
    write.call1(&clipboard, &text.into()).ok()?.dyn_into().ok()
}

#[cfg(feature = "hydrate")]
async fn is_fulfilled(promise: Promise) -> bool {
    wasm_bindgen_futures::JsFuture::from(promise).await.is_ok()
}

#[cfg(not(feature = "hydrate"))]
async fn is_fulfilled(_: Promise) -> bool {
    false
}
