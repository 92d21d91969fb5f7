-- Skip locked rows
-- The second relay skips the first event and publishes the second one ahead of it.
-- @database postgres

-- @setup
create table outbox (id int primary key, order_id int not null);
create table broker (position serial, event int not null);
insert into outbox values (1, 7), (2, 7);

-- @session relay x2
begin;
select id from outbox order by id limit 1 for update skip locked \gset
\if :ROW_COUNT = 1
  insert into broker (event) values (:id);
  delete from outbox where id = :id;
\endif
commit;

-- @invariant the order's events are published once each, in order
select bool_and(event = position) from broker;
