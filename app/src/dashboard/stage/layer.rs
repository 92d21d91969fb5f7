//! Draws the sprites. The browser changes their elements in place, so that the style sheet can move them.

use leptos::prelude::*;
use web_sys::Element;

use super::sprite::Sprite;
use crate::platform::reactive::{Each, Live, effect};

/// The id of the element that holds the sprites.
pub const LAYER: &str = "shop-sprites";
const KEY: &str = "data-key";

/// The attributes that differ between sprites; `None` for one that is absent.
fn attributes(sprite: &Sprite) -> [(&'static str, Option<String>); 10] {
    let held = Some(sprite).filter(|sprite| sprite.is_held());
    [
        ("class", Some(sprite.class.clone())),
        ("style", Some(sprite.style())),
        ("data-testid", sprite.chip.map(|_| "stage-chip".to_owned())),
        ("data-order", sprite.order.map(|order| order.to_string())),
        ("data-version", sprite.chip.and_then(|chip| Some(chip.version?.to_string()))),
        ("data-place", sprite.chip.map(|chip| chip.place.to_owned())),
        // Screen readers get the sentences, and the chips that can be pressed.
        ("aria-hidden", held.is_none().then(|| "true".to_owned())),
        ("role", held.map(|_| "button".to_owned())),
        ("tabindex", held.map(|_| "0".to_owned())),
        ("aria-label", held.map(|held| deliver(&held.text))),
    ]
}

/// Renders the layer: on the server as a still picture.
pub fn layer(id: &'static str, sprites: Live<Vec<Sprite>>) -> AnyView {
    let still = if cfg!(feature = "ssr") { untrack(|| sprites()) } else { Vec::new() };
    let still = still.into_iter().map(|sprite| {
        let [class, style, testid, order, version, place, ..] = attributes(&sprite).map(|(_, value)| value);
        view! {
            <span class=class style=style data-testid=testid data-order=order data-version=version data-place=place aria-hidden="true">
                {sprite.text}
            </span>
        }
    });
    let layer = NodeRef::<leptos::html::Div>::new();
    let mut drawn = Vec::new();
    effect(move || {
        if let Some(layer) = layer.get() {
            draw(&layer, &mut drawn, sprites());
        }
    });
    view! { <div class="shop-sprites" id=id node_ref=layer>{still.each()}</div> }.into_any()
}

/// Brings the elements up to date. `drawn` has each with the sprite that it shows.
fn draw(layer: &Element, drawn: &mut Vec<(Sprite, Element)>, sprites: Vec<Sprite>) {
    let mut old = std::mem::take(drawn);
    let mut entering = Vec::new();
    for sprite in sprites {
        let element = match old.iter().position(|(known, _)| known.key == sprite.key) {
            Some(index) => {
                let (known, element) = old.swap_remove(index);
                if known != sprite {
                    update(&element, &sprite);
                }
                element
            }
            None => {
                let Some(element) = create(layer, &sprite) else { continue };
                entering.extend(sprite.origin.map(|_| (element.clone(), sprite.style())));
                element
            }
        };
        drawn.push((sprite, element));
    }
    old.iter().for_each(|(_, element)| element.remove());
    if !entering.is_empty() {
        // Reading a size makes the browser apply the origins, from which the chips then move.
        let _ = layer.client_width();
        for (element, style) in entering {
            let _ = element.set_attribute("style", &style);
        }
    }
}

fn create(layer: &Element, sprite: &Sprite) -> Option<Element> {
    let element = document().create_element("span").ok()?;
    element.set_attribute(KEY, &sprite.key).ok()?;
    update(&element, sprite);
    if let Some(origin) = sprite.origin {
        element.set_attribute("style", &(sprite.style() + &origin.position_style())).ok()?;
    }
    layer.append_child(&element).ok()?;
    Some(element)
}

fn update(element: &Element, sprite: &Sprite) {
    element.set_text_content(Some(&sprite.text));
    for (name, value) in attributes(sprite) {
        let _ = match value {
            Some(value) => element.set_attribute(name, &value),
            None => element.remove_attribute(name),
        };
    }
}

/// The name of a held chip for screen readers.
fn deliver(chip: &str) -> String {
    format!("Deliver {chip}")
}
