-- The alias means another order in each.
-- @database postgres
-- @fail-on-error
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 110);
-- @session a
begin;
select id, id = 1 as mine from account where id in (1, 2) order by mine desc for update;
update account set balance = balance + 1 where id = 1;
commit;
-- @session b
begin;
select id, id = 2 as mine from account where id in (1, 2) order by mine desc for update;
update account set balance = balance + 1 where id = 2;
commit;
-- @invariant no money is lost
select sum(balance) >= 210 from account;
