//! Runs one untrusted, read-only query on a SQLite scratch database of its own.

use crate::database::sqlite::Scratch;
use crate::database::words::Words;
use crate::database::{Keep, SqlError};
use crate::failure::Place;
use crate::syntax::tokens::{Token, tokenize};
use crate::{Database, Failure, Options, ScriptError, Table, worker};

const READ_ONLY: &str = "the tables are read-only; write a query that starts with SELECT";
const NOT_A_QUERY: &str = "a query begins with SELECT, WITH or VALUES";

/// Creates tables with the trusted statements of `setup`, and returns the rows of the query `sql` in their own order.
///
/// # Errors
/// [`Failure::Script`] if `sql` is not one query, fails, or exceeds a limit of untrusted scripts.
pub async fn query(setup: String, sql: String, options: &Options) -> Result<Table, Failure> {
    worker::run(options, async move |options| {
        let tokens = tokenize(&sql, Place::START, Database::Sqlite)?;
        check_single_query(&tokens)?;
        let mut scratch = Scratch::create(&options)?;
        scratch.guard(&Words::of([sql.as_str()]), true)?;
        let mut connection = scratch.connect(None)?;
        connection.run_batch(&format!("begin; {setup} commit; pragma query_only = on;"))?;
        let answer = connection.execute(&sql, Keep::Result).await?;
        if let Some(error) = &answer.error {
            return Err(locate(error, &sql, &tokens).into());
        }
        Ok(Table { name: String::new(), rows: answer.text_rows(), columns: answer.columns, truncated: false })
    })
    .await
}

/// Refuses all other statements, so that none can switch `query_only` off.
fn check_single_query(tokens: &[Token]) -> Result<(), ScriptError> {
    let first = tokens.first().ok_or_else(|| Place::START.error("the query is empty"))?;
    if !first.is_any(&["select", "with", "values"]) {
        return Err(first.place.error(NOT_A_QUERY));
    }
    match tokens.iter().skip_while(|token| !token.is(";")).find(|token| !token.is(";")) {
        Some(second) => Err(second.place.error("a second statement starts here; run one query at a time")),
        None => Ok(()),
    }
}

/// Places an error where SQLite says, or at the first use of the name that its message ends with.
fn locate(error: &SqlError, sql: &str, tokens: &[Token]) -> ScriptError {
    let start = tokens.first().map_or(Place::START, |token| token.place);
    if error.code == "SQLITE_READONLY" {
        return start.error(READ_ONLY);
    }
    let name = error.message.rsplit_once(": ").map(|(_, name)| name.to_lowercase()).unwrap_or_default();
    let parts: Vec<&str> = name.split('.').collect();
    // A qualified name has a token for each of its dots.
    let is_name = |window: &&[Token]| {
        window.iter().step_by(2).zip(&parts).all(|(token, part)| token.is_name() && token.text == *part)
    };
    let named = tokens.windows(2 * parts.len() - 1).find(is_name).map(|window| window[0].place);
    let given = error.offset.map(|offset| Place::START.after(&sql.chars().take(offset).collect::<String>()));
    given.or(named).unwrap_or(start).error(error.message.clone())
}
