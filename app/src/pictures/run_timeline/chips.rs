//! Chooses the entries of a journal that get a chip, and joins those that a reader takes as one step.

use model::journal::event::{Effect, Entry, Event};
use model::spec::names::{BUFFER, PROGRESS, SAGAS};

use super::focus::{Emphasis, Focus};
use super::labels::{self, Label, Run, step_name};
use super::{ChipDetails, Question, RunPicture, broken};
use crate::pictures::diagram::picture::decisive;
use crate::pictures::sentence;
use crate::pictures::sql::explaining_rows;
use crate::pictures::timeline::{Action, Asked};

/// The entries of a chip whose sentences and SQL are kept.
const DETAILS_MAX: usize = 4;
/// The lowest HTTP status that is an error.
const ERROR_STATUS_MIN: u16 = 400;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Kind {
    Plain,
    Read,
    Write,
    Uncommitted,
    Message,
    Wait,
    Failure,
    Fault,
    Undo,
}

struct Chip<'a> {
    lane: usize,
    kind: Kind,
    labels: Vec<Label>,
    entries: Vec<&'a Entry>,
    /// The length of the journal before the chip, and when the chip is complete.
    start: usize,
    end: usize,
}

/// Returns the lanes, the steps and the question of a picture.
pub(super) fn draw(run: &Run<'_>, focus: &Focus) -> RunPicture {
    let is_crowd = focus.emphasis == Some(Emphasis::Contention);
    let mut lanes =
        if is_crowd { labels::crowd_lanes(run.header.actors.len()) } else { run.header.actors.clone() };
    let stop = focus.stop(run.entries);
    let is_before_cut = |end: usize| stop.as_ref().is_some_and(|stop| end <= stop.entries);
    let mut chips: Vec<Chip<'_>> = Vec::new();
    for (end, entry) in in_order_of_start(run.entries) {
        let kind = kind(run, entry);
        // The reads of a crowd's retries would bury its conflicts.
        let is_crowded_out = is_crowd && kind == Kind::Read && !is_before_cut(end);
        let is_left_out = is_crowded_out || focus.omits(entry) || is_minor(run, entry);
        let is_drawn = kind == Kind::Fault || focus.adds(entry) || !is_left_out;
        let label = if focus.emphasis == Some(Emphasis::EveryStep) && entry.step.is_some() {
            Some(labels::any_step(run, entry))
        } else {
            labels::label(run, entry).filter(|_| is_drawn)
        };
        let Some(label) = label else { continue };
        let label = if focus.is_dense() && !is_before_cut(end) { label.brief() } else { label };
        let lane = if is_crowd { usize::from(kind == Kind::Failure) } else { lane(&mut lanes, entry) };
        // A pause has the place of the entry before it.
        let start = if matches!(entry.event, Event::Paused { .. }) { end } else { end - 1 };
        let next = Chip { lane, kind, labels: vec![label], entries: vec![entry], start, end };
        let last = chips.last_mut().filter(|last| is_before_cut(last.end) == is_before_cut(end));
        match last.filter(|last| last.goes_on_with(&next, focus)) {
            Some(last) => last.join(next),
            None => chips.push(next),
        }
    }
    let question = stop.as_ref().map(|stop| Question {
        steps: chips.partition_point(|chip| is_before_cut(chip.end)),
        asked: Asked {
            lane: if is_crowd { 0 } else { lane(&mut lanes, stop.step) },
            label: labels::asked(run, stop.is_asked.then_some(stop.step)),
        },
    });
    let steps = (0..chips.len()).map(|index| step(run, focus, &chips[index], &chips[..index])).collect();
    RunPicture { lanes, steps, levels: Vec::new(), question }
}

/// Returns each entry with the journal's length at its place. A pause is recorded when it ends, and drawn where it begins.
fn in_order_of_start(entries: &[Entry]) -> Vec<(usize, &Entry)> {
    let mut placed = Vec::from_iter((1..).zip(entries));
    for (place, entry) in placed.iter_mut().filter(|(_, entry)| matches!(entry.event, Event::Paused { .. })) {
        let previous = entries[..*place - 1].iter().rposition(|earlier| earlier.actor == entry.actor);
        *place = previous.map_or(*place, |index| index + 1);
    }
    placed.sort_by_key(|(place, _)| *place);
    placed
}

/// A service gets a lane when it has an outage.
fn lane(lanes: &mut Vec<String>, entry: &Entry) -> usize {
    let name = match &entry.event {
        Event::OutageBegan(outage) => outage.port.name(),
        Event::OutageEnded(outage) => outage.port.name(),
        _ => entry.actor.as_deref().unwrap_or("network"),
    };
    lanes.iter().position(|lane| lane == name).unwrap_or_else(|| {
        lanes.push(name.to_owned());
        lanes.len() - 1
    })
}

fn kind(run: &Run<'_>, entry: &Entry) -> Kind {
    match &entry.event {
        Event::Stored { .. } if run.undone_by(entry).is_some() => Kind::Undo,
        Event::Stored { effect: Effect::Unchanged, .. } => Kind::Failure,
        Event::Stored { now, .. } if labels::is_declined(now) => Kind::Failure,
        Event::Wrote { committed, .. } | Event::Stored { committed, .. } => {
            if *committed {
                Kind::Write
            } else {
                Kind::Uncommitted
            }
        }
        Event::Read { .. } => Kind::Read,
        Event::CallAnswered { status: ERROR_STATUS_MIN.., .. }
        | Event::Conflict { .. }
        | Event::Insufficient { .. }
        | Event::Fenced { .. }
        | Event::EngineRefused { .. }
        | Event::CommitRefused { .. }
        | Event::OutOfSequence { .. }
        | Event::Unreachable { .. }
        | Event::Nacked { .. }
        | Event::Skipped { .. }
        | Event::DeadLettered(_)
        | Event::Stuck(_) => Kind::Failure,
        Event::Published { .. } | Event::Delivered { .. } | Event::Redriven(_) | Event::Called { .. } => {
            Kind::Message
        }
        Event::Blocked { .. } | Event::Queued { .. } | Event::LeaseRefused { .. } => Kind::Wait,
        Event::Crashed
        | Event::Paused { .. }
        | Event::AckLost { .. }
        | Event::ConfirmLost { .. }
        | Event::SendFailed { .. }
        | Event::NoAnswer(_)
        | Event::CutOff(_)
        | Event::OutageBegan(_) => Kind::Fault,
        _ => Kind::Plain,
    }
}

/// Whether the run can be understood without this entry.
fn is_minor(run: &Run<'_>, entry: &Entry) -> bool {
    match &entry.event {
        Event::Read { row, .. } | Event::Wrote { row, .. } => !run.rows.contains(&row),
        Event::TransactionBegan { .. } => !run.takes_write_lock(entry),
        Event::Committed | Event::RolledBack => !run.ends_writes(entry),
        Event::LeaseReleased(released) => released.freed.is_none(),
        Event::Stored { row, effect, .. } => match row.table.as_str() {
            SAGAS => true,
            BUFFER => *effect == Effect::Removed,
            PROGRESS => *effect != Effect::Unchanged,
            _ => step_name(entry) == "forbid",
        },
        Event::Pruned(pruned) => pruned.rows.is_empty(),
        // An ack matters if the work is still to come.
        Event::Acked { .. } => run.header.spec.setting("acknowledged") == 0,
        Event::Claimed { .. } | Event::NothingThere | Event::Restarted => true,
        // The shop has many stages, so a message's arrow leads directly to its effect.
        Event::Delivered { .. } | Event::Looked { .. } => run.header.spec.scenario == "shop",
        _ => false,
    }
}

impl Chip<'_> {
    /// Whether the next entry continues this chip: its transaction, its reads or its batch, or as a mere repetition.
    fn goes_on_with(&self, next: &Self, focus: &Focus) -> bool {
        let (own, other) = (&self.labels[0], &next.labels[0]);
        let continues = match (self.kind, next.kind) {
            (Kind::Uncommitted, Kind::Uncommitted) | (Kind::Read, Kind::Read) => true,
            (Kind::Uncommitted, _) => next.is_commit(),
            (Kind::Message, Kind::Message) => focus.joins_messages() && own.head == other.head,
            (Kind::Wait, Kind::Wait) | (Kind::Failure, Kind::Failure) | (Kind::Plain, Kind::Plain) => {
                own == other
            }
            _ => false,
        };
        self.lane == next.lane && continues
    }

    fn is_commit(&self) -> bool {
        self.entries.last().is_some_and(|entry| entry.event == Event::Committed)
    }

    fn join(&mut self, next: Self) {
        if next.is_commit() {
            self.kind = Kind::Write;
        } else {
            self.labels.extend(next.labels);
        }
        self.entries.extend(next.entries);
        self.end = next.end;
    }

    fn has(&self, seq: u64) -> bool {
        self.entries.iter().any(|entry| entry.seq == seq)
    }

    fn action(&self) -> Action {
        let label = Label::joined(&self.labels);
        match self.kind {
            Kind::Uncommitted => Action::Uncommitted(label.or_note("not committed").text()),
            Kind::Write if self.is_commit() => Action::Other(label.or_note(labels::AND_COMMITS).text()),
            Kind::Plain | Kind::Read | Kind::Write => Action::Other(label.text()),
            Kind::Message => Action::Message(label.text()),
            Kind::Wait => Action::Wait(label.text()),
            Kind::Failure => Action::Failure(label.text()),
            Kind::Fault => Action::Fault(label.text()),
            Kind::Undo => Action::Undo(label.text()),
        }
    }
}

fn step(run: &Run<'_>, focus: &Focus, chip: &Chip<'_>, earlier: &[Chip<'_>]) -> ChipDetails {
    let received = received(run, chip, earlier).filter(|_| focus.emphasis != Some(Emphasis::Backlogs));
    let undone = run.undone_by(chip.entries[0]).map(|undone| undone.seq);
    let source = undone.or_else(|| run.sender(received?));
    let mut broken = broken(run.entries).into_iter();
    let told = || chip.entries.iter().take(DETAILS_MAX);
    let statements = told().flat_map(|entry| explaining_rows(&entry.sql));
    ChipDetails {
        lane: chip.lane,
        action: chip.action(),
        entries_before: chip.start,
        entries: chip.end,
        sentence: Vec::from_iter(told().map(|entry| sentence::of(entry))).join(" "),
        sql: statements.map(|fragments| fragments.into_iter().map(|(_, text)| text).collect()).collect(),
        source: source.and_then(|seq| earlier.iter().position(|chip| chip.has(seq))),
        is_repeat: received.is_some_and(|entry| run.is_redelivery(entry)),
        is_cause: broken.any(|judgement| decisive(judgement, run.entries).is_some_and(|seq| chip.has(seq))),
    }
}

/// The message or request that a chip is the first to handle. Its arrival may have no chip of its own.
fn received<'a>(run: &Run<'a>, chip: &Chip<'a>, earlier: &[Chip<'_>]) -> Option<&'a Entry> {
    let first = chip.entries[0];
    let drawn = earlier.iter().rfind(|other| other.lane == chip.lane).map_or(0, |other| other.end as u64);
    let mut since = std::iter::once(first).chain(run.before(first)).take_while(|entry| entry.seq > drawn);
    since.find(|entry| matches!(entry.event, Event::Delivered { .. } | Event::OperationBegan { .. }))
}
