//! Prints a verdict as a table or as JSON.

use model::checks::money_conserved;
use model::explanation::{Explanation, GuaranteeCheck, GuaranteeOutcome};
use model::journal::event::{Entry, Event, Header};
use model::journal::metrics::Metrics;
use model::journal::verdict::{Judgement, Ruling, Verdict};
use serde_json::json;
use text::{counted, counted_as};

use super::arguments::VerdictArguments;
use super::exit::{Exit, Failure};
use super::expectation::{Expectation, Outcome};
use super::{say, say_to_programs, warn};

/// The facts about a run that are printed with its verdict.
pub(super) struct RunDetails<'a> {
    /// The reason for the run's interruption, if there was one.
    pub cut: Option<&'a str>,
    /// Its explanation, if a catalog is available.
    pub explanation: Option<&'a Explanation>,
    /// For a journal that is judged again: whether its recorded verdict agrees.
    pub written_agrees: Option<bool>,
    /// Its journal, or at least the entries about skipped choices.
    pub entries: &'a [Entry],
}

/// Prints a verdict, and returns the exit code for the expectation.
pub(super) fn report(
    header: &Header,
    verdict: &Verdict,
    RunDetails { cut, explanation, written_agrees, entries }: RunDetails<'_>,
    arguments: &VerdictArguments,
) -> Result<Exit, Failure> {
    let is_incomplete = cut.is_some();
    let expectation = Expectation::read(&arguments.expect)?;
    expectation.check(&header.invariants)?;
    let exit = expectation.exit(verdict, is_incomplete);
    let outcome = Outcome::of(verdict, is_incomplete).name();
    let skipped = entries.iter().filter_map(|entry| match &entry.event {
        Event::Departed { choice, reason } => Some((choice, reason)),
        _ => None,
    });
    if arguments.json {
        let is_expected = exit == Exit::Fine;
        let mut json =
            json!({ "outcome": outcome, "as_expected": is_expected, "interrupted": cut, "verdict": verdict });
        json["skipped_choices"] =
            skipped.map(|(choice, reason)| json!({ "choice": choice, "reason": reason })).collect();
        if let Some(explanation) = explanation {
            json["story"] = json!(explanation);
        }
        if let Some(agrees) = written_agrees {
            json["written_verdict_agrees"] = json!(agrees);
        }
        say_to_programs(&format!("{json:#}\n"));
    } else {
        for (choice, reason) in skipped {
            warn(&format!("The choice {choice} was skipped: {reason}.").replace(char::is_control, " "));
        }
        if let Some(reason) = cut {
            warn(&format!("The run was interrupted: {}.", reason.trim_end_matches('.')));
        }
        // Without an explanation, the evidence is all there is to show.
        let brief = explanation.filter(|_| !arguments.verbose);
        let text = match brief {
            Some(explanation) => summary(header, verdict, outcome) + &explanation_text(explanation, verdict),
            None => table(header, verdict, outcome) + &explanation.map(details).unwrap_or_default(),
        };
        say(&text);
    }
    Ok(exit)
}

fn title(header: &Header) -> String {
    let spec = &header.spec;
    let engine = header.engines.get("store").map_or(spec.engine.store.as_str(), String::as_str);
    format!(
        "{} / {} on {engine}, {}, seed {}\n\n",
        spec.scenario,
        spec.strategy,
        spec.schedule.kind(),
        spec.seed
    )
}

/// Formats the rulings and the totals.
fn summary(header: &Header, verdict: &Verdict, outcome: &str) -> String {
    let row = |judgement: &Judgement| format!("  {:<9}  {}\n", ruling(judgement), judgement.invariant);
    let rows: String = verdict.judgements.iter().map(row).collect();
    format!("{}{rows}\n{}\nverdict: {outcome}\n", title(header), totals(header, &verdict.metrics))
}

/// Formats the rulings with their evidence, and all metrics.
fn table(header: &Header, verdict: &Verdict, outcome: &str) -> String {
    let width =
        verdict.judgements.iter().map(|judgement| judgement.invariant.len()).max().unwrap_or_default();
    let rows: String = verdict.judgements.iter().map(|judgement| row(judgement, width)).collect();
    let metrics = totals(header, &verdict.metrics) + &metrics(&verdict.metrics, header.spec.is_scheduled());
    format!("{}{rows}\n{metrics}\nverdict: {outcome}\n", title(header))
}

fn what_happened(explanation: &Explanation) -> String {
    let sentences: String =
        explanation.why.iter().map(|sentence| format!("  - {}\n", sentence.text)).collect();
    format!("\nWhat happened ([n] is a journal entry)\n{sentences}")
}

/// Formats the explanation, the most notable guarantee and the first run to try.
fn explanation_text(explanation: &Explanation, verdict: &Verdict) -> String {
    let mut text = what_happened(explanation);
    let is_notable = |guarantee: &&GuaranteeCheck| {
        matches!(guarantee.outcome, GuaranteeOutcome::OutsideItsPremises | GuaranteeOutcome::Contradicted)
            || verdict.holds() && guarantee.is_known_to_break()
    };
    if let Some(guarantee) = explanation.guarantee.iter().find(is_notable) {
        text += &format!("  - {}: {}\n", guarantee.title, guarantee.summary());
    }
    if let Some(step) = explanation.next.first() {
        let is_fix = verdict.is_broken() && step.address.starts_with("/labs/");
        let (label, how) =
            if is_fix { ("Fix", format!(" {}", step.text)) } else { ("Try next", String::new()) };
        text += &format!("\n{label}: {}.{how}\n  In `interleave serve`: {}\n", step.title, step.address);
    }
    text + "\nAdd --verbose for evidence, metrics and guarantees.\n"
}

/// Formats the explanation, every guarantee and every run to try.
fn details(explanation: &Explanation) -> String {
    let mut text = what_happened(explanation) + "\nGuarantees\n";
    for guarantee in &explanation.guarantee {
        text += &format!("  {}: {}\n", guarantee.title, guarantee.text);
    }
    text += "\nTry next, in `interleave serve`\n";
    for step in &explanation.next {
        text += &format!("  {}: {}\n    {}\n", step.title, step.text, step.address);
    }
    text
}

fn ruling(judgement: &Judgement) -> &'static str {
    match judgement.ruling {
        Ruling::Holds => "holds",
        Ruling::Broken => "BROKEN",
        Ruling::Undecided => "undecided",
    }
}

fn row(judgement: &Judgement, width: usize) -> String {
    let ruling = ruling(judgement);
    let mut text = format!("  {ruling:<9}  {:<width$}  {}\n", judgement.invariant, judgement.found);
    if judgement.ruling != Ruling::Holds {
        text += &format!("  {:<9}  {:<width$}  expected: {}\n", "", "", judgement.expected);
    }
    for piece in &judgement.evidence {
        text += &format!("  {:<9}  {:<width$}  entry {}: {}\n", "", "", piece.seq, piece.sentence);
    }
    text
}

/// Formats the numbers of operations and messages.
fn totals(header: &Header, metrics: &Metrics) -> String {
    let moves_money = header.invariants.iter().any(|name| name == money_conserved::CHECK.name);
    let refused = if moves_money { "declined for insufficient funds" } else { "sold out" };
    let mut lines = Vec::new();
    if metrics.operations > 0 {
        let operations = counted(metrics.operations, "operation");
        let rare = listed(&[
            (metrics.replayed, "answered with a stored response"),
            (metrics.sold_out, refused),
            (metrics.gave_up, "gave up"),
        ]);
        lines.push(format!("{operations}: {} done{rare}", metrics.done));
    }
    if metrics.published > 0 {
        let (published, deliveries) =
            (counted(metrics.published, "message"), counted_as(metrics.deliveries, "delivery", "deliveries"));
        let rare = listed(&[(metrics.redeliveries, "redelivered")]);
        lines.push(format!("{published} published, {deliveries}{rare}"));
    }
    lines.into_iter().map(|line| format!("  {line}\n")).collect()
}

fn metrics(metrics: &Metrics, is_scheduled: bool) -> String {
    let mut lines = Vec::new();
    let waits = if is_scheduled { "waits" } else { "waits (sampled)" };
    lines.push(format!(
        "conflicts {}, refusals {}, retries {}, wasted statements {}, {waits} {}, crashes {}",
        metrics.conflicts, metrics.refusals, metrics.retries, metrics.wasted, metrics.waits, metrics.crashes
    ));
    lines.push(format!(
        "{} ms in total, {} operations/s; latency p50 {} ms, p95 {} ms, p99 {} ms",
        ms(metrics.elapsed_us),
        metrics.operations_per_second,
        ms(metrics.p50_us),
        ms(metrics.p95_us),
        ms(metrics.p99_us),
    ));
    lines.into_iter().map(|line| format!("  {line}\n")).collect()
}

/// Lists the counts that are not zero.
fn listed(counts: &[(u64, &str)]) -> String {
    counts.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!(", {count} {what}")).collect()
}

fn ms(us: u64) -> String {
    format!("{:.1}", us as f64 / 1_000.0)
}

#[cfg(test)]
mod tests {
    use model::journal::event::{Entry, Event};

    use super::*;

    fn header() -> Header {
        let journal = include_str!("../../../crates/model/tests/golden/unprotected-sqlite.jsonl");
        let entry: Entry = serde_json::from_str(journal.lines().next().unwrap()).unwrap();
        let Event::Header(header) = entry.event else { panic!("a journal begins with its header") };
        *header
    }

    #[test]
    fn refusals_are_worded_for_the_scenario() {
        let metrics = Metrics { operations: 2, done: 1, sold_out: 1, ..Metrics::default() };
        assert_eq!(totals(&header(), &metrics), "  2 operations: 1 done, 1 sold out\n");
        let transfers = Header { invariants: vec![money_conserved::CHECK.name.into()], ..header() };
        assert_eq!(
            totals(&transfers, &metrics),
            "  2 operations: 1 done, 1 declined for insufficient funds\n"
        );
    }
}
