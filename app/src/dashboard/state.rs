//! Holds the page's state in parts, and gives each part its share of the feed's frames. No view is imported here.
//!
//! Views read the parts' [`ReadOnly`] signals, and change them only through the parts' methods.

pub(crate) mod commands;
mod connection;
mod damage;
pub(crate) mod history;
mod measurements;
pub(crate) mod notices;
pub(crate) mod offer;
pub(crate) mod pair;
mod playlist;
mod read_only;
mod results;
mod screen;
mod status;
pub(crate) mod storage;
mod surroundings;
pub(crate) mod tour;

use leptos::prelude::*;
use model::shop::{Frame, FrameDetails, Lane, Notice, Sample, Status};

pub use self::commands::Commands;
pub use self::connection::{Phase, ShopConnection};
pub use self::measurements::Measurements;
pub use self::playlist::Playlist;
use self::read_only::ReadOnly;
pub use self::results::Results;
pub use self::screen::{Dialogs, Layout, WhySubject};
pub use self::status::LiveStatus;
pub use self::tour::TourProgress;
use super::setup::PageRequest;
use crate::dashboard::stage::flow::Flow;

/// All parts of the page's state. A component takes only the parts that it needs.
#[derive(Clone, Copy)]
pub struct Shop {
    pub connection: ShopConnection,
    pub status: LiveStatus,
    pub measurements: Measurements,
    pub results: Results,
    pub commands: Commands,
    pub playlist: Playlist,
    pub flow: Flow,
    pub tour: TourProgress,
    pub dialogs: Dialogs,
    pub layout: Layout,
}

impl Shop {
    pub fn new(request: &PageRequest) -> Self {
        let connection = ShopConnection::new(request);
        let status = LiveStatus::new(request);
        let measurements = Measurements::new(request.setup.protections);
        let results = Results::default();
        let tour = TourProgress::default();
        Self {
            connection,
            status,
            measurements,
            results,
            commands: Commands::new(connection, status, measurements, results, tour),
            playlist: Playlist::new(status, measurements.sample, results, tour),
            flow: Flow::new(request.setup.protections),
            tour,
            dialogs: Dialogs::default(),
            layout: Layout::new(request),
        }
    }

    /// Switches the page to a shop whose feed is about to open, and returns the new generation.
    pub fn join(self, status: &Status, is_owner: bool) -> u64 {
        self.connection.join(status.id.clone(), is_owner);
        self.results.play.set(None);
        self.flow.forget_past();
        self.status.clock_ms.set(0);
        self.status.apply(status);
        self.connection.generation()
    }

    /// Returns to the phase before a start that has failed, and shows the reason.
    pub fn cancel_start(self, before: Phase, reason: String) {
        if matches!(before, Phase::Gone(_)) {
            self.connection.end(reason);
            return;
        }
        self.connection.phase.set(before);
        self.connection.report_problem(reason);
        self.status.reset_fields();
    }

    /// Applies one frame of the feed.
    pub fn apply(self, frame: Frame) {
        match frame {
            Frame::Snapshot { status, samples, events, details } => {
                self.apply_snapshot(&status, samples, events, *details);
            }
            Frame::Sample { status, details } => self.apply_sample(&status, *details),
            Frame::Event(notice) => self.measurements.add_notice(notice, untrack(|| self.tour.is_running())),
            Frame::Stopped { reason } => self.connection.end(reason),
        }
    }

    fn apply_snapshot(
        self,
        status: &Status,
        samples: Vec<Sample>,
        events: Vec<Notice>,
        details: FrameDetails,
    ) {
        let lanes = lanes(&details);
        // A reset empties the samples, and uses the orders' ids again.
        if samples.first().is_none_or(|first| first.at_ms > self.flow.newest_ms()) {
            self.flow.forget_past();
        }
        self.results.play.set(details.scene);
        self.status.tickets_left.change(details.tickets_left);
        self.results.race.change(details.race);
        self.measurements.restart(samples, events);
        self.results.recent.set(Vec::new());
        self.commands.close_offer();
        self.status.clock_ms.set(0);
        self.playlist.restart(&details.results, status);
        self.status.apply(status);
        let surroundings = self.measurements.add_sample(status, lanes);
        self.flow.restart(&status.sample, surroundings);
        self.connection.go_live();
        self.measurements.add_details(details.audit, details.broker);
        for result in details.results {
            self.results.record(result);
        }
    }

    fn apply_sample(self, status: &Status, details: FrameDetails) {
        let lanes = lanes(&details);
        if details.scene.is_some() {
            self.results.play.set(details.scene);
        }
        self.status.tickets_left.change(details.tickets_left);
        self.results.race.change(details.race);
        self.status.apply(status);
        let surroundings = self.measurements.add_sample(status, lanes);
        self.flow.add_moment(status.sample.at_ms, surroundings);
        self.measurements.add_details(details.audit, details.broker);
        for result in &details.results {
            self.results.record(result.clone());
        }
        // A scene's page has a player of its own.
        if !self.connection.is_for_scenes {
            self.playlist.advance(&details.results);
        }
    }
}

fn lanes(details: &FrameDetails) -> Vec<Lane> {
    details.broker.as_ref().map(|broker| broker.lanes.clone()).unwrap_or_default()
}
