//! Confines a guest's handler on PostgreSQL to functions that only calculate.
//!
//! Its login has no privileges, but any login may read the server's settings, list its roles, store large objects and
//! fill its table of locks. All of that takes a function, or a type whose input is looked up in a catalog.

use sql_check::ScriptError;
use text::clip;

use super::tokens::{Kind, Token};

/// Keywords and types that may stand before a parenthesis.
const SYNTAX: &str = "all and any array as between by case cast char conflict decimal distinct else except exists \
    filter from group having ilike in intersect join lateral like limit materialized not numeric offset on or over \
    returning row select set some then union using values varchar when where";
const FUNCTIONS: &str = "abs array_agg avg bool_and bool_or btrim ceil char_length clock_timestamp coalesce concat \
    concat_ws count currval dense_rank every extract floor gen_random_uuid greatest hashtext hashtextextended lastval \
    least left length lower ltrim max md5 min mod nextval now nullif position random rank replace right round \
    row_number rtrim sign split_part starts_with string_agg strpos substr substring sum trim trunc upper";
/// A statement with FROM could take one for each of millions of rows.
const ADVISORY_LOCKS: &str = "pg_advisory_lock pg_advisory_unlock pg_advisory_xact_lock pg_try_advisory_lock \
    pg_try_advisory_xact_lock";
/// Types that show the names of roles, and their arrays.
const ROLE_TYPES: &str = "regrole _regrole aclitem _aclitem";
/// After one of these, a name with a parenthesis lists columns.
const BEFORE_COLUMN_LIST: [&str; 4] = ["into", "as", "with", "recursive"];

/// Checks one statement. `is_own` tells whether the exercise's own SQL has a word.
pub(super) fn check(statement: &[Token], is_own: impl Fn(&str) -> bool) -> Result<(), ScriptError> {
    let reads_rows = statement.iter().any(|token| token.is(&["from", "using"]));
    for (index, token) in statement.iter().enumerate() {
        if !matches!(token.kind, Kind::Word | Kind::Quoted) {
            continue;
        }
        let name = clip(&token.text);
        let is_in = |list: &str| list.split_whitespace().any(|word| word == token.text);
        let follows = |words: &[&str]| index > 0 && statement[index - 1].is(words);
        let has_parenthesis = statement.get(index + 1).is_some_and(|next| next.is(&["("]));
        let is_call = has_parenthesis && !follows(&BEFORE_COLUMN_LIST);
        let is_allowed = is_in(SYNTAX) || is_in(FUNCTIONS) || is_own(&token.text);
        if is_in(ROLE_TYPES) {
            return Err(token.error(format!("on a shared server, guests cannot use the type {name}")));
        }
        if is_in(ADVISORY_LOCKS) {
            if reads_rows {
                return Err(token.error(format!("call {name} in a SELECT of its own, without FROM")));
            }
        } else if is_call && !is_allowed {
            return Err(token.error(format!(
                "on a shared server, guests cannot call {name}; there are the usual aggregates, and functions of \
                 numbers and texts"
            )));
        } else if follows(&["."]) && !is_allowed {
            // PostgreSQL reads `value.name` as the call `name(value)`.
            return Err(token.error(format!(
                "on a shared server, only a column of the exercise's tables may follow a dot; write {name} by itself"
            )));
        }
    }
    Ok(())
}
