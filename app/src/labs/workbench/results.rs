//! Shows the workbench's current run and the actions that can follow it.

use leptos::prelude::*;
use model::journal::verdict::{Judgement, Ruling, Verdict};
use model::spec::Spec;
use model::spec::catalog::ScenarioCard;

use super::NextButton;
use super::break_it::{BreakIt, ExamplePicture};
use super::crash_matrix::CrashMatrix;
use super::interleavings::InterleavingsPanel;
use super::state::Workbench;
use super::strategy_table::StrategyTable;
use crate::frame::keys::RunKeys;
use crate::labs::panels::save::SavePanel;
use crate::labs::panels::sections::{InSection, Section, Tabs};
use crate::labs::panels::{Details, Screen};
use crate::labs::predict::Answer;
use crate::labs::run::{start_explanation, start_feed};
use crate::labs::state::form::Form;
use crate::labs::state::replay::Replay;
use crate::labs::{summary, workbench};
use crate::learn::challenges::links::invariant_title;
use crate::platform::reactive::{Each, effect, flag, piece, press, text};
use crate::testids;

/// Renders the run and the suggestions for what to try next.
pub fn played(workbench: Workbench, presenting: RwSignal<bool>) -> AnyView {
    let Workbench { form, replay, manual, sections, .. } = workbench;
    let catalog = form.catalog;
    let invitation = ViewFn::from(move || view! { <ExamplePicture workbench /><BreakIt workbench /> });
    start_feed(replay);
    start_explanation(replay);
    effect(move || workbench.note_trouble());
    let is_idle = move || replay.state.get().is_none() && !workbench.is_busy();
    crate::labs::clicker::offer_run(is_idle, move || workbench.run());
    view! {
        <RunKeys manual presenting on_run=Some(Callback::new(move |()| workbench.run())) />
        <Screen
            manual
            take_over=Callback::new(move |()| workbench.take_over())
            on_anew=Callback::new(move |anew| workbench.play_anew(anew))
            catalog
            presenting
            sections
            action=next_step(workbench)
            invitation
            is_earlier=flag(move || workbench.has_other_settings())
        >
            <PrintedSettings form replay />
            <Answer said=workbench.said replay />
            <Reached workbench />
        </Screen>
        <PresentedWorkload form presenting />
        <Tabs sections is_offered=Callback::new(move |section| is_offered(section, workbench)) />
        <Details manual catalog names=Signal::derive(move || scenario_and_strategy(form, replay)) sections />
        <InSection sections section=Section::Strategy><ReplayWithStrategy workbench /></InSection>
        <InSection sections section=Section::Interleavings><InterleavingsPanel workbench /></InSection>
        <InSection sections section=Section::Save><SavePanel replay><RunLink replay /></SavePanel></InSection>
    }
    .into_any()
}

/// Whether the lab has a tab for a section now (tracked).
fn is_offered(section: Section, Workbench { form, replay, .. }: Workbench) -> bool {
    match section {
        Section::Strategy | Section::Interleavings => true,
        Section::CrashPoints => {
            let catalog = form.catalog.read_value();
            catalog.scenario(&form.lab(), &form.value("scenario")).is_some_and(ScenarioCard::may_crash)
        }
        // The form has the settings.
        Section::Settings => false,
        _ => replay.state.get().is_some(),
    }
}

/// Renders the tables that need no run: the guarantees of all strategies, and the crash points.
pub fn tables(workbench: Workbench, is_open: bool) -> AnyView {
    let scenario = Signal::derive(move || workbench.form.value("scenario"));
    view! {
        <StrategyTable scenario catalog=workbench.form.catalog is_open />
        <CrashMatrix workbench />
    }
    .into_any()
}

/// Returns the scenario and the strategy of the displayed run, or of the form if there is no run.
fn scenario_and_strategy(form: Form, replay: Replay) -> (String, String) {
    let ran =
        replay.run.with(|run| run.as_ref().map(|run| (run.spec.scenario.clone(), run.spec.strategy.clone())));
    ran.unwrap_or_else(|| (form.value("scenario"), form.value("strategy")))
}

/// The run's workload, for a presentation. The audience predicts the result without seeing the form.
#[component]
fn PresentedWorkload(form: Form, presenting: RwSignal<bool>) -> impl IntoView {
    piece(move || {
        let spec = form.spec.get().ok().filter(|_| presenting.get())?;
        let content =
            form.catalog.with_value(|catalog| summary::facts(&Spec { faults: Vec::new(), ..spec }, catalog));
        Some(view! { <p class="run-size">{in_a_line(content)}</p> })
    })
}

/// The run's settings for a printout, which has no form.
#[component]
fn PrintedSettings(form: Form, replay: Replay) -> impl IntoView {
    let content = text(move || {
        let spec = replay.run.with(|run| run.as_ref().map(|run| run.spec.clone()));
        spec.map(|spec| in_a_line(form.catalog.with_value(|catalog| summary::spec(&spec, catalog))))
            .unwrap_or_default()
    });
    view! { <p class="on-paper">{content}</p> }
}

fn in_a_line(facts: Vec<(String, String)>) -> String {
    let facts = facts.into_iter().map(|(label, value)| format!("{label}: {value}"));
    facts.collect::<Vec<_>>().join(" \u{b7} ")
}

/// After a manual run: whether the user broke an invariant.
#[component]
fn Reached(workbench: Workbench) -> impl IntoView {
    let is_manual = move || {
        workbench.replay.run.with(|run| run.as_ref().is_some_and(|run| run.spec.schedule.is_manual()))
    };
    let content = piece(move || {
        // A run that was stopped is neither broken nor holding.
        let is_decided = |verdict: &Verdict| is_manual() && (verdict.is_broken() || verdict.holds());
        let verdict = workbench.replay.verdict.get().filter(is_decided)?;
        let broken = verdict.judgements.iter().filter(|judgement| judgement.ruling == Ruling::Broken);
        let title = |judgement: &Judgement| invariant_title(&judgement.invariant, workbench.form.catalog);
        let broken: Vec<String> = broken.map(title).collect();
        Some(view! { <p class="panel aim" data-testid=testids::REACHED>{reached(&broken)}</p> })
    });
    view! { <div class="said" aria-live="polite">{content}</div> }
}

/// The suggested next run. A presentation hides the form, so it gets the form's Stop button and errors here too.
fn next_step(workbench: Workbench) -> AnyView {
    let stop = move || {
        view! { <button type="button" class="button" on:click=press(move || workbench.stop())>{workbench::STOP}</button> }
    };
    view! {
        <NextButton workbench class="button primary try-next-run" testid=testids::TRY_NEXT />
        <p class="when-presented">{piece(move || workbench.is_busy().then(stop))}</p>
        <p class="fault when-presented" role="alert">{piece(move || workbench.problem.get())}</p>
    }
    .into_any()
}

/// The link to the run's own page.
#[component]
fn RunLink(replay: Replay) -> impl IntoView {
    piece(move || {
        let href =
            replay.run.with(|run| Some(format!("{}/{}", crate::labs::runs::PAGE, run.as_ref()?.id)))?;
        Some(
            view! { <a class="button" href=href data-testid=testids::RUN_LINK>"Open the run\u{2019}s own page"</a> },
        )
    })
}

/// After a run: replays its interleaving with another strategy that this database supports.
#[component]
fn ReplayWithStrategy(workbench: Workbench) -> impl IntoView {
    let chosen = RwSignal::new(String::new());
    let offered = Memo::new(move |_| workbench.same_moves());
    piece(move || {
        let (spec, others) = offered.get()?;
        chosen.set(others.first().map(|card| card.name.clone()).unwrap_or_default());
        let options = others.into_iter().map(|card| view! { <option value=card.name>{card.title}</option> });
        Some(view! {
            <div class="same-moves">
                <label for="other-strategy">"Same interleaving, another strategy"</label>
                <select
                    id="other-strategy"
                    data-testid=testids::OTHER_STRATEGY
                    on:change=move |event| chosen.set(event_target_value(&event))
                >
                    {options.each()}
                </select>
                <button
                    type="button"
                    class="button"
                    data-testid=testids::SAME_MOVES
                    on:click=press(move || {
                        workbench.start(Spec { strategy: chosen.get_untracked(), ..spec.clone() });
                    })
                >
                    "Replay"
                </button>
            </div>
        })
    })
}

/// The result of a manual run. `broken` has the titles of the violated invariants.
fn reached(broken: &[String]) -> String {
    match broken {
        [] => "Every invariant held. Go back to any step and try another interleaving.".to_owned(),
        broken => format!("You did it: you broke \u{201c}{}\u{201d}.", broken.join("\u{201d} and \u{201c}")),
    }
}
