-- The key is ignored
-- The service cannot tell a retry from a new order.
-- @database sqlite

-- @setup
create table orders (id int primary key, product text not null);
create table requests (id text primary key, order_id int not null, request text not null);
create table responses (client int primary key, order_id int not null);
create table crash (missing int not null);

-- @session request x2
\set order_id :client_id
begin;
insert into orders values (:order_id, 'console');
commit;
insert into responses values (:client_id, :order_id);

-- @session crash
-- A crash of all other sessions would leave what this one sees.
select count(*) as missing from requests
  where order_id not in (select id from orders) \gset
\if :missing <> 0
  insert into crash values (:missing);
\endif

-- @invariant the customer has exactly one order
select orders_placed = 1
  from (select count(*) as orders_placed from orders) as totals;

-- @invariant both responses name the order
select not exists (select id from orders
  where (select count(*) from responses where order_id = orders.id) <> 2);

-- @invariant a crash leaves no key without its order
select half_done_at_crash = 0
  from (select count(*) as half_done_at_crash from crash) as totals;
