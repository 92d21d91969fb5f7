-- Lock the source account first
-- The locks are still taken in opposite orders.
-- @database postgres

-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 100);

-- @session one_to_two
begin;
select id from account where id = 1 for update;
update account set balance = balance - 10 where id = 1;
update account set balance = balance + 10 where id = 2;
commit;

-- @session two_to_one
begin;
select id from account where id = 2 for update;
update account set balance = balance - 30 where id = 2;
update account set balance = balance + 30 where id = 1;
commit;

-- @invariant both transfers committed
select balance = 120 from account where id = 1;
