//! Tells a request that did its work from one that was only logged, where the status leaves that open.

use std::rc::Rc;

use sqlparser::dialect::PostgreSqlDialect;
use sqlparser::tokenizer::{Token, Tokenizer};

use crate::file::Invariant;
use crate::step::rows::{RowChange, TableInfo};
use crate::step::{Step, StepBody};

/// These statuses come from a login or a rate limit, which may keep records and ask other servers.
const GATEKEEPERS: [u16; 5] = [401, 403, 407, 419, 429];
const PAYMENT_REQUIRED: u16 = 402;
/// Words in the names of tables that only record who came.
const LOG_WORDS: [&str; 7] = ["log", "audit", "access", "visit", "hit", "attempt", "session"];

fn changes(step: &Step) -> &[RowChange] {
    step.statement().map_or(&[], |statement| &statement.changes)
}

/// Whether a request with these steps had begun its work before it was refused: it took a write back, or wrote again
/// as a payment was declined. A log entry or a call alone shows nothing, because a gateway makes those too.
pub fn has_compensated(status: u16, steps: &[&Step]) -> bool {
    let is_work = |change: &&RowChange| !is_log(&change.table);
    let writes = Vec::from_iter(steps.iter().filter_map(|step| changes(step).iter().find(is_work)));
    let is_undone =
        |(index, first): (usize, &&RowChange)| writes[index + 1..].iter().any(|later| undoes(later, first));
    let is_declined = status == PAYMENT_REQUIRED && writes.len() > 1;
    !GATEKEEPERS.contains(&status) && (is_declined || writes.iter().enumerate().any(is_undone))
}

fn is_log(table: &TableInfo) -> bool {
    let name = short_name(table);
    let last_word = name.rsplit('_').next().unwrap_or_default();
    LOG_WORDS.iter().any(|word| [*word, &format!("{word}s")].contains(&last_word))
}

fn undoes(later: &RowChange, first: &RowChange) -> bool {
    let is_restored = match (&first.old, &first.new, &later.new) {
        (Some(old), Some(between), Some(new)) => (0..old.len())
            .any(|column| old.get(column) != between.get(column) && old.get(column) == new.get(column)),
        (old, _, new) => old == new,
    };
    first.table.oid == later.table.oid && first.new == later.old && is_restored
}

/// Whether a run wrote nothing but records that the test does not judge, such as an access log.
pub fn is_only_logged(steps: &[Step], invariants: &[Invariant], tables: &[Rc<TableInfo>]) -> bool {
    let names = Vec::from_iter(invariants.iter().flat_map(|invariant| names_in(&invariant.sql.text)));
    let is_named = |name: &str| names.iter().any(|own| own.eq_ignore_ascii_case(name));
    // Without an invariant every table is judged. A view may read any table, and any write may decide a response.
    let names_data =
        is_named("calls") || is_named("published") || tables.iter().any(|table| is_named(&short_name(table)));
    let judges_only_named = names_data && !is_named("responses");
    let is_record = |change: &RowChange| {
        let table = short_name(&change.table);
        !is_named(&table) && (is_log(&change.table) || judges_only_named && change.old.is_none())
    };
    steps.iter().all(|step| match &step.body {
        StepBody::Command(command) => command.changes.is_empty() || judges_only_named,
        body => !body.is_outgoing() && changes(step).iter().all(is_record),
    })
}

fn short_name(table: &TableInfo) -> String {
    table.name.rsplit('.').next().unwrap_or_default().to_lowercase()
}

fn names_in(sql: &str) -> impl Iterator<Item = String> {
    let tokens = Tokenizer::new(&PostgreSqlDialect {}, sql).tokenize().unwrap_or_default();
    tokens.into_iter().filter_map(|token| if let Token::Word(word) = token { Some(word.value) } else { None })
}
