//! Keeps the flow's last minute, and plays any moment of it again.

use std::collections::VecDeque;
use std::ops::Range;

use model::shop::{AnomalyKind, FlowFrame, FlowTables, MarkKind};

use super::layout;
use super::playback::Playback;
use crate::dashboard::stage::Surroundings;

/// The time that the bar covers.
pub const SPAN_MS: u64 = 60_000;
/// A moment's picture has marks and labels from up to this long before it.
const LEAD_MS: u64 = 8_000;
/// A playback needs the samples up to this long after its moment.
const AHEAD_MS: u64 = 400;
/// Samples that are further apart have a gap between them.
const GAP_MS: u64 = 2_500;
/// The most samples, and the most frames between two of them. The server sends fewer.
const SLICES_MAX: usize = 1_500;
const FRAMES_MAX: usize = 16;
/// Stretches of one kind that are closer together are drawn as one.
const MERGE_MS: u64 = 1_000;

/// One sample, with the frames that came before it.
struct Slice {
    at_ms: u64,
    around: Surroundings,
    frames: Vec<FlowFrame>,
    /// Whether the page may have missed something before it.
    follows_gap: bool,
}

/// What a stretch of the bar shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Stretch {
    Recorded,
    Outage,
    Switch,
    Wrong,
}

impl Stretch {
    pub const fn name(self) -> &'static str {
        match self {
            Self::Recorded => "recorded",
            Self::Outage => "outage",
            Self::Switch => "switch",
            Self::Wrong => "wrong",
        }
    }
}

/// The samples and frames of the last minute, oldest first.
#[derive(Default)]
pub struct Recording {
    slices: VecDeque<Slice>,
    /// The frames since the newest sample.
    pending: Vec<FlowFrame>,
    /// The tables before the oldest slice.
    first_tables: Option<FlowTables>,
}

/// A moment of the past, with its picture.
pub struct Past {
    pub at_ms: f64,
    pub playback: Playback,
    /// The newest slice that the playback has.
    fed_ms: u64,
}

impl Recording {
    pub fn newest_ms(&self) -> u64 {
        self.slices.back().map_or(0, |slice| slice.at_ms)
    }

    pub fn add_frame(&mut self, frame: FlowFrame) {
        if self.pending.len() < FRAMES_MAX {
            self.pending.push(frame);
        }
    }

    /// `is_snapshot` says that the feed has begun anew.
    pub fn add_moment(&mut self, at_ms: u64, around: Surroundings, is_snapshot: bool) {
        let follows_gap = is_snapshot || at_ms > self.newest_ms() + GAP_MS;
        let frames = std::mem::take(&mut self.pending);
        self.slices.push_back(Slice { at_ms, around, frames, follows_gap });
        while self.slices.len() > SLICES_MAX || self.slices[0].at_ms + SPAN_MS + LEAD_MS < at_ms {
            let frames = self.slices.pop_front().into_iter().flat_map(|oldest| oldest.frames);
            self.first_tables =
                frames.filter_map(|frame| frame.tables).next_back().or(self.first_tables.take());
        }
    }

    /// The picture at a moment. For one in a gap, it is that of the first moment after the gap.
    pub fn open(&self, at_ms: u64) -> Option<Past> {
        let next =
            self.slices.partition_point(|slice| slice.at_ms < at_ms).min(self.slices.len().checked_sub(1)?);
        let is_known = next > 0 && !self.slices[next].follows_gap;
        let at_ms = if is_known { at_ms.min(self.newest_ms()) } else { self.slices[next].at_ms };
        let is_start =
            |index: &usize| self.slices[*index].follows_gap || self.slices[*index].at_ms + LEAD_MS < at_ms;
        let first = (0..=next).rfind(is_start).unwrap_or(0);
        let Slice { at_ms: first_ms, around, .. } = &self.slices[first];
        let mut past = Past {
            at_ms: *first_ms as f64,
            playback: Playback::new(*first_ms, around.clone()),
            fed_ms: *first_ms,
        };
        past.playback.add_frame(&FlowFrame { tables: self.tables_at(first), ..FlowFrame::default() });
        self.play(&mut past, at_ms as f64);
        Some(past)
    }

    /// The tables at a slice, unless a gap lies between it and the frame that has them.
    fn tables_at(&self, index: usize) -> Option<FlowTables> {
        for slice in self.slices.range(..=index).rev() {
            let tables = slice.frames.iter().rev().find_map(|frame| frame.tables.as_ref());
            if slice.follows_gap || tables.is_some() {
                return tables.filter(|_| !slice.follows_gap).cloned();
            }
        }
        self.first_tables.clone()
    }

    /// Moves a picture on to a later moment. Returns false, and stops, at a gap.
    pub fn play(&self, past: &mut Past, to_ms: f64) -> bool {
        let later = self.slices.range(self.slices.partition_point(|slice| slice.at_ms <= past.fed_ms)..);
        for slice in later.take_while(|slice| slice.follows_gap || slice.at_ms <= to_ms as u64 + AHEAD_MS) {
            if slice.follows_gap {
                break;
            }
            slice.frames.iter().for_each(|frame| past.playback.add_frame(frame));
            past.playback.add_moment(slice.at_ms, slice.around.clone());
            past.playback.go_to((slice.at_ms.saturating_sub(AHEAD_MS) as f64).max(past.at_ms));
            past.fed_ms = slice.at_ms;
        }
        let next = self.slices.get(self.slices.partition_point(|slice| slice.at_ms <= past.fed_ms));
        let is_at_gap = next.is_some_and(|slice| slice.follows_gap) && to_ms > past.fed_ms as f64;
        past.at_ms = if is_at_gap { past.fed_ms as f64 } else { to_ms };
        past.playback.go_to(past.at_ms);
        !is_at_gap
    }

    /// The stretches of the bar, at the times at which the picture shows them.
    pub fn stretches(&self) -> Vec<(Stretch, Range<u64>)> {
        let mut all: Vec<(Stretch, Range<u64>)> = Vec::new();
        let mut add = |kind, at_ms: u64, may_merge: bool| match all
            .iter_mut()
            .rfind(|(other, _)| *other == kind)
        {
            Some((_, time)) if may_merge && (kind == Stretch::Recorded || at_ms < time.end + MERGE_MS) => {
                *time = time.start.min(at_ms)..time.end.max(at_ms);
            }
            _ => all.push((kind, at_ms..at_ms)),
        };
        let mut before = None;
        for Slice { at_ms, around, frames, follows_gap } in &self.slices {
            add(Stretch::Recorded, *at_ms, !follows_gap);
            if around.is_broker_cut {
                add(Stretch::Outage, at_ms + layout::BROKER_ENTRY.delay_ms as u64, true);
            }
            let settings = (around.protections, around.traffic);
            if before.replace(settings).is_some_and(|before| before != settings && !follows_gap) {
                add(Stretch::Switch, *at_ms, true);
            }
            for mark in
                frames.iter().flat_map(|frame| &frame.marks).filter(|mark| mark.kind == MarkKind::Damage)
            {
                let is_of_stock =
                    matches!(mark.anomaly, Some(AnomalyKind::LostUpdates | AnomalyKind::Oversold));
                let station = if is_of_stock { layout::STOCK } else { layout::TABLES };
                add(Stretch::Wrong, mark.at_ms + station.delay_ms as u64, true);
            }
        }
        all
    }
}

#[cfg(test)]
mod tests {
    use model::shop::Protections;

    use super::*;

    /// A recording with a sample every 200 ms of these times, whose outbox has as many events as milliseconds.
    fn recorded(times: &[Range<u64>]) -> Recording {
        let mut recording = Recording::default();
        for time in times {
            for at_ms in time.clone().step_by(200) {
                let around = Surroundings { outbox_depth: at_ms, ..Surroundings::quiet(Protections::ON) };
                recording.add_moment(at_ms, around, at_ms == time.start);
            }
        }
        recording
    }

    #[test]
    fn a_moment_has_its_own_picture_and_old_ones_go() {
        let recording = recorded(std::slice::from_ref(&(0..300_000)));
        let past = recording.open(250_000).expect("a past");
        assert_eq!(past.playback.stations().around.outbox_depth, 250_000 - layout::OUTBOX.delay_ms as u64);
        assert_eq!(recording.slices.len() as u64, (SPAN_MS + LEAD_MS) / 200 + 1);
    }

    #[test]
    fn nothing_is_shown_for_a_gap() {
        let recording = recorded(&[0..10_000, 11_000..20_000]);
        assert_eq!(
            recording.stretches(),
            [(Stretch::Recorded, 0..9_800), (Stretch::Recorded, 11_000..19_800)]
        );
        let after = recording.open(10_400).expect("a past");
        assert_eq!((after.at_ms as u64, after.playback.stations().around.outbox_depth), (11_000, 11_000));
        let mut before = recording.open(9_000).expect("a past");
        assert_eq!((recording.play(&mut before, 10_400.0), before.at_ms as u64), (false, 9_800));
    }
}
