//! Lists what each actor of a challenge does, in plain words and SQL, with a cursor at its next step.
//!
//! The steps come from real runs, so the list cannot differ from the strategy's code.

use leptos::prelude::*;
use model::journal::event::{self, Entry, Event, Sql};
use model::spec::names::RESERVATIONS;

use super::board::{Actor, Board};
use super::state::Game;
use crate::pictures::sql::{Weight, explaining_rows};
use crate::pictures::step_labels;
use crate::pictures::step_view::colour;
use crate::platform::browser;
use crate::platform::reactive::{Each, piece};
use crate::ui::labels::capital;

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

impl Planned {
    fn is(&self, step: Option<&str>) -> bool {
        step.is_some_and(|step| label_of(step) == self.label)
    }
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
    let cards = piece(move || {
        let (board, roles) = (game.board.get(), roles.get());
        (0..board.actors.len()).map(|column| card(&board, column, &roles)).each()
    });
    Effect::new(move || {
        roles.track();
        for column in 0..game.board.with(|board| board.actors.len()) {
            browser::reveal_soon(cursor_id(column), 0);
        }
    });
    view! { <section class="game-plan" aria-label="What each actor does" data-testid="game-program">{cards}</section> }
}

fn cursor_id(column: usize) -> String {
    format!("game-cursor-{column}")
}

fn card(board: &Board, column: usize, roles: &[Role]) -> AnyView {
    let actor = &board.actors[column];
    let role = roles.iter().find(|role| role.name == role_of(&actor.name));
    let steps = role.map_or(&[][..], |role| &role.steps);
    let cursor = steps.iter().position(|planned| planned.is(actor.step.as_deref()));
    let own = Vec::from_iter(
        board
            .entries
            .iter()
            .filter(|entry| entry.step.is_some() && entry.actor.as_deref() == Some(&actor.name)),
    );
    let item = |(index, planned): (usize, &Planned)| {
        // In a loop, the steps from the cursor on are still to be taken again.
        let past = if cursor.is_none_or(|cursor| index < cursor) { &own[..] } else { &[] };
        let is_same = |entry: &&Entry| planned.is(entry.step.as_deref());
        let mut stretches = past.chunk_by(|one, next| is_same(one) == is_same(next));
        let taken = stretches.rfind(|stretch| is_same(&stretch[0])).unwrap_or_default();
        step(planned, taken, is_retry(board, taken), (cursor == Some(index)).then(|| cursor_id(column)))
    };
    let (name, items) = (actor.name.clone(), steps.iter().enumerate().map(item).each());
    let is_folded = board.is_folded(column);
    view! {
        <div class="game-card" class:is-folded=is_folded data-lane=colour(column)>
            <h2>{name}</h2>
            <ol tabindex="0">{items}</ol>
        </div>
    }
    .into_any()
}

/// Whether these executions of a step belong to a retry. The steps below it may still show the first try.
fn is_retry(board: &Board, taken: &[&Entry]) -> bool {
    let Some(first) = taken.first() else { return false };
    let mut earlier = board.entries.iter().take_while(|entry| entry.seq < first.seq);
    earlier.any(|entry| {
        matches!(entry.event, Event::RetryPlanned { .. })
            && (&entry.actor, &entry.operation) == (&first.actor, &first.operation)
    })
}

/// Renders a step. `taken` has its latest executions in a row, whose values and results it then shows.
fn step(planned: &Planned, taken: &[&Entry], is_retry: bool, cursor_id: Option<String>) -> AnyView {
    let state = match taken.last().map(|entry| &entry.event) {
        Some(Event::Crashed) => "crashed",
        Some(Event::Blocked { .. } | Event::Queued { .. } | Event::LeaseRefused { .. }) | None => "open",
        Some(_) => "done",
    };
    let statements = match taken {
        [only] if !only.sql.is_empty() => explaining_rows(&only.sql),
        _ => planned.statements.clone(),
    };
    let statement = |fragments: Vec<(Weight, String)>| {
        let fragment = |(weight, sql): (Weight, String)| view! { <span class=weight.class()>{sql}</span> };
        let fragments = fragments.into_iter().map(fragment).each();
        view! { <code>{fragments}</code> }
    };
    let text = planned_text(&planned.label, planned.table.as_deref());
    let result = result_text(taken).map(|result| view! { <b>{is_retry.then_some("retry: ")}{result}</b> });
    let (current, statements) =
        (cursor_id.is_some().then_some("step"), statements.into_iter().map(statement).each());
    view! { <li id=cursor_id aria-current=current data-state=state><span>{text}</span>{result}{statements}</li> }.into_any()
}

/// The result of a step that was executed once, or several times in a row.
fn result_text(executions: &[&Entry]) -> Option<String> {
    let amount = |entry: &&Entry| match &entry.event {
        Event::Read { found: Some(found), .. } => Some(found.amount.to_string()),
        _ => None,
    };
    Some(match &executions.last()?.event {
        Event::Read { found: Some(_), .. } => {
            format!("got {}", Vec::from_iter(executions.iter().filter_map(amount)).join(", "))
        }
        Event::Delivered { message, .. } => format!("got {}", message.id.rsplit('.').next()?),
        Event::CallAnswered { status, .. } => format!("got {status}"),
        Event::Looked { found: Some(_), .. } => "1 row".to_owned(),
        Event::Looked { .. }
        | Event::Conflict { .. }
        | Event::Fenced { .. }
        | Event::Stored { effect: event::Effect::Unchanged, .. } => "0 rows".to_owned(),
        Event::Blocked { .. } | Event::Queued { .. } => "waits".to_owned(),
        Event::LeaseRefused { .. } => "refused".to_owned(),
        Event::EngineRefused { code, .. } => format!("error {code}"),
        Event::Crashed => "crashed".to_owned(),
        _ => return None,
    })
}

/// A step of an actor's plan. `label` is its name in a choice.
fn planned_text(label: &str, table: Option<&str>) -> String {
    let text = match label {
        "publish" => "publish the event",
        "ack" => "acknowledge the message",
        "remember" => "record the message's id",
        "mark" => "mark the row as sent",
        "apply" => "apply the event to the view",
        "change" => "change the order",
        "acquire" => "acquire the lease",
        "release" if table == Some(RESERVATIONS) => "release the stock",
        "release" => "release the lease",
        "reserve" => "reserve the stock",
        "pay" => "take the payment",
        "refund" => "refund the payment",
        "log" => "log the progress",
        "conclude" => "record the order's result",
        "recover" => "after a restart, read the unfinished orders",
        "read" | "write" | "look" | "order" | "outbox" | "claim" => {
            return capital(step_labels::step(label, table));
        }
        _ => return capital(step_labels::step(label, None)),
    };
    capital(text.to_owned())
}
