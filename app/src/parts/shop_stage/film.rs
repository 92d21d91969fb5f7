//! Turns a scene into a sequence of pictures, each with its sentence and its duration. It uses no clock and no browser.
//!
//! The steps keep the order of the journal. Consecutive steps of different chips share a beat, and a step that
//! deserves a sentence gets a long beat of its own.

use std::mem::discriminant;

use lab::shop::{StepKind, TraceStep};

use super::moments::moment;
use super::picture::{LAST_VERSION, Picture};
use super::scene::{Scene, Subject};
use crate::words::dashboard::stage::{Moment, Tone};

/// A trigger's scene takes at least and at most this long, in milliseconds.
const SCENE_MS: (u32, u32) = (3_000, 7_500);
/// No beat is shorter, in milliseconds: about two frames.
const BEAT_MS_MIN: u32 = 30;

/// How much attention a beat needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// The picture with which the scene begins.
    Start,
    Plain,
    /// A move that the eye should follow, such as the approach to a gate.
    Slow,
    /// A step with a sentence.
    Highlight,
}

/// The sentence above the stage.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Caption {
    /// The sentence's entry in the list of a scene's sentences.
    pub label: String,
    pub text: String,
    pub tone: Tone,
}

impl Caption {
    fn new(text: String, tone: Tone) -> Self {
        Self { label: text.split(' ').take(4).collect::<Vec<_>>().join(" "), text, tone }
    }
}

/// One picture of a film.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beat {
    pub picture: Picture,
    pub caption: Caption,
    pub duration_ms: u32,
    pace: Pace,
}

/// The beats of a scene; at least one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Film(Vec<Beat>);

/// A request, or with a version an event.
type Mover = (u64, Option<u8>);

struct Builder<'a> {
    scene: &'a Scene,
    beats: Vec<Beat>,
    picture: Picture,
    caption: Caption,
    /// What has moved in the last beat.
    moved: Vec<Mover>,
    moments: Vec<Moment>,
}

impl Film {
    pub fn of(scene: &Scene) -> Self {
        let steps = scene.steps();
        let (start, end) = played_range(scene, &steps);
        let mut picture = Picture { tables: scene.earlier.clone(), ..Picture::default() };
        picture.tables.views.retain(|view| scene.traces.iter().all(|trace| trace.order_id != view.order));
        picture.tables.shipments.retain(|row| scene.traces.iter().all(|trace| trace.order_id != row.order));
        for (order, step) in &steps[..start] {
            picture.apply(*order, step);
        }
        let caption = Caption::new(scene.opening.clone(), Tone::Plain);
        let mut builder =
            Builder { scene, beats: Vec::new(), picture, caption, moved: Vec::new(), moments: Vec::new() };
        builder.push(Pace::Start);
        for (order, step) in &steps[start..end] {
            builder.play(*order, step);
        }
        let mut beats = builder.beats;
        if let Some(last) = beats.last_mut() {
            add_findings(scene, last);
        }
        set_durations(scene, &mut beats);
        if scene.is_brief {
            let outcome =
                beats.iter().rev().map(|beat| &beat.caption).find(|caption| caption.tone != Tone::Plain);
            let only = outcome.unwrap_or(&beats[0].caption).clone();
            beats.iter_mut().for_each(|beat| beat.caption = only.clone());
        }
        Self(beats)
    }

    pub fn last_index(&self) -> usize {
        self.0.len() - 1
    }

    /// The beats at which a sentence begins.
    pub fn sentence_starts(&self) -> impl Iterator<Item = usize> {
        (0..self.0.len()).filter(|index| *index == 0 || self.0[*index].caption != self.0[index - 1].caption)
    }

    /// The beat with this index, or the last.
    pub fn beat(&self, index: usize) -> &Beat {
        &self.0[index.min(self.last_index())]
    }
}

/// Completes the last beat from the tables, since orders that are not drawn may have done damage too.
fn add_findings(scene: &Scene, last: &mut Beat) {
    if let Some((product, row)) = &scene.last_stock {
        last.picture.tables.show_stock(product, *row);
        last.picture.tables.has_lost_update |= scene.has_lost_update;
    }
    if let Some(damage) = scene.damage.as_ref().filter(|_| last.caption.tone != Tone::Bad) {
        last.caption = Caption::new(damage.clone(), Tone::Bad);
    }
}

/// The steps that are played. Those before them are part of the first picture.
fn played_range(scene: &Scene, steps: &[(u64, &TraceStep)]) -> (usize, usize) {
    let resumed = steps.partition_point(|(_, step)| step.seq <= scene.played_seq);
    let first = |kind, version| {
        steps
            .iter()
            .position(|(_, step)| (step.kind, step.version) == (kind, Some(version)))
            .unwrap_or(steps.len())
    };
    match scene.subject {
        _ if !scene.is_brief => (resumed, steps.len()),
        Subject::Race => {
            let last_commit =
                steps.iter().rposition(|(_, step)| step.stock.is_some() && step.version.is_some());
            (0, last_commit.map_or(steps.len(), |index| index + 1))
        }
        Subject::Duplicate => (first(StepKind::Published, LAST_VERSION), steps.len()),
        Subject::Reorder => (first(StepKind::Published, LAST_VERSION - 1), steps.len()),
        Subject::Outage => (first(StepKind::Committed, 1), steps.len()),
        _ => (resumed, steps.len()),
    }
}

impl Builder<'_> {
    fn push(&mut self, pace: Pace) {
        self.moved.clear();
        self.beats.push(Beat {
            picture: self.picture.clone(),
            caption: self.caption.clone(),
            duration_ms: 0,
            pace,
        });
    }

    fn join_or_push(&mut self, joins: bool, pace: Pace) {
        match self.beats.last_mut().filter(|_| joins) {
            Some(beat) => beat.picture = self.picture.clone(),
            None => self.push(pace),
        }
    }

    fn play(&mut self, order: u64, step: &TraceStep) {
        let moment =
            moment(self.scene, &self.picture, order, step).filter(|moment| self.deserves_sentence(*moment));
        let is_first_write = self.scene.subject == Subject::Race
            && step.kind == StepKind::Committed
            && self.picture.events.is_empty();
        let is_followed = is_first_write || moment.is_some_and(has_approach);
        if is_followed && self.picture.approach(order, step) {
            self.push(Pace::Slow);
        }
        // The next row leaves the outbox while the one before it enters its partition.
        let is_draining = self.scene.subject == Subject::Recovery && step.kind == StepKind::Published;
        if is_draining && self.picture.approach(order, step) {
            self.join_or_push(self.beats.last().is_some_and(|beat| beat.pace == Pace::Slow), Pace::Slow);
        }
        let before = self.picture.clone();
        self.picture.apply(order, step);
        if let Some(moment) = moment {
            self.moments.push(moment);
            self.caption = Caption::new(moment.sentence(order, step.version.unwrap_or(1)), moment.tone());
        }
        if self.picture == before {
            return;
        }
        let mover = (order, step.version.filter(|_| step.stock.is_none()));
        let pace = self.pace(step, moment, is_first_write);
        self.join_or_push(pace == Pace::Plain && self.can_join(mover), pace);
        self.moved.extend([mover, (order, step.version)]);
    }

    fn pace(&self, step: &TraceStep, moment: Option<Moment>, is_first_write: bool) -> Pace {
        let is_one_by_one = matches!(
            (self.scene.subject, step.kind),
            (Subject::Outage, StepKind::Committed) | (Subject::Recovery, StepKind::Published)
        );
        match moment {
            _ if is_one_by_one || is_first_write => Pace::Slow,
            Some(Moment::Applied) => Pace::Slow,
            // The tour has no sentence for these.
            Some(Moment::SameRead { .. } | Moment::Doubled | Moment::Delayed | Moment::Overtakes)
                if self.scene.is_brief =>
            {
                Pace::Slow
            }
            Some(_) => Pace::Highlight,
            None => Pace::Plain,
        }
    }

    /// Whether a plain step can share the last beat.
    fn can_join(&self, mover: Mover) -> bool {
        let is_open = match self.beats.last().map(|beat| beat.pace) {
            Some(Pace::Plain) => true,
            Some(Pace::Slow) => matches!(self.scene.subject, Subject::Outage | Subject::Recovery),
            _ => false,
        };
        is_open && !self.moved.contains(&mover)
    }

    /// Each kind of moment is told once, and a plain one does not replace the outcome. In manual mode each is told.
    fn deserves_sentence(&self, moment: Moment) -> bool {
        let is_told = self.moments.iter().any(|told| discriminant(told) == discriminant(&moment));
        let is_weaker = match self.caption.tone {
            Tone::Plain => false,
            Tone::Good => moment.tone() == Tone::Plain,
            Tone::Bad => moment.tone() != Tone::Bad,
        };
        self.scene.subject == Subject::Manual || moment == Moment::ArrivedAfterAll || !is_told && !is_weaker
    }
}

/// Whether the chip is first seen to reach the row or the gate that decides.
fn has_approach(moment: Moment) -> bool {
    matches!(
        moment,
        Moment::Conflict
            | Moment::Retried
            | Moment::LostUpdate { .. }
            | Moment::Dropped
            | Moment::ShippedTwice
            | Moment::Ignored
            | Moment::RepeatIgnored
            | Moment::WentBack { .. }
    )
}

fn set_durations(scene: &Scene, beats: &mut [Beat]) {
    let (plain_ms, slow_ms, highlight_ms) = match scene.subject {
        _ if scene.is_brief => (200, 300, 560),
        Subject::Background => (420, 420, 1_000),
        Subject::Manual => (160, 330, 700),
        _ => (240, 380, 1_000),
    };
    for beat in &mut *beats {
        beat.duration_ms = match beat.pace {
            Pace::Start => 0,
            Pace::Plain => plain_ms,
            Pace::Slow => slow_ms,
            Pace::Highlight => highlight_ms,
        };
    }
    if scene.subject == Subject::Manual {
        return;
    }
    let total = |beats: &[Beat], is_counted: fn(Pace) -> bool| -> u32 {
        beats.iter().filter(|beat| is_counted(beat.pace)).map(|beat| beat.duration_ms).sum()
    };
    // A long scene hurries through its plain beats first.
    let (plain, others) =
        (total(beats, |pace| pace == Pace::Plain), total(beats, |pace| pace != Pace::Plain));
    if plain > 0 && plain + others > SCENE_MS.1 {
        let hurried_ms = (plain_ms * SCENE_MS.1.saturating_sub(others) / plain).max(BEAT_MS_MIN);
        beats
            .iter_mut()
            .filter(|beat| beat.pace == Pace::Plain)
            .for_each(|beat| beat.duration_ms = hurried_ms);
    }
    let all = total(beats, |_| true);
    let wanted = if scene.is_brief || beats.iter().all(|beat| beat.caption.tone == Tone::Plain) {
        // More steps may be on their way, so it is not stretched.
        all.min(SCENE_MS.1)
    } else {
        all.clamp(SCENE_MS.0, SCENE_MS.1)
    };
    for beat in beats.iter_mut().filter(|beat| beat.pace != Pace::Start) {
        beat.duration_ms = (beat.duration_ms * wanted / all.max(1)).max(BEAT_MS_MIN);
    }
}

#[cfg(test)]
mod tests;
