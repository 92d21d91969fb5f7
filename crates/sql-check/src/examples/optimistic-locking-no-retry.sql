-- The version in the WHERE clause
-- The stale UPDATE matches no row, but the writer does not notice.
-- @database sqlite

-- @setup
create table bill (total int not null, version int not null);
insert into bill values (100, 1);

-- @session writer x2
select total, version from bill \gset
update bill set total = :total + 10, version = :version + 1 where version = :version;

-- @invariant both additions count
select total = 120 from bill;
