-- One JSON object a row, as `Entry` in schema.rs reads it.
with spaces as (
    select oid, nspname from pg_catalog.pg_namespace
    where nspname !~ '^(pg_|_interleave)' and nspname not in ('information_schema', 'interleave')
), relations as (
    select c.oid, c.relname, c.relkind, n.nspname
    from pg_catalog.pg_class c join spaces n on n.oid = c.relnamespace
    where c.relkind in ('r', 'p', 'v', 'm', 'f', 'S')
), routines as (
    select p.oid, p.proname, p.prosrc, p.provolatile, p.prokind, l.lanname, (
        select e.extname from pg_catalog.pg_depend d join pg_catalog.pg_extension e on e.oid = d.refobjid
        where d.classid = 'pg_catalog.pg_proc'::regclass and d.objid = p.oid and d.deptype = 'e'
    ) as extension
    from pg_catalog.pg_proc p join spaces n on n.oid = p.pronamespace
        join pg_catalog.pg_language l on l.oid = p.prolang
), callers as (
    select d.classid, d.objid, r.oid as routine, r.extension
    from pg_catalog.pg_depend d join routines r on r.oid = d.refobjid
    where d.refclassid = 'pg_catalog.pg_proc'::regclass
), entries (rank, entry) as (
    select 1, json_build_object('entry', 'inherits', 'child', inhrelid::int8, 'parent', inhparent::int8)
    from pg_catalog.pg_inherits join relations r on r.oid = inhrelid

    union all select 2, json_build_object('entry', 'table', 'oid', r.oid::int8, 'schema', nspname, 'name', relname,
        'columns', array(
            select json_build_object('name', a.attname,
                'kind', case
                    when not coalesce(c.collisdeterministic, true) then 'other'
                    when b.oid in ('int2'::regtype, 'int4'::regtype, 'int8'::regtype) then 'integer'
                    when b.oid in ('text'::regtype, 'varchar'::regtype, 'bpchar'::regtype) then 'text'
                    when b.oid in ('timestamp'::regtype, 'timestamptz'::regtype, 'time'::regtype, 'timetz'::regtype)
                        then 'time'
                    when b.oid = 'uuid'::regtype then 'uuid'
                    when b.oid = 'bool'::regtype then 'boolean'
                    when b.typtype = 'e' then 'enum'
                    else 'other' end,
                'is_required', a.attnotnull,
                'default', pg_catalog.pg_get_expr(f.adbin, f.adrelid),
                'sequence', coalesce((
                    select min(s.oid::int8) from pg_catalog.pg_depend d join relations s on s.oid = d.refobjid
                    where d.classid = 'pg_catalog.pg_attrdef'::regclass and d.objid = f.oid
                        and d.refclassid = 'pg_catalog.pg_class'::regclass and s.relkind = 'S'
                ), (
                    select min(d.objid::int8) from pg_catalog.pg_depend d
                    where a.attidentity <> '' and d.classid = 'pg_catalog.pg_class'::regclass and d.deptype = 'i'
                        and d.refclassid = d.classid and d.refobjid = r.oid and d.refobjsubid = a.attnum
                )))
            from pg_catalog.pg_attribute a join pg_catalog.pg_type t on t.oid = a.atttypid
                join pg_catalog.pg_type b on b.oid = coalesce(nullif(t.typbasetype, 0), t.oid)
                left join pg_catalog.pg_collation c on c.oid = a.attcollation
                left join pg_catalog.pg_attrdef f on f.adrelid = r.oid and f.adnum = a.attnum
            where a.attrelid = r.oid and a.attnum > 0 and not a.attisdropped order by a.attnum))
    from relations r where relkind in ('r', 'p', 'm')

    union all select 2, json_build_object('entry', 'view', 'schema', nspname, 'name', relname,
        'sql', case when relkind = 'v' then pg_catalog.pg_get_viewdef(oid) end)
    from relations where relkind in ('v', 'f')

    union all select 2, json_build_object('entry', 'sequence', 'oid', oid::int8, 'schema', nspname, 'name', relname)
    from relations where relkind = 'S'

    union all select 2, json_build_object('entry', 'routine', 'oid', oid::int8, 'name', proname, 'language', lanname,
        'is_immutable', provolatile = 'i' and (prokind <> 'a' or extension is not null), 'extension', extension,
        'sql', case when lanname = 'sql' and prosrc = '' then pg_catalog.pg_get_functiondef(oid) else prosrc end)
    from routines

    -- Of an exclusion constraint, only the parts that it compares with `=`.
    union all select 3, json_build_object('entry', 'key', 'table', i.indrelid::int8,
        'is_exact', i.indpred is null and i.indexprs is null and not i.indisexclusion,
        'is_deferrable', not i.indimmediate,
        'has_equal_nulls', coalesce((to_jsonb(i) ->> 'indnullsnotdistinct')::bool, false),
        'parts', array(
            select pg_catalog.pg_get_indexdef(i.indexrelid, k, false) from generate_series(1, i.indnkeyatts) k
            where not exists (
                select from pg_catalog.pg_collation c where c.oid = i.indcollation[k - 1] and not c.collisdeterministic
            ) and (not i.indisexclusion or exists (
                select from pg_catalog.pg_constraint x join pg_catalog.pg_operator o on o.oid = x.conexclop[k]
                where x.conindid = i.indexrelid and o.oprname = '='
            ))))
    from pg_catalog.pg_index i join relations r on r.oid = i.indrelid where i.indisunique or i.indisexclusion

    union all select 3, json_build_object('entry', 'foreign_key', 'child', conrelid::int8, 'parent', confrelid::int8,
        'is_deferrable', condeferrable,
        'columns', array(
            select json_build_array(c.attname, p.attname) from unnest(conkey, confkey) k (child, parent)
                join pg_catalog.pg_attribute c on c.attrelid = conrelid and c.attnum = k.child
                join pg_catalog.pg_attribute p on p.attrelid = confrelid and p.attnum = k.parent))
    from pg_catalog.pg_constraint join relations r on r.oid = conrelid where contype = 'f'

    -- A trigger depends on its function and on those of its WHEN clause.
    union all select 3, json_build_object('entry', 'trigger', 'table', tgrelid::int8, 'name', tgname,
        'routine', routine::int8, 'on_insert', tgtype & 4 <> 0, 'on_delete', tgtype & 8 <> 0,
        'on_update', tgtype & 16 <> 0, 'is_deferrable', tgdeferrable)
    from pg_catalog.pg_trigger t join callers on classid = 'pg_catalog.pg_trigger'::regclass and objid = t.oid
    where not tgisinternal or tgconstraint = 0

    union all select 3, json_build_object('entry', 'expression', 'table', adrelid::int8, 'routine', routine::int8)
    from pg_catalog.pg_attrdef f join callers on classid = 'pg_catalog.pg_attrdef'::regclass and objid = f.oid

    union all select 3, json_build_object('entry', 'expression', 'table', conrelid::int8, 'routine', routine::int8)
    from pg_catalog.pg_constraint c join callers on classid = 'pg_catalog.pg_constraint'::regclass and objid = c.oid
    where conrelid <> 0

    union all select 3, json_build_object('entry', 'rule', 'table', ev_class::int8)
    from pg_catalog.pg_rewrite join relations r on r.oid = ev_class where ev_type <> '1'

    union all select 3, json_build_object('entry', 'policy', 'table', polrelid::int8, 'name', polname,
        'sql', concat_ws(', ', pg_catalog.pg_get_expr(polqual, polrelid), pg_catalog.pg_get_expr(polwithcheck, polrelid)))
    from pg_catalog.pg_policy

    -- Operators, casts and domains run code that a statement does not name.
    union all select 3, json_build_object('entry', 'implicit', 'routine', routine::int8)
    from callers where extension is null and (
        classid in ('pg_catalog.pg_operator'::regclass, 'pg_catalog.pg_cast'::regclass, 'pg_catalog.pg_type'::regclass)
        or classid = 'pg_catalog.pg_constraint'::regclass
            and objid in (select oid from pg_catalog.pg_constraint where contypid <> 0))
)
select entry::text from entries order by rank
