-- Lock around the transaction
-- The next holder begins after the commit, and reads the new amount.
-- @database postgres

-- @setup
create table stock (amount int not null);
insert into stock values (5);

-- @session buyer x2
select pg_advisory_lock(1);
begin;
select amount from stock \gset
update stock set amount = :amount - 1;
commit;
select pg_advisory_unlock(1);

-- @invariant both sales are subtracted
select amount = 3 from stock;
