//! Renders the buttons of the search, and the triggers that the system offers.

use app::pictures::step_view::with_code;
use leptos::prelude::*;
use service_test::{Trigger, TriggerKind};

use super::{button, json};
use crate::cli::test::ui::screen::{Command, Focus, Phase, Screen, name_of};

/// Each kind, with the reason why a system may offer none of it.
const KINDS: [(TriggerKind, &str); 5] = [
    (TriggerKind::Burst, "A burst needs two sessions or workers."),
    (TriggerKind::Duplicate, "No request, job or message was seen that could come twice."),
    (
        TriggerKind::Reorder,
        "Nothing can overtake here. That takes two different requests, or two messages or jobs that can be handled side by side.",
    ),
    (TriggerKind::Expire, "No worker was seen to hold a lease or a message while it writes."),
    (TriggerKind::Crash, "No process was seen to go on after a commit, a publish or a call."),
];

pub(super) fn view(screen: &Screen) -> AnyView {
    let is_manual = matches!(screen.focus, Focus::Manual(_));
    let search = match screen.result() {
        Some(_) => button("test-search", "Search", Some(Command::Search), true),
        None => button("test-stop", "Stop search", Some(Command::StopSearch), false),
    };
    let can_step = !screen.is_busy && !is_manual && screen.phase != Phase::Starting;
    view! {
        <div class="sql-row">
            {search}
            {button("test-manual", "Step manually", can_step.then_some(Command::Play(Vec::new())), false)}
        </div>
        <div class="live-triggers" role="group" aria-label="Triggers">
            {KINDS.into_iter().map(|(kind, obstacle)| of_kind(screen, kind, obstacle)).collect_view()}
        </div>
    }
    .into_any()
}

/// The button makes the first run of its kind, and its menu lists them all. Where to crash is always a choice.
fn of_kind(screen: &Screen, kind: TriggerKind, obstacle: &'static str) -> AnyView {
    let (name, is_live) = (name_of(kind), screen.phase == Phase::Live);
    let id = format!("trigger-{}", name.to_lowercase());
    let triggers =
        Vec::from_iter(screen.triggers.iter().enumerate().filter(|(_, trigger)| trigger.kind == kind));
    let command = |index: usize| (is_live && !screen.is_busy).then_some(Command::Trigger(index));
    let item = |(number, (index, trigger)): (usize, &(usize, &Trigger))| {
        let (id, command) = (format!("{id}-{number}"), command(*index));
        view! {
            <li>
                <button
                    type="button"
                    id=id.clone()
                    data-testid=id.clone()
                    aria-disabled=command.is_none().then_some("true")
                    data-command=command.as_ref().map(json)
                >
                    {with_code(&trigger.title)}
                </button>
            </li>
        }
    };
    let menu = |id: String, label: Option<&'static str>| {
        let description = label.is_none().then(|| format!("More ways to {}", name.to_lowercase()));
        view! {
            <details class="dash-menu">
                <summary class="button" id=id.clone() data-testid=id.clone() aria-label=description>{label}</summary>
                <ul>{triggers.iter().enumerate().map(item).collect_view()}</ul>
            </details>
        }
        .into_any()
    };
    let Some((first, trigger)) = triggers.first() else {
        let title = is_live.then_some(obstacle);
        return view! { <div class="live-trigger" title=title>{button(&id, name, None, false)}</div> }
            .into_any();
    };
    if kind == TriggerKind::Crash {
        return view! { <div class="live-trigger">{menu(id.clone(), Some(name))}</div> }.into_any();
    }
    view! {
        <div class="live-trigger">
            <span title=trigger.title.replace('`', "")>{button(&id, name, command(*first), false)}</span>
            {(triggers.len() > 1).then(|| menu(format!("{id}-more"), None))}
        </div>
    }
    .into_any()
}
