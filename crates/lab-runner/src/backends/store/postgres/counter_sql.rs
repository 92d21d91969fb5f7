//! Builds and caches the SQL that reads and writes one counter row.
//!
//! A busy run repeats a few statements ten thousand times a second, and its entries share their text.

use std::mem::{Discriminant, discriminant};

use model::journal::event::{RowRef, Sale, Sql, Text, Value};
use smol_str::format_smolstr;

use super::sql::{ADVISORY_LOCK, row_lock};
use crate::backends::store::{Counters, Guard, Locking};

/// The kind of statement. With the table, it determines the SQL text.
#[derive(Debug, PartialEq)]
enum Form {
    Read(Discriminant<Locking>),
    Write(Discriminant<Guard>),
    Take { guarded: bool },
}

/// A connection's cache of SQL texts: at most one for each table and form.
#[derive(Debug, Default)]
pub(super) struct CounterSql(Vec<(Form, Text, Text)>);

impl CounterSql {
    pub(super) fn read(&mut self, row: &RowRef, locking: Locking) -> Sql {
        let by_name = locking == Locking::ByName;
        let text = self.text(Form::Read(discriminant(&locking)), row, |counters| {
            let Counters { table, key, .. } = counters;
            let advisory_lock =
                if by_name { format!(", {}", ADVISORY_LOCK.replace("$1", "$2")) } else { String::new() };
            format!(
                "select {}{advisory_lock} from {table} where {key} = $1{}",
                counters.returned(),
                row_lock(locking)
            )
        });
        let mut values = vec![Value::Text(row.key.clone())];
        values.extend(by_name.then(|| Value::Text(format_smolstr!("{row}"))));
        Sql { text, values }
    }

    /// Sets the row and records the sale in one statement, which PostgreSQL runs as one transaction.
    pub(super) fn write(&mut self, row: &RowRef, amount: i64, guard: Guard, sale: &Sale) -> Sql {
        let text = self.text(Form::Write(discriminant(&guard)), row, |counters| {
            with_sale(
                counters,
                &format!("{} = $1{}", counters.amount, guard.assignment(5)),
                &guard.condition(5),
            )
        });
        Sql { text, values: values(row, amount, sale, guard.number()) }
    }

    /// Subtracts the quantity inside the statement, and records the sale with it.
    pub(super) fn take(&mut self, row: &RowRef, guarded: bool, sale: &Sale) -> Sql {
        let text = self.text(Form::Take { guarded }, row, |counters| {
            let amount = counters.amount;
            let guard = if guarded { format!(" and {amount} >= $1") } else { String::new() };
            with_sale(counters, &format!("{amount} = {amount} - $1"), &guard)
        });
        Sql { text, values: values(row, sale.quantity, sale, None) }
    }

    fn text(&mut self, form: Form, row: &RowRef, build: impl FnOnce(&Counters) -> String) -> Text {
        if let Some((.., text)) = self.0.iter().find(|(of, table, _)| *of == form && *table == row.table) {
            return text.clone();
        }
        let text = Text::from(build(Counters::of(&row.table)));
        self.0.push((form, row.table.clone(), text.clone()));
        text
    }
}

fn with_sale(counters: &Counters, set: &str, guard: &str) -> String {
    let Counters { table, key, records, record_key, taken, .. } = counters;
    let returned = counters.returned();
    let update = format!(
        "update {table} set {set}, version = version + 1, previous_op = last_op, last_op = $2 where {key} = $3{guard}"
    );
    if !counters.has_records() {
        return format!("{update} returning {returned}, previous_op");
    }
    format!(
        "with written as ({update} returning {key}, {returned}, previous_op), \
         sale as (insert into {records} (operation, {record_key}, {taken}) select last_op, {key}, $4 from written) \
         select {returned}, previous_op from written"
    )
}

/// Returns the parameters of [`with_sale`] in their order. `number` is the guard's value.
fn values(row: &RowRef, amount: i64, sale: &Sale, number: Option<i64>) -> Vec<Value> {
    let always = [Value::Integer(amount), Value::Text(sale.operation.clone()), Value::Text(row.key.clone())];
    if !Counters::of(&row.table).has_records() {
        return always.into();
    }
    always.into_iter().chain([Value::Integer(sale.quantity)]).chain(number.map(Value::Integer)).collect()
}
