-- One upsert
-- The second request waits for the row, and then updates it.
-- @database mysql

-- @setup
create table label (name varchar(20) primary key, uses int not null);

-- @session request x2
insert into label values ('red', 1) on duplicate key update uses = uses + 1;

-- @invariant one row counts both uses
select count(*) = 1 and sum(uses) = 2 from label;
