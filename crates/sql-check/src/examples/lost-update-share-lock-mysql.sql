-- A shared lock
-- Both buyers hold it, so their UPDATEs deadlock and one purchase fails.
-- @database mysql

-- @setup
create table stock (id int primary key, amount int not null);
create table sale (buyer int not null);
insert into stock values (1, 2);

-- @session buyer x2
set transaction isolation level repeatable read;
begin;
select amount from stock where id = 1 lock in share mode \gset
\if :amount > 0
  update stock set amount = :amount - 1 where id = 1;
  insert into sale values (:client_id);
\endif
commit;

-- @invariant both buyers got a unit
select (select amount from stock) = 0 and (select count(*) from sale) = 2;
