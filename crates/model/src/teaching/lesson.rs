//! Decides which answer to a lesson's question is correct.
//!
//! No answer is stored as the correct one. Each states a fact, which is tested against the run's journal and
//! verdict.

use crate::journal::event::{Entry, Event, Value};
use crate::journal::verdict::{Ruling, Verdict};
pub use crate::spec::catalog::lesson::{Fact, Lesson, LessonAnswer, LessonPart};

impl Fact {
    /// Whether a run shows this fact.
    pub fn is_shown(&self, entries: &[Entry], verdict: &Verdict) -> bool {
        match self {
            Self::AllHold => verdict.holds(),
            Self::Breaks(invariant) => {
                verdict.on(invariant).is_some_and(|judgement| judgement.ruling == Ruling::Broken)
            }
            Self::Times { event, actor, times } => {
                let is_one = |entry: &&Entry| {
                    entry.event.name() == event && (actor.is_empty() || entry.actor.as_deref() == Some(actor))
                };
                entries.iter().filter(is_one).count() as u64 == *times
            }
            Self::Found { actor, table, state } => entries.iter().any(|entry| {
                let Event::Looked { row, found } = &entry.event else { return false };
                let is_so = match found {
                    None => state.is_empty(),
                    Some(fields) => fields.get("state") == Some(&Value::Text(state.as_str().into())),
                };
                is_so && entry.actor.as_deref() == Some(actor) && row.table == *table
            }),
        }
    }
}

impl LessonPart {
    /// Returns the index of the answer that a run shows to be correct, if any.
    pub fn settled(&self, entries: &[Entry], verdict: &Verdict) -> Option<usize> {
        self.answers.iter().position(|answer| answer.fact.is_shown(entries, verdict))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::journal::verdict::Judgement;

    fn read(actor: &str, seq: u64) -> Entry {
        serde_json::from_value(serde_json::json!({
            "seq": seq, "at_us": 0, "wall_us": 0, "actor": actor, "causes": [], "event": { "type": "committed" }
        }))
        .expect("an entry")
    }

    fn verdict(ruling: Ruling) -> Verdict {
        let judgement = Judgement {
            invariant: "no-oversell".into(),
            ruling,
            expected: String::new(),
            found: String::new(),
            count: 0,
            evidence: Vec::new(),
        };
        Verdict { judgements: vec![judgement], ..Verdict::default() }
    }

    #[test]
    fn facts_come_from_journal_and_verdict() {
        let entries = [read("buyer-1", 1), read("buyer-2", 2), read("buyer-2", 3)];
        let times =
            |actor: &str, times| Fact::Times { event: "committed".into(), actor: actor.into(), times };
        let (holds, broken) = (verdict(Ruling::Holds), verdict(Ruling::Broken));
        assert!(times("buyer-2", 2).is_shown(&entries, &holds) && times("", 3).is_shown(&entries, &holds));
        assert!(!times("buyer-1", 2).is_shown(&entries, &holds));
        assert!(Fact::AllHold.is_shown(&entries, &holds) && !Fact::AllHold.is_shown(&entries, &broken));
        assert!(Fact::Breaks("no-oversell".into()).is_shown(&entries, &broken));
        assert!(!Fact::Breaks("no-lost-update".into()).is_shown(&entries, &broken));
        let looked = |found: serde_json::Value| -> Entry {
            let event = serde_json::json!({ "type": "looked", "row": { "table": "parcels", "key": "1" }, "found": found });
            serde_json::from_value(serde_json::json!({
                "seq": 4, "at_us": 0, "wall_us": 0, "actor": "auditor", "causes": [], "event": event
            }))
            .expect("an entry")
        };
        let found = |state: &str| Fact::Found {
            actor: "auditor".into(),
            table: "parcels".into(),
            state: state.into(),
        };
        let nothing = [looked(serde_json::Value::Null)];
        let taken = [looked(serde_json::json!({ "state": "taken" }))];
        assert!(found("taken").is_shown(&taken, &holds) && !found("").is_shown(&taken, &holds));
        assert!(found("").is_shown(&nothing, &holds) && !found("taken").is_shown(&nothing, &holds));
        let undecided = verdict(Ruling::Undecided);
        assert!(!Fact::AllHold.is_shown(&entries, &undecided));
        assert!(!Fact::Breaks("no-oversell".into()).is_shown(&entries, &undecided));
    }
}
