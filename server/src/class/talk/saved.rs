//! Finds the stop at which a saved class continues, after its talk has changed.

use super::Talk;

/// The stops of the last release's workshop, in its order.
const RELEASED_STOPS: [&str; 24] = [
    "Join the workshop",
    "Flash sale",
    "Two buyers, one unit",
    "Challenge: cause a lost update",
    "How to read a handler",
    "Exercise: lost update",
    "Optimistic locking",
    "Exercise: oversell",
    "Flash sale with optimistic locking",
    "The room steps the race",
    "Break",
    "A consumer crashes before its ack",
    "Deduplicate, then charge",
    "Exercise: inbox",
    "Exercise: idempotency key",
    "Dual writes",
    "The same crash in a running shop",
    "The transactional outbox",
    "Exercise: outbox",
    "Everything in a running shop",
    "From one server to two",
    "A lock for all servers",
    "Undo across services",
    "Results and homework",
];
/// The released stops that did not exist yet when classes were saved without their stop's title.
const LATER_STOPS: [&str; 2] = ["The room steps the race", "The same crash in a running shop"];

/// The stop of a class, as its file stores it.
#[derive(Debug, Clone, Copy)]
pub(in crate::class) struct SavedStop<'a> {
    /// Counts from 1, and is 0 before the first stop.
    pub number: usize,
    /// Older files lack the title.
    pub title: Option<&'a str>,
    /// The title of the guests' activity, which is the stop's own while they watch.
    pub activity: &'a str,
}

impl<'a> SavedStop<'a> {
    /// The stop's title. Released workshops differ in their last stops, which the activity tells apart.
    pub(crate) fn title_in(self, talk: &Talk) -> Option<&'a str> {
        if self.title.is_some() || !talk.is_built_in_workshop() {
            return self.title;
        }
        let index = self.number.checked_sub(1)?;
        let watched = RELEASED_STOPS.into_iter().find(|title| *title == self.activity);
        watched.or_else(|| RELEASED_STOPS.into_iter().filter(|title| !LATER_STOPS.contains(title)).nth(index))
    }

    /// The number that the stop has now, or else that of the next stop that remains.
    pub(crate) fn number_in(self, talk: &Talk) -> usize {
        let find = |title: &str| {
            let titled = talk.stops.iter().zip(1_usize..).filter(|(stop, _)| stop.title == title);
            titled.map(|(_, number)| number).min_by_key(|number| number.abs_diff(self.number))
        };
        let title = self.title_in(talk);
        let mut onward = RELEASED_STOPS.into_iter().skip_while(|released| Some(*released) != title);
        let next = onward.find_map(find).filter(|_| talk.is_built_in_workshop());
        title.and_then(find).or(next).unwrap_or(self.number.min(talk.stops.len()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_talk_continues_by_title_or_else_by_number() {
        let talk = r#"{ "title": "T", "stops": [{ "title": "Break", "link": "/" }, { "title": "End", "link": "/" }] }"#;
        let talk = Talk::parse(talk).unwrap();
        let saved = [(0, None), (2, None), (2, Some("Break")), (2, Some("Flash sale")), (9, Some("Deleted"))];
        let now = saved.map(|(number, title)| SavedStop { number, title, activity: "" }.number_in(&talk));
        assert_eq!(now, [0, 2, 1, 2, 2]);
    }
}
