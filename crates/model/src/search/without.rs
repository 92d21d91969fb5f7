//! Compares a run with the same run without its injected fault.

use crate::explanation::Suggestion;
use crate::journal::verdict::Verdict;
use crate::journal::wire::RunSummary;
use crate::spec::catalog::Catalog;
use crate::spec::{InjectedFault, Spec};

/// Links to the latest of `others` that differs only by having one fault less, and says how the verdicts differ.
/// `others` are earlier runs, the latest first.
pub fn beside(
    run: &RunSummary,
    verdict: &Verdict,
    others: &[RunSummary],
    catalog: &Catalog,
) -> Option<Suggestion> {
    // Manual moves are not in the spec, so they may be the difference.
    if run.spec.schedule.is_manual() {
        return None;
    }
    // An interrupted run has neither held nor broken.
    let is_decided = |verdict: &&Verdict| verdict.undecided().is_empty();
    let (other, before, fault) = others.iter().filter(|_| is_decided(&verdict)).find_map(|other| {
        let before = other.verdict.as_ref().filter(is_decided)?;
        Some((other, before, one_more(&run.spec, &other.spec)?))
    })?;
    let title = format!("The same run without \u{201c}{} {}\u{201d}", fault.name(), fault.place());
    Some(Suggestion {
        title,
        text: changed(before, verdict, catalog),
        address: format!("/runs/{}", other.id),
        spec: None,
        fix: None,
    })
}

/// The fault that only one of two specs has, if they differ in nothing else but pace.
fn one_more<'a>(spec: &'a Spec, other: &Spec) -> Option<&'a InjectedFault> {
    let is_only_difference = |fault: &&InjectedFault| {
        let mut without = Spec { pace: other.pace, ..spec.clone() };
        let place = without.faults.iter().position(|one| one == *fault);
        place.map(|place| without.faults.remove(place));
        without == *other
    };
    spec.faults.iter().rev().find(is_only_difference)
}

fn changed(before: &Verdict, now: &Verdict, catalog: &Catalog) -> String {
    let title = |name: &String| catalog.invariant(name).map_or(name.clone(), |card| card.title.clone());
    let broken = |verdict: &Verdict| verdict.broken().into_iter().map(|(name, _)| name).collect::<Vec<_>>();
    let (before, now) = (broken(before), broken(now));
    let named = |names: &[String], others: &[String], is_in: bool| {
        let titles = names.iter().filter(|name| others.contains(name) == is_in).map(title);
        titles.map(|title| format!("\u{201c}{title}\u{201d}")).collect::<Vec<_>>().join(" and ")
    };
    let (new, gone, both) =
        (named(&now, &before, false), named(&before, &now, false), named(&now, &before, true));
    let parts = [(new, "held there"), (gone, "broke there but not here"), (both, "also broke there")];
    let parts: Vec<String> = parts
        .into_iter()
        .filter(|(titles, _)| !titles.is_empty())
        .map(|(titles, what)| format!("{titles} {what}."))
        .collect();
    if parts.is_empty() { "Every invariant held there too.".to_owned() } else { parts.join(" ") }
}
