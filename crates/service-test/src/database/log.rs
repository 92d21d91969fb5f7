//! The triggers that report each changed row in a notice and in the change log, and the format of both.
//!
//! The log is insert-only and has no index or sequence, so it causes no lock wait or serialization failure,
//! and leaves `lastval()` alone. It needs no order: `sign` is 1 for an added row version, -1 for a removed
//! one, and 0 for TRUNCATE. `place` and `creator` are the `ctid` and `xmin` that identify the version.

use std::rc::Rc;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use sql_check::external::ExternalDatabase;

use super::{Result, SCHEMA, Tables};
use crate::limits::{CELL_CHARACTERS_KEPT, CELL_CHARACTERS_MAX, TRANSACTION_CHANGES_MAX};
use crate::step::rows::{Row, RowChange, TableInfo};

/// The SQLSTATE that identifies the row change notices of our triggers.
pub(super) const SQLSTATE: &str = "IL0RC";
/// SQL that turns our row change triggers off until the transaction ends.
pub(super) const PAUSE: &str = "set local interleave.is_paused = on";
/// The most tables that get their triggers in one transaction, which must lock them all.
const LOCKED_TABLES_MAX: usize = 50;
/// Function settings that fix the text format of values, whatever the client's session has set.
const PRINTING: &str = "set search_path = pg_catalog, pg_temp set timezone = 'UTC' set datestyle = 'ISO, YMD'
    set intervalstyle = postgres set extra_float_digits = 1 set bytea_output = hex set quote_all_identifiers = off
    set lc_monetary from current";

pub(super) async fn install(external: &mut ExternalDatabase, tables: &Tables) -> Result<()> {
    let log = format!(
        "create schema {SCHEMA};
         create unlogged table {SCHEMA}.log (table_oid oid, sign int, place tid, creator xid, cells text collate \"C\")
             with (autovacuum_enabled = false);
         create function {SCHEMA}.print(anyelement) returns text language sql {PRINTING} as 'select concat($1)'"
    );
    external.own_query(&[log, encode_function(), trigger_function()].join(";")).await?;
    for tables in tables.all().chunks(LOCKED_TABLES_MAX) {
        external.own_query(&tables.iter().map(|table| triggers(&table.sql)).collect::<String>()).await?;
    }
    Ok(())
}

/// SQL that creates a table's logging triggers. The `!` sorts them first, so they fire before the user's.
fn triggers(table: &str) -> String {
    let action = format!(
        "when (pg_catalog.current_setting('interleave.is_paused', true) is distinct from 'on')
         execute function {SCHEMA}.report()"
    );
    format!(
        r#"create trigger "!interleave_row" after insert or update or delete on {table} for each row {action};
           create trigger "!interleave_truncate" after truncate on {table} for each statement {action};
           alter table only {table}
               enable always trigger "!interleave_row", enable always trigger "!interleave_truncate";"#
    )
}

/// SQL that creates `encode_row`, which shortens the long values of a row's text form and marks each with `~`
/// after its closing quote. The result is Base64, which every client encoding can carry.
fn encode_function() -> String {
    format!(
        r#"create function {SCHEMA}.encode_row(cells text) returns text language plpgsql strict as $$
        declare
            encoding name := case getdatabaseencoding() when 'SQL_ASCII' then 'SQL_ASCII' else 'UTF8' end;
        begin
            if octet_length(cells) > {CELL_CHARACTERS_MAX} then
                select '(' || left(string_agg(case when length(cell[1]) <= {CELL_CHARACTERS_MAX} then cell[1] else
                    '"' || rtrim(substr(cell[1], 1 + starts_with(cell[1], '"')::int, {CELL_CHARACTERS_KEPT}), '"' || chr(92))
                    || ' ' || left(encode(sha256(convert_to(cell[1], encoding)), 'hex'), 32) || '"~,'
                end, '' order by number), -1) || ')' into cells
                from regexp_matches(substr(left(cells, -1), 2) || ',', '(?:"[^"]*")*[^,"]*,', 'g')
                    with ordinality found (cell, number);
            end if;
            return replace(encode(convert_to(cells, encoding), 'base64'), chr(10), '');
        end $$"#
    )
}

/// SQL that creates the trigger function, which logs a change and raises the notice `table,old row,new row`.
/// After `TRANSACTION_CHANGES_MAX` changes, a transaction raises just one notice per table, without rows.
fn trigger_function() -> String {
    format!(
        "create function {SCHEMA}.report() returns trigger language plpgsql security definer {PRINTING} as $$
        declare
            old_cells text;
            new_cells text;
            changes int := coalesce(nullif(current_setting('interleave.changes', true), ''), '0');
            unlisted text;
            ignored text;
        begin
            if tg_op in ('UPDATE', 'DELETE') then
                old_cells := concat(old);
                insert into {SCHEMA}.log values (tg_relid, -1, old.ctid, old.xmin, old_cells);
            end if;
            if tg_op in ('UPDATE', 'INSERT') then
                new_cells := concat(new);
                insert into {SCHEMA}.log values (tg_relid, 1, new.ctid, new.xmin, new_cells);
            end if;
            if tg_op = 'TRUNCATE' then
                insert into {SCHEMA}.log values (tg_relid, 0);
            elsif changes < {TRANSACTION_CHANGES_MAX} then
                ignored := set_config('interleave.changes', (changes + 1)::text, true);
            else
                unlisted := coalesce(current_setting('interleave.unlisted', true), '');
                if tg_relid::text = any(string_to_array(unlisted, ' ')) then
                    return null;
                end if;
                ignored := set_config('interleave.unlisted', concat(unlisted, ' ', tg_relid), true);
                old_cells := null;
                new_cells := null;
            end if;
            raise info using errcode = '{SQLSTATE}',
                message = concat(tg_relid, ',', {SCHEMA}.encode_row(old_cells), ',', {SCHEMA}.encode_row(new_cells));
            return null;
        end $$"
    )
}

pub(super) fn read_notice(tables: &Tables, sqlstate: &str, message: &str) -> Option<Vec<RowChange>> {
    if sqlstate != SQLSTATE {
        return None;
    }
    let (oid, rows) = message.split_once(',')?;
    let (old, new) = rows.split_once(',')?;
    let Some(table) = tables.get(oid.parse().ok()?) else { return Some(Vec::new()) };
    // After an ALTER TABLE the rows may not match the known columns, and then decode as `None`.
    Some(vec![RowChange {
        table: Rc::clone(table),
        old: decode_row(table, old),
        new: decode_row(table, new),
    }])
}

/// Reads a result of `encode_row`. None if it is empty, or does not have the table's columns.
pub(super) fn decode_row(table: &TableInfo, encoded: &str) -> Option<Row> {
    let bytes = BASE64_STANDARD.decode(encoded).ok()?;
    let text = String::from_utf8_lossy(&bytes);
    let mut letters = text.strip_prefix('(')?.strip_suffix(')')?.chars().peekable();
    if table.columns.is_empty() {
        return letters.next().is_none().then(Row::new);
    }
    let mut row = Row::with_capacity(table.columns.len());
    loop {
        let mut cell = String::new();
        let is_quoted = letters.next_if_eq(&'"').is_some();
        if is_quoted {
            loop {
                match letters.next()? {
                    '"' if letters.next_if_eq(&'"').is_none() => break,
                    '\\' => cell.push(letters.next()?),
                    letter => cell.push(letter),
                }
            }
            cell.extend(letters.next_if_eq(&'~').map(|_| '…'));
        }
        cell.extend(std::iter::from_fn(|| letters.next_if(|letter| *letter != ',')));
        row.push((is_quoted || !cell.is_empty()).then_some(cell));
        if letters.next().is_none() {
            return (row.len() == table.columns.len()).then_some(row);
        }
    }
}
