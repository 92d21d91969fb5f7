//! Draws the flow, in which every order and event of the live shop is a mark.
//!
//! `legs` turns the feed's marks into moves through the `layout`, and `playback` says what each station shows at a
//! moment. A `recording` keeps the last minute. The marks are painted on a `canvas` over the `backdrop`. The style is `style/parts/shop-flow.css`.

mod backdrop;
mod canvas;
mod faults;
mod layout;
mod legs;
mod playback;
mod recording;
mod tables;

use std::ops::Range;

use leptos::prelude::*;
use model::shop::{
    Counters, FlowFrame, FlowRow, FlowTables, MarkKind, Protection, Protections, Sample, StepKind,
};

use self::faults::Labels;
pub use self::playback::Followed;
use self::playback::{Mark, Playback, Stations, Tag};
use self::recording::{Past, Recording};
pub use self::recording::{SPAN_MS, Stretch};
use super::{Surroundings, change};
use crate::platform::reactive::{Live, flag, piece_when, text};

/// The oldest moment of the bar can be looked at for this long, in milliseconds.
const OLDEST_STAYS_MS: u64 = 7_000;
/// While the past plays, all but its marks move in steps of this many milliseconds.
const STEP_MS: u64 = 100;

/// The flow's state. Copies share it.
#[derive(Clone, Copy)]
pub struct Flow {
    playback: StoredValue<Playback>,
    recording: StoredValue<Recording>,
    /// The picture in place of the live one, while the user has rewound.
    past: StoredValue<Option<Past>>,
    moment: RwSignal<Option<Moment>>,
    /// The shop as the picture shows it: each station with its own delay.
    stations: RwSignal<Stations>,
    tables: RwSignal<FlowTables>,
    labels: RwSignal<Labels>,
    tags: RwSignal<Vec<Tag>>,
    /// The last snapshot's counters, raised by the marks since.
    totals: RwSignal<Counters>,
    one_in: RwSignal<u64>,
    newest_fault: RwSignal<Option<Followed>>,
}

/// The moment to which the flow is rewound.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Moment {
    /// The time on the shop's clock. While the past plays, this follows it in steps.
    pub at_ms: u64,
    pub is_playing: bool,
    /// The time at which the user rewound. The past plays up to there.
    end_ms: u64,
}

/// The inputs that the flow gets from its page.
#[derive(Clone, Copy)]
pub struct Host {
    pub is_shown: Signal<bool>,
    pub is_paused: Signal<bool>,
    pub follow: Callback<Followed>,
    /// Switches the protection of a gate whose name was pressed.
    pub flip: Callback<Protection>,
    /// Gets a table's name, and the wrong row if the press was on one.
    pub open: Callback<(&'static str, Option<FlowRow>)>,
}

impl Flow {
    pub fn new(protections: Protections) -> Self {
        let playback = Playback::new(0, Surroundings::quiet(protections));
        Self {
            stations: RwSignal::new(playback.stations()),
            playback: StoredValue::new(playback),
            recording: StoredValue::default(),
            past: StoredValue::default(),
            moment: RwSignal::default(),
            tables: RwSignal::default(),
            labels: RwSignal::default(),
            tags: RwSignal::default(),
            totals: RwSignal::default(),
            one_in: RwSignal::new(1),
            newest_fault: RwSignal::default(),
        }
    }

    /// Clears the picture for a snapshot.
    pub fn restart(self, sample: &Sample, around: Surroundings) {
        self.recording.write_value().add_moment(sample.at_ms, around.clone(), true);
        self.playback.set_value(Playback::new(sample.at_ms, around));
        self.totals.set(sample.counters);
        change(self.one_in, 1);
        self.advance(0.0);
    }

    /// Takes the shop's state at a sample. The picture moves up to the newest sample, and no further.
    pub fn add_moment(self, at_ms: u64, around: Surroundings) {
        self.recording.write_value().add_moment(at_ms, around.clone(), false);
        self.playback.update_value(|playback| playback.add_moment(at_ms, around));
        // A moment that has left the bar is stale.
        if self.moment.get_untracked().is_some_and(|moment| moment.at_ms + SPAN_MS + OLDEST_STAYS_MS < at_ms)
        {
            self.go_live();
        }
    }

    /// Shows a moment of the last minute, or the first after it that was recorded.
    pub fn rewind(self, at_ms: u64, is_playing: bool) {
        let Some(past) = self.recording.read_value().open(at_ms) else { return };
        self.moment.set(Some(Moment { at_ms: past.at_ms as u64, is_playing, end_ms: self.newest_ms() }));
        self.show(&past.playback);
        self.past.set_value(Some(past));
    }

    pub fn play_or_pause(self) {
        self.moment.update(|moment| moment.iter_mut().for_each(|it| it.is_playing = !it.is_playing));
    }

    /// Leaves the past.
    pub fn go_live(self) {
        self.past.set_value(None);
        change(self.moment, None);
        self.playback.write_value().advance(0.0);
        self.show(&self.playback.read_value());
    }

    /// Drops the recording, for another shop or after a reset.
    pub fn forget_past(self) {
        self.recording.set_value(Recording::default());
        self.go_live();
    }

    /// The moment that the picture shows, unless it is live (tracked).
    pub fn moment(self) -> Option<Moment> {
        self.moment.get()
    }

    /// The time of the newest sample.
    pub fn newest_ms(self) -> u64 {
        self.recording.read_value().newest_ms()
    }

    /// The stretches of the last minute in which something was recorded, was cut, was switched or went wrong.
    pub fn stretches(self) -> Vec<(Stretch, Range<u64>)> {
        self.recording.read_value().stretches()
    }

    /// Takes a frame of the feed.
    pub fn receive(self, frame: FlowFrame) {
        let mut totals = self.totals.get_untracked();
        totals.conflicts += frame.count(MarkKind::Step(StepKind::Conflict));
        totals.duplicates_dropped += frame.count(MarkKind::Step(StepKind::DuplicateDropped));
        totals.stale_events_ignored += frame.count(MarkKind::Step(StepKind::LateIgnored));
        change(self.totals, totals);
        self.playback.write_value().add_frame(&frame);
        self.recording.write_value().add_frame(frame);
    }

    /// Moves the picture on by this many milliseconds.
    fn advance(self, elapsed_ms: f64) {
        if let Some(moment) = self.moment.get_untracked() {
            return self.advance_past(moment, elapsed_ms);
        }
        let has_changed = self.playback.write_value().advance(elapsed_ms);
        let playback = self.playback.read_value();
        if has_changed { self.show(&playback) } else { change(self.tags, playback.tags()) }
    }

    /// Plays the past on, up to a gap or to the time at which the user rewound.
    fn advance_past(self, moment: Moment, elapsed_ms: f64) {
        let mut guard = self.past.write_value();
        let Some(past) = guard.as_mut().filter(|_| moment.is_playing) else { return };
        let is_playing = self.recording.read_value().play(past, past.at_ms + elapsed_ms);
        let at_ms = past.at_ms as u64;
        if !is_playing || at_ms >= moment.at_ms + STEP_MS {
            self.moment.set(Some(Moment { at_ms, is_playing, ..moment }));
            self.show(&past.playback);
        }
        change(self.tags, past.playback.tags());
        drop(guard);
        if at_ms >= moment.end_ms {
            self.go_live();
        }
    }

    /// Brings all but the marks up to date.
    fn show(self, playback: &Playback) {
        change(self.stations, playback.stations());
        change(self.tables, playback.tables());
        change(self.one_in, playback.one_in());
        change(self.newest_fault, playback.newest_fault());
        change(self.labels, playback.labels());
        change(self.tags, playback.tags());
    }

    /// The marks that are in the picture now.
    fn marks(self) -> Vec<Mark> {
        self.past.with_value(|past| {
            past.as_ref().map_or_else(|| self.playback.read_value().marks(), |it| it.playback.marks())
        })
    }

    /// Reads the shop as the picture shows it (tracked).
    pub fn with_shown<T>(self, read: impl FnOnce(&Surroundings) -> T) -> T {
        self.stations.with(|stations| read(&stations.around))
    }

    /// One in this many orders is drawn (tracked).
    pub fn one_in(self) -> u64 {
        self.one_in.get()
    }

    /// The order of the newest fault in the picture, while its steps are kept (tracked).
    pub fn newest_fault(self) -> Option<Followed> {
        self.newest_fault.get()
    }
}

/// Renders the picture. `damage` is the number of anomalies that have a wrong row now.
pub fn picture(flow: Flow, host: Host, damage: Live<String>) -> AnyView {
    let total = |read: fn(&Counters) -> u64| text(move || flow.totals.with(read).to_string());
    let parts = move || {
        view! {
            <div class="live-field">{backdrop::parts(flow, host)}{canvas::marks(flow, host)}{backdrop::tags(flow)}</div>
            {tables::all(flow, host)}
        }
    };
    view! {
        <div
            class="live-flow"
            hidden=flag(move || !host.is_shown.get())
            data-testid="live-flow"
            data-conflicts=total(|totals| totals.conflicts)
            data-duplicates=total(|totals| totals.duplicates_dropped)
            data-late=total(|totals| totals.stale_events_ignored)
            data-damage=damage
        >
            {piece_when(move || host.is_shown.get(), move || untrack(parts))}
        </div>
    }
    .into_any()
}
