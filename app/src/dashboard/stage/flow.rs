//! Draws the flow, in which every order and event of the live shop is a mark.
//!
//! `legs` turns the feed's marks into moves through the `layout`, and `playback` says what each station shows at a
//! moment. The marks are painted on a `canvas` over the `backdrop`. The style is `style/parts/shop-flow.css`.

mod backdrop;
mod canvas;
mod faults;
mod layout;
mod legs;
mod playback;
mod tables;

use leptos::prelude::*;
use model::shop::{
    Counters, FlowFrame, FlowRow, FlowTables, MarkKind, Protection, Protections, Sample, StepKind,
};

use self::faults::Labels;
pub use self::playback::Followed;
use self::playback::{Playback, Stations, Tag};
use super::{Surroundings, change};
use crate::platform::reactive::{Live, flag, piece_when, text};

/// The flow's state. Copies share it.
#[derive(Clone, Copy)]
pub struct Flow {
    playback: StoredValue<Playback>,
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
        self.playback.set_value(Playback::new(sample.at_ms, around));
        self.totals.set(sample.counters);
        change(self.one_in, 1);
        self.advance(0.0);
    }

    /// Takes the shop's state at a sample. The picture moves up to the newest sample, and no further.
    pub fn add_moment(self, at_ms: u64, around: Surroundings) {
        self.playback.update_value(|playback| playback.add_moment(at_ms, around));
    }

    /// Takes a frame of the feed.
    pub fn receive(self, frame: FlowFrame) {
        let mut totals = self.totals.get_untracked();
        totals.conflicts += frame.count(MarkKind::Step(StepKind::Conflict));
        totals.duplicates_dropped += frame.count(MarkKind::Step(StepKind::DuplicateDropped));
        totals.stale_events_ignored += frame.count(MarkKind::Step(StepKind::LateIgnored));
        change(self.totals, totals);
        self.playback.update_value(|playback| playback.add_frame(frame));
    }

    /// Moves the picture on by this many milliseconds.
    fn advance(self, elapsed_ms: f64) {
        let mut playback = self.playback.write_value();
        if playback.advance(elapsed_ms) {
            change(self.stations, playback.stations());
            change(self.tables, playback.tables());
            change(self.one_in, playback.one_in());
            change(self.newest_fault, playback.newest_fault());
            change(self.labels, playback.labels());
        }
        change(self.tags, playback.tags());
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
