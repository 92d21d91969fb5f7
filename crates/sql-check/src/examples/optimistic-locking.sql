-- Check the version, then write
-- The version can change between the check and the UPDATE.
-- @database sqlite

-- @setup
create table bill (total int not null, version int not null);
insert into bill values (100, 1);

-- @session writer x2 retry 1
select total, version from bill \gset
select version as latest from bill \gset
\if :latest <> :version
  \retry
\endif
update bill set total = :total + 10, version = :version + 1;

-- @invariant both additions count
select total = 120 from bill;
