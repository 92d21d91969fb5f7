//! Renders a lab's workbench, with the controls beside the run.

use leptos::prelude::*;
use model::journal::verdict::Verdict;

use self::origin::Origin;
use self::settings::SettingsSwitch;
use super::compare;
use super::panels::run_state;
use crate::frame::set_title;
use crate::labs::controls::Controls;
use crate::labs::predict::Predict;
use crate::labs::state::CatalogHandle;
use crate::labs::state::draft::{Draft, RUN_KEY, START_KEY, SUBJECT_KEY};
use crate::labs::state::form::Form;
use crate::labs::state::replay::{PICKED, Replay};
use crate::learn::path::PATH_KEY;
use crate::platform::browser;
use crate::platform::reactive::{Each, attribute, flag, piece, piece_when, press, text};
use crate::routes::address::{self, PRESENT_KEY, Pairs};
use crate::routes::address::{ALL_DETAIL, DETAIL_KEY, SECTION_KEY};
use crate::routes::lazy::{LazyPart, WHOLE, lazy};
use crate::routes::not_found::Lost;
use crate::routes::page_data::{EmbeddedRun, PageData};
use crate::testids;

mod break_it;
mod crash_matrix;
mod interleavings;
mod origin;
mod results;
mod search_panel;
mod settings;
mod state;
mod strategy_table;

pub use self::results::{played, tables};
pub use self::state::Workbench;

/// The error for an unknown run.
const RUN_GONE: &str =
    "The run in this link is not on this server. Press Run to start a new one with these settings.";
/// Stops the run.
pub(crate) const STOP: &str = "Stop";

/// Renders a lab's workbench, or an error page.
pub fn show(data: PageData, lab: String) -> AnyView {
    if !data.catalog.scenarios.iter().any(|card| card.lab == lab) {
        let sentence = data.problem.unwrap_or_else(|| "There is no such lab here.".to_owned());
        return view! { <Lost title=crate::ui::labels::NO_SUCH_LAB sentence status=404 /> }.into_any();
    }
    let pairs = address::query();
    let catalog = StoredValue::new(data.catalog);
    // The workbench opens even if the run in the URL no longer exists.
    view! { <WorkbenchBody lab pairs catalog shown=data.shown.into_iter().next() /> }.into_any()
}

#[component]
fn WorkbenchBody(
    lab: String,
    pairs: Pairs,
    catalog: CatalogHandle,
    shown: Option<EmbeddedRun>,
) -> impl IntoView {
    let presenting = RwSignal::new(address::value(&pairs, PRESENT_KEY).is_some());
    let is_open = shown.is_none();
    let is_gone = is_open && address::value(&pairs, RUN_KEY).is_some();
    let replay = shown.map_or_else(Replay::default, |shown| {
        let replay = Replay::of(shown.run, shown.entries);
        replay.explanation.set(shown.explanation);
        replay
    });
    replay.look_like(address::parse_view(&pairs));
    let (draft, errors) = catalog.with_value(|catalog| {
        let is_bare = pairs
            .iter()
            .all(|(key, _)| [DETAIL_KEY, SECTION_KEY, SUBJECT_KEY, PATH_KEY].contains(&key.as_str()));
        let pairs = if is_bare { Draft::opening(&lab, catalog) } else { pairs };
        Draft::read(&lab, pairs, catalog)
    });
    let title =
        catalog.with_value(|catalog| catalog.lab(&lab).map(|card| card.title.clone()).unwrap_or_default());
    let form = Form::new(catalog, draft, errors);
    // Read here, and not by the first field that needs it, which runs in the longest task of hydration.
    form.spec.with_untracked(|_| ());
    let workbench = Workbench::new(form, replay);
    workbench.problem.set(is_gone.then(|| RUN_GONE.to_owned()));
    workbench.keep_address(presenting);
    workbench.comes_to_life();
    let tables = lazy(LazyPart::Tables(Box::new(workbench), is_open), WHOLE);
    // Needed if Run is pressed before hydration.
    let detail =
        workbench.opens_all.then(|| view! { <input type="hidden" name=DETAIL_KEY value=ALL_DETAIL /> });
    set_title(|| crate::ui::labels::titled(&title));
    view! {
        {origin::strip(workbench)}
        <div
            class="workbench"
            class:presenting=flag(move || presenting.get())
            // The style sheet uses classes instead of the attributes below, because each change of those would restyle
            // the whole page.
            class:is-choosing=flag(move || workbench.manual.chooses())
            class:is-announcing=flag(move || presenting.get() && replay.state.get().is_none())
            class:offers-example=flag(move || !workbench.opens_all && workbench.example().is_some())
            class:has-matrix=flag(move || has_matrix(form))
            data-testid="workbench"
            data-run-state=text(move || run_state(replay))
            data-hand=attribute(move || workbench.manual.turn())
            data-section=text(move || workbench.sections.names())
        >
            <Head workbench title=title.clone() />
            {tables}
            <form
                class="controls panel"
                method="get"
                // Our own errors at the fields say more than the browser's.
                novalidate
                aria-label="What to run"
                on:submit=move |event| {
                    event.prevent_default();
                    workbench.run();
                }
            >
                <OtherFaults form />
                <SettingsSwitch form />
                <Controls form replay />
                <Predict guess=workbench.guess replay />
                <RunBar workbench />
                {detail}
            </form>
            {lazy(LazyPart::Played(Box::new(workbench), presenting), "screen")}
        </div>
    }
}

/// The lab's title, and the link to the comparison.
#[component]
fn Head(workbench: Workbench, title: String) -> impl IntoView {
    let catalog = workbench.form.catalog;
    let comparison = attribute(move || {
        workbench
            .spec_to_compare()
            .map(|spec| catalog.with_value(|catalog| compare::address_of(&spec, catalog)))
    });
    view! {
        <div class="page-head">
            <h1>{title}</h1>
            <Origin workbench />
            <a class="button quiet-button" data-testid="to-runs" href=super::runs::PAGE>{super::runs::TITLE}</a>
            <a class="button" data-testid=testids::COMPARE href=comparison>"Compare strategies"</a>
        </div>
    }
}

/// Whether there is a panel above the form that tries every crash (tracked).
fn has_matrix(form: Form) -> bool {
    let scenario = form.value("scenario");
    form.catalog.with_value(|catalog| {
        catalog.scenarios.iter().any(|card| card.name == scenario && !card.designs.is_empty())
    })
}

/// Errors without a field in the form, such as an unknown parameter in the address.
#[component]
pub fn OtherFaults(
    /// The form.
    form: Form,
    /// The form's fields, if it is not the workbench's form.
    #[prop(optional)]
    fields: &'static [&'static str],
) -> impl IntoView {
    let has = move |key: &str| if fields.is_empty() { form.shows(key) } else { fields.contains(&key) };
    let items = piece(move || {
        let faults = form.faults().into_iter().filter(|fault| !has(crate::labs::state::draft::key_of(fault)));
        faults
            .map(|fault| view! { <p class="fault" data-testid=format!("fault-{}", fault.field)>{fault.message}</p> })
            .each()
    });
    view! { <div class="other-faults" aria-live="polite">{items}</div> }
}

/// Starts the run that the explanation suggests, once that is loaded.
#[component]
fn NextButton(workbench: Workbench, class: &'static str, testid: &'static str) -> impl IntoView {
    piece(move || {
        let (title, spec) = workbench.next().filter(|_| !workbench.is_busy())?;
        let is_fix =
            workbench.replay.verdict.with(|verdict| verdict.as_ref().is_some_and(Verdict::is_broken));
        let label = if is_fix { "Apply the fix: " } else { "Next: " };
        let start = press(move || {
            browser::move_keyboard_focus(PICKED);
            workbench.start(spec.clone());
        });
        Some(view! {
            <button type="button" class=class data-testid=testid on:click=start>
                <span><span class="next-label">{label}</span>{title}</span>
            </button>
        })
    })
}

/// The Run button. On a phone it stays at the bottom of the screen.
#[component]
fn RunBar(workbench: Workbench) -> impl IntoView {
    let is_busy = move || workbench.is_busy();
    let label = move || if is_busy() { crate::ui::labels::RUNNING } else { "Run" };
    let stop = move || {
        browser::move_keyboard_focus(PICKED);
        workbench.stop();
    };
    view! {
        <div class="run-bar" on:click:capture=browser::ignore_double_click>
            // On a phone the suggestion stands here, because this bar is always visible.
            <NextButton workbench class="button primary next-in-reach" testid=testids::NEXT_IN_REACH />
            <button
                class="button primary run-button"
                name=START_KEY
                value="1"
                data-testid=testids::RUN
                aria-disabled=text(move || if is_busy() { "true" } else { "false" })
            >
                {text(label)}
            </button>
            {piece_when(is_busy, move || {
                view! {
                <button type="button" class="button stop-button" data-testid=testids::STOP on:click=press(stop)>
                    {STOP}
                </button>
                }
            })}
            <div class="run-problem" id=testids::RUN_PROBLEM role="alert" data-testid=testids::RUN_PROBLEM>
                {piece(move || workbench.problem.get())}
            </div>
            <noscript>
                <p class="quiet">{crate::ui::labels::NO_SCRIPT}</p>
            </noscript>
        </div>
    }
}
