//! Chooses the marks of each frame, so that the flow's share of the feed stays small at any rate.

use std::collections::{BTreeMap, BTreeSet};

use model::shop::{FlowFrame, FlowMark, MarkKind, StepKind};

/// The most marks a second, on average. The default traffic has about 290 under random faults.
const MARKS_PER_S: u64 = 330;
/// Unused marks are saved up to this number, so that the backlog of a short outage is drawn whole.
const SAVED_MAX: u64 = 1_000;
/// In crowded frames, each fault's mark needs this many healthy ones. Faults are larger, and stay for longer.
const HEALTHY_FOR_EACH_FAULT: u64 = 2;
/// The most healthy marks that a later frame's faults can count on.
const CREDIT_MAX: u64 = 20;
/// The most marks that wait for the next frame.
const PENDING_MAX: usize = 20_000;
/// The rates are smoothed over about this time.
const SMOOTHING_MS: u64 = 500;

/// The marks since the last frame, and the room for them.
pub(super) struct Selection {
    pending: Vec<FlowMark>,
    skipped: BTreeMap<MarkKind, u64>,
    /// The number of marks that may be sent now.
    saved: u64,
    /// The healthy marks that were sent, and that no fault has used up, for each [`side`].
    credits: [u64; 2],
    taken_ms: u64,
    faults_per_s: u64,
    others_per_s: u64,
    is_crowded: bool,
}

fn is_fault(mark: &FlowMark) -> bool {
    use StepKind::{Applied, Committed, Delivered, Published, Requested};
    let is_ordinary_step =
        matches!(mark.kind, MarkKind::Step(Requested | Committed | Published | Delivered | Applied));
    mark.copy || mark.late || !is_ordinary_step
}

/// The side of the picture that has a mark: 0 for an order's way to the stock, and 1 for an event's way to the tables.
fn side(mark: &FlowMark) -> usize {
    usize::from(mark.version.is_some() || mark.kind == MarkKind::Damage)
}

impl Selection {
    pub(super) const fn new() -> Self {
        Self {
            pending: Vec::new(),
            skipped: BTreeMap::new(),
            saved: SAVED_MAX,
            credits: [0; 2],
            taken_ms: 0,
            faults_per_s: 0,
            others_per_s: 0,
            is_crowded: false,
        }
    }

    pub(super) fn add(&mut self, mark: FlowMark) {
        if self.pending.len() < PENDING_MAX {
            self.pending.push(mark);
        } else {
            self.skip(mark.kind);
        }
    }

    pub(super) fn skip(&mut self, kind: MarkKind) {
        *self.skipped.entry(kind).or_default() += 1;
    }

    /// Makes the next frame. If not all marks fit, it has the healthy steps of every Nth order, and fewer faults.
    pub(super) fn take(&mut self, now_ms: u64) -> FlowFrame {
        let pending = std::mem::take(&mut self.pending);
        let faults = pending.iter().filter(|mark| is_fault(mark)).count() as u64;
        self.measure(now_ms, faults, pending.len() as u64 - faults);
        let mut frame = FlowFrame { one_in: self.one_in(), ..FlowFrame::default() };
        if self.is_crowded {
            let chosen = self.choose(&pending, frame.one_in);
            for (index, mark) in pending.into_iter().enumerate() {
                if chosen.contains(&index) {
                    frame.marks.push(mark);
                } else {
                    self.skip(mark.kind);
                }
            }
        } else {
            frame.marks = pending;
        }
        self.saved -= frame.marks.len() as u64;
        frame.skipped = std::mem::take(&mut self.skipped);
        frame
    }

    fn measure(&mut self, now_ms: u64, faults: u64, others: u64) {
        let elapsed_ms = now_ms.saturating_sub(self.taken_ms);
        self.taken_ms = now_ms;
        let smooth =
            |per_s: u64, count: u64| (per_s * SMOOTHING_MS + count * 1_000) / (SMOOTHING_MS + elapsed_ms);
        self.faults_per_s = smooth(self.faults_per_s, faults);
        self.others_per_s = smooth(self.others_per_s, others);
        self.saved = (self.saved + elapsed_ms * MARKS_PER_S / 1_000).min(SAVED_MAX);
        let stays_crowded = self.is_crowded && self.faults_per_s + self.others_per_s > MARKS_PER_S;
        self.is_crowded = stays_crowded || faults + others > self.saved;
    }

    /// The indices of the marks that a crowded frame has. The frame draws one order in `one_in`.
    fn choose(&mut self, marks: &[FlowMark], one_in: u64) -> BTreeSet<usize> {
        let is_drawn = |index: &usize| marks[*index].order_id.is_some_and(|id| id.is_multiple_of(one_in));
        let (mut faults, mut healthy): (Vec<_>, Vec<_>) =
            (0..marks.len()).partition(|index| is_fault(&marks[*index]));
        let room_for_faults = (faults.len() as u64).min(self.saved / (HEALTHY_FOR_EACH_FAULT + 1));

        healthy.retain(is_drawn);
        healthy.truncate(usize::try_from(self.saved - room_for_faults).unwrap_or(0));
        self.credits = self.credits.map(|credit| credit.min(CREDIT_MAX));
        for index in &healthy {
            self.credits[side(&marks[*index])] += 1;
        }

        // Wrong rows come first among the faults, and then the faults of the orders that are drawn.
        faults.sort_by_key(|index| (marks[*index].kind != MarkKind::Damage, !is_drawn(index)));
        let mut chosen = BTreeSet::from_iter(healthy);
        let mut room_left = room_for_faults;
        for index in faults {
            if room_left == 0 {
                break;
            }
            let credit = &mut self.credits[side(&marks[index])];
            if *credit >= HEALTHY_FOR_EACH_FAULT {
                *credit -= HEALTHY_FOR_EACH_FAULT;
                room_left -= 1;
                chosen.insert(index);
            }
        }
        chosen
    }

    /// The N for which every Nth order is drawn. It is a power of two, so that the same orders stay in the picture when
    /// it changes.
    fn one_in(&self) -> u64 {
        if !self.is_crowded {
            return 1;
        }
        let room_per_s = MARKS_PER_S - self.faults_per_s.min(MARKS_PER_S / (HEALTHY_FOR_EACH_FAULT + 1));
        self.others_per_s.div_ceil(room_per_s).max(2).next_power_of_two()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const APPLIED: MarkKind = MarkKind::Step(StepKind::Applied);
    const CONFLICT: MarkKind = MarkKind::Step(StepKind::Conflict);

    /// Five frames a second, each with this many ordinary steps and then ten conflicts.
    fn frames(selection: &mut Selection, seconds: u64, steps: u64) -> Vec<FlowFrame> {
        let mut frames = Vec::new();
        for _ in 0..seconds * 5 {
            for order in 0..steps + 10 {
                let kind = if order < steps { APPLIED } else { CONFLICT };
                selection.add(FlowMark::new(kind, 0, Some(order)));
            }
            frames.push(selection.take(selection.taken_ms + 200));
        }
        frames
    }

    #[test]
    fn heavy_traffic_keeps_its_faults_and_its_counts_within_the_limit() {
        let all = frames(&mut Selection::new(), 60, 5_000);
        let sent: u64 = all.iter().map(|frame| frame.marks.len() as u64).sum();
        assert!(sent <= 60 * MARKS_PER_S + SAVED_MAX);
        for frame in all {
            assert_eq!((frame.count(APPLIED), frame.count(CONFLICT)), (5_000, 10));
            assert!(frame.one_in > 1 && !frame.skipped.contains_key(&CONFLICT));
        }
    }

    #[test]
    fn most_of_the_marks_that_are_drawn_are_healthy_however_many_faults_strike() {
        let mut selection = Selection::new();
        let mut drawn = Vec::new();
        for frame in 1..=50 {
            for order in 0..1_000 {
                selection.add(FlowMark::new(if order % 3 == 0 { APPLIED } else { CONFLICT }, 0, Some(order)));
            }
            drawn = selection.take(frame * 200).marks;
        }
        let faults = drawn.iter().filter(|mark| is_fault(mark)).count();
        assert!(faults > 0 && faults * 2 <= drawn.len(), "{faults} of {}", drawn.len());
    }

    #[test]
    fn healthy_events_make_no_room_for_the_faults_of_orders() {
        let mut selection = Selection::new();
        let mut drawn = Vec::new();
        for frame in 1..=50 {
            for order in 0..200 {
                let mark = |kind| FlowMark::new(kind, 0, Some(order));
                selection.add(mark(MarkKind::Step(StepKind::Requested)));
                selection.add(mark(CONFLICT));
                for _ in 0..9 {
                    selection.add(FlowMark { version: Some(1), ..mark(APPLIED) });
                }
            }
            drawn.extend(selection.take(frame * 200).marks.into_iter().filter(|mark| side(mark) == 0));
        }
        let faults = drawn.iter().filter(|mark| is_fault(mark)).count();
        assert!(faults > 0 && faults * 2 <= drawn.len(), "{faults} of {}", drawn.len());
    }

    #[test]
    fn light_traffic_is_drawn_whole_again_after_heavy_traffic() {
        let mut selection = Selection::new();
        frames(&mut selection, 5, 5_000);
        frames(&mut selection, 5, 50);
        let later = frames(&mut selection, 60, 50);
        assert!(later.iter().all(|frame| frame.one_in == 1 && frame.skipped.is_empty()));
    }
}
