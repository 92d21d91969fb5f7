//! Lists what each actor of a challenge does, in plain words and SQL, with a cursor at its next step.
//!
//! The steps come from real runs, so the list cannot differ from the strategy's code.

use lab::event::{Entry, Event, Sql};
use leptos::prelude::*;

use super::board::Actor;
use super::state::Game;
use crate::parts::step_view::colour;
use crate::platform::reactive::Each;
use crate::sql::{Weight, explaining_rows};
use crate::words::game as words;

/// The steps of the actors that run the same code.
#[derive(Debug, Clone, PartialEq)]
struct Role {
    name: String,
    steps: Vec<Planned>,
}

#[derive(Debug, Clone, PartialEq)]
struct Planned {
    /// As a choice names it, without its number.
    label: String,
    table: Option<String>,
    statements: Vec<Vec<(Weight, String)>>,
}

fn label_of(step: &str) -> &str {
    step.split('#').next().unwrap_or(step)
}

/// An actor's name without its number.
fn role_of(actor: &str) -> &str {
    actor.rsplit_once('-').filter(|(_, number)| number.parse::<u32>().is_ok()).map_or(actor, |(role, _)| role)
}

/// Each step once, in the order in which the entries first show it.
fn roles<'a>(actors: &[Actor], entries: impl Iterator<Item = &'a Entry>) -> Vec<Role> {
    let mut roles = Vec::from_iter(
        actors.iter().map(|actor| Role { name: role_of(&actor.name).into(), steps: Vec::new() }),
    );
    roles.dedup();
    for entry in entries {
        let Some((actor, step)) = entry.actor.as_ref().zip(entry.step.as_ref()) else { continue };
        let Some(Role { steps, .. }) = roles.iter_mut().find(|role| role.name == role_of(actor)) else {
            continue;
        };
        let index = steps.iter().position(|known| known.label == label_of(step)).unwrap_or(steps.len());
        if index == steps.len() {
            steps.push(Planned { label: label_of(step).into(), table: None, statements: Vec::new() });
        }
        // A step that crashed or waited has no SQL.
        if steps[index].statements.is_empty() {
            steps[index].statements = templates(&entry.sql);
            steps[index].table = table_of(&entry.event);
        }
    }
    roles.retain(|role| !role.steps.is_empty());
    roles
}

fn table_of(event: &Event) -> Option<String> {
    match event {
        Event::Read { row, .. }
        | Event::Wrote { row, .. }
        | Event::Looked { row, .. }
        | Event::Stored { row, .. } => Some(row.table.to_string()),
        Event::Claimed { rows, .. } => rows.first().map(|record| record.row.table.to_string()),
        _ => None,
    }
}

/// The statements with `?` for each value.
fn templates(statements: &[Sql]) -> Vec<Vec<(Weight, String)>> {
    let template = |sql: &Sql| {
        let parts =
            sql.text.split('$').map(|part| part.trim_start_matches(|sign: char| sign.is_ascii_digit()));
        Sql { text: Vec::from_iter(parts).join("?").into(), values: Vec::new() }
    };
    explaining_rows(&Vec::from_iter(statements.iter().map(template)))
}

#[component]
pub fn Plan(game: Game) -> impl IntoView {
    let roles = Memo::new(move |_| game.with_known_entries(|actors, entries| roles(actors, entries)));
    let lists = move || {
        let actors = game.board.with(|board| board.actors.clone());
        roles.with(|roles| roles.iter().map(|role| list(role, &actors)).each())
    };
    view! {
        <section class="game-plan" aria-labelledby="game-plan" data-testid="game-program">
            <h2 id="game-plan">{words::PLAN}</h2>
            <div>{lists}</div>
        </section>
    }
}

fn list(role: &Role, actors: &[Actor]) -> AnyView {
    let own = || actors.iter().enumerate().filter(|(_, actor)| role_of(&actor.name) == role.name);
    let item = |planned: &Planned| {
        let is_next = |(_, actor): &(usize, &Actor)| {
            actor.step.as_deref().is_some_and(|step| label_of(step) == planned.label)
        };
        let cursor = |(lane, actor): (usize, &Actor)| {
            view! { <b class="step-cursor" data-lane=colour(lane)>{actor.name.clone()}</b> }
        };
        let statement = |fragments: &Vec<(Weight, String)>| {
            let fragment =
                |(weight, sql): &(Weight, String)| view! { <span class=weight.class()>{sql.clone()}</span> };
            view! { <code>{fragments.iter().map(fragment).each()}</code> }
        };
        let text = words::planned(&planned.label, planned.table.as_deref());
        let (cursors, statements) =
            (own().filter(is_next).map(cursor).each(), planned.statements.iter().map(statement).each());
        view! { <li><span>{text}</span>{cursors}{statements}</li> }
    };
    let names = Vec::from_iter(own().map(|(_, actor)| actor.name.as_str())).join(", ");
    view! { <div><h3>{names}</h3><ol>{role.steps.iter().map(item).each()}</ol></div> }.into_any()
}
