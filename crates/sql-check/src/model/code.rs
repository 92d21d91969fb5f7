//! All the SQL that one statement of a session may run.

use crate::syntax::statement::Statement;
use crate::syntax::tokens::Token;

pub(crate) struct Code<'a> {
    /// Its index in the operations of its program.
    pub operation: usize,
    /// As the script has it.
    pub statement: &'a Statement,
    /// The statement, the one that it executes, or the body of its DO block.
    pub own: Vec<Token>,
    /// The routines, views and triggers that it reaches.
    pub reached: Vec<&'a [Token]>,
}

impl Code<'_> {
    pub(crate) fn pieces(&self) -> impl Iterator<Item = &[Token]> {
        [self.own.as_slice()].into_iter().chain(self.reached.iter().copied())
    }

    /// Whether any piece has one of these keywords or symbols.
    pub(crate) fn has_any(&self, words: &[&str]) -> bool {
        self.pieces().flatten().any(|token| token.is_any(words))
    }
}
