-- Take only the oldest row of each order
-- An event waits until the one before it is published and deleted.
-- @database postgres

-- @setup
create table outbox (id int primary key, order_id int not null);
create table broker (position serial, event int not null);
insert into outbox values (1, 7), (2, 7);

-- @session relay x2
begin;
select id from outbox
where not exists (select from outbox earlier where earlier.order_id = outbox.order_id and earlier.id < outbox.id)
order by id limit 1 for update skip locked \gset
\if :ROW_COUNT = 1
  insert into broker (event) values (:id);
  delete from outbox where id = :id;
\endif
commit;

-- @invariant the order's events are published once each, in order
select bool_and(event = position) from broker;
