-- A unique index and an upsert
-- One statement inserts the row or updates the one that is there.
-- @database sqlite

-- @setup
create table label (name text not null, uses int not null);
create unique index label_name on label (name);

-- @session request x2
insert into label values ('red', 1)
on conflict (name) do update set uses = label.uses + 1;

-- @invariant one row counts both uses
select count(*) = 1 and sum(uses) = 2 from label;
