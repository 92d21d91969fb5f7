//! Builds the SQL that writes a record, and caches it for each shape of write.

use model::journal::event::{Sql, Text, Value};

use super::comma_list::List;
use super::table::{KEY, OnExisting, Overwrite, Put};

/// The most statement shapes that a connection caches; no strategy has as many.
const SHAPES_MAX: usize = 16;

/// A connection's cache: the first write of each shape, with its SQL text.
#[derive(Debug, Default)]
pub(super) struct RecordWrites(Vec<(Put, Text)>);

impl RecordWrites {
    /// Returns the SQL that writes a record. It returns the row, or no row if nothing was written.
    pub(super) fn put(&mut self, put: &Put) -> Sql {
        Sql { text: self.text(put), values: values(put) }
    }

    fn text(&mut self, put: &Put) -> Text {
        if let Some((_, text)) = self.0.iter().find(|(first, _)| has_same_shape(first, put)) {
            return text.clone();
        }
        let text = Text::from(build_text(put));
        if self.0.len() < SHAPES_MAX {
            self.0.push((put.clone(), text.clone()));
        }
        text
    }
}

/// Whether two writes differ only in their values.
fn has_same_shape(one: &Put, other: &Put) -> bool {
    let are_conditions_alike = match (&one.when_there, &other.when_there) {
        (OnExisting::ChangeIf(one, _), OnExisting::ChangeIf(other, _))
        | (OnExisting::ChangeIfAbove(one, _), OnExisting::ChangeIfAbove(other, _)) => one == other,
        (OnExisting::Advance(one, _, how), OnExisting::Advance(other, _, other_how)) => {
            one == other && how == other_how
        }
        (one, other) => one == other,
    };
    are_conditions_alike && one.row.table == other.row.table && one.fields.keys().eq(other.fields.keys())
}

/// Returns how an `UPDATE` changes the row, and the column and value of its condition. Returns `None` for an `INSERT`.
fn change_of(when_there: &OnExisting) -> Option<(Overwrite, Option<(&'static str, Value)>)> {
    match when_there {
        OnExisting::Refuse | OnExisting::Leave | OnExisting::Overwrite(_) => None,
        OnExisting::Change => Some((Overwrite::default(), None)),
        OnExisting::Revise(how) => Some((how.clone(), None)),
        OnExisting::ChangeIf(column, value) => Some((Overwrite::default(), Some((column, value.clone())))),
        OnExisting::ChangeIfAbove(column, number) => {
            Some((Overwrite::default(), Some((column, Value::Integer(*number)))))
        }
        OnExisting::Advance(column, number, how) => {
            Some((how.clone(), Some((column, Value::Integer(*number)))))
        }
    }
}

/// Returns the values in the order of the statement's parameters.
fn values(put: &Put) -> Vec<Value> {
    let key = Value::Text(put.row.key.clone());
    let Some((how, only_if)) = change_of(&put.when_there) else {
        return std::iter::once(key).chain(put.fields.values().cloned()).collect();
    };
    let set = put.fields.iter().filter(|(column, _)| !how.keeps_in(column)).map(|(_, value)| value.clone());
    set.chain([key]).chain(only_if.map(|(_, value)| value)).collect()
}

fn build_text(put: &Put) -> String {
    if let Some((how, only_if)) = change_of(&put.when_there) {
        return change(put, &how, only_if.map(|(column, _)| column));
    }
    let table = &put.row.table;
    let columns = List::of(std::iter::once(KEY).chain(put.fields.keys().map(Text::as_str)));
    let conflict = match &put.when_there {
        OnExisting::Leave => format!(" on conflict ({KEY}) do nothing"),
        OnExisting::Overwrite(how) => overwrite(put, how),
        _ => String::new(),
    };
    let places = List::placeholders(1, 1 + put.fields.len());
    format!("insert into {table} ({columns}) values ({places}){conflict} returning *")
}

fn overwrite(put: &Put, how: &Overwrite) -> String {
    let (table, mut set) = (&put.row.table, List::default());
    for column in put.fields.keys().filter(|column| !how.keeps_in(column)) {
        if how.add.contains(&column.as_str()) {
            set.add(format_args!("{column} = {table}.{column} + excluded.{column}"));
        } else {
            set.add(format_args!("{column} = excluded.{column}"));
        }
    }
    how.keep.iter().for_each(|(from, to)| set.add(format_args!("{to} = {table}.{from}")));
    let higher = how.if_higher.map(|column| format!(" where {table}.{column} < excluded.{column}"));
    let passed = how.if_passed.map(|(from, to)| format!(" where {table}.{from} <= excluded.{to}"));
    let guard = higher.or(passed).unwrap_or_default();
    format!(" on conflict ({KEY}) do update set {set}{guard}")
}

fn change(put: &Put, how: &Overwrite, only_if: Option<&str>) -> String {
    let (mut parameter, mut set) = (1, List::default());
    for column in put.fields.keys().filter(|column| !how.keeps_in(column)) {
        if how.add.contains(&column.as_str()) {
            set.add(format_args!("{column} = {column} + ${parameter}"));
        } else {
            set.add(format_args!("{column} = ${parameter}"));
        }
        parameter += 1;
    }
    how.keep.iter().for_each(|(from, to)| set.add(format_args!("{to} = {from}")));
    let operator = if matches!(put.when_there, OnExisting::ChangeIfAbove(..)) { ">" } else { "=" };
    let guard =
        only_if.map(|column| format!(" and {column} {operator} ${}", parameter + 1)).unwrap_or_default();
    format!("update {} set {set} where {KEY} = ${parameter}{guard} returning *", put.row.table)
}
