-- FOR UPDATE on a missing row
-- Both requests get the gap lock, and each insert waits for the other.
-- @database mysql

-- @setup
create table label (name varchar(20) primary key, uses int not null);

-- @session request x2
set transaction isolation level repeatable read;
begin;
select uses from label where name = 'red' for update \gset
\if :ROW_COUNT = 0
  insert into label values ('red', 1);
\else
  update label set uses = :uses + 1 where name = 'red';
\endif
commit;

-- @invariant one row counts both uses
select count(*) = 1 and sum(uses) = 2 from label;
