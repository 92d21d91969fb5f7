-- Only on SQLite: take the write lock first
-- The second buyer waits for the lock, and then reads the new amount.
-- @database sqlite

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2
begin immediate;
select amount from stock where id = 1 \gset
\if :amount > 0
  update stock set amount = :amount - 1 where id = 1;
  insert into sale values (:client_id);
\endif
commit;

-- @invariant stock and sales add up
select in_stock = unsold
from (select amount as in_stock, 2 - (select count(*) from sale) as unsold from stock) as totals;
