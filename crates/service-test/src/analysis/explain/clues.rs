//! Collects the evidence that a report shows when it has no fix. A clue states a fact of the run, and claims no cause.

use fake_brokers::BrokerStep;
use sql_check::Cause;

use super::effects::{Effect, EffectBody};
use super::history::History;
use super::marks::Marks;
use super::{Mask, locks};
use crate::report::Output;
use crate::step::{Statement, Step};

/// The SQLSTATE of each statement that follows an error in its transaction.
const IN_FAILED_TRANSACTION: &str = "25P02";
const ERROR_WORDS: [&str; 12] = [
    "error",
    "exception",
    "fail",
    "panic",
    "fatal",
    "warn",
    "cannot",
    "could not",
    "invalid",
    "unknown",
    "skip",
    "ignor",
];

/// The clues of a run, each as a sentence with its steps. What a passing serial run has too is no clue.
pub(super) fn of(history: &History, mask: Mask) -> Vec<Cause> {
    [unrouted_message(history), failed_statement(history), printed_error(history, mask)]
        .into_iter()
        .flatten()
        .collect()
}

/// Whether the step is a publish that matched no binding. Only an exchange of RabbitMQ can drop one.
pub(crate) fn is_unrouted(step: &BrokerStep) -> bool {
    step.act == fake_brokers::Act::Publish && step.places.is_empty()
}

fn unrouted_message(history: &History) -> Option<Cause> {
    let is_dropped = |effect: &&Effect| matches!(effect.body, EffectBody::Publish(step) if is_unrouted(step));
    let is_usual = |effect: &Effect| {
        history.evidence.serial_differences.is_some()
            && history.serial_effects.iter().filter(is_dropped).any(|usual| usual.shape == effect.shape)
    };
    let publish = history.effects.iter().filter(is_dropped).find(|effect| !is_usual(effect))?;
    let (name, noun) = (history.name(publish.step), publish.noun(&history.relevance));
    let sentence = format!(
        "{name}'s {noun} reached no queue, because no binding matches it. RabbitMQ confirms such a message too, and returns it only if it is published as `mandatory`."
    );
    Some(Cause::with_steps(sentence, vec![publish.step]))
}

/// The run's last deadlock, or else its last failed statement.
fn failed_statement(history: &History) -> Option<Cause> {
    let steps = history.steps.keys();
    if let Some(victim) = steps.clone().rfind(|step| history.error_code(*step) == Some(locks::DEADLOCK)) {
        return Some(locks::deadlock(history, victim).cause);
    }
    let is_usual = |own: &Statement| {
        let mut serial = history.evidence.serial_steps.iter().filter_map(Step::statement);
        history.evidence.serial_differences.is_some()
            && serial.any(|usual| usual.source == own.source && usual.error.is_some())
    };
    steps.rev().find_map(|step| {
        let statement = history.statement(step)?;
        let error = statement
            .error
            .as_ref()
            .filter(|error| error.code != IN_FAILED_TRANSACTION && !is_usual(statement))?;
        let sentence =
            format!("{}'s last SQL error was {}: {}", history.name(step), error.code, error.message);
        Some(Cause::with_steps(sentence, vec![step]))
    })
}

/// The last printed line that reads like an error, or else the last that the passing serial run did not print.
fn printed_error(history: &History, mask: Mask) -> Option<Cause> {
    // After a 5xx or an exit, the report quotes the output anyway.
    if history.relevance.is_about_a_failure {
        return None;
    }
    let lines_of = |output: &Output| {
        // A secret may span lines, so the text is masked as a whole. Indented lines are frames of a stack.
        let mut text = output.text.clone();
        mask(&mut text);
        let lines = text
            .lines()
            .filter(|line| !line.starts_with(char::is_whitespace) && line.contains(char::is_alphabetic));
        lines.map(|line| (output.process.clone(), line.to_owned())).collect::<Vec<_>>()
    };
    let letters = |line: &str| line.replace(|letter: char| !letter.is_alphabetic(), "");
    let usual: Vec<_> =
        history.evidence.passing_output.iter().flat_map(lines_of).map(|(_, line)| letters(&line)).collect();
    let is_error = |line: &str| ERROR_WORDS.iter().any(|word| line.to_lowercase().contains(word));
    let can_compare = history.evidence.serial_differences.is_some();
    let (process, line) = (history.evidence.output.iter().flat_map(lines_of))
        .filter(|(_, line)| (can_compare || is_error(line)) && !usual.contains(&letters(line)))
        .filter(|(_, line)| !line.to_lowercase().contains("deprecat"))
        .max_by_key(|(_, line)| is_error(line))?;
    Some(Cause::with_steps(format!("The process of {process} printed: {line}"), Vec::new()))
}
