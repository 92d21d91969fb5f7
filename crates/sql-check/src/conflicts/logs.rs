//! Finds the tables that the sessions only append to, such as a log of responses.
//!
//! No session reads such a table, and no insert into it can wait or fail because of another. So the order of the inserts
//! makes no difference, unless an invariant notices where the rows lie.

use crate::Database;
use crate::database::catalog::{Catalog, Relation};
use crate::syntax::Parts;
use crate::syntax::statement::Statement;

/// With one of these a query's result may depend on the physical order of rows.
pub(crate) const ORDER_WORDS: &str = "limit fetch offset over array array_agg string_agg json_agg jsonb_agg json_object_agg \
    jsonb_object_agg xmlagg group_concat json_arrayagg json_objectagg any_value";

/// Their names, as [`Relation::word`].
pub(super) fn of(script: &Parts, catalog: &Catalog) -> Vec<String> {
    // An invariant could read any table through these.
    let has_code =
        !catalog.functions.is_empty() || script.setup.iter().any(|statement| statement.has("view"));
    if script.database != Database::Postgres || has_code {
        return Vec::new();
    }
    let notices_order = |query: &Statement| {
        query.has_pair("distinct", "on")
            || ORDER_WORDS.split_whitespace().chain(["ctid", "xmin"]).any(|word| query.has(word))
    };
    let is_log = |relation: &&Relation| {
        let mentions = |statement: &Statement| {
            statement.tokens.iter().filter(|token| token.is_name() && token.text == relation.word).count()
        };
        let only_appends = |statement: &Statement| {
            mentions(statement) == usize::from(target(statement) == Some(&relation.word))
        };
        let mut invariants = script.invariants.iter().map(|invariant| &invariant.query);
        relation.is_plain
            && !relation.has_key
            && !catalog.links.iter().any(|(from, to)| *from == relation.sql || *to == relation.sql)
            && catalog.relations.iter().filter(|other| other.word == relation.word).count() == 1
            && script.statements().all(only_appends)
            && !invariants.any(|query| mentions(query) > 0 && notices_order(query))
    };
    catalog.relations.iter().filter(is_log).map(|relation| relation.word.clone()).collect()
}

/// The table of a statement that starts with INSERT.
pub(super) fn target(statement: &Statement) -> Option<&String> {
    let name = statement.tokens.get(2).filter(|_| statement.starts_with(&["insert", "into"]))?;
    Some(&name.text)
}
