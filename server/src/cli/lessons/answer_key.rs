//! Runs a lesson's questions, and compares what the file claims with the journals.

use std::collections::BTreeSet;
use std::time::Duration;

use lab_runner::LabRunner;
use model::explanation::Explainer;
use model::journal::event::{Entry, Event, Value};
use model::journal::verdict::Verdict;
use model::shop::scenes::SceneSpec;
use model::spec::catalog::Catalog;
use model::spec::names::{
    CANCELLED, CONFIRMED, DECLINED, NOTHING, OPEN, PARCELS, PAYMENTS, RESERVATIONS, TAKEN,
};
use model::spec::{Pace, Spec};
use model::teaching::lesson::Fact;
use model::teaching::lesson_file::{LessonFile, Picture, Question, check_name};

use super::names::valid_spec;
use super::{Mistake, at};

/// The time limit of one run.
const RUN_MAX: Duration = Duration::from_secs(60);
/// The longest journal of a question. Its picture goes into the lesson's page.
const ENTRIES_MAX: usize = 1_000;
/// The most skipped faults and steps that are named for one question.
const SKIPPED_MAX: usize = 6;

/// The result of a question without a mistake.
pub(super) enum Outcome {
    /// The run supports the key, but has skipped these faults and steps. A fix often rules out those of its failure.
    Confirmed { skipped: Vec<String> },
    /// The question needs a missing engine, as this sentence says.
    Untested(String),
}

/// Checks that the run supports the marked answer and no other, and has the facts and the step that the file names.
pub(super) async fn check(question: &Question, key: &str, lab: &LabRunner) -> Result<Outcome, Mistake> {
    let catalog = lab.catalog();
    let spec = valid_spec(&question.run, key, &catalog)?;
    if let Some(engine) = catalog.missing_engine(&spec) {
        return Ok(Outcome::Untested(format!("it needs {}. {}", engine.title, engine.remedy)));
    }
    let (entries, verdict) = run(spec.clone(), lab).await.map_err(at(format!("{key}.run")))?;
    let missed = missed_faults(&spec, &entries, &verdict, &catalog);
    // A lab's link may list a fault for each of its strategies, so one that strikes is enough there.
    let is_link = question.run.link.is_some();
    if let Some(fault) = missed.first().filter(|_| !is_link || missed.len() == spec.faults.len()) {
        let message = format!(
            "the fault \"{fault}\" never strikes in this run. Move it to a step that the run takes, or remove it."
        );
        let field = if is_link { "link" } else { "given" };
        return Err(at(format!("{key}.run.{field}"))(message));
    }
    for (index, answer) in question.answers.iter().enumerate() {
        check_read(&answer.fact, &entries).map_err(at(format!("{key}.answers[{index}]")))?;
    }
    for (index, fact) in question.shows.iter().enumerate() {
        check_read(fact, &entries).map_err(at(format!("{key}.shows[{index}]")))?;
    }
    let is_shown = |fact: &Fact| fact.is_shown(&entries, &verdict);
    if question.answers.iter().any(|answer| answer.right != is_shown(&answer.fact)) {
        let message = wrong_key(question, &entries, &verdict);
        return Err(at(format!("{key}.answers[{}]", question.right()))(message));
    }
    if let Some((index, fact)) = question.shows.iter().enumerate().find(|(_, fact)| !is_shown(fact)) {
        let message = format!("the run does not show \"{fact}\", but {}.", found(fact, &entries, &verdict));
        return Err(at(format!("{key}.shows[{index}]"))(message));
    }
    check_picture(&question.picture, key, &entries)?;
    let steps = entries.iter().filter_map(|entry| match &entry.event {
        Event::Departed { choice, .. } => Some(choice.clone()),
        _ => None,
    });
    Ok(Outcome::Confirmed { skipped: missed.into_iter().chain(steps).take(SKIPPED_MAX).collect() })
}

/// The faults of a spec that never struck, as `run.given` writes them.
fn missed_faults(spec: &Spec, entries: &[Entry], verdict: &Verdict, catalog: &Catalog) -> Vec<String> {
    let mut explainer = Explainer::new(spec, verdict, catalog);
    entries.iter().for_each(|entry| explainer.see(entry));
    explainer.pending_faults().iter().map(|fault| format!("{} {}", fault.name(), fault.place())).collect()
}

/// Refuses a misspelled table or state. Its fact would be false in every run, and could hide a second true answer.
fn check_read(fact: &Fact, entries: &[Entry]) -> Result<(), String> {
    let Fact::Found { table, state, .. } = fact else { return Ok(()) };
    // A wrong answer may name a part of the saga that this run never reaches.
    let mut tables = BTreeSet::from([RESERVATIONS, PAYMENTS, PARCELS]);
    let mut states = BTreeSet::from([NOTHING, TAKEN, DECLINED, CANCELLED, OPEN, CONFIRMED]);
    for entry in entries {
        let (row, fields) = match &entry.event {
            Event::Looked { row, found } => (row, found.as_ref()),
            Event::Stored { row, now, .. } => (row, Some(now)),
            _ => continue,
        };
        tables.insert(row.table.as_str());
        if let Some(Value::Text(seen)) = fields.and_then(|fields| fields.get("state")) {
            states.insert(seen.as_str());
        }
    }
    check_name("table", table, tables)?;
    if state.is_empty() { Ok(()) } else { check_name("state", state, states) }
}

fn check_picture(picture: &Picture, key: &str, entries: &[Entry]) -> Result<(), Mistake> {
    let mut known: BTreeSet<String> = entries.iter().filter_map(step_of).collect();
    for (field, stop) in [("before", &picture.before), ("after", &picture.after)] {
        let Some(stop) = stop else { continue };
        check_name("step", stop, &known).map_err(at(format!("{key}.picture.{field}")))?;
    }
    for entry in entries {
        let kind_of_step = entry.step.as_deref().and_then(|step| step.split('#').next());
        known.extend(kind_of_step.into_iter().chain([entry.event.name()]).map(str::to_owned));
    }
    for (field, names) in [("with", &picture.with), ("without", &picture.without)] {
        for name in names {
            check_name("step or event", name, &known).map_err(at(format!("{key}.picture.{field}")))?;
        }
    }
    Ok(())
}

/// Checks that each run of the lesson's scene ends as its side should.
pub(super) async fn check_sides(lesson: &LessonFile, lab: &LabRunner) -> Result<(), Mistake> {
    let Some(scene) = lesson.scene.as_deref().and_then(SceneSpec::opening) else { return Ok(()) };
    for (index, (side, expected)) in lesson.sides.iter().zip(scene.sides).enumerate() {
        let key = format!("side[{index}]");
        let spec = valid_spec(&side.run, &key, &lab.catalog())?;
        let (_, verdict) = run(spec, lab).await.map_err(at(key.as_str()))?;
        if verdict.is_broken() != expected.breaks() {
            let ending = if expected.breaks() { "break an invariant" } else { "hold" };
            return Err(at(key)(format!("the run of the side {:?} must {ending}.", expected.label)));
        }
    }
    Ok(())
}

async fn run(spec: Spec, lab: &LabRunner) -> Result<(Vec<Entry>, Verdict), String> {
    let running = lab.run_headless(Spec { pace: Pace::Instant, ..spec }, |_| ());
    let ended = tokio::time::timeout(RUN_MAX, running).await;
    let ended = ended.map_err(|_| format!("the run took more than the limit of {} s.", RUN_MAX.as_secs()))?;
    let entries = ended.map_err(|error| format!("the run did not start: {error}"))?;
    if entries.len() > ENTRIES_MAX {
        return Err(format!(
            "the run's journal has more than the limit of {ENTRIES_MAX} entries. Use a smaller run."
        ));
    }
    let ending = entries.iter().find_map(|entry| match &entry.event {
        Event::Interrupted { reason } => Some(Err(format!("the run was interrupted: {reason}"))),
        Event::Verdict(verdict) => Some(Ok(Verdict::clone(verdict))),
        _ => None,
    });
    let verdict = ending.unwrap_or_else(|| Err("the run has no verdict.".to_owned()))?;
    Ok((entries, verdict))
}

fn step_of(entry: &Entry) -> Option<String> {
    Some(format!("{}/{}", entry.actor.as_deref()?, entry.step.as_deref()?))
}

fn wrong_key(question: &Question, entries: &[Entry], verdict: &Verdict) -> String {
    let marked = &question.answers[question.right()];
    let supported = question.answers.iter().filter(|answer| answer.fact.is_shown(entries, verdict));
    let supported = Vec::from_iter(supported.map(|answer| format!("{:?} ({})", answer.text, answer.fact)));
    let supported = if supported.is_empty() {
        format!("no answer. It shows {}", found(&marked.fact, entries, verdict))
    } else {
        supported.join(" and ")
    };
    format!(
        "{} marks {:?} ({}) as its one right answer, but the run supports {supported}.",
        question.id, marked.text, marked.fact
    )
}

/// Says what a run shows in place of a fact.
fn found(fact: &Fact, entries: &[Entry], verdict: &Verdict) -> String {
    let candidates: Vec<Fact> = match fact {
        Fact::Times { event, actor, .. } => (0..=entries.len() as u64)
            .map(|times| Fact::Times { event: event.clone(), actor: actor.clone(), times })
            .collect(),
        Fact::Found { .. } => return "no such read".to_owned(),
        Fact::AllHold | Fact::Breaks(_) => {
            let breaks = verdict.judgements.iter().map(|judgement| Fact::Breaks(judgement.invariant.clone()));
            breaks.chain([Fact::AllHold]).collect()
        }
    };
    let shown = candidates.iter().filter(|fact| fact.is_shown(entries, verdict));
    let shown = Vec::from_iter(shown.map(|fact| format!("\"{fact}\"")));
    if shown.is_empty() { "an undecided verdict".to_owned() } else { shown.join(" and ") }
}
