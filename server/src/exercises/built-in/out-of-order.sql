-- @title Shipped, then paid
-- @summary Two events of one order are handled in the wrong order, and the older status wins.
-- @task The handler applies an event: the order `:order_id` has the status `:status` since `:version`.
-- Events come in any order, and each carries the whole state. The row must end with the highest version and its status.
-- @recipe version-check

-- @setup
create table orders (id integer primary key, status text not null, version integer not null);

-- @handler retry 3
update orders
set status = :status,
    version = :version
where id = :order_id;

-- @invariant every order has its newest status
select not exists (
  with event as (
    select id, status, version from initial_orders
    union select order_id, status, version from request
  ), newest as (
    select * from event as e where version = (select max(version) from event where id = e.id)
  )
  select id, orders.status, orders.version, newest.status as expected
  from newest full join orders using (id)
  where orders.status is distinct from newest.status or orders.version is distinct from newest.version);

-- @state paid and shipped
insert into orders values (1, 'placed', 1);
-- @request paid: order_id = 1, status = 'paid', version = 2
-- @request shipped: order_id = 1, status = 'shipped', version = 3

-- @random a b v x y z
-- @state three events, with a gap
insert into orders values ({a}, 'shipped', {v}), ({b}, 'paid', {v});
-- @request first: order_id = {a}, status = 'at depot {x}', version = {v} + 1
-- @request second: order_id = {a}, status = 'at depot {y}', version = {v} + 2
-- @request fourth: order_id = {a}, status = 'at depot {z}', version = {v} + 4

-- @state two events in a row
insert into orders values ({a}, 'shipped', {v}), ({b}, 'paid', {v});
-- @request first: order_id = {a}, status = 'at depot {x}', version = {v} + 1
-- @request second: order_id = {a}, status = 'at depot {y}', version = {v} + 2

-- @state a stale event, and the next event of another order
insert into orders values ({a}, 'shipped', {v}), ({b}, 'paid', {v});
-- @request stale: order_id = {b}, status = 'placed', version = {v} - 1
-- @request first: order_id = {a}, status = 'at depot {x}', version = {v} + 1

-- @hint The last UPDATE wins, even if its event is older. The row already says which version it has.
-- @hint Reading the version first is not enough: a newer event can land between your read and your write.
-- @hint Compare in the UPDATE itself: `and version < :version`.

-- @answer Compare the versions in the UPDATE
update orders set status = :status, version = :version
where id = :order_id and version < :version;

-- @answer Write only if the row is unchanged, and retry
select version as stored from orders where id = :order_id \gset
\if :stored < :version
  update orders set status = :status, version = :version
  where id = :order_id and version = :stored;
  \if :ROW_COUNT = 0
    \retry
  \endif
\endif

-- @answer Take the write lock before the read (SQLite only)
begin immediate;
select version as stored from orders where id = :order_id \gset
\if :stored < :version
  update orders set status = :status, version = :version where id = :order_id;
\endif
commit;

-- @wrong Read the version, then write
select version as stored from orders where id = :order_id \gset
\if :stored < :version
  update orders set status = :status, version = :version where id = :order_id;
\endif

-- @wrong Accept only the next version
update orders set status = :status, version = :version where id = :order_id and version = :version - 1;

-- @caveat SQLite has one writer at a time, so `begin immediate` around the read and the write is enough here.
-- On PostgreSQL a plain transaction still lets the older event win: compare in the UPDATE, or read with `for update`.
