-- No protection
-- The update writes an amount that comes from an outdated read.
-- @database sqlite

-- @setup
create table stock (product text primary key, amount int not null, version int not null);
create table orders (product text not null);
create table crash (missing int not null);
-- Unlike the scene, this script starts with one unit. A fix must
-- therefore also refuse the second buyer.
insert into stock values ('console', 1, 0);

-- @session buyer x2
-- Moving BEGIN up here is no fix at READ COMMITTED. Trying that needs
-- PostgreSQL, because SQLite refuses the second writer.
select amount from stock where product = 'console' \gset
\if :amount > 0
  begin;
  update stock set amount = :amount - 1 where product = 'console';
  insert into orders values ('console');
  commit;
\endif

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select count(*) as missing from stock
  where amount = 0 and not exists (select 1 from orders) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant every order is subtracted from the stock
select units_left + units_sold = 1
  from (select amount as units_left, (select count(*) from orders) as units_sold from stock) as totals;

-- @invariant the one unit is not sold twice
select orders_placed <= 1
  from (select count(*) as orders_placed from orders) as totals;

-- @invariant a crash leaves no unit taken without its order
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant a buyer gets the unit
select orders_placed > 0
  from (select count(*) as orders_placed from orders) as totals;
