-- Idempotency key
-- The key commits with the order, so a retry finds it and gets the same order.
-- @database sqlite

-- @setup
create table orders (id int primary key, product text not null);
create table requests (id text primary key, order_id int not null, request text not null);
create table responses (client int primary key, order_id int not null);
create table crash (missing int not null);

-- @session request x2
\set order_id :client_id
begin;
insert into requests (id, order_id, request) values ('key-1', :order_id, 'console')
  on conflict (id) do nothing;
\if :ROW_COUNT = 0
  rollback;
  select r.order_id, r.request from requests r where r.id = 'key-1' \gset stored_
  \if :stored_request = 'console'
    insert into responses values (:client_id, :stored_order_id);
  \endif
\else
  insert into orders values (:order_id, 'console');
  commit;
  insert into responses values (:client_id, :order_id);
\endif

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
