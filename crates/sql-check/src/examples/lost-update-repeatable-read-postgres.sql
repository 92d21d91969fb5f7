-- REPEATABLE READ with a retry
-- PostgreSQL aborts the second writer, which starts again.
-- @database postgres

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2 retry 2
begin isolation level repeatable read;
select amount from stock where id = 1 \gset
\if :amount > 0
  update stock set amount = :amount - 1 where id = 1;
  insert into sale values (:client_id);
\endif
commit;

-- @invariant stock and sales add up
select (select amount from stock) + (select count(*) from sale) = 2;
