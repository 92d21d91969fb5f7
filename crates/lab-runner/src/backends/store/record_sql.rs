//! Builds the SQL that reads, marks and deletes records, which is the same on every database.

use model::journal::event::{Effect, Record, RowRef, Sql, Text, Value};

use super::comma_list::List;
use super::table::{Claim, KEY, Mark, OnExisting, PLACE, Put, RecordFilter, Table};

/// Deletes one record and returns it.
pub(super) fn remove(row: &RowRef) -> Sql {
    Sql {
        text: format!("delete from {} where {KEY} = $1 returning *", row.table).into(),
        values: vec![Value::Text(row.key.clone())],
    }
}

/// Sets the state of several records.
pub(super) fn mark(mark: &Mark) -> Sql {
    let Mark { table, state, keys } = mark;
    let places = List::placeholders(2, keys.len());
    let text = format!("update {table} set state = $1 where {KEY} in ({places})");
    let values = std::iter::once(*state).chain(keys.iter().map(Text::as_str));
    Sql { text: text.into(), values: values.map(|text| Value::Text(text.into())).collect() }
}

/// Reads one record.
pub(super) fn look(row: &RowRef) -> Sql {
    Sql {
        text: format!("select * from {} where {KEY} = $1", row.table).into(),
        values: vec![Value::Text(row.key.clone())],
    }
}

/// Deletes old records and returns them.
pub(super) fn prune(table: &str, column: &str, before: i64) -> Sql {
    Sql {
        text: format!("delete from {table} where {column} < $1 returning *").into(),
        values: vec![Value::Integer(before)],
    }
}

/// Selects the pending records, in the table's own order. `lock` is the database's locking clause.
pub(super) fn waiting(table: &Table, which: &RecordFilter, limit: u64, lock: &str) -> Sql {
    let (condition, mut values) = condition(table.name, which);
    values.push(Value::Integer(i64::try_from(limit).unwrap_or(i64::MAX)));
    let text = format!(
        "select * from {} where {condition} order by {} limit ${}{lock}",
        table.name,
        order(table),
        values.len()
    );
    Sql { text: text.into(), values }
}

/// Claims pending records and returns them in any order. The condition appears twice, because a transaction that
/// waited for a row must recheck whether its claim has expired. `lock` is the clause that skips locked rows.
pub(super) fn claim(table: &Table, which: &RecordFilter, limit: u64, claim: &Claim, lock: &str) -> Sql {
    let (condition, mut values) = condition(table.name, which);
    let mut bind = |value: Value| {
        values.push(value);
        values.len()
    };
    let (name, order) = (table.name, order(table));
    let by = bind(Value::Text(claim.by.clone()));
    let (until, now) = (bind(Value::Integer(claim.until_us)), bind(Value::Integer(claim.now_us)));
    let limit = bind(Value::Integer(i64::try_from(limit).unwrap_or(i64::MAX)));
    let chosen = format!(
        "select {KEY} from {name} where {condition} and until_us <= ${now} order by {order} limit ${limit}"
    );
    // PostgreSQL may run `in (select .. for update)` again for each row, and then claims more rows than the limit.
    // It evaluates an array only once.
    let is_chosen =
        if lock.is_empty() { format!("in ({chosen})") } else { format!("= any(array({chosen}{lock}))") };
    let text = format!(
        "update {name} set claimed_by = ${by}, until_us = ${until} where until_us <= ${now} and {KEY} {is_chosen} returning *"
    );
    Sql { text: text.into(), values }
}

/// Sorts records by their number and then by key, because the database may return them in any order.
pub(super) fn in_order(mut records: Vec<Record>) -> Vec<Record> {
    records.sort_by(|one, other| (one.number(PLACE), &one.row).cmp(&(other.number(PLACE), &other.row)));
    records
}

fn order(table: &Table) -> &'static str {
    if table.numbered { PLACE } else { KEY }
}

fn condition(table: &str, which: &RecordFilter) -> (String, Vec<Value>) {
    match which {
        // States are our own few constants. As literals, they let the database use a partial index on one state.
        RecordFilter::State(state) => (format!("state = '{state}'"), Vec::new()),
        RecordFilter::Free { state, key, not_behind } => {
            let (mut condition, mut values) = (format!("state = '{state}'"), Vec::new());
            if let Some(key) = key {
                values.push(Value::Text(key.clone()));
                condition = format!("{condition} and key = ${}", values.len());
            }
            if let Some(front) = not_behind {
                condition = format!(
                    "{condition} and not exists (select 1 from {table} front where front.key = {table}.key \
                     and front.state = '{front}' and front.{PLACE} < {table}.{PLACE})"
                );
            }
            (condition, values)
        }
        RecordFilter::After(place) => (format!("{PLACE} > $1"), vec![Value::Integer(*place)]),
        RecordFilter::Holding(column, text) => (format!("{column} = $1"), vec![Value::Text(text.clone())]),
    }
}

/// Returns a write's effect, from the row that the database returned. The columns that keep old values show whether an
/// upsert found a row: in a new row they hold what was written.
pub(super) fn effect(put: &Put, returned: Option<&Record>) -> Effect {
    let Some(record) = returned else { return Effect::Unchanged };
    let was_there = match &put.when_there {
        OnExisting::Refuse | OnExisting::Leave => false,
        OnExisting::Change
        | OnExisting::Revise(_)
        | OnExisting::ChangeIf(..)
        | OnExisting::ChangeIfAbove(..)
        | OnExisting::Advance(..) => true,
        OnExisting::Overwrite(how) => {
            how.keep.iter().any(|(_, to)| record.fields.get(*to) != put.fields.get(*to))
        }
    };
    if was_there { Effect::Updated } else { Effect::Inserted }
}
