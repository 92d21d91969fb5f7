-- @title The last ticket
-- @summary Two buyers see the last ticket, and both get it.
-- @task The handler sells `:quantity` of `:product` to `:buyer`: it lowers the stock and records the sale.
-- Never sell more than there is, and refuse a buyer only if too little is left.
-- @recipe row-locks

-- @setup
create table stock (product text primary key, amount integer not null);
create table sale (product text not null, buyer text not null, quantity integer not null);

-- @handler retry 3
select amount from stock
where product = :product \gset

\if :amount >= :quantity
  update stock
  set amount = amount - :quantity
  where product = :product;

  insert into sale
  values (:product, :buyer, :quantity);
\endif

-- @invariant the stock is never negative
select not exists (select * from stock where amount < 0);

-- @invariant stock and sales add up
select not exists (
  select * from (
    select product, stock.amount,
      was.amount - (select coalesce(sum(quantity), 0) from sale where sale.product = was.product) as expected
    from initial_stock as was full join stock using (product)
  ) as result
  where amount is distinct from expected);

-- @invariant every sale was ordered
select not exists (
  select * from sale as s
  where (select count(*) from sale where (product, buyer, quantity) = (s.product, s.buyer, s.quantity))
      > (select count(*) from request where (product, buyer, quantity) = (s.product, s.buyer, s.quantity)));

-- @invariant no buyer is refused while there is enough
select not exists (
  select buyer, quantity, amount from request as r join stock using (product)
  where amount >= quantity
    and (select count(*) from sale where (product, buyer) = (r.product, r.buyer))
      < (select count(*) from request where (product, buyer) = (r.product, r.buyer)));

-- @state one ticket, two buyers
insert into stock values ('ticket', 1);
-- @request alice: product = 'ticket', buyer = 'alice', quantity = 1
-- @request bob: product = 'ticket', buyer = 'bob', quantity = 1

-- @random p b q r
-- @state enough for one of two equal orders
insert into stock values ('item-{p}', 2 * {q} - 1), ('ticket', {r});
-- @request client x2: product = 'item-{p}', buyer = 'buyer-{b}', quantity = {q}

-- @state exactly enough for both
insert into stock values ('item-{p}', {q} + {r});
-- @request alice: product = 'item-{p}', buyer = 'buyer-{b}', quantity = {q}
-- @request bob: product = 'item-{p}', buyer = 'buyer-{r}', quantity = {r}

-- @state one order is too large
insert into stock values ('item-{p}', 2 * {q} - 1);
-- @request alice: product = 'item-{p}', buyer = 'buyer-{b}', quantity = {q}
-- @request bob: product = 'item-{p}', buyer = 'buyer-{r}', quantity = 2 * {q}

-- @hint The check and the UPDATE are two steps. Both buyers can pass the check before either one updates.
-- @hint Move the check into the UPDATE's WHERE clause.
-- @hint `:ROW_COUNT` says whether the UPDATE changed a row. Record the sale only inside `\if :ROW_COUNT = 1`.

-- @answer Check in the UPDATE
begin;
update stock set amount = amount - :quantity
where product = :product and amount >= :quantity;
\if :ROW_COUNT = 1
  insert into sale values (:product, :buyer, :quantity);
\endif
commit;

-- @answer Subtract first, and roll back if the stock is negative
begin;
update stock set amount = amount - :quantity
where product = :product returning amount \gset
\if :amount < 0
  rollback;
\else
  insert into sale values (:product, :buyer, :quantity);
  commit;
\endif

-- @answer Take the write lock before the read (SQLite only)
begin immediate;
select amount from stock where product = :product \gset
\if :amount >= :quantity
  update stock set amount = amount - :quantity where product = :product;
  insert into sale values (:product, :buyer, :quantity);
\endif
commit;

-- @wrong Guard the UPDATE, and record the sale in any case
update stock set amount = amount - :quantity where product = :product and amount >= :quantity;
insert into sale values (:product, :buyer, :quantity);

-- @wrong Check only that something is left
update stock set amount = amount - :quantity where product = :product and amount > 0;
\if :ROW_COUNT = 1
  insert into sale values (:product, :buyer, :quantity);
\endif

-- @wrong Subtract, and add it back without a transaction
update stock set amount = amount - :quantity where product = :product returning amount \gset
\if :amount < 0
  update stock set amount = amount + :quantity where product = :product;
\else
  insert into sale values (:product, :buyer, :quantity);
\endif

-- @caveat SQLite has one writer at a time, so `begin immediate` around the check and the writes is enough here.
-- On PostgreSQL a plain transaction still oversells: read with `for update`, or check in the UPDATE.
