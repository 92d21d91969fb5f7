//! Ties a statement that takes a value out of a table to the session's later writes of that value.
//!
//! A session that copies a counter and then resets it relies on the counter staying as it was, although the reset uses no
//! variable. So serial orders keep the two together.

use std::collections::HashSet;

use super::code::Code;
use super::routines::{Routines, is_written};
use crate::syntax::program::Program;
use crate::syntax::statement::Kind;
use crate::syntax::tokens::Token;

/// For each operation: whether it lies between such a read and its write. `code` has an item for each statement.
pub(super) fn of(program: &Program, code: &[Code<'_>], routines: &Routines) -> Vec<bool> {
    let accesses: Vec<_> = code.iter().map(|code| (code.operation, Access::of(code, routines))).collect();
    let mut is_tied = vec![false; program.operations.len()];
    for (number, (read_at, reader)) in accesses.iter().enumerate() {
        let last = accesses[number + 1..].iter().rfind(|(_, writer)| writer.overwrites(reader));
        if let Some((written_at, _)) = last {
            is_tied[read_at + 1..=*written_at].fill(true);
        }
    }
    is_tied
}

#[derive(Default)]
struct Access<'a> {
    /// The tables from which values go into a variable or another table.
    read: HashSet<&'a str>,
    /// All its names, which include the columns that it reads.
    names: HashSet<&'a str>,
    reads_all_columns: bool,
    written: HashSet<&'a str>,
    /// The columns that it sets.
    assigned: HashSet<&'a str>,
    /// The columns whose values it sets other columns to.
    copied: HashSet<&'a str>,
    adds_or_removes_rows: bool,
}

impl<'a> Access<'a> {
    fn of(code: &'a Code<'_>, routines: &Routines) -> Self {
        let mut access = Self {
            reads_all_columns: code.has_any(&["*", "table"]),
            adds_or_removes_rows: code.has_any(&["insert", "delete", "merge", "replace", "truncate"]),
            ..Self::default()
        };
        for tokens in code.pieces() {
            access.add_tables(tokens, routines);
            access.add_assignments(tokens);
        }
        let statement = code.statement;
        // With several tables in one write, some may only be sources.
        if statement.gset.is_some()
            || statement.kind == Kind::Write && code.reached.is_empty() && access.written.len() > 1
        {
            access.read.extend(&access.written);
        }
        let keeps_values = statement.gset.is_some()
            || statement.kind != Kind::Read
            || !access.written.is_empty()
            || statement.user_variables().next().is_some();
        if !keeps_values || statement.starts_with(&["prepare"]) {
            return Self::default();
        }
        access
    }

    fn add_tables(&mut self, tokens: &'a [Token], routines: &Routines) {
        const BEFORE_TABLE: [&str; 13] = [
            "from", "join", "using", "into", "update", "only", "table", "truncate", "ignore", "insert",
            "replace", ".", ",",
        ];
        let truncates = tokens.iter().any(|token| token.is("truncate"));
        for (index, token) in tokens.iter().enumerate().filter(|(_, token)| token.is_name()) {
            self.names.insert(&token.text);
            let before = tokens[..index].iter().rfind(|token| !token.is("("));
            let is_table = routines.is_relation(&token.text)
                && before.is_some_and(|before| before.is_any(&BEFORE_TABLE))
                && !tokens.get(index + 1).is_some_and(|next| next.is("."));
            if is_table && (truncates || is_written(tokens, index)) {
                self.written.insert(&token.text);
            } else if is_table {
                self.read.insert(&token.text);
            }
        }
    }

    fn add_assignments(&mut self, tokens: &'a [Token]) {
        for clause in tokens.split(|token| token.is("set")).skip(1) {
            let (mut depth, mut targets, mut is_in_value) = (0_usize, HashSet::new(), false);
            for (index, token) in clause.iter().enumerate() {
                depth = (depth + usize::from(token.is("("))).saturating_sub(usize::from(token.is(")")));
                let is_column = token.is_name() && (index == 0 || !clause[index - 1].is(":"));
                if depth == 0 && token.is_any(&["where", "from", "returning", ";"]) {
                    break;
                } else if depth == 0 && token.is(",") {
                    targets = HashSet::new();
                    is_in_value = false;
                } else if token.is("=") {
                    is_in_value = true;
                } else if is_column && !is_in_value {
                    targets.insert(&token.text);
                    self.assigned.insert(&token.text);
                } else if is_column && !targets.contains(&token.text) {
                    self.copied.insert(&token.text);
                }
            }
        }
    }

    /// Whether this may change what an earlier statement has taken.
    fn overwrites(&self, earlier: &Self) -> bool {
        let changes_value = self.adds_or_removes_rows
            || earlier.reads_all_columns
            || !self.assigned.is_disjoint(&earlier.names);
        let changes_source = !self.written.is_disjoint(&earlier.read) && changes_value;
        let changes_copied_column =
            !self.written.is_disjoint(&earlier.written) && !self.assigned.is_disjoint(&earlier.copied);
        changes_source || changes_copied_column
    }
}
