-- Lock inside the transaction
-- The lock is free before the commit, so its next holder reads the old amount.
-- @database postgres

-- @setup
create table stock (amount int not null);
insert into stock values (5);

-- @session buyer x2
begin;
select pg_advisory_lock(1);
select amount from stock \gset
update stock set amount = :amount - 1;
select pg_advisory_unlock(1);
commit;

-- @invariant both sales are subtracted
select amount = 3 from stock;
