//! Turns the address of a playground example at the end of a text into a link.

use leptos::prelude::*;

/// The prefix of an example's URL.
pub const EXAMPLE: &str = "/sql?example=";

/// Renders a text. An example's URL at its end becomes a link.
pub fn linked(text: &str) -> AnyView {
    let Some((before, address)) = text.find(EXAMPLE).map(|at| text.split_at(at)) else {
        return text.to_owned().into_any();
    };
    view! { {before.to_owned()}<a href=address.to_owned()>"the example in the SQL playground"</a> }.into_any()
}
