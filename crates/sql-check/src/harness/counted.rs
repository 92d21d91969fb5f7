//! Tells PostgreSQL's snapshot which rows a run has written, where the statements and their answers show that.
//!
//! Otherwise the snapshot asks the server's statistics, and each connection must first report to them. That takes more
//! round trips than a short run itself.

use super::{Harness, connected};
use crate::Failure;
use crate::database::snapshot::Snapshot;
use crate::database::{Answer, Connection, postgres};
use crate::syntax::statement::{Kind, Statement};

impl Harness<'_> {
    /// Call it once the conflicts are known.
    pub(super) async fn count_writes_if_possible(&mut self) -> Result<(), Failure> {
        let is_countable = |statement: &Statement| match statement.kind {
            _ if statement.has(";") => false,
            // A foreign key may pass an update or a delete on to other tables.
            Kind::Write => {
                let only_adds = statement.starts_with(&["insert"]) && !statement.has("update");
                self.written_table(statement).is_some() && (only_adds || self.catalog.links.is_empty())
            }
            _ => !statement.has("into"),
        };
        let is_possible = self.conflicts.opaque.is_none()
            && !self.keeps_state
            && self.repeated.is_empty()
            && self.catalog.functions.is_empty()
            && self.script.invariants.iter().all(|invariant| invariant.query.kind == Kind::Read)
            && self.statements().all(is_countable);
        if let (true, Some(Snapshot::Postgres(snapshot)), Connection::Postgres(keeper)) =
            (is_possible, &mut self.snapshot, connected(&mut self.keeper)?)
        {
            snapshot.rely_on_counts(keeper).await?;
        }
        Ok(())
    }

    pub(super) fn counts_writes(&self) -> bool {
        matches!(&self.snapshot, Some(Snapshot::Postgres(snapshot)) if snapshot.is_counted())
    }

    /// A statement that starts may write, also if its answer is never read.
    pub(crate) fn count_start(&mut self, statement: &Statement) {
        if let Some((snapshot, table)) = self.counter(statement) {
            snapshot.count(&table, postgres::Written::Rows(1));
        }
    }

    pub(crate) fn count_answer(&mut self, statement: &Statement, answer: &Answer) {
        let Some((snapshot, table)) = self.counter(statement) else { return };
        let written = match answer.error {
            None => postgres::Written::Rows(answer.row_count.saturating_sub(1) as usize),
            Some(_) if !statement.starts_with(&["insert"]) => postgres::Written::EachRow,
            Some(_) if statement.has("select") || statement.has("table") => postgres::Written::Unknown,
            Some(_) => postgres::Written::Rows(statement.tokens.iter().filter(|token| token.is("(")).count()),
        };
        snapshot.count(&table, written);
    }

    fn counter(&mut self, statement: &Statement) -> Option<(&mut postgres::Snapshot, String)> {
        let table = (statement.kind == Kind::Write && self.counts_writes())
            .then(|| self.written_table(statement))??;
        let Some(Snapshot::Postgres(snapshot)) = &mut self.snapshot else { return None };
        Some((snapshot, table))
    }

    /// The one table that a plain INSERT, UPDATE or DELETE writes, if its name leaves no doubt.
    fn written_table(&self, statement: &Statement) -> Option<String> {
        let name = match &statement.tokens[..] {
            [verb, rest @ ..] if verb.is("update") => rest,
            [verb, _, rest @ ..] if verb.is_any(&["insert", "delete"]) => rest,
            _ => return None,
        };
        let name = match name {
            [_, dot, name, ..] if dot.is(".") => name,
            _ => name.first()?,
        };
        let mut named = self.catalog.relations.iter().filter(|relation| relation.word == name.text);
        let (relation, None) = (named.next()?, named.next()) else { return None };
        relation.is_plain.then(|| relation.sql.clone())
    }
}
