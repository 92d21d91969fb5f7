-- Two advisory locks in one statement.
-- @database postgres
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 100);
-- @session one
begin;
select pg_advisory_xact_lock(1), pg_advisory_xact_lock(2);
update account set balance = balance - 10 where id = 1;
update account set balance = balance + 10 where id = 2;
commit;
-- @session other
begin;
select pg_advisory_xact_lock(2), pg_advisory_xact_lock(1);
update account set balance = balance - 30 where id = 2;
update account set balance = balance + 30 where id = 1;
commit;
-- @invariant both transfers committed
select balance = 120 from account where id = 1;
