//! Recognises statements that lock at most one row, because they name it by a unique key.
//!
//! Such a statement does not depend on the physical order of rows, and what it holds follows from its text.

use crate::database::catalog::Relation;
use crate::database::{Hints, Keep};
use crate::harness::Harness;
use crate::syntax::statement::Kind;
use crate::syntax::tokens::{Class, Token};
use crate::{Database, Failure};

/// Each row has a table, an index, a column, and whether a lookup in that index locks nothing but the row.
const POSTGRES_KEYS: &str = "select c.relname::text, i.indexrelid::text, a.attname::text,
        (i.indpred is null and i.indexprs is null and i.indimmediate and i.indisvalid)::int
    from pg_catalog.pg_index i join pg_catalog.pg_class c on c.oid = i.indrelid
        join pg_catalog.pg_attribute a on a.attrelid = c.oid and a.attnum = any (i.indkey)
    where i.indisunique and c.oid >= 16384 order by 1, 2, 3";
const MYSQL_KEYS: &str = "select table_name, index_name, column_name, index_name = 'PRIMARY'
    from information_schema.statistics where table_schema = database() and non_unique = 0 order by 1, 2, 3";

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Action {
    Update,
    Delete,
    /// SELECT ... FOR UPDATE.
    Lock,
}

/// A statement on one row.
#[derive(Debug, Clone)]
pub(crate) struct Point {
    pub action: Action,
    /// The table, and the values of its key as they are written.
    pub row: (String, Vec<(String, String)>),
    /// It has no condition besides the key.
    pub is_exact: bool,
}

/// The tables that the sessions may change, with their unique keys.
#[derive(Default)]
pub(crate) struct Keys(Vec<TableKeys>);

struct TableKeys {
    word: String,
    /// The sets of columns that name one row. The empty set does in a table that never has more.
    keys: Vec<Vec<String>>,
    /// The columns of all unique indexes.
    unique: Vec<String>,
}

impl Keys {
    /// `tables` come with their number of rows.
    pub(crate) async fn read(harness: &mut Harness<'_>, tables: &[(usize, usize)]) -> Result<Self, Failure> {
        let sql = if harness.script.database == Database::Postgres { POSTGRES_KEYS } else { MYSQL_KEYS };
        let answer = harness.execute(sql, Hints::own(Kind::Read, Keep::Table)).await?;
        let rows: Vec<Vec<String>> = answer
            .rows
            .iter()
            .map(|row| row.iter().map(|cell| cell.lossy().to_lowercase()).collect())
            .collect();
        let relations = &harness.catalog.relations;
        let describe = |(index, row_count): &(usize, usize)| {
            let Relation { word, is_plain, .. } = &relations[*index];
            let own: Vec<&Vec<String>> = rows.iter().filter(|row| row[0] == *word).collect();
            let indexes = own.chunk_by(|one, other| one[1] == other[1]).filter(|index| index[0][3] == "1");
            let mut keys: Vec<Vec<String>> =
                indexes.map(|index| index.iter().map(|row| row[2].clone()).collect()).collect();
            let may_grow = harness.script.statements().any(|statement| {
                statement.has("into") && statement.tokens.iter().any(|token| token.text == *word)
            });
            if *row_count <= 1 && !may_grow {
                keys.push(Vec::new());
            }
            let is_unambiguous = relations.iter().filter(|other| other.word == *word).count() == 1;
            let unique = own.iter().map(|row| row[2].clone()).collect();
            (*is_plain && is_unambiguous).then(|| TableKeys { word: word.clone(), keys, unique })
        };
        Ok(Self(tables.iter().filter_map(describe).collect()))
    }

    /// An UPDATE that sets no unique column, a DELETE or a SELECT FOR UPDATE, on one table and without a subquery.
    pub(crate) fn point(&self, tokens: &[Token]) -> Option<Point> {
        // The number that a sequence gave it does not follow from its text.
        let draws_number = tokens.iter().any(|token| token.is_any(&["nextval", "default"]));
        let shape = Shape::of(tokens).filter(|_| !draws_number)?;
        let table = self.0.iter().find(|table| table.word == shape.table)?;
        let assigns_unique = shape
            .assignments
            .windows(2)
            .any(|pair| pair[1].is_any(&["=", ")", ","]) && table.unique.contains(&pair[0].text));
        let equalities: Vec<(String, String)> =
            shape.conditions.iter().copied().filter_map(equality).collect();
        let values = |key: &Vec<String>| -> Option<Vec<_>> {
            key.iter().map(|column| equalities.iter().find(|(name, _)| name == column).cloned()).collect()
        };
        let key = table.keys.iter().find_map(values).filter(|_| !assigns_unique)?;
        let is_exact = key.len() == shape.conditions.len();
        Some(Point { action: shape.action, row: (shape.table.to_owned(), key), is_exact })
    }
}

/// The parts of a statement on one table.
pub(crate) struct Shape<'a> {
    pub action: Action,
    table: &'a str,
    assignments: &'a [Token],
    /// What AND joins in its WHERE clause.
    pub conditions: Vec<&'a [Token]>,
}

impl<'a> Shape<'a> {
    pub(crate) fn of(tokens: &'a [Token]) -> Option<Self> {
        const OBSTACLES: [&str; 12] = [
            "select", "table", "or", "xor", "||", "between", "case", "join", "using", "union", "current", ";",
        ];
        let (first, rest) = tokens.split_first()?;
        let until = |tokens: &'a [Token], word: &str| {
            let (before, after) =
                tokens.split_at(tokens.iter().position(|token| token.is(word)).unwrap_or(tokens.len()));
            (before, after.get(1..).unwrap_or_default())
        };
        let (body, _) = until(rest, "returning");
        let (body, locking) = until(body, "for");
        let (head, clause) = until(body, "where");
        let (action, table, assignments) = match (first.text.as_str(), until(head, "from"), locking) {
            ("update", (head, []), []) => {
                let (table, assignments) = until(head, "set");
                (Action::Update, table, assignments)
            }
            ("delete", ([], table), []) => (Action::Delete, table, &[][..]),
            // An aggregate would return a row also if there is none.
            ("select", (columns, table), [mode])
                if mode.is("update") && !columns.iter().any(|token| token.is("(")) =>
            {
                (Action::Lock, table, &[][..])
            }
            _ => return None,
        };
        let table = match table {
            [table] => table,
            [_, dot, table] if dot.is(".") => table,
            _ => return None,
        };
        let has_obstacle = rest.iter().any(|token| token.is("select"))
            || clause.iter().any(|token| token.is_any(&OBSTACLES));
        let mut depth = 0_i32;
        let conditions = clause.split(|token| {
            depth += i32::from(token.is("(")) - i32::from(token.is(")"));
            depth == 0 && token.is("and")
        });
        let conditions = conditions.filter(|condition| !condition.is_empty()).collect();
        (!has_obstacle).then_some(Self { action, table: &table.text, assignments, conditions })
    }
}

/// The column and the value of `column = value`, where the value is a number, a string or a variable.
pub(crate) fn equality(condition: &[Token]) -> Option<(String, String)> {
    let [column, equals, value @ ..] = condition else { return None };
    let (column, equals, value) = match value {
        [name, sign, value @ ..] if equals.is(".") => (name, sign, value),
        _ => (column, equals, value),
    };
    let value = match value {
        [text] if text.class == Class::String => format!("'{}", text.text),
        [number] if number.class == Class::Other && number.text.parse::<f64>().is_ok() => number.text.clone(),
        [colon, name] if colon.is(":") => format!(":{}", name.text),
        _ => return None,
    };
    (column.is_name() && equals.is("=")).then(|| (column.text.clone(), value))
}
