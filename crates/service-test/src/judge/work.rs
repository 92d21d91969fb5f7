//! Tells a request that did its work from one that was only logged, where the status leaves that open.

use std::collections::BTreeSet;

use crate::step::rows::{RowChange, TableInfo};
use crate::step::tokens::words;
use crate::step::{Step, StepBody, Steps, TransactionEnd};
use crate::world::World;

/// HTTP statuses from authentication or rate limiting, whose writes and calls are not the request's work.
const AUTH_OR_RATE_LIMIT: [u16; 5] = [401, 403, 407, 419, 429];
const PAYMENT_REQUIRED: u16 = 402;
/// Last words in the names of tables that only log requests, as in `access_log`.
const LOG_WORDS: [&str; 7] = ["log", "audit", "access", "visit", "hit", "attempt", "session"];

fn changes(step: &Step) -> &[RowChange] {
    step.statement().map_or(&[], |statement| &statement.changes)
}

/// The data that the invariants read. Work on anything else tests nothing.
pub(super) struct Scope {
    /// The words of the invariants, in lower case.
    names: BTreeSet<String>,
    /// Whether the invariants name a table, `calls` or `published`. If not, any write may affect them.
    names_data: bool,
}

impl Scope {
    pub(super) fn of(world: &World) -> Self {
        let words = world.file.invariants.iter().flat_map(|invariant| words(&invariant.sql.text));
        let names: BTreeSet<_> = words.map(|word| word.to_lowercase()).collect();
        let names_table =
            world.testbed.database.tables().all().iter().any(|table| names.contains(&short_name(table)));
        Self { names_data: names_table || names.contains("calls") || names.contains("published"), names }
    }

    fn has_table(&self, table: &TableInfo) -> bool {
        if self.names_data { self.names.contains(&short_name(table)) } else { !is_log(table) }
    }

    fn has_outgoing(&self) -> bool {
        !self.names_data || self.names.contains("calls") || self.names.contains("published")
    }

    /// Whether a refused request had begun its work: it undid a write, or wrote again after a declined
    /// payment. A log entry or a call alone proves nothing, because a gateway makes those too.
    pub(crate) fn has_compensated(&self, status: u16, steps: &[&Step]) -> bool {
        let is_work = |change: &&RowChange| self.has_table(&change.table);
        let work =
            steps.iter().filter_map(|step| Some((step.statement()?, changes(step).iter().find(is_work)?)));
        let (statements, writes): (Vec<_>, Vec<_>) = work.unzip();
        let is_undone = |(index, first): (usize, &&RowChange)| {
            writes[index + 1..].iter().any(|later| undoes(later, first))
        };
        let is_rolled_back = steps.iter().filter_map(|step| step.statement()).any(|end| {
            end.end == Some(TransactionEnd::RolledBack)
                && statements.iter().any(|write| write.transaction == end.transaction)
        });
        let is_declined = status == PAYMENT_REQUIRED && (writes.len() > 1 || is_rolled_back);
        !AUTH_OR_RATE_LIMIT.contains(&status) && (is_declined || writes.iter().enumerate().any(is_undone))
    }

    /// Whether the steps changed nothing that the invariants read, as when they only wrote an access log.
    pub(crate) fn is_only_logged(&self, steps: &Steps) -> bool {
        steps.iter().all(|step| match &step.body {
            StepBody::Command(command) => command.changes.is_empty() || !self.may_read_keys(),
            body if body.is_outgoing() => !self.has_outgoing(),
            _ => !changes(step).iter().any(|change| self.has_table(&change.table)),
        })
    }

    /// Whether the verdict may depend on Redis keys, which an invariant can see only through responses.
    fn may_read_keys(&self) -> bool {
        !self.names_data || self.names.contains("responses")
    }
}

fn is_log(table: &TableInfo) -> bool {
    let name = short_name(table);
    let last_word = name.rsplit('_').next().unwrap_or_default();
    LOG_WORDS.iter().any(|word| [*word, &format!("{word}s")].contains(&last_word))
}

fn undoes(later: &RowChange, first: &RowChange) -> bool {
    let is_restored = match (&first.old, &first.new, &later.new) {
        (Some(old), Some(between), Some(new)) => old
            .keys()
            .any(|column| old.get(column) != between.get(column) && old.get(column) == new.get(column)),
        (old, _, new) => old == new,
    };
    first.table.oid == later.table.oid && first.new == later.old && is_restored
}

fn short_name(table: &TableInfo) -> String {
    table.name.rsplit('.').next().unwrap_or_default().to_lowercase()
}
