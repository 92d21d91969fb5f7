-- Both upserts list the lower id first.
-- @database postgres
-- @setup
create table account (id int primary key, balance int not null);
insert into account values (1, 100), (2, 100);
-- @session one
insert into account values (1, -10), (2, 10) on conflict (id) do update set balance = account.balance + excluded.balance;
-- @session other
insert into account values (1, 30), (2, -30) on conflict (id) do update set balance = account.balance + excluded.balance;
-- @invariant both transfers committed
select balance = 120 from account where id = 1;
