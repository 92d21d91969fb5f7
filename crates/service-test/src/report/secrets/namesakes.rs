//! Keeps names readable that are spelled like a secret, as when `payments` is a table, a worker and a development password.
//!
//! Such a secret is masked only where it stands as a value.

use super::{Mask, Secrets, UNNAMED_BYTES_MIN, names};
use crate::file::Parts;
use crate::step::tokens;
use crate::step::{StepBody, Steps};

/// Last words of environment variables, as in `DB_USER`, whose value is a name and so should stay readable.
const NAME_WORDS: [&str; 11] = [
    "DB",
    "DATABASE",
    "PGDATABASE",
    "SCHEMA",
    "TABLE",
    "USER",
    "USERNAME",
    "TOPIC",
    "QUEUE",
    "EXCHANGE",
    "GROUP",
];
/// How many words before a value are searched for a secret's name, as in "the password is".
const WORDS_BEFORE: usize = 2;

impl Secrets {
    pub(super) fn learn_names_of_file(&mut self, file: &Parts) {
        for service in &file.services {
            self.learn_name(&service.name);
        }
        for worker in &file.workers {
            self.learn_name(&worker.name);
        }
        for session in &file.sessions {
            self.learn_name(&session.name);
        }
        for database in &file.databases {
            self.learn_name(&database.name);
        }
        for topic in &file.topics {
            self.learn_name(&topic.name);
        }
        for invariant in &file.invariants {
            self.learn_identifiers(&invariant.sql.text);
        }
        for sql in file.setups().filter_map(|(_, setup)| setup.sql.as_ref()) {
            self.learn_identifiers(&sql.text);
        }
    }

    pub(super) fn learn_name_in_variable(&mut self, variable: &str, value: &str) {
        let last_word = variable.trim_end_matches("_NAME").rsplit('_').next().unwrap_or_default();
        if NAME_WORDS.contains(&last_word) && !names::is_suspect(variable) {
            self.learn_name(value);
        }
    }

    /// Records which secrets are also the name of a table, column, queue or topic in these steps.
    pub(crate) fn learn_names(&mut self, steps: &Steps) {
        if !self.known.keys().any(|secret| may_be_name(secret)) {
            return;
        }
        for step in steps {
            match &step.body {
                StepBody::Statement(statement) => {
                    // A statement with a syntax error may have a value outside its quotes.
                    if statement.error.is_none() {
                        self.learn_identifiers(&statement.source);
                    }
                    for change in &statement.changes {
                        self.learn_name(&change.table.name);
                    }
                }
                StepBody::Broker(step) => {
                    for name in step.places.iter().chain([&step.subject]) {
                        self.learn_name(name);
                    }
                }
                _ => {}
            }
        }
    }

    fn learn_identifiers(&mut self, sql: &str) {
        for name in tokens::as_written(sql).iter().flatten().filter_map(tokens::name) {
            self.learn_name(name);
        }
    }

    fn learn_name(&mut self, name: &str) {
        for part in name.split(|letter: char| !letter.is_alphanumeric()).chain([name]) {
            if may_be_name(part) && matches!(self.known.get(part), Some(Mask::Plain)) {
                self.namesakes.insert(part.to_owned());
            }
        }
    }
}

/// Whether a secret could also be an ordinary name. A long one with digits or capitals is taken as random.
fn may_be_name(text: &str) -> bool {
    let is_short = text.len() < UNNAMED_BYTES_MIN;
    text.starts_with(char::is_alphabetic)
        && text.chars().all(|letter| {
            letter.is_lowercase() || "_-.".contains(letter) || is_short && letter.is_alphanumeric()
        })
}

/// Whether the word between `before` and `after` is used as a value rather than a name: it is a whole cell,
/// an SQL string, or follows a secret's name.
pub(super) fn is_value(before: &str, after: &str) -> bool {
    let line = before.rsplit('\n').next().unwrap_or_default();
    let words = line.split_whitespace().rev().take(WORDS_BEFORE);
    let mut words = words.take_while(|word| !word.eq_ignore_ascii_case("from"));
    before.is_empty() && after.is_empty()
        || before.ends_with('\'') && after.starts_with('\'')
        || words.any(|word| names::kind(word).is_some())
}
