//! Turns a challenge's board into a timeline.

use std::collections::BTreeSet;

use lab::event::{Effect, Entry, Event};
use lab::names::{OUTBOX, VIEW};

use super::board::Board;
use super::{panes, subject};
use crate::parts::step_view::Line;
use crate::parts::timeline::{Action, Moment, Timeline};
use crate::words::game::labels;
use crate::words::timeline as words;

pub fn timeline(board: &Board) -> Timeline {
    let trace = panes::trace(board);
    let entries = Vec::from_iter(board.moves.iter().map(|made| &board.entries[made.entry]));
    let published = entries.iter().filter_map(|entry| match &entry.event {
        Event::Published { message, .. } => Some(&message.id),
        _ => None,
    });
    let names_messages = published.collect::<BTreeSet<_>>().len() > 1;
    let moment = |(index, line): (usize, Line)| {
        let (entry, earlier) = (entries[index], &entries[..index]);
        let is_repeat =
            delivered(entry).is_some() && earlier.iter().any(|other| delivered(other) == delivered(entry));
        let action = action(entry, is_repeat, names_messages);
        Moment {
            source: source(entry, earlier),
            is_repeat,
            ..Moment::new(board.moves[index].column, action, line)
        }
    };
    Timeline {
        moments: trace.lines.into_iter().enumerate().map(moment).collect(),
        lanes: trace.lanes,
        level: subject::level(board),
        is_unfinished: board.ending.is_none(),
        ..Timeline::default()
    }
}

fn delivered(entry: &Entry) -> Option<&str> {
    match &entry.event {
        Event::Delivered { message, .. } => Some(&message.id),
        _ => None,
    }
}

/// The publish of a delivery, or the response that a caller gets.
fn source(entry: &Entry, earlier: &[&Entry]) -> Option<usize> {
    let is_received = matches!(entry.event, Event::Delivered { .. } | Event::CallAnswered { .. });
    earlier.iter().position(|cause| is_received && entry.causes.contains(&cause.seq))
}

/// `names_messages` tells that the run has several.
fn action(entry: &Entry, is_repeat: bool, names_messages: bool) -> Action {
    let other = |label: &str| Action::Other(label.to_owned());
    let fault = |label: &str| Action::Fault(label.to_owned());
    let message = |verb: &str, id: &str| Action::Message(labels::message(verb, names_messages.then_some(id)));
    match &entry.event {
        Event::TransactionBegan { .. } => Action::Begin,
        Event::Committed => Action::Commit,
        Event::RolledBack => other(words::ROLLS_BACK),
        Event::Stored { row, effect, now, committed } => {
            let label = match (effect, now.get("status").filter(|_| row.table == VIEW)) {
                (Effect::Unchanged, _) => return Action::Other(words::unchanged(&row.table)),
                (_, Some(status)) => words::sets("status", None, &subject::text(status)),
                (Effect::Inserted, _) => words::inserts(&row.table, 1),
                (Effect::Removed, _) => words::deletes(&row.table, 1),
                (Effect::Updated, _) if row.table == OUTBOX => labels::MARKS_SENT.to_owned(),
                (Effect::Updated, _) => words::updates(&row.table),
            };
            if *committed { Action::CommittedWrite(label) } else { Action::Write(label) }
        }
        Event::Marked(_) => other(labels::MARKS_SENT),
        Event::Looked { row, found } => Action::Other(labels::looked(&row.table, found.is_some())),
        Event::Claimed { rows, .. } => {
            Action::Other(words::reads(rows.first().map_or(OUTBOX, |it| &it.row.table)))
        }
        Event::Published { message: sent, .. } => message(words::PUBLISHES, &sent.id),
        Event::Delivered { .. } if is_repeat => Action::Message(words::RECEIVES_AGAIN.to_owned()),
        Event::Delivered { message: got, .. } => message(words::RECEIVES, &got.id),
        Event::Acked { .. } => other(labels::ACKS),
        Event::Called { request, .. } => Action::Other(request.to_string()),
        Event::CallAnswered { status, replayed, .. } => Action::Other(labels::answer(*status, *replayed)),
        Event::OperationEnded { .. } if entry.step.is_some() => other(labels::RESPONDS),
        Event::Blocked { by, .. } => {
            Action::Wait(words::waits(&Vec::from_iter(by.iter().map(ToString::to_string))))
        }
        Event::Queued { .. } | Event::LeaseRefused { .. } => Action::Wait(words::waits(&[])),
        Event::EngineRefused { code, .. } => Action::Failure(words::fails(code)),
        Event::CommitRefused { .. } => Action::Failure(words::COMMIT_REFUSED.to_owned()),
        Event::Crashed => fault(words::CRASHES),
        Event::Paused { .. } => fault(labels::PAUSES),
        Event::ConfirmLost { .. } => fault(labels::CONFIRM_LOST),
        Event::AckLost { .. } => fault(labels::ACK_LOST),
        Event::NoAnswer(_) => fault(labels::NO_ANSWER),
        Event::NothingThere => Action::Aside(labels::FINDS_NOTHING.to_owned()),
        Event::Restarted => Action::Aside(labels::RESTARTS.to_owned()),
        Event::OperationEnded { .. } => Action::Aside(labels::IS_DONE.to_owned()),
        event => Action::Other(event.name().replace('-', " ")),
    }
}
