//! Renders the button Share with its menu. `share.js` operates it, and the style is `style/parts/share.css`.
//!
//! The script reads the story from the attributes `data-svg`, `data-markdown` and `data-link`. A page without wasm
//! has them in its HTML. A hydrated page sets them when an item is pressed, before the press reaches the script.

use leptos::prelude::*;
use wasm_bindgen::JsCast;
use web_sys::{Element, MouseEvent};

use super::Story;
use crate::platform::reactive::Press;

/// What the script hands to the user.
#[derive(Default)]
struct Exports {
    svg: Option<String>,
    markdown: Option<String>,
    link: Option<String>,
}

/// Share for a hydrated page. `story` is called only when an item is pressed.
pub fn control(story: impl Fn() -> Story + 'static) -> AnyView {
    on_request(Box::new(story), false)
}

/// As [`control`], with the item Copy link. The story must have a link.
pub fn control_with_link(story: impl Fn() -> Story + 'static) -> AnyView {
    on_request(Box::new(story), true)
}

/// Share for a page without wasm, which carries the SVG and the Markdown in its HTML.
pub fn prepared(story: &Story) -> AnyView {
    render(Exports::of(story), story.link.is_some(), Box::new(|_| ()))
}

fn on_request(story: Box<dyn Fn() -> Story>, has_link: bool) -> AnyView {
    let prepare = move |event: MouseEvent| {
        let pressed = event.target().and_then(|target| target.dyn_into::<Element>().ok());
        let Some(menu) = pressed.and_then(|item| item.closest(".share-menu").ok()?) else { return };
        let mut story = untrack(&story);
        story.link = story.link.map(absolute);
        Exports::of(&story).write_to(&menu);
    };
    render(Exports::default(), has_link, Box::new(prepare))
}

fn absolute(link: String) -> String {
    if !link.starts_with('/') {
        return link;
    }
    window().location().origin().unwrap_or_default() + &link
}

impl Exports {
    fn of(story: &Story) -> Self {
        Self { svg: Some(story.svg()), markdown: Some(story.markdown()), link: story.link.clone() }
    }

    fn write_to(self, menu: &Element) {
        for (name, value) in
            [("data-svg", self.svg), ("data-markdown", self.markdown), ("data-link", self.link)]
        {
            let _ = menu.set_attribute(name, &value.unwrap_or_default());
        }
    }
}

fn render(Exports { svg, markdown, link }: Exports, has_link: bool, prepare: Press) -> AnyView {
    view! {
        <div class="share">
            <button type="button" class="button share-button" data-testid="share" aria-haspopup="menu" aria-expanded="false">
                <svg viewBox="0 0 24 24" width="18" height="18" aria-hidden="true">
                    <path d="M12 15V3M7.5 7.5L12 3l4.5 4.5M5 12v8h14v-8"></path>
                </svg>
                "Share"
            </button>
            <div class="share-menu" popover="auto" role="menu" aria-label="Share" data-svg=svg data-markdown=markdown data-link=link on:click=prepare>
                {item("image", "Copy image")}
                {item("svg", "Download SVG")}
                {item("markdown", "Copy as Markdown")}
                {has_link.then(|| item("link", "Copy link"))}
            </div>
            <span class="share-status" role="status" data-testid="share-status"></span>
        </div>
    }
    .into_any()
}

fn item(format: &'static str, label: &'static str) -> AnyView {
    view! { <button type="button" role="menuitem" tabindex="-1" data-share=format data-testid=format!("share-{format}")>{label}</button> }
        .into_any()
}
