//! Rewrites qualified names in a query.

use crate::Database;
use crate::failure::Place;
use crate::syntax::tokens::tokenize;

/// Makes a query look for these relations of the schema `from` in the schema `to`. Strings and comments stay as they are.
pub fn move_relations(sql: &str, relations: &[&str], from: &str, to: &str) -> String {
    let tokens = tokenize(sql, Place::START, Database::Postgres).unwrap_or_default();
    let mut moved = String::new();
    let mut done = 0;
    for [schema, dot, relation] in tokens.windows(3).filter_map(<[_]>::first_chunk::<3>) {
        let is_schema = schema.is_name() && schema.text == from;
        if is_schema && dot.is(".") && relations.contains(&relation.text.as_str()) {
            moved.extend([&sql[done..schema.range.start], to]);
            done = schema.range.end;
        }
    }
    moved + &sql[done..]
}
