//! Converts the whole class to and from what its file holds.

use model::journal::wire::ViewState;
use serde::{Deserialize, Serialize};

use super::activity::{Activity, Kind};
use super::ballot::SavedBallot;
use super::owner::{Arrival, Class, Position};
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
    pub(super) fn of(class: &Class) -> Self {
        let Position { stop, timing, interruption } = class.position();
        let (followed, look) = class.lead.get();
        Self {
            version: VERSION,
            keys: class.keys(),
            talk: class.talk().map(|talk| (talk.title.clone(), stop)),
            stop_title: class.current_stop().map(|stop| stop.title.clone()),
            question: interruption,
            ballot: class.ballot.saved(),
            projector_page: class.roster.projector_page(),
            followed: followed.map(|page| (page, look)),
            room: class.roster.saved(timing),
        }
    }

    pub(super) fn has_guests(&self) -> bool {
        self.room.has_guests()
    }

    pub(super) fn has_valid_keys(&self) -> bool {
        self.keys.as_ref().is_some_and(Keys::are_valid)
    }

    /// Brings back the guests and their votes and, unless the talk is another, its stop and its screens.
    fn restore(self, state: &AppState) {
        let Self { talk, stop_title, question, ballot, projector_page, followed, room, .. } = self;
        let class = &state.class;
        let timing = room.timing;
        class.roster.restore(room);
        let asked = ballot.current_link().or(question.as_deref()).map(str::to_owned);
        class.ballot.restore(ballot, &state.lab);
        if talk.as_ref().map(|(title, _)| title) != class.talk().map(|talk| &talk.title) {
            return class.roster.set_activity(Activity::default());
        }
        let activity = class.roster.activity().title;
        let saved = SavedStop {
            number: talk.map_or(0, |it| it.1),
            title: stop_title.as_deref(),
            activity: &activity,
        };
        let number = class.talk().map_or(0, |talk| saved.number_in(talk));
        class.continue_at(Position { stop: number, timing, interruption: question });
        // The talk no longer has the stop, so the next one begins.
        if let Some(title) = class.talk().and_then(|talk| saved.title_in(talk))
            && let Some(stop) = class.current_stop()
            && stop.title != title
        {
            class.move_to(number, Arrival::Move);
            involve_guests(state, stop, Arrival::Move);
            return;
        }
        if !resume_activity(state, asked) {
            class.set_interruption(None);
            return class.roster.set_activity(Activity::default());
        }
        if let Some(page) = projector_page {
            class.roster.set_projector_page(page);
        }
        if let Some((page, look)) = followed {
            class.lead.set(page, look);
        }
    }
}

/// Brings back the class of the last start, if its file had one.
pub(crate) fn continue_earlier_class(state: &AppState) {
    if let Some(earlier) = state.class.take_earlier() {
        earlier.restore(state);
    }
}

/// Returns whether the guests' activity is still possible. `asked` is the link of the current question.
fn resume_activity(state: &AppState, asked: Option<String>) -> bool {
    let (activity, stop) = (state.class.roster.activity(), state.class.current_stop());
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
                state.class.roster.set_activity(of_stop);
            }
            true
        }
    }
}
