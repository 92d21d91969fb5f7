//! Owns the class: it moves the talk, resets the class, and keeps it in its file.

use std::sync::Arc;
use std::time::SystemTime;

use parking_lot::Mutex;
use shop::Shops;
use tokio_util::sync::CancellationToken;

use super::ballot::Ballot;
use super::clock::Timing;
use super::file::ClassFile;
use super::follow::Lead;
use super::progress::PROJECTOR;
use super::roster::Roster;
use super::shop::Consoles;
use super::snapshot::SavedClass;
use super::talk::{Stop, Talk};
use crate::http::share::{Keys, Share};

/// The classroom options of `serve`.
#[derive(Debug, Default)]
pub struct ClassOptions {
    /// The join code and teacher key of a shared server.
    pub share: Option<Share>,
    /// The talk that `--playlist` loaded.
    pub talk: Option<Talk>,
}

/// How far the talk has come. The default is the time before its first stop.
#[derive(Debug, Clone, Default)]
pub(super) struct Position {
    /// The number of the stop that the teacher opened last, from 1.
    pub stop: usize,
    pub timing: Option<Timing>,
    /// The link of the question for which the teacher has left that stop.
    pub interruption: Option<String>,
}

/// How the teacher comes to a stop.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Arrival {
    /// The stop's timer starts. A vote or a sale that the stop has had keeps its result.
    Move,
    /// The teacher returns to the current stop, whose timer has run on.
    Resume,
    /// The stop's timer, vote and sale start anew.
    Again,
}

/// The state of the class. A server that is not shared has a class too, without guests.
#[derive(Default)]
pub(crate) struct Class {
    share: Option<Arc<Share>>,
    talk: Option<Talk>,
    position: Mutex<Position>,
    moving: tokio::sync::Mutex<()>,
    file: Option<ClassFile>,
    /// The guests, their work, and what the teacher asks of them. It also counts the changes of the whole class.
    pub roster: Arc<Roster>,
    /// The page that following screens show.
    pub lead: Lead,
    pub(super) ballot: Ballot,
    pub(super) consoles: Consoles,
}

impl Class {
    pub(crate) fn new(options: ClassOptions, file: Option<ClassFile>) -> Self {
        Self { share: options.share.map(Arc::new), talk: options.talk, file, ..Self::default() }
    }

    /// The credentials, if the server is shared.
    pub(crate) fn share(&self) -> Option<Arc<Share>> {
        self.share.clone()
    }

    pub(super) fn keys(&self) -> Option<Keys> {
        self.share.as_deref().map(Share::keys)
    }

    pub(super) fn talk(&self) -> Option<&Talk> {
        self.talk.as_ref()
    }

    pub(super) fn position(&self) -> Position {
        self.position.lock().clone()
    }

    /// The number of the current stop, or 0 before the first.
    pub(super) fn stop_number(&self) -> usize {
        self.position.lock().stop
    }

    pub(super) fn current_stop(&self) -> Option<&Stop> {
        self.talk()?.stop(self.stop_number())
    }

    /// Holds back other moves, resets and the storing of the class. Two moves at once could leave the projector and
    /// the guests at different stops.
    pub(super) async fn begin_move(&self) -> tokio::sync::MutexGuard<'_, ()> {
        self.moving.lock().await
    }

    /// Makes a stop the current one, and starts the talk's clock unless that runs. Returns the stop, if the talk has it.
    pub(super) fn move_to(&self, number: usize, arrival: Arrival) -> Option<&Stop> {
        let stop = self.talk()?.stop(number)?;
        self.change_position(|position| {
            position.stop = number;
            position.interruption = None;
            if arrival != Arrival::Resume {
                let now = SystemTime::now();
                let talk_began = position.timing.map_or(now, |timing| timing.talk_began);
                position.timing = Some(Timing { talk_began, stop_began: now });
            }
        });
        if arrival == Arrival::Again {
            self.consoles.forget_sale(number);
        }
        Some(stop)
    }

    /// Records the question for which the teacher leaves the current stop, or that there is none.
    pub(super) fn set_interruption(&self, link: Option<String>) {
        self.change_position(|position| position.interruption = link);
    }

    /// Continues at a position that was stored, or at the default one.
    pub(super) fn continue_at(&self, stored: Position) {
        self.change_position(|position| *position = stored);
    }

    fn change_position(&self, change: impl FnOnce(&mut Position)) {
        change(&mut self.position.lock());
        self.roster.touch();
    }

    /// Returns to the time before the first stop, as after a rehearsal. The guests stay, without their scores.
    pub(super) async fn restart_talk(&self, shops: &Shops) {
        self.consoles.reset(shops).await;
        let _move = self.begin_move().await;
        self.forget_results();
        self.roster.forget_projector_page();
        self.continue_at(Position::default());
    }

    /// Forgets all votes and progress, and the guests who have left. The talk stays at its stop.
    pub(super) async fn clear(&self) {
        let _move = self.begin_move().await;
        self.roster.forget_absent_guests();
        self.forget_results();
    }

    /// Archives the class, and begins one with another join code and no guests.
    ///
    /// # Errors
    /// A sentence, if the class cannot be archived. It then goes on.
    pub(super) async fn begin_new(&self, shops: &Shops) -> Result<(), String> {
        if let Some(file) = &self.file {
            file.archive().await?;
        }
        self.consoles.reset(shops).await;
        let _move = self.begin_move().await;
        if let Some(share) = &self.share {
            share.renew_code();
        }
        self.roster.begin_class();
        self.forget_results();
        self.continue_at(Position::default());
        self.roster.move_projector(PROJECTOR.to_owned());
        Ok(())
    }

    fn forget_results(&self) {
        self.ballot.clear();
        self.lead.clear();
        self.roster.forget_work();
    }

    /// The class of the last start, once.
    pub(super) fn take_earlier(&self) -> Option<SavedClass> {
        self.file.as_ref()?.take_earlier()
    }

    /// Stores the class now, after each change, and once more when `served` is cancelled. The changes that arrive
    /// during one write share the next.
    pub(crate) async fn keep_stored(self: Arc<Self>, served: CancellationToken) {
        let Some(file) = &self.file else { return };
        let mut changes = self.roster.changes();
        loop {
            let is_last = served.is_cancelled();
            let no_move = self.begin_move().await;
            let count = *changes.borrow_and_update();
            let saved = SavedClass::of(&self);
            drop(no_move);
            file.store(saved, count).await;
            if is_last {
                return;
            }
            tokio::select! {
                _ = changes.changed() => {}
                () = file.until_retry() => {}
                () = served.cancelled() => {}
            }
        }
    }

    /// Waits until every change so far is stored, or its write has failed.
    pub(crate) async fn until_stored(&self) {
        let Some(file) = &self.file else { return };
        let count = *self.roster.changes().borrow();
        file.until_written(count).await;
    }

    /// Says why the class's file is out of date, while it is.
    pub(super) fn storage_problem(&self) -> Option<String> {
        self.file.as_ref()?.problem()
    }
}
