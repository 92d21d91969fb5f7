//! Carries a value from the server's context to the browser, as JSON in a script element.

use leptos::prelude::*;
use serde::Serialize;
use serde::de::DeserializeOwned;

/// A value that the server provides as a context to the pages that need it.
pub trait Embedded: Clone + Serialize + DeserializeOwned + 'static {
    /// The id of the script element.
    const ELEMENT: &'static str;
}

/// Renders the script element, if the page has the value. `<` is escaped, because it could end the element.
#[cfg(feature = "ssr")]
pub fn script<T: Embedded>() -> Option<AnyView> {
    let json = serde_json::to_string(&use_context::<T>()?).ok()?.replace('<', "\\u003c");
    let id = T::ELEMENT;
    Some(view! { <script type="application/json" id=id nonce=leptos::nonce::use_nonce() inner_html=json></script> }.into_any())
}

/// Returns the page's value, on the server and in the browser.
pub fn read<T: Embedded>() -> Option<T> {
    if !cfg!(feature = "hydrate") {
        return use_context();
    }
    serde_json::from_str(&document().get_element_by_id(T::ELEMENT)?.text_content()?).ok()
}
