//! Lets an invariant read several databases: `orders.purchase` is `purchase` in the database `orders`.
//!
//! Such an invariant runs in an extra scratch database, the mirror, with one schema per database and copies
//! of the tables and views that it names. In the user's databases, those schema names could be taken.

use std::collections::{BTreeMap, BTreeSet};

use postgres_protocol::escape::{escape_identifier, escape_literal};
use text::clip;
use typed_index_collections::TiSlice;

use super::{Database, Result, log, unexpected};
use crate::file::{Invariant, Parts, failure_at};
use crate::step::hash;
use crate::step::ids::{ColumnId, DatabaseId, InvariantId, LineNumber};
use crate::step::tokens::{self, Token};

/// A table or view that a cross-database invariant reads, and its copy in the mirror database.
struct Relation {
    database: DatabaseId,
    /// The original table's name, quoted and schema-qualified like `copy`.
    source: String,
    copy: String,
    /// A hash of the rows last copied, so that an unchanged table is not copied again.
    rows: Option<u64>,
}

/// The definition of a table or view, read from the catalog in order to create a copy.
struct Found {
    source: String,
    /// The name and SQL type of each column. A type may be a key of `enums`.
    columns: Vec<(String, String)>,
    /// The columns with a user-defined type or collation. Their copies are text, which compares differently.
    inexact: Vec<String>,
    /// Maps the name of each enum type to its labels, as a list of SQL literals.
    enums: BTreeMap<String, String>,
}

#[derive(Default)]
pub(crate) struct Mirror {
    /// The extra scratch database that holds the copies. `None` if no invariant reads across databases.
    pub database: Option<Database>,
    relations: Vec<Relation>,
    /// Maps each cross-database invariant to its default schema and its indexes into `relations`.
    invariants: BTreeMap<InvariantId, (String, BTreeSet<usize>)>,
}

impl Mirror {
    /// Creates the mirror database if an invariant needs it. Call it after the setup; repeats do nothing.
    pub(crate) async fn prepare(
        &mut self,
        url: &str,
        file: &Parts,
        databases: &mut TiSlice<DatabaseId, Database>,
    ) -> Result<()> {
        if self.database.is_some() || file.databases.is_empty() {
            return Ok(());
        }
        let mut statements = Vec::new();
        for (index, invariant) in file.invariants.iter_enumerated() {
            self.add(index, invariant, file, databases, &mut statements).await?;
        }
        if self.invariants.is_empty() {
            return Ok(());
        }
        let mirror = self.database.insert(Database::create(url).await?);
        if let Some(error) = mirror.set_up(&statements.join(";\n")).await? {
            let cause = format!("the tables of an invariant cannot be copied: {}", error.message);
            return Err(failure_at(file.invariants[InvariantId::FIRST].sql.line, cause));
        }
        mirror.save().await.map(drop)
    }

    /// Appends the DDL for the tables that an invariant reads, if it qualifies any with a database's name.
    async fn add(
        &mut self,
        index: InvariantId,
        invariant: &Invariant,
        file: &Parts,
        databases: &mut TiSlice<DatabaseId, Database>,
        statements: &mut Vec<String>,
    ) -> Result<()> {
        let (own, names) = (invariant.database, names_in(&invariant.sql.text));
        let (mut wanted, mut is_qualified) = (Vec::new(), false);
        for (qualifier, name) in &names {
            let is_it =
                |declared: &String| qualifier.as_ref().is_some_and(|it| it.eq_ignore_ascii_case(declared));
            let named = file.database_names().position(is_it);
            let database = named.unwrap_or(own);
            let schema = qualifier.as_ref().unwrap_or(&file.databases[own].name);
            let own_schema = qualifier.as_deref().filter(|_| named.is_none());
            let mut found = find(&mut databases[database], own_schema, name).await?;
            if found.len() > 1 && named.is_some() {
                let cause = format!(
                    "several schemas of {schema} have a table {}; create a view of the right one in the setup",
                    clip(name)
                );
                return Err(failure_at(invariant.sql.line, cause));
            }
            is_qualified |= named.is_some() && found.len() == 1;
            wanted.extend(
                found.pop().filter(|_| found.is_empty()).map(|found| (database, schema, name, found)),
            );
        }
        if !is_qualified {
            return Ok(());
        }
        let mut relations = BTreeSet::new();
        for (database, schema, name, found) in wanted {
            if let Some((_, column)) = names.iter().find(|(_, name)| found.inexact.contains(name)) {
                let cause = format!(
                    "an invariant across databases cannot compare {}, which has a type or a collation of its own; name a \
                     view that casts it, or give the invariant the key database and name no database in its SQL",
                    clip(column)
                );
                return Err(failure_at(invariant.sql.line, cause));
            }
            let schema = escape_identifier(schema);
            let copy = format!("{schema}.{}", escape_identifier(name));
            if !self.relations.iter().any(|known| known.copy == copy) {
                for statement in found.definition(&schema, &copy) {
                    if !statements.contains(&statement) {
                        statements.push(statement);
                    }
                }
                self.relations.push(Relation {
                    database,
                    source: found.source,
                    copy: copy.clone(),
                    rows: None,
                });
            }
            relations.extend(self.relations.iter().position(|known| known.copy == copy));
        }
        self.invariants.insert(index, (escape_identifier(&file.databases[own].name), relations));
        Ok(())
    }

    pub(crate) fn has(&self, invariant: InvariantId) -> bool {
        self.invariants.contains_key(&invariant)
    }

    /// Copies the tables that an invariant reads into the mirror database, and returns that database.
    pub(crate) async fn fill(
        &mut self,
        invariant: InvariantId,
        line: LineNumber,
        databases: &mut TiSlice<DatabaseId, Database>,
    ) -> Result<&mut Database> {
        let (mirror, (schema, relations)) =
            self.database.as_mut().zip(self.invariants.get(&invariant)).ok_or_else(unexpected)?;
        let mut sql = format!("set search_path = {schema}, public; {};", log::PAUSE);
        for index in relations {
            let Relation { database, source, copy, rows } = &mut self.relations[*index];
            let read = format!("select coalesce(array_agg(row(t.*)::text), '{{}}')::text from {source} t");
            let answer = databases[*database].query(&read).await?.map_err(|error| {
                let cause = format!(
                    "{copy} cannot be copied for an invariant across databases: {}. Name a view with fewer rows",
                    error.message
                );
                failure_at(line, cause)
            })?;
            let text = answer.into_iter().flatten().flatten().next().ok_or_else(unexpected)?;
            if rows.replace(hash(&text)) != Some(hash(&text)) {
                sql += &format!(
                    "truncate {copy}; insert into {copy} select (saved).* from (
                         select cells::{copy} as saved from unnest({}::text[]) cells offset 0) copied;",
                    escape_literal(&text)
                );
            }
        }
        mirror.external.own_query(&sql).await?;
        Ok(mirror)
    }
}

impl Found {
    fn definition(&self, schema: &str, copy: &str) -> Vec<String> {
        let mut statements = vec![format!("create schema if not exists {schema}")];
        let enums = self.enums.iter();
        statements
            .extend(enums.map(|(name, labels)| format!("create type {schema}.{name} as enum ({labels})")));
        let column = |(name, kind): &(String, String)| {
            if self.enums.contains_key(kind) {
                format!("{name} {schema}.{kind}")
            } else {
                format!("{name} {kind}")
            }
        };
        let columns = self.columns.iter().map(column).collect::<Vec<_>>().join(", ");
        statements.push(format!("create table {copy} ({columns})"));
        statements
    }
}

/// Finds the tables or views called `name`: the one on the search path, or else those of all schemas. Columns
/// of a domain type get its base type.
async fn find(database: &mut Database, schema: Option<&str>, name: &str) -> Result<Vec<Found>> {
    let (schema, name) = (schema.map_or("nspname".into(), escape_literal), escape_literal(name));
    let sql = format!(
        "with recursive base (type, base) as (
            select oid, typbasetype from pg_type where typtype = 'd'
            union all select base.type, typbasetype from base join pg_type on oid = base.base and typtype = 'd'
        ), domain as (select type, base from base join pg_type on oid = base and typtype <> 'd'
        ), named as (
            select c.oid, format('%I.%I', nspname, relname) as source, pg_table_is_visible(c.oid) as is_visible
            from pg_class c join pg_namespace n on n.oid = relnamespace
            where relname = {name} and nspname = {schema} and relkind in ('r', 'p', 'v', 'm')
                and nspname !~ '^(pg_|_interleave|interleave$|information_schema$)'
        )
        select source, quote_ident(attname),
            case when t.typtype = 'e' then quote_ident(t.typname)
                when t.oid < 16384 then format_type(t.oid, case when t.oid = atttypid then atttypmod end)
                    || case when attcollation between 1 and 16383 then ' collate ' || attcollation::regcollation else '' end
                when t.typcategory = 'A' then 'text[]' else 'text' end,
            (select string_agg(quote_literal(enumlabel), ', ' order by enumsortorder) from pg_enum where enumtypid = t.oid),
            case when t.typtype <> 'e' and t.oid >= 16384 or attcollation >= 16384 then attname end
        from named join pg_attribute on attrelid = named.oid and attnum > 0 and not attisdropped
            left join domain on domain.type = atttypid join pg_type t on t.oid = coalesce(domain.base, atttypid)
        where is_visible or not exists (select from named where is_visible) order by source, attnum"
    );
    let rows = database.query(&sql).await?.map_err(|_| unexpected())?;
    let mut all = Vec::new();
    for rows in rows.chunk_by(|one, other| one.first() == other.first()) {
        let source = rows[0][ColumnId::FIRST].clone().ok_or_else(unexpected)?;
        let mut found = Found { source, columns: Vec::new(), inexact: Vec::new(), enums: BTreeMap::new() };
        for row in rows {
            let [_, Some(column), Some(kind), labels, inexact] = &row.raw[..] else {
                return Err(unexpected());
            };
            found.columns.push((column.clone(), kind.clone()));
            found.inexact.extend(inexact.clone());
            found.enums.extend(labels.clone().map(|labels| (kind.clone(), labels)));
        }
        all.push(found);
    }
    Ok(all)
}

/// The identifiers in a query, as (qualifier, name): `a.b` gives `(Some("a"), "b")`.
fn names_in(sql: &str) -> BTreeSet<(Option<String>, String)> {
    let tokens = tokens::normalized(tokens::as_written(sql).unwrap_or_default());
    let name = |index: usize| tokens::name(&tokens[index]).map(str::to_owned);
    let qualifier =
        |index: usize| index.checked_sub(2).filter(|_| tokens[index - 1] == Token::Period).and_then(name);
    let names = (0..tokens.len()).filter(|index| tokens.get(index + 1) != Some(&Token::Period));
    names.filter_map(|index| Some((qualifier(index), name(index)?))).collect()
}
