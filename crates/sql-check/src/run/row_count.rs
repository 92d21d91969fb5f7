//! Keeps MySQL's `ROW_COUNT()` true. Our own BEGIN and COMMIT would reset it, so each call is replaced by its value.

use crate::Database;
use crate::failure::Place;
use crate::syntax::tokens::{Token, tokenize};

/// `sql` with `count` in place of each `ROW_COUNT()`. A call that is a whole column keeps its name.
pub(crate) fn fill_in(sql: &str, count: i64) -> String {
    let (mut filled, mut done, mut depth) = (String::new(), 0, 0_usize);
    let tokens = tokenize(sql, Place::START, Database::Mysql).unwrap_or_default();
    for (index, token) in tokens.iter().enumerate() {
        depth = (depth + usize::from(token.is("("))).saturating_sub(usize::from(token.is(")")));
        let [name, open, close, rest @ ..] = &tokens[index..] else { break };
        if !(name.is("row_count") && open.is("(") && close.is(")")) {
            continue;
        }
        let is_column = depth == 0
            && tokens[0].is("select")
            && tokens[index - 1].is_any(&["select", ","])
            && rest.first().is_none_or(|next: &Token| next.is_any(&[",", "from"]));
        let call = &sql[name.range.start..close.range.end];
        let alias = if is_column { format!(" as `{}`", call.replace('`', "")) } else { String::new() };
        filled.push_str(&format!("{}({count}){alias}", &sql[done..name.range.start]));
        done = close.range.end;
    }
    filled + &sql[done..]
}
