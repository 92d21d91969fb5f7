//! Places the chips of a timeline from left to right, so that they fit one screen.
//!
//! Lengths are in em. A picture that is too wide first wraps its labels, and then folds its chips.

use super::chips::{self, Chip, Folding, Look};
use super::{Asked, Playback, Timeline};

/// The width at which labels are comfortable to read on a screen of 1440 px, and the width at which they still can be.
const COMFORTABLE: f64 = 92.0;
pub(super) const WIDTH_MAX: f64 = 100.0;
/// An unfinished run stands beside its buttons.
const UNFINISHED_WIDTH_MAX: f64 = 82.0;
/// A run that is played stands in a card.
const PLAYED_WIDTH_MAX: f64 = 80.0;
/// A run without a cause has nothing that must be seen first, so it may scroll.
const SCROLLED_WIDTH_MAX: f64 = 200.0;
/// A label longer than this is wrapped. The first length with which the picture is comfortable is used.
const LINE_CHARACTERS: [usize; 4] = [usize::MAX, 16, 12, 8];
/// Only the last chips are drawn if more than this are marked.
pub(crate) const CHIPS_MAX: usize = 80;
/// The moments on each side of a selected one that come out of its fold with it.
const UNFOLDED_BESIDE: usize = 2;
const CHARACTER: f64 = 0.53;
const BOLD_CHARACTER: f64 = 0.57;
const PADDING: f64 = 1.2;
const FAULT_SIGN: f64 = 1.0;
const GAP: f64 = 0.45;
/// The share of a chip that may stand beside the chip before it, in another lane. Below a half, an arrow to the middle
/// of a chip crosses no other.
const OVERLAP: f64 = 0.36;
/// The room for the anomaly's name.
const ANOMALY_WIDTH_MAX: f64 = 11.0;

/// A chip with its place. Its label may have a line break.
#[derive(Debug, Clone, PartialEq)]
pub(crate) struct Placed {
    pub chip: Chip,
    pub left: f64,
    pub width: f64,
}

#[derive(Debug, Clone, Default, PartialEq)]
pub(crate) struct Layout {
    pub chips: Vec<Placed>,
    pub width: f64,
    /// Whether no step is still to be revealed.
    pub is_whole: bool,
}

impl Placed {
    pub fn middle(&self) -> f64 {
        self.left + self.width / 2.0
    }

    pub fn right(&self) -> f64 {
        self.left + self.width
    }
}

impl Layout {
    pub fn of(timeline: &Timeline) -> Self {
        let mut layout = Self::of_all_moments(timeline, &[]);
        // Selecting a visible chip must not move it, so the selection counts only if it lies in a fold.
        let is_folded =
            |moment| layout.find(moment).is_none_or(|chip| layout.chips[chip].chip.look.is_fold());
        if let Some(selection) = timeline.selection.as_ref().filter(|it| it.moments().any(is_folded)) {
            let mut wanted = Vec::from_iter(selection.moments());
            if let Some(selected) = selection.selected {
                wanted.extend(selected.saturating_sub(UNFOLDED_BESIDE)..=selected + UNFOLDED_BESIDE);
            }
            layout = Self::of_all_moments(timeline, &wanted);
        }
        let playback = timeline.playback.as_ref();
        if let Some(playback) = playback.filter(|it| it.shown < timeline.moments.len() || it.asked.is_some())
        {
            layout.conceal(playback);
        }
        layout
    }

    /// Removes the later chips, and the marks that would give the end away.
    fn conceal(&mut self, Playback { shown, asked, .. }: &Playback) {
        self.is_whole = false;
        self.chips.retain(|placed| placed.chip.moments.end <= *shown);
        self.chips.iter_mut().for_each(|placed| placed.chip.is_cause = false);
        if let Some(Asked { lane, label }) = asked.clone() {
            let chip = Chip { lane, moments: 0..0, label, look: Look::Asked, is_cause: false };
            let left = self.chips.last().map_or(0.0, Placed::right) + 2.0 * GAP;
            let placed = Placed { left, width: width_of(&chip), chip };
            self.width = self.width.max(placed.right() + GAP);
            self.chips.push(placed);
        }
    }

    /// The index of the chip that a question asks about.
    pub fn asked(&self) -> Option<usize> {
        self.chips.iter().position(|placed| placed.chip.look == Look::Asked)
    }

    /// The place up to which the levels are known.
    pub fn known_until(&self) -> f64 {
        match self.chips.last() {
            _ if self.is_whole => self.width,
            Some(last) if last.chip.look == Look::Asked => last.middle(),
            Some(last) => last.right(),
            None => 0.0,
        }
    }

    fn of_all_moments(timeline: &Timeline, wanted: &[usize]) -> Self {
        let all = chips::of(timeline);
        let width_max = match (timeline.is_unfinished, all.iter().any(|chip| chip.is_cause)) {
            _ if timeline.playback.as_ref().is_some_and(|it| it.is_in_card) => PLAYED_WIDTH_MAX,
            _ if timeline.playback.is_some() => WIDTH_MAX,
            (true, _) => UNFINISHED_WIDTH_MAX,
            (false, true) => WIDTH_MAX,
            (false, false) => SCROLLED_WIDTH_MAX,
        };
        let arrange = |is_kept: &[bool], folding: Folding| {
            Self::wrap(timeline, chips::folded(timeline, &all, is_kept, folding), COMFORTABLE.min(width_max))
        };
        let fits = |is_kept: &[bool], folding: Folding| {
            let layout = arrange(is_kept, folding);
            layout.width <= width_max && layout.chips.len() < CHIPS_MAX
        };
        let mut foldings = [Folding::None, Folding::WithinLanes, Folding::AcrossLanes].into_iter();
        let folding = foldings.find(|folding| fits(&chips::kept(timeline, &all, wanted, *folding), *folding));
        let folding = folding.unwrap_or(Folding::All);
        let mut is_kept = chips::kept(timeline, &all, wanted, folding);
        // The room that is left unfolds chips again.
        for _ in 0..CHIPS_MAX {
            let Some(next) = next_to_unfold(&is_kept) else { break };
            is_kept[next] = true;
            if !fits(&is_kept, folding) {
                is_kept[next] = false;
                break;
            }
        }
        arrange(&is_kept, folding)
    }

    /// Wraps as few labels as it takes to reach this width.
    fn wrap(timeline: &Timeline, mut chips: Vec<Chip>, width: f64) -> Self {
        chips.drain(..chips.len().saturating_sub(CHIPS_MAX));
        let mut layout = Self::default();
        for characters in LINE_CHARACTERS {
            layout = Self::place(timeline, &chips, characters);
            if layout.width <= width {
                break;
            }
        }
        layout
    }

    /// The index of the chip that has this moment.
    pub fn find(&self, moment: usize) -> Option<usize> {
        self.chips.iter().position(|placed| placed.chip.moments.contains(&moment))
    }

    fn place(timeline: &Timeline, chips: &[Chip], line_characters: usize) -> Self {
        let mut placed: Vec<Placed> = Vec::new();
        for chip in chips {
            let chip = Chip { label: wrapped(&chip.label, line_characters), ..chip.clone() };
            let width = width_of(&chip);
            let left = match placed.last() {
                Some(last)
                    if last.chip.lane != chip.lane && ![last.chip.look, chip.look].contains(&Look::Gap) =>
                {
                    last.right() - OVERLAP * last.width.min(width)
                }
                Some(last) => last.right() + GAP,
                None => 2.0 * GAP,
            };
            let left = left.max(after_values(timeline, &placed, &chip) - width / 2.0);
            placed.push(Placed { chip, left, width });
        }
        let mut layout =
            Self { width: placed.last().map_or(0.0, Placed::right) + GAP, chips: placed, is_whole: true };
        // The last value and the anomaly stand to the right of the last change.
        for level in timeline.levels() {
            let last = level.changes.last().and_then(|(moment, _)| layout.find(*moment));
            let start = last.map_or(0.0, |index| layout.chips[index].middle());
            let length = |text: &str| BOLD_CHARACTER * text.chars().count() as f64 + PADDING;
            let anomaly = level.anomaly.as_deref().map_or(0.0, length).min(ANOMALY_WIDTH_MAX);
            layout.width = layout.width.max(start + level.latest().map_or(0.0, length) + anomaly);
        }
        layout
    }
}

/// In a played run, the place at which the labels of the values that `chip` replaces end.
fn after_values(timeline: &Timeline, placed: &[Placed], chip: &Chip) -> f64 {
    let mut end: f64 = 0.0;
    for level in timeline.levels().filter(|_| timeline.playback.is_some()) {
        let own = level.changes.iter().position(|(moment, _)| chip.moments.contains(moment));
        let Some(own) = own else { continue };
        let (start, value) = match level.changes[..own].last() {
            Some((moment, value)) => {
                let earlier = placed.iter().find(|earlier| earlier.chip.moments.contains(moment));
                (earlier.map_or(0.0, Placed::middle), value.as_str())
            }
            None => (0.0, level.start.as_deref().unwrap_or_default()),
        };
        end = end.max(start + BOLD_CHARACTER * value.chars().count() as f64 + 2.0 * GAP);
    }
    end
}

/// The last chip of the shortest stretch that is not kept.
fn next_to_unfold(is_kept: &[bool]) -> Option<usize> {
    let (mut end, mut stretches) = (0, Vec::new());
    for stretch in is_kept.chunk_by(|one, next| one == next) {
        end += stretch.len();
        if !stretch[0] {
            stretches.push((stretch.len(), end - 1));
        }
    }
    stretches.into_iter().rev().min_by_key(|(length, _)| *length).map(|(_, last)| last)
}

fn width_of(chip: &Chip) -> f64 {
    let characters = chip.label.lines().map(|line| line.chars().count()).max().unwrap_or(0) as f64;
    match chip.look {
        Look::Fault => characters * BOLD_CHARACTER + PADDING + FAULT_SIGN,
        Look::Asked => characters * BOLD_CHARACTER + 2.0 * PADDING,
        _ if chip.is_cause => characters * BOLD_CHARACTER + PADDING,
        _ => characters * CHARACTER + PADDING,
    }
}

/// Breaks a long label at the space that makes its longer line shortest.
fn wrapped(label: &str, line_characters: usize) -> String {
    let longer_line = |at: &usize| label[..*at].chars().count().max(label[at + 1..].chars().count());
    let spaces = label.match_indices(' ').map(|(at, _)| at);
    match spaces
        .min_by_key(longer_line)
        .filter(|_| label.chars().count() > line_characters && !label.contains('\n'))
    {
        Some(at) => [&label[..at], &label[at + 1..]].join("\n"),
        None => label.to_owned(),
    }
}
