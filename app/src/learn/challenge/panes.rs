//! Shows what has happened in a challenge: the timeline, the rows, and the list of all steps.

use std::collections::BTreeMap;

use check_report::Table;
use leptos::prelude::*;
use model::journal::event::{Entry, Event, Fields, RowRef};
use model::teaching::challenge::Means;
use model::view::tables::{Tables, key_of};

use super::board::{ActorEntry, ActorEntryKind, Board};
use super::state::Game;
use super::story;
use super::subject::{self, text};
use crate::pictures::step_view::{Grid, Kind, Line, Rows, State, StepView, Trace};
use crate::platform::browser;
use crate::platform::reactive::piece;

/// Columns that only the checks and other strategies read.
const BOOKKEEPING: [&str; 15] = [
    "last_op",
    "at_us",
    "until_us",
    "stamp_us",
    "handled_us",
    "claimed_by",
    "place",
    "revision",
    "request",
    "previous_op",
    "previous_event",
    "previous_next",
    "previous_state",
    "previous_status",
    "previous_version",
];

/// The id of the element that follows the timeline.
const END: &str = "game-end";

type Row = (RowRef, Fields);

/// The timeline. On a phone it grows downwards, and the page follows it.
#[component]
pub fn Race(game: Game) -> impl IntoView {
    Effect::new(move || {
        if game.board.with(|board| !board.moves.is_empty()) {
            browser::scroll_soon(END, false);
        }
    });
    let timeline = piece(move || {
        let is_unfinished = game.board.with(|board| board.ending.is_none());
        game.picture.get().view_across_page(is_unfinished)
    });
    let how = how_text(game.challenge.with_value(|challenge| challenge.means));
    let invitation = piece(move || {
        game.board
            .with(|board| board.moves.is_empty())
            .then(|| view! { <p class="step-invitation">{how}</p> })
    });
    let latest = move || game.board.with(|board| board.moves.last().map(|last| last.sentence.clone()));
    view! {
        <section class="game-race panel" aria-label="The steps so far" data-testid="game-moves">
            {story::headline(game)}
            {timeline}
            {invitation}
            <p class="visually-hidden" aria-live="polite">{latest}</p>
            <div id=END></div>
        </section>
    }
}

#[component]
pub fn CommittedRows(game: Game) -> impl IntoView {
    let tables = piece(move || match game.board.with(rows) {
        Some(rows) => rows.view(),
        None => view! { <p class="quiet">"No row is committed yet."</p> }.into_any(),
    });
    view! { <div class="step-view game-rows">{tables}</div> }
}

/// Each step with its sentence and its SQL, between the first and the final rows.
#[component]
pub fn AllSteps(game: Game) -> impl IntoView {
    piece(move || {
        let (setup, trace) = game.board.with(|board| (board.setup.clone(), trace(board)));
        let final_rows = game.board.with(|board| board.ending.as_ref().map(|ending| ending.rows.clone()));
        view! {
            <div class="timeline-headline"><h2>"All steps"</h2>{story::control(game)}</div>
            <p class="quiet">{setup}</p>
            <StepView trace label="Steps" testid="game-steps" mark_testid="game-evidence" />
            <p class="quiet">{final_rows}</p>
        }
    })
}

fn trace(board: &Board) -> Trace {
    let mut steps = 0;
    let line = |(index, made): (usize, &ActorEntry)| {
        steps += usize::from(made.step.is_some());
        let (kind, state) = match made.kind {
            ActorEntryKind::Done => (Kind::Plain, State::Done),
            ActorEntryKind::Waits | ActorEntryKind::LeaseRefused => (Kind::Plain, State::Waits),
            ActorEntryKind::Fault => (Kind::Fault, State::Done),
        };
        let code = made
            .statements
            .iter()
            .map(|fragments| fragments.iter().map(|(weight, sql)| (weight.class(), sql.clone())).collect());
        Line {
            lane: Some(made.column),
            number: made.step.as_ref().map(|_| steps.to_string()).unwrap_or_default(),
            kind,
            state,
            sentence: Some(made.sentence.clone()),
            code: code.collect(),
            is_cause: made.is_evidence,
            is_latest: board.ending.is_none() && index + 1 == board.moves.len(),
            ..Line::default()
        }
    };
    Trace {
        lanes: board.actors.iter().map(|actor| actor.name.clone()).collect(),
        lines: board.moves.iter().enumerate().map(line).collect(),
        marks_latest: true,
    }
}

/// The committed rows, with the changes of the latest step. The judged tables come first, and a finished run has its
/// wrong rows marked.
fn rows(board: &Board) -> Option<Rows> {
    let now = tables(&board.entries);
    let latest = board.moves.iter().rfind(|made| made.step.is_some()).filter(|_| board.ending.is_none());
    let before = tables(latest.map_or(&board.entries, |latest| &board.entries[..latest.entry]));
    let grid = |(name, rows): (&String, &Vec<Row>)| {
        let (table, earlier) = (table(name, rows), table(name, before.get(name).map_or(&[], Vec::as_slice)));
        let wrong = rows.iter().enumerate().filter(|(_, (row, _))| subject::is_wrong(board, row));
        Grid { wrong_rows: wrong.map(|(index, _)| index).collect(), ..Grid::of(&table, Some(&earlier)) }
    };
    let mut rows = Rows::after_step(board.steps(), &[], None);
    rows.grids = now.iter().map(grid).collect();
    let judged = subject::tables(board);
    rows.grids.sort_by_key(|grid| judged.iter().position(|name| *name == grid.name).unwrap_or(judged.len()));
    if let Some(ending) = &board.ending {
        let missing = judged.iter().filter(|name| ending.anomaly.is_some() && !now.contains_key(**name));
        rows.missing = missing.map(|name| no_row(name)).collect();
    }
    (!rows.grids.is_empty() || !rows.missing.is_empty()).then_some(rows)
}

/// A table appears with its first row. The provider's charges count as one.
fn tables(entries: &[Entry]) -> BTreeMap<String, Vec<Row>> {
    let charges = entries.iter().flat_map(|entry| match &entry.event {
        Event::ServiceRead { records, .. } => records.as_slice(),
        _ => &[],
    });
    let charges = charges.map(|record| (record.row.clone(), record.fields.clone()));
    let mut by_table: BTreeMap<String, Vec<Row>> = BTreeMap::new();
    for (row, fields) in Tables::after(entries).rows.into_iter().chain(charges) {
        by_table.entry(row.table.to_string()).or_default().push((row, fields));
    }
    by_table
}

fn table(name: &str, rows: &[Row]) -> Table {
    let key = key_of(name);
    let fields = rows.iter().take(1).flat_map(|(_, fields)| fields.keys());
    let fields: Vec<_> = fields.filter(|field| !BOOKKEEPING.contains(&field.as_str())).collect();
    let cells = |(row, values): &Row| {
        let key = key.map(|_| Some(row.key.to_string()));
        key.into_iter().chain(fields.iter().map(|field| values.get(*field).map(text))).collect()
    };
    Table {
        name: name.to_owned(),
        columns: key.map(str::to_owned).into_iter().chain(fields.iter().map(ToString::to_string)).collect(),
        rows: rows.iter().map(cells).collect(),
        truncated: false,
    }
}

/// Says how to play, until the first step.
fn how_text(means: Means) -> &'static str {
    match means {
        Means::Order => "Press Step to let an actor take its next step. Each runs on a real database.",
        Means::Crash => {
            "Step lets an actor take its next step. Crash kills its process before that step instead."
        }
        Means::Pause => {
            "Step lets an actor take its next step. Pause stops its process there for a while instead."
        }
        Means::Strategy | Means::Stages => {
            "The order of the steps is given. Step through it to see what goes wrong, then choose a fix."
        }
    }
}

/// Says that a table lacks the row that the invariant requires.
fn no_row(table: &str) -> String {
    format!("{table}: no row")
}
