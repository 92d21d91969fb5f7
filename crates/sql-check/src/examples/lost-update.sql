-- Read, compute, write back
-- Both buyers read 2 and write 1, so one sale is not subtracted.
-- @database sqlite

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2
select amount from stock where id = 1 \gset
\if :amount > 0
  update stock set amount = :amount - 1 where id = 1;
  insert into sale values (:client_id);
\endif

-- @invariant stock and sales add up
select in_stock = unsold
from (select amount as in_stock, 2 - (select count(*) from sale) as unsold from stock) as totals;
