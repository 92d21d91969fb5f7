//! Makes the timeline of the saved report.
//!
//! `interleave test` labels a chip by its step's role, which its JSON does not have. So the labels are listed here.

use super::Report;
use crate::pictures::timeline::{Action, Level, Moment, Timeline, labels};

/// For each line of the summary: how its text begins, and its chip. A test compares the two.
fn chips() -> [(&'static str, Action); 13] {
    let charge = || Action::CommittedWrite(labels::sets("charged", Some("0"), "49"));
    [
        ("POST /orders", Action::Other("POST /orders".into())),
        ("\u{2026} 3 statements", Action::Other("3 statements".into())),
        ("201", Action::Other("201".into())),
        ("delete from outbox", Action::CommittedWrite(labels::deletes("outbox", 1))),
        ("publishes message 1", Action::Message(labels::PUBLISHES.into())),
        ("receives message 1 from", Action::Message(labels::RECEIVES.into())),
        ("expire", Action::Fault(labels::LOSES_PARTITION.into())),
        ("the broker takes back", Action::Aside(String::new())),
        ("begin; update accounts", charge()),
        ("commits offset 1 of orders/0, and is refused", Action::Failure("offset commit refused".into())),
        ("receives message 1 again", Action::Message(labels::RECEIVES_AGAIN.into())),
        ("begin; update accounts", charge()),
        ("commits offset 1", Action::Other(labels::COMMITS_OFFSET.into())),
    ]
}

/// Indexes into [`chips`].
const PUBLISH: usize = 4;
const DELIVERY: usize = 5;
const REDELIVERY: usize = 10;

pub(super) fn timeline(report: &Report) -> Timeline {
    let trace = report.trace();
    let mut moments = Vec::new();
    for (index, (line, (_, action))) in trace.lines.into_iter().zip(chips()).enumerate() {
        let mut moment = Moment::new(line.lane.unwrap_or_default(), action, line);
        moment.source = [DELIVERY, REDELIVERY].contains(&index).then_some(PUBLISH);
        moment.is_repeat = index == REDELIVERY;
        moments.push(moment);
    }
    let mut timeline = Timeline::new(trace.lanes, moments);
    timeline.level = level(report);
    timeline
}

/// The wrong cell, after each step that changes it.
fn level(Report { summary, changes, .. }: &Report) -> Option<Level> {
    let row = summary.rows.first()?;
    let cell = row.cells.first()?;
    let value_after = |step: usize| {
        let changed = changes.get(step)?.iter().find(|changed| changed.table == row.table)?;
        changed.cells.iter().find(|changed| changed.column == cell.column)?.new.clone()
    };
    let mut level = Level::new(format!("{}, {}", row.table, row.key), cell.column.clone(), cell.old.clone());
    let lines = summary.lines.iter().enumerate();
    level.changes = lines.filter_map(|(index, line)| Some((index, value_after(line.step?)?))).collect();
    level.anomaly = Some(summary.anomaly.clone());
    Some(level)
}

#[cfg(test)]
mod tests {
    use super::super::SAVED;
    use super::*;

    #[test]
    fn each_chip_stands_for_its_line_of_the_saved_report() {
        let report: Report = serde_json::from_str(SAVED).unwrap();
        assert_eq!(report.summary.lines.len(), chips().len());
        for (line, (start, _)) in report.summary.lines.iter().zip(chips()) {
            assert!(line.text.starts_with(start), "{start}: {}", line.text);
        }
        assert_eq!(level(&report).unwrap().changes, [(8, "49".to_owned()), (11, "98".to_owned())]);
    }
}
