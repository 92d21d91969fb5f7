-- Two updates in one statement.
-- @database postgres
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 100);
-- @session one
with debit as (update account set balance = balance - 10 where id = 1 returning id)
update account set balance = balance + 10 where id = 2 and exists (select from debit);
-- @session other
with debit as (update account set balance = balance - 30 where id = 2 returning id)
update account set balance = balance + 30 where id = 1 and exists (select from debit);
-- @invariant both transfers committed
select balance = 120 from account where id = 1;
