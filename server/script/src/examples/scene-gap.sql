-- Skip the gap
-- A version check is right for whole states, but it drops a late change.
-- @database postgres
-- This script needs PostgreSQL: SQLite's single writer hides a race of the consumers.

-- @setup
create table order_view (order_id int primary key, total int, version int);
-- A table stands for the broker. These events carry changes, such as "add 5".
create table broker (consumer int primary key, id text, version int, change int);
insert into broker values (0, 'order-1.2', 2, 5), (1, 'order-1.3', 3, 20);
insert into order_view values (1, 100, 1);

-- @session consumer x2
select id, version, change from broker where consumer = :client_id \gset
begin;
insert into order_view (order_id, total, version) values (1, :change, :version)
  on conflict (order_id) do update
  set total = order_view.total + excluded.total, version = excluded.version
  where order_view.version < excluded.version;
commit;

-- @invariant the view has every change once, and the last version
select total = 125 and version = 3 from order_view;
