//! Labels a statement of SQL by its verb and its table, and makes the timeline of a script's run.

use check_report::Step;

use super::{ACTORS_MIN, Action, Moment, Timeline, labels};
use crate::pictures::step_view::{Kind, Line, State, Trace};
use crate::ui::lexer::{self, SQL};

/// The words of a statement outside its strings and comments, in lower case. A semicolon is a word.
fn tokens(sql: &str) -> Vec<String> {
    let mut words = Vec::new();
    for (kind, token) in SQL.tokens(sql) {
        match kind {
            // A name loses its schema.
            lexer::Kind::Other if token == "." => drop(words.pop()),
            lexer::Kind::Other if token != ";" => {}
            lexer::Kind::Comment | lexer::Kind::Section => {}
            lexer::Kind::Value if token.starts_with('\'') => {}
            _ => words.push(token.trim_matches(['"', '`']).to_lowercase()),
        }
    }
    words
}

impl Action {
    /// What the line of a statement shows. `commits` tells whether a write is committed by the end of that line.
    pub fn of_statement(step: &Step, line: &Line, commits: bool) -> Self {
        match (line.state, &step.error) {
            (State::Waits, _) => {
                return Self::Wait(waits(step.waits_for.as_deref().unwrap_or_default()));
            }
            (_, Some(error)) => return Self::Failure(fails(&error.code)),
            _ => {}
        }
        let tokens = tokens(&step.sql);
        // A BEGIN and settings may precede the statement.
        let statement =
            tokens.split(|token| token == ";").rfind(|words| !words.is_empty()).unwrap_or_default();
        let statement = Vec::from_iter(statement.iter().map(String::as_str));
        let after = |word: &str| {
            statement.windows(2).find(|pair| pair[0] == word && pair[1] != "select").map(|pair| pair[1])
        };
        let is_locking = statement.windows(2).any(|pair| matches!(pair, ["for", "update" | "share" | "no"]));
        let verb = match statement.first().copied().unwrap_or_default() {
            "with" if !is_locking => {
                let write = statement.iter().find(|word| ["insert", "update", "delete"].contains(word));
                write.copied().unwrap_or("select")
            }
            "with" => "select",
            verb => verb,
        };
        let rows = step.row_count.unwrap_or(1);
        let (table, label) = match (verb, after("into"), after("update"), after("from")) {
            ("begin" | "start", ..) => return Self::Begin,
            ("commit" | "end", ..) => return Self::Commit,
            ("rollback", ..) => return Self::Other("rolls back".to_owned()),
            ("insert", Some(table), ..) => (table, labels::inserts(table, rows)),
            ("update", _, Some(table), _) => (table, labels::updates(table)),
            ("delete", .., Some(table)) => (table, labels::deletes(table, rows)),
            ("select", .., Some(table)) if is_locking => return Self::Other(locks(table)),
            ("select", .., Some(table)) => return Self::Other(reads(table)),
            _ => return Self::Other(statement.iter().take(2).copied().collect::<Vec<_>>().join(" ")),
        };
        match (rows, commits) {
            (0, _) => Self::Other(unchanged(table)),
            (_, true) => Self::CommittedWrite(label),
            (_, false) => Self::Write(label),
        }
    }
}

impl Timeline {
    /// The timeline of a script's run, if it has too many sessions for columns. `trace` must not be folded.
    pub fn of_script(trace: &Trace, steps: &[Step]) -> Option<Self> {
        let moment = |line: &Line| {
            let Some(index) = line.step.filter(|_| line.kind != Kind::Fault) else {
                let last = trace.lines.iter().rev().find_map(|line| line.lane)?;
                return Some(Moment::new(last, Action::Fault(labels::CRASHES.to_owned()), line.clone()));
            };
            let commits = check_report::is_folded(steps, index + 1);
            Some(Moment::new(
                line.lane?,
                Action::of_statement(steps.get(index)?, line, commits),
                line.clone(),
            ))
        };
        let is_needed = trace.lanes.len() >= ACTORS_MIN && !trace.lines.is_empty();
        is_needed.then(|| Self::new(trace.lanes.clone(), trace.lines.iter().filter_map(moment).collect()))
    }
}

fn unchanged(table: &str) -> String {
    format!("{table} unchanged")
}

fn reads(table: &str) -> String {
    format!("reads {table}")
}

fn locks(table: &str) -> String {
    format!("locks {table}")
}

fn waits(holders: &[String]) -> String {
    match holders {
        [holder] => format!("waits for {holder}"),
        _ => "waits for a lock".to_owned(),
    }
}

fn fails(code: &str) -> String {
    format!("fails: {code}")
}
