//! Turns a scene into a sequence of pictures, each with its sentence and its duration. It uses no clock and no browser.
//!
//! The steps keep the order of the journal. Consecutive steps of different chips share a beat. A step that deserves a
//! sentence gets a beat of its own, in which nothing moves while the sentence is read.

use model::shop::StepKind;

use super::moments;
use super::picture::{LAST_VERSION, Picture, Place, Request};
use super::scene::{OrderStep, Scene};
use super::script::{Cue, Subject};
use super::sentences::{Caption, Tone};

/// All plain beats of a scene together take at most this long, in milliseconds.
const PLAIN_TOTAL_MS_MAX: u32 = 4_000;
/// No beat is shorter, in milliseconds: about two frames.
const BEAT_MS_MIN: u32 = 30;
/// The time to read one word, at 300 words a minute.
const WORD_MS: u32 = 200;
/// Even the shortest sentence stays this long.
const SENTENCE_MS_MIN: u32 = 2_000;
/// In manual mode the user sets the pace, and a sentence must not hold up the next delivery.
const MANUAL_SENTENCE_MS: u32 = 700;

/// How much attention a beat needs.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// The picture with which the scene begins.
    Start,
    Plain,
    /// A move that the eye should follow, such as the approach to a gate.
    Slow,
    /// The picture of a sentence.
    Still,
}

/// One picture of an animation.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Beat {
    pub picture: Picture,
    /// The position of its sentence among those of the animation.
    pub sentence: usize,
    /// The journal entry of the last step that the picture shows.
    pub seq: u64,
    pub duration_ms: u32,
    pace: Pace,
}

/// The beats and the sentences of a scene; at least one of each.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Frames {
    beats: Vec<Beat>,
    pub sentences: Vec<Caption>,
    /// The drawn orders, the first to take a step first.
    pub orders: Vec<u64>,
}

/// A request, or with a version an event.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Mover {
    order: u64,
    version: Option<u8>,
}

struct Builder<'a> {
    scene: &'a Scene,
    frames: Frames,
    picture: Picture,
    seq: u64,
    /// What has moved in the last beat.
    moved: Vec<Mover>,
}

impl Frames {
    pub fn of(scene: &Scene) -> Self {
        let steps = scene.steps();
        let resumed = steps.partition_point(|played| played.step.seq <= scene.played_seq);
        let first = steps.iter().position(|played| (scene.script.begins_at)(scene, played.step));
        let (past, played) = steps.split_at(first.unwrap_or(steps.len()).max(resumed));

        let mut orders = Vec::new();
        for OrderStep { order, .. } in &steps {
            if !orders.contains(order) {
                orders.push(*order);
            }
        }
        let frames = Self { beats: Vec::new(), sentences: vec![scene.script.opening.clone()], orders };
        let seq = past.last().map_or(0, |played| played.step.seq);
        let mut builder =
            Builder { scene, seq, frames, picture: first_picture(scene, past), moved: Vec::new() };
        builder.push(Pace::Start);
        for step in played {
            builder.play(*step);
        }
        builder.conclude();
        builder.show_repairs();
        builder.frames.set_durations(scene);
        builder.frames
    }

    pub fn last_index(&self) -> usize {
        self.beats.len() - 1
    }

    /// The beat with this index, or the last.
    pub fn beat(&self, index: usize) -> &Beat {
        &self.beats[index.min(self.last_index())]
    }

    /// The sentence above a beat.
    pub fn caption(&self, index: usize) -> &Caption {
        &self.sentences[self.beat(index).sentence]
    }

    /// The beat that shows a sentence best. That is its first, but its last if it ends the animation or is about many
    /// steps. For the opening it is the last in which no chip is on its way.
    pub fn picture_of(&self, sentence: usize) -> usize {
        let mut beats = self.beats.iter();
        let found = match sentence {
            0 => beats.rposition(|beat| beat.sentence == 0 && beat.pace != Pace::Slow),
            _ if sentence.saturating_add(1) >= self.sentences.len() => None,
            _ if self.sentences[sentence].is_running => beats.rposition(|beat| beat.sentence == sentence),
            _ => beats.position(|beat| beat.sentence == sentence),
        };
        found.unwrap_or_else(|| self.last_index())
    }

    /// The beat of a newer animation of the same scene at which to go on from this one. New steps can put another
    /// sentence in the beat's place, which must then be played from its start.
    pub fn position_in(&self, newer: &Self, index: usize) -> usize {
        let is_same = |index: &usize| newer.caption(*index).label == self.caption(*index).label;
        (0..=index.min(newer.last_index())).rfind(is_same).unwrap_or(0)
    }

    fn set_durations(&mut self, scene: &Scene) {
        let (plain_ms, slow_ms) = match scene.subject() {
            Subject::Background => (420, 420),
            Subject::Manual => (160, 330),
            _ => (240, 380),
        };
        let plain_beats = self.beats.iter().filter(|beat| beat.pace == Pace::Plain).count();
        let hurried_ms = PLAIN_TOTAL_MS_MAX / u32::try_from(plain_beats.max(1)).unwrap_or(u32::MAX);
        for beat in &mut self.beats {
            beat.duration_ms = match beat.pace {
                Pace::Start => 0,
                Pace::Plain => hurried_ms.clamp(BEAT_MS_MIN, plain_ms),
                Pace::Slow => slow_ms,
                Pace::Still => reading_ms(scene, &self.sentences[beat.sentence]),
            };
        }
    }
}

/// The sentence with which a scene ends.
pub fn last_sentence(scene: &Scene) -> String {
    Frames::of(scene).caption(usize::MAX).text.clone()
}

/// How long a sentence stays at least, in milliseconds.
pub fn reading_ms(scene: &Scene, caption: &Caption) -> u32 {
    if scene.subject() == Subject::Manual {
        return MANUAL_SENTENCE_MS;
    }
    caption.text.split(' ').map(|_| WORD_MS).sum::<u32>().max(SENTENCE_MS_MIN)
}

/// What earlier scenes have left, with the steps that are not played.
fn first_picture(scene: &Scene, past: &[OrderStep<'_>]) -> Picture {
    let mut left = Picture::default();
    if let Some(trace) = &scene.unsent {
        trace.steps.iter().for_each(|step| left.apply(trace.order_id, step));
    }
    let mut picture = Picture { tables: scene.earlier.clone(), events: left.events, ..Picture::default() };
    let is_earlier = |order| scene.traces.iter().all(|trace| trace.order_id != order);
    picture.events.retain(|chip| chip.place == Place::Outbox && is_earlier(chip.order));
    picture.tables.views.retain(|view| is_earlier(view.order));
    picture.tables.shipments.retain(|row| is_earlier(row.order));
    for OrderStep { order, step } in past {
        picture.apply(*order, step);
    }
    picture
}

impl Builder<'_> {
    fn push(&mut self, pace: Pace) {
        self.moved.clear();
        let sentence = self.frames.sentences.len() - 1;
        self.frames.beats.push(Beat {
            picture: self.picture.clone(),
            sentence,
            seq: self.seq,
            duration_ms: 0,
            pace,
        });
    }

    fn join_or_push(&mut self, joins: bool, pace: Pace) {
        match self.frames.beats.last_mut().filter(|_| joins) {
            Some(beat) => (beat.picture, beat.seq) = (self.picture.clone(), self.seq),
            None => self.push(pace),
        }
    }

    fn say(&mut self, caption: Caption) {
        let pace = if caption.is_running { Pace::Slow } else { Pace::Still };
        self.frames.sentences.push(caption);
        self.push(pace);
    }

    fn last_pace(&self) -> Pace {
        self.frames.beat(usize::MAX).pace
    }

    fn tone(&self) -> Tone {
        self.frames.caption(usize::MAX).tone
    }

    fn play(&mut self, played: OrderStep<'_>) {
        let OrderStep { order, step } = played;
        let (scene, mut after) = (self.scene, self.picture.clone());
        after.apply(order, step);
        self.seq = step.seq;
        // A close-up draws only some events of an order. The others take no time, and get no sentence.
        let may_be_unseen = played.is_of_event() && scene.is_close_up();
        if after == self.picture || may_be_unseen && scene.sprites(&after) == scene.sprites(&self.picture) {
            self.picture = after;
            return self.join_or_push(true, Pace::Plain);
        }
        let cue = Cue { scene, order, step, before: &self.picture, after: &after };
        let caption = (scene.script.tell)(&cue).or_else(|| moments::tell(&cue));
        let caption = caption.filter(|caption| self.deserves_telling(&cue, caption));
        let is_followed = match (scene.subject(), step.kind) {
            (Subject::Race, StepKind::Committed) => self.picture.sold() == 0,
            (Subject::Outage, StepKind::Committed)
            | (Subject::Outage | Subject::Recovery, StepKind::Published) => true,
            _ => false,
        };
        let is_relayed = is_followed && step.kind == StepKind::Published && caption.is_none();
        let shows_approach = if scene.is_close_up() { is_relayed } else { is_followed || caption.is_some() };
        if shows_approach && self.picture.approach(order, step) {
            // The next row leaves the outbox while the one before it enters its partition.
            self.join_or_push(step.kind == StepKind::Published && self.last_pace() == Pace::Slow, Pace::Slow);
        }
        self.picture = after;
        let mover = Mover { order, version: step.version.filter(|_| step.stock.is_none()) };
        match caption {
            Some(caption) => self.say(Caption { order: caption.order.or(Some(order)), ..caption }),
            None if is_followed => self.push(Pace::Slow),
            None => self.join_or_push(self.can_join(mover), Pace::Plain),
        }
        self.moved.extend([mover, Mover { order, version: step.version }]);
    }

    /// Whether a plain step can share the last beat.
    fn can_join(&self, mover: Mover) -> bool {
        let is_open = match self.last_pace() {
            Pace::Plain => true,
            Pace::Slow => matches!(self.scene.subject(), Subject::Outage | Subject::Recovery),
            Pace::Start | Pace::Still => false,
        };
        is_open && !self.moved.contains(&mover)
    }

    /// Each kind of sentence is told once, and none replaces a graver one. In manual mode each is told.
    fn deserves_telling(&self, cue: &Cue<'_>, caption: &Caption) -> bool {
        let is_told = self.frames.sentences.iter().any(|told| told.label == caption.label);
        let is_detail = self.scene.is_brief && caption.tone == Tone::Plain;
        let takes_back_loss = cue.was_in(Place::Lost);
        self.scene.subject() == Subject::Manual
            || takes_back_loss
            || !is_told && !is_detail && caption.tone >= self.tone()
    }

    /// Adds a last picture, if repairs have changed a row that is drawn.
    fn show_repairs(&mut self) {
        let damaged = self.picture.clone();
        self.picture.repair(&self.scene.findings.repaired);
        if self.picture != damaged && self.scene.sprites(&self.picture) != self.scene.sprites(&damaged) {
            self.say(repaired());
        }
    }

    /// Sums the scene up. Orders that are not drawn may have changed the stock row, and done damage.
    fn conclude(&mut self) {
        let Scene { findings, script, .. } = self.scene;
        let has_others = self.picture.requests.is_empty() || !self.scene.is_answered(&self.picture);
        let stock = findings.stock.as_ref().filter(|_| has_others);
        if let Some(stock) = stock {
            self.picture.tables.show_stock(stock.clone());
        }
        self.picture.is_last = true;
        match (script.ending)(self.scene, &self.picture) {
            Some(ending) => self.say(ending),
            None => self.join_or_push(stock.is_none(), Pace::Plain),
        }
        let is_unsent =
            |request: &Request| self.picture.has(request.order, LAST_VERSION, |place| place == Place::Outbox);
        let is_held_up = self.scene.is_broker_cut && self.picture.requests.iter().any(is_unsent);
        if is_held_up && self.tone() == Tone::Plain {
            self.say(held_up());
        }
        if let Some(damage) = findings.damage.as_ref().filter(|_| self.tone() != Tone::Bad) {
            self.say(audited(damage));
        }
    }
}

#[cfg(test)]
mod tests;

fn held_up() -> Caption {
    Tone::Plain.says("Waiting for the broker", "The events wait in the outbox until you restore the broker.")
}

fn audited(damage: &str) -> Caption {
    Tone::Bad.says("The audit", format!("{damage}."))
}

fn repaired() -> Caption {
    Tone::Good
        .says("After the repair", "The table is shown after the repair. The arrows show how it went wrong.")
}
