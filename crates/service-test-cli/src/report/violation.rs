//! Words what a run of a service has broken, with the built-in invariants of `test`.

use service_test::{EXIT_INVARIANT, STATUS_INVARIANT, STATUSES_INVARIANT, STUCK_INVARIANT, Summary, Tested};
use sql_check::{BrokenInvariant, Ending, Explanation, SERIAL_INVARIANT, Violation};

/// What the counterexample of a test has broken, and how long the test waited for a repair.
pub fn violation(tested: &Tested) -> Option<Violation> {
    let report = &tested.report;
    let summary = tested.details.summary.as_ref();
    let mut violation = violation_of_run(report.ending.as_ref()?, report.explanation.as_ref(), summary)?;
    if let Some(waited_ms) = tested.waited_ms {
        let values = violation.values.as_deref().unwrap_or("It stayed so");
        violation.values = Some(format!("{values}, even after {} s", waited_ms as f64 / 1_000.0));
    }
    Some(violation)
}

/// What one run has broken. The invariants of the test file come first, because the reader has written them.
pub fn violation_of_run(
    ending: &Ending,
    explanation: Option<&Explanation>,
    summary: Option<&Summary>,
) -> Option<Violation> {
    let mut own = Vec::new();
    let mut built_in = Vec::new();
    for (index, name) in ending.broken().iter().enumerate() {
        let mut invariant = broken_invariant(name, ending, explanation);
        // The summary speaks of the first, and can also compare with a serial order. The values that an
        // invariant's own query shows are the same in both.
        let has_own_values = explanation.is_some_and(|explanation| explanation.value_of(name).is_some());
        if index == 0 && !has_own_values {
            invariant.values = summary.and_then(|summary| summary.values.clone()).or(invariant.values);
        }
        if name == SERIAL_INVARIANT || failure(name).is_some() {
            built_in.push(invariant);
        } else {
            own.push(invariant);
        }
    }
    own.append(&mut built_in);
    let mut violation = Violation::new(&own)?;
    if let Some(anomaly) = summary.and_then(|summary| summary.anomaly.as_ref()) {
        violation.values = Some(match violation.values {
            Some(values) => format!("{values} ({anomaly})"),
            None => format!("Anomaly: {anomaly}"),
        });
    }
    Some(violation)
}

fn broken_invariant(name: &str, ending: &Ending, explanation: Option<&Explanation>) -> BrokenInvariant {
    let Some(failure) = failure(name) else { return BrokenInvariant::of(name, ending, explanation) };
    // In the place of a query's result, these invariants have a sentence on what happened.
    let result = ending.invariants.iter().find(|result| result.name == name);
    BrokenInvariant { name: failure.to_owned(), values: result.map(|result| result.returned.clone()) }
}

/// What went wrong, if `name` is that of an invariant that only `test` has.
fn failure(name: &str) -> Option<&'static str> {
    match name {
        STATUSES_INVARIANT => Some("no serial order gives these statuses"),
        STATUS_INVARIANT => Some("a request fails with a 5xx, or gets no response"),
        EXIT_INVARIANT => Some("the service exits"),
        STUCK_INVARIANT => Some("work is stuck"),
        _ => None,
    }
}
