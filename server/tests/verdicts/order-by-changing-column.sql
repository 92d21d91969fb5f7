-- A deposit changes the order between two scans.
-- @database postgres
-- @fail-on-error
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 110);
-- @session t x2
begin;
select id from account where id in (1, 2) order by balance for update;
update account set balance = balance + 1 where id = 1;
commit;
-- @session deposit
update account set balance = balance + 50 where id = 1;
-- @invariant no money is lost
select sum(balance) >= 210 from account;
