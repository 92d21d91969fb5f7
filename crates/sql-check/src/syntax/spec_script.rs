//! Turns a spec into a script: each block is one step, and the permutations are left out.

use super::program::Program;
use super::spec::{Block, Spec};
use super::statement::Statement;
use super::tokens::{Class, check_pasted, tokenize};
use super::{Format, Parts, Source};
use crate::{Database, ScriptError};

pub(super) fn parse(text: String, database: Database, source: Source) -> Result<Parts, ScriptError> {
    let spec = Spec::parse(&text)?;
    let mut parts = Parts {
        text,
        setup: statements(&spec.setup, database, source)?,
        teardown: statements(&spec.teardown, database, source)?.pop(),
        ..Parts::new(Format::Spec, database)
    };
    for (index, session) in spec.sessions.iter().enumerate() {
        let steps = spec.steps.iter().filter(|step| step.session == index).map(|step| &step.block);
        let blocks = session.setup.iter().chain(steps).chain(&session.teardown);
        parts.add(&session.name, 1, Program::of(statements(blocks, database, source)?)?, session.place)?;
    }
    Ok(parts)
}

/// A block stays whole, because PostgreSQL runs the statements of one query string in one transaction.
fn statements<'a>(
    blocks: impl IntoIterator<Item = &'a Block>,
    database: Database,
    source: Source,
) -> Result<Vec<Statement>, ScriptError> {
    let mut statements = Vec::new();
    for block in blocks {
        if source != Source::Stored {
            check_pasted(&block.sql, block.place, database)?;
        }
        let mut tokens = tokenize(&block.sql, block.place, database)?;
        tokens.retain(|token| token.class != Class::Directive);
        while tokens.pop_if(|last| last.is(";")).is_some() {}
        statements.extend(Statement::new(&block.sql, &tokens));
    }
    Ok(statements)
}
