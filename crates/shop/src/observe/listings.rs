//! Builds a scene's listing from the statements in its traces.
//!
//! A listing is written like a diff. Each line has a margin of two columns: `+` marks a line that the protection adds,
//! which the other side leaves out, and `>` a line that decides. The rest is a comment, or a [pattern] that a statement
//! of the step must match. So a listing can shorten what ran, but cannot show anything else. A pattern may end in a
//! remark, after ` -- `. The page draws a comment as code if it begins with `if`, `else`, `while`, `for` or `always`.
//!
//! People copy listings. Each keeps its transaction's bounds, its guards and its branches, and `…` hides only what
//! correctness does not need.

mod afterwards;
mod consumer;
mod events;
pub(crate) mod manual;
mod outbox;
mod pattern;
mod writes;

use model::shop::scenes::{CHAPTERS, SceneSpec};
use model::shop::{ActionResult, CodeLine, Listing, StepKind, Trace, TraceStep};

/// The width of a line's margin, with the space after it.
const MARGIN: usize = 3;

// The versions of an order's events.
const PLACED: u8 = 1;
const PAID: u8 = 2;
const SHIPPED: u8 = 3;

/// Writes a side's listing; `None` if the traces lack one of its steps or statements.
type Writer = fn(&Played<'_>) -> Option<Code>;

/// The writer of each scene, in the order of [`CHAPTERS`].
const WRITERS: &[(&str, Writer)] = &[
    ("lost-update", writes::race),
    ("row-lock", writes::race),
    ("mutex", writes::race),
    ("fencing", writes::paused_holder),
    ("hot-key", writes::queued_order),
    ("compensation", events::cancellation),
    ("late-event", events::late_event),
    ("gap", events::gap),
    ("partitioning", events::slow_consumer),
    ("new-partition", events::moved_key),
    ("dead-letter", events::dead_letter),
    ("retried-request", writes::retried_request),
    ("second-delivery", events::second_delivery),
    ("dual-write", outbox::service_crash),
    ("broker-outage", outbox::outage),
    ("relay-crash", outbox::relay_crash),
    ("read-your-write", afterwards::read_back),
    ("replay", afterwards::replay),
];

// A scene without its listing does not compile.
const _: () = {
    let mut chapters = CHAPTERS;
    let mut index = 0;
    while let [chapter, later_chapters @ ..] = chapters {
        let mut scenes = chapter.scenes;
        while let [scene, later_scenes @ ..] = scenes {
            let has_writer = index < WRITERS.len() && WRITERS[index].0.eq_ignore_ascii_case(scene.name);
            assert!(has_writer, "WRITERS must name every scene, in the order of CHAPTERS");
            scenes = later_scenes;
            index += 1;
        }
        chapters = later_chapters;
    }
};

/// One side of a scene, with or without the protection, after it has ended.
struct Played<'a> {
    verdict: &'a ActionResult,
    /// The trace of the first order.
    trace: &'a Trace,
    traces: &'a [Trace],
    /// Whether the audit has found no damage.
    is_intact: bool,
}

/// The listing of a side that has ended with `verdict`; `None` if the traces lack one of its steps or statements.
pub(crate) fn listing(scene: &SceneSpec, verdict: &ActionResult, traces: &[Trace]) -> Option<Listing> {
    let (_, write) = WRITERS.iter().find(|(name, _)| *name == scene.name)?;
    let trace = traces.first()?;
    let is_intact = verdict.anomalies.total() == 0;
    let played = Played { verdict, trace, traces, is_intact };
    Some(write(&played)?.listing)
}

/// The first step of a kind.
fn first(trace: &Trace, kind: StepKind) -> Option<&TraceStep> {
    trace.steps.iter().find(|step| step.kind == kind)
}

/// The steps of a kind that concern one event.
fn steps(trace: &Trace, kind: StepKind, version: u8) -> impl Iterator<Item = &TraceStep> {
    trace.steps.iter().filter(move |step| step.kind == kind && step.version == Some(version))
}

/// The first step of a kind that concerns one event.
fn step(trace: &Trace, kind: StepKind, version: u8) -> Option<&TraceStep> {
    steps(trace, kind, version).next()
}

/// A listing that is being written.
struct Code {
    listing: Listing,
    /// Whether this side has the lines that the protection adds.
    is_protected: bool,
}

impl Code {
    fn new(title: impl Into<String>, trace: &Trace, is_protected: bool) -> Self {
        let listing = Listing { title: title.into(), order_id: trace.order_id, ..Listing::default() };
        Self { listing, is_protected }
    }

    /// Reads a line's margin; `None` if this side does not have the line.
    fn line(&self, step: &TraceStep, written: &str) -> Option<CodeLine> {
        let (margin, text) = written.split_at_checked(MARGIN)?;
        let is_added = margin.contains('+');
        if is_added && !self.is_protected {
            return None;
        }
        let (text, remark) = match text.split_once(" -- ") {
            Some((text, remark)) => (text, Some(remark)),
            None => (text, None),
        };
        Some(CodeLine {
            seq: step.seq,
            text: text.to_owned(),
            remark: remark.map(str::to_owned),
            is_added,
            decides: margin.contains('>'),
            ..CodeLine::default()
        })
    }

    /// Adds a line that is no statement of the trace.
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
            line.text = text.to_owned();
            line.statement = Some(shown.whole.clone());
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

    /// Marks the last statement or comment as not reached at this step.
    fn skipped_at(&mut self, step: &TraceStep) {
        for line in self.listing.lines.iter_mut().rev() {
            line.seq = step.seq;
            line.is_skipped = true;
            // Only the first line of a statement is not indented.
            if !line.text.starts_with(' ') {
                break;
            }
        }
        self.result("not run this time");
    }

    fn caveat(&mut self, text: &str) {
        self.listing.caveat = Some(text.to_owned());
    }

    fn change_last(&mut self, change: impl FnOnce(&mut CodeLine)) {
        if let Some(line) = self.listing.lines.last_mut() {
            change(line);
        }
    }
}
