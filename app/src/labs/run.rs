//! Renders the permanent, shareable page of one run.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;

use super::panels::save::SavePanel;
use super::panels::sections::{InSection, Section, Sections, Tabs};
use super::panels::{Details, Screen, crash_points, run_state};
use super::summary;
use crate::client::runs;
use crate::frame::keys::RunKeys;
use crate::frame::set_title;
use crate::labs::play::RunStarter;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Connection, Replay};
use crate::labs::state::{CatalogHandle, feed};
use crate::platform::reactive::{Each, attribute, effect, flag, text};
use crate::routes::address::{self, ALL_DETAIL, DETAIL_KEY, PRESENT_KEY, encode};
use crate::routes::following;
use crate::routes::not_found::{Lost, unreadable};
use crate::routes::page_data::{EmbeddedRun, PageData};
use crate::testids;
use crate::ui::{labels, units};

/// The delay before a failed request for the explanation is retried. It doubles each time.
const EXPLANATION_RETRY_DELAY: Duration = Duration::from_millis(500);
/// The most retries: about two minutes.
const EXPLANATION_FAILURES_MAX: u32 = 8;

/// Renders the run, or an error page.
pub fn show(data: PageData) -> AnyView {
    let catalog = StoredValue::new(data.catalog);
    match (data.shown.into_iter().next(), data.problem) {
        (Some(shown), _) => view! { <RunBody shown catalog /> }.into_any(),
        (None, None) => {
            following::follow_presenter(|_| ());
            view! {
            <Lost
                title="No such run"
                sentence="There is no run at this address. It may have been deleted, or it belongs to another server."
                status=404
            />
            }
            .into_any()
        }
        (None, Some(sentence)) => unreadable(sentence),
    }
}

#[component]
fn RunBody(shown: EmbeddedRun, catalog: CatalogHandle) -> impl IntoView {
    let EmbeddedRun { run, entries, explanation } = shown;
    let spec = run.spec.clone();
    let created = units::moment(run.created_ms);
    let facts = summary::spec(&spec, &catalog.read_value());
    let title = facts.iter().take(2).map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(": ");
    set_title(|| labels::titled(&title));

    let replay = Replay::of(run, entries);
    replay.explanation.set(explanation);
    let manual = ManualMode::new(replay);
    let starting = RunStarter { problem: manual.problem, ..RunStarter::default() };
    let take_over = Callback::new(move |()| match replay.taken_over() {
        Ok(spec) => starting.start(spec, catalog),
        Err(why) => manual.problem.set(Some(why.to_owned())),
    });
    // A following screen is read-only and viewed from a distance.
    let is_following = following::is_follower();
    let presenting = RwSignal::new(is_following || address::initial_value(PRESENT_KEY).is_some());
    replay.look_like(address::parse_view(&address::query()));
    // A follower's URL must stay the one that it was sent to.
    if !is_following {
        keep_address(replay, presenting);
    }
    start_feed(replay);
    start_explanation(replay);
    crate::frame::clicker::offer(super::clicker::after_run);
    following::follow_presenter(move |look| replay.look_like(look));

    let sections = Sections::from_address();
    sections.open_by_default(if spec.is_scheduled() { Section::Explanation } else { Section::Metrics });
    let is_offered = Callback::new(move |section| match section {
        Section::Interleavings => false,
        Section::CrashPoints => crash_points::exist(replay, catalog),
        _ => true,
    });
    let lab =
        format!("/labs/{}{}", spec.lab, encode(&model::spec::query::pairs(&spec, &catalog.read_value())));
    let action =
        view! { <a class="button" data-testid=testids::OPEN_WORKBENCH href=lab>"Open in the lab"</a> }
            .into_any();
    let state = text(move || replay.state.get().map(summary::state).unwrap_or_default());
    view! {
        <div
            class="run-page"
            class:following=is_following
            class:presenting=flag(move || presenting.get())
            class:is-choosing=flag(move || manual.chooses())
            data-run-state=text(move || run_state(replay))
            data-section=text(move || sections.names())
            data-hand=attribute(move || manual.turn())
        >
            <RunKeys manual presenting on_run=None />
            <div class="page-head">
                <h1>{title.clone()}</h1>
                <p class="quiet">"Started at "<time>{created}</time>", "{state}"."</p>
                <a href=super::runs::PAGE data-testid="to-runs">{super::runs::TITLE}</a>
            </div>
            <div class="screen">
                <Screen manual take_over catalog presenting sections action />
                <Tabs sections is_offered />
                <Details manual catalog names=Signal::stored((spec.scenario, spec.strategy)) sections />
                <InSection sections section=Section::Settings><Settings facts /></InSection>
                <InSection sections section=Section::Save><SavePanel replay /></InSection>
            </div>
        </div>
    }
}

/// Keeps the URL in sync with the screen.
fn keep_address(replay: Replay, presenting: RwSignal<bool>) {
    let detail = Vec::from_iter(address::opens_all().then(|| (DETAIL_KEY.to_owned(), ALL_DETAIL.to_owned())));
    address::keep_updated(Arc::new(move || detail.clone()), Arc::new(move || replay.told(presenting)));
}

/// The settings with which the run was started.
#[component]
fn Settings(facts: Vec<(String, String)>) -> impl IntoView {
    let fact = |(label, value): (String, String)| view! { <div><dt>{label}</dt><dd>{value}</dd></div> };
    view! {
        <section class="panel spec-words" aria-labelledby="spec-title">
            <h2 id="spec-title">{labels::ASKED}</h2>
            <dl class="facts">{facts.into_iter().map(fact).each()}</dl>
        </section>
    }
}

/// Requests the explanation once there is a verdict, unless it is loaded.
pub fn start_explanation(replay: Replay) {
    effect(move || {
        let id = replay.run.with(|run| run.as_ref().map(|run| run.id.clone()));
        let is_judged = replay.verdict.with(Option::is_some);
        let Some(id) = id.filter(|_| is_judged && replay.explanation.with_untracked(Option::is_none)) else {
            return;
        };
        ask_for_explanation(replay, id, replay.generation.get_untracked(), 0);
    });
}

fn ask_for_explanation(replay: Replay, id: String, generation: u64, failures: u32) {
    spawn_local(async move {
        let explanation = runs::explanation(&id).await;
        // Another run may have been opened meanwhile.
        if replay.generation.try_get_untracked() != Some(generation) {
            return;
        }
        match explanation {
            Ok(explanation) => replay.explanation.set(Some(explanation)),
            Err(_) if failures < EXPLANATION_FAILURES_MAX => {
                let again = move || ask_for_explanation(replay, id, generation, failures + 1);
                set_timeout(again, EXPLANATION_RETRY_DELAY * (1 << failures));
            }
            Err(_) => {}
        }
    });
}

/// Opens the feed for the entries that the document did not include, for each run that is opened later, and whenever
/// more entries are requested.
pub fn start_feed(replay: Replay) {
    effect(move || {
        replay.wanted.track();
        replay.generation.track();
        // An open feed reads `wanted` by itself.
        if matches!(
            replay.connection.get_untracked(),
            Connection::Connecting | Connection::Live | Connection::Lost
        ) {
            return;
        }
        let Some((id, entries)) =
            replay.run.with_untracked(|run| run.as_ref().map(|run| (run.id.clone(), run.entries)))
        else {
            return;
        };
        let over = matches!(
            replay.state.get_untracked(),
            Some(model::journal::wire::RunState::Finished | model::journal::wire::RunState::Interrupted)
        );
        if over && replay.last_seq() >= entries {
            replay.connection.set(Connection::Over);
        } else {
            feed::follow(replay, id);
        }
    });
}
