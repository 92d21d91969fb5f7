//! Holds the texts of a lab's run on the timeline. A label has two short lines, and follows its actor's name.

pub(crate) mod levels;
mod run;
mod steps;

use model::journal::event::{Entry, Event, Outcome};

pub(crate) use self::run::{LOOKAROUND_MAX, ROWS_MAX, Run, is_declined, is_outage, number, step_name, text};
pub(crate) use self::steps::label;
use crate::ui::units::duration;

pub(crate) const AND_COMMITS: &str = "and commits";

/// The text of a chip.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Label {
    pub head: String,
    /// The second line; may be empty.
    note: String,
}

impl Label {
    fn new(head: impl Into<String>, note: impl Into<String>) -> Self {
        Self { head: head.into(), note: note.into() }
    }

    /// Names several steps at once: `saves order and event`, or `rejects placed ×12`.
    pub fn joined(labels: &[Self]) -> Self {
        let [first, rest @ ..] = labels else { return Self::default() };
        if rest.is_empty() {
            return first.clone();
        }
        if rest.iter().all(|other| other.head == first.head) {
            let shared = if rest.iter().all(|other| other == first) { first.note.as_str() } else { "" };
            return Self::new(&first.head, format!("{shared} \u{d7}{}", labels.len()).trim_start());
        }
        let verb =
            first.head.split_inclusive(' ').next().filter(|verb| verb.ends_with(' ')).unwrap_or_default();
        let others =
            Vec::from_iter(rest.iter().map(|other| other.head.strip_prefix(verb).unwrap_or(&other.head)));
        Self::new(
            &first.head,
            format!("{}{}", if others.len() == 1 { "and " } else { "+ " }, others.join(", ")),
        )
    }

    pub fn brief(self) -> Self {
        Self::new(self.head, "")
    }

    pub fn or_note(self, note: &str) -> Self {
        if self.note.is_empty() { Self::new(self.head, note) } else { self }
    }

    pub fn text(&self) -> String {
        [self.head.as_str(), &self.note].join("\n").trim_end().to_owned()
    }
}

/// The two lanes of many buyers.
pub(crate) fn crowd_lanes(buyers: usize) -> Vec<String> {
    vec![format!("{buyers} buyers"), "failed writes".to_owned()]
}

/// The chip of the step that a question asks about. It says what the actor tries, and nothing about the result.
pub(crate) fn asked(run: &Run<'_>, entry: Option<&Entry>) -> String {
    let Some(entry) = entry else { return "and then?".to_owned() };
    let was_paused = run.before(entry).next().is_some_and(|last| matches!(last.event, Event::Paused { .. }));
    let label = match (step_name(entry), &entry.event) {
        // Whether a holder still writes after its pause is a part of the question.
        ("write", _) if was_paused && !run.has_fences() => Label::new("resumes", ""),
        ("write", Event::Wrote { row, .. } | Event::Conflict { row, .. }) if run.checks_versions => {
            let name = run.row_name(row).map(|name| format!(" {name}")).unwrap_or_default();
            Label::new(format!("writes{name}"), steps::condition(run, entry))
        }
        ("write", _) => Label::new("writes", steps::condition(run, entry)),
        ("read" | "look", _) => Label::new("reads", ""),
        ("begin", _) => Label::new("begins", ""),
        ("acquire", _) => Label::new("asks for", "the lease"),
        ("release", Event::LeaseReleased(_)) => Label::new("releases", "too late"),
        ("apply", _) => Label::new("handles", run.message_in_hand(entry)),
        ("pay", _) => Label::new("asks to", "charge"),
        ("claim", _) => Label::new("polls", ""),
        (_, Event::Published { message, .. }) => Label::new("sends", run.message_name(&message.id)),
        (_, Event::OutOfSequence { message, .. }) => Label::new("sends", run.message_name(message)),
        _ => return asked(run, None),
    };
    format!("{}: ?", label.text())
}

/// The label of any step, including those that a picture usually leaves out.
pub(crate) fn any_step(run: &Run<'_>, entry: &Entry) -> Label {
    match (&entry.event, step_name(entry)) {
        (Event::Read { row, .. }, _) if !run.is_about(row) => Label::new(format!("reads {}", row.key), ""),
        (Event::Wrote { row, .. }, _) if !run.is_about(row) => Label::new(format!("writes {}", row.key), ""),
        (Event::OperationBegan { .. }, "accept") => Label::new("accepts", ""),
        (Event::OperationEnded { .. }, "respond") => Label::new("responds", ""),
        _ => label(run, entry).unwrap_or_else(|| bookkeeping(entry)),
    }
}

/// The label of an entry that explains nothing, and is drawn only on request.
fn bookkeeping(entry: &Entry) -> Label {
    match &entry.event {
        Event::OperationBegan { .. } => Label::new("starts", entry.operation.as_deref().unwrap_or_default()),
        Event::OperationEnded { outcome: Outcome::Unknown(_) } => Label::new("outcome", "unknown"),
        Event::OperationEnded { .. } => Label::new("ends", entry.operation.as_deref().unwrap_or_default()),
        Event::Thought { for_us } => Label::new("thinks", format!("for {}", duration(*for_us))),
        Event::RetryPlanned { wait_us, .. } => Label::new("will retry", format!("in {}", duration(*wait_us))),
        Event::Claimed { .. } => Label::new("finds", "nothing"),
        Event::Reconnected(_) => Label::new("reconnects", ""),
        Event::CrashLooped { .. } => Label::new("is in a", "crash loop"),
        event => Label::new(event.name().replace('-', " "), ""),
    }
}
