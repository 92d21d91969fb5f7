-- Fencing token
-- The row keeps the highest token that it has seen, and refuses a lower one.
-- @database sqlite

-- @setup
create table stock (product text primary key, amount int not null, fence int not null);
create table orders (product text not null);
create table crash (missing int not null);
insert into stock values ('console', 1, 0);
create table leases (id text primary key, token int not null);
insert into leases values ('console', 0);

-- @session holder x2
-- A lease can expire at any moment, so the next holder always gets it.
-- A refused holder stops here. Its retry would be one more holder.
update leases set token = token + 1 where id = 'console' returning token \gset
update stock set fence = :token
  where product = 'console' and fence < :token returning amount \gset
\if :ROW_COUNT > 0 and :amount > 0
  begin;
  update stock set amount = :amount - 1
    where product = 'console' and fence = :token;
  \if :ROW_COUNT = 0
    rollback;
  \else
    insert into orders values ('console');
    commit;
  \endif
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

-- @invariant the one unit is sold exactly once
select orders_placed = 1
  from (select count(*) as orders_placed from orders) as totals;

-- @invariant a crash leaves no unit taken without its order
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;

-- @invariant an expired holder never takes the row back
select fence = (select token from leases) from stock;
