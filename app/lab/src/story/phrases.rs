//! Builds the phrases that describe single entries, each ending with its citation in brackets.

use crate::checks::mail::Slot;
use crate::journal::event::{
    Counter, DeadLettered, Effect, Entry, Event, FAILED, FenceRaised, Fields, Pruned, Refusal, RowRef, Stuck,
    TOO_EARLY, TOO_FAR_AHEAD, Tray, UNREADABLE, Value,
};
use crate::journal::hand::TrayAct;
use crate::spec::names::{BUFFER, COMMIT, EVENT, OUTBOX, PARKED, VIEW, WAITS};

/// From this status on a service has refused.
const REFUSED_FROM: u16 = 400;

/// Who did it.
pub(super) fn who(entry: &Entry) -> &str {
    entry.actor.as_deref().unwrap_or("the run")
}

/// The step's label, without its number.
pub(super) fn step(entry: &Entry) -> &str {
    entry.step.as_deref().and_then(|step| step.split('#').next()).unwrap_or("next step")
}

/// What an entry read of one row.
pub(super) fn read(entry: &Entry) -> Option<(&RowRef, &Counter)> {
    match &entry.event {
        Event::Read { row, found: Some(found), .. }
        | Event::FenceRaised(FenceRaised { row, found: Some(found), .. }) => Some((row, found)),
        _ => None,
    }
}

/// What an entry wrote.
#[derive(Debug, Clone, Copy)]
pub(super) struct Wrote<'a> {
    pub row: &'a RowRef,
    pub amount: i64,
    pub overwrote: &'a str,
}

/// What an entry wrote.
pub(super) fn wrote(entry: &Entry) -> Option<Wrote<'_>> {
    match &entry.event {
        Event::Wrote { row, now, overwrote, .. } => Some(Wrote { row, amount: now.amount, overwrote }),
        _ => None,
    }
}

/// A record that an entry stored.
#[derive(Debug, Clone, Copy)]
pub(super) struct Stored<'a> {
    pub row: &'a RowRef,
    pub effect: Effect,
    pub now: &'a Fields,
}

/// A record that an entry stored.
pub(super) fn stored(entry: &Entry) -> Option<Stored<'_>> {
    match &entry.event {
        Event::Stored { row, effect, now, .. } => Some(Stored { row, effect: *effect, now }),
        _ => None,
    }
}

/// A text or a number of a record, as it is written.
pub(super) fn field(fields: &Fields, name: &str) -> Option<String> {
    match fields.get(name)? {
        Value::Integer(number) => Some(number.to_string()),
        Value::Text(text) => Some(text.to_string()),
        Value::Null => None,
    }
}

/// A whole number of a record.
pub(super) fn number(fields: &Fields, name: &str) -> Option<i64> {
    match fields.get(name)? {
        Value::Integer(number) => Some(*number),
        _ => None,
    }
}

/// Why the engine refused, to follow "because" or a colon: no more than its answer says.
pub(super) fn refused_because(entry: &Entry) -> &'static str {
    let Event::EngineRefused { refusal, .. } = &entry.event else { return "it said so" };
    match refusal {
        Refusal::Busy => "somebody else held the lock",
        Refusal::StaleSnapshot => "somebody had committed since its first read, of whatever row",
        Refusal::Deadlock => "it waited in a circle",
        Refusal::Constraint => "a rule of the table forbade it",
        Refusal::TimedOut | Refusal::LockTimeout => "it had waited too long",
        _ => match entry.is_row_changed() {
            Some(true) => "the row had changed since its snapshot",
            Some(false) => "the engine could not vouch for a serial order",
            None => "the row had changed since, or the engine could not vouch for a serial order",
        },
    }
}

/// The message or operation that an entry belongs to.
pub(super) fn operation(entry: &Entry) -> &str {
    entry.operation.as_deref().unwrap_or_default()
}

/// Something that went wrong, as the end of a sentence whose subject is named in it.
pub(super) fn mishap(entry: &Entry) -> Option<String> {
    Some(format!("{} [{}]", mishap_words(entry)?, entry.seq))
}

/// The same without its entry.
pub(super) fn mishap_words(entry: &Entry) -> Option<String> {
    let actor = who(entry);
    Some(match &entry.event {
        Event::Crashed => format!("{actor} crashed {}", crate::story::step::before(step(entry), "could")),
        // Evidence has no other.
        Event::Acked { message } => format!("{actor} acknowledged {message} before it had handled it"),
        Event::AckLost { message } => format!("the acknowledgement of {message} was lost on its way"),
        Event::ConfirmLost { message } => format!("{actor} never learned that the broker had {message}"),
        Event::Tray(Tray { act: TrayAct::Drop, message, card, .. }) => {
            format!("the network lost {}{message}", if card == message { "" } else { "a copy of " })
        }
        Event::Tray(Tray { act: TrayAct::Double, message, .. }) => {
            format!("the network delivered {message} twice")
        }
        Event::NoAnswer { .. } => format!("{actor} got no answer to its call"),
        Event::CutOff(cut) => {
            format!("the connection of {actor} to the {} broke off at its {}", cut.port.name(), step(entry))
        }
        Event::Unreachable { port } => format!("{actor} could not reach the {port}"),
        Event::EngineRefused { refusal: Refusal::SlotGone, .. } => format!(
            "{actor} found no slot there: what it had not read from the database's log by then is lost to it"
        ),
        // Evidence has it only where it matters when that was.
        Event::Committed => format!("{actor} committed that"),
        Event::Note { .. } => match Slot::of(entry)? {
            Slot::Made => {
                format!("{actor} made a slot in the database's log, which keeps only what is committed later")
            }
            _ => format!("{actor} dropped the slot"),
        },
        Event::CallAnswered { status, .. } if *status >= REFUSED_FROM => {
            format!("the call of {actor} was refused with {status}")
        }
        Event::DeadLettered(DeadLettered { message, deliveries, reason, .. }) => {
            format!("{message} went to the dead letters{} after delivery {deliveries}", put_aside_as(reason))
        }
        Event::Stuck(Stuck { message, deliveries, behind: 0, .. }) => {
            format!("{message} was handed out {deliveries} times and never handled")
        }
        Event::Stuck(Stuck { message, partition, .. }) => {
            format!("{message} blocked partition {partition} and all behind it")
        }
        Event::Redriven(redriven) => {
            format!("{} was sent again from the dead letters, behind all others", redriven.message)
        }
        Event::Stored { row, now, .. }
            if row.table == OUTBOX && field(now, "state").as_deref() == Some(PARKED) =>
        {
            format!("{actor} could not read {} and parked it", row.key)
        }
        // Evidence has it only where no relay found it after that.
        Event::Stored { row, effect: Effect::Updated, now, .. }
            if row.table == OUTBOX && field(now, "state").as_deref() == Some(WAITS) =>
        {
            format!("{actor} mended {} when no relay looked any more", row.key)
        }
        _ => return None,
    })
}

/// That somebody gave a message back, which is called by this name, without its entry.
pub(super) fn gave_back(entry: &Entry, name: &str) -> Option<String> {
    let Event::Nacked { reason, .. } = &entry.event else { return None };
    let why = if reason == FAILED { " because its handling failed" } else { put_aside_as(reason) };
    Some(format!("{} gave {name} back{why}", who(entry)))
}

/// That somebody gave a message back that nobody can read, without its entry.
pub(super) fn unread(entry: &Entry) -> Option<String> {
    match &entry.event {
        Event::Nacked { message, reason, .. } if reason == UNREADABLE => gave_back(entry, message),
        _ => None,
    }
}

/// Why a message was put aside, where the reason lies with the message.
pub(super) fn put_aside_as(reason: &str) -> &'static str {
    match reason {
        UNREADABLE => " as unreadable",
        TOO_FAR_AHEAD => " as too far ahead for the buffer",
        TOO_EARLY => " for lack of its predecessor",
        _ => "",
    }
}

/// What came of a commit whose answer was lost, to follow that: it is told of what is there in the end.
pub(super) fn unheard_commit(entry: &Entry) -> Option<String> {
    let is_it = matches!(entry.event, Event::CutOff(_)) && step(entry) == COMMIT;
    is_it.then(|| {
        format!(": it was committed all the same, but {} did not know that, and sent no event", who(entry))
    })
}

/// What was forgotten of a message, or never known, as the end of a sentence. Entries about it are among the evidence only
/// where that did harm.
pub(super) fn lapse(entry: &Entry, message: &str) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match &entry.event {
        Event::Pruned(Pruned { table, .. }) => {
            format!("{actor} removed {message} from the {table}, because it was too old [{seq}]")
        }
        Event::Recalled { known: false, .. } => {
            format!("{actor} did not have {message} in its own memory [{seq}]")
        }
        Event::CallAnswered { status, replayed: false, .. } if *status < REFUSED_FROM => {
            format!("the provider did not know the key any more, and charged anew [{seq}]")
        }
        _ => return None,
    })
}

/// What made this message late, to follow its name.
pub(super) fn detour(entry: &Entry, id: &str) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match &entry.event {
        Event::Nacked { message, .. } if message == id => {
            format!("which {actor} had given back [{seq}]")
        }
        Event::Tray(moved) if moved.passed() == Some(id) => {
            format!("which {} had been put in front of [{seq}]", moved.message)
        }
        Event::Tray(moved) if moved.message == id && is_delay(moved) => {
            // A message whose delivery is lost comes again.
            let deed = match moved.act {
                TrayAct::Drop => "lost once, on its way",
                TrayAct::Put => "put behind all others",
                _ => "held back",
            };
            format!("which the network had {deed} [{seq}]")
        }
        Event::Tray(Tray { act: TrayAct::Double, message, .. }) if message == id => {
            format!("which the network had delivered twice [{seq}]")
        }
        Event::AckLost { message } if message == id => {
            format!("whose acknowledgement had been lost on its way [{seq}]")
        }
        Event::Crashed | Event::CutOff(_) if operation(entry) == id => {
            format!("which came once more after {}", mishap(entry)?)
        }
        Event::Redriven(redriven) if redriven.message == id => {
            format!("which had been sent again from the dead letters [{seq}]")
        }
        Event::Published { message, .. } if message.id == id && step(entry) == "retry" => {
            format!("which {actor} had put on the retry topic [{seq}]")
        }
        _ => return None,
    })
}

/// That an event waited in the buffer for the one before it, and that it came into the view without that. The second is
/// among the evidence only where the buffer gave up.
pub(super) fn gap(entry: &Entry, evidence: &[&Entry]) -> Option<String> {
    let record = stored(entry)?;
    let waits = |entry: &Entry| {
        stored(entry).filter(|record| record.row.table == BUFFER).and_then(|record| field(record.now, EVENT))
    };
    if let Some(event) = waits(entry) {
        return Some(format!("{event} waited in the buffer for what comes before it"));
    }
    let has_waited = evidence.iter().any(|other| waits(other).as_deref() == Some(operation(entry)));
    (record.row.table == VIEW && record.effect != Effect::Unchanged && has_waited)
        .then(|| format!("{} gave that up and brought {} into the view", who(entry), operation(entry)))
}

/// Who made this message late, as a part of a sentence about it.
pub(super) fn sidetrack(entry: &Entry, id: &str) -> Option<String> {
    let (actor, seq) = (who(entry), entry.seq);
    Some(match &entry.event {
        Event::Nacked { message, .. } if message == id => format!("{} [{seq}]", gave_back(entry, "it")?),
        // What comes behind that one in its partition waits for ever.
        Event::Nacked { .. } => format!("{} [{seq}]", unread(entry)?),
        Event::Tray(moved) if moved.passed() == Some(id) => {
            format!("{} was put in front of it [{seq}]", moved.message)
        }
        Event::Tray(moved) if moved.message == id && is_delay(moved) => {
            let deed = match moved.act {
                TrayAct::Drop => "lost it on its way",
                TrayAct::Put => "put it behind all others",
                _ => "held it back",
            };
            format!("the network {deed} [{seq}]")
        }
        Event::Published { message, .. } if message.id == id && step(entry) == "retry" => {
            format!("{actor} put it on the retry topic [{seq}]")
        }
        _ => return None,
    })
}

/// Whether the network made a message late.
fn is_delay(moved: &Tray) -> bool {
    matches!((moved.act, &moved.before), (TrayAct::Hold | TrayAct::Drop, _) | (TrayAct::Put, None))
}

/// A sentence that begins with a part of one: with a capital letter, unless a name stands there.
pub(super) fn capitalised(part: &str) -> String {
    match part.strip_prefix("the ") {
        Some(rest) => format!("The {rest}"),
        None => part.to_owned(),
    }
}

/// Parts as a list: `a, b and c`.
pub(super) fn listed(parts: &[String]) -> String {
    match parts {
        [] => String::new(),
        [one] => one.clone(),
        [before @ .., last] => format!("{} and {last}", before.join(", ")),
    }
}
