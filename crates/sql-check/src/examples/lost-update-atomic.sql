-- Subtract where amount > 0
-- The database checks and subtracts in one step. This works on every database.
-- @database sqlite

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2
begin;
update stock set amount = amount - 1 where id = 1 and amount > 0;
\if :ROW_COUNT = 1
  insert into sale values (:client_id);
\endif
commit;

-- @invariant stock and sales add up
select in_stock = unsold
from (select amount as in_stock, 2 - (select count(*) from sale) as unsold from stock) as totals;
