-- Lock only the write and the commit
-- The commit is inside the lock now, but the read is not.
-- @database postgres

-- @setup
create table stock (amount int not null);
insert into stock values (5);

-- @session buyer x2
begin;
select amount from stock \gset
select pg_advisory_lock(1);
update stock set amount = :amount - 1;
commit;
select pg_advisory_unlock(1);

-- @invariant both sales are subtracted
select amount = 3 from stock;
