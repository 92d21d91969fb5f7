//! Groups the moments of a timeline into chips, and folds those that a crowded picture can do without.
//!
//! Only moments that directly follow each other share a chip, so the chips are in the order of the run.

use std::ops::Range;

use check_report::text::clip_to;

use super::{Action, Moment, Timeline};
use crate::ui::units::count;

const LABEL_CHARACTERS_MAX: usize = 26;
/// The last chips of an unfinished run, which are never folded.
const LATEST_KEPT: usize = 3;

/// How a chip is drawn.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Look {
    Plain,
    /// Its transaction is still open when it ends.
    Uncommitted,
    Message,
    Wait,
    Failure,
    Fault,
    Undo,
    /// The step that a question asks about.
    Asked,
    /// Steps of one lane.
    Folded,
    /// Steps of several lanes.
    Gap,
}

impl Look {
    pub fn is_fold(self) -> bool {
        matches!(self, Self::Folded | Self::Gap)
    }
}

/// One or more moments.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Chip {
    pub lane: usize,
    pub moments: Range<usize>,
    pub label: String,
    pub look: Look,
    pub is_cause: bool,
}

/// How much a picture leaves out. Causes, faults and pinned moments always stay.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Folding {
    None,
    /// Neighbours in one lane that neither send nor receive.
    WithinLanes,
    /// All but the messages that lead to a cause, failures, and the changes of the level.
    AcrossLanes,
    /// Those too.
    All,
}

pub(super) fn of(timeline: &Timeline) -> Vec<Chip> {
    let mut chips: Vec<Chip> = Vec::new();
    // The labels of the writes in the last chip.
    let mut writes: Vec<&str> = Vec::new();
    for (index, moment) in timeline.moments.iter().enumerate() {
        let is_neighbour = |chip: &&mut Chip| chip.lane == moment.lane && chip.moments.end == index;
        let last = chips.last_mut().filter(is_neighbour);
        let previous = index.checked_sub(1).map(|previous| &timeline.moments[previous].action);
        let joins = match (&moment.action, previous) {
            (Action::Aside(_), _) => !moment.line.is_cause || last.as_ref().is_some_and(|chip| chip.is_cause),
            (Action::Write(_) | Action::CommittedWrite(_) | Action::Commit, Some(Action::Write(_))) => true,
            (Action::Write(_) | Action::Other(_) | Action::Wait(_), Some(Action::Begin)) => true,
            _ => false,
        };
        let is_latest = timeline.is_unfinished && index + 1 == timeline.moments.len();
        let is_aside = matches!(moment.action, Action::Aside(_));
        let (label, look) = appearance(&moment.action);
        match last.filter(|_| joins) {
            Some(chip) => {
                chip.moments.end += 1;
                chip.is_cause |= moment.line.is_cause;
                if is_aside {
                    continue;
                }
                writes.extend(written(&moment.action));
                chip.label = if writes.is_empty() { label.to_owned() } else { joined(&writes) };
                chip.look = look;
            }
            None if is_aside && !is_latest && !moment.line.is_cause => {}
            None => {
                writes = written(&moment.action).into_iter().collect();
                let (lane, is_cause) = (moment.lane, moment.line.is_cause);
                chips.push(Chip { lane, moments: index..index + 1, label: label.to_owned(), look, is_cause });
            }
        }
    }
    for chip in &mut chips {
        let lines = chip.label.splitn(2, '\n').map(|line| clip_to(line, LABEL_CHARACTERS_MAX));
        chip.label = Vec::from_iter(lines).join("\n");
    }
    chips
}

fn appearance(action: &Action) -> (&str, Look) {
    match action {
        Action::Begin => ("begins", Look::Plain),
        Action::Commit => ("commits", Look::Plain),
        Action::Write(label) | Action::Uncommitted(label) => (label, Look::Uncommitted),
        Action::Undo(label) => (label, Look::Undo),
        Action::CommittedWrite(label) | Action::Other(label) | Action::Aside(label) => (label, Look::Plain),
        Action::Message(label) => (label, Look::Message),
        Action::Wait(label) => (label, Look::Wait),
        Action::Failure(label) => (label, Look::Failure),
        Action::Fault(label) => (label, Look::Fault),
    }
}

fn written(action: &Action) -> Option<&str> {
    match action {
        Action::Write(label) | Action::CommittedWrite(label) => Some(label),
        _ => None,
    }
}

/// Names the writes of one transaction. A shared last word stands once, as in `orders, outbox +1`.
fn joined(writes: &[&str]) -> String {
    let parts: Vec<(&str, &str)> =
        writes.iter().map(|label| label.rsplit_once(' ').unwrap_or((label, ""))).collect();
    let (_, end) = parts[0];
    let label = if parts.iter().all(|(start, other)| *other == end && !start.contains(' ')) {
        format!("{} {end}", Vec::from_iter(parts.iter().map(|(start, _)| *start)).join(", "))
    } else {
        writes.join(", ")
    };
    match writes {
        [earlier @ .., last] if !earlier.is_empty() && label.chars().count() > LABEL_CHARACTERS_MAX => {
            format!("\u{2026}, {last}")
        }
        _ => label.trim_end().to_owned(),
    }
}

/// The index of the chip that has this moment.
fn find(chips: &[Chip], moment: usize) -> Option<usize> {
    let index = chips.partition_point(|chip| chip.moments.end <= moment);
    chips.get(index).filter(|chip| chip.moments.contains(&moment)).map(|_| index)
}

/// Replaces each stretch of chips that are not kept with one.
pub(super) fn folded(timeline: &Timeline, chips: &[Chip], is_kept: &[bool], folding: Folding) -> Vec<Chip> {
    let indexes = Vec::from_iter(0..chips.len());
    let share_a_fold = |one: &usize, next: &usize| {
        let may_share = folding > Folding::WithinLanes || chips[*one].lane == chips[*next].lane;
        may_share && !is_kept[*one] && !is_kept[*next]
    };
    let fold = |stretch: &[usize]| {
        let (first, last) = (&chips[stretch[0]], &chips[stretch[stretch.len() - 1]]);
        if stretch.len() == 1 {
            return first.clone();
        }
        let moments = first.moments.start..last.moments.end;
        let label = folded_text(step_numbers(&timeline.moments[moments.clone()]).len());
        let is_mixed = stretch.iter().any(|index| chips[*index].lane != first.lane);
        Chip { label, moments, look: if is_mixed { Look::Gap } else { Look::Folded }, ..first.clone() }
    };
    indexes.chunk_by(share_a_fold).map(fold).collect()
}

/// A line has two numbers if it includes its commit, and none if it is no step of its own.
pub(crate) fn step_numbers(moments: &[Moment]) -> Vec<&str> {
    let numbers =
        moments.iter().flat_map(|moment| moment.line.number.split(|sign: char| !sign.is_ascii_digit()));
    numbers.filter(|number| !number.is_empty()).collect()
}

/// For each chip, whether `folding` must keep it. The `wanted` moments are kept as if they were pinned.
pub(super) fn kept(timeline: &Timeline, chips: &[Chip], wanted: &[usize], folding: Folding) -> Vec<bool> {
    let is_needed = |(index, chip): (usize, &Chip)| {
        folding == Folding::None
            || chip.is_cause
            || chip
                .moments
                .clone()
                .any(|moment| timeline.moments[moment].is_pinned || wanted.contains(&moment))
            || chip.look == Look::Fault
            || chip.look == Look::Failure && folding < Folding::All
            || timeline.is_unfinished && index + LATEST_KEPT >= chips.len()
    };
    let mut is_kept: Vec<bool> = chips.iter().enumerate().map(is_needed).collect();
    if folding == Folding::All {
        return is_kept;
    }
    let changes = timeline.levels().flat_map(|level| &level.changes);
    let mut moments: Vec<usize> = changes.map(|(moment, _)| *moment).collect();
    for (index, moment) in timeline.moments.iter().enumerate() {
        let (Some(source), Some(own)) = (moment.source, find(chips, index)) else { continue };
        let later = chips[own + 1..].iter().filter(|chip| chip.lane == moment.lane);
        let mut handling = later.take_while(|chip| timeline.moments[chip.moments.start].source.is_none());
        let leads_to_cause = chips[own].is_cause || handling.any(|chip| chip.is_cause);
        if folding == Folding::WithinLanes || leads_to_cause {
            moments.extend([source, index]);
        }
    }
    moments.into_iter().filter_map(|moment| find(chips, moment)).for_each(|chip| is_kept[chip] = true);
    is_kept
}

fn folded_text(steps: usize) -> String {
    count(steps as u64, "step", "steps")
}
