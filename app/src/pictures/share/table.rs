//! Makes the timeline of a table of steps, so that a table is shared as the same picture.

use check_report::{Step, is_folded};

use crate::pictures::step_view::{Kind, Line, State, Trace};
use crate::pictures::timeline::{Action, Moment, Timeline, labels};

/// The timeline of a table with any number of lanes. `trace` has the lines of `steps`, and must not be folded.
pub fn timeline_of_table(trace: &Trace, steps: &[Step]) -> Timeline {
    let mut moments: Vec<Moment> = Vec::new();
    for line in &trace.lines {
        // A crash of the whole service has no lane, and follows the step before it.
        let Some(lane) = line.lane.or(moments.last().map(|last| last.lane)) else { continue };
        moments.push(Moment::new(lane, action(line, steps), line.clone()));
    }
    Timeline::new(trace.lanes.clone(), moments)
}

fn action(line: &Line, steps: &[Step]) -> Action {
    if line.kind == Kind::Fault {
        return Action::Fault(labels::CRASHES.to_owned());
    }
    let Some((index, step)) = line.step.and_then(|index| Some((index, steps.get(index)?))) else {
        return Action::Other(line.sentence.clone().unwrap_or_default());
    };
    match Action::of_statement(step, line, is_folded(steps, index + 1)) {
        // The table shows what a read returned, and a lost update cannot be seen without it.
        Action::Other(label) if line.state == State::Done && step.rows.len() == 1 => {
            Action::Other(format!("{label}\n{}", line.results.join(", ")))
        }
        action => action,
    }
}
