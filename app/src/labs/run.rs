//! Renders the permanent, shareable page of one run.

use std::sync::Arc;
use std::time::Duration;

use leptos::prelude::*;
use leptos::task::spawn_local;
use model::journal::event::{Entry, Event};

use super::panels::{Screen, run_state};
use super::runs::PAGE;
use super::summary;
use crate::client::runs;
use crate::frame::keys::RunKeys;
use crate::frame::set_title;
use crate::labs::play::RunStarter;
use crate::labs::state::manual::ManualMode;
use crate::labs::state::replay::{Connection, Replay};
use crate::labs::state::{CatalogHandle, feed};
use crate::platform::clipboard;
use crate::platform::reactive::{Each, attribute, effect, flag, piece, piece_when, press, text};
use crate::routes::address::{self, PRESENT_KEY, encode};
use crate::routes::following;
use crate::routes::not_found::{Lost, unreadable};
use crate::routes::page_data::{EmbeddedRun, PageData};
use crate::testids;
use crate::ui::units;
use crate::ui::widgets::Button;

/// Precedes the time at which the run was requested.
const ASKED_AT: &str = "Started at ";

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
    let (spec, created) = (run.spec.clone(), units::moment(run.created_ms));
    let names = (spec.scenario.clone(), spec.strategy.clone());
    let facts = catalog.with_value(|catalog| summary::spec(&spec, catalog));
    let query = catalog.with_value(|catalog| encode(&model::spec::query::pairs(&spec, catalog)));
    let title = facts.iter().take(2).map(|(_, value)| value.as_str()).collect::<Vec<_>>().join(": ");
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
    let url_query = address::query();
    let presenting = RwSignal::new(is_following || address::value(&url_query, PRESENT_KEY).is_some());
    replay.look_like(address::parse_view(&url_query));
    if !is_following {
        // A follower's URL must stay the one that it was sent to.
        address::keep_updated(Arc::new(Vec::new), Arc::new(move || replay.told(presenting)));
    }
    start_feed(replay);
    start_explanation(replay);
    crate::frame::clicker::offer(super::clicker::after_run);
    following::follow_presenter(move |look| replay.look_like(look));
    let facts = facts.into_iter().map(|(label, value)| {
        view! {
            <div>
                <dt>{label}</dt>
                <dd>{value}</dd>
            </div>
        }
    });
    set_title(|| crate::ui::labels::titled(&title));
    view! {
        <div class="run-page" class:following=is_following class:presenting=flag(move || presenting.get()) class:is-choosing=flag(move || manual.chooses()) data-run-state=text(move || run_state(replay)) data-hand=attribute(move || manual.turn())>
            <RunKeys manual presenting on_run=None />
            <div class="page-head">
                <h1>{title.clone()}</h1>
                <p class="quiet">{ASKED_AT}<time>{created}</time>", "{text(move || replay.state.get().map(summary::state).unwrap_or_default())}"."</p>
            </div>
            <div class="screen">
            <Screen manual take_over on_anew=None catalog names=Signal::stored(names) presenting>
                <p class="next-steps">
                    <a
                        class="button"
                        data-testid=testids::OPEN_WORKBENCH
                        href=format!("/labs/{}{query}", spec.lab)
                    >
                        "Open these settings in the lab"
                    </a>
                    <Pin replay />
                    <a class="button" href=PAGE>{super::runs::TITLE}</a>
                    <Exports replay />
                </p>
            </Screen>
            </div>
            <section class="panel spec-words" aria-labelledby="spec-title">
                <h2 id="spec-title">{crate::ui::labels::ASKED}</h2>
                <dl class="facts">{facts.each()}</dl>
            </section>
        </div>
    }
}

/// The links that export the run, once it has ended.
#[component]
fn Exports(replay: Replay) -> impl IntoView {
    piece_when(
        move || replay.is_over(),
        move || {
            let run = replay.run.get_untracked()?;
            let shell = if run.spec.engine.store == "postgres" { "psql" } else { "sqlite3" };
            let address = move |form: &str| format!("/api/v1/runs/{}/export?as={form}", run.id);
            let never_began =
                |entry: &Entry| matches!(&entry.event, Event::Header(header) if header.engines.is_empty());
            let has_no_steps = replay.with_entries(|entries| entries.first().is_some_and(never_began));
            let href = address(shell);
            let steps = || view! { <a class="button" data-testid=testids::EXPORT_STEPS href=href>{steps_text(shell)}</a> };
            Some(view! {
                <a class="button" data-testid=testids::EXPORT href=address("html")>
                    "Save as HTML"
                </a>
                {(!has_no_steps).then(steps)}
            })
        },
    )
}

/// The buttons that copy the run's link and that pin it. Copying pins it too, so that the link keeps working.
#[component]
fn Pin(replay: Replay) -> impl IntoView {
    let problem = RwSignal::new(None);
    let pinned = RwSignal::new(replay.run.with_untracked(|run| run.as_ref().is_some_and(|run| run.pinned)));
    let id =
        move || replay.run.with_untracked(|run| run.as_ref().map(|run| run.id.clone())).unwrap_or_default();
    let pin = move |wanted: bool| {
        problem.set(None);
        spawn_local(async move {
            match runs::pin(&id(), wanted).await {
                Ok(now) => pinned.set(now),
                Err(refused) => problem.set(Some(refused.detail)),
            }
        });
    };
    let toggle = press(move || pin(!pinned.get_untracked()));
    let copied = RwSignal::new(None);
    let copy = move || {
        if !pinned.get_untracked() {
            pin(true);
        }
        clipboard::copy(&window().location().href().unwrap_or_default(), move |has_worked| {
            copied.set(Some(has_worked))
        });
    };
    let copy_label = text(move || match copied.get() {
        None => "Copy link",
        Some(true) => "Copied",
        Some(false) => "Copy it from the address bar",
    });
    view! {
        {Button::changing("run-copy-link", copy_label).on_press(copy)}
        <button
            type="button"
            class="button"
            data-testid=testids::PIN
            title="A pinned run is kept when older runs are deleted"
            aria-pressed=text(move || if pinned.get() { "true" } else { "false" })
            on:click=toggle
        >
            {text(move || if pinned.get() { "Pinned: not deleted with older runs" } else { "Pin this run" })}
        </button>
        <span class="fault" role="alert">{piece(move || problem.get())}</span>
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

/// Downloads the run as a script for a database shell.
fn steps_text(shell: &str) -> String {
    format!("Reproduce in {shell}")
}
