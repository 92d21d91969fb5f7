//! Defines which parts of the page are loaded lazily, and loads them.
//!
//! The server renders everything that is visible. The browser first loads and hydrates the code that is needed to press
//! Run, then fetches the rest as a second wasm module. Until then, the lazy parts keep their server-rendered HTML.
//!
//! A lazy part is one variant of [`LazyPart`] and one arm of `show`. Code that only `show` calls goes into the second
//! module (`crates/site-builder/src/split.rs`); code that both halves call stays in the first.

use leptos::prelude::*;

use crate::labs::workbench::{self, Workbench};
use crate::labs::{compare, run};
use crate::learn::{challenge, challenges, exercises, incidents, lesson, lessons};
use crate::routes::page_data::PageData;
use crate::{dashboard, playground};

/// A part of a page whose code is loaded lazily.
pub enum LazyPart {
    /// The scenario's tables above the workbench's form, and whether they are open.
    Tables(Box<Workbench>, bool),
    /// The run on the workbench, with its actions, and whether it is presented.
    Played(Box<Workbench>, RwSignal<bool>),
    /// The page of one run.
    Run(PageData),
    /// Several runs side by side.
    Compare(PageData),
    /// The list of lessons.
    Lessons(PageData),
    /// One lesson, by its name.
    Lesson(PageData, String),
    /// The list of challenges.
    Challenges(PageData),
    /// One challenge, by its name.
    Challenge(PageData, String),
    /// The list of exercises.
    Exercises,
    /// One exercise, by its name.
    Exercise(String),
    /// The list of incidents.
    Incidents,
    /// One incident, by its name.
    Incident(String),
    /// The live shop on the home page.
    Preview,
    /// The home page's link to the step at which the learner stopped.
    Resume,
    /// The learner's result above the summary.
    Ending,
    /// The live dashboard.
    Dashboard(PageData),
    /// The SQL playground.
    Playground,
}

/// The class of a wrapper around a whole page, which takes no part in the layout.
pub const WHOLE: &str = "whole";

fn show(part: LazyPart) -> AnyView {
    match part {
        LazyPart::Tables(workbench, is_open) => workbench::tables(*workbench, is_open),
        LazyPart::Played(workbench, presenting) => workbench::played(*workbench, presenting),
        LazyPart::Run(data) => run::show(data),
        LazyPart::Compare(data) => compare::show(data),
        LazyPart::Lessons(data) => lessons::show(data),
        LazyPart::Lesson(data, name) => lesson::show(data, &name),
        LazyPart::Challenges(data) => challenges::show(data),
        LazyPart::Challenge(data, name) => challenge::show(data, &name),
        LazyPart::Exercises => exercises::list(),
        LazyPart::Exercise(name) => exercises::show(&name),
        LazyPart::Incidents => incidents::list(None),
        LazyPart::Incident(name) => incidents::show(&name),
        LazyPart::Preview => dashboard::preview(),
        LazyPart::Resume => crate::learn::path::links::resume(),
        LazyPart::Ending => crate::learn::path::ending::show(),
        LazyPart::Dashboard(data) => dashboard::show(data),
        LazyPart::Playground => playground::show(),
    }
}

/// Renders a lazy part in an element of this class.
#[cfg(not(feature = "hydrate"))]
pub fn lazy(part: LazyPart, class: &'static str) -> AnyView {
    view! { <div class=class>{show(part)}</div> }.into_any()
}

/// Does nothing, because the server does not hydrate.
#[cfg(not(feature = "hydrate"))]
pub fn once_alive(_: impl Fn() + 'static) {}

#[cfg(feature = "hydrate")]
pub use loader::{bring_to_life, lazy, once_alive};

#[cfg(feature = "hydrate")]
mod loader {
    use leptos::prelude::*;
    use leptos::tachys::reactive_graph::OwnedView;
    use leptos::task::tick;
    use leptos::wasm_split::{SplitLoaderError, wasm_split};

    use super::{LazyPart, WHOLE, show};
    use crate::learn::path::Track;
    use crate::platform::browser;
    use crate::platform::reactive::{as_drawn, effect, piece};

    /// The event that tells `start.js` that the page's fields have their listeners.
    const LISTENING: &str = "listening";
    /// The most attempts to load the second module. The wait between them doubles each time.
    const TRIES_MAX: u32 = 6;
    /// The first wait, in milliseconds.
    const BACKOFF_MS: u32 = 250;

    /// The function that renders a lazy part.
    type Show = fn(LazyPart) -> AnyView;
    /// Builds a part's view and stores it until it is mounted.
    type BuildPart = Box<dyn FnOnce(Show)>;

    /// The loader's state: the parts that wait for the second module, each with the signal that mounts it.
    #[derive(Clone, Copy)]
    struct Loader {
        waiting: StoredValue<Vec<(BuildPart, RwSignal<bool>)>, LocalStorage>,
        /// Whether the first module has hydrated its elements.
        is_hydrated: RwSignal<bool>,
    }

    /// Runs `act` once the first module has hydrated. Until then the view must not change, because hydration expects
    /// the elements as the server rendered them.
    pub fn once_alive(act: impl Fn() + 'static) {
        let loader: Loader = expect_context();
        effect(move || {
            if loader.is_hydrated.get() {
                untrack(&act);
            }
        });
    }

    /// Renders a lazy part in an element of this class. The server's HTML stays until the part's code has loaded. This
    /// must be called during hydration.
    pub fn lazy(part: LazyPart, class: &'static str) -> AnyView {
        let loader: Loader = expect_context();
        let (built, is_due, owner) = (StoredValue::new_local(None), RwSignal::new(false), Owner::new());
        let build = move |show: Show| {
            let view = owner.with(|| untrack(|| show(part)));
            // The part's signals and effects live as long as their owner.
            built.set_value(Some(OwnedView::new_with_owner(view, owner)));
        };
        loader.waiting.update_value(|waiting| waiting.push((Box::new(build), is_due)));
        piece(move || {
            if !is_due.get() {
                return as_drawn(class);
            }
            view! { <div class=class>{built.try_update_value(Option::take).flatten()}</div> }.into_any()
        })
        .into_any()
    }

    /// Builds a page's view, hydrates `main` with it, and loads the second module, each in a separate task.
    pub async fn bring_to_life(main: web_sys::HtmlElement, page: impl FnOnce() -> AnyView) {
        Track::follow_address();
        let owner = Owner::new();
        let (loader, view) = owner.with(|| {
            let loader =
                Loader { waiting: StoredValue::new_local(Vec::new()), is_hydrated: RwSignal::new(false) };
            provide_context(loader);
            (loader, page())
        });
        browser::sleep(0).await;
        leptos::mount::hydrate_from(main, move || OwnedView::new_with_owner(view, owner)).forget();
        loader.is_hydrated.set(true);
        load_lazy_parts(loader).await;
    }

    /// Loads the second module, mounts the lazy parts and marks the page as hydrated. A page without lazy parts is
    /// marked at once, and does not load the module.
    async fn load_lazy_parts(loader: Loader) {
        tick().await;
        // If the whole page is lazy, its fields get their listeners only when it is mounted.
        let is_whole = document().query_selector(&[".", WHOLE].concat()).is_ok_and(|found| found.is_some());
        if !is_whole {
            announce_listeners();
        }
        let waiting = loader.waiting.try_update_value(std::mem::take).unwrap_or_default();
        if waiting.is_empty() {
            return browser::mark_hydrated();
        }
        // Yield first, because the hydration task is already the longest.
        browser::sleep(0).await;
        match load_with_retries().await {
            Some(show) => {
                for (build, is_due) in waiting {
                    // Building and mounting are separate tasks, because each blocks input on a phone.
                    browser::sleep(0).await;
                    build(show);
                    browser::sleep(0).await;
                    let (focused, scrolled) = (browser::focused(), window().scroll_y().unwrap_or_default());
                    is_due.set(true);
                    tick().await;
                    // The elements were replaced, so restore the focus.
                    focused.filter(|_| browser::focused().is_none()).inspect(|id| browser::focus(id));
                    // Restore the scroll position too: browsers follow the element that was in view or had the focus.
                    if window().scroll_y().is_ok_and(|now| now != scrolled) {
                        window().scroll_to_with_x_and_y(0.0, scrolled);
                    }
                }
                // Hidden parts have queued their own tasks by now (`reactive::soon`), and those run before this one.
                browser::sleep(0).await;
                if is_whole {
                    announce_listeners();
                }
                browser::mark_hydrated();
            }
            None => browser::show_wasm_failure(),
        }
    }

    fn announce_listeners() {
        if let Ok(listening) = web_sys::Event::new(LISTENING) {
            let _ = window().dispatch_event(&listening);
        }
    }

    /// Loads the second module, with up to [`TRIES_MAX`] attempts.
    async fn load_with_retries() -> Option<Show> {
        for tries in 0..TRIES_MAX {
            if let Ok(show) = load().await {
                return Some(show);
            }
            browser::sleep(BACKOFF_MS << tries).await;
        }
        None
    }

    #[wasm_split(later, wasm_split_path = leptos::wasm_split, fallible)]
    fn load() -> Result<Show, SplitLoaderError> {
        // Only lazy parts read a learner's work.
        crate::learn::earlier_work::migrate();
        Ok(show)
    }
}
