-- Check the row count and retry
-- A writer whose UPDATE matched no row reads again.
-- @database sqlite

-- @setup
create table bill (total int not null, version int not null);
insert into bill values (100, 1);

-- @session writer x2 retry 1
select total, version from bill \gset
update bill set total = :total + 10, version = :version + 1 where version = :version;
\if :ROW_COUNT = 0
  \retry
\endif

-- @invariant both additions count
select total = 120 from bill;
