//! Finds the syntax that only one of SQLite and PostgreSQL has.

use sql_check::ScriptError;

use super::tokens::Token;

/// Tokens in a row that SQLite rejects, with the name of the feature.
const POSTGRES_ONLY: [(&[&[&str]], &str); 16] = [
    (&[&["for"], &["update", "no"]], "FOR UPDATE"),
    (&[&["for"], &["share", "key"]], "FOR SHARE"),
    (&[&["isolation"], &["level"]], "isolation levels"),
    (&[&["start"], &["transaction"]], "START TRANSACTION"),
    (&[&["begin", "commit", "rollback"], &["work"]], "keyword WORK"),
    (&[&["merge"], &["into"]], "MERGE"),
    (&[&["::"]], "casts with ::"),
    (&[&["greatest", "least"], &["("]], "GREATEST or LEAST"),
    (&[&["now", "strpos", "position", "hashtext", "nextval", "currval", "lastval"], &["("]], "such function"),
    (&[&["any"], &["("]], "ANY"),
    (&[&["ilike"]], "ILIKE"),
    (&[&["distinct"], &["on"]], "DISTINCT ON"),
    (&[&["on"], &["constraint"]], "ON CONSTRAINT"),
    (&[&["(", ","], &["default"]], "DEFAULT among values"),
    (&[&["as"], &["("], &["insert", "update", "delete"]], "writes inside WITH"),
    (
        &[&[
            "pg_advisory_lock",
            "pg_advisory_xact_lock",
            "pg_try_advisory_lock",
            "pg_try_advisory_xact_lock",
        ]],
        "advisory locks",
    ),
];
/// The same for the first word of a statement.
const POSTGRES_STATEMENTS: [(&str, &str); 3] = [("lock", "LOCK"), ("set", "SET"), ("abort", "ABORT")];

/// The first token of a statement that SQLite cannot run, and the name of what SQLite lacks.
pub(crate) fn postgres_only(statement: &[Token]) -> Option<(&Token, &'static str)> {
    let inside = POSTGRES_ONLY.iter().find_map(|(words, name)| Some((find(statement, words)?, *name)));
    inside.or_else(|| {
        let first = statement.first()?;
        POSTGRES_STATEMENTS.iter().find(|(word, _)| first.is(&[*word])).map(|(_, name)| (first, *name))
    })
}

/// Refuses SQLite's best-known extensions, for which PostgreSQL would only report a syntax error.
pub(crate) fn check_for_postgres(statement: &[Token]) -> Result<(), ScriptError> {
    if let Some(begin) = find(statement, &[&["begin"], &["immediate", "exclusive"]]) {
        return Err(begin.error(
            "PostgreSQL has no BEGIN IMMEDIATE. It has many writers at once, and starting a transaction keeps none of \
             them out",
        ));
    }
    match find(statement, &[&["insert"], &["or"]]) {
        Some(insert) => Err(insert.error("PostgreSQL has no INSERT OR; end the INSERT with ON CONFLICT")),
        None => Ok(()),
    }
}

/// The start of the first sequence that has one of each list of words.
fn find<'a>(tokens: &'a [Token], sequence: &[&[&str]]) -> Option<&'a Token> {
    let is_match = |window: &&[Token]| window.iter().zip(sequence).all(|(token, words)| token.is(words));
    tokens.windows(sequence.len()).find(is_match)?.first()
}
