//! Renders a link that starts a run, or opens the workbench with its spec if JavaScript is off.

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::spec::Spec;

use crate::client::runs;
use crate::labs::state::CatalogHandle;
use crate::labs::state::draft::RUN_KEY;
use crate::platform::browser;
use crate::routes::address::encode;

/// The state of starting a run, shared by the links that report errors in one place.
#[derive(Clone, Copy, Default)]
pub struct RunStarter {
    /// Whether a run is being started.
    pub is_on: RwSignal<bool>,
    /// Why the run did not start.
    pub problem: RwSignal<Option<String>>,
}

impl RunStarter {
    /// Starts a run and opens it on the workbench.
    pub fn start(self, spec: Spec, catalog: CatalogHandle) {
        let Self { is_on, problem } = self;
        if is_on.get_untracked() {
            return;
        }
        is_on.set(true);
        problem.set(None);
        spawn_local(async move {
            match runs::start(&spec).await {
                Ok(run) => {
                    let mut pairs = catalog.with_value(|catalog| model::spec::query::pairs(&spec, catalog));
                    pairs.push((RUN_KEY.to_owned(), run.id));
                    // The browser may restore this page from its back-forward cache.
                    window_event_listener_untyped("pageshow", move |_| {
                        is_on.try_set(false);
                    });
                    browser::navigate(&format!("/labs/{}{}#{}", spec.lab, encode(&pairs), browser::OUTCOME));
                }
                Err(refused) => {
                    problem.set(Some(refused.detail));
                    is_on.set(false);
                }
            }
        });
    }
}

/// A link that starts a run.
#[component]
pub fn Play(
    /// The spec of the run.
    spec: Spec,
    /// The catalog.
    catalog: CatalogHandle,
    /// The shared state of starting, with its error.
    starting: RunStarter,
    /// The classes of the link.
    class: &'static str,
    /// The name for tests.
    testid: String,
    /// The link's content.
    children: Children,
) -> impl IntoView {
    let href = workbench_of(&spec, catalog);
    let play = move |event: web_sys::MouseEvent| {
        event.prevent_default();
        starting.start(spec.clone(), catalog);
    };
    view! {
        <a class=class href=href data-testid=testid data-starts-run="" on:click=play>
            {children()}
        </a>
    }
}

/// Returns the URL of the workbench with this spec.
pub fn workbench_of(spec: &Spec, catalog: CatalogHandle) -> String {
    let query = catalog.with_value(|catalog| encode(&model::spec::query::pairs(spec, catalog)));
    format!("/labs/{}{query}", spec.lab)
}
