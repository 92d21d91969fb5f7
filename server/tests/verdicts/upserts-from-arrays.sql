-- Each array lists the rows in its own order.
-- @database postgres
-- @fail-on-error
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 110);
-- @session a
insert into account select unnest('{1,2}'::int[]), 5 on conflict (id) do update set balance = account.balance + excluded.balance;
-- @session b
insert into account select unnest('{2,1}'::int[]), 5 on conflict (id) do update set balance = account.balance + excluded.balance;
-- @invariant no money is lost
select sum(balance) >= 210 from account;
