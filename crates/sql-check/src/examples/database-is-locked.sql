-- Read, then write, in one transaction
-- The second write fails at once with "database is locked", and its deposit is not saved.
-- @database sqlite

-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100);

-- @session deposit x2
begin;
select balance from account where id = 1 \gset
update account set balance = :balance + 10 where id = 1;
commit;

-- @invariant both deposits are saved
select balance = 120 from account;
