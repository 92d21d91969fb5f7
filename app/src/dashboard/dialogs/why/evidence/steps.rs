//! Chooses the entries that explain an anomaly, and follows their writes to the commit.

use std::collections::HashMap;

use model::journal::event::{Effect, Entry, Event};
use model::journal::manual::InFlightActionKind;
use model::shop::{AnomalyKind, BUFFER, COMPENSATIONS, Protection};
use model::spec::names::{CANCELLED, COMMIT, INBOX, ORDERS, SHIPMENTS, STOCK, VIEW};

use crate::dashboard::dialogs::why;
use crate::pictures::run_timeline::labels::{AND_COMMITS, number, step_name, text};
use crate::pictures::sql::essential;
use crate::pictures::step_view::Line;
use crate::pictures::timeline::{Action, Moment};

#[derive(Default)]
pub(super) struct Steps<'a> {
    pub lanes: Vec<String>,
    pub moments: Vec<Moment>,
    /// The event of each moment.
    pub events: Vec<&'a Event>,
    pub writes: Vec<Write<'a>>,
    /// Whether a commit got no response, so that `writes` may lack one.
    pub has_unknown_commit: bool,
}

/// A committed write, with the moments of its statement and its commit.
#[derive(Clone, Copy)]
pub(super) struct Write<'a> {
    pub event: &'a Event,
    pub written: usize,
    pub committed: usize,
}

impl<'a> Steps<'a> {
    /// With `shows_fix`, the steps at which a protection acts get chips too.
    pub fn of(kind: AnomalyKind, entries: &'a [Entry], shows_fix: bool) -> Self {
        let mut steps = Self::default();
        // Each actor's uncommitted write. Of a transaction's writes, only one is drawn.
        let mut open = HashMap::new();
        for entry in entries {
            if let Some(label) = fix_label(kind, &entry.event).filter(|_| shows_fix) {
                steps.push(entry, Action::Other(label.to_owned()));
                continue;
            }
            if !is_about(kind, &entry.event) {
                continue;
            }
            match &entry.event {
                Event::Committed => {
                    if let Some(written) = open.remove(&entry.actor) {
                        steps.commit(written, entry);
                    }
                }
                Event::TransactionBegan { .. } => _ = open.remove(&entry.actor),
                Event::CutOff(_) if step_name(entry) == COMMIT => steps.has_unknown_commit = true,
                _ => {}
            }
            let Some(label) = label_text(entry, &steps.events) else { continue };
            let action = action(&entry.event, label);
            if matches!(action, Action::Uncommitted(_)) {
                open.insert(&entry.actor, steps.moments.len());
            }
            steps.push(entry, action);
        }
        steps
    }

    /// A commit shares the chip of its write, unless another step came between them.
    fn commit(&mut self, written: usize, commit: &'a Entry) {
        match &mut self.moments[written..] {
            [Moment { action: Action::Uncommitted(label), .. }] => {
                let label = format!("{label}\n{AND_COMMITS}");
                self.moments[written].action = Action::Other(label);
            }
            _ => self.push(commit, Action::Commit),
        }
        self.writes.push(Write { event: self.events[written], written, committed: self.moments.len() - 1 });
    }

    fn push(&mut self, entry: &'a Entry, action: Action) {
        let actor = entry.actor.as_deref().unwrap_or_default();
        let lane = self.lanes.iter().position(|lane| lane == actor).unwrap_or_else(|| {
            self.lanes.push(actor.to_owned());
            self.lanes.len() - 1
        });
        let statements = essential(&entry.sql).into_iter();
        let line = Line {
            number: (self.moments.len() + 1).to_string(),
            sentence: Some(why::sentence(entry)),
            code: statements.map(|sql| sql.into_iter().map(|(_, text)| ("", text)).collect()).collect(),
            ..Line::default()
        };
        let mut moment = Moment::new(lane, action, line);
        moment.source = self.events.iter().rposition(|earlier| passes_message(earlier, &entry.event));
        if let Event::Delivered { message, .. } = &entry.event {
            moment.is_repeat = self.events.iter().any(
                |event| matches!(event, Event::Delivered { message: earlier, .. } if earlier.id == message.id),
            );
        }
        self.moments.push(moment);
        self.events.push(&entry.event);
    }
}

/// Whether a message goes from one step to the other. A delayed message goes through the network's lane.
fn passes_message(from: &Event, to: &Event) -> bool {
    match (from, to) {
        (
            Event::Published { message: sent, offset: stored, .. },
            Event::Delivered { message, offset, .. },
        ) => sent.id == message.id && stored == offset,
        (Event::Published { message, .. }, Event::InFlight(fault))
        | (Event::InFlight(fault), Event::Delivered { message, .. }) => {
            fault.act == InFlightActionKind::Hold && fault.message == message.id
        }
        _ => false,
    }
}

/// Whether an event concerns the tables that this anomaly damages. An order's other writes would bury these.
fn is_about(kind: AnomalyKind, event: &Event) -> bool {
    let tables: &[&str] = match kind {
        AnomalyKind::LostUpdates | AnomalyKind::Oversold => &[STOCK],
        AnomalyKind::DoubleShipments => &[SHIPMENTS],
        AnomalyKind::StaleViews => &[VIEW],
        AnomalyKind::StrandedUnits | AnomalyKind::DoubleCompensations => &[ORDERS, COMPENSATIONS],
        AnomalyKind::DuplicateOrders | AnomalyKind::LostEvents => &[ORDERS],
    };
    match event {
        Event::Stored { row, .. } => tables.contains(&row.table.as_str()),
        Event::Read { .. } | Event::Wrote { .. } | Event::LeaseGranted { .. } => tables.contains(&STOCK),
        _ => true,
    }
}

/// The chip of a step at which the protection against this kind of anomaly acts.
fn fix_label(kind: AnomalyKind, event: &Event) -> Option<&'static str> {
    Some(match (kind.protection(), event) {
        (Protection::Stock, Event::Conflict { .. }) => "version differs:\nrolls back",
        (Protection::Stock, Event::Fenced { .. }) => "old token:\nis refused",
        (Protection::Stock, Event::Blocked { .. } | Event::LeaseRefused { .. }) => "waits for\na lock",
        (Protection::Requests, Event::CallAnswered { replayed: true, .. }) => "key is known:\nsame response",
        (Protection::Dedup, Event::Stored { row, effect: Effect::Unchanged, .. }) if row.table == INBOX => {
            "id is in the inbox:\ndrops it"
        }
        (Protection::Ordering, Event::Stored { row, effect: Effect::Unchanged, .. }) if row.table == VIEW => {
            "older version:\nignores it"
        }
        (Protection::Ordering, Event::Stored { row, effect: Effect::Inserted, .. })
            if row.table == BUFFER =>
        {
            "too early:\nbuffers it"
        }
        _ => return None,
    })
}

fn action(event: &Event, label: String) -> Action {
    match event {
        Event::Stored { effect: Effect::Unchanged, .. } | Event::Nacked { .. } => Action::Failure(label),
        Event::Stored { .. } | Event::Wrote { .. } => Action::Uncommitted(label),
        Event::Published { .. } | Event::Delivered { .. } => Action::Message(label),
        Event::Read { .. } | Event::LeaseGranted { .. } => Action::Other(label),
        _ => Action::Fault(label),
    }
}

/// Returns `None` for an entry that gets no chip. `earlier` has the events of the chips before it.
fn label_text(entry: &Entry, earlier: &[&Event]) -> Option<String> {
    Some(match &entry.event {
        Event::Read { found: Some(found), .. } => format!("reads {}", found.amount),
        Event::Wrote { now, .. } => format!("writes {}", now.amount),
        Event::Stored { effect: Effect::Unchanged, .. } => "changes\nno row".to_owned(),
        Event::Stored { row, effect, now, .. } => match (row.table.as_str(), text(now, "status")) {
            (ORDERS, _) if *effect == Effect::Inserted => format!("places order {}", number(now, "id")),
            (ORDERS, CANCELLED) => "cancels it".to_owned(),
            (ORDERS | VIEW, status) => format!("writes {status}"),
            (SHIPMENTS, _) => "ships".to_owned(),
            (STOCK | COMPENSATIONS, _) => "returns a unit".to_owned(),
            _ => return None,
        },
        Event::LeaseGranted { .. } => "gets\nthe lease".to_owned(),
        Event::Published { message, partition, .. } => {
            let has_moved = earlier
                .iter()
                .any(|event| matches!(event, Event::Published { partition: old, .. } if old != partition));
            let status = message.text("status");
            if has_moved {
                format!("sends {status} to\nanother partition")
            } else {
                format!("sends\n{status}")
            }
        }
        Event::Delivered { message, .. } => format!("receives\n{}", message.text("status")),
        Event::Nacked { .. } => "rejects it".to_owned(),
        Event::InFlight(fault) if fault.act == InFlightActionKind::Hold => "delays it".to_owned(),
        Event::InFlight(fault) if fault.act == InFlightActionKind::Double => "copies\nan event".to_owned(),
        Event::Crashed if step_name(entry).is_empty() => "crashes".to_owned(),
        Event::Crashed => format!("crashes\nbefore {}", step_name(entry)),
        // A pause is recorded when it ends.
        Event::Paused { for_us } => format!("was paused\nfor {} ms", for_us / 1_000),
        Event::Unreachable { port } => format!("cannot reach\nthe {port}"),
        Event::SendFailed { .. } => "fails\nto send".to_owned(),
        Event::CutOff(_) if step_name(entry) == COMMIT => "commits,\nno response".to_owned(),
        Event::CutOff(_) => "connection\nlost".to_owned(),
        // The shop records its own faults as notes, with their names as JSON.
        Event::Note { .. } => match entry.raw.get("shop")?.trim_matches('"') {
            "response-lost" => "response\nis lost".to_owned(),
            "payment-declined" => "payment\nis declined".to_owned(),
            mark if mark.starts_with("{\"resent\"") => "timed out:\nsent again".to_owned(),
            _ => return None,
        },
        _ => return None,
    })
}
