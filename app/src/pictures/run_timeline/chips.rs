//! Chooses the entries of a journal that get a chip, and joins those that a reader takes as one step.

use model::journal::event::{Effect, Entry, Event};
use model::spec::names::{BUFFER, PROGRESS, SAGAS};

use super::focus::{Emphasis, Focus};
use super::labels::{self, Label, Run, step_name};
use super::{ChipDetails, Question, RunPicture, bands, decisive};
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

/// Entries of one actor that are drawn as one step.
pub(super) struct Chip<'a> {
    pub lane: usize,
    kind: Kind,
    labels: Vec<Label>,
    pub entries: Vec<&'a Entry>,
    /// The length of the journal before the chip, and when the chip is complete.
    pub start: usize,
    pub end: usize,
}

/// Returns the lanes, the steps, the bands and the question of a picture.
pub(super) fn draw(run: &Run<'_>, focus: &Focus) -> RunPicture {
    let is_crowd = focus.emphasis == Some(Emphasis::Contention);
    let entries = in_order_of_start(run, focus);
    let mut lanes =
        if is_crowd { labels::crowd_lanes(run.header.actors.len()) } else { run.header.actors.clone() };
    if run.is_excerpt {
        lanes.retain(|actor| entries.iter().any(|(_, entry)| entry.actor.as_deref() == Some(actor)));
    }
    let stop = focus.stop(run.entries);
    let is_before_cut = |end: usize| stop.as_ref().is_some_and(|stop| end <= stop.entries);
    let side = |end: usize| (is_before_cut(end), focus.revealed.is_some_and(|revealed| end <= revealed));
    let mut chips: Vec<Chip<'_>> = Vec::new();
    for (end, entry) in entries {
        let kind = kind(run, entry);
        // The reads of a crowd's retries would bury its conflicts.
        if is_crowd && kind == Kind::Read && !is_before_cut(end) && !focus.adds(entry) {
            continue;
        }
        let Some(label) = label(run, focus, entry) else { continue };
        let label = if focus.is_dense() && !is_before_cut(end) { label.brief() } else { label };
        let lane = if is_crowd { usize::from(kind == Kind::Failure) } else { lane(&mut lanes, entry) };
        // A pause has the place of the entry before it.
        let start = if is_whole_pause(run, entry) { end } else { end - 1 };
        let next = Chip { lane, kind, labels: vec![label], entries: vec![entry], start, end };
        match chips.last_mut() {
            Some(last) if side(last.end) == side(end) && last.goes_on_with(&next, focus) => last.join(next),
            _ => chips.push(next),
        }
    }
    let question = stop.as_ref().map(|stop| Question {
        steps: chips.partition_point(|chip| is_before_cut(chip.end)),
        asked: Asked {
            lane: if is_crowd { 0 } else { lane(&mut lanes, stop.step) },
            label: labels::asked(run, stop.is_asked.then_some(stop.step)),
        },
    });
    // A crowd shares its lanes, so that no lane is the holder's.
    let bands = if is_crowd { Vec::new() } else { bands::of(run, &chips, &mut lanes) };
    let steps = (0..chips.len()).map(|index| step(run, focus, &chips[index], &chips[..index])).collect();
    RunPicture { lanes, steps, bands, question, ..RunPicture::default() }
}

/// Whether an entry gets a chip, or a part of one.
pub(super) fn is_drawn(run: &Run<'_>, focus: &Focus, entry: &Entry) -> bool {
    label(run, focus, entry).is_some()
}

/// The label of an entry, unless the picture leaves the entry out.
fn label(run: &Run<'_>, focus: &Focus, entry: &Entry) -> Option<Label> {
    let is_step = focus.emphasis == Some(Emphasis::EveryStep) && entry.step.is_some();
    let is_pinned = entry.actor.is_some() && focus.pinned.contains(&entry.seq);
    if is_step || is_pinned {
        return Some(labels::any_step(run, entry));
    }
    let is_left_out = match entry.event {
        Event::InFlight(_) => focus.is_question,
        Event::Claimed { .. } if step_name(entry) == "recover" => focus.is_question,
        _ if kind(run, entry) == Kind::Fault => false,
        _ => focus.omits(entry) || is_minor(run, entry),
    };
    if is_left_out && !focus.adds(entry) { None } else { labels::label(run, entry) }
}

/// Whether an entry stands for a whole pause. A live run records the beginning of a pause too.
fn is_whole_pause(run: &Run<'_>, entry: &Entry) -> bool {
    matches!(entry.event, Event::Paused { .. }) && !run.was_announced(entry)
}

/// Returns each entry with the journal's length at its place. A pause is recorded when it ends, and drawn where it begins.
fn in_order_of_start<'a>(run: &Run<'a>, focus: &Focus) -> Vec<(usize, &'a Entry)> {
    let entries: Vec<&Entry> = match &focus.only {
        Some(seqs) => seqs.iter().filter_map(|seq| run.entry(*seq)).collect(),
        None => run.entries.iter().collect(),
    };
    let place = |entry: &Entry| match run.before(entry).next() {
        Some(previous) => previous.seq,
        None => entry.seq,
    };
    let placed = entries.into_iter().map(|entry| {
        let seq = if is_whole_pause(run, entry) { place(entry) } else { entry.seq };
        (seq as usize, entry)
    });
    let mut placed = Vec::from_iter(placed);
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
    lane_named(lanes, name)
}

/// The index of a lane, which is added if it is new.
pub(super) fn lane_named(lanes: &mut Vec<String>, name: &str) -> usize {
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
        Event::Paused { .. } if run.was_announced(entry) => Kind::Plain,
        Event::Crashed
        | Event::Vanished
        | Event::InFlight(_)
        | Event::PauseBegan { .. }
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
        Event::Read { row, .. } | Event::Wrote { row, .. } => !run.is_about(row),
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
        // The end of a pause's band says that its actor resumes.
        Event::Claimed { .. } | Event::NothingThere | Event::Restarted | Event::Paused { .. } => true,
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
        // An excerpt may leave out the end of one operation and the beginning of the next.
        let [own, other] = [self, next].map(|chip| (&chip.entries[0].operation, chip.entries[0].attempt));
        self.lane == next.lane && continues && (focus.only.is_none() || own == other)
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

    /// The run time at which the step happens, or at which its pause begins.
    pub fn at_us(&self) -> u64 {
        let first = self.entries[0];
        match first.event {
            Event::Paused { for_us } if self.kind == Kind::Fault => first.at_us.saturating_sub(for_us),
            _ => first.at_us,
        }
    }

    pub fn has(&self, seq: u64) -> bool {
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
    let broken = run.broken();
    let mut evidence = broken.iter().flat_map(|judgement| &judgement.evidence);
    let frees_a_lease =
        matches!(&chip.entries[0].event, Event::LeaseReleased(release) if release.freed.is_some());
    let told = || chip.entries.iter().take(DETAILS_MAX);
    let statements = told().flat_map(|entry| explaining_rows(&entry.sql));
    ChipDetails {
        lane: chip.lane,
        action: chip.action(),
        entries_before: chip.start,
        entries: chip.end,
        seqs: chip.entries.iter().map(|entry| entry.seq).collect(),
        sentence: Vec::from_iter(told().map(|entry| sentence::of(entry))).join(" "),
        sql: statements.map(|fragments| fragments.into_iter().map(|(_, text)| text).collect()).collect(),
        source: source.and_then(|seq| earlier.iter().position(|chip| chip.has(seq))),
        is_repeat: received.is_some_and(|entry| run.is_redelivery(entry)),
        is_essential: frees_a_lease || evidence.any(|item| chip.has(item.seq)),
        is_cause: broken
            .iter()
            .any(|judgement| decisive(judgement, run.entries).is_some_and(|seq| chip.has(seq))),
    }
}

/// The message or request that a chip is the first to handle. Its arrival may have no chip of its own.
fn received<'a>(run: &Run<'a>, chip: &Chip<'a>, earlier: &[Chip<'_>]) -> Option<&'a Entry> {
    let first = chip.entries[0];
    let drawn = earlier.iter().rfind(|other| other.lane == chip.lane).map_or(0, |other| other.end as u64);
    let mut since = std::iter::once(first).chain(run.before(first)).take_while(|entry| entry.seq > drawn);
    since.find(|entry| matches!(entry.event, Event::Delivered { .. } | Event::OperationBegan { .. }))
}
