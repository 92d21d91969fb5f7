//! Builds a scene's listing from the statements in its traces.
//!
//! A listing is written like a diff. Each line has a margin of two columns: `+` marks a line that the protection adds,
//! which the other side leaves out, and `>` a line that decides. The rest is a comment, or a [pattern] that a statement
//! of the step must match. So a listing can shorten what ran, but cannot show anything else.

mod afterwards;
pub mod by_hand;
mod events;
mod pattern;
mod writes;

use lab::shop::scenes::SceneSpec;
use lab::shop::{ActionResult, CodeLine, Listing, StepKind, Trace, TraceStep};

/// The width of a line's margin, with the space after it.
const MARGIN: usize = 3;

/// The listing of a side that has ended with `verdict`; `None` if the traces lack one of its steps or statements.
pub fn listing(scene: &SceneSpec, verdict: &ActionResult, traces: &[Trace]) -> Option<Listing> {
    let (is_intact, first) = (verdict.anomalies.total() == 0, traces.first()?);
    let code = match scene.name {
        "lost-update" | "row-lock" | "mutex" => writes::race(verdict.protections.stock, traces),
        "fencing" => writes::paused_holder(first, is_intact),
        "hot-key" => writes::queued_order(verdict, traces),
        "compensation" => writes::cancellation(first, is_intact),
        "retried-request" => writes::retried_request(first, traces.get(1)?, is_intact),
        "late-event" => events::late_event(first, is_intact),
        "gap" => events::gap(first),
        "partitioning" => events::slow_consumer(first, is_intact),
        "new-partition" => events::moved_key(first, is_intact),
        "dead-letter" => events::dead_letter(first, traces.get(1)?),
        "second-delivery" => events::second_delivery(first, is_intact),
        "dual-write" => events::service_crash(first, is_intact),
        "broker-outage" => events::outage(first, is_intact),
        "relay-crash" => events::relay_crash(first, is_intact),
        "read-your-write" => afterwards::read_back(verdict, first),
        "replay" => afterwards::replay(verdict, first),
        _ => None,
    };
    Some(code?.listing)
}

/// The first step of a kind.
fn first(trace: &Trace, kind: StepKind) -> Option<&TraceStep> {
    trace.steps.iter().find(|step| step.kind == kind)
}

/// The steps of a kind that concern one event.
fn steps(trace: &Trace, kind: StepKind, version: u8) -> impl Iterator<Item = &TraceStep> {
    trace.steps.iter().filter(move |step| step.kind == kind && step.version == Some(version))
}

/// A listing that is being written.
struct Code {
    listing: Listing,
    /// Whether this side has the lines that the protection adds.
    is_protected: bool,
}

impl Code {
    fn new(title: impl Into<String>, trace: &Trace, is_protected: bool) -> Self {
        let mut listing = Listing::default();
        (listing.title, listing.order_id) = (title.into(), trace.order_id);
        Self { listing, is_protected }
    }

    /// Reads a line's margin; `None` if this side does not have the line.
    fn line(&self, step: &TraceStep, written: &str) -> Option<CodeLine> {
        let (margin, text) = written.split_at_checked(MARGIN)?;
        let mut line = CodeLine::default();
        (line.seq, line.text) = (step.seq, text.to_owned());
        (line.is_added, line.decides) = (margin.contains('+'), margin.contains('>'));
        (self.is_protected || !line.is_added).then_some(line)
    }

    fn comment(&mut self, step: &TraceStep, written: &str) -> &mut Self {
        self.listing.lines.extend(self.line(step, written));
        self
    }

    /// Adds the step's first statement that matches these lines; `None` if there is no such statement.
    fn sql(&mut self, step: &TraceStep, written: &[&str]) -> Option<&mut Self> {
        let lines: Vec<CodeLine> = written.iter().filter_map(|line| self.line(step, line)).collect();
        if lines.is_empty() {
            return Some(self);
        }
        let pattern = lines.iter().map(|line| line.text.as_str()).collect::<Vec<_>>().join("\n");
        let shown = step.sql.iter().find_map(|sql| pattern::show(&pattern, sql))?;
        for (mut line, text) in lines.into_iter().zip(shown.short.lines()) {
            (line.text, line.statement) = (text.to_owned(), Some(shown.whole.clone()));
            self.listing.lines.push(line);
        }
        Some(self)
    }

    /// Gives the last line its outcome.
    fn result(&mut self, text: impl Into<String>) {
        self.change_last(|line| line.result = Some(text.into()));
    }

    /// Gives the last line an outcome that damages the data.
    fn wrong(&mut self, text: impl Into<String>) {
        self.result(text);
        self.change_last(|line| line.is_wrong = true);
    }

    /// Marks the last line as not reached at this step.
    fn skipped_at(&mut self, step: &TraceStep) {
        self.change_last(|line| (line.seq, line.is_skipped) = (step.seq, true));
    }

    fn change_last(&mut self, change: impl FnOnce(&mut CodeLine)) {
        if let Some(line) = self.listing.lines.last_mut() {
            change(line);
        }
    }
}
