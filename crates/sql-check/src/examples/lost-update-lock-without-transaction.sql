-- FOR UPDATE without a transaction
-- The row lock ends with the SELECT.
-- @database postgres

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2
select amount from stock where id = 1 for update \gset
\if :amount > 0
  update stock set amount = :amount - 1 where id = 1;
  insert into sale values (:client_id);
\endif

-- @invariant stock and sales add up
select (select amount from stock) + (select count(*) from sale) = 2;
