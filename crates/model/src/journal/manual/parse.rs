//! Parses a move field by field and reports each error in a sentence.

use serde_json::{Map, Value};
use text::clip;

use super::{
    InFlightActionKind, InFlightMove, LOAD_FULL, LOAD_MIN, MOVE_ID_BYTES_MAX, ManualMove, MoveAction,
};
use crate::journal::event::{OutageMode, OutageTarget};
use crate::spec::dice::SEED_MAX;
use crate::spec::{FieldError, FieldErrors, Pace, echo};

/// The largest number of an offer or an entry: the largest integer that JavaScript keeps exactly.
const NUMBER_MAX: u64 = SEED_MAX;
/// The longest name of an in-flight message, in bytes: a message's id and a number.
const CARD_BYTES_MAX: usize = 200;

/// Parses a whole move.
pub(super) fn manual_move(text: &str) -> Result<ManualMove, FieldErrors> {
    let single_error = |message: String| FieldErrors(vec![FieldError { field: String::new(), message }]);
    let json: Value = serde_json::from_str(text)
        .map_err(|error| single_error(format!("The move is not JSON: {error}.")))?;
    let Value::Object(map) = json else {
        return Err(single_error(format!("The move is {}; it must be an object.", echo(&json))));
    };
    let mut reader = Reader { map, errors: Vec::new() };
    let read = reader.read_move();
    match read {
        Some(read) if reader.errors.is_empty() => Ok(read),
        _ => Err(FieldErrors(reader.errors)),
    }
}

struct Reader {
    map: Map<String, Value>,
    errors: Vec<FieldError>,
}

impl Reader {
    fn read_move(&mut self) -> Option<ManualMove> {
        let kind = self.map.get("kind").and_then(Value::as_str).unwrap_or_default().to_owned();
        self.unknown(&kind);
        let move_id = self.move_id();
        let deed = self.deed(&kind);
        let expect_seq = self.number("expect_seq", false, "the seq of the last entry that you saw");
        let is_needed = expect_seq.is_none() && matches!(kind.as_str(), "choose" | "tray" | "step");
        let expect = self.number("expect", is_needed, "the number of the offer that you saw");
        Some(ManualMove { move_id: move_id?, expect, expect_seq, deed: deed? })
    }

    /// Reports the fields that this kind of move does not have.
    fn unknown(&mut self, kind: &str) {
        let own: &[&str] = match kind {
            "choose" | "crash" => &["actor"],
            "tray" => &["act", "card", "before"],
            "pace" => &["pace"],
            "load" => &["actors", "percent"],
            "inject" => &["port", "manner"],
            "lift" => &["port"],
            _ => &[],
        };
        let known: Vec<&str> =
            ["move_id", "expect", "expect_seq", "kind"].iter().chain(own).copied().collect();
        let keys: Vec<String> =
            self.map.keys().filter(|key| !known.contains(&key.as_str())).map(|key| clip(key)).collect();
        for key in keys {
            self.error(
                &key,
                format!("{key} is not a field of this kind of move; its fields are {}.", known.join(", ")),
            );
        }
    }

    fn move_id(&mut self) -> Option<String> {
        let id = self.map.get("move_id").and_then(Value::as_str);
        let id = id.filter(|id| (1..=MOVE_ID_BYTES_MAX).contains(&id.len())).map(str::to_owned);
        if id.is_none() {
            let message = format!(
                "move_id is {}; it must be a text of 1 to {MOVE_ID_BYTES_MAX} bytes, a new one for each move.",
                self.shown("move_id")
            );
            self.error("move_id", message);
        }
        id
    }

    fn deed(&mut self, kind: &str) -> Option<MoveAction> {
        match kind {
            "choose" => self.actor().map(|actor| MoveAction::Choose { actor }),
            "crash" => self.actor().map(|actor| MoveAction::Crash { actor }),
            "tray" => self.in_flight_move().map(MoveAction::InFlight),
            "load" => self.load(),
            "step" => Some(MoveAction::Step),
            "resume" => Some(MoveAction::Resume),
            "pause" => Some(MoveAction::Pause),
            "inject" => {
                let port = self.word("port", OutageTarget::ALL, OutageTarget::name, None);
                let manner = self.word("manner", OutageMode::ALL, OutageMode::name, Some(OutageMode::Cut));
                Some(MoveAction::Inject { port: port?, manner: manner? })
            }
            "lift" => self
                .word("port", OutageTarget::ALL, OutageTarget::name, None)
                .map(|port| MoveAction::Lift { port }),
            "pace" => {
                let name = self.map.get("pace").and_then(Value::as_str);
                let pace = Pace::ALL.into_iter().find(|pace| Some(pace.name()) == name);
                if pace.is_none() {
                    let names = Pace::ALL.map(Pace::name).join(", ");
                    let message = format!("pace is {}; it must be one of {names}.", self.shown("pace"));
                    self.error("pace", message);
                }
                pace.map(|pace| MoveAction::Pace { pace })
            }
            _ => {
                let (shown, names) = (self.shown("kind"), MoveAction::KINDS.join(", "));
                self.error("kind", format!("kind is {shown}; it must be one of {names}."));
                None
            }
        }
    }

    fn actor(&mut self) -> Option<String> {
        let actor = self.map.get("actor").and_then(Value::as_str).filter(|name| !name.is_empty());
        let actor = actor.map(str::to_owned);
        if actor.is_none() {
            let shown = self.shown("actor");
            let message = format!("actor is {shown}; it must be the name of an actor, such as \"buyer-1\".");
            self.error("actor", message);
        }
        actor
    }

    fn load(&mut self) -> Option<MoveAction> {
        let actors = self.map.get("actors").and_then(Value::as_str).filter(|name| !name.is_empty()).map(clip);
        if actors.is_none() {
            let shown = self.shown("actors");
            let message =
                format!("actors is {shown}; it must be a name without its number, such as \"buyer\".");
            self.error("actors", message);
        }
        let percent = self.map.get("percent").and_then(Value::as_u64);
        let percent = percent.filter(|percent| (LOAD_MIN..=LOAD_FULL).contains(percent));
        if percent.is_none() {
            let shown = self.shown("percent");
            let message =
                format!("percent is {shown}; it must be a whole number from {LOAD_MIN} to {LOAD_FULL}.");
            self.error("percent", message);
        }
        Some(MoveAction::Load { actors: actors?, percent: percent? })
    }

    /// Reads one of `all` by its name. A missing field gives `standard`, if there is one.
    fn word<T: Copy, const N: usize>(
        &mut self,
        key: &str,
        all: [T; N],
        name: fn(T) -> &'static str,
        standard: Option<T>,
    ) -> Option<T> {
        let given = self.map.get(key);
        if given.is_none() && standard.is_some() {
            return standard;
        }
        let found = all.into_iter().find(|one| given.and_then(Value::as_str) == Some(name(*one)));
        if found.is_none() {
            let names = all.map(name).join(", ");
            let message = format!("{key} is {}; it must be one of {names}.", self.shown(key));
            self.error(key, message);
        }
        found
    }

    /// Reads a move on an in-flight message; only `put` takes `before`.
    fn in_flight_move(&mut self) -> Option<InFlightMove> {
        let act = self.word("act", InFlightActionKind::ALL, InFlightActionKind::name, None);
        let card = self.card("card");
        let puts = act == Some(InFlightActionKind::Put);
        let before = if puts && self.map.contains_key("before") { Some(self.card("before")?) } else { None };
        if !puts && self.map.contains_key("before") {
            self.error("before", "before is only valid with the act \"put\".".into());
        }
        Some(InFlightMove { act: act?, card: card?, before })
    }

    fn card(&mut self, key: &str) -> Option<String> {
        let name = self.map.get(key).and_then(Value::as_str);
        let name = name.filter(|name| (1..=CARD_BYTES_MAX).contains(&name.len())).map(str::to_owned);
        if name.is_none() {
            let shown = self.shown(key);
            let message = format!(
                "{key} is {shown}; it must be the name of an in-flight message in the offer, such as \"order-1.paid\"."
            );
            self.error(key, message);
        }
        name
    }

    fn number(&mut self, key: &str, is_needed: bool, what: &str) -> Option<u64> {
        let number = self.map.get(key).and_then(Value::as_u64).filter(|number| *number <= NUMBER_MAX);
        let is_given = self.map.get(key).is_some_and(|value| !value.is_null());
        if number.is_none() && (is_needed || is_given) {
            let shown = self.shown(key);
            self.error(key, format!("{key} is {shown}; it must be {what}."));
        }
        number
    }

    fn shown(&self, key: &str) -> String {
        self.map.get(key).map_or_else(|| "missing".to_owned(), echo)
    }

    fn error(&mut self, field: &str, message: String) {
        self.errors.push(FieldError { field: field.to_owned(), message });
    }
}
