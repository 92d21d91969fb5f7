//! Renders a manual run: the next move of each actor with its faults, and the steps so far.

use app::pictures::step_view::{Headline, colour};
use app::pictures::{share, step_view};
use app::playground::labels as words;
use leptos::prelude::*;
use service_test::{Move, StepKind, Stepped, Watched};
use service_test_cli::report;
use sql_check::Verdict;

use super::search::STARTING;
use super::{button, steps};
use crate::cli::test::html::lanes::Lanes;
use crate::cli::test::html::{self, banner, paragraph};
use crate::cli::test::story;
use crate::cli::test::ui::card::{self, LOST};
use crate::cli::test::ui::screen::{Command, Manual, Screen};

pub(super) fn status(screen: &Screen, manual: &Manual) -> AnyView {
    let stepped = match (&manual.failure, &manual.run) {
        (Some(failure), _) => return html::failure(&failure.sentence),
        (_, Some(run)) => &run.stepped,
        _ => return banner("manual", words::CHOOSE, vec![paragraph(STARTING)]),
    };
    let played = &stepped.played;
    let steps = &played.interleaving.steps;
    let loss = manual.run.as_ref().and_then(|run| run.loss.as_deref());
    if let (Some(Verdict::Holds), Some(loss)) = (played.verdict, loss) {
        return banner("undecided", LOST, vec![paragraph(loss)]);
    }
    let (title, sentence) = match (played.verdict, steps.last()) {
        (Some(Verdict::Broken), _) => {
            let causes = played.explanation.iter().flat_map(|explanation| &explanation.cause);
            return html::broken_banner(card::violation(stepped), causes.map(html::cause).collect());
        }
        (Some(Verdict::Holds), _) => (words::MANUAL_HOLDS, "Another order may still break.".to_owned()),
        (Some(Verdict::Undecided), _) => (
            words::UNDECIDED,
            format!(
                "This run cannot be judged: {}",
                manual.run.iter().flat_map(|run| &run.doubts).next().map_or("", String::as_str)
            ),
        ),
        (None, Some(step)) => {
            (words::CHOOSE, format!("Step {}, {}: {}", steps.len(), step.session, step.sql))
        }
        (None, None) => (
            words::CHOOSE,
            "Each step sends a request, or releases one statement, message or call.".to_owned(),
        ),
    };
    let content = vec![view! { <p>{sentence}</p> }.into_any()];
    // One run that passes proves nothing.
    let kind = played.verdict.map_or("manual", report::word);
    let tone = (played.verdict == Some(Verdict::Holds) && screen.verdict() != Some(played.verdict))
        .then_some("neutral");
    view! { <Headline testid="test-verdict" kind tone title content /> }.into_any()
}

pub(super) fn body(screen: &Screen, manual: &Manual) -> AnyView {
    let (stepped, is_busy) = (manual.run.as_ref().map(|run| &run.stepped), screen.is_busy);
    let choices = stepped.map_or(&[][..], |stepped| &stepped.played.interleaving.choices);
    let play = |choices: &[usize]| (!is_busy).then(|| Command::Play(choices.to_vec()));
    let earlier = choices.split_last().map(|(_, earlier)| earlier);
    let tested = screen.result().and_then(|result| result.as_ref().ok());
    let follow = tested.map(|tested| &tested.report.choices).filter(|all| !all.is_empty()).map(|all| {
        let next = all.get(..=choices.len()).filter(|next| next.starts_with(choices));
        button("test-follow", "Follow the counterexample", next.and_then(play), false)
    });
    let begun = manual.run.as_deref().filter(|run| !run.stepped.played.interleaving.steps.is_empty());
    let share = begun.map(|run| share::prepared(&story::of_run(run)));
    let sessions = stepped.map(|stepped| {
        let columns =
            (0..stepped.played.sessions.len()).map(|index| session(stepped, index, is_busy)).collect_view();
        view! { <ul class="test-moves">{columns}</ul> }
    });
    view! {
        <div class="test-controls" data-testid="test-controls" aria-busy=is_busy.to_string()>
            <div class="sql-row">
                {button("test-undo", words::UNDO, earlier.and_then(play), false)}
                {button("test-restart", words::RESTART, earlier.and_then(|_| play(&[])), false)}
                {follow}
                {button("test-back", words::BACK_TO_RESULT, (!is_busy).then_some(Command::Stop), false)}
                {share}
            </div>
            {sessions}
        </div>
        {manual.run.as_deref().map(run)}
    }
    .into_any()
}

/// A session's next move and its buttons. A session that sends several statements at once has a button for each.
fn session(stepped: &Stepped, index: usize, is_busy: bool) -> AnyView {
    let (name, interleaving) = (&stepped.played.sessions[index], &stepped.played.interleaving);
    let (faults, steps): (Vec<&Move>, Vec<&Move>) = stepped
        .moves
        .iter()
        .filter(|next| next.session == index)
        .partition(|next| next.kind == StepKind::Fault);
    let play =
        |next: &Move| (!is_busy).then(|| Command::Play([&interleaving.choices[..], &[next.choice]].concat()));
    let blocked = interleaving.steps.iter().find(|step| step.session == *name && !step.finished);
    let idle = blocked
        .and_then(|step| step.waits_for.as_deref())
        .map_or_else(|| "no step to take".to_owned(), step_view::waits);
    let describe = |next: Option<&Move>| match next {
        Some(next) => {
            view! { <p class="test-next"><code>{report::shortened(&next.text)}</code></p> }.into_any()
        }
        None => view! { <p class="test-next quiet">{idle.clone()}</p> }.into_any(),
    };
    let faults = faults.iter().enumerate().map(|(number, fault)| {
        let mut letters = fault.text.chars();
        let label: String = letters.next().iter().map(char::to_ascii_uppercase).chain(letters).collect();
        button(&format!("test-fault-{index}-{number}"), &label, play(fault), false)
    });
    let more = steps.iter().enumerate().skip(1).map(|(number, next)| {
        let step = button(&format!("test-step-{index}-{number}"), &format!("Step {name}"), play(next), true);
        view! { {describe(Some(next))}<div class="sql-row">{step}</div> }
    });
    let (first, faults, more) = (steps.first().copied(), faults.collect_view(), more.collect_view());
    view! {
        <li data-lane=colour(index)>
            <b class="sql-session">{name.clone()}</b>
            {describe(first)}
            <div class="sql-row">
                {button(&format!("test-step-{index}"), &format!("Step {name}"), first.and_then(play), true)}
                {faults}
            </div>
            {more}
        </li>
    }
    .into_any()
}

fn run(watched: &Watched) -> AnyView {
    let stepped = &watched.stepped;
    let lanes = Lanes::of(stepped);
    let ending = stepped.played.interleaving.ending.as_ref().map(|ending| lanes.ending(ending));
    let steps =
        html::steps(lanes.trace().marking_latest(), "test-lanes", ending.or_else(|| lanes.latest_rows()));
    let picture = steps::timeline(watched, usize::MAX).map(html::picture);
    view! { {picture}{steps}{html::output(&stepped.details.output)} }.into_any()
}
