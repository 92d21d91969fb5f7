//! What the setup created, read from the database's own catalog.

use std::collections::HashSet;

use super::Connection;
use crate::{Database, Failure};

/// A table, view or sequence.
#[derive(Debug, Default)]
pub(crate) struct Relation {
    /// Unqualified and in lower case, as a token has it.
    pub word: String,
    /// For people.
    pub name: String,
    /// For SQL.
    pub sql: String,
    /// Its rows are part of the final state.
    pub has_rows: bool,
    /// An ordinary table without triggers, rules, policies or inheritance.
    pub is_plain: bool,
    /// The SQL of its defaults, checks and generated columns.
    pub expressions: String,
    /// Each column that has a default or is computed, with that SQL.
    pub formulas: Vec<(String, String)>,
    /// Columns whose default is a sequence, a clock or a random value.
    pub generated: Vec<String>,
    /// The columns of its foreign keys, in lower case, each with the [`Relation::word`] of the table that it refers to.
    pub parents: Vec<(String, String)>,
    /// On PostgreSQL: it has a unique index or an exclusion constraint.
    pub has_key: bool,
    /// Row security applies to its owner too.
    pub hides_rows: bool,
    /// On SQLite: the column that gets the next rowid if an insert leaves it out.
    pub rowid: Option<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Catalog {
    pub relations: Vec<Relation>,
    /// The foreign keys, as the [`Relation::sql`] of both tables.
    pub links: Vec<(String, String)>,
    /// Functions that the setup created, in lower case.
    pub functions: Vec<String>,
    /// The tables and views of `pg_catalog`.
    pub system_relations: HashSet<String>,
    /// The setup's code may run without being named: in an operator, a cast, a domain or an index.
    pub hides_code: bool,
    /// The default isolation level is SERIALIZABLE or READ UNCOMMITTED.
    pub has_unusual_isolation: bool,
    /// On PostgreSQL: it is READ COMMITTED.
    pub reads_committed: bool,
}

/// Each query returns rows of a tag and four texts. A `relation` comes before the rows that refer to it.
const POSTGRES: &str = "
with r as (
    select c.*, format('%I.%I', n.nspname, c.relname) as sql
    from pg_catalog.pg_class c join pg_catalog.pg_namespace n on n.oid = c.relnamespace
    where c.oid >= 16384 and c.relkind in ('r', 'p', 'v', 'm', 'f', 'S') and n.nspname !~ '^pg_'
)
select * from (
    select 1, 'relation', sql, relname::text, oid::regclass::text, case
        when relkind <> 'r' or exists (
            select from pg_catalog.pg_depend where classid = 'pg_class'::regclass and objid = r.oid and deptype = 'e'
        ) then 'other'
        when relhasrules or relrowsecurity or relhassubclass
            or exists (select from pg_catalog.pg_inherits where inhrelid = r.oid)
            or exists (select from pg_catalog.pg_trigger where tgrelid = r.oid and not tgisinternal) then 'special'
        else 'plain' end
    from r
    union all select 2, 'column', sql, attname::text,
        case when attidentity <> '' then 'nextval()' else pg_get_expr(adbin, adrelid) end, ''
    from r join pg_catalog.pg_attribute on attrelid = r.oid and attnum > 0 and not attisdropped
        left join pg_catalog.pg_attrdef on adrelid = r.oid and adnum = attnum
    where attidentity <> '' or adbin is not null
    union all select 2, 'check', sql, '', pg_get_expr(conbin, conrelid), ''
    from r join pg_catalog.pg_constraint on conrelid = r.oid and contype = 'c'
    union all select 2, 'link', a.sql, b.sql, '', ''
    from pg_catalog.pg_constraint join r a on a.oid = conrelid join r b on b.oid = confrelid
    union all select 2, 'parent', a.sql, attname::text, b.relname::text, ''
    from pg_catalog.pg_constraint join r a on a.oid = conrelid join r b on b.oid = confrelid
        join pg_catalog.pg_attribute on attrelid = conrelid and attnum = any (conkey)
    union all select 2, 'policy', sql, '', '', '' from r where relforcerowsecurity and row_security_active(oid)
    union all select 2, 'key', sql, '', '', '' from r
    where oid in (select indrelid from pg_catalog.pg_index where indisunique or indisexclusion)
    union all select 2, 'function', proname::text, '', '', '' from pg_catalog.pg_proc where oid >= 16384
    union all select 2, 'system', relname::text, '', '', '' from pg_catalog.pg_class
    where relnamespace = 'pg_catalog'::regnamespace and relkind in ('r', 'v')
    union all select 2, 'hidden', '', '', '', '' where exists (
        select from pg_catalog.pg_depend d join pg_catalog.pg_proc p on p.oid = d.refobjid
        where d.refclassid = 'pg_proc'::regclass and p.oid >= 16384 and p.prolang not in (12, 13)
            and d.classid not in ('pg_trigger'::regclass, 'pg_rewrite'::regclass)
    ) or exists (select from pg_catalog.pg_type where oid >= 16384 and typdefault is not null)
    union all select 2, 'read committed', '', '', '', ''
    where current_setting('default_transaction_isolation') = 'read committed'
    union all select 2, 'serializable', '', '', '', ''
    where current_setting('default_transaction_isolation') = 'serializable'
) rows order by 1, 3, 4";

const MYSQL: &str = "
select 1, 'relation', concat('`', replace(table_name, '`', '``'), '`'), table_name, table_name, case
    when table_type not in ('BASE TABLE', 'SYSTEM VERSIONED') then 'other'
    when table_type <> 'BASE TABLE' or engine <> 'InnoDB' or table_name in (
        select event_object_table from information_schema.triggers where event_object_schema = database()
    ) then 'special' else 'plain' end
from information_schema.tables where table_schema = database() order by 4;
select 2, 'column', concat('`', replace(table_name, '`', '``'), '`'), column_name, concat_ws(' ', column_default,
    if(extra like '%auto_increment%', 'nextval()', ''), if(extra like '%on update%', 'now()', '')), ''
from information_schema.columns where table_schema = database();
select 2, 'link', concat('`', replace(table_name, '`', '``'), '`'),
    concat('`', replace(referenced_table_name, '`', '``'), '`'), '', ''
from information_schema.referential_constraints where constraint_schema = database();
select 2, 'parent', concat('`', replace(table_name, '`', '``'), '`'), column_name, referenced_table_name, ''
from information_schema.key_column_usage where table_schema = database() and referenced_table_name is not null;
select 2, 'function', routine_name, '', '', '' from information_schema.routines where routine_schema = database();
select 2, 'hidden', '', '', '', '' from information_schema.events where event_schema = database()";

const SQLITE: &str = r#"
with r as (
    select name, type, wr, '"' || replace(name, '"', '""') || '"' as sql from pragma_table_list
    where schema = 'main' and type <> 'shadow' and name not like 'sqlite\_%' escape '\'
)
select 1, 'relation', sql, name, name, iif(type = 'view', 'other', 'special') from r
union all select 2, 'column', sql, c.name, c.dflt_value, '' from r, pragma_table_info(r.name) c
where r.type = 'table' and c.dflt_value is not null
union all select 2, 'parent', sql, k."from", k."table", '' from r, pragma_foreign_key_list(r.name) k where r.type = 'table'
union all select 2, 'rowid', sql, c.name, '', '' from r, pragma_table_info(r.name) c
where r.type = 'table' and not wr and c.pk and lower(c.type) = 'integer'
    and (select count(*) from pragma_table_info(r.name) where pk) = 1
order by 1, 3"#;

impl Catalog {
    pub(crate) async fn read(connection: &mut Connection, database: Database) -> Result<Self, Failure> {
        let mut catalog = Self::default();
        let queries = match database {
            Database::Sqlite => SQLITE,
            Database::Postgres => POSTGRES,
            Database::Mysql => MYSQL,
        };
        for query in queries.split(';') {
            for row in connection.query(query).await? {
                if let Ok(row) = <[String; 6]>::try_from(row) {
                    catalog.add(row);
                }
            }
        }
        if database == Database::Mysql {
            let levels = connection.query("show variables like 't%_isolation'").await?;
            catalog.has_unusual_isolation =
                levels.iter().flatten().any(|text| text == "SERIALIZABLE" || text == "READ-UNCOMMITTED");
        }
        Ok(catalog)
    }

    fn add(&mut self, [_, tag, key, first, second, third]: [String; 6]) {
        let relation = self.relations.iter_mut().find(|relation| relation.sql == key);
        match (tag.as_str(), relation) {
            ("relation", _) => self.relations.push(Relation {
                word: first.to_lowercase(),
                name: second,
                sql: key,
                has_rows: third != "other",
                is_plain: third == "plain",
                ..Relation::default()
            }),
            ("column" | "check", Some(relation)) => {
                if tag == "column" && !second.is_empty() {
                    relation.formulas.push((first.to_lowercase(), second.clone()));
                }
                if tag == "column" && is_generated(&second) {
                    relation.generated.push(first);
                }
                relation.expressions.extend([second.as_str(), " , "]);
            }
            ("parent", Some(relation)) => {
                relation.parents.push((first.to_lowercase(), second.to_lowercase()))
            }
            ("rowid", Some(relation)) => relation.rowid = Some(first),
            ("key", Some(relation)) => relation.has_key = true,
            ("policy", Some(relation)) => relation.hides_rows = true,
            ("link", _) => self.links.push((key, first)),
            ("function", _) => self.functions.push(key.to_lowercase()),
            ("system", _) => self.system_relations.extend([key]),
            ("hidden", _) => self.hides_code = true,
            ("read committed", _) => self.reads_committed = true,
            ("serializable", _) => self.has_unusual_isolation = true,
            _ => {}
        }
    }
}

/// Whether a default calls a sequence, a clock or a random function. A constant such as `'unknown'` does not.
fn is_generated(default: &str) -> bool {
    const CALLS: [&str; 14] = [
        "nextval(",
        "now(",
        "'now'",
        "_timestamp(",
        "timeofday(",
        "sysdate(",
        "curtime(",
        "unixepoch()",
        "rand(",
        "random(",
        "randomblob(",
        "uuid(",
        "uuid_generate",
        "uuidv",
    ];
    const CLOCKS: [&str; 3] = ["current_time", "current_date", "localtime"];
    let default = default.to_lowercase();
    let mut outside_quotes = default.split('\'').step_by(2);
    CALLS.iter().any(|call| default.contains(call))
        || outside_quotes.any(|piece| CLOCKS.iter().any(|clock| piece.contains(clock)))
}
