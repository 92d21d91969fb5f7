//! Lists the scenes: beside a scene, and for an address that names none.

use leptos::prelude::*;
use model::shop::scenes::{CHAPTERS, Chapter, SceneSpec};
use web_sys::MouseEvent;

use super::playback::Playback;
use crate::dashboard::scene_link::scene_address;
use crate::dashboard::state::LiveStatus;
use crate::dashboard::text::scenes;
use crate::dashboard::{PAGE, testids};
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, flag, press, text};
use crate::platform::static_site::{INSTALL_PAGE, StaticSite};
use crate::routes::address::encode;

const ALL_CONTROLS: &str = "All controls and metrics";
const NEAREST: &str = "The nearest name is";

/// Only this much of an unknown name is compared and shown.
const NAME_CHARS_MAX: usize = 40;

/// Renders the list beside a scene, which is a menu on a phone. Its links keep the page and its shop.
pub fn menu(playback: Playback) -> AnyView {
    let (shop, is_open) = (playback.shop, RwSignal::new(false));
    let link = |scene: &'static SceneSpec| {
        let open = move |event: MouseEvent| {
            let wants_other_tab = event.ctrl_key() || event.meta_key() || event.shift_key();
            if !wants_other_tab && untrack(|| shop.connection.can_control()) {
                event.prevent_default();
                is_open.set(false);
                browser::push_history();
                playback.open(scene);
                browser::move_keyboard_focus(testids::RESULT_NEXT);
            }
        };
        let current = attribute(move || (playback.stop.get().scene.name == scene.name).then_some("page"));
        view! { <a href=text(move || on_engines_of(shop.status, scene)) aria-current=current on:click=open>{scene.title}</a> }.into_any()
    };
    // In a static site, the dashboard's own address is its first scene.
    let page = StaticSite::current().map_or_else(|| PAGE.to_owned(), |_| format!("{INSTALL_PAGE}?{PAGE}"));
    let dashboard = text(move || [page.as_str(), &encode(&shop.status.setup.get().engine_pairs())].concat());
    view! {
        <nav class="scene-list" class:is-open=flag(move || is_open.get()) aria-label=scenes::LIST data-testid=testids::SCENE_LIST>
            <button
                type="button"
                class="button scene-menu"
                aria-expanded=text(move || is_open.get().to_string())
                on:click=press(move || is_open.update(|is_open| *is_open = !*is_open))
            >
                {scenes::LIST}
            </button>
            <div class="scene-chapters">{chapters(&link)}<a class="scene-all" href=dashboard>{ALL_CONTROLS}</a></div>
        </nav>
    }
    .into_any()
}

/// Renders the page for a name that no scene has.
pub fn unknown(name: &str) -> AnyView {
    let name: String = name.chars().take(NAME_CHARS_MAX).collect();
    let nearest = nearest(&name);
    view! {
        <div class="scene-unknown">
            <h1>{scenes::UNKNOWN}</h1>
            <p data-testid=testids::PROBLEM>
                {not_a_scene(&name)}" "{NEAREST}" "<a href=scene_address(nearest, Vec::new())>{nearest.name}</a>"."
            </p>
            {all_scenes()}
        </div>
    }
    .into_any()
}

/// Renders a panel with a link to every scene.
pub fn all_scenes() -> AnyView {
    let link = |scene: &'static SceneSpec| {
        view! { <a href=scene_address(scene, Vec::new())>{scene.title}</a> }.into_any()
    };
    view! { <nav class="scene-chapters panel" aria-label=scenes::LIST data-testid=testids::SCENE_LIST>{chapters(&link)}</nav> }.into_any()
}

/// The scene whose name, title or side is most like a name.
fn nearest(name: &str) -> &'static SceneSpec {
    let likeness = |scene: &SceneSpec| {
        let names = [scene.name, scene.title].into_iter().chain(scene.sides.iter().map(|side| side.label));
        names
            .map(|known| strsim::sorensen_dice(&name.to_lowercase(), &known.to_lowercase()))
            .fold(0.0, f64::max)
    };
    SceneSpec::all()
        .min_by(|one, other| likeness(other).total_cmp(&likeness(one)))
        .unwrap_or_else(SceneSpec::first)
}

fn on_engines_of(status: LiveStatus, scene: &SceneSpec) -> String {
    scene_address(scene, status.setup.get().engine_pairs())
}

fn chapters(link: &dyn Fn(&'static SceneSpec) -> AnyView) -> Vec<AnyView> {
    let chapter = |chapter: &'static Chapter| {
        let links = chapter.scenes.iter().map(|scene| view! { <li>{link(scene)}</li> });
        view! { <div><b>{chapter.title}</b><ul aria-label=chapter.title>{links.each()}</ul></div> }
    };
    CHAPTERS.iter().map(chapter).each()
}

fn not_a_scene(name: &str) -> String {
    format!("No scene is called \u{201c}{name}\u{201d}.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_typo_or_a_protection_leads_to_its_scene() {
        let found = ["lost_updates", "Fenceing", "inbox", "outbox"].map(|name| nearest(name).name);
        assert_eq!(found, ["lost-update", "fencing", "second-delivery", "dual-write"]);
    }
}
