//! Converts the whole class to and from what its file holds.

use std::sync::atomic::Ordering;

use model::journal::wire::ViewState;
use serde::{Deserialize, Serialize};

use super::activity::{Activity, Kind};
use super::ballot::SavedBallot;
use super::clock::current_stop;
use super::roster::SavedRoom;
use super::talk::{SavedStop, involve_guests};
use super::vote;
use crate::http::share::Keys;
use crate::state::AppState;

/// The format. A change that this release could not read raises it, and converts the earlier one.
pub(super) const VERSION: u32 = 1;

/// A class as it is stored. Older files lack the fields from `stop_title` on, but for `room`.
#[derive(Serialize, Deserialize)]
pub(super) struct SavedClass {
    version: u32,
    /// None on a server that is not shared.
    pub keys: Option<Keys>,
    /// The title of the talk, and the number of its current stop.
    talk: Option<(String, usize)>,
    /// The title of that stop, which finds it again after the talk was edited.
    stop_title: Option<String>,
    /// The link of a question that the teacher has asked outside the talk's stops.
    question: Option<String>,
    #[serde(default)]
    ballot: SavedBallot,
    projector_page: Option<String>,
    /// The page of the screens that follow.
    followed: Option<(String, ViewState)>,
    room: SavedRoom,
}

impl SavedClass {
    pub(super) fn of(state: &AppState) -> Self {
        let (followed, look) = state.lead.get();
        Self {
            version: VERSION,
            keys: state.share.as_ref().map(|share| share.keys()),
            talk: state
                .talk
                .as_ref()
                .map(|talk| (talk.title.clone(), state.talk_stop.load(Ordering::Relaxed))),
            stop_title: current_stop(state).map(|stop| stop.title.clone()),
            question: state.room.remote.question(),
            ballot: state.ballot.saved(),
            projector_page: state.room.projector_page(),
            followed: followed.map(|page| (page, look)),
            room: state.room.saved(),
        }
    }

    pub(super) fn has_guests(&self) -> bool {
        self.room.has_guests()
    }

    pub(super) fn has_valid_keys(&self) -> bool {
        self.keys.as_ref().is_some_and(Keys::are_valid)
    }

    /// Brings back the guests and their votes and, unless the talk is another, its stop and its screens.
    pub(super) fn restore(self, state: &AppState) {
        let Self { talk, stop_title, question, ballot, projector_page, followed, room, .. } = self;
        state.room.restore(room);
        let asked = ballot.current_link().or(question.as_deref()).map(str::to_owned);
        state.ballot.restore(ballot, &state.lab);
        if talk.as_ref().map(|(title, _)| title) != state.talk.as_ref().map(|talk| &talk.title) {
            return state.room.begin_talk();
        }
        let activity = state.room.activity().title;
        let saved = SavedStop {
            number: talk.map_or(0, |it| it.1),
            title: stop_title.as_deref(),
            activity: &activity,
        };
        if let Some(talk) = state.talk.as_deref() {
            state.talk_stop.store(saved.number_in(talk), Ordering::Relaxed);
            // The talk no longer has the stop, so the next one begins.
            if let Some(stop) =
                current_stop(state).filter(|stop| saved.title_in(talk).is_some_and(|it| it != stop.title))
            {
                state.room.begin_stop();
                involve_guests(state, stop, false);
                return;
            }
        }
        state.room.remote.set_question(question);
        if !resume_activity(state, asked) {
            state.room.remote.set_question(None);
            return state.room.set_activity(Activity::default());
        }
        if let Some(page) = projector_page {
            state.room.set_projector_page(page);
        }
        if let Some((page, look)) = followed {
            state.lead.set(page, look);
        }
    }
}

/// Returns whether the guests' activity is still possible. `asked` is the link of the current question.
fn resume_activity(state: &AppState, asked: Option<String>) -> bool {
    let (activity, stop) = (state.room.activity(), current_stop(state));
    let of_stop = stop.map(|stop| Activity::of_stop(state, &stop.title, &stop.link));
    match activity.kind {
        Kind::Vote => {
            let link = asked.as_ref().or(stop.filter(|stop| stop.ask).map(|stop| &stop.link));
            link.is_some_and(|link| vote::put_to_the_room(state, link, false).is_ok())
        }
        Kind::Exercise | Kind::Challenge | Kind::Incident => Activity::task(state, activity.path()).is_some(),
        // A sale that had begun is gone with its shop, so its stop waits for the countdown again.
        Kind::Buy | Kind::Watch | Kind::Wait => {
            if let Some(of_stop) = of_stop.filter(|it| it.kind == activity.kind) {
                state.room.set_activity(of_stop);
            }
            true
        }
    }
}
