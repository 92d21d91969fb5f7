-- Check, then insert
-- Both requests find no row, and both insert one.
-- @database sqlite

-- @setup
create table label (name text not null, uses int not null);

-- @session request x2
select count(*) as found from label where name = 'red' \gset
\if :found = 0
  insert into label values ('red', 1);
\else
  update label set uses = uses + 1 where name = 'red';
\endif

-- @invariant one row counts both uses
select count(*) = 1 and sum(uses) = 2 from label;
